//! Runs variants of a plan with the same seeds.

use super::trial::start_of_counting;
use super::{Runs, Trial, cost};
use crate::files::{go_on_unless, was_interrupted};
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_fuzzer::runner::{Progress, Run, in_order};
use squall_judges::report::{Judges, Report};

/// Runs each variant of `original` with `seeds` seeds from `first` on. None if interrupted.
///
/// A usual first election counts only in a scenario without faults, which has no other.
pub fn paired_runs(
    original: &Plan,
    variants: &[&Plan],
    (first, seeds): (u64, u64),
    threads: usize,
    shows_progress: bool,
) -> Option<Vec<Runs>> {
    let mut events = u64::MAX;
    paired_runs_within(original, variants, (first, seeds), threads, shows_progress, &mut events)
}

/// The same, but the cost of the runs is taken from `events`. None also if those run out.
pub(super) fn paired_runs_within(
    original: &Plan,
    variants: &[&Plan],
    (first, seeds): (u64, u64),
    threads: usize,
    shows_progress: bool,
    events: &mut u64,
) -> Option<Vec<Runs>> {
    let runs = (variants.len() as u64).saturating_mul(seeds);
    let progress = shows_progress.then(|| Progress::of_runs(runs));
    let one = |number: u64| {
        let seed = first.wrapping_add(number % seeds);
        let variant = Plan { seed, ..variants[(number / seeds) as usize].clone() };
        let (trial, report) = paired_run_by(Judges::new(&variant).without_causes(), original, &variant);
        Trial { cost: cost(&variant, &report), ..trial }
    };
    let mut all = vec![Runs::default(); variants.len()];
    in_order(threads, runs, one, |number, trial| {
        all[(number / seeds) as usize].push(&trial);
        progress.iter().for_each(Progress::step);
        *events = events.saturating_sub(trial.cost);
        go_on_unless(*events == 0)
    });
    (*events > 0 && !was_interrupted()).then_some(all)
}

/// One of these runs, and its report, which has no digest.
pub(crate) fn paired_run(original: &Plan, variant: &Plan) -> (Trial, Report) {
    paired_run_by(Judges::new(variant), original, variant)
}

/// The same with these judges. A trial needs no causes, but the blame in a report does.
fn paired_run_by(judges: Judges, original: &Plan, variant: &Plan) -> (Trial, Report) {
    let (trial, report, judges) = run(judges, original, variant);
    if original.actions().next().is_some() {
        return (trial, report);
    }
    let account = judges.metrics().account(Time::ZERO + report.simulated);
    (Trial::since(Time::ZERO, variant, &report, &account), report)
}

/// One run of the variant under its judges.
pub(crate) fn run(judges: Judges, original: &Plan, variant: &Plan) -> (Trial, Report, Judges) {
    let run = Run::new(variant).without_digest().judge_with(judges);
    let report = run.report();
    let account = run.judges.metrics().account(Time::ZERO + report.simulated);
    let trial = Trial::since(start_of_counting(original, variant, &report), variant, &report, &account);
    (trial, report, run.judges)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_trial_is_the_same_without_causes() {
        for name in ["outages/leader-flaps", "outages/hung-state-machine", "incidents/snapshot-loop"] {
            let file = squall_scenarios::SHIPPED.get_file(format!("{name}.ron")).expect("a file");
            let (plan, _) = squall_language::scenario::read(file.contents_utf8().expect("text")).unwrap();

            let (with, _) = paired_run(&plan, &plan);
            let (without, _) = paired_run_by(Judges::new(&plan).without_causes(), &plan, &plan);
            assert_eq!(format!("{without:?}"), format!("{with:?}"), "{name}");
        }
    }
}
