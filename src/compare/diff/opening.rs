//! Ranks the two reports on a scenario, as every other comparison ranks its sides.

use super::read::{StoredBatch, StoredRun};
use squall_experiment::ranking::{Combination, Setup, Sweep};
use squall_experiment::{Demanded, Trial, Trials};
use squall_language::scenario::write_test;
use squall_render::batch::sweep::opening;

/// Which report meets the goal, which is best, and which has the smaller cluster. The `sides` are the trials
/// of [`with_goal`].
pub(super) fn of_reports(batches: [&StoredBatch; 2], sides: &[Trials; 2]) -> Option<String> {
    let combination = |side: usize| {
        let StoredBatch { plan, passes } = batches[side];
        Combination::of_runs(&sides[side], &sides.each_ref(), Setup::of(plan))
            .allowing(*passes && sides[side].0.iter().any(|trial| !trial.missed.is_empty()))
    };
    opening(&Sweep::of_named("report", [("old", combination(0)), ("new", combination(1))]))
}

/// Gives the trial of a run the expectations of its `batch`, and those that it missed.
pub(super) fn with_goal(batch: Option<&StoredBatch>) -> impl Fn(&StoredRun) -> Trial {
    let (mut texts, mut expected) = (Vec::new(), Vec::new());
    if let Some(StoredBatch { plan, .. }) = batch {
        [_, _, texts] = write_test(plan);
        expected.extend(texts.iter().zip(&plan.expectations).map(|(text, one)| Demanded::new(text, *one)));
    }

    move |run| Trial {
        expected: expected.clone(),
        missed: run.failed_expectations.iter().filter_map(|place| texts.get(*place).cloned()).collect(),
        own_downtime: run.trial.unserved(),
        ..run.trial.clone()
    }
}
