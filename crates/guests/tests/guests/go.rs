//! Modules made with Go, run by the program: the docs' example, etcd's Raft and HashiCorp's.

use squall_core::ids::{Index, NodeId, RequestId};
use squall_core::replica::{Boot, Effect, Effects, Input, Members, Recovered, Replica, Software};
use squall_core::rng::Stream;
use squall_core::time::LocalTime;
use squall_guests::Guest;
use std::path::{Path, PathBuf};
use std::process::Output;
use std::sync::{Mutex, OnceLock};

pub(super) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").canonicalize().expect("the repository")
}

/// Runs a build when no other is under way. Go's cache holds only finished packages, so builds that run side
/// by side would each compile the standard library.
pub(super) fn in_turn<T>(build: impl FnOnce() -> T) -> T {
    static TURN: Mutex<()> = Mutex::new(());
    let _turn = TURN.lock();
    build()
}

/// The module that this folder of `go` makes with these flags.
pub(super) fn module(folder: &str, name: &str, flags: &[&str]) -> PathBuf {
    let file = root().join("target/squall").join(name).with_extension("wasm");
    std::fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
    let mut go = crate::environment::command("go");
    go.current_dir(root().join("go").join(folder)).envs([("GOOS", "wasip1"), ("GOARCH", "wasm")]);
    // The same module in any folder: another build may order its goroutines in another way.
    go.args(["build", "-trimpath", "-buildvcs=false", "-buildmode=c-shared", "-o"])
        .arg(&file)
        .args(flags)
        .arg(".");
    let Output { status, stderr, .. } = in_turn(|| go.output()).expect("these tests need Go on the PATH");
    assert!(status.success(), "{}", String::from_utf8_lossy(&stderr));
    file
}

/// The module of this folder, with its machine code in the cache. Otherwise each test would compile it.
fn shared_module(folder: &str) -> PathBuf {
    let file = module(folder, folder, &[]);
    squall(&["check", "leader-crash"], &file);
    file
}

fn example() -> &'static Path {
    static FILE: OnceLock<PathBuf> = OnceLock::new();
    FILE.get_or_init(|| shared_module("example"))
}

fn etcd() -> &'static Path {
    static FILE: OnceLock<PathBuf> = OnceLock::new();
    FILE.get_or_init(|| shared_module("etcd"))
}

fn hashicorp() -> &'static Path {
    static FILE: OnceLock<PathBuf> = OnceLock::new();
    FILE.get_or_init(|| shared_module("hashicorp"))
}

/// Runs a scenario, which has to fail with these words.
fn assert_finds(scenario: &str, module: &Path, words: &str) {
    let (code, text) = squall(&["run", scenario], module);
    assert!(code != Some(0) && text.contains(words), "{code:?}: {text}");
}

fn squall(arguments: &[&str], module: &Path) -> (Option<i32>, String) {
    let mut command = crate::environment::command(env!("CARGO_BIN_EXE_squall-guests"));
    command.current_dir(root()).args(arguments).arg("--implementation").arg(module);
    let Output { status, stdout, stderr } = command.output().expect("it runs");
    (status.code(), [stdout, stderr].map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).concat())
}

#[test]
fn the_example_stands_a_crash_and_no_partition() {
    let example = example();
    let (code, text) = squall(&["run", "leader-crash"], example);
    assert_eq!(code, Some(0), "{text}");
    let folder = root().join("target/squall/guests");
    let out = folder.to_str().expect("a name");
    let hunt = ["fuzz", "partitions", "--seeds", "0..50", "--max-failures", "1", "--out", out];
    let (code, text) = squall(&hunt, example);
    assert!(code == Some(1) && text.contains("leader completeness"), "{code:?}: {text}");
}

#[test]
#[ignore = "volume"]
fn a_late_pre_vote_that_is_counted_as_a_vote_is_found() {
    let right = module("testdata/raft", "raft", &[]);
    let wrong = module("testdata/raft", "raft-wrong", &["-ldflags=-X=main.mistake=preVoteAsVote"]);
    let out = concat!(env!("CARGO_TARGET_TMPDIR"), "/late-pre-vote");
    let hunt = ["fuzz", "default", "--seeds", "0..20", "--max-failures", "1", "--out", out];
    let (code, text) = squall(&hunt, &wrong);
    assert!(code == Some(1) && text.contains("election safety"), "{code:?}: {text}");
    let (code, text) = squall(&hunt, &right);
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn garbage_is_collected_and_a_blocked_step_is_named() {
    let garbage = module("testdata/garbage", "garbage", &[]);
    assert_finds("leader-crash", &garbage, "`Settled`");
}

#[test]
fn hidden_state_is_not_observable_and_own_rules_are_judged() {
    let hidden = module("testdata/hidden", "hidden", &[]);
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/hidden.ron");
    let write = |duration: &str| {
        let text = format!(
            r#"(format: 1, name: "hidden", duration: "{duration}", cluster: (voters: 1),
                clients: (count: 2, arrival: OpenLoop(rate: 50)), faults: [(at: "1s", for: "100ms", do: Crash(Node(1)))])"#
        );
        std::fs::write(file, text).expect("a file");
    };
    write("3s");
    let (code, text) = squall(&["run", file, "--full"], &hidden);
    let verdict =
        |rule: &str| text.lines().find(|it| it.trim_start().starts_with(rule)).unwrap_or_default().to_owned();
    assert_eq!(code, Some(0), "{text}");
    for rule in ["log matching", "durable commit", "acknowledged writes", "term and vote"] {
        assert!(verdict(rule).contains("not observable"), "{rule}: {text}");
    }
    // The restart would break these two if the save did not come back whole.
    for rule in ["committed chain", "linearizability", "few commands"] {
        assert!(verdict(rule).contains("held"), "{rule}: {text}");
    }
    assert!(squall(&["run", file, "--json"], &hidden).1.contains(r#""observable": false"#));
    write("20s");
    assert_finds(file, &hidden, "n1 has 501 commands");
    let (code, text) = squall(&["shrink", file, "--runs", "10"], &hidden);
    assert!(code == Some(0) && text.contains("// It fails by: few commands."), "{code:?}: {text}");
}

#[test]
fn a_panic_in_init_shows_its_message() {
    let panics = module("testdata/panics", "panics", &[]);
    let (code, text) = squall(&["run", "leader-crash"], &panics);
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(code == Some(2) && text.contains("panic: no settings, at main.go:10"), "{code:?}: {text}");
}

#[test]
fn etcd_passes_and_two_processes_agree() {
    let etcd = etcd();
    let (code, first) = squall(&["run", "leader-crash", "--check-determinism"], etcd);
    assert_eq!(code, Some(0), "{first}");
    assert!(
        first.contains("v3.7.0, module ") && first.contains("squall-guests explain leader-crash"),
        "{first}"
    );
    let (code, text) = squall(&["fuzz", "quick", "--seeds", "0..10", "--quiet"], etcd);
    // Seed 5 reads by lease, which outlives a pause in this library.
    // In seed 7 a full disk ends a step halfway.
    assert_eq!(code, Some(1), "{text}");
    assert!(
        text.contains("linearizability with leases: failed in 1 run, first with seed 5")
            && text.contains("failed: 1\n"),
        "{text}"
    );
}

/// Lets a lone voter lead and take commands for some steps, from this state on. Returns all its effects.
fn lead(node: &mut dyn Replica, (now, out): (&mut LocalTime, &mut Effects), steps: u64) -> Vec<String> {
    let step = |number: u64| {
        let written = out.list().iter().rev().find_map(|effect| match effect {
            Effect::Persist { id, .. } => Some(Input::Persisted(*id)),
            _ => None,
        });
        let command = Input::Propose { request: RequestId(now.nanos() + number), command: b"set x" };
        let input = written.unwrap_or(if number.is_multiple_of(2) { command } else { Input::Wake });
        if input == Input::Wake {
            *now = out.deadline.unwrap_or(*now).max(*now);
        }
        out.clear();
        node.step(*now, input, out);
        format!("{out:?}")
    };
    (0..steps).map(step).collect()
}

#[test]
fn a_copy_of_a_node_goes_on_as_the_original() {
    // The module is loaded into this process, which lives long enough to optimise it. So it is a small one.
    assert_copy_goes_on(example());
}

#[test]
#[ignore = "volume"]
fn a_copy_of_a_node_goes_on_as_the_original_also_with_goroutines() {
    assert_copy_goes_on(etcd());
    assert_copy_goes_on(hashicorp());
}

/// Asserts that a copy of a leader has the same effects as the leader itself.
fn assert_copy_goes_on(module: &Path) {
    let (plan, _) =
        squall_language::scenario::read(r#"(format: 1, name: "x", duration: "1s", cluster: (voters: 1))"#)
            .expect("a scenario");
    let software = Guest::read(module.to_str().expect("a name")).expect("a module");
    let recovered = &Recovered { genesis: Some(Members::of_voters([NodeId(1)])), ..Recovered::default() };
    let (options, stream, mut now) = (&plan.cluster.raft, Stream::new(1, "test", 0, 0), LocalTime::ZERO);
    let (commit, files) = (Index::ZERO, &[]);
    let boot = Boot {
        id: NodeId(1),
        options,
        recovered,
        commit,
        files,
        stream,
        now,
        is_first: false,
        priority: 0,
        knobs: &[],
    };
    let mut out = Effects::default();
    let mut node = software.boot(boot, &mut out).expect("it starts");
    lead(&mut *node, (&mut now, &mut out), 50);
    let mut copy = node.copy().expect("a copy");
    let [ours, theirs] =
        [&mut node, &mut copy].map(|it| lead(&mut **it, (&mut { now }, &mut out.clone()), 200));
    assert!(ours.iter().any(|effects| effects.contains("Apply")), "{ours:?}");
    assert!(ours == theirs && node.words_drawn() == copy.words_drawn(), "{}", module.display());
}

#[test]
fn etcd_may_acknowledge_entries_that_a_later_leader_replaces_before_they_are_written() {
    let (code, text) = squall(&["run", "crates/guests/tests/replaced-before-written.ron"], etcd());
    assert_eq!(code, Some(0), "{text}");
}

#[test]
fn etcd_changes_its_members() {
    let etcd = etcd();
    for name in ["new-member", "commit-by-new-members"] {
        let (code, text) = squall(&["run", &format!("crates/guests/tests/{name}.ron")], etcd);
        assert_eq!(code, Some(0), "{text}");
    }
}

#[test]
#[ignore = "volume"]
fn only_modules_that_offer_them_get_more_changes() {
    let (etcd, hashicorp, example) = (etcd(), hashicorp(), example());
    let joint = "crates/guests/tests/more-changes.ron";
    let single = concat!(env!("CARGO_TARGET_TMPDIR"), "/single-changes.ron");
    std::fs::write(single, include_str!("../more-changes.ron").replace("Joint", "Single")).expect("a file");
    for (scenario, module) in [(joint, etcd), (single, etcd), (single, hashicorp)] {
        let (code, text) = squall(&["run", scenario], module);
        assert_eq!(code, Some(0), "{text}");
    }
    assert_finds(joint, example, "`AddVoter, Demote, SetVoters`");
}

#[test]
#[ignore = "volume"]
fn explain_names_the_voters() {
    let openraft = cfg!(feature = "openraft").then_some(Path::new("OpenRaft"));
    for implementation in [etcd(), hashicorp()].into_iter().chain(openraft) {
        let (_, text) =
            squall(&["explain", "go/hashicorp/snapshot-files.ron", "--phase", "1"], implementation);
        let line = text.lines().find(|line| line.contains("n1 asks for votes in term 1:"));
        assert!(
            line.is_some_and(|line| ["granted by", "n2", "n3"].iter().all(|it| line.contains(it))),
            "{text}"
        );
    }
}

#[test]
fn etcd_has_the_faults_that_the_docs_name() {
    let etcd = etcd();
    assert_finds("go/etcd/vote-before-entries.ron", etcd, "Violation of leader completeness");
    assert_finds("go/etcd/lone-voter-reads.ron", etcd, "Violation of linearizability");
    assert_finds("go/etcd/two-changes-behind.ron", etcd, "who have a quorum without these");
    assert_finds("raft-rs-lease-outlived", etcd, "Violation of linearizability");
}

#[test]
fn a_wrong_step_that_does_harm_at_once_has_the_symptom_of_that_step() {
    let text = r#"(format: 1, name: "old-members", seed: 16, duration: "1s",
        cluster: (voters: 3, disk: (flush: Constant("0s")), raft: (heartbeat: "30ms",
            election_timeout: ("100ms", "200ms"), max_batch_bytes: 65536, pre_vote: true)),
        network: (default: (latency: Uniform("1ms", "5ms"))), strict: (steps: true),
        faults: [(at: "0s", do: SetVoters(Node(3))), (at: "200ms", for: "1ms", do: Crash(Node(1)))])"#;
    let software = Box::leak(Box::new(Guest::read(etcd().to_str().expect("a name")).expect("a module")));
    let assessment = squall::Run::over(software, text).expect("a scenario").judge().assess();

    assert_eq!(assessment.first_violation().map(|(rule, _)| rule), Some("leader completeness"));
    assert_eq!(assessment.first_mistake.map(|mistake| mistake.what.name()), Some("ElectedByOldMembers"));
}

#[test]
#[ignore = "volume"]
fn etcd_3_5_has_the_faults_that_3_7_has_not() {
    let (old, new) = (module("etcd35", "etcd35", &[]), etcd());
    let (code, text) =
        squall(&["run", "one-at-a-time", "successor-away", "figure-7", "deposed-leader-index"], &old);
    assert_eq!(code, Some(0), "{text}");
    for (name, words) in [
        ("commit-before-write", "Violation of durable commit"),
        ("removed-leader-reads", "Violation of linearizability"),
        ("removed-leader-stays", "n1 was removed, but n1 went on leading and took no commands"),
        ("repeated-read-index", "Violation of linearizability"),
    ] {
        let scenario = format!("go/etcd35/{name}.ron");
        assert_finds(&scenario, &old, words);
        let (code, text) = squall(&["run", &scenario], new);
        assert_eq!(code, Some(0), "{text}");
    }
}

#[test]
#[ignore = "volume"]
fn etcd_traces_its_events_for_its_model() {
    let (plain, traced) = (etcd(), module("etcd", "etcd-tla", &["-tags=with_tla"]));
    let file = concat!(env!("CARGO_TARGET_TMPDIR"), "/trace.ndjson");
    let run = ["run", "go/etcd/for-tla.ron", "--trace", file, "--trace-format", "printed"];
    let (code, text) = squall(&run, &traced);
    assert_eq!(code, Some(0), "{text}");
    let text = std::fs::read_to_string(file).expect("a trace");
    assert!(text.lines().all(|line| line.contains(r#""tag":"trace","event":{"name":"#)), "{text}");
    assert!(text.lines().is_sorted_by_key(|line| line.splitn(3, ':').last()), "validate.sh sorts by this");
    let starts = text.lines().filter(|line| line.contains("InitState"));
    let are_blank: Vec<bool> = starts.map(|line| line.contains(r#""term":0"#)).collect();
    assert_eq!(are_blank, [true, true, true, false], "a restart shows the recovered term");
    assert!(squall(&run, plain).1.contains("with_tla"));
    assert_eq!(squall(&run, Path::new("Squall")).0, Some(2));
}

#[test]
#[ignore = "volume"]
fn hashicorp_passes_and_two_processes_agree() {
    let hashicorp = hashicorp();
    for arguments in [
        &["run", "go/hashicorp/snapshot-files.ron", "--check-determinism"][..],
        &["run", "crates/guests/tests/fewer-voters.ron", "crates/guests/tests/cuts-between-syncs.ron"],
        &["run", "figure-7", "rolled-back", "one-at-a-time", "successor-away", "deposed-leader-index"],
    ] {
        let (code, text) = squall(arguments, hashicorp);
        assert_eq!(code, Some(0), "{text}");
    }
}

#[test]
#[ignore = "volume"]
fn hashicorp_shuts_down_before_its_process_ends() {
    let hashicorp = hashicorp();
    for (time, state) in [("999ms", "n1 up leader"), ("1005ms", "n1 up follower"), ("1011ms", "n1 down")] {
        let (_, text) = squall(&["run", "crates/guests/tests/shutdown.ron", "--at", time], hashicorp);
        assert!(text.split_whitespace().collect::<Vec<_>>().join(" ").contains(state), "{time}: {text}");
    }
}

#[test]
#[ignore = "volume"]
fn hashicorp_has_the_faults_that_the_docs_name() {
    let hashicorp = hashicorp();
    assert_finds("go/hashicorp/term-goes-back.ron", hashicorp, "the term of n3 went back from 2 to 1");
    assert_finds(
        "go/hashicorp/half-written-vote.ron",
        hashicorp,
        "n2 restarted with a vote for n1 in term 2",
    );
    assert_finds("go/hashicorp/snapshot-loop.ron", hashicorp, "n1 lags: entry");
    for (name, words) in [
        ("votes-twice", "n3 voted for n2 in term 1, in which it had voted"),
        ("deposed-replicator", "n2 had committed entry"),
        ("older-snapshot", "machine back"),
        ("old-replies", "Violation of linearizability"),
        ("deposed-leader-appends", "Violation of log matching"),
        ("skipped-entries", "Violation of whole log"),
    ] {
        let shows_it = |seed: u32| {
            let arguments = ["run", &format!("go/hashicorp/{name}.ron"), "--seed", &seed.to_string()];
            squall(&arguments, hashicorp).1.contains(words)
        };
        assert!((0..60).any(shows_it), "{name} needs luck");
    }
    assert_finds("go/hashicorp/deposed-replicator.ron", hashicorp, "Violation of own log");
    assert_finds("go/hashicorp/learner-confirms-leader.ron", hashicorp, "Violation of linearizability");
    assert_finds("go/hashicorp/unknown-voter.ron", hashicorp, "nobody led from 3s");
    let three = concat!(env!("CARGO_TARGET_TMPDIR"), "/three-voters.ron");
    let two = include_str!("../../../../go/hashicorp/unknown-voter.ron");
    std::fs::write(three, two.replace("voters: 2", "voters: 3").replace("new: 3", "new: 4")).expect("a file");
    assert_eq!(squall(&["run", three], hashicorp).0, Some(0), "it needs two voters");
    assert_finds("go/hashicorp/endless-transfer.ron", hashicorp, "commands asked for from 5s");
}

#[test]
fn hashicorp_is_accused_of_a_wrong_state_before_that_does_harm() {
    for (name, rule) in [
        ("snapshot-loop", "last entry"),
        ("members-forgotten", "stored members"),
        ("endless-transfer", "ended transfer"),
    ] {
        assert_finds(&format!("go/hashicorp/{name}.ron"), hashicorp(), &format!("Violation of {rule}"));
    }
}

/// A copy of a scenario of HashiCorp's module, in which `cluster` begins with this field.
fn with_cluster_field(name: &str, field: &str) -> String {
    let text = std::fs::read_to_string(root().join(format!("go/hashicorp/{name}.ron"))).expect("a scenario");
    let file = format!("{}/{name}-with-knobs.ron", env!("CARGO_TARGET_TMPDIR"));
    std::fs::write(&file, text.replace("cluster: (", &format!("cluster: ({field}, "))).expect("a file");
    file
}

#[test]
#[ignore = "volume"]
fn knobs_choose_the_file_system_and_the_path_of_heartbeats() {
    let posix = with_cluster_field("snapshot-files", r#"knobs: ["posix-files"]"#);
    assert_finds(&posix, hashicorp(), "has lost the snapshot");

    let queued = with_cluster_field("term-goes-back", r#"knobs: ["queued-heartbeats"]"#);
    let (code, text) = squall(&["run", &queued], hashicorp());
    assert_eq!(code, Some(0), "{text}");
}

#[test]
#[ignore = "volume"]
fn faults_that_need_knobs_are_gone_without_them() {
    let (etcd, hashicorp) = (etcd(), hashicorp());
    for (module, name, words) in [
        (etcd, "etcd/zero-message-size", "applying entry size"),
        (etcd, "etcd/empty-change", "config is already joint"),
        (hashicorp, "hashicorp/members-forgotten", "Violation of election safety"),
        (hashicorp, "hashicorp/restore-blocks", "all goroutines are asleep"),
        (hashicorp, "hashicorp/commit-beyond-request", "Violation of committed chain"),
        (hashicorp, "hashicorp/closed-store", "the store is closed"),
    ] {
        let scenario = format!("go/{name}.ron");
        assert_finds(&scenario, module, words);
        let (code, text) = squall(&["run", &scenario, "--set", "knobs=[]"], module);
        assert_eq!(code, Some(0), "{text}");
    }
}

#[test]
fn what_is_no_module_for_squall_is_told() {
    let (code, text) = squall(&["run", "leader-crash"], Path::new("README.md"));
    assert!(code == Some(2) && text.contains("it is no WebAssembly module; in Go"), "{code:?}: {text}");
    let (code, text) = squall(&["run", "leader-crash"], Path::new("missing.wasm"));
    assert!(code == Some(2) && text.contains("`missing.wasm` can't be read"), "{code:?}: {text}");
}

/// The median seconds from a crash of the leader until all know the next one, in a cluster like this system.
fn failover(system: &str, implementation: &Path) -> f64 {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("like-{system}"));
    let (study, out) = (folder.with_extension("ron"), folder.to_str().expect("a name"));
    let text = format!(
        r#"(format: 1, name: "like", seeds: (0, 100), measure: Election(after: "crash"),
            grid: [(name: "voters", field: "cluster.voters", values: [3])],
            scenario: (format: 1, name: "like", duration: "20s", cluster: (like: {system}, voters: 3, first_leader: 1),
                clients: (count: 1, arrival: OpenLoop(rate: 20)), faults: [(id: "crash", at: "4s", do: Crash(Leader))]))"#
    );
    std::fs::write(&study, text).expect("a file");
    let (code, text) =
        squall(&["study", study.to_str().expect("a name"), "--fresh", "--out", out], implementation);
    assert_eq!(code, Some(0), "{text}");
    let table = std::fs::read_to_string(folder.join("results.csv")).expect("results");
    let mut rows = table.lines().map(|line| line.split(','));
    let mut cells = rows.next().expect("a head").zip(rows.next().expect("the total"));
    cells.find(|(name, _)| *name == "p50").expect("a median").1.parse::<f64>().expect("a number") / 1e9
}

#[test]
#[ignore = "volume"]
fn a_system_fails_over_as_fast_as_its_own_library() {
    let (etcd, hashicorp) = (etcd(), hashicorp());
    for (system, module) in [("Etcd", etcd), ("Nomad", hashicorp)] {
        let (own, library) = (failover(system, Path::new("Squall")), failover(system, module));
        assert!((own / library - 1.0).abs() < 0.1, "{system}: {own} s, but {library} s with its library");
    }
}
