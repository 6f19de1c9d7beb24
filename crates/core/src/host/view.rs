//! A snapshot of a node's state, for people and tests.

use super::{Host, Log};
use crate::ids::{Index, NodeId, Term};
use crate::replica::{Entries, EntryKind, Members, Membership, Recovered, Role};
use crate::rpc::Calls;

/// The state of a node at one moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeView {
    /// The node.
    pub id: NodeId,
    /// Whether its process runs.
    pub state: Power,
    /// Whether its disk is blank: without even the initial membership.
    pub blank: bool,
    /// Its role; `None` if it is down.
    pub role: Option<Role>,
    /// Its term. If it is down, the one on its disk.
    pub term: Term,
    /// The vote on its disk, durable or not.
    pub vote: Option<NodeId>,
    /// The leader of its term, if it knows one.
    pub leader: Option<NodeId>,
    /// Index and term of its last entry, durable or not.
    pub last: (Index, Term),
    /// Its commit index.
    pub commit: Index,
    /// The index of the last applied entry.
    pub applied: Index,
    /// The membership in force for it. If it is down, the last one on its disk. Empty if the disk is blank.
    pub membership: Membership,
    /// Lengths of its queues.
    pub queues: Queues,
}

/// The state of a process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Power {
    /// Running.
    Up,
    /// Paused.
    Paused,
    /// Crashed, stopped or not started.
    Down,
}

/// Lengths of a node's queues.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Queues {
    /// Messages that have arrived and wait, in the inbox or for a paused process.
    pub arrived: usize,
    /// Messages held back until a write is durable.
    pub held: usize,
    /// Writes that are not durable.
    pub writes: usize,
    /// Requests to other nodes without an answer.
    pub calls: usize,
}

impl Host {
    /// The last entry that it has applied; `None` if it is down.
    pub(crate) fn applied(&self) -> Option<Index> {
        self.process.as_ref().map(|process| process.applied())
    }

    /// Number of entries in its log that are not compacted; 0 if it is down.
    pub(crate) fn log_length(&self) -> u64 {
        self.process.as_ref().map_or(0, |process| process.log.length())
    }

    /// The current state of this node.
    pub fn view(&self) -> NodeView {
        let recovered = self.disk.recover().unwrap_or_default();
        let on_disk = Log::new(recovered.base, &recovered.entries);
        let status = self.status();
        let process = self.process.as_ref();
        let log = process.map_or(&on_disk, |process| &process.log);
        let (last_term, last) = log.last_entry();
        NodeView {
            id: self.id,
            state: match (process, self.is_paused()) {
                (None, _) => Power::Down,
                (_, true) => Power::Paused,
                _ => Power::Up,
            },
            blank: recovered.genesis.is_none(),
            role: status.map(|status| status.role),
            term: status.map_or(recovered.hard_state.term, |status| status.term),
            vote: recovered.hard_state.vote,
            leader: status.and_then(|status| status.leader),
            last: (last, last_term),
            commit: status.map_or(Index::ZERO, |status| status.commit),
            applied: process.map_or(Index::ZERO, |process| process.applied()),
            membership: process.map_or_else(|| last_membership(&recovered), |process| process.membership),
            queues: Queues {
                arrived: self.backlog.len() + self.cpu.as_ref().map_or(0, |cpu| cpu.waiting()),
                held: process.map_or(0, |process| process.held.len()),
                writes: self.disk.waiting(),
                calls: process.map_or(0, |process| process.calls.iter().map(Calls::len).sum()),
            },
        }
    }
}

/// The last membership on a disk.
fn last_membership(recovered: &Recovered) -> Membership {
    let of_snapshot = recovered.snapshot.as_ref().and_then(|snapshot| snapshot.membership);
    let mut latest = of_snapshot.unwrap_or(Membership::initial(recovered.genesis.unwrap_or_default()));
    let mut index = recovered.base.index;
    for entry in Entries::new(&recovered.entries) {
        index = index.next();
        if entry.kind == EntryKind::Membership
            && index > latest.index
            && let Some(members) = Members::decode(entry.data)
        {
            latest = Membership { index, members };
        }
    }
    latest
}
