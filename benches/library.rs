//! Squall as a library in a user's tests. `interfaces.py` builds this with the tokio example, and times it.

use squall::testing::Storm;
use squall::{Fuzzer, Run};
use std::ops::Range;

const SCENARIO: &str = r#"(format: 1, name: "library", duration: "10s", cluster: (voters: 3),
    clients: (count: 2, arrival: OpenLoop(rate: 100)), faults: [(at: "3s", for: "2s", do: Crash(Leader))])"#;

fn seeds() -> Range<u64> {
    0..std::env::var("SIZE").map_or(1, |size| size.parse().expect("a number of seeds"))
}

#[test]
fn runs() {
    let (plan, _) = squall::scenario::read(SCENARIO).expect("a scenario");
    for seed in seeds() {
        assert!(!Run::new(&plan).with_seed(seed).judge().report().failed());
    }
}

#[test]
fn table() {
    let table = Fuzzer::new(SCENARIO).expect("a scenario").with_jobs(1).with_seeds(seeds()).run();
    assert!(!table.failure_modes.is_empty());
}

#[test]
fn hunt() {
    Storm::squall().jobs(1).fuzz("default", seeds());
}
