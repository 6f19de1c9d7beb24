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
const FIELDS_OF_FACTS: [&str; 14] = [
    "args",
    "response type",
    "time spent",
    "response size",
    "took",
    "download-took",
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
    let message = &*entry.message;
    let mut public = String::with_capacity(message.len());

    // Signs are rare, so the search is for those, and from each back to the start of its word.
    let mut copied = 0;
    let mut searched = 0;
    let mut word = 0;
    while let Some(distance) = message[searched..].bytes().position(|byte| matches!(byte, b'=' | b'"')) {
        let sign = searched + distance;
        let space = message[searched..sign].bytes().rposition(|byte| byte == b' ');
        word = space.map_or(word, |space| searched + space + 1);
        searched = sign + 1;

        if ends_public_part(entry, &message.as_bytes()[word..sign], message.as_bytes()[sign]) {
            public += &message[copied..word];
            word = message[sign..].find(' ').map_or(message.len(), |end| sign + end + 1);
            (copied, searched) = (word, word);
        }
    }

    public += &message[copied..];
    public.truncate(public.trim_end().len());
    public
}

/// The text for a fact of an entry.
pub(super) fn of_fact(entry: &Entry<'_>, fact: Fact) -> Box<str> {
    // Of a line that merely shows life, the first words are enough.
    if matches!(fact, Fact::Alive | Fact::Asked | Fact::Written)
        || fact.is_introduction() && !matches!(fact, Fact::Configured(_))
    {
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
        let is_idle = IDLE_FIELDS.contains(&key) && !(key == "rtt" && entry.blames_clock_for_delay());
        if !value.is_empty() && !is_idle && !is_private_field(entry, key.as_bytes()) {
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
    // One message of etcd stands for two complaints.
    let mut hash = u64::from(entry.blames_clock_for_delay());
    for text in [&*entry.message, entry.error().unwrap_or_default()] {
        let mut rest = text.as_bytes();
        while !rest.is_empty() {
            (hash, rest) = with_word(entry, hash, rest);
        }
    }
    hash
}

/// Adds the first word of a text to a hash, and returns that with the rest of the text. Only the parts of the
/// word that have no digit count, and none if it is private or a path.
fn with_word<'a>(entry: &Entry<'_>, before: u64, text: &'a [u8]) -> (u64, &'a [u8]) {
    let mut hash = before;
    let mut has_slash = false;
    let mut at = 0;
    loop {
        let letters = text[at..].iter().take_while(|byte| byte.is_ascii_alphabetic()).count();
        let part = &text[at..at + letters];
        at += letters;
        if text.get(at).is_some_and(u8::is_ascii_digit) {
            at += text[at..].iter().take_while(|byte| byte.is_ascii_alphanumeric()).count();
        } else {
            hash = with_letters(hash, part);
        }

        let Some(sign) = text.get(at).copied() else { return (hash, &[]) };
        if sign == b' ' {
            return (hash, &text[at + 1..]);
        }

        // One slash is no path yet, as in `status=9/KILL`.
        if ends_public_part(entry, &text[..at], sign) || (sign == b'/' && has_slash) {
            let end = text.iter().position(|byte| *byte == b' ').unwrap_or(text.len());
            return (before, &text[end..]);
        }
        has_slash |= sign == b'/';
        at += 1;
    }
}

/// A hash like FNV-1a, on eight letters at a time. The rotation lets the high bits count in later steps.
fn with_letters(mut hash: u64, letters: &[u8]) -> u64 {
    const PRIME: u64 = 0x100_0000_01b3;

    for chunk in letters.chunks(8) {
        let number = chunk.iter().fold(0, |number, letter| number << 8 | u64::from(*letter));
        hash = (hash.rotate_left(23) ^ number).wrapping_mul(PRIME);
    }
    hash
}
