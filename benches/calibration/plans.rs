//! Checks the plans for drawn scenarios that fail.
//!
//! A plan is better if fewer of 200 further runs of the failing rows fail with it or, failing that, if their
//! clients lose less service. Both sides meet the same faults. A single proposal is a cure if the file with
//! it passes the default table, and one with other seeds, while the file without it fails both.

use crate::scenarios::draw;
use crate::{COMMITS, FURTHER_ROUND, fuzz, passing_commits, subject};
use serde_json::Value;
use squall::report::RunVerdict;
use squall::{Run, scenario};
use squall_core::statistics::is_above;
use squall_fuzzer::failure_modes::Subject;
use squall_fuzzer::runner::extended_report;
use std::collections::BTreeSet;

const FURTHER_RUNS: u64 = 200;

#[derive(Debug, Default)]
struct Totals {
    failing: u64,
    plans: u64,
    better: u64,
    clearly_worse: u64,
    tables_that_pass: u64,
    passes_claimed: u64,
    claims_that_hold: u64,
    single_cures: u64,
    single_cures_matched: u64,
}

pub(crate) fn measure(first: u64, count: u64) {
    let mut totals = Totals::default();
    for number in first.. {
        let text = draw(number).text;
        let (answer, planned) = fuzz(&text, &[]);
        if answer["verdict"] != "pass" {
            let plan = &answer["plan"];
            println!(
                "{number}: {} leaves {} ({})",
                plan["assessment"]["with"], plan["remaining"], answer["search"]
            );
            check(&subject(&text), &answer, planned.as_deref(), &mut totals);
            println!("  {totals:?}");
        }
        if totals.failing == count {
            break;
        }
    }
}

fn check(original: &Subject, answer: &Value, planned: Option<&str>, totals: &mut Totals) {
    let findings = answer["findings"].as_array().expect("a list");
    let rows = findings.iter().flat_map(|finding| finding["modes"].as_array().expect("a list"));
    let tests: Vec<u64> =
        rows.flat_map(|name| original.tests_of(crate::row(name.as_str().expect("a name")))).collect();
    let per_round = tests.len() as u64;
    let seed = |number: u64| {
        (FURTHER_ROUND + number / per_round) * original.seeds_per_round()
            + tests[(number % per_round) as usize]
    };
    let seeds: Vec<u64> = (0..FURTHER_RUNS).map(seed).collect();

    let table_passes = answer["plan"]["verdict"] == "pass";
    totals.failing += 1;
    totals.tables_that_pass += u64::from(table_passes);

    if let Some(planned) = planned {
        let changes = changes(original, &subject(planned), &seeds);
        let [failures, lost] = changes.each_ref().map(|changes| changes.iter().sum::<i64>());
        println!(
            "  failed runs {failures:+}, service lost {:+} ms a run",
            lost / FURTHER_RUNS as i64 / 1_000_000
        );
        totals.plans += 1;
        totals.better += u64::from((failures, lost) < (0, 0));
        totals.clearly_worse += u64::from(changes.iter().any(|changes| is_above(changes, 0.0, 0.025)));

        if answer["plan"]["passes"] == true {
            totals.passes_claimed += 1;
            totals.claims_that_hold +=
                u64::from(passes(&subject(planned), 0, &[]) && passing_commits(planned, &[]) >= COMMITS - 1);
        }
    }

    if let Some(cure) = single_cure(original, &seeds) {
        totals.single_cures += 1;
        totals.single_cures_matched += u64::from(table_passes);
        if !table_passes {
            println!("  missed: {cure}\n{}", original.text);
        }
    }
}

/// How the variant changes, for each seed, whether the run fails and the service that it loses.
fn changes(original: &Subject, variant: &Subject, seeds: &[u64]) -> [Vec<i64>; 2] {
    let schedule = original.schedule.covering(variant.schedule);
    let figures = |cluster, seed| {
        let report = extended_report(&original.draw_for(cluster, seed, schedule).plan);
        let clients = &report.clients;
        let served = clients.share_of_time().unwrap_or(0.0).min(clients.share_of_operations().unwrap_or(1.0));
        (
            i64::from(report.verdict >= RunVerdict::Expectation),
            ((1.0 - served) * clients.observed.nanos() as f64) as i64,
        )
    };
    let change = |&seed: &u64| {
        let (old, new) = (figures(original, seed), figures(variant, seed));
        (new.0 - old.0, new.1 - old.1)
    };
    seeds.iter().map(change).unzip().into()
}

/// The first proposal for any of these runs with which the scenario passes.
fn single_cure(original: &Subject, seeds: &[u64]) -> Option<String> {
    // A scenario that passes with other seeds as it stands would seem to be cured by anything.
    if passes(original, FURTHER_ROUND, &[]) {
        return None;
    }

    let mut tried = BTreeSet::from([original.text.clone()]);
    for &seed in &seeds[..original.seeds_per_round() as usize] {
        let plan = original.draw(seed).plan;
        let mut report = Run::new(&plan).judge().report();

        // Some changes are proposed only after a failure, which may be rare.
        report.verdict = RunVerdict::Expectation;
        for measure in squall::advise::measures(&plan, &report) {
            let is_setting =
                measure.plan.faults == plan.faults && measure.plan.extras.groups == plan.extras.groups;
            if is_setting
                && let Some(text) = scenario::patched(&original.text, &plan, &measure.plan)
                && tried.insert(text.clone())
                && [0, FURTHER_ROUND].into_iter().all(|first| passes(&subject(&text), first, seeds))
            {
                return Some(measure.name);
            }
        }
    }
    None
}

/// Whether these `likely` failures pass, and then the default table from the seed `first` on.
fn passes(subject: &Subject, first: u64, likely: &[u64]) -> bool {
    let passing_run = |&seed: &u64| {
        let run = subject.run(seed).observation;
        (!run.shows_weakness()).then_some((seed, run))
    };
    if !likely.iter().take(subject.seeds_per_round() as usize).all(|seed| passing_run(seed).is_some()) {
        return false;
    }

    let mut runs = Vec::new();
    while let seeds @ [_, ..] = &subject.next_seeds(first, &runs)[..] {
        let Some(more) = seeds.iter().map(passing_run).collect::<Option<Vec<_>>>() else { return false };
        runs.extend(more);
    }
    true
}
