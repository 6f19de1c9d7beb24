//! `squall fuzz --learn` and `squall gallery --race`.

use super::{digest, exits, squall, stderr, stdout, without_regressions, written};
use serde_json::Value;
use std::fs;

/// Runs that cost little, of which some fail.
const TINY: &str = r#"(format: 1, name: "tiny", duration: "2s", settle: "1s",
    cluster: (voters: [(3, 1)], heartbeat: ("80ms", "100ms"), election_timeout: (2, 3), bug: VoteNotPersisted),
    storm: [(likely: 0.5, every: ("500ms", "5s"), for: ("30ms", "300ms"), do: Crash(Random))])"#;

#[test]
#[ignore = "volume"]
fn threads_shards_and_resuming_give_the_same_findings_and_these_replay() {
    let (folder, profile) = written(TINY);
    let out = folder.path().join("out").display().to_string();
    let json = |arguments: &[&str]| {
        let output = squall([arguments, &["--json", "--out", &out]].concat());
        exits(&output, 1);
        let mut document: Value = serde_json::from_str(&stdout(&output)).expect("JSON");
        (document["host"], document["regressions"]) = (Value::Null, Value::Null);
        document
    };
    let fuzz = |more: &[&str]| json(&[&["fuzz", &profile, "--learn", "--seeds", "7..2050"], more].concat());
    let whole = fuzz(&["--jobs", "2"]);
    let first = fuzz(&["--shard", "1/2", "--jobs", "1"]);
    assert_eq!((&first["runs"], &first["learning"]), (&1043.into(), &true.into()));
    fuzz(&["--shard", "2/2"]);
    let results = format!("{out}/results-1-of-2.jsonl");
    let text = fs::read(&results).expect("results");
    fs::write(&results, &text[..text.len() - 2000]).expect("written");
    assert_eq!(fuzz(&["--shard", "1/2"]), first);
    assert_eq!(json(&["merge", &out]), whole);

    let smallest = |key: &str| whole["findings"][0]["smallest"][key].as_str().expect("a text");
    let run = squall(["run", smallest("file")]);
    exits(&run, 1);
    assert_eq!(digest(&stdout(&run)), smallest("digest"));
    let again = json(&smallest("replay").split(' ').skip(1).collect::<Vec<_>>());
    assert_eq!(again["findings"][0]["smallest"], whole["findings"][0]["smallest"]);

    let blind = squall(["fuzz", &profile, "--seeds", "7..2050", "--shard", "1/2", "--out", &out]);
    exits(&blind, 2);
    assert!(stderr(&blind).contains("tiny with `--learn`"), "{}", stderr(&blind));
}

#[test]
fn runs_that_depend_on_each_other_claim_no_confidence() {
    let output = without_regressions(["fuzz", "equal-timers", "--learn", "--seeds", "0..20"]);
    exits(&output, 0);
    assert!(stdout(&output).contains("no failure in 20 seeds\n"), "{}", stdout(&output));
}

#[test]
fn a_race_tells_whether_a_bug_survived() {
    let race = |more: &[&str]| squall([&["gallery", "--race", "AckBeforeFlush", "--starts"], more].concat());
    exits(&race(&["1"]), 0);
    exits(&race(&["0"]), 2);
    let idle = race(&["1", "RoleUnchecked", "equal-timers", "--for", "10ms"]);
    exits(&idle, 1);
    assert!(stdout(&idle).contains("survived"), "{}", stdout(&idle));
}
