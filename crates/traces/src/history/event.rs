//! Events: the maps of invocations and returns, in any of the forms.

use super::layout::Layout;
use super::mistake::{Mistake, Place};
use super::value::{Names, Value, Word};

/// What an operation does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Read,
    Write,
    Cas,
}

impl Kind {
    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Read => "read",
            Self::Write => "write",
            Self::Cas => "cas",
        }
    }
}

/// What an operation writes, and the value that it expects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Arguments {
    pub(super) expected: Word,
    pub(super) value: Word,
}

/// The result of a completed operation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Response {
    /// The arguments of the invocation, if the return repeats them.
    pub(super) arguments: Option<Arguments>,
    pub(super) found: Option<Word>,
    pub(super) written: Option<bool>,
    /// The version that the key had before.
    pub(super) version: Option<u64>,
}

/// The type of an event, with what belongs to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EventType {
    /// The operation begins. A read has no arguments.
    Invoke(Option<Arguments>),
    Return(End),
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum End {
    /// It is completed.
    Ok(Response),
    /// It had no effect.
    Fail,
    /// Its outcome is unknown.
    Open,
}

/// An invocation or a return of an operation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Event {
    pub(super) place: Place,
    pub(super) process: u64,
    pub(super) kind: Kind,
    /// Its key; `None` if it names none.
    pub(super) key: Option<u32>,
    pub(super) event_type: EventType,
    pub(super) index: Option<i64>,
    pub(super) time: Option<Time>,
}

/// A time in any unit: the whole part, and the fraction in units of 10^-18.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Time(i64, u64);

impl Time {
    const DIGITS: usize = 18;

    /// A number, or a date and time in UTC such as `2025-03-01T12:30:05.25Z`.
    fn parse(value: &Value<'_>) -> Option<Self> {
        match value {
            Value::Integer(time) => Some(Self(*time, 0)),
            Value::Other(text) => Self::decimal(text),
            Value::Text(text) => {
                let text = text.strip_suffix('Z').unwrap_or(text);
                let is_date = text.len() >= 19 && text.is_ascii() && text.as_bytes()[4] == b'-';
                let digits: String = text.chars().filter(|c| !matches!(c, '-' | ':' | 'T' | ' ')).collect();
                // False for another time zone, or for digits of a time zone.
                let is_plain = digits.find('.').unwrap_or(digits.len()) == 14;
                if is_date && is_plain { Self::decimal(&digits) } else { None }
            }
            _ => None,
        }
    }

    fn decimal(text: &str) -> Option<Self> {
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let fraction = fraction.get(..Self::DIGITS).unwrap_or(fraction);
        let fraction: u64 = format!("{fraction:0<width$}", width = Self::DIGITS).parse().ok()?;
        let time: i64 = whole.parse().ok()?;
        // The fraction counts up from the next lower whole number.
        if whole.starts_with('-') && fraction > 0 {
            return Some(Self(time - 1, 10_u64.pow(Self::DIGITS as u32) - fraction));
        }
        Some(Self(time, fraction))
    }
}

/// An event that can't be read: its process, if that is known, and the mistake.
pub(super) type Refused = Box<(Option<u64>, Mistake)>;

/// The map of an event.
#[derive(Clone, Copy, Debug)]
pub(super) struct Fields<'a> {
    pub(super) place: Place,
    pub(super) map: &'a [(Value<'a>, Value<'a>)],
}

impl<'a> Fields<'a> {
    /// The value of a field. A name without a namespace takes precedence.
    pub(super) fn get(&self, name: &str) -> Result<Option<&'a Value<'a>>, Mistake> {
        let named = |value: &Value<'_>| match value {
            Value::Keyword(it) => *it == name,
            Value::Text(it) => it == name,
            _ => false,
        };
        let mut all = self.map.iter().filter(|(key, _)| named(key));
        let first = all.next();
        if all.next().is_some() {
            return Err(Mistake::new(self.place, format!("one :{name} in the map"), "several"));
        }
        let field = first.or_else(|| self.map.iter().find(|(key, _)| key.word() == Some(name)));
        Ok(field.map(|(_, value)| value))
    }

    fn need(&self, name: &str) -> Result<&'a Value<'a>, Mistake> {
        let missing = || Mistake::new(self.place, format!(":{name} in the map"), "a map without");
        self.get(name)?.ok_or_else(missing)
    }

    fn word(&self, name: &str) -> Result<&'a str, Mistake> {
        let value = self.need(name)?;
        let other = || Mistake::new(self.place, format!("a keyword as :{name}"), value.text());
        value.word().ok_or_else(other)
    }

    /// The process; `None` if it is no client.
    pub(super) fn process(&self) -> Result<Option<u64>, Mistake> {
        match self.need("process")? {
            Value::Integer(process) if *process >= 0 => Ok(Some(*process as u64)),
            Value::Keyword(_) => Ok(None),
            Value::Text(name) if name.trim_start_matches(':') == "nemesis" => Ok(None),
            Value::Text(number) if number.parse::<u64>().is_ok() => Ok(number.parse().ok()),
            other => Err(Mistake::new(self.place, "a process number", other.text())
                .help("number the clients from 0; others, such as the nemesis, have a keyword instead")),
        }
    }

    pub(super) fn kind(&self) -> Result<Kind, Mistake> {
        match self.word("f")? {
            "read" => Ok(Kind::Read),
            "write" => Ok(Kind::Write),
            "cas" => Ok(Kind::Cas),
            other => {
                let help = match other {
                    "txn" => {
                        "transactions are not supported, only reads, writes and compare-and-sets; Elle judges transactions"
                    }
                    _ => "only reads, writes and compare-and-sets are supported",
                };
                Err(Mistake::new(self.place, ":read, :write or :cas", format!(":{other}")).help(help))
            }
        }
    }

    /// The event; `None` if it belongs to no client.
    pub(super) fn event(
        &self,
        layout: &Layout,
        values: &mut Names,
        keys: &mut Names,
    ) -> Result<Option<Event>, Refused> {
        let Some(process) = self.process().map_err(|mistake| Box::new((None, mistake)))? else {
            return Ok(None);
        };
        let event = self.client_event(process, layout, values, keys);
        event.map(Some).map_err(|mistake| Box::new((Some(process), mistake)))
    }

    fn client_event(
        &self,
        process: u64,
        layout: &Layout,
        values: &mut Names,
        keys: &mut Names,
    ) -> Result<Event, Mistake> {
        let (event_type, kind) = (self.word("type")?, self.kind()?);
        let value = self.get("value")?;
        let index = match self.get("index")? {
            Some(Value::Integer(index)) => Some(*index),
            _ => None,
        };
        let time = self.get("time")?.or(self.get("time_ns")?).and_then(Time::parse);
        // The key may have a field of its own.
        let key = self.get("key")?.map(|key| match key {
            Value::Text(name) => keys.number(name),
            other => keys.number(&other.text()),
        });
        let event =
            |key, event_type| Event { place: self.place, process, kind, key, event_type, index, time };
        match event_type {
            "invoke" => layout.check(self, kind)?,
            "ok" => {}
            "fail" => return Ok(event(key, EventType::Return(End::Fail))),
            "info" => return Ok(event(key, EventType::Return(End::Open))),
            other => {
                let help = "an operation begins with :invoke and ends with :ok, with :fail if it had no effect, or with :info if that is unknown";
                let mistake = Mistake::new(self.place, ":invoke, :ok, :fail or :info", format!(":{other}"));
                return Err(mistake.help(help));
            }
        }
        let value = layout.split(self.place, value)?;
        let key = key.or_else(|| value.key.map(|key| keys.number(&key.text())));
        let event_type = if event_type == "invoke" {
            let arguments = self.arguments(kind, value.value, values)?;
            if arguments.is_none() && kind != Kind::Read {
                let expected = format!("the value of a {}", kind.name());
                return Err(Mistake::new(self.place, expected, "none"));
            }
            EventType::Invoke(arguments)
        } else {
            let mut response = self.response(kind, value.value, values)?;
            // The version of a write is the one that it has made, which is one above the version that it
            // found.
            let found = match kind {
                Kind::Read => value.version,
                Kind::Write | Kind::Cas => value.version.and_then(|it| it.checked_sub(1)),
            };
            response.version = response.version.or(found);
            EventType::Return(End::Ok(response))
        };
        Ok(event(key, event_type))
    }

    /// The arguments; `None` if there are none.
    fn arguments(
        &self,
        kind: Kind,
        value: Option<&Value<'_>>,
        values: &mut Names,
    ) -> Result<Option<Arguments>, Mistake> {
        let expected = self.get("expected")?;
        match (kind, value) {
            (Kind::Read, _) | (_, None) => Ok(None),
            (Kind::Write, Some(value)) => {
                Ok(Some(Arguments { expected: Word::Nil, value: values.word(value) }))
            }
            (Kind::Cas, Some(value)) => {
                let pair = expected.map(|expected| (expected, value)).or(value.pair());
                let (expected, value) = pair.ok_or_else(|| {
                    Mistake::new(self.place, "[expected new] as the value of a :cas", value.text())
                })?;
                Ok(Some(Arguments { expected: values.word(expected), value: values.word(value) }))
            }
        }
    }

    fn response(
        &self,
        kind: Kind,
        value: Option<&Value<'_>>,
        values: &mut Names,
    ) -> Result<Response, Mistake> {
        let written = match self.get("written")? {
            None => None,
            Some(Value::Other(word)) if word == "true" || word == "false" => Some(word == "true"),
            Some(other) => {
                return Err(Mistake::new(self.place, "true or false as :written", other.text()));
            }
        };
        let version = match self.get("version")? {
            None | Some(Value::Nil) => None,
            Some(Value::Integer(version)) => Some(version.cast_unsigned()),
            Some(other) => {
                return Err(Mistake::new(self.place, "a version's number as :version", other.text()));
            }
        };
        let found = match self.get("found")? {
            None if kind == Kind::Read => value,
            found => found,
        };
        let found = found.map(|found| values.word(found));
        // Where the key has its own field, a return need not repeat the arguments.
        let repeated =
            value.filter(|value| **value != Value::Nil && self.get("key").is_ok_and(|it| it.is_none()));
        let arguments = self.arguments(kind, repeated, values)?;
        Ok(Response { arguments, found, written, version })
    }
}
