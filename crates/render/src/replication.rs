//! How long members took to catch up, in lines and in JSON.

use super::figures::counted_entries;
use crate::batch::periods::short_periods_line;
use serde::Serialize;
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_experiment::batch::periods::Periods;
use squall_experiment::batch::replication::CatchUps;
use squall_judges::format::{count, moment, short};
use squall_judges::{CatchUp, Summary};

/// A line for the slowest catch-up of a run by entries, one for that by snapshot, and one for those that were
/// unfinished.
pub(super) fn catch_up_lines(all: &[CatchUp]) -> Vec<String> {
    let kinds: [fn(&&CatchUp) -> bool; 3] = [
        |one| one.is_finished && !one.by_snapshot,
        |one| one.is_finished && one.by_snapshot,
        |one| !one.is_finished,
    ];

    let mut lines = Vec::new();
    for is_of_kind in kinds {
        let alike = all.iter().filter(is_of_kind);
        let Some(slowest) = alike.clone().rev().max_by_key(|one| one.length()) else { continue };
        lines.push(match alike.count() as u64 {
            1 => sentence(slowest),
            several => format!("{} (longest of {})", sentence(slowest), count(several)),
        });
    }
    lines
}

/// One catch-up, without a full stop.
fn sentence(catch_up: &CatchUp) -> String {
    let (node, length) = (catch_up.node, short(catch_up.length()));
    if !catch_up.is_finished {
        return format!(
            "{node} was back at {}, but still behind at the end, {length} later",
            moment(catch_up.from)
        );
    }
    let missed = counted_entries(catch_up.entries);
    let means = if catch_up.by_snapshot { " by snapshot" } else { "" };
    format!("once back, {node} took {length} to get {missed}{means}")
}

/// A catch-up in the JSON of a run.
#[derive(Serialize)]
pub(super) struct Element {
    node: NodeId,
    from_ns: Time,
    length_ns: u64,
    unfinished: bool,
    entries: u64,
    by_snapshot: bool,
}

impl Element {
    pub(super) fn new(catch_up: &CatchUp) -> Self {
        let &CatchUp { node, from, is_finished, entries, by_snapshot, .. } = catch_up;
        let length_ns = catch_up.length().nanos();
        Self { node, from_ns: from, length_ns, unfinished: !is_finished, entries, by_snapshot }
    }
}

/// The catch-ups in the JSON of many runs.
#[derive(Serialize)]
pub(super) struct Document {
    by_entries_ns: Option<Summary>,
    by_snapshot_ns: Option<Summary>,
    unfinished_ns: Option<Summary>,
}

/// A line for each kind that occurred.
pub(super) fn summed_catch_up_lines(catch_ups: &CatchUps) -> impl Iterator<Item = String> {
    let kinds = [
        (&catch_ups.by_entries, " by entries"),
        (&catch_ups.by_snapshot, " by snapshot"),
        (&catch_ups.unfinished, " unfinished when the run ended"),
    ];
    kinds.into_iter().filter_map(|(periods, kind)| short_periods_line(periods, kind))
}

pub(super) fn catch_ups_document(catch_ups: &CatchUps) -> Document {
    let [by_entries_ns, by_snapshot_ns, unfinished_ns] =
        [&catch_ups.by_entries, &catch_ups.by_snapshot, &catch_ups.unfinished].map(Periods::summary);
    Document { by_entries_ns, by_snapshot_ns, unfinished_ns }
}
