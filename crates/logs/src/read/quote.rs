//! The parts of an entry that a report may quote, and the pattern by which complaints are grouped.
//!
//! Lines may have the keys and values of clients, which are nobody else's business. Both leave those out.

use super::entry::{Entry, Style};
use crate::event::Fact;
use crate::text::start;

/// Maximum length of a quoted fact, and of a complaint, in bytes.
const LONGEST_FACT: usize = 220;
const LONGEST_COMPLAINT: usize = 400;

/// Maximum length of the first words of a line, in bytes.
const LONGEST_HEAD: usize = 60;

/// Maximum length of the name of a function, in bytes, and what stands between a panic and that name.
const LONGEST_FUNCTION: usize = 120;
pub(super) const BEFORE_FUNCTION: &str = "… in ";

/// Of a complaint that is too long, this much of the start is kept. Go's errors have their cause at the end.
const KEPT_START: usize = 160;

/// The fields that are quoted with a fact. Of a list such as `args`, that is only the first item.
const FIELDS_OF_FACTS: [&str; 10] = [
    "args",
    "took",
    "exceeded-duration",
    "clock-drift",
    "signal",
    "term",
    "time",
    "from",
    "remote-peer-id",
    "error",
];

/// The fields that every line has, or that are too long to help.
const IDLE_FIELDS: [&str; 13] = [
    "level",
    "@level",
    "ts",
    "time",
    "@timestamp",
    "logger",
    "stacktrace",
    "stack",
    "error",
    "err",
    "local-member-id",
    "round-tripper-name",
    "rtt",
];

/// Whether a field tells what a client asked for.
fn is_private_field(entry: &Entry<'_>, key: &[u8]) -> bool {
    match key {
        b"url" | b"request_path" | b"key" | b"value" | b"token" => true,
        b"request" | b"request content" | b"response" | b"detail" | b"steps" | b"args" => true,
        // The address of a proxy may have a password in it.
        b"http_proxy" | b"https_proxy" | b"no_proxy" => true,
        // A path is that of a request in HashiCorp's lines, and that of a file in etcd's.
        b"path" => entry.style != Style::Etcd,
        _ => false,
    }
}

/// Whether the text of a word up to a sign makes all of it private: a field before `=`, or etcd's way to
/// print a request, which is `key:\"/registry\"`.
fn ends_public_part(entry: &Entry<'_>, before: &[u8], sign: u8) -> bool {
    match sign {
        b'=' => is_private_field(entry, before),
        b'"' => matches!(before, [.., b':', b'\\'] | [.., b'k', b'e', b'y', b':']),
        _ => false,
    }
}

/// The message without the words that tell what a client asked for.
fn public_message(entry: &Entry<'_>) -> String {
    let message = entry.message.as_bytes();
    let mut public = String::with_capacity(message.len());
    let mut copied = 0;
    let mut word = 0;
    for (at, byte) in message.iter().enumerate() {
        if *byte == b' ' {
            word = at + 1;
        } else if at >= copied && ends_public_part(entry, &message[word..at], *byte) {
            public += &entry.message[copied..word];
            copied = entry.message[at..].find(' ').map_or(message.len(), |end| at + end + 1);
        }
    }

    public += &entry.message[copied..];
    public.truncate(public.trim_end().len());
    public
}

/// The text for a fact of an entry.
pub(super) fn of_fact(entry: &Entry<'_>, fact: Fact) -> Box<str> {
    // Of a line that merely shows life, the first words are enough.
    if fact == Fact::Alive || fact.is_introduction() && !matches!(fact, Fact::Configured(_)) {
        let head = start(&entry.message, LONGEST_HEAD).split(['"', ':', '=', '{', '/']).next();
        return head.unwrap_or_default().trim_end().into();
    }

    let mut text = public_message(entry);
    for key in FIELDS_OF_FACTS {
        let is_time_of_line = key == "time" && entry.style == Style::Other;
        if let Some(value) = entry.fields.get(key).filter(|_| !is_time_of_line) {
            text.extend([" ", key, "=", start(value, LONGEST_FACT)]);
        }
    }
    cut(&text, LONGEST_FACT)
}

/// A text of at most this many bytes, and a mark if it had more.
fn cut(text: &str, bytes: usize) -> Box<str> {
    if text.len() <= bytes { text.into() } else { format!("{}…", start(text, bytes)).into() }
}

/// The whole public text of a complaint, with its error before the other fields.
pub(super) fn of_complaint(entry: &Entry<'_>) -> Quote {
    let mut text = public_message(entry);
    if entry.style == Style::Bare && !entry.module.is_empty() {
        text = format!("{}: {text}", entry.module);
    }
    if let Some(error) = entry.error() {
        text.extend([" error=", error]);
    }

    let essential = text.len();
    for (key, value) in entry.fields.iter() {
        if !value.is_empty() && !IDLE_FIELDS.contains(&key) && !is_private_field(entry, key.as_bytes()) {
            text.extend([" ", key, "=", value]);
        }
    }
    Quote { text, essential }
}

/// The function in which a panic happened, to follow its message.
pub(super) fn of_function(function: &str) -> Quote {
    let text = format!("{BEFORE_FUNCTION}{}", start(function, LONGEST_FUNCTION));
    Quote { essential: text.len(), text }
}

/// A complaint before it is cut to its length.
pub(super) struct Quote {
    pub(super) text: String,
    /// The length of the message and its error.
    essential: usize,
}

impl Quote {
    /// The same as the continuation of a text.
    pub(super) fn after(self, head: &str) -> Self {
        Self { text: format!("{head} {}", self.text), essential: head.len() + 1 + self.essential }
    }

    pub(super) fn shortened(&self) -> Box<str> {
        if self.essential <= LONGEST_COMPLAINT {
            return cut(&self.text, LONGEST_COMPLAINT);
        }

        let end = self.text.ceil_char_boundary(self.essential - (LONGEST_COMPLAINT - KEPT_START));
        format!("{} … {}", start(&self.text, KEPT_START), &self.text[end..self.essential]).into()
    }
}

/// A hash of the message and its error, without the parts that vary: numbers, ids, paths and private words.
pub(super) fn pattern(entry: &Entry<'_>) -> u64 {
    let mut hash = 0;
    for text in [&*entry.message, entry.error().unwrap_or_default()] {
        for word in text.as_bytes().split(|byte| *byte == b' ') {
            hash = with_word(entry, hash, word).unwrap_or(hash);
        }
    }
    hash
}

/// The hash with those parts of a word that have only letters; `None` if the word is private or a path.
fn with_word(entry: &Entry<'_>, mut hash: u64, word: &[u8]) -> Option<u64> {
    /// The multiplier of FNV-1a.
    const PRIME: u64 = 0x100_0000_01b3;

    let mut before_part = hash;
    let mut has_digit = false;
    let mut has_slash = false;
    for (at, byte) in word.iter().enumerate() {
        if byte.is_ascii_alphanumeric() {
            hash = (hash ^ u64::from(*byte)).wrapping_mul(PRIME);
            has_digit |= byte.is_ascii_digit();
            continue;
        }

        // One slash is no path yet, as in `status=9/KILL`.
        if ends_public_part(entry, &word[..at], *byte) || (*byte == b'/' && has_slash) {
            return None;
        }
        has_slash |= *byte == b'/';
        hash = if has_digit { before_part } else { hash };
        before_part = hash;
        has_digit = false;
    }
    Some(if has_digit { before_part } else { hash })
}
