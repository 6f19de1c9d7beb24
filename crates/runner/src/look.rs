//! Stops a run at some time, to look at its state.

use super::panics::{Panicked, contain};
use super::running::{Running, Watcher};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::world::View;
use squall_judges::{FaultSpan, Judges};

/// The state of a run at some time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look {
    /// The nodes, the leader and the links.
    pub view: View,
    /// The faults that are active.
    pub faults: Vec<FaultSpan>,
    /// Whether safety was violated and the plan does not expect that.
    pub violated: bool,
}

/// Runs a plan until everything at `time` has happened, and returns its state.
///
/// # Errors
/// If the run panicked before.
pub fn look(plan: &Plan, time: Time, judges: &mut Judges) -> Result<Look, Panicked> {
    let mut view = contain(|| {
        let mut world = Running::new(plan, plan.seed, Watcher::Judges(judges));
        world.run_until((time + Duration::from_nanos(1)).min(Time::ZERO + plan.duration));
        world.0.view()
    })?;
    view.leader = judges.metrics().effective_leader().map(|(leader, _)| leader);
    let mut faults = judges.metrics().faults();
    faults.retain(|fault| fault.from_ns.is_some() && fault.to_ns.is_none());
    Ok(Look { view, faults, violated: judges.accuse() })
}
