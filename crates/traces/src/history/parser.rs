//! A parser for EDN and JSON, which differ little.

use super::mistake::{Mistake, Place};
use super::value::Value;
use std::borrow::Cow;

/// The maximum nesting of values.
const DEEPEST: u32 = 64;

/// The value that a text consists of; `None` if it is not exactly one value.
pub(super) fn value(text: &str, is_json: bool) -> Option<Value<'_>> {
    let mut parser = Parser::new(text, 0, 1, is_json);
    let value = parser.next().ok()??;
    parser.next().ok()?.is_none().then_some(value)
}

pub(super) struct Parser<'a> {
    text: &'a str,
    at: usize,
    line: u64,
    /// Whether colons separate keys from values, as in JSON.
    has_colons: bool,
    /// Where the current top-level value begins.
    begun: Place,
    /// The closing brackets of the sequences that enclose the events, outermost first.
    ends: Vec<char>,
}

impl<'a> Parser<'a> {
    /// Parses `text` from the offset `at`, which is on this line.
    pub(super) fn new(text: &'a str, at: usize, line: u64, is_json: bool) -> Self {
        let begun = Place { line, start: at, end: at };
        Self { text, at, line, has_colons: is_json, begun, ends: Vec::new() }
    }

    /// Continues after a mistake: at the next line that begins with a map and is indented no deeper than the
    /// value with the mistake. Returns whether there is one.
    pub(super) fn resume(&mut self, mistake: Place) -> bool {
        let Place { mut line, start: mut rest, .. } = self.begun;
        if mistake.start == rest && self.text[rest..].starts_with(['}', ']', ')']) {
            // A closing bracket without an opening one, or of the wrong kind.
            self.ends.pop();
            self.bump();
            return true;
        }
        let most = rest - self.text[..rest].rfind('\n').map_or(0, |end| end + 1);
        while let Some(end) = self.text[rest..].find('\n') {
            rest += end + 1;
            line += 1;
            let blank = self.text[rest..].find(|c: char| c != ' ' && c != '\t').unwrap_or(0);
            let begins =
                ["{:", "{\"", "#jepsen"].iter().any(|begin| self.text[rest + blank..].starts_with(begin));
            if blank <= most && begins {
                (self.at, self.line) = (rest, line);
                return true;
            }
        }
        false
    }

    /// The next event and its place. Events are at the top level, or in sequences there.
    pub(super) fn next_event(&mut self) -> Result<Option<(Place, Value<'a>)>, Mistake> {
        loop {
            self.skip_space();
            let (line, start) = (self.line, self.at);
            self.begun = self.here();
            match self.peek() {
                None => match self.ends.last() {
                    Some(end) => return Err(self.expected(&format!("`{end}` at the end of the history"))),
                    None => return Ok(None),
                },
                Some(begin @ ('[' | '(')) => {
                    self.bump();
                    self.ends.push(if begin == '[' { ']' } else { ')' });
                }
                found if found == self.ends.last().copied() => {
                    self.bump();
                    self.ends.pop();
                }
                Some(_) => {
                    if let Some(value) = self.value(0)? {
                        return Ok(Some((Place { line, start, end: self.at }, value)));
                    }
                }
            }
        }
    }

    /// The place of the next character.
    fn here(&self) -> Place {
        let end = self.at + self.peek().map_or(0, char::len_utf8);
        Place { line: self.line, start: self.at, end }
    }

    /// The next value; `None` at the end.
    pub(super) fn next(&mut self) -> Result<Option<Value<'a>>, Mistake> {
        loop {
            self.skip_space();
            if self.peek().is_none() {
                return Ok(None);
            }
            if let Some(value) = self.value(0)? {
                return Ok(Some(value));
            }
        }
    }

    fn peek(&self) -> Option<char> {
        self.text[self.at..].chars().next()
    }

    /// Advances by this many bytes.
    fn advance(&mut self, bytes: usize) -> &'a str {
        let passed = &self.text[self.at..self.at + bytes];
        self.at += bytes;
        self.line += passed.bytes().filter(|byte| *byte == b'\n').count() as u64;
        passed
    }

    fn bump(&mut self) {
        self.advance(self.peek().map_or(0, char::len_utf8));
    }

    fn expected(&self, what: &str) -> Mistake {
        let found = self.peek().map_or("the end".to_string(), |c| format!("`{c}`"));
        Mistake::new(self.here(), what, found)
    }

    fn skip_space(&mut self) {
        loop {
            let rest = &self.text[self.at..];
            let is_space = |c: char| c.is_whitespace() || c == ',' || (c == ':' && self.has_colons);
            let space = rest.len() - rest.trim_start_matches(is_space).len();
            self.advance(space);
            let rest = &self.text[self.at..];
            if !rest.starts_with(';') {
                return;
            }
            self.advance(rest.find('\n').unwrap_or(rest.len()));
        }
    }

    /// Parses a value; `None` if it is to be skipped.
    fn value(&mut self, depth: u32) -> Result<Option<Value<'a>>, Mistake> {
        if depth > DEEPEST {
            return Err(self.expected(&format!("values nested at most {DEEPEST} deep")));
        }
        match self.peek() {
            Some('{') => self.map(depth).map(Some),
            Some('[') => self.sequence(']', depth).map(|items| Some(Value::Sequence(items))),
            Some('(') => self.sequence(')', depth).map(|items| Some(Value::Sequence(items))),
            Some('"') => self.string().map(|text| Some(Value::Text(text))),
            Some('#') => self.tagged(depth),
            Some('\\') => {
                self.bump();
                self.bump();
                Ok(Some(Value::Other(format!("\\{}", self.word()).into())))
            }
            Some(c) if !is_end(c) => Ok(Some(Value::atom(self.word()))),
            _ => Err(self.expected("a value")),
        }
    }

    fn sequence(&mut self, end: char, depth: u32) -> Result<Vec<Value<'a>>, Mistake> {
        let begun = self.here();
        self.bump();
        let mut items = Vec::new();
        loop {
            self.skip_space();
            match self.peek() {
                Some(c) if c == end => break,
                None => {
                    let help = format!("close it with `{end}`");
                    return Err(Mistake::new(begun, format!("`{end}`"), "the end").help(help));
                }
                Some(_) => items.extend(self.value(depth + 1)?),
            }
        }
        self.bump();
        Ok(items)
    }

    fn map(&mut self, depth: u32) -> Result<Value<'a>, Mistake> {
        let begun = self.here();
        let items = self.sequence('}', depth)?;
        if items.len() % 2 == 1 {
            let expected = "a value for each key of the map";
            return Err(Mistake::new(Place { end: self.at, ..begun }, expected, "a key without"));
        }
        let mut items = items.into_iter();
        let mut pairs = Vec::with_capacity(items.len() / 2);
        while let (Some(key), Some(value)) = (items.next(), items.next()) {
            pairs.push((key, value));
        }
        // So that equal maps compare as equal whatever the order of their keys.
        if depth > 0 {
            pairs.sort_unstable();
        }
        Ok(Value::Map(pairs))
    }

    /// Parses what begins with `#`: a set, a value to skip, or a tagged value, whose tag is ignored.
    fn tagged(&mut self, depth: u32) -> Result<Option<Value<'a>>, Mistake> {
        self.bump();
        match self.peek() {
            Some('{') => {
                let mut items = self.sequence('}', depth)?;
                items.sort_unstable();
                Ok(Some(Value::Set(items)))
            }
            Some('_') => {
                self.bump();
                self.skip_space();
                self.value(depth + 1).map(|_| None)
            }
            _ => {
                self.word();
                self.skip_space();
                self.value(depth + 1)
            }
        }
    }

    fn string(&mut self) -> Result<Cow<'a, str>, Mistake> {
        let begun = self.here();
        self.bump();
        let mut text = Cow::Borrowed("");
        loop {
            let rest = &self.text[self.at..];
            let part = self.advance(rest.find(['"', '\\']).unwrap_or(rest.len()));
            text += part;
            match self.peek() {
                None => {
                    let help = "close it with `\"`";
                    return Err(Mistake::new(begun, "`\"` at the end of a string", "the end").help(help));
                }
                Some('"') => break,
                Some(_) => {
                    self.bump();
                    text.to_mut().push(self.escaped());
                    self.bump();
                }
            }
        }
        self.bump();
        Ok(text)
    }

    /// The character of an escape sequence. Stops at its last character.
    fn escaped(&mut self) -> char {
        match self.peek() {
            Some('n') => '\n',
            Some('t') => '\t',
            Some('r') => '\r',
            Some('b') => '\u{8}',
            Some('f') => '\u{c}',
            Some('u') => self.unit().map_or('u', |first| {
                let mut units = vec![first];
                let is_half = (0xd800..0xe000).contains(&first);
                if is_half && self.text[self.at + 1..].starts_with("\\u") {
                    self.at += 2;
                    units.push(self.unit().unwrap_or_default());
                }
                let decoded = char::decode_utf16(units).next().and_then(Result::ok);
                decoded.unwrap_or(char::REPLACEMENT_CHARACTER)
            }),
            other => other.unwrap_or('\\'),
        }
    }

    /// The four hexadecimal digits after `u`. Stops at the last one.
    fn unit(&mut self) -> Option<u16> {
        let unit = u16::from_str_radix(self.text.get(self.at + 1..self.at + 5)?, 16).ok()?;
        self.at += 4;
        Some(unit)
    }

    fn word(&mut self) -> &'a str {
        let rest = &self.text[self.at..];
        self.advance(rest.find(is_end).unwrap_or(rest.len()))
    }
}

fn is_end(c: char) -> bool {
    matches!(c, '{' | '}' | '[' | ']' | '(' | ')' | '"' | ',' | ';') || c.is_whitespace()
}
