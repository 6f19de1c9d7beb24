//! The gate's ruling on two tables, from the changes of their rows and their lost guarantees.

use super::counterparts::in_terms_of;
use super::guarantees::{self, LostGuarantee};
use super::row_change::{RowChange, Rules, counts, mostly_have_few_runs};
use crate::fuzz::failure_modes::SavedTable;
use serde::Serialize;
use squall_experiment::Ruling;
use squall_failure_modes::{ClusterUnderTest, Revision, Row, RowId};
use squall_judges::RunVerdict;

/// One regression settles the verdict, so only this many rows get the runs to confirm theirs.
const CONFIRMED_ROWS: usize = 4;

/// The changes between two tables.
#[derive(Serialize)]
pub(crate) struct Difference {
    pub(crate) regressed: bool,
    /// The settings that changed, in words.
    pub(super) settings: Vec<String>,
    pub(crate) lost_guarantees: Vec<LostGuarantee>,
    /// The rows of the old table that the new one does not test.
    pub(crate) missing: Vec<RowId>,
    /// The weaknesses of the old layout that the new one does not have.
    pub(crate) resolved: Vec<RowId>,
    /// If the goals differ, it is no change that a row now meets or misses its goal.
    pub(crate) goal_changed: bool,
    pub(crate) changes: Vec<RowChange>,
    /// Whether all runs were made that it needs.
    #[serde(skip)]
    pub(crate) is_complete: bool,
    #[serde(skip)]
    pub(super) has_same_faults: bool,
    #[serde(skip)]
    pub(super) has_same_load: bool,
    /// The new cluster, with the faults of the comparison.
    #[serde(skip)]
    pub(crate) under_test: Option<ClusterUnderTest>,
}

/// The ruling on the whole, from the gravest on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Regression,
    Stopped,
    TooFewSeeds,
    RowsMissing,
    OtherGoal,
    NoRegression,
}

impl Difference {
    /// Compares the runs that two tables have.
    pub(in crate::fuzz::failure_modes) fn new(old: &SavedTable, new: &SavedTable, tolerated: f64) -> Self {
        let settings = new.changes_since(old);
        let old = &in_terms_of(old, new);
        let rules = Rules { old, new, tolerated };

        // The row of a critical site also goes if somebody only deletes the sites.
        let tests_sites = new.rows.iter().any(|row| row.id.takes_site());
        let is_resolved = |row: &RowId| row.is_about_layout() && (!row.takes_site() || tests_sites);

        // No pair may be left whose modes both pass alone.
        let tested = old.rows.iter().filter(|row| counts(row) && !row.is_of_pairs());

        // With an assumed capacity a row counts only for as long as it fails badly.
        let is_tested = |new: &Row, old: &Row| counts(new) || new.only_informs() && old.failures.is_assumed;
        let untested = tested.filter(|old| !new.row(old.id).is_some_and(|new| is_tested(new, old)));
        let (resolved, missing) = untested.map(|row| row.id).partition(is_resolved);

        let mut difference = Self {
            regressed: false,
            settings,
            under_test: new.under_test.clone(),
            lost_guarantees: guarantees::lost(old, new),
            missing,
            resolved,
            goal_changed: !rules.have_same_goal(),
            changes: new.rows.iter().map(|row| rules.change(row)).collect(),
            is_complete: true,
            has_same_faults: old.has_faults_of(new),
            has_same_load: old.has_load_of(new),
        };
        difference.sum_up();
        difference
    }

    pub(super) fn outcome(&self) -> Outcome {
        if self.regressed {
            Outcome::Regression
        } else if !self.is_complete {
            Outcome::Stopped
        } else if self.has_too_few() {
            Outcome::TooFewSeeds
        } else if !self.missing.is_empty() {
            Outcome::RowsMissing
        } else if self.goal_changed {
            Outcome::OtherGoal
        } else {
            Outcome::NoRegression
        }
    }

    /// Whether a row looks worse but has too few runs to tell, or most rows differ and have too few.
    pub(super) fn has_too_few(&self) -> bool {
        let unjudged = || self.changes.iter().filter(|change| change.ruling == Ruling::TooFew);
        unjudged().any(|change| change.in_doubt)
            || unjudged().filter(|change| !change.new.only_informs()).count() > self.changes.len() / 2
    }

    /// Whether its runs can show that nothing has regressed.
    pub(crate) fn has_verdict(&self) -> bool {
        self.is_complete && self.missing.is_empty() && !self.has_too_few()
    }

    /// The best verdict that a table with this difference can have.
    pub(crate) fn verdict(&self) -> RunVerdict {
        match self.violation() {
            Some(row) => row.verdict(),
            None if self.regressed => RunVerdict::Expectation,
            None if self.has_verdict() => RunVerdict::Pass,
            None => RunVerdict::Vacuous,
        }
    }

    /// The new row with the gravest verdict, if nothing excuses that.
    pub(crate) fn violation(&self) -> Option<&Row> {
        let rows = self.changes.iter().map(|change| &change.new);
        rows.max_by_key(|row| row.verdict()).filter(|row| row.verdict() > RunVerdict::Expectation)
    }

    /// The number of rows that regressed, and of lost guarantees.
    pub(crate) fn count_regressions(&self) -> usize {
        self.regressions().count() + self.lost_guarantees.len()
    }

    /// The rows that need more runs: a few that are worse, or else all that may be.
    pub(super) fn suspects(&self) -> Vec<RowId> {
        let suspects = self.changes.iter().filter(|change| change.regressed || change.in_doubt);
        let most = if self.regressed { CONFIRMED_ROWS } else { usize::MAX };
        suspects.take(most).map(|change| change.new.id).collect()
    }

    /// Whether further runs can't change the verdict. No cluster fails on the runs that raised the suspicion,
    /// so a regression has to be among the `earlier_suspects`.
    pub(super) fn is_settled(&self, earlier_suspects: &[RowId]) -> bool {
        !self.lost_guarantees.is_empty()
            || self.violation().is_some()
            || self.regressions().any(|change| earlier_suspects.contains(&change.new.id))
    }

    /// Whether the saved runs that it compares can't tell what a change of settings did, and both clusters
    /// can run again.
    pub(super) fn needs_new_runs(&self, old: &SavedTable, new: &SavedTable) -> bool {
        let Some((old_cluster, new_cluster)) = old.repeatable().zip(new.repeatable()) else { return false };

        let was_left_out =
            |row: &Row| row.is_weak() && old.row(row.id).is_none() && old_cluster.can_test(row.id);
        let has_rows = !old.rows.is_empty() && !new.rows.is_empty() && !new.rows.iter().any(was_left_out);

        let is_current = |table: &SavedTable| table.revision >= Revision::CURRENT;
        let draws_alike = is_current(old) == is_current(new)
            || !old_cluster.is_shuffled && old_cluster.plan.faults.is_empty();
        let is_unchanged = old_cluster.runs_like(new_cluster) && old.judges_shares_like(new) && draws_alike;
        let is_fair = self.has_same_faults && is_current(old) && is_current(new) && self.has_same_load;
        let has_few_runs = mostly_have_few_runs(&old.rows) || mostly_have_few_runs(&new.rows);
        let is_decided = self.regressed || self.suspects().is_empty() && !has_few_runs;
        !(has_rows && (is_unchanged || is_fair && is_decided))
    }

    /// After new runs for these two tables: no row is missing that the `old` one lacked too, or that only had
    /// no time.
    pub(super) fn limit_missing_to(&mut self, old: &SavedTable, new: &SavedTable) {
        self.missing.retain(|row| old.rows.is_empty() || old.row(*row).is_some());
        self.missing.retain(|row| self.is_complete || new.row(*row).is_none());
    }

    /// Clears the new rows that meet a condition.
    pub(super) fn excuse(&mut self, is_excused: impl Fn(&Row) -> bool) {
        for change in self.changes.iter_mut().filter(|change| is_excused(&change.new)) {
            (change.regressed, change.in_doubt) = (false, false);
        }
        self.sum_up();
    }

    /// Takes over the rows in which a rule newly broke from another comparison of the same clusters.
    pub(super) fn keep_violations_of(&mut self, other: Self) {
        for change in other.changes {
            if change.regressed && change.new.verdict() > RunVerdict::Expectation {
                self.changes.retain(|own| own.new.id != change.new.id);
                self.changes.push(change);
            }
        }
        self.sum_up();
    }

    /// Takes over the rows that fail more often, or may do so, from another comparison of the same clusters.
    pub(super) fn keep_failures_of(&mut self, other: Self) {
        if other.regressions().next().is_some() && self.regressions().next().is_none() {
            self.under_test = other.under_test;
        }
        self.is_complete &= other.is_complete;

        for change in other.changes.into_iter().filter(|change| change.regressed || change.in_doubt) {
            if self.regressions().all(|own| own.new.id != change.new.id) {
                self.changes.retain(|own| own.new.id != change.new.id);
                self.changes.push(change);
            }
        }
        self.sum_up();
    }

    /// What gets worse without any fault shows in most other rows too, so it comes early.
    fn sum_up(&mut self) {
        self.regressed = self.count_regressions() > 0;
        self.changes.sort_by_key(|RowChange { new, ruling, regressed, .. }| {
            let is_safe = new.verdict() <= RunVerdict::Expectation;
            (!regressed, *ruling != Ruling::Worse, *ruling != Ruling::Better, is_safe, !new.is_calm())
        });
    }

    /// Whether any row that counts has become better.
    pub(crate) fn has_gain(&self) -> bool {
        !self.resolved.is_empty()
            || self.changes.iter().any(|change| change.ruling == Ruling::Better && !change.new.only_informs())
    }

    pub(crate) fn has_lost_current_reads(&self) -> bool {
        self.lost_guarantees.iter().any(LostGuarantee::is_of_reads)
    }

    /// Whether the old cluster had failed runs in this row.
    pub(crate) fn was_weak(&self, row: RowId) -> bool {
        self.changes
            .iter()
            .any(|change| change.new.id == row && change.old.as_ref().is_some_and(Row::is_weak))
    }

    pub(crate) fn regressions(&self) -> impl Iterator<Item = &RowChange> {
        self.changes.iter().filter(|change| change.regressed)
    }
}
