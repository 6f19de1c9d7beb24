use super::*;
use crate::System;
use flate2::{Compression, write::GzEncoder};
use std::io::Write;

pub(super) fn killed() -> Vec<Line> {
    lines(&[ETCD_BEGINS, B_IS_ELECTED, A_IS_KILLED].concat(), id)
}

pub(super) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::default());
    packer.write_all(bytes).unwrap();
    packer.finish().unwrap()
}

/// All members in one file.
fn mixed(lines: &[Line], write: impl Fn(&Line) -> String) -> Vec<(String, String)> {
    vec![("all.log".into(), lines.iter().map(|line| write(line) + "\n").collect())]
}

#[track_caller]
fn assert_killed(files: &[(String, impl AsRef<[u8]>)]) {
    let (cluster, text) = (only(files), String::from_utf8_lossy(files[0].1.as_ref()));
    assert_eq!(terms(&cluster), [Some(2), Some(3)], "{text}");
    assert_eq!(causes(&cluster), [(Cause::Crash, Certainty::Shown)], "{text}");
    assert_eq!((cluster.outages[0].from, cluster.leaders[1].leader.as_str()), (at(10.0), "b"), "{text}");
}

#[test]
fn prefixes_of_collectors_tell_the_members_of_one_file_apart() {
    let quoted = |line: &Line| serde_json::to_string(&line.zap()).unwrap();
    let prefixes: [&dyn Fn(&Line) -> String; 9] = [
        &|it| format!("Jan  5 {} host-{} k3s[{}]: {}", &it.time.clock()[..8], it.member, it.time.0, it.zap()),
        &|it| format!("{} host-{} etcd[7]: {}", it.stamp().replace('Z', "+00:00"), it.member, it.zap()),
        &|it| format!("Mon 2026-01-05 11:00:00 CET host-{} etcd[7]: {}", it.member, it.zap()),
        &|it| format!("[pod/etcd-{}/etcd] {} {}", it.member, it.stamp(), it.zap()),
        &|it| format!("\x1b[36metcd{}-1  | \x1b[0m{}\r", it.member, it.zap()),
        &|it| format!("{}.log:{}:{}", it.member, it.time.0, it.zap()),
        &|it| format!("> etcd-{} etcd {}", it.member, it.zap()),
        &|it| format!(r#"{{"_HOSTNAME":"{}","MESSAGE":{}}}"#, it.member, quoted(it)),
        &|it| format!("10.0.0.{} {}", it.member as u8, it.zap()),
    ];
    for prefix in prefixes {
        assert_killed(&mixed(&killed(), prefix));
    }
    assert_killed(&files(&killed(), "ABC", |it| format!("{} stderr F {}", it.stamp(), it.zap())));
    assert_killed(&files(&killed(), "ABC", |it| {
        format!(r#"{{"log":{},"time":"{}"}}"#, quoted(it), it.stamp())
    }));
}

#[test]
fn zap_for_consoles_and_other_zones_and_numbers_as_times() {
    assert_killed(&files(&killed(), "ABC", |it| {
        let fields = it.json_fields().replacen(',', "\t{", 1) + if it.fields.is_empty() { "" } else { "}" };
        format!("{}\tinfo\traft\tv3@v3.6.0/raft.go:1\t{}{fields}", it.stamp(), it.message)
    }));
    assert_killed(&files(&killed(), "ABC", |it| {
        it.zap().replace("T10:00", "T15:30").replace("Z\"", "+0530\"")
    }));
    let seconds = |it: &Line| format!("{}.{:06}", it.time.0 / 1_000_000, it.time.0 % 1_000_000 + 1);
    let cluster =
        only(&files(&killed(), "ABC", |it| it.zap().replace(&format!("\"{}\"", it.stamp()), &seconds(it))));
    assert_eq!(cluster.outages[0].from.clock(), "10:00:10.000");
}

#[test]
fn the_text_of_etcd_3_4_alone_and_in_a_journal() {
    let log = "2026-01-05 10:00:00.100000 I | etcdserver: published {Name:a ClientURLs:[]} to cluster 1
        raft2026/01/05 10:00:01 INFO: aaaaaaaaaaaaaaaa became leader at term 2
        raft2026/01/05 10:00:11 INFO: aaaaaaaaaaaaaaaa became follower at term 3
        raft2026/01/05 10:00:11 INFO: raft.node: aaaaaaaaaaaaaaaa changed leader from aaaaaaaaaaaaaaaa to bbbbbbbbbbbbbbbb at term 3
        2026-01-05 10:00:13.000000 W | wal: sync duration of 4.5s, expected less than 1s\n";
    let in_journal = |line: &str| {
        let line = line.trim();
        let clock = &line[line.find("10:00").unwrap()..][..8];
        let message = line.split_once(" | ").map_or(line, |(_, text)| text.split_once(": ").unwrap().1);
        format!("Jan 05 {clock} host etcd[7]: {message}\nJan 05 {clock} host sshd[8]: session opened\n")
    };
    for log in [log.to_owned(), log.lines().map(in_journal).collect()] {
        let cluster = only(&[("log".into(), &log)]);
        assert_eq!(causes(&cluster), [(Cause::Disk, Certainty::Shown)], "{log}");
        assert_eq!((cluster.leaders[0].leader.as_str(), cluster.from.day().as_str()), ("a", "2026-01-05"));
    }
}

#[test]
fn a_zone_of_the_journal_applies_to_a_time_without_one() {
    let log = "2026-01-05T12:00:01+0200 host etcd[7]: raft2026/01/05 12:00:01 INFO: aaaaaaaaaaaaaaaa became leader at term 2";
    assert_eq!(only(&[("log".into(), log)]).leaders[0].from, at(1.0));
}

#[test]
fn order_copies_rotation_and_encodings_change_nothing() {
    let plain = files(&killed(), "ABC", Line::zap);
    let changed = |change: &dyn Fn(&str) -> Vec<u8>| -> Vec<(String, Vec<u8>)> {
        plain.iter().map(|(name, text)| (name.clone(), change(text))).collect()
    };
    assert_killed(&changed(&|text| text.lines().rev().collect::<Vec<_>>().join("\n").into()));
    assert_killed(&changed(&|text| text.repeat(3).into()));
    assert_killed(&changed(&|text| text.replace('\n', "").into()));
    assert_killed(&changed(&|text| [gzip(&text.as_bytes()[..99]), gzip(&text.as_bytes()[99..])].concat()));
    assert_killed(&changed(&|text| format!("\u{feff}{text}").into()));
    assert_killed(&changed(&|text| {
        format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect()
    }));
    assert_killed(&changed(&|text| [b"\xff\xc0 junk\n", text.as_bytes()].concat()));
    assert_killed(&[("all".into(), plain.iter().map(|(_, text)| text.as_str()).collect::<String>())]);
    let rotated = plain.iter().flat_map(|(name, text)| {
        text.lines().enumerate().map(move |(at, line)| (format!("{name}.{at}"), format!("{line}\n")))
    });
    assert_killed(&rotated.collect::<Vec<_>>());
}

#[test]
fn interleaved_members_without_a_prefix_give_leaders_but_show_less() {
    let cluster = only(&mixed(&killed(), Line::zap));
    assert_eq!(terms(&cluster), [Some(2), Some(3)]);
    assert_eq!(causes(&cluster), [(Cause::Unknown, Certainty::Unknown)]);
    assert!(cluster.notes[0].contains("mixes members"));
    let cluster = only(&mixed(&lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address), Line::hclog));
    assert_eq!(terms(&cluster), [Some(2), Some(4)]);
}

#[test]
fn hashicorps_json_names_no_member_but_terms_do() {
    let json = |it: &Line| {
        let (module, message) = it.message.split_once(": ").unwrap();
        let fields = it.fields.iter().filter(|(_, value)| !value.starts_with("Node at"));
        let fields: String = fields.map(|(key, value)| format!(",\"{key}\":\"{value}\"")).collect();
        format!(
            r#"{{"@message":"{message}","@module":"storage{module}","@timestamp":"{}"{fields}}}"#,
            it.stamp()
        )
    };
    let cluster = only(&files(&lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address), "AC", json));
    assert_eq!((cluster.system, cluster.leaders[0].leader.as_str()), (System::Vault, "a"));
    assert!(cluster.members.iter().any(|member| member.name == "a" && member.files == ["A.log"]));
}

#[test]
fn a_client_is_no_member() {
    let mut all = files(&lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address), "ABC", Line::hclog);
    let client = "2026-01-05T10:00:06.2Z [INFO]  agent.client: New leader elected: payload=a
        2026-01-05T10:00:50.0Z [INFO]  agent: Requesting shutdown\n";
    all.push(("web.log".into(), client.into()));
    assert_eq!(only(&all).members.len(), 3);
}

#[test]
fn clusters_in_one_file_are_kept_apart() {
    let consul = lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address);
    let other =
        lines(&[ETCD_BEGINS, B_IS_ELECTED].concat(), |it| id(it).replacen(char::is_alphabetic, "1", 1));
    let text = [
        mixed(&killed(), |it| format!("{} etcd[1]: {}", it.member, it.zap())),
        mixed(&other, |it| format!("{} events[1]: {}", it.member, it.zap())),
        mixed(&consul, |it| format!("{} consul[1]: {}", it.member, it.hclog())),
    ];
    let found = clusters(&[("all".into(), text.iter().map(|it| it[0].1.as_str()).collect::<String>())]);
    let systems: Vec<_> = found.iter().map(|it| (it.system, it.leaders.len(), it.members.len())).collect();
    assert_eq!(systems, [(System::Etcd, 2, 3), (System::Etcd, 2, 3), (System::Consul, 2, 3)]);
}

#[test]
fn other_programs_and_quoted_lines_are_skipped_and_counted() {
    let log = r#"I0105 10:00:00.000000 1 leaderelection.go:258] successfully acquired lease
        {"level":"info","ts":"2026-01-05T10:00:00Z","caller":"controller/main.go:1","msg":"Starting"}
        2026-01-05T10:00:00Z [INFO] plugin/reload: Running
        2026-01-05 10:00:00.1 W | etcdserver: request "key:aaaaaaaaaaaaaaaa became leader at term 9" took too long
        aaaaaaaaaaaaaaaa became leader at term 2"#;
    let mut logs = Logs::default();
    logs.read("log", log.as_bytes()).unwrap();
    let found = logs.diagnose();
    assert!(found.clusters.iter().all(|cluster| cluster.leaders.is_empty() && cluster.members.is_empty()));
    assert_eq!((found.files[0].lines, found.files[0].skipped, found.files[0].untimed), (5, 3, 1));
}

#[test]
fn lines_may_end_in_any_way_and_keep_their_numbers() {
    for end in ["\r", "\r\n", "\r\r\n"] {
        let logs = files(&killed(), "ABC", Line::zap).into_iter();
        let logs: Vec<_> =
            logs.map(|(name, text)| (name, format!("\n\n{text}").replace('\n', end))).collect();
        assert_killed(&logs);
        let numbers: Vec<u64> = only(&logs).outages[0].why.evidence.iter().map(|it| it.line).collect();
        assert_eq!(numbers, [5, 6, 6], "{end:?}");
    }
}

#[test]
fn an_array_on_one_long_line_is_read_as_its_entries() {
    let mut entries = vec![r#"{"msg":"a \"},{ b\\","list":[{"a":1},{"b":2}]}"#.to_owned(); 2_000];
    entries.extend(
        lines(&[ETCD_BEGINS, A_IS_KILLED, B_IS_ELECTED].concat(), id)
            .iter()
            .map(|line| line.zap().trim().to_owned()),
    );

    let read = |text: String| serde_json::to_value(only(&[("log".into(), text)])).unwrap();
    assert_eq!(read(format!("[{}]", entries.join(", "))), read(entries.join("\n")));
}
