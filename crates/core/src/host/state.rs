//! The state machine with its last applied entry, and its snapshots.

use super::Setup;
use super::process::Process;
use super::state_machine::StateMachine;
use crate::disk::Disk;
use crate::ids::{Index, Term};
use crate::net::Wire;
use crate::replica::{Base, Effects, Input, Snapshot};
use crate::rpc::store::Reply;
use crate::trace::{Body, Observer};

/// The length of the chained hash at the beginning of a snapshot's data.
const HASH: usize = 8;

#[derive(Clone, Debug)]
pub(super) struct State {
    /// The last applied entry, with the chained hash of all of them.
    pub(super) last: Base,
    pub(super) machine: StateMachine,
}

impl State {
    /// The state in the latest snapshot, or the state before the first entry.
    pub(super) fn start(snapshot: Option<&Snapshot>, setup: &Setup<'_>) -> Self {
        let machine = StateMachine::new(setup.most_sessions, setup.options.bug);
        let mut state = Self { last: Base::default(), machine };
        if let Some(snapshot) = snapshot {
            state.read_from((snapshot.index, snapshot.term), &snapshot.data);
        }
        state
    }

    /// Replaces the state by a snapshot's data, which may be any bytes.
    fn read_from(&mut self, (index, term): (Index, Term), data: &[u8]) {
        self.machine.read_from(data.get(HASH..).unwrap_or_default());
        self.last = Base { index, term, hash: hash_in(data) };
    }

    fn encode(&self) -> Vec<u8> {
        let mut data = self.last.hash.to_le_bytes().to_vec();
        self.machine.write_to(&mut data);
        data
    }
}

/// The chained hash at the beginning of a snapshot's data.
pub(super) fn hash_in(data: &[u8]) -> u64 {
    data.first_chunk().map_or(0, |hash| u64::from_le_bytes(*hash))
}

impl Process {
    /// Takes a snapshot of the state machine. The replica gets it after this step.
    #[cold]
    pub(super) fn take_snapshot<O: Observer>(&mut self, at: Index, wire: &mut Wire<'_, O>) {
        assert!(at == self.state.last.index, "a replica asks for a snapshot of the last applied entry");
        let Base { index, term, hash } = self.state.last;
        let body = Body::SnapshotTaken { index, term, hash, store: self.state.machine.hash() };
        wire.trace.effect(self.id.into(), body);
        self.snapshot = Some((index, self.state.encode()));
    }

    /// Hands the snapshot that was taken to the replica, which may ask for another one at once.
    #[cold]
    pub(super) fn hand_over_snapshots<O: Observer>(
        &mut self,
        effects: &mut Effects,
        disk: &mut Disk,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        while let Some((index, data)) = self.snapshot.take() {
            let taken = Input::SnapshotTaken { index, data: &data };
            self.step(Some(taken), effects, disk, setup, wire);
        }
    }

    /// Replaces the state machine by a snapshot. Clients that wait for an entry in it can't know whether it
    /// took effect.
    #[cold]
    pub(super) fn restore<O: Observer>(
        &mut self,
        last: (Index, Term),
        data: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        // A snapshot that arrived just before a stall must not overtake earlier entries.
        self.do_deferred(setup, wire);
        self.state.read_from(last, data);
        self.status.commit = last.0;
        if self.hides_log {
            self.log.reset(self.state.last);
        }
        self.record_restored(false, wire);
        self.defer_loading(wire);
        while let Some(pending) = self.requests.take_decided_by(last.0) {
            self.answer(pending.asker, &Reply::Unknown, setup, wire);
        }
    }

    /// Records the snapshot and the membership that the process started with, unless these are the initial
    /// ones.
    pub(super) fn record_start<O: Observer>(&self, wire: &mut Wire<'_, O>) {
        if self.state.last.index > Index::ZERO {
            self.record_restored(true, wire);
        }
        if self.membership.index > Index::ZERO {
            self.record_members(wire);
        }
    }

    fn record_restored<O: Observer>(&self, at_start: bool, wire: &mut Wire<'_, O>) {
        let Base { index, term, hash } = self.state.last;
        let body = Body::Restored { index, term, hash, store: self.state.machine.hash(), at_start };
        wire.trace.effect(self.id.into(), body);
    }
}
