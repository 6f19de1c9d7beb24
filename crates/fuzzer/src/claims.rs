//! What software owes beyond safety depends on what it claims to have.

use crate::liveness_bounds::owed_recovery::Tested;
use crate::timers::Timers;
use squall_core::plan::{Action, Implementation, Plan, Strict};
use squall_core::replica::Software;
use squall_language::adapters::{self, SharedSoftware};

/// The software that runs a plan: the one given, or else the one that the plan names.
pub(crate) fn software_of(plan: &Plan, given: Option<SharedSoftware>) -> &'static dyn Software {
    match given {
        Some(own) => own,
        None => adapters::of(plan.cluster.implementation),
    }
}

/// Whether the software claims to have the options and requests of the plan.
///
/// Software that names some features as lacking claims all others. Software that says nothing about its
/// features may ignore any of them, and so does OmniPaxos, which is no Raft.
pub(crate) fn claims_features(plan: &Plan, software: &dyn Software, is_foreign: bool) -> bool {
    if is_foreign {
        !software.lacks().is_empty() || !software.offers().is_empty()
    } else {
        plan.cluster.implementation != Implementation::OmniPaxos
    }
}

/// The rules for single steps that the software has to keep in a random run.
pub(crate) fn strictness(plan: &Plan, given: Option<SharedSoftware>, tested: Tested) -> Strict {
    let mut strict = Strict::default();
    strict.defences = true;
    strict.steps = plan.cluster.implementation != Implementation::OmniPaxos;

    // The promises of most options are measured in election timeouts.
    let follows_timers = tested.timers == Timers::Drawn;

    // Software that does not offer `Configure` keeps the options with which it has started.
    let software = software_of(plan, given);
    let is_configured = plan.actions().any(|action| matches!(action, Action::Configure { .. }));
    let ignores_settings = is_configured && tested.is_foreign && !software.offers().contains(&"Configure");
    strict.options =
        follows_timers && !ignores_settings && claims_features(plan, software, tested.is_foreign);
    strict
}
