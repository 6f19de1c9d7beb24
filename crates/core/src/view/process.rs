//! What a node reports of itself: whether it runs, its role, its term and its members.

use crate::ids::{Index, NodeId, NodeSet, Term};
use crate::replica::{Members, Role};
use crate::trace::{Body, MembersPart};

/// The process of a node. Only rare records change it, so it costs next to nothing to follow it alone, where
/// logs and disks don't matter.
#[derive(Clone, Copy, Debug)]
pub struct Process {
    /// Whether it has started, and has not crashed or stopped since.
    pub is_up: bool,
    /// Whether its messages and timers wait.
    pub is_paused: bool,
    /// Whether it started from a blank disk, and so takes no part.
    pub is_blank: bool,
    /// Its role; follower while it is down.
    pub role: Role,
    /// The term that it has shown last.
    pub term: Term,
    /// The leader of that term, if it knows one.
    pub leader: Option<NodeId>,
    /// The members that it goes by.
    pub members: Members,
    /// The entry that it has these members from; 0 for the initial ones.
    pub members_index: Index,
    /// The members that it goes by while its log names none.
    pub initial_members: Members,
    parts: Parts,
}

impl Process {
    /// A process before its first start.
    #[inline]
    pub fn new(initial_members: Members) -> Self {
        Self {
            is_up: false,
            is_paused: false,
            is_blank: false,
            role: Role::Follower,
            term: Term::ZERO,
            leader: None,
            members: initial_members,
            members_index: Index::ZERO,
            initial_members,
            parts: Parts::default(),
        }
    }

    /// Whether it is up and not paused.
    #[inline]
    pub const fn runs(&self) -> bool {
        self.is_up && !self.is_paused
    }

    /// Whether it is up, in the role of leader.
    #[inline]
    pub fn is_leader(&self) -> bool {
        self.role == Role::Leader
    }

    /// Takes a record of its node.
    pub fn follow(&mut self, body: Body) {
        match body {
            // A crash may have lost a change of members. The node reports its members anew, but not if they
            // are the initial ones.
            Body::Booted { blank, term, .. } => {
                *self = Self { is_up: true, is_blank: blank, term, ..Self::new(self.initial_members) };
            }
            Body::Crashed | Body::Stopped { .. } => {
                *self = Self { is_up: false, is_paused: false, role: Role::Follower, leader: None, ..*self };
            }
            Body::Paused => self.is_paused = true,
            Body::Resumed => self.is_paused = false,
            Body::RoleChanged { role, term, leader } => *self = Self { role, term, leader, ..*self },
            Body::Membership { part, index, nodes } => {
                if let Some(members) = self.parts.gather(part, nodes) {
                    self.members = members;
                    self.members_index = index;
                }
            }
            _ => {}
        }
    }
}

/// Members that are being recorded. Up to three records describe them, and the voters come last.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Parts {
    learners: NodeSet,
    outgoing: NodeSet,
}

impl Parts {
    /// Adds a part, and returns the members once they are complete.
    pub(super) fn gather(&mut self, part: MembersPart, nodes: NodeSet) -> Option<Members> {
        match part {
            MembersPart::Learners => self.learners = nodes,
            MembersPart::Outgoing => self.outgoing = nodes,
            MembersPart::Voters => {
                let Self { learners, outgoing } = std::mem::take(self);
                return Some(Members { voters: nodes, outgoing, learners });
            }
        }
        None
    }
}
