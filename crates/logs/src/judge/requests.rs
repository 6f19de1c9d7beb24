//! Members that run under a leader, and yet fail their requests.
//!
//! A leader in office is no proof of service. Heartbeats go on over a link that is too slow for entries, and
//! no timer runs out in a member that waits for its disk. Only the requests show such trouble.

use super::causes::Attribution;
use super::downtime::Quorum;
use super::history::History;
use super::states::{Source, Spell};
use super::weighing::Charge;
use crate::cause::Cause;
use crate::diagnosis::{Explanation, System};
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::text::listed;
use crate::time::{MINUTE, SECOND, Span, Time};
use squall_core::collections::SharedSort;

/// A member is stuck from this many failures on, if they go on for this long.
const FEWEST_FAILURES: usize = 3;
const SHORTEST_SERIES: Span = Span(5 * SECOND.0);

/// Failures are one series if they are at most this far apart. Health checks usually come every 10 s.
pub(super) const LONGEST_PAUSE: Span = Span(15 * SECOND.0);

/// How long a request is taken to have waited if its line does not say. Consul holds one for 7 s.
const USUAL_WAIT: Span = Span(7 * SECOND.0);

/// How long a write waits for the leader's queue: `enqueueLimit` in Consul and Nomad.
pub(super) const WAIT_IN_QUEUE: Span = Span(30 * SECOND.0);

/// The beginning of a snapshot's download is sought this long before a failure.
const LONGEST_DOWNLOAD: Span = Span(10 * MINUTE.0);

/// When the request began, if this line says that one failed.
pub(super) fn start_of_failed(line: &Event) -> Option<Time> {
    match line.fact {
        Fact::RequestFailed(waited) => Some(line.time - waited),
        Fact::ForwardFailed | Fact::Leaderless => Some(line.time - USUAL_WAIT),
        Fact::WriteTimedOut => Some(line.time - WAIT_IN_QUEUE),
        _ => None,
    }
}

impl<'a> Quorum<'a, '_> {
    /// The spells in which members were stuck.
    pub(super) fn stuck_spells(&self) -> Vec<Spell<'a>> {
        let history = self.history;
        let mut spells = Vec::new();
        for member in 0..self.states.steps.len() {
            let is_fresh_start = |line: &&Event| matches!(line.fact, Fact::Written | Fact::Started);
            let lines: Vec<&Event> = history
                .of(member, Time::FIRST)
                .filter(|line| is_fresh_start(line) || start_of_failed(line).is_some())
                .collect();
            for series in lines.split(is_fresh_start).flat_map(|failures| failures.chunk_by(are_close)) {
                spells.extend(self.spell_of_series(member, series));
            }
        }

        // HashiCorp's leader may log nothing while it hangs. One follower's word is not enough to blame it.
        // Neither are requests that fail at once, since they may never have reached it.
        let is_at_leader = |line: &&Event| {
            matches!(line.fact, Fact::ForwardFailed | Fact::WriteTimedOut) && has_waited(line)
        };
        let lines: Vec<&Event> = history.events.iter().filter(is_at_leader).collect();
        let leader_at = |line: &Event| self.office.leader(line.time);
        for series in lines.chunk_by(|one, next| are_close(one, next) && leader_at(one) == leader_at(next)) {
            let confirms = |line: &&&Event| line.fact == Fact::WriteTimedOut || line.own != series[0].own;
            if series.iter().filter(confirms).count() >= FEWEST_FAILURES
                && let Some(leader) = leader_at(series[0])
            {
                spells.extend(self.spell_of_series(leader, series));
            }
        }
        spells
    }

    /// The spell that a series of failures shows, if enough of them have no other explanation.
    fn spell_of_series(&self, member: Id, series: &[&'a Event]) -> Option<Spell<'a>> {
        let history = self.history;
        let mut unexplained = series.iter().filter(|line| self.is_unexplained_failure(line));
        let first = *unexplained.next()?;
        unexplained.skip(FEWEST_FAILURES - 2).find(|line| line.time - first.time >= SHORTEST_SERIES)?;

        // A slow sync is logged when it is over.
        let last = series.last()?;
        let is_recovery =
            |line: &Event| matches!(line.fact, Fact::Written | Fact::Started | Fact::SlowSync(_));

        // A request that could not be forwarded says nothing about a later leader.
        let has_new_leader = self
            .office
            .last_reign(history.end())
            .is_some_and(|reign| reign.election_seen && reign.from > last.time);
        let is_over = history.end() - last.time > LONGEST_PAUSE
            || (last.fact == Fact::ForwardFailed && has_new_leader)
            || history.by(member, last.time, history.end()).any(is_recovery);
        let spell = Spell::new(history, member, State::Stuck, first).until(is_over.then_some(last.time));
        Some(Spell { source: Source::Requests, ..spell })
    }

    /// Whether a line tells of a failed request that neither an election nor an absence accounts for.
    fn is_unexplained_failure(&self, line: &Event) -> bool {
        let Some(began) = start_of_failed(line) else { return false };

        // The ends of a period without a leader are only known to about a timeout.
        let timeout = self.history.timeout;
        if self.office.lacks_leader(began - timeout, line.time + timeout) {
            return false;
        }

        [began - timeout, line.time].into_iter().all(|time| {
            // One slow sync may follow the other, so its end does not end the trouble.
            let mut absent = self.states.absent_voters(self.voters, time);
            absent
                .retain(|spell| spell.state != State::Stuck && !matches!(spell.line.fact, Fact::SlowSync(_)));

            let is_needed = |spell: &Spell<'_>| {
                line.is_by(spell.member) || self.office.leader(time) == Some(spell.member)
            };
            !absent.iter().any(is_needed) && !self.voters.are_too_many(absent.len(), time)
        })
    }

    /// A failure shortly before the end that leaves in doubt whether the serving members take writes.
    pub(super) fn recent_failure(&self) -> Option<&'a Event> {
        let history = self.history;
        let end = history.end();
        let has_all_logs = history.members.iter().enumerate().all(|(number, member)| {
            member.may_be_another || (member.period.is_some() && !history.is_stale(number))
        });

        // An absent member's failures are its own trouble, if the others would have logged theirs.
        let is_own_trouble = |line: &Event| match line.own.and_then(|own| self.states.absence(own, end)) {
            Some(spell) if spell.state == State::Stuck => has_all_logs && line.fact != Fact::ForwardFailed,
            spell => spell.is_some(),
        };
        let elected = self
            .office
            .last_reign(end)
            .filter(|reign| reign.election_seen)
            .map_or(Time::FIRST, |reign| reign.from);
        let recent = history.between(elected.max(end - LONGEST_PAUSE), end).iter().rev();
        recent
            .take_while(|line| line.fact != Fact::Written)
            .find(|line| self.is_unexplained_failure(line) && !is_own_trouble(line))
    }
}

/// Whether the request of this line failed because no answer came in time.
fn has_waited(line: &Event) -> bool {
    match line.fact {
        Fact::RequestFailed(waited) => waited > Span(0),
        Fact::ForwardFailed => ["canceled", "deadline"].iter().any(|word| line.text.contains(word)),
        fact => fact == Fact::WriteTimedOut,
    }
}

fn are_close(one: &&Event, next: &&Event) -> bool {
    next.time - one.time <= LONGEST_PAUSE
}

/// Why members were stuck, as far as their requests tell. There is at least one spell. `leader` is given if
/// the whole cluster took no writes.
pub(super) fn explain(history: &History, stuck: &[Spell<'_>], leader: Option<Id>) -> Explanation {
    let of_leader = stuck.iter().find(|spell| Some(spell.member) == leader);
    let spell = of_leader.unwrap_or(&stuck[0]);

    // The first requests may fail before the leader begins to send.
    let times = [spell.from, spell.from + (spell.until - spell.from) / 2];
    if let Some((verdict, line)) =
        times.into_iter().find_map(|time| awaited_snapshot(history, spell.member, time))
    {
        return verdict.blaming(history, Some(spell.member), [Some(spell.line), Some(line)]);
    }

    let mut names: Vec<String> = stuck.iter().map(|spell| history.name(spell.member).to_owned()).collect();
    names.sort_shared();
    let what = match leader {
        Some(leader) => {
            format!("{} stayed in office, but requests failed at {}", history.name(leader), listed(&names))
        }
        None => format!("{} ran, but its requests failed for {}", listed(&names), spell.until - spell.from),
    };

    let late_answer = late_answer(history, stuck, leader);

    // A disk that hangs leaves the connections of etcd alone.
    let timeout =
        history.by(spell.member, spell.from, spell.until).find(|line| line.fact == Fact::Unreachable);
    let timeout = timeout.filter(|_| history.system == System::Etcd);

    let verdict = if late_answer.is_some() {
        Attribution::likely(
            Cause::Link,
            format!("{what}. The leader's answers came late, as over a slow link"),
        )
    } else if timeout.is_some() {
        Attribution::likely(Cause::Link, format!("{what}, while connections to peers timed out"))
    } else if has_waited(spell.line) && (history.system == System::Etcd || of_leader.is_some()) {
        Attribution::likely(Cause::Disk, format!("{what}, as when a disk hangs"))
    } else {
        Attribution::unknown(what)
    };
    verdict.blaming(history, Some(spell.member), [Some(spell.line), late_answer.or(timeout)])
}

/// The explanation for complaints of failed requests, if they began while their member received a snapshot.
pub(super) fn explain_by_snapshot(history: &History, charge: &Charge<'_, '_>) -> Option<Explanation> {
    let member = charge.group.own.filter(|_| matches!(charge.why.cause, Cause::Unknown | Cause::Slowness))?;
    let time = charge.group.quote.time;
    let failure = history.by(member, time, time).find(|line| start_of_failed(line).is_some())?;
    let (verdict, line) = awaited_snapshot(history, member, time)?;
    Some(verdict.blaming(history, Some(member), [Some(failure), Some(line)]))
}

/// The verdict for a member that was receiving a snapshot at this time, and the line that shows it. Only a
/// leader sends one. A member of etcd serves nothing until it has applied the snapshot.
pub(super) fn awaited_snapshot(history: &History, member: Id, time: Time) -> Option<(Attribution, &Event)> {
    let is_turn = |line: &&Event| {
        matches!(line.fact, Fact::ReceivingSnapshot | Fact::ReceivedSnapshot(_) | Fact::Started)
    };
    let last = history.by(member, time - LONGEST_DOWNLOAD, time).filter(is_turn).last();
    let begin = last.filter(|line| line.fact == Fact::ReceivingSnapshot);

    // Without its end, the download may have failed.
    let end = history.by(member, time, Time::LAST).find(is_turn).filter(
        |line| matches!(line.fact, Fact::ReceivedSnapshot(took) if begin.is_some() || line.time - took <= time),
    );
    let line = end.or(begin)?;

    let summary = format!(
        "{} was receiving a snapshot from its leader {}, and could not serve until it had that",
        history.name(member),
        history.name(line.peer?)
    );
    Some((Attribution::shown_if(end.is_some(), Cause::Snapshot, summary), line))
}

/// A line in which a stuck follower of etcd got the leader's answer too late, while no disk was slow. A
/// member whose disk hangs would not get the answer at all.
fn late_answer<'a>(history: &'a History, stuck: &[Spell<'_>], leader: Option<Id>) -> Option<&'a Event> {
    let spell = stuck.iter().find(|spell| Some(spell.member) != leader)?;
    let is_stall = |line: &Event| matches!(line.fact, Fact::SlowSync(_) | Fact::LateHeartbeat(_));
    if history.near(spell.from, spell.until + LONGEST_PAUSE).any(is_stall) {
        return None;
    }

    let later =
        &history.runs[history.runs.partition_point(|run| run.quote.time < spell.from - LONGEST_PAUSE)..];
    let mut lines = later.iter().map(|run| &run.quote).take_while(|line| line.time < spell.until);
    lines.find(|line| line.is_by(spell.member) && line.text.starts_with("ignored out-of-date read index"))
}
