//! The one rule that no fault waives: clients keep their data.
//!
//! Faults that break Raft's assumptions waive its rules, and so does an expected violation. But whoever reads
//! only an exit code takes a pass for "no data was lost". So a run fails if it loses an acknowledged write,
//! or if replicas apply different commands, unless its scenario says that it is meant to show this.

use super::lost_writes::WriteAudit;
use squall_core::check::{Check, Property, Verdict, Violation};
use squall_core::plan::{Expectation, Plan};
use squall_core::view::View;

/// The name of the rule. A report lists it only if it is broken.
pub const DATA_SAFETY: &str = "data safety";

/// The line of a scenario that allows the loss.
pub const ALLOW_DATA_LOSS: &str = "allow_data_loss: true";

/// Whether a run of this plan could lose data that its scenario does not expect to lose, and still pass
/// Raft's own rules.
pub(super) fn needs_audit(plan: &Plan) -> bool {
    let mut expected = plan.expectations.iter().filter_map(|expectation| match expectation {
        Expectation::Violates(property) => Some(*property),
        _ => None,
    });
    let may_go_unnoticed = plan.can_lose_data() || expected.clone().next().is_some();

    // These rules are about the loss itself, and a planted bug is there to show all that follows from it.
    let about_loss = [Property::AcknowledgedWrites, Property::CommittedChain, Property::LeaderCompleteness];
    let expects_loss = expected.any(|property| plan.breaks_raft() || about_loss.contains(&property));
    may_go_unnoticed && !expects_loss && !plan.allows_data_loss
}

/// The broken rule, if the audit has found a loss.
pub(super) fn broken_by(audit: &WriteAudit, view: &View) -> Option<Check> {
    let (lost, divergence) = (audit.lost(view), audit.divergence());
    let harm = match (lost, divergence) {
        (Some(lost), _) => lost.headline(),
        (None, Some(divergence)) => divergence.to_string(),
        (None, None) => return None,
    };

    let (record, time) = divergence.map(|first| first.seen).or(audit.last_damage())?;
    let message = format!("{harm}. If the scenario is meant to show that, add `{ALLOW_DATA_LOSS}`");
    Some(Check {
        name: DATA_SAFETY,
        about: "no acknowledged write is lost, and replicas apply the same commands",
        verdict: Verdict::Violated(Violation { record, time, message, count: 1, examined: 1 }),
    })
}
