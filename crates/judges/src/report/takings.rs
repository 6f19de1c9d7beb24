//! Messages that faults are certain to block without cutting a link: by a rate of 1, or by withholding a kind of traffic.

use squall_core::ids::NodeSet;
use squall_core::plan::{Action, FrameFault, Integrity, Plan};
use squall_core::replica::{Bug, Traffic};
use squall_core::rng::Rate;
use squall_core::trace::FaultSource;

/// The messages that a fault blocks, on a link or to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Taking {
    /// All messages of a link: they get lost, go elsewhere, or are refused as altered. Old ones that are replayed may arrive;
    /// they say nothing of the present.
    Frames,
    /// A node gets none of this traffic.
    Withheld(Traffic),
    /// These nodes can't call a node; `None` for all others.
    Calls(Option<NodeSet>),
}

/// The messages that each fault and storm of a plan blocks, in order; none if it blocks nothing for certain.
#[derive(Clone, Debug, Default)]
pub(super) struct Takings {
    faults: Vec<Option<Taking>>,
    storms: Vec<Option<Taking>>,
}

impl Takings {
    pub(super) fn new(plan: &Plan) -> Self {
        let raft = &plan.cluster.raft;
        let is_told =
            plan.cluster.integrity != Integrity::Unchecked && raft.bug != Some(Bug::ChecksumIgnored);
        Self {
            faults: plan.faults.iter().map(|fault| taking(&fault.action, is_told)).collect(),
            storms: plan.storms.iter().map(|storm| taking(&storm.action, is_told)).collect(),
        }
    }

    /// The messages that this fault or storm blocks.
    pub(super) fn get(&self, source: FaultSource) -> Option<Taking> {
        let (list, place) = match source {
            FaultSource::Fault(place) => (&self.faults, place),
            FaultSource::Storm(place) => (&self.storms, place),
        };
        list.get(place as usize).copied().flatten()
    }
}

/// The messages that an action blocks. `is_told` is whether receivers detect corruption.
fn taking(action: &Action, is_told: bool) -> Option<Taking> {
    match action {
        Action::Starve { kind, .. } => return Some(Taking::Withheld(*kind)),
        Action::NewAddress(_) => return Some(Taking::Calls(None)),
        Action::StaleAddress { callers, .. } => return Some(Taking::Calls(Some(*callers))),
        _ => {}
    }
    match action.on_frames()?.1 {
        FrameFault::Lose(Rate::ONE) | FrameFault::Misdirect(Rate::ONE) => Some(Taking::Frames),
        FrameFault::Corrupt(Rate::ONE, _) if is_told => Some(Taking::Frames),
        _ => None,
    }
}

/// Number of faults that withhold leaders' messages from a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct OfNode {
    heartbeats: u32,
    entries: u32,
}

impl OfNode {
    /// Counts a fault that begins or ends.
    pub(super) fn count(&mut self, taking: Taking, begins: bool) {
        match taking {
            Taking::Withheld(Traffic::Heartbeats) => step(&mut self.heartbeats, begins),
            Taking::Withheld(Traffic::Entries) => step(&mut self.entries, begins),
            _ => {}
        }
    }

    /// Whether it hears from no leader.
    pub(super) const fn is_all(&self) -> bool {
        self.heartbeats > 0 && self.entries > 0
    }
}

/// Increments the count if a fault begins, else decrements it.
pub(super) fn step(count: &mut u32, begins: bool) {
    *count = if begins { *count + 1 } else { count.saturating_sub(1) };
}
