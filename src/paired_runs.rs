//! Runs variants of a plan with the same seeds.

use crate::advise::{
    FEW_SEEDS, Goal, Remedy, Runs, Trial, Trials, aimed_remedies, counted_service, race, usual_faults,
};
use crate::files::{go_on_unless, was_interrupted};
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::FaultSource;
use squall_fuzzer::runner::{Progress, Run, in_order};
use squall_judges::report::{ExtendedReport, Judges, Report};
use std::cell::LazyCell;

/// Runs each variant of `original` with `seeds` seeds from `first` on. None if interrupted.
///
/// Outages count by the original's threshold. Otherwise longer election timeouts would seem to cure stalls
/// that they only hide. A usual first election counts only in a scenario without faults, which has no other.
pub fn paired_runs(
    original: &Plan,
    variants: &[&Plan],
    (first, seeds): (u64, u64),
    threads: usize,
    shows_progress: bool,
) -> Option<Vec<Runs>> {
    let runs = (variants.len() as u64).saturating_mul(seeds);
    let progress = shows_progress.then(|| Progress::of_runs(runs));
    let one = |number: u64| {
        let seed = first.wrapping_add(number % seeds);
        paired_run(original, &Plan { seed, ..variants[(number / seeds) as usize].clone() }).0
    };
    let mut all = vec![Runs::default(); variants.len()];
    in_order(threads, runs, one, |number, trial| {
        all[(number / seeds) as usize].push(&trial);
        progress.iter().for_each(Progress::step);
        go_on_unless(false)
    });
    (!was_interrupted()).then_some(all)
}

/// One of these runs, and its report, which has no digest.
pub(crate) fn paired_run(original: &Plan, variant: &Plan) -> (Trial, Report) {
    let (trial, report, _) = run(original, variant, original.cluster.raft.election_timeout.0);
    (if original.actions().next().is_some() { trial } else { Trial::whole(&report) }, report)
}

/// The faults that are blamed with most of the first few seeds from the plan's on. One run can miss a fault
/// by luck.
pub(crate) fn usually_blamed(original: &Plan, seeds: u64, threads: usize) -> Vec<FaultSource> {
    let one = |number: u64| {
        let plan = Plan { seed: original.seed.wrapping_add(number), ..original.clone() };
        let (_, report, judges) = run(original, &plan, original.cluster.raft.election_timeout.0);
        ExtendedReport::new(report, &plan, &judges, None)
    };
    let mut reports = Vec::new();
    in_order(threads, seeds.min(FEW_SEEDS), one, |_, report| {
        reports.push(report);
        go_on_unless(false)
    });
    usual_faults(&reports)
}

/// The runs of a plan as it stands and with each remedy, for `seeds` seeds from its own on. None if
/// interrupted. With `hurries` they [`race`] for the seeds.
///
/// With another seed a fault may hit another node. So a remedy that acts on a node is aimed anew in each run,
/// by that run's blame. Where it finds nothing to act on, the run stays as it is.
pub(crate) fn tried_remedies(
    original: &Plan,
    (goal, remedies, usual): (Goal, &[Remedy], &[FaultSource]),
    (seeds, hurries): (u64, bool),
    threads: usize,
) -> Option<(Trials, Vec<Trials>)> {
    let progress = Progress::of_runs((remedies.len() as u64 + 1).saturating_mul(seeds));
    let raced = race(goal, remedies.len(), seeds, hurries, |places, numbers| {
        let one = |number: u64| {
            let seed = original.seed.wrapping_add(numbers.start + number);
            with_seed(original, seed, places.iter().map(|place| &remedies[*place]), usual)
        };
        let mut all = Vec::new();
        in_order(threads, numbers.end - numbers.start, one, |_, trials| {
            all.push(trials);
            (0..=remedies.len()).for_each(|_| progress.step());
            go_on_unless(false)
        });
        all
    });
    (!was_interrupted()).then_some(raced)
}

/// The run with one seed as it stands, and with each remedy.
fn with_seed<'a>(
    original: &Plan,
    seed: u64,
    remedies: impl Iterator<Item = &'a Remedy>,
    usual: &[FaultSource],
) -> (Trial, Vec<Trial>) {
    // With the usual threshold, halved timeouts would seem to end the stalls that they only shorten.
    let threshold = Duration::from_nanos(original.cluster.raft.election_timeout.0.nanos() / 2);
    let plan = Plan { seed, ..original.clone() };
    let (present, report, judges) = run(original, &plan, threshold);
    let aimed =
        LazyCell::new(|| aimed_remedies(&plan, &ExtendedReport::new(report, &plan, &judges, None), usual));
    let with = |remedy: &Remedy| {
        let remedy =
            if remedy.is_aimed() { aimed.iter().find(|it| it.is_like(remedy)) } else { Some(remedy) };
        let variant =
            remedy.filter(|_| !was_interrupted()).map(|it| Plan { seed, ..it.measure.plan.clone() });
        variant.map_or_else(|| present.clone(), |variant| run(original, &variant, threshold).0)
    };
    let tried = remedies.map(with).collect();
    (present, tried)
}

/// One run, in which stalls count from this threshold on.
fn run(original: &Plan, variant: &Plan, threshold: Duration) -> (Trial, Report, Judges) {
    let mut judges = Judges::new(variant).with_outage_threshold(threshold);
    judges.counted_service = Some(Box::new(counted_service(original, variant)));
    let run = Run::new(variant).without_digest().judge_with(judges);
    let report = run.report();
    (Trial::counted(&report, run.judges.counted_service.as_ref().expect("set above")), report, run.judges)
}
