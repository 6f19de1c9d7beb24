//! Writes that failed while the cluster had a leader.
//!
//! HashiCorp's leader sends heartbeats from other threads than the one that writes its log. If its disk hangs
//! it stays in office, and the only trace is that writes give up waiting for that thread.

use super::history::History;
use super::reigns::Reign;
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Explanation, FailedWrites};
use crate::event::{Event, Fact};
use crate::time::{MINUTE, SECOND, Span, Time};

/// How long a write waits for the leader's queue: `enqueueLimit` in Consul and Nomad.
const PATIENCE: Span = Span(30 * SECOND.0);

/// Maximum number of periods; the latest are judged.
const MOST: usize = 2_000;

pub(super) fn failed(history: &History, reigns: &[Reign], outages: &[(Time, Time)]) -> Vec<FailedWrites> {
    let waited_in_outage = |time: Time| {
        let later = outages.partition_point(|(_, until)| *until + PATIENCE < time);
        outages.get(later).is_some_and(|(from, _)| *from <= time)
    };
    let is_it = |event: &&Event| event.fact == Fact::WriteTimedOut && !waited_in_outage(event.time);
    let lines: Vec<&Event> = history.events.iter().filter(is_it).collect();
    let period = |lines: &[&Event]| {
        let (first, last) = (lines[0], lines[lines.len() - 1]);
        let reign =
            reigns.partition_point(|reign| reign.from <= first.time).checked_sub(1).map(|at| reigns[at]);
        let elected = reign.filter(|it| it.election_seen).map_or(Time::FIRST, |it| it.from);
        let (leader, from) = (reign.map(|it| it.leader), (first.time - PATIENCE).max(elected));
        let name = leader.map_or("the leader", |leader| history.name(leader));
        let summary = format!("{name} stayed in office but took no writes, as when its disk hangs");
        let why =
            history.explanation((Cause::Disk, Certainty::Likely), leader, summary, [Some(first), Some(last)]);
        let length = last.time - from;
        FailedWrites { from, length, why: Explanation { lasted: Some(length), ..why } }
    };
    let periods = lines.chunk_by(|one, next| next.time - one.time <= MINUTE);
    let mut periods: Vec<FailedWrites> = periods.rev().take(MOST).map(period).collect();
    periods.reverse();
    periods
}
