//! HCL 1 and its JSON form, as Consul, Nomad and Vault read them.
//!
//! The crates for HCL read version 2, which forbids what these files often have: quoted keys in blocks, and
//! commas between settings.

use super::{Entry, Form, Malformed, Style, Syntax, check_depth, check_key, joined};
use std::borrow::Cow;

pub(super) const EXPRESSION: &str = "this is an expression";

pub(super) fn read(text: &str) -> Result<Vec<Entry>, Malformed> {
    let mut reader = Reader { rest: text, line: 1, is_json: false, entries: Vec::new() };

    // JSON is one object, whereas HCL has no braces around its settings.
    if reader.peek()? == Some('{') {
        reader.is_json = true;
        reader.value("", 0)?;
        for entry in &mut reader.entries {
            entry.style = Style::Json;
        }
    }

    while reader.peek()?.is_some() {
        reader.setting("", 0)?;
    }
    Ok(reader.entries)
}

struct Reader<'a> {
    rest: &'a str,
    line: usize,
    is_json: bool,
    entries: Vec<Entry>,
}

impl<'a> Reader<'a> {
    /// Reads `key = value`, `key: value` or `key "label" { .. }`.
    fn setting(&mut self, section: &str, depth: usize) -> Result<(), Malformed> {
        let line = self.line;
        let mut key = joined(section, &self.scalar()?);

        // Labels count as sections: `storage "raft"` becomes `storage.raft`.
        while self.peek()?.is_some_and(|next| !"=:{".contains(next)) && self.line == line {
            key = joined(&key, &self.scalar()?);
        }

        match self.peek()? {
            Some('=' | ':') => _ = self.advance(1),
            Some('{') => {}
            _ => return Err(Malformed { line, message: "`=`, `:` or `{` has to follow a name".into() }),
        }
        self.value(&key, depth)
    }

    /// Reads the value of a key: a block, a list or a scalar.
    fn value(&mut self, key: &str, depth: usize) -> Result<(), Malformed> {
        let open = self.peek()?;
        let line = self.line;
        check_depth(depth, line)?;
        check_key(key, line)?;

        let close = match open {
            Some('{') => {
                self.entries.push(Entry::new(Syntax::Hcl, Form::Section, key, "", line));
                '}'
            }
            Some('[') => ']',
            _ => {
                let value = self.scalar()?;
                if value != "null" {
                    let entry = Entry::new(Syntax::Hcl, Form::Key, key, &value, line);
                    self.entries.push(Entry { is_quoted: open == Some('"'), ..entry });
                }
                return Ok(());
            }
        };

        // A block holds settings. A list holds values, which all get the key of the list.
        self.advance(1);
        loop {
            match self.peek()? {
                None => return Err(Malformed { line, message: format!("the closing `{close}` is missing") }),
                Some(next) if next == close => break,
                Some(_) if close == '}' => self.setting(key, depth + 1)?,
                Some(_) => self.value(key, depth + 1)?,
            }
        }
        self.advance(1);
        Ok(())
    }

    /// Reads a word, a text in quotes, or a here document.
    fn scalar(&mut self) -> Result<Cow<'a, str>, Malformed> {
        if self.rest.starts_with('"') {
            return self.quoted().map(unquoted);
        }
        if self.rest.starts_with("<<") {
            return self.here_document().map(Cow::from);
        }

        let ends_word = |c: char| !c.is_alphanumeric() && !"_-.+".contains(c);
        match self.rest.find(ends_word).unwrap_or(self.rest.len()) {
            0 if !self.is_json && self.rest.starts_with(['(', '[', '?', '*', '!', '&', '|', '>']) => {
                Err(Malformed { line: self.line, message: EXPRESSION.into() })
            }
            0 => Err(self.missing("a name or a value")),
            length => Ok(self.advance(length).into()),
        }
    }

    /// Reads from a quote to the closing one in the same line, and returns the text with both. Within
    /// `${..}` quotes and line ends don't count, by `scanString` in HCL's `hcl/scanner/scanner.go`.
    fn quoted(&mut self) -> Result<&'a str, Malformed> {
        let mut is_escaped = false;
        let mut braces = 0;
        for (at, letter) in self.rest.char_indices().skip(1) {
            match letter {
                '{' if braces > 0 || (self.rest[..at].ends_with('$') && !self.is_json) => braces += 1,
                '}' if braces > 0 => braces -= 1,
                '\n' if braces == 0 => break,
                '"' if braces == 0 && !is_escaped => return Ok(self.advance(at + 1)),
                _ => {}
            }
            is_escaped = letter == '\\' && !is_escaped;
        }
        Err(self.missing("a quote"))
    }

    /// Reads from `<<MARK` to the line `MARK`, and returns the text with both marks.
    fn here_document(&mut self) -> Result<&'a str, Malformed> {
        let first_line = self.rest.lines().next().unwrap_or_default();
        let mark = first_line.trim_start_matches(['<', '-']).trim();

        let mut length = 0;
        for line in self.rest.split_inclusive('\n') {
            length += line.len();
            if line.trim() == mark {
                return Ok(self.advance(length));
            }
        }
        Err(self.missing("the end of the here document"))
    }

    /// Skips spaces, commas and comments, and returns the next character.
    fn peek(&mut self) -> Result<Option<char>, Malformed> {
        loop {
            let rest = self.rest.trim_start_matches(|c: char| c.is_whitespace() || c == ',');
            self.advance(self.rest.len() - rest.len());
            if rest.starts_with('#') || rest.starts_with("//") {
                self.advance(rest.find('\n').unwrap_or(rest.len()));
            } else if rest.starts_with("/*") {
                let end = rest.find("*/").ok_or_else(|| self.missing("the end of the comment"))?;
                self.advance(end + 2);
            } else {
                return Ok(rest.chars().next());
            }
        }
    }

    fn advance(&mut self, bytes: usize) -> &'a str {
        let (passed, rest) = self.rest.split_at(bytes);
        self.line += passed.matches('\n').count();
        self.rest = rest;
        passed
    }

    fn missing(&self, what: &str) -> Malformed {
        Malformed { line: self.line, message: format!("{what} is missing") }
    }
}

/// The text between two quotes, with its escapes decoded. HCL has those of JSON. A text with one of its few
/// others, such as `\x26`, stays as it is.
fn unquoted(text: &str) -> Cow<'_, str> {
    let inner = &text[1..text.len() - 1];
    let decoded = inner.contains('\\').then(|| serde_json::from_str::<String>(text).ok()).flatten();
    decoded.map_or(inner.into(), Cow::from)
}
