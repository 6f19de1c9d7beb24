//! The members of a cluster, and changes of them (Raft thesis, chapter 4).

use crate::action_kind::ActionKind;
use crate::ids::{Index, NodeId, NodeSet};
use serde::Serialize;

/// The members of a cluster.
///
/// In wire form, as in a log entry: the voters, the outgoing voters and the learners, each as
/// `count: u8 | ids, u32 each`, little-endian and rising.
///
/// Invariants:
/// - There is at least one voter.
/// - No learner is a voter or an outgoing voter.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Members {
    /// The servers whose majority elects and commits.
    pub voters: NodeSet,
    /// The previous voters, in a joint configuration: their majority is needed too (4.3). Otherwise empty.
    pub outgoing: NodeSet,
    /// The servers that get the log but don't vote (4.2.1).
    pub learners: NodeSet,
}

impl Members {
    /// Members that all vote.
    pub fn of_voters(voters: impl IntoIterator<Item = NodeId>) -> Self {
        Self { voters: voters.into_iter().collect(), ..Self::default() }
    }

    /// Whether two majorities are needed (4.3).
    pub fn is_joint(&self) -> bool {
        !self.outgoing.is_empty()
    }

    /// Whether this node is one of the `voters`.
    pub fn voters_hold(&self, node: NodeId) -> bool {
        self.voters.contains(node)
    }

    /// Whether this node votes, in the old configuration or in the new one.
    pub fn votes(&self, node: NodeId) -> bool {
        self.voters.contains(node) || self.outgoing.contains(node)
    }

    /// Whether this node is a learner.
    pub fn learns(&self, node: NodeId) -> bool {
        self.learners.contains(node)
    }

    /// Whether this node is a member, and so gets the log.
    pub fn contains(&self, node: NodeId) -> bool {
        self.votes(node) || self.learns(node)
    }

    /// All members.
    pub fn all(&self) -> NodeSet {
        self.voters.union(self.outgoing).union(self.learners)
    }

    /// Whether these nodes suffice to elect or to commit: a majority of the voters, and in a joint
    /// configuration also one of the outgoing voters.
    #[inline]
    pub fn is_quorum(&self, nodes: NodeSet) -> bool {
        let majority = |of: NodeSet| of.intersection(nodes).len() > of.len() / 2;
        majority(self.voters) && (self.outgoing.is_empty() || majority(self.outgoing))
    }

    /// Appends them in wire form.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        for set in [self.voters, self.outgoing, self.learners] {
            buffer.push(u8::try_from(set.len()).expect("a set has at most 255 nodes"));
            for node in set.iter() {
                buffer.extend_from_slice(&node.0.to_le_bytes());
            }
        }
    }

    /// Decodes members. `None` unless the bytes are exactly what [`encode`](Self::encode) writes. Never
    /// panics or allocates, whatever the bytes.
    pub fn decode(bytes: &[u8]) -> Option<Self> {
        let (voters, rest) = decode_set(bytes)?;
        let (outgoing, rest) = decode_set(rest)?;
        let (learners, rest) = decode_set(rest)?;
        let apart = voters.union(outgoing).intersection(learners).is_empty();
        let valid = rest.is_empty() && apart && !voters.is_empty();
        valid.then_some(Self { voters, outgoing, learners })
    }
}

fn decode_set(bytes: &[u8]) -> Option<(NodeSet, &[u8])> {
    let (count, rest) = bytes.split_first()?;
    let (ids, rest) = rest.split_at_checked(4 * usize::from(*count))?;
    let mut set = NodeSet::EMPTY;
    let mut last = 0;
    for id in ids.as_chunks::<4>().0 {
        let id = u32::from_le_bytes(*id);
        if id <= last || id > 255 {
            return None;
        }
        set.insert(NodeId(id));
        last = id;
    }
    Some((set, rest))
}

impl FromIterator<NodeId> for Members {
    fn from_iter<I: IntoIterator<Item = NodeId>>(voters: I) -> Self {
        Self::of_voters(voters)
    }
}

/// The members that a log entry names.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The entry; 0 for the initial members.
    pub index: Index,
    /// The members.
    pub members: Members,
}

impl Membership {
    /// The initial members.
    pub const fn initial(members: Members) -> Self {
        Self { index: Index::ZERO, members }
    }

    /// Appends it as in a snapshot: `index: u64 | members`, or nothing for the initial members, which every
    /// disk has.
    pub fn encode(&self, buffer: &mut Vec<u8>) {
        if self.index > Index::ZERO {
            buffer.extend_from_slice(&self.index.0.to_le_bytes());
            self.members.encode(buffer);
        }
    }

    /// Decodes the members in a snapshot. The outer `None` stands for invalid bytes, the inner one for the
    /// initial members. Never panics or allocates.
    pub fn decode(bytes: &[u8]) -> Option<Option<Self>> {
        if bytes.is_empty() {
            return Some(None);
        }
        let (index, members) = bytes.split_first_chunk()?;
        let index = Index(u64::from_le_bytes(*index));
        let members = Members::decode(members)?;
        (index > Index::ZERO).then_some(Some(Self { index, members }))
    }
}

/// How members are changed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Changes {
    /// One voter at a time (Raft thesis, 4.1): to replace a voter, the new one is added and then the old one
    /// removed.
    Single,
    /// Replacing a voter goes through a joint configuration (4.3). A single change needs none.
    #[default]
    Joint,
    /// Like [`Single`](Self::Single), but members count only once their entry is applied, as in etcd's raft.
    SingleOnceApplied,
    /// Like [`Joint`](Self::Joint), but members count only once their entry is applied, as in etcd's raft.
    JointOnceApplied,
}

impl Changes {
    /// The value for these two choices.
    pub const fn new(are_single: bool, count_once_applied: bool) -> Self {
        match (are_single, count_once_applied) {
            (true, false) => Self::Single,
            (false, false) => Self::Joint,
            (true, true) => Self::SingleOnceApplied,
            (false, true) => Self::JointOnceApplied,
        }
    }

    /// Whether one voter is changed at a time.
    pub const fn are_single(self) -> bool {
        matches!(self, Self::Single | Self::SingleOnceApplied)
    }

    /// Whether members count once their entry is applied, instead of when it joins a log (thesis 4.1).
    pub const fn count_once_applied(self) -> bool {
        matches!(self, Self::SingleOnceApplied | Self::JointOnceApplied)
    }
}

/// A membership change that an operator asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Change {
    /// Add a node as a learner.
    AddLearner(NodeId),
    /// Make a learner a voter, once it has caught up.
    Promote(NodeId),
    /// Remove a voter or learner.
    Remove(NodeId),
    /// Replace a voter by another node.
    Replace {
        /// The voter to remove.
        old: NodeId,
        /// The new voter: a learner, or no member yet.
        new: NodeId,
    },
    /// Make a node a voter at once, whether or not it has caught up or even runs.
    AddVoter(NodeId),
    /// Make a voter a learner.
    Demote(NodeId),
    /// Make these nodes the voters, once they have caught up, and remove all other voters.
    SetVoters(Voters),
}

/// The voters that a change asks for. A [`NodeSet`] in its place would make every input, effect and record
/// larger.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(into = "NodeSet")]
pub struct Voters([u32; 2]);

impl Voters {
    /// The highest node that fits.
    pub const LAST: NodeId = NodeId(63);

    /// These nodes; `None` if one is above [`LAST`](Self::LAST).
    pub const fn new(nodes: NodeSet) -> Option<Self> {
        let [bits, 0, 0, 0] = nodes.words() else { return None };
        Some(Self([bits as u32, (bits >> 32) as u32]))
    }

    /// One bit for each node, by its number; the lower half first.
    pub const fn halves(self) -> [u32; 2] {
        self.0
    }
}

impl From<Voters> for NodeSet {
    fn from(Voters(halves): Voters) -> Self {
        (1..=Voters::LAST.0)
            .filter(|id| halves[*id as usize / 32] >> (id % 32) & 1 == 1)
            .map(NodeId)
            .collect()
    }
}

/// The steps of a membership change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeStep {
    /// The leader has begun it.
    Begun,
    /// The new voter has caught up (4.2.1).
    CaughtUp {
        /// The number of rounds that this took.
        rounds: u32,
    },
    /// Its last entry is committed.
    Done,
    /// The leader has given it up.
    Aborted(Abort),
    /// It was not begun.
    Refused(NoChange),
}

/// Why a change was given up.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Abort {
    /// The new node did not catch up in ten rounds (4.2.1).
    TooSlow,
    /// The new node has not replied for a long time.
    Silent,
    /// The leader was deposed. The change may still take effect if its entry is in a log.
    Deposed,
    /// The change is no longer possible.
    Overtaken,
}

/// Why a change was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum NoChange {
    /// The server does not lead.
    NotLeader,
    /// The server is down.
    Down,
    /// Another change is not complete (4.1).
    AnotherOpen,
    /// The leader has not yet committed an entry of its own term (the mistake of 2015).
    NoOwnCommit,
    /// The leader is transferring its leadership.
    HandingOver,
    /// There is no such node.
    Unknown,
    /// The node is already a member.
    IsMember,
    /// The node is not a member.
    NoMember,
    /// The node is already a voter.
    NoLearner,
    /// The node is not a voter.
    NoVoter,
    /// No voter would remain.
    NobodyLeft,
    /// Too few voters have replied recently to be a quorum after the change.
    NoQuorum,
    /// There would be more learners than allowed.
    TooManyLearners,
    /// The learner has not caught up.
    LearnerBehind,
    /// The imitated system has no call for this change.
    NoSuchCall,
    /// Enough voters are connected, but not yet for as long as etcd requires.
    TooSoon,
    /// A leader of TiKV would lose its own vote.
    OwnVote,
}

impl Change {
    /// The kind of fault that asks for it.
    pub const fn action(self) -> ActionKind {
        match self {
            Self::AddLearner(_) => ActionKind::AddLearner,
            Self::Promote(_) => ActionKind::Promote,
            Self::Remove(_) => ActionKind::Remove,
            Self::Replace { .. } => ActionKind::Replace,
            Self::AddVoter(_) => ActionKind::AddVoter,
            Self::Demote(_) => ActionKind::Demote,
            Self::SetVoters(_) => ActionKind::SetVoters,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn set(ids: &[u32]) -> NodeSet {
        ids.iter().map(|id| NodeId(*id)).collect()
    }

    #[test]
    fn members_are_decoded_exactly_or_not_at_all() {
        let members = Members { voters: set(&[1, 2, 255]), outgoing: set(&[1, 2, 3]), learners: set(&[9]) };
        let mut bytes = Vec::new();
        members.encode(&mut bytes);
        assert_eq!(Members::decode(&bytes), Some(members));
        for cut in 0..bytes.len() {
            assert_eq!(Members::decode(&bytes[..cut]), None, "cut at {cut}");
        }
        bytes.push(0);
        assert_eq!(Members::decode(&bytes), None, "more than members");
        assert_eq!(Members::decode(&[0, 0, 0]), None, "nobody votes");
        assert_eq!(Members::decode(&[1, 0, 0, 0, 0, 0, 0]), None, "nodes count from 1");
        assert_eq!(Members::decode(&[1, 0, 1, 0, 0, 0, 0]), None, "and end at 255");
        assert_eq!(Members::decode(&[1, 7, 0, 0, 0, 0, 1, 7, 0, 0, 0]), None, "a voter is no learner");
        assert_eq!(Members::decode(&[2, 7, 0, 0, 0, 7, 0, 0, 0, 0, 0]), None, "twice");
    }

    #[test]
    fn a_joint_quorum_is_two_majorities() {
        let joint = Members { voters: set(&[1, 2, 4]), outgoing: set(&[1, 2, 3]), learners: set(&[5]) };
        for (nodes, enough) in [
            (&[1, 2][..], true),
            (&[1, 4], false),
            (&[1, 3], false),
            (&[1, 3, 4], true),
            (&[1, 4, 5], false),
            (&[], false),
        ] {
            assert_eq!(joint.is_quorum(set(nodes)), enough, "{nodes:?}");
        }
        assert!(!Members::default().is_quorum(set(&[1])), "nobody is no majority of nobody");
    }

    proptest! {
        #[test]
        fn garbage_is_no_panic(bytes: Vec<u8>) {
            let _ = Members::decode(&bytes);
            let _ = Membership::decode(&bytes);
        }
    }
}
