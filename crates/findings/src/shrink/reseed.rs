//! Rerolls: a plan with random faults is run again with another seed, fewer faults and mostly less time.
//!
//! Shrinking works on a *script*, in which "crash each new leader" has become "crash n2 at 3.1 s". Once an
//! earlier fault is removed, n2 may no longer lead then. So a late failure is often easier to find again
//! early in another run than to cut down.

use super::subset::lighten_load;
use squall_core::plan::{Fault, Milestone, Plan};
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{drop_events_after_end, drop_recovery};

/// A reroll drops one storm in N, and one other fault in 2N. N is drawn from these numbers.
const DROPPED_ONE_IN: [u64; 3] = [2, 4, 16];

/// Whether another seed gives a plan other faults: it has storms, which repeat a fault at random, or faults
/// that wait for a milestone such as an election. No fault may wait for another, which a reroll could drop.
pub(crate) fn can_reroll(plan: &Plan) -> bool {
    let milestones = || plan.faults.iter().flat_map(Fault::milestones);
    let is_random = !plan.storms.is_empty() || milestones().next().is_some();
    let waits_for_fault =
        milestones().any(|milestone| matches!(milestone, Milestone::Fault(_) | Milestone::End(_)));
    is_random && !waits_for_fault
}

/// The `number`-th reroll of a plan that fails at this time.
pub(crate) fn reroll(plan: &Plan, at: Time, number: u64) -> Plan {
    let mut stream = Stream::new(number, "reroll", 0, 0);
    let mut draw_below = |bound| below(stream.word(), bound);
    let mut other = Plan { seed: number + 1, ..plan.clone() };
    drop_recovery(&mut other);

    // The run lasts from two to five quarters of the time that the failure took.
    let quarter_ms = at.nanos() / 1_000_000 / 4;
    let quarters = 2 + draw_below(4);
    other.duration = Duration::from_millis(quarter_ms * quarters + 1).min(plan.duration);
    let end = Time::ZERO + other.duration;

    // Drop storms and faults at random, and fit the rest into the shorter run.
    let dropped_one_in = DROPPED_ONE_IN[draw_below(DROPPED_ONE_IN.len() as u64) as usize];
    other.retain_storms(|storm| draw_below(dropped_one_in) > 0 && storm.during.0 < end);
    for storm in other.storms.iter_mut().filter(|storm| !storm.is_automation) {
        storm.during.1 = storm.during.1.min(end);
    }
    other.faults.retain(|_| draw_below(2 * dropped_one_in) > 0);
    drop_events_after_end(&mut other);

    // One reroll in six has no load, and another a light one.
    match draw_below(6) {
        0 => other.clients = None,
        1 => lighten_load(&mut other),
        _ => {}
    }
    other
}
