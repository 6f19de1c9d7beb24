//! Clients that wait too long, or retry too much.

use super::{explained, helps, is_reason, was_tried};

/// A node that can serve 50 requests per second, and gets `rate` from clients that retry.
fn loaded_node(rate: u32, fault: &str) -> String {
    format!(
        r#"duration: "16s", cluster: (voters: 1, first_leader: 1, host: (cost_per_frame: "20ms")),
        clients: (count: 2, arrival: OpenLoop(rate: {rate}), timeout: "2s", retry_after: "300ms",
            sessions: true),
        faults: [(at: "2s", for: "2s", do: {fault})],
        expect: [Downtime(at_most: "2s", during: Between("12s", "16s"))]"#
    )
}

#[test]
#[ignore = "slow"]
fn a_retry_storm_is_named_and_gets_its_defences_whatever_triggered_it() {
    for trigger in ["Pause(All)", "DiskStall(All)"] {
        let answer = explained(&loaded_node(20, trigger), 10);
        assert!(is_reason(&answer, "retries"), "{answer:#}");
        assert!(helps(&answer, "retry budget"), "{answer:#}");
        assert!(was_tried(&answer, "inboxes that refuse"), "{answer:#}");
        assert!(was_tried(&answer, "circuit breakers in the clients"), "{answer:#}");
    }
}

#[test]
fn retries_are_not_blamed_if_the_queue_drains_or_overflows_anyway() {
    for rate in [3, 150] {
        let answer = explained(&loaded_node(rate, "Pause(All)"), 0);
        assert!(!is_reason(&answer, "retries"), "{answer:#}");
    }
}

#[test]
fn patient_clients_of_a_real_system_get_a_timeout_that_fits_the_goal() {
    for (goal, timeout) in [("4s", "1s"), ("6s", "1.5s")] {
        let fields = format!(
            r#"duration: "12s", cluster: (like: Etcd, voters: 3, first_leader: 1),
            clients: (count: 4, arrival: ClosedLoop(think: "200ms"), timeout: "9s"),
            faults: [(at: "2s", do: Pause(Leader))], expect: [Downtime(of: Writes, at_most: "{goal}")]"#
        );
        let answer = explained(&fields, 10);
        assert!(helps(&answer, &format!("a client timeout of {timeout}")), "{answer:#}");
    }
}
