//! From text to a tree of values, each with its place, and mistakes of syntax with a remedy. Only the first
//! is reported, since what follows it may only seem wrong because of it.
//!
//! The library `ron` decides what is valid: it reads every text that seems right here, and all texts in
//! quotes.

use super::document::{Content, Document, Mistake, Value};
use super::help::Help;
use super::problem::excerpt;
use ron::extensions::Extensions;
use serde::de::IgnoredAny;
use std::borrow::Cow;
use std::ops::Range;

/// No scenario has brackets nested deeper than this.
pub(super) const DEEPEST: usize = 32;

impl<'t> Document<'t> {
    /// Reads a text as far as its syntax is right.
    pub(super) fn new(text: &'t str) -> Self {
        let mut parser = Parser { text, at: 0, mistake: None };
        parser.skip_attributes();
        let nothing = Value { place: text.len()..text.len(), ..Value::default() };
        let root = if parser.rest().is_empty() { nothing } else { parser.value(0) };
        parser.skip_blank();
        if !parser.rest().is_empty() {
            parser.unexpected("there is text after the end of the file's value", "remove it");
        }
        Self { text, root, mistake: parser.mistake }
    }
}

/// The error that `ron` reports for a text, if any.
pub(super) fn rejected_by_ron(text: &str) -> Option<Mistake> {
    let extensions =
        Extensions::IMPLICIT_SOME | Extensions::UNWRAP_NEWTYPES | Extensions::UNWRAP_VARIANT_NEWTYPES;
    let options = ron::Options::default().with_default_extension(extensions);
    let error = options.from_str::<IgnoredAny>(text).err()?;
    let start = offset(text, error.span.start);
    let place = start..offset(text, error.span.end).max(start);
    Some(Mistake { place, message: error.code.to_string(), help: "write it as valid RON".into() })
}

struct Parser<'t> {
    text: &'t str,
    at: usize,
    mistake: Option<Mistake>,
}

impl<'t> Parser<'t> {
    fn rest(&self) -> &'t str {
        &self.text[self.at..]
    }

    fn next(&self) -> Option<char> {
        self.rest().chars().next()
    }

    /// Notes a mistake and goes to the end of the text, so that everything that is open ends there.
    fn fail(&mut self, place: Range<usize>, message: impl Into<String>, help: impl Into<Help>) {
        let mistake = Mistake { place, message: message.into(), help: help.into() };
        self.mistake.get_or_insert(mistake);
        self.at = self.text.len();
    }

    /// Notes a mistake at the next character.
    fn unexpected(&mut self, message: impl Into<String>, help: impl Into<Help>) {
        let end = self.at + self.next().map_or(0, char::len_utf8);
        if self.next() == Some('#') {
            let help = Help::replace("comments begin with `//`", self.at..end, "//");
            return self.fail(self.at..end, "`#` begins no comment", help);
        }
        self.fail(self.at..end, message, help);
    }

    /// `#![enable(..)]` and the like at the head of the file.
    fn skip_attributes(&mut self) {
        self.skip_blank();
        while self.rest().starts_with("#!") {
            self.at += self.rest().find(']').map_or(self.rest().len(), |end| end + 1);
            self.skip_blank();
        }
    }

    /// Skips white space and comments; block comments nest.
    fn skip_blank(&mut self) {
        loop {
            self.at = self.text.len() - self.rest().trim_start_matches(is_blank).len();
            if self.rest().starts_with("//") {
                self.at += self.rest().find('\n').unwrap_or(self.rest().len());
            } else if self.rest().starts_with("/*") {
                let Some(length) = block_comment(self.rest()) else {
                    return self.fail(
                        self.at..self.at + 1,
                        "this comment never ends",
                        "put a `*/` where it ends",
                    );
                };
                self.at += length;
            } else {
                return;
            }
        }
    }

    /// The value that begins here.
    fn value(&mut self, depth: usize) -> Value<'t> {
        let start = self.at;
        let word = self.word();
        let text = match self.next() {
            Some('"') if word.is_empty() => Some(self.quoted()),
            Some('"' | '#') if word == "r" => Some(self.raw(start)),
            _ => None,
        };
        if let Some(text) = text {
            // `"1s".."2s"` is one word, so that the reader can make a range of it.
            let upper = self.rest().trim_start_matches(' ').strip_prefix("..");
            let upper =
                upper.and_then(|upper| upper.trim_start_matches(' ').strip_prefix('"')?.split_once('"'));
            if let Some((_, after)) = upper {
                self.at = self.text.len() - after.len();
                return Value { place: start..self.at, word: &self.text[start..self.at], ..Value::default() };
            }
            return Value { place: start..self.at, content: Content::Text(text), ..Value::default() };
        }
        let end = self.at;
        self.skip_blank();
        let content = match self.next() {
            Some('(') => Content::Round(self.items(depth, ')')),
            Some('{') => Content::Curly(self.items(depth, '}')),
            Some('[') if word.is_empty() => Content::Square(self.items(depth, ']')),
            Some(_) if word.is_empty() => {
                self.unexpected("a value is missing here", "write one, or remove what is in its place");
                Content::Word
            }
            _ => Content::Word,
        };
        if let Content::Word = content {
            self.at = if self.mistake.is_none() { end } else { self.at };
            return Value { place: start..end, word, ..Value::default() };
        }
        Value { place: start..self.at, word, content, ..Value::default() }
    }

    /// A word, a number, or a character in single quotes; empty if something else stands here.
    fn word(&mut self) -> &'t str {
        let rest = self.rest();
        if let Some(raw) = rest.strip_prefix("r#").filter(|raw| raw.starts_with(char::is_alphabetic)) {
            self.at += 2;
            let length = raw.find(|c| !is_of_word(c)).unwrap_or(raw.len());
            self.at += length;
            return &raw[..length];
        }
        let length = match rest.strip_prefix('\'') {
            Some(inner) => {
                let is_end = |&(at, c): &(usize, char)| c == '\'' && inner.as_bytes()[at - 1] != b'\\';
                let quote = inner.char_indices().skip(1).find(is_end);
                quote.map_or(1, |(at, _)| at + 2)
            }
            None => word_length(rest),
        };
        self.at += length;
        &rest[..length]
    }

    /// The values in the brackets that open here.
    fn items(&mut self, depth: usize, close: char) -> Vec<Value<'t>> {
        let open = self.at;
        let mut items = Vec::new();
        if depth == DEEPEST {
            self.unexpected("brackets are nested too deeply", "no file needs this");
            return items;
        }
        self.at += 1;
        loop {
            self.skip_blank();
            match self.next() {
                Some(next) if next == close => {
                    self.at += 1;
                    return items;
                }
                Some(other @ (')' | ']' | '}')) => self.wrong_bracket(open, other, close),
                Some(_) => {
                    let item = self.item(depth + 1);
                    self.comma(&item, open, close);
                    items.push(item);
                }
                None => {
                    let help = format!("put a `{close}` where it ends");
                    self.fail(open..open + 1, "this bracket is never closed", help);
                    return items;
                }
            }
        }
    }

    /// A value, with its key if it has one.
    fn item(&mut self, depth: usize) -> Value<'t> {
        let first = self.value(depth);
        self.skip_blank();
        if self.next() == Some('=') {
            let help = Help::replace("a field is written `name: value`", self.at..self.at + 1, ":");
            self.unexpected("expected a `:`", help);
        }
        let key = match first.content {
            Content::Word => Cow::Borrowed(first.word),
            Content::Text(ref text) => text.clone(),
            _ => return first,
        };
        if self.next() != Some(':') {
            return first;
        }
        self.at += 1;
        self.skip_blank();
        Value { key: Some(key), key_place: first.place, ..self.value(depth) }
    }

    /// The comma after a value, or the end of the brackets around it.
    fn comma(&mut self, before: &Value<'_>, open: usize, close: char) {
        self.skip_blank();
        match self.next() {
            Some(',') => self.at += 1,
            Some(next) if next == close => {}
            Some(other @ (')' | ']' | '}')) => self.wrong_bracket(open, other, close),
            Some(';') => {
                let help = Help::replace("fields are separated by `,`", self.at..self.at + 1, ",");
                self.unexpected("expected a comma", help);
            }
            Some(_) => self.no_comma(before),
            None => {}
        }
    }

    /// Something else than a comma after a value.
    fn no_comma(&mut self, before: &Value<'_>) {
        let comma = |words| Help::replace(words, before.place.end..before.place.end, ",");
        let rest = self.rest();
        let name = &rest[..rest.find(|c| !is_of_word(c)).unwrap_or(0)];
        if !name.is_empty() && rest[name.len()..].trim_start().starts_with(':') {
            let message = format!("a comma is missing before `{}`", excerpt(name));
            return self.unexpected(message, comma("fields are separated by `,`"));
        }
        let written = &self.text[before.place.clone()];
        let is_on_line = !self.text[before.place.end..self.at].contains('\n');
        if matches!(before.content, Content::Word) && is_on_line && written.starts_with(char::is_alphabetic) {
            let next = rest[..rest.find([',', ')', ']', '\n']).unwrap_or(rest.len())].trim_end();
            let (word, shown) = (excerpt(written), excerpt(next) + if next.contains('(') { ")" } else { "" });
            let help = match &before.key {
                _ if written.starts_with(char::is_uppercase) && !next.contains(' ') => {
                    format!("put a `,` between them, or brackets, for example `{word}({shown})`")
                }
                None => format!("if `{word}` is a field, put a `:` after it"),
                Some(_) => format!("a text needs quotes, for example `\"{word} {shown}\"`"),
            };
            return self.fail(
                before.place.start..self.at + next.len(),
                "these words are no single value",
                help,
            );
        }
        let help = match before.key {
            None if rest.starts_with(|c: char| c.is_alphanumeric() || "([\"".contains(c)) => {
                comma("put a `,` before it")
            }
            _ => "put a `,` before it, or remove it".into(),
        };
        self.unexpected("expected a comma or a closing bracket", help);
    }

    /// A closing bracket that is not the one of the bracket that is open.
    fn wrong_bracket(&mut self, open: usize, found: char, close: char) {
        let (opening, line) = (&self.text[open..=open], 1 + self.text[..open].matches('\n').count());
        let help = format!(
            "the innermost open one is the `{opening}` of line {line}: put a `{close}` here, or remove this one"
        );
        self.unexpected(format!("`{found}` closes no bracket that is open here"), help);
    }

    /// A text in quotes.
    fn quoted(&mut self) -> Cow<'t, str> {
        let (start, inner) = (self.at, &self.rest()[1..]);
        let mut is_escaped = false;
        let end = inner.find(|c| {
            let ends = c == '"' && !is_escaped;
            is_escaped = c == '\\' && !is_escaped;
            ends
        });
        let Some(end) = end else {
            self.fail(start..start + 1, "this text in quotes never ends", "put a `\"` where it ends");
            return Cow::Borrowed(inner);
        };
        self.at += end + 2;
        self.check_end_of_text(start);
        let text = &inner[..end];
        if !text.contains('\\') {
            return Cow::Borrowed(text);
        }
        let whole = &self.text[start..self.at];
        ron::from_str::<String>(whole).map(Cow::Owned).unwrap_or_else(|error| {
            let end = start + offset(whole, error.span.end).max(1);
            let place = start + whole[..end - start].rfind('\\').unwrap_or(0)..end;
            self.fail(place, "this escape is unknown", "a backslash in a text is written `\\\\`");
            Cow::Borrowed(text)
        })
    }

    /// A text whose closing quote is missing ends at the opening quote of the next one, which something
    /// follows at once.
    fn check_end_of_text(&mut self, start: usize) {
        let follows =
            |c: char| c.is_alphanumeric() || matches!(c, '"' | '\\' | '{' | '[' | '(' | '#' | '+' | '-');
        if !self.rest().starts_with(follows) {
            return;
        }
        let text = &self.text[start..self.at];
        let Some(line) = text.lines().next().filter(|_| text.contains('\n')) else {
            let help = "put its closing quote where it ends; a quote within a text is written `\\\"`";
            return self.fail(start..self.at, "this text seems to end too late", help);
        };
        let line = line.trim_end();
        let meant = line.trim_end_matches([',', ')', ']']);
        let help = format!("put one where it ends, for example {}\"", excerpt(meant));
        self.fail(start..start + line.len(), "the closing quote of this text is missing", help);
    }

    /// A raw text `r#".."#`, of which the `r` has been read.
    fn raw(&mut self, start: usize) -> Cow<'t, str> {
        let hashes = self.rest().len() - self.rest().trim_start_matches('#').len();
        let end = format!("\"{}", "#".repeat(hashes));
        let inner = self.rest()[hashes..].strip_prefix('"');
        let Some((inner, length)) = inner.and_then(|inner| Some((inner, inner.find(&end)?))) else {
            self.fail(
                start..start + 1,
                "this text in quotes never ends",
                format!("put a `{end}` where it ends"),
            );
            return Cow::Borrowed("");
        };
        self.at += hashes + 1 + length + end.len();
        Cow::Borrowed(&inner[..length])
    }
}

/// The byte at a position of `ron`, which counts lines and characters from 1.
fn offset(text: &str, position: ron::error::Position) -> usize {
    let line = text.split_inclusive('\n').take(position.line - 1).map(str::len).sum::<usize>();
    let rest = &text[line.min(text.len())..];
    line + rest.char_indices().nth(position.col - 1).map_or(rest.len(), |(at, _)| at)
}

/// The white space of RON.
fn is_blank(c: char) -> bool {
    c.is_ascii_whitespace()
        || matches!(c, '\x0B' | '\u{85}' | '\u{200E}' | '\u{200F}' | '\u{2028}' | '\u{2029}')
}

/// Whether a word or a number may have this character.
fn is_of_word(c: char) -> bool {
    c.is_ascii_alphanumeric() || !is_blank(c) && !c.is_control() && !"()[]{},:;=\"'/#".contains(c)
}

/// How long the word is that a text begins with. A number takes its unit along, as in `5 s` and `1 Gbit/s`,
/// so that the reader can convert it.
fn word_length(text: &str) -> usize {
    let end = |from: usize| from + text[from..].find(|c| !is_of_word(c)).unwrap_or(text.len() - from);
    let mut length = end(0);
    for between in [" ", "/"] {
        let unit =
            text[length..].strip_prefix(between).filter(|_| text.starts_with(|c: char| c.is_ascii_digit()));
        if unit.is_some_and(|unit| {
            unit.starts_with(|c: char| c.is_alphabetic() || c == '%' || between == "/" && c.is_ascii_digit())
        }) && !text[end(length + 1)..].trim_start().starts_with([':', '=', '('])
        {
            length = end(length + 1);
        }
    }
    length
}

/// How long the block comment is that the text begins with; none if it never ends.
pub(super) fn block_comment(text: &str) -> Option<usize> {
    let (mut level, mut at) = (0_usize, 0);
    loop {
        match text.as_bytes().get(at..at + 2)? {
            b"/*" => level += 1,
            b"*/" => level -= 1,
            _ => {
                at += 1;
                continue;
            }
        }
        at += 2;
        if level == 0 {
            return Some(at);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn texts_are_read_without_their_escapes() {
        for (text, expected) in [
            (r#""a\"b\\ \u{e9}\x41\n""#, "a\"b\\ éA\n"),
            ("\"one \\\n     line\"", "one line"),
            (r##"r#"raw "\n"#"##, "raw \"\\n"),
        ] {
            let document = Document::new(text);
            assert!(document.mistake.is_none(), "{text}: {:?}", document.mistake);
            assert!(matches!(&document.root.content, Content::Text(found) if found == expected), "{text}");
        }
    }

    #[test]
    fn of_a_broken_text_the_part_before_the_mistake_is_there() {
        for text in [
            "(a: [1, 2",
            "(a: [1, 2, \"",
            "(a: [1, 2, /* ",
            "(a: [1, 2)))]",
            "(a: [1, 2 ? % ;",
            "(a: [1, 2 'é'",
        ] {
            let document = Document::new(text);
            let place = document.place(&[
                super::super::path::PathSegment::Field("a"),
                super::super::path::PathSegment::Item(1),
            ]);
            assert_eq!(place.map(|place| &text[place]), Some("2"), "{text}");
            assert!(document.mistake.is_some(), "{text}");
        }
    }

    proptest! {
        #[test]
        fn any_text_is_parsed(text in "([(\\[{})\\],:\"'r#b/*\\\\ ]|//|/\\*|\n|a|é){0,80}") {
            let document = Document::new(&text);
            let mut open = vec![&document.root];
            while let Some(value) = open.pop() {
                prop_assert!(text.get(value.place.clone()).is_some() && text.get(value.key_place.clone()).is_some());
                open.extend(value.items());
            }
            prop_assert!(document.mistake.is_none_or(|it| text.get(it.place).is_some()));
        }
    }
}
