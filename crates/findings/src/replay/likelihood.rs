//! When was a failure decided? The run goes on from earlier moments with other luck, and the failures are
//! counted.
//!
//! Their share is low as long as the failure needs more bad luck, and high once nothing can avert it. Where
//! it jumps, the run was lost. The moments lie between events, and a steep part of the curve is halved until
//! one event is left in it.

use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};
use squall_judges::{Assessment, Ending, Judges};
use squall_runner::{Beginning, Failure, Run};

/// Number of parts into which the events are divided at first.
const PARTS: usize = 6;

/// A rise by this many failures is a jump. Chance alone gives it at most once in fifty times.
const JUMP: u32 = 7;

/// A rule may break later with other luck. Runs wait this many maximum election timeouts for it.
const PATIENCE: u64 = 10;

/// Maximum number of moments.
const MOMENTS: usize = 32;

/// Minimum number of moments: one for each part, and as many again for halving.
const FEWEST_MOMENTS: usize = 2 * PARTS;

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
    pub fn of(plan: &Plan, assessment: &Assessment, runs: u64) -> Option<Self> {
        if plan.expectations.iter().any(|expectation| matches!(expectation, Expectation::Violates(_))) {
            // A violation that the scenario expects was decided at some time too.
            let plan = Plan { expectations: Vec::new(), ..plan.clone() };
            return Self::of(&plan, &Run::new(&plan).judge().assess(), runs);
        }
        if assessment.ending != Ending::Finished {
            return None;
        }
        let failure = Failure::of(assessment)?;

        let (_, longest_timeout) = plan.cluster.raft.election_timeout;
        let patience = longest_timeout.saturating_mul(PATIENCE);
        let until = (failure.at + patience).min(Time::ZERO + plan.duration);
        let moments = affordable_moments(runs, assessment.simulated, until);
        if moments < FEWEST_MOMENTS {
            return None;
        }

        let events = events_before(plan, failure.at);
        let times = branching_times(&events, failure.at);
        let curve = sampled(&times, moments, |at| count_failures(plan, at, until, &failure));
        Some(Self { jumps: jumps(&curve, &events), curve, until })
    }
}

/// How many moments can be tried, with runs up to `until`, for the cost of `runs` runs of this `length`.
fn affordable_moments(runs: u64, length: Duration, until: Time) -> usize {
    let budget_ns = u128::from(runs) * u128::from(length.nanos());
    let moment_ns = u128::from(Likelihood::RUNS) * u128::from(until.nanos().max(1));
    (budget_ns / moment_ns).min(MOMENTS as u128) as usize
}

/// Runs a plan again for the events that may have decided it.
fn events_before(plan: &Plan, before: Time) -> Vec<Record> {
    let mut events = Events { all: Vec::new(), before };
    let _ = Run::new(plan).until(before).watch(&mut events);
    events.all
}

/// The times from which runs may go on, in order: around the start and each event, and last the failure.
fn branching_times(events: &[Record], failure: Time) -> Vec<Time> {
    let mut event_times = vec![Time::ZERO];
    event_times.extend(events.iter().map(|event| event.time));
    event_times.dedup();

    // A run that branches at an event's time has yet to get there. One step later it has passed it.
    let mut times = Vec::new();
    for time in event_times {
        times.extend([time, time + Duration::from_nanos(1)]);
    }
    times.push(failure);
    times.dedup();
    times
}

/// The steep parts of a curve, each with its events.
fn jumps(curve: &[(Time, u32)], events: &[Record]) -> Vec<Jump> {
    let mut jumps = Vec::new();
    for pair in curve.windows(2) {
        let (start, failures_before) = pair[0];
        let (end, failures_after) = pair[1];
        if failures_after >= failures_before + JUMP {
            let within = events.iter().filter(|event| (start..end).contains(&event.time));
            jumps.push(Jump { from: pair[0], to: pair[1], events: within.copied().collect() });
        }
    }
    jumps
}

/// A point of the curve.
struct Sample {
    /// The place of its time among the branching times.
    place: usize,
    failures: u32,
}

/// The failures at up to `most` of these times: first evenly, then where they rise most. At the last all runs
/// fail.
fn sampled(times: &[Time], most: usize, failures: impl Fn(Time) -> u32) -> Vec<(Time, u32)> {
    let sample_at = |place: usize| Sample { place, failures: failures(times[place]) };
    let last = times.len() - 1;

    // With few times, several parts begin at the same place.
    let mut places: Vec<usize> = (0..PARTS).map(|part| part * last / PARTS).collect();
    places.retain(|place| *place < last);
    places.dedup();
    let mut samples: Vec<Sample> = places.into_iter().map(sample_at).collect();
    samples.push(Sample { place: last, failures: Likelihood::RUNS });

    // The last sample took no runs, so it does not count towards `most`.
    while samples.len() <= most
        && let Some(end) = steepest_jump(&samples)
    {
        let middle = samples[end - 1].place.midpoint(samples[end].place);
        samples.insert(end, sample_at(middle));
    }

    samples.iter().map(|sample| (times[sample.place], sample.failures)).collect()
}

/// The index of the sample that ends the steepest jump which can still be halved. The latest wins a tie.
fn steepest_jump(samples: &[Sample]) -> Option<usize> {
    let mut steepest = None;
    let mut rise_to_match = JUMP;
    for end in 1..samples.len() {
        let rise = samples[end].failures.saturating_sub(samples[end - 1].failures);
        let can_be_halved = samples[end].place > samples[end - 1].place + 1;
        if can_be_halved && rise >= rise_to_match {
            steepest = Some(end);
            rise_to_match = rise;
        }
    }
    steepest
}

/// How many of the runs that branch at `at` fail in the same way by `until`.
fn count_failures(plan: &Plan, at: Time, until: Time, failure: &Failure) -> u32 {
    let beginning = Beginning::new(plan, at, Judges::new(plan).stopping_at_violation(true));
    (0..Likelihood::RUNS).filter(|luck| fails(plan, &beginning, *luck, until, failure)).count() as u32
}

/// Whether the run fails in the same way if it has other luck after this beginning.
fn fails(plan: &Plan, beginning: &Beginning<'_, Judges>, luck: u32, until: Time, failure: &Failure) -> bool {
    let (judges, ended) = beginning.go_on(|mut world| {
        world.branch(luck.into());
        world.run_until(until);
        world.finish()
    });
    if ended.is_err() {
        return false;
    }

    let assessment = Run::new(plan).until(until).seen_by(judges, ended).assess();
    Failure::of(&assessment).is_some_and(|other| other.signature == failure.signature)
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
