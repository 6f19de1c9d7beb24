//! Every random run owes recovery once it has *settled*, that is, once its faults are over: a leader, a new
//! commit, and service for its clients. The time from then to the end of the run is its *calm*.
//!
//! A drawn plan expects these three only if their bounds fit into its calm (`owed_after_settling`). For the
//! rest it gets *provisional* expectations, whose bounds are cut off at the end of the run. Most runs meet
//! them, and cost nothing more. A run that misses one is attempted again with a longer calm, until it has
//! recovered or the full bound has passed. So each attempt is a plain scenario, and only a run that has had
//! its full time fails.
//!
//! The full bounds come from `recovery_bounds`.

use super::estimates::{duration, seconds};
use super::owed_by_leaders::HEARTBEATS_UNTIL_RESEND;
use super::recovery_bounds::{Bounds, with_real_timers};
use crate::common_values::LONGEST;
use crate::timers::Timers;
use squall_core::plan::{Expectation, Moment, Operations, Plan, Span};
use squall_core::time::{Duration, Time};
use squall_judges::{Assessment, Judgement, RunVerdict};

pub(crate) use super::exemptions::Exemption;
pub(crate) use super::recovery_bounds::{Tested, USUAL_BOUND};

/// Factor by which the calm grows from one attempt to the next.
const GROWTH: u64 = 4;

/// An attempt is skipped if the full bound is at most this many times its calm. Each attempt repeats the
/// whole run, so a small last step would cost nearly twice the time.
const SMALLEST_LAST_STEP: u64 = 3;

/// A probe waits for this many of the longest election timeouts, as a duty does, up to the usual bound.
const TIMEOUTS_OF_PROBE: u64 = 200;

/// It waits this long in any case, for delays that ignore the timers. HashiCorp's Raft may wait 10 s for an
/// answer, and back off for 10 s more.
const SHORTEST_PROBE: Duration = Duration::from_secs(30);

/// What a run owes beyond the expectations that were drawn with it.
#[derive(Clone, Debug)]
pub(crate) struct Recovery {
    /// The expectations of the drawn plan, which all attempts keep.
    drawn: Vec<Expectation>,
    /// What else is owed. Each becomes a provisional expectation.
    owed: Vec<Owed>,
    /// An outage that begins within this time after settling is followed to its end.
    watched: Duration,
    /// Why the run owes no progress, if it owes none.
    pub(crate) exemption: Option<Exemption>,
}

/// A goal that a run has to reach.
#[derive(Clone, Copy, Debug)]
struct Owed {
    goal: Goal,
    /// The calm that the run has to have had before it fails by missing the goal.
    full_bound: Duration,
}

/// A part of recovery.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Goal {
    Leader,
    Progress,
    Service,
}

impl Goal {
    /// The goal that an expectation asks for, if any.
    const fn stated_by(expectation: &Expectation) -> Option<Self> {
        match expectation {
            Expectation::LeaderWithin { .. } => Some(Self::Leader),
            Expectation::Progress { .. } | Expectation::Settled { .. } => Some(Self::Progress),
            Expectation::Downtime { .. } | Expectation::Returns { .. } => Some(Self::Service),
            _ => None,
        }
    }
}

impl Recovery {
    /// Decides what a drawn plan owes, and gives it the expectations for its first attempt.
    ///
    /// The caller then runs the plan and passes the assessment to `goes_on`, until that returns false.
    pub(crate) fn begin(plan: &mut Plan, tested: Tested) -> Self {
        // The drawn bounds don't hold for software with other timers, and a bound of the user replaces them.
        if !tested.timers.follow_plans() || tested.bound.is_some() {
            plan.expectations.clear();
        }

        // Outages are watched for half of the first calm, in whole milliseconds.
        let calm_millis = calm(plan).nanos() / 1_000_000;
        let watched = Duration::from_millis(calm_millis / 2);
        let mut recovery =
            Self { drawn: plan.expectations.clone(), owed: Vec::new(), watched, exemption: None };

        match Bounds::new(plan, tested) {
            Ok(bounds) => recovery.owe_within(&bounds, plan),
            Err(exemption) => recovery.exemption = Some(exemption),
        }

        // The drawn plan may owe progress although it is not owed here, for example from a core.
        if recovery.is_drawn(Goal::Progress) {
            recovery.exemption = None;
        }

        recovery.set_expectations(plan);
        recovery
    }

    /// Decides from an assessed attempt whether another one is due. If so, this prepares the plan for it
    /// and returns true.
    ///
    /// A run that has failed for good loses its provisional expectations, in the plan and the assessment.
    pub(crate) fn goes_on(&self, plan: &mut Plan, assessment: &mut Assessment) -> bool {
        let calm = calm(plan);
        let is_final = |expectation: &Expectation| self.pending_bound(expectation, calm).is_none();

        // More time does not help a run that broke a rule, or that missed an expectation with its full bound.
        let broke_rule = assessment.verdict > RunVerdict::Expectation;
        let missed_final = assessment
            .expectations
            .iter()
            .any(|judged| judged.verdict == Judgement::Failed && is_final(&judged.expectation));
        if broke_rule || missed_final {
            plan.expectations.retain(is_final);
            assessment.expectations.retain(|judged| is_final(&judged.expectation));
            return false;
        }

        // The run is over if all provisional expectations have held. Otherwise the earliest of their full
        // bounds is the next at which it can fail.
        let unmet = assessment.expectations.iter().filter(|judged| judged.verdict != Judgement::Held);
        let full_bounds = unmet.filter_map(|judged| self.pending_bound(&judged.expectation, calm));
        let Some(full_bound) = full_bounds.min() else { return false };

        plan.duration = settle_time(plan).since(Time::ZERO) + next_calm(calm, full_bound);
        self.set_expectations(plan);
        true
    }

    /// Notes each goal that has a bound as owed, and the exemption if progress has none.
    fn owe_within(&mut self, bounds: &Bounds, plan: &Plan) {
        self.owe(Goal::Leader, bounds.leader, plan);

        match bounds.progress {
            Ok(progress) => self.owe(Goal::Progress, progress, plan),
            Err(exemption) => self.exemption = Some(exemption),
        }

        // The last outage that is watched needs its full bound too.
        if let Some(service) = bounds.service {
            self.owe(Goal::Service, service + seconds(self.watched), plan);
        }
    }

    /// Notes a goal as owed within this many seconds, unless the drawn plan expects it already.
    fn owe(&mut self, goal: Goal, bound_seconds: f64, plan: &Plan) {
        if !self.is_drawn(goal) {
            let full_bound = duration(bound_seconds).min(longest_possible_calm(plan));
            self.owed.push(Owed { goal, full_bound });
        }
    }

    /// Whether an expectation of the drawn plan asks for this goal.
    fn is_drawn(&self, goal: Goal) -> bool {
        self.drawn.iter().any(|expectation| Goal::stated_by(expectation) == Some(goal))
    }

    /// The full bound of an expectation that is still provisional after this calm. `None` if the expectation
    /// is final: it was drawn with the plan, or the calm is long enough for its full bound.
    fn pending_bound(&self, expectation: &Expectation, calm: Duration) -> Option<Duration> {
        let goal = Goal::stated_by(expectation)?;
        let owed = self.owed.iter().find(|owed| owed.goal == goal)?;
        (owed.full_bound > calm).then_some(owed.full_bound)
    }

    /// Gives a plan the drawn expectations, and one for each owed goal. Their bounds end with the plan at the
    /// latest.
    fn set_expectations(&self, plan: &mut Plan) {
        let calm = calm(plan);
        plan.expectations.clone_from(&self.drawn);

        for owed in &self.owed {
            let bound = owed.full_bound.min(calm);
            plan.expectations.push(match owed.goal {
                Goal::Leader => Expectation::LeaderWithin { bound, after: Moment::Settle },
                Goal::Progress => Expectation::Progress { during: Span::Settle },
                Goal::Service => {
                    // An outage that begins at the end of the watched time must be able to exceed the limit
                    // before the run ends. So with a bound of 20 s and 5 s watched, it may last 15 s.
                    let at_most = Duration::from_nanos(bound.nanos().saturating_sub(self.watched.nanos()));
                    Expectation::Downtime {
                        clients: None,
                        of: Operations::All,
                        at_least: None,
                        at_most: Some(at_most),
                        during: Span::Settle,
                    }
                }
            });
        }
    }
}

/// The bound for every member to catch up after settling; `None` if the run owes no progress.
pub(crate) fn catching_up(plan: &Plan, tested: Tested) -> Option<Duration> {
    let bound = tested.bound.or_else(|| least_bound_of_probe(plan, tested.timers));
    let bounds = Bounds::new(plan, Tested { bound, ..tested }).ok()?;
    let progress = bounds.progress.ok()?;

    // Progress needs only a quorum. Another member may still wait for a lost chunk of a snapshot.
    let heartbeat = with_real_timers(plan, tested.timers).cluster.raft.heartbeat;
    let bound = progress + HEARTBEATS_UNTIL_RESEND * seconds(heartbeat);

    Some(duration(bound).min(longest_possible_calm(plan)))
}

/// What takes the place of [`USUAL_BOUND`] in a probe; `None` if the software does not use the drawn timers.
///
/// A probe that fails lasts for its whole bound, and its cluster may be busy all that time, say with one
/// snapshot after the other. With timeouts of 100 ms, two minutes of that would be most of a hunt.
fn least_bound_of_probe(plan: &Plan, timers: Timers) -> Option<Duration> {
    let patience = plan.cluster.raft.election_timeout.1.saturating_mul(TIMEOUTS_OF_PROBE);
    timers.follow_plans().then(|| patience.clamp(SHORTEST_PROBE, USUAL_BOUND))
}

/// The calm of the attempt after one with this calm. With a full bound of 120 s, 5 s are followed by 20 s and
/// then by 120 s. An attempt with 80 s is skipped, since it is too close to the last.
fn next_calm(calm: Duration, full_bound: Duration) -> Duration {
    let grown = calm.saturating_mul(GROWTH);
    if grown.saturating_mul(SMALLEST_LAST_STEP) < full_bound { grown } else { full_bound }
}

/// When the faults of a plan end. That is the end of the run if it never settles.
fn settle_time(plan: &Plan) -> Time {
    plan.settle.map_or(Time::ZERO + plan.duration, |settle| settle.from)
}

/// The time from the end of a plan's faults to the end of its run.
fn calm(plan: &Plan) -> Duration {
    (Time::ZERO + plan.duration).since(settle_time(plan))
}

/// The longest calm with which the plan is still a valid scenario.
fn longest_possible_calm(plan: &Plan) -> Duration {
    Duration::from_nanos(LONGEST.nanos() - settle_time(plan).nanos())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_calm_grows_to_the_full_bound_without_a_small_last_step() {
        let secs = Duration::from_secs;
        assert_eq!(next_calm(secs(5), secs(120)), secs(20));
        assert_eq!(next_calm(secs(10), secs(120)), secs(120));
        assert_eq!(next_calm(secs(100), secs(120)), secs(120));
    }
}
