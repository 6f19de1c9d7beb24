//! Runs that broke off because an adapter reported an impossible effect, or something that it can't
//! simulate. They say nothing about the library.

use squall_core::plan::Plan;
use squall_core::replica::EffectCheck;
use squall_judges::report::{Judges, Outcome};
use std::sync::OnceLock;

static REFUSE: OnceLock<fn(&str) -> !> = OnceLock::new();

/// Has `refuse` called with the message of such a run, which then gets no report. The first call counts.
pub fn on_impossible_effect(refuse: fn(&str) -> !) {
    let _ = REFUSE.set(refuse);
}

/// Adds the time to the message of such a run, and refuses the run if the program has asked for that.
pub(super) fn settle(mut outcome: Outcome, plan: &Plan, judges: &Judges) -> Outcome {
    let Some(message) = outcome.panicked.as_mut() else { return outcome };
    if message.starts_with(EffectCheck::IMPOSSIBLE) {
        *message = format!("at {} the adapter reported {message}", outcome.end);
    } else if !message.starts_with(EffectCheck::UNSUPPORTED) {
        return outcome;
    }

    // A library that has broken a rule may do anything afterwards. The rule is the finding then.
    if let Some(refuse) = REFUSE.get().filter(|_| judges.first_violation().is_none()) {
        refuse(&format!("{}, seed {}: {message}", plan.name, plan.seed));
    }
    outcome
}
