//! Rewrites a Go file, so that it runs in a harness.
//!
//! The copy calls the package `shim` of `go/lab`, which it imports as `squallshim`. No edit adds or removes a
//! line. So the line numbers in the compiler's messages and in stacks are those of the user's own file.
//!
//! The `depth` of a token is the number of open brackets around it. A bracket does not count for itself.

use super::{HARNESS, Import, Source};
use crate::go::tokens::{Kind, Token};
use squall_core::collections::SharedSort;
use std::ops::Range;

/// A function of Go's library that the package `shim` replaces: package, function, replacement.
pub(crate) type Replacement = (&'static str, &'static str, &'static str);

/// Those that every harness replaces.
const REPLACED: [Replacement; 8] = [
    ("log", "Fatal", "Fatal"),
    ("log", "Fatalln", "Fatal"),
    ("log", "Fatalf", "Fatalf"),
    ("math/rand", "Seed", "Seed"),
    ("math/rand", "NewSource", "NewSource"),
    ("time", "Now", "Now"),
    ("time", "Since", "Since"),
    ("time", "Until", "Until"),
];

/// What one harness changes in a file, besides what all do.
pub(crate) struct Rewriting {
    /// The path of the package that takes the place of an imported one, if any does.
    pub(crate) stand_in: fn(&Import<'_>) -> Option<String>,
    pub(crate) edits: fn(&Source<'_>) -> Vec<Edit>,
    /// Whether the harness is told when a loop is entered. It needs that if the load may be heavy.
    pub(crate) marks_entries: bool,
}

/// A change of the file: these bytes are replaced by this text.
pub(crate) struct Edit {
    pub(crate) span: Range<usize>,
    pub(crate) text: String,
}

impl Edit {
    pub(crate) const fn insertion(offset: usize, text: String) -> Self {
        Self { span: offset..offset, text }
    }
}

/// A loop without `range` and without a statement after each round.
struct PlainLoop {
    /// The offset after `for`; `None` if an initial statement follows.
    condition: Option<usize>,
    /// The offset after the `{` of its body.
    body: usize,
}

impl Source<'_> {
    /// The copy for a module. `redirect` gives the new path of an import, and `loops` counts the loops of all
    /// files.
    pub(crate) fn copy(
        &self,
        rewriting: &Rewriting,
        redirect: impl Fn(&Import<'_>) -> Option<String>,
        loops: &mut usize,
    ) -> String {
        let mut edits = self.library_edits(&REPLACED);
        edits.extend((rewriting.edits)(self));
        edits.extend(self.calls_of_harness(loops, rewriting.marks_entries));

        // Go rejects an import that is not used.
        if edits.iter().any(|edit| edit.text.contains("squallshim.")) {
            edits.extend(self.new_import("squallshim", &format!("{HARNESS}/shim")));
        }

        for import in &self.imports {
            if let Some(path) = redirect(import) {
                edits.push(Edit { span: import.literal.clone(), text: format!("{path:?}") });
            }
        }
        apply(edits, self.text)
    }

    /// Adds an import on the line of the package's name.
    pub(crate) fn new_import(&self, name: &str, path: &str) -> Option<Edit> {
        Some(Edit::insertion(self.tokens.get(1)?.end(), format!("; import {name} {path:?}")))
    }

    /// Replaces these functions: `time.Now` becomes `squallshim.Now(time.Now)`. The original
    /// stays as an argument, so that its import is still used.
    pub(crate) fn library_edits(&self, replaced: &[Replacement]) -> Vec<Edit> {
        let mut edits = Vec::new();
        for &(package, function, replacement) in replaced {
            for import in self.imports.iter().filter(|import| import.path == package) {
                for used in self.uses(import.name).into_iter().filter(|used| used.member == function) {
                    let text = format!("squallshim.{replacement}({})", &self.text[used.span.clone()]);
                    edits.push(Edit { span: used.span, text });
                }
            }
        }
        edits
    }

    /// Inserts the calls by which the harness follows the solution. Loops are numbered from `loops` on.
    fn calls_of_harness(&self, loops: &mut usize, marks_entries: bool) -> Vec<Edit> {
        let mut edits = Vec::new();

        // Simulated time stands still while code runs, so a loop that waits has to be put to sleep.
        for PlainLoop { condition, body } in self.plain_loops() {
            if marks_entries && let Some(condition) = condition {
                edits.push(Edit::insertion(condition, format!(" squallshim.Enter({loops});")));
                edits.push(Edit::insertion(body - 1, ";".to_owned()));
            }
            edits.push(Edit::insertion(body, format!("squallshim.Round({loops});")));
            if let Some(span) = self.sleep_of_poll(body) {
                edits.push(Edit { span, text: format!("squallshim.Poll({loops}, time.Sleep, ") });
            }
            *loops += 1;
        }

        // Without this call, goroutines would always begin in the order in which they were started.
        for body in self.goroutine_bodies() {
            edits.push(Edit::insertion(body, "squallshim.Begin();".to_owned()));
        }

        // A report says which line has sent a wrong message on `applyCh`.
        for channel in self.channels_of_sends() {
            let call = format!("squallshim.Sending({});", &self.text[channel.clone()]);
            edits.push(Edit::insertion(channel.start, call));
        }

        // A report says which line has last set an index.
        for assignment in self.assignments() {
            if let Some(end) = assignment.end {
                edits.push(Edit::insertion(
                    end,
                    format!("; squallshim.Assigned(\"{}\")", assignment.field.text),
                ));
            }
        }
        edits
    }

    /// The bytes of `rf.out` in each statement like `rf.out <- message` that begins a line or a block.
    fn channels_of_sends(&self) -> Vec<Range<usize>> {
        // After these words an arrow receives, or is part of a type.
        const KEYWORDS: [&str; 7] = ["case", "chan", "for", "if", "range", "return", "switch"];

        let mut channels = Vec::new();
        let goes_on = |token: &Token<'_>, next: &Token<'_>| {
            token.text == "." || token.line == next.line && token.text != "{"
        };
        for statement in self.tokens.chunk_by(goes_on) {
            // The channel is a name, or several with dots between them.
            let dots = statement.iter().skip(1).step_by(2).take_while(|token| token.text == ".").count();
            let Some([name, arrow, _, value, ..]) = statement.get(2 * dots..) else { continue };

            let first = statement[0];
            let is_name = first.kind == Kind::Word && !KEYWORDS.contains(&first.text);
            if is_name
                && first.line == arrow.line
                && self.text[arrow.start..].starts_with("<-")
                && value.text != "chan"
            {
                channels.push(first.start..name.end());
            }
        }
        channels
    }

    /// The offset after the `{` of each `go func(peer int) {`. Function literals with results are left out.
    fn goroutine_bodies(&self) -> Vec<usize> {
        let mut bodies = Vec::new();
        for (position, [keyword, next]) in self.tokens.array_windows().enumerate() {
            if keyword.text != "go" || next.text != "func" {
                continue;
            }

            // Without the parameters, `func` is followed by `(` and `)`, and then by the body or the results.
            let mut signature =
                self.tokens[position + 2..].iter().filter(|token| token.depth <= keyword.depth);
            if let Some(after_parameters) = signature.nth(2)
                && after_parameters.text == "{"
            {
                bodies.push(after_parameters.end());
            }
        }
        bodies
    }

    /// The loops like `for {`, `for !rf.killed() {` or `for end := later(); time.Now().Before(end); {`.
    /// Only such loops are used to wait.
    fn plain_loops(&self) -> Vec<PlainLoop> {
        let mut loops = Vec::new();
        for (position, keyword) in self.tokens.iter().enumerate() {
            if keyword.text != "for" {
                continue;
            }

            // The first brace may begin a literal, but then a sign such as `=` comes before it.
            let outer = self.tokens[position + 1..].iter().filter(|token| token.depth <= keyword.depth);
            let Some(brace) = outer.clone().find(|token| token.text == "{") else { continue };
            let header: Vec<_> = outer.take_while(|token| token.text != "{").collect();

            if !header.iter().any(|token| self.ends_condition(token)) {
                loops.push(PlainLoop { condition: Some(keyword.end()), body: brace.end() });
            } else if header.last().is_some_and(|token| token.text == ";") && self.reads_clock(keyword, brace)
            {
                loops.push(PlainLoop { condition: None, body: brace.end() });
            }
        }
        loops
    }

    /// Whether the package `time` is used between two tokens.
    fn reads_clock(&self, from: &Token<'_>, to: &Token<'_>) -> bool {
        self.text[from.start..to.start].contains("time.")
    }

    /// The bytes of `time.Sleep(` in the loop whose body begins at this offset, if that sleep may last longer
    /// than it says.
    ///
    /// It may not if the solution tells the time by counting rounds. The harness notices a count in a field.
    /// A count in a variable or an atomic, or a tick on a channel, has to show here.
    fn sleep_of_poll(&self, body: usize) -> Option<Range<usize>> {
        let first = self.tokens.partition_point(|token| token.start < body);
        let depth = self.tokens[first - 1].depth + 1;
        let length = self.tokens[first..].iter().take_while(|token| token.depth >= depth).count();

        let has_atomic_counter = self
            .tokens
            .iter()
            .any(|token| token.text.starts_with("AddInt") || token.text.starts_with("AddUint"));
        let mut sleep = None;
        for line in self.tokens[first..first + length].chunk_by(|token, next| token.line == next.line) {
            let words: Vec<&str> = line.iter().map(|token| token.text).collect();
            let is_in_each_round = line[0].depth == depth;
            match words[..] {
                ["for", ..] => {}
                ["time", ".", "Sleep", "(", ..] if is_in_each_round => {
                    sleep = Some(line[0].start..line[3].end())
                }
                _ if may_count(&words, is_in_each_round) => return None,
                _ => {}
            }
        }
        sleep.filter(|_| !has_atomic_counter)
    }

    /// Whether a token in the header of a loop is no part of a simple condition.
    fn ends_condition(&self, token: &Token<'_>) -> bool {
        match token.text {
            ";" | "range" | "func" => true,
            // Each character of an operator is a token, so this may be a half of `==`, `!=`, `<=` or `>=`.
            "=" => {
                let ends_comparison = self.text[..token.start].ends_with(['=', '!', '<', '>']);
                let begins_comparison = self.text[token.end()..].starts_with('=');
                !ends_comparison && !begins_comparison
            }
            _ => false,
        }
    }
}

/// Whether a line with these tokens may count the rounds of a loop, other than in a plain field.
fn may_count(words: &[&str], is_in_each_round: bool) -> bool {
    // A line that begins with `rf.` sets a field, and one that begins with `if` may hide a statement.
    let statement = words.strip_prefix(&["if"]).unwrap_or(words);
    let changes_variable = match statement {
        [_, "+", "+" | "=", ..] | [_, "-", "-" | "=", ..] | ["*", ..] => true,
        [variable, "=", operand, ..] => variable == operand,
        _ => false,
    };

    let adds = words.array_windows().any(|&[name, _, first]| name == "Add" && matches!(first, "1" | "-"));
    let sends = words.array_windows().any(|&[less, minus]| less == "<" && minus == "-");
    changes_variable || adds || (sends && is_in_each_round)
}

/// A text with these edits. Of two that overlap, only the first is made.
fn apply(mut edits: Vec<Edit>, original: &str) -> String {
    edits.sort_shared_by_key(|edit| (edit.span.start, edit.span.end));

    let mut copy = String::new();
    let mut copied_up_to = 0;
    for edit in edits {
        if edit.span.start >= copied_up_to {
            copy += &original[copied_up_to..edit.span.start];
            copy += &edit.text;
            copied_up_to = edit.span.end;
        }
    }
    copy + &original[copied_up_to..]
}
