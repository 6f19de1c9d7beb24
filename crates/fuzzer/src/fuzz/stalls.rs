//! Finds a follower that may have caught up only by luck, and makes the probe that tells.
//!
//! A follower *stalls* if it keeps answering its leader, and applies none of the committed entries that it lacks. Under load
//! nearly every stall ends: a later snapshot skips the entry in question, another leader starts afresh, or the follower
//! restarts. The probe is the same run up to the beginning of the stall. There all faults end and clients fall silent, and
//! every member has to apply what was committed.

use super::cuts::begin;
use super::recovery::{Tested, catching_up};
use super::resolve::Resolver;
use squall_core::ids::{Index, NodeId};
use squall_core::plan::{End, Expectation, Plan, Settle};
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};

/// A follower that has sent fewer answers may just be on its way.
const ANSWERS: u32 = 8;

/// A scenario's clients have to go on before it ends.
const LAST_MOMENT: Duration = Duration::from_millis(1);

/// Observes the faults of a run, and its longest stall that the follower did not end by itself.
pub(crate) struct Stalls {
    pub(crate) faults: Resolver,
    /// The node that was elected last.
    leader: Option<NodeId>,
    /// The highest index that any node has committed.
    committed: Index,
    /// The index that each node has applied, and its current stall.
    nodes: Vec<(Index, Option<Stall>)>,
    longest: Option<Stall>,
}

#[derive(Clone, Copy)]
struct Stall {
    /// When the first answer arrived, and what was committed then.
    from: Time,
    committed: Index,
    answers: u32,
}

fn longer(one: Option<Stall>, other: Option<Stall>) -> Option<Stall> {
    one.into_iter().chain(other).max_by_key(|stall| stall.answers)
}

impl Stalls {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            faults: Resolver::default(),
            leader: None,
            committed: Index::ZERO,
            nodes: vec![(Index::ZERO, None); plan.cluster.nodes() as usize],
            longest: None,
        }
    }

    /// The probe of the observed run of this plan; `None` if it had no stall, or if not every member has to catch up.
    pub(crate) fn probe(&self, plan: &Plan, tested: Tested) -> Option<Plan> {
        let longest = self.nodes.iter().map(|(_, stall)| *stall).fold(self.longest, longer)?;
        let all_stay = !plan.actions().any(|action| action.takes_disks() || action.changes_members());
        if longest.answers < ANSWERS || !all_stay {
            return None;
        }
        // Links lose messages until the run settles, so a later time would make another run.
        let from = longest.from.min(plan.settle?.from);
        let mut probe = Plan { settle: Some(Settle::at(from)), ..self.faults.script(plan, plan.seed) };
        probe.faults.retain(|fault| begin(fault) < from);
        for fault in &mut probe.faults {
            if !matches!(fault.end, End::Until(end) if end <= from) {
                fault.end = End::Until(from);
            }
        }
        let within = catching_up(&probe, tested)?;
        let quiet = Duration::from_nanos(within.nanos().saturating_sub(LAST_MOMENT.nanos()));
        Some(Plan {
            about: format!("{} Its faults and requests end when a follower stalls.", plan.about),
            duration: (from + within).since(Time::ZERO),
            settle: Some(Settle { quiet, ..Settle::at(from) }),
            expectations: vec![Expectation::NoLaggards { within }],
            ..probe
        })
    }

    fn observe_node(&mut self, id: NodeId, record: &Record) {
        let Some((applied, stall)) = self.nodes.get_mut(id.slot()) else { return };
        match record.body {
            Body::Committed { index, .. } => self.committed = self.committed.max(index),
            Body::Applied { index, .. } => (*applied, *stall) = (index, None),
            Body::Restored { index, .. } => {
                *applied = index;
                self.longest = longer(self.longest, stall.take().filter(|stall| stall.committed < index));
            }
            Body::Booted { .. } => {
                *applied = Index::ZERO;
                self.longest = longer(self.longest, stall.take());
            }
            Body::RoleChanged { role: Role::Leader, .. } => {
                self.leader = Some(id);
                self.longest =
                    self.nodes.iter_mut().map(|(_, stall)| stall.take()).fold(self.longest, longer);
            }
            Body::Delivered { from, .. } if self.leader == Some(id) => {
                let follower = from.as_node().and_then(|node| self.nodes.get_mut(node.slot()));
                if let Some((_, stall)) = follower.filter(|(applied, _)| *applied < self.committed) {
                    let new = Stall { from: record.time, committed: self.committed, answers: 0 };
                    stall.get_or_insert(new).answers += 1;
                }
            }
            _ => {}
        }
    }
}

impl Observer for Stalls {
    fn observe(&mut self, record: &Record) {
        self.faults.observe(record);
        if let Body::FaultEnded { .. } = record.body {
            // The fault may explain them. One that it does not explain begins again.
            self.nodes.iter_mut().for_each(|(_, stall)| *stall = None);
        } else if let Some(id) = record.node.as_node() {
            self.observe_node(id, record);
        }
    }
}
