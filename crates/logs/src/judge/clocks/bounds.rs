//! Bounds on the difference of two clocks, from lines whose true order is known.

use super::NEAR_ZONE;
use crate::event::{Event, Fact, Id};
use crate::time::{MILLISECOND, MINUTE, SECOND, Span, Time};
use squall_core::collections::{SharedSort, SortedMap};
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;

/// News of a leader that arrives within this time is prompt, and says nothing against a clock.
const PROMPT_NEWS: Span = SECOND;

/// A delay that repeats this often, within [`SAME_DELAY`], comes from a clock and not from chance.
const REPEATS: usize = 3;

/// Delays that differ by less than this count as the same.
const SAME_DELAY: Span = Span(100 * MILLISECOND.0);

/// Maximum number of wins of a leader, and of its announcements at a follower. All pairs are compared.
const MOST_ANNOUNCEMENTS: usize = 64;

/// Gossip usually reaches all members within this time.
const GOSSIP: Span = SECOND;

/// The delays that gossip can show between clocks that agree. With whole seconds it may seem to be early.
const PROMPT_GOSSIP: Range<Span> = Span(-SECOND.0)..Span(3 * SECOND.0);

/// An announcement this shortly before a win is taken to be about that win, so one of the clocks is wrong.
const EARLY_GOSSIP: Range<Span> = Span(-MINUTE.0)..Span(0);

/// Time zones reach from UTC-12 to UTC+14.
const WIDEST_ZONES: Span = Span(26 * 60 * MINUTE.0);

/// The delays that news can show on top of a time zone. Rounded times can make it seem a little early.
const DELAY_BESIDE_ZONE: Range<Span> = Span(-2 * SECOND.0)..NEAR_ZONE;

/// Two members in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Pair {
    from: Id,
    to: Id,
}

impl Pair {
    const fn reversed(self) -> Self {
        Self { from: self.to, to: self.from }
    }
}

/// For pairs of members, how far the clock of `to` is ahead of the clock of `from` at most.
#[derive(Default)]
pub(super) struct Limits(BTreeMap<Pair, Span>);

impl Limits {
    pub(super) fn get(&self, from: Id, to: Id) -> Option<Span> {
        if from == to { Some(Span(0)) } else { self.0.get(&Pair { from, to }).copied() }
    }

    /// Adds a limit, unless a tighter one is known.
    fn add(&mut self, pair: Pair, most: Span) {
        let known = self.0.entry(pair).or_insert(most);
        *known = most.min(*known);
    }

    /// Whether a new limit conflicts with the known one in the other direction, as when each of two clocks
    /// would have to be behind the other.
    fn contradicts(&self, pair: Pair, most: Span) -> bool {
        self.get(pair.to, pair.from).is_some_and(|back| back + most < Span(0))
    }

    /// Adds a limit, and all that follow from chains through it.
    ///
    /// If n2 is at most 1 s ahead of n1, the new limit "n3 is at most 2 s ahead of n2" also puts n3 at most 3
    /// s ahead of n1.
    fn add_with_chains(&mut self, pair: Pair, most: Span, members: &[Id]) {
        let mut starts = Vec::new();
        let mut ends = Vec::new();
        for &member in members {
            starts.extend(self.get(member, pair.from).map(|before| (member, before)));
            ends.extend(self.get(pair.to, member).map(|after| (member, after)));
        }

        for &(from, before) in &starts {
            for &(to, after) in &ends {
                self.add(Pair { from, to }, before + most + after);
            }
        }
    }

    /// The limits that concern only these members.
    fn between(self, members: &[Id]) -> Vec<(Pair, Span)> {
        let limits = self.0.into_iter();
        limits.filter(|(pair, _)| members.contains(&pair.from) && members.contains(&pair.to)).collect()
    }
}

/// The limits that lines give directly, by how far they can be trusted.
#[derive(Default)]
pub(super) struct Bounds {
    /// The limits that follow from causes coming before their effects.
    certain: Limits,
    /// The limits that hold if news came promptly.
    guessed: Limits,
}

impl Bounds {
    pub(super) fn from_events(events: &[Event]) -> Self {
        let mut bounds = Self::default();
        bounds.add_elections(events);
        bounds.add_order_of_terms(events);
        bounds.add_announcements(events);
        bounds
    }

    /// The limits between these members, with those that follow from chains. So a clock that fits some others
    /// leaves room for the rest.
    pub(super) fn combined(self, members: &[Id]) -> Limits {
        // Certain limits contradict each other if a clock was changed. Such a limit must not enter chains.
        let mut all = Limits::default();
        let mut contrary = Vec::new();
        for (pair, most) in self.certain.between(members) {
            if all.contradicts(pair, most) {
                contrary.push((pair, most));
            } else {
                all.add_with_chains(pair, most, members);
            }
        }

        // The mildest guesses go first. A guess that contradicts is dropped: the news was late.
        let mut guessed = self.guessed.between(members);
        guessed.sort_shared_by_key(|(_, most)| most.abs());
        for (pair, most) in guessed {
            if !all.contradicts(pair, most) {
                all.add_with_chains(pair, most, members);
            }
        }

        // The contradictions are kept, so that the changed clock fits nowhere and is reported.
        for (pair, most) in contrary {
            all.add(pair, most);
        }
        all
    }

    /// Adds the limit that follows from one event having happened before another.
    ///
    /// If n1 campaigns at 10 s by its clock and n2 votes for it at 7 s by its own, n2's clock is at most -3 s
    /// ahead. So it is at least 3 s behind.
    fn add_order(&mut self, before: &Event, after: &Event) {
        if let (Some(from), Some(to)) = (before.own, after.own) {
            self.certain.add(Pair { from, to }, after.latest() - before.time);
        }
    }

    /// Adds the limits from the steps of each election.
    fn add_elections(&mut self, events: &[Event]) {
        // A term is campaigned for again and again with pre-vote, and comes again after a restore, so only
        // the first line counts.
        let mut firsts = BTreeMap::new();
        for event in events.iter().filter(|event| event.fact.term().is_some()) {
            firsts.entry((event.own, event.fact)).or_insert(event);
        }
        let first = |member, fact| firsts.get(&(member, fact)).copied();

        let mut news = BTreeMap::<Pair, Vec<Span>>::new();
        for event in events.iter().filter(|event| event.own != event.peer) {
            // Each step answers an earlier step in the peer's log.
            let cause = match event.fact {
                Fact::Voted(term) => first(event.peer, Fact::Campaigned(term)),
                Fact::Counted(term) => {
                    first(event.peer, Fact::Voted(term)).filter(|vote| vote.peer == event.own)
                }
                Fact::Follows(term) => first(event.peer, Fact::Won(Some(term))),
                _ => None,
            };
            let Some(cause) = cause else { continue };
            self.add_order(cause, event);

            // Only a follower's first line about a term shows how long the news took.
            let is_news = matches!(event.fact, Fact::Follows(_))
                && first(event.own, event.fact).is_some_and(|line| std::ptr::eq(line, event));
            if let (true, Some(from), Some(to)) = (is_news, event.peer, event.own) {
                news.entry(Pair { from, to }).or_default().push(event.time - cause.latest());
            }
        }

        for (route, delays) in news {
            self.add_late_news(route, delays);
        }
    }

    /// Guesses that a follower's clock is ahead, from the delays with which it learned of a leader's wins.
    ///
    /// `route` goes from the leader to the follower, and `delays` is not empty. If n2 logs three wins of n1
    /// each 5 s after n1 does, n2's clock is taken to be at least 5 s ahead.
    fn add_late_news(&mut self, route: Pair, mut delays: Vec<Span>) {
        delays.sort_shared();
        let shortest = delays[0];

        // News also comes late to a member that was away. The clock is to blame only if the news is always
        // equally late, or late by a time zone.
        let is_steady = delays.get(REPEATS - 1).is_some_and(|delay| *delay - shortest < SAME_DELAY);
        let is_clock = is_steady || is_zone(shortest);
        if shortest > PROMPT_NEWS && is_clock {
            self.guessed.add(route.reversed(), Span(0) - shortest.min(rounded_to_zone(shortest)));
        }
    }

    /// Adds the limits from each term being won before the next. Logs without votes offer nothing else.
    fn add_order_of_terms(&mut self, events: &[Event]) {
        let wins = terms_won(events);
        for (before, after) in wins.values().zip(wins.values().skip(1)) {
            if before.own != after.own {
                self.add_order(before, after);
            }
        }
    }

    /// Adds the limits from Consul's gossip, which announces a leader without a term.
    fn add_announcements(&mut self, events: &[Event]) {
        let mut wins = SortedMap::<Id, Vec<Time>>::new();
        let mut heard = BTreeMap::<Pair, Vec<Time>>::new();
        for event in events {
            let times = match (event.fact, event.own, event.peer) {
                (Fact::Won(None), Some(own), _) => wins.get_or_default(own),
                (Fact::Announced, Some(own), Some(leader)) if own != leader => {
                    heard.entry(Pair { from: leader, to: own }).or_default()
                }
                _ => continue,
            };
            if times.len() < MOST_ANNOUNCEMENTS {
                times.push(event.time);
            }
        }

        // Without a term, any announcement may belong to any win of that leader.
        for (route, announcements) in heard {
            let Some(wins) = wins.get(&route.from) else { continue };
            let mut delays = Vec::new();
            for &announced in &announcements {
                delays.extend(wins.iter().map(|won| announced - *won));
            }
            self.add_gossip(route, delays);
        }
    }

    /// Adds the limits from the possible delays of gossip from a leader to a follower.
    ///
    /// Say n1 wins at 0 s and 100 s, and n2 logs announcements at 30 s and 130 s. The possible delays are
    /// -70, 30, 30 and 130 s. Only 30 s repeats, so n2's clock is about that far ahead.
    fn add_gossip(&mut self, route: Pair, mut delays: Vec<Span>) {
        delays.sort_shared();

        // One prompt announcement is enough to believe that the clocks agree.
        if let Some(&prompt) = delays.iter().find(|delay| PROMPT_GOSSIP.contains(delay)) {
            self.certain.add(route, prompt.max(Span(0)));
            self.guessed.add(route.reversed(), GOSSIP);
            return;
        }

        // The true delay comes again with each election, while those of wrong pairs scatter.
        let count_below = |limit: Span| delays.partition_point(|delay| *delay < limit);
        let support = |delay: Span| count_below(delay + GOSSIP) - count_below(delay);
        let best = delays.iter().copied().max_by_key(|delay| (support(*delay), Reverse(delay.abs())));
        let Some(best) = best else { return };

        // A single late announcement may be old news, told to a member that was away.
        let is_repeated = support(best) > 1;
        if is_repeated || is_zone(best) || EARLY_GOSSIP.contains(&best) {
            let rounded = rounded_to_zone(best);
            let typical_gossip = GOSSIP / 2;
            self.certain.add(route, best.max(rounded));
            self.guessed.add(route.reversed(), typical_gossip - best.min(rounded));
        }
    }
}

/// The first win of each term; none if a member's terms go back, as they do after a restore.
fn terms_won(events: &[Event]) -> BTreeMap<u64, &Event> {
    let mut wins = BTreeMap::new();
    let mut sought = SortedMap::new();
    let mut latest = SortedMap::new();
    for event in events {
        let term = match event.fact {
            Fact::Campaigned(term) => {
                sought.insert(event.own, term);
                term
            }
            Fact::Won(term) => {
                // A win without a term is for the term of the member's last campaign.
                let term = term.or(sought.get(&event.own).copied());
                let Some(term) = term.filter(|term| *term > 0) else { continue };
                wins.entry(term).or_insert(event);
                term
            }
            Fact::Follows(term) => term,
            _ => continue,
        };

        // One step back is normal, since a pre-vote names a term that the member never enters.
        let before = latest.insert(event.own, term);
        if before.is_some_and(|before| term.saturating_add(1) < before) {
            return BTreeMap::new();
        }
    }
    wins
}

/// Whether a delay is that of another time zone, plus some seconds.
fn is_zone(delay: Span) -> bool {
    let zone = delay.nearest_zone();
    zone != Span(0) && zone.abs() <= WIDEST_ZONES && DELAY_BESIDE_ZONE.contains(&(delay - zone))
}

/// The difference of time zones that explains a delay, or else the delay itself.
fn rounded_to_zone(delay: Span) -> Span {
    if is_zone(delay) { delay.nearest_zone() } else { delay }
}
