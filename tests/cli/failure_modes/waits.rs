//! What makes a table quick must not change its verdicts.

use super::super::{exits, stderr, stdout};
use super::{CHECK_QUORUM, Cluster, GOAL, PRE_VOTE, items, named};
use serde_json::json;
use squall_core::plan::Plan;
use squall_failure_modes::SeedRun;
use squall_judges::{Judgement, RunVerdict};
use std::fs;

/// A cluster whose first run takes far longer than any test.
fn endless() -> Cluster {
    Cluster::of(
        r#"cluster: (voters: 9, raft: (heartbeat: "1ms")), clients: (count: 1, arrival: OpenLoop(rate: 1)),
        expect: [Downtime(at_most: "2h")]"#,
    )
}

#[test]
fn the_time_limit_ends_a_run_and_gives_no_pass() {
    exits(&endless().fuzz_and_plan(&["--for=100ms", "--jobs=1"]), 4);
}

#[test]
#[expect(clippy::disallowed_methods, reason = "a busy machine only makes it take longer")]
fn a_table_leaves_no_time_for_the_plan_of_accepted_rows() {
    let (cluster, start) = (Cluster::new(PRE_VOTE, GOAL), std::time::Instant::now());
    cluster.fuzz_and_plan(&["--for=2s", "--jobs=1", "--only=leader-deaf", "--accept=leader-deaf"]);
    assert!(start.elapsed().as_secs() >= 2);
}

#[test]
fn a_failed_table_with_few_runs_says_how_little_its_passes_prove() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    for (rounds, is_said) in [(2, true), (12, false)] {
        let text =
            cluster.printed(&["--only=leader-deaf,leader-crash", &format!("--seeds=0..{}", 2 * rounds)]);
        assert!(text.contains("verdict: expectation failed"), "{text}");
        assert_eq!(text.contains("too few runs to trust their pass"), is_said, "{text}");
    }
}

#[test]
#[cfg(unix)]
fn a_long_wait_is_announced_in_a_pipe_and_an_interrupt_ends_its_first_run() {
    use std::io::{BufRead, BufReader};
    use std::process::Stdio;

    let cluster = endless();
    let mut child = crate::common::program()
        .args(["fuzz", &cluster.file, "--jobs=1", "--out", &cluster.path("out")])
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    let mut lines = BufReader::new(child.stderr.take().unwrap()).lines().map(Result::unwrap);
    let is_announced = lines.any(|line| line.contains("the table may take"));

    crate::common::command("kill").args(["-INT", &child.id().to_string()]).status().unwrap();
    let output = child.wait_with_output().unwrap();
    assert_eq!((is_announced, output.status.code()), (true, Some(4)));
    assert!(Vec::from_iter(stdout(&output).split_whitespace()).join(" ").contains("(need more time)"));
}

#[test]
fn runs_that_would_exceed_the_memory_are_refused() {
    let cluster = Cluster::new("voters: 3", &GOAL.replace("2s", "10h")).edited("rate: 10", "rate: 5000");
    let output = cluster.fuzz(&[]);
    exits(&output, 2);
    assert!(stderr(&output).contains("limit on memory"), "{output:?}");
}

#[test]
fn each_weakness_is_told_once_and_the_last_lines_name_the_page() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let flags = ["--only=leader-deaf,bare-quorum,follower-crash", "--accept=bare-quorum"];
    let [one, three] = ["--jobs=1", "--jobs=3"].map(|jobs| cluster.fuzz(&[&flags[..], &[jobs]].concat()));
    assert_eq!(stdout(&one), stdout(&three));
    assert!(stdout(&one).lines().rev().take(5).any(|line| line.ends_with("table.html")), "{one:?}");

    assert_eq!(
        Vec::from_iter(stderr(&one).lines().filter(|line| line.starts_with("found"))),
        [format!("found: leader-deaf fails with seed {}", cluster.seed_of("leader-deaf"))]
    );
}

#[test]
fn only_gives_the_rows_of_the_whole_table_and_says_what_it_left_out() {
    let cluster = Cluster::new(PRE_VOTE, GOAL);
    let flags = ["--seeds=0..2", "--only=leader-crash"];
    let (whole, part) = (cluster.table(&[&cluster.rounds(2)], 3), cluster.table(&flags, 0));
    assert_eq!([&part["runs"], &part["failure_modes"][0]["runs"]], [2, 2]);
    assert_eq!(part["failure_modes"], json!([named(&whole["failure_modes"], "leader-crash")]));
    assert!(items(&part["not_tested"]).iter().any(|row| row["name"] == "leader-deaf"));
    assert!(cluster.printed(&flags).contains("Not tested: all failure modes that `--only` leaves out"));

    assert!(cluster.printed(&["--only=no-fault"]).contains("meets its goal without any fault"));

    exits(&cluster.fuzz(&["--only=leader-isolated,leader-deaf", "--seeds=0..1"]), 4);
    exits(&cluster.fuzz(&["--only=site-isolated"]), 2);
    exits(&cluster.fuzz(&["--only=leader-crash", "--save-baseline", &cluster.path("part.json")]), 2);
}

#[test]
fn a_table_that_lacks_failure_modes_has_no_verdict_unless_it_is_a_shard() {
    let cluster = Cluster::new(CHECK_QUORUM, "");
    exits(&cluster.fuzz(&["--seeds=0..20"]), 4);
    exits(&cluster.fuzz(&["--seeds=0..20", "--shard=1/2"]), 0);
}

#[test]
fn the_last_lines_have_the_sums_of_the_rows() {
    // Pairs with a mode that fails alone are in no row.
    let cluster = Cluster::new("voters: 3", r#"expect: [Downtime(at_most: "400ms")]"#);
    let rounds = cluster.rounds(3);
    let table = cluster.table(&[&rounds], 3);
    let [runs, failed] = ["runs", "failed"]
        .map(|key| items(&table["failure_modes"]).iter().filter_map(|row| row[key].as_u64()).sum::<u64>());
    assert!(Some(runs) < table["runs"].as_u64(), "{table}");
    assert!(cluster.printed(&[&rounds]).contains(&format!("runs: {runs}, failed: {failed} ")));
}

#[test]
fn only_counts_no_failure_of_a_row_that_it_leaves_out() {
    let cluster = Cluster::new("voters: 3", r#"expect: [Downtime(at_most: "100ms")]"#);
    assert!(!cluster.printed(&["--only=no-fault"]).contains("failed: 0"));
    assert!(cluster.printed(&["--only=power-cut"]).contains("failed: 0"));
}

#[test]
#[ignore = "slow"]
fn a_calculated_rest_gives_the_verdict_of_the_whole_run() {
    let clusters = ["0.999", "0.993", "0.98"].map(|share| {
        let cluster = Cluster::case("ten-minute-goal").edited("rate: 100", "rate: 10").edited("10m", "5m");
        cluster.edited("0.999", share).under_test()
    });

    let (mut passed, mut failed, mut seconds) = (0, 0, 0.0);
    for seed in 0..clusters[0].seeds_per_round() {
        let runs = clusters.each_ref().map(|under_test| SeedRun::full(under_test, seed));

        // The runs differ only in their expectations, so one whole run judges them all.
        let expectations = runs.iter().flat_map(|run| run.plan.expectations.clone()).collect();
        let plan = Plan { expectations, ..runs[0].plan.clone() };
        let whole = squall::Run::new(&plan).judge().assess();
        assert!(whole.verdict <= RunVerdict::Expectation, "seed {seed}");

        for (run, results) in runs.iter().zip(whole.expectations.chunks(runs[0].plan.expectations.len())) {
            let expectations = results.iter().map(|result| result.expectation).collect();
            assert_eq!(run.plan, Plan { expectations, ..plan.clone() });

            let fails = results.iter().any(|result| result.verdict == Judgement::Failed);
            assert_eq!(run.observation.failed(), fails, "seed {seed}: {results:?}");
            *(if fails { &mut failed } else { &mut passed }) += 1;
            seconds += run.assessment.simulated.as_secs_f64();
        }
    }
    assert!(passed > 10 && failed > 10, "{passed}, {failed}");
    assert!(seconds / f64::from(passed + failed) < 60.0, "{seconds}");
}

#[test]
fn a_lucky_period_does_not_pass_a_cluster_that_hardly_serves_without_a_fault() {
    let cluster = Cluster::of(
        r#"cluster: (voters: 3), network: (clients: (loss: 0.04)),
        clients: (count: 2, arrival: ClosedLoop(think: "200ms"), timeout: "2s")"#,
    );
    let under_test = cluster.under_test();
    let runs =
        Vec::from_iter((0..40).map(|round| SeedRun::full(&under_test, round * under_test.seeds_per_round())));
    assert!(runs.iter().any(|run| run.observation.failed()));
    for run in runs {
        assert_eq!(run.assessment.verdict, squall::Run::new(&run.plan).judge().assess().verdict);
    }
}

#[test]
fn thin_runs_only_add_to_a_pass() {
    // Thin runs get a twelfth of this load.
    let cluster = Cluster::new(PRE_VOTE, &GOAL.replace("2s", "3s")).edited("rate: 10", "rate: 300");
    let only = "--only=leader-crash,leader-deaf";
    let full = cluster.table(&[only, "--seeds=0..8"], 3);
    let rows = &cluster.table(&[only], 3)["failure_modes"];
    let (crash, deaf) = (named(rows, "leader-crash"), named(rows, "leader-deaf"));

    assert_eq!([&crash["runs"], &crash["thin_runs"], &deaf["thin_runs"]], [12, 8, 0]);
    assert_eq!(crash["impact"], named(&full["failure_modes"], "leader-crash")["impact"]);

    let saved = crate::common::plan(&fs::read_to_string(crash["file"].as_str().unwrap()).unwrap());
    let arrival =
        |plan: squall_core::plan::Plan| plan.clients.map(|clients| (clients.count, clients.arrival));
    assert_eq!(arrival(saved), arrival(cluster.under_test().plan), "the saved run has the full load");
}

#[test]
fn a_load_near_the_capacity_is_never_thinned() {
    for (cost, is_thinned) in [("1us", true), ("200us", false)] {
        let cluster = Cluster::new(&format!(r#"{CHECK_QUORUM}, host: (cost_per_frame: "{cost}")"#), GOAL);
        assert_eq!(cluster.edited("rate: 10", "rate: 300").under_test().thinning().is_some(), is_thinned);
    }
}
