//! "The software waited" accuses the software of a bug. It is said of planted bugs, and never of Squall's own
//! Raft: there the setting that explains the wait is named.

use crate::common::{path, plan, report_of, scenarios, shipped, some_of};
use crate::hunt;
use squall_core::plan::{Implementation, Plan};
use squall_core::trace::Setting;
use squall_fuzzer::draw;
use squall_report::{Blame, Report, Source};
use squall_runner::in_order;
use std::ops::ControlFlow;

const ACCUSATION: &str = "the implementation waited";

/// The reason and the blame of each outage, lag and slow period.
fn reasons(report: &Report) -> Vec<(&str, &Blame)> {
    let outages = report.outages.iter().map(|outage| (outage.why.as_str(), &outage.blame));
    let lags = report.lags.iter().map(|lag| (lag.why.as_deref().unwrap_or(""), &lag.blame));
    let slow = report.slow_periods.iter().map(|period| (period.why.as_str(), &period.blame));
    outages.chain(lags).chain(slow).collect()
}

/// The reasons that accuse the software in a run. Text and data have to agree on them.
fn accusations(plan: &Plan) -> Vec<String> {
    let report = report_of(plan);
    let mut all = Vec::new();
    for (why, blame) in reasons(&report) {
        assert_eq!(why.contains(ACCUSATION), blame.has_waited, "{}, seed {}: {why}", plan.name, plan.seed);
        if blame.has_waited {
            all.push(format!("{}, seed {}: {why}", plan.name, plan.seed));
        }
    }
    all
}

fn assert_none_is_accused(plans: &[Plan]) {
    let is_correct = |plan: &&Plan| {
        plan.cluster.implementation == Implementation::Squall && plan.cluster.raft.bug.is_none()
    };
    let correct: Vec<&Plan> = plans.iter().filter(is_correct).collect();
    assert!(correct.len() * 2 > plans.len(), "most runs have no planted bug");

    let mut all = Vec::new();
    let run = |place: u64| accusations(correct[place as usize]);
    in_order(2, correct.len() as u64, run, |_, found| {
        all.extend(found);
        ControlFlow::Continue(())
    });
    assert!(all.is_empty(), "{}", all.join("\n"));
}

#[test]
#[ignore = "volume"]
fn no_shipped_scenario_accuses_a_correct_raft() {
    let read = |file| plan(&std::fs::read_to_string(file).expect("a scenario"));
    assert_none_is_accused(&scenarios().iter().map(read).collect::<Vec<_>>());
}

#[test]
fn no_random_run_accuses_a_correct_raft() {
    let mut plans = Vec::new();
    for file in std::fs::read_dir(path("scenarios/profiles")).expect("a folder") {
        let file = file.expect("a profile").path();
        let profile = hunt::shipped(&file.file_stem().expect("a name").to_string_lossy());
        for seed in some_of(0..40) {
            let mut plan = draw(&profile, seed);
            plan.cluster.raft.bug = None;
            plans.push(plan);
        }
    }
    assert_none_is_accused(&plans);
}

#[test]
fn planted_bugs_that_leave_work_undone_are_accused() {
    for (bug, wanted) in [
        ("timer-reset-on-refusal", "could have won, but did not campaign"),
        ("next-index-stuck", "nothing was committed"),
        ("truncate-always", "nothing was committed"),
        ("chunk-never-resent", "n3 crashed; then"),
    ] {
        let all = accusations(&shipped(&format!("bugs/{bug}")));
        assert!(all.iter().any(|why| why.contains(wanted)), "{bug}: {all:?}");
    }
}

fn scenario(fields: &str) -> Plan {
    plan(&format!(r#"(format: 1, name: "test", duration: "12s", {fields})"#))
}

/// The reason for the longest outage of a run, and the sorted names of the faults and settings that are
/// blamed.
fn longest_outage(plan: &Plan) -> (String, Vec<String>) {
    let report = report_of(plan);
    let outage = report.outages.iter().max_by_key(|outage| outage.length).expect("an outage");
    let blame = &outage.blame;
    assert!(!blame.has_waited, "{}", outage.why);
    assert_eq!(squall_findings::idle_candidate(plan, &report), None);
    (outage.why.clone(), names(blame))
}

fn names(blame: &Blame) -> Vec<String> {
    let name = |source: &Source| match source {
        Source::Fault(fault) => fault.name.clone(),
        Source::Setting(setting) => format!("{setting:?}"),
        other => panic!("{other:?}"),
    };
    let mut names: Vec<String> = blame.shares.iter().map(|share| name(&share.source)).collect();
    names.sort();
    names
}

/// n2 misses entries, and then the leader n1 crashes. Only n3 can succeed it.
fn only_n3_can_win(n3: &str, fault: &str) -> Plan {
    scenario(&format!(
        r#"cluster: (voters: 3, first_leader: 1, {n3} raft: (pre_vote: true)), clients: (count: 2, mix: (put: 1.0)),
        faults: [{fault} (id: "cut", at: "2s", for: "2s", do: Partition(cut: ["1-2"])),
                 (id: "crash", at: "3s", do: Crash(Node(1)))]"#
    ))
}

#[test]
fn a_witness_with_the_latest_entries_is_blamed() {
    let (why, blamed) = longest_outage(&only_n3_can_win("nodes: [(node: 3, witness: true)],", ""));
    assert_eq!(blamed, ["Witness", "crash", "cut"]);
    assert!(why.ends_with("only the witness n3 had the latest entries, but a witness never leads"), "{why}");
}

#[test]
fn a_long_timer_is_blamed_on_the_fault_or_the_setting_that_made_it() {
    let timer = r#"election_timeout: ("60s", "61s")"#;
    let fault = format!(r#"(id: "timer", at: "1s", do: Configure(target: Node(3), raft: ({timer}))),"#);
    let (why, blamed) = longest_outage(&only_n3_can_win("", &fault));
    assert_eq!(blamed, ["crash", "timer"], "n3 refuses pre-votes for a minute, with or without the cut");
    assert!(why.contains("the election timeout of n3 was set to 60s to 61s"), "{why}");

    let (why, blamed) = longest_outage(&only_n3_can_win(&format!("nodes: [(node: 3, {timer})],"), ""));
    assert_eq!(blamed, ["ElectionTimeout", "crash"]);
    assert!(why.contains("n3 has an election timeout of 60s to 61s"), "{why}");

    let mut uncut = only_n3_can_win("", &fault);
    uncut.faults.retain(|fault| fault.id.as_deref() != Some("cut"));
    assert_eq!(longest_outage(&uncut).1, ["crash", "timer"]);
}

#[test]
fn a_priority_is_blamed_if_its_node_can_not_win_itself() {
    let (why, blamed) = longest_outage(&scenario(
        r#"cluster: (voters: 3, priorities: [0, 0, 5], nodes: [(node: 3, election_timeout: ("60s", "61s"))]),
        faults: [(id: "crash", at: "0s", do: Crash(Node(1)))]"#,
    ));
    assert_eq!(blamed, ["ElectionTimeout", "Priority", "crash"]);
    assert!(why.contains("n3 refused candidates of a lower priority"), "{why}");
}

#[test]
fn distance_is_blamed_with_the_fault_that_took_the_near_voter() {
    let report = report_of(&scenario(
        r#"cluster: (voters: 3, first_leader: 1, raft: (election_timeout: ("150ms", "900ms"), pre_vote: true),
            disk: (flush: Constant("10ms"))),
        network: (
            sites: [(name: "here", nodes: [1, 2], clients: 1), (name: "there", nodes: [3])],
            between: [(sites: ("here", "there"), latency: Uniform("70ms", "73ms"))],
        ),
        clients: (count: 1, arrival: ClosedLoop(think: "300ms"), mix: (put: 1.0)),
        faults: [(id: "crash", at: "2s", do: Crash(Node(2)))]"#,
    ));
    let outage = report.outages.last().expect("an outage");
    assert_eq!(names(&outage.blame), ["Distance", "crash"], "{}", outage.why);
    assert_eq!(
        outage.why,
        "n2 was down, and each commit needed a round trip of 140ms to 146ms from n1 to n3"
    );
}

#[test]
fn a_leader_that_is_set_to_give_snapshots_up_is_not_accused() {
    let report = report_of(&scenario(
        r#"cluster: (voters: 3, first_leader: 1,
            raft: (snapshot_every: 2000, snapshot_transfer: "1s", snapshot_timeout: "500ms")),
        clients: (count: 2, arrival: OpenLoop(rate: 30)),
        faults: [(at: "1s", for: "3s", do: Crash(Node(3))), (at: "4s", do: Crash(Node(2)))]"#,
    ));
    let all = reasons(&report);
    assert!(all.iter().all(|(_, blame)| !blame.has_waited), "{all:?}");
    assert!(all.iter().any(|(why, _)| why.ends_with("snapshots got through")), "{all:?}");
}

#[test]
fn compaction_and_timers_that_are_too_alike_are_blamed() {
    for (name, setting) in [
        ("incidents/snapshot-loop", Setting::Compaction),
        ("incidents/equal-election-timeouts", Setting::TimeoutRange),
    ] {
        let report = report_of(&shipped(name));
        let all = reasons(&report);
        let mut shares = all.iter().flat_map(|(_, blame)| &blame.shares);
        assert!(shares.any(|share| share.source == Source::Setting(setting)), "{name}: {all:?}");
    }
}
