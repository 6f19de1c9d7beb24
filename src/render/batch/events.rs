//! The table of what happened in many runs together: downtime, elections, replication, faults and safety.

use crate::experiment::batch::downtime::DowntimeCause;
use crate::experiment::batch::{Batch, LISTED};
use crate::experiment::metric::BUSY;
use crate::experiment::verdict::SafetyVerdict;
use crate::render::page::{Grid, Page, labelled};
use crate::render::text::effect_rows;
use crate::render::text::inboxes::{busy_text, capacity_clause};
use squall_judges::report::Cause;
use squall_judges::report::format::{counted, percent};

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

impl Batch {
    /// The rows for which there is `room`. Faults and defences are cut to `most` each. Only a terminal
    /// `has_histogram`, which is drawn with characters.
    pub(super) fn events(&self, room: Room, most: usize, has_histogram: bool) -> Grid {
        let mut rows = self.downtime_rows(CAUSES);
        rows.extend(self.election_and_replication_rows(has_histogram));
        rows.extend(self.leaderless_line().map(|line| (Room::Ample, "no leader", line)));
        let effects = effect_rows(&self.effects, most, most);
        rows.extend(effects.into_iter().map(|(label, line)| (Room::Some, label, line)));
        rows.extend(self.load_line().map(|line| (Room::None, "load", line)));
        rows.push((Room::None, "safety", self.safety()));

        let runs = counted(self.outcomes.total.runs, "run");
        let mut grid = Grid::with_head([format!("in {runs}"), "together".into()]);
        for (_, label, text) in rows.into_iter().filter(|(needed, ..)| *needed <= room) {
            grid.faint_first(vec![label.into(), text]);
        }
        grid
    }

    /// The section on the causes of downtime, and on what faults and defences did.
    pub(super) fn show_faults(&self, page: &mut Page<'_>) {
        let downtime = self.downtime_rows(LISTED).into_iter().map(|(_, label, text)| (label, text));
        let mut grid = Grid::default();
        for (label, text) in downtime.chain(effect_rows(&self.effects, LISTED, LISTED)) {
            grid.faint_first(vec![label.into(), text]);
        }
        if !grid.rows.is_empty() {
            page.heading("Effects", "in all runs together");
            page.grid(grid);
        }
    }

    pub(super) fn election_and_replication_rows(
        &self,
        has_histogram: bool,
    ) -> Vec<(Room, &'static str, String)> {
        let mut rows = self.elections.rows(has_histogram);
        rows.extend(self.two_leaders.short_line(" times").map(|line| (Room::Little, "two leaders", line)));

        rows.extend(
            labelled("catch-ups", self.catch_ups.lines()).map(|(label, line)| (Room::Little, label, line)),
        );
        rows
    }

    /// The main causes of downtime, and the reason for the greatest in one of the runs.
    fn downtime_rows(&self, most: usize) -> Vec<(Room, &'static str, String)> {
        let causes = self.downtime.by_time();
        let share = |cause: &&DowntimeCause| {
            let share = percent(cause.time.as_secs_f64() / self.downtime.total.as_secs_f64());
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
    fn leaderless_line(&self) -> Option<String> {
        let causes = self.causes_by_time();
        let all: f64 = causes.iter().map(|(_, sum)| sum.time_ns as f64).sum();
        let says_more = self.unfollowed.runs > 0
            || self.causes.iter().any(|(cause, sum)| *cause != Cause::Start && sum.spans > 0);

        let main = causes.iter().take(CAUSES);
        let shares = main.map(|(cause, sum)| format!("{cause} ({})", percent(sum.time_ns as f64 / all)));
        (says_more && all > 0.0)
            .then(|| format!("main causes, by time: {}", Vec::from_iter(shares).join(", ")))
    }

    /// The utilisation and the capacity; none if messages cost nothing.
    fn load_line(&self) -> Option<String> {
        let busy = busy_text(self.busy.estimate(BUSY).mean?);
        Some(format!("busiest node {busy} busy{}", capacity_clause(self.capacity())))
    }

    /// Whether the safety rules held.
    pub(super) fn safety(&self) -> String {
        match self.outcomes.safety() {
            SafetyVerdict::Held => "held in every run".into(),
            SafetyVerdict::Waived(runs) => format!("rules waived in {}, none broken", counted(runs, "run")),
            SafetyVerdict::Undecided(runs) => format!("undecided in {}", counted(runs, "run")),
            SafetyVerdict::Violated(runs) => format!("violated in {}", counted(runs, "run")),
        }
    }
}
