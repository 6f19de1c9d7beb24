//! What a solution has printed in a run, and Go's last words in it.

use super::event::Event;
use super::run::Run;
use super::solution::MODULE;
use super::text::{plain, seconds, server};
use squall::ids::NodeId;
use squall::time::Time;
use std::collections::BTreeMap;

/// Stands before and after each state that the harness prints shortly before a panic.
const STATE_MARK: char = '\u{1e}';

/// The last of those states of each server.
pub(super) fn last_states(run: &Run) -> impl Iterator<Item = Event> {
    let mut states = BTreeMap::new();
    for (time, node, text) in &run.printed {
        let last = text.rsplit(STATE_MARK).nth(1).and_then(|state| Event::read(*time, *node, state));
        states.extend(last.map(|state| (*node, state)));
    }
    states.into_values()
}

/// What was printed before Go's last message, and that message with its stacks.
pub(super) fn split_at_panic(printed: &str) -> (&str, &str) {
    let starts =
        printed.match_indices("panic: ").chain(printed.match_indices("fatal error: ")).map(|(at, _)| at);
    let start = starts.filter(|at| *at == 0 || printed[..*at].ends_with('\n')).min();
    printed.split_at(start.unwrap_or(printed.len()))
}

/// The solution's calls in the stack of a goroutine. Go gives each a line for its function, and one for its
/// place.
pub(super) fn calls(stack: &str) -> Vec<String> {
    let pairs =
        stack.lines().zip(stack.lines().skip(1)).filter(|(function, _)| !function.starts_with("created by"));
    let call = |(function, place): (&str, &str)| {
        let place =
            place.strip_prefix('\t')?.strip_prefix(MODULE)?.split(" +0x").next()?.rsplit('/').next()?;
        let mut names = function.rsplit_once('(')?.0.rsplit('.');
        let name = names.find(|it| !it.trim_start_matches("func").bytes().all(|it| it.is_ascii_digit()))?;
        Some(format!("{name} ({place})"))
    };
    pairs.filter_map(call).collect()
}

/// The lines that the solution printed, without the date that Go's logger puts first.
pub(super) fn printed_lines(run: &Run) -> impl Iterator<Item = (Time, NodeId, &str)> {
    run.printed.iter().flat_map(|(time, node, text)| {
        split_at_panic(text).0.lines().filter(|line| !line.trim().is_empty()).map(|line| {
            let line = line.strip_prefix("2001/09/09 ").unwrap_or(line);
            let timed =
                line.split_once(' ').filter(|(clock, _)| clock.starts_with("01:4") && clock.len() >= 8);
            (*time, *node, timed.map_or(line, |(_, rest)| rest))
        })
    })
}

/// All that the solution printed in a run, each line with its time and server.
pub(super) fn all_prints(run: &Run) -> String {
    printed_lines(run)
        .map(|(time, node, line)| format!("{:>9} {} {}\n", seconds(time), server(node), plain(line)))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_names_the_calls_of_the_solution() {
        let printed = "no panic: yet\npanic: index out of range\n\ngoroutine 9 [running]:\nruntime.goPanicIndex(0x1)\n\truntime/panic.go:1\n\
            solution/0.(*Raft).send.func1.2(0x1, {0x2})\n\tsolution/0/log.go:12 +0x3\nsolution/0.last(...)\n\tsolution/0/raft.go:7\n\
            created by solution/0.Make in goroutine 1\n\tsolution/0/raft.go:99 +0x1\n";
        let (before, panic) = split_at_panic(printed);
        assert_eq!(
            (before, calls(panic)),
            ("no panic: yet\n", vec!["send (log.go:12)".into(), "last (raft.go:7)".into()])
        );
    }
}
