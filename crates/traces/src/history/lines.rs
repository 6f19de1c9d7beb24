//! Jepsen's logs and `history.txt`: one line of words for each event. The beginning of a log line has changed
//! over the years:
//!
//! ```text
//! INFO  jepsen.util - 4   :invoke :cas    [0 3]
//! INFO [2017-03-30 15:28:17,423] jepsen worker 4 - jepsen.util 4  :ok     :cas    [0 3]
//! 2021-02-26 23:39:01,300{GMT}    INFO    [jepsen worker 4] jepsen.util: 4        :invoke :read   nil
//! ```
//!
//! In `history.txt` the line begins with the process. Lines of other parts of Jepsen, of the nemesis and free
//! text are skipped. But a line that mentions an operation and can't be read is a mistake: an incomplete
//! history is not judged.

use super::event::Refused;
use super::mistake::{Mistake, Place};
use super::parser::Parser;
use super::value::Value;

/// The part of Jepsen that logs operations.
const LOGGER: &str = "jepsen.util";

/// The event in a line, as a map; `None` if there is none.
pub(super) fn event(text: &str, line: Place) -> Option<Result<(Place, Value<'_>), Refused>> {
    let whole = &text[line.start..line.end];
    let Some(start) = event_start(whole) else {
        return mentions_operation(whole).then(|| {
            let expected = format!("`{LOGGER}` before a process and what it does");
            Err(Box::new((None, Mistake::new(line, &expected, whole))))
        });
    };
    let place = Place { start: line.start + start, ..line };
    let mut parser = Parser::new(&text[..place.end], place.start, place.line, false);
    let process = match parser.next() {
        Ok(Some(Value::Keyword(_))) => return None,
        Ok(Some(process @ Value::Integer(0..))) => process,
        Ok(other) => {
            return Some(Err(Box::new((None, Mistake::new(place, "a process number", found(other))))));
        }
        Err(mistake) => return Some(Err(Box::new((None, mistake)))),
    };
    let number = if let Value::Integer(process) = process { Some(process as u64) } else { None };
    let map = map(process, parser, place).map_err(|mistake| Box::new((number, mistake)));
    Some(map.map(|map| (place, map)))
}

/// Whether a line begins like those of `history.txt`: with a process and an event type.
pub(super) fn begins(line: &str) -> bool {
    let mut words = line.split_whitespace();
    let process = words.next().is_some_and(|it| it.starts_with(':') || it.parse::<u64>().is_ok());
    process && words.next().is_some_and(is_type)
}

fn is_type(word: &str) -> bool {
    matches!(word, ":invoke" | ":ok" | ":fail" | ":info")
}

/// Where the event begins in a line; `None` if there is none.
fn event_start(line: &str) -> Option<usize> {
    if begins(line) {
        return Some(0);
    }
    let (before, rest) = line.split_once(LOGGER)?;
    let rest = rest.strip_prefix(':').unwrap_or(rest);
    let rest = rest.strip_prefix(char::is_whitespace)?.trim_start();
    let rest = rest.strip_prefix("- ").unwrap_or(rest).trim_start();
    let names = before.is_empty() || before.ends_with(char::is_whitespace);
    let is_event = !rest.starts_with(char::is_alphabetic) || mentions_operation(rest);
    (names && is_event).then(|| line.len() - rest.len())
}

/// Whether a line has the words of an event: a type followed by an operation.
fn mentions_operation(line: &str) -> bool {
    let words: Vec<&str> = line.split_whitespace().collect();
    words.windows(2).any(|pair| is_type(pair[0]) && matches!(pair[1], ":read" | ":write" | ":cas"))
}

/// Reads the map of an event after its process.
fn map<'a>(process: Value<'a>, mut parser: Parser<'a>, place: Place) -> Result<Value<'a>, Mistake> {
    let mut word = |expected: &str| match parser.next()? {
        Some(word @ Value::Keyword(_)) => Ok(word),
        other => Err(Mistake::new(place, expected, found(other))),
    };
    let what = word(":invoke, :ok, :fail or :info after the process")?;
    let operation = word(":read, :write or :cas as the third word")?;
    let is_read = what == Value::Keyword("invoke") || what == Value::Keyword("ok");
    // After a failure, an error text may follow instead of the value.
    let value = if is_read { parser.next()? } else { Some(Value::Nil) };
    let Some(value) = value else {
        return Err(Mistake::new(place, "a value after the operation's name", found(None)));
    };
    if is_read && let Some(more) = parser.next()? {
        return Err(Mistake::new(place, "nothing after the value", more.text()));
    }
    let named = [("process", process), ("type", what), ("f", operation), ("value", value)];
    Ok(Value::Map(named.into_iter().map(|(name, value)| (Value::Keyword(name), value)).collect()))
}

fn found(value: Option<Value<'_>>) -> String {
    value.map_or("the end of the line".into(), |it| it.text())
}
