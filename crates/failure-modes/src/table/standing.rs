//! Decides which failures count. Nothing else excuses one.
//!
//! - **An excuse covers one demand in one row.** Only `--accept` names a whole row, and it covers no other.
//! - **Nothing excuses a verdict that is graver than a missed demand**, such as a safety violation.

use super::row::Row;
use crate::cluster::demand::Demand;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::modes::row_id::RowId;
use crate::run::observation::Observation;
use serde::{Deserialize, Serialize};
use squall_judges::RunVerdict;

/// What a row means for the verdict of its table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RowStatus {
    Passes,
    Fails,
    /// None of its runs had a verdict.
    Untested,
    #[serde(untagged)]
    Excused(Excuse),
}

/// Why a missed demand does not count. Of several, a row shows the first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Excuse {
    /// The user accepts the row, or has a baseline with the same weakness.
    Accepted,
    /// The capacity of the nodes is only assumed, and may be the cause.
    AssumedCapacity,
    /// The same runs miss it without their faults, and the faults alone would not. The row `no-fault` fails
    /// for that.
    FailsWithoutFault,
}

/// The failures of some runs that were drawn for one row.
#[derive(Clone, Debug, Default)]
pub struct Failures {
    /// The gravest verdict of a failed run. Without such a run it is a pass if any run passed.
    pub verdict: RunVerdict,
    pub missed: Vec<Missed>,
    /// Whether the runs had an assumed capacity.
    pub is_assumed: bool,
}

/// How often a demand was missed.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Missed {
    #[serde(flatten)]
    pub demand: Demand,
    pub runs: u64,
    /// How many of these runs also miss it without their faults.
    pub also_without_fault: u64,
}

/// The weaknesses that the user knows of.
#[derive(Clone, Debug, Default)]
pub struct Excuses {
    pub accepted: Vec<RowId>,
    /// Those of a baseline.
    known: Vec<(RowId, Failures)>,
}

/// Whether a run fails, and not only with a thin load or an assumed capacity.
pub fn shows_weakness(run: &Observation) -> bool {
    run.failed() && !run.is_thin && !Failures::of_runs([run]).only_inform()
}

impl Failures {
    /// Counts the failures of these runs by demand.
    pub(crate) fn of_runs<'a>(runs: impl IntoIterator<Item = &'a Observation> + Clone) -> Self {
        let worst = runs.clone().into_iter().max_by_key(|run| run.gravity());
        let mut failures = Self {
            verdict: worst.map_or(RunVerdict::Vacuous, |run| run.result.verdict),
            missed: Vec::new(),
            is_assumed: worst.is_some_and(|run| run.is_assumed),
        };

        for run in runs {
            for demand in &run.result.missed {
                let is_in_rerun = run.rerun.as_ref().is_some_and(|rerun| rerun.missed.contains(demand));
                failures.add(Missed {
                    demand: demand.clone(),
                    runs: 1,
                    also_without_fault: is_in_rerun.into(),
                });
            }
        }
        failures
    }

    /// Blames the faults for each demand that they would miss on their own, whatever the runs without them
    /// do. Those are the demands that allow a shorter outage than the faults have added.
    pub(crate) fn blame_faults_for(
        &mut self,
        added_outage_ns: u64,
        allowed_ns: impl Fn(&Demand) -> Option<u64>,
    ) {
        for missed in &mut self.missed {
            if allowed_ns(&missed.demand).is_some_and(|allowed| added_outage_ns > allowed) {
                missed.also_without_fault = 0;
            }
        }
    }

    /// The number of runs that missed a demand.
    pub fn count(&self, demand: &Demand) -> u64 {
        self.missed.iter().find(|missed| missed.demand == *demand).map_or(0, |missed| missed.runs)
    }

    /// Whether they decide nothing, pass or fail. A graver verdict holds for any capacity, and so do some
    /// demands.
    pub(crate) fn only_inform(&self) -> bool {
        self.is_assumed
            && self.verdict <= RunVerdict::Expectation
            && self.missed.iter().all(|missed| missed.demand.depends_on_capacity())
    }

    /// Whether they count against a baseline that lacks their row. A missed goal does so only if the baseline
    /// `was_asked` one of the same demands.
    pub fn count_without_old_row(&self, was_asked: impl Fn(&Demand) -> bool) -> bool {
        match self.verdict {
            RunVerdict::Expectation => self.missed.iter().any(|missed| was_asked(&missed.demand)),
            verdict => verdict > RunVerdict::Expectation,
        }
    }

    fn add(&mut self, more: Missed) {
        match self.missed.iter_mut().find(|missed| missed.demand == more.demand) {
            Some(missed) => {
                missed.runs += more.runs;
                missed.also_without_fault = missed.also_without_fault.saturating_add(more.also_without_fault);
            }
            None => self.missed.push(more),
        }
    }

    /// The demands that some run missed because of its faults.
    fn caused_by_faults(&self) -> impl Iterator<Item = &Demand> {
        self.missed.iter().filter(|missed| missed.runs > missed.also_without_fault).map(|one| &one.demand)
    }
}

impl Excuses {
    pub fn accepting(rows: &[RowId]) -> Self {
        Self { accepted: rows.to_vec(), known: Vec::new() }
    }

    /// Adds each demand that these rows of a baseline miss.
    #[must_use]
    pub fn and_weaknesses_of<'a>(mut self, rows: impl IntoIterator<Item = &'a Row>) -> Self {
        for row in rows.into_iter().filter(|row| !row.only_informs()) {
            self.known.push((row.id, row.failures.clone()));
        }
        self
    }

    /// These excuses after a comparison with a baseline. Each of the `rows` is excused for what the baseline
    /// `was_asked` too, but no excuse is left for a row that has `regressed`.
    #[must_use]
    pub fn after_comparison(
        mut self,
        rows: &[Row],
        regressed: &[RowId],
        was_asked: impl Fn(&Demand) -> bool,
    ) -> Self {
        let mut steady = Vec::from_iter(rows.iter().filter(|row| !regressed.contains(&row.id)).cloned());
        for row in &mut steady {
            row.failures.missed.retain(|missed| was_asked(&missed.demand));
        }

        self.accepted.retain(|row| !regressed.contains(row));
        self.and_weaknesses_of(&steady)
    }

    /// Adds the weak layout of a `baseline`, which would fail a table even if these `rows` lack its row.
    #[must_use]
    pub fn and_layout_of(mut self, baseline: Option<&ClusterUnderTest>, rows: &[Row]) -> Self {
        let weak = baseline.into_iter().flat_map(ClusterUnderTest::weaknesses_of_layout).map(|(id, _)| id);
        self.accepted.extend(weak.filter(|id| rows.iter().all(|row| row.id != *id)));
        self
    }

    /// Whether a `new` row may be worse than the `old` one of a baseline. An accepted row may become weak,
    /// but one that was weak before must not get worse.
    pub fn allow_regression(&self, old: Option<&Row>, new: &Row) -> bool {
        self.accepted.contains(&new.id) && new.is_accepted() && !old.is_some_and(Row::is_weak)
    }

    /// Whether the user accepts the failure of one run. A pair does not count if one of its modes is weak.
    pub fn accept_run(&self, run: &Observation) -> bool {
        let is_accepted = |row| self.accepted.contains(row);
        run.result.verdict <= RunVerdict::Expectation
            && (is_accepted(&run.row) || run.modes.iter().any(is_accepted))
    }

    /// Whether the user knows that a row misses a demand.
    pub fn cover(&self, row: RowId, demand: &Demand) -> bool {
        let mut known = self.known_of(row).flat_map(|failures| &failures.missed);
        self.accepted.contains(&row) || known.any(|missed| missed.demand.includes(demand))
    }

    /// The status of a row, given the failures of the `calm` runs, which were drawn without a fault.
    pub(crate) fn standing(&self, row: RowId, failures: &Failures, calm: &Failures) -> RowStatus {
        match failures.verdict {
            RunVerdict::Pass => return RowStatus::Passes,
            RunVerdict::Vacuous | RunVerdict::Undecided => return RowStatus::Untested,
            RunVerdict::Expectation => {}
            _ => return RowStatus::Fails,
        }

        let excuse = |Missed { demand, runs, also_without_fault }: &Missed| {
            // A failure that is too rare to show in the calm runs has to count where it did show. So does
            // one that is excused there, since that excuse is for no other row.
            let is_answered_for = calm.count(demand) > 0 && !self.cover(RowId::NoFault, demand);

            if self.cover(row, demand) {
                Some(Excuse::Accepted)
            } else if failures.is_assumed && demand.depends_on_capacity() {
                Some(Excuse::AssumedCapacity)
            } else {
                (runs == also_without_fault && is_answered_for).then_some(Excuse::FailsWithoutFault)
            }
        };

        // `None` is the least, so one demand without an excuse decides.
        failures.missed.iter().map(excuse).min().flatten().map_or(RowStatus::Fails, RowStatus::Excused)
    }

    /// Whether a run with two faults shows more than its modes do `alone`. A mode may have no runs of its
    /// own, as in a shard.
    pub(crate) fn is_news(&self, pair: &Failures, alone: &[(RowId, Option<&Failures>)]) -> bool {
        let tested = || alone.iter().filter_map(|(_, failures)| *failures);
        let gravest = tested().map(|failures| failures.verdict).max().unwrap_or_default();
        if pair.verdict.max(gravest) > RunVerdict::Expectation {
            return pair.verdict > gravest;
        }
        if alone.iter().any(|(mode, failures)| failures.is_none() && self.accepted.contains(mode)) {
            return false;
        }

        // A baseline may know of a failure that is too rare for this table.
        let known = alone.iter().flat_map(|(mode, _)| self.known_of(*mode));
        let missed_alone: Vec<&Demand> = tested().chain(known).flat_map(Failures::caused_by_faults).collect();

        // To keep only the passes of a weak mode would make the row look sounder than it is.
        let is_new = |demand: &Demand| !missed_alone.iter().any(|alone| alone.includes(demand));
        missed_alone.is_empty() || pair.caused_by_faults().any(is_new)
    }

    fn known_of(&self, row: RowId) -> impl Iterator<Item = &Failures> {
        self.known.iter().filter(move |(known, _)| *known == row).map(|(_, failures)| failures)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(name: &str) -> RowId {
        RowId::named(name).unwrap()
    }

    fn missing(demands: &[Demand], also_without_fault: u64) -> Failures {
        let missed = |demand: &Demand| Missed { demand: demand.clone(), runs: 2, also_without_fault };
        let verdict = if demands.is_empty() { RunVerdict::Pass } else { RunVerdict::Expectation };
        Failures { verdict, missed: demands.iter().map(missed).collect(), is_assumed: false }
    }

    fn goal() -> Demand {
        Demand::Goal("Downtime".into())
    }

    #[test]
    fn each_combination_of_excuses_covers_its_own_demand_and_no_graver_verdict() {
        let crash = row("leader-crash");
        for bits in 0..1 << 7 {
            let [accepted, known, assumed, reruns_fail, calm_fails, calm_accepted, calm_known] =
                std::array::from_fn(|bit| bits >> bit & 1 == 1);
            let rows = |own: bool, calm: bool| {
                own.then_some(crash).into_iter().chain(calm.then_some(RowId::NoFault))
            };
            let excuses = Excuses {
                accepted: rows(accepted, calm_accepted).collect(),
                known: rows(known, calm_known).map(|row| (row, missing(&[goal()], 0))).collect(),
            };
            let calm = missing(&Vec::from_iter(calm_fails.then(goal)), 0);
            let mut failures =
                Failures { is_assumed: assumed, ..missing(&[goal()], 1 + u64::from(reruns_fail)) };
            let fails = |failures: &Failures| excuses.standing(crash, failures, &calm) == RowStatus::Fails;

            let is_calms = reruns_fail && calm_fails && !calm_accepted && !calm_known;
            assert_eq!(fails(&failures), !(accepted || known || assumed || is_calms), "{bits:b}");

            failures.missed.extend(missing(&[Demand::Recovery], 0).missed);
            assert_eq!(fails(&failures), !(accepted || assumed), "{bits:b}");

            for demand in ["ExactlyOnce", "Linearizable"].map(|text| Demand::Goal(text.into())) {
                let mut graver = failures.clone();
                graver.missed.extend(missing(&[demand], 0).missed);
                assert_eq!((fails(&graver), graver.only_inform()), (!accepted, false), "{bits:b}");
            }

            for verdict in [RunVerdict::Livelock, RunVerdict::Panicked, RunVerdict::Safety] {
                assert!(fails(&Failures { verdict, ..failures.clone() }), "{bits:b}");
            }
        }
    }

    #[test]
    fn a_known_cold_start_excuses_only_itself() {
        let cold = [Demand::ColdStart("Downtime".into())];
        let excuses = Excuses { accepted: Vec::new(), known: vec![(RowId::NoFault, missing(&cold, 0))] };
        let standing = |row, failures| excuses.standing(row, &failures, &missing(&cold, 0));

        assert_eq!(standing(RowId::NoFault, missing(&cold, 0)), RowStatus::Excused(Excuse::Accepted));
        assert_eq!(standing(RowId::NoFault, missing(&[goal()], 0)), RowStatus::Fails);
        assert_eq!(standing(row("link-cut"), missing(&[goal()], 2)), RowStatus::Fails);
    }

    #[test]
    fn a_pair_with_a_weak_mode_is_news_only_if_it_fails_in_another_way() {
        let (passes, weak) = (missing(&[], 0), missing(&[goal()], 0));
        let (stays_down, unsound) = (
            missing(&[goal(), Demand::Recovery], 0),
            Failures { verdict: RunVerdict::Safety, ..passes.clone() },
        );
        let deaf = row("leader-deaf");
        let news = |excuses: &Excuses, alone| {
            let modes = [(deaf, alone), (row("link-cut"), Some(&passes))];
            [&passes, &weak, &stays_down, &unsound].map(|pair| excuses.is_news(pair, &modes))
        };

        let (none, weak_anyway) = (Excuses::default(), missing(&[goal()], 2));
        let known = Excuses { accepted: Vec::new(), known: vec![(deaf, weak.clone())] };
        assert_eq!(news(&none, Some(&passes)), [true; 4]);
        assert_eq!(news(&none, Some(&weak_anyway)), [true; 4]);
        assert_eq!(news(&none, Some(&weak)), [false, false, true, true]);
        assert_eq!(news(&known, Some(&passes)), [false, false, true, true]);
        assert_eq!(news(&none, Some(&unsound)), [false; 4]);
        assert_eq!(news(&Excuses::accepting(&[deaf]), None), [false, false, false, true]);
    }
}
