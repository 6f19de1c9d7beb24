//! The table of what happened in many runs together: downtime, elections, replication, faults and safety.

use super::elections::election_rows;
use super::periods::short_periods_line;
use super::summary::causes_by_time;
use crate::page::{Grid, Page, labelled};
use crate::replication::summed_catch_up_lines;
use crate::text::effect_rows;
use crate::text::inboxes::{busy_text, capacity_clause};
use squall_experiment::batch::downtime::DowntimeCause;
use squall_experiment::batch::{Batch, LISTED};
use squall_experiment::metric::BUSY;
use squall_experiment::verdict::SafetyVerdict;
use squall_judges::Cause;
use squall_judges::format::{counted, percent};

/// Number of causes that are named for the downtime, and for the time without a leader.
const CAUSES: usize = 2;

/// How much room a report has. One that does not fit its screen gives up its lines in the reverse order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Room {
    None,
    Little,
    Some,
    Much,
    Ample,
}

impl Room {
    /// The room of a report that cuts its lists to about `most` items.
    pub(super) const fn for_lists_of(most: usize) -> Self {
        match most {
            0..=2 => Self::None,
            3 => Self::Little,
            4 => Self::Some,
            5 => Self::Much,
            _ => Self::Ample,
        }
    }
}

/// The rows for which there is `room`. Faults and defences are cut to `most` each. Only a terminal
/// `has_histogram`, which is drawn with characters.
pub(super) fn event_rows(batch: &Batch, room: Room, most: usize, has_histogram: bool) -> Grid {
    let mut rows = downtime_rows(batch, CAUSES);
    rows.extend(election_and_replication_rows(batch, has_histogram));
    rows.extend(leaderless_line(batch).map(|line| (Room::Ample, "no leader", line)));
    let effects = effect_rows(&batch.effects, most, most);
    rows.extend(effects.into_iter().map(|(label, line)| (Room::Some, label, line)));
    rows.extend(load_line(batch).map(|line| (Room::None, "load", line)));
    rows.push((Room::None, "safety", safety_text(batch)));

    let runs = counted(batch.outcomes.total.runs, "run");
    let mut grid = Grid::with_head([format!("in {runs}"), "together".into()]);
    for (_, label, text) in rows.into_iter().filter(|(needed, ..)| *needed <= room) {
        grid.faint_first(vec![label.into(), text]);
    }
    grid
}

/// The section on the causes of downtime, and on what faults and defences did.
pub(super) fn show_faults(batch: &Batch, page: &mut Page<'_>) {
    let downtime = downtime_rows(batch, LISTED).into_iter().map(|(_, label, text)| (label, text));
    let mut grid = Grid::default();
    for (label, text) in downtime.chain(effect_rows(&batch.effects, LISTED, LISTED)) {
        grid.faint_first(vec![label.into(), text]);
    }
    if !grid.rows.is_empty() {
        page.heading("Effects", "in all runs together");
        page.grid(grid);
    }
}

pub(super) fn election_and_replication_rows(
    batch: &Batch,
    has_histogram: bool,
) -> Vec<(Room, &'static str, String)> {
    let mut rows = election_rows(&batch.elections, has_histogram);
    rows.extend(
        short_periods_line(&batch.two_leaders, " times").map(|line| (Room::Little, "two leaders", line)),
    );

    rows.extend(
        labelled("catch-ups", summed_catch_up_lines(&batch.catch_ups))
            .map(|(label, line)| (Room::Little, label, line)),
    );
    rows
}

/// The main causes of downtime, and the reason for the greatest in one of the runs.
fn downtime_rows(batch: &Batch, most: usize) -> Vec<(Room, &'static str, String)> {
    let causes = batch.downtime.by_time();
    let share = |cause: &&DowntimeCause| {
        let share = percent(cause.time.as_secs_f64() / batch.downtime.total.as_secs_f64());
        let leader = if cause.has_leader { "a node" } else { "no node" };
        match &Vec::from_iter(cause.faults.iter().map(String::as_str))[..] {
            [] => format!("{share} came while {leader} led"),
            [fault] => format!("{share} came from the fault {fault}, while {leader} led"),
            faults => format!("{share} came from the faults {}, while {leader} led", faults.join(", ")),
        }
    };

    let mut rows = Vec::new();
    for (place, cause) in causes.iter().take(most).enumerate() {
        if place == 0 {
            let example = format!("for example, with seed {}, {}", cause.longest.seed, cause.longest.why);
            rows.extend([(Room::None, "downtime", share(cause)), (Room::Some, "", example)]);
        } else {
            rows.push((Room::Some, "", share(cause)));
        }
    }
    rows
}

/// The causes of the time without a leader; none if there was only the cold start.
fn leaderless_line(batch: &Batch) -> Option<String> {
    let causes = causes_by_time(batch);
    let all: f64 = causes.iter().map(|(_, sum)| sum.time_ns as f64).sum();
    let says_more = batch.unfollowed.runs > 0
        || batch.causes.iter().any(|(cause, sum)| *cause != Cause::Start && sum.spans > 0);

    let main = causes.iter().take(CAUSES);
    let shares = main.map(|(cause, sum)| format!("{cause} ({})", percent(sum.time_ns as f64 / all)));
    (says_more && all > 0.0).then(|| format!("main causes, by time: {}", Vec::from_iter(shares).join(", ")))
}

/// The utilisation and the capacity; none if messages cost nothing.
fn load_line(batch: &Batch) -> Option<String> {
    let busy = busy_text(batch.busy.estimate(BUSY).mean?);
    Some(format!("busiest node {busy} busy{}", capacity_clause(batch.capacity())))
}

/// Whether the safety rules held.
pub(super) fn safety_text(batch: &Batch) -> String {
    match batch.outcomes.safety() {
        SafetyVerdict::Held => "held in every run".into(),
        SafetyVerdict::Waived(runs) => format!("rules waived in {}, none broken", counted(runs, "run")),
        SafetyVerdict::Undecided(runs) => format!("undecided in {}", counted(runs, "run")),
        SafetyVerdict::Violated(runs) => format!("violated in {}", counted(runs, "run")),
    }
}
