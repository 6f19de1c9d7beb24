//! The result of fuzzing a scenario: its table, its findings, and the scenarios that repeat them.

use super::baseline::{self, Compared};
use super::findings::{Finding, findings};
use super::fix::{Planning, Task};
use super::gate::mostly_have_few_runs;
use super::saved::Origin;
use super::{Gate, SavedTable, TableBaseline};
use anyhow::Context;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_experiment::Runner;
use squall_experiment::verdict::Total;
use squall_failure_modes::{
    ClusterUnderTest, Demand, ErrorBudget, Excuse, Excuses, Layout, NotTested, Revision, Row, RowId,
    RowStatus, Table, not_tested, verdict_of_table,
};
use squall_import::spelling;
use squall_judges::{RunVerdict, option_for, program_for, shell_word};
use squall_render::ci::Cases;
use squall_system::files::kinds::Kind;
use squall_system::files::seal::{sealed, sealed_plan};
use squall_system::files::uses::Files;
use squall_system::files::{create_folder, folder_of, write_file};
use std::fs;
use std::path::{Path, PathBuf};

/// The name of the user's file with the plan.
const PLANNED: &str = "planned";

/// The name of a plan for only some rows or with `--set`, if there is another plan already.
const PARTLY_PLANNED: &str = "planned-partial";

/// The name of the run that shows a regression.
const REGRESSION: &str = "regression";

/// All that is printed. It is also the JSON document.
#[derive(Serialize)]
pub(crate) struct TableReport<'a> {
    pub(super) scenario: &'a str,
    implementation: &'static str,
    pub(crate) verdict: RunVerdict,
    runs: u64,
    digest: Digest,
    /// Why not all runs were made that were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) incomplete: Option<&'static str>,
    origin: Origin,
    /// The text of the user's file, if `--set` has changed it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) text_without_set: Option<String>,
    goal: &'a [String],
    expectations_left_out: &'a [String],
    faults_left_out: usize,
    long_fault_ns: u64,
    layout: &'a Layout,
    pub(super) error_budget: Option<ErrorBudget>,
    assumed_cost_per_frame_ns: Option<u64>,
    #[serde(rename = "failure_modes")]
    pub(super) rows: Vec<Row>,
    pub(super) not_tested: Vec<NotTested>,
    pub(super) findings: Vec<Finding>,
    #[serde(flatten)]
    pub(super) planning: Planning,
    pub(super) baseline: Option<Compared>,
    #[serde(skip)]
    pub(super) under_test: &'a ClusterUnderTest,
    #[serde(skip)]
    excuses: Excuses,
    /// The rows of `--accept`.
    #[serde(skip)]
    pub(super) accepted: Vec<RowId>,
    #[serde(skip)]
    pub(super) table: Table,
    /// What became of `--save-baseline`, in a sentence.
    #[serde(skip)]
    pub(crate) saved: Option<String>,
}

impl<'a> TableReport<'a> {
    /// Sums up a table. A `baseline` may need further runs, and accepts the weaknesses that it has too.
    pub(crate) fn new(
        under_test: &'a ClusterUnderTest,
        table: Table,
        accepted: &[RowId],
        baseline: Option<&TableBaseline>,
        runner: &Runner,
    ) -> Self {
        let gate = Gate { tolerated: 0.0, accepted, runner };
        let (compared, excuses) = baseline.map(|baseline| baseline.compare(under_test, &table, gate)).unzip();
        let excuses = excuses.unwrap_or_else(|| Excuses::accepting(accepted));

        let difference = compared.as_ref().map(|compared| &compared.difference);
        let best_verdict = difference.map_or(RunVerdict::Pass, |difference| difference.verdict());
        let incomplete =
            difference.filter(|difference| !difference.is_complete).map(|_| "the comparison needs more time");

        // With `--only`, runs without a fault still show the normal service, but are not judged.
        let runs = table.all_runs().filter(|(_, run)| under_test.is_asked(run.row)).count() as u64;
        let (rows, digest) = (table.rows(under_test, &excuses), table.digest);
        Self {
            scenario: &under_test.plan.name,
            implementation: under_test.plan.cluster.implementation.name(),
            verdict: verdict_of_table(under_test, &rows, &excuses).max(best_verdict),
            runs,
            digest,
            incomplete,
            origin: Origin::new(under_test),
            text_without_set: None,
            goal: &under_test.goal.kept,
            expectations_left_out: &under_test.goal.left_out,
            faults_left_out: under_test.own_faults,
            long_fault_ns: under_test.schedule.long().nanos(),
            layout: &under_test.layout,
            error_budget: under_test.goal.error_budget(under_test.schedule),
            assumed_cost_per_frame_ns: under_test.assumed_cost.map(Duration::nanos),
            findings: findings(&rows, &Planning::default()),
            planning: Planning::default(),
            baseline: compared,
            not_tested: all_not_tested(under_test, &rows),
            rows,
            under_test,
            excuses,
            accepted: accepted.into(),
            table,
            saved: None,
        }
    }

    /// Writes the table as a baseline. That accepts its weaknesses, but no failed comparison with a baseline.
    pub(crate) fn save_baseline(&mut self, path: &Path) -> anyhow::Result<()> {
        let table = SavedTable::new(self.under_test, &self.table.rows(self.under_test, &Excuses::default()));
        let name = path.display();
        let has_few_runs = table.repeatable().is_none() && mostly_have_few_runs(&table.rows);
        let objection = if self.verdict > RunVerdict::Expectation {
            Some(format!("no baseline excuses the verdict \"{}\"", self.verdict))
        } else if self.incomplete.is_some() || !table.has_all_rows() || has_few_runs {
            Some("make the table without `--seeds` and `--for`".into())
        } else {
            let has_failed = self.baseline.is_some() && self.verdict != RunVerdict::Pass;
            has_failed.then(|| "to accept these changes, leave out --baseline".into())
        };
        if let Some(objection) = objection {
            self.saved = Some(format!("{name} is not saved: {objection}."));
            self.verdict = self.verdict.max(RunVerdict::Vacuous);
            return Ok(());
        }

        let earlier =
            if path.is_file() { fs::read_to_string(path).unwrap_or_default() } else { String::new() };
        self.saved = Some(match baseline::file::write(&table, &earlier) {
            Some(text) => {
                folder_of(path).map_or(Ok(()), create_folder)?;
                write_file(path, &text)?;
                format!("Saved {name}. Commit it.")
            }
            None => format!("{name} is up to date."),
        });

        if self.baseline.is_none() {
            self.excuses = self.excuses.clone().and_weaknesses_of(&table.rows);
            self.rows = self.table.rows(self.under_test, &self.excuses);
            self.verdict = verdict_of_table(self.under_test, &self.rows, &self.excuses);
            self.findings = findings(&self.rows, &self.planning);
        }
        Ok(())
    }

    /// The sums of its rows, for the last lines.
    pub(super) fn total(&self) -> Total {
        let sum = |figure: fn(&Row) -> u64| self.rows.iter().map(figure).sum();
        let (runs, failed) = (sum(|row| row.runs), sum(|row| row.failed));
        Total { runs, failed, verdict: self.verdict, digest: self.digest, ..Total::default() }
    }

    /// Notes which version has made the runs, and in which revision if its shards say so.
    pub(crate) fn made_by(&mut self, version: &str, revision: Option<Revision>) {
        self.origin.version = version.into();
        self.origin.revision = revision;
    }

    /// Searches for a plan, if a row needs one. `trials` is the number of fresh seeds for its assessment, if
    /// the user names one. `announce` first gets the number of runs that this may take.
    pub(crate) fn plan(&mut self, trials: Option<u64>, runner: &Runner, announce: impl FnOnce(u64)) {
        let Self { under_test, table, rows, excuses, .. } = &*self;
        let baseline = self.baseline.as_ref();
        let task = Task { under_test, table, rows, excuses, baseline, trials };

        // Whoever saves a baseline is content with the table.
        if task.has_work() && (self.saved.is_none() || self.verdict != RunVerdict::Pass) {
            announce(task.usual_runs());
            self.planning = task.plan(runner);
            self.findings = findings(&self.rows, &self.planning);
        }
    }

    /// Notes that `--for` has ended the table before each mode had a run. It then gives no pass.
    pub(crate) fn run_out_of_time(&mut self) {
        self.verdict = self.verdict.max(RunVerdict::Vacuous);
        self.stop_early("the time did not last for each mode");
    }

    /// Notes why the table has ended before its seeds did.
    pub(crate) fn stop_early(&mut self, why: &'static str) {
        self.incomplete = Some(why);
        for lacking in self.not_tested.iter_mut().filter(|one| one.needs == NotTested::MORE_SEEDS) {
            lacking.needs = "more time".into();
        }
    }

    /// Removes the plans beside an `earlier` table of a file with another `text`, and returns their paths.
    /// To apply such a plan would undo the change. A plan that the user has edited stays.
    pub(crate) fn remove_outdated_plans(
        text: &str,
        earlier: &Path,
        files: &Files,
    ) -> anyhow::Result<Vec<PathBuf>> {
        let plans = [PLANNED, PARTLY_PLANNED].map(|name| earlier.with_file_name(name).with_extension("ron"));
        let mut plans = Vec::from_iter(
            plans.into_iter().filter(|plan| plan.is_file() && files.is_free(plan, Kind::Planned)),
        );

        if !plans.is_empty() && text_of_file_in(earlier).is_none_or(|earlier| earlier == text) {
            plans.clear();
        }
        for plan in &plans {
            fs::remove_file(plan)
                .with_context(|| format!("the outdated {} can't be removed", plan.display()))?;
        }
        Ok(plans)
    }

    /// Writes the worst run of each row as a scenario.
    pub(crate) fn write_rows(&mut self, folder: &Path, files: &Files) -> anyhow::Result<()> {
        create_folder(folder)?;
        for row in &mut self.rows {
            let text =
                worst_run(row, self.under_test, self.under_test, format!("The worst run with {}.", row.id));
            row.file = Some(write_scenario(&folder.join(row.id.name()), Kind::Script, &text, files)?);
        }

        // The comparison may have had other faults and seeds than the table.
        if let Some(baseline) = &mut self.baseline
            && let Some((row, under_test)) = baseline.worst_row().zip(baseline.difference.under_test.as_ref())
        {
            let text = worst_run(
                row,
                under_test,
                under_test,
                format!("The worst run with {} in the comparison.", row.id),
            );
            baseline.worst_run = Some(write_scenario(&folder.join(REGRESSION), Kind::Script, &text, files)?);
        }
        Ok(())
    }

    /// Writes the user's file with the plan, and the worst run that the plan fixes.
    pub(crate) fn write_plan(&mut self, folder: &Path, files: &Files) -> anyhow::Result<()> {
        let Some(plan) = &mut self.planning.plan else { return Ok(()) };
        let text = sealed_plan(&plan.under_test.text);

        // The answer to a narrower question must not replace an earlier plan.
        let is_partial = !self.under_test.only.is_empty() || self.text_without_set.is_some();
        let earlier = fs::read_to_string(folder.join(PLANNED).with_extension("ron"));
        let name =
            if is_partial && earlier.is_ok_and(|earlier| earlier != text) { PARTLY_PLANNED } else { PLANNED };
        plan.file = Some(write_scenario(&folder.join(name), Kind::Planned, &text, files)?);

        for finding in &mut self.findings {
            if let Some(remedy) = &mut finding.remedy
                && let Some(row) = self.rows.iter().find(|row| row.id == finding.modes[0])
            {
                let text = worst_run(
                    row,
                    self.under_test,
                    &plan.under_test,
                    format!("With {}.", plan.assessment.with),
                );
                remedy.file = Some(write_scenario(
                    &folder.join(format!("{}-cured", row.id)),
                    Kind::Script,
                    &text,
                    files,
                )?);
            }
        }
        Ok(())
    }

    /// A test case for each row, in an order that does not depend on the results.
    pub(crate) fn cases(&self, file: &str) -> Cases {
        let mut cases = Cases::default();
        for row in RowId::all().filter_map(|id| self.row(id)) {
            if let Some(failure) = self.regression(row) {
                cases.add_mode(row.id.name(), file, row.runs, Some(failure));
                continue;
            }

            let skipped = match row.standing {
                RowStatus::Excused(Excuse::Accepted) => {
                    format!("An accepted failure mode. {}", row.failure())
                }
                RowStatus::Excused(Excuse::AssumedCapacity) => {
                    format!("{}, with an assumed capacity", row.failure())
                }
                RowStatus::Excused(Excuse::FailsWithoutFault) | RowStatus::Untested => row.failure(),
                RowStatus::Passes | RowStatus::Fails => {
                    let failure =
                        row.fails_the_table().then(|| (self.failure(row), self.command("run", row)));
                    cases.add_mode(row.id.name(), file, row.runs, failure);
                    continue;
                }
            };
            cases.add_skipped(row.id.name(), file, skipped);
        }
        for NotTested { name, needs } in &self.not_tested {
            let row = RowId::named(name)
                .filter(|row| self.under_test.is_asked(*row) && !self.excuses.cover(*row, &Demand::Quorum));
            match row.and_then(|row| self.weakness_of_layout(row)) {
                Some(why) => cases.add_mode(name, file, 0, Some((why, None))),
                None => cases.add_skipped(name, file, format!("not tested: needs {needs}")),
            }
        }
        for name in self.baseline.iter().flat_map(|baseline| &baseline.difference.missing) {
            cases.add_mode(
                &format!("{name} of the baseline"),
                file,
                0,
                Some(("no longer tested".into(), None)),
            );
        }
        if let Some(lost @ [_, ..]) =
            self.baseline.as_ref().map(|baseline| &baseline.difference.lost_guarantees[..])
        {
            cases.add_mode(
                "guarantees of the baseline",
                file,
                0,
                Some((Vec::from_iter(lost.iter().map(ToString::to_string)).join(". "), None)),
            );
        }
        if let Some(why) = self.incomplete.or((self.verdict == RunVerdict::Vacuous).then_some("no verdict")) {
            cases.add_mode("all failure modes", file, 0, Some((why.into(), None)));
        }
        cases
    }

    /// How a row fails the comparison with the baseline, if it does, and the command that shows it.
    fn regression(&self, row: &Row) -> Option<(String, Option<String>)> {
        let baseline = self.baseline.as_ref()?;
        let change = baseline.difference.changes.iter().find(|change| change.new.id == row.id)?;
        let why = if change.regressed {
            format!("Worse than the baseline: {}", change.reasons().join(", "))
        } else {
            (change.new.verdict() > row.verdict().max(RunVerdict::Expectation))
                .then(|| change.new.failure())?
        };
        Some((why, Some(baseline.replay(&change.new, Some(row)))))
    }

    /// Why a row fails.
    pub(super) fn failure(&self, row: &Row) -> String {
        let of_layout = self.weakness_of_layout(row.id).filter(|_| row.verdict() == RunVerdict::Expectation);
        of_layout.unwrap_or_else(|| row.failure_with_advice(self.under_test))
    }

    fn weakness_of_layout(&self, row: RowId) -> Option<String> {
        let (_, why) = self.under_test.weaknesses_of_layout().find(|(name, _)| *name == row)?;
        Some(format!("{why}. If you accept that, add `--accept {row}`"))
    }

    pub(super) fn row(&self, id: RowId) -> Option<&Row> {
        self.rows.iter().find(|row| row.id == id)
    }

    /// A command for the worst run of a row, if that was written.
    pub(super) fn command(&self, verb: &str, row: &Row) -> Option<String> {
        Some(self.command_for_file(verb, row.file.as_ref()?))
    }

    pub(super) fn command_for_file(&self, verb: &str, file: &str) -> String {
        let implementation = self.under_test.plan.cluster.implementation;
        format!("{} {verb} {}{}", program_for(implementation), shell_word(file), option_for(implementation))
    }
}

/// The failures that these rows say nothing about, and the parts of an imported cluster that no run has.
fn all_not_tested(under_test: &ClusterUnderTest, rows: &[Row]) -> Vec<NotTested> {
    let unsimulated = spelling::unsimulated(&under_test.scenario.cluster.written_as);
    let mut all = not_tested(under_test, rows);
    all.extend(unsimulated.map(|name| NotTested { name, needs: "a test on your real cluster".into() }));
    all
}

/// The text of a row's worst run, for the cluster of its table or for a variant of that.
fn worst_run(row: &Row, under_test: &ClusterUnderTest, variant: &ClusterUnderTest, about: String) -> String {
    let run = squall_language::scenario::write(&Plan { about, ..row.worst_run(under_test, variant) });
    sealed(&format!("// Drawn by `squall fuzz` for the failure mode {}.\n{run}", row.id))
}

/// Writes a scenario, and returns its path. A file that the user has edited stays, and the new one gets a
/// number.
fn write_scenario(stem: &Path, kind: Kind, text: &str, files: &Files) -> anyhow::Result<String> {
    let name = stem.file_name().unwrap_or_default().display();
    let numbered = (2..).map(|number| format!("{name}-{number}.ron"));
    let mut paths = [format!("{name}.ron")].into_iter().chain(numbered).map(|file| stem.with_file_name(file));
    let path = paths.find(|path| files.is_free(path, kind)).expect("the numbers have no end");
    write_file(&path, text).map(|()| path.display().to_string())
}

/// The text that the user's file had when the table in this file was made.
fn text_of_file_in(table: &Path) -> Option<String> {
    let table: serde_json::Value = serde_json::from_str(&fs::read_to_string(table).ok()?).ok()?;
    Some(table["text_without_set"].as_str().or(table["origin"]["text"].as_str())?.into())
}
