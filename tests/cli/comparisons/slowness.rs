//! A cluster that is only slower is never called better.

use super::{case, diff, json, named, printed, report, text_of, written};
use crate::common::some_of;
use crate::fuzzer::innocents::asked_seeds;
use crate::judges::slow_service::Drawn;

#[test]
#[ignore = "slow"]
fn slower_links_disks_or_processors_are_hardly_ever_called_better() {
    let seeds = asked_seeds().unwrap_or_else(|| some_of(0..30));
    let is_misjudged = |seed: &u64| {
        let fast = Drawn::new(*seed);
        let mut slow = fast.clone();
        let part = match seed % 3 {
            0 => &mut slow.link,
            1 => &mut slow.flush,
            _ => &mut slow.processing,
        };
        *part *= [2, 4, 8, 16][(seed % 4) as usize];

        let [(_fast, fast), (_slow, slow)] = [fast, slow].map(|drawn| written(drawn.text("")));
        let text = printed(&["run", &fast, &slow, "--seeds", "0..20"]);
        assert!(text.contains(" than "), "{text}");
        let is_wrong = text.contains(" is better than ") || text.contains(" is partly better ");
        if is_wrong {
            println!("seed {seed}: {text}");
        }
        is_wrong
    };
    let wrong: Vec<u64> = seeds.clone().filter(is_misjudged).collect();
    println!("called better: {wrong:?}");
    assert!(wrong.len() * 50 <= seeds.count());
}

#[test]
#[ignore = "slow"]
fn a_cluster_that_is_only_slower_hardly_ever_has_less_downtime() {
    let seeds = asked_seeds().unwrap_or_else(|| some_of(0..20));
    let has_less = |seed: &u64| {
        // At these latencies, five times the usual one is about as long as the shorter faults.
        let mut fast = Drawn::new(*seed);
        fast.link *= [1, 5][(seed % 2) as usize];
        let mut slow = fast.clone();
        let part = if seed % 4 < 2 { &mut slow.link } else { &mut slow.flush };
        *part += [15_000, 30_000, 50_000][(seed % 3) as usize];

        // Closed loops ask in step. With a fault at a fixed time, one side's clients may always sleep
        // through it.
        let at_any_time = |drawn: Drawn| drawn.text("").replace("(at: ", r#"(spread: "1s", at: "#);
        let [(_fast, fast), (_slow, slow)] = [fast, slow].map(|drawn| written(at_any_time(drawn)));
        let report = json(&["run", &fast, &slow, "--seeds", "0..20"]);
        let downtime = named(&report["comparison"]["variants"][0]["metrics"], "downtime");

        // The figures count, whatever the ruling makes of them.
        downtime["interval"]["high"].as_f64().is_some_and(|high| high < 0.0)
    };
    let inverted: Vec<u64> = seeds.clone().filter(has_less).collect();
    println!("less downtime: {inverted:?}");
    assert!(inverted.len() * 50 <= seeds.count());
}

#[test]
fn a_latency_that_hides_a_pause_is_no_gain() {
    let text = printed(&["run", &case("pause-near"), &case("pause-far"), "--seeds", "0..20"]);
    assert!(text.contains(" is worse than "), "{text}");

    let [near, far] = ["pause-near", "pause-far"].map(|name| report(&text_of(name), "0..20"));
    assert_eq!(diff([far.clone(), near.clone()])["regressed"], false);
    assert_eq!(named(&diff([near, far])["metrics"]["pause"], "mean wait")["regressed"], true);
}

#[test]
fn faster_links_excuse_no_long_outage() {
    let old = text_of("pause-far").replace("14s", "100s");
    let new = text_of("pause-near").replace("14s", "100s").replace("300ms", "2s").replace("Leader", "All");
    let metrics = &diff([old, new].map(|text| report(&text, "0..10")))["metrics"]["pause"];
    assert_eq!(named(metrics, "mean wait")["ruling"], "better");
    assert_eq!(named(metrics, "longest outage")["regressed"], true);
}

#[test]
fn a_longer_wait_is_a_regression_unless_it_is_tolerated() {
    let [(_old, old), (_new, new)] = [20, 26].map(|latency| {
        let scenario = format!(
            r#"(format: 1, name: "far", duration: "3s", cluster: (voters: 3, first_leader: 1),
            network: (default: (latency: "{latency}ms")), clients: (count: 2, start: "1s"))"#
        );
        written(report(&scenario, "0..10").to_string())
    });
    assert_eq!(json(&["diff", &old, &new, "--tolerate", "20%"])["regressed"], true);
    assert_eq!(json(&["diff", &old, &new, "--tolerate", "40%"])["regressed"], false);
}

#[test]
fn another_deadline_is_no_change_of_the_cluster() {
    let lax = text_of("pause-far");
    let strict = lax.replace("count: 4", r#"count: 4, deadline: "50ms""#);
    assert_eq!(diff([lax, strict].map(|text| report(&text, "0..10")))["regressed"], false);
}

#[test]
fn the_report_of_a_backlog_leads_with_the_wait() {
    for seeds in ["0..1", "0..3"] {
        let text = printed(&["run", "tests/judges/service/backlog-shredded.ron", "--seeds", seeds]);
        assert!(text.contains(") Slow service: the mean wait was "), "{text}");
    }
}

#[test]
fn operations_that_succeed_late_instead_of_failing_are_no_cost() {
    let text = printed(&["explain", "leader-crash", "--set", "rate=40"]);
    assert!(text.contains("1. With") && !text.contains("p99 latency"), "{text}");
}
