//! Notices clocks that disagree, and corrects them.
//!
//! Within a term some lines of different members have a fixed order: a campaign, a vote, its receipt, the
//! win, the news of it. Each such pair bounds the difference of two clocks. A clock is moved only if the
//! bounds demand it.

mod bounds;

use super::history::History;
use crate::event::{Fact, Id};
use crate::time::{MILLISECOND, SECOND, Span};
use bounds::{Bounds, Limits};
use std::cmp::Reverse;

/// Maximum number of members whose clocks are compared. The work grows steeply with their number.
const MOST_MEMBERS: usize = 64;

/// A clock may miss a bound by this much, since a line is not written at the very moment of its event.
const TOLERANCE: Span = Span(100 * MILLISECOND.0);

/// A difference this close to that of two time zones is taken for it. The rest is the delay of messages.
const NEAR_ZONE: Span = Span(20 * SECOND.0);

/// Moves the events of all members onto one clock, and adds a note for each clock that was wrong.
pub(super) fn align(history: &mut History) {
    let has_log = |member: &Id| history.members[*member].period.is_some();
    let mut left: Vec<Id> = (0..history.members.len()).filter(has_log).take(MOST_MEMBERS).collect();
    let limits = Bounds::from_events(&history.events).combined(&left);

    // Each clock is placed relative to those before it. The one with the most bounds goes next, so that a
    // free choice for one clock does not rule out the right place for another.
    let mut placed: Vec<Clock> = Vec::new();
    while let Some(next) = most_bounded(&left, &placed, &limits) {
        let member = left.remove(next);
        let ahead = Range::allowed(member, &placed, &limits).likeliest(&placed);
        if ahead.is_none() {
            let name = history.name(member);
            history.notes.push(format!(
                "By the order of terms, the clock of {name} changed against the others. Lengths and causes \
                 may be wrong; give the logs of a shorter time."
            ));
        }
        placed.push(Clock { member, ahead: ahead.unwrap_or_default() });
    }

    correct(history, &placed);
    note_measured_drift(history);
}

/// A member's clock, and how far it is ahead of the clock that was placed first.
struct Clock {
    member: Id,
    ahead: Span,
}

/// The position in `left` of the first member whose clock is bounded on the most sides.
fn most_bounded(left: &[Id], placed: &[Clock], limits: &Limits) -> Option<usize> {
    (0..left.len()).min_by_key(|at| Reverse(Range::allowed(left[*at], placed, limits).ends().count()))
}

/// The number of clocks that are ahead by exactly this much.
fn count_ahead_by(clocks: &[Clock], ahead: Span) -> usize {
    clocks.iter().filter(|clock| clock.ahead == ahead).count()
}

/// How far a clock can be ahead. An end is `None` if no line bounds it.
struct Range {
    least: Option<Span>,
    most: Option<Span>,
}

impl Range {
    /// The range that the placed clocks leave for a member's clock.
    fn allowed(member: Id, placed: &[Clock], limits: &Limits) -> Self {
        let least_by = |other: &Clock| Some(other.ahead - limits.get(member, other.member)?);
        let most_by = |other: &Clock| Some(other.ahead + limits.get(other.member, member)?);
        Self {
            least: placed.iter().filter_map(least_by).max(),
            most: placed.iter().filter_map(most_by).min(),
        }
    }

    fn ends(&self) -> impl Iterator<Item = Span> {
        self.least.into_iter().chain(self.most)
    }

    fn allows(&self, ahead: Span) -> bool {
        self.least.is_none_or(|least| least - TOLERANCE <= ahead)
            && self.most.is_none_or(|most| ahead <= most + TOLERANCE)
    }

    /// How far the clock is most likely ahead, or `None` if the bounds contradict each other.
    ///
    /// With one placed clock at 0, a range from -1 s to 2 s gives 0, and one from 5 s to 7 s gives 5 s. A
    /// range from 3,599 s to 3,602 s gives an hour, as for another time zone.
    fn likeliest(&self, placed: &[Clock]) -> Option<Span> {
        // Most messages are prompt, so of the clocks that it may share, the one nearest to a bound is
        // likeliest. Among equals, the clock that the most members share wins.
        let allowed = placed.iter().map(|clock| clock.ahead).filter(|ahead| self.allows(*ahead));
        let shared = allowed.min_by_key(|ahead| {
            let distance = self.ends().map(|end| (end - *ahead).abs()).min();
            (distance, Reverse(count_ahead_by(placed, *ahead)))
        });
        if shared.is_some() {
            return shared;
        }

        // A clock of its own is right, or in another time zone, or else wrong by as little as possible.
        let is_behind = self.most.is_some_and(|most| most < Span(0));
        let edge = if is_behind { self.most } else { self.least }.unwrap_or_default();
        let zone = Some(edge.nearest_zone()).filter(|zone| (*zone - edge).abs() < NEAR_ZONE);
        [Some(Span(0)), zone, Some(edge)].into_iter().flatten().find(|ahead| self.allows(*ahead))
    }
}

/// Moves the clocks that differ from most others.
fn correct(history: &mut History, placed: &[Clock]) {
    // The clock that the most members share is taken to be right.
    let commonest = placed.iter().min_by_key(|clock| Reverse(count_ahead_by(placed, clock.ahead)));
    let usual = commonest.map_or(Span(0), |clock| clock.ahead);

    for clock in placed.iter().filter(|clock| clock.ahead != usual) {
        let ahead = clock.ahead - usual;
        let known = &mut history.members[clock.member];
        known.clock_ahead = ahead;
        known.period = known.period.map(|(first, last)| (first - ahead, last - ahead));

        let side = if ahead > Span(0) { "ahead" } else { "behind" };
        let zone = if ahead == ahead.nearest_zone() { ", as in another time zone" } else { "" };
        history.notes.push(format!(
            "By the order of terms, the clock of {} is about {} {side}{zone}. Its times are corrected here.",
            known.name,
            ahead.abs()
        ));
    }

    // Corrected times change the order of events between members.
    for event in &mut history.events {
        if let Some(own) = event.own {
            event.time = event.time - history.members[own].clock_ahead;
        }
    }
    history.sort();
}

/// Adds a note on the largest difference of clocks that a member measured itself.
fn note_measured_drift(history: &mut History) {
    let drifts = history.events.iter().filter_map(|event| match event.fact {
        Fact::Drift(drift) => Some((drift, event.own?, event.peer?)),
        _ => None,
    });
    let Some((drift, own, peer)) = drifts.max() else { return };

    let own = history.name(own);
    let peer = history.name(peer);
    history.notes.push(format!("{own} measured that the clock of {peer} differs by up to {drift}."));
}
