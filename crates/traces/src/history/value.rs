//! The values in histories, of any type: compared for equality, and shown as the files write them.

use squall_core::history::State;
use squall_core::history::picture::held;
use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

/// A value in EDN or JSON.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Value<'a> {
    Nil,
    Integer(i64),
    /// A keyword, without its colon.
    Keyword(&'a str),
    Text(Cow<'a, str>),
    /// A vector or list.
    Sequence(Vec<Value<'a>>),
    /// The elements of a set, in order.
    Set(Vec<Value<'a>>),
    /// The pairs of a map, in order.
    Map(Vec<(Value<'a>, Value<'a>)>),
    /// Anything else: a boolean, a decimal, a symbol.
    Other(Cow<'a, str>),
}

impl<'a> Value<'a> {
    /// The value as text. Equal values have the same text.
    pub(super) fn text(&self) -> String {
        let all = |items: &[Self]| items.iter().map(Self::text).collect::<Vec<_>>().join(" ");
        match self {
            Self::Nil => "nil".into(),
            Self::Integer(value) => value.to_string(),
            Self::Keyword(name) => format!(":{name}"),
            Self::Text(text) => format!("{text:?}"),
            Self::Sequence(items) => format!("[{}]", all(items)),
            Self::Set(items) => format!("#{{{}}}", all(items)),
            Self::Map(pairs) => {
                let pair = |(key, value): &(Self, Self)| format!("{} {}", key.text(), value.text());
                format!("{{{}}}", pairs.iter().map(pair).collect::<Vec<_>>().join(", "))
            }
            Self::Other(text) => text.to_string(),
        }
    }

    /// The two values of a sequence of length two.
    pub(super) fn pair(&self) -> Option<(&Self, &Self)> {
        let Self::Sequence(items) = self else { return None };
        let [first, second] = items.as_slice() else { return None };
        Some((first, second))
    }

    /// A keyword or text, without its namespace.
    pub(super) fn word(&self) -> Option<&str> {
        let word = match self {
            Self::Keyword(word) => word,
            Self::Text(word) => word.strip_prefix(':').unwrap_or(word),
            _ => return None,
        };
        Some(word.bytes().rposition(|byte| byte == b'/').map_or(word, |slash| &word[slash + 1..]))
    }

    /// The value of an atom that is no string. Numbers with the same value are equal.
    pub(super) fn atom(word: &'a str) -> Self {
        if matches!(word, "nil" | "null") {
            return Self::Nil;
        }
        if let Some(name) = word.strip_prefix(':') {
            return Self::Keyword(name);
        }
        number(word).unwrap_or_else(|| Self::Other(word.into()))
    }
}

/// A number. 64-bit integers may be signed or unsigned.
fn number(word: &str) -> Option<Value<'static>> {
    let word = word.strip_suffix(['N', 'M']).unwrap_or(word);
    if let Ok(value) = word.parse() {
        return Some(Value::Integer(value));
    }
    if let Ok(value) = word.parse::<u64>() {
        return Some(Value::Integer(value.cast_signed()));
    }
    let (sign, digits) = match word.strip_prefix('-') {
        Some(digits) => ("-", digits),
        None => ("", word.strip_prefix('+').unwrap_or(word)),
    };
    let (digits, exponent) = digits.split_once(['e', 'E']).unwrap_or((digits, "0"));
    let (whole, fraction) = digits.split_once('.').unwrap_or((digits, ""));
    let is_number = |digits: &str| digits.bytes().all(|byte| byte.is_ascii_digit());
    if whole.is_empty() || !is_number(whole) || !is_number(fraction) {
        return None;
    }
    // Where the point stands among the digits.
    let point = whole.len() as i64 + exponent.parse::<i16>().ok().map(i64::from)?;
    let digits = format!("{whole}{fraction}");
    let zeros = digits.len() - digits.trim_start_matches('0').len();
    let (digits, point) = (digits[zeros..].trim_end_matches('0'), point - zeros as i64);
    let text = match (digits.len() as i64, point) {
        (0, _) => "0".into(),
        (length, point) if point >= length => format!("{digits}{}", "0".repeat((point - length) as usize)),
        (_, ..=0) => format!("0.{}{digits}", "0".repeat(-point as usize)),
        _ => format!("{}.{}", &digits[..point as usize], &digits[point as usize..]),
    };
    let text = format!("{}{text}", if text == "0" { "" } else { sign });
    Some(text.parse().map_or_else(|_| Value::Other(text.into()), Value::Integer))
}

/// A value as a small key. Values that are no integers have the number of their text in [`Names`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Word {
    Nil,
    Integer(i64),
    Other(u32),
}

/// Texts, each with a number in the order of their first appearance.
#[derive(Debug, Default)]
pub(super) struct Names {
    texts: Vec<String>,
    numbers: BTreeMap<String, u32>,
}

impl Names {
    pub(super) fn number(&mut self, name: &str) -> u32 {
        if let Some(number) = self.numbers.get(name) {
            return *number;
        }
        let number = self.texts.len() as u32;
        self.texts.push(name.to_owned());
        self.numbers.insert(name.to_owned(), number);
        number
    }

    pub(super) fn text(&self, number: u32) -> &str {
        &self.texts[number as usize]
    }

    pub(super) fn len(&self) -> usize {
        self.texts.len()
    }

    pub(super) fn word(&mut self, value: &Value<'_>) -> Word {
        match value {
            Value::Nil => Word::Nil,
            Value::Integer(value) => Word::Integer(*value),
            other => Word::Other(self.number(&other.text())),
        }
    }

    pub(super) fn text_of(&self, word: Word) -> String {
        match word {
            Word::Nil => "nil".into(),
            Word::Integer(value) => value.to_string(),
            Word::Other(number) => self.text(number).to_owned(),
        }
    }

    /// The values by the numbers that stand for them in a history. `integers` stand for themselves. Nil gets
    /// a number only if it is written.
    pub(super) fn values(self, integers: &BTreeSet<i64>, writes_nil: bool) -> Values {
        let mut free = (i64::MIN..).filter(|number| !integers.contains(number));
        let mut texts = BTreeMap::new();
        let mut numbers = Vec::with_capacity(self.texts.len());
        for text in self.texts {
            let number = free.next().unwrap_or_default();
            numbers.push(number);
            texts.insert(number, text);
        }
        let nil = if writes_nil { free.next() } else { None };
        texts.extend(nil.map(|number| (number, "nil".to_string())));
        let unused = free.next().unwrap_or_default();
        Values { texts, numbers, nil, unused }
    }
}

/// The names of the values of a history.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Values {
    /// The values that are no integers, by the number that stands for them.
    texts: BTreeMap<i64, String>,
    /// These numbers, in the order of [`Names`].
    numbers: Vec<i64>,
    nil: State,
    /// A number that stands for no value of the history.
    unused: i64,
}

impl Values {
    /// The text of what a key holds.
    pub fn text(&self, state: State) -> String {
        state.and_then(|number| self.texts.get(&number).cloned()).unwrap_or_else(|| held(state))
    }

    /// What a key holds when nil is read.
    pub fn nil(&self) -> State {
        self.nil
    }

    /// The state of a key that holds this value, written in EDN or JSON; a bare word may also stand for a
    /// string. All values that no operation has written or found count as one.
    pub fn state(&self, text: &str) -> State {
        let value = super::parser::value(text, false);
        match value {
            Some(Value::Nil) => return self.nil,
            Some(Value::Integer(value)) => return Some(value),
            _ => {}
        }
        let number_of =
            |name: &str| self.texts.iter().find(|(_, text)| *text == name).map(|(number, _)| *number);
        let number = value.and_then(|value| number_of(&value.text()));
        Some(number.or_else(|| number_of(&format!("{text:?}"))).unwrap_or(self.unused))
    }

    pub(super) fn state_of(&self, word: Word) -> State {
        match word {
            Word::Nil => self.nil,
            Word::Integer(value) => Some(value),
            Word::Other(place) => Some(self.numbers[place as usize]),
        }
    }
}
