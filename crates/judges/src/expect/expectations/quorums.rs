//! Whether leaders that hear from no quorum step down (Raft thesis, section 6.2).
//!
//! Any message of a node counts as hearing from it, unless the leader rejects it as invalid. A leader is
//! accused only when it is woken for the second time after its time has run out, so it had a chance to step
//! down. Its time starts anew after a pause and with other members.

use super::shortfall::Shortfall;
use super::{Judged, Miss};
use crate::words::format::rounded;
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record, Rejection};
use squall_core::view::View;

#[derive(Clone, Debug)]
pub(super) struct Quorums {
    within: Duration,
    /// For each node that leads, what it has heard.
    leaders: Vec<Option<Leader>>,
    failure: Option<String>,
    failed_at: Time,
}

#[derive(Clone, Debug)]
struct Leader {
    /// When each node was last heard.
    heard: Vec<Time>,
    /// When the sender of the latest message was heard before. A rejection follows its delivery at once.
    heard_before: Time,
    is_overdue: bool,
}

impl Quorums {
    pub(super) fn new(within: Duration, plan: &Plan) -> Self {
        Self {
            within,
            leaders: vec![None; plan.cluster.nodes() as usize],
            failure: None,
            failed_at: Time::ZERO,
        }
    }

    /// Whether records of this kind matter.
    #[inline(always)]
    pub(super) const fn concern(body: &Body) -> bool {
        matches!(
            body,
            Body::Delivered { .. }
                | Body::Rejected { .. }
                | Body::Woke
                | Body::RoleChanged { .. }
                | Body::Booted { .. }
                | Body::Resumed
                | Body::Membership { .. }
        )
    }

    pub(super) fn take(&mut self, view: &View, record: &Record) {
        let (now, nodes, within) = (record.time, self.leaders.len(), self.within);
        let Some(node) = record.node.as_node().filter(|node| node.slot() < nodes) else { return };
        match (record.body, &mut self.leaders[node.slot()]) {
            (Body::RoleChanged { role, .. }, leader) => {
                *leader = (role == Role::Leader).then(|| Leader {
                    heard: vec![now; nodes],
                    heard_before: now,
                    is_overdue: false,
                });
            }
            (Body::Booted { .. }, leader) => *leader = None,
            (Body::Resumed | Body::Membership { .. }, Some(leader)) => leader.heard.fill(now),
            (Body::Delivered { from, .. }, Some(leader)) => {
                if let Some(heard) = from.as_node().and_then(|from| leader.heard.get_mut(from.slot())) {
                    leader.heard_before = std::mem::replace(heard, now);
                }
            }
            // A reply that is only late does show that its sender is there.
            (Body::Rejected { from, why }, Some(leader)) if why != Rejection::Late => {
                if let Some(heard) = from.as_node().and_then(|from| leader.heard.get_mut(from.slot())) {
                    *heard = leader.heard_before;
                }
            }
            (Body::Woke, Some(leader)) if self.failure.is_none() => {
                leader.heard[node.slot()] = now;
                let heard = (1..).zip(&leader.heard).filter(|(_, at)| now <= **at + within);
                let is_overdue =
                    !view.nodes[node.slot()].members().is_quorum(heard.map(|(id, _)| NodeId(id)).collect());
                if std::mem::replace(&mut leader.is_overdue, is_overdue) && is_overdue {
                    self.failed_at = now;
                    self.failure = Some(format!(
                        "{node} still led at {}, record {}, after more than {within} without a quorum",
                        rounded(now),
                        record.id
                    ));
                }
            }
            _ => {}
        }
    }

    pub(super) fn judge(&self) -> Judged {
        match &self.failure {
            Some(why) => Err(Miss::Failed(why.clone())),
            None => Ok(format!("no leader went on after {} without a quorum", self.within)),
        }
    }

    pub(super) fn shortfall(&self) -> Shortfall {
        let unheard = Time::from_nanos(self.failed_at.nanos().saturating_sub(self.within.nanos()));
        Shortfall::between(unheard, self.failed_at)
    }
}
