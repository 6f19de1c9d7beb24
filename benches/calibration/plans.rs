//! Checks the plans for sound clusters that fail after one or two harmful settings.
//!
//! A plan restores a cluster if its file fails no more rows than the sound one, in tables with other seeds. A
//! cure is false if its row fails over a tenth of 60 further, whole runs with the faults that it failed by.

use crate::mutations::{MUTATIONS, Mutation};
use crate::{FURTHER_ROUND, fuzz, row, under_test};
use serde_json::Value;
use squall::Run;
use squall_core::rng::{Stream, below};
use squall_failure_modes::{ClusterUnderTest, RowId};
use squall_judges::RunVerdict;
use squall_language::scenario;

const FURTHER_RUNS: usize = 60;

/// A cluster that fails more rows than this before its mutations is not sound.
const MOST_ROWS_OF_SOUND: usize = 3;

#[derive(Debug, Default)]
struct Totals {
    failing: u64,
    restored: u64,
    trades: u64,
    cured_rows: u64,
    false_cures: u64,
    silently_unsafe: u64,
    looser_goals: u64,
}

pub(crate) fn measure(first: u64, count: u64) {
    let mut totals = Totals::default();
    for number in first.. {
        let mut stream = Stream::new(number, "plans", 0, 0);
        let mut index = |count: usize| below(stream.word(), count as u64) as usize;
        let mutations = Vec::from_iter((0..=index(2)).map(|_| MUTATIONS[index(MUTATIONS.len())]));

        let texts = Mutation::texts(&mutations, number as usize);
        if let Some(rows_of_sound) = rows_of_sound(&texts) {
            println!("{number}: {:?}", Vec::from_iter(mutations.iter().map(|mutation| mutation.setting)));
            check(&texts[1], rows_of_sound, &mut totals);
            println!("  {totals:?}");
        }
        if totals.failing == count {
            break;
        }
    }
}

/// The number of rows that the first cluster fails; none unless it is sound, and the second clearly fails
/// more.
fn rows_of_sound([sound, harmed]: &[String; 2]) -> Option<usize> {
    scenario::read(sound).and(scenario::read(harmed)).ok()?;
    let at_first = |text| failing_rows(text, &["--seeds", "0..160"]).len();
    let of_harmed = at_first(harmed);
    let fails_more = of_harmed > 0 && at_first(sound) < of_harmed.min(MOST_ROWS_OF_SOUND + 1);
    fails_more.then(|| failing_with_other_seeds(sound).len()).filter(|rows| *rows <= MOST_ROWS_OF_SOUND)
}

fn check(harmed: &str, rows_of_sound: usize, totals: &mut Totals) {
    let (answer, planned) = fuzz(harmed, &[]);
    let (plan, planned) = (&answer["plan"], planned.as_deref().unwrap_or(harmed));
    let (again, _) = fuzz(planned, &["--trials", "0", "--commit", "5eed5eed"]);
    let left = failing_in(&again);
    println!(
        "  {} ({}) leaves {left:?}; the sound one fails {rows_of_sound}",
        plan["assessment"]["with"], answer["search"]
    );

    // The plan's first line names a violation that its own table has.
    let is_unsafe = again["verdict"] == "safety";
    totals.silently_unsafe += u64::from(is_unsafe && plan.is_object() && plan["verdict"] != "safety");
    totals.looser_goals += u64::from(answer["stable_limit"].is_object() && rows_of_sound == 0);

    totals.failing += 1;
    totals.trades += u64::from(rows(&plan["worse"]).next().is_some());
    if left.len() <= rows_of_sound {
        totals.restored += 1;
    } else {
        println!("  not restored: {harmed}");
    }

    // A pair may fail by one of its faults alone, which does not count for its row.
    let has_weak_mode = rows(&plan["remaining"]).next().is_some();
    let drawn = rows(&plan["cured"]).filter(|row| *row != RowId::AsWritten);
    for cured in drawn.filter(|row| *row != RowId::TwoFaults || !has_weak_mode) {
        totals.cured_rows += 1;
        let failed = failed_runs(cured, &under_test(harmed), &under_test(planned));
        if failed * 10 > FURTHER_RUNS {
            totals.false_cures += 1;
            println!("  {cured} fails {failed} runs");
        }
    }
}

/// How many further runs of a row fail for a variant, with the faults of the original.
fn failed_runs(row: RowId, original: &ClusterUnderTest, variant: &ClusterUnderTest) -> usize {
    let seeds = (FURTHER_ROUND * original.seeds_per_round()..).filter(|seed| original.row_of(*seed) == row);
    let fails = |seed: &u64| {
        let plan = original.draw_for(variant, *seed, original.schedule).plan;
        Run::new(&plan).judge().assess().verdict >= RunVerdict::Expectation
    };
    seeds.take(FURTHER_RUNS).filter(fails).count()
}

fn failing_with_other_seeds(text: &str) -> Vec<RowId> {
    failing_rows(text, &["--commit", "5eed5eed"])
}

fn failing_rows(text: &str, flags: &[&str]) -> Vec<RowId> {
    failing_in(&fuzz(text, &[flags, &["--trials", "0"]].concat()).0)
}

fn failing_in(answer: &Value) -> Vec<RowId> {
    answer["findings"]
        .as_array()
        .expect("a list")
        .iter()
        .flat_map(|finding| rows(&finding["modes"]))
        .collect()
}

fn rows(names: &Value) -> impl Iterator<Item = RowId> {
    names.as_array().into_iter().flatten().map(|name| row(name.as_str().expect("a name")))
}
