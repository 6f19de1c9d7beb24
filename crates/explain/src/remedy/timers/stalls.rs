//! The pauses and slow syncs that real machines have, whether or not a run of the scenario meets one.
//!
//! A leader that stalls for longer than the election timeout is replaced, although it would have come back.
//! Such an election is *needless*, and is the cost of short timers.
//!
//! Stalls are measured if the scenario has the flushes of a real disk. **Otherwise they are an assumption,
//! and the advice says so.** A leader then stalls for over a second a given number of times a day. Stalls
//! half as long are four times as frequent. Half of them pause the process, and half hold up its disk.
//!
//! This file estimates the needless elections by calculation. `fragility` finds them by trials.

use super::setting::Setting;
use crate::remedy::rollout::deployable::uses_hashicorp_raft;
use squall_core::plan::{MeasuredFlushes, Plan, System};
use squall_core::statistics::{Interval, Z_95};
use squall_core::time::Duration;

/// How often a day a leader is assumed to stall for over a second, unless the user knows better.
pub const USUAL_STALLS: f64 = 1.0;

/// The most needless elections a day that advice may lead to.
pub(crate) const TOLERATED: f64 = 1.0;

const SECONDS_PER_DAY: f64 = 86_400.0;

/// How often a leader stalls, and for how long.
#[derive(Clone, Copy, Debug)]
pub enum Stalls<'a> {
    /// This many a day are longer than a second.
    Assumed(f64),
    /// They are the slow ones of these flushes.
    Measured(&'a MeasuredFlushes),
    /// The usual ones, and those that logs show `over` some time. `lengths` has the shortest first.
    Logged { lengths: &'a [Duration], over: Duration },
}

impl<'a> Stalls<'a> {
    /// The stalls for a plan. `given` is the user's own number of stalls a day, and overrides all else.
    pub fn of(plan: &'a Plan, given: Option<f64>) -> Self {
        if let Some(per_day) = given {
            return Self::Assumed(per_day);
        }

        // Flushes tell nothing about a leader that does not wait for them.
        match &plan.cluster.disk.measured {
            Some(flushes) if plan.cluster.disk.blocking => Self::Measured(flushes),
            _ => Self::Assumed(USUAL_STALLS),
        }
    }

    /// How many stalls a day of over a second are only assumed; `None` if they are measured.
    pub(crate) const fn assumed_per_day(self) -> Option<f64> {
        match self {
            Self::Assumed(per_day) => Some(per_day),
            Self::Logged { .. } => Some(USUAL_STALLS),
            Self::Measured(_) => None,
        }
    }

    /// The number of stalls a day that are longer than this many seconds.
    pub(crate) fn longer_than(self, seconds: f64) -> f64 {
        match self {
            // Stalls half as long are four times as frequent.
            Self::Assumed(over_a_second) => over_a_second / (seconds * seconds),
            Self::Logged { lengths, over } => {
                let longer =
                    lengths.len() - lengths.partition_point(|length| length.as_secs_f64() <= seconds);
                Self::Assumed(USUAL_STALLS).longer_than(seconds)
                    + longer as f64 * SECONDS_PER_DAY / over.as_secs_f64()
            }
            Self::Measured(flushes) => {
                flushes.histogram.longer_than(from_seconds(seconds)) * scale_to_day(flushes)
            }
        }
    }

    /// An upper estimate of the needless elections a day with these timers, without trials.
    pub(crate) fn estimate(self, system: System, setting: Setting) -> f64 {
        let timeout = setting.least.as_secs_f64();
        if uses_hashicorp_raft(system) {
            // A leader steps down after half the timeout. Its heartbeats don't wait for the disk, so only the
            // half of the stalls that pause the process count.
            self.longer_than(timeout / 2.0) / 2.0
        } else {
            self.longer_than(timeout)
        }
    }

    /// Like [`estimate`](Self::estimate), but allows for what a measurement of flushes may have missed.
    pub(crate) fn cautious_estimate(self, system: System, setting: Setting) -> f64 {
        let Self::Measured(flushes) = self else { return self.estimate(system, setting) };

        // A short measurement may have met fewer slow flushes than usual, or none.
        let slow_flushes = flushes.histogram.longer_than(setting.least);
        let from_flushes = poisson_interval(slow_flushes).high * scale_to_day(flushes);

        // It does not see pauses between flushes at all, so those are assumed.
        let from_pauses = Self::Assumed(USUAL_STALLS).estimate(system, setting);
        from_flushes.max(from_pauses)
    }
}

/// The shortest pause that can depose a leader, if a plan had the minimum election timeout `least`. A leader
/// that checks its quorum may step down before any follower times out.
pub(crate) fn deposing_pause(plan: &Plan, least: Duration) -> Duration {
    let lease =
        plan.cluster.system.is_some_and(uses_hashicorp_raft).then(|| Duration::from_nanos(least.nanos() / 2));
    let check = plan.cluster.raft.quirks.quorum_timeout.or(lease).filter(|_| plan.cluster.raft.check_quorum);
    check.map_or(least, |check| check.min(least))
}

/// An upper estimate of the needless elections a day, if a plan had the minimum election timeout `least`, and
/// its leader stalled for over a second `stalls_per_day` times a day.
pub(crate) fn estimate_for(plan: &Plan, least: Duration, stalls_per_day: f64) -> f64 {
    let stalls = Stalls::Assumed(stalls_per_day);
    match plan.cluster.system {
        Some(system) => stalls.estimate(system, Setting { least, ..Setting::of(plan) }),
        // Nothing is known of the software, so every stall beyond the timeout counts.
        None => stalls.longer_than(least.as_secs_f64()),
    }
}

/// Whether a plan may get these timers on machines that stall this often a day. Timers that are no shorter
/// than the plan's own always may, since they make nothing worse.
pub(crate) fn stands_stalls(plan: &Plan, setting: Setting, stalls_per_day: f64) -> bool {
    setting.least >= Setting::of(plan).least || estimate_for(plan, setting.least, stalls_per_day) <= TOLERATED
}

/// The sentence that tells the user which stalls are assumed.
pub(crate) fn assumption_in_words(stalls_per_day: f64) -> String {
    let how_often = if stalls_per_day == 1.0 { "once".into() } else { format!("{stalls_per_day} times") };
    format!(
        "Assumed, not measured: the leader stalls for over a second {how_often} a day, and four times as \
         often for over half a second."
    )
}

/// Says which stalls are assumed, and how to do better.
pub(crate) fn assumption(stalls_per_day: f64, system: Option<System>) -> String {
    let better = system.map_or("Count your own stalls before you rely on that.".into(), how_to_measure);
    format!("{} {better}", assumption_in_words(stalls_per_day))
}

/// The sentence that tells the user how to replace the assumption by a measurement.
fn how_to_measure(system: System) -> String {
    let metric = match system {
        System::Etcd => {
            return "To measure slow syncs, give etcd's /metrics to `squall diagnose --out`, or give `squall \
                    advise` your own number with --stalls."
                .into();
        }
        System::Pd => "etcd_disk_wal_fsync_duration_seconds".into(),
        System::Tikv => "tikv_raftstore_append_log_duration_seconds".into(),
        _ => format!("{}.raft.leader.lastContact", system.name().to_lowercase()),
    };
    format!(
        "To measure, count how many times a day the metric {metric} exceeds a second, and give `squall advise` that \
         number with --stalls."
    )
}

pub(crate) fn from_seconds(seconds: f64) -> Duration {
    Duration::from_nanos((seconds * 1e9) as u64)
}

/// The factor that turns a count within a measurement into a count for a day.
pub(crate) fn scale_to_day(flushes: &MeasuredFlushes) -> f64 {
    SECONDS_PER_DAY / flushes.over.as_secs_f64()
}

/// The 95 % interval of the mean number of rare events, if this many were counted once.
pub(crate) fn poisson_interval(count: f64) -> Interval {
    // Byar's approximation of the limits for a Poisson variable. `z` is a quantile of the normal
    // distribution.
    let limit =
        |count: f64, z: f64| count * libm::pow(1.0 - 1.0 / (9.0 * count) + z / (3.0 * count.sqrt()), 3.0);

    let low = if count > 0.0 { limit(count, -Z_95).max(0.0) } else { 0.0 };
    Interval { low, high: limit(count + 1.0, Z_95) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interval_of_a_count_is_that_of_the_tables() {
        for (count, low, high) in
            [(0.0, 0.0, 3.689), (1.0, 0.025, 5.572), (10.0, 4.795, 18.390), (100.0, 81.364, 121.627)]
        {
            let interval = poisson_interval(count);
            assert!((interval.low - low).abs() < 0.03 && (interval.high - high).abs() < 0.03, "{interval:?}");
        }
    }

    #[test]
    fn halved_timeouts_meet_four_times_as_many_assumed_stalls() {
        let elections = |system, millis| {
            let time = Duration::from_millis(millis);
            Stalls::Assumed(1.0).estimate(system, Setting { least: time, most: time, heartbeat: time })
        };
        assert_eq!(elections(System::Etcd, 1_000), 1.0);
        assert_eq!(elections(System::Etcd, 500), 4.0);
        assert_eq!(elections(System::Consul, 1_000), 2.0, "half of the stalls over half a second");
    }
}
