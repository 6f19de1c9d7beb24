//! The pauses and slow syncs that real machines have, whether or not a run of the scenario meets one.
//!
//! They are measured if the scenario has the flushes of a real disk. **Otherwise they are an assumption, and
//! the advice says so.** A leader then stalls for over a second a given number of times a day. Stalls half as
//! long are four times as frequent. Half of them pause the process, and half hold up its disk.
//!
//! Long stalls are too rare to wait for. So trials find out how likely a stall of each length deposes the
//! leader, and that [`Fragility`] is weighted with the number of such stalls in a day.

use super::Laboratory;
use super::grid::{Setting, crash};
use squall_core::plan::{Action, Arrival, Cell, Clients, End, MeasuredFlushes, Plan, System, Target};
use squall_core::rng::Histogram;
use squall_core::statistics::{Interval, Z_95};
use squall_core::time::Duration;
use std::ops::Range;

/// How often a day a leader is assumed to stall for over a second, unless the user knows better.
pub(crate) const USUAL_STALLS: f64 = 1.0;

/// The needless elections a day that advice may lead to.
pub(super) const TOLERATED: f64 = 1.0;

/// Trials cover stalls from the minimum election timeout divided by this, to that timeout multiplied by it.
const RANGE: f64 = 4.0;

const DAY: f64 = 86_400.0;

/// How often a leader stalls, and for how long.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Stalls<'a> {
    /// This many a day are longer than a second.
    Assumed(f64),
    /// They are the slow ones of these flushes.
    Measured(&'a MeasuredFlushes),
}

impl<'a> Stalls<'a> {
    /// The stalls that the user gives, or else the plan's own. Flushes tell nothing about a leader that does
    /// not wait for them.
    pub(crate) fn of(plan: &'a Plan, given: Option<f64>) -> Self {
        match (given, &plan.extras.measured_flushes) {
            (None, Some(measured)) if plan.cluster.blocking => Self::Measured(measured),
            _ => Self::Assumed(given.unwrap_or(USUAL_STALLS)),
        }
    }

    /// The stalls a day that are longer than this many seconds.
    pub(super) fn longer_than(self, seconds: f64) -> f64 {
        match self {
            Self::Assumed(stalls) => stalls / (seconds * seconds),
            Self::Measured(it) => it.histogram.longer_than(duration(seconds)) * per_day(it),
        }
    }

    /// An upper estimate of the needless elections a day, without trials.
    pub(super) fn estimate(self, system: System, setting: Setting) -> f64 {
        let least = setting.least.as_secs_f64();
        match system {
            // Heartbeats don't wait for the disk, but a leader steps down after half the timeout.
            System::Consul | System::Nomad | System::Vault => self.longer_than(least / 2.0) / 2.0,
            _ => self.longer_than(least),
        }
    }

    /// The same with what a measurement may have missed: pauses between syncs, and stalls too rare for its
    /// length.
    pub(super) fn cautious_estimate(self, system: System, setting: Setting) -> f64 {
        let Self::Measured(measured) = self else { return self.estimate(system, setting) };
        let slow = poisson(measured.histogram.longer_than(setting.least)).high * per_day(measured);
        slow.max(Self::Assumed(USUAL_STALLS).estimate(system, setting))
    }
}

/// An upper estimate of the needless elections a day for a plan with this minimum election timeout, and this
/// number of assumed stalls. Without a system every such stall counts.
pub(super) fn estimate_for(plan: &Plan, least: Duration, stalls: f64) -> f64 {
    let stalls = Stalls::Assumed(stalls);
    match plan.extras.system {
        Some(system) => stalls.estimate(system, Setting { least, ..Setting::of(plan) }),
        None => stalls.longer_than(least.as_secs_f64()),
    }
}

/// The assumption in words.
pub(super) fn assumed(stalls: f64) -> String {
    format!(
        "Assumed, not measured: the leader stalls for over a second {} a day, and four times as often for over half a second.",
        if stalls == 1.0 { "once".into() } else { format!("{stalls} times") }
    )
}

fn duration(seconds: f64) -> Duration {
    Duration::from_nanos((seconds * 1e9) as u64)
}

/// What one flush of a measurement stands for in a day.
fn per_day(measured: &MeasuredFlushes) -> f64 {
    DAY / measured.over.as_secs_f64()
}

/// The 95 % interval of the mean of a Poisson variable that had this value, by Byar's approximation.
fn poisson(count: f64) -> Interval {
    let bound =
        |count: f64, z: f64| count * libm::pow(1.0 - 1.0 / (9.0 * count) + z / (3.0 * count.sqrt()), 3.0);
    Interval {
        low: if count > 0.0 { bound(count, -Z_95).max(0.0) } else { 0.0 },
        high: bound(count + 1.0, Z_95),
    }
}

/// How likely a stall of each length deposes the leader.
#[derive(Debug)]
pub(crate) struct Fragility {
    /// The minimum election timeout, in seconds.
    timeout: f64,
    /// For each band of lengths, the share of its trials with an election.
    shares: Vec<f64>,
}

impl Fragility {
    /// Makes four trials for each seed. `None` if that was interrupted.
    pub(crate) fn measure(
        plan: &Plan,
        stalls: Stalls<'_>,
        seeds: &Range<u64>,
        laboratory: &impl Laboratory,
    ) -> Option<Self> {
        let (setting, count) = (Setting::of(plan), 4 * (seeds.end - seeds.start));
        let mut fragility =
            Self { timeout: setting.least.as_secs_f64(), shares: vec![0.0; count as usize / 2] };
        let is_measured = matches!(stalls, Stalls::Measured(_));
        let plan = &if is_measured { with_writes_and_no_tail(plan) } else { plan.clone() };
        let one = |number: u64| {
            let length = duration(fragility.length((number / 2) as f64 + 0.5));
            let cell = match number % 2 {
                // The flush begins with the next write.
                _ if is_measured => trial(
                    plan,
                    length.saturating_add(between_writes(plan)),
                    Action::DiskStall(Target::Leader),
                ),
                0 => trial(plan, length, Action::Pause(Target::Leader)),
                _ => trial(plan, length, Action::DiskStall(Target::Leader)),
            };
            (cell, seeds.start.wrapping_add(number))
        };
        let trials = laboratory.trials(count, &one)?;
        for (number, trial) in trials.iter().enumerate() {
            // The fifth value of an election is its number of terms.
            fragility.shares[number / 2] += f64::from(trial.values[4].is_some_and(|terms| terms > 0)) / 2.0;
        }
        Some(fragility)
    }

    /// The seconds at which a band begins.
    fn length(&self, band: f64) -> f64 {
        self.timeout * libm::pow(RANGE, 2.0 * band / self.shares.len() as f64 - 1.0)
    }

    /// The needless elections a day that these stalls cause.
    pub(crate) fn needless_per_day(&self, stalls: Stalls<'_>) -> f64 {
        let longer = |band: usize| {
            if band < self.shares.len() { stalls.longer_than(self.length(band as f64)) } else { 0.0 }
        };
        self.shares
            .iter()
            .enumerate()
            .fold(0.0, |sum, (band, share)| sum + share * (longer(band) - longer(band + 1)))
    }

    /// Their 95 % interval. Its ends take the flushes of each bucket for as short, or as long, as they can
    /// have been.
    pub(crate) fn interval(&self, measured: &MeasuredFlushes) -> Interval {
        let (mut fewest, mut most, mut before) = (0.0, 0.0, 0.0);
        for (bound, count) in measured.histogram.buckets() {
            let share = self.share(bound.as_secs_f64());
            (fewest, most, before) = (fewest + before * *count as f64, most + share * *count as f64, share);
        }
        let (scale, expected) = (per_day(measured), self.needless_per_day(Stalls::Measured(measured)));
        Interval {
            low: expected.min(poisson(fewest).low * scale),
            high: expected.max(poisson(most).high * scale),
        }
    }

    /// The share of elections in the trials with stalls of about this many seconds.
    fn share(&self, seconds: f64) -> f64 {
        let bands = self.shares.len();
        let (band, reach) =
            ((0..bands).filter(|it| self.length(*it as f64) <= seconds).count(), bands.div_ceil(40));
        let near = &self.shares[band.saturating_sub(reach)..(band + reach).min(bands)];
        if band == 0 { 0.0 } else { near.iter().sum::<f64>() / near.len() as f64 }
    }
}

/// A trial with a fault that stalls the leader for this length.
fn trial(plan: &Plan, length: Duration, action: Action) -> Cell {
    let setting = Setting::of(plan);
    // Time for the first election, the stall, and the election after it.
    let mut cell = crash(plan, setting, length.saturating_add(setting.most.saturating_mul(6)));
    (cell.plan.faults[0].action, cell.plan.faults[0].end) = (action, End::For(length));
    cell
}

/// The mean time between two writes in trials of a slow flush.
fn between_writes(plan: &Plan) -> Duration {
    Duration::from_nanos((Setting::of(plan).least.nanos() / 25).max(1))
}

/// The plan for trials of one slow flush: a steady flow of writes brings it about, and the disks have no
/// others.
fn with_writes_and_no_tail(plan: &Plan) -> Plan {
    let (mut plan, least) = (plan.clone(), Setting::of(plan).least);
    let writer = r#"(format: 1, name: "writer", duration: "1s", cluster: (voters: 3), clients: (count: 1, mix: (put: 1)))"#;
    let (writer, _) = squall_language::scenario::read(writer).expect("a valid scenario");
    let arrival = Arrival::OpenLoop { mean: between_writes(&plan) };
    plan.clients = writer.clients.map(|it| Clients { arrival, timeout: least, ..it });
    (plan.extras.groups, plan.extras.clients_start) = Default::default();
    plan.extras.measured_flushes = plan.extras.measured_flushes.and_then(|measured| {
        let is_short = |(bound, _): &(Duration, u64)| bound.as_secs_f64() <= least.as_secs_f64() / RANGE;
        let short = measured.histogram.buckets().iter().copied().filter(is_short).collect();
        Some(MeasuredFlushes::new(measured.over, Histogram::new(short)?))
    });
    plan
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_interval_of_a_count_is_that_of_the_tables() {
        for (count, low, high) in
            [(0.0, 0.0, 3.689), (1.0, 0.025, 5.572), (10.0, 4.795, 18.390), (100.0, 81.364, 121.627)]
        {
            let interval = poisson(count);
            assert!((interval.low - low).abs() < 0.03 && (interval.high - high).abs() < 0.03, "{interval:?}");
        }
    }
}
