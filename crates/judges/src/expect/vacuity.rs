//! Whether a run in which nothing went wrong shows anything.
//!
//! A run without any leader, or without any completed operation, tests hardly a rule. It does not pass,
//! unless that is the scenario's purpose.
//!
//! **Some random runs show nothing by chance**, so a hunt is vacuous only if all its runs are.

use super::expectations::{Expected, Judgement};
use crate::measure::counters::Counters;
use crate::measure::service::Served;
use crate::words::format::counted;
use squall_core::check::Check;
use squall_core::plan::{Event, Expectation, Plan};
use squall_core::property::Property;

/// Why the run shows nothing, as the end of a sentence; none if it shows something.
pub(crate) fn lacking(
    plan: &Plan,
    (counters, service): (&Counters, &Served),
    checks: &[Check],
    expectations: &[Expected],
) -> Option<String> {
    let is_shown = |it: &Expected| it.verdict == Judgement::Held && shows_something(&it.expectation);
    // A script of a bug that was found shows that it does not come back.
    if plan.found.is_some() || expectations.iter().any(is_shown) {
        return None;
    }
    let acknowledged =
        |check: &Check| check.name == Property::AcknowledgedWrites.name() && check.examined() > 0;
    let is_served = service.done > 0 || checks.iter().any(acknowledged);
    let unserved = match service.invoked {
        0 => None,
        _ if is_served => None,
        1 => Some("the only operation of a client was not done".to_owned()),
        invoked => Some(format!("none of {} that clients began was done", counted(invoked, "operation"))),
    };
    match (counters.elections, unserved) {
        (0, None) => Some("no node ever led".into()),
        (0, Some(unserved)) => Some(format!("no node ever led, and {unserved}")),
        (_, unserved) => unserved,
    }
}

/// Whether this holds only if something happens, or says that nothing does. The others hold in a cluster that
/// never starts.
const fn shows_something(expectation: &Expectation) -> bool {
    match expectation {
        Expectation::TermAtMost(_)
        | Expectation::Members { .. }
        | Expectation::NoFailedTransfer { .. }
        | Expectation::NoLeaderWithoutQuorum { .. } => false,
        Expectation::Never(event) => matches!(event, Event::LeaderElected | Event::OperationDone),
        Expectation::LeaderChanges { at_least, at_most, .. } => {
            matches!(at_least, Some(1..)) || matches!(at_most, Some(0))
        }
        Expectation::Availability { at_most, .. } | Expectation::AvailabilityFor { at_most, .. } => {
            at_most.is_some()
        }
        Expectation::InState { at_least, at_most, .. } => {
            matches!((at_least, at_most), (Some(1..), _) | (None, None | Some(0)))
        }
        Expectation::Downtime { at_least, .. } => at_least.is_some(),
        Expectation::Latency { at_most, .. } => at_most.is_some(),
        Expectation::Count { at_least, .. } | Expectation::Lag { at_least, .. } => {
            matches!(at_least, Some(1..))
        }
        Expectation::LeaderWithin { .. }
        | Expectation::Progress { .. }
        | Expectation::NoProgress { .. }
        | Expectation::Returns { .. }
        | Expectation::Settled { .. }
        | Expectation::NoLaggards { .. }
        | Expectation::Sometimes(_)
        | Expectation::Linearizable
        | Expectation::ExactlyOnce
        | Expectation::Violates(_) => true,
    }
}
