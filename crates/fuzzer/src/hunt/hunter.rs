//! Takes a seed through the stages of a hunt. [`Hunter::run`] names them in their order.
//!
//! **A run depends only on profile, strategy and seed.** Guidance begins anew at each multiple of
//! [`Hunt::series`], and a guided run builds on those before it in its series. Series are independent, so
//! shards take whole series, and any run can be made again from the beginning of its series.

use super::attempts::FirstAttempt;
use super::draft::Draft;
use super::random_run::RandomRun;
use super::series::{LAG, Series};
use super::settings::Hunt;
use super::unjudged::Unjudged;
use super::{accusation, quiet_probe};
use crate::liveness_bounds::probes::Probes;
use crate::{cut_short, demands, duties};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_judges::RunVerdict;
use squall_runner::{Failure, in_order, in_turns};
use std::ops::ControlFlow;
use std::sync::Arc;

/// A series that has twice this many runs ahead of their turn waits, since their results take memory.
const MOST_AHEAD: u64 = 50_000;

/// Makes the runs of a hunt on one thread.
pub struct Hunter<'a> {
    hunt: Hunt<'a>,
    /// The series of the last guided run.
    series: Option<Arc<Series>>,
    /// If hunters share that series, the first of the seeds that they run.
    shared_from: Option<u64>,
}

impl Hunter<'_> {
    /// Makes the run of a seed. For a guided one it first makes the earlier runs of the series, unless it
    /// just has.
    ///
    /// The stages are: draw, run, probe, duty, record. A probe or a duty that fails takes the place of the
    /// drawn run, and a run that has failed gets neither.
    pub fn run(&mut self, seed: u64) -> RandomRun {
        self.run_announcing(seed, &|| {})
    }

    /// [`run`](Self::run), which calls `has_failed` as soon as it knows of a broken rule or a panic. It may
    /// then need further runs to write the failure down.
    pub fn run_announcing(&mut self, seed: u64, has_failed: &dyn Fn()) -> RandomRun {
        let announce = |run: &RandomRun| {
            if matches!(run.assessment.verdict, RunVerdict::Safety | RunVerdict::Panicked) {
                has_failed();
            }
        };
        let (first, turn) = self.first_attempt(seed);
        let hunt = &self.hunt;
        let left_out = first.run.left_out.clone();
        announce(&first.run);
        let (mut run, probes) = first.conclude(hunt);

        if let Some(probes) = probes {
            probe(hunt, &mut run, &probes, turn);
        }
        accusation::check_recovery(&mut run);
        if Hunt::has_duty(hunt.profile.implementation, seed, hunt.is_guided(seed)) {
            test_duty(hunt, &mut run, seed);
        }
        accusation::check_use(&mut run);
        announce(&run);
        record(hunt, RandomRun { left_out, ..run })
    }

    /// The plan of a seed. This takes as long as [`run`](Self::run), since a run lasts until it has
    /// recovered.
    pub fn plan(&mut self, seed: u64) -> Plan {
        self.run(seed).plan
    }

    /// Draws the plan of a seed, and runs it once. Also returns its [turn](Draft::turn).
    fn first_attempt(&mut self, seed: u64) -> (FirstAttempt, Option<u64>) {
        let hunt = &self.hunt;
        if !hunt.is_guided(seed) {
            let draft = Draft::unguided(hunt, seed);
            let turn = draft.turn;
            return (draft.attempt(hunt).0, turn);
        }

        let goes_on = |series: &Arc<Series>| {
            self.shared_from.is_some() || series.first == seed - seed % hunt.series && !series.is_past(seed)
        };
        let series = self.series.take().filter(goes_on).unwrap_or_else(|| Arc::new(Series::of(hunt, seed)));
        let series = self.series.insert(series);

        let (draft, mut report) = series.draft(hunt, seed, self.shared_from.unwrap_or(seed));
        let turn = draft.turn;
        let (first, lesson) = draft.attempt(hunt);
        report.lesson = lesson;
        (first, turn)
    }
}

impl<'a> Hunt<'a> {
    /// A hunter that has learned nothing yet.
    pub const fn hunter(self) -> Hunter<'a> {
        Hunter { hunt: self, series: None, shared_from: None }
    }

    /// Calls `work` for `count` seeds on `threads` threads, and passes the results to `take` in order, until
    /// it breaks. `work` has to run its seed once. `nth` gives the seeds in rising order. If runs are guided,
    /// it may leave out only whole series.
    pub fn for_seeds<R: Send>(
        self,
        threads: usize,
        (count, nth): (u64, impl Fn(u64) -> u64 + Sync),
        work: impl Fn(&mut Hunter<'a>, u64) -> R + Sync,
        mut take: impl FnMut(R) -> ControlFlow<()>,
    ) {
        if !self.has_guided_runs() || count == 0 {
            let run = |number| work(&mut self.hunter(), nth(number));
            return in_order(threads, count, run, |_, it| take(it));
        }

        let length = self.series.get();
        let skipped = nth(0) % length;
        let first = |series: u64| series.saturating_mul(length).saturating_sub(skipped).min(count);

        // All threads work on the same series, unless it is too short for them or they are too many.
        let lanes = threads.div_ceil(LAG.min(length as usize));
        let run_series = |number: u64, pass_on: &mut dyn FnMut(R) -> ControlFlow<()>| {
            let (from, to) = (first(number), first(number + 1));
            let series = Arc::new(Series::of(&self, nth(from)));
            let hunter =
                || Hunter { hunt: self, series: Some(Arc::clone(&series)), shared_from: Some(nth(from)) };
            let run = |place| work(&mut hunter(), nth(from + place));
            in_order(threads.div_ceil(lanes.max(1)), to - from, run, |_, it| pass_on(it));
        };
        let ahead = length.min(count).min(MOST_AHEAD) as usize * 2;
        in_turns(lanes, count.saturating_add(skipped).div_ceil(length), ahead, run_series, take);
    }
}

/// Probes a run that has passed. The first probe that fails takes its place. Only a run with a `turn` may
/// have its quorums probed.
fn probe(hunt: &Hunt<'_>, run: &mut RandomRun, probes: &Probes, turn: Option<u64>) {
    if Failure::of(&run.assessment).is_some() {
        return;
    }

    let tested = hunt.tested();
    let (quorums, asking) =
        turn.and_then(|turn| probes.of_disarray(&run.plan, tested, turn)).unwrap_or_default();
    let quorums: Vec<Plan> = quorums.into_iter().map(|plan| hunt.prepared(plan)).collect();
    let doubtful = quiet_probe::doubtful_quorums(&quorums).unwrap_or_default();
    let doubtful = doubtful.into_iter().map(|plan| probes.with_premises(plan));

    for plan in probes.of_stall(&run.plan, tested).into_iter().chain(doubtful).chain(asking) {
        let plan = hunt.prepared(plan);
        if let Some(assessment) = quiet_probe::failure(&plan) {
            (run.plan, run.assessment) = (plan, assessment);
            return;
        }
    }
}

/// Tests the duty of a seed whose run has passed. If the software misses the duty, that run takes its place.
fn test_duty(hunt: &Hunt<'_>, run: &mut RandomRun, seed: u64) {
    if Failure::of(&run.assessment).is_some() {
        return;
    }

    // The times of a duty leave no room for a connection that backs off.
    if hunt.profile.network.transport.is_tcp() {
        run.unjudged.push(Unjudged::Duty);
        return;
    }

    match duties::demand(&run.plan, seed, hunt.tested(), hunt.has_coverage) {
        Some(duties::Outcome::Missed(missed)) => (run.plan, run.assessment) = *missed,
        Some(duties::Outcome::Met(reached)) => run.effects.extend(reached),
        None => run.unjudged.push(Unjudged::Duty),
    }
}

/// Makes the plan of a run the scenario that a user gets to see.
fn record(hunt: &Hunt<'_>, mut run: RandomRun) -> RandomRun {
    demands::state_failed(&mut run.plan, &run.assessment);

    if run.is_stopped
        && let Some(failure) =
            Failure::of(&run.assessment).filter(|failure| failure.signature.rule().is_some())
    {
        let (plan, mut assessment) =
            cut_short::finding(&run.plan, &failure, Time::ZERO + run.assessment.simulated);
        squall_runner::keep_own_violation(run.assessment, &mut assessment);
        (run.plan, run.assessment) = (plan, assessment);
    }

    // A scenario names the usual limit of events only if it fails by that.
    if run.assessment.ending.livelock().is_none() {
        run.plan.events = hunt.events;
    }
    run
}
