//! Looks for weaknesses that a table loses by simulating less of a heavy load.
//!
//! Each row that passes gets further runs without any shortcut: they have the full load from the start, and
//! go on to their end. Pairs of faults are left out, as they are never thinned.

use crate::scenarios::draw_with_load;
use crate::{FURTHER_ROUND, fuzz, row, under_test};
use squall::Run;
use squall_failure_modes::{ClusterUnderTest, RowId};
use squall_judges::RunVerdict;

const RATES: [u64; 3] = [300, 500, 1_000];

/// A row gets the first number of runs, and the second if any of these fails.
const SCREENING_RUNS: usize = 20;
const REFERENCE_RUNS: usize = 60;

#[derive(Debug, Default)]
struct Totals {
    tables: u64,
    failing_rows: u64,
    passing_rows: u64,
    thinned_rows: u64,
    /// The passing rows that fail at least a tenth of the further runs.
    lost_weaknesses: u64,
}

pub(crate) fn measure(first: u64, count: u64) {
    let mut totals = Totals::default();
    let drawn = (first..).map(|number| draw_with_load(number, &RATES));
    for one in
        drawn.filter(|one| one.is_sound && under_test(&one.text).thinning().is_some()).take(count as usize)
    {
        check(&one.text, &mut totals);
        println!("{}\n{totals:?}", one.text);
    }
    assert_eq!(totals.lost_weaknesses, 0);
}

fn check(text: &str, totals: &mut Totals) {
    let (answer, _) = fuzz(text, &["--trials", "0"]);
    totals.tables += 1;
    for result in answer["failure_modes"].as_array().expect("a list") {
        let id = row(result["name"].as_str().expect("a name"));
        if result["failed"] != 0 {
            totals.failing_rows += 1;
        } else if result["assumed"] == false && ![RowId::TwoFaults, RowId::AsWritten].contains(&id) {
            totals.passing_rows += 1;
            totals.thinned_rows += u64::from(result["thin_runs"] != 0);
            totals.lost_weaknesses += u64::from(fails_often(id, &under_test(text)));
        }
    }
}

fn fails_often(row: RowId, under_test: &ClusterUnderTest) -> bool {
    let mut seeds =
        (FURTHER_ROUND * under_test.seeds_per_round()..).filter(|seed| under_test.row_of(*seed) == row);
    let fails = |seed: &u64| {
        let mut plan = under_test.draw(*seed).plan;
        plan.change_clients(|clients| clients.start = under_test.plan.clients_start());
        Run::new(&plan).judge().assess().verdict >= RunVerdict::Expectation
    };

    let mut failed = seeds.by_ref().take(SCREENING_RUNS).filter(fails).count();
    if failed > 0 {
        failed += seeds.take(REFERENCE_RUNS - SCREENING_RUNS).filter(fails).count();
        println!("{row} passes, but fails {failed} of {REFERENCE_RUNS} further runs");
    }
    failed * 10 >= REFERENCE_RUNS
}
