//! When snapshots are taken, when the log is cut, and when a snapshot counts as lost. The crate leaves this
//! to its user.
//!
//! As in Squall's own Raft, a snapshot is taken at the very entry that reaches `snapshot_every` bytes. The
//! log is cut once the snapshot is durable, and entries of half as many bytes before it stay.

use super::store::{Store, wire};
use raft::eraftpb::Entry;
use raft::{ProgressState, RawNode, SnapshotStatus};
use squall_core::ids::{NodeId, WriteId};
use squall_core::replica::Options;
use squall_core::time::{Duration, LocalTime};
use std::collections::BTreeMap;

/// The snapshots of a server.
#[derive(Debug)]
pub(super) struct Snapshots {
    every: Option<usize>,
    /// The bytes of entries applied since the last snapshot.
    bytes: usize,
    /// The entry as of which the state machine was asked for its contents.
    asked: Option<u64>,
    /// The write and the last entry of this server's latest snapshot, until it is durable.
    unflushed: Option<(WriteId, u64)>,
    /// The servers that are getting a snapshot: since when, and how long the answer may take.
    sent: BTreeMap<NodeId, (LocalTime, Duration)>,
    /// How long the first answer may take.
    patience: Duration,
}

impl Snapshots {
    pub(super) fn new(options: &Options) -> Self {
        Self {
            every: options.snapshot_every.map(|bytes| bytes.get() as usize),
            bytes: 0,
            asked: None,
            unflushed: None,
            sent: BTreeMap::new(),
            patience: options.election_timeout.1,
        }
    }

    /// The position of the entry at which a snapshot is due, among those to be applied. Counts the entries up
    /// to it, or all, as applied.
    pub(super) fn due(&mut self, entries: &[Entry]) -> Option<usize> {
        let every = self.every?;
        for (place, entry) in entries.iter().enumerate() {
            self.bytes += wire(entry).wire_len();
            if self.bytes >= every && self.asked.is_none() && self.unflushed.is_none() {
                return Some(place);
            }
        }
        None
    }

    /// The state machine is asked for its contents as of this entry.
    pub(super) fn record_request(&mut self, at: u64) {
        (self.asked, self.bytes) = (Some(at), 0);
    }

    /// Whether it was asked for its contents as of this entry.
    pub(super) fn was_asked(&mut self, index: u64) -> bool {
        self.asked.take_if(|asked| *asked == index).is_some()
    }

    /// The snapshot is being written.
    pub(super) fn record_write(&mut self, write: WriteId, index: u64) {
        self.unflushed = Some((write, index));
    }

    /// Forgets this server's own snapshots, since the leader's is newer.
    pub(super) fn reset(&mut self) {
        (self.bytes, self.asked, self.unflushed) = (0, None, None);
    }

    /// The entry up to which the log may be cut now that this write is durable, if it may.
    pub(super) fn durable(&mut self, write: WriteId, store: &Store) -> Option<u64> {
        let (_, index) = self.unflushed.take_if(|(last, _)| *last <= write)?;
        store.last_to_cut(index, self.every? / 2)
    }

    /// Records that a snapshot is sent.
    pub(super) fn record_sending(&mut self, to: NodeId, now: LocalTime) {
        let patience = self.sent.get(&to).map_or(self.patience, |(_, patience)| *patience);
        self.sent.insert(to, (now, patience));
    }

    /// Reports snapshots without an answer to the crate as failed. Each time the server gets twice as long to
    /// answer.
    pub(super) fn report_failures(&mut self, node: &mut RawNode<Store>, now: LocalTime) {
        if self.sent.is_empty() {
            return;
        }
        self.sent.retain(|to, (since, patience)| {
            let id = u64::from(to.0);
            let is_open =
                node.raft.prs().get(id).is_some_and(|progress| progress.state == ProgressState::Snapshot);
            if is_open && now.since(*since) >= *patience {
                node.report_snapshot(id, SnapshotStatus::Failure);
                *patience = patience.saturating_add(*patience);
                return true;
            }
            is_open || now.since(*since) < *patience
        });
    }
}
