//! Takes a line apart: what collectors of logs put around it, and the entry that the program wrote.
//!
//! Prefixes are not matched against a list of tools. A line is read as times and words up to the first thing
//! that begins an entry: a JSON object, or a level in one of the loggers' styles. The words name the source.

use super::json::Fields;
use crate::text::{scan, start};
use crate::time::Stamp;
use std::borrow::Cow;

/// Prefixes have at most this many times and words.
const PREFIX: usize = 12;

/// Words of a prefix that don't name a source.
const FILLERS: [&str; 11] = ["stdout", "stderr", "F", "P", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// Whose logger an entry looks like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// zap, capnslog, or the logger of etcd's Raft.
    Etcd,
    /// hclog, or Go's `log` with a level in brackets.
    HashiCorp,
    /// A message alone, as etcd hands it to the journal.
    Bare,
}

/// What stands around an entry.
#[derive(Debug, Default)]
pub(super) struct Envelope {
    /// Host, pod or container, and the program.
    pub(super) source: String,
    /// The first and the last time of the line.
    pub(super) outer: Option<Stamp>,
    pub(super) inner: Option<Stamp>,
}

/// What a program logged.
#[derive(Debug)]
pub(super) struct Entry<'a> {
    pub(super) style: Style,
    /// The package, source file or logger.
    pub(super) module: Cow<'a, str>,
    pub(super) message: Cow<'a, str>,
    pub(super) fatal: bool,
    pub(super) fields: Fields<'a>,
}

impl Envelope {
    pub(super) fn stamp(&self) -> Option<Stamp> {
        Some(self.inner?.within(self.outer?))
    }

    fn add_stamp(&mut self, stamp: Option<Stamp>) {
        self.outer = self.outer.or(stamp);
        self.inner = stamp.or(self.inner);
    }

    fn add_word(&mut self, word: &str) {
        let word = scan(word, "[pod/*/").map_or(word, |[pod]| pod).trim_start_matches('[');
        // A process id changes with each start.
        let word = word.split(['[', ']']).next().unwrap_or(word);
        let is_address = word.bytes().filter(|byte| *byte == b'.').count() == 3;
        if (is_address || word.contains(char::is_alphabetic)) && !FILLERS.contains(&word) {
            if !self.source.is_empty() {
                self.source.push(' ');
            }
            self.source += start(word, 100);
        }
    }
}

impl<'a> Entry<'a> {
    fn text(style: Style, text: &'a str, fatal: bool) -> Self {
        let text = text.trim_start();
        let named =
            text.split_once(": ").filter(|(module, _)| !module.contains(' ') && *module != "raft.node");
        let (module, message) = named.unwrap_or(("", text));
        Self { style, module: module.into(), message: message.into(), fatal, fields: Fields::default() }
    }

    /// A field of JSON, or `key=value` in the message.
    pub(super) fn field(&self, key: &str) -> Option<&str> {
        let value = self.fields.get(key).or_else(|| {
            let after = |(at, _): (usize, &str)| {
                self.message[at + key.len()..].strip_prefix('=').filter(|_| self.message[..at].ends_with(' '))
            };
            let value = self.message.match_indices(key).find_map(after)?;
            value.strip_prefix('"').map_or(value.split(' ').next(), |quoted| quoted.split('"').next())
        });
        value.filter(|value| !value.is_empty())
    }
}

/// The entries of a line: JSON objects follow each other directly where a paste or a crash lost a line break.
pub(super) fn parts(line: &str) -> impl Iterator<Item = &str> {
    const JOINT: &str = "}{\"";
    let mut rest = Some(line);
    std::iter::from_fn(move || {
        let text = rest.take()?;
        // `contains` is much faster than `find`.
        let Some(joint) = text.contains(JOINT).then(|| text.find(JOINT)).flatten() else { return Some(text) };
        rest = Some(&text[joint + 1..]);
        Some(&text[..=joint])
    })
}

/// Calls `found` with the entry of a line, if it has one.
pub(super) fn parse<T>(line: &str, found: impl FnOnce(&Envelope, &Entry<'_>) -> T) -> Option<T> {
    let (mut envelope, mut line) = (Envelope::default(), uncoloured(line));
    // Docker and the journal wrap lines in JSON, and one may wrap the other.
    for _ in 0..3 {
        let inner = match unwrap(line.trim_end(), &mut envelope)? {
            Ok(entry) => return Some(found(&envelope, &entry)),
            Err(inner) => uncoloured(&inner).into_owned(),
        };
        line = inner.into();
    }
    None
}

/// The entry of a line, or the line inside it.
fn unwrap<'a>(line: &'a str, envelope: &mut Envelope) -> Option<Result<Entry<'a>, Cow<'a, str>>> {
    let mut rest = line;
    // Where the message would begin if it has no level, and the source up to there.
    let mut bare = None;
    for _ in 0..PREFIX {
        rest = rest.trim_start_matches([' ', '\t', '\0', '\u{feff}', '\u{a0}', '|', '>', '`']);
        if rest.starts_with("{\"") {
            return json(Fields::parse(rest), envelope);
        } else if let Some(entry) = levelled(rest) {
            return Some(Ok(entry));
        } else if let Some((stamp, more)) = Stamp::parse(rest.strip_prefix("raft").unwrap_or(rest)) {
            envelope.add_stamp(Some(stamp));
            rest = more.strip_prefix(':').unwrap_or(more);
            bare = Some((rest, envelope.source.len()));
            continue;
        }
        bare = bare.or(Some((rest, envelope.source.len())));
        let Some(end) = rest.bytes().position(|byte| matches!(byte, b' ' | b'\t' | b':')) else { break };
        let (word, more) = (&rest[..end], &rest[end + 1..]);
        envelope.add_word(word);
        let is_program = word.ends_with(']') || word == "etcd";
        if is_program && rest[end..].starts_with(": ") {
            bare = Some((more, envelope.source.len()));
        }
        rest = more;
    }
    let (message, source) = bare?;
    envelope.source.truncate(source);
    Some(Ok(Entry::text(Style::Bare, message, false)))
}

/// The entry, if the text begins with a level.
fn levelled(text: &str) -> Option<Entry<'_>> {
    if let [level @ (b'C' | b'E' | b'W' | b'N' | b'I' | b'D'), b' ', b'|', b' ', ..] = text.as_bytes() {
        return Some(Entry::text(Style::Etcd, &text[4..], *level == b'C'));
    }
    let end = text.bytes().take(8).position(|byte| matches!(byte, b']' | b':' | b'\t' | b' '))?;
    let (level, rest) = (&text[..=end], &text[end + 1..]);
    match level {
        "[TRACE]" | "[DEBUG]" | "[INFO]" | "[WARN]" | "[ERR]" | "[ERROR]" => {
            Some(Entry::text(Style::HashiCorp, rest, false))
        }
        "INFO:" | "WARN:" => Some(Entry::text(Style::Etcd, rest, false)),
        "debug\t" | "info\t" | "warn\t" | "error\t" | "panic\t" | "fatal\t" => {
            // zap for consoles: perhaps a logger, then the caller, the message and perhaps fields.
            let mut columns = rest.split('\t').skip_while(|column| !column.contains(".go:"));
            let (module, message) = (columns.next()?.into(), columns.next()?.into());
            let fields = columns.next().map(Fields::parse).unwrap_or_default();
            let fatal = matches!(level, "panic\t" | "fatal\t");
            Some(Entry { style: Style::Etcd, module, message, fatal, fields })
        }
        _ => None,
    }
}

fn json<'a>(mut fields: Fields<'a>, envelope: &mut Envelope) -> Option<Result<Entry<'a>, Cow<'a, str>>> {
    let stamp = |fields: &Fields<'_>, key| Some(Stamp::parse(fields.get(key)?)?.0);
    let (style, time, module, message) = if let Some(message) = fields.take("msg") {
        (Style::Etcd, "ts", "caller", message)
    } else if let Some(message) = fields.take("@message") {
        (Style::HashiCorp, "@timestamp", "@module", message)
    } else {
        let journal = fields.get("__REALTIME_TIMESTAMP").and_then(Stamp::parse_micros);
        envelope.add_stamp(journal.or_else(|| stamp(&fields, "time")));
        for word in ["_HOSTNAME", "SYSLOG_IDENTIFIER"].into_iter().filter_map(|key| fields.get(key)) {
            envelope.add_word(word);
        }
        return fields.take("log").or_else(|| fields.take("MESSAGE")).map(Err);
    };
    envelope.add_stamp(stamp(&fields, time));
    let fatal = matches!(fields.get("level"), Some("fatal" | "panic"));
    Some(Ok(Entry { style, module: fields.take(module).unwrap_or_default(), message, fatal, fields }))
}

/// The line without the escape sequences that set colours.
pub(super) fn uncoloured(line: &str) -> Cow<'_, str> {
    if !line.as_bytes().contains(&0x1b) {
        return line.into();
    }
    let mut parts = line.split("\x1b[");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(|it: char| it.is_ascii_digit() || it == ';').strip_prefix('m') {
            Some(text) => plain += text,
            None => plain.extend(["\x1b[", part]),
        }
    }
    plain.into()
}
