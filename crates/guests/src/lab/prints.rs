//! What a solution has printed in a run, and Go's last words in it.
//!
//! Three writers share a server's output: the solution itself, Go's runtime when it panics, and the harness,
//! which prints the server's state shortly before a panic. This module tells them apart.

use super::event::Event;
use super::run::Run;
use super::text::{TIME_WIDTH, plain, seconds, server};
use crate::go::MODULE;
use squall_core::ids::NodeId;
use squall_core::time::Time;
use std::collections::BTreeMap;

/// Stands before and after each state that the harness prints shortly before a panic.
const STATE_MARK: char = '\u{1e}';

/// The clock of a module starts on this day at 01:46:40. Go's logger begins each line with day and time.
const LOGGED_DAY: &str = "2001/09/09 ";
const LOGGED_TIME_PREFIX: &str = "01:4";

/// A line that the solution has printed.
pub(super) struct Line<'a> {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) text: &'a str,
}

/// What Go has printed about a panic.
pub(super) struct Panic<'a> {
    /// The first line, such as `panic: index out of range`.
    pub(super) message: &'a str,
    /// The solution's calls in the goroutine that panicked, innermost first, each as `send (raft.go:12)`.
    pub(super) calls: Vec<String>,
}

/// The last state that the harness has printed for each server.
pub(super) fn last_states(run: &Run) -> impl Iterator<Item = Event> {
    let mut states = BTreeMap::new();
    for print in &run.printed {
        let between_last_marks = print.text.rsplit(STATE_MARK).nth(1);
        if let Some(remark) = between_last_marks
            && let Some(state) = Event::read(print.time, print.node, remark)
        {
            states.insert(print.node, state);
        }
    }
    states.into_values()
}

/// The panic that a server has printed at this time, if any.
pub(super) fn panic_at(run: &Run, time: Time, node: NodeId) -> Option<Panic<'_>> {
    let print = run.printed.iter().rfind(|print| print.time == time && print.node == node)?;
    let (_, last_words) = split_at_panic(&print.text);

    // Go prints its message, an empty line, and then the stack of the goroutine that panicked.
    let mut paragraphs = last_words.split("\n\n").filter(|paragraph| !paragraph.is_empty());
    let head = paragraphs.next()?;
    let stack = paragraphs.next()?;
    Some(Panic { message: head.lines().next().unwrap_or(head), calls: calls(stack) })
}

/// What was printed before Go's last message, and that message with its stacks.
fn split_at_panic(printed: &str) -> (&str, &str) {
    let mut offset = 0;
    for line in printed.split_inclusive('\n') {
        if line.starts_with("panic: ") || line.starts_with("fatal error: ") {
            break;
        }
        offset += line.len();
    }
    printed.split_at(offset)
}

/// The solution's calls in the stack of a goroutine, each as `send (raft.go:12)`.
fn calls(stack: &str) -> Vec<String> {
    // Go gives each call a line for its function, and below it one for its file.
    let mut calls = Vec::new();
    for (line, next_line) in stack.lines().zip(stack.lines().skip(1)) {
        if !line.starts_with("created by")
            && let Some(file) = file_in_solution(next_line)
            && let Some(function) = function_name(line)
        {
            calls.push(format!("{function} ({file})"));
        }
    }
    calls
}

/// `log.go:12` for the line `\tsolution/0/log.go:12 +0x3` of a stack; `None` for other people's files.
fn file_in_solution(line: &str) -> Option<&str> {
    let in_solution = line.strip_prefix('\t')?.strip_prefix(MODULE)?;
    let without_address = in_solution.split(" +0x").next()?;
    without_address.rsplit('/').next()
}

/// `send` for the line `solution/0.(*Raft).send.func1.2(0x1)` of a stack.
fn function_name(line: &str) -> Option<&str> {
    // Go numbers function literals, as in `func1` and `2`. A student knows only the function around them.
    let is_literal = |name: &str| name.trim_start_matches("func").bytes().all(|byte| byte.is_ascii_digit());

    let (path, _arguments) = line.rsplit_once('(')?;
    path.rsplit('.').find(|name| !is_literal(name))
}

/// The lines that the solution itself has printed, but for empty ones.
pub(super) fn printed_lines(run: &Run) -> Vec<Line<'_>> {
    let mut lines = Vec::new();
    for print in &run.printed {
        let (before_panic, _) = split_at_panic(&print.text);
        for line in before_panic.lines().filter(|line| !line.trim().is_empty()) {
            lines.push(Line { time: print.time, node: print.node, text: without_timestamp(line) });
        }
    }
    lines
}

/// A line without the day and time that Go's logger puts first. The report has the time of the run instead.
fn without_timestamp(line: &str) -> &str {
    let is_time = |word: &str| word.starts_with(LOGGED_TIME_PREFIX) && word.len() >= "hh:mm:ss".len();

    let line = line.strip_prefix(LOGGED_DAY).unwrap_or(line);
    match line.split_once(' ') {
        Some((first_word, rest)) if is_time(first_word) => rest,
        _ => line,
    }
}

/// All that the solution printed in a run, each line with its time and server.
pub(super) fn all_prints(run: &Run) -> String {
    let mut all = String::new();
    for Line { time, node, text } in printed_lines(run) {
        all += &format!("{:>TIME_WIDTH$} {} {}\n", seconds(time), server(node), plain(text));
    }
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_timestamp_of_the_logger_is_removed() {
        assert_eq!(without_timestamp("2001/09/09 01:46:41.000200 elected"), "elected");
        assert_eq!(without_timestamp("01:46:41 elected"), "elected");
        assert_eq!(without_timestamp("01:4 elected"), "01:4 elected");
    }

    #[test]
    fn a_panic_names_the_calls_of_the_solution() {
        let printed = "no panic: yet\npanic: index out of range\n\ngoroutine 9 [running]:\n\
            runtime.goPanicIndex(0x1)\n\truntime/panic.go:1\n\
            solution/0.(*Raft).send.func1.2(0x1, {0x2})\n\tsolution/0/log.go:12 +0x3\n\
            solution/0.last(...)\n\tsolution/0/raft.go:7\n\
            created by solution/0.Make in goroutine 1\n\tsolution/0/raft.go:99 +0x1\n";
        let (before, panic) = split_at_panic(printed);
        assert_eq!(
            (before, calls(panic)),
            ("no panic: yet\n", vec!["send (log.go:12)".into(), "last (raft.go:7)".into()])
        );
    }
}
