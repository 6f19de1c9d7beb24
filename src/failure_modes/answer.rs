//! The result of fuzzing a scenario: its table, its findings, and the scenarios that repeat them.

use super::Table;
use super::findings::{Finding, findings};
use crate::ci::Cases;
use crate::experiment::Runner;
use crate::files::kinds::Kind;
use crate::files::seal::sealed;
use crate::files::uses::Files;
use crate::files::{create_folder, write_file};
use crate::render::batch::Total;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_fuzzer::survival::{ErrorBudget, Layout, NotTested, Row, Subject, names_of_rows};
use squall_judges::report::{RunVerdict, option_of_other, shell_word};
use std::path::Path;

/// All that is printed. It is also the JSON document.
#[derive(Serialize)]
pub(crate) struct Answer<'a> {
    pub(super) scenario: &'a str,
    implementation: &'static str,
    pub(crate) verdict: RunVerdict,
    runs: u64,
    digest: Digest,
    /// Why not all runs were made that were asked for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) incomplete: Option<&'static str>,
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
    #[serde(skip)]
    pub(super) subject: &'a Subject,
    #[serde(skip)]
    pub(super) total: Total,
    #[serde(skip)]
    accepted: &'a [String],
}

impl<'a> Answer<'a> {
    /// Sums up a table. With a `runner` it searches for remedies.
    pub(crate) fn new(
        subject: &'a Subject,
        table: &Table,
        accepted: &'a [String],
        runner: Option<Runner>,
    ) -> Self {
        let rows = subject.rows(&table.runs, accepted);
        Self {
            scenario: &subject.plan.name,
            implementation: subject.plan.cluster.implementation.name(),
            verdict: subject.verdict(&rows, accepted),
            runs: table.total.runs,
            digest: table.total.digest,
            incomplete: None,
            goal: &subject.goal.kept,
            expectations_left_out: &subject.goal.left_out,
            faults_left_out: subject.own_faults,
            long_fault_ns: subject.schedule.long().nanos(),
            layout: &subject.layout,
            error_budget: subject.goal.error_budget(subject.schedule),
            assumed_cost_per_frame_ns: subject.assumed_cost.map(Duration::nanos),
            findings: findings(subject, table, &rows, runner),
            not_tested: subject.not_tested_in(&rows),
            rows,
            subject,
            total: table.total,
            accepted,
        }
    }

    /// Writes the worst run of each row as a scenario, and that of each finding with its remedy.
    pub(crate) fn write(&mut self, folder: &Path, files: &Files) -> anyhow::Result<()> {
        create_folder(folder)?;
        let subject = self.subject;
        let write = |name: &str, row: &Row, settings: &Plan, about: String| {
            // A file that the user has edited stays, and the new one gets a number.
            let numbered = (2..).map(|number| format!("{name}-{number}.ron"));
            let mut paths = [format!("{name}.ron")].into_iter().chain(numbered).map(|file| folder.join(file));
            let path = paths.find(|path| files.is_free(path, Kind::Script)).expect("the numbers have no end");

            let run = subject.write(&Plan { about, ..row.worst_run(subject, settings) });
            let text = format!("// Drawn by `squall fuzz` for the failure mode {}.\n{run}", row.name);
            write_file(&path, &sealed(&text)).map(|()| Some(path.display().to_string()))
        };

        for row in &mut self.rows {
            row.file = write(&row.name, row, &subject.plan, format!("The worst run with {}.", row.name))?;
            let finding = self.findings.iter_mut().find(|finding| finding.modes[0] == row.name);
            if let Some(cure) = finding.and_then(|finding| finding.remedy.as_mut()) {
                cure.file = write(
                    &format!("{}-cured", row.name),
                    row,
                    &cure.remedy.measure.plan,
                    format!("With {}.", cure.changes().join("; ")),
                )?;
            }
        }
        Ok(())
    }

    /// A test case for each row, in an order that does not depend on the results.
    pub(crate) fn cases(&self, file: &str) -> Cases {
        let mut cases = Cases::default();
        for row in names_of_rows().filter_map(|name| self.row(name)) {
            if row.is_weak() && row.only_informs() {
                cases.add_skipped(&row.name, file, format!("{}, with an assumed capacity", row.failure()));
            } else if matches!(row.verdict, RunVerdict::Vacuous | RunVerdict::Undecided) {
                cases.add_skipped(&row.name, file, row.failure());
            } else {
                let failure = row.fails_the_table().then(|| (self.failure(row), self.command("run", row)));
                cases.add_mode(&row.name, file, row.runs, failure);
            }
        }
        for NotTested { name, needs } in &self.not_tested {
            match self.weakness_of_layout(name).filter(|_| !self.accepted.contains(name)) {
                Some(why) => cases.add_mode(name, file, 0, Some((why, None))),
                None => cases.add_skipped(name, file, format!("not tested: needs {needs}")),
            }
        }
        if let Some(why) = self.incomplete.or((self.verdict == RunVerdict::Vacuous).then_some("no verdict")) {
            cases.add_mode("all failure modes", file, 0, Some((why.into(), None)));
        }
        cases
    }

    /// Why a row fails.
    pub(super) fn failure(&self, row: &Row) -> String {
        let of_layout = self.weakness_of_layout(&row.name).filter(|_| row.verdict == RunVerdict::Expectation);
        of_layout.unwrap_or_else(|| row.failure())
    }

    fn weakness_of_layout(&self, row: &str) -> Option<String> {
        let (_, why) = self.subject.weaknesses_of_layout().find(|(name, _)| *name == row)?;
        Some(format!("{why}. If you accept that, add `--accept {row}`"))
    }

    pub(super) fn row(&self, name: &str) -> Option<&Row> {
        self.rows.iter().find(|row| row.name == name)
    }

    /// A command for the worst run of a row, if that was written.
    pub(super) fn command(&self, verb: &str, row: &Row) -> Option<String> {
        let implementation = self.subject.plan.cluster.implementation;
        let file = shell_word(row.file.as_ref()?);
        Some(format!("{} {verb} {file}{}", implementation.program(), option_of_other(implementation)))
    }
}
