//! The crate `openraft`, run by the program.
#![cfg(feature = "openraft")]

/// Runs the program, which has to exit with this code. Returns what it has printed.
fn squall(code: i32, implementation: &str, arguments: &str) -> String {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    command.current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."));
    command.args(arguments.split(' ')).args(["--implementation", implementation]);
    let output = command.output().expect("it runs");
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(code), "{text}");
    text
}

#[test]
fn snapshots_reads_transfers_and_changes_work() {
    let scenarios = "by-snapshot at-followers drift-within handed-over-first grow rolled-back voters-exchanged figure-7 mangled";
    squall(0, "OpenRaft", &format!("run {scenarios}"));
}

#[test]
fn random_runs_pass_and_do_not_depend_on_process_or_thread() {
    let [one, two] = [1, 2].map(|jobs| {
        let text = squall(0, "OpenRaftNoRestore", &format!("fuzz quick --seeds 0..10 --quiet --jobs {jobs}"));
        text.lines().find(|line| line.starts_with("digest: ")).expect("a digest").to_owned()
    });
    assert_eq!(one, two);
}

#[test]
fn it_has_the_faults_that_the_docs_name() {
    for (name, code, words, without_it) in [
        ("leader-restore", 1, "Violation of acknowledged writes", "OpenRaftNoRestore"),
        ("lease-forgotten", 1, "Violation of linearizability", "Squall"),
        ("full-notifications", 3, "expectation failed: LeaderWithin", "Squall"),
        ("late-heartbeats", 3, "expectation failed: Progress", "Squall"),
    ] {
        let run = format!("run crates/openraft/findings/{name}.ron");
        let text = squall(code, "OpenRaft", &run);
        assert!(text.contains(words), "{text}");
        squall(0, without_it, &run);
    }
}

#[test]
fn a_restarted_follower_has_its_vote_as_committed() {
    let trace = concat!(env!("CARGO_TARGET_TMPDIR"), "/restarted-follower.txt");
    squall(0, "OpenRaft", &format!("run crates/guests/tests/restarted-follower.ron --trace {trace}"));
    let text = std::fs::read_to_string(trace).expect("a trace");
    let (_, after) = text.split_once("booted, life 2").expect("a restart");
    assert!(after.contains("is follower of n1 in term 1"), "{after}");
}

#[test]
fn a_restored_leader_answers_no_read_from_its_old_commit_index() {
    squall(0, "OpenRaft", "run crates/guests/tests/restored-leader.ron --seeds 0..60");
}

#[test]
fn a_snapshot_survives_a_restart_after_deletes_and_changes() {
    squall(0, "OpenRaftNoRestore", "run crates/guests/tests/snapshot-after-changes.ron --seeds 0..5");
}

#[test]
fn a_slow_first_commit_is_put_down_to_the_election() {
    let text = squall(3, "OpenRaft", "run handed-over-to-the-dead --seed 0 --json");
    let why = "n3 was slow to replicate to a quorum; before that, n1 was told to hand over to n2";
    assert!(text.contains(why), "{text}");
}

#[test]
fn what_it_lacks_is_refused() {
    assert!(squall(2, "OpenRaft", "run near-nodes-first").contains("it has no priorities"));
    assert!(squall(2, "OpenRaft", "run back-pressure-on").contains("no limit for uncommitted commands"));
    assert!(squall(2, "OpenRafts", "run cold-start").contains("has OpenRaft and OpenRaftNoRestore"));
}
