//! `--implementation go:PATH`: the example on `net/rpc`, edited copies of it, and packages with an adapter.

use super::go::{in_turn, module, root};
use super::lab::assert_says;
use std::fs;
use std::path::PathBuf;
use std::process::Command;
use std::sync::OnceLock;
use tempfile::TempDir;

const CALM: &str = r#"duration: "1s", cluster: (voters: 3)"#;
const LATE_VOTES: &str =
    r#"duration: "30s", cluster: (voters: 3), network: (default: (latency: Uniform("1ms", "250ms")))"#;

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
        let mut command = Command::new(env!("CARGO_BIN_EXE_squall-guests"));
        command.current_dir(self.0.path()).args(arguments.split(' ')).env_remove("GITHUB_ACTIONS");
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
    assert_says(&Project::example().with_package("fuzz lean --seeds 0..1000"), 0, &["runs: 1000, failed: 0"]);
}

#[test]
fn the_guide_shows_the_start_of_the_example() {
    let example = fs::read_to_string(root().join("go/netrpc/example/squall.go")).unwrap();
    let function = &example[example.find("func SquallStart").unwrap()..];
    assert!(include_str!("../../../../docs/guests.md").contains(function));
}

#[test]
#[ignore = "volume"]
fn a_raft_that_hides_its_role_and_reads_its_program_name_runs() {
    let project = Project::example()
        .edited("raft.go", "type role int", "type role float64\nvar program = os.Args[0]")
        .edited("raft.go", r#""net""#, "\"net\"\n\"os\"");
    let answer = project.with_package("run leader-crash --set rate=20");
    assert_says(&answer, 0, &["no field shows the role", "2 of 2 met"]);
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
    let power_cut = r#"duration: "3s", cluster: (voters: 3), clients: (count: 1, arrival: OpenLoop(rate: 20)),
        faults: [(at: "1s", for: "100ms", do: Crash(All))]"#;
    let project = Project::example().with_scenario(power_cut);
    assert_says(&project.with_package("run s.ron"), 0, &[]);

    let project = project.edited("store.go", "|os.O_SYNC", "");
    assert_says(&project.with_package("run s.ron"), 1, &["Violation of saved vote", "no node syncs a file"]);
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
fn a_node_that_computes_too_much_gets_no_verdict() {
    let work =
        r#"go func() { for range time.Tick(time.Millisecond) { for range 10_000_000 { me += 0 } } }()"#;
    let project = Project::example()
        .edited("squall.go", "package raft", "package raft\nimport \"time\"")
        .starting_with(&format!("if len(addresses) == 1 {{ {work} }}"))
        .with_scenario(r#"duration: "10s", cluster: (voters: 1)"#);
    assert_says(&project.with_package("run s.ron"), 2, &["it computes without a pause, in SquallStart"]);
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
