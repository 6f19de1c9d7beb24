//! A table that a team has committed. Only what got worse since then fails.
//!
//! **No row is accused on the runs that raised the suspicion.** It gets more, until the change is clear or
//! gone. A baseline that passed 40 runs can't rule out a rare failure, so its own scenario gets these runs
//! too. If another version made the baseline, that scenario gets a whole new table: an upgrade is no
//! regression.

use super::difference::mostly_have_few_runs;
use super::{Difference, Saved, Table};
use crate::experiment::Runner;
use crate::remedy::search::rounds::rounds;
use squall_core::plan::Implementation;
use squall_fuzzer::failure_modes::{Excuses, Row, RowId, Subject};
use squall_judges::report::RunVerdict;

/// A suspected row gets this many further runs at first, and at most.
const FIRST_FURTHER_RUNS: u64 = 20;
const MOST_FURTHER_RUNS: u64 = 640;

/// A table that the user's scenario can be compared with.
pub(crate) struct Baseline {
    pub(super) file: String,
    table: Saved,
    /// Its cluster, if more runs can be made for it.
    subject: Option<Subject>,
    is_of_this_version: bool,
}

impl Baseline {
    /// Takes the table in a file as the baseline of a subject, or says why it can't be that.
    pub(crate) fn new(file: String, table: Saved, subject: &Subject) -> Result<Self, String> {
        let present = Saved::new(subject, &[]);
        let Some((old, new)) =
            table.origin.as_ref().zip(present.origin.as_ref()).filter(|_| !table.is_older())
        else {
            return Err(
                "it has no runs of Squall 0.1.12 or later, and earlier versions drew other faults".into()
            );
        };

        if table.scenario != present.scenario {
            return Err(format!(
                "it is for the scenario {:?}, and not {:?}",
                table.scenario, present.scenario
            ));
        }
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
        if !table.has_goal_of(&present) {
            return Err(format!(
                "it expects [{}], and the scenario [{}]",
                table.goal.join(", "),
                present.goal.join(", ")
            ));
        }
        if old.recover_within_ns != new.recover_within_ns {
            return Err("it was made with another `--recover-within`".into());
        }

        // The user's own software may have changed, whatever its version says.
        let implementation = subject.plan.cluster.implementation;
        let is_of_this_version = old.version == new.version;
        let is_repeatable = !matches!(implementation, Implementation::Guest(_));
        let subject = is_repeatable.then(|| subject.variant(&old.text, implementation)).flatten();
        let is_too_small = match &subject {
            Some(old) => table.runs < old.seeds_per_round() / 2,
            None => mostly_have_few_runs(&table.rows),
        };
        if is_too_small {
            return Err("it has too few runs".into());
        }
        Ok(Self { file, table, subject, is_of_this_version })
    }

    /// Compares a table with the baseline, and adds the runs that this takes. Also returns whether all of
    /// them were made.
    pub(super) fn compare(
        &self,
        subject: &Subject,
        table: &mut Table,
        accepted: &[RowId],
        runner: &Runner,
    ) -> (Difference, bool) {
        if let Some(old) = self.subject.as_ref().filter(|_| !self.is_of_this_version) {
            return match self.renewed(old, runner) {
                Some(renewed) => renewed.compare(subject, table, accepted, runner),
                None => (self.difference(&Table::default(), subject, table, accepted), false),
            };
        }

        let last_seed = table.runs.iter().map(|(seed, _)| *seed).max().unwrap_or(0);
        let mut further = Table::default();
        let mut difference = self.difference(&further, subject, table, accepted);

        for round in rounds(0..MOST_FURTHER_RUNS, FIRST_FURTHER_RUNS) {
            // One regression settles the verdict.
            if round.start > 0 && difference.regressed {
                break;
            }

            let suspects = difference.changes.iter().filter(|change| change.regressed || change.in_doubt);
            let run = |subject: &Subject, table: &mut Table| {
                let per_round = subject.seeds_per_round();
                let first_round = (last_seed / per_round + 1) % (u64::MAX / per_round - MOST_FURTHER_RUNS);
                let tests = suspects.clone().flat_map(|change| subject.tests_of(change.new.id));
                let seeds = tests.flat_map(|test| {
                    round.clone().map(move |round| (first_round + round) * per_round + test)
                });
                table.run(subject, &Vec::from_iter(seeds), "checking rows that look worse", runner)
            };

            let is_made = run(subject, table).is_some()
                && self.subject.as_ref().is_none_or(|old| run(old, &mut further).is_some());
            let is_settled = suspects.count() == 0;
            difference = self.difference(&further, subject, table, accepted);
            if is_settled || !is_made {
                return (difference, is_settled);
            }
        }
        (difference, true)
    }

    /// The baseline with the default table that this version makes of its cluster; none if that was stopped.
    fn renewed(&self, subject: &Subject, runner: &Runner) -> Option<Self> {
        let mut table = Table::default();
        while let seeds @ [_, ..] = &subject.next_seeds(0, &table.runs)[..] {
            table.run(subject, seeds, "repeating the baseline", runner)?;
        }

        let table = Saved::new(subject, &subject.rows(&table.runs, &Excuses::default()));
        Some(Self {
            file: self.file.clone(),
            table,
            subject: Some(subject.clone()),
            is_of_this_version: true,
        })
    }

    /// The difference from the baseline with its `further` runs.
    fn difference(
        &self,
        further: &Table,
        subject: &Subject,
        table: &Table,
        accepted: &[RowId],
    ) -> Difference {
        let mut old = self.table.clone();
        let of_baseline = Excuses::default().and_weaknesses_of(&old.rows);
        for more in self.subject.iter().flat_map(|subject| subject.rows(&further.runs, &of_baseline)) {
            match old.rows.iter_mut().find(|row| row.id == more.id) {
                Some(row) => row.add(more),
                None => old.rows.push(more),
            }
        }

        let rows = subject.rows(&table.runs, &Excuses::accepting(accepted).and_weaknesses_of(&old.rows));
        let mut difference = Difference::new(&old, &Saved::new(subject, &rows), 0.0);

        // The user may accept a weakness that the baseline does not have, but not that a known one gets
        // worse.
        let is_newly_accepted = |row: &Row| {
            row.is_accepted()
                && accepted.contains(&row.id)
                && !self.table.row(row.id).is_some_and(Row::is_weak)
        };
        for change in difference.changes.iter_mut().filter(|change| is_newly_accepted(&change.new)) {
            (change.regressed, change.in_doubt) = (false, false);
        }
        difference.regressed = difference.regressions().count() > 0;
        difference
    }
}

impl Difference {
    /// The weaknesses of both tables, and the `accepted` rows, except in the rows that got worse.
    pub(super) fn excuses(&self, accepted: &[RowId]) -> Excuses {
        let steady = self.changes.iter().filter(|change| !change.regressed);
        let rows = steady.flat_map(|change| change.old.iter().chain([&change.new]));

        let mut excuses = Excuses::accepting(accepted).and_weaknesses_of(rows);
        excuses.accepted.retain(|row| self.regressions().all(|change| change.new.id != *row));
        excuses
    }

    /// The best verdict that a table with this difference can have.
    pub(super) const fn verdict(&self) -> RunVerdict {
        match (self.regressed, self.missing.is_empty()) {
            (true, _) => RunVerdict::Expectation,
            (false, false) => RunVerdict::Vacuous,
            (false, true) => RunVerdict::Pass,
        }
    }
}
