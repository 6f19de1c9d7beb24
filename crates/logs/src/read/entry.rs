//! Takes a line apart: what collectors of logs put around it, and the entry that the program wrote.
//!
//! Prefixes are not matched against a list of tools. A line is read as times and words up to the first thing
//! that begins an entry: a JSON object, or a level in one of the loggers' styles. The words name the source.

use super::json::Fields;
use super::loggers;
use super::plain;
use super::programs::Program;
use crate::diagnosis::Level;
use crate::text::{scan, start};
use crate::time::{Span, Stamp};
use std::borrow::Cow;

/// Prefixes have at most this many times and words.
const PREFIX: usize = 12;

/// In a line without a level, at most this many words come before its time, such as a pod and a container.
const WORDS_BEFORE_TIME: usize = 2;

/// A line has at most this many layers: the JSON of the journal, that of Docker, and the entry.
const MOST_LAYERS: usize = 3;

/// Only this many bytes of a word in a prefix count.
const LONGEST_WORD: usize = 100;

/// Words of a prefix that don't name a source.
const FILLERS: [&str; 11] = ["stdout", "stderr", "F", "P", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// What may stand between the parts of a prefix, or before a quoted line. Files that were joined leave their
/// byte order marks at the starts of lines.
const PADDING: [char; 7] = [' ', '\t', '\0', '\u{feff}', '|', '>', '`'];

/// Whose logger an entry looks like.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Style {
    /// zap, capnslog, or the logger of etcd's Raft.
    Etcd,
    /// hclog, or Go's `log` with a level in brackets.
    HashiCorp,
    /// The brackets of PingCAP's programs, such as PD.
    PingCap,
    /// klog or logfmt, which programs such as k3s and Docker use around a Raft.
    Other,
    /// A message alone, as programs hand it to the journal or print it beside their log.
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
    /// Its level; that of information if it states none.
    pub(super) level: Level,
    pub(super) fields: Fields<'a>,
    /// The module and the message as the line has them, if it has no fields.
    pub(super) whole: &'a str,
    pub(super) is_indented: bool,
    /// Whether it is a further line of the error above it.
    pub(super) is_continuation: bool,
    /// The text that begins with the time, if it is a line of klog.
    pub(super) klog_time: Option<&'a str>,
}

impl Envelope {
    pub(super) fn stamp(&self) -> Option<Stamp> {
        Some(self.inner?.within(self.outer?))
    }

    fn add_stamp(&mut self, stamp: Option<Stamp>) {
        self.outer = self.outer.or(stamp);
        self.inner = stamp.or(self.inner);
    }

    /// Whether the last word of the source is the program in a prefix of syslog. Up to `settled`, the source
    /// is known to be a prefix already.
    fn is_program(&self, word: &str, settled: usize) -> bool {
        let name = word.strip_suffix(']').and_then(|word| word.split_once('[')).map(|(name, _)| name);
        let has_process_id = name.is_some_and(|name| {
            let is_known = Program::called(name).is_some() || plain::is_supervisor(name);
            !name.is_empty() && (self.inner.is_some() || is_known)
        });
        let follows_host = self.source.contains(' ') && Program::called(word).is_some();
        let has_program_already = self.source[..settled].contains(' ');
        (has_process_id || follows_host || word == "kernel") && !has_program_already
    }

    /// Takes a time from the start of a text, and returns the rest.
    fn take_stamp<'a>(&mut self, text: &'a str) -> Option<&'a str> {
        // Go's `log` puts the name of a logger before the time, with or without brackets. PD puts the time
        // itself in brackets.
        let is_logger = |name: &str| name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'-');
        let dated = match text.strip_prefix('[') {
            Some(inside) => {
                inside.split_once("] ").filter(|(name, _)| is_logger(name)).map_or(inside, |(_, rest)| rest)
            }
            None => text.strip_prefix("raft").unwrap_or(text),
        };

        let (stamp, rest) = Stamp::parse(dated)?;
        self.add_stamp(Some(stamp));
        Some(rest.strip_prefix([':', ']']).unwrap_or(rest))
    }

    /// Adds a word of a prefix to the source, if it can name a host, a pod or a program.
    fn add_word(&mut self, word: &str) {
        // Only the pod counts in kubectl's prefix. A process id is cut off, since it changes with each start.
        let word = scan(word, "[pod/*/").map_or(word, |[pod]| pod).trim_start_matches('[');
        let word = word.split(['[', ']']).next().unwrap_or(word);

        let is_address = word.bytes().filter(|byte| *byte == b'.').count() == 3;
        if (is_address || word.contains(char::is_alphabetic)) && !FILLERS.contains(&word) {
            if !self.source.is_empty() {
                self.source.push(' ');
            }
            self.source += start(word, LONGEST_WORD);
        }
    }
}

impl<'a> Entry<'a> {
    /// Whether etcd's prober reports a difference of clocks that its round trip explains. It takes the age of
    /// a peer's answer, less half a round trip, for that difference: see `status.go` in xiang90/probing.
    pub(super) fn blames_clock_for_delay(&self) -> bool {
        let span = |key| Span::parse(self.fields.get(key)?, 1.0);
        self.message == "prober found high clock drift"
            && span("clock-drift").zip(span("rtt")).is_some_and(|(drift, round_trip)| drift <= round_trip)
    }

    /// The entry of a text that may begin with its module, as in `raft: message`.
    pub(super) fn text(style: Style, text: &'a str, level: Level) -> Self {
        let whole = text.trim_start();

        let (word, rest) = whole.split_once(' ').unwrap_or((whole, ""));
        let module = word.strip_suffix(':').filter(|module| !rest.is_empty() && *module != "raft.node");
        let (module, message) = module.map_or(("", whole), |module| (module, rest));
        Self { module: module.into(), whole, ..Self::of_fields(style, message.into(), level) }
    }

    /// An entry whose module and fields stand apart from its message. It has none of them yet.
    pub(super) fn of_fields(style: Style, message: Cow<'a, str>, level: Level) -> Self {
        Self {
            style,
            level,
            module: Cow::Borrowed(""),
            message,
            fields: Fields::default(),
            whole: "",
            is_indented: false,
            is_continuation: false,
            klog_time: None,
        }
    }

    /// The error, if it is in a field of its own.
    pub(super) fn error(&self) -> Option<&str> {
        self.fields.get("error").or_else(|| self.fields.get("err")).filter(|error| !error.is_empty())
    }

    /// A field of JSON, or `key=value` in the message.
    pub(super) fn field(&self, key: &str) -> Option<&str> {
        let value = self.fields.get(key).or_else(|| self.field_in_message(key));
        value.filter(|value| !value.is_empty())
    }

    /// The value of the first `key=value` or `key="value"` that follows a space in the message.
    fn field_in_message(&self, key: &str) -> Option<&str> {
        for (at, _) in self.message.match_indices(key) {
            let Some(value) = self.message[at + key.len()..].strip_prefix('=') else { continue };
            if !self.message[..at].ends_with(' ') {
                continue;
            }

            return match value.strip_prefix('"') {
                Some(quoted) => quoted.split('"').next(),
                None => value.split(' ').next(),
            };
        }
        None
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
    let mut line = uncoloured(line);

    // Lines that were copied from a page or a mail may have spaces that don't break.
    if !line.is_ascii() {
        line = line.replace('\u{a0}', " ").into();
    }

    // Docker and the journal wrap lines in JSON, and one may wrap the other.
    let mut envelope = Envelope::default();
    for _ in 0..MOST_LAYERS {
        let inner = match unwrap(line.trim_end(), &mut envelope)? {
            Inside::Entry(entry) => return Some(found(&envelope, &entry)),
            Inside::Line(inner) => uncoloured(&inner).into_owned(),
        };
        line = inner.into();
    }
    None
}

/// What is left of a line without one wrapper.
enum Inside<'a> {
    Entry(Entry<'a>),
    Line(Cow<'a, str>),
}

/// Where the message of a line begins if it has no level, and what the envelope has up to there.
#[derive(Clone, Copy)]
struct Bare<'a> {
    message: &'a str,
    source: usize,
    outer: Option<Stamp>,
    inner: Option<Stamp>,
}

impl<'a> Bare<'a> {
    const fn at(message: &'a str, envelope: &Envelope) -> Self {
        Self { message, source: envelope.source.len(), outer: envelope.outer, inner: envelope.inner }
    }

    /// The entry of a line that has turned out to have no level. The envelope forgets the words of the
    /// message.
    fn entry(self, line: &str, envelope: &mut Envelope) -> Entry<'a> {
        envelope.source.truncate(self.source);
        envelope.outer = self.outer;
        envelope.inner = self.inner;

        let continues =
            |text: &str| ["| ", "* ", "error="].iter().any(|mark| text.trim_start().starts_with(mark));
        Entry {
            is_indented: line.starts_with("  "),
            is_continuation: continues(self.message) || continues(line),
            ..Entry::text(Style::Bare, self.message.trim_start_matches(PADDING), Level::Info)
        }
    }
}

/// Takes the prefix or the JSON around a line off, and adds what that says to the envelope.
fn unwrap<'a>(line: &'a str, envelope: &mut Envelope) -> Option<Inside<'a>> {
    // Words are taken for a prefix until an entry begins. If none does, `bare` is the place to go back to.
    let mut bare = Bare::at(line, envelope);
    let mut rest = line;
    for _ in 0..PREFIX {
        // Docker Compose ends its prefix with a bar.
        let trimmed = rest.trim_start_matches(PADDING);
        if envelope.inner.is_none() && rest[..rest.len() - trimmed.len()].contains('|') {
            bare = Bare::at(trimmed, envelope);
        }
        rest = trimmed;

        if rest.starts_with("{\"") {
            return structured(Fields::parse(rest), Style::Etcd, envelope);
        } else if let Some(entry) = loggers::levelled(rest) {
            if envelope.inner.is_none() {
                envelope.add_stamp(entry.klog_time.and_then(Stamp::parse_klog));
            }
            return Some(Inside::Entry(entry));
        } else if let Some(fields) = loggers::logfmt(rest) {
            return structured(fields, Style::Other, envelope);
        } else if let Some(more) = envelope.take_stamp(rest) {
            // A time in the middle of a sentence is no part of a prefix.
            if envelope.source[bare.source..].trim_start().split(' ').count() <= WORDS_BEFORE_TIME {
                bare = Bare::at(more, envelope);
            }
            rest = more;
            continue;
        }

        let Some(end) = rest.bytes().position(|byte| matches!(byte, b' ' | b'\t' | b':')) else { break };
        let word = &rest[..end];
        let more = &rest[end + 1..];
        envelope.add_word(word);

        // The prefixes of syslog and kubectl end with a program or a pod.
        let ends_syslog = rest[end..].starts_with(": ") && envelope.is_program(word, bare.source);
        if ends_syslog || word.starts_with("[pod/") {
            bare = Bare::at(more, envelope);
        }
        rest = more;
    }
    Some(Inside::Entry(bare.entry(line, envelope)))
}

/// The entry in the fields of JSON or logfmt, or the line that they wrap.
fn structured<'a>(mut fields: Fields<'a>, style: Style, envelope: &mut Envelope) -> Option<Inside<'a>> {
    let mut times = ["ts", "@timestamp", "time", "timestamp"].into_iter().filter_map(|key| fields.get(key));
    let stamp = times.find_map(Stamp::parse).map(|(stamp, _)| stamp);
    let level =
        fields.get("level").or(fields.get("@level")).or(fields.get("severity")).and_then(loggers::level);

    let (style, module, message) = if let Some(message) = fields.take("msg") {
        (style, fields.take("caller").or_else(|| fields.take("module")), message)
    } else if let Some(message) = fields.take("@message") {
        (Style::HashiCorp, fields.take("@module"), message)
    } else if let Some(caller) = fields.take("caller") {
        // Collectors of logs often rename the field with the message.
        (style, Some(caller), fields.take("message")?)
    } else {
        envelope.add_stamp(fields.get("__REALTIME_TIMESTAMP").and_then(Stamp::parse_micros).or(stamp));
        for word in ["_HOSTNAME", "SYSLOG_IDENTIFIER"].into_iter().filter_map(|key| fields.get(key)) {
            envelope.add_word(word);
        }
        return ["log", "MESSAGE", "message"].into_iter().find_map(|key| fields.take(key)).map(Inside::Line);
    };
    envelope.add_stamp(stamp);

    // A program may hand the whole lines of its Raft to its own logger.
    if style != Style::HashiCorp && (message.contains("]  raft: ") || message.contains("] raft: ")) {
        return Some(Inside::Line(message));
    }
    let entry = Entry::of_fields(style, message, level.unwrap_or(Level::Info));
    Some(Inside::Entry(Entry { module: module.unwrap_or_default(), fields, ..entry }))
}

/// The line without the escape sequences that set colours.
pub(super) fn uncoloured(line: &str) -> Cow<'_, str> {
    if !line.as_bytes().contains(&0x1b) {
        return line.into();
    }

    // A colour is set by numbers and semicolons that end with `m`. Other sequences stay.
    let is_parameter = |letter: char| letter.is_ascii_digit() || letter == ';';
    let mut parts = line.split("\x1b[");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(is_parameter).strip_prefix('m') {
            Some(text) => plain += text,
            None => plain.extend(["\x1b[", part]),
        }
    }
    plain.into()
}
