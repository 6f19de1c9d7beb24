//! The formats of loggers. Each function takes the text after a line's prefix, and fails if it is not its
//! own.

use super::entry::{Entry, Style};
use super::json::Fields;
use crate::diagnosis::Level;
use crate::text::begins;
use std::borrow::Cow;

/// The level that a word names, in any case.
pub(super) fn level(word: &str) -> Option<Level> {
    const LEVELS: [(&str, Level); 12] = [
        ("info", Level::Info),
        ("warn", Level::Warning),
        ("error", Level::Error),
        ("debug", Level::Info),
        ("trace", Level::Info),
        ("warning", Level::Warning),
        ("err", Level::Error),
        ("fatal", Level::Fatal),
        ("panic", Level::Fatal),
        ("dpanic", Level::Fatal),
        ("crit", Level::Fatal),
        ("notice", Level::Info),
    ];
    LEVELS.iter().find(|(name, _)| name.eq_ignore_ascii_case(word)).map(|(_, level)| *level)
}

/// The entry, if the text begins with a level.
pub(super) fn levelled(text: &str) -> Option<Entry<'_>> {
    match text.as_bytes() {
        [b'[', ..] => bracketed(text),
        [_, b' ', b'|', b' ', ..] => capnslog(text),
        [b'I' | b'W' | b'E' | b'F', b'0' | b'1', ..] => klog(text),
        _ => after_word(text),
    }
}

/// `W | wal: sync duration of 2s`, of etcd up to 3.4.
fn capnslog(text: &str) -> Option<Entry<'_>> {
    let level = match text.as_bytes()[0] {
        b'C' => Level::Fatal,
        b'E' => Level::Error,
        b'W' => Level::Warning,
        b'N' | b'I' | b'D' => Level::Info,
        _ => return None,
    };
    Some(Entry::text(Style::Etcd, &text[4..], level))
}

/// `E0105 10:00:00.000000 7 file.go:25] message`, of Kubernetes.
fn klog(text: &str) -> Option<Entry<'_>> {
    let (head, message) = text.split_once("] ").filter(|(head, _)| head.contains(".go:"))?;
    let level = match head.as_bytes()[0] {
        b'F' => Level::Fatal,
        b'E' => Level::Error,
        b'W' => Level::Warning,
        _ => Level::Info,
    };
    Some(Entry { klog_time: Some(&head[1..]), ..Entry::of_fields(Style::Other, message.into(), level) })
}

/// `[WARN]  raft: message` of hclog, or `[WARN] [raft.go:7] ["message"] [key=value]` of PingCAP's programs.
fn bracketed(text: &str) -> Option<Entry<'_>> {
    let end = text.bytes().take("[WARNING]".len()).position(|byte| byte == b']')?;
    let level = level(text[1..end].trim_end())?;
    let rest = text[end + 1..].trim_start();

    let columns = rest.strip_prefix('[').and_then(|rest| rest.split_once("] ["));
    let Some((caller, columns)) = columns.filter(|(caller, _)| caller.contains(".go:")) else {
        return Some(Entry::text(Style::HashiCorp, rest, level));
    };

    let mut columns = columns.trim_end_matches(']').split("] [");
    let message = columns.next()?.trim_matches('"');
    let pairs = columns.filter_map(|column| column.split_once('='));
    let fields = pairs.map(|(key, value)| (key.into(), value.trim_matches('"').into())).collect();
    Some(Entry { module: caller.into(), fields, ..Entry::of_fields(Style::PingCap, message.into(), level) })
}

/// `INFO: message` of etcd's Raft, or zap for consoles, which has tabs between its columns.
fn after_word(text: &str) -> Option<Entry<'_>> {
    let end = text.bytes().take("error:".len()).position(|byte| matches!(byte, b':' | b'\t' | b' '))?;
    let (word, rest) = text.split_at(end);
    if matches!(word, "INFO" | "WARN") && rest.starts_with(':') {
        return Some(Entry::text(Style::Etcd, &rest[1..], level(word)?));
    }

    // Perhaps a logger, then the caller, the message and perhaps fields.
    let columns = rest.strip_prefix('\t')?.split('\t');
    let level = level(word)?;
    let mut columns = columns.skip_while(|column| !column.contains(".go:"));
    let module = columns.next()?.into();
    let entry = Entry::of_fields(Style::Etcd, columns.next()?.into(), level);
    Some(Entry { module, fields: columns.next().map(Fields::parse).unwrap_or_default(), ..entry })
}

/// The fields of `time="…" level=info msg="…"`, as logrus writes it in k3s and Docker.
pub(super) fn logfmt(text: &str) -> Option<Fields<'_>> {
    if !["time=", "level=", "ts="].iter().any(|key| begins(text, key)) {
        return None;
    }

    let mut pairs: Vec<(Cow<'_, str>, Cow<'_, str>)> = Vec::new();
    let mut rest = text;
    while let Some((key, after)) = rest.trim_start().split_once('=') {
        let (value, more) = match after.strip_prefix('"') {
            Some(quoted) => until_quote(quoted),
            None => after.split_once(' ').unwrap_or((after, "")),
        };
        let value = if value.contains("\\\"") { value.replace("\\\"", "\"").into() } else { value.into() };
        pairs.push((key.into(), value));
        rest = more;
    }
    Some(pairs.into_iter().collect())
}

/// Splits a text at its first quote that is not escaped. A line that was cut short may have none.
fn until_quote(text: &str) -> (&str, &str) {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        if byte == b'"' && !is_escaped {
            return (&text[..at], &text[at + 1..]);
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    (text, "")
}
