//! The elections of many runs as text and as JSON.

use super::events::Room;
use super::periods::{periods_histogram, periods_line, show_period_rows};
use crate::elections::{reasons_line, split_votes_line};
use crate::page::Page;
use crate::times::short_ns;
use serde::Serialize;
use squall_core::statistics::mean;
use squall_experiment::ElectionCounts;
use squall_experiment::batch::elections::Elections;
use squall_experiment::batch::periods::Periods;
use squall_judges::Summary;

const COLD_STARTS: &str = "Cold starts";
const FAILOVERS: &str = "Failovers";

/// The figures in JSON.
#[derive(Serialize)]
pub(super) struct Document {
    #[serde(flatten)]
    counts: ElectionCounts,
    split_share: Option<f64>,
    split_seed: Option<String>,
    detect_ns: Option<Summary>,
    elect_ns: Option<Summary>,
    rounds: Option<Summary>,
    /// The mean in a `Summary` is a whole number.
    mean_rounds: Option<f64>,
}

/// The labels and texts for a table, each with the least [room](Room) at which it is shown.
pub(super) fn election_rows(elections: &Elections, has_histogram: bool) -> Vec<(Room, &'static str, String)> {
    let room_for_reasons = if elections.counts.needless_failovers > 0 { Room::None } else { Room::Some };
    let lines = [
        (Room::Little, "cold starts", periods_line(&elections.cold_starts)),
        (Room::None, "failovers", periods_line(&elections.failovers).or(Some("0".into()))),
        (Room::Much, "", periods_histogram(&elections.failovers).filter(|_| has_histogram)),
        (Room::Some, "", parts_line(elections)),
        (room_for_reasons, "", reasons_line(&elections.counts)),
        (Room::Little, "interruptions", periods_line(&elections.interruptions)),
        (Room::Little, "split votes", Some(split_votes_line(&elections.counts, elections.split_seed()))),
    ];
    lines.into_iter().filter_map(|(room, label, line)| Some((room, label, line?))).collect()
}

/// The mean parts of a finished failover. Unlike medians, means add up.
fn parts_line(elections: &Elections) -> Option<String> {
    let [detect, elect, _] = elections.summaries();
    let [detect, elect] = [detect?.mean, elect?.mean].map(short_ns);
    Some(format!(
        "mean: {detect} to detect the loss, {elect} to elect in {:.2} rounds",
        mean(&elections.rounds)?
    ))
}

/// A table with intervals for each kind of period.
pub(super) fn show_periods(elections: &Elections, page: &mut Page<'_>) {
    show_period_rows(&elections.interruptions, "Interruptions", "the leader then resumed its term", page);
    show_period_rows(&elections.cold_starts, COLD_STARTS, "until the first leader", page);
    show_period_rows(&elections.failovers, FAILOVERS, "from the loss of a leader until a new one", page);
}

/// The periods for a chart, and their name: the failovers, or the cold starts if no leader was lost.
pub(crate) fn charted_periods(elections: &Elections) -> (&'static str, &Periods) {
    match elections.counts.failovers {
        0 => (COLD_STARTS, &elections.cold_starts),
        _ => (FAILOVERS, &elections.failovers),
    }
}

pub(super) fn elections_document(all: &Elections) -> Document {
    let [detect_ns, elect_ns, rounds] = all.summaries();
    let ElectionCounts { elections, split_elections, .. } = all.counts;
    Document {
        counts: all.counts,
        split_share: (elections > 0).then(|| split_elections as f64 / elections as f64),
        split_seed: all.split_seed().map(|seed| seed.to_string()),
        detect_ns,
        elect_ns,
        rounds,
        mean_rounds: mean(&all.rounds),
    }
}
