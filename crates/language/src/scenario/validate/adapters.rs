//! Whether the implementation can express what the scenario asks for.

use crate::adapters::{self, Place};
use crate::scenario::notes::Notes;
use crate::scenario::path::{CLUSTER, FAULTS, STORM};
use squall_core::plan::Plan;

/// In a cluster that is like a real system, takes out the settings of Raft that the implementation can't
/// express: it stands for that system's library, and follows its own rules. Warns of those that the scenario
/// gives itself.
pub(super) fn leave_to_library(plan: &mut Plan, notes: &mut Notes<'_>) {
    if plan.cluster.system.is_none() {
        return;
    }
    let raft = CLUSTER.field("raft");
    for found in adapters::unexpressed(plan) {
        if let Place::Raft(field) = found.place
            && notes.is_written(&raft.field(field))
        {
            let name = plan.cluster.implementation.name();
            let message = format!("`{name}` runs without `{}`: {}", found.switch, found.why);
            notes.warn(&raft.field(field), message, "remove it, or run Squall's Raft to see its effect");
        }
    }
    adapters::restrict_at(plan, |place| matches!(place, Place::Raft(_)));
}

/// Notes an implementation that this build has no adapter for, and whatever it can't express. What helps
/// depends on whether the caller has named it, or the scenario.
pub(super) fn check(plan: &Plan, is_named_by_caller: bool, notes: &mut Notes<'_>) {
    let implementation = plan.cluster.implementation;
    let name = implementation.name();
    if let Some((message, help)) = adapters::missing(implementation) {
        notes.error(&CLUSTER.field("implementation"), message, help);
        return;
    }
    for found in adapters::unexpressed(plan) {
        let message = format!("`{name}` can't express `{}`: {}", found.switch, found.why);
        let help = match is_named_by_caller {
            _ if adapters::handed_in(implementation).is_some() => "remove it from the scenario",
            true => "remove it, or run it with another implementation: `--implementation Squall`",
            false => "remove it, or write `implementation: Squall`",
        };
        match found.place {
            Place::Cluster(field) => notes.error(&CLUSTER.field(field), message, help),
            Place::Rpc(field) => notes.error(&CLUSTER.field("rpc").field(field), message, help),
            Place::Raft(field) => notes.error(&CLUSTER.field("raft").field(field), message, help),
            Place::Fault(place) => notes.error(&FAULTS.item(place).field("do"), message, help),
            Place::Storm(place) => notes.error(&STORM.item(place).field("do"), message, help),
        }
    }
}
