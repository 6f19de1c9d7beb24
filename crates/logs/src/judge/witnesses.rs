//! The spells of members that the failed connections of others show.
//!
//! A member that is cut off complains of everybody, so not every complaint is believed. While there is a
//! leader, its view counts. Without its log, that of followers counts unless they campaign.
//!
//! A *spell* is a period in which a member was not serving. A *sign* of it is a line in which another member,
//! the *witness*, says that a connection to it failed or that it was not heard.

use super::history::History;
use super::states::{MOST_MEMBERS, Source, Sources, Spell};
use crate::diagnosis::System;
use crate::event::{Event, Fact, Id};
use crate::state::State;
use crate::time::{SECOND, Span, Time};

/// Members complain of a peer that stays away at least this often. etcd probes a healthy one every 30 s.
pub(super) const LONGEST_PAUSE: Span = Span(35 * SECOND.0);

/// A peer that is missed for less than this many timeouts was only slow, or not connected yet.
const SHORTEST_TIMEOUTS: i64 = 2;

/// A peer that nobody has reached yet may take this long to start.
const LONGEST_START: Span = Span(60 * SECOND.0);

/// A member that logs again is back if nobody has missed it for this long.
const SHORT_PAUSE: Span = Span(15 * SECOND.0);

/// The connections of a process that has ended are all found closed within this time.
const CLOSING: Span = Span(3 * SECOND.0);

/// etcd's prober repeats its last error for up to this long after the peer was reached.
const STALE_PROBES: Span = Span(10 * SECOND.0);

/// A leader that is cut off is replaced within this many timeouts of its complaint.
const TIMEOUTS_TO_REPLACE: i64 = 2 * SHORTEST_TIMEOUTS;

/// The spells of all members that witnesses show.
///
/// If the leader n1 logs "connection refused" for n3 from 10 s on, and reaches n3 at 40 s, then n3 was down
/// between these times.
pub(super) fn spells<'a>(sources: &Sources<'a, '_>) -> Vec<Spell<'a>> {
    let history = sources.history;
    let mut spells = Vec::new();
    let mut missed: Vec<Missed<'a>> = vec![Missed::default(); history.members.len().min(MOST_MEMBERS)];

    for event in &history.events {
        // A member is back when it is reached, or takes part in Raft. After a start it is judged anew.
        let back = match event.fact {
            Fact::Reached | Fact::Counted(_) => event.peer,
            Fact::Won(_) | Fact::Follows(_) | Fact::Started => event.own,
            _ => None,
        };
        if let Some(member) = back.filter(|member| *member < missed.len()) {
            spells.extend(missed[member].spell(history, member, Some(event.time)));
            missed[member].signs.clear();
            if event.fact != Fact::Started {
                missed[member].reached = Some(event.time);
            }
        }

        let Some(member) = event.peer else { continue };
        let Some(missed) = missed.get_mut(member) else { continue };
        let is_sign = event.fact.is_failed_connection() || matches!(event.fact, Fact::Unheard(_));
        if !is_sign || !is_credible(sources, event) || missed.is_stale(event) {
            continue;
        }

        // After a long pause, a sign is about a new absence.
        if missed.signs.last().is_some_and(|last| event.time - last.time > LONGEST_PAUSE) {
            spells.extend(missed.spell_until_silence(history, member, event.time));
            missed.signs.clear();
        }
        missed.signs.push(event);
    }

    // The signs that are left are about members that no line shows to be back.
    for (member, missed) in missed.iter().enumerate() {
        spells.extend(missed.spell_until_silence(history, member, history.end()));
    }

    // A leader that runs and stays in office is reached well enough.
    spells.retain(|spell| {
        spell.state != State::CutOff || sources.office.leader(spell.until) != Some(spell.member)
    });
    spells
}

/// Whether a line about a peer says more about the peer than about the member that wrote it.
fn is_credible(sources: &Sources<'_, '_>, sign: &Event) -> bool {
    let Sources { history, office, .. } = *sources;
    let time = sign.time;

    // The others close their connections to a member that they have removed.
    let is_removed =
        |own| history.by(own, time - CLOSING, time + SECOND).any(|event| event.fact == Fact::Removed);
    if sign.fact == Fact::Closed && sign.own.is_some_and(is_removed) {
        return false;
    }

    // A leader that is replaced a moment later was the one that was cut off.
    let soon = time + history.timeout * TIMEOUTS_TO_REPLACE;
    let has_led = office.last_reign(time).is_some_and(|reign| sign.is_by(reign.leader));
    let is_replaced = office.last_reign(soon).is_some_and(|reign| !sign.is_by(reign.leader));
    if has_led && is_replaced && sign.fact != Fact::Closed {
        return false;
    }

    // The leader is believed, and so is everybody while there is none.
    let Some(leader) = office.leader(time) else { return true };
    if sign.is_by(leader) {
        return true;
    }

    // A follower is believed only where the leader can't speak: its process is gone, or its log is missing.
    let is_leader_gone = sign.is_about(leader) && sign.fact == Fact::Closed;
    let stands_in = history.members[leader].period.is_none() && sign.fact.is_failed_connection();
    (is_leader_gone || stands_in) && !is_witness_campaigning(sources, sign)
}

/// Whether the writer of a line campaigned in vain at about that time.
fn is_witness_campaigning(sources: &Sources<'_, '_>, sign: &Event) -> bool {
    let Sources { history, campaigns, .. } = *sources;
    let margin = history.timeout * SHORTEST_TIMEOUTS;
    let witness = sign.own.map(|own| history.name(own));

    let begun = campaigns.partition_point(|row| row.from <= sign.time + margin);
    let mut latest = campaigns[..begun].iter().rev().take(MOST_MEMBERS);
    let Some(row) = latest.find(|row| row.why.member.as_deref() == witness) else { return false };
    sign.time <= row.from + row.length + margin
}

/// Whether one process of a member logs before and after a period.
fn has_run_through(history: &History, member: Id, from: Time, until: Time) -> bool {
    let mut meanwhile = history.by(member, from - history.slack(), until + CLOSING);
    let has_restarted = meanwhile.any(|line| matches!(line.fact, Fact::Started | Fact::Unsealed));
    history.covers(member, from) && history.covers(member, until) && !has_restarted
}

/// Whether the process of a member logs before and after a sign of its end. A firewall that rejects packets
/// leaves the same signs as a process that is gone.
fn has_outlived(history: &History, member: Id, sign: &Event) -> bool {
    let Some(later) = history.of(member, sign.time + history.timeout).next() else { return false };
    let mut around = history.by(member, sign.time - STALE_PROBES, later.time + CLOSING);
    let has_ended =
        around.any(|line| matches!(line.fact, Fact::Started | Fact::Stopping | Fact::Fatal | Fact::Unsealed));
    history.covers(member, sign.time) && !has_ended
}

/// The lines about a member since it was last reached.
#[derive(Clone, Default)]
struct Missed<'a> {
    signs: Vec<&'a Event>,
    /// When it was last reached.
    reached: Option<Time>,
}

impl<'a> Missed<'a> {
    /// Whether connections are closed again and again, and never refused: a process is there to accept them.
    fn is_listening(&self) -> bool {
        let closed = || self.signs.iter().filter(|sign| sign.fact == Fact::Closed);
        let Some(first) = closed().next() else { return false };
        let last = closed().next_back().unwrap_or(first);
        last.time - first.time > CLOSING && !closed().any(|sign| sign.text.contains("refused"))
    }

    /// Whether connections were closed once, while the member's process went on. etcd replaces its streams
    /// in that way.
    fn has_only_reconnected(&self, history: &History, member: Id) -> bool {
        let Some(first) = self.signs.first() else { return false };
        let is_closing = |sign: &&Event| {
            sign.fact == Fact::Closed && sign.time - first.time <= CLOSING && !sign.text.contains("refused")
        };
        let Some(later) = history.of(member, first.time + CLOSING).next() else { return false };

        self.signs.iter().all(is_closing) && has_run_through(history, member, first.time, later.time)
    }

    /// Whether a sign only repeats an error from before the member was reached.
    fn is_stale(&self, sign: &Event) -> bool {
        let is_probe = sign.text.starts_with("prober") || sign.text.starts_with("health check");
        is_probe && self.reached.is_some_and(|reached| sign.time - reached < STALE_PROBES)
    }

    /// The spell of a member that no line shows to be back, given that there is no further sign until `now`.
    ///
    /// Witnesses keep complaining of a member that is gone, but log nothing when a slow one answers again. So
    /// the spell has ended if the signs have ceased for long enough.
    fn spell_until_silence(&self, history: &'a History, member: Id, now: Time) -> Option<Spell<'a>> {
        let last_sign = self.signs.last()?.time;
        let next_own_line = history.of(member, last_sign).next().map(|event| event.time);

        // The spell stays open as long as the next sign is not overdue.
        let patience = self.time_to_next_sign(history, next_own_line.is_some());
        if now - last_sign <= patience {
            return self.spell(history, member, None);
        }

        // The member's next line marks its return, if that comes soon.
        let end = next_own_line.filter(|time| *time - last_sign < patience).unwrap_or(last_sign);
        self.spell(history, member, Some(end))
    }

    /// How long to wait for another sign before the member is taken to be back.
    fn time_to_next_sign(&self, history: &History, logs_again: bool) -> Span {
        let is_only_unheard = !self.signs.iter().any(|sign| sign.fact.is_failed_connection());
        if is_only_unheard {
            return history.timeout * SHORTEST_TIMEOUTS;
        }

        // etcd's leader asks each member for its version every few seconds.
        let is_probed = history.system == System::Etcd
            && self.signs.iter().any(|sign| sign.text.starts_with("failed to reach the peer"));
        if logs_again || is_probed { SHORT_PAUSE } else { LONGEST_PAUSE }
    }

    /// The spell that the signs show, if it is long enough. It is open if it has no end.
    fn spell(&self, history: &'a History, member: Id, end: Option<Time>) -> Option<Spell<'a>> {
        if self.has_only_reconnected(history, member) {
            return None;
        }

        let first = *self.signs.first()?;
        let last = *self.signs.last()?;
        let from = if let Fact::Unheard(length) = first.fact { first.time - length } else { first.time };

        // The last failure tells best how things stand. A line of the member itself between the signs shows
        // that it ran all the same.
        let failure = self.signs.iter().map(|sign| sign.fact).rfind(|fact| fact.is_failed_connection());
        let mut own_lines = history.by(member, first.time + history.timeout, last.time - history.slack());
        let has_run = own_lines.next().is_some();
        let has_closed = self.signs.iter().any(|sign| sign.fact == Fact::Closed);
        let state = match failure {
            _ if has_run => State::CutOff,
            Some(Fact::Closed) if self.is_listening() || has_outlived(history, member, first) => {
                State::CutOff
            }
            Some(Fact::Closed) if end.is_some_and(|end| has_run_through(history, member, from, end)) => {
                State::CutOff
            }
            Some(Fact::Closed) => State::Down,
            // A container takes its name with it when it ends.
            Some(Fact::Unresolved) if has_closed => State::Down,
            Some(Fact::Unresolved) if self.reached.is_some() || history.members[member].period.is_none() => {
                State::Silent
            }
            Some(Fact::Unconnected | Fact::Unresolved) => State::CutOff,
            _ => State::Silent,
        };

        // The first failure of that kind is the evidence.
        let line = self.signs.iter().find(|sign| Some(sign.fact) == failure).unwrap_or(&first);
        let spell = Spell::new(history, member, state, line).until(end);

        // A short spell counts if it may go on, or if a connection timed out, which takes seconds.
        let length = spell.until - from;
        let may_go_on = spell.is_open && failure.is_some();
        let has_timed_out = self.signs.iter().any(|sign| sign.fact == Fact::Unreachable);
        if length < history.timeout * SHORTEST_TIMEOUTS && !may_go_on && !has_timed_out {
            return None;
        }

        let is_routine = length < LONGEST_START && self.awaits_first_start(history, member, from);
        Some(Spell { from, is_routine, source: Source::Witness, ..spell })
    }

    /// Whether a member that is missed at this time may just not have started yet. Members start one after
    /// another, and a new one is added before it starts.
    fn awaits_first_start(&self, history: &History, member: Id, time: Time) -> bool {
        let lately = time - LONGEST_START;
        let has_older_log = history.members[member].period.is_some_and(|(begins, _)| begins < lately);
        let has_any_started = history.near(lately, time).any(|event| event.fact == Fact::Started);

        // Logs that lack the lines about starts still show a member that is missed until its own log begins.
        let is_latecomer = time - history.period.0 < STALE_PROBES
            && history.members[member].period.is_some_and(|(begins, _)| begins > time);
        self.reached.is_none() && !has_older_log && (has_any_started || is_latecomer)
    }
}
