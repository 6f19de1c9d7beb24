//! The runs of a comparison: the same rounds of seeds, with the same faults, for both clusters.

use super::counterparts::in_terms_of;
use super::difference::Difference;
use super::rounds::{Effort, Rounds};
use crate::fuzz::failure_modes::SavedTable;
use crate::fuzz::failure_modes::workers::RunnerWorkers;
use squall_experiment::Runner;

use squall_failure_modes::{ClusterUnderTest, Excuses, Observation, Revision, Row, RowId, RunRequest, Table};
use std::collections::{BTreeMap, BTreeSet};

/// A table, and those of its runs that are at hand.
#[derive(Clone, Copy)]
pub(in crate::fuzz::failure_modes) struct Side<'a> {
    pub(in crate::fuzz::failure_modes) table: &'a SavedTable,
    pub(in crate::fuzz::failure_modes) runs: Option<&'a Table>,
}

impl<'a> Side<'a> {
    pub(in crate::fuzz::failure_modes) const fn saved(table: &'a SavedTable) -> Self {
        Self { table, runs: None }
    }
}

/// How tables are compared.
#[derive(Clone, Copy)]
pub(crate) struct Gate<'a> {
    /// The share by which a figure may get worse, if that is more than usual.
    pub(crate) tolerated: f64,
    /// These rows may become weak. One that was weak before must still not get worse.
    pub(crate) accepted: &'a [RowId],
    pub(crate) runner: &'a Runner,
}

impl Gate<'_> {
    /// Compares two saved tables. Their clusters run again only if the saved runs can't tell what a change of
    /// settings did.
    pub(crate) fn compare_saved(self, old: &SavedTable, new: &SavedTable) -> Difference {
        let difference = Difference::new(old, new, self.tolerated);
        if !difference.needs_new_runs(old, new) {
            return difference;
        }

        let mut repeated = self.compare(Side::saved(old), Side::saved(new));

        // Other runs may miss a rule that broke in the saved ones.
        repeated.keep_violations_of(difference);
        repeated
    }

    /// Compares the rows of the `new` table, whose cluster can run, with the `old` one.
    pub(in crate::fuzz::failure_modes) fn compare(self, old: Side<'_>, new: Side<'_>) -> Difference {
        self.compare_with(Effort::Full { unchanged: &[] }, old, new)
    }

    pub(in crate::fuzz::failure_modes) fn compare_with(
        self,
        effort: Effort<'_>,
        old: Side<'_>,
        new: Side<'_>,
    ) -> Difference {
        let under_test = new.table.under_test.as_ref().expect("the new cluster can run");
        let before = old.table.repeatable().map(|before| before.with_load_of(under_test));

        // An unchanged cluster needs no further runs.
        let is_unchanged = before.as_ref().is_some_and(|before| before.runs_like(under_test));
        let mut difference = if is_unchanged && new.table.has_all_rows() {
            Difference {
                settings: new.table.changes_since(old.table),
                ..Difference::new(new.table, new.table, self.tolerated)
            }
        } else {
            // Only saved runs are left of the user's old software, so their load is the shared one.
            let saved = old.table.under_test.as_ref().filter(|_| before.is_none());
            let after = saved.map_or(under_test.clone(), |saved| under_test.with_load_of(saved));
            let runs = Runs::of_both(old, new, before.as_ref(), &after);
            self.compare_in(Rounds::new(under_test, &new.table.rows, effort), runs, [old, new])
        };

        // A row may have met its goal with the old load or seed, and miss it now.
        let weak = rows_that_may_newly_fail(old.table, new.table, &difference);
        if !weak.is_empty() {
            let (old_runs, new_runs) = Runs::of_both(old, new, old.table.repeatable(), under_test);
            let runs = (old_runs, Runs { has_figures: false, ..new_runs });
            difference.keep_failures_of(self.compare_in(
                Rounds::new(under_test, &weak, effort),
                runs,
                [old, new],
            ));
        }
        difference
    }

    /// Compares the runs of both sides in these rounds, and in more where a row is suspected.
    fn compare_in(
        self,
        mut rounds: Rounds,
        (mut old_runs, mut new_runs): (Option<Runs<'_>>, Runs<'_>),
        [old, new]: [Side<'_>; 2],
    ) -> Difference {
        let runner = self.runner.searching("comparing the clusters");
        let mut suspects = Vec::new();
        loop {
            let is_complete = old_runs
                .iter_mut()
                .chain([&mut new_runs])
                .all(|runs| runs.complete(&rounds, &runner).is_some());
            let repeated = old_runs.as_ref().map(|runs| runs.table(&Excuses::default()));
            let mut difference = self.difference(repeated.as_ref().unwrap_or(old.table), &new_runs);
            difference.is_complete = is_complete;

            let is_settled = difference.is_settled(&suspects);
            suspects = difference.suspects();
            if !is_complete || is_settled || !rounds.double(&suspects) {
                difference.limit_missing_to(old.table, new.table);
                return difference;
            }
        }
    }

    fn difference(self, old: &SavedTable, new: &Runs<'_>) -> Difference {
        let known = in_terms_of(old, &SavedTable::new(&new.under_test, &[]));
        let excuses = Excuses::accepting(self.accepted).and_weaknesses_of(&known.rows);
        let mut difference = Difference::new(old, &new.table(&excuses), self.tolerated);
        difference.excuse(|row| excuses.allow_regression(old.row(row.id), row));
        difference
    }
}

/// The runs of one cluster.
struct Runs<'a> {
    under_test: ClusterUnderTest,
    /// Those of its own table, if that has the same faults.
    at_hand: BTreeMap<RunRequest, &'a Observation>,
    made: Table,
    /// Whether it has to show all its rows, so that those are noticed which the other side lacks.
    shows_all_rows: bool,
    /// Whether its figures are compared, and not only its failures.
    has_figures: bool,
}

impl<'a> Runs<'a> {
    /// The runs of the old cluster if it can run again as `before`, and of the new one as `under_test`.
    fn of_both(
        old: Side<'a>,
        new: Side<'a>,
        before: Option<&ClusterUnderTest>,
        under_test: &ClusterUnderTest,
    ) -> (Option<Self>, Self) {
        if let Some(before) = before {
            let old =
                Self { shows_all_rows: true, ..Self::new(old, before.with_faults_covering(under_test)) };
            return (Some(old), Self::new(new, under_test.with_faults_covering(before)));
        }

        // Only the saved runs are left of the old software, so their faults are the shared ones.
        let mut under_test = under_test.clone();
        if let Some(before) = &old.table.under_test {
            under_test.schedule = before.schedule;
            under_test.is_shuffled &= old.table.revision >= Revision::SHUFFLED;
        }
        (None, Self::new(new, under_test))
    }

    fn new(side: Side<'a>, under_test: ClusterUnderTest) -> Self {
        let has_own_faults = side.table.under_test.as_ref().is_some_and(|own| own.runs_like(&under_test));
        let at_hand = side
            .runs
            .into_iter()
            .flat_map(Table::all_runs)
            .filter(|(_, run)| has_own_faults && !run.is_thin)
            .map(|(seed, run)| (request_for(*seed, run), run))
            .collect();
        Self { under_test, at_hand, made: Table::default(), shows_all_rows: false, has_figures: true }
    }

    /// Adds the runs of these rounds that it lacks. `None` if they were stopped.
    fn complete(&mut self, rounds: &Rounds, runner: &Runner) -> Option<()> {
        let made = BTreeSet::from_iter(self.made.all_runs().map(|(seed, run)| request_for(*seed, run)));
        let mut lacking = Vec::new();
        for request in self.requests_of(rounds).difference(&made) {
            match self.at_hand.get(request) {
                Some(run) => self.made.keep(request.seed, Observation::clone(run)),
                None => lacking.push(*request),
            }
        }

        if !lacking.is_empty() {
            self.made.run(&self.under_test, &lacking, &mut RunnerWorkers::new(&self.under_test, runner))?;
        }
        Some(())
    }

    fn table(&self, excuses: &Excuses) -> SavedTable {
        let mut rows = self.made.rows(&self.under_test, excuses);
        if !self.has_figures {
            rows.iter_mut().for_each(|row| row.measurements.clear());
        }
        SavedTable::new(&self.under_test, &rows)
    }

    fn requests_of(&self, rounds: &Rounds) -> BTreeSet<RunRequest> {
        let per_round = self.under_test.seeds_per_round();
        let otherwise: &[u64] = if self.shows_all_rows { &[0] } else { &[] };

        let mut requests = BTreeSet::new();
        for row in RowId::all() {
            let tests = self.under_test.tests_of(row);
            for round in rounds.of(row).unwrap_or(otherwise) {
                let first = round % (u64::MAX / per_round) * per_round;
                requests.extend(tests.iter().map(|test| RunRequest::full(first + test)));
            }
        }

        // Each side runs its file with its own seed too.
        let seeds = rounds.of(RowId::AsWritten).or(self.shows_all_rows.then_some(&[]));
        if let Some(seeds) = seeds.filter(|_| self.under_test.is_asked(RowId::AsWritten)) {
            let own = self.under_test.scenario.seed;
            requests.extend(seeds.iter().copied().chain([own]).map(RunRequest::as_written));
        }
        requests
    }
}

/// The request that gives this run of a seed, with the full load.
fn request_for(seed: u64, run: &Observation) -> RunRequest {
    RunRequest { is_as_written: run.row == RowId::AsWritten, ..RunRequest::full(seed) }
}

/// The weak rows whose failures a comparison with the same load does not show, since they may come from the
/// new load or seed itself. A lighter load asks less, unless the file as it is written fails with it.
fn rows_that_may_newly_fail(old: &SavedTable, new: &SavedTable, difference: &Difference) -> Vec<Row> {
    let has_other_load = !old.has_load_of(new);
    let has_other_seed =
        old.clusters_with(new).is_some_and(|[old, new]| old.scenario.seed != new.scenario.seed);
    let may_newly_fail = |row: &&Row| match row.id {
        RowId::AsWritten => has_other_load || has_other_seed,
        _ => has_other_load && !new.has_lighter_load_than(old),
    };

    let compared = difference.changes.iter().map(|change| &change.new);
    let mut weak: Vec<Row> = Vec::new();
    for row in new.rows.iter().chain(compared).filter(may_newly_fail) {
        if row.is_weak() && !row.only_informs() && weak.iter().all(|known| known.id != row.id) {
            weak.push(row.clone());
        }
    }
    weak
}
