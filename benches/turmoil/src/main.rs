//! Simulates the same Raft under Squall and under turmoil in turn, and prints simulated seconds per second of
//! processor time.
//!
//! Run `cargo run --release` in this folder.

// The example's modules, with its private adapter.
#[path = "../../../examples/tokio-raft/src/message.rs"]
mod message;
#[path = "../../../examples/tokio-raft/src/platform.rs"]
mod platform;
#[path = "../../../examples/tokio-raft/src/server/mod.rs"]
mod server;
#[path = "../../../examples/tokio-raft/src/simulate.rs"]
#[allow(unused_imports, reason = "its tests are not built here")]
mod simulate;
mod under_turmoil;

use message::{Entry, Message};
use platform::{Platform, Saved};
use rustix::time::{ClockId, clock_gettime};
use server::{Raft, Role};
use std::time::Duration;

const ROUNDS: u64 = 7;

/// The simulated length of a run, in seconds.
const SECONDS: u64 = 60;

/// Runs three nodes with this many writes a second, with all checks. Returns the number of answered writes.
fn under_squall(seed: u64, rate: u64) -> u64 {
    let clients = format!(
        "clients: (count: 1, arrival: OpenLoop(rate: {rate}.0), mix: (put: 1.0, get: 0.0, cas: 0.0), value_bytes: 8)"
    );
    let text = format!(
        r#"(format: 1, name: "speed", seed: {seed}, duration: "{SECONDS}s",
            cluster: (voters: 3, disk: (flush: Constant("1ms")), raft: (heartbeat: "50ms", election_timeout: ("150ms", "300ms"))),
            network: (default: (latency: Uniform("1ms", "5ms"))), {})"#,
        if rate == 0 { "" } else { &clients }
    );
    let report = squall::Run::over(&simulate::RAFT, &text).expect("a scenario").judge().report();
    assert!(!report.failed() && !report.leaderships.is_empty(), "{:?}", report.reason());
    report.clients.done
}

/// The simulated seconds of a run per second of processor time.
fn speed(run: fn(u64, u64) -> u64, seed: u64, rate: u64) -> f64 {
    let began = processor_time();
    let answered = run(seed, rate);
    assert!(answered * 100 >= rate * SECONDS * 90, "only {answered} writes were answered");
    SECONDS as f64 / (processor_time() - began).as_secs_f64()
}

fn processor_time() -> Duration {
    clock_gettime(ClockId::ProcessCPUTime).try_into().expect("not negative")
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn main() {
    println!("| Writes a second | Squall | turmoil | Ratio |\n|--:|--:|--:|--:|");
    for rate in [0, 100, 1000] {
        let round = |seed| (speed(under_squall, seed, rate), speed(under_turmoil::run, seed, rate));
        let rounds: Vec<(f64, f64)> = (0..ROUNDS).map(round).collect();
        println!(
            "| {rate} | {:.0} | {:.0} | {:.1} |",
            median(rounds.iter().map(|(ours, _)| *ours)),
            median(rounds.iter().map(|(_, theirs)| *theirs)),
            median(rounds.iter().map(|(ours, theirs)| ours / theirs)),
        );
    }
}
