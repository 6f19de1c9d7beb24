//! `--implementation go:PATH`: the example on `net/rpc`, edited copies of it, and packages with an adapter.

use super::go::{in_turn, module, root};
use super::lab::assert_says;
use std::fs;
use std::path::PathBuf;
use std::sync::OnceLock;
use tempfile::TempDir;

const CALM: &str = r#"duration: "1s", cluster: (voters: 3)"#;
const LATE_VOTES: &str =
    r#"duration: "30s", cluster: (voters: 3), network: (default: (latency: Uniform("1ms", "250ms")))"#;

const POWER_CUT: &str = r#"duration: "3s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 20)),
    faults: [(at: "1s", for: "100ms", do: Crash(All))]"#;

/// The exit code, and all words of the output with one blank between them.
type Answer = (Option<i32>, String);

/// A user's folder, with a package in `raft`.
struct Project(TempDir);

impl Project {
    /// With a copy of the files in this folder of `go/netrpc`.
    fn of(folder: &str) -> Self {
        let project = Self(tempfile::tempdir().unwrap());
        fs::create_dir(project.path("raft")).unwrap();
        for file in fs::read_dir(root().join("go/netrpc").join(folder)).unwrap().map(Result::unwrap) {
            fs::copy(file.path(), project.path("raft").join(file.file_name())).unwrap();
        }
        project
    }

    fn example() -> Self {
        Self::of("example")
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn with_file(self, name: &str, text: &str) -> Self {
        fs::write(self.path(name), text).unwrap();
        self
    }

    /// With the file `s.ron`, which has these fields.
    fn with_scenario(self, fields: &str) -> Self {
        self.with_file("s.ron", &format!(r#"(format: 1, name: "s", {fields})"#))
    }

    fn edited(self, name: &str, old: &str, new: &str) -> Self {
        let name = format!("raft/{name}");
        let text = fs::read_to_string(self.path(&name)).unwrap();
        assert!(text.contains(old), "{name} lacks {old}");
        self.with_file(&name, &text.replace(old, new))
    }

    /// With these statements first in `SquallStart`.
    fn starting_with(self, statements: &str) -> Self {
        self.edited("squall.go", "node, err := Start", &format!("{statements}\nnode, err := Start"))
    }

    /// The names and contents of the package's files.
    fn files(&self) -> Vec<(PathBuf, Vec<u8>)> {
        let paths = fs::read_dir(self.path("raft")).unwrap().map(|file| file.unwrap().path());
        let mut files = Vec::from_iter(paths.map(|path| (path.clone(), fs::read(path).unwrap())));
        files.sort();
        files
    }

    fn squall(&self, arguments: &str) -> Answer {
        let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
        command.current_dir(self.0.path()).args(arguments.split(' '));
        let output = command.output().unwrap();
        let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        (output.status.code(), Vec::from_iter(text.split_whitespace()).join(" "))
    }

    /// Runs a command with the package.
    fn with_package(&self, arguments: &str) -> Answer {
        // Fills the caches, or tests that run side by side would each compile the harness and the example.
        static BUILT: OnceLock<Answer> = OnceLock::new();
        BUILT.get_or_init(|| {
            in_turn(|| Self::example().squall("check leader-crash --implementation go:raft"))
        });
        self.squall(&format!("{arguments} --implementation go:raft"))
    }
}

#[test]
fn a_correct_raft_runs_unchanged_and_is_not_accused() {
    let project = Project::example();
    let files = project.files();

    let fields = "fields: term `currentTerm`, role `role`, vote `votedFor`, log `log`";
    let run = project.with_package("run leader-crash --set rate=20 --check-determinism");
    assert_says(&run, 0, &[fields, "13 of 16 rules held"]);
    assert_says(&project.with_package("fuzz lean --seeds 0..20"), 0, &["runs: 20, failed: 0"]);
    assert_eq!(project.files(), files);
}

#[test]
#[ignore = "volume"]
fn a_correct_raft_is_not_accused_in_a_thousand_runs() {
    for (profile, runs) in [("lean", 600), ("lean-sizes", 200), ("lean-restarts", 200)] {
        let answer = Project::example().with_package(&format!("fuzz {profile} --seeds 0..{runs}"));
        assert_says(&answer, 0, &[&format!("runs: {runs}, failed: 0")]);
    }
}

#[test]
fn the_guide_shows_the_start_of_the_example() {
    let example = fs::read_to_string(root().join("go/netrpc/example/squall.go")).unwrap();
    let function = &example[example.find("func SquallStart").unwrap()..];
    assert!(include_str!("../../../../docs/net-rpc.md").contains(function));
}

#[test]
#[ignore = "volume"]
fn a_raft_that_hides_its_role_and_reads_its_program_name_runs() {
    let project = Project::example()
        .edited("raft.go", "type role int", "type role float64\nvar program = os.Args[0]")
        .edited("raft.go", r#""net""#, "\"net\"\n\"os\"");
    let answer = project.with_package("run leader-crash --set rate=20");
    assert_says(&answer, 0, &["no field was found for the role", "2 of 2 met"]);
}

#[test]
#[ignore = "volume"]
fn a_leader_that_keeps_its_role_in_a_term_that_it_has_not_won_is_a_second_leader() {
    // The trial has three nodes, and so does not meet the bug.
    let isolated = r#"duration: "4s", cluster: (voters: 5),
        faults: [(at: "1s", for: "1s", do: Partition(isolate: Leader))]"#;
    let keeps_role = "if term > node.currentTerm && node.role == leader && len(node.peers) > 2 {
            node.currentTerm = term
            node.lead()
        }
        if term > node.currentTerm {";
    let project = Project::example().edited("raft.go", "if term > node.currentTerm {", keeps_role).edited(
        "replication.go",
        "node.role = follower",
        "if node.role == candidate { node.role = follower }",
    );
    assert_says(
        &project.with_scenario(isolated).with_package("run s.ron"),
        1,
        &["Violation of election safety"],
    );
}

#[test]
#[ignore = "volume"]
fn errors_are_those_of_the_standard_library() {
    let project = Project::example()
        .with_file("raft/errors.go", include_str!("../../../../go/netrpc/testdata/errors/errors.go"))
        .starting_with("for _, mismatch := range checkErrors(addresses[me]) { panic(mismatch) }")
        .with_scenario(CALM);
    assert_says(&project.with_package("run s.ron"), 0, &["term `currentTerm`"]);
}

#[test]
#[ignore = "volume"]
fn a_stale_vote_is_found_and_explained_and_its_finding_builds_nothing() {
    let project = Project::example().edited(
        "election.go",
        "reply.Granted && request.Term == node.currentTerm",
        "reply.Granted",
    );
    assert_says(&project.with_package("fuzz lean --seeds 0..40 --out found"), 1, &["election safety"]);

    let finding = "found/lean-election-safety.ron";
    let explanation = project.with_package(&format!("explain {finding} --trials 0"));
    assert_says(&explanation, 0, &["Broken rule election safety", "which are no quorum", "grants its vote"]);

    assert_says(&project.with_package(&format!("shrink {finding} --runs 10 --out small.ron")), 0, &[]);
    assert_says(&project.squall("run small.ron"), 2, &["only the command line can build `go:raft`"]);
}

#[test]
fn a_crash_loses_what_was_not_synced() {
    let project = Project::example().with_scenario(POWER_CUT);
    assert_says(&project.with_package("run s.ron"), 0, &[]);

    let project = project.edited("store.go", "|os.O_SYNC", "");
    assert_says(&project.with_package("run s.ron"), 1, &["Violation of saved vote", "no node syncs a file"]);

    // Alone, the old leader campaigns beyond the term that it has forgotten before any call reaches it.
    let returns_alone = r#"duration: "3s", cluster: (voters: 3), faults: [
        (at: "1s", for: "100ms", do: Crash(All)), (at: "1s", do: Partition(isolate: All))]"#;
    let answer = project.with_scenario(returns_alone).with_package("run s.ron");
    assert_says(&answer, 1, &["is in term 0 after a restart"]);
}

#[test]
fn what_a_node_has_forgotten_is_not_told_as_its_state() {
    // After the power cut the terms begin again, so the last leader has a lower one than an earlier leader.
    let forgets = r#"duration: "6s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 20)), faults: [
        (at: "1s", for: "500ms", do: Pause(Leader)), (at: "2s", for: "500ms", do: Pause(Leader)),
        (at: "3s", for: "100ms", do: Crash(All))]"#;
    let project = Project::example().edited("store.go", "|os.O_SYNC", "").with_scenario(forgets);

    let answer = project.with_package("explain s.ron --trials 0");
    assert_says(&answer, 0, &["has restarted. Its log was last seen", "booted, life 2"]);
    assert!(!answer.1.contains("life 2: term"), "{}", answer.1);

    let (_, last_lost) = answer.1.split_once("They were acknowledged from").expect(&answer.1);
    let last_lost = last_lost.split(' ').nth(3).expect("a time");
    assert!(last_lost < "3.1", "later writes are not lost: {}", answer.1);
}

#[test]
#[ignore = "volume"]
fn a_raft_that_panics_at_commands_that_come_at_once_gets_a_verdict() {
    let fragile =
        "if time.Since(lastCommand) < 5*time.Millisecond { panic(\"too soon\") }\nlastCommand = time.Now()";
    let project = Project::example()
        .edited(
            "replication.go",
            "if node.role == leader {",
            &format!("{fragile}\nif node.role == leader {{"),
        )
        .with_file("raft/a.go", "package raft\nimport \"time\"\nvar lastCommand time.Time");
    assert_says(&project.with_package("run leader-crash"), 1, &["panic: too soon"]);
}

#[test]
fn a_leader_that_has_lost_its_log_is_not_said_to_have_dropped_it_in_office() {
    // A single node leads again without any call.
    let alone = POWER_CUT.replace("voters: 3", "voters: 1");
    let project = Project::example().edited("store.go", "|os.O_SYNC", "").with_scenario(&alone);

    let answer = project.with_package("run s.ron");
    assert_says(&answer, 1, &["Violation of log matching"]);
    assert!(!answer.1.contains("append-only"), "{}", answer.1);
}

#[test]
fn of_a_field_and_its_copy_the_one_that_decides_is_read() {
    // The copies have the usual names, and come first.
    let project = Project::example()
        .edited("store.go", "term, vote, entries", "term, votedFor, entries")
        .edited("store.go", "wanted.vote", "wanted.votedFor")
        .edited("store.go", "return file.Truncate", "node.votedFor = nobody\nreturn file.Truncate");
    let renamed = |project: Project, file| {
        project.edited(file, "node.votedFor", "node.backed").edited(file, "node.currentTerm", "node.epoch")
    };
    let project = ["store.go", "election.go", "raft.go"]
        .into_iter()
        .fold(project, renamed)
        .edited("replication.go", "node.currentTerm", "node.epoch")
        .edited("raft.go", "currentTerm, votedFor int", "epoch, backed int")
        .edited("raft.go", "votedFor: nobody", "backed: nobody");

    let answer = project.with_scenario(POWER_CUT).with_package("run s.ron");
    assert_says(&answer, 1, &["term `epoch`", "vote `backed`", "has no vote after a restart"]);
}

#[test]
#[ignore = "volume"]
fn a_vote_that_is_no_number_of_a_node_is_watched_too() {
    let project = Project::example()
        .edited("election.go", "+1, node.me, candidate", "+1, 7000+node.me, candidate")
        .edited("election.go", "{node.currentTerm, node.me,", "{node.currentTerm, 7000 + node.me,")
        .with_scenario(POWER_CUT);
    assert_says(&project.with_package("run s.ron"), 0, &["vote `votedFor`"]);

    let project = project.edited("store.go", "next.Term, next.Vote", "next.Term, nobody");
    assert_says(&project.with_package("run s.ron"), 1, &["has no vote after a restart"]);
}

#[test]
#[ignore = "volume"]
fn a_log_in_doubt_gets_its_reason_and_is_read_if_it_is_named() {
    let keeps_tail =
        "if index > node.lastIndex() { node.log = append(node.log, entry) }\nnode.log[index] = entry";
    let project = Project::example()
        .edited("replication.go", "node.log = append(node.log[:index], entry)", keeps_tail)
        .with_scenario(CALM);
    assert_says(
        &project.with_package("run s.ron"),
        0,
        &["`log` held other commands than its node had applied"],
    );

    let naming = |project: Project, fields: &str| {
        project.with_file(
            "raft/a.go",
            &format!("package raft\nvar SquallFields = map[string]string{{{fields}}}"),
        )
    };
    let project = naming(project, r#""log": "log""#);
    assert_says(&project.with_package("fuzz lean --seeds 0..40 --max-failures 1"), 1, &["log `log`"]);

    let answer = naming(project, r#""log": "me""#).with_package("run s.ron");
    assert_says(&answer, 2, &["the log in SquallFields, `me`, can't be read"]);
}

#[test]
fn a_stuck_node_shows_where_it_waits_and_squalls_refusals_are_no_mistake() {
    // The leader's next call to a follower that is gone never returns, and it keeps the lock.
    let stuck = r#"duration: "8s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 20)),
        faults: [(at: "1s", do: Crash(Follower(1)))], expect: [Progress(during: Between("4s", "8s"))]"#;
    let project = Project::example()
        .edited(
            "peer.go",
            "\tif err = client.Call",
            "\tcalls.Lock(); defer calls.Unlock()\n\tif err = client.Call",
        )
        .with_file("raft/a.go", "package raft\nimport \"sync\"\nvar calls sync.Mutex")
        .edited("raft.go", "150 * time.Millisecond", "time.Duration(400) * time.Millisecond")
        .with_scenario(stuck);

    let answer = project.with_package("explain s.ron --trials 0");
    let waits = [
        "1 goroutine waiting for a reply in call (peer.go:37)",
        "goroutines waiting for a lock in call (peer.go:36)",
        "s ago in call (peer.go:36)",
    ];
    assert_says(&answer, 0, &waits);
    assert!(!answer.1.contains("busy") && !answer.1.contains("sent TCP"), "{}", answer.1);
}

#[test]
fn what_is_not_simulated_is_refused_with_its_place() {
    let refusal = |project: Project| project.with_scenario(CALM).with_package("run s.ron");
    let importing =
        |path| Project::example().with_file("raft/a.go", &format!("package raft\nimport _ {path:?}"));

    assert_says(&refusal(importing("net/rpc/jsonrpc")), 2, &["raft/a.go:2: the codecs"]);

    let without_rpc = |project: Project, file| project.edited(file, r#""net/rpc""#, "");
    let over_grpc = ["raft.go", "peer.go"].into_iter().fold(importing("google.golang.org/grpc"), without_rpc);
    assert_says(&refusal(over_grpc), 2, &["raft/a.go:2: google.golang.org/grpc without net/rpc"]);
}

#[test]
#[ignore = "volume"]
fn raw_bytes_on_a_connection_are_refused_with_their_place() {
    let raw = Project::example().edited("peer.go", "client := rpc.New", "conn.Write(nil)\nclient := rpc.New");
    let refusal = raw.with_scenario(CALM).with_package("run s.ron");
    assert_says(&refusal, 2, &["it writes raw bytes to a connection", "peer.go:56"]);
}

#[test]
#[ignore = "volume"]
fn a_stop_at_a_limit_keeps_its_report_and_proves_nothing() {
    let work = "if len(node.log) > 300 { for range 40_000_000 { node.me += 0 } }";
    let load = r#"duration: "8s", cluster: (voters: 3), clients: (count: 2, arrival: OpenLoop(rate: 200))"#;
    let project = Project::example()
        .edited("replication.go", "if node.role == leader {", &format!("{work}\nif node.role == leader {{"))
        .with_scenario(load);

    let stop =
        ["rules held", "stopped at a limit", "in Node.Submit", "a loop without", "go:raft --set rate=20"];
    assert_says(&project.with_package("run s.ron"), 4, &stop);
    assert_says(&project.with_package("run s.ron --set rate=20"), 0, &[]);

    // Without the crash, the run takes enough commands to stop.
    let project = project.with_scenario(&format!(r#"{load}, faults: [(at: "1s", do: Crash(All))]"#));
    let answer = project.with_package("explain s.ron --trials 0 --prove");
    assert_says(&answer, 0, &["not tested, since a run of the proof did not reach its end"]);
}

#[test]
fn a_package_without_its_start_gets_help() {
    let unnamed = Project::example().edited("squall.go", "func SquallStart", "func start");
    assert_says(&unnamed.with_package("run leader-crash"), 2, &["declares the function SquallStart"]);
}

#[test]
#[ignore = "volume"]
fn a_mistake_in_the_package_gets_its_place_and_help() {
    let mistyped = Project::example().edited("squall.go", "raft any", "raft *Node");
    assert_says(&mistyped.with_package("run leader-crash"), 2, &["does not compile", "raft/squall.go:4"]);
}

#[test]
#[ignore = "volume"]
fn a_write_with_o_sync_is_a_sync() {
    let project = Project::of("testdata/o_sync").with_scenario(CALM);
    assert_says(&project.with_package("run s.ron --focus node=1"), 4, &["synced files"]);
}

#[test]
#[ignore = "volume"]
fn a_loop_that_spins_runs_if_squall_builds_it_and_is_named_otherwise() {
    let project = Project::of("testdata/spins").with_scenario(CALM);
    assert_says(&project.with_package("run s.ron"), 4, &["no node ever led"]);

    fs::copy(module("netrpc/testdata/spins", "spins", &[]), project.path("spins.wasm")).unwrap();
    let (_, text) = project.squall("run s.ron --implementation spins.wasm");
    assert!(text.contains("an endless loop") && text.contains("in main.run"), "{text}");
}

#[test]
#[ignore = "volume"]
fn votes_that_are_counted_at_a_later_tick_are_shown_for_both_leaders() {
    let project = Project::of("testdata/counts_on_tick").with_scenario(LATE_VOTES);
    let votes = ["to n2, term 17: grants its vote", "to n1, term 18: grants its vote"];
    assert_says(&project.with_package("explain s.ron --trials 0"), 0, &votes);
}
