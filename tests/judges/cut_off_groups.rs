//! An outage of all clients means that nobody was served.

use super::twin;
use crate::common::{plan, report_of, some_of};
use crate::fuzzer::innocents::asked_seeds;
use squall_core::rng::{Stream, below};
use squall_core::time::{Duration, Time};
use squall_report::Report;

/// A run in which the group `near` asks the leader, and `far` only a follower.
fn run(seed: u64, rate: u32, fault: &str) -> Report {
    report_of(&plan(&format!(
        r#"(format: 1, name: "groups", duration: "40s", seed: {seed},
            cluster: (like: Etcd, voters: 3, first_leader: 1),
            clients: (count: 2, arrival: OpenLoop(rate: {rate}), timeout: "2s", groups: [
                (name: "near", count: 1, nodes: [1], beside: 1), (name: "far", count: 1, nodes: [3], beside: 3)]),
            faults: [(at: "5s", for: "30s", do: {fault})])"#
    )))
}

#[test]
fn the_pauses_of_a_group_that_is_served_are_no_downtime_at_any_rate() {
    for seed in some_of(0..30) {
        for rate in [2, 4, 20] {
            let report = run(seed, rate, "Partition(isolate: Node(3))");

            // Once it is back, the far group may be served and then stall, while the other does not ask.
            let healed = Time::ZERO + Duration::from_secs(35);
            assert!(
                report.client_outages.iter().all(|outage| outage.from > healed),
                "seed {seed}, rate {rate}"
            );
            let phases = report.outages.iter().filter(|phase| phase.from < healed).count();
            assert_eq!(phases, 1, "seed {seed}, rate {rate}: only the cold start is a phase");

            let worst = report.worst_group().expect("there are groups");
            assert_eq!(worst.name, Some("far"));
            assert!(worst.downtime() > Duration::from_secs(20), "seed {seed}, rate {rate}");
        }
    }
}

#[test]
fn a_group_that_hardly_asks_hides_no_outage_of_the_others() {
    for seed in some_of(0..100) {
        let report = report_of(&plan(&format!(
            r#"(format: 1, name: "groups", duration: "12s", seed: {seed}, cluster: (voters: 3),
                clients: (count: 20, arrival: OpenLoop(rate: 10), groups: [(name: "monitor", count: 1)]),
                faults: [(at: "3s", for: "5s", do: Crash(All))])"#
        )));
        assert!(report.clients.longest_outage > Duration::from_secs(4), "seed {seed}: {:?}", report.clients);
    }
}

#[test]
fn naming_clients_as_groups_changes_no_overall_figure() {
    for seed in some_of(0..100) {
        let fault = ["Pause(Node(3))", "Crash(Leader)", "Partition(isolate: Random)"][seed as usize % 3];
        let rate = [1, 3, 10, 40][seed as usize % 4];
        let groups = r#"groups: [(name: "a", count: 1), (name: "b", count: 1), (name: "c", count: 1)]"#;
        let [unnamed, named] = ["", groups].map(|groups| {
            report_of(&plan(&format!(
                r#"(format: 1, name: "groups", duration: "35s", seed: {seed},
                    cluster: (like: Nomad, voters: 3, first_leader: 1),
                    clients: (count: 3, arrival: OpenLoop(rate: {rate}), timeout: "30s", start: "3s", {groups}),
                    faults: [(at: "5s", for: "25s", do: {fault})])"#
            )))
        });
        assert_eq!(unnamed.clients, named.clients, "seed {seed}");
        assert_eq!(unnamed.client_outages, named.client_outages, "seed {seed}");
    }
}

#[test]
fn the_twin_agrees_on_drawn_groups_and_faults() {
    let actions =
        ["Partition(isolate: Random)", "Crash(Random)", "Pause(Leader)", "Crash(All)", "Deaf(Random)"];
    for seed in asked_seeds().unwrap_or_else(|| some_of(0..200)) {
        let mut stream = Stream::new(seed, "groups", 0, 0);
        let mut draw = |bound: u64| below(stream.word(), bound);

        let faults = [(); 3].map(|()| {
            let (at, length, action) = (500 + draw(8_000), 100 + draw(5_000), actions[draw(5) as usize]);
            format!(r#"(at: "{at}ms", for: "{length}ms", overlap: true, do: {action})"#)
        });
        let groups = [1, 2, 3].map(|node| format!(r#"(name: "at-{node}", count: 1, beside: {node})"#));
        let arrival = match draw(3) {
            0 => format!(r#"ClosedLoop(think: "{}ms")"#, 50 + draw(1_000)),
            _ => format!("OpenLoop(rate: {})", 1 + draw(20)),
        };
        let plan = plan(&format!(
            r#"(format: 1, name: "drawn", duration: "15s", seed: {seed}, cluster: (voters: 3),
                clients: (count: {}, arrival: {arrival}, timeout: "{}ms", groups: [{}]), faults: [{}],
                expect: [Availability(at_least: 0.8), Returns(within: "1s", after: At("5s"))])"#,
            3 + draw(2),
            300 + draw(3_000),
            groups[..1 + draw(3) as usize].join(", "),
            faults.join(", ")
        ));
        assert_eq!(twin::compare(&plan, &mut twin::Verdicts::new()), [""; 0]);
    }
}
