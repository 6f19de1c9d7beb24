//! Compares the capacity that a report states with the rate at which service collapses.
//!
//! That rate is found by bisection, and by what clients get: from it on, over a tenth of the operations fail.

use serde_json::Value;
use squall::rng::{Stream, below};
use squall::{Run, scenario};
use std::process::Command;

const TOLERANCE: f64 = 0.15;

pub(crate) fn measure(first: u64, count: u64) {
    let mut within = 0;
    for number in first..first + count {
        let (stated, real) = (stated(&drawn(number, 20.0)), rate_of_collapse(number));
        let error = stated / real - 1.0;
        within += u64::from(error.abs() <= TOLERANCE);
        println!(
            "{number}: {stated} for {real:.0}, {:+.0} %: {}",
            100.0 * error,
            drawn(number, real.round())
        );
    }
    println!("{within} of {count} are within the tolerance");
}

fn drawn(number: u64, rate: f64) -> String {
    let mut stream = Stream::new(number, "capacity", 0, 0);
    let mut one_of = |choices: &[&'static str]| choices[below(stream.word(), choices.len() as u64) as usize];
    format!(
        "(format: 1, name: \"drawn\", duration: \"35s\", \
         cluster: (voters: {}, first_leader: 1, {} host: (cost_per_frame: {:?}, cost_per_kib: {:?})), \
         network: ({} default: (latency: {:?})), \
         clients: (count: 4, start: \"5s\", arrival: OpenLoop(rate: {rate}), timeout: {:?}, {}))",
        one_of(&["3", "3", "5", "7"]),
        one_of(&["", "raft: (read: Index),", "like: Etcd,", "like: Consul,", "learners: 1,"]),
        one_of(&["200us", "500us", "1ms", "2ms"]),
        one_of(&["0s", "0s", "300us"]),
        one_of(&["", "transport: Tcp,"]),
        one_of(&["500us", "3ms", "15ms"]),
        one_of(&["500ms", "1s"]),
        one_of(&["", "mix: (put: 1)", "mix: (get: 9, put: 1)", "value_bytes: 2000"]),
    )
}

/// Zero if the report states none.
fn stated(text: &str) -> f64 {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("written");
    let output = Command::new(env!("CARGO_BIN_EXE_squall")).args(["run", "--json"]).arg(file.path()).output();
    let answer: Value = serde_json::from_slice(&output.expect("it starts").stdout).expect("JSON");
    answer["runs"][0]["capacity_per_s"].as_f64().unwrap_or(0.0)
}

fn rate_of_collapse(number: u64) -> f64 {
    let (mut served, mut collapsed) = (20.0_f64, 10_000.0);
    while collapsed > served * 1.03 {
        let rate = (served * collapsed).sqrt();
        let (plan, _) = scenario::read(&drawn(number, rate)).expect("a valid scenario");
        let service = Run::new(&plan).judge().bare_report().service;
        *(if service.done * 10 < service.invoked * 9 { &mut collapsed } else { &mut served }) = rate;
    }
    collapsed
}
