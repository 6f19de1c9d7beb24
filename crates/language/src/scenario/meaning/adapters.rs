//! Whether the implementation can express what the scenario asks for.

use crate::adapters::{self, Place};
use crate::scenario::notes::Notes;
use crate::scenario::path::{CLUSTER, FAULTS, STORM};
use squall_core::plan::Plan;

/// Notes an implementation that this build has no adapter for, and whatever it can't express. What helps depends on whether the caller has
/// named it, or the scenario.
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
