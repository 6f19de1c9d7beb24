//! The table of faults.

use super::SPANS;
use crate::page::{FAINT, Grid, Page, WIDE};
use squall_core::time::Time;
use squall_core::trace::ActionKind;
use squall_judges::FaultSpan;
use squall_judges::format::{counted, moment, wrap};
use squall_report::Report;
use std::collections::BTreeMap;

/// Maximum widths of columns, in narrow and wide terminals. Only narrow ones shorten names.
const NAME: usize = 20;
const WHAT: (usize, usize) = (26, 36);
const OUTCOME: (usize, usize) = (20, 30);
const LINKS: (usize, usize) = (32, 60);
const SKIPPED: usize = 44;
/// Minimum width of the column of targets.
const LEAST: usize = 12;

impl Page<'_> {
    /// The action, targets and time of each fault.
    pub(super) fn faults(&mut self, report: &Report) {
        if report.faults.is_empty() {
            return;
        }
        self.heading("Faults", "");
        let is_wide = self.form.width > WIDE;
        let pick = |(narrow, wide): (usize, usize)| if is_wide { wide } else { narrow };
        let all_rows: Vec<Row<'_>> = rows_of(&report.faults);
        let shown = || all_rows.iter().take(SPANS);
        let outcome = if self.form.width >= WIDE { OUTCOME.1 } else { OUTCOME.0 };
        let name = if self.form.width >= WIDE { usize::MAX } else { NAME };
        let laid_out = |what: usize| {
            let mut rows = vec![["fault", "what", "", "from", "until"].map(String::from)];
            rows.extend(shown().map(|row| row.cells((name, what, outcome))));
            rows
        };
        let all = |rows: &[[String; 5]]| -> usize { [0, 1, 3, 4].map(|at| 2 + width(rows, at)).iter().sum() };
        let mut rows = laid_out(pick(WHAT));
        let missing = (all(&rows) + LEAST).saturating_sub(self.room());
        if missing > 0 {
            // The targets need room, so the action is wrapped.
            rows = laid_out(width(&rows, 1).saturating_sub(missing).max(LEAST));
        }
        let room = self.room().saturating_sub(all(&rows)).max(LEAST);
        rows[0][2] = "hit".into();
        for (row, Row { first, .. }) in rows[1..].iter_mut().zip(shown()) {
            row[2] = hit(first, room, pick(LINKS));
        }
        let mut grid = Grid { right: vec![3, 4], rules: vec![1], ..Grid::default() };
        grid.rows.extend(rows.into_iter().map(Vec::from));
        self.grid(grid);
        if let Some(more) = all_rows.len().checked_sub(SPANS).filter(|more| *more > 0) {
            self.paragraph(&format!("{more} more are in the JSON report"), FAINT);
        }
    }
}

/// Width of a column.
fn width(rows: &[[String; 5]], column: usize) -> usize {
    let lines = rows.iter().flat_map(|row| row[column].lines());
    lines.map(|line| line.chars().count()).max().unwrap_or(0)
}

/// A text shortened to `most` characters.
fn cut(text: &str, most: usize) -> String {
    match text.chars().count() > most {
        true => text.chars().take(most.saturating_sub(2)).chain("..".chars()).collect(),
        false => text.to_owned(),
    }
}

/// A row: a fault, or all cuts of a link that flaps.
struct Row<'r> {
    first: &'r FaultSpan,
    last: &'r FaultSpan,
    times: u64,
}

/// The rows for these faults, in their order.
fn rows_of(faults: &[FaultSpan]) -> Vec<Row<'_>> {
    let mut rows: Vec<Row<'_>> = Vec::new();
    let mut row_of: BTreeMap<usize, usize> = BTreeMap::new();
    for fault in faults {
        let known = fault.flapping.map(|first| *row_of.entry(first).or_insert(rows.len()));
        match known.and_then(|row| rows.get_mut(row)) {
            Some(row) => (row.last, row.times) = (fault, row.times + 1),
            None => rows.push(Row { first: fault, last: fault, times: 1 }),
        }
    }
    rows
}

impl Row<'_> {
    /// The cells without the targets, given the widths of the name, the action and the outcome.
    fn cells(&self, (name, what, outcome): (usize, usize, usize)) -> [String; 5] {
        let Self { first, last, times } = self;
        let at = |nanos: Option<u64>| nanos.map(|nanos| moment(Time::from_nanos(nanos)));
        let strength = first.strength.as_ref().map_or(String::new(), |strength| format!(" {strength}"));
        let action = match first.flapping {
            Some(_) => format!("flap, {}", counted(*times, "time")),
            None => format!("{}{strength}", first.action),
        };
        let asks_leader = first.action == ActionKind::Transfer || first.action.changes_members();
        let is_done_at_once = first.is_done_at_once() && !asks_leader;
        let until = match (first.from_ns, &first.outcome) {
            (None, _) => "-".into(),
            (Some(_), Some(came)) => wrap(came, outcome),
            (Some(_), None) if is_done_at_once => "instant".into(),
            (Some(_), None) => at(last.to_ns).unwrap_or_else(|| "the end".into()),
        };
        [
            cut(&first.name, name),
            wrap(&action, what),
            String::new(),
            at(first.from_ns).unwrap_or_else(|| "-".into()),
            until,
        ]
    }
}

/// The targets, wrapped to `room` characters, or to `links` if they are links.
fn hit(fault: &FaultSpan, room: usize, links: usize) -> String {
    match fault.from_ns {
        None => wrap(&format!("skipped: {}", fault.source.why_skipped()), room.min(SKIPPED)),
        Some(_) if fault.nodes.is_empty() && fault.between.is_empty() => "nothing".into(),
        Some(_) if fault.nodes.is_empty() => wrap(&fault.between, room.min(links)),
        Some(_) => wrap(&fault.nodes.to_string(), room.min(links - 2)),
    }
}
