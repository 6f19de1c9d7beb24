//! The timers to try for a scenario that imitates no real system.
//!
//! No timers suit every network, so the grid is derived from the scenario's own latencies.

use crate::remedy::timers::setting::{Setting, one_way, typical};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;

/// The minimum election timeouts to try, in halves of the time for one message and one flush.
const LEAST_IN_HALVES: [u64; 7] = [3, 4, 6, 10, 20, 30, 60];

/// The widths of the range of timeouts to try, in halves of the minimum timeout.
const SPREADS_IN_HALVES: [u64; 3] = [1, 2, 4];

/// The numbers of heartbeats in one minimum election timeout to try.
const HEARTBEATS_PER_TIMEOUT: [u64; 2] = [2, 5];

/// No election timeout is derived from a time below this, in nanoseconds.
const FINEST: u64 = 100_000;

/// The settings to try for a plan, its own among them, in order.
pub(crate) fn grid(plan: &Plan) -> Vec<Setting> {
    let mut settings = vec![Setting::of(plan)];
    for least in minimum_timeouts(plan) {
        for halves in SPREADS_IN_HALVES {
            let spread = (least / 2).saturating_mul(halves);
            let most = round(least.saturating_add(spread));
            for heartbeats in HEARTBEATS_PER_TIMEOUT {
                settings.push(Setting {
                    least: Duration::from_nanos(least),
                    most: Duration::from_nanos(most),
                    heartbeat: Duration::from_nanos(round(least / heartbeats).max(1)),
                });
            }
        }
    }

    settings.sort_shared();
    settings.dedup();
    settings
}

/// The minimum election timeouts to try for a plan, in nanoseconds.
///
/// With 1 ms for a message and 1 ms for a flush, they are 3, 4, 6, 10, 20, 30 and 60 ms, and then the
/// thesis's 10 and 20 ms.
fn minimum_timeouts(plan: &Plan) -> Vec<u64> {
    // Each step of an election takes a message and a flush, so their time is the natural unit.
    let unit = one_way(plan).saturating_add(typical(&plan.cluster.disk.flush)).nanos().max(FINEST);
    let mut timeouts = Vec::new();
    for halves in LEAST_IN_HALVES {
        timeouts.push(round(unit.saturating_mul(halves) / 2));
    }

    // The advice says how the thesis's rule does, so both ends of its range are tried too.
    let (low, high) = thesis_rule(plan);
    for end in [low, high] {
        if end.nanos() >= FINEST {
            timeouts.push(end.nanos());
        }
    }
    timeouts
}

/// The minimum election timeout by the Raft thesis (section 9): 10 to 20 times the one-way latency.
pub(crate) fn thesis_rule(plan: &Plan) -> (Duration, Duration) {
    let one_way = one_way(plan);
    (one_way.saturating_mul(10), one_way.saturating_mul(20))
}

/// A number rounded to two significant digits, as people would write a timer.
fn round(nanos: u64) -> u64 {
    let mut unit = 1;
    while nanos / unit >= 100 {
        unit *= 10;
    }
    nanos.saturating_add(unit / 2) / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_rounded_to_two_digits() {
        for (nanos, rounded) in [(0, 0), (99, 99), (123, 120), (1_250, 1_300), (7_777_777, 7_800_000)] {
            assert_eq!(round(nanos), rounded);
        }
    }
}
