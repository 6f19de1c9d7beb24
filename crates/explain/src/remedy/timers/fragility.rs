//! Finds by trials how many needless elections a day the stalls of a leader cause.
//!
//! Long stalls are too rare to wait for. So trials stall the leader on purpose, and show how likely a stall
//! of each length deposes it. That likelihood is then weighted with the number of such [`Stalls`] in a day.
//!
//! The lengths are divided into *bands*, from a quarter of the minimum election timeout to four times that
//! timeout. Each band begins a constant factor later than the one before. Most bands are far from the
//! length at which stalls begin to depose the leader, and `threshold` spares most of their trials.

use super::calm_trials::{crash, had_election};
use super::setting::Setting;
use super::stalls::{Stalls, from_seconds, poisson_interval, scale_to_day};
use super::threshold;
use squall_core::plan::{Action, Arrival, Cell, Clients, End, MeasuredFlushes, Plan, Target};
use squall_core::rng::Histogram;
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_experiment::Runner;
use std::ops::Range;

/// The bands reach from the minimum election timeout divided by this, to that timeout multiplied by it.
const RANGE: f64 = 4.0;

/// The most trials that are made for each seed that the user gives.
pub(crate) const STALL_TRIALS_PER_SEED: u64 = 4;

/// Number of trials in each band. With assumed stalls one pauses the process, and one holds up the disk.
const TRIALS_PER_BAND: u64 = 2;

/// Number of bands that are tried first, to see at which lengths the outcome is in doubt.
const SAMPLED_BANDS: usize = 16;

/// One band has too few trials to be read alone. So it is averaged with one in this many of all bands to
/// either side.
const SMOOTHING: usize = 40;

/// Number of writes in one minimum election timeout, in trials of a slow flush.
const WRITES_PER_TIMEOUT: u64 = 25;

/// A scenario of which only the client is used. It does nothing but write.
const WRITER: &str = r#"(format: 1, name: "writer", duration: "1s", cluster: (voters: 3),
    clients: (count: 1, mix: (put: 1)))"#;

/// How likely a stall of each length deposes the leader.
#[derive(Debug)]
pub(crate) struct Fragility {
    /// The minimum election timeout, in seconds.
    timeout: f64,
    /// For each band, the share of its trials that had an election.
    shares: Vec<f64>,
}

impl Fragility {
    /// Makes the trials for a plan; `None` if they were interrupted. More seeds give more and narrower bands.
    pub(crate) fn measure(
        plan: &Plan,
        stalls: Stalls<'_>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Self> {
        let count = STALL_TRIALS_PER_SEED * (seeds.end - seeds.start);
        let bands = (count / TRIALS_PER_BAND) as usize;
        let mut fragility = Self { timeout: Setting::of(plan).least.as_secs_f64(), shares: vec![0.0; bands] };

        let plan = match stalls {
            Stalls::Measured(_) => with_writes_and_no_slow_flushes(plan),
            Stalls::Assumed(_) | Stalls::Logged { .. } => plan.clone(),
        };

        // A pause may depose a leader far sooner than a slow disk does. So the first trials of all bands are
        // one row with its own threshold, and the second trials are another.
        let stride = if runner.stops_early { bands.div_ceil(SAMPLED_BANDS) } else { 1 };
        for row in 0..TRIALS_PER_BAND {
            // Each trial stalls the leader for the length in the middle of its band, with a seed of its own.
            let trial_of = |band: usize| {
                let length = from_seconds(fragility.seconds_at(band as f64 + 0.5));
                let cell = match stalls {
                    Stalls::Measured(_) => slow_flush_trial(&plan, length),
                    Stalls::Assumed(_) | Stalls::Logged { .. } if row == 0 => {
                        stall_trial(&plan, length, Action::Pause(Target::Leader))
                    }
                    Stalls::Assumed(_) | Stalls::Logged { .. } => {
                        stall_trial(&plan, length, Action::DiskStall(Target::Leader))
                    }
                };
                (cell, seeds.start.wrapping_add(band as u64 * TRIALS_PER_BAND + row))
            };
            let elections = threshold::outcomes(bands, stride, |wanted| {
                let trials =
                    runner.trials(wanted.len() as u64, &|number| trial_of(wanted[number as usize]))?;
                Some(trials.iter().map(had_election).collect())
            })?;

            for (share, has_election) in fragility.shares.iter_mut().zip(elections) {
                *share += f64::from(has_election) / TRIALS_PER_BAND as f64;
            }
        }
        Some(fragility)
    }

    /// The needless elections a day that these stalls cause.
    ///
    /// A band with 6 stalls a day, in which half of the trials had an election, adds 3.
    pub(crate) fn needless_per_day(&self, stalls: Stalls<'_>) -> f64 {
        let mut elections = 0.0;
        for (band, share) in self.shares.iter().enumerate() {
            let from_here = stalls.longer_than(self.seconds_at(band as f64));

            // The last band stands for all longer stalls too.
            let is_last = band + 1 == self.shares.len();
            let beyond = if is_last { 0.0 } else { stalls.longer_than(self.seconds_at((band + 1) as f64)) };

            elections += share * (from_here - beyond);
        }
        elections
    }

    /// The 95 % interval of the needless elections a day that these measured flushes cause.
    pub(crate) fn interval(&self, flushes: &MeasuredFlushes) -> Interval {
        // A histogram says only that a flush took between the previous bucket's bound and its own. Count the
        // elections if all flushes were as short as possible, and if all were as long as possible.
        let mut fewest = 0.0;
        let mut most = 0.0;
        let mut share_at_lower_bound = 0.0;
        for (upper_bound, count) in flushes.histogram.buckets() {
            let share_at_upper_bound = self.share_near(upper_bound.as_secs_f64());
            fewest += share_at_lower_bound * *count as f64;
            most += share_at_upper_bound * *count as f64;
            share_at_lower_bound = share_at_upper_bound;
        }

        // Slow flushes are rare events, so both counts are uncertain themselves.
        let low = poisson_interval(fewest).low * scale_to_day(flushes);
        let high = poisson_interval(most).high * scale_to_day(flushes);

        // The interval has to hold the estimate that is printed beside it.
        let estimate = self.needless_per_day(Stalls::Measured(flushes));
        Interval { low: estimate.min(low), high: estimate.max(high) }
    }

    /// The length of a stall, in seconds, at a position among the bands. Band 3 begins at 3.0, and its middle
    /// is at 3.5.
    fn seconds_at(&self, position: f64) -> f64 {
        // The exponent goes from -1 before the first band to 1 after the last.
        let exponent = 2.0 * position / self.shares.len() as f64 - 1.0;
        self.timeout * libm::pow(RANGE, exponent)
    }

    /// The share of trials with an election, among those with stalls of about this many seconds.
    fn share_near(&self, seconds: f64) -> f64 {
        let bands = self.shares.len();
        let bands_begun = (0..bands).filter(|band| self.seconds_at(*band as f64) <= seconds).count();

        // Stalls below the first band were not tried, and count as harmless.
        if bands_begun == 0 {
            return 0.0;
        }

        let reach = bands.div_ceil(SMOOTHING);
        let near = &self.shares[bands_begun.saturating_sub(reach)..(bands_begun + reach).min(bands)];
        near.iter().sum::<f64>() / near.len() as f64
    }
}

/// A trial of the usual cost: its stall lasts for half a minimum election timeout.
pub(crate) fn usual_trial(plan: &Plan) -> Cell {
    let length = Duration::from_nanos(Setting::of(plan).least.nanos() / 2);
    stall_trial(plan, length, Action::Pause(Target::Leader))
}

/// A trial in which `stall` hits the leader for this length of time.
fn stall_trial(plan: &Plan, length: Duration, stall: Action) -> Cell {
    // Leave time for the first election, the stall, and the election after it.
    let setting = Setting::of(plan);
    let horizon = length.saturating_add(setting.most.saturating_mul(6));

    // It is the trial with a crash of the leader, but with the stall in place of the crash.
    let mut cell = crash(plan, setting, horizon);
    let fault = &mut cell.plan.faults[0];
    fault.action = stall;
    fault.end = End::For(length);
    cell
}

/// A trial in which one flush of the leader takes about this long.
fn slow_flush_trial(plan: &Plan, length: Duration) -> Cell {
    // The flush begins only with the next write, so the disk has to stall for that much longer.
    stall_trial(plan, length.saturating_add(between_writes(plan)), Action::DiskStall(Target::Leader))
}

/// The mean time between two writes in trials of a slow flush.
fn between_writes(plan: &Plan) -> Duration {
    Duration::from_nanos((Setting::of(plan).least.nanos() / WRITES_PER_TIMEOUT).max(1))
}

/// The plan for trials of one slow flush.
fn with_writes_and_no_slow_flushes(plan: &Plan) -> Plan {
    let timeout = Setting::of(plan).least;
    let mut plan = plan.clone();

    // A stalled disk holds the leader up only if it has something to flush, so one client writes steadily.
    let (template, _) = squall_language::scenario::read(WRITER).expect("a valid scenario");
    let writer = template.clients.expect("that scenario has a client");
    let arrival = Arrival::OpenLoop { mean: between_writes(&plan) };
    let mut writer = Clients { arrival, timeout, ..writer };
    if let Some(Clients { deletes, deadline, leave_busy, discover_members, .. }) = plan.clients {
        writer = Clients { deletes, deadline, leave_busy, discover_members, ..writer };
    }
    plan.clients = Some(writer);

    // The trial's own slow flush has to be the only one. Keep the measured flushes below the first band.
    if let Some(flushes) = plan.cluster.disk.measured.take() {
        let first_band = timeout.as_secs_f64() / RANGE;
        let mut buckets = flushes.histogram.buckets().to_vec();
        buckets.retain(|(upper_bound, _)| upper_bound.as_secs_f64() <= first_band);
        plan.cluster.disk.measured =
            Histogram::new(buckets).map(|histogram| MeasuredFlushes { over: flushes.over, histogram });
    }
    plan
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::Start;
    use squall_core::time::Time;

    /// A leader that is deposed by exactly the stalls of over a second.
    fn sharp() -> Fragility {
        Fragility { timeout: 1.0, shares: vec![0.0, 0.0, 1.0, 1.0] }
    }

    #[test]
    fn the_bands_reach_from_a_quarter_of_the_timeout_to_four_times_it() {
        let beginnings = [0.0, 1.0, 2.0, 3.0, 4.0].map(|position| sharp().seconds_at(position));
        assert_eq!(beginnings, [0.25, 0.5, 1.0, 2.0, 4.0]);
    }

    #[test]
    fn the_writer_of_a_trial_writes_although_the_clients_of_the_scenario_follow_a_script() {
        let text = r#"(format: 1, name: "x", duration: "2s", cluster: (voters: 3),
            clients: (count: 1, arrival: Scripted, requests: [(at: "1s", node: 1, do: Get)]))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a valid scenario");

        let trial = with_writes_and_no_slow_flushes(&plan);
        assert!(squall_runner::Run::new(&trial).judge().assess().service.done > 1);
    }

    /// Many trials of a search are like this one, so a wait after the pause would slow down all advice.
    #[test]
    fn a_trial_ends_once_a_quorum_answers_the_leader_that_was_paused() {
        let text = r#"(format: 1, name: "etcd", duration: "1s", cluster: (like: Etcd, voters: 3))"#;
        let (plan, _) = squall_language::scenario::read(text).expect("a valid scenario");
        let mut cell = usual_trial(&plan);

        let (start, length) = (Time::ZERO + Duration::from_secs(10), Duration::from_millis(500));
        let pause = &mut cell.plan.faults[0];
        (pause.start, pause.spread, pause.end) = (Start::At(start), Duration::ZERO, End::For(length));
        cell.plan.duration = Duration::from_secs(20);

        // The members hear one heartbeat, and answer the next.
        let latest_end = start + length + plan.cluster.raft.heartbeat.saturating_mul(3);
        for seed in 0..10 {
            let run = squall_runner::watched_trial(&cell, seed).expect("no panic");
            assert!(
                !had_election(&squall_experiment::Trial::of_watched(&cell.plan, &run, None)),
                "seed {seed}"
            );

            let end = run.end.time;
            assert!((start + length..latest_end).contains(&end), "seed {seed} ends at {end}");
        }
    }

    #[test]
    fn stalls_beyond_the_last_band_count_too() {
        assert_eq!(sharp().needless_per_day(Stalls::Assumed(8.0)), 8.0);
    }
}
