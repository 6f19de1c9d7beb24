//! Looks things up in a run that is over.
//!
//! This file finds the faults of the run, and the *stretches*: the times in which one fault or setting
//! hindered one channel, such as a link or a disk. Its submodules find roles, members and settings.

mod members;
mod roles;
mod settings;

use super::period::Period;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, FrameFault, Plan, Target};
use squall_core::replica::Members;
use squall_core::time::Time;
use squall_core::trace::{Channel, FaultSource, Origin};
use squall_judges::measure::fault_sources;
use squall_judges::measure::headway::Headway;
use squall_judges::measure::ledger::{ALL, Ledger, Stretch};
use squall_judges::{FaultSpan, Leadership, Metrics};

/// Number of stretches in a chunk. The stretches are roughly in order of time, so a search for a period can
/// skip most chunks as a whole.
const CHUNK: usize = 32;

/// The facts of a run from which blame is found.
pub(super) struct History<'a> {
    pub(super) plan: &'a Plan,
    pub(super) ledger: &'a Ledger,
    /// When each node got no further with its log, and when no client asked it.
    pub(super) headway: &'a Headway,
    /// The faults that began, by their numbers, which are in order of time.
    pub(super) faults: Vec<&'a FaultSpan>,
    /// The members, and from when on. The first are those at time 0.
    pub(super) memberships: &'a [(Time, Members)],
    /// Whether a node may ever have another election timeout than the cluster.
    pub(super) timers_vary: bool,
    /// The periods with an effective leader, in order of time.
    leaderships: &'a [Leadership],
    /// The period that each chunk of the ledger's stretches covers.
    chunk_periods: Vec<Period>,
    /// For each node, whether it stands still while its disk flushes.
    blocking_disks: Vec<bool>,
}

impl<'a> History<'a> {
    pub(super) fn new(
        plan: &'a Plan,
        metrics: &'a Metrics,
        faults: &'a [FaultSpan],
        leaderships: &'a [Leadership],
    ) -> Self {
        let has_blocking_disk = |node| {
            let own_setting = plan.cluster.overrides.get(&node).and_then(|own| own.blocking);
            own_setting.unwrap_or(plan.cluster.disk.blocking)
        };
        let usual_timeout = plan.cluster.raft.election_timeout;

        Self {
            plan,
            ledger: &metrics.ledger,
            headway: &metrics.headway,
            faults: faults.iter().filter(|fault| fault.from_ns.is_some()).collect(),
            memberships: &metrics.memberships,
            timers_vary: plan.all_options().any(|options| options.election_timeout != usual_timeout),
            leaderships,
            chunk_periods: metrics.ledger.stretches.chunks(CHUNK).map(covered_period).collect(),
            blocking_disks: (1..=plan.cluster.nodes()).map(NodeId).map(has_blocking_disk).collect(),
        }
    }

    /// All nodes of the run, members or not.
    pub(super) fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.plan.cluster.nodes()).map(NodeId)
    }

    /// The stretches that touch this period.
    pub(super) fn stretches(&self, period: Period) -> std::vec::IntoIter<&'a Stretch> {
        let mut found = Vec::new();
        self.visit_stretches(period, |stretch| found.push(stretch));
        found.into_iter()
    }

    /// Visits the stretches that touch this period.
    #[inline]
    pub(super) fn visit_stretches(&self, period: Period, mut visit: impl FnMut(&'a Stretch)) {
        for (chunk, covered) in self.ledger.stretches.chunks(CHUNK).zip(&self.chunk_periods) {
            if !covered.touches(period) {
                continue;
            }
            for stretch in chunk {
                if Period::new(stretch.from, stretch.to).touches(period) {
                    visit(stretch);
                }
            }
        }
    }

    /// The marks that were made in this period, the latest first. A mark is something that a fault leaves
    /// behind, such as an order to a node, a request for other members or a damaged log.
    pub(super) fn marks(&self, period: Period) -> impl Iterator<Item = &'a Stretch> + use<'a> {
        let marks = &self.ledger.marks;
        let made_by_end = marks.partition_point(|mark| mark.from <= period.to);
        marks[..made_by_end].iter().rev().take_while(move |mark| mark.from >= period.from)
    }

    /// The parts of this period in which a node neither appended a further entry nor applied one.
    pub(super) fn times_without_headway(&self, node: NodeId, period: Period) -> impl Iterator<Item = Period> {
        self.headway.standing(node).during(period.into()).map(Period::from)
    }

    /// The parts of this period in which no request of a client reached a node.
    pub(super) fn times_without_requests(
        &self,
        node: NodeId,
        period: Period,
    ) -> impl Iterator<Item = Period> {
        self.headway.unasked(node).during(period.into()).map(Period::from)
    }

    /// The fault with this origin; none for a setting.
    pub(super) fn fault(&self, by: Origin) -> Option<&'a FaultSpan> {
        let Origin::Fault(number) = by else { return None };
        self.faults.get(number as usize).copied()
    }

    /// Whether this origin is a fault that is active at this time.
    pub(super) fn is_active(&self, by: Origin, at: Time) -> bool {
        let Some(fault) = self.fault(by) else { return false };
        let has_begun = fault.from_ns <= Some(at.nanos());
        let has_ended = fault.to_ns.is_some_and(|to| to <= at.nanos());
        has_begun && !has_ended
    }

    /// Whether a stretch keeps the process of this node from working: a crash or a pause, say, or a stalled
    /// disk if the node stands still while it flushes.
    pub(super) fn stops(&self, stretch: &Stretch, node: NodeId) -> bool {
        let holds_up_every_write = stretch.channel == Channel::Disk(node) && stretch.functions == ALL;
        stretch.channel == Channel::Process(node) || (holds_up_every_write && self.has_blocking_disk(node))
    }

    /// Whether a node stands still while its disk flushes.
    pub(super) fn has_blocking_disk(&self, node: NodeId) -> bool {
        self.blocking_disks.get(node.slot()) == Some(&true)
    }

    /// Whether the fault of a stretch drops at least half of the messages, or delays for at least half the
    /// minimum election timeout. A setting is never severe.
    pub(super) fn is_severe(&self, stretch: &Stretch) -> bool {
        let Some(fault) = self.fault(stretch.by) else { return false };
        let on_messages = fault_sources::action(self.plan, fault.source).and_then(Action::on_frames);

        match on_messages {
            Some((
                _,
                FrameFault::Lose(rate) | FrameFault::Corrupt(rate, _) | FrameFault::Misdirect(rate),
            )) => {
                // The rate is at least a half if one message in two does not exceed it.
                !rate.is_exceeded(1, 2)
            }
            _ => stretch.longest.saturating_mul(2) >= self.min_election_timeout(),
        }
    }

    /// Whether the fault of a stretch hits a link or a disk that a call of one node to another has to pass.
    pub(super) fn lies_between(&self, stretch: &Stretch, caller: NodeId, callee: NodeId) -> bool {
        let Some(fault) = self.fault(stretch.by) else { return false };
        match stretch.channel {
            Channel::Link(..) => {
                fault.directed.contains(&(caller, callee)) || fault.directed.contains(&(callee, caller))
            }
            // The callee writes before it answers. The caller's disk matters only if it stops the caller.
            Channel::Disk(_) => {
                fault.nodes.contains(callee)
                    || (fault.nodes.contains(caller) && self.has_blocking_disk(caller))
            }
            _ => false,
        }
    }

    /// Whether a fault chooses its targets by their roles, so that it would have hit any leader.
    pub(super) fn targets_roles(&self, source: FaultSource) -> bool {
        let Some(action) = fault_sources::action(self.plan, source) else { return false };
        let ignores_roles = |target: &Target| {
            matches!(target, Target::Node(_) | Target::Nodes(_) | Target::Random | Target::Rest)
        };
        !action.targets().iter().all(ignores_roles)
    }
}

/// The shortest period that includes all these stretches, of which there is at least one.
fn covered_period(stretches: &[Stretch]) -> Period {
    let mut covered = Period::new(stretches[0].from, stretches[0].to);
    for stretch in stretches {
        covered.from = covered.from.min(stretch.from);
        covered.to = covered.to.max(stretch.to);
    }
    covered
}
