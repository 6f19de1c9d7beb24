//! Makes one trial of a study. The module `study` says what is measured.

use super::both::Both;
use super::judged::JudgedRun;
use super::one::Run;
use super::panics::Panicked;
use crate::study::{Measured, Watch, WatchedRun};
use squall_core::check::{Check, Property, Verdict};
use squall_core::plan::{Cell, Measure};
use squall_core::time::Duration;
use squall_core::trace::Observer;
use squall_judges::{Judges, Part, RunVerdict};

/// Runs one trial of a cell, and checks nothing.
///
/// # Errors
/// If the run panicked.
pub fn watched_trial(cell: &Cell, seed: u64) -> Result<WatchedRun, Panicked> {
    let mut observer = Watch::new(&cell.plan, cell.measure);
    let end = Run::new(&cell.plan).with_seed(seed).without_digest().watch(&mut observer)?;
    Ok(observer.finish(end))
}

/// Runs one trial of a cell, and checks the safety rules for as long as it lasts.
///
/// # Errors
/// If the run broke off with a panic. A panic of a node is a verdict.
pub fn judged_trial(cell: &Cell, seed: u64) -> Result<WatchedRun, Panicked> {
    let mut judges = Judges::new(&cell.plan).without_causes();
    let mut run = Run::new(&cell.plan).with_seed(seed).without_digest();

    if cell.measure == Measure::Availability {
        let end = run.show_to(&mut judges)?;
        let is_panic = |check: &Check| {
            check.name == Property::SoundImplementation.name()
                && matches!(check.verdict, Verdict::Violated(_))
        };
        let panicked = judges.violations() > 0 && judges.verdicts().iter().any(is_panic);

        let run = run.seen_by(judges, Ok(end.clone()));
        let (verdict, broken_rule) = safety(&run);
        let measured = Measured::Availability(Box::new(run.judges.into_metrics()));
        return Ok(WatchedRun { measured, end, panicked, verdict, broken_rule });
    }

    let mut watch = Watch::new(&cell.plan, cell.measure);
    let mut both = Both { judges: &mut judges, others: &mut [&mut watch], others_may_end: true };
    let end = run.watch(&mut both)?;

    // An assessment would take longer than such a short run, so it is made only if something is amiss.
    let is_clean = |check: &Check| matches!(check.verdict, Verdict::Held(_) | Verdict::Vacuous);
    if watch.is_done() && judges.audit().is_none() && judges.verdicts().iter().all(is_clean) {
        return Ok(watch.finish(end));
    }
    let until = watch.is_done().then(|| end.time + Duration::from_nanos(1));
    let (verdict, broken_rule) = safety(&run.until(until).seen_by(judges, Ok(end.clone())));
    Ok(WatchedRun { verdict, broken_rule, ..watch.finish(end) })
}

/// The verdict on the safety of a run, or that it missed its faults, and the first rule that it broke.
fn safety(run: &JudgedRun<'_>) -> (RunVerdict, Option<&'static str>) {
    let assessment = run.assess();

    // A study has no goal, and a run without a leader is a result like any other.
    let is_undecided =
        |check: &Check| matches!(check.verdict, Verdict::Undecided(_)) && assessment.waiver(check).is_none();
    let verdict = match assessment.verdict {
        verdict if verdict >= RunVerdict::Panicked => verdict,
        _ if assessment.checks.iter().any(is_undecided) => RunVerdict::Undecided,
        _ if !assessment.cut
            && assessment.untested.iter().any(|untested| untested.part != Part::Expectations) =>
        {
            RunVerdict::Vacuous
        }
        _ => RunVerdict::Pass,
    };

    let violations = assessment.checks.iter().filter_map(|check| match &check.verdict {
        Verdict::Violated(violation) => Some((violation.record, check.name)),
        _ => None,
    });
    (verdict, violations.min().map(|(_, name)| name))
}
