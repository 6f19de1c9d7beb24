//! Text pictures of histories: a row for each process, a bar for each operation, time from left to right.
//!
//! ```text
//! process 1  |-write 1-|           |-read 1-|
//! process 2             |-write 2-|
//! ```
//!
//! Columns show the order of events, not durations. A bar that ends in `>` has no known end.

use super::{Answer, Operation, Request, State};
use crate::collections::{SharedSort, SortedMap};

/// Columns from the tip of a bar to the start of the next in its row, which leaves one space between them.
const GAP: usize = 2;

/// The picture of these operations. Its last line ends with a line break.
pub fn picture(operations: &[Operation]) -> String {
    rows(operations, "process")
}

/// The same with another word than "process" for the rows.
pub fn rows(operations: &[Operation], of: &str) -> String {
    drawn(operations, of, &name)
}

/// The same with other names for the operations.
pub fn drawn(operations: &[Operation], of: &str, name: &dyn Fn(&Operation) -> String) -> String {
    let mut order: Vec<Bar> =
        operations.iter().map(|operation| Bar { operation: *operation, name: name(operation) }).collect();
    order.sort_shared_by_key(|bar| bar.operation.invoked);
    let columns = columns(&order);
    let end = columns.values().max().map_or(0, |last| last + GAP);

    let mut rows: SortedMap<u64, String> = SortedMap::new();
    for (number, bar) in order.iter().enumerate() {
        let process = bar.operation.process;
        let from = columns[&bar.operation.invoked];
        // An operation without a return ends before the next one of its process.
        let until = if bar.is_over() {
            columns[&bar.operation.returned]
        } else {
            let next = order[number + 1..].iter().find(|later| later.operation.process == process);
            let limit = next.map_or(end, |next| columns[&next.operation.invoked] - GAP);
            limit.max(from + bar.length())
        };

        let row = rows.get_or_default(process);
        row.extend(std::iter::repeat_n(' ', from.saturating_sub(row.chars().count())));
        row.push_str(&bar.text(until - from));
    }

    // Labels are padded to one width, so that the columns line up.
    let label = |process: &u64| format!("{of} {process}");
    let width = rows.keys().map(|process| label(process).len()).max().unwrap_or(0);
    rows.iter().map(|(process, row)| format!("{:width$}  {row}\n", label(process))).collect()
}

/// An operation with its name.
struct Bar {
    operation: Operation,
    name: String,
}

impl Bar {
    /// Whether it returned at some time, even if that is after the end of this part of the history.
    fn is_over(&self) -> bool {
        !self.operation.is_open() || self.operation.returned < u64::MAX
    }

    /// The bar with its name in the middle, and its tip `length` columns after its start.
    fn text(&self, length: usize) -> String {
        let dashes = length.saturating_sub(1 + self.name.chars().count());
        let before = "-".repeat(dashes / 2);
        let after = "-".repeat(dashes - dashes / 2);
        let tip = if self.is_over() { '|' } else { '>' };
        format!("|{before}{}{after}{tip}", self.name)
    }

    /// The minimum width, which has room for the name.
    fn length(&self) -> usize {
        self.name.chars().count() + 3
    }
}

/// The column of each invocation and return, by position.
fn columns(bars: &[Bar]) -> SortedMap<u64, usize> {
    let mut events: SortedMap<u64, (&Bar, bool)> = SortedMap::new();
    for bar in bars {
        events.insert(bar.operation.invoked, (bar, false));
        if bar.is_over() {
            events.insert(bar.operation.returned, (bar, true));
        }
    }

    let mut columns: SortedMap<u64, usize> = SortedMap::new();
    // The column from which the row of each process is free.
    let mut free: SortedMap<u64, usize> = SortedMap::new();
    let mut next = 0;
    for (position, (bar, ends)) in events {
        // Each event lies right of the one before. An end also needs room for the name, a start a free row.
        let process = bar.operation.process;
        let least = if ends {
            columns[&bar.operation.invoked] + bar.length()
        } else {
            free.get(&process).copied().unwrap_or(0)
        };
        let column = next.max(least);
        columns.insert(position, column);
        next = column + 1;

        let until = if ends { column } else { column + bar.length() };
        free.insert(process, until + GAP);
    }
    columns
}

/// The name of an operation: what it asked for and what it found.
pub fn name(operation: &Operation) -> String {
    named(operation, &held)
}

/// The same with other texts for values.
pub fn named(operation: &Operation, held: &dyn Fn(State) -> String) -> String {
    let answer = operation.answer();
    let found = answer.and_then(|Answer { found, .. }| found).map(held);
    match (operation.request, answer) {
        (Request::Read, _) => format!("read {}", found.unwrap_or("?".into())),
        (Request::Write(value), _) => match found {
            Some(found) => format!("write {} over {found}", held(Some(value))),
            None => format!("write {}", held(Some(value))),
        },
        (Request::Cas { expected, value }, Some(Answer { written: false, .. })) => {
            let found = found.unwrap_or("another".into());
            format!("cas {} to {} found {found}", held(expected), held(Some(value)))
        }
        (Request::Cas { expected, value }, _) => format!("cas {} to {}", held(expected), held(Some(value))),
    }
}

/// What a key holds, as text.
pub fn held(state: State) -> String {
    state.map_or("nothing".into(), |value| value.to_string())
}
