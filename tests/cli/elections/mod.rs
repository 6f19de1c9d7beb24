//! Reports say what happened in elections, and compare all sides alike.

mod allowance;
mod drawn;
mod sentences;

use super::comparisons::{diff, json, named, printed, report};
use super::written;
use serde_json::Value;

fn case(name: &str) -> String {
    format!("tests/cli/elections/{name}.ron")
}

fn text_of(name: &str) -> String {
    std::fs::read_to_string(crate::common::path(&case(name))).expect("a case")
}

#[track_caller]
fn assert_says(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in {text}");
    }
}

fn study(file: &str) -> Value {
    let out = tempfile::tempdir().expect("a folder");
    json(&["study", file, "--out", out.path().to_str().expect("a path")])
}

/// How the second scenario differs from the first.
fn compared([old, new]: [&str; 2]) -> Value {
    json(&["run", old, new, "--seeds", "0..30"])["comparison"]["variants"][0].take()
}

#[test]
fn the_replacement_of_a_slow_leader_is_a_failover() {
    let summary = &report(&text_of("slow-leader"), "0..20")["summaries"][0];
    assert_eq!(summary["election_figures"]["failovers"], 20);
    assert_eq!(summary["election_figures"]["needless_failovers"], 0);
    assert!(summary["failovers"]["vacant_ns"]["p50"].as_u64() > Some(150_000_000), "no timer is shorter");
}

#[test]
fn software_with_a_slower_heartbeat_than_its_scenario_says_fails_over_at_its_crash() {
    let mut plan = crate::common::plan(
        r#"(format: 1, name: "slow", duration: "30s", faults: [(at: "10s", do: Crash(Leader))],
        cluster: (voters: 3, raft: (heartbeat: "1s", election_timeout: ("3s", "6s"))))"#,
    );
    let actual = plan.clone();
    plan.cluster.raft.heartbeat = squall_core::time::Duration::from_millis(50);

    for seed in 0..10 {
        let mut metrics = squall_judges::Metrics::new(&plan);
        let end = crate::common::run(&actual, seed, &mut metrics).time;
        let record = metrics.election_record(&plan, end);
        assert_eq!(
            Vec::from_iter(record.failovers().iter().map(|failover| failover.from.nanos())),
            [10_000_000_000]
        );
    }
}

#[test]
fn pauses_are_interruptions_in_every_form() {
    for form in ["--form=text", "--full", "--form=markdown", "--form=html"] {
        assert_says(
            &printed(&["run", &case("hiccups"), "--seeds", "0..100", form]),
            &[
                "100: p50 163ms",
                "160ms to detect the loss, 13.6ms to elect in 1.03 rounds",
                "300: p50 20.0ms",
                "3, in 3.00 % of failovers and no cold start; see seed 4",
                "held in every run",
            ],
        );
    }
}

#[test]
fn an_unfinished_failover_is_called_that_and_ranks_longest() {
    assert_says(
        &printed(&["run", &case("never-elected"), "--seeds", "0..100"]),
        &["failovers 100 unfinished"],
    );

    // The run cuts the second failover off long before it has taken as long as the first.
    let text = text_of("never-elected").replace(
        r#"(at: "4.8s", do: Crash(Majority))"#,
        r#"(at: "2s", for: "1s", do: Crash(All)), (at: "4.99s", do: Crash(All))"#,
    );
    let (_folder, file) = written(&text);
    assert_says(&printed(&["run", &file]), &["failover unfinished: no new leader after 10.0ms"]);
    assert_says(&printed(&["run", &file, "--seeds", "0..10"]), &["failovers 20: p50 1.", "s, 10 unfinished"]);
    assert_eq!(report(&text, "0..1")["runs"][0]["failover_summary"]["vacant_ns"]["max"], 5_000_000_000_u64);

    let (_other, finished) = written(text.replace("4.99s\"", "4s\", for: \"10ms\""));
    let metrics = &compared([&finished, &file])["metrics"];
    assert_eq!(named(metrics, "unfinished failovers")["ruling"], "worse");
}

#[test]
fn split_votes_have_several_candidates_also_in_the_causes() {
    for (scenario, seeds, split_seed) in [("leader-crash", "8..13", "11"), ("cures/partition", "0..10", "5")]
    {
        let report = json(&["run", scenario, "--seeds", seeds]);
        assert_eq!(report["summaries"][0]["election_figures"]["split_seed"], split_seed);

        for run in report["runs"].as_array().expect("a list") {
            let is_split = run["seed"] == split_seed;
            assert_eq!(run["election_figures"]["split_votes"], u64::from(is_split));
            assert_eq!(run["elections"][1]["split_votes"], u64::from(is_split));
            assert_eq!(run["elections"].to_string().contains(r#""split_vote""#), is_split);
        }
    }
}

#[test]
fn every_round_of_pre_votes_counts() {
    assert_says(&printed(&["run", "cures/partition-cured"]), &["21 rounds failed without raising the term"]);
}

#[test]
fn a_study_tells_elections_from_pauses_and_from_lone_campaigns() {
    let faults = study(&case("leader-faults-study"));
    for (cell, elections) in
        faults["study"]["cells"].as_array().expect("a list").iter().zip([100, 100, 100, 0])
    {
        let total = named(&cell["figures"], "total");
        assert_eq!((&cell["unfinished"], &total["count"]), (&0.into(), &elections.into()));
        assert!(total["mean"].as_f64() < Some(300e6), "nobody waits for the old leader: {total}");
    }

    let rejoin = study(&case("rejoin-study"));
    assert_eq!(named(&rejoin["study"]["cells"][0]["figures"], "split votes")["mean"], 2.0 / 20.0);
}

#[test]
fn the_time_to_replace_a_leader_is_compared_whether_or_not_it_steps_down() {
    for (variant, ruling, verdict) in [
        ("lossy-leader-check-quorum", "none_shown", "is not clearly"),
        ("lossy-leader-long-timeouts", "worse", "is worse than"),
    ] {
        let comparison = compared([&case("lossy-leader"), &case(variant)]);
        assert_eq!(named(&comparison["metrics"], "longest failover")["ruling"], ruling);
        assert_says(&comparison["statement"].to_string(), &[verdict]);

        let saved = ["lossy-leader", variant].map(|name| report(&text_of(name), "0..30"));
        assert_eq!(diff(saved)["regressed"], ruling == "worse");
    }
}

#[test]
fn a_slow_disk_hides_no_stall() {
    let [fast, slow] = ["stall-fast-disk", "stall-slow-disk"];
    let text = printed(&["run", &case(fast), &case(slow), "--seeds", "0..20"]);
    assert_says(&text, &["is worse than", "late after 200ms"]);
    assert_says(&printed(&["run", &case(slow), &case(fast), "--seeds", "0..20"]), &["is better than"]);

    let saved = [fast, slow].map(|name| report(&text_of(name), "0..20"));
    assert_eq!(saved[1]["verdict"], "expectation", "its own report sees the stalls too");
    assert!(named(&diff(saved)["metrics"]["stall"], "downtime")["difference"].as_f64() >= Some(0.0));
}

#[test]
fn a_latency_that_hides_a_stall_meets_no_goal() {
    let text = printed(&["run", &case("short-stall"), "--vary", "flush=1ms,40ms", "--seeds", "0..20"]);
    assert_says(&text, &["flush=1ms is best", "With flush=40ms, some runs pass only because"]);
}

#[test]
fn the_cells_of_a_study_share_their_threshold() {
    let (_folder, file) = written(format!(
        r#"(format: 1, name: "disks", seeds: (0, 10), measure: Availability,
        grid: [(field: "cluster.disk.flush", values: ["1ms", "40ms"])], scenario: {})"#,
        text_of("stall-fast-disk")
    ));
    let study = study(&file);
    let means =
        |name| [0, 1].map(|cell| named(&study["study"]["cells"][cell]["figures"], name)["mean"].as_f64());
    assert_eq!(means("late after"), [Some(200e6); 2]);

    let [fast, slow] = means("downtime");
    assert!(Some(1e9) < fast && fast <= slow, "{fast:?} and {slow:?}");
}

/// Three voters without clients, with these further fields of the cluster and one fault.
fn three_voters(cluster: &str, fault: &str) -> String {
    format!(
        r#"(format: 1, name: "three", duration: "10s", cluster: (voters: 3, {cluster}), faults: [({fault})])"#
    )
}

#[test]
fn stray_messages_redeem_no_lossy_leader() {
    let text = three_voters("", r#"at: "3s", do: Lose(links: Leader, rate: 0.95)"#);
    let report = report(&text, "0..20");
    let first = report["runs"].as_array().expect("a list").iter().map(|run| &run["failovers"][0]);
    let redeemed =
        first.filter(|first| first["reason"] != "failure" || first["length_ns"].as_u64() < Some(150_000_000));
    assert!(redeemed.count() <= 2, "one round trip in 400 succeeds");
}

#[test]
fn to_keep_a_leader_without_a_quorum_is_no_gain() {
    let deaf = r#"at: "3s", do: Lose(oneway: (from: [Rest], to: [Leader]), rate: 0.999)"#;
    let lossy = r#"at: "3s", for: "2s", do: Lose(links: Leader, rate: 0.99)"#;
    for (fault, options) in
        [(deaf, ["check_quorum: true", ""]), (lossy, ["", r#"election_timeout: ("3s", "4s")"#])]
    {
        let [(_replaces, replaces), (_keeps, keeps)] = options.map(|options| {
            written(three_voters(&format!("first_leader: 1, raft: (pre_vote: true, {options})"), fault))
        });
        assert_says(&compared([&replaces, &keeps])["statement"].to_string(), &["is worse than"]);
    }
}

#[test]
fn a_cluster_that_starts_too_late_for_its_fault_is_not_better() {
    let texts = ["", r#"raft: (election_timeout: ("7s", "8s"))"#]
        .map(|timers| three_voters(timers, r#"when: Elected(1), after: "3s", do: Crash(Leader)"#));
    let [(_early, early), (_late, late)] = texts.each_ref().map(written);
    assert_says(&compared([&early, &late])["statement"].to_string(), &["worse than"]);
    assert_eq!(diff(texts.map(|text| report(&text, "0..20")))["regressed"], true);
}

#[test]
fn the_removal_of_a_leader_is_planned_in_every_system() {
    // TiKV refuses it.
    for system in ["", "like: Etcd", "like: Consul"] {
        let text = three_voters(&format!("first_leader: 1, {system}"), r#"at: "6s", do: Remove(Leader)"#);
        assert_eq!(report(&text, "0..1")["runs"][0]["failovers"][0]["reason"], "planned", "{system}");
    }
}

#[test]
#[ignore = "slow"]
fn remedies_and_advice_quote_downtime_by_the_threshold_that_they_state() {
    let text = text_of("stall-slow-disk").replace(r#""12s", for: "450ms", do: Pause"#, r#""12s", do: Crash"#);
    let (_folder, file) = written(text.replace("expect:", "//"));
    let compared = |remedy: &Value, side: &str| {
        named(&remedy["comparison"]["metrics"], "downtime")[side].as_f64().expect("a mean") as u64
    };

    let help = &json(&["explain", &file])["help"];
    let best = &help["helps"][0];
    assert_eq!(help["present"]["outages_ns"], compared(best, "old"));
    assert_eq!(best["runs"]["outages_ns"], compared(best, "new"));
    assert_eq!(best["assessment"]["gain"]["downtime_ns"][1], compared(&best["assessment"], "new"));

    assert_says(&printed(&["explain", &file]), &["an answer after 200ms is late"]);
    assert_says(&printed(&["advise", &file, "--stalls", "0", "--seeds", "0..10"]), &["late after 200ms"]);
}

#[test]
fn against_a_study_that_includes_the_cold_start_only_longer_outages_are_a_regression() {
    let text =
        three_voters("", r#"at: "3s", do: Hang(Leader)"#).replace("faults:", "clients: (count: 1), faults:");
    let (_folder, file) = written(format!(
        r#"(format: 1, name: "hang", seeds: (0, 10), measure: Availability, scenario: {text})"#
    ));
    let new = study(&file);

    for (name, regressed) in [("mean wait", false), ("downtime", true)] {
        let mut old = new.clone();
        let figures = old["study"]["cells"][0]["figures"].as_array_mut().expect("a list");
        let [changed, cold_start] = [name, "cold start"]
            .map(|name| figures.iter().position(|figure| figure["name"] == name).expect("a figure"));
        figures.truncate(cold_start);

        let columns = old["each"]["cells"][0].as_array_mut().expect("a list");
        columns.truncate(cold_start);
        columns[changed] = vec![1_000; 10].into();
        assert_eq!(diff([old, new.clone()])["regressed"], regressed, "{name}");
    }
}

#[test]
fn a_study_counts_the_cold_start_apart() {
    let (_folder, file) = written(
        r#"(format: 1, name: "calm", seeds: (0, 10), measure: Availability, scenario: (format: 1, name: "calm",
        duration: "5s", cluster: (voters: 3, raft: (election_timeout: ("1s", "2s"))), clients: (count: 2)))"#,
    );
    let study = study(&file);
    let mean = |name| named(&study["study"]["cells"][0]["figures"], name)["mean"].as_f64();
    assert!(mean("cold start") > Some(1e9));
    assert_eq!(["downtime", "longest without a leader"].map(mean), [Some(0.0); 2]);
}

#[test]
#[ignore = "slow"]
fn an_outage_that_the_end_of_the_run_cuts_short_is_no_gain() {
    for (action, clients, metric) in [
        ("Hang(Leader)", "clients: (count: 2, arrival: OpenLoop(rate: 10)),", "downtime"),
        ("Crash(Majority)", "", "time without leader"),
    ] {
        let texts = ["", r#"raft: (election_timeout: ("1s", "2s"))"#].map(|timers| {
            three_voters(timers, &format!(r#"when: Elected(1), after: "2s", do: {action}"#))
                .replace("faults:", &format!("{clients} faults:"))
        });
        let [(_early, early), (_late, late)] = texts.each_ref().map(written);

        // The cold start is the only true difference.
        for (pair, verdict) in [([&*early, &late], "is worse than"), ([&late, &early], "is better than")] {
            let comparison = compared(pair);
            assert_eq!(named(&comparison["metrics"], metric)["ruling"], "changed");
            assert_says(&comparison["statement"].to_string(), &[verdict]);
        }
        assert_eq!(diff(texts.each_ref().map(|text| super::comparisons::study(text)))["regressed"], true);
        assert_eq!(diff(texts.map(|text| report(&text, "0..20")))["regressed"], true);
    }
}

#[test]
fn the_time_without_a_leader_includes_the_replacement_of_a_slow_one() {
    let text = three_voters("first_leader: 1", r#"at: "3s", do: Delay(links: Leader, by: "1s")"#);
    let (_folder, file) = written(&text);
    assert_says(&printed(&["run", &file]), &["No leader 278ms in 2 periods", "273ms no quorum followed"]);
    assert_says(&printed(&["run", &file, "--full"]), &["without a leader 278ms", "not followed 273ms"]);
    assert_says(
        &printed(&["run", &file, "--seeds", "0..20"]),
        &["no leader for 20", "by time: leader not followed"],
    );
}
