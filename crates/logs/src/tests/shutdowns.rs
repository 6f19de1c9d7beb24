//! Lines around a shutdown that are not its cause.

use super::*;

/// The only server of Nomad, with these lines between its election and a signal.
fn stopped_after(lines: &str) -> Cluster {
    let log = format!(
        r#"
2026-03-02T09:00:00.100Z [INFO]  nomad.raft: initial configuration: index=1 servers="[{{Suffrage:Voter ID:192.0.2.5:4647 Address:192.0.2.5:4647}}]"
2026-03-02T09:00:01.500Z [INFO]  nomad.raft: entering leader state: leader="Node at 192.0.2.5:4647 [Leader]"
2026-03-02T09:00:01.600Z [INFO]  nomad: cluster leadership acquired
{lines}
==> Caught signal: terminated
2026-03-02T09:00:09.000Z [INFO]  agent: requesting shutdown
2026-03-02T09:00:09.100Z [INFO]  nomad: shutting down server
2026-03-02T09:00:10.600Z [INFO]  agent: shutdown complete
"#
    );
    only(&[("nomad.log".into(), log)])
}

#[test]
fn further_lines_of_a_routine_entry_are_no_complaints() {
    for rest in [
        "results=\"Total changes: (place 2)\nDesired Changes for \"web\": (place 2) (stop 0)\"",
        "results=\"Total changes: (place 2)\nDeployment Update: failed\nCanaries: not placed\"",
        "\n  all_results=\n  | Total changes: (place 2)\n  | Deployment Update: failed",
        "Total changes: (place 2)\nDesired Changes for web: (place 2)",
    ] {
        let cluster = stopped_after(&format!("2026-03-02T09:00:08.000Z [DEBUG] worker: reconciled: {rest}"));
        assert_eq!(cluster.findings[0].example.summary, "The only voter was shut down by a signal", "{rest}");
        assert!(cluster.complaints.is_empty(), "{:?}", cluster.complaints);
    }
}

#[test]
fn further_lines_of_an_error_still_name_its_cause() {
    let error =
        "2026-03-02T09:00:08.000Z [ERROR] nomad.raft: failed to commit logs:\n  | no space left on device";
    assert_eq!(stopped_after(error).findings[0].example.cause, Cause::DiskFull);
}

/// The causes that are found if A and B are shut down at about 60 s, and C logs these lines.
fn causes_with(lines_of_c: &str) -> Vec<Cause> {
    let stops = "\n60 A closing etcd server | name=a\n61 B closing etcd server | name=b\n";
    let write =
        |line: &Line| line.zap().replace("info", if line.message == "failed" { "warn" } else { "info" });
    let cluster = only(&files(&lines(&[ETCD_BEGINS, stops, lines_of_c].concat(), id), "ABC", write));
    cluster.findings.iter().map(|finding| finding.example.cause).collect()
}

#[test]
fn errors_while_one_member_after_another_is_stopped_are_no_cause() {
    for error in ["lookup box: no such host", "the gadget jammed"] {
        let story = format!("61.1 C failed | error={error}\n61.3 C closing etcd server | name=c");
        assert_eq!(causes_with(&story), [Cause::AllDown], "{error}");
    }
}

#[test]
fn a_name_is_at_fault_only_if_it_did_not_go_with_a_stopped_member() {
    let is_blamed_from = |first: u32| {
        let lookups = (first..70).map(|time| format!("{time} C failed | error=lookup box: no such host\n"));
        causes_with(&lookups.collect::<String>()).contains(&Cause::Resolution)
    };
    assert!(!is_blamed_from(62));
    assert!(is_blamed_from(55));
}
