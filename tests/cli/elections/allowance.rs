//! `run --allow-failures`.

use super::super::{exits, squall, stderr, stdout, written};
use super::{assert_says, case, json, text_of};

/// Seed 181 is the only one of these that misses its expectation.
const SEEDS: &str = "--seeds=100..200";

#[test]
fn the_exit_code_the_verdict_and_the_test_case_follow_the_allowance() {
    let folder = tempfile::tempdir().expect("a folder");
    let junit = folder.path().join("junit.xml").display().to_string();

    for (share, code, verdict, runs) in [
        ("1%", 0, "pass", "runs: 100, failed: 1 (allowed)"),
        ("0.9%", 3, "expectation", "runs: 82, failed: 1\n"),
    ] {
        let arguments =
            ["run", &case("election"), SEEDS, "--allow-failures", share, "--fail-fast", "--junit", &junit];
        let output = squall(arguments);
        exits(&output, code);
        assert_says(&stdout(&output), &[runs, "--seed 181"]);
        assert_eq!(std::fs::read_to_string(&junit).expect("written").contains("<failure"), code != 0);
        assert_eq!(json(&arguments)["verdict"], verdict);
    }
}

#[test]
fn each_scenario_has_its_own_allowance() {
    let (_same, same) = written(text_of("election"));
    exits(&squall(["run", &case("election"), &same, SEEDS, "--allow-failures=1%"]), 0);

    let (_lax, lax) = written(text_of("election").replace("400ms", "2s"));
    exits(&squall(["run", &lax, &case("election"), SEEDS, "--allow-failures=0.5%"]), 3);
}

#[test]
fn a_run_that_breaks_a_rule_as_expected_is_not_allowed_to_miss_a_goal() {
    let expect = "expect=[LeaderChanges(at_most: 0), Violates(Linearizability)]";
    exits(
        &squall([
            "run",
            "reads/deposed-leader-local",
            "--set",
            expect,
            "--seeds=0..4",
            "--allow-failures=100%",
        ]),
        3,
    );
}

#[test]
fn mistakes_get_a_remedy() {
    for (options, remedy) in [
        (["--allow-failures=1", SEEDS], "such as 0.1%"),
        (["--allow-failures=1%", "--seed=1"], "--seeds 0..1000"),
    ] {
        let output = squall(["run", "leader-crash"].into_iter().chain(options));
        exits(&output, 2);
        assert_says(&stderr(&output), &[remedy]);
    }
}
