//! What holds of the record of elections for drawn clusters and faults.

use super::super::comparisons::json;
use super::super::written;
use crate::common::{plan, records, report_of, some_of};
use crate::fuzzer::innocents::asked_seeds;
use crate::judges::twin::elections::Trace;
use serde_json::Value;
use squall_core::plan::{Cell, Measure, Plan};
use squall_core::rng::{Stream, below};
use squall_core::time::Time;
use squall_runner::study::{Measured, WatchedElection};
use squall_runner::watched_trial;
use std::collections::BTreeMap;

/// `{}` stands for the length of a fault.
const FAULTS: [&str; 16] = [
    r#"for: "{}", do: Delay(links: Leader, by: "1s")"#,
    r#"for: "{}", do: Delay(links: Leader, by: "200ms")"#,
    r#"for: "{}", do: Lose(links: Leader, rate: 0.99)"#,
    r#"for: "{}", do: Lose(links: Leader, rate: 0.7)"#,
    r#"for: "{}", do: Lose(links: All, rate: 0.6)"#,
    r#"for: "{}", do: Corrupt(links: Leader, rate: 0.9, kind: BitFlip(1, 2))"#,
    r#"for: "{}", do: Pause(Leader)"#,
    r#"for: "{}", do: Pause(Majority)"#,
    r#"for: "{}", do: Crash(Leader)"#,
    r#"for: "{}", do: Partition(isolate: Leader)"#,
    r#"for: "{}", do: Partition(isolate: Follower(1))"#,
    "do: Transfer(Follower(1))",
    "do: StepDown(Leader)",
    "do: Remove(Leader)",
    "do: Remove(Follower(1))",
    "do: AddVoter(Node(SPARE))",
];

/// A cluster with three faults, of which the first comes at 3 s. `more` are further faults.
fn scenario(seed: u64, more: &str) -> String {
    let mut stream = Stream::new(seed, "elections", 0, 0);

    // Some faults can't overlap.
    let mut drawn = std::iter::repeat_with(|| draw(&mut stream, seed, more)).take(100);
    drawn.find(|text| squall_language::scenario::read(text).is_ok()).expect("a valid scenario")
}

fn draw(stream: &mut Stream, seed: u64, more: &str) -> String {
    let mut one_of = |choices: &[&'static str]| choices[below(stream.word(), choices.len() as u64) as usize];

    let voters: u32 = one_of(&["3", "4", "5", "7"]).parse().expect("a number");
    let options = one_of(&["", "pre_vote: true", "check_quorum: true", "pre_vote: true, check_quorum: true"]);
    let timeouts = one_of(&[r#""150ms", "300ms""#, r#""150ms", "200ms""#, r#""400ms", "800ms""#]);
    let latency = one_of(&[r#""1ms", "5ms""#, r#""8ms", "12ms""#]);
    let clients = one_of(&["", "clients: (count: 2, arrival: OpenLoop(rate: 20)),"]);

    let faults = ["3s", one_of(&["3100ms", "4s", "5s"]), one_of(&["6s", "9700ms", "9900ms"])].map(|at| {
        // The last fault lasts to the end of the run.
        let lasts = ["6s", "9700ms", "9900ms"].contains(&at);
        let fault = one_of(&FAULTS)
            .replacen(r#"for: "{}","#, "", lasts.into())
            .replace("{}", one_of(&["20ms", "200ms", "600ms", "2s"]));
        format!(r#"(at: "{at}", {}),"#, fault.replace("SPARE", &(voters + 1).to_string()))
    });
    format!(
        r#"(format: 1, name: "drawn", seed: {seed}, duration: "10s", {clients}
        cluster: (voters: {voters}, spares: 1, raft: (election_timeout: ({timeouts}), {options})),
        network: (default: (latency: ({latency}))), faults: [{} {more}])"#,
        faults.concat()
    )
}

/// The election that a study measures in a run.
fn watched(plan: &Plan, measure: Measure, seed: u64) -> WatchedElection {
    let run =
        watched_trial(&Cell { values: Vec::new(), plan: plan.clone(), measure }, seed).expect("no panic");
    let Measured::Election(election) = run.measured else { panic!("{measure:?} measures no election") };
    election
}

/// The figures of it that a report has too.
fn figures_of(election: WatchedElection) -> [Option<u64>; 5] {
    let [detect, elect] = [election.detect, election.elect].map(|time| time.map(|time| time.nanos()));
    [detect, elect, election.terms, election.split_votes, election.lone_losers]
}

#[test]
fn a_naive_twin_agrees_with_run_and_study() {
    let mut seen: BTreeMap<String, u64> = BTreeMap::new();
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..120)) {
        let text = scenario(seed, "");
        let plan = plan(&text);
        let twin = Trace::new(&plan, &records(&plan, seed), Time::ZERO + plan.duration).record();

        let (_folder, file) = written(&text);
        let run = &json(&["run", &file])["runs"][0];
        let counts = ["/election_figures/split_votes", "/election_figures/lone_losers"];
        for key in ["/cold_start", "/failovers", "/interruptions"].into_iter().chain(counts) {
            assert_eq!(run.pointer(key), twin.pointer(key), "{key} of {text}");
        }

        let periods =
            ["failovers", "interruptions"].into_iter().flat_map(|key| twin[key].as_array().expect("a list"));
        let lengths = periods.chain([&twin["cold_start"]]).filter_map(|period| period["length_ns"].as_u64());
        assert_eq!(run["liveness"]["leaderless_ns"], lengths.sum::<u64>(), "{text}");

        let study = |measure| watched(&plan, measure, seed);
        let figures = |election: &Value| {
            ["detect_ns", "elect_ns", "rounds", "split_votes", "lone_losers"]
                .map(|key| election[key].as_u64())
        };
        let first = study(Measure::FirstLeader);
        assert_eq!(figures_of(first), figures(&twin["cold_start"]), "{text}");

        let failovers = twin["failovers"].as_array().expect("a list");
        let nanos = |value: &Value| value.as_u64().expect("a time");
        let ends_after_fault =
            |period: &&Value| nanos(&period["from_ns"]) + nanos(&period["length_ns"]) > 3_000_000_000;
        let after = study(Measure::Election { after: 0 });
        match failovers.iter().find(ends_after_fault) {
            None => assert_eq!((after.total, after.is_failover), (None, Some(false)), "{text}"),
            // The trial ends once the leader has outlasted its fault.
            Some(failover) if after.is_failover == Some(false) => {
                let resumed = twin["interruptions"].as_array().expect("a list").iter().find(ends_after_fault);
                assert!(nanos(&resumed.expect(&text)["from_ns"]) < nanos(&failover["from_ns"]), "{text}");
            }
            Some(failover) if failover["unfinished"] == true => assert_eq!(after.total, None, "{text}"),
            Some(failover) => {
                assert_eq!(figures_of(after), figures(failover), "{text}")
            }
        }

        for failover in failovers {
            *seen.entry(failover["reason"].to_string()).or_default() += 1;
            *seen.entry("unfinished".into()).or_default() += u64::from(failover["unfinished"] == true);
            *seen.entry("split votes".into()).or_default() += nanos(&failover["split_votes"]);
        }
    }
    println!("{seen:?}");
    assert!(seen.len() == 5 && seen.values().all(|times| *times > 0));
}

#[test]
fn pauses_that_cause_no_election_add_no_failover() {
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..300)) {
        // The run ends in the last pause.
        let pauses = [2_500, 5_500 + seed % 1_000, 7_000]
            .map(|at| format!(r#"(at: "{at}ms", for: "{}ms", do: Pause(Leader)),"#, 2 + seed % 60));
        let mut paused = plan(&scenario(seed, &(pauses.concat() + r#"(at: "9990ms", do: Pause(Leader))"#)));

        // Whatever else happens, each finished failover has a newly elected leader.
        let whole = report_of(&paused);
        let finished = whole.election_record.failovers().iter().filter(|failover| !failover.is_unfinished());
        assert!((finished.count() as u64) < whole.counters.elections, "seed {seed}");

        paused.faults.drain(..3);
        let with = report_of(&paused).election_record;
        paused.faults.clear();
        assert_eq!(
            with.failovers().len(),
            report_of(&paused).election_record.failovers().len(),
            "seed {seed}"
        );
        assert_eq!(with.interruptions.len(), 4, "seed {seed}");
    }
}

#[test]
fn a_study_counts_the_failover_of_a_leader_that_was_heard_again_but_not_followed() {
    let text = r#"(format: 1, name: "drawn", duration: "10s", clients: (count: 2, arrival: OpenLoop(rate: 20)),
        cluster: (voters: 4, spares: 1, raft: (election_timeout: ("400ms", "800ms"))),
        network: (default: (latency: ("8ms", "12ms"))),
        faults: [(at: "3s", for: "200ms", do: Partition(isolate: Leader)),
            (at: "3100ms", for: "2s", do: Corrupt(links: Leader, rate: 0.9, kind: BitFlip(1, 2)))])"#;
    let election = watched(&plan(text), Measure::Election { after: 0 }, 8_810_014);
    assert_eq!(election.is_failover, Some(true));
}
