//! Writes that failed while the cluster had a leader.
//!
//! etcd refuses writes while an alarm is raised. HashiCorp's leader sends heartbeats from other threads than
//! the one that writes its log: if its disk hangs it stays in office, and the only trace is that writes give
//! up waiting for that thread.

use super::causes::Verdict;
use super::history::History;
use super::office::Office;
use super::weighing::Charge;
use crate::cause::Cause;
use crate::diagnosis::{Explanation, FailedWrites};
use crate::event::{Event, Fact};
use crate::known::Weight;
use crate::time::{MINUTE, SECOND, Span, Time};

/// How long a write waits for the leader's queue: `enqueueLimit` in Consul and Nomad.
const PATIENCE: Span = Span(30 * SECOND.0);

/// Maximum number of periods; the latest are judged.
const MOST: usize = 2_000;

/// Timeouts that are at most this far apart belong to one period.
const LONGEST_PAUSE: Span = MINUTE;

/// Writes still fail if the last one timed out less than this long before the logs end.
const RECENT: Span = Span(PATIENCE.0 / 3);

/// The periods in which writes timed out in the leader's queue or were refused for an alarm, in order.
/// `office` tells who led when, and `charges` has the groups of complaints, the weightiest first.
pub(super) fn failed(
    history: &History,
    office: &Office<'_>,
    charges: &[Charge<'_, '_>],
) -> Vec<FailedWrites> {
    // If there was no leader while a write waited, that outage explains its timeout.
    let is_under_leader = |event: &&Event| {
        event.fact == Fact::WriteTimedOut && !office.lacks_leader(event.time - PATIENCE, event.time)
    };
    let lines: Vec<&Event> = history.events.iter().filter(is_under_leader).collect();

    let mut periods = Vec::new();
    for burst in lines.chunk_by(|one, next| next.time - one.time <= LONGEST_PAUSE).rev().take(MOST) {
        periods.push(in_queue(history, office, burst));
    }
    periods.extend(alarm(history, charges));
    periods.sort_by_key(|period| period.from);
    periods
}

/// The period of writes that timed out in the leader's queue.
///
/// `lines` has at least one such timeout. Timeouts at 100 s and 120 s give the period from 70 s to 120 s.
fn in_queue(history: &History, office: &Office<'_>, lines: &[&Event]) -> FailedWrites {
    let first = lines[0];
    let last = lines[lines.len() - 1];

    // The period began when the first write began to wait, but not before the leader's election.
    let reign = office.last_reign(first.time);
    let elected = reign.filter(|reign| reign.election_seen).map_or(Time::FIRST, |reign| reign.from);
    let from = (first.time - PATIENCE).max(elected);
    let length = last.time - from;

    let leader = reign.map(|reign| reign.leader);
    let name = leader.map_or("the leader", |leader| history.name(leader));
    let summary = format!("{name} stayed in office but took no writes, as when its disk hangs");
    let why = Verdict::likely(Cause::Disk, summary).blaming(history, leader, [Some(first), Some(last)]);
    let goes_on = history.end() - last.time < RECENT;
    FailedWrites { from, length, goes_on, why: Explanation { lasted: Some(length), ..why } }
}

/// The period of an alarm. All members complain of it, so their complaints count together.
fn alarm(history: &History, charges: &[Charge<'_, '_>]) -> Option<FailedWrites> {
    let mut alarms = charges.iter().filter(|charge| charge.group.weight() == Some(Weight::Alarm));
    let weightiest = alarms.next()?;

    let mut from = weightiest.group.first;
    let mut last = weightiest.group.last;
    let mut goes_on = weightiest.group.goes_on;
    for alarm in alarms {
        from = from.min(alarm.group.first);
        last = last.max(alarm.group.last);
        goes_on |= alarm.group.goes_on;
    }

    let until = if goes_on { history.end() } else { last };
    Some(FailedWrites { from, length: until - from, goes_on, why: weightiest.why.clone() })
}
