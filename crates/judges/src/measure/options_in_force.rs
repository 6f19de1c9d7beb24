//! The settings that a node has at some time of a run.

use super::fault_sources::action;
use super::faults::FaultSpan;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Plan};
use squall_core::replica::Options;
use squall_core::time::Time;

/// The settings of a node at some time: its own, as the `Configure` faults among these have changed them.
pub fn options_at<'a>(
    plan: &Plan,
    faults: impl IntoIterator<Item = &'a FaultSpan>,
    node: NodeId,
    at: Time,
) -> Options {
    let mut options = plan.machine(node).raft;
    for fault in faults {
        let is_active = fault.from_ns.is_some_and(|from| from <= at.nanos())
            && fault.to_ns.is_none_or(|to| to > at.nanos());
        if is_active
            && fault.nodes.contains(node)
            && let Some(Action::Configure { raft, .. }) = action(plan, fault.source)
        {
            raft.apply(&mut options);
        }
    }
    options
}
