//! What is in flight to a follower: a window of AppendEntries without a reply (thesis 10.2.2; as in etcd's
//! raft).
//!
//! A window is full when it holds the maximum number of appends, or of bytes of entries. Its follower then
//! gets only heartbeats. A reply frees all appends up to the entry that it names, so any later reply, even to
//! a heartbeat, makes up for a lost one. After a lost append the next refusal empties the window
//! (`Progress::probe_after`). So no window stays full for ever.
//!
//! **There are no limits unless a scenario sets them** (`max_inflight` and others), so that their effect can
//! be seen by comparison. The last append is cut to the room that is left: on a slow link, one long append
//! costs a leader more than many short ones, each of which is also a heartbeat.

use crate::ids::Index;
use crate::replica::{Flow, Options};
use crate::time::{Duration, LocalTime};
use std::collections::VecDeque;

/// The limits of a window.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    appends: usize,
    bytes: u64,
    /// Whether windows are kept at all.
    tracks: bool,
}

impl Limits {
    /// The limits that the options set.
    pub(super) fn new(flow: &Flow) -> Self {
        let Flow { max_inflight, max_inflight_bytes, max_early_bytes, max_uncommitted_bytes: _ } = flow;
        Self {
            appends: max_inflight.map_or(usize::MAX, |most| most.get() as usize),
            bytes: max_inflight_bytes.map_or(u64::MAX, |most| u64::from(most.get())),
            tracks: max_inflight.is_some() || max_inflight_bytes.is_some() || max_early_bytes.is_some(),
        }
    }

    /// Whether windows are kept at all.
    #[inline]
    pub(super) const fn tracks(&self) -> bool {
        self.tracks
    }

    /// Whether windows can be full.
    #[inline]
    pub(super) const fn bounds(&self) -> bool {
        self.appends != usize::MAX || self.bytes != u64::MAX
    }
}

/// The appends to a follower that wait for a reply, in the order of their entries.
///
/// Invariants:
/// - They follow each other without gaps.
/// - `freed <= end`, and both are equal if nothing is in flight.
#[derive(Clone, Debug, Default)]
pub(super) struct Window {
    flights: VecDeque<Flight>,
    /// How many bytes have been sent in all.
    end: u64,
    /// How many of them are no longer in flight.
    freed: u64,
    /// Whether the follower has received any of them before those it follows.
    has_early: bool,
    /// The slowest recent reply, measured from the sending of the append that it acknowledges. It fades with
    /// each faster one.
    slowest: Option<Duration>,
    /// When something was last sent again. The time that replies to earlier appends took says nothing about
    /// the link.
    resent: Option<LocalTime>,
}

/// An append in flight.
#[derive(Clone, Copy, Debug)]
struct Flight {
    first: Index,
    last: Index,
    /// The bytes sent in all, including this append.
    end: u64,
    /// When it was last sent.
    sent: LocalTime,
    /// Whether the follower has refused it because entries before it were missing, and so has received it.
    early: bool,
}

/// How long an append may be on its way before it counts as lost.
#[derive(Clone, Copy, Debug)]
pub(super) struct Patience {
    /// Before the first reply: two heartbeats.
    first: Duration,
    /// At most: the minimum election timeout. A follower whose messages take longer would campaign. Without
    /// this limit the slow replies after an outage would make each later loss cost as long as the outage.
    most: Duration,
}

impl Patience {
    /// The times that follow from the options.
    pub(super) fn new(options: &Options) -> Self {
        Self { first: options.heartbeat.saturating_mul(2), most: options.election_timeout.0 }
    }
}

/// What is known of an append that a follower lacks while it has later ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Gap {
    /// It may still arrive.
    MayClose,
    /// It should have arrived by now, and a later one has.
    Certain,
    /// It should have arrived by now, but no later one is known to have; or it has arrived and was not kept.
    Unknown,
}

impl Window {
    /// Whether no further append may be sent.
    #[inline]
    pub(super) fn is_full(&self, limits: &Limits) -> bool {
        self.flights.len() >= limits.appends || self.bytes() >= limits.bytes
    }

    /// How many bytes may still be sent, at most `most`.
    #[inline]
    pub(super) fn room(&self, limits: &Limits, most: u32) -> u32 {
        limits.bytes.saturating_sub(self.bytes()).min(u64::from(most)) as u32
    }

    /// Records an append of the entries `first` to `last`, which have `bytes` bytes.
    #[inline]
    pub(super) fn sent(&mut self, (first, last): (Index, Index), bytes: usize, now: LocalTime) {
        let follows = self.flights.back().is_none_or(|flight| flight.last.next() == first);
        assert!(follows && first <= last, "appends follow each other");
        self.end += bytes as u64;
        self.flights.push_back(Flight { first, last, end: self.end, sent: now, early: false });
    }

    /// The follower has all entries up to `matched`.
    #[inline(always)]
    pub(super) fn free(&mut self, matched: Index, now: LocalTime) {
        if !self.flights.is_empty() {
            self.free_up_to(matched, now);
        }
    }

    fn free_up_to(&mut self, matched: Index, now: LocalTime) {
        while let Some(flight) = self.flights.pop_front_if(|flight| flight.last <= matched) {
            self.freed = flight.end;
            if !flight.early && self.resent.is_none_or(|time| time < flight.sent) {
                self.note_reply_time(now.since(flight.sent));
            }
        }
        self.has_early &= !self.flights.is_empty();
    }

    /// Nothing counts as in flight any longer.
    pub(super) fn clear(&mut self) {
        self.flights.clear();
        self.freed = self.end;
        self.has_early = false;
    }

    /// Records that the follower has refused the append after `prev` because it lacks `prev`. So it has
    /// received that append.
    pub(super) fn mark_early(&mut self, prev: Index) {
        let place = self.place(prev.next());
        if let Some(flight) = self.flights.get_mut(place).filter(|flight| flight.first == prev.next()) {
            flight.early = true;
            self.has_early = true;
        }
    }

    /// Whether some append has arrived before those it follows.
    #[inline]
    pub(super) const fn has_gaps(&self) -> bool {
        self.has_early
    }

    /// What is known of the append with the entry `index`, which the follower lacks.
    pub(super) fn gap_at(&self, index: Index, patience: Patience, now: LocalTime) -> Gap {
        let place = self.place(index);
        match self.flights.get(place) {
            Some(flight) if flight.early => Gap::Unknown,
            Some(flight) if !self.is_overdue(flight, patience, now) => Gap::MayClose,
            Some(_) if self.flights.range(place..).any(|flight| flight.early) => Gap::Certain,
            _ => Gap::Unknown,
        }
    }

    /// The next lost append with entries after `after`: it should have arrived by now, and a later one has.
    /// Returns its first missing entry and its last. It counts as sent again now.
    pub(super) fn take_lost(
        &mut self,
        after: Index,
        patience: Patience,
        now: LocalTime,
    ) -> Option<(Index, Index)> {
        let upto = self.flights.iter().rposition(|flight| flight.early)?;
        let lost =
            |flight: &Flight| flight.last > after && !flight.early && self.is_overdue(flight, patience, now);
        let place = self.flights.range(..upto).position(lost)?;
        let flight = &mut self.flights[place];
        flight.sent = now;
        self.resent = Some(now);
        Some((flight.first.max(after.next()), flight.last))
    }

    /// Whether the append should have arrived by now: it was sent longer ago than one and a half times the
    /// slowest recent reply, within the limits of `patience`.
    fn is_overdue(&self, flight: &Flight, patience: Patience, now: LocalTime) -> bool {
        let waits = match self.slowest {
            Some(slowest) => slowest.nanos().saturating_add(slowest.nanos() / 2).min(patience.most.nanos()),
            None => patience.first.nanos(),
        };
        now >= flight.sent + Duration::from_nanos(waits)
    }

    /// The place of the append with this entry.
    fn place(&self, index: Index) -> usize {
        self.flights.partition_point(|flight| flight.last < index)
    }

    /// How many bytes are in flight.
    #[inline]
    fn bytes(&self) -> u64 {
        self.end - self.freed
    }

    /// Updates the slowest recent reply. Each faster one lowers it a little.
    fn note_reply_time(&mut self, took: Duration) {
        let faded = self.slowest.map_or(0, |slowest| slowest.nanos() - slowest.nanos() / 64);
        self.slowest = Some(took.max(Duration::from_nanos(faded)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use std::num::NonZeroU32;

    fn limits(appends: u32, bytes: u32) -> Limits {
        let (max_inflight, max_inflight_bytes) = (NonZeroU32::new(appends), NonZeroU32::new(bytes));
        Limits::new(&Flow { max_inflight, max_inflight_bytes, ..Flow::default() })
    }

    fn at(millis: u64) -> LocalTime {
        LocalTime::ZERO + Duration::from_millis(millis)
    }

    /// Appends of one entry each, sent a millisecond apart.
    fn window_of(count: u64) -> Window {
        let mut window = Window::default();
        for index in 1..=count {
            window.sent((Index(index), Index(index)), 10, at(index));
        }
        window
    }

    const PATIENCE: Patience =
        Patience { first: Duration::from_millis(100), most: Duration::from_millis(150) };

    #[test]
    fn without_limits_no_window_is_ever_full() {
        let limits = Limits::new(&Flow::default());
        assert!(!limits.tracks() && !limits.bounds());
        assert!(!window_of(1_000).is_full(&limits));
        assert_eq!(Window::default().room(&limits, 70), 70);
    }

    #[test]
    fn only_an_overdue_append_before_one_that_arrived_is_lost() {
        let mut window = window_of(5);
        window.mark_early(Index(1));
        window.mark_early(Index(3));
        assert_eq!(window.gap_at(Index(1), PATIENCE, at(100)), Gap::MayClose, "two heartbeats are not over");
        assert_eq!(window.gap_at(Index(1), PATIENCE, at(101)), Gap::Certain);
        assert_eq!(window.gap_at(Index(2), PATIENCE, at(200)), Gap::Unknown, "it came, and is not there");
        assert_eq!(window.gap_at(Index(5), PATIENCE, at(200)), Gap::Unknown, "nothing is known to follow it");
        let mut lost = |after, now| window.take_lost(Index(after), PATIENCE, at(now));
        assert_eq!(lost(0, 200), Some((Index(1), Index(1))));
        assert_eq!(lost(1, 200), Some((Index(3), Index(3))));
        assert_eq!(lost(3, 200), None, "the fifth may just be late");
        assert_eq!(lost(0, 299), None, "they are on their way again");
        assert_eq!(lost(0, 300), Some((Index(1), Index(1))));
    }

    #[test]
    fn patience_follows_replies_but_not_those_to_repeated_appends() {
        let mut window = window_of(4);
        window.free(Index(1), at(11));
        window.mark_early(Index(2));
        assert_eq!(window.gap_at(Index(2), PATIENCE, at(16)), Gap::MayClose);
        assert_eq!(
            window.gap_at(Index(2), PATIENCE, at(17)),
            Gap::Certain,
            "ten milliseconds and half of it"
        );
        assert!(window.take_lost(Index(1), PATIENCE, at(100)).is_some());
        window.free(Index(4), at(900));
        assert_eq!(window.slowest, Some(Duration::from_millis(10)));
        assert!(!window.has_gaps());
    }

    #[test]
    fn only_the_missing_part_of_an_append_is_sent_again() {
        let mut window = Window::default();
        window.sent((Index(1), Index(6)), 60, at(1));
        window.sent((Index(7), Index(7)), 10, at(2));
        window.free(Index(3), at(5));
        window.mark_early(Index(6));
        assert_eq!(window.gap_at(Index(4), PATIENCE, at(200)), Gap::Certain);
        assert_eq!(window.take_lost(Index(3), PATIENCE, at(200)), Some((Index(4), Index(6))));
    }

    #[test]
    fn an_outage_does_not_delay_the_repair_of_later_losses() {
        let mut window = window_of(4);
        window.free(Index(1), at(9_001));
        window.mark_early(Index(2));
        assert_eq!(window.slowest, Some(Duration::from_millis(9_000)));
        window.flights[0].sent = at(9_001);
        assert_eq!(window.gap_at(Index(2), PATIENCE, at(9_150)), Gap::MayClose);
        assert_eq!(window.gap_at(Index(2), PATIENCE, at(9_151)), Gap::Certain);
    }

    /// The appends in flight as a plain list: first and last entry, and bytes.
    type Model = Vec<(u64, u64, u64)>;

    proptest! {
        #[test]
        fn a_window_agrees_with_a_plain_list(
            appends in 1_u32..8, bytes in 1_u32..200, steps in proptest::collection::vec((0_u8..4, 1_u64..9), 0..200),
        ) {
            let limits = limits(appends, bytes);
            let (mut window, mut model) = (Window::default(), Model::new());
            let (mut next, mut matched) = (1, 0);
            for (step, amount) in steps {
                match step {
                    0 | 1 if !window.is_full(&limits) => {
                        let last = next + amount - 1;
                        window.sent((Index(next), Index(last)), 13 * amount as usize, at(0));
                        model.push((next, last, 13 * amount));
                        next = last + 1;
                    }
                    2 => {
                        matched = (matched + amount).min(next - 1);
                        window.free(Index(matched), at(0));
                        model.retain(|(_, last, _)| *last > matched);
                    }
                    3 if amount == 1 => {
                        window.clear();
                        model.clear();
                        next = matched + 1;
                    }
                    _ => {}
                }
                let sum: u64 = model.iter().map(|(.., bytes)| bytes).sum();
                prop_assert_eq!(window.bytes(), sum);
                prop_assert_eq!(window.flights.len(), model.len());
                prop_assert!(window.flights.len() <= appends as usize, "memory is bounded");
                prop_assert_eq!(window.is_full(&limits), model.len() >= appends as usize || sum >= u64::from(bytes));
                prop_assert_eq!(u64::from(window.room(&limits, u32::MAX)), u64::from(bytes).saturating_sub(sum));
            }
        }
    }
}
