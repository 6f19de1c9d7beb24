//! The crate's types, and their conversion from and to Squall's.
//!
//! Indexes are the same on both sides: the crate's entry 0 names the initial members, which Squall's disk has
//! apart.

use openraft::type_config::alias;
use openraft::{EmptyNode, EntryPayload};
use serde::{Deserialize, Serialize};
use squall_core::ids::{Index, NodeId, NodeSet, RequestId, Term};
use squall_core::replica::{self, Entries, EntryKind, Members};
use std::collections::BTreeSet;
use std::fmt;
use std::rc::Rc;

openraft::declare_raft_types!(
    /// With standard leader ids. The crate's default allows several leaders in a term, which Raft's rules
    /// forbid.
    pub(crate) Types:
        D = Command,
        R = (),
        NodeId = u32,
        Node = EmptyNode,
        LeaderId = openraft::impls::leader_id_std::LeaderId<u64, u32>,
        AsyncRuntime = crate::runtime::Runtime,
);

pub(crate) type Raft = openraft::Raft<Types, crate::server::Server>;
pub(crate) type Entry = alias::EntryOf<Types>;
pub(crate) type LogId = alias::LogIdOf<Types>;
pub(crate) type Vote = alias::VoteOf<Types>;
pub(crate) type Membership = openraft::Membership<u32, EmptyNode>;
pub(crate) type StoredMembership = alias::StoredMembershipOf<Types>;
pub(crate) type SnapshotMeta = alias::SnapshotMetaOf<Types>;
pub(crate) type Snapshot = alias::SnapshotOf<Types, Rc<[u8]>>;

/// A client's command.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Command {
    pub(crate) data: Vec<u8>,
    /// Its request, on the server that the client has asked.
    #[serde(skip)]
    pub(crate) request: Option<RequestId>,
}

impl fmt::Display for Command {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} bytes", self.data.len())
    }
}

pub(crate) fn log_id(index: Index, term: Term) -> LogId {
    LogId::new_term_index(term.0, index.0)
}

pub(crate) fn index_and_term(id: Option<LogId>) -> (Index, Term) {
    id.map(|id| (Index(id.index), Term(id.leader_id.term))).unwrap_or_default()
}

pub(crate) fn ids(nodes: NodeSet) -> BTreeSet<u32> {
    nodes.iter().map(|node| node.0).collect()
}

pub(crate) fn to_membership(members: &Members) -> Membership {
    let configs = [members.outgoing, members.voters].into_iter().filter(|voters| !voters.is_empty());
    Membership::new_with_defaults(configs.map(ids).collect(), ids(members.learners))
}

pub(crate) fn to_members(membership: &Membership) -> Members {
    let configs = membership.get_joint_config().iter().rev();
    let mut configs = configs.map(|voters| voters.iter().copied().map(NodeId).collect());
    Members {
        voters: configs.next().unwrap_or_default(),
        outgoing: configs.next().unwrap_or_default(),
        learners: membership.learner_ids().map(NodeId).collect(),
    }
}

/// Appends an entry in wire form.
pub(crate) fn encode_entry(entry: &Entry, buffer: &mut Vec<u8>) {
    let mut members = Vec::new();
    let (kind, data) = match &entry.payload {
        EntryPayload::Blank => (EntryKind::NoOp, &[][..]),
        EntryPayload::Normal(command) => (EntryKind::Command, &command.data[..]),
        EntryPayload::Membership(membership) => {
            to_members(membership).encode(&mut members);
            (EntryKind::Membership, &members[..])
        }
    };
    replica::Entry { term: Term(entry.log_id.leader_id.term), kind, data }.encode(buffer);
}

/// Decodes the entries from index `first` on; `None` if the bytes are no entries.
pub(crate) fn decode_entries(first: u64, bytes: &[u8]) -> Option<Vec<Entry>> {
    Entries::new(bytes).all_valid()?;
    let decode = |(entry, index): (replica::Entry<'_>, u64)| {
        let payload = match entry.kind {
            EntryKind::NoOp => EntryPayload::Blank,
            EntryKind::Command => EntryPayload::Normal(Command { data: entry.data.to_vec(), request: None }),
            EntryKind::Membership => EntryPayload::Membership(to_membership(&Members::decode(entry.data)?)),
        };
        Some(Entry { log_id: log_id(Index(index), entry.term), payload })
    };
    Entries::new(bytes).zip(first..).map(decode).collect()
}
