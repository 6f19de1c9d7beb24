//! Quirks that simulate large snapshots without taking their memory. None of this is part of Raft.
//!
//! - **Size** (`snapshot_bytes`). A transfer has as many chunks as a snapshot of that size. The extra ones
//!   come first, and carry one byte of padding each. Links take each chunk for a full one.
//! - **Time in transit** (`snapshot_transfer`). The leader holds the chunks back for that long.
//! - **Limits** (`snapshot_timeout`, `max_snapshots_sent`). The leader gives a slow transfer up, and begins
//!   only a number of them.

use crate::raft::message::{InstallSnapshot, InstallSnapshotReply};
use crate::raft::node::Raft;
use crate::raft::progress::SnapshotTransfer;
use crate::replica::{Effect, Effects, Snapshot};
use std::borrow::Cow;

/// The content of a chunk that only stands for bytes. Another byte ends the padding.
const PADDING: u8 = 1;

impl Raft {
    /// The number of bytes that are sent before a snapshot's data: one for each extra chunk, and one that
    /// ends them.
    pub(super) fn padding(&self, snapshot: &Snapshot) -> usize {
        let chunks = |bytes: u64| bytes.div_ceil(self.options.snapshot_chunk.get().into());
        let extra = |bytes| chunks(bytes).saturating_sub(chunks(snapshot.data.len() as u64));
        self.options.quirks.snapshot_bytes.map_or(0, |bytes| extra(bytes) as usize + 1)
    }

    /// The chunk at `offset` of a snapshot with its padding.
    pub(super) fn padded_chunk<'a>(&self, snapshot: &'a Snapshot, offset: u32) -> Cow<'a, [u8]> {
        let (padding, offset) = (self.padding(snapshot), offset as usize);
        let data = self.chunk(snapshot, offset.saturating_sub(padding));
        let room = self.options.snapshot_chunk.get() as usize - 1;
        match padding.saturating_sub(offset) {
            0 => data.into(),
            1 => [&[!PADDING], &data[..data.len().min(room)]].concat().into(),
            _ => Cow::Borrowed(&[PADDING]),
        }
    }

    /// Whether `snapshot_transfer` still holds back the chunks of a transfer after this many heartbeats.
    pub(super) fn is_in_transit(&self, age: u64) -> bool {
        self.options
            .quirks
            .snapshot_transfer
            .is_some_and(|time| self.options.heartbeat.saturating_mul(age) < time)
    }

    /// Whether a transfer is beyond `max_snapshots_sent`, so that nothing is sent.
    pub(super) fn is_one_too_many(&self, transfer: &SnapshotTransfer) -> bool {
        self.options.quirks.max_snapshots_sent.is_some_and(|most| transfer.number > most)
    }

    /// Whether a follower gets no chunk now. Its transfer has lasted for `age` heartbeats.
    pub(super) fn holds_chunk_back(&self, place: usize, age: u64) -> bool {
        self.progress[place].transfer().is_some_and(|it| self.is_one_too_many(it)) || self.is_in_transit(age)
    }

    /// Applies the limits to a follower's transfer, at a heartbeat. One that has timed out begins anew.
    /// Returns whether a limit applied.
    pub(super) fn gives_transfer_up(&mut self, place: usize, out: &mut Effects) -> bool {
        let Some(transfer) = self.progress[place].transfer() else { return false };
        let lasted = self.options.heartbeat.saturating_mul(transfer.elapsed);
        if self.is_one_too_many(transfer) {
            self.progress[place].heartbeat_during_snapshot(self.log.base());
            self.progress[place].transfer_mut().restart(self.snapshots.last());
        } else if self.options.quirks.snapshot_timeout.is_some_and(|timeout| lasted >= timeout) {
            self.progress[place].begin_snapshot(self.snapshots.last(), self.log.base());
            quirk!(self.options.quirks.reports_snapshots => self.report_snapshot(place, out));
            self.send_chunk(place, out);
        } else {
            return false;
        }
        true
    }

    /// Whether a reply is ahead of what was sent, and so belongs to a transfer that has timed out.
    pub(super) fn answers_transfer_given_up(&self, place: usize, reply: &InstallSnapshotReply) -> bool {
        let is_ahead =
            |it: &SnapshotTransfer| reply.next > it.offset.saturating_add(self.options.snapshot_chunk.get());
        self.options.quirks.snapshot_timeout.is_some()
            && !reply.done
            && self.progress[place].transfer().is_some_and(is_ahead)
    }

    /// Lets a follower drop the chunks that it has when the leader begins anew.
    pub(super) fn begin_anew_at_first_chunk(&mut self, request: &InstallSnapshot<'_>) {
        if request.offset == 0
            && let Some(incoming) = self.incoming(request)
        {
            incoming.data.clear();
        }
    }

    /// Tells the host that a transfer begins.
    pub(super) fn report_snapshot(&self, place: usize, out: &mut Effects) {
        if self.progress[place].transfer().is_some_and(|it| !self.is_one_too_many(it)) {
            out.push(Effect::SnapshotSent { to: self.peers.ids()[place] });
        }
    }
}

/// The data of a snapshot that has arrived with padding.
pub(super) fn without_padding(mut data: Vec<u8>) -> Vec<u8> {
    data.drain(..data.iter().position(|byte| *byte != PADDING).map_or(0, |end| end + 1));
    data
}
