//! Makes one trial of a study. The module `study` says what is measured.

use super::judged::JudgedRun;
use super::one::{Both, Options, run, run_with_judges};
use super::panics::Panicked;
use crate::study::{Flaw, Trial, Watch, availability};
use squall_core::check::{Check, Property, Verdict};
use squall_core::plan::{Cell, Measure, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_core::world::End;
use squall_judges::report::{Judges, Part, RunVerdict};

/// Runs one trial of a cell, and checks nothing.
///
/// # Errors
/// If the run panicked.
pub fn trial(cell: &Cell, seed: u64) -> Result<Trial, Panicked> {
    let (watch, end) = watched_trial(cell, seed)?;
    Ok(watch.trial(end))
}

/// Runs a trial, and returns its observer and the time at which it ended.
///
/// # Errors
/// If the run panicked.
pub fn watched_trial(cell: &Cell, seed: u64) -> Result<(Watch, Time), Panicked> {
    let mut observer = Watch::new(&cell.plan, cell.measure);
    let end = run(&cell.plan, (seed, false), &mut observer as &mut dyn Observer, &Options::default())?;
    Ok((observer, end.time))
}

/// Runs one trial of a cell, and checks the safety rules for as long as it lasts. Operations are late after
/// `late_after`, or else after the run's own threshold.
///
/// # Errors
/// If the run broke off with a panic. A panic of a node is a flaw.
pub fn judged_trial(
    cell: &Cell,
    seed: u64,
    late_after: Option<Duration>,
) -> Result<(Trial, Option<Flaw>), Panicked> {
    let mut judges = Judges::new(&cell.plan).without_causes();
    let (plan, options) = (|| Plan { seed, ..cell.plan.clone() }, Options::default());

    if cell.measure == Measure::Availability {
        let plan = plan();
        let end = run_with_judges(&plan, false, &mut judges, &mut [], &options)?;
        let values = availability(&plan, judges.metrics(), late_after, end.time);
        let is_panic = |check: &Check| {
            check.name == Property::SoundImplementation.name()
                && matches!(check.verdict, Verdict::Violated(_))
        };
        let panicked = judges.violations() > 0 && judges.verdicts().iter().any(is_panic);
        return Ok((Trial { values, panicked }, flaw(&plan, judges, end, &options)));
    }

    let mut watch = Watch::new(&cell.plan, cell.measure);
    let mut both = Both { judges: &mut judges, others: &mut [&mut watch], others_may_end: true };
    let end = run(&cell.plan, (seed, false), &mut both as &mut dyn Observer, &options)?;
    let trial = watch.trial(end.time);

    // A report would take longer than such a short run, so it is made only where there is something to judge.
    let is_clean = |check: &Check| matches!(check.verdict, Verdict::Held(_) | Verdict::Vacuous);
    if watch.is_done() && judges.audit().is_none() && judges.verdicts().iter().all(is_clean) {
        return Ok((trial, None));
    }
    let until = watch.is_done().then(|| end.time + Duration::from_nanos(1));
    Ok((trial, flaw(&plan(), judges, end, &Options { until, ..options })))
}

/// What the report of a run says against its safety, or that it missed its faults.
fn flaw(plan: &Plan, judges: Judges, end: End, options: &Options) -> Option<Flaw> {
    let report = JudgedRun::new(plan, judges, Ok(end), options).bare_report();

    // A study has no goal, and a run without a leader is a result like any other.
    let is_undecided =
        |check: &Check| matches!(check.verdict, Verdict::Undecided(_)) && report.waiver(check).is_none();
    let verdict = match report.verdict {
        verdict if verdict >= RunVerdict::Panicked => verdict,
        _ if report.checks.iter().any(is_undecided) => RunVerdict::Undecided,
        _ if !report.cut && report.untested.iter().any(|untested| untested.part != Part::Expectations) => {
            RunVerdict::Vacuous
        }
        _ => RunVerdict::Pass,
    };

    let violations = report.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Violated(violation) => Some((violation.record, check.name)),
        _ => None,
    });
    let broken_rule = violations.min().map(|(_, name)| name.to_owned());
    (verdict != RunVerdict::Pass || broken_rule.is_some()).then_some(Flaw { verdict, broken_rule })
}
