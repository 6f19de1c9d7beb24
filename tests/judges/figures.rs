//! The report and the expectations give one figure for one thing, and groups of clients have their own.

use crate::common::{plan, report_of};
use squall_core::time::Duration;
use squall_judges::GroupService;
use squall_judges::format::rounded_alike;
use squall_report::Report;

fn run(rest: &str, seed: u64) -> Report {
    report_of(&plan(&format!(r#"(format: 1, name: "test", seed: {seed}, {rest})"#)))
}

fn assert_says(report: &Report, place: usize, text: &str) {
    let why = &report.expectations[place].why;
    assert!(why.replace(',', "").contains(text), "seed {}: {text:?} is not in {why:?}", report.seed);
}

#[test]
fn a_lag_is_exact_however_long_the_timers_are() {
    for (down, entries) in [(20, Some(280)), (14, None), (17, None)] {
        let rest = format!(
            r#"duration: "60s", cluster: (voters: 3, first_leader: 1, raft: (heartbeat: "2s", election_timeout: ("10s", "20s"))),
            clients: (count: 1, arrival: OpenLoop(rate: 10), mix: (put: 1.0)),
            faults: [(at: "{down}s", until: "48s", do: Crash(Node(3)))], expect: [Lag(at_most: 1)]"#
        );
        let report = run(&rest, 0);
        let [lag] = &report.lags[..] else { panic!("{:?}", report.lags) };
        assert_says(&report, 0, &format!("the greatest lag was {} entries", entries.unwrap_or(lag.entries)));
        assert_eq!(lag.entries, entries.unwrap_or(lag.entries));
        assert!(lag.from.nanos().abs_diff(down * 1_000_000_000) < 500_000_000, "{lag:?}");
    }
}

#[test]
fn the_report_has_the_lag_that_the_expectation_measures() {
    for (cluster, faults) in [
        ("", r#"(at: "1s", for: "2s", do: Crash(Node(3)))"#),
        ("", r#"(at: "1s", do: Crash(Node(3)))"#),
        (
            "",
            r#"(at: "1s", for: "1s", do: Pause(Node(3))), (at: "2500ms", for: "2s", do: ApplyStall(Node(3)))"#,
        ),
        ("raft: (snapshot_every: 2000)", r#"(at: "1s", for: "2s", do: Deaf(Node(3)))"#),
        ("", r#"(at: "2s", for: "1s", do: Reinstall(Node(3)))"#),
        ("", r#"(at: "1s", do: Crash(Node(3))), (at: "3s", do: Remove(Node(3)))"#),
    ] {
        for seed in 0..4 {
            let rest = format!(
                r#"duration: "5s", cluster: (voters: 3, first_leader: 1, {cluster}), clients: (count: 2),
                faults: [{faults}], expect: [Lag(node: 3, at_most: 1)]"#
            );
            let report = run(&rest, seed);
            let entries = report.lags.iter().filter(|lag| lag.node.0 == 3).map(|lag| lag.entries).max();
            assert_says(&report, 0, &format!("lag was {} entries", entries.expect("n3 lags")));
            if faults.ends_with("do: Crash(Node(3)))") && !faults.contains("for") {
                assert_eq!(
                    (report.laggards[0].since, report.laggards[0].entries),
                    (report.lags[0].from, report.lags[0].entries)
                );
            }
        }
    }
}

#[test]
fn groups_have_the_figures_that_their_expectations_measure() {
    let rest = r#"duration: "8s", cluster: (voters: 5, first_leader: 1),
        clients: (count: 5, arrival: OpenLoop(rate: 100), groups: [(name: "west", count: 2, beside: 3), (name: "east", count: 2, beside: 1)]),
        faults: [(at: "2s", for: "4s", do: Partition(groups: [[Nodes([1, 2])], [Rest]]))],
        expect: [Downtime(at_most: "1s"), Downtime(clients: "east", at_most: "1s"), AvailabilityFor(clients: "east", at_least: 0.9),
            Latency(clients: "east", percentile: 50, at_most: "1s"), Availability(at_least: 0.1, during: Run)]"#;
    for seed in 0..4 {
        let report = run(rest, seed);
        let groups: Vec<&GroupService> = report.groups.iter().filter(|it| it.client.is_none()).collect();
        let names: Vec<_> = groups.iter().map(|it| (it.name, it.clients)).collect();
        assert_eq!(names, [(Some("west"), 2), (Some("east"), 2), (None, 1)]);
        let (east, service) = (groups[1], &report.service);
        assert_eq!(report.worst_group().and_then(|it| it.name), Some("east"));
        assert!(east.downtime() > Duration::from_millis(3_900), "{east:?}");
        assert_eq!(groups.iter().map(|it| it.invoked).sum::<u64>(), service.invoked);
        let longest = service.windows.iter().map(|it| it.length()).max().expect("an election");
        let shown = |length| rounded_alike(length, |_| ());
        assert_says(&report, 0, &format!("without service was {} ", shown(longest)));
        assert_says(&report, 1, &format!("without service was {} ", shown(east.downtime())));
        assert_says(&report, 2, &format!("; {} of", east.done));
        let median = east.figures.latency_p50.map_or("no p50".into(), |it| format!("p50 was {}", shown(it)));
        assert_says(&report, 3, &median);
        assert_says(&report, 4, &format!("; {} of {} operations", service.done, report.clients.operations));
    }
}

#[test]
fn a_client_in_no_group_is_reported_if_it_alone_is_cut_off() {
    let with = |clients: &str, faults: &str| {
        let cluster = r#"duration: "8s", cluster: (voters: 3, first_leader: 1)"#;
        run(&format!("{cluster}, clients: ({clients}), faults: [{faults}]"), 3).groups
    };
    // With this seed some clients ask the paused node first, and wait for their whole timeout.
    let stuck = with(
        r#"count: 6, start: "1s", arrival: ClosedLoop(think: "5ms"), timeout: "5s""#,
        r#"(at: "500ms", do: Pause(Node(3)))"#,
    );
    assert!((1..6).contains(&stuck.len()), "{stuck:?}");
    assert!(
        stuck.iter().all(|it| it.client.is_some() && it.downtime() >= Duration::from_millis(5_000)),
        "{stuck:?}"
    );
    assert_eq!(with("count: 6", ""), []);
    assert_eq!(with("count: 6", r#"(at: "2s", for: "3s", do: Crash(All))"#), [], "nobody was served");
}

#[test]
fn a_downtime_of_writes_is_that_of_the_clients_who_write() {
    let rest = r#"duration: "3s", cluster: (voters: 3, first_leader: 1),
        clients: (count: 2, groups: [(name: "w", mix: (put: 0.5, cas: 0.5)), (name: "r", mix: (get: 1.0), local_reads: true)]),
        faults: [(at: "1s", for: "1s", do: DiskStall(All))],
        expect: [Downtime(clients: "w", at_most: "500ms"), Downtime(of: Writes, at_most: "500ms"),
                 Downtime(of: Writes, clients: "w", at_most: "500ms"), Downtime(clients: "r", at_most: "500ms")]"#;
    let report = run(rest, 0);
    let of_writers = report.expectations[0].measured.shortfall.as_ref().expect("writes stall");
    assert_eq!(
        [
            report.expectations[1].measured.shortfall.as_ref(),
            report.expectations[2].measured.shortfall.as_ref()
        ],
        [Some(of_writers); 2]
    );
    assert_eq!(report.expectations[3].measured.shortfall.as_ref(), None, "readers are served");

    // Shrinking writes plans as text.
    let read = plan(&format!(r#"(format: 1, name: "test", {rest})"#));
    assert_eq!(plan(&squall_language::scenario::write(&read)).expectations, read.expectations);
}

#[test]
fn breakers_of_clients_are_blamed_only_if_they_bar_the_leader() {
    let blamed = |fault: &str| {
        let rest = format!(
            r#"duration: "4s", cluster: (voters: 3, first_leader: 1, host: (cost_per_frame: "100us")),
            clients: (count: 2, retry_after: "50ms", sessions: true, breaker: (window: 2, cool_down: "2s")),
            faults: [(id: "f", at: "1s", for: "300ms", do: {fault})]"#
        );
        let report = run(&rest, 0);
        assert!(report.counters.breakers.opened > 0, "{fault}");
        let outage =
            report.outages.iter().find(|outage| outage.why.contains("breakers kept clients from n1"));
        outage.map(|outage| outage.blame.main_fault().map(str::to_owned))
    };
    for fault in ["ApplyStall(Leader)", "Slow(Leader, 200)", "DiskStall(Nodes([2, 3]))"] {
        assert_eq!(blamed(fault), Some(Some("f".into())), "{fault}");
    }
    assert_eq!(blamed("Crash(Leader)"), None, "another node leads");
}
