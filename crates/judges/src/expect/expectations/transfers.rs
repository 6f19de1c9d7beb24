//! Whether leadership transfers succeed that could (Raft thesis, section 3.10).
//!
//! A transfer could succeed if its target is nearly up to date, no role has changed for a while before it,
//! and the cluster is calm from then until the transfer is due: no fault, no lost or late message, no change
//! of members, no lost disk.

use super::shortfall::Shortfall;
use super::{Judged, Miss, Run, words};
use crate::measure::fault_sources;
use crate::words::format::rounded;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Plan};
use squall_core::replica::{Role, TransferStep};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, FaultSource, Record, StopReason};
use squall_core::view::{Node, View};

/// The most entries that a target may lack.
const BEHIND: u64 = 3;

#[derive(Clone, Debug)]
pub(super) struct Transfers {
    within: Duration,
    /// The plan's faults and storms that do everything when they begin.
    brief: Vec<FaultSource>,
    /// Number of other faults that are active, and of lost disks.
    troubles: u32,
    calm_since: Time,
    /// For how long after a fault TCP may hold a message up. That has a record only afterwards.
    aftermath: Duration,
    /// The target and the beginning of the transfer that has to succeed. It stays once it is overdue.
    owed: Option<(NodeId, Time)>,
    succeeded: u64,
}

impl Transfers {
    pub(super) fn new(within: Duration, plan: &Plan) -> Self {
        let brief = fault_sources::matching(plan, Action::is_done_at_once);
        let aftermath = plan.longest_tcp_backoff(plan.duration);

        // On a lossy link TCP may do that at any time.
        let troubles = u32::from(plan.network.transport.is_tcp() && plan.has_lossy_link());
        Self { within, brief, troubles, aftermath, calm_since: Time::ZERO, owed: None, succeeded: 0 }
    }

    /// Whether records of this kind matter.
    #[inline(always)]
    pub(super) const fn concern(body: &Body) -> bool {
        matches!(
            body,
            Body::FaultStarted { .. }
                | Body::FaultEnded { .. }
                | Body::Wiped
                | Body::Stopped { .. }
                | Body::Lost { .. }
                | Body::Shed { .. }
                | Body::Delayed { .. }
                | Body::Membership { .. }
                | Body::Transfer { .. }
                | Body::RoleChanged { .. }
        )
    }

    pub(super) fn take(&mut self, view: &View, record: &Record) {
        let now = record.time;
        if self.overdue(now).is_some() {
            return;
        }
        match (record.body, record.node.as_node()) {
            (Body::FaultStarted { source, .. } | Body::FaultEnded { source, .. }, _)
                if self.brief.contains(&source) => {}
            (
                Body::FaultStarted { .. } | Body::Wiped | Body::Stopped { reason: StopReason::Unrecoverable },
                _,
            ) => {
                self.troubles += 1;
                self.disturb(now);
            }
            (Body::FaultEnded { .. }, _) => {
                self.troubles = self.troubles.saturating_sub(1);
                self.disturb(now + self.aftermath);
            }
            (Body::Lost { to, .. } | Body::Shed { to, .. }, Some(_)) if to.as_node().is_some() => {
                self.disturb(now)
            }
            (Body::Membership { .. }, _) => self.disturb(now),
            (Body::Delayed { by_ns, .. }, _) => self.disturb(now + Duration::from_nanos(by_ns)),
            (Body::Transfer { to, step: TransferStep::Begun }, Some(leader)) => {
                let end = |node: &Node| node.memory.log.last().0;
                let is_near = |target| end(target).abs_diff(end(&view.nodes[leader.slot()])) <= BEHIND;
                let is_calm = self.troubles == 0 && self.calm_since + self.within <= now;
                self.owed = (is_calm && view.node(to).is_some_and(is_near)).then_some((to, now));
                self.calm_since = self.calm_since.max(now);
            }
            (Body::RoleChanged { role, .. }, Some(node)) => {
                self.calm_since = self.calm_since.max(now);
                let done = self.owed.take_if(|(to, _)| *to == node && role == Role::Leader);
                self.succeeded += u64::from(done.is_some());
            }
            _ => {}
        }
    }

    /// The cluster is not calm before this time.
    fn disturb(&mut self, until: Time) {
        (self.calm_since, self.owed) = (self.calm_since.max(until), None);
    }

    fn overdue(&self, now: Time) -> Option<(NodeId, Time)> {
        self.owed.filter(|(_, begun)| *begun + self.within < now)
    }

    pub(super) fn judge(&self, run: &Run<'_>) -> Judged {
        match (self.overdue(run.end), self.succeeded) {
            (Some((to, begun)), _) => Err(Miss::Failed(format!(
                "nothing disturbed the transfer at {}, but {to} did not lead within {}",
                rounded(begun),
                self.within
            ))),
            (None, 0) => Err(Miss::Waived("not tested: there was no undisturbed transfer".into())),
            (None, times) => Ok(format!("each undisturbed transfer succeeded: {}", words::times(times))),
        }
    }

    pub(super) fn shortfall(&self, run: &Run<'_>) -> Option<Shortfall> {
        self.overdue(run.end).map(|(_, begun)| Shortfall::between(begun, begun + self.within))
    }
}
