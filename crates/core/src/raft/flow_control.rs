//! Flow control: how much a leader sends, and how much it accepts (thesis 10.2.2).
//!
//! **Windows.** `window.rs` bounds what is in flight to a follower. Each reply lets the leader send two
//! appends until the window is full, so that what is in flight doubles with each round trip. After a loss
//! each reply brings one.
//!
//! **Gaps.** A follower that keeps early entries (`early_entries.rs`) refuses them nonetheless. Each refusal
//! tells the leader how far the follower's log goes, and which append has arrived. An append that should have
//! arrived by now, and was sent before one that has, is lost: the leader sends it again, and nothing else.
//! Like selective acknowledgements in TCP (RFC 2018), this fills several gaps at once. Where nothing is known
//! to have arrived after the gap, the leader goes back to the end of the follower's log.
//!
//! **Back pressure.** Commands that can't be committed would grow the log without bound. Beyond a number of
//! uncommitted bytes the leader refuses commands as busy.

use super::leader::Batch;
use super::message::APPEND_ENTRIES;
use super::node::Raft;
use super::progress::Mode;
use super::window::{Gap, Patience};
use crate::ids::{Index, Term};
use crate::replica::{Effect, Effects, Entry, EntryKind};

impl Raft {
    /// Whether this command would exceed the limit of uncommitted bytes. One command always fits, and entries
    /// of earlier leaders don't count: they are committed with the first entry of this term.
    #[inline]
    pub(super) fn exceeds_uncommitted_limit(&self, command: &[u8]) -> bool {
        let Some(most) = self.options.flow.max_uncommitted_bytes else { return false };
        let taken = self.log.bytes_between(self.commit.max(self.term_start), self.log.last());
        let entry = Entry { term: self.term, kind: EntryKind::Command, data: command };
        taken > 0 && taken + entry.wire_len() > most.get() as usize
    }

    /// Sends a follower that has replied its next entries.
    #[inline(always)]
    pub(super) fn send_more(&mut self, place: usize, out: &mut Effects) {
        let progress = &self.progress[place];
        if progress.next() <= self.log.last() || progress.window().has_gaps() {
            self.send_next_appends(place, out);
        }
    }

    #[inline(never)]
    fn send_next_appends(&mut self, place: usize, out: &mut Effects) {
        if self.progress[place].window().has_gaps() {
            self.fill_gaps(place, out);
        }
        for _ in 0..if self.limits.bounds() { 2 } else { 1 } {
            let progress = &self.progress[place];
            let is_open = progress.mode() == Mode::Replicate && !progress.window().is_full(&self.limits);
            if progress.next() > self.log.last() || !is_open {
                return;
            }
            self.send_next(place, out);
        }
    }

    /// Handles a refusal of the append after `prev` by a follower whose log ends at `hint`, where followers
    /// keep early entries. Returns false if the leader has to go back instead.
    #[inline]
    pub(super) fn handles_gap(
        &mut self,
        place: usize,
        prev: Index,
        hint: (Index, Term),
        out: &mut Effects,
    ) -> bool {
        self.options.flow.max_early_bytes.is_some() && self.examine_gap(place, prev, hint, out)
    }

    #[inline(never)]
    fn examine_gap(
        &mut self,
        place: usize,
        prev: Index,
        (hint, hint_term): (Index, Term),
        out: &mut Effects,
    ) -> bool {
        let (patience, now) = (Patience::new(&self.options), self.now);
        let progress = &mut self.progress[place];
        // The logs have to agree at the hint, and what follows it must still be in the log.
        if progress.mode() != Mode::Replicate
            || hint < self.log.base()
            || self.log.term_at(hint) != Some(hint_term)
        {
            return false;
        }
        let lacks = hint.max(progress.matched()).next();
        progress.window_mut().mark_early(prev);
        match progress.window().gap_at(lacks, patience, now) {
            Gap::MayClose => true,
            Gap::Certain => {
                self.fill_gaps(place, out);
                true
            }
            Gap::Unknown => false,
        }
    }

    /// Sends lost appends again: those that should have arrived, and were sent before one that has.
    #[inline(never)]
    fn fill_gaps(&mut self, place: usize, out: &mut Effects) {
        let (patience, now, base) = (Patience::new(&self.options), self.now, self.log.base());
        let mut after = self.progress[place].matched().max(base);
        while let Some((next, last)) = self.progress[place].window_mut().take_lost(after, patience, now) {
            after = last;
            let payload = Batch { next, last }.encode(&self.log, self.term, self.commit, out);
            let (to, after) = (self.peers.ids()[place], self.term_after());
            out.push(Effect::Send { to, kind: APPEND_ENTRIES, payload, after });
        }
    }
}
