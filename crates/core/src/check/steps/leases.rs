//! When a leader may read by its lease, and what its followers owe it (Raft thesis, section 6.4.1).

use super::{JudgedStep, Wrong};
use crate::check::mistake::ModelState;
use crate::collections::SortedMap;
use crate::ids::{NodeId, NodeSet, Term};
use crate::replica::{Role, TransferStep};
use crate::time::{Duration, Time};
use crate::view::Node;

const MILLION: i128 = 1_000_000;

/// The leases that followers have granted, and the transfers that end them.
#[derive(Clone, Debug, Default)]
pub(super) struct Leases {
    /// The lease that each node granted last: the term, when, and for how long.
    granted: SortedMap<NodeId, (Term, Time, Duration)>,
    /// The leaders that have begun to hand over in a term, and whether they have asked a successor to
    /// campaign.
    transfers: SortedMap<(Term, NodeId), bool>,
    /// The highest term that had a leader. Only that one can have a lease.
    led: Term,
    /// The lowest rate that each clock has had, in parts per million beyond the true rate.
    slowest: SortedMap<NodeId, i32>,
    /// The present rate of each clock, in the same unit.
    rates: SortedMap<NodeId, i32>,
}

impl Leases {
    pub(super) fn set_clock(&mut self, node: NodeId, ppm: i32) {
        let slowest = self.slowest.get_or_default(node);
        *slowest = ppm.min(*slowest);
        self.rates.insert(node, ppm);
    }

    #[inline(never)]
    pub(super) fn grants(&mut self, follower: &Node, now: Time, lasts: Duration) {
        self.granted.insert(follower.id, (follower.term(), now, lasts));
    }

    pub(super) fn has_granted(&self, follower: NodeId) -> bool {
        self.granted.contains_key(&follower)
    }

    pub(super) fn elected(&mut self, term: Term) {
        self.led = self.led.max(term);
    }

    pub(super) fn transfers(&mut self, leader: &Node, stage: TransferStep) {
        *self.transfers.get_or_default((leader.term(), leader.id)) |= stage == TransferStep::Asked;
    }

    /// Describes the promises that a leader's lease rests on, if there are any.
    pub(super) fn describe(&self, leader: &Node, model: &mut ModelState) {
        if self.granted.is_empty() {
            return;
        }
        self.describe_clock(leader.id, model);
        for follower in self.granted.keys().filter(|follower| **follower != leader.id) {
            self.describe_clock(*follower, model);
            self.describe_promise(*follower, model);
        }
    }

    pub(super) fn describe_promise(&self, follower: NodeId, model: &mut ModelState) {
        if let Some(&(term, at, lasts)) = self.granted.get(&follower) {
            model.add(&format!("{follower} promised no vote for {lasts}, in term {term}"), at);
        }
    }

    fn describe_clock(&self, node: NodeId, model: &mut ModelState) {
        if let Some(&ppm) = self.rates.get(&node).filter(|ppm| **ppm != 0) {
            let pace = if ppm < 0 { "slow" } else { "fast" };
            model.add(
                &format!("clock of {node}"),
                format!("{} % {pace}", f64::from(ppm.unsigned_abs()) / 1e4),
            );
        }
    }

    /// A node relies on its lease. `answered` is the term of the latest entry acknowledged to a client.
    pub(super) fn reads(&self, mut step: JudgedStep<'_>, answered: Term) {
        let (node, term) = (step.node.id, step.node.term());

        // Premise: followers note the leases that they grant. Other software is known to rely on check-quorum
        // instead, and is judged by the answers that it gives.
        if !self.granted.is_empty() {
            if step.node.role() != Role::Leader {
                step.object(Wrong::LeaseWithoutOffice { node });
            } else if self.transfers.get(&(term, node)) == Some(&true) {
                // The promise to elect nobody else does not hold against a successor, which may campaign at
                // any later time.
                step.object(Wrong::LeaseAfterTransfer { node });
            } else if step.findings.is_strict {
                self.check_true_end(&mut step);
            }
        }

        if answered > term {
            step.object(Wrong::LeaseOutlived { node, term, later: answered });
        }
    }

    /// A lease truly ends when too few promises are left for a quorum, whatever the leader's clock says.
    fn check_true_end(&self, step: &mut JudgedStep<'_>) {
        let node = step.node.id;
        let mut bound = NodeSet::from_iter([node]);
        for &(follower, (_, at, lasts)) in self.granted.iter() {
            // A promise lasts longer on a slow clock.
            let rate = MILLION + i128::from(self.slowest.get(&follower).copied().unwrap_or(0));
            if i128::from(step.time.since(at).nanos()) * rate <= i128::from(lasts.nanos()) * MILLION {
                bound.insert(follower);
            }
        }

        if !step.is_quorum_with(bound) {
            let members = step.view.members.in_force(step.node);
            step.object(Wrong::LeaseExpired { node, bound, members });
        }
    }

    /// A node sends its vote, which it may not while its leader's lease lasts, not even after a restart.
    pub(super) fn votes(&self, mut step: JudgedStep<'_>, candidate: NodeId, term: Term) {
        let node = step.node.id;
        let Some(&(followed, at, lasts)) = self.granted.get(&node) else { return };
        let since = step.time.since(at);
        let has_lease =
            |other: &&Node| other.leads(followed) && !self.transfers.contains_key(&(followed, other.id));

        // Half of the time has to pass on any clock that a lease allows for.
        if since.saturating_mul(2) < lasts
            && followed == self.led
            && followed < term
            && let Some(leader) = step.view.nodes.iter().find(has_lease).map(|leader| leader.id)
            && leader != candidate
        {
            step.object(Wrong::VoteDuringLease { node, candidate, term, since, leader, lasts });
        }
    }
}
