//! `squall diagnose` on clusters in trouble, and on healthy ones.
//!
//! The folders in `tests/fixtures/troubles` are cut down to the lines that matter. Most are from real
//! clusters of etcd, Consul, Nomad and Vault, checked against their status APIs and a writing client.
//! Those dated January or March have the programs' own messages, in the situations of public bug reports.

use super::{exits, squall, stdout};
use serde_json::Value;

/// For each folder: whether the cluster can write at the end, the last states of its members, the first
/// cause, and words of the first line that is quoted.
const TRUTH: &str = "
    consul-all-restarted             yes      serving,serving,serving            all_down
    consul-enable-syslog             yes      out_of_space,serving,serving       disk_full     no space left
    consul-removed-server            yes      serving,serving,removed            membership    not in configuration
    consul-two-bootstrapped          yes      serving,in_another_cluster,serving bootstrap     bootstrap mode
    corrupt-data-at-start            no       waiting,failing_to_start,failing_to_start damaged_data
    dns-vault                        no       cut_off,cut_off,cut_off            resolution    no such host
    downtime-missed                  yes      serving                            member_down
    elections-denied                 unknown  cut_off,cut_off,waiting            certificate   bad certificate
    etcd-all-disks-hang              no       stuck,stuck,stuck                  disk          response size=0
    etcd-all-power-cut               yes      serving,serving,serving            all_down
    etcd-cert-expired                no       cut_off,cut_off,cut_off            certificate   has expired
    etcd-changed-address             no       cut_off,cut_off,waiting            address       dial tcp 127.0.1.
    etcd-corrupt-wal                 yes      failing_to_start,serving,serving   damaged_data  crc mismatch
    etcd-defrag-leader               yes      serving,serving,serving            maintenance   defragmenting
    etcd-disk-full                   yes      failing_to_start,serving,serving   disk_full     no space left
    etcd-firewall                    yes      serving,serving,serving            isolation
    etcd-follower-disk-hangs         yes      serving,stuck,serving              disk
    etcd-follower-down-leader-killed yes      serving,serving,serving            quorum_down
    etcd-follower-down-leader-paused yes      serving,serving,serving            quorum_down
    etcd-follower-hangs-then-restart no       waiting,stuck,down                 quorum_down   response size=0
    etcd-nospace                     no       out_of_space,out_of_space,out_of_space quota     no space
    etcd-one-log-corrupt-wal         unknown  failing_to_start,unknown,unknown   damaged_data  crc mismatch
    etcd-other-cluster-id            yes      serving,in_another_cluster,serving cluster_id    ID mismatch
    etcd-remove-leader               yes      serving,removed,serving            shutdown      removed
    etcd-rolling-too-fast            yes      serving,serving,serving            quorum_down
    etcd-second-never-starts         no       down,waiting                       membership    configuration
    etcd-slow-link                   no       stuck,stuck,stuck                  link
    etcd-stalls-and-a-crash          yes      serving,serving,serving            crash
    expired-line-dropped             unknown  serving                            certificate   has expired
    format-pd                        unknown  unknown,serving                    unknown
    late-heartbeat-blames-follower   unknown  serving,serving                    overload      870.5ms
    never-bootstrapped               no       waiting,waiting,waiting            resolution    no such host
    nomad-bad-config                 yes      failing_to_start,serving,serving   configuration log_levle
    nomad-disk-full                  yes      serving,serving,out_of_space       disk_full     no space left
    nomad-kills                      yes      serving,serving,serving            crash
    nomad-lost-data                  yes      removed,serving,serving            damaged_data  servers=[]
    nomad-rolling-too-fast           yes      serving,serving,serving            quorum_down
    old-addresses-nomad              no       cut_off,cut_off,cut_off            address       no route to host
    one-rotated                      unknown  serving,serving,down               access        input/output
    pair-one-down                    no       waiting,silent                     quorum_down   no route
    phantom-member                   yes      serving,serving,removed            membership    RemoveServer
    quorum-refused-vault             no       waiting,down                       quorum_down   connection refused
    slow-disk-no-election            unknown  serving                            disk          slow fdatasync
    stopped-member-dns               unknown  down,serving,serving               member_down
    two-alarms                       yes      serving,serving,serving            quota
    vault-audit-blocked              no       stuck,serving,serving              disk_full     audit
    vault-kills-with-init            yes      serving,serving,serving            crash
    vault-leader-disk-hangs          no       stuck,stuck,stuck                  disk          forwarded
    vault-restart-sealed             yes      serving,serving,serving            sealed
    vault-seal-leader                yes      sealed,serving,serving             sealed        marked as sealed
    vault-wrong-permissions          yes      failing_to_start,serving,serving   access        permission denied
cloned-data                      unknown  serving,down,duplicate             membership    restarting
eof-as-down                      yes      silent,serving,serving,serving     membership    configuration
learner-and-crash                no       waiting,down,waiting               quorum_down
listens-on-loopback              no       cut_off,cut_off,cut_off            address
mixed-timers                     no       waiting,waiting,waiting            configuration
noise-before-slow-disk           unknown  unknown                            disk          slow fdatasync
nomad-wal                        unknown  out_of_space                       disk_full     no space left
proxy                            no       cut_off,cut_off,cut_off            configuration proxyconnect
puts-fail-read-txn               unknown  stuck                              disk          KV/Put
replay-as-removal                yes      serving,serving,failing_to_start   damaged_data  tocommit
restored-apart                   unknown  in_another_cluster,in_another_cluster,in_another_cluster cluster_id
unstarted-voter                  yes      silent,serving,serving,serving     membership    configuration
vault-sealed-evidence            unknown  sealed                             sealed        starts sealed";

const HEALTHY: [&str; 10] = [
    "consul-json-order",
    "minikube",
    "tally-ignored",
    "vault-bystander",
    "etcd-healthy",
    "nomad-healthy",
    "vault-healthy-step-down",
    "healthy-consul-routine",
    "healthy-etcd-routine",
    "healthy-vault-routine",
];

fn report(trouble: &str, more: &[&str]) -> String {
    let output = squall([&["diagnose", &format!("tests/fixtures/troubles/{trouble}")], more].concat());
    exits(&output, 0);
    stdout(&output)
}

fn cluster(trouble: &str) -> Value {
    let mut found: Value = serde_json::from_str(&report(trouble, &["--json"])).expect("JSON");
    assert_eq!(list(&found["clusters"]).len(), 1, "{trouble}");
    found["clusters"][0].take()
}

fn list(value: &Value) -> &[Value] {
    value.as_array().expect("a list")
}

fn text(value: &Value) -> &str {
    value.as_str().expect("a text")
}

fn last_state(member: &Value) -> &str {
    text(&list(&member["states"]).last().expect("a state")["state"])
}

#[test]
fn each_cluster_in_trouble_gets_its_state_and_its_cause() {
    for row in TRUTH.trim().lines() {
        let words: Vec<&str> = row.split_whitespace().collect();
        let [trouble, can_write, states, cause, ref quoted @ ..] = words[..] else { panic!("{row}") };
        let cluster = cluster(trouble);

        let standing = &cluster["standing"];
        let found = standing["can_write"].as_bool().map_or("unknown", |can| if can { "yes" } else { "no" });
        assert_eq!((found, &standing["is_healthy"]), (can_write, &Value::Bool(false)), "{trouble}");

        assert_eq!(
            list(&cluster["members"]).iter().map(last_state).collect::<Vec<_>>().join(","),
            states,
            "{trouble}"
        );

        let example = &cluster["findings"][0]["example"];
        assert_eq!(example["cause"], cause, "{trouble}");
        assert!(text(&example["evidence"][0]["text"]).contains(&quoted.join(" ")), "{trouble}: {example}");
    }
}

#[test]
fn a_healthy_cluster_gets_no_finding_no_complaint_and_no_note() {
    for name in HEALTHY {
        let cluster = cluster(name);
        assert_eq!(cluster["standing"]["is_healthy"], true, "{name}");
        for key in ["findings", "complaints", "notes", "steps"] {
            assert_eq!(list(&cluster[key]).len(), 0, "{name}: {}", cluster[key]);
        }
    }
}

#[test]
fn outages_are_as_long_as_clients_found_them() {
    // The trouble, the seconds without writes, and by how much the logs may be off.
    let measured: [(&str, &[f64], f64); 8] = [
        ("downtime-missed", &[82_802.0], 1.0),
        ("consul-all-restarted", &[25.8], 0.5),
        ("etcd-follower-down-leader-killed", &[19.2], 0.5),
        ("etcd-follower-down-leader-paused", &[8.2], 1.0),
        ("etcd-rolling-too-fast", &[10.4], 0.5),
        ("nomad-kills", &[2.4, 2.4, 1.4], 1.0),
        ("vault-kills-with-init", &[13.1, 11.5, 10.0], 1.5),
        ("vault-restart-sealed", &[35.1], 1.5),
    ];
    for (trouble, lengths, tolerance) in measured {
        let cluster = cluster(trouble);
        let found: Vec<f64> =
            list(&cluster["outages"]).iter().filter_map(|outage| outage["length"].as_f64()).collect();
        let are_near = found.iter().zip(lengths).all(|(found, length)| (found - length).abs() < tolerance);
        assert!(found.len() == lengths.len() && are_near, "{trouble}: {found:?}");
    }
}

#[test]
fn a_length_that_the_logs_only_bound_is_given_as_a_bound() {
    for (trouble, bound) in
        [("etcd-all-power-cut", "≤31"), ("never-bootstrapped", "≥5m10s"), ("etcd-nospace", "≥1")]
    {
        let report = report(trouble, &[]);
        assert!(report.contains(&format!("Outages  {bound}")), "{report}");
    }
}

#[test]
fn an_outage_has_what_began_it_and_what_kept_it_going() {
    let outage = &cluster("etcd-follower-down-leader-killed")["outages"][0];
    assert_eq!([&outage["cause"], &outage["kept_going_by"]["cause"]], ["crash", "quorum_down"]);
    assert_eq!(outage["kept_going_by"]["summary"], "There was no quorum, with m1 and m3 down");
}

#[test]
fn no_remedy_is_given_that_the_evidence_contradicts() {
    for (trouble, wrong) in [
        ("consul-all-restarted", "Hand over"),
        ("consul-removed-server", "firewall"),
        ("corrupt-data-at-start", "one member at a time"),
        ("eof-as-down", "m3 down"),
        ("etcd-changed-address", "firewall"),
        ("etcd-corrupt-wal", "OOM"),
        ("etcd-disk-full", "OOM"),
        ("etcd-one-log-corrupt-wal", "shut down"),
        ("etcd-other-cluster-id", "firewall"),
        ("etcd-second-never-starts", "There is no log"),
        ("file-name-as-member", "affects consul"),
        ("force-new-cluster", "mpty"),
        ("force-new-cluster", "snapshot status"),
        ("join-times-out", "operator init"),
        ("learner", "Cause"),
        ("listens-on-loopback", "change of its members"),
        ("noise-as-cause", "landlock"),
        ("old-addresses-nomad", "firewall"),
        ("old-addresses-nomad", "newest data"),
        ("restored-apart", "no quorum"),
    ] {
        let report = report(trouble, &[]).split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(!report.contains(wrong), "{report}");
    }
}

#[test]
fn separate_alarms_are_separate_outages() {
    let cluster = cluster("two-alarms");
    let lengths: Vec<_> =
        list(&cluster["failed_writes"]).iter().map(|period| period["length"].as_f64()).collect();
    assert_eq!(lengths, [Some(31.0); 2]);
}

#[test]
fn a_log_of_an_earlier_time_says_nothing_about_the_end() {
    let cluster = cluster("stale-log-no-leader");
    assert!(cluster["standing"]["can_write"].is_null());
    assert!(cluster["notes"].to_string().contains("does not overlap"));
}

#[test]
fn an_event_is_told_once_and_a_calm_cluster_has_no_history() {
    assert_eq!(report("etcd-all-disks-hang", &[]).matches("stayed in office").count(), 1);
    assert_eq!(list(&cluster("stopped-member-dns")["findings"]).len(), 1);
    assert!(!report("tally-ignored", &[]).contains("History"));
}

#[test]
fn a_lesser_cause_that_is_over_takes_a_sentence_and_the_place_of_its_line() {
    let report = report("etcd-changed-address", &[]);
    let lesser = report.split("\n\n").find(|part| part.starts_with("Also")).expect("a second cause");
    assert!(lesser.lines().count() <= 3 && lesser.contains("m1.log:3"), "{lesser}");
}

#[test]
fn a_leader_that_is_killed_is_down_only_from_its_outage_on() {
    let cluster = cluster("nomad-kills");
    for outage in list(&cluster["outages"]) {
        let leader = list(&cluster["members"]).iter().find(|member| member["name"] == outage["old_leader"]);
        let down = list(&leader.expect("a member")["states"]).iter().find(|period| period["state"] == "down");
        assert_eq!(down.expect("it was down")["from"], outage["from"]);
    }
}

#[test]
fn a_second_cluster_is_named_beside_the_leader_of_the_first() {
    let report = report("consul-two-bootstrapped", &[]);
    assert!(report.contains("followed by m3. But writes to m2 may go to another cluster."), "{report}");
}

#[test]
fn a_log_without_news_is_recognised_as_that_of_a_calm_member() {
    let (_folder, file) = super::written("2026-01-05 10:00:00.000000 I | mvcc: store.index: compact 100\n");
    let output = squall(["diagnose", &file]);
    exits(&output, 2);
    assert!(super::stderr(&output).contains("etcd logs no warning"));
}

#[test]
fn after_a_restore_the_present_comes_first_and_is_the_only_verdict() {
    for (trouble, verdict) in [
        ("restored-well", "Healthy"),
        ("same-term-again", "Healthy"),
        ("restored-apart", "At the end there are 3 separate clusters"),
    ] {
        let report = report(trouble, &[]);
        assert!(report.lines().nth(2).is_some_and(|line| line.starts_with(verdict)), "{report}");
        let verdicts = report.matches("t the end").count() + report.matches("t the last line").count();
        assert_eq!(verdicts, 1, "{report}");
    }
}

#[test]
fn the_steps_are_the_gentlest_that_fit_the_last_state() {
    let expected: [(&str, &[&str]); 8] = [
        ("cloned-data", &["Keep m3 from running", "Start m2.", "If m3's own data"]),
        ("corrupt-data-at-start", &["disaster recovery"]),
        ("etcd-second-never-starts", &["Start 127.0.1.2:2380.", "Only if no majority"]),
        ("learner", &["Promote the learner m3"]),
        ("learner-and-crash", &["Start m2.", "Promote the learner m3"]),
        ("restored-apart", &[]),
        ("unstarted-voter-and-crash", &["Start m2.", "Otherwise remove it"]),
        ("vault-only-voter-sealed", &["Unseal m1"]),
    ];
    for (trouble, words) in expected {
        let cluster = cluster(trouble);
        let steps = list(&cluster["steps"]);
        assert_eq!(steps.len(), words.len(), "{trouble}: {steps:?}");
        assert!(
            steps.iter().zip(words).all(|(step, words)| text(step).contains(words)),
            "{trouble}: {steps:?}"
        );
    }
}

#[test]
fn nothing_is_proposed_for_what_is_fixed() {
    let cluster = cluster("cured-already");
    let finding = &cluster["findings"][0];
    assert!(list(&cluster["steps"]).is_empty() && finding["advice"].is_null(), "{cluster}");
    assert_eq!(finding["is_resolved"], true);
}
