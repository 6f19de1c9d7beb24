//! The members that count for each node, as named by the entries of its log.
//!
//! The latest entry of a node's log that names members decides, committed or not (Raft thesis, section 4.1).
//! So this follows from the node's log, and from what was reported about each such entry when it first joined
//! a log.
//!
//! In some implementations members count only once their entry is applied. These are recognised: the first
//! node to report such members already knows their entry to be committed. Then the members that a node has
//! reported count for it.

use super::cluster::{Node, Stored};
use crate::collections::SortedMap;
use crate::ids::{Index, NodeId, NodeSet, Term};
use crate::replica::Members;
use crate::trace::MembersPart;

/// The members that each entry names. None is dropped: there is one for each membership change of a run.
#[derive(Clone, Debug)]
pub(super) struct NamedMembers {
    initial: Members,
    /// Whether all nodes are voters at first.
    all_vote: bool,
    named: SortedMap<(Index, Term), Named>,
    /// The parts of a report that come before its voters.
    reported: Members,
    /// The entry of the members that each node has reported last since it started.
    latest: Vec<Index>,
}

#[derive(Clone, Copy, Debug)]
struct Named {
    members: Members,
    /// Whether the entry is committed. It then counts also for logs that have cut it off.
    committed: bool,
    /// Whether the members count only once the entry is applied.
    once_applied: bool,
}

impl NamedMembers {
    pub(super) fn new(nodes: u32, initial: Members) -> Self {
        let all_vote = initial == Members::of_voters((1..=nodes).map(NodeId));
        Self {
            initial,
            all_vote,
            named: SortedMap::new(),
            reported: Members::default(),
            latest: vec![Index::ZERO; nodes as usize],
        }
    }

    /// Whether all nodes are voters, and no membership change has come.
    #[inline]
    pub(super) fn all_nodes_vote(&self) -> bool {
        self.all_vote && self.named.is_empty()
    }

    /// A node reports its members, part by part.
    pub(super) fn report(&mut self, node: &Node, part: MembersPart, index: Index, nodes: NodeSet) {
        let Some(members) = gather(&mut self.reported, part, nodes) else { return };
        self.latest[node.id.slot()] = index;
        if let Some(term) = node.memory.log.term_at(index).filter(|_| index > Index::ZERO) {
            let committed = index <= node.commit;
            let named = Named { members, committed, once_applied: committed };
            self.named.get_or_insert((index, term), named);
        }
    }

    /// An entry is committed for the first time.
    #[inline]
    pub(super) fn committed(&mut self, index: Index, term: Term) {
        if !self.named.is_empty()
            && let Some(named) = self.named.get_mut(&(index, term))
        {
            named.committed = true;
        }
    }

    /// A node starts.
    pub(super) fn booted(&mut self, node: NodeId) {
        self.latest[node.slot()] = Index::ZERO;
    }

    /// Whether some node went by the members of this entry before it knew it to be committed.
    pub(super) fn counts_at_once(&self, entry: (Index, Term)) -> bool {
        self.named.get(&entry).is_some_and(|named| !named.once_applied)
    }

    /// The entry of the members that a node has reported last.
    pub(super) fn latest(&self, node: NodeId) -> Index {
        self.latest[node.slot()]
    }

    /// The members in force for a running node.
    pub(super) fn in_force(&self, node: &Node) -> Members {
        let latest = self.latest[node.id.slot()];
        let mut named = self.named_in(&node.memory);
        named
            .find(|(index, named)| !named.once_applied || *index <= latest)
            .map_or(self.initial, |it| it.1.members)
    }

    /// Whether `voters` could elect `candidate` if it starts from `stored`. If it is open whether the last
    /// members count yet, a quorum of both these and the previous ones is needed.
    pub(super) fn could_elect(&self, stored: &Stored, candidate: NodeId, voters: NodeSet) -> bool {
        let elects = |members: Members| members.votes(candidate) && members.is_quorum(voters);
        let mut named = self.named_in(stored).map(|(_, named)| named);
        let Some(last) = named.next() else { return elects(self.initial) };
        let before = named.next().map_or(self.initial, |named| named.members);
        elects(last.members) && (!last.once_applied || elects(before))
    }

    /// The memberships that this log names, latest first.
    fn named_in(&self, stored: &Stored) -> impl Iterator<Item = (Index, &Named)> {
        self.named.iter().rev().filter_map(|&((index, term), ref named)| {
            let is_cut_off = index <= stored.log.base().max(stored.snapshot);
            let has = stored.log.term_at(index) == Some(term) || (is_cut_off && named.committed);
            has.then_some((index, named))
        })
    }
}

/// Adds a part to those recorded before it. Returns the members with the last part.
pub(super) fn gather(parts: &mut Members, part: MembersPart, nodes: NodeSet) -> Option<Members> {
    match part {
        MembersPart::Learners => parts.learners = nodes,
        MembersPart::Outgoing => parts.outgoing = nodes,
        MembersPart::Voters => return Some(Members { voters: nodes, ..std::mem::take(parts) }),
    }
    None
}
