//! One run of a scenario file, with the check that it is deterministic.

use super::work::Scenario;
use squall_core::check::Verdict;
use squall_judges::{Assessment, ComparableService, Coverage, Judges, Reached, Timeline};
use squall_report::{Effect, Inquiries, Report};
use squall_runner::{Checkpoints, JudgedRun, Run};
use squall_system::second_process::Again;

/// A run with the observers whose results go into its report.
///
/// It takes two steps. [`Self::judge`] makes the run once, and [`Self::report`] may repeat it. In between,
/// the caller can take what a repetition would spoil, such as the real time and the output of a module.
pub(crate) struct CheckedRun<'plan> {
    again: Again<'plan>,
    /// What a second process is compared with; none if the run is repeated in this process.
    checkpoints: Option<Checkpoints>,
    /// Set this for a report with coverage.
    pub(crate) coverage: Option<Coverage>,
    /// Set this for a report with pictures.
    pub(crate) timeline: Option<Timeline>,
    /// Whether no other seed can test what this run misses.
    pub(crate) is_alone: bool,
    /// Whether the report is shown even if the run passes. Only a report that is shown has the capacity.
    pub(crate) is_always_shown: bool,
}

/// The result of a [`CheckedRun`].
pub(crate) struct Reported {
    pub(crate) report: Report,
    pub(crate) judges: Judges,
    /// Why the run could not be compared with a second process.
    pub(crate) trouble: Option<anyhow::Error>,
}

impl<'plan> CheckedRun<'plan> {
    pub(crate) fn new(again: Again<'plan>, uses_second_process: bool) -> Self {
        Self {
            again,
            checkpoints: uses_second_process.then(Checkpoints::default),
            coverage: None,
            timeline: None,
            is_alone: true,
            is_always_shown: true,
        }
    }

    /// Makes the run. `run` comes from [`Again::run`], and may have the caller's own observers.
    pub(crate) fn judge<'run>(&'run mut self, run: Run<'plan, 'run>) -> JudgedRun<'plan> {
        run.maybe_observed_by(self.coverage.as_mut())
            .maybe_observed_by(self.timeline.as_mut())
            .maybe_observed_by(self.checkpoints.as_mut())
            .judge_with(Judges::new(self.again.plan).failing_fast(self.again.plan, self.again.fail_fast))
    }

    /// Checks that the run is deterministic, and reports it. `number` is its place among a command's runs.
    pub(crate) fn report(self, mut run: JudgedRun<'plan>, scenario: &Scenario, number: u64) -> Reported {
        let Self { again, checkpoints, coverage, timeline, is_alone, is_always_shown } = self;
        let plan = again.plan;
        run.outcome.file = Some(scenario.name());

        let uses_second_process = checkpoints.is_some();
        let mut trouble = None;
        if let Some(checkpoints) = checkpoints {
            match again.compare(&checkpoints.finish()) {
                Ok(difference) => run.outcome.nondeterminism = difference,
                Err(error) => trouble = Some(error),
            }
        }

        // The check in this process needs the verdict: it repeats all runs that fail, but few that pass.
        let mut assessed = run.assess();
        if !uses_second_process {
            let is_chosen = squall_runner::is_repeated(number, plan.seed);
            assessed = squall_runner::repeat(assessed, (is_chosen, again.fail_fast), &|| again.run());
        }
        if is_alone {
            assessed.judge_alone();
        }

        let capacity = |service: &ComparableService| scenario.capacity_with(service);
        let is_shown = is_always_shown || assessed.failed();
        let inquiries = Inquiries {
            capacity: if is_shown { Some(&capacity) } else { None },
            coverage: coverage
                .map(|seen| Reached::new(seen.into_reached(), squall_runner::out_of_reach(plan))),
            timeline: timeline.map(|timeline| timeline.all(run.outcome.end)),
            idle_bug: idle_bug(again, &assessed),
            ..Inquiries::default()
        };
        let mut report = run.report_from(assessed, inquiries);
        if is_shown {
            report.tested = squall_experiment::tested(plan);
        }
        Reported { report, judges: run.judges, trouble }
    }
}

/// Says that a deliberate break of Raft changed nothing, so that a pass is not taken for a test of it.
fn idle_bug(again: Again<'_>, assessed: &Assessment) -> Option<Effect> {
    let has_violation = assessed.checks.iter().any(|check| matches!(check.verdict, Verdict::Violated(_)));
    if !again.plan.breaks_raft() || has_violation {
        return None;
    }

    let mut correct = again.plan.clone();
    correct.restore_raft();
    let end = Again { plan: &correct, ..again }.run().watch(&mut ()).ok()?;

    let name = again.plan.cluster.raft.bug.map_or("vote_ignores_logs".into(), |bug| format!("bug {bug:?}"));
    (end.digest == assessed.digest).then(|| Effect::idle(name, "a correct Raft does exactly the same"))
}
