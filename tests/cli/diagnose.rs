//! `squall diagnose`. The logs are lines of a real etcd whose leader's disk hung. The rules are tested in
//! `crates/logs`.

use super::{exits, path, squall, stderr, stdout, written};
use std::fs::{self, File};

const LOGS: &str = "tests/fixtures/logs";

fn log(member: &str) -> String {
    fs::read_to_string(path(&format!("{LOGS}/{member}.log"))).expect("a log")
}

#[test]
fn the_report_is_the_one_in_the_guide() {
    let output = squall(["diagnose", LOGS]);
    exits(&output, 0);
    let (guide, report) = (
        fs::read_to_string(path("docs/diagnose.md")).expect("the guide"),
        stdout(&output).replace("tests/fixtures/", ""),
    );
    assert!(guide.contains(&format!("```text\n{report}```")), "docs/diagnose.md should have:\n{report}");
}

#[test]
fn standard_input_gives_json_with_lines_that_can_be_looked_up() {
    let text = ["m1", "m2", "m3"].map(log).concat();
    let (_folder, file) = written(&text);
    let mut command = crate::common::program();
    command.args(["diagnose", "-", "--json"]).stdin(File::open(file).expect("written"));
    let output = command.output().expect("the program runs");
    exits(&output, 0);
    let json: serde_json::Value = serde_json::from_str(&stdout(&output)).expect("JSON");
    let outage = &json["clusters"][0]["outages"][0];
    let values = ["cause", "certainty", "old_leader", "new_leader", "from"].map(|key| outage[key].as_str());
    assert_eq!(values, ["disk", "shown", "m1", "m2", "2026-12-26T15:46:19.604Z"].map(Some));
    let line = outage["evidence"][2]["line"].as_u64().expect("a number") as usize;
    assert!(text.lines().nth(line - 1).expect("a line").contains("slow fdatasync"));
}

#[test]
fn an_outage_without_an_end_makes_the_total_a_lower_bound() {
    let whole = log("m2");
    let lines = whole.split_inclusive('\n').take_while(|line| !line.contains("became leader"));
    let (_folder, file) = written(lines.collect::<String>());
    let text = stdout(&squall(["diagnose", &file]));
    assert!(text.contains("Outages  ≥"), "{text}");
}

#[test]
fn what_a_log_says_stays_text() {
    let (folder, file) = written(log("m1").replace(r#""name":"m1""#, r#""name":"<script>\u001b[2J""#));
    let page = folder.path().join("page.html");
    let output = squall(["diagnose", &file, "--color", "always", "--page", page.to_str().expect("plain")]);
    exits(&output, 0);
    let (text, page) = (stdout(&output), fs::read_to_string(page).expect("a page"));
    assert!(text.contains(r"<script>\u{1b}[2J leads") && !text.contains("\x1b[2J"), "{text}");
    assert!(page.contains(r"&lt;script&gt;\u{1b}[2J leads") && !page.contains("<script"));
}

#[test]
fn a_page_replaces_no_log_and_is_not_read_as_one() {
    let (folder, file) = written(log("m1"));
    let (top, page) = (folder.path().to_str().expect("plain"), format!("{file}.html"));
    for input in [&file, top] {
        exits(&squall(["diagnose", input, "--page", &file]), 2);
    }
    assert_eq!(fs::read_to_string(&file).expect("the log"), log("m1"));
    for _ in 0..2 {
        let output = squall(["diagnose", top, "--page", &page]);
        exits(&output, 0);
        assert!(stdout(&output).contains("in 1 file"));
    }
}

#[test]
fn what_is_no_log_is_refused_with_a_remedy() {
    for (text, says) in [
        (&b"GET /index.html 200\n"[..], "give logs of etcd, Consul, Nomad, Vault or OpenBao"),
        (b"", "no Raft messages in"),
        (b"[myid:1] - WARN [QuorumPeer] - Cannot open channel to 2\n", "seems to be a log of ZooKeeper"),
        (b"\x28\xb5\x2f\xfd....", "zstdcat FILE | squall diagnose -"),
        (b"\x1f\x8b broken", "can't be read"),
    ] {
        let (_folder, file) = written(text);
        let output = squall(["diagnose", &file]);
        exits(&output, 2);
        assert!(stderr(&output).contains(says), "{}", stderr(&output));
    }
    exits(&squall(["diagnose", "no-such.log"]), 2);
}

#[test]
fn a_file_in_a_folder_that_is_no_log_does_not_stop_the_others() {
    let (folder, _) = written(log("m1"));
    fs::write(folder.path().join("old.xz"), b"\xfd7zXZ....").expect("written");
    let output = squall(["diagnose", folder.path().to_str().expect("plain")]);
    exits(&output, 0);
    assert!(stderr(&output).contains("old.xz can't be read: it is packed with xz"));
}

/// The report on a log of etcd's member 3, on one line. An entry is a second, a message and fields.
fn report_on(entries: &[(u32, &str, &str)]) -> String {
    let line = |(second, message, fields): &(u32, &str, &str)| {
        let level =
            if message.starts_with("receiv") || message.starts_with("raft") { "info" } else { "warn" };
        format!(
            r#"{{"level":"{level}","ts":"2026-05-04T10:00:{second:02}.000Z","caller":"rafthttp/http.go:1","msg":"{message}","local-member-id":"aaaa000000000003",{fields}}}"#
        ) + "\n"
    };
    let (_folder, file) = super::written(entries.iter().map(line).collect::<String>());
    Vec::from_iter(stdout(&squall(["diagnose", &file])).split_whitespace()).join(" ")
}

#[test]
fn a_member_that_receives_a_snapshot_has_a_leader() {
    let fails =
        |second| (second, "failed to publish local member to cluster through raft", r#""error":"timed out""#);
    let sender = r#""remote-snapshot-sender-id":"aaaa000000000001""#;
    let [long, short] = ["48s", "2s"].map(|time| format!(r#"{sender},"download-took":"{time}""#));
    let received = "received and saved database snapshot";

    for (entries, is_receiving) in [
        ([fails(7), fails(14), (18, received, &long)], true),
        ([(1, "receiving database snapshot", sender), fails(7), fails(14)], true),
        ([fails(7), fails(14), (18, received, &short)], false),
        ([(1, received, &long), fails(7), fails(14)], false),
    ] {
        let report = report_on(&entries);
        assert_eq!(report.contains("was receiving a snapshot from its leader"), is_receiving, "{report}");
        assert_eq!(report.contains("it was cut off"), !is_receiving, "{report}");
    }
}

#[test]
fn requests_that_fail_during_a_download_waited_for_the_snapshot() {
    let sender = r#""remote-snapshot-sender-id":"aaaa000000000001""#;
    let follows = "raft.node: aaaa000000000003 elected leader aaaa000000000001 at term 9";
    for count in [1, 5] {
        let mut entries =
            vec![(0, follows, r#""logger":"raft""#), (1, "receiving database snapshot", sender)];
        let failure = "timed out waiting for read index response (local node might have slow network)";
        entries.extend((1..=count).map(|number| (1 + 7 * number, failure, r#""timeout":"7s""#)));
        entries.push((40, "received and saved database snapshot", sender));

        let report = report_on(&entries);
        assert!(
            report.contains("A member waited for a snapshot") && !report.contains("No cause"),
            "{report}"
        );
    }
}

#[test]
fn a_member_that_systemd_ends_at_its_start_timeout_is_down() {
    let report = |ending: &str| {
        let line = |second: u32, message: &str| {
            let entry =
                format!(r#""ts":"2026-03-03T09:00:{second:02}.000Z","caller":"etcdserver/server.go:1""#);
            format!(
                "Mar 03 09:00:{second:02} db2 etcd[811]: {{\"level\":\"warn\",{entry},\"msg\":\"{message}\"}}\n"
            )
        };
        let follows = line(0, "raft.node: aaaa000000000003 elected leader aaaa000000000001 at term 9");
        let failures = [7, 14, 21, 28]
            .map(|second| line(second, "failed to publish local member to cluster through raft"));
        let (_folder, file) = written(follows + &failures.concat() + ending);
        Vec::from_iter(stdout(&squall(["diagnose", &file])).split_whitespace()).join(" ")
    };

    let ended =
        report("Mar 03 09:00:30 db2 systemd[1]: etcd.service: start operation timed out. Terminating.\n");
    assert!(ended.contains("at its start timeout") && ended.contains("TimeoutStartSec"), "{ended}");
    assert!(ended.contains(" down") && !ended.contains("stuck, with"), "{ended}");
    assert!(!report("").contains("the problem reported"), "none is reported");
}

#[test]
fn clocks_differ_only_by_more_than_the_round_trip() {
    let fields = |round_trip| {
        format!(r#""remote-peer-id":"aaaa000000000002","clock-drift":"24.1s","rtt":"{round_trip}""#)
    };
    for (round_trip, is_delay) in [("24.3s", true), ("3ms", false)] {
        let report = report_on(&[(30, "prober found high clock drift", &fields(round_trip))]);
        assert_eq!(report.contains("answers were delayed"), is_delay, "{report}");
        assert_eq!(report.contains("Clocks differ") || report.contains("clock of"), !is_delay, "{report}");
    }
}
