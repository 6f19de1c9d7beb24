//! The stage of a hunt that runs a drawn plan until its verdict is certain.
//!
//! The first attempt is cheap: it has a low limit of events, and may end early. Most seeds need no other. The
//! rest are repeated, since a failure counts only if its plan fails as a scenario, and has had its full time.

use super::random_run::RandomRun;
use super::scout::{Scout, is_service};
use super::settings::Hunt;
use crate::learn::situations::Situations;
use crate::liveness_bounds::event_limit::{FIRST_LIMIT, FloodGauge, HALF_OF_FIRST_LIMIT, is_flood};
use crate::liveness_bounds::owed_recovery::Recovery;
use crate::liveness_bounds::probes::Probes;
use crate::script::resolve::Resolver;
use crate::{claims, cut_short};
use squall_core::plan::{Expectation, Plan};
use squall_core::time::{Duration, Time};
use squall_judges::{Coverage, Judges, Livelock, RunVerdict};
use squall_runner::{Failure, Run};
use std::num::NonZeroU64;

/// How long a first attempt lasts.
#[derive(Clone, Copy)]
pub(super) enum Length {
    /// To the end of its plan. If it `is_probed`, it also finds the moments for its probes.
    Whole { is_probed: bool },
    /// Until it has recovered or broken a rule. If it `owes_service` for every operation, only its end shows
    /// that it has recovered.
    Brief { owes_service: bool },
}

/// The first run of a drawn plan.
pub(super) struct FirstAttempt {
    pub(super) run: RandomRun,
    /// What the run has reached and by which faults, if a learner has asked for that.
    pub(super) lesson: Option<(Situations, Resolver)>,
    recovery: Recovery,
    probes: Option<Probes>,
    /// Why its verdict can't stand, if that is known already.
    doubt: Option<Doubt>,
}

/// A reason to repeat a brief attempt.
enum Doubt {
    /// It broke a rule after this time, and does not show what follows from that.
    BrokenRule { after: Duration },
    /// It was stopped at a flood of events.
    Flood,
    /// It ended early, and failed by a rule that is checked at the end.
    EarlyFailure,
}

impl FirstAttempt {
    /// Runs a drawn plan once. Only a brief attempt can teach a lesson.
    pub(super) fn new(hunt: &Hunt<'_>, mut plan: Plan, length: Length, teaches: bool) -> Self {
        plan.strict = claims::strictness(&plan, hunt.tested());
        plan.events = hunt.events.or(Some(FIRST_LIMIT));
        if let Length::Brief { owes_service: false } = length {
            plan.expectations.retain(|expectation| !is_service(expectation));
        }
        let recovery = Recovery::begin(&mut plan, hunt.tested());

        let (run, probes) = match length {
            Length::Brief { .. } => return Self::brief(hunt, plan, recovery, teaches),
            Length::Whole { is_probed: false } => (run_whole(hunt, plan), None),
            Length::Whole { is_probed: true } => {
                let (run, probes) = run_whole_for_probes(hunt, plan);
                (run, Some(probes))
            }
        };
        Self { run, lesson: None, recovery, probes, doubt: None }
    }

    /// Runs a plan until it has recovered or broken a rule.
    fn brief(hunt: &Hunt<'_>, plan: Plan, recovery: Recovery, teaches: bool) -> Self {
        let mut scout = Scout::new(&plan, judges(&plan), coverage(hunt, &plan));
        scout.situations = teaches.then(|| Situations::new(&plan));
        let gauges_floods = hunt.events.is_none() && cut_short::stops_at_once(&plan);
        scout.flood_gauge = gauges_floods.then(|| FloodGauge::new(&plan));
        let ended = Run::new(&plan).watch(&mut scout);
        let is_flooded = scout.has_seen_flood();

        // Expectations about the end of the run can't be judged early. The scout has seen that the others
        // hold.
        let mut judged = Run::new(&plan).seen_by(scout.judges, ended);
        let expects_leader =
            |expectation: &Expectation| matches!(expectation, Expectation::LeaderWithin { .. });
        judged.outcome.cut = scout.has_recovered && plan.expectations.iter().any(expects_leader);

        // A broken promise is a violation that does not end the run.
        let assessment = judged.assess();
        let has_violation =
            assessment.verdict == RunVerdict::Safety && judged.judges.first_violation().is_some();
        let doubt = match Failure::of(&assessment) {
            // It has gone on for long enough to show what follows.
            _ if judged.judges.is_out_of_patience() => None,
            _ if judged.judges.accuse() => Some(Doubt::BrokenRule { after: assessment.simulated }),
            Some(failure) if has_violation => Some(Doubt::BrokenRule { after: failure.at.since(Time::ZERO) }),
            _ if is_flooded => Some(Doubt::Flood),
            Some(_) if scout.has_recovered => Some(Doubt::EarlyFailure),
            _ => None,
        };

        let judges = judged.judges;
        let run = RandomRun::new(plan, assessment, &judges, scout.coverage);
        let lesson = scout.situations.map(|situations| (situations, scout.probes.faults.clone()));
        Self { run, lesson, recovery, probes: Some(scout.probes), doubt }
    }

    /// Makes further attempts, if any are needed. Returns the last, and the moments for probes if they are
    /// valid for it.
    pub(super) fn conclude(self, hunt: &Hunt<'_>) -> (RandomRun, Option<Probes>) {
        let Self { run, recovery, probes, doubt, .. } = self;

        let (mut run, probes) = match doubt {
            Some(Doubt::BrokenRule { after }) => return (without_recovery(hunt, run, after), None),

            // With a limit at the point where the scout stopped it, a flood fails as a scenario too.
            Some(Doubt::Flood) => {
                (run_whole(hunt, Plan { events: NonZeroU64::new(run.assessment.events), ..run.plan }), None)
            }
            None if !needs_more_events(hunt, &run) => (run, probes),
            None | Some(Doubt::EarlyFailure) => (run_whole(hunt, hunt.prepared(run.plan)), None),
        };

        // Each further attempt has a later end.
        while recovery.goes_on(&mut run.plan, &mut run.assessment) {
            run = run_whole(hunt, hunt.prepared(run.plan));
        }
        (run, probes)
    }
}

/// Repeats a run that has broken a rule after this time. Its recovery does not matter then, and is left out.
fn without_recovery(hunt: &Hunt<'_>, first: RandomRun, after: Duration) -> RandomRun {
    if cut_short::stops_at_once(&first.plan) {
        return first;
    }

    let RandomRun { mut plan, assessment, .. } = first;
    let needed = plan.settle.map_or(plan.duration, |settle| settle.loaded().since(Time::ZERO)).max(after);
    plan.duration = Duration::from_secs(needed.nanos() / 1_000_000_000 + 1).min(plan.duration);
    plan.expectations.clear();

    let mut again = run_whole(hunt, hunt.prepared(plan));
    squall_runner::keep_own_violation(assessment, &mut again.assessment);
    again
}

/// Whether a first attempt has reached its limit of events, although it may be a busy run and no flood.
fn needs_more_events(hunt: &Hunt<'_>, first: &RandomRun) -> bool {
    let RandomRun { plan, assessment, .. } = first;
    let has_reached_limit =
        hunt.events.is_none() && matches!(assessment.ending.livelock(), Some(Livelock::Events(_)));
    if !has_reached_limit || is_flood(plan, assessment.simulated) {
        return false;
    }

    // A long calm beginning would explain the events of a late flood. So the later half is judged alone.
    let first_half = Plan { events: Some(HALF_OF_FIRST_LIMIT), ..plan.clone() };
    match Run::new(&first_half).watch(&mut ()) {
        Ok(halfway) => !is_flood(plan, (Time::ZERO + assessment.simulated).since(halfway.time)),
        Err(_) => true,
    }
}

/// Runs a plan to its end.
fn run_whole(hunt: &Hunt<'_>, plan: Plan) -> RandomRun {
    let mut coverage = coverage(hunt, &plan);
    let judged = Run::new(&plan).maybe_observed_by(coverage.as_mut()).judge_with(judges(&plan));

    let (assessment, judges) = (judged.assess(), judged.judges);
    RandomRun::new(plan, assessment, &judges, coverage)
}

/// Runs a plan to its end, and finds the moments for its probes.
fn run_whole_for_probes(hunt: &Hunt<'_>, plan: Plan) -> (RandomRun, Probes) {
    let mut scout = Scout::new(&plan, judges(&plan), coverage(hunt, &plan)).until_the_end();
    let ended = Run::new(&plan).watch(&mut scout);
    let judged = Run::new(&plan).seen_by(scout.judges, ended);

    let (assessment, judges) = (judged.assess(), judged.judges);
    (RandomRun::new(plan, assessment, &judges, scout.coverage), scout.probes)
}

fn judges(plan: &Plan) -> Judges {
    cut_short::judges(plan).without_causes()
}

fn coverage(hunt: &Hunt<'_>, plan: &Plan) -> Option<Coverage> {
    hunt.has_coverage.then(|| Coverage::new(plan.cluster.nodes()))
}
