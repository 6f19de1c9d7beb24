//! Lines of the lab's report. Text from a solution can't control the terminal.

use super::event::Event;
use anstyle::{AnsiColor, Style};
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_judges::format::wrap;
use std::fmt::Write;

pub(super) const TITLE: Style = Style::new().bold();
pub(super) const GOOD: Style = AnsiColor::Green.on_default();
pub(super) const ODD: Style = AnsiColor::Yellow.on_default();
pub(super) const BAD: Style = AnsiColor::Red.on_default().bold();

/// The width of a time at the beginning of a line, and the column after it and its gap.
pub(super) const TIME_WIDTH: usize = 9;
const AFTER_TIME: usize = TIME_WIDTH + 2;

/// The column at which the text of an event begins, after its time and its server.
const EVENT_TEXT: usize = 14;

/// A report for a terminal of some width.
pub(super) struct Text {
    pub(super) lines: String,
    width: usize,
}

impl Text {
    pub(super) const fn new(width: usize) -> Self {
        Self { lines: String::new(), width }
    }

    /// An empty line and a heading.
    pub(super) fn heading(&mut self, style: Style, title: &str) {
        let _ = writeln!(self.lines, "\n{style}{}{style:#}", wrap(&plain(title), self.width));
    }

    /// A wrapped text, with this many blanks before each line.
    pub(super) fn paragraph(&mut self, indent: usize, text: &str) {
        self.hanging(&" ".repeat(indent), indent, text);
    }

    /// A paragraph below a heading.
    pub(super) fn indented(&mut self, text: &str) {
        self.paragraph(2, text);
    }

    /// A text that begins after a head, and goes on at a column.
    pub(super) fn hanging(&mut self, head: &str, column: usize, text: &str) {
        let mut head = head.to_owned();
        for line in wrap(&plain(text), self.width - column).lines() {
            let _ = writeln!(self.lines, "{head}{line}");
            head = " ".repeat(column);
        }
    }

    /// A line that is never wrapped, such as a command.
    pub(super) fn whole(&mut self, line: &str) {
        let _ = writeln!(self.lines, "{}", plain(line));
    }

    /// What happened to the cluster at a time.
    pub(super) fn at_time(&mut self, time: Time, text: &str) {
        self.hanging(&format!("{:>TIME_WIDTH$}  ", seconds(time)), AFTER_TIME, text);
    }

    /// What a server did or printed at a time.
    pub(super) fn timed(&mut self, time: Time, node: NodeId, text: &str) {
        self.hanging(&format!("{:>TIME_WIDTH$}  {} ", seconds(time), server(node)), EVENT_TEXT, text);
    }

    /// A line below an event.
    pub(super) fn detail(&mut self, text: &str) {
        self.hanging(&" ".repeat(EVENT_TEXT + 2), EVENT_TEXT + 4, text);
    }

    /// An event with all its details.
    pub(super) fn event(&mut self, event: &Event) {
        self.timed(event.time, event.node, &event.text);
        for line in &event.details {
            self.detail(line);
        }
    }
}

/// A text without its colours, and without other characters that a terminal would obey.
pub(super) fn plain(text: &str) -> String {
    let mut plain = String::new();
    for letter in without_colours(text).chars() {
        match letter {
            '\t' | '\n' | '\r' => plain.push(' '),
            _ if letter.is_control() => plain.extend(letter.escape_default()),
            _ => plain.push(letter),
        }
    }
    plain
}

/// A text without the sequences that only set its style, such as `ESC [34m`.
pub(super) fn without_colours(text: &str) -> String {
    const SEQUENCE_START: &str = "\u{1b}[";
    let is_in_parameters = |letter: char| letter.is_ascii_digit() || letter == ';';

    // Each part but the first begins inside a sequence. One that sets the style has an `m` after its numbers.
    let mut parts = text.split(SEQUENCE_START);
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        match part.trim_start_matches(is_in_parameters).strip_prefix('m') {
            Some(after_sequence) => plain += after_sequence,
            None => plain.extend([SEQUENCE_START, part]),
        }
    }
    plain
}

/// A time with its milliseconds, as in `1.547s`.
pub(super) fn seconds(time: Time) -> String {
    let milliseconds = time.nanos() / 1_000_000;
    format!("{}.{:03}s", milliseconds / 1000, milliseconds % 1000)
}

/// The name of a node in the lab, which counts from 0.
pub(super) fn server(node: NodeId) -> String {
    format!("S{}", node.slot())
}

/// The names of nodes in the lab, as in `S0, S2`.
pub(super) fn servers(nodes: impl IntoIterator<Item = NodeId>) -> String {
    Vec::from_iter(nodes.into_iter().map(server)).join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn escape_sequences_stay_text() {
        assert_eq!(plain("a\u{1b}[2Jb\tc\u{7}"), "a\\u{1b}[2Jb c\\u{7}");
        assert_eq!(plain("\u{1b}[1;34mblue\u{1b}[0m"), "blue");
    }
}
