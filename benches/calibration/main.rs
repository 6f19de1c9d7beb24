//! Checks the conclusions of reports against further runs, for drawn scenarios.
//!
//! usage: cargo test --release --bench calibration -- CHECK [FIRST [COUNT]]
//!
//! The checks are `table`, `loads`, `sound`, `plans`, `harms`, `edited-harms`, `false-alarms` and `capacity`.

mod capacity;
mod edits;
mod gate;
mod loads;
mod mutations;
mod plans;
mod scenarios;
mod sound;
mod table;

use serde_json::Value;
use squall_failure_modes::{ClusterUnderTest, RowId};
use squall_language::scenario;
use std::process::Command;

/// No table and no search has the seeds of this round, or of the next ones.
const FURTHER_ROUND: u64 = 1 << 30;

fn main() {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let mut numbers = arguments.iter().filter_map(|argument| argument.parse::<u64>().ok());
    let (first, count) = (numbers.next(), numbers.next());

    match arguments.first().map(String::as_str) {
        Some("loads") => loads::measure(first.unwrap_or(15_000), count.unwrap_or(5)),
        Some("capacity") => capacity::measure(first.unwrap_or(20_000), count.unwrap_or(20)),
        Some("sound") => sound::measure(first.unwrap_or(11_000), count.unwrap_or(40)),
        Some("plans") => plans::measure(first.unwrap_or(90_000), count.unwrap_or(15)),
        Some(check @ ("harms" | "edited-harms")) => gate::measure_harms(
            first.unwrap_or(128),
            count.unwrap_or(mutations::MUTATIONS.len() as u64),
            check != "harms",
        ),
        Some("false-alarms") => gate::measure_false_alarms(first.unwrap_or(80_000), count.unwrap_or(100)),
        _ => table::measure(first.unwrap_or(17_000), count.unwrap_or(40)),
    }
}

fn row(name: &str) -> RowId {
    RowId::named(name).expect("a row")
}

fn under_test(text: &str) -> ClusterUnderTest {
    ClusterUnderTest::new(&scenario::read(text).expect("a valid scenario").0, text, None)
}

/// The answer of `squall fuzz` for a scenario, and the text of that scenario with its plan.
fn fuzz(text: &str, flags: &[&str]) -> (Value, Option<String>) {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("drawn.ron"), text).expect("written");

    let mut command = Command::new(env!("CARGO_BIN_EXE_squall"));
    let output = command.args(["fuzz", "drawn.ron", "--json"]).args(flags).current_dir(&folder).output();
    let answer: Value = serde_json::from_slice(&output.expect("it starts").stdout).expect("JSON");
    assert!(answer["failure_modes"].is_array(), "{answer}\n{text}");

    let read = |file| std::fs::read_to_string(folder.path().join(file)).expect("written");
    let planned = answer["plan"]["file"].as_str().map(read);
    (answer, planned)
}
