//! Notices clocks that disagree, and corrects them.
//!
//! Within a term some lines of different members have a fixed order: a campaign, a vote, its receipt, the
//! win, the news of it. Each such pair bounds the difference of two clocks. A clock is moved only if the
//! bounds demand it.

use super::history::History;
use crate::event::{Event, Fact, Id};
use crate::time::{MILLISECOND, MINUTE, SECOND, Span, Time};
use std::collections::BTreeMap;

/// Only this many members are compared, and this many announcements of each.
const MOST: usize = 64;

/// For two members, how far the second's clock is ahead of the first's at most.
#[derive(Default)]
struct Bounds {
    /// Those that follow from causes coming before their effects.
    certain: Limits,
    /// Those that hold if news came promptly.
    guessed: Limits,
}

#[derive(Default)]
struct Limits(BTreeMap<(Id, Id), Span>);

impl Limits {
    fn add(&mut self, pair: (Id, Id), most: Span) {
        self.0.entry(pair).and_modify(|known| *known = most.min(*known)).or_insert(most);
    }

    fn get(&self, from: Id, to: Id) -> Option<Span> {
        if from == to { Some(Span(0)) } else { self.0.get(&(from, to)).copied() }
    }

    /// Adds a limit with all that follow from chains through it, unless it contradicts the others.
    fn add_with_chains(&mut self, (from, to): (Id, Id), most: Span, members: &[Id]) -> bool {
        if self.get(to, from).is_some_and(|back| back + most < Span(0)) {
            return false;
        }
        let ends = |limit: &dyn Fn(Id) -> Option<Span>| -> Vec<(Id, Span)> {
            members.iter().filter_map(|it| Some((*it, limit(*it)?))).collect()
        };
        let (starts, ends) = (ends(&|it| self.get(it, from)), ends(&|it| self.get(to, it)));
        for (start, before) in starts {
            ends.iter().for_each(|(end, after)| self.add((start, *end), before + most + *after));
        }
        true
    }
}

impl Bounds {
    fn add_order(&mut self, before: Option<&Event>, after: &Event) {
        if let Some((before, pair)) = before.and_then(|it| Some((it, it.own.zip(after.own)?))) {
            self.certain.add(pair, after.latest() - before.time);
        }
    }

    /// The limits between these members, with those that follow from chains. So a clock that fits some others
    /// leaves room for the rest. A guess that contradicts is dropped: the news was late.
    fn combined(self, members: &[Id]) -> Limits {
        let is_between = |((from, to), _): &((Id, Id), Span)| members.contains(from) && members.contains(to);
        let mut guessed: Vec<_> = self.guessed.0.into_iter().filter(is_between).collect();
        guessed.sort_by_key(|(_, most)| most.abs());
        let (mut all, mut contrary) = (Limits::default(), Vec::new());
        for (pair, most) in self.certain.0.into_iter().filter(is_between) {
            contrary.extend((!all.add_with_chains(pair, most, members)).then_some((pair, most)));
        }
        for (pair, most) in guessed {
            all.add_with_chains(pair, most, members);
        }
        contrary.into_iter().for_each(|(pair, most)| all.add(pair, most));
        all
    }
}

pub(super) fn align(history: &mut History) {
    let (mut bounds, tolerance) = (by_terms(&history.events), MILLISECOND * 100);
    by_announcements(&history.events, &mut bounds);
    let mut placed: Vec<(Id, Span)> = Vec::new();
    let mut left: Vec<Id> =
        (0..history.members.len()).filter(|it| history.members[*it].period.is_some()).take(MOST).collect();
    let bounds = bounds.combined(&left);
    while !left.is_empty() {
        let range = |member: Id| {
            let least =
                placed.iter().filter_map(|(other, ahead)| Some(*ahead - *bounds.0.get(&(member, *other))?));
            let most =
                placed.iter().filter_map(|(other, ahead)| Some(*ahead + *bounds.0.get(&(*other, member))?));
            (least.max(), most.min())
        };
        let known = |at: &usize| <[_; 2]>::from(range(left[*at])).iter().flatten().count();
        let member = left.remove((0..left.len()).rev().max_by_key(known).unwrap_or(0));
        let (least, most) = range(member);
        let fits = |ahead: &Span| {
            least.is_none_or(|it| it - tolerance <= *ahead) && most.is_none_or(|it| *ahead <= it + tolerance)
        };
        let edge = if most.is_some_and(|most| most < Span(0)) { most } else { least }.unwrap_or_default();
        let zone = Some(edge.nearest_zone()).filter(|zone| (*zone - edge).abs() < SECOND * 20);
        // Most messages are prompt, so of the clocks that it may share, the one nearest to a bound is
        // likeliest.
        let offsets = || placed.iter().map(|(_, ahead)| *ahead);
        let shared = offsets().filter(fits).min_by_key(|ahead| {
            let slack = least.into_iter().chain(most).map(|bound| (bound - *ahead).abs()).min();
            (slack, offsets().filter(|other| other != ahead).count())
        });
        let ahead = shared.or([Span(0)].into_iter().chain(zone).chain([edge]).find(fits));
        if ahead.is_none() {
            let name = history.name(member);
            history.notes.push(format!(
                "By the order of terms, the clock of {name} changed against the others. Lengths and causes may be \
                 wrong; give the logs of a shorter time."
            ));
        }
        placed.push((member, ahead.unwrap_or_default()));
    }
    correct(history, &placed);
}

/// Moves the clocks that differ from most others.
fn correct(history: &mut History, placed: &[(Id, Span)]) {
    let offsets = || placed.iter().map(|(_, ahead)| *ahead);
    let usual =
        offsets().rev().max_by_key(|ahead| offsets().filter(|it| it == ahead).count()).unwrap_or_default();
    for (member, ahead) in placed.iter().filter(|(_, ahead)| *ahead != usual) {
        let (known, ahead) = (&mut history.members[*member], *ahead - usual);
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
    for event in &mut history.events {
        event.time = event.time - event.own.map_or(Span(0), |own| history.members[own].clock_ahead);
    }
    history.sort();
    let drifts = history.events.iter().filter_map(|event| match event.fact {
        Fact::Drift(drift) => Some((drift, event.own?, event.peer?)),
        _ => None,
    });
    if let Some((drift, own, peer)) = drifts.max() {
        let (own, peer) = (history.name(own), history.name(peer));
        history.notes.push(format!("{own} measured that the clock of {peer} differs by up to {drift}."));
    }
}

fn by_terms(events: &[Event]) -> Bounds {
    // A term is campaigned for again and again with pre-vote, and comes again after a restore: the first
    // counts.
    let mut first = BTreeMap::new();
    for event in events.iter().filter(|event| event.fact.term().is_some()) {
        first.entry((event.own, event.fact)).or_insert(event);
    }
    let find = |member, fact| first.get(&(member, fact)).copied();
    let (mut bounds, mut news) = (Bounds::default(), BTreeMap::<(Id, Id), Vec<Span>>::new());
    for event in events.iter().filter(|event| event.own != event.peer) {
        match event.fact {
            Fact::Voted(term) => bounds.add_order(find(event.peer, Fact::Campaigned(term)), event),
            Fact::Counted(term) => {
                bounds
                    .add_order(find(event.peer, Fact::Voted(term)).filter(|it| it.peer == event.own), event);
            }
            Fact::Follows(term) => {
                let won = find(event.peer, Fact::Won(Some(term)));
                bounds.add_order(won, event);
                let is_first = find(event.own, event.fact).is_some_and(|first| std::ptr::eq(first, event));
                if let Some((won, pair)) = won.filter(|_| is_first).zip(event.peer.zip(event.own)) {
                    news.entry(pair).or_default().push(event.time - won.latest());
                }
            }
            _ => {}
        }
    }
    // News may come late, to a member that was away. It is the clock if it is always equally late, or late by
    // a zone.
    for ((leader, follower), mut delays) in news {
        delays.sort();
        let agree = delays.len() > 2 && delays[2] - delays[0] < MILLISECOND * 100;
        if delays[0] > SECOND && (agree || is_zone(delays[0])) {
            bounds.guessed.add((follower, leader), Span(0) - delays[0].min(zone_or(delays[0])));
        }
    }
    // Without votes, the order of the terms themselves is all there is.
    let wins = terms_won(events);
    for (before, after) in
        wins.values().zip(wins.values().skip(1)).filter(|(one, other)| one.own != other.own)
    {
        bounds.add_order(Some(before), after);
    }
    bounds
}

/// The first win of each term; none if a member won a lower term after a higher one.
fn terms_won(events: &[Event]) -> BTreeMap<u64, &Event> {
    let (mut wins, mut sought, mut highest) = (BTreeMap::new(), BTreeMap::new(), BTreeMap::new());
    for event in events {
        let term = match event.fact {
            Fact::Campaigned(term) => {
                sought.insert(event.own, term);
                term
            }
            Fact::Won(term) => {
                let Some(term) = term.or(sought.get(&event.own).copied()).filter(|it| *it > 0) else {
                    continue;
                };
                wins.entry(term).or_insert(event);
                term
            }
            Fact::Follows(term) => term,
            _ => continue,
        };
        if highest.insert(event.own, term).is_some_and(|before| term.saturating_add(1) < before) {
            return BTreeMap::new();
        }
    }
    wins
}

/// Consul announces a leader by gossip, without a term, within a second or so.
fn by_announcements(events: &[Event], bounds: &mut Bounds) {
    let mut wins = BTreeMap::<Id, Vec<Time>>::new();
    let mut heard = BTreeMap::<(Id, Id), Vec<Time>>::new();
    for event in events {
        let times = match (event.fact, event.own, event.peer) {
            (Fact::Won(None), Some(own), _) => wins.entry(own).or_default(),
            (Fact::Announced, Some(own), Some(leader)) if own != leader => {
                heard.entry((leader, own)).or_default()
            }
            _ => continue,
        };
        times.extend((times.len() < MOST).then_some(event.time));
    }
    for ((leader, follower), heard) in heard {
        let Some(wins) = wins.get(&leader) else { continue };
        let mut delays: Vec<Span> = heard.iter().flat_map(|at| wins.iter().map(|won| *at - *won)).collect();
        delays.sort();
        let support = |delay: Span| {
            delays.partition_point(|it| *it < delay + SECOND) - delays.partition_point(|it| *it < delay)
        };
        let Some(best) = delays.iter().copied().max_by_key(|it| (support(*it), Span(0) - it.abs())) else {
            continue;
        };
        let prompt = delays.iter().find(|delay| (Span(0) - SECOND..SECOND * 3).contains(delay));
        let is_early = (Span(0) - MINUTE..Span(0)).contains(&best);
        if let Some(delay) = prompt {
            bounds.certain.add((leader, follower), Span(0).max(*delay));
            bounds.guessed.add((follower, leader), SECOND);
        } else if support(best) > 1 || is_zone(best) || is_early {
            bounds.certain.add((leader, follower), best.max(zone_or(best)));
            bounds.guessed.add((follower, leader), SECOND / 2 - best.min(zone_or(best)));
        }
    }
}

/// Whether a delay is that of another time zone, plus some seconds.
fn is_zone(delay: Span) -> bool {
    let zone = delay.nearest_zone();
    zone != Span(0)
        && zone.abs() <= MINUTE * (26 * 60)
        && (SECOND * -2..SECOND * 20).contains(&(delay - zone))
}

fn zone_or(delay: Span) -> Span {
    if is_zone(delay) { delay.nearest_zone() } else { delay }
}
