//! Helpers for tests of whole runs.
#![allow(dead_code, unreachable_pub, reason = "each test uses its part")]

mod environment;
mod seeds;

#[allow(unused_imports, reason = "each test uses its part")]
pub(crate) use {environment::command, seeds::some_of};

use squall_core::plan::Plan;
use squall_core::trace::{Observer, Record};
use squall_core::world::End;
use squall_language::adapters::{SharedSoftware, hand_in};
use squall_report::Report;
use squall_runner::Run;
use std::path::{Path, PathBuf};

/// The program, as a [`command`].
pub fn program() -> std::process::Command {
    command(env!("CARGO_BIN_EXE_squall"))
}

/// The plan of a scenario text.
pub fn plan(text: &str) -> Plan {
    match squall_language::scenario::read(text) {
        Ok((plan, _)) => plan,
        Err(errors) => panic!("{}", errors.render("test", text, false)),
    }
}

/// The plan with this software, whatever that lacks.
pub fn with_software(plan: &Plan, software: SharedSoftware) -> Plan {
    let mut plan = plan.clone();
    plan.cluster.implementation = hand_in(software);
    plan
}

/// A five-node cluster under load for three seconds; `faults` and `network` as in a scenario file.
pub fn loaded(network: &str, faults: &str) -> Plan {
    plan(&format!(
        r#"(format: 1, name: "test", seed: 1, duration: "3s", cluster: (voters: 5), network: ({network}),
            clients: (count: 3, arrival: OpenLoop(rate: 200.0), mix: (put: 0.5, get: 0.4, cas: 0.1)),
            faults: [{faults}])"#
    ))
}

/// Runs a plan with a seed.
pub fn run(plan: &Plan, seed: u64, observer: &mut dyn Observer) -> End {
    Run::new(plan).with_seed(seed).watch(observer).expect("no panic")
}

/// Runs a plan with a seed and keeps all records.
pub fn records(plan: &Plan, seed: u64) -> Vec<Record> {
    let mut records = Vec::new();
    run(plan, seed, &mut records);
    records
}

/// A path in the repository.
pub fn path(relative: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(relative)
}

/// The plan of a scenario that is shipped, by its path without `scenarios/` and `.ron`.
pub fn shipped(name: &str) -> Plan {
    let text = std::fs::read_to_string(path(&format!("scenarios/{name}.ron"))).expect("a scenario");
    plan(&text)
}

/// The report on a run of a plan with a seed.
pub fn report(plan: &Plan, seed: u64) -> Report {
    let run = Run::new(plan).with_seed(seed).judge();
    assert_eq!(run.outcome.ending.message(), None);
    Report::new(plan, &run.judges, &run.outcome)
}

/// The whole report on a plan with its own seed, as one run of many.
pub fn report_of(plan: &Plan) -> Report {
    Run::new(plan).one_of_many().judge().report()
}

/// All scenario files that are shipped, in order.
pub fn scenarios() -> Vec<PathBuf> {
    fn collect(folder: &Path, found: &mut Vec<PathBuf>) {
        for entry in std::fs::read_dir(folder).expect("a folder of scenarios") {
            let path = entry.expect("an entry").path();
            let name = path.file_name().expect("a name").to_string_lossy().into_owned();
            if path.is_dir() && !["profiles", "regressions", "studies"].contains(&name.as_str()) {
                collect(&path, found);
            } else if name.ends_with(".ron") {
                found.push(path);
            }
        }
    }
    let mut found = Vec::new();
    collect(&path("scenarios"), &mut found);
    assert!(found.len() > 100, "only {} scenarios were found", found.len());
    found.sort();
    found
}

/// Checks that a generated file has this text. With `UPDATE` in the environment it writes the file instead.
#[track_caller]
pub fn generated(file: &str, text: &str) {
    if std::env::var_os("UPDATE").is_some() {
        std::fs::write(path(file), text).expect("a file that can be written");
    }
    let is_current = std::fs::read_to_string(path(file)).is_ok_and(|found| found == text);
    assert!(
        is_current,
        "{file} is out of date: run `UPDATE=1 cargo test --release --features raft-rs,omnipaxos -- --include-ignored`, and review what it changes"
    );
}

/// Whether a text has a time with more than three decimals.
pub fn has_nanoseconds(text: &str) -> bool {
    text.split('.').skip(1).any(|decimals| {
        let unit = decimals.trim_start_matches(|letter: char| letter.is_ascii_digit());
        decimals.len() - unit.len() > 3 && (unit.starts_with('s') || unit.starts_with("ms"))
    })
}
