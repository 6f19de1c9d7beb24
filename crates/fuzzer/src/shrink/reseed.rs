//! Rerolls: a plan with random faults, made shorter and thinner, with other luck.
//!
//! In a script, faults no longer follow their targets, such as each new leader. So a late failure is often
//! easier to find again early in another run than to cut down.

use super::remove::{drop_events_after_end, drop_recovery};
use super::subset::lighten_load;
use squall_core::plan::{Fault, Milestone, Plan};
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};

/// Whether a plan has faults that depend on luck, and none that depend on each other.
pub(crate) fn can_reroll(plan: &Plan) -> bool {
    let milestones = || plan.faults.iter().flat_map(Fault::milestones);
    let is_random = !plan.storms.is_empty() || milestones().next().is_some();
    is_random && !milestones().any(|it| matches!(it, Milestone::Fault(_) | Milestone::End(_)))
}

/// The `number`-th reroll of a plan that fails at this time.
pub(crate) fn reroll(plan: &Plan, at: Time, number: u64) -> Plan {
    let mut stream = Stream::new(number, "reroll", 0, 0);
    let mut one_of = |many| below(stream.word(), many);
    let mut other = Plan { seed: number + 1, ..plan.clone() };
    drop_recovery(&mut other);
    // From half as long as the failure took to a little longer.
    other.duration = Duration::from_millis(at.nanos() / 4_000_000 * (2 + one_of(4)) + 1).min(plan.duration);
    let end = Time::ZERO + other.duration;
    let dropped = [2, 4, 16][one_of(3) as usize];
    other.retain_storms(|storm| one_of(dropped) > 0 && storm.during.0 < end);
    other.storms.iter_mut().for_each(|storm| storm.during.1 = storm.during.1.min(end));
    other.faults.retain(|_| one_of(2 * dropped) > 0);
    drop_events_after_end(&mut other);
    match one_of(6) {
        0 => other.clients = None,
        1 => lighten_load(&mut other),
        _ => {}
    }
    other
}
