//! Go source as tokens: enough to find imports, declarations and loops, and to change them without moving a
//! line.

/// The kind of a token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A name, a keyword or a number.
    Word,
    /// A string or a character, with its quotes.
    Literal,
    /// One character of an operator or a bracket.
    Sign,
}

/// A token, without comments and blanks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Token<'a> {
    pub(crate) kind: Kind,
    pub(crate) text: &'a str,
    /// The offset of its first byte.
    pub(crate) start: usize,
    /// Its line, from 1.
    pub(crate) line: usize,
    /// The number of open brackets around it. A bracket does not count for itself.
    pub(crate) depth: usize,
}

impl<'a> Token<'a> {
    /// The offset after its last byte.
    pub(crate) fn end(&self) -> usize {
        self.start + self.text.len()
    }

    /// The text of a string, without quotes and with escapes as they are.
    pub(crate) fn unquoted(&self) -> Option<&'a str> {
        ['"', '`'].into_iter().find_map(|quote| self.text.strip_prefix(quote)?.strip_suffix(quote))
    }
}

/// The tokens of any text. Mistakes are left to the compiler.
pub(crate) fn tokens(source: &str) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut start = 0;
    let mut line = 1;
    let mut depth: usize = 0;

    while let Some(Piece { kind, length }) = next_piece(&source[start..]) {
        let text = &source[start..start + length];

        // Both brackets of a pair get the depth outside of it.
        if matches!(text, ")" | "]" | "}") {
            depth = depth.saturating_sub(1);
        }
        if let Some(kind) = kind {
            tokens.push(Token { kind, text, start, line, depth });
        }
        if matches!(text, "(" | "[" | "{") {
            depth += 1;
        }

        start += length;
        line += text.matches('\n').count();
    }
    tokens
}

/// A token, a comment or a blank.
struct Piece {
    /// `None` unless it is a token.
    kind: Option<Kind>,
    /// Its length in bytes.
    length: usize,
}

/// The piece with which a text begins; `None` if the text is empty.
fn next_piece(text: &str) -> Option<Piece> {
    // Editors on Windows put this before a file.
    const BYTE_ORDER_MARK: char = '\u{feff}';

    let first = text.chars().next()?;
    let token = |kind, length| Piece { kind: Some(kind), length };
    let skipped = |length| Piece { kind: None, length };
    Some(match first {
        '/' if text.starts_with("//") => skipped(enclosed(text, "//", "\n")),
        '/' if text.starts_with("/*") => skipped(enclosed(text, "/*", "*/")),
        '`' => token(Kind::Literal, enclosed(text, "`", "`")),
        '"' | '\'' => token(Kind::Literal, quoted(text, first)),
        _ if is_in_word(first) => {
            token(Kind::Word, text.find(|next| !is_in_word(next)).unwrap_or(text.len()))
        }
        _ if first.is_whitespace() || first == BYTE_ORDER_MARK => skipped(first.len_utf8()),
        _ => token(Kind::Sign, first.len_utf8()),
    })
}

/// The length of a piece that begins with `opening` and ends with `closing`, or else with the text.
fn enclosed(text: &str, opening: &str, closing: &str) -> usize {
    match text[opening.len()..].find(closing) {
        Some(content) => opening.len() + content + closing.len(),
        None => text.len(),
    }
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
    use squall_core::rng::{Stream, below};

    #[test]
    fn comments_and_literals_hide_their_content() {
        let source = "a /* for {\n */ \"b\\\"{\" // c\n`d\n\\` '\\'' (é_1)";
        let found: Vec<_> =
            tokens(source).iter().map(|token| (token.text, token.line, token.depth)).collect();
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
