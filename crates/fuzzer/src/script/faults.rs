//! The times and targets of scripted faults.

use squall_core::ids::NodeSet;
use squall_core::plan::{End, Fault, Start, Target};
use squall_core::time::Time;

/// When a scripted fault begins.
pub fn begin(fault: &Fault) -> Time {
    match fault.start {
        Start::At(at) => at,
        Start::When { .. } => Time::ZERO,
    }
}

/// When a scripted fault ends.
pub fn finish(fault: &Fault) -> Option<Time> {
    match fault.end {
        End::Never | End::When(_) => None,
        End::Until(until) => Some(until),
        End::For(length) => Some(begin(fault) + length),
    }
}

/// The simplest target for a set of nodes.
pub fn target_for(nodes: NodeSet) -> Target {
    match nodes.iter().collect::<Vec<_>>()[..] {
        [node] => Target::Node(node),
        _ => Target::Nodes(nodes),
    }
}
