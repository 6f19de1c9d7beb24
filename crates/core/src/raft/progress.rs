//! What a leader knows about each follower's log.

use super::window::{Limits, Window};
use crate::collections::SharedSort;
use crate::ids::{Index, NodeId};
use crate::time::LocalTime;

/// The other members. Each has a place, by which its progress is stored.
#[derive(Clone, Debug, Default)]
pub(super) struct Peers {
    ids: Vec<NodeId>,
    places: Vec<Option<u32>>,
}

impl Peers {
    /// All of `members` except `own`.
    pub(super) fn new(members: impl IntoIterator<Item = NodeId>, own: NodeId) -> Self {
        let mut ids: Vec<NodeId> = members.into_iter().filter(|&id| id != own).collect();
        ids.sort_shared();
        ids.dedup();
        let mut places = vec![None; ids.last().map_or(0, |id| id.0 as usize + 1)];
        for (place, id) in (0..).zip(&ids) {
            places[id.0 as usize] = Some(place);
        }
        Self { ids, places }
    }

    /// The place of this node, if it is a peer.
    #[inline]
    pub(super) fn place(&self, id: NodeId) -> Option<usize> {
        self.places.get(id.0 as usize).copied().flatten().map(|place| place as usize)
    }

    /// The peers in the order of their places.
    #[inline]
    pub(super) fn ids(&self) -> &[NodeId] {
        &self.ids
    }
}

/// How a leader sends entries to a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Mode {
    /// It is not known where the logs agree. One AppendEntries is sent at a time, the next one on its reply
    /// or at a heartbeat.
    Probe,
    /// The logs agree as far as is known. Entries are sent at once, without waiting for replies.
    Replicate,
    /// Entries that the follower lacks are cut off. It gets a snapshot in chunks, and no entries (section 7).
    Snapshot,
}

/// A snapshot on its way to a follower, one chunk at a time.
///
/// A chunk without a reply is sent again, each time after twice as many heartbeats: on a slow link it may
/// still be on its way, and copies would only delay it. A follower that does not even answer heartbeats gets
/// nothing else. When it answers again it gets the chunk at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct SnapshotTransfer {
    /// The last entry that the snapshot covers.
    pub(super) index: Index,
    /// Where the chunk that was sent last begins.
    pub(super) offset: u32,
    /// Heartbeat intervals of the transfer in which the follower replied.
    pub(super) age: u64,
    /// All heartbeat intervals of the transfer.
    pub(super) elapsed: u64,
    /// Whether it began after the last heartbeat, so that the current interval does not count.
    pub(super) began_late: bool,
    /// Which of this leader's transfers to the follower it is, from 1.
    pub(super) number: u32,
    /// Heartbeats since the chunk was sent.
    waited: u32,
    /// Heartbeats after which it is sent again.
    patience: u32,
    /// Whether it has been sent again.
    repeated: bool,
    /// Heartbeats since the follower last replied to anything.
    silent: u32,
}

/// The first and the longest `patience`, in heartbeats.
const PATIENCE: (u32, u32) = (2, 64);
/// After this many heartbeats without a reply a follower counts as gone until the next one.
const SILENCE: u32 = 3;
/// After this many heartbeats without a reply the leader keeps no snapshot for the follower. Replies may have
/// to queue behind a long chunk.
const GIVEN_UP: u32 = 64;

impl SnapshotTransfer {
    /// Begins to send this snapshot.
    pub(super) const fn new(index: Index) -> Self {
        Self {
            index,
            age: 0,
            elapsed: 0,
            began_late: false,
            number: 0,
            offset: 0,
            waited: 0,
            patience: PATIENCE.0,
            repeated: false,
            silent: 0,
        }
    }

    /// Starts over with this snapshot.
    pub(super) const fn restart(&mut self, index: Index) {
        *self = Self { number: self.number, ..Self::new(index) };
    }

    /// Counts a heartbeat interval, in which the follower has replied or not. Returns whether the chunk has
    /// to be sent again.
    pub(super) fn heartbeat(&mut self, heard: bool) -> bool {
        self.waited += 1;
        let intervals = u64::from(!std::mem::take(&mut self.began_late));
        self.elapsed += intervals;
        if !heard {
            self.silent += 1;
            return false;
        }
        self.age += intervals;
        let is_back = std::mem::take(&mut self.silent) >= SILENCE;
        if !is_back && self.waited < self.patience {
            return false;
        }
        self.patience = if is_back { PATIENCE.0 } else { (self.patience * 2).min(PATIENCE.1) };
        self.waited = 0;
        self.repeated = true;
        true
    }

    /// Takes a reply that asks for the chunk at `next`. Returns whether to send it: it is a later one; or an
    /// earlier one in reply to a chunk that was sent again, since the follower has lost what it had. Other
    /// replies are late.
    pub(super) fn answered(&mut self, next: u32) -> bool {
        self.silent = 0;
        let is_news = next > self.offset || (self.repeated && next < self.offset);
        if is_news {
            if !self.repeated {
                // Twice as long as this reply took. If the chunk was sent twice, it is not known which copy
                // was answered.
                self.patience = (2 * (self.waited + 1)).clamp(PATIENCE.0, PATIENCE.1);
            }
            (self.offset, self.waited, self.repeated) = (next, 0, false);
        }
        is_news
    }

    /// Whether the follower still replies.
    pub(super) const fn is_active(&self) -> bool {
        self.silent < GIVEN_UP
    }
}

/// What a leader knows about one follower's log (figure 2: nextIndex and matchIndex).
///
/// Invariants:
/// - `matched < next`, and `matched` never decreases.
/// - In mode [`Mode::Replicate`] `window` holds what was sent between `matched` and `next`. In the other
///   modes it is empty.
/// - In mode [`Mode::Snapshot`] `next` is the index after the base of the leader's log, as of the last
///   heartbeat.
#[derive(Clone, Debug)]
pub(super) struct Progress {
    matched: Index,
    next: Index,
    mode: Mode,
    last_heard: Option<LocalTime>,
    /// Whether a reply without news has already caused entries to be sent since the last heartbeat.
    nudged: bool,
    /// Whether the follower was found to have lost entries since the last heartbeat.
    has_lost: bool,
    /// Whether a reply has come since the last heartbeat. Used while a snapshot is being sent.
    heard: bool,
    /// The snapshot that is being sent; outside [`Mode::Snapshot`] the last one.
    transfer: SnapshotTransfer,
    /// The appends in flight, if they are tracked.
    window: Window,
}

impl Progress {
    /// What a new leader assumes: nothing is known, and the logs are likely equal up to its `last` entry.
    pub(super) fn new(last: Index) -> Self {
        Self {
            matched: Index::ZERO,
            next: last.next(),
            mode: Mode::Probe,
            last_heard: None,
            nudged: false,
            has_lost: false,
            heard: false,
            transfer: SnapshotTransfer::new(Index::ZERO),
            window: Window::default(),
        }
    }

    /// The same for a later term. Keeps the window's buffer.
    pub(super) fn start_anew(&mut self, last: Index) {
        self.window.clear();
        let window = std::mem::take(&mut self.window);
        *self = Self { window, ..Self::new(last) };
    }

    /// Up to where the follower's log agrees with the leader's, durably.
    #[inline]
    pub(super) const fn matched(&self) -> Index {
        self.matched
    }

    /// The index of the next entry to send.
    #[inline]
    pub(super) const fn next(&self) -> Index {
        self.next
    }

    /// How the leader sends entries to this follower.
    #[inline]
    pub(super) const fn mode(&self) -> Mode {
        self.mode
    }

    /// When a reply of the leader's term last came from it.
    pub(super) const fn last_heard(&self) -> Option<LocalTime> {
        self.last_heard
    }

    /// Records a reply.
    #[inline]
    pub(super) fn heard(&mut self, now: LocalTime) {
        self.last_heard = Some(now);
        self.heard = true;
    }

    /// Records that entries up to `last` were sent. In mode [`Mode::Replicate`] later ones may follow without
    /// a reply.
    #[inline]
    pub(super) fn sent(
        &mut self,
        last: Index,
        limits: &Limits,
        now: LocalTime,
        bytes: impl FnOnce(Index, Index) -> usize,
    ) {
        if self.mode == Mode::Replicate {
            if limits.tracks() && last >= self.next {
                self.window.sent((self.next, last), bytes(self.next.previous(), last), now);
            }
            self.next = last.next();
            self.check();
        }
    }

    /// The follower's log agrees up to `matched`. Returns whether to send it more.
    ///
    /// News is a reason to send more. A reply without news is one only once per heartbeat, and only if it
    /// answers a probe or the next entries have not been sent yet. Otherwise each copy of a duplicated reply
    /// would cause another batch, each batch more replies, and so on without bound.
    #[inline(always)]
    pub(super) fn accepted(&mut self, matched: Index, now: LocalTime) -> bool {
        if self.mode == Mode::Snapshot && matched.next() < self.next {
            return false; // What comes after it is cut off.
        }
        let is_news = matched > self.matched;
        let answers_probe = matched == self.matched && matched.next() == self.next && !self.nudged;
        if is_news {
            self.matched = matched;
            self.window.free(matched, now);
        } else if answers_probe {
            self.nudged = true;
        } else {
            return false;
        }
        let agreed = matched.next();
        self.next = if self.mode == Mode::Replicate { self.next.max(agreed) } else { agreed };
        self.mode = Mode::Replicate;
        self.check();
        true
    }

    /// The appends in flight.
    #[inline]
    pub(super) const fn window(&self) -> &Window {
        &self.window
    }

    /// The appends in flight.
    pub(super) const fn window_mut(&mut self) -> &mut Window {
        &mut self.window
    }

    /// A heartbeat is sent. Its reply may cause entries to be sent even if it brings no news.
    #[inline]
    pub(super) fn heartbeat(&mut self) {
        (self.nudged, self.has_lost) = (false, false);
    }

    /// Whether a refusal of `prev` is still relevant. It is not if the logs are known to agree there, or if
    /// `next` has moved since.
    #[inline]
    pub(super) fn refusal_is_current(&self, prev: Index) -> bool {
        match self.mode {
            Mode::Probe => prev > self.matched && prev == self.next.previous(),
            Mode::Replicate => prev > self.matched && prev < self.next,
            Mode::Snapshot => false,
        }
    }

    /// Whether the follower refuses the very entry that it acknowledged last. A late refusal may look the
    /// same; believing it only costs a probe. It counts once per heartbeat: a follower that has committed
    /// other entries than the leader acknowledges and refuses in turn, without end.
    pub(super) fn refusal_shows_loss(&self, prev: Index) -> bool {
        let is_last_acknowledged = prev > Index::ZERO && prev == self.matched && prev.next() == self.next;
        self.mode != Mode::Snapshot && !self.has_lost && is_last_acknowledged
    }

    /// The follower has lost entries that it acknowledged: nothing is known of its log.
    pub(super) fn lost(&mut self, last: Index, now: LocalTime) {
        self.start_anew(last);
        self.heard(now);
        self.has_lost = true;
    }

    /// Goes back to probing: the logs agree up to `agreed` at most.
    pub(super) fn probe_after(&mut self, agreed: Index) {
        self.next = agreed.max(self.matched).next();
        self.mode = Mode::Probe;
        self.window.clear();
        self.check();
    }

    /// Starts to send a snapshot, since entries that the follower lacks are cut off, the last of them `base`.
    pub(super) fn begin_snapshot(&mut self, index: Index, base: Index) {
        self.mode = Mode::Snapshot;
        self.window.clear();
        self.transfer.restart(index);
        self.transfer.number = self.transfer.number.saturating_add(1);
        self.heard = true;
        self.set_base(base);
    }

    /// The leader's log begins after `base`: a follower whose log agrees there needs no snapshot any longer.
    fn set_base(&mut self, base: Index) {
        self.next = base.max(self.matched).next();
        self.check();
    }

    /// Counts a heartbeat while a snapshot is being sent. Returns whether to send its chunk again.
    pub(super) fn heartbeat_during_snapshot(&mut self, base: Index) -> bool {
        self.set_base(base);
        let heard = std::mem::take(&mut self.heard);
        self.transfer_mut().heartbeat(heard)
    }

    /// The follower has the snapshot: entries can be sent again.
    pub(super) fn end_snapshot(&mut self) {
        self.probe_after(self.matched);
    }

    /// The snapshot that is being sent, if there is one.
    #[inline]
    pub(super) fn transfer(&self) -> Option<&SnapshotTransfer> {
        (self.mode == Mode::Snapshot).then_some(&self.transfer)
    }

    /// The snapshot that is being sent.
    ///
    /// # Panics
    /// If there is none.
    pub(super) fn transfer_mut(&mut self) -> &mut SnapshotTransfer {
        assert_eq!(self.mode, Mode::Snapshot, "a snapshot is being sent");
        &mut self.transfer
    }

    #[inline]
    fn check(&self) {
        assert!(self.matched < self.next, "what is known to agree need not be sent");
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::replica::Flow;

    fn accepted(progress: &mut Progress, matched: Index) -> bool {
        progress.accepted(matched, LocalTime::ZERO)
    }

    fn sent(progress: &mut Progress, last: Index) {
        progress.sent(last, &Limits::new(&Flow::default()), LocalTime::ZERO, |_, _| 0);
    }

    #[test]
    fn peers_have_places_and_strangers_have_none() {
        let peers = Peers::new([NodeId(7), NodeId(2), NodeId(3), NodeId(2)], NodeId(3));
        assert_eq!(peers.ids(), [NodeId(2), NodeId(7)]);
        assert_eq!(peers.place(NodeId(7)), Some(1));
        for stranger in [0, 1, 3, 8, u32::MAX] {
            assert_eq!(peers.place(NodeId(stranger)), None, "{stranger}");
        }
    }

    #[test]
    fn a_late_acceptance_moves_nothing_back() {
        let mut progress = Progress::new(Index(5));
        assert!(accepted(&mut progress, Index(5)));
        sent(&mut progress, Index(9));
        assert!(!accepted(&mut progress, Index(3)), "overtaken by a later one");
        assert_eq!((progress.matched, progress.next()), (Index(5), Index(10)));
    }

    #[test]
    fn a_refusal_counts_once() {
        let mut progress = Progress::new(Index(9));
        assert!(progress.refusal_is_current(Index(9)));
        progress.probe_after(Index(4));
        assert!(!progress.refusal_is_current(Index(9)), "answered already");
        accepted(&mut progress, Index(4));
        sent(&mut progress, Index(12));
        assert!(progress.refusal_is_current(Index(8)), "a pipelined append got lost");
        assert!(!progress.refusal_is_current(Index(4)), "known to agree");
        assert!(!progress.refusal_is_current(Index(13)), "never asked");
        progress.probe_after(Index(2));
        assert_eq!(progress.next(), Index(5), "never behind what is known to agree");
    }

    #[test]
    fn no_refusal_overflows_an_index() {
        let progress = Progress::new(Index(9));
        assert!(!progress.refusal_is_current(Index(u64::MAX)));
        assert!(!progress.refusal_shows_loss(Index(u64::MAX)));
    }

    #[test]
    fn a_follower_is_found_to_have_lost_entries_once_per_heartbeat() {
        let mut progress = Progress::new(Index(9));
        accepted(&mut progress, Index(9));
        assert!(progress.refusal_shows_loss(Index(9)));
        progress.lost(Index(9), LocalTime::ZERO);
        accepted(&mut progress, Index(9));
        assert!(!progress.refusal_shows_loss(Index(9)));
        progress.heartbeat();
        assert!(progress.refusal_shows_loss(Index(9)));
    }

    #[test]
    fn probing_sends_the_same_until_it_is_answered() {
        let mut progress = Progress::new(Index(9));
        sent(&mut progress, Index(10));
        assert_eq!(progress.next(), Index(10));
        accepted(&mut progress, Index(10));
        assert_eq!((progress.mode(), progress.next()), (Mode::Replicate, Index(11)));
    }

    #[test]
    fn a_reply_without_news_causes_one_append_per_heartbeat() {
        let mut progress = Progress::new(Index(9));
        progress.probe_after(Index(0));
        assert!(
            accepted(&mut progress, Index(0)),
            "the probe is answered: the logs agree before the first entry"
        );
        sent(&mut progress, Index(3));
        assert!(!accepted(&mut progress, Index(0)), "a copy of that answer");
        progress.probe_after(Index(0));
        assert!(!accepted(&mut progress, Index(0)), "and another");
        progress.heartbeat();
        assert!(accepted(&mut progress, Index(0)));
        assert!(accepted(&mut progress, Index(3)), "news always is");
    }

    #[test]
    fn a_chunk_without_a_reply_is_sent_again_at_growing_intervals() {
        let mut transfer = SnapshotTransfer::new(Index(9));
        let sent: Vec<u32> = (1..=70).filter(|_| transfer.heartbeat(true)).collect();
        assert_eq!(sent, [2, 6, 14, 30, 62]);
        assert!(transfer.answered(100));
        assert!(transfer.is_active());
    }

    #[test]
    fn a_slow_reply_makes_the_next_interval_longer() {
        let mut transfer = SnapshotTransfer::new(Index(9));
        transfer.heartbeat(true);
        assert!(transfer.answered(100), "within the second heartbeat");
        assert_eq!((1..=9).find(|_| transfer.heartbeat(true)), Some(4));
        assert!(transfer.answered(200));
        assert_eq!(
            (1..=9).find(|_| transfer.heartbeat(true)),
            Some(8),
            "which copy was answered is not known"
        );
    }

    #[test]
    fn a_silent_follower_gets_no_chunks_until_it_replies() {
        let mut transfer = SnapshotTransfer::new(Index(9));
        assert!((0..GIVEN_UP).all(|_| transfer.is_active() && !transfer.heartbeat(false)));
        assert!(!transfer.is_active());
        assert!(transfer.heartbeat(true), "at once");
        assert!(transfer.is_active());
    }

    #[test]
    fn only_a_reply_to_a_repeated_chunk_moves_a_transfer_back() {
        let mut transfer = SnapshotTransfer::new(Index(9));
        assert!(transfer.answered(100) && transfer.answered(200));
        assert!(!transfer.answered(100), "late");
        assert!(!transfer.answered(200), "a copy");
        while !transfer.heartbeat(true) {}
        assert!(transfer.answered(0), "it was asked again, and has nothing");
        assert_eq!(transfer.offset, 0);
    }
}
