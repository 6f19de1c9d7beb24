//! Both sides of a comparison meet the same faults, and are measured alike.

use super::baseline::ruled;
use super::mutations::{self, HARMLESS, MUTATIONS};
use super::{Cluster, exits, squall, stdout};
use serde_json::{Value, json};
use squall_language::scenario::vocabulary::{Kind, vocabulary};

const TIMERS: &str = r#""100ms", election_timeout: ("500ms", "1s")"#;
const NEAR: &str = r#"("1ms", "2ms")"#;

/// The comparison of one row after an edit.
#[track_caller]
fn compared(cluster: Cluster, [old, new]: [&str; 2], row: &str) -> Value {
    let baseline = cluster.saved_baseline();
    let cluster = cluster.edited(old, new);
    let output =
        cluster.fuzz(&["--seed", &cluster.seed_of(row).to_string(), "--baseline", &baseline, "--json"]);
    let difference = serde_json::from_str::<Value>(&stdout(&output)).expect("JSON")["baseline"].take();
    exits(&output, if difference["regressed"] == true { 3 } else { 4 });
    difference
}

fn reasons(difference: &Value) -> String {
    assert_eq!(difference["regressed"], true);
    difference["changes"][0]["reasons"].to_string()
}

#[test]
fn shorter_timers_get_no_shorter_stalls_and_a_slower_processor_no_smaller_flood() {
    let cluster =
        || Cluster::case("store").edited("voters: 3", r#"voters: 3, host: (cost_per_frame: "1ms")"#);
    let old = cluster().under_test();
    let new = cluster()
        .edited(TIMERS, r#""10ms", election_timeout: ("40ms", "80ms")"#)
        .edited(r#"frame: "1ms""#, r#"frame: "2ms""#)
        .under_test();

    let [old, new] = [old.with_faults_covering(&new), new.with_faults_covering(&old)];
    for seed in 0..2_000 {
        let [old, new] = [&old, &new].map(|under_test| under_test.draw(seed).plan);
        assert_eq!(
            (old.faults, old.expectations, old.duration),
            (new.faults, new.expectations, new.duration)
        );
    }
}

#[test]
fn diff_runs_clusters_again_whose_tables_have_different_faults() {
    let clusters = [TIMERS, r#""100ms", election_timeout: ("200ms", "400ms")"#]
        .map(|timers| Cluster::case("store").edited(TIMERS, timers));
    let [old, new] = clusters
        .each_ref()
        .map(|cluster| cluster.baseline(&["--seed", &cluster.seed_of("leader-stalls").to_string()]));

    let difference: Value = serde_json::from_str(&stdout(&squall(["diff", &old, &new, "--json"]))).unwrap();
    for side in ["old", "new"] {
        assert_eq!(difference["changes"][0][side]["size"], "6 times for up to 500ms");
    }
    assert_eq!(difference["missing"], json!([]));
}

#[test]
fn latency_and_throughput_count_without_any_fault_but_less_load_does_not() {
    let closed = || Cluster::case("store").edited("OpenLoop(rate: 20)", r#"ClosedLoop(think: "100ms")"#);
    let reasons = reasons(&compared(closed(), [NEAR, r#""50ms""#], "no-fault"));
    assert!(reasons.contains("mean wait 1") && reasons.contains("throughput "), "{reasons}");

    assert_eq!(compared(closed(), ["count: 4", "count: 1"], "no-fault")["regressed"], false);
}

#[test]
fn a_slower_disk_hides_no_stall() {
    let far = Cluster::case("store").edited(NEAR, r#""35ms""#);
    assert_eq!(
        ruled(&compared(far, [r#"flush: "1ms""#, r#"flush: "35ms""#], "leader-stalls"), "better"),
        [""; 0]
    );
}

#[test]
fn neither_a_group_nor_all_clients_hide_behind_the_other() {
    let edit = ["check_quorum: true", "check_quorum: false"];
    let why = reasons(&compared(Cluster::case("agents-before"), edit, "leader-deaf"));
    assert!(
        ["mean outage 7.9", "mean outage 8."].iter().any(|whole_fault| why.contains(whole_fault)),
        "{why}"
    );

    let cluster =
        Cluster::case("store").edited("count: 4", r#"count: 40, groups: [(name: "app", nodes: [1, 2, 3])]"#);
    assert!(reasons(&compared(cluster, ["[1, 2, 3]", "[1]"], "follower-crash")).contains("for group app"));
}

#[test]
fn local_reads_lose_a_guarantee_even_if_no_row_has_a_fault() {
    for strong in ["read: Index", "read: Lease"] {
        let cluster = Cluster::case("store").edited("read: Index", strong);
        let flags = ["--seed", "0", "--only=no-fault", "--baseline", &cluster.baseline(&["--seed", "0"])];
        let table = cluster.edited(strong, "read: Local").table(&flags, 3);
        assert!(table["baseline"]["lost_guarantees"].to_string().contains("may now be stale"), "{strong}");
    }
}

#[test]
fn a_red_gate_opens_with_the_settings_and_its_replay_needs_no_results() {
    let cluster = Cluster::case("store");
    let baseline = cluster.saved_baseline();
    let cluster = cluster.edited(NEAR, r#""25ms""#).edited(r#""5s""#, r#""4s""#);
    let output = cluster.fuzz(&["--seeds", "0..2", "--baseline", &baseline]);
    exits(&output, 3);

    let text = stdout(&output);
    let order = ["Changed network.default.latency", "Changed expect", "mean wait", "replay no-fault"];
    assert!(order.map(|words| text.find(words).expect(&text)).is_sorted(), "{text}");

    let replay = text.lines().find_map(|line| line.strip_prefix("  replay no-fault: squall ")).unwrap();
    let again = squall(replay.split(' ').chain(["--out", &cluster.path("checkout")]));
    exits(&again, 3);
    assert!(stdout(&again).contains("mean wait"));
    assert!(!stdout(&again).lines().any(|line| line.starts_with("Plan")), "{again:?}");

    // It leads on to a run, and not to another replay.
    let again = stdout(&again);
    assert!(
        !again.contains("replay no-fault") && again.contains("verdict: worse than the baseline"),
        "{again}"
    );
    exits(
        &squall([
            "check",
            again.lines().find_map(|line| line.strip_prefix("  why: squall explain ")).expect(&again),
        ]),
        0,
    );
    assert!(text.contains("to accept this and silence the alarm: "), "{text}");
}

#[test]
fn each_setting_has_a_harmful_value_or_a_reason() {
    let structs = || vocabulary().filter(|section| section.kind == Kind::Struct);
    let has_fields = |path: &String| {
        structs().flat_map(|section| section.places).any(|place| place.trim_end_matches("[..]") == path)
    };

    let mut settings = Vec::new();
    for section in structs() {
        for place in section.places {
            settings.extend(section.entries.iter().map(|entry| format!("{place}.{}", entry.name)));
        }
    }
    settings.retain(|path| {
        ["cluster.", "network.", "clients."].iter().any(|part| path.starts_with(part)) && !has_fields(path)
    });

    let harmless = HARMLESS.iter().flat_map(|(_, settings)| settings.iter().copied());
    let listed = Vec::from_iter(MUTATIONS.iter().map(|mutation| mutation.setting).chain(harmless));
    let missing = Vec::from_iter(settings.iter().filter(|setting| !listed.contains(&setting.as_str())));
    assert!(missing.is_empty(), "add these to benches/calibration/mutations/list.rs: {missing:?}");
    assert_eq!(listed.len(), settings.len(), "a setting is listed twice, or is gone");
}

#[test]
#[ignore = "volume"]
fn a_sample_of_the_harmful_settings_is_proved_and_fails_the_gate() {
    for setting in ["cluster.raft.snapshot_transfer", "network.links[..].latency", "clients.most_sessions"] {
        let mutation = MUTATIONS.iter().find(|mutation| mutation.setting == setting).expect(setting);
        let harm = mutation.proved(0).expect(setting);
        assert_eq!(mutations::gate(&harm.texts, 0).0, 3, "{setting}: {}", harm.proof);
    }
}

#[test]
fn shards_with_tcp_are_not_compared_with_a_baseline_without_it() {
    let cluster = Cluster::new("like: Etcd, voters: 3", "");
    let (baseline, shards) = (cluster.path("baseline.json"), cluster.path("out"));
    let (accepted, round) = (Cluster::accepting_all(), cluster.rounds(1));
    cluster.fuzz(&[&round, &accepted, "--set=network.transport=Datagrams", "--save-baseline", &baseline]);
    cluster.fuzz(&["--seeds=0..2", "--shard=1/1"]);

    let merged = squall(["merge", &shards, "--baseline", &baseline]);
    exits(&merged, 2);
    assert!(String::from_utf8_lossy(&merged.stderr).contains("the baseline has no TCP"), "{merged:?}");
}
