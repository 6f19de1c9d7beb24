//! Checks that the capacity which a report states is a rate that can be used.
//!
//! A run of 30 seconds has to have service at 85 % of that rate, and to lack it at 125 %. These runs have
//! another seed than the one that states the capacity.

use serde_json::Value;
use squall_core::rng::{Stream, below};
use std::process::Command;

/// The shares of the capacity that are tried.
const SHARES: [f64; 2] = [0.85, 1.25];

/// Clients have service if they have it for this share of the time.
const SERVED: f64 = 0.95;

pub(crate) fn measure(first: u64, count: u64) {
    let mut right = 0;
    for number in first..first + count {
        let light = drawn(number, 20.0);
        let Some(stated) = run(&light, 0)["capacity_per_s"].as_f64() else {
            println!("{number}: no capacity: {light}");
            continue;
        };
        let [below, above] = SHARES.map(|share| {
            let report = run(&drawn(number, (share * stated).round()), number);
            report["service"]["share_of_time"].as_f64().expect("clients asked")
        });

        let is_right = below >= SERVED && above < SERVED;
        right += u64::from(is_right);
        let word = if is_right { "right" } else { "WRONG" };
        println!("{number}: {word}: {stated}/s, with service for {below:.3} and {above:.3}: {light}");
    }
    println!("{right} of {count} capacities are right");
}

/// Every second cluster has clients that retry.
fn drawn(number: u64, rate: f64) -> String {
    let mut stream = Stream::new(number, "capacity", 0, 0);
    let mut one_of = |choices: &[&'static str]| choices[below(stream.word(), choices.len() as u64) as usize];
    let retries = match number % 2 {
        0 => format!("retry_after: {:?}, sessions: true,", one_of(&["100ms", "200ms", "400ms"])),
        _ => String::new(),
    };
    format!(
        "(format: 1, name: \"drawn\", duration: \"30s\", \
         cluster: (voters: {}, {} host: (cost_per_frame: {:?}, cost_per_kib: {:?})), \
         network: ({} default: (latency: {:?})), \
         clients: (count: 8, start: {:?}, arrival: OpenLoop(rate: {rate}), timeout: {:?}, {retries} {}))",
        one_of(&["3", "3", "5", "7"]),
        // The first election of a real system would take more than 5 % of the run at any rate.
        one_of(&[
            "",
            "raft: (read: Index),",
            "like: Etcd, first_leader: 1,",
            "like: Consul, first_leader: 1,",
            "learners: 1,"
        ]),
        one_of(&["100us", "200us", "500us", "1ms"]),
        one_of(&["0s", "0s", "300us"]),
        one_of(&["", "transport: Tcp,"]),
        one_of(&["500us", "3ms", "15ms"]),
        one_of(&["0s", "1s"]),
        one_of(&["500ms", "1s", "2s", "5s"]),
        one_of(&["", "mix: (put: 1)", "mix: (get: 9, put: 1)", "value_bytes: 2000"]),
    )
}

/// The report of a scenario's run with this seed.
fn run(text: &str, seed: u64) -> Value {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, text).expect("written");
    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    let output = command.args(["run", "--json", "--seed", &seed.to_string()]).arg(file.path()).output();
    let mut answer: Value = serde_json::from_slice(&output.expect("it starts").stdout).expect("JSON");
    answer["runs"][0].take()
}
