//! The lines of other programs, in bundles and journals, change nothing.

use super::*;

const FOREIGN: [&str; 6] = [
    "Error response from daemon: network demo not found",
    "Error: unknown flag",
    "panic: etcd is not reachable",
    "F0105 10:00:09.000000 1 storage.go:57] Unable to reach etcd: no space left on device",
    "E0105 10:00:09.000000 1 status.go:71] etcd: x509: certificate has expired or is not yet valid",
    "fatal error: out of memory",
];

#[test]
fn no_line_in_the_section_of_another_program_counts() {
    for line in FOREIGN {
        let mut logs = files(&lines(ETCD_BEGINS, id), "ABC", Line::zap);
        logs[0].1 =
            format!("==> Last Start <==\n{line}\n* ==> etcd [0a] <==\n{}==> dmesg <==\n{line}\n", logs[0].1);
        assert!(only(&logs).standing.is_healthy, "{line}");
    }
}

#[test]
fn no_line_with_the_prefix_of_another_program_counts() {
    for line in FOREIGN {
        let in_journal =
            |line: &Line| format!("{} host{} etcd[1]: {}", line.stamp(), line.member, line.zap());
        let mut logs = files(&lines(ETCD_BEGINS, id), "ABC", in_journal);
        logs[0].1 += &format!("2026-01-05T10:00:09Z hostA kube-apiserver[2]: {line}\n");
        assert!(only(&logs).standing.is_healthy, "{line}");
    }
}

#[test]
fn the_files_that_tail_prints_are_read_whatever_their_names() {
    for ending in ["", ".log"] {
        let logs = files(&lines(ETCD_BEGINS, id), "ABC", Line::zap);
        let all: String =
            logs.iter().map(|(name, log)| format!("==> {}{ending} <==\n{log}\n", &name[..1])).collect();
        assert!(only(&[("all".into(), all)]).standing.is_healthy);
    }
}

#[test]
fn the_log_of_a_client_is_no_member_whatever_its_name() {
    let log = "2026/01/05 10:00:00 [FATAL] dial tcp 192.0.2.1:2379: connect: connection refused\n";
    assert!(clusters(&[("etcd.log".into(), log)]).is_empty());
}

#[test]
fn a_program_beside_etcd_gives_it_neither_a_name_nor_a_version() {
    let etcd = r#"{"level":"info","ts":"2026-03-02T09:00:00.100Z","msg":"starting an etcd server","etcd-version":"3.5.17","name":"a"}"#;
    for line in [
        r#"[2026/03/02 09:00:02.000 +00:00] [INFO] [storage/files.go:10] ["ready"] [root=files]"#,
        r#"{"level":"info","ts":"2026-03-02T09:00:02.000Z","caller":"api/files.go:10","msg":"ready"}"#,
    ] {
        let log = format!("app-1 | Version:   v9.1.0\netcd-1 | {etcd}\napp-1 | {line}\n");
        let cluster = only(&[("compose.log".into(), log)]);
        assert_eq!((cluster.program, cluster.version.as_deref()), (None, Some("3.5.17")), "{line}");
        assert_eq!(cluster.until, cluster.from, "{line}");
    }
}
