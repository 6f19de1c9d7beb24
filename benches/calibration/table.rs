//! Measures how many weak rows the default table of failure modes finds, for drawn ordinary scenarios.
//!
//! A row is weak if it fails at least a tenth of 200 reference runs, whose seeds the table does not have. The
//! benchmark also checks the layout by counting quorums, and some runs that ended early against whole ones.

use crate::scenarios::{Drawn, draw};
use squall::{Fuzzer, Run};
use squall_failure_modes::{ClusterUnderTest, Excuses, Observation, Row, SeedRun, Table};
use squall_judges::RunVerdict;
use squall_language::scenario;

const REFERENCE_RUNS: usize = 200;

/// A default table ends before this round of seeds.
const FIRST_REFERENCE_ROUND: u64 = 1_000;

/// A test gets no further reference runs if this many all pass. A weak row does so once in 550 times.
const SCREENING_RUNS: usize = 60;

/// One in this many runs that ended early is repeated to its end.
const REPEATED_EVERY: usize = 7;

#[derive(Debug, Default)]
struct Totals {
    weak_rows: usize,
    weak_rows_found: usize,
    wrong_layouts: usize,
    early_ends_repeated: usize,
    early_ends_wrong: usize,
}

pub(crate) fn measure(first: u64, count: u64) {
    let mut totals = Totals::default();
    for number in first..first + count {
        calibrate(&draw(number), &mut totals);
        println!("up to scenario {number}: {totals:?}");
    }
    assert_eq!(totals.wrong_layouts, 0);
    assert!(totals.weak_rows_found * 100 >= totals.weak_rows * 95);
}

fn calibrate(Drawn { text, is_critical, .. }: &Drawn, totals: &mut Totals) {
    let table = Fuzzer::new(text).unwrap_or_else(|errors| panic!("{errors}\n{text}")).run();
    let fails = |name: &str| table.failure_modes.iter().any(|mode| mode.name == name && mode.failed > 0);
    if ["critical-node", "critical-site"].map(fails) != *is_critical {
        totals.wrong_layouts += 1;
        println!("wrong layout: {}\n{text}", table.layout);
    }

    let (plan, _) = scenario::read(text).expect("it was read before");
    let under_test = ClusterUnderTest::new(&plan, text, None);
    let counts = |test: &u64| {
        !Table { runs: vec![(*test, SeedRun::full(&under_test, *test).observation)], ..Table::default() }
            .rows(&under_test, &Excuses::default())
            .iter()
            .any(Row::only_informs)
    };
    let runs: Vec<_> = (0..under_test.seeds_per_round())
        .filter(counts)
        .flat_map(|test| reference_runs(&under_test, test, totals))
        .collect();
    let rows = Table { runs, ..Table::default() }.rows(&under_test, &Excuses::default());
    for row in rows.iter().filter(|row| row.failed * 10 >= row.runs) {
        totals.weak_rows += 1;
        if fails(row.id.name()) {
            totals.weak_rows_found += 1;
        } else {
            println!("missed {}, which fails {}\n{text}", row.id, row.result());
        }
    }
}

/// The runs with the test of a seed, until it is clear whether a tenth of them fail.
fn reference_runs(under_test: &ClusterUnderTest, test: u64, totals: &mut Totals) -> Vec<(u64, Observation)> {
    let (mut runs, mut failed) = (Vec::new(), 0);
    for seed in (FIRST_REFERENCE_ROUND..)
        .map(|round| round * under_test.seeds_per_round() + test)
        .take(REFERENCE_RUNS)
    {
        let run = SeedRun::full(under_test, seed);
        if run.assessment.cut && runs.len() % REPEATED_EVERY == 0 {
            totals.early_ends_repeated += 1;
            let whole = Run::new(&run.plan).judge().assess();
            if (whole.verdict >= RunVerdict::Expectation) != run.observation.failed() {
                totals.early_ends_wrong += 1;
                println!(
                    "seed {seed} with {:?} ended early with another verdict; whole, it misses {:?}",
                    run.observation.modes,
                    whole.reason()
                );
            }
        }

        // A pair may fail by one of its faults alone, which does not count for its row.
        failed += usize::from(run.observation.failed());
        let is_weak = failed * 10 >= REFERENCE_RUNS && run.observation.modes.len() < 2;
        runs.push((seed, run.observation));
        if is_weak || (failed == 0 && runs.len() == SCREENING_RUNS) {
            break;
        }
    }
    runs
}
