//! Nodes that serve no messages for long, because they wait for a slow disk. No record shows a message while it waits there.

use crate::report::sources;
use squall_core::collections::SortedMap;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Plan};
use squall_core::time::Duration;
use squall_core::trace::{Body, FaultSource};

/// Tracks the nodes that block on flushes of more than a given time.
#[derive(Clone, Debug)]
pub(super) struct Blocked {
    /// The nodes that serve nothing during a flush.
    blocking: NodeSet,
    /// The nodes whose disks are always slow.
    always: NodeSet,
    /// The faults and storms of the plan that make flushes that long.
    sources: Vec<FaultSource>,
    /// The nodes of each such fault that is active, by its number.
    active: SortedMap<u32, NodeSet>,
}

impl Blocked {
    pub(super) fn new(plan: &Plan, long: Duration) -> Self {
        let slows = |action: &Action| matches!(action, Action::SlowDisk { flush, .. } if flush.max() > long);
        let blocking = || plan.machines().filter(|machine| machine.blocking);
        Self {
            blocking: blocking().map(|machine| machine.id).collect(),
            always: blocking()
                .filter(|machine| machine.flush.max() > long)
                .map(|machine| machine.id)
                .collect(),
            sources: sources::matching(plan, slows),
            active: SortedMap::new(),
        }
    }

    /// Notes the beginning or the end of a fault.
    pub(super) fn take(&mut self, body: &Body) {
        match *body {
            Body::FaultStarted { fault, source, nodes, .. } if self.sources.contains(&source) => {
                self.active.insert(fault, nodes.intersection(self.blocking));
            }
            Body::FaultEnded { fault, .. } => _ = self.active.remove(&fault),
            _ => {}
        }
    }

    pub(super) fn contains(&self, node: NodeId) -> bool {
        self.always.contains(node) || self.active.values().any(|nodes| nodes.contains(node))
    }
}
