//! A table that a team has committed. Only what got worse since then fails.
//!
//! It has the text of its scenario, which the gate runs again. So neither an upgrade nor the luck of its
//! seeds is a regression. Only for the user's own software do its saved runs count.

pub(super) mod file;

use super::gate::{Side, in_terms_of, mostly_have_few_runs};
use super::{Difference, Gate, SavedTable, run_as_written};
use serde::Serialize;
use squall_experiment::Runner;
use squall_failure_modes::{ClusterUnderTest, Excuses, Revision, Row, RowId, Table};
use squall_judges::shell_word;

/// A table that the user's scenario can be compared with.
pub(crate) struct TableBaseline {
    file: String,
    /// The command that fuzzes that scenario.
    command: String,
    table: SavedTable,
}

/// How a table differs from its baseline.
#[derive(Serialize)]
pub(super) struct Compared {
    file: String,
    #[serde(flatten)]
    pub(super) difference: Difference,
    #[serde(skip)]
    command: String,
    /// Whether the baseline is for a scenario with another name and other settings.
    #[serde(skip)]
    is_foreign: bool,
    /// The scenario of the baseline.
    #[serde(skip)]
    pub(super) text: Option<String>,
    /// The scenario with the worst run of the first regression, if it was written.
    #[serde(skip)]
    pub(super) worst_run: Option<String>,
}

impl TableBaseline {
    /// Takes the table in a file as the baseline of a cluster, or says why it can't be that.
    pub(crate) fn new(
        file: String,
        command: String,
        mut table: SavedTable,
        under_test: &ClusterUnderTest,
    ) -> Result<Self, String> {
        let present = SavedTable::new(under_test, &[]);
        let Some((old, new)) =
            table.origin.as_ref().zip(present.origin.as_ref()).filter(|_| table.revision > Revision::FIRST)
        else {
            return Err(
                "it has no runs of Squall 0.1.12 or later, and earlier versions drew other faults".into()
            );
        };

        if table.implementation != present.implementation {
            return Err(format!(
                "it is for the implementation {:?}, and not {:?}",
                table.implementation, present.implementation
            ));
        }
        if let Some(why) = &table.incomplete {
            return Err(format!("it is incomplete: {why}"));
        }
        if let Some(why) = table.mismatch(&present) {
            return Err(why.into());
        }
        if old.recover_within_ns != new.recover_within_ns {
            return Err("it was made with another `--recover-within`".into());
        }

        table.set_cluster(under_test.variant(&old.text, under_test.plan.cluster.implementation));
        if table.repeatable().is_none() && mostly_have_few_runs(&table.rows) {
            return Err("it has too few runs".into());
        }

        // Saved runs can be compared only with runs that are made and judged in the same way.
        if let Some(old) = table.repeatable() {
            table.goal = old.goal.kept.clone();
        } else if table.revision < Revision::SHUFFLED
            && table.under_test.as_ref().is_some_and(|old| !old.draw(0).plan.faults.is_empty())
        {
            return Err("its runs lack the faults that last for the whole run".into());
        } else if !table.has_measurements() {
            table.under_test = table.under_test.map(ClusterUnderTest::without_share_periods);
        }

        table.rows.retain(|row| under_test.is_asked(row.id));
        Ok(Self { file, command, table })
    }

    /// Whether its real system runs without TCP, as it did by default in earlier releases.
    pub(crate) fn lacks_tcp(&self) -> bool {
        let plan = self.table.under_test.as_ref().map(|old| &old.plan);
        plan.is_some_and(|plan| plan.cluster.system.is_some() && !plan.network.transport.is_tcp())
    }

    /// Whether a comparison with this cluster has to make runs of its own.
    pub(crate) fn needs_runs_for(&self, under_test: &ClusterUnderTest) -> bool {
        self.table.repeatable().is_some_and(|old| !old.with_load_of(under_test).runs_like(under_test))
    }

    /// Compares a table with the baseline. Also returns the weaknesses of that table which are no news.
    pub(super) fn compare(
        &self,
        under_test: &ClusterUnderTest,
        table: &Table,
        gate: Gate<'_>,
    ) -> (Compared, Excuses) {
        let new = SavedTable::new(under_test, &table.rows(under_test, &Excuses::default()));
        let saved = self.with_row_as_written(table, gate.runner);
        let difference = gate.compare(Side::saved(&saved), Side { table: &new, runs: Some(table) });

        let regressed = Vec::from_iter(difference.regressions().map(|change| change.new.id));
        let old = in_terms_of(&saved, &new);
        let excuses = Excuses::accepting(gate.accepted)
            .after_comparison(&new.rows, &regressed, |demand| old.demands(demand, &new))
            .and_layout_of(self.table.under_test.as_ref(), &new.rows);

        let text = self.table.under_test.as_ref().map(|old| old.text.clone());
        (
            Compared {
                file: self.file.clone(),
                difference,
                command: self.command.clone(),
                is_foreign: !self.table.is_for(under_test),
                text,
                worst_run: None,
            },
            excuses,
        )
    }

    /// Its table with the row `as-written`, if a `new` one has that. An earlier version saved no such runs of
    /// the user's own software, so today's software runs the old scenario.
    fn with_row_as_written(&self, new: &Table, runner: &Runner) -> SavedTable {
        let mut saved = self.table.clone();
        let lacks_row = saved.repeatable().is_none() && saved.row(RowId::AsWritten).is_none();
        if let Some(old) = self.table.under_test.as_ref().filter(|_| lacks_row && !new.as_written.is_empty())
        {
            let mut runs = Table::default();
            run_as_written(&mut runs, old, 0, u64::MAX, runner);
            saved.rows.extend(runs.rows(old, &Excuses::default()));
        }
        saved
    }
}

impl Compared {
    /// The command that shows a `compared` row in any checkout, given the same row of the cluster's `own`
    /// table.
    pub(super) fn replay(&self, compared: &Row, own: Option<&Row>) -> String {
        match own.filter(|own| own.fails_the_table() && own.verdict() >= compared.verdict()) {
            Some(own) => format!("{} --only {} --seed {} --trials 0", self.command, own.id, own.seeds[0]),
            // A run that meets its goal is only worse beside the old one.
            None => format!(
                "{} --only {} --seed {} --trials 0 --baseline {}",
                self.command,
                compared.id,
                compared.seeds[0],
                shell_word(&self.file)
            ),
        }
    }

    /// The row of the comparison that a reader should look at first, if any row is worse.
    pub(super) fn worst_row(&self) -> Option<&Row> {
        self.difference.violation().or(self.difference.regressions().next().map(|change| &change.new))
    }

    /// The command that accepts all changes.
    pub(super) fn update(&self) -> String {
        // Squall does not replace what may be the baseline of another scenario.
        let file = shell_word(&self.file);
        let removal = if self.is_foreign { format!("rm {file} && ") } else { String::new() };
        format!("{removal}{} --save-baseline {file}", self.command)
    }
}
