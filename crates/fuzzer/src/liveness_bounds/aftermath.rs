//! How long faults still have an effect after the last of them has ended. Times are in seconds.

use super::estimates::{duration, seconds, seconds_before_settling};
use crate::common_values::LONGEST_GAP_IN_MEANS;
use squall_core::plan::{Action, Plan, Storm};

/// By chance, this many times more faults of a storm may overlap than do on average.
const BUNCHING: f64 = 4.0;

/// Shorter gaps between the faults of a storm count as this long, to avoid a division by zero.
const SHORTEST_GAP: f64 = 1e-3;

/// How long delayed messages may still be in flight. Until then nodes may hear from an old candidate or
/// leader. A wait to reconnect counts too, since it keeps messages away for as long.
pub(super) fn late_messages(plan: &Plan) -> f64 {
    // At worst one message is delayed by all faults, one after the other.
    let mut total = 0.0;
    for fault in &plan.faults {
        total += longest_delay(&fault.action);
    }
    for storm in &plan.storms {
        total += longest_delay(&storm.action) * most_overlapping_faults(storm);
    }

    // A connection may have been backing off since the run began.
    total += seconds(plan.longest_tcp_backoff(duration(seconds_before_settling(plan) + total)));
    total + plan.cluster.rpc.reconnect_backoff.map_or(0.0, |(_, longest)| seconds(longest))
}

/// The longest time by which an action delays a message; 0 if it delays none.
fn longest_delay(action: &Action) -> f64 {
    match action {
        Action::Delay { by, .. } => seconds(by.max()),
        _ => 0.0,
    }
}

/// The most faults of a storm that may be in effect at once. A storm repeats one fault at random times.
///
/// If its faults last up to 1 s and come every 2 s on average, this is 1 + 4 * 1 / 2 = 3.
fn most_overlapping_faults(storm: &Storm) -> f64 {
    let length = seconds(storm.length.max());
    let longest_gap = seconds(storm.every.max()).max(SHORTEST_GAP);

    // On average `length / mean gap` other faults overlap with one. The longest gap of a drawn storm is a
    // fixed multiple of its mean gap.
    1.0 + BUNCHING * length / longest_gap * LONGEST_GAP_IN_MEANS as f64
}

/// The longest flush of a disk that a fault slows down; 0 without such a fault. The flush may begin just
/// before the fault ends.
pub(super) fn slow_flush(plan: &Plan) -> f64 {
    let mut longest: f64 = 0.0;
    for action in plan.actions() {
        if let Action::SlowDisk { flush, .. } = action {
            longest = longest.max(seconds(flush.max()));
        }
    }
    longest
}
