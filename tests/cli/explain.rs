//! `squall explain`.

use super::{printed_until, squall, stderr, stdout};
use crate::common::path;
use std::fs;

const CHAINED: &str = "scenarios/partial/chained-plain.ron";
const REJOINING: &str = "outages/deposed-by-who-comes-back";
const REFUSED: &str = "incidents/refused-successor";
const FORGETFUL: &str = "scenarios/bugs/vote-not-persisted.ron";

/// Checks that the blocks of text in a guide are these.
fn shows(guide: &str, examples: &[&str]) {
    let text = fs::read_to_string(path(guide)).expect("the guide");
    let mut examples = examples.iter().copied();
    let now = text.split_inclusive("```text\n").enumerate().map(|(place, part)| {
        let rest = part.split_once("```").filter(|_| place > 0);
        let Some((_, after)) = rest else { return part.to_owned() };
        format!("{}\n```{after}", examples.next().unwrap_or_default().trim_end())
    });
    let now = now.collect::<String>();
    assert_eq!(examples.next(), None, "each stands in the guide");
    crate::common::generated(guide, &now);
}

#[test]
fn the_examples_of_the_guides_are_what_is_printed() {
    let paragraph = |arguments: &[&str], words: &str| {
        let text = stdout(&squall(arguments));
        text.split("\n\n").find(|it| it.contains(words)).expect(words).to_owned()
    };
    let answer = stdout(&squall(["explain", REFUSED, "--trials", "0"]));
    let helped = paragraph(&["explain", REJOINING], "What would have helped");
    let second_remedy = regex::Regex::new(r"(?m)^ +[2-9]\. ").expect("a pattern");
    let helped = second_remedy.split(&helped).next().expect("the first remedy");
    let chain = paragraph(&["explain", FORGETFUL], "Broken rule  one vote");
    let missing = paragraph(&["explain", "bugs/next-index-stuck", "--trials", "0"], "Missing step");
    shows("docs/explain.md", &[&answer, helped, &chain, &missing]);
}

#[test]
fn programs_get_the_evidence_and_the_counterfactual() {
    let document: serde_json::Value =
        serde_json::from_str(&stdout(&squall(["explain", CHAINED, "--json", "--trials", "0"])))
            .expect("JSON");
    let span = &document["spans"][1];
    assert_eq!(
        (&span["span"], &span["cause"], &span["helps"]),
        (&2.into(), &"leader_deposed".into(), &true.into())
    );
    assert_eq!(span["candidacies"][0]["replies"][0]["why"], "log_behind");
    assert!(span["vacant_without_ns"].as_u64() < span["vacant_ns"].as_u64());
}

/// What an operator can do is ranked by its effect, and what makes it worse is no help.
#[test]
fn what_would_have_helped_is_tried_over_the_same_seeds() {
    let of = |scenario: &str| -> serde_json::Value {
        let arguments = ["explain", scenario, "--set", "rate=20", "--trials", "10", "--json"];
        serde_json::from_str::<serde_json::Value>(&stdout(&squall(arguments))).expect("JSON")["help"].clone()
    };
    let help = of(REJOINING);
    let helps = help["helps"].as_array().expect("a list");
    assert!(helps.iter().any(|it| it["with"] == "pre-vote"), "{help:#}");
    let outages = |runs: &serde_json::Value| runs["outages_ns"].as_u64().expect("a time");
    assert!(helps.iter().all(|it| outages(&it["runs"]) < outages(&help["present"])), "{help:#}");
    let hopeless = of("outages/majority-loses-power");
    let (best, others) = hopeless["helps"].as_array().expect("a list").split_first().expect("a measure");
    assert_eq!(best["with"], "5 voters instead of 3");
    let downtimes = others.iter().map(|measure| outages(&measure["runs"]));
    assert!(
        downtimes.min().is_none_or(|it| it * 2 > outages(&hopeless["present"])),
        "nobody can commit without a majority"
    );
    assert!(!hopeless["no_help"].as_array().expect("a list").is_empty());
}

#[test]
fn programs_get_the_chain_from_the_fault_to_the_broken_rule() {
    let of = |file: &str| -> serde_json::Value {
        serde_json::from_str(&stdout(&squall(["explain", file, "--json", "--trials", "0"]))).expect("JSON")
    };
    let violation = &of(FORGETFUL)["violations"][1];
    let chain = violation["chain"].as_array().expect("a chain");
    assert_eq!((&violation["check"], &violation["linked"]), (&"one vote".into(), &true.into()));
    let fault = chain.iter().find(|record| record["id"] == violation["fault"]).expect("it is in the chain");
    assert_eq!((&fault["what"], &fault["action"]), (&"fault_started".into(), &"crash".into()));
    let last = chain.last().expect("it has an end");
    assert_eq!((&last["id"], &last["time_ns"]), (&violation["record"], &violation["at_ns"]));
    assert_eq!(of(CHAINED)["violations"].as_array().map(Vec::len), Some(0));
}

/// A disk that rots does harm only when it is read again, and one that was lost stays so.
#[test]
fn what_took_the_disks_is_told_where_too_few_have_a_say() {
    let here = tempfile::tempdir().expect("a folder");
    let path = here.path().join("disks.ron");
    let scenario = r#"(format: 1, name: "disks", duration: "8s", cluster: (voters: 3), faults: [
        (id: "rots", at: "2s", do: Rot(Node(1))), (id: "lost", at: "2s", for: "100ms", do: Wipe(Node(2))),
        (id: "off", at: "3s", for: "500ms", do: Crash(Node(1)))])"#;
    std::fs::write(&path, scenario).expect("a file");
    let file = path.to_str().expect("text");
    let document: serde_json::Value =
        serde_json::from_str(&stdout(&squall(["explain", file, "--trials", "0", "--json"]))).expect("JSON");
    let last = document["outages"].as_array().expect("a list").len().to_string();
    let text = stdout(&squall(["explain", file, "--phase", &last]));
    assert!(text.contains("no quorum up"), "{text}");
    for fault in ["rots (rot) hit n1", "lost (wipe) hit n2", "off (crash) hit n1"] {
        assert!(text.contains(fault), "{fault}: {text}");
    }
}

#[test]
fn what_many_seeds_come_to_does_not_depend_on_jobs() {
    let one = squall(["explain", "quick", "--seeds", "0..8", "--jobs", "1"]);
    let two = squall(["explain", "quick", "--seeds", "0..8", "--jobs", "3"]);
    assert!(one.status.success(), "{}", stderr(&one));
    assert_eq!(stdout(&one), stdout(&two));
    assert!(stdout(&one).contains("leader down"), "{}", stdout(&one));
}

#[test]
fn what_can_not_be_explained_is_said() {
    for (arguments, said) in [
        (&["explain", CHAINED, "--span", "99"][..], "there is no phase 99"),
        (&["explain", "default"][..], "choose a run with"),
        (&["explain", CHAINED, "--span", "0"][..], "invalid value '0'"),
        (&["explain", "no-such-profile", "--seed", "1"][..], "no-such-profile"),
        (&["explain", CHAINED, "--seeds", "0..2", "--seed", "1"][..], "cannot be used with"),
    ] {
        let output = squall(arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        assert!(stderr(&output).contains(said), "{}", stderr(&output));
    }
}

#[test]
fn outages_are_numbered_as_the_report_lists_them() {
    let explain = |option, number| squall(["explain", "leader-crash", option, number]);
    let third = stdout(&explain("--phase", "3"));
    assert!(third.contains("Phase 3  while n2 led") && !third.contains("Phase 2"), "{third}");
    assert_eq!(stdout(&explain("--span", "2")), stdout(&explain("--phase", "2")));
    assert!(stderr(&explain("--span", "3")).contains("the run has 2 phases without a leader"));
}

#[test]
fn the_causes_are_printed_before_measures_are_tried() {
    let early = printed_until("--phase K", &["explain", "leader-crash", "--trials", "200", "--jobs", "1"]);
    assert!(early.contains(": confirmed.") && !early.contains("What would have helped"), "{early}");
}

#[test]
fn what_failed_is_printed_before_the_proofs() {
    let (_folder, file) = super::written(
        r#"(format: 1, name: "late", duration: "60s", cluster: (voters: 5, first_leader: 1),
            clients: (count: 4, arrival: OpenLoop(rate: 400)), faults: [(at: "58s", do: Crash(Leader))],
            expect: [TermAtMost(1)])"#,
    );
    let early = printed_until("Evidence: ", &["explain", &file, "--prove"]);
    assert!(early.contains("Expectation failed") && !early.contains("Fault "), "{early}");
}

#[test]
fn a_curve_that_the_budget_leaves_out_is_named_with_its_flag() {
    let (_folder, file) = super::written(
        r#"(format: 1, name: "late", duration: "30s", cluster: (voters: 3, first_leader: 1),
            clients: (count: 4, arrival: OpenLoop(rate: 200)), expect: [Linearizable],
            faults: [(at: "28s", for: "100ms", do: Amnesia(All))])"#,
    );
    let text = stdout(&squall(["explain", &file, "--trials", "0"]));
    assert!(text.contains("Broken rule") && !text.contains("When it became certain"), "{text}");
    assert!(text.contains("when the failure was decided needs too many runs; `--prove`"), "{text}");
}

#[test]
fn only_a_long_run_gets_a_first_answer_before_its_proofs() {
    let first_answer = |duration: &str| {
        let (_folder, file) = super::written(format!(
            r#"(format: 1, name: "crash", duration: "{duration}", cluster: (voters: 5, first_leader: 2),
                clients: (count: 4, arrival: OpenLoop(rate: 500)), faults: [(at: "1s", do: Crash(Leader))])"#
        ));
        let output = squall(["explain", &file, "--trials", "0", "--json"]);
        serde_json::from_str::<serde_json::Value>(&stdout(&output)).expect("nothing but JSON");
        stderr(&output)
    };

    assert_eq!(first_answer("3s"), "");
    let line = first_answer("60s");
    assert!(line.starts_with("first answer for phase") && line.contains("n2 crashed"), "{line}");
}
