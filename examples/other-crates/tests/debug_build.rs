//! Here Squall is built as in the tests of any other crate: with debug assertions, which verify the short
//! cuts that a release takes, such as not computing the checksum of an intact message.

use squall::testing::Storm;
use std::fs;

const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");

/// A crash, a partition, damaged messages and damaged disks.
const SCENARIOS: [&str; 5] =
    ["leader-crash", "majority-partition", "corruption/mangled", "disk/rot", "disk/torn-writes"];

fn read(file: &str) -> String {
    fs::read_to_string(format!("{REPOSITORY}/{file}")).expect(file)
}

#[test]
fn it_makes_the_runs_of_a_release() {
    let released = read("tests/determinism/digests.txt");

    for name in SCENARIOS {
        let file = format!("scenarios/{name}.ron");
        let (plan, _) = squall::scenario::read(&read(&file)).expect("a scenario");
        let line = format!("{}  {file}", squall::Run::new(&plan).judge().report().digest);
        assert!(released.lines().any(|released| released == line), "not a golden digest: {line}");
    }
}

#[test]
fn its_assertions_hold_in_random_runs() {
    Storm::squall().fuzz("quick", 0..20);
    Storm::squall().fuzz("flurries", 0..5);
}
