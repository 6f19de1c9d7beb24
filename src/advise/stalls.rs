//! The pauses and slow syncs that real machines have, whether or not a scenario has them.
//!
//! **This is an assumption, and the advice says so.** A leader stalls for over a second a given number of times a day. Stalls half as
//! long are four times as frequent. Half of them pause the process, and half hold up its disk.

use super::grid::{Setting, crash};
use squall_core::plan::{Action, Cell, End, Plan, System, Target};
use squall_core::time::Duration;

/// How often a day a leader is assumed to stall for over a second, unless the user knows better.
pub(crate) const USUAL_STALLS: f64 = 1.0;

/// The needless elections a day that advice may lead to.
pub(super) const TOLERATED: f64 = 1.0;

/// Trials cover stalls from the minimum election timeout divided by this, to that timeout multiplied by it.
const RANGE: f64 = 4.0;

/// The stalls a day that are longer than this, for one a day that is longer than a second.
fn longer_than(seconds: f64) -> f64 {
    1.0 / (seconds * seconds)
}

/// An upper estimate of the needless elections a day, without trials.
pub(super) fn estimate(system: System, setting: Setting, stalls: f64) -> f64 {
    let least = setting.least.as_secs_f64();
    match system {
        // Heartbeats don't wait for the disk, but a leader steps down after half the timeout.
        System::Consul | System::Nomad | System::Vault => stalls / 2.0 * longer_than(least / 2.0),
        _ => stalls * longer_than(least),
    }
}

/// The same for a plan with this minimum election timeout. Without a system every such stall counts.
pub(super) fn estimate_for(plan: &Plan, least: Duration, stalls: f64) -> f64 {
    match plan.extras.system {
        Some(system) => estimate(system, Setting { least, ..Setting::of(plan) }, stalls),
        None => stalls * longer_than(least.as_secs_f64()),
    }
}

/// The assumption in words.
pub(super) fn assumed(stalls: f64) -> String {
    format!(
        "Assumed, not measured: the leader stalls for over a second {} a day, and four times as often for over half a second.",
        if stalls == 1.0 { "once".into() } else { format!("{stalls} times") }
    )
}

/// One of `count` trials in which the leader stalls, and for how many stalls a day it stands if one a day is longer than a second.
///
/// Long stalls are rare, so drawing lengths at random would hardly show any. Each trial has its own length instead.
pub(super) fn trial(plan: &Plan, setting: Setting, (number, count): (u64, u64)) -> (Cell, f64) {
    let (band, bands) = ((number / 2) as f64, (count / 2) as f64);
    let length = |band: f64| setting.least.as_secs_f64() * libm::pow(RANGE, 2.0 * band / bands - 1.0);
    let beyond = if band + 1.0 < bands { longer_than(length(band + 1.0)) } else { 0.0 };
    let stall = Duration::from_nanos((length(band + 0.5) * 1e9) as u64);
    // Time for the first election, the stall, and the election after it.
    let mut cell = crash(plan, setting, stall.saturating_add(setting.most.saturating_mul(6)));
    cell.plan.faults[0].end = End::For(stall);
    cell.plan.faults[0].action = if number.is_multiple_of(2) {
        Action::Pause(Target::Leader)
    } else {
        Action::DiskStall(Target::Leader)
    };
    (cell, (longer_than(length(band)) - beyond) / 2.0)
}
