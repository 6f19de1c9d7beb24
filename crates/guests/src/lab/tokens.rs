//! Go source as tokens: enough to find imports, declarations and loops, and to change them without moving a
//! line.

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A name, a keyword or a number.
    Word,
    /// A string or a character, with its quotes.
    Literal,
    /// One character of an operator or a bracket.
    Sign,
}

/// A token, without comments and blanks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Token<'a> {
    pub(super) kind: Kind,
    pub(super) text: &'a str,
    /// The offset of its first byte.
    pub(super) start: usize,
    /// Its line, from 1.
    pub(super) line: usize,
    /// The number of open brackets around it. A bracket does not count for itself.
    pub(super) depth: usize,
}

impl<'a> Token<'a> {
    /// The offset after its last byte.
    pub(super) fn end(&self) -> usize {
        self.start + self.text.len()
    }

    /// The text of a string, without quotes and with escapes as they are.
    pub(super) fn unquoted(&self) -> Option<&'a str> {
        ['"', '`'].into_iter().find_map(|quote| self.text.strip_prefix(quote)?.strip_suffix(quote))
    }
}

/// The tokens of any text. Mistakes are left to the compiler.
pub(super) fn tokens(source: &str) -> Vec<Token<'_>> {
    let (mut all, mut start, mut line, mut depth) = (Vec::new(), 0, 1, 0_usize);
    while let Some(first) = source[start..].chars().next() {
        let rest = &source[start..];
        let until =
            |end: &str, from: usize| rest[from..].find(end).map_or(rest.len(), |at| from + at + end.len());
        let (kind, length) = match first {
            '/' if rest.starts_with("//") => (None, until("\n", 2)),
            '/' if rest.starts_with("/*") => (None, until("*/", 2)),
            '`' => (Some(Kind::Literal), until("`", 1)),
            '"' | '\'' => (Some(Kind::Literal), quoted(rest, first)),
            _ if is_in_word(first) => {
                (Some(Kind::Word), rest.find(|it| !is_in_word(it)).unwrap_or(rest.len()))
            }
            _ if first.is_whitespace() || first == '\u{feff}' => (None, first.len_utf8()),
            _ => (Some(Kind::Sign), first.len_utf8()),
        };
        let text = &rest[..length];
        depth = depth.saturating_sub(matches!(text, ")" | "]" | "}").into());
        all.extend(kind.map(|kind| Token { kind, text, start, line, depth }));
        depth += usize::from(matches!(text, "(" | "[" | "{"));
        (start, line) = (start + length, line + text.matches('\n').count());
    }
    all
}

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// The length of a literal with escapes. One that is not closed ends with its line.
fn quoted(text: &str, quote: char) -> usize {
    let mut is_escaped = false;
    for (at, letter) in text.char_indices().skip(1) {
        match letter {
            '\n' => return at,
            _ if letter == quote && !is_escaped => return at + 1,
            _ => is_escaped = letter == '\\' && !is_escaped,
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall::rng::{Stream, below};

    #[test]
    fn comments_and_literals_hide_their_content() {
        let source = "a /* for {\n */ \"b\\\"{\" // c\n`d\n\\` '\\'' (é_1)";
        let found: Vec<_> = tokens(source).iter().map(|it| (it.text, it.line, it.depth)).collect();
        let expected = [
            ("a", 1, 0),
            ("\"b\\\"{\"", 2, 0),
            ("`d\n\\`", 3, 0),
            ("'\\''", 4, 0),
            ("(", 4, 0),
            ("é_1", 4, 1),
            (")", 4, 0),
        ];
        assert_eq!(found, expected);
    }

    #[test]
    fn tokens_of_any_text_are_in_order_and_on_their_lines() {
        let pieces = [
            "for", " ", "\n", "\r\n", "{", "}", "\"", "`", "'", "\\", "//", "/*", "*/", "é", "→", "\u{feff}",
        ];
        for seed in 0..3000 {
            let mut stream = Stream::new(seed, "tokens", 0, 0);
            let source: String = (0..30).map(|_| pieces[below(stream.word(), 16) as usize]).collect();
            let mut end = 0;
            for token in tokens(&source) {
                assert!(token.start >= end && source[token.start..token.end()] == *token.text, "{source:?}");
                assert_eq!(token.line, source[..token.start].matches('\n').count() + 1, "{source:?}");
                end = token.end();
            }
        }
    }
}
