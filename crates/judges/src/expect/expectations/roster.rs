//! The members according to the latest leader.

use super::{Judged, Miss, held_if};
use squall_core::collections::SortedMap;
use squall_core::ids::{NodeId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{Members, Role};
use squall_core::trace::{Body, MembersPart, Record};

/// Tracks the members.
#[derive(Clone, Debug)]
pub(super) struct Roster {
    /// The initial members.
    initial: Members,
    /// The members according to each node that has reported them since it started.
    told: SortedMap<NodeId, Members>,
    /// The parts of a membership that are reported before its voters.
    part: Members,
    /// The leader of the highest term.
    leader: Option<(Term, NodeId)>,
    /// The members according to that leader. They remain if it restarts and reports none.
    members: Members,
}

impl Roster {
    pub(super) fn new(plan: &Plan) -> Self {
        let initial = plan.cluster.members();
        Self { initial, told: SortedMap::default(), part: Members::default(), leader: None, members: initial }
    }

    pub(super) fn take(&mut self, record: &Record) {
        let Some(node) = record.node.as_node() else { return };
        match record.body {
            Body::Membership { part: MembersPart::Learners, nodes, .. } => self.part.learners = nodes,
            Body::Membership { part: MembersPart::Outgoing, nodes, .. } => self.part.outgoing = nodes,
            Body::Membership { part: MembersPart::Voters, nodes, .. } => {
                let members = Members { voters: nodes, ..std::mem::take(&mut self.part) };
                self.told.insert(node, members);
                if self.leader.is_some_and(|(_, leader)| leader == node) {
                    self.members = members;
                }
            }
            Body::RoleChanged { role: Role::Leader, term, .. } if self.leader < Some((term, node)) => {
                self.leader = Some((term, node));
                self.members = self.members_for(node);
            }
            // A crash may have lost a change. The node reports its members anew, unless they are the initial
            // ones.
            Body::Booted { .. } => {
                self.told.remove(&node);
            }
            _ => {}
        }
    }

    /// The members according to this node.
    pub(super) fn members_for(&self, node: NodeId) -> Members {
        *self.told.get(&node).unwrap_or(&self.initial)
    }

    /// Whether these are the members.
    pub(super) fn judge(&self, wanted: Members) -> Judged {
        let (_, leader) = self.leader.ok_or_else(|| Miss::Vacuous("no node ever led".into()))?;
        let members = self.members();
        let parts = [
            ("voters", members.voters),
            ("outgoing voters", members.outgoing),
            ("learners", members.learners),
        ];
        let parts = parts.iter().filter(|(_, nodes)| !nodes.is_empty());
        let parts: Vec<_> = parts.map(|(name, nodes)| format!("{name} {nodes}")).collect();
        let why = format!("{leader}, the latest leader, had {}", parts.join(", "));
        held_if(members == wanted, why)
    }

    /// The members.
    pub(super) const fn members(&self) -> Members {
        self.members
    }
}
