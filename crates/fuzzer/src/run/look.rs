//! Stops a run at some time, to look at its state.

use super::panics::{Panicked, contain};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_core::world::{View, World};
use squall_judges::report::{FaultSpan, Judges};
use squall_language::adapters;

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
        let software = adapters::of(plan.cluster.implementation);
        let mut world = World::new(plan, software, plan.seed, &mut *judges as &mut dyn Observer);
        world.run_until((time + Duration::from_nanos(1)).min(Time::ZERO + plan.duration));
        world.view()
    })?;
    view.leader = judges.metrics().effective_leader().map(|(leader, _)| leader);
    let mut faults = judges.metrics().faults();
    faults.retain(|fault| fault.from_ns.is_some() && fault.to_ns.is_none());
    Ok(Look { view, faults, violated: judges.accuse() })
}
