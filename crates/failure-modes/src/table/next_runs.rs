//! Chooses the seeds of a default table: runs go where a verdict is in doubt.
//!
//! Seeds come in batches, and each batch follows from the outcomes of the earlier ones. So the table is the
//! same for any number of jobs. `benches/calibration` measures what it misses.

use super::fill::Table;
use super::row::FailuresByRow;
use super::row_impact::sorted;
use super::standing::{Excuses, Failures};
use super::thinning::{Loads, PAIRED_RUNS};
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::draw::drawn_run::STAGES;
use crate::draw::thin_load::RunRequest;
use crate::modes::row_id::RowId;
use crate::run::impact::{Margin, WHOLE};
use crate::run::observation::Observation;
use squall_core::statistics::percentile;
use std::iter::once;

/// A test gets one run of each stage at a time.
const BATCH: usize = STAGES.len();

/// The fewest runs for a test that passes, and the most.
const FEWEST_RUNS: usize = 12;
const MOST_RUNS: usize = 80;

/// The fewest for a test that may fail without any run coming near a limit. A failure in a tenth of all runs
/// escapes them in 1.5 % of the tables.
const RUNS_WITHOUT_WARNING: usize = 40;

/// The runs for a test that has failed. Fewer could not show later whether it got worse.
const RUNS_OF_WEAK_TEST: usize = 20;

/// The search for pairs of modes that pass alone ends after this many rounds.
const MOST_ROUNDS: u64 = 1_000;

/// The user's file may be far longer than a drawn run. It gets no further runs after this many events, some
/// seconds of one processor.
const EVENTS_AS_WRITTEN: u64 = 10_000_000;

/// After `n` runs, further ones may exceed the worst by its distance from the lower quartile, times this
/// number over `n`.
const REACH: u64 = 36;

/// Whether a table from the `first` seed on has a use for this one. All rows are measured against runs
/// without a fault, so it makes a few of these even if their row is not asked for.
fn has_use_for(under_test: &ClusterUnderTest, seed: u64, first: u64) -> bool {
    let row = under_test.row_of(seed);
    under_test.is_asked(row)
        || row == RowId::NoFault && (seed - first) / under_test.seeds_per_round() < PAIRED_RUNS as u64
}

/// About as many runs with the full load as take the time of the default table of a cluster.
pub fn usual_runs(under_test: &ClusterUnderTest) -> u64 {
    let (all, paired) = (2 * FEWEST_RUNS as u64, PAIRED_RUNS as u64);
    let asked = under_test.tests.iter().filter(|test| under_test.is_asked(test.row()));
    asked
        .map(|test| {
            under_test
                .thinning()
                .filter(|_| under_test.may_thin(*test))
                .map_or(all, |divisor| paired + all / divisor)
        })
        .sum()
}

impl Table {
    /// What a default table from the seed `first` on needs next; nothing once it is complete.
    pub fn next_runs(&self, under_test: &ClusterUnderTest, first: u64) -> Vec<RunRequest> {
        let runs = &self.runs;
        let round = under_test.seeds_per_round();
        let (failures, excuses) = (FailuresByRow::new(runs), Excuses::default());

        let mut requests = Vec::new();
        for first_of_test in first..first + round {
            let test = under_test.tests[(first_of_test % round) as usize];
            let own = runs.iter().filter(|(seed, _)| seed % round == first_of_test % round);
            let loads =
                Loads::new(own.clone().map(|(_, run)| run).filter(|run| failures.admit(run, &excuses)));
            if !is_in_doubt(&[&loads.full, loads.further_passes()].concat(), under_test) {
                continue;
            }

            // Each load goes through the seeds from the first on, so the first thin runs pair with the full.
            let is_thin =
                under_test.is_asked(test.row()) && under_test.may_thin(test) && loads.allow_thinning();
            let last = own.filter(|(_, run)| run.is_thin == is_thin).map(|(seed, _)| seed).max();
            let next = last.map_or(first_of_test, |seed| seed + round);

            // A pair is not worth a run if its pass would not count.
            let is_telling = |seed: &u64| {
                let modes = || Vec::from_iter(under_test.draw(*seed).modes.into_iter().map(RowId::Single));
                test.row() != RowId::TwoFaults
                    || failures.admit_pair(&modes(), &Failures::default(), &excuses)
            };

            let seeds = (next..first + round * MOST_ROUNDS).step_by(round as usize);
            let useful = seeds.take_while(|seed| has_use_for(under_test, *seed, first)).filter(is_telling);
            requests.extend(useful.take(BATCH).map(|seed| RunRequest { is_thin, ..RunRequest::full(seed) }));
        }
        requests.sort_unstable();
        [self.next_runs_as_written(under_test, first, u64::MAX), requests].concat()
    }

    /// What the file as it is written needs next: its own seed, and then at most `most` from the `first` on.
    pub(crate) fn next_runs_as_written(
        &self,
        under_test: &ClusterUnderTest,
        first: u64,
        most: u64,
    ) -> Vec<RunRequest> {
        let runs = Vec::from_iter(self.as_written.iter().map(|(_, run)| run));
        let cost = runs.iter().map(|run| run.cost).fold(0, u64::saturating_add);
        if !under_test.is_asked(RowId::AsWritten)
            || cost > EVENTS_AS_WRITTEN
            || !is_in_doubt(&runs, under_test)
        {
            return Vec::new();
        }

        let own = under_test.scenario.seed;
        let others = (first..first.saturating_add(most)).filter(|seed| *seed != own);
        let seeds = once(own).chain(others).skip(runs.len());

        // The first run shows what the others will cost.
        seeds.take(if runs.is_empty() { 1 } else { BATCH }).map(RunRequest::as_written).collect()
    }
}

/// Whether further runs of a test may change its verdict.
fn is_in_doubt(runs: &[&Observation], under_test: &ClusterUnderTest) -> bool {
    let Some(first) = runs.first() else { return true };

    // An overload takes the most events, and decides nothing if its capacity is only assumed.
    if runs.iter().all(|run| run.is_assumed) {
        return runs.len() < BATCH;
    }

    // A run that fails without its fault says nothing about the mode, and if all do, no more runs will.
    if runs.iter().any(|run| run.failed() && !run.fails_without_fault()) {
        return runs.len() < RUNS_OF_WEAK_TEST;
    }
    if runs.iter().all(|run| run.failed()) {
        return false;
    }

    // Each run of pairs has other faults. Their row has two tests, which share its runs.
    let is_of_pairs = first.row == RowId::TwoFaults;
    let count = runs.len() * if is_of_pairs { 2 } else { 1 };
    let impacts = Vec::from_iter(runs.iter().flat_map(|run| &run.impact));
    let touched = Vec::from_iter(impacts.iter().filter(|impact| impact.margin > Margin::Untouched));
    if touched.is_empty() {
        return count < FEWEST_RUNS;
    }

    let fewest = if is_of_pairs || !fails_gradually(under_test) { RUNS_WITHOUT_WARNING } else { FEWEST_RUNS };
    let used = sorted(impacts.iter().map(|impact| impact.used_ppb));
    let (worst, low) = (used[used.len() - 1], percentile(&used, 250).unwrap_or(0));
    count < fewest || count < MOST_RUNS && worst + (worst - low) * REACH / count as u64 >= WHOLE
}

/// Whether runs come near a limit before any fails. That does not hold for bugs and overloads, nor for
/// clients that are tied to some nodes, which most runs spare.
fn fails_gradually(under_test: &ClusterUnderTest) -> bool {
    under_test.may_get_fewer_operations()
        && under_test.goal.limits_outages()
        && !under_test.has_tied_clients()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::demand::Demand;
    use crate::run::all_clients::{Recovery, RunFigures};
    use crate::run::impact::{Impact, Service};
    use crate::run::observation::RunResult;
    use squall_judges::RunVerdict;

    const GOAL: &str = r#"clients: (count: 2), expect: [Downtime(at_most: "1s")]"#;

    /// A cluster with these fields, whose own seed is 2. Its table has only the row of this name.
    fn under_test(row: &str, fields: &str) -> ClusterUnderTest {
        let text =
            format!(r#"(format: 1, name: "x", seed: 2, duration: "5s", cluster: (voters: 3), {fields})"#);
        let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
        ClusterUnderTest {
            only: vec![RowId::named(row).expect("a row")],
            ..ClusterUnderTest::new(&plan, &text, None)
        }
    }

    /// A run that passed, and used this percentage of a limit.
    fn passed(margin: Margin, percent: u64) -> Observation {
        let service = Service { served_ppb: WHOLE, mean_wait_ns: 0 };
        let impact = Impact {
            outage_ns: 0,
            group: None,
            during: service,
            at_last: service,
            repeats_elections: false,
            is_lasting: false,
            observed_ns: 0,
            lost_ns: 0,
            warm_served_ppb: None,
            fault_ns: None,
            margin,
            used_ppb: WHOLE / 100 * percent,
            sequential_rate: None,
        };
        Observation {
            row: RowId::NoFault,
            modes: Vec::new(),
            automation: Vec::new(),
            site: None,
            result: RunResult { verdict: RunVerdict::Pass, reason: None, missed: Vec::new() },
            rerun: None,
            stale_reads: None,
            is_short: false,
            is_assumed: false,
            is_thin: false,
            cost: 1,
            impact: Some(impact),
            of_all_clients: RunFigures {
                longest_outage_ns: 0,
                downtime_ns: 0,
                served_ppb: WHOLE,
                recovery: Recovery::Unaffected,
            },
            measurements: Vec::new(),
        }
    }

    fn failed(also_without_fault: bool) -> Observation {
        let result =
            RunResult { verdict: RunVerdict::Expectation, reason: None, missed: vec![Demand::Recovery] };
        Observation {
            rerun: also_without_fault.then(|| result.clone()),
            result,
            ..passed(Margin::Narrow, 100)
        }
    }

    /// The seeds that a table from seed 0 on gives to a row, if the nth run of each row has this outcome.
    fn seeds_of(row: &str, fields: &str, outcome: impl Fn(usize) -> Observation) -> Vec<u64> {
        let (under_test, mut table) = (under_test(row, fields), Table::default());
        let seeds = |table: &Table, row| {
            Vec::from_iter(table.all_runs().filter(|(_, run)| run.row == row).map(|(seed, _)| *seed))
        };

        while let requests @ [_, ..] = &table.next_runs(&under_test, 0)[..] {
            for request in requests {
                let row = request.row(&under_test);
                table.keep(request.seed, Observation { row, ..outcome(seeds(&table, row).len()) });
            }
        }
        seeds(&table, under_test.only[0])
    }

    fn runs(outcome: impl Fn(usize) -> Observation) -> usize {
        seeds_of("leader-crash", GOAL, outcome).len()
    }

    #[test]
    fn a_row_that_passes_gets_more_runs_the_nearer_it_may_come_to_a_limit() {
        assert_eq!(runs(|_| passed(Margin::Untouched, 0)), 12);
        assert_eq!(runs(|_| passed(Margin::Narrow, 90)), 12, "runs that all take the same");

        let with_worst = |percent| runs(|nth| passed(Margin::Disturbed, if nth == 0 { percent } else { 10 }));
        assert_eq!([30, 50, 60, 80].map(with_worst), [12, 32, 48, 80]);
    }

    #[test]
    fn a_row_that_may_fail_without_warning_gets_more_runs_once_one_is_disturbed() {
        let tied = GOAL.replace("count: 2", r#"count: 2, groups: [(name: "app", count: 1, beside: 1)]"#);
        let margin = |nth| if nth == 11 { Margin::Disturbed } else { Margin::Untouched };
        for fields in ["clients: (count: 2)", &tied] {
            assert_eq!(seeds_of("leader-crash", fields, |nth| passed(margin(nth), 0)).len(), 40, "{fields}");
        }
        assert_eq!(seeds_of("two-faults", GOAL, |_| passed(Margin::Disturbed, 0)).len(), 40);
    }

    #[test]
    fn a_failure_ends_a_row_once_it_has_enough_runs_for_a_baseline() {
        let passing = |nth: usize| passed(Margin::Narrow, 50 + 10 * (nth as u64 % 4));
        let failing_at = |at| runs(|nth| if nth == at { failed(false) } else { passing(nth) });
        assert_eq!([failing_at(0), failing_at(25)], [20, 28]);
    }

    #[test]
    fn failures_that_say_nothing_about_the_fault_get_few_runs() {
        assert_eq!(runs(|_| failed(true)), BATCH);
        assert_eq!(runs(|_| Observation { is_assumed: true, ..failed(false) }), BATCH);
    }

    #[test]
    fn a_row_gets_its_seed_of_each_round() {
        let under_test = under_test("leader-crash", GOAL);
        let first = under_test.tests_of(under_test.only[0])[0];
        let expected = Vec::from_iter((0..12).map(|round| first + round * under_test.seeds_per_round()));
        assert_eq!(seeds_of("leader-crash", GOAL, |_| passed(Margin::Untouched, 0)), expected);
    }

    #[test]
    fn the_file_as_written_runs_first_with_its_own_seed_and_no_more_if_that_is_costly() {
        let seeds =
            |cost| seeds_of("as-written", GOAL, |_| Observation { cost, ..passed(Margin::Untouched, 0) });
        assert_eq!(seeds(1), [2, 0, 1, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12]);
        assert_eq!(seeds(EVENTS_AS_WRITTEN + 1), [2]);
    }
}
