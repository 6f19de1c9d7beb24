//! When was a failure decided? The run goes on from earlier moments with other luck, and the failures are
//! counted.
//!
//! Their share is low as long as the failure needs more bad luck, and high once nothing can avert it. Where
//! it jumps, the run was lost. The moments lie between events, and a steep part of the curve is halved until
//! one event is left in it.

use crate::run::beginning::Beginning;
use crate::run::judged::{self, JudgedRun};
use crate::run::one::{Options, watch};
use crate::shrink::signature::Failure;
use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};
use squall_judges::report::{Judges, Report};

/// Number of parts into which the events are divided at first.
const PARTS: usize = 6;

/// A rise by this many failures is a jump. Chance alone gives it at most once in fifty times.
const JUMP: u32 = 7;

/// A rule may break later with other luck. Runs wait this many maximum election timeouts for it.
const PATIENCE: u64 = 10;

/// Maximum number of moments.
const MOMENTS: usize = 32;

/// The likelihood of a run's failure over time.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Likelihood {
    /// Moments in order, each with the number of runs from there that failed in the same way. The last one is
    /// the failure itself.
    pub curve: Vec<(Time, u32)>,
    /// The steep parts of the curve, in order.
    pub jumps: Vec<Jump>,
    /// When the runs end.
    pub until: Time,
}

/// A period in which the failure became much likelier.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Jump {
    /// Its beginning, and the failures from there.
    pub from: (Time, u32),
    /// Its end, and the failures from there.
    pub to: (Time, u32),
    /// The events in it: faults, changes of role, and cuts of logs.
    pub events: Vec<Record>,
}

impl Likelihood {
    /// Number of runs from each moment.
    pub const RUNS: u32 = 16;

    /// The curve for a run of this plan, from at most `runs` whole runs. `None` if it has not failed, or if
    /// they are too few.
    pub fn of(plan: &Plan, report: &Report, runs: u64) -> Option<Self> {
        if plan.expectations.iter().any(|it| matches!(it, Expectation::Violates(_))) {
            // A violation that the scenario expects was decided at some time too.
            let plan = Plan { expectations: Vec::new(), ..plan.clone() };
            return Self::of(&plan, &judged::report(&plan), runs);
        }
        let failure =
            Failure::of(report).filter(|_| report.panicked.is_none() && report.livelock.is_none())?;
        let (end, patience) =
            (Time::ZERO + plan.duration, plan.cluster.raft.election_timeout.1.saturating_mul(PATIENCE));
        let until = (failure.at + patience).min(end);
        let runs = u128::from(runs) * u128::from(report.simulated.nanos()) / u128::from(until.nanos().max(1));
        let moments = (runs / u128::from(Self::RUNS)).min(MOMENTS as u128) as usize;
        if moments < 2 * PARTS {
            return None;
        }
        let mut events = Events { all: Vec::new(), before: failure.at };
        let _ =
            watch(plan, plan.seed, &mut events, &Options { until: Some(failure.at), ..Options::default() });
        let mut times: Vec<Time> =
            [Time::ZERO].into_iter().chain(events.all.iter().map(|it| it.time)).collect();
        times.dedup();
        // A run that branches at an event's time has yet to get there. One step later it has passed it.
        let after = |time: &Time| [*time, *time + Duration::from_nanos(1)];
        let mut times: Vec<Time> = times.iter().flat_map(after).chain([failure.at]).collect();
        times.dedup();
        let failures = |at: Time| {
            let beginning = Beginning::new(plan, at, Judges::new(plan).stopping_at_violation(true));
            (0..Self::RUNS).filter(|luck| fails(plan, (&beginning, *luck), until, &failure)).count() as u32
        };
        let curve = sampled(&times, moments, failures);
        let jump = |pair: &[(Time, u32)]| {
            let within = events.all.iter().filter(|it| (pair[0].0..pair[1].0).contains(&it.time));
            (pair[1].1 >= pair[0].1 + JUMP).then(|| Jump {
                from: pair[0],
                to: pair[1],
                events: within.copied().collect(),
            })
        };
        Some(Self { jumps: curve.windows(2).filter_map(jump).collect(), curve, until })
    }
}

/// The failures at up to `most` of these times: first evenly, then where they rise most. At the last all runs
/// fail.
fn sampled(times: &[Time], most: usize, failures: impl Fn(Time) -> u32) -> Vec<(Time, u32)> {
    let last = times.len() - 1;
    let mut places: Vec<usize> =
        (0..PARTS).map(|part| part * last / PARTS).filter(|place| *place < last).collect();
    places.dedup();
    let mut known: Vec<(usize, u32)> =
        places.into_iter().map(|place| (place, failures(times[place]))).collect();
    known.push((last, Likelihood::RUNS));
    while known.len() <= most {
        let rise = |at: &usize| known[*at].1.saturating_sub(known[*at - 1].1);
        let steep = (1..known.len()).filter(|at| rise(at) >= JUMP && known[*at].0 > known[*at - 1].0 + 1);
        let Some(at) = steep.max_by_key(rise) else { break };
        let place = known[at - 1].0.midpoint(known[at].0);
        known.insert(at, (place, failures(times[place])));
    }
    known.into_iter().map(|(place, failed)| (times[place], failed)).collect()
}

/// Whether the run fails in the same way if it has other luck after this beginning.
fn fails(
    plan: &Plan,
    (beginning, luck): (&Beginning<'_, Judges>, u32),
    until: Time,
    failure: &Failure,
) -> bool {
    let (judges, ended) = beginning.go_on(|mut world| {
        world.branch(luck.into());
        world.run_until(until);
        world.finish()
    });
    let options = Options { until: Some(until), ..Options::default() };
    ended.is_ok()
        && Failure::of(&JudgedRun::new(plan, judges, ended, &options).report())
            .is_some_and(|other| other.signature == failure.signature)
}

/// Collects the events that may decide a run.
struct Events {
    all: Vec<Record>,
    before: Time,
}

impl Observer for Events {
    fn observe(&mut self, record: &Record) {
        let is_event = matches!(
            record.body,
            Body::FaultStarted { .. }
                | Body::FaultEnded { .. }
                | Body::Settled
                | Body::SettledFor { .. }
                | Body::RoleChanged { .. }
                | Body::Truncated { .. }
                | Body::SnapshotWritten { .. }
                | Body::Change { .. }
                | Body::Transfer { .. }
        );
        if is_event && record.time < self.before {
            self.all.push(*record);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_narrowed_down_to_two_neighbours() {
        let times: Vec<Time> = (0..1000).map(Time::from_nanos).collect();
        let curve = sampled(&times, MOMENTS, |at| if at.nanos() <= 617 { 1 } else { 15 });
        assert!(curve.windows(2).any(|pair| pair == [(times[617], 1), (times[618], 15)]), "{curve:?}");
        assert!(curve.len() < 18 && curve.is_sorted(), "{curve:?}");
        assert_eq!(sampled(&times[..1], MOMENTS, |_| 0), [(Time::ZERO, Likelihood::RUNS)]);
    }
}
