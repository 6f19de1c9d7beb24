//! `squall fuzz SCENARIO`: the table of failure modes.

mod as_written;
mod baseline;
mod evidence;
mod figures;
mod gate;
mod layout;
#[path = "../../../benches/calibration/mutations/mod.rs"]
mod mutations;
mod operations;
mod plans;
mod precedence;
mod recovery;
mod safety;
mod waits;
mod whole_file;

use super::{exits, squall, stderr, stdout, written};
use serde_json::{Value, json};
use squall_failure_modes::{ClusterUnderTest, Excuses, Row, RowId, SeedRun, Table};
use std::fs;
use std::process::Output;

const PRE_VOTE: &str = "voters: 5, raft: (pre_vote: true)";
const CHECK_QUORUM: &str = "voters: 5, raft: (pre_vote: true, check_quorum: true)";
const GOAL: &str = r#"expect: [Downtime(of: Writes, at_most: "2s")]"#;

/// Enough seeds for each stage of each mode, at a fraction of the cost of a default table.
const FEW_ROUNDS: &[&str] = &["--seeds", "0..160"];

/// A row that [`PRE_VOTE`] fails, and one that it passes.
const DEAF_AND_CRASH: &str = "--only=leader-deaf,leader-crash";

/// A scenario in a folder that also takes the results.
struct Cluster {
    folder: tempfile::TempDir,
    file: String,
}

impl Cluster {
    fn new(cluster: &str, rest: &str) -> Self {
        Self::of(&format!("cluster: ({cluster}), clients: (count: 4, arrival: OpenLoop(rate: 10)), {rest}"))
    }

    fn of(fields: &str) -> Self {
        let (folder, file) = written(format!(r#"(format: 1, name: "<mine>", duration: "20s", {fields})"#));
        Self { folder, file }
    }

    /// One of the scenarios beside this file.
    fn case(name: &str) -> Self {
        let text = fs::read_to_string(crate::common::path(&format!("tests/cli/failure_modes/{name}.ron")));
        let (folder, file) = written(text.expect("a case"));
        Self { folder, file }
    }

    /// The flag that accepts every row.
    fn accepting_all() -> String {
        format!("--accept={}", Vec::from_iter(RowId::all().map(|row| row.name())).join(","))
    }

    fn under_test(&self) -> ClusterUnderTest {
        let text = fs::read_to_string(&self.file).expect("a scenario");
        ClusterUnderTest::new(&crate::common::plan(&text), &text, None)
    }

    /// The flag for the seeds that make each test this many times.
    fn rounds(&self, count: u64) -> String {
        format!("--seeds=0..{}", count * self.under_test().seeds_per_round())
    }

    /// The first seed of a row.
    fn seed_of(&self, row: &str) -> u64 {
        self.under_test().tests_of(RowId::named(row).expect("a row"))[0]
    }

    /// One row with this many runs of its first test.
    fn row(&self, name: &str, count: u64) -> Row {
        let (under_test, first) = (self.under_test(), self.seed_of(name));
        let seeds = (0..count).map(|round| first + round * under_test.seeds_per_round());
        let runs: Vec<_> = seeds.map(|seed| (seed, SeedRun::full(&under_test, seed).observation)).collect();
        Table { runs, ..Table::default() }.rows(&under_test, &Excuses::default()).remove(0)
    }

    /// What it prints, on one line.
    fn printed(&self, flags: &[&str]) -> String {
        Vec::from_iter(stdout(&self.fuzz(flags)).split_whitespace()).join(" ")
    }

    fn path(&self, name: &str) -> String {
        self.folder.path().join(name).display().to_string()
    }

    /// Fuzzes it without the search for a plan.
    fn fuzz(&self, flags: &[&str]) -> Output {
        self.fuzz_and_plan(&[flags, &["--trials", "0"]].concat())
    }

    /// The table of a cluster that fails, with its plan.
    #[track_caller]
    fn planned(&self, flags: &[&str]) -> Value {
        parsed(&self.fuzz_and_plan(&[flags, &["--json"]].concat()), 3)
    }

    /// The same cluster with one piece of its file replaced.
    fn edited(self, old: &str, new: &str) -> Self {
        let text = fs::read_to_string(&self.file).expect("a scenario");
        assert!(text.contains(old), "{text}");
        fs::write(&self.file, text.replace(old, new)).expect("written");
        self
    }

    fn fuzz_and_plan(&self, flags: &[&str]) -> Output {
        squall([&["fuzz", &self.file, "--out", &self.path("out")], flags].concat())
    }

    #[track_caller]
    fn table(&self, flags: &[&str], code: i32) -> Value {
        parsed(&self.fuzz(&[flags, &["--json"]].concat()), code)
    }
}

#[track_caller]
fn parsed(output: &Output, code: i32) -> Value {
    exits(output, code);
    serde_json::from_str(&stdout(output)).expect("JSON")
}

fn items(list: &Value) -> &[Value] {
    list.as_array().expect("a list")
}

fn named<'a>(list: &'a Value, name: &str) -> &'a Value {
    items(list).iter().find(|item| item["name"] == name).expect(name)
}

#[test]
#[ignore = "slow"]
fn a_deaf_leader_is_the_one_weakness_of_pre_vote_and_check_quorum_removes_it() {
    // Clients that back off miss a limit of 2 s in a rare failover, which is another weakness.
    let cluster = Cluster::new(PRE_VOTE, &GOAL.replace("2s", "3s"));
    let table = cluster.planned(FEW_ROUNDS);
    let [finding] = items(&table["findings"]) else { panic!("{table}") };
    assert!(items(&finding["modes"]).contains(&json!("leader-deaf")));
    assert_eq!(finding["remedy"]["with"], "check-quorum");
    assert_eq!(finding["remedy"]["breaks"], json!([]));
    exits(&squall(["run", finding["remedy"]["file"].as_str().unwrap()]), 0);

    let rows = &table["failure_modes"];
    assert_eq!(rows[0]["recovery"], "when_fault_ended");
    assert_eq!(named(rows, "leader-crash")["recovery"], "by_itself");
    assert_eq!(named(rows, "leader-flood")["assumed"], true);
}

#[test]
#[ignore = "volume"]
fn a_follower_that_wakes_sets_off_retries_and_the_plan_ends_them() {
    let cluster = Cluster::of(&format!(
        r#"cluster: (voters: 3, host: (cost_per_frame: "1ms")), {GOAL},
        clients: (count: 8, arrival: OpenLoop(rate: 150), timeout: "2s", retry_after: "100ms", sessions: true)"#
    ));
    let table = cluster.planned(&["--seeds=0..2", "--only=follower-pause"]);
    assert_eq!(named(&table["failure_modes"], "follower-pause")["recovery"], "never");

    assert_eq!(named(&table["plan"]["failure_modes"], "follower-pause")["failed"], 0, "{}", table["plan"]);
}

#[test]
fn each_file_repeats_the_verdict_of_its_row() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let table = cluster.table(FEW_ROUNDS, 3);
    for row in items(&table["failure_modes"]) {
        exits(&squall(["run", row["file"].as_str().unwrap()]), if row["failed"] == 0 { 0 } else { 3 });
    }
}

#[test]
#[ignore = "slow"]
fn every_fault_leaves_a_quorum_that_serves_while_it_lasts() {
    for voters in 3..=7 {
        let cluster = Cluster::new(&CHECK_QUORUM.replace('5', &voters.to_string()), "");
        for row in items(&cluster.table(FEW_ROUNDS, 0)["failure_modes"]) {
            assert!(
                row["assumed"] == true
                    || row["name"] == "power-cut"
                    || row["worst_outage_ns"].as_u64().unwrap() < 4_000_000_000,
                "{voters}: {row}"
            );
        }
    }
}

#[test]
#[ignore = "slow"]
fn the_hardened_cluster_survives_all_modes() {
    let folder = tempfile::tempdir().unwrap();
    let table =
        parsed(&squall(["fuzz", "cures/hardened", "--json", "--out", folder.path().to_str().unwrap()]), 0);
    assert_eq!(table["not_tested"], json!([]));
}

#[test]
fn a_cluster_that_is_dead_anyway_is_reported_as_that() {
    let cluster = Cluster::new("voters: 3", r#"network: (default: (latency: Constant("2s")))"#);
    let output = cluster.fuzz(&["--seeds", "0..20"]);
    exits(&output, 3);
    assert!(stdout(&output).contains("fails without any fault"), "{}", stdout(&output));
}

#[test]
fn a_cluster_that_tolerates_no_fault_gets_no_pass() {
    let output = Cluster::new("voters: 2", GOAL).fuzz(&[]);
    assert!(!output.status.success());
    assert!(stdout(&output).contains("`voters`"), "{}", stdout(&output));
}

#[test]
fn own_faults_are_replaced_and_expectations_of_their_harm_are_left_out() {
    let own = r#"faults: [(id: "all", at: "5s", for: "5s", do: Crash(All))],
        expect: [Downtime(at_least: "4s"), Progress(during: Fault("all"))]"#;
    let table = Cluster::new(PRE_VOTE, own).table(&["--seeds=0..10", DEAF_AND_CRASH], 3);
    assert_eq!(table["faults_left_out"], 1);
    assert_eq!(items(&table["expectations_left_out"]).len(), 1);
    assert_eq!(named(&table["failure_modes"], "leader-crash")["failed"], 0);
    assert_ne!(named(&table["failure_modes"], "leader-deaf")["failed"], 0);
}

#[test]
fn a_limit_to_elections_accuses_only_those_that_were_needless() {
    let cluster = Cluster::new("voters: 5", "expect: [LeaderChanges(at_most: 0)]");
    let table = cluster.table(&["--seeds", "0..2", "--only=leader-crash,follower-isolated"], 3);
    assert_eq!(named(&table["failure_modes"], "leader-crash")["failed"], 0);
    assert_eq!(named(&table["failure_modes"], "follower-isolated")["failed"], 1);
}

#[test]
fn a_timeout_that_only_outlasts_the_faults_is_no_remedy() {
    // In these rows a follower deposes the leader, unless its timeout is longer than the fault.
    let only = "--only=follower-deaf,follower-flapping,follower-moved,follower-isolated";
    let table =
        Cluster::new("voters: 3", "expect: [LeaderChanges(at_most: 1)]").planned(&["--seeds", "0..4", only]);
    let remedy = table["plan"]["assessment"]["with"].to_string();
    assert!(remedy.contains("pre-vote") && !remedy.contains("election timeouts"), "{remedy}");
}

#[test]
fn the_clients_of_a_site_always_reach_the_quorum() {
    let sites = r#"network: (
        sites: [(name: "a", nodes: [1, 2], clients: 4), (name: "b", nodes: [3, 4, 5])],
        between: [(sites: ("a", "b"), latency: "5ms")]), expect: [Downtime(at_most: "4s")]"#;
    let table = Cluster::new(&format!("{CHECK_QUORUM}, first_leader: 1"), sites)
        .table(&["--seeds", "0..45", "--accept", "critical-site"], 0);
    assert_eq!(
        named(&table["not_tested"], "cutting off the clients of site a")["needs"],
        "clients at another site"
    );
    assert_eq!(named(&table["failure_modes"], "site-isolated")["failed"], 0);
}

#[test]
fn the_figures_are_those_of_the_group_that_the_goal_names() {
    let cluster = Cluster::of(
        r#"cluster: (voters: 3, first_leader: 1, rpc: (forward: true)), expect: [Downtime(clients: "app", at_most: "2s")],
        clients: (count: 4, arrival: OpenLoop(rate: 40), groups: [(name: "app", nodes: [1])])"#,
    );
    let table = cluster.table(&["--seeds", "0..1", "--only=leader-crash"], 3);
    assert_eq!(named(&table["failure_modes"], "leader-crash")["recovery"], "when_fault_ended");
}

#[test]
fn only_weaknesses_that_are_not_accepted_fail_a_job() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let junit = cluster.path("junit.xml");
    let only = "--only=leader-deaf,bare-quorum,leader-crash";
    for (accepted, code, failures) in [("bare-quorum", 3, 1), ("bare-quorum,leader-deaf", 0, 0)] {
        exits(&cluster.fuzz(&["--seeds", "0..3", only, "--accept", accepted, "--junit", &junit]), code);
        assert_eq!(fs::read_to_string(&junit).unwrap().matches("<failure").count(), failures);
    }

    let output = cluster.fuzz(&["--accept", "deaf"]);
    exits(&output, 2);
    assert!(stderr(&output).contains("leader-deaf"));
}

#[test]
fn jobs_and_shards_do_not_change_the_table() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let whole = cluster.table(&["--seeds", "0..46", "--jobs", "1"], 3);
    assert_eq!(whole, cluster.table(&["--seeds", "0..46", "--jobs", "3"], 3));

    // The last one finds its work done.
    for shard in ["1/2", "2/2", "2/2"] {
        cluster.fuzz(&["--seeds", "0..46", "--shard", shard]);
    }
    let merge =
        ["merge", &cluster.path("out"), "--json", "--trials=0", "--out", &cluster.path("out/scenario")];
    assert_eq!(parsed(&squall(merge), 3), whole);
}

#[test]
fn diff_shows_what_a_setting_gained_and_fails_on_its_loss() {
    let clusters = [PRE_VOTE, CHECK_QUORUM].map(|settings| Cluster::new(settings, GOAL));
    let [weak, cured] = clusters.each_ref().map(|cluster| {
        cluster.fuzz(&["--seeds=0..10", DEAF_AND_CRASH]);
        cluster.path("out/scenario/table.json")
    });

    let gain = parsed(&squall(["diff", &weak, &cured, "--json"]), 0);
    let deaf = items(&gain["changes"]).iter().find(|change| change["new"]["name"] == "leader-deaf");
    assert_eq!(deaf.unwrap()["ruling"], "better");

    let loss = squall(["diff", &cured, &weak]);
    assert!(!loss.status.success() && stdout(&loss).contains("leader-deaf"), "{loss:?}");
    exits(&squall(["diff", &weak, &weak]), 0);
}

#[test]
fn pages_have_the_table_and_keep_names_as_text() {
    for form in ["markdown", "html"] {
        let page =
            stdout(&Cluster::new(PRE_VOTE, GOAL).fuzz(&["--seeds", "0..2", DEAF_AND_CRASH, "--form", form]));
        assert!(page.contains("stays down") && page.contains("leader-deaf"), "{page}");
        assert!(page.contains("mine") && !page.replace("\\<", "").contains("<mine>"), "{page}");
    }
}

#[test]
fn an_edited_finding_is_kept() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let file = cluster.path("out/scenario/leader-deaf.ron");
    let flags = ["--seeds", "0..1", "--only=leader-deaf"];
    cluster.fuzz(&flags);
    let edited = fs::read_to_string(&file).unwrap().replace("voters: 5", "voters: 7");
    fs::write(&file, &edited).unwrap();

    exits(&cluster.fuzz(&flags), 3);
    assert_eq!(fs::read_to_string(&file).unwrap(), edited);
}

#[test]
fn the_library_finds_what_the_command_finds_and_its_runs_replay() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let table = cluster.table(&["--seeds", "3..40"], 3);
    let text = fs::read_to_string(&cluster.file).expect("a scenario");
    let fuzzer = |seeds| squall::Fuzzer::new(&text).expect("valid").with_seeds(seeds).with_jobs(3);
    let found = fuzzer(3..40).run();

    assert_eq!(found.verdict, squall_judges::RunVerdict::Expectation);
    assert_eq!(found.failure_modes.len(), items(&table["failure_modes"]).len());
    for (mode, row) in found.failure_modes.iter().zip(items(&table["failure_modes"])) {
        assert_eq!(
            json!([mode.name, mode.runs, mode.failed, mode.worst_outage.nanos()]),
            json!([row["name"], row["runs"], row["failed"], row["worst_outage_ns"]])
        );
        assert_eq!(squall::Run::new(&mode.worst_run).judge().report().reason(), mode.reason);
    }
    assert_eq!(fuzzer(0..0).run().verdict, squall_judges::RunVerdict::Vacuous);
}
