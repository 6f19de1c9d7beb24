//! Reads without a log entry.
//!
//! The replica decides when a read may be served (`Input::Read`, `Effect::Serve`), and the host serves it
//! from the state machine once the index that the replica named is applied. That index is at least the first
//! one of the leader's own term, so reads right after an election wait like any other.

use super::Setup;
use super::process::Process;
use super::requests::Asker;
use crate::collections::IdMap;
use crate::ids::{Address, Index, RequestId};
use crate::net::Wire;
use crate::replica::{ReadRight, Topic};
use crate::rpc::store::Reply;
use crate::trace::{Act, Body, Observer};
use std::collections::BTreeMap;

/// Reads without an answer yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Reads {
    /// The clients whose reads are answered without asking the replica.
    pub(super) local_readers: Vec<Address>,
    /// Reads that the replica has not decided on.
    undecided: IdMap<RequestId, Read>,
    /// Reads that wait for an entry to be applied, by its index.
    waiting: BTreeMap<(Index, RequestId), (Read, ReadRight)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Read {
    asker: Asker,
    key: u32,
}

impl Reads {
    /// Removes a read that the replica has refused, and returns who asked.
    pub(super) fn take_refused(&mut self, request: RequestId) -> Option<Asker> {
        self.undecided.remove(&request).map(|read| read.asker)
    }

    /// Whether some read waits for no later entry than this.
    pub(super) fn has_ready(&self, applied: Index) -> bool {
        self.waiting.first_key_value().is_some_and(|((at, _), _)| *at <= applied)
    }

    /// Whether some read waits for an entry.
    #[inline]
    pub(super) fn has_waiting(&self) -> bool {
        !self.waiting.is_empty()
    }
}

impl Process {
    /// Takes a client's read of a key, and returns its id.
    #[cold]
    pub(super) fn take_read(&mut self, asker: Asker, key: u32) -> RequestId {
        let request = self.requests.number(None);
        self.reads.undecided.insert(request, Read { asker, key });
        request
    }

    /// The replica has decided: the read is served once the entry at `at` is applied.
    #[inline(never)]
    pub(super) fn allow_read<O: Observer>(
        &mut self,
        request: RequestId,
        at: Index,
        right: ReadRight,
        wire: &mut Wire<'_, O>,
    ) {
        if let Some(read) = self.reads.undecided.remove(&request) {
            self.reads.waiting.insert((at, request), (read, right));
            if self.is_stalled {
                wire.trace.act(Act::Deferred, self.id);
            }
            if right == ReadRight::Lease {
                wire.trace.note(self.id, Topic::ReadsByLease, &[]);
            }
        }
    }

    /// Answers a read from the state machine as it is, unless that hangs.
    #[cold]
    pub(super) fn read_locally<O: Observer>(
        &mut self,
        asker: Asker,
        key: u32,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let request = self.requests.number(None);
        self.reads.waiting.insert((self.applied(), request), (Read { asker, key }, ReadRight::Local));
        if self.is_stalled {
            wire.trace.act(Act::Deferred, self.id);
        } else {
            self.serve_reads(setup, wire);
        }
    }

    /// Serves the reads whose entry is applied.
    #[cold]
    pub(super) fn serve_reads<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let applied = self.applied();
        while let Some(first) = self.reads.waiting.first_entry()
            && first.key().0 <= applied
        {
            let ((at, request), (Read { asker, key }, right)) = first.remove_entry();
            wire.trace.effect(self.id.into(), Body::Served { request, at, applied, right });
            let outcome = self.state.machine.read(key);
            self.answer(asker, &Reply::Applied(outcome), setup, wire);
        }
    }
}
