//! Mistakes with the remedies that are right for them.

use super::meaning;
use crate::scenario::read;
use crate::scenario::vocabulary::Language;

/// A scenario with a part of its text in the place that its first word names.
fn scenario(part: &str) -> String {
    let (place, part) = part.split_once(' ').expect("a place and a part");
    let at = |name: &str| if name == place { part } else { "" };
    let or = |name: &str, usual: &'static str| if name == place { part } else { usual };
    format!(
        r#"(format: 1, name: "x", duration: "20s", cluster: (voters: 3, spares: 1, {} raft: ({})),
        network: (default: ({})), clients: ({}), faults: [(id: "cut", {}, do: {})], expect: [{}])"#,
        at("cluster"),
        at("raft"),
        at("link"),
        or("clients", "count: 1"),
        or("fault", r#"at: "5s""#),
        or("do", "Crash(Leader)"),
        at("expect"),
    )
}

/// What was written, and what it becomes.
const REPLACED: &[(&str, &str)] = &[
    ("do Replace(3, n4)", "Replace(3, 4)"),
    (r#"do Crash(["n1", "n3"])"#, "Crash(Nodes([1, 3]))"),
    ("do Crash(Node(1, 3))", "Crash(Nodes([1, 3]))"),
    ("do Crash(Node(1), Node(3))", "Crash(Nodes([1, 3]))"),
    ("do Crash(Node(Leader))", "Crash(Leader)"),
    ("do Kill(follower2)", "Crash(Follower(2))"),
    ("do Lose(Leader, 5%)", "Lose(Leader, 0.05)"),
    (r#"do Partition(cut: "n1 -> Leader")"#, r#"Partition(cut: "1>leader")"#),
    ("do Drift(nodes: All, ppm: -2%)", "Drift(nodes: All, ppm: -20000)"),
    (r#"do Skew(nodes: All, ahead: "-3s")"#, r#"Skew(nodes: All, back: "3s")"#),
    ("link bandwidth: 1Gbit", "bandwidth: 125000000"),
    ("link bandwidth: 100 Mbit/s", "bandwidth: 12500000"),
    ("link bandwidth: 10Mbps", "bandwidth: 1250000"),
    ("link bandwidth: 10 MB/s", "bandwidth: 10000000"),
    ("link bandwidth: 2,500,000", "bandwidth: 2500000"),
    ("link bandwidth: 10 gigabit", "bandwidth: 1250000000"),
    ("link loss: 1/50", "loss: 0.02"),
    (r#"link latency: Uniform("1ms".."3ms")"#, r#"latency: Uniform("1ms", "3ms")"#),
    (r#"link latency: "1ms" .. "3ms""#, r#"latency: Uniform("1ms", "3ms")"#),
    ("do Restart(Node(2))", "Stop(target: Node(2))"),
    (r#"fault at: "1s", duration: "2s""#, r#"at: "1s", for: "2s""#),
    ("clients count: 1, breaker: off", "count: 1, breaker: None"),
    ("clients number: 7", "count: 7"),
    (r#"fault at: Elected(2), after: "1s""#, r#"when: Elected(2), after: "1s""#),
    (r#"expect LeaderWithin(within: "3s", after: Start)"#, r#"LeaderWithin(bound: "3s", after: Start)"#),
    ("link bandwidth: 3e6", "bandwidth: 3000000"),
    ("link loss: 0,25", "loss: 0.25"),
    ("link loss: 0.07%", "loss: 0.0007"),
    ("link latency: 7ms", r#"latency: Constant("7ms")"#),
    (r#"link latency: "3-9ms""#, r#"latency: Uniform("3ms", "9ms")"#),
    (r#"link latency: Uniform(to: "9ms", from: "3ms")"#, r#"latency: Uniform("3ms", "9ms")"#),
    ("raft max_batch_bytes: 1.5MiB", "max_batch_bytes: 1572864"),
    (r#"raft election_timeout: "200ms".."400ms""#, r#"election_timeout: ("200ms", "400ms")"#),
    (r#"raft election_timeout: "200ms", "400ms""#, r#"election_timeout: ("200ms", "400ms")"#),
    (r#"raft heartbeat: "20 MS""#, r#"heartbeat: "20ms""#),
    ("clients count: 2, arrival: OpenLoop(600/min)", "count: 2, arrival: OpenLoop(10)"),
    (r#"fault when: "7s""#, r#"at: "7s""#),
    ("fault when: LeaderElected", "when: On(event: LeaderElected)"),
    (r#"expect Latency(percentile: 99.9%, at_most: "1s")"#, r#"Latency(percentile: 99.9, at_most: "1s")"#),
    (r#"expect Progress("cut")"#, r#"Progress(Fault("cut"))"#),
];

/// What was written, and the example that is made of it.
const GUESSED: &[(&str, &str)] = &[
    ("expect Availability(0.99)", "Availability(at_least: 0.99)"),
    (r#"expect LeaderWithin(bound: "3s")"#, r#"LeaderWithin(bound: "3s", after: Start)"#),
    ("do Replace(old: Node(3))", "Replace(old: Node(3), new: 4)"),
    ("do Partition([[1, 2], [3, 4]])", "Partition(groups: [[Node(1), Node(2)], [Node(3), Node(4)]])"),
    ("clients count: 1, breaker: true", "count: 1, breaker: (window: 20)"),
    ("expect NodeCrashed", "Sometimes(NodeCrashed)"),
    ("raft heartbeat: 0.1", r#"heartbeat: "0.1s""#),
    ("raft election_timeout: 300", r#"election_timeout: ("300ms", "600ms")"#),
    ("expect LeaderChanges(4)", "LeaderChanges(at_most: 4)"),
    (r#"fault at: "1s", for: 500"#, r#"at: "1s", for: "500ms""#),
    (r#"raft election_timeout: "400ms""#, r#"election_timeout: ("400ms", "800ms")"#),
    ("cluster priorities: 2,", "priorities: [2, 2, 2, 2],"),
    ("link latency: 7", r#"latency: Constant("7ms")"#),
];

#[test]
fn a_remedy_is_the_value_that_was_written() {
    let mut wrong = Vec::new();
    for (cases, is_certain) in [(REPLACED, true), (GUESSED, false)] {
        for (written, right) in cases {
            let text = scenario(written);
            let errors = meaning(&text, Language::Scenario).expect_err(written);
            let [error] = &errors[..] else { panic!("{written}: {errors:?}") };
            let expected = scenario(&format!("{} {right}", written.split(' ').next().expect("a place")));
            assert!(read(&expected).is_ok(), "{right}");
            if error.change().and_then(|change| change.apply(&text)) != Some(expected)
                || error.replacement().is_some() != is_certain
                || error.help().contains("example") == is_certain
            {
                wrong.push(format!("{written}: {}: {:?}", error.help(), error.change()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn what_can_not_be_carried_over_gets_an_example() {
    for written in [
        "do Replace(old: Node(3), new: Follower(1))",
        r#"link bandwidth: "fast""#,
        r#"raft snapshot_every: "10s""#,
        r#"fault at: Uniform("1s", "2s")"#,
        "clients count: 2.5",
    ] {
        let errors = meaning(&scenario(written), Language::Scenario).expect_err(written);
        assert!(errors[0].change().is_none() && errors[0].help().contains("example"), "{errors:?}");
    }
}

#[test]
fn distributions_are_read_with_names_and_without() {
    for (one, other) in [
        (r#"Normal("35ms", "2ms")"#, r#"Normal(deviation: "2ms", mean: "35ms")"#),
        (r#"Uniform("1ms", "5ms")"#, r#"Uniform(max: "5ms", min: "1ms")"#),
        (r#"Constant("1ms")"#, r#"Constant(time: "1ms")"#),
        (r#"Exponential("2ms")"#, r#"Exponential(mean: "2ms")"#),
        (r#"Exponential("1ms", "2ms", "9ms")"#, r#"Exponential(min: "1ms", mean: "2ms", max: "9ms")"#),
    ] {
        let [one, other] = [one, other].map(|it| read(&scenario(&format!("link latency: {it}"))).expect(it));
        assert_eq!(one, other);
    }
}

#[test]
fn the_proposed_time_to_settle_fits_the_faults_and_expectations() {
    for (fault, bound, from) in [("2s", "1s", "15s"), ("12s", "1s", "17s"), ("2s", "9s", "11s")] {
        let text = scenario(&format!(r#"expect LeaderWithin(bound: "{bound}", after: Settle)"#));
        let text = text.replace("do:", &format!(r#"for: "{fault}", do:"#));
        let settle = format!(r#"settle: (from: "{from}")"#);
        assert!(read(&text).expect_err("no `settle`").problems()[0].help().contains(&settle), "{settle}");
        assert!(read(&text.replace("faults:", &format!("{settle}, faults:"))).is_ok(), "{settle}");
    }
}

#[test]
fn warnings_point_at_what_is_written() {
    for (written, path) in [
        (
            r#"do Configure(target: Node(3), raft: (election_timeout: ("5s", "9s")))"#,
            "faults[0].do.raft.election_timeout",
        ),
        (
            r#"cluster nodes: [(node: 1), (node: 2, election_timeout: ("5s", "9s"))],"#,
            "cluster.nodes[1].election_timeout",
        ),
        ("cluster nodes: [(node: 2, drift: 9000)],", "cluster.nodes[0].drift"),
        (r#"link latency: Constant("90ms")"#, "network.default.latency"),
        (r#"cluster disk: (flush: Constant("200ms")),"#, "cluster.disk.flush"),
    ] {
        let text = scenario(written).replace("raft: ()", "raft: (sticky: true, read: Lease)");
        let (_, warnings) = read(&text).expect(written);
        assert_eq!(warnings.iter().map(|it| it.problem().path()).collect::<Vec<_>>(), [path]);
    }
}

#[test]
fn a_help_tells_of_the_error_that_its_remedy_leads_to() {
    let errors = meaning(&scenario("do Crash(n9)"), Language::Scenario).expect_err("no target");
    assert!(
        errors[0].help().starts_with("write `Node(9)`. Then fix this as well: there is no node 9"),
        "{errors:?}"
    );
    assert_eq!(errors[0].replacement(), None);
}
