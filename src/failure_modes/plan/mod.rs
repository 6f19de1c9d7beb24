//! One set of changes to the user's file for all rows that fail.
//!
//! A weak `layout` is fixed first, by counting quorums. The `search` then takes one `step` at a time, each
//! with the best `change` for the rows that still fail, and drops the changes that later ones make needless.
//!
//! **What is tested is the text that the user gets.** Each variant is the user's file with a patch, read
//! again. The result gets an [`Assessment`] on fresh seeds, and the default table that `fuzz` would make of
//! it.

mod change;
mod layout;
mod runs;
mod search;
mod step;
mod text;

use super::gate::Side;
use super::{Difference, Gate, Saved, Table};
use crate::experiment::{Budget, Comparison, Runner};
use crate::remedy::propose::options_and_timers::missing_features;
use crate::remedy::{Assessment, Assessor, Check, Evidence, FRESH_SEEDS, Goal, Remedy, Stalls};
use change::Change;
use runs::{Runs, Sample};
use search::{Draft, is_curable};
use serde::Serialize;
use squall_core::plan::Implementation;
use squall_core::statistics::mean;
use squall_fuzzer::failure_modes::{Excuses, Row, RowId, Subject};
use squall_judges::report::RunVerdict;

/// Choosing the changes may take this many events, about half a minute of one processor, but always between
/// these numbers of runs.
const EVENTS: u64 = 40_000_000;
const FEWEST_RUNS_OF_SEARCH: u64 = 400;
const MOST_RUNS_OF_SEARCH: u64 = 8_000;

/// The scenario's own faults are not run if it is this many times as long as a drawn run.
const LONGEST_OWN_RUN: u64 = 20;

/// What the search for a plan has found.
#[derive(Default, Serialize)]
pub(super) struct Planning {
    pub(super) search: Extent,
    pub(super) plan: Option<RemedyPlan>,
    /// A remedy for the remaining rows that needs a feature which the implementation lacks.
    missing_feature: Option<Assessment>,
}

/// How far the search went.
#[derive(Clone, Copy, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Extent {
    #[default]
    Skipped,
    Complete,
    OutOfRuns,
    /// An interrupt or the time limit ended it.
    Stopped,
}

/// The user's file with all changes.
#[derive(Serialize)]
pub(super) struct RemedyPlan {
    pub(super) assessment: Assessment,
    /// The hunks of a unified diff.
    diff: String,
    pub(super) file: Option<String>,
    /// Whether it should pass with other seeds too: its failures are gone, and no run came near a limit.
    passes: bool,
    /// The verdict of its table; none if that is not complete.
    pub(super) verdict: Option<RunVerdict>,
    /// The rows that fail with it, and those that are clearly worse than without it.
    pub(super) remaining: Vec<RowId>,
    pub(super) worse: Vec<RowId>,
    #[serde(rename = "failure_modes")]
    pub(super) rows: Vec<Row>,
    #[serde(skip)]
    pub(super) subject: Subject,
    #[serde(skip)]
    worse_in_words: Vec<String>,
    lost_guarantees: Vec<String>,
}

/// The table that a plan is for.
#[derive(Clone, Copy)]
pub(super) struct Task<'a> {
    pub(super) subject: &'a Subject,
    pub(super) table: &'a Table,
    pub(super) rows: &'a [Row],
    pub(super) excuses: &'a Excuses,
    /// The number of fresh seeds that the user has asked for. That also lifts the budget.
    pub(super) trials: Option<u64>,
}

impl Task<'_> {
    pub(super) fn plan(self, runner: &Runner) -> Planning {
        let weak: Vec<&Row> = self.rows.iter().filter(|row| is_curable(row, self.subject)).collect();
        if weak.is_empty() {
            return Planning::default();
        }

        // A change without an assessment is of no use, so the search leaves time for that.
        let choosing = runner.within(self.budget()).for_time(runner.time_left().map(|time| time / 2));
        let runs = Runs::new(self.subject, self.rows, &choosing);
        let draft = Draft::search(self, &runs);
        let is_stopped = choosing.is_stopped();

        let plan = draft.and_then(|draft| self.finish(draft, &weak, &runs.with(runner)));
        let (subject, rows) =
            plan.as_ref().map_or((self.subject, self.rows), |plan| (&plan.subject, &plan.rows));
        let missing_feature = self.missing_feature(subject, rows, &runs.with(runner));

        let search = match choosing.budget.left() {
            _ if is_stopped || runner.is_stopped() => Extent::Stopped,
            0 => Extent::OutOfRuns,
            _ => Extent::Complete,
        };
        Planning { search, plan, missing_feature }
    }

    fn budget(self) -> Budget {
        let run = self.table.cost() / self.table.total.runs.max(1);
        if self.trials.is_some() {
            return Budget::unlimited(run);
        }

        // Most runs of a search fail, and in a retry storm those cost many times the usual.
        let failed = self.table.runs.iter().filter(|(_, run)| run.shows_weakness());
        let failed_run = mean(&Vec::from_iter(failed.map(|(_, run)| run.cost))).unwrap_or(0.0) as u64;
        let least = run.max(failed_run).saturating_mul(FEWEST_RUNS_OF_SEARCH);
        Budget::new(EVENTS.min(run.saturating_mul(MOST_RUNS_OF_SEARCH)).max(least), run)
    }

    /// Assesses a draft and completes its table. `None` unless it proves to help.
    fn finish(self, mut draft: Draft, weak: &[&Row], runs: &Runs<'_>) -> Option<RemedyPlan> {
        let mut remedy = draft.remedy(self.subject);
        let has_own_faults_checked = self.check_own_faults(&mut remedy, runs.runner).is_some();
        let mut assessment = self.assess(&remedy, &runs.sample(self.subject, weak), &draft.subject, runs)?;
        assessment.not_checked.extend((!has_own_faults_checked).then_some(Check::OwnFaults));

        while draft.extend_table(self, runs.runner) == Some(true) {}
        let is_complete = draft.next_seeds(self).is_empty();

        draft.table.follow_up(&draft.subject);
        let Draft { subject, table, .. } = draft;
        let rows = subject.rows(&table.runs, self.excuses);
        let gravest = subject.verdict(&rows, self.excuses);
        let verdict = is_complete.then_some(gravest);
        let remaining: Vec<RowId> =
            rows.iter().filter(|row| row.fails_the_table()).map(|row| row.id).collect();
        assessment.meets_goal = assessment.meets_goal.map(|meets| meets && remaining.is_empty());

        let difference = self.compare(&Saved::new(&subject, &rows), &table, runs.runner);
        assessment.not_checked.extend((!is_complete || !difference.is_complete).then_some(Check::WholeTable));

        // No gain makes up for a safety rule that held before.
        if gravest.max(difference.verdict())
            > self.subject.verdict(self.rows, self.excuses).max(RunVerdict::Expectation)
        {
            return None;
        }

        // A failure that was too rare to see it go may still be there. And any witness may get ahead.
        let may_fail_rarely =
            !assessment.passes_more() || subject.plan.extras.nodes.values().any(|node| node.witness);

        let worse = || difference.regressions().filter(|change| change.old.is_some());
        Some(RemedyPlan {
            diff: text::diff(&self.subject.text, &subject.text),
            file: None,
            passes: verdict == Some(RunVerdict::Pass)
                && assessment.meets_goal == Some(true)
                && !rows.iter().any(is_near_limit)
                && !may_fail_rarely,
            assessment,
            verdict,
            remaining,
            worse: worse().map(|change| change.new.id).collect(),
            worse_in_words: worse()
                .map(|change| format!("{} ({})", change.new.id, change.reasons[0]))
                .collect(),
            lost_guarantees: difference.lost_guarantees,
            rows,
            subject,
        })
    }

    /// What the gate says of the `planned` cluster, which has these runs.
    fn compare(self, planned: &Saved, table: &Table, runner: &Runner) -> Difference {
        let original = Saved::new(self.subject, self.rows);
        let gate = Gate { tolerated: 0.0, accepted: &[], runner };
        gate.compare(
            Side { table: &original, runs: &self.table.runs },
            Side { table: planned, runs: &table.runs },
        )
    }

    /// Takes the gain from the `weak` rows, and the side effects from all. `None` unless the remedy helps.
    fn assess(
        self,
        remedy: &Remedy,
        weak: &Sample<'_>,
        variant: &Subject,
        runs: &Runs<'_>,
    ) -> Option<Assessment> {
        let first = self.trials.unwrap_or(weak.size(2 * FRESH_SEEDS));
        let evidence = Evidence::of_one(Goal::PASS, first.max(step::RUNS_OF_PROOF), first, |numbers| {
            runs.whole_pairs(weak, variant, numbers)
        });
        let evidence = evidence.filter(Evidence::shows_help)?;

        let all = runs.sample_of_all(weak.subject, self.rows);
        let [before, after] = runs.whole_pairs(&all, variant, 0..all.size(FRESH_SEEDS))?;
        if after.do_net_harm(&before, Goal::PASS) {
            return None;
        }

        let original = &weak.subject.scenario;
        let mut assessment =
            Assessor::new(original, Stalls::of(original, None), runs.runner).assess(remedy, Some(&evidence));
        assessment.comparison = Some(Comparison::new(&before, &after));
        assessment.not_checked.retain(|check| *check != Check::OtherFaults);
        Some(assessment)
    }

    /// Adds to a remedy's cost what the user's file then misses with its own faults. `None` if that is
    /// unknown.
    fn check_own_faults(self, remedy: &mut Remedy, runner: &Runner) -> Option<()> {
        let Subject { scenario, plan: drawn, own_faults, .. } = self.subject;
        if *own_faults > 0 {
            let is_affordable = scenario.duration <= drawn.duration.saturating_mul(LONGEST_OWN_RUN);
            let seeds = is_affordable.then_some(scenario.seed..scenario.seed.wrapping_add(FRESH_SEEDS))?;
            let runs = runner.runs(scenario, &[scenario, &remedy.measure.plan], seeds)?;
            remedy.cost = remedy.cost.clone().and_failures_in(&runs[0], &runs[1]);
        }
        Some(())
    }

    /// The feature that the implementation lacks, if Squall's Raft needs it for the same rows.
    fn missing_feature(self, subject: &Subject, rows: &[Row], runs: &Runs<'_>) -> Option<Assessment> {
        let (from, features) = missing_features(&subject.scenario);
        let weak: Vec<&Row> = rows.iter().filter(|row| is_curable(row, subject)).collect();
        if features.is_empty() || weak.is_empty() {
            return None;
        }

        let stand_in = subject.variant(&subject.text, Implementation::Squall)?;
        let candidates =
            features.into_iter().filter_map(|remedy| Change::new(&from, remedy).tried_on(&stand_in));
        let step = step::best(candidates.collect(), &stand_in, &weak, rows, runs)?;

        let sample = runs.sample_of_tests(&stand_in, step.tests);
        let mut assessment =
            self.assess(&step.candidate.change.remedy, &sample, &step.candidate.subject, runs)?;
        assessment.not_checked.push(Check::OwnImplementation);
        Some(assessment)
    }
}

/// Whether a row passes, but may well fail with other seeds.
fn is_near_limit(row: &Row) -> bool {
    row.near_limit && !row.is_weak() && !row.only_informs()
}
