//! An outage of all clients means that nobody was served.

use crate::common::{plan, some_of};
use squall::report::ExtendedReport;
use squall::runner::extended_report;
use squall::time::Duration;

/// A run in which the group `near` asks the leader, and `far` only a follower.
fn run(seed: u64, rate: u32, fault: &str) -> ExtendedReport {
    extended_report(&plan(&format!(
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
            assert_eq!(report.client_outages, [], "seed {seed}, rate {rate}");
            assert_eq!(report.outages.len(), 1, "seed {seed}, rate {rate}: only the cold start is a phase");

            let worst = report.worst_group().expect("there are groups");
            assert_eq!(worst.name, Some("far"));
            assert!(worst.downtime() > Duration::from_secs(20), "seed {seed}, rate {rate}");
        }
    }
}

#[test]
fn a_group_that_hardly_asks_hides_no_outage_of_the_others() {
    for seed in some_of(0..100) {
        let report = extended_report(&plan(&format!(
            r#"(format: 1, name: "groups", duration: "12s", seed: {seed}, cluster: (voters: 3),
                clients: (count: 20, arrival: OpenLoop(rate: 10), groups: [(name: "monitor", count: 1)]),
                faults: [(at: "3s", for: "5s", do: Crash(All))])"#
        )));
        assert!(report.clients.longest_outage > Duration::from_secs(4), "seed {seed}: {:?}", report.clients);
    }
}
