//! One set of changes to the user's file for all rows that fail or are degraded.
//!
//! It begins with an `undo` of any regression, removes a planted bug, and fixes a weak `layout` by counting
//! quorums. The `search` then takes one `step` at a time, each with the `choice` of the safest `change` that
//! helps, and drops the changes that later ones make needless.
//!
//! The rules are pure functions in `choice`, `gain` and `acceptance`. `runs` and `tested` make all runs.
//!
//! **What is `tested` is the text that the user gets.** Each variant is the user's file with a patch, read
//! again. The result gets an [`Assessment`] on fresh seeds, the table that `fuzz` would make of it, and the
//! ruling of the gate.

mod acceptance;
mod change;
mod choice;
mod comments;
mod gain;
mod layout;
mod reversals;
mod room;
mod runs;
mod screening;
mod search;
mod stable_limit;
mod step;
mod tested;
mod text;
mod undo;

use super::Difference;
use super::baseline::Compared;
use super::gate::{Effort, LostGuarantee};
use acceptance::{Achievement, cured_rows, improved_rows, is_near_limit};
use change::{FileChange, Untried, standard_defences};
use choice::is_unsafe;
use comments::with_current_comments;
use gain::Aim;
use runs::{Runs, Sample};
use screening::Screening;
use search::{Draft, is_curable};
use serde::Serialize;
use squall_core::plan::Implementation;
use squall_core::statistics::mean;
use squall_experiment::{Budget, Runner};
use squall_explain::remedy::propose::options_and_timers::missing_features;
use squall_explain::remedy::{Assessment, Assessor, Check, Evidence, FRESH_SEEDS, Goal, Remedy, Stalls};
use squall_failure_modes::{
    ClusterUnderTest, Excuses, Row, RowId, Table, shows_weakness, usual_runs, verdict_of_table,
};
use squall_judges::RunVerdict;
use stable_limit::StableLimit;
use tested::{TestedVariant, unchanged_rows};

/// Choosing the changes may take this many events, about a minute of one processor, but always between
/// these numbers of runs.
const EVENTS: u64 = 80_000_000;
const FEWEST_RUNS_OF_SEARCH: u64 = 400;
const MOST_RUNS_OF_SEARCH: u64 = 12_000;

/// The scenario's own faults are not run if it is this many times as long as a drawn run.
const LONGEST_OWN_RUN: u64 = 20;

/// What the search for a plan has found.
#[derive(Default, Serialize)]
pub(super) struct Planning {
    pub(super) search: Extent,
    pub(super) plan: Option<RemedyPlan>,
    /// A remedy for the remaining rows that needs a feature which the implementation lacks.
    missing_feature: Option<Assessment>,
    /// For the cluster with the plan, if there is one.
    stable_limit: Option<StableLimit>,
    /// If no row fails, but other seeds well may: the most service that a run lost.
    narrow_pass_ns: Option<u64>,
    /// The changes that may help the remaining rows, but that the file can't have.
    not_tried: Vec<Untried>,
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
    /// The same, but with the user's rows where it changes nothing. These have more runs, and so worse ones.
    #[serde(skip)]
    best_known_rows: Vec<Row>,
    /// The rows whose first runs were as without it. They got no further ones.
    #[serde(skip)]
    pub(super) unchanged: Vec<RowId>,
    #[serde(skip)]
    pub(super) under_test: ClusterUnderTest,
    /// The cluster in which the `cured` rows ran.
    #[serde(skip)]
    cluster_for_cures: ClusterUnderTest,
    #[serde(skip)]
    difference: Difference,
    #[serde(skip)]
    undoes_regressions: bool,
    /// The rows that failed, and pass with it under the same faults. Empty if its table is not complete.
    pub(super) cured: Vec<RowId>,
    lost_guarantees: Vec<LostGuarantee>,
}

impl RemedyPlan {
    pub(super) fn row(&self, id: RowId) -> Option<&Row> {
        self.rows.iter().find(|row| row.id == id)
    }

    /// The cluster in which the runs of one of its rows were drawn.
    pub(super) fn cluster_of(&self, id: RowId) -> &ClusterUnderTest {
        if self.cured.contains(&id) { &self.cluster_for_cures } else { &self.under_test }
    }
}

/// The table that a plan is for.
#[derive(Clone, Copy)]
pub(super) struct Task<'a> {
    pub(super) under_test: &'a ClusterUnderTest,
    pub(super) table: &'a Table,
    pub(super) rows: &'a [Row],
    pub(super) excuses: &'a Excuses,
    pub(super) baseline: Option<&'a Compared>,
    /// The number of fresh seeds that the user has asked for. That also lifts the budget.
    pub(super) trials: Option<u64>,
}

impl<'a> Task<'a> {
    /// Whether any row may gain by a plan.
    pub(super) fn has_work(self) -> bool {
        let is_degraded = self.rows.iter().any(|row| self.minds_degraded(row));
        self.rows.iter().any(|row| is_curable(row, self.under_test))
            || self.fails_with_broken_raft()
            || !self.rows.is_empty() && !undo::edits_to_undo(self).is_empty()
            || is_degraded
                && self.failing().next().is_none()
                && !standard_defences(self.under_test).is_empty()
    }

    /// About as many runs with the full load as take the time of its plan: a table, a comparison and a
    /// search.
    pub(super) fn usual_runs(self) -> u64 {
        let search = if self.failing().next().is_some() { FEWEST_RUNS_OF_SEARCH } else { 0 };
        2 * usual_runs(self.under_test) + search
    }

    pub(super) fn plan(self, runner: &Runner) -> Planning {
        let runner = runner.searching("searching for a plan");
        let planning = runner.unless_given_up(|| self.search(&runner));
        planning.unwrap_or_else(|| Planning { search: Extent::Stopped, ..Planning::default() })
    }

    fn search(self, runner: &Runner) -> Planning {
        // A change without an assessment is of no use, so the search leaves time for that.
        let choosing = runner.within(self.budget()).for_time(runner.time_left().map(|time| time / 2));
        let runs = Runs::new(self.under_test, &choosing);
        let mut draft = Draft::search(self, &runs);
        draft.make_room(self, &runs);
        let is_stopped = choosing.is_stopped();

        let untried = std::mem::take(&mut draft.untried);
        let plan = Some(draft)
            .filter(|draft| !draft.is_empty())
            .and_then(|draft| self.finish(draft, &runs.with(runner)));
        let (under_test, rows) = plan
            .as_ref()
            .map_or((self.under_test, self.rows), |plan| (&plan.under_test, &plan.best_known_rows));
        let missing_feature = self.missing_feature(under_test, rows, &runs.with(runner));

        // A part of a table does not show how bad runs get.
        let is_whole = match &plan {
            Some(plan) => plan.verdict.is_some(),
            None => self.table.next_runs(self.under_test, self.first_seed()).is_empty(),
        };

        let search = match choosing.budget.left() {
            _ if is_stopped || runner.is_stopped() => Extent::Stopped,
            0 => Extent::OutOfRuns,
            _ => Extent::Complete,
        };

        // A search that was stopped might still have met the goal.
        let stable_limit =
            StableLimit::new(under_test, rows).filter(|_| is_whole && search != Extent::Stopped);

        // A goal that is met is not in question.
        let fails = rows.iter().any(Row::fails_the_table);
        let narrow_pass_ns = stable_limit.as_ref().filter(|_| !fails).map(|limit| limit.worst_ns);
        let stable_limit = stable_limit.filter(|_| fails);

        let mut not_tried = Vec::new();
        for change in untried.into_iter().filter(|_| fails) {
            if !not_tried.contains(&change) {
                not_tried.push(change);
            }
        }
        Planning { search, plan, missing_feature, stable_limit, narrow_pass_ns, not_tried }
    }

    fn failing(self) -> impl Iterator<Item = &'a Row> {
        self.rows.iter().filter(|row| row.fails_the_table())
    }

    /// Whether the plan has to begin by making Raft correct. Other settings could only hide its mistake.
    fn fails_with_broken_raft(self) -> bool {
        self.under_test.plan.breaks_raft() && self.failing().next().is_some()
    }

    /// Whether a row is degraded, and the user has not put up with that. A baseline does so for all.
    fn minds_degraded(self, row: &Row) -> bool {
        row.is_degraded()
            && !row.only_informs()
            && self.baseline.is_none()
            && !self.excuses.accepted.contains(&row.id)
    }

    fn original(self) -> TestedVariant {
        TestedVariant { under_test: self.under_test.clone(), table: self.table.clone() }
    }

    /// The user's first seed, unless that lies so near the end of all numbers that a default table has no
    /// room.
    fn first_seed(self) -> u64 {
        self.table.runs.first().map_or(0, |(seed, _)| *seed).min(u64::MAX - u64::from(u32::MAX))
    }

    fn budget(self) -> Budget {
        let run = self.table.cost() / self.table.runs.len().max(1) as u64;
        if self.trials.is_some() {
            return Budget::unlimited(run);
        }

        // Most runs of a search fail, and in a retry storm those cost many times the usual.
        let failed = self.table.runs.iter().filter(|(_, run)| shows_weakness(run));
        let failed_run = mean(&Vec::from_iter(failed.map(|(_, run)| run.cost))).unwrap_or(0.0) as u64;
        let least = run.max(failed_run).saturating_mul(FEWEST_RUNS_OF_SEARCH);
        Budget::new(EVENTS.min(run.saturating_mul(MOST_RUNS_OF_SEARCH)).max(least), run)
    }

    /// Assesses a draft and completes its table. `None` unless it proves to help.
    fn finish(self, draft: Draft, runs: &Runs<'_>) -> Option<RemedyPlan> {
        let mut remedy = draft.remedy();
        let has_own_faults_checked = self.check_own_faults(&mut remedy, runs.runner).is_some();
        let (helped, undoes_regressions) = (self.helped_by(&draft), draft.undoes_regressions());
        let is_for_safety = helped.iter().copied().any(is_unsafe);
        let mut cluster = draft.cluster;
        let mut assessment = self
            .assess(&remedy, &runs.sample(self.under_test, &helped), &cluster.under_test, runs)
            .filter(|assessment| undoes_regressions || is_for_safety || !assessment.harms())?;
        assessment.not_checked.extend((!has_own_faults_checked).then_some(Check::OwnFaults));

        cluster.complete(self, runs.runner);
        let checked = cluster.rows_with_cures_checked(self, runs.runner);
        let is_complete = checked.is_some() && cluster.next_runs(self).is_empty();
        let rows = checked.unwrap_or_else(|| cluster.rows(self));

        let remaining = Vec::from_iter(rows.iter().filter(|row| row.fails_the_table()).map(|row| row.id));
        let cured = if is_complete { cured_rows(self.rows, &rows) } else { Vec::new() };
        assessment.meets_goal = assessment.meets_goal.map(|meets| meets && remaining.is_empty());

        let unchanged = unchanged_rows(&cluster.table, self);
        let of_user =
            |row: &Row| self.rows.iter().find(|own| own.id == row.id && unchanged.contains(&own.id));
        let best_known_rows = Vec::from_iter(rows.iter().map(|row| of_user(row).unwrap_or(row).clone()));

        let effort = Effort::Full { unchanged: &unchanged };
        let difference = cluster.since(&self.original(), effort, self, runs.runner);
        let is_whole = is_complete && difference.is_complete && self.under_test.only.is_empty();
        assessment.not_checked.extend((!is_whole).then_some(Check::WholeTable));

        let cluster_for_cures = cluster.cluster_for_cures(self);
        let mut under_test = cluster.under_test;
        let gravest = verdict_of_table(&under_test, &rows, self.excuses);
        let achievement = Achievement {
            verdicts: [verdict_of_table(self.under_test, self.rows, self.excuses), gravest],
            undoes_regressions,
            fails_less: assessment.passes_more() || !cured.is_empty(),
            serves_better: assessment.helps(),
        };
        if !achievement.is_worth_proposing(&difference) {
            return None;
        }

        // A failure that was too rare to see it go may still be there. And any witness may get ahead.
        let may_fail_rarely =
            !assessment.passes_more() || under_test.plan.cluster.overrides.values().any(|node| node.witness);

        under_test.text =
            with_current_comments(&under_test.text, &self.under_test.scenario, &under_test.scenario);
        let verdict = is_complete.then_some(gravest);
        Some(RemedyPlan {
            diff: text::diff(&self.under_test.text, &under_test.text),
            file: None,
            passes: verdict == Some(RunVerdict::Pass)
                && assessment.meets_goal == Some(true)
                && !best_known_rows.iter().any(is_near_limit)
                && !may_fail_rarely,
            assessment,
            verdict,
            remaining,
            cured,
            worse: difference.regressions().filter_map(|change| Some(change.old.as_ref()?.id)).collect(),
            lost_guarantees: difference.lost_guarantees.clone(),
            difference,
            undoes_regressions,
            rows,
            best_known_rows,
            unchanged,
            under_test,
            cluster_for_cures,
        })
    }

    /// The rows in which a draft should gain; all if it is for the whole cluster, as a guarantee is.
    fn helped_by(self, draft: &Draft) -> Vec<&'a Row> {
        let helped =
            Vec::from_iter(self.rows.iter().filter(|row| row.fails_the_table() || draft.is_for(row.id)));
        if helped.is_empty() { self.rows.iter().collect() } else { helped }
    }

    /// Takes the gain from a sample. `None` if its runs were stopped.
    fn assess(
        self,
        remedy: &Remedy,
        sample: &Sample<'_>,
        variant: &ClusterUnderTest,
        runs: &Runs<'_>,
    ) -> Option<Assessment> {
        let first = self.trials.unwrap_or(sample.size(2 * FRESH_SEEDS));
        let evidence = Evidence::of_one(Goal::PASS, first.max(gain::RUNS_OF_PROOF), first, |numbers| {
            runs.whole_pairs(sample, variant, numbers)
        })?;

        let original = &sample.under_test.scenario;
        let mut assessment =
            Assessor::new(original, Stalls::of(original, None), runs.runner).assess(remedy, Some(&evidence));
        assessment.not_checked.retain(|check| *check != Check::OtherFaults);
        Some(assessment)
    }

    /// Adds to a remedy's cost what the user's file then misses with its own faults. `None` if that is
    /// unknown.
    fn check_own_faults(self, remedy: &mut Remedy, runner: &Runner) -> Option<()> {
        let ClusterUnderTest { scenario, schedule, own_faults, .. } = self.under_test;
        if *own_faults > 0 {
            let is_affordable =
                scenario.duration.nanos() / LONGEST_OWN_RUN <= schedule.end_of_sample().nanos();
            let seeds = is_affordable.then_some(scenario.seed..scenario.seed.wrapping_add(FRESH_SEEDS))?;
            let runs = runner.runs(scenario, &[scenario, &remedy.measure.plan], seeds)?;
            remedy.cost = remedy.cost.clone().and_failures_in(&runs[0], &runs[1]);
        }
        Some(())
    }

    /// The feature that the implementation lacks, if Squall's Raft needs it for the same rows.
    fn missing_feature(
        self,
        under_test: &ClusterUnderTest,
        rows: &[Row],
        runs: &Runs<'_>,
    ) -> Option<Assessment> {
        let (from, features) = missing_features(&under_test.scenario);
        let weak: Vec<&Row> = rows.iter().filter(|row| is_curable(row, under_test)).collect();
        if features.is_empty() || weak.is_empty() {
            return None;
        }

        let stand_in = under_test.variant(&under_test.text, Implementation::Squall)?;
        let candidates =
            features.into_iter().filter_map(|remedy| FileChange::new(&from, remedy).tried_on(&stand_in));
        let screening = Screening::new(&Vec::from_iter(candidates), &stand_in, &weak, runs)?;
        let step =
            screening.finalists.iter().find_map(|finalist| screening.proved(finalist, Aim::Goal, runs))?;

        let sample = runs.sample_of_tests(&stand_in, step.tests);
        let mut assessment =
            self.assess(&step.candidate.change.remedy, &sample, &step.candidate.under_test, runs)?;
        assessment.not_checked.extend([Check::WholeTable, Check::OwnImplementation]);
        assessment.helps().then_some(assessment)
    }
}
