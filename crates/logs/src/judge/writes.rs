//! Writes that failed while the cluster had a leader.
//!
//! etcd refuses writes while an alarm is raised. HashiCorp's leader sends heartbeats from other threads than
//! the one that writes its log: if its disk hangs it stays in office, and the only trace is that writes give
//! up waiting for that thread.

use super::causes::Attribution;
use super::complaints::Episode;
use super::downtime::{Quorum, outage_at};
use super::history::History;
use super::office::Office;
use super::requests::{self, WAIT_IN_QUEUE};
use super::states::Spell;
use super::weighing::Charge;
use crate::cause::Cause;
use crate::diagnosis::{Explanation, FailedWrites, Outage, System};
use crate::event::{Event, Fact};
use crate::known::Weight;
use crate::state::State;
use crate::time::{MINUTE, Span, Time};
use squall_core::collections::SharedSort;

/// Maximum number of periods; the latest are judged.
const MOST: usize = 2_000;

/// Timeouts that are at most this far apart belong to one period.
const LONGEST_PAUSE: Span = MINUTE;

/// Writes still fail if the last one timed out less than this long before the logs end.
const RECENT: Span = Span(WAIT_IN_QUEUE.0 / 3);

/// The periods in which writes failed under a leader, in order. `charges` has the groups of complaints, the
/// weightiest first.
pub(super) fn failed(
    quorum: &Quorum<'_, '_>,
    outages: &[Outage],
    charges: &[Charge<'_, '_>],
) -> Vec<FailedWrites> {
    let Quorum { history, office, .. } = *quorum;

    // If there was no leader while a write waited, that outage explains its timeout.
    let is_under_leader = |event: &&Event| {
        event.fact == Fact::WriteTimedOut && !office.lacks_leader(event.time - WAIT_IN_QUEUE, event.time)
    };
    let lines: Vec<&Event> = history.events.iter().filter(is_under_leader).collect();

    let mut periods = Vec::new();
    for burst in lines.chunk_by(|one, next| next.time - one.time <= LONGEST_PAUSE).rev().take(MOST) {
        periods.push(in_queue(history, office, burst));
    }
    periods.extend(alarms(history, charges));

    // A lost quorum, a full queue and an alarm make requests fail too, and say more.
    let mut stuck = while_stuck(quorum, charges);
    stuck.retain(|one| !periods.iter().any(|other| overlaps(other, one.from, one.from + one.length)));
    stuck.retain(|period| period.goes_on || outage_at(outages, period.from + period.length / 2).is_none());
    periods.extend(stuck);
    periods.sort_shared_by_key(|period| period.from);
    periods
}

/// Whether writes failed at some time from `from` to `until`.
pub(super) fn overlaps(period: &FailedWrites, from: Time, until: Time) -> bool {
    period.from <= until && from <= period.from + period.length
}

/// The periods in which stuck members kept the whole cluster from writing.
fn while_stuck(quorum: &Quorum<'_, '_>, charges: &[Charge<'_, '_>]) -> Vec<FailedWrites> {
    let history = quorum.history;
    let mut times: Vec<Time> = quorum.states.steps.iter().flatten().map(|step| step.from).collect();
    times.extend(quorum.office.without_leader.iter().map(|period| *period.start()));
    times.sort_shared();

    let mut periods = Vec::new();
    for during in times
        .split(|time| blocking(quorum, *time).is_empty())
        .filter(|during| !during.is_empty())
        .rev()
        .take(MOST)
    {
        let from = during[0];
        let end = times.get(times.partition_point(|time| Some(time) <= during.last())).copied();
        let until = end.unwrap_or(history.end());

        // Members get stuck one after another, so the worst moment is described.
        let stuck =
            during.iter().map(|time| blocking(quorum, *time)).max_by_key(Vec::len).unwrap_or_default();
        let why = match charges
            .iter()
            .take(MOST)
            .find(|charge| stuck.iter().any(|spell| charge.explains_stuck(spell)))
        {
            Some(charge) => charge.why.clone(),
            None => {
                requests::explain(history, &stuck, quorum.office.last_reign(from).map(|reign| reign.leader))
            }
        };
        periods.push(FailedWrites { from, length: until - from, goes_on: end.is_none(), why });
    }
    periods
}

/// The spells of the voters that are stuck at a time, if the cluster takes no writes for that reason.
///
/// The leader has to be among them. A follower may fail its own clients, and yet store the leader's entries.
fn blocking<'a>(quorum: &Quorum<'a, '_>, time: Time) -> Vec<Spell<'a>> {
    let mut spells = quorum.states.absent_voters(quorum.voters, time);
    let are_too_many = quorum.voters.are_too_many(spells.len(), time);
    let are_all = spells.len() >= quorum.voters.count(time);
    spells.retain(|spell| spell.state == State::Stuck);

    // Each member of etcd answers its own clients. In the other systems the leader answers all.
    let are_enough = are_too_many || quorum.history.system != System::Etcd;
    let is_leader_stuck = match quorum.office.leader(time) {
        Some(leader) => spells.iter().any(|spell| spell.member == leader),
        None => are_all,
    };
    if is_leader_stuck && are_enough && !quorum.office.lacks_leader(time, time) { spells } else { Vec::new() }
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
    let from = (first.time - WAIT_IN_QUEUE).max(elected);
    let length = last.time - from;

    let leader = reign.map(|reign| reign.leader);
    let name = leader.map_or("the leader", |leader| history.name(leader));
    let summary = format!("{name} stayed in office but took no writes, as when its disk hangs");
    let why = Attribution::likely(Cause::Disk, summary).blaming(history, leader, [Some(first), Some(last)]);
    let goes_on = history.end() - last.time < RECENT;
    FailedWrites { from, length, goes_on, why: Explanation { lasted: Some(length), ..why } }
}

/// The periods of alarms. All members complain of an alarm, so complaints that overlap count together.
fn alarms(history: &History, charges: &[Charge<'_, '_>]) -> Vec<FailedWrites> {
    let mut episodes = Vec::new();
    for charge in charges.iter().filter(|charge| charge.group.weight() == Some(Weight::Alarm)) {
        episodes.extend(charge.group.episodes(history).into_iter().map(|episode| (episode, &charge.why)));
    }
    episodes.sort_shared_by_key(|(episode, why)| (why.cause, episode.from));

    let mut periods: Vec<FailedWrites> = Vec::new();
    for (Episode { from, until }, why) in episodes {
        let goes_on = until.is_none();
        let until = until.unwrap_or(history.end());
        match periods.last_mut() {
            Some(last) if last.why.cause == why.cause && overlaps(last, from - RECENT, until) => {
                last.length = last.length.max(until - last.from);
                last.goes_on |= goes_on;
            }
            _ => periods.push(FailedWrites { from, length: until - from, goes_on, why: why.clone() }),
        }
    }
    periods
}
