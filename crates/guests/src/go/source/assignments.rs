//! Finds the statements of a Go file that set a field, as in `rf.term = 1`, `rf.next[peer]--` or
//! `rf.a, rf.b = f()`. Reports name their lines, and the copy of the file tells the harness of each.
//!
//! An operator is one token for each of its characters. The `depth` of a token is the number of open
//! brackets around it, and a bracket does not count for itself.

use super::Source;
use crate::go::tokens::{Kind, Token};

/// The operators that change an index, a term or a log.
const OPERATORS: [&str; 5] = ["=", "+=", "-=", "++", "--"];

/// The signs after which the end of a line also ends the statement. It always does after a word or a literal.
const FINAL_SIGNS: [&str; 5] = [")", "]", "}", "++", "--"];

/// A field that a statement sets.
pub(super) struct Assignment<'a> {
    pub(super) field: Token<'a>,
    /// The offset at which another statement can follow, if that is known.
    pub(super) end: Option<usize>,
}

impl<'a> Source<'a> {
    /// The name of each field that a statement sets.
    pub(crate) fn assigned_fields(&self) -> Vec<Token<'a>> {
        self.assignments().into_iter().map(|assignment| assignment.field).collect()
    }

    /// The assignments to fields, of the statements that begin a line.
    pub(super) fn assignments(&self) -> Vec<Assignment<'a>> {
        let mut assignments = Vec::new();
        for line in self.tokens.chunk_by(|token, next| token.line == next.line) {
            let Some(left_side) = self.left_side(line) else { continue };

            // Two words in a row, as in `var x = 1` or `if rf.term = t; ok {`, begin a declaration or the
            // head of a block. No statement can be added after these.
            let has_two_words = left_side
                .array_windows()
                .any(|[token, next]| token.kind == Kind::Word && next.kind == Kind::Word);
            let end = if has_two_words { None } else { self.end_of_statement(&line[0]) };

            // A target without a dot is a variable.
            for target in left_side.split(|token| token.text == ",") {
                if let [.., dot, field] = target
                    && dot.text == "."
                {
                    assignments.push(Assignment { field: *field, end });
                }
            }
        }
        assignments
    }

    /// The tokens of a line before its assignment operator, with `rf.next[peer]` shortened to `rf.next`;
    /// `None` if the line is no assignment.
    fn left_side(&self, line: &[Token<'a>]) -> Option<Vec<Token<'a>>> {
        let mut left_side = Vec::new();
        for token in line {
            let is_in_index = token.depth != line[0].depth || matches!(token.text, "[" | "]");
            if is_in_index {
                continue;
            }

            // The targets are names with dots and commas between them. Any other token must be the operator.
            if token.kind == Kind::Word || matches!(token.text, "." | ",") {
                left_side.push(*token);
            } else {
                return begins_with_assignment(&self.text[token.start..]).then_some(left_side);
            }
        }
        None
    }

    /// The offset after the statement that begins with this token. It is `None` unless the statement has its
    /// lines to itself.
    ///
    /// `rf.log = append(rf.log, entry)` ends after its `)`, even if that is on a later line.
    /// `rf.a = 1; rf.b = 2` gives `None`.
    fn end_of_statement(&self, first: &Token<'_>) -> Option<usize> {
        let position = self.tokens.partition_point(|token| token.start < first.start);
        for [token, next] in self.tokens[position..].array_windows() {
            // No statement ends within its own brackets.
            if token.depth > first.depth || matches!(token.text, "(" | "[" | "{") {
                continue;
            }

            // The line goes on with the end of the block or with another statement, or it is a `case`.
            if token.depth < first.depth || matches!(token.text, ";" | ":") {
                return None;
            }

            let ends_line = self.text[token.end()..next.start].contains('\n');
            if !ends_line {
                continue;
            }

            // This is Go's rule for semicolons: after any other sign the statement goes on in the next line.
            let has_final_sign = FINAL_SIGNS.iter().any(|sign| self.text[..token.end()].ends_with(sign));
            if token.kind != Kind::Sign || has_final_sign {
                return Some(token.end());
            }

            // But a dot may end a number, or continue a chain of calls.
            if token.text == "." {
                return None;
            }
        }
        None
    }
}

/// Whether a text begins with one of the [`OPERATORS`], and not with a comparison.
fn begins_with_assignment(text: &str) -> bool {
    OPERATORS.iter().any(|operator| text.starts_with(operator)) && !text.starts_with("==")
}
