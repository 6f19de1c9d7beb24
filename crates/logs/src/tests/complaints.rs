//! Complaints, known or not, and what people paste.

use super::limits::{assert_sound, seeded};
use super::*;
use crate::known::{self, Weight};
use crate::{State, System};
use proptest::prelude::*;

fn pasted(text: &str) -> Cluster {
    only(&[("pasted".into(), text)])
}

/// The cause of the first finding, and its first line.
fn first(cluster: &Cluster) -> (Cause, &str) {
    let example = &cluster.findings[0].example;
    (example.cause, &example.evidence[0].text)
}

/// Consul with a leader and more lines, in which `!` at the start of a message marks an error.
fn consul_with_errors(story: &str) -> Cluster {
    let write = |line: &Line| line.hclog().replace("[INFO]  agent.server!", "[ERROR] agent.server");
    only(&files(&lines(&[CONSUL_BEGINS, story].concat(), address), "ABC", write))
}

fn every_five_seconds(seconds: std::ops::Range<u32>, line: &str) -> String {
    seconds
        .step_by(5)
        .map(|second| format!("\n{second} {}", line.replace('#', &second.to_string())))
        .collect()
}

#[test]
fn each_wording_finds_its_own_row_and_has_a_place() {
    for row in known::rows() {
        for wording in row.wordings {
            let found = known::look_up(&wording.text.replace('*', " … "), known::Writer::Anyone).unwrap();
            assert_eq!((found.row.cause, found.row.weight), (row.cause, row.weight), "{}", wording.text);
            assert_eq!(wording.text, wording.text.to_ascii_lowercase());
            assert!(wording.source.contains(": "), "{}", wording.text);
        }
    }
}

#[test]
fn each_cause_in_the_table_has_a_remedy_and_a_loss_of_data_asks_for_a_backup() {
    for row in known::rows().filter(|row| row.weight >= Weight::Strain) {
        let advice = row.advice(Some(System::Etcd)).unwrap();
        let destroys = ["empty", "restore", "drop old", "aside", "anew", "rebuild"]
            .iter()
            .any(|words| advice.contains(words));
        assert!(row.can_lose_data || !destroys, "{advice}");
        assert!(!(row.can_lose_data && row.may_mislead), "a guess must lose no data: {advice}");
        assert_eq!(row.can_lose_data, advice.contains("take a backup first"), "{advice}");
    }
}

#[test]
fn an_unknown_complaint_that_goes_on_is_one_group_and_ends_the_claim_of_health() {
    assert!(consul_with_errors("\n60 A : tick").standing.is_healthy);

    let cluster =
        consul_with_errors(&every_five_seconds(30..65, "A !: gadget # jammed | url=/v1/kv/secret-x"));
    assert_eq!(first(&cluster), (Cause::Unknown, "gadget 30 jammed:"));
    assert_eq!((cluster.standing.can_write, cluster.standing.is_healthy), (None, false));
    let [complaint] = &cluster.complaints[..] else { panic!("{:#?}", cluster.complaints) };
    assert_eq!(
        (complaint.count, complaint.first, complaint.last, complaint.goes_on),
        (7, at(30.0), at(60.0), true)
    );
}

#[test]
fn an_unknown_complaint_during_the_start_is_no_finding() {
    let cluster = consul_with_errors(&(every_five_seconds(1..12, "A !: gadget not ready") + "\n60 A : tick"));
    assert!(cluster.standing.is_healthy && cluster.complaints.is_empty(), "{cluster:#?}");
}

#[test]
fn an_unknown_complaint_just_before_the_loss_of_a_leader_is_quoted_first() {
    let story = "
        24 A !: gadget jammed
        24 A .raft: entering follower state | follower=Node at $A [Follower]";
    let cluster = consul_with_errors(&[story, CONSUL_ELECTS_B, "\n90 B : tick"].concat());
    assert_eq!(first(&cluster), (Cause::Complaint, "gadget jammed"));
    assert_eq!(cluster.findings[0].example.certainty, Certainty::Likely);
}

#[test]
fn a_client_with_a_bad_certificate_is_not_blamed_for_a_later_outage() {
    let client = every_five_seconds(30..400, "A !.rpc: failed to read byte | error=tls: bad certificate");
    let at_five_minutes = CONSUL_ELECTS_B.replace("\n    ", "\n    3");
    let cluster = consul_with_errors(&(client + &at_five_minutes));
    assert_eq!(cluster.outages[0].why.cause, Cause::Unknown);
    assert!(cluster.findings.iter().all(|finding| finding.example.certainty != Certainty::Shown));
}

#[test]
fn lines_without_times_give_a_cause_and_no_history() {
    let cluster = pasted(
        r#"[WARN]  agent.server.raft: Election timeout reached, restarting election
        [ERROR] agent.server.raft: failed to make requestVote RPC: target="{Voter b b.example:8300}" error="dial tcp: lookup b.example on 192.0.2.53:53: no such host""#,
    );
    assert_eq!(
        (first(&cluster).0, cluster.outages.len(), cluster.from.is_known()),
        (Cause::Resolution, 0, false)
    );
    assert!(
        serde_json::to_value(&cluster).unwrap()["findings"][0]["example"]["evidence"][0]["time"].is_null()
    );
}

#[test]
fn what_systemd_and_the_kernel_say_about_the_process_counts_for_its_member() {
    let cluster = pasted(
        "Jan  5 10:00:00 host etcd[7]: 2026-01-05 10:00:00.000000 I | raft: aaaaaaaaaaaaaaaa became leader at term 2
        Jan  5 10:00:08 host kernel: Out of memory: Killed process 9 (java) total-vm:1kB
        Jan  5 10:00:09 host kernel: Out of memory: Killed process 7 (etcd) total-vm:2kB
        Jan  5 10:00:09 host sshd[8]: error: connection refused
        Jan  5 10:00:09 host systemd[1]: etcd.service: Main process exited, code=killed, status=9/KILL\n",
    );
    assert_eq!(first(&cluster), (Cause::Memory, "Out of memory: Killed process 7 (etcd) total-vm:2kB"));
    let [member] = &cluster.members[..] else { panic!("{:#?}", cluster.members) };
    assert_eq!(member.states.last().unwrap().state, State::Down);
    assert!(!cluster.complaints.is_empty());
    assert!(cluster.complaints.iter().all(|complaint| complaint.example.text.contains("etcd")));
}

#[test]
fn what_a_program_prints_after_its_log_is_quoted_in_any_words() {
    let mut all = files(
        &lines(&[CONSUL_BEGINS, "\n30 C : shutting down server\n40 A : tick"].concat(), address),
        "ABC",
        Line::hclog,
    );
    all[2].1 += "The gadget needs a sprocket\n";
    assert_eq!(first(&only(&all)), (Cause::Complaint, "The gadget needs a sprocket"));
}

#[test]
fn an_error_of_several_lines_is_one_complaint() {
    let cluster = pasted(
        "2026-01-05T10:00:00Z [ERROR] core: failed to audit:\n  error=\n  | write x: no space left on device\n",
    );
    assert_eq!(first(&cluster), (Cause::DiskFull, "failed to audit: write x: no space left on device"));
}

#[test]
fn the_lines_of_both_libraries_are_read_in_the_wrappers_of_other_programs() {
    let etcd = "aaaaaaaaaaaaaaaa became leader at term 2";
    let hashicorp = r#"[INFO]  raft: entering leader state: leader="Node at a:1 [Leader]""#;
    for (line, program) in [
        (format!(r#"[2026/01/05 10:00:01.000 +00:00] [INFO] [raft.go:7] ["{etcd}"]"#), Some("PD")),
        (
            format!(r#"time="2026-01-05T10:00:01Z" level=info msg="{etcd}" module=raft node.id=x"#),
            Some("Docker Swarm"),
        ),
        (format!("time=2026-01-05T10:00:01Z level=info msg={:?}", hashicorp.replace("  ", " ")), None),
        (format!(r#"2026-01-05T10:00:01Z <6> some logger: "{etcd}""#), None),
        (format!("Jan  5 10:00:01 host rqlited[7]: 2026-01-05T10:00:01.000Z {hashicorp}"), Some("rqlite")),
        (
            format!(
                "Jan  5 10:00:01 host bao[7]: 2026-01-05T10:00:01.000Z {}",
                hashicorp.replace("raft", "storage.raft")
            ),
            Some("OpenBao"),
        ),
        (format!(r#"{{"level":"info","time":"2026-01-05T10:00:01Z","msg":{hashicorp:?}}}"#), None),
    ] {
        let cluster = pasted(&(line.clone() + "\n"));
        assert_eq!((cluster.program.as_deref(), cluster.leaders[0].from), (program, at(1.0)), "{line}");
    }
}

#[test]
fn a_remedy_has_the_commands_of_its_own_program_only() {
    let advice = |line: &str| pasted(line).findings.remove(0).advice.unwrap();
    assert!(
        advice("Jan  5 10:00:00 h bao[1]: [ERROR] storage.raft: invalid freelist page")
            .contains("`bao operator raft")
    );
    assert!(
        !advice(r#"time="2026-01-05T10:00:01Z" level=error msg="walpb: crc mismatch" node.id=x"#)
            .contains("etcdctl")
    );
}

#[test]
fn a_program_that_cannot_be_read_is_named() {
    let mut logs = Logs::default();
    logs.read(
        "etcd.log",
        &b"2026-01-05 10:00:00,000 [myid:1] - WARN [QuorumPeer] - Cannot open channel to 2\n"[..],
    )
    .unwrap();
    let found = logs.diagnose();
    assert_eq!((found.clusters.len(), found.files[0].unread_program.as_deref()), (0, Some("ZooKeeper")));
}

/// Pieces of all formats, from which lines are put together.
const PIECES: [&str; 24] = [
    "\n",
    "\n",
    " ",
    "Jan  5 10:00:00 ",
    "2026-01-05T10:00:07Z ",
    "host etcd[1]: ",
    "systemd[1]: etcd ",
    "[WARN] ",
    "[pod/a/b] ",
    "E0105 10:00:00.000000 1 a.go:1] ",
    "[a.go:1] [\"",
    "time=\"",
    "level=fatal msg=",
    "C | etcdserver: ",
    "raft: ",
    "panic: ",
    "==> ",
    "  | ",
    "dial tcp é:1: ",
    "url=",
    "key:\\\"",
    "aaaaaaaaaaaaaaaa switched to configuration voters=(1 2)",
    "initial configuration: servers=\"[{Suffrage:Voter ID:",
    "no space left on device",
];

proptest! {
    #![proptest_config(seeded())]

    #[test]
    fn any_mixture_of_formats_is_judged(pieces in prop::collection::vec(prop_oneof![9 => prop::sample::select(&PIECES[..]).prop_map(String::from), 1 => "\\PC{0,4}"], 0..80)) {
        assert_sound(&[("etcd.log".into(), pieces.concat().replace("\\u00", ""))]);
    }
}

#[test]
fn the_line_above_an_exit_with_an_error_is_the_reason_unless_a_shutdown_was_asked_for() {
    let journal = |before: &str| {
        pasted(&format!(
            "Jan  5 09:00:00 host etcd[7]: etcd Version: 3.3.0
Jan  5 10:00:01 host etcd[7]: {before}
Jan  5 10:00:01 host etcd[7]: the gadget needs a sprocket
Jan  5 10:00:01 host systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE
Jan  5 10:00:01 host systemd[1]: Failed to start etcd.service - etcd.\n"
        ))
    };
    assert_eq!(first(&journal("listening for peers")), (Cause::Complaint, "the gadget needs a sprocket"));
    assert_eq!(first(&journal("received terminated signal, shutting down...")).0, Cause::MemberDown);
}

#[test]
fn a_refusal_of_several_lines_is_one_complaint_and_a_panic_names_its_function() {
    let alone = |text: &str| only(&[("vault.log".into(), text)]);
    let cluster = alone("Error parsing the gadget.\n\nIts sprocket is not blue.\n");
    assert_eq!(first(&cluster).1, "Error parsing the gadget. Its sprocket is not blue.");

    let cluster = alone(
        "fatal error: fault\n\ngoroutine 1 [running]:\nruntime.throw({0x1, 0x2})\n\
         go.etcd.io/bbolt.(*Tx).page(0x1, 0x2)\nmain.main(0x1, 0x2)\n",
    );
    assert_eq!(first(&cluster), (Cause::DamagedData, "fatal error: fault … in go.etcd.io/bbolt.(*Tx).page"));
    assert_eq!(cluster.findings[0].example.certainty, Certainty::Likely);
}

#[test]
fn months_are_read_in_other_languages_and_spaces_need_not_break() {
    for month in ["Oct", "Okt", "oct.", "окт", "10月"] {
        let line = format!("{month} 05 10:00:01 host etcd[7]: {} became\u{a0}leader at term 2\n", id('A'));
        assert_eq!(pasted(&line).leaders[0].from.day(), "Oct 5", "{month}");
    }
}

#[test]
fn an_address_that_is_an_object_of_json_names_its_member() {
    let cluster = pasted(concat!(
        r#"{"@level":"info","@message":"adding server","@module":"nomad","name":"a.global","#,
        r#""addr":{"IP":"192.0.2.1","Port":4647,"Zone":""}}"#,
        "\n",
        r#"[INFO]  nomad.raft: entering leader state: leader="Node at 192.0.2.1:4647 [Leader]""#,
    ));
    assert_eq!(cluster.leaders[0].leader, "a.global");
}

#[test]
fn a_leader_that_logs_on_is_not_deposed_by_one_follower_that_restarts_and_campaigns() {
    let story = "
        20 C .raft: initial configuration | index=1
        28 C .raft: entering candidate state | node=Node at $C [Candidate],term=3
        36 C .raft: entering candidate state | node=Node at $C [Candidate],term=4
        38 A : tick";
    assert_eq!(causes(&consul(story, "ABC")), []);
}

#[test]
fn a_fault_is_laid_on_the_member_that_is_a_party_to_every_complaint() {
    let story = [("A", "C"), ("B", "C"), ("C", "A"), ("C", "B")]
        .map(|(own, peer)| format!("\n20 {own} failed: cluster ID mismatch | remote-peer-id=${peer}"));
    let write = |line: &Line| line.zap().replace("info", if line.time == at(20.0) { "warn" } else { "info" });
    let cluster = only(&files(&lines(&[ETCD_BEGINS, &story.concat()].concat(), id), "ABC", write));
    assert_eq!(cluster.findings[0].members, ["c"]);
}

#[test]
fn of_effects_alone_the_most_telling_is_quoted_with_its_meaning_and_no_cause() {
    let cluster = pasted(
        "2026/01/05 10:00:00 [ERR] agent: failed to sync: context deadline exceeded
         2026/01/05 10:00:01 [WARN] raft: Failed to get previous log: 9 log not found (last: 0)",
    );
    assert_eq!(first(&cluster), (Cause::Unknown, "Failed to get previous log: 9 log not found (last: 0)"));
    assert_eq!(cluster.findings[0].example.summary, "The member has no log: it is new, or has lost its data");
}

#[test]
fn a_failure_at_level_info_counts_only_where_nothing_shows_that_the_cluster_works() {
    let cluster = pasted("2026/01/05 10:00:00 [INFO] memberlist: Suspect web has failed, no acks received");
    assert_eq!(first(&cluster), (Cause::Silence, "Suspect web has failed, no acks received"));

    let story = "\n30 A .serf.lan: serf: EventMemberFailed: web 10.0.0.9\n60 A : tick";
    assert!(consul(story, "ABC").standing.is_healthy);
}

#[test]
fn a_log_that_ends_during_a_start_says_so() {
    let has_note =
        |cluster: &Cluster| cluster.notes.iter().any(|note| note.contains("during the start of a."));
    let start = "0 A starting an etcd server | name=a";
    assert!(has_note(&only(&files(&lines(start, id), "A", Line::zap))));
    assert!(!has_note(&etcd("", "B")));
}

#[test]
fn the_client_of_consul_in_an_old_nomad_makes_no_second_cluster() {
    let cluster = pasted(
        "2026/01/05 10:00:00 [INFO] nomad: adding server a.global (Addr: 10.0.0.1:4647) (DC: dc1)
         2026/01/05 10:00:01 [ERR] consul: gadget jammed",
    );
    assert_eq!(cluster.system, System::Nomad);
}

#[test]
fn being_sealed_is_shown_as_a_cause_only_once_vault_has_had_time_to_unseal() {
    let certainty = |seconds: &str| {
        let text = format!(
            "2026-01-05T10:00:00.000Z [INFO]  proxy environment: http_proxy=\"\"
             2026-01-05T10:00:{seconds}Z [INFO]  core: tick"
        );
        pasted(&text).findings[0].example.certainty
    };
    assert_eq!((certainty("00.100"), certainty("30.000")), (Certainty::Likely, Certainty::Shown));
}

#[test]
fn the_exit_of_a_member_counts_in_lines_without_times() {
    let cluster = pasted(
        "etcd[7]: loaded cluster information from store
systemd[1]: etcd.service: Main process exited, code=exited, status=1/FAILURE",
    );
    assert!(!cluster.findings.is_empty());
}

#[test]
fn a_known_error_at_level_info_ends_the_claim_of_health() {
    let cluster = consul(&every_five_seconds(30..65, "A : Accept error: too many open files"), "ABC");
    assert!(!cluster.standing.is_healthy);
    assert_eq!(first(&cluster).0, Cause::Limit);
}

#[test]
fn a_start_that_fails_is_no_shutdown() {
    let cluster = consul_with_errors(
        "
        30.0 C .raft: initial configuration | index=1
        30.1 C : shutting down server
        30.2 C !: error starting agent | error=no gadget
        60 A : tick",
    );
    assert!(first(&cluster).1.contains("no gadget"));
    assert_eq!(cluster.members[2].states.last().unwrap().state, State::FailingToStart);
}

#[test]
fn a_member_of_etcd_that_is_retired_is_no_finding_unless_it_is_started_again() {
    let retired = "
        30.0 C lost TCP streaming connection with remote peer | remote-peer-id=$A,error=EOF
        30.1 C server error | error=the member has been permanently removed from the cluster
        30.1 C data-dir used by this member must be removed
        30.2 B failed to process Raft message | error=cannot process message from removed member";
    let cluster = etcd(retired, "ABC");
    assert!(cluster.findings.is_empty(), "{:?}", cluster.findings);
    assert_eq!(cluster.standing.can_write, Some(true));

    let again = "
        50.0 C restarting local member
        50.1 C server error | error=the member has been permanently removed from the cluster
        50.1 C data-dir used by this member must be removed";
    let cluster = etcd(&[retired, again].concat(), "ABC");
    assert_eq!((first(&cluster).0, &cluster.findings[0].members[..]), (Cause::Membership, &["c".into()][..]));
}

#[test]
fn a_member_of_etcd_that_learns_of_no_leader_after_its_start_is_not_called_serving() {
    let start = "\n30 C received signal; shutting down\n31 C restarting local member\n60 A tick";
    assert!(!etcd(start, "ABC").standing.is_healthy);
    let follows = "\n32 C raft.node: $C elected leader $A at term 2";
    assert!(etcd(&[start, follows].concat(), "ABC").standing.is_healthy);
}

#[test]
fn a_refusal_to_start_does_not_make_the_process_before_it_fail() {
    let cluster = pasted(
        "2026-01-05T10:00:00.000Z [INFO]  nomad.raft: initial configuration: index=1
2026-01-05T10:00:20.000Z [INFO]  nomad: shutting down server
==> Error loading configuration: no gadget",
    );
    let last = cluster.members[0].states.last().unwrap();
    assert_eq!((last.state, last.from), (State::FailingToStart, at(20.0)));
}

#[test]
fn the_suffrage_of_a_server_is_no_member() {
    let cluster = pasted(
        "2026-01-05T10:00:00.000Z [ERROR] nomad.raft: failed to make requestVote RPC: target=\"{Voter [2001:db8",
    );
    assert!(cluster.members.iter().all(|member| member.name != "Voter"), "{:?}", cluster.members);
}

#[test]
fn no_known_text_counts_in_the_line_of_a_bystander() {
    let mut all = files(&lines(CONSUL_BEGINS, address), "ABC", Line::hclog);
    for wording in known::rows().flat_map(|row| row.wordings) {
        for part in ["agent: Check socket connection failed", "agent.envoy.xds: failed"] {
            let text = wording.text;
            all[0].1 += &format!("2026-01-05T10:01:00.000Z [ERROR] {part}: {text}\n  | {text}\n");
        }
    }
    let cluster = only(&all);
    assert!(cluster.standing.is_healthy && cluster.complaints.is_empty(), "{:#?}", cluster.findings);
}

#[test]
fn data_is_given_up_only_if_the_store_of_raft_is_shown_to_be_damaged() {
    let loses_data = |text: &str| pasted(text).findings.iter().any(|finding| finding.can_lose_data);
    assert!(loses_data("[ERROR] storage.raft: failed: invalid page type"));
    assert!(!loses_data("[ERROR] core: failed to mount: invalid page type"));
    assert!(!loses_data("[ERROR] storage.raft: failed: checksum error"));

    for (before, is_shown) in [("3.3.0", true), ("3.4.0", false)] {
        let starts = format!("I | etcdmain: etcd Version: {before}\nI | etcdmain: etcd Version: 3.3.0\n");
        assert_eq!(loses_data(&(starts + "C | etcdserver: walpb: crc mismatch")), is_shown);
    }
}

#[test]
fn indented_json_is_read_and_cited_by_its_first_line() {
    let story = lines("1 A $A became leader at term 2\n2 A failed | error=wal: crc mismatch", id);
    let entries: Vec<serde_json::Value> = story.iter().map(|line| line.zap().parse().unwrap()).collect();
    let cluster = pasted(&serde_json::to_string_pretty(&entries).unwrap());
    assert_eq!((cluster.leaders[0].from, cluster.findings[0].example.evidence[0].line), (at(1.0), 8));
}

#[test]
fn complaints_that_pass_without_trouble_are_no_cause_with_or_without_the_election() {
    for error in ["gadget jammed", "failed to read byte | error=tls: bad certificate"] {
        let ticks = "\n20 C .raft: entering follower state\n900 C : tick";
        let story = every_five_seconds(800..850, &format!("C : error: {error}")) + ticks;
        let write = |line: &Line| line.hclog().replace("[INFO]  agent.server: error", "[ERROR] agent.server");

        for beginning in [CONSUL_BEGINS, ""] {
            let cluster = only(&files(&lines(&[beginning, &story].concat(), address), "ABC", write));
            assert!(cluster.findings.is_empty(), "{:#?}", cluster.findings);
        }
    }
}

#[test]
fn members_that_refuse_each_other_and_log_on_are_not_down() {
    let mut story = "\n21 A $A stepped down to follower since quorum is not active".to_owned();
    for (own, peer) in [('A', 'B'), ('B', 'C'), ('C', 'A')] {
        story += &format!("\n22 {own} peer became inactive | peer-id=${peer},error=connection refused");
        story += &every_five_seconds(22..35, &format!("{own} ${own} is starting a new election at term 2"));
    }
    let cluster = etcd(&story, "ABC");
    assert_eq!(cluster.standing.can_write, Some(false));
    assert!(cluster.members.iter().all(|member| member.states.last().unwrap().state == State::CutOff));
}

#[test]
fn a_complaint_in_the_outage_after_a_crash_is_not_its_cause() {
    let client = "\n11 C rejected connection | error=tls: bad certificate\n60 B tick";
    let cluster = etcd(&[A_IS_KILLED, B_IS_ELECTED, client].concat(), "ABC");
    assert_eq!((first(&cluster).0, cluster.findings.len()), (Cause::Crash, 1));
}

#[test]
fn a_part_that_is_not_known_to_keep_the_cluster_going_is_a_bystander() {
    let from = |logger: &str| {
        consul_with_errors(&every_five_seconds(30..65, &format!("A !.{logger}: no space left on device")))
    };
    for logger in ["connect.ca", "peering", "gadget", "gadget.storage"] {
        assert!(from(logger).standing.is_healthy, "{logger}");
    }
    assert_eq!(first(&from("raft")).0, Cause::DiskFull);
}

#[test]
fn a_client_that_fails_its_handshakes_to_the_end_gets_a_note_and_is_no_cause() {
    let client = every_five_seconds(30..90, "A !.rpc: failed to read byte | error=tls: bad certificate");
    let cluster = consul_with_errors(&client);
    assert_eq!((cluster.standing.can_write, cluster.findings.len()), (Some(true), 0));
    assert!(cluster.notes.concat().contains("TLS keeps failing"));
}

#[test]
fn a_candidate_whose_calls_fail_is_told_first_that_it_has_no_quorum() {
    for (peers, error) in [("B", "i/o timeout"), ("BC", "i/o timeout"), ("B", "connection refused")] {
        let mut log = "2026/01/05 10:00:00 [WARN] raft: Election timeout reached, restarting election
2026/01/05 10:00:00 [INFO] raft: Node at A:1 [Candidate] entering Candidate state in term 12\n"
            .to_owned();
        for peer in peers.chars() {
            log += "2026/01/05 10:00:01 [ERR] raft: Failed to make RequestVote RPC to ";
            log += &format!("{{Voter {peer} {peer}:1}}: dial tcp {peer}:1: {error}\n");
        }

        let cluster = pasted(&log);
        let [finding] = &cluster.findings[..] else { panic!("{:#?}", cluster.findings) };
        assert!(finding.example.summary.contains("no quorum"), "{finding:#?}");
        assert!(matches!(finding.example.cause, Cause::Silence | Cause::MemberDown | Cause::QuorumDown));
        assert_eq!(finding.example.certainty, Certainty::Likely);
    }
}

#[test]
fn a_refusal_to_start_claims_only_what_its_words_show() {
    for (error, cause, certainty, meaning) in [
        ("listen tcp :2380: bind: address already in use", Cause::Port, Certainty::Shown, "Another process"),
        ("too many learner members in cluster", Cause::Membership, Certainty::Shown, "as many learners"),
        ("incompatible with current running cluster", Cause::Version, Certainty::Likely, "none answered"),
    ] {
        let why =
            pasted(&format!("2026-01-05 10:00:00.000000 C | etcdmain: {error}\n")).findings.remove(0).example;
        assert_eq!((why.cause, why.certainty), (cause, certainty), "{error}");
        assert!(why.summary.contains(meaning), "{}", why.summary);
    }
}

#[test]
fn the_words_of_another_program_name_no_cause() {
    for words in ["database space exceeded", "cluster ID mismatch", "OOMKilled"] {
        let cluster = consul_with_errors(&format!("\n30 A !.fsm: failed: {words}\n90 A : tick"));
        assert!(cluster.findings.is_empty(), "{words}");
    }
}

#[test]
fn the_failed_handshakes_of_a_caller_are_quoted_and_are_no_cause_in_a_short_log() {
    for line in [
        "[INFO]  core: tick\n[INFO]  http: TLS handshake error from 192.0.2.9:4: remote error: tls: bad certificate",
        "[ERROR] agent.server.rpc: failed to read byte: error=\"tls: bad certificate\"",
        "I | embed: rejected connection from \"192.0.2.9:4\" (error \"tls: bad certificate\")",
    ] {
        let cluster = pasted(line);
        assert_eq!((first(&cluster).0, cluster.findings.len()), (Cause::Unknown, 1), "{line}");
        assert!(first(&cluster).1.contains("bad certificate"));
    }
}

#[test]
fn in_etcd_a_text_names_its_cause_only_in_the_packages_that_its_row_names() {
    let cause = |package: &str| {
        let cluster =
            pasted(&format!("I | etcdmain: etcd Version: 3.3.0\nW | {package}: failed: crc mismatch"));
        cluster.findings.first().map(|finding| finding.example.cause)
    };
    assert_eq!(cause("wal"), Some(Cause::DamagedData));
    assert_eq!(cause("rafthttp"), Some(Cause::Unknown));
    for bystander in ["auth", "etcdserver/api/v3rpc", "grpcproxy", "gadget"] {
        assert_eq!(cause(bystander), None, "{bystander}");
    }
}

#[test]
fn the_repeated_mistakes_of_users_are_no_cause_with_or_without_the_election() {
    for line in ["[WARN]  agent.server.rpc: no such gadget", "[ERROR] agent.server.fsm: DeleteGadget failed"]
    {
        for beginning in [CONSUL_BEGINS, ""] {
            let story = beginning.to_owned() + &every_five_seconds(30..65, "A !");
            let write = |entry: &Line| entry.hclog().replace("[INFO]  agent.server!", line);
            let cluster = only(&files(&lines(&story, address), "ABC", write));
            assert!(cluster.findings.iter().all(|finding| finding.example.cause == Cause::Unknown), "{line}");
            assert!(cluster.complaints[0].goes_on);
        }
    }
}

#[test]
fn a_failed_call_to_a_stranger_is_no_cause_beside_the_calm_logs_of_other_servers() {
    let story = [(32, "A : failed to join: connection refused"), (31, "B : tick"), (30, "C : tick")]
        .map(|(start, line)| every_five_seconds(start..65, line));
    let cause = |logs| first(&only(&files(&lines(&story.concat(), address), logs, Line::hclog))).0;
    assert_eq!((cause("A"), cause("ABC")), (Cause::MemberDown, Cause::Unknown));
}

#[test]
fn a_message_that_is_pasted_without_its_level_and_time_is_read() {
    assert_eq!(first(&pasted("member 1 has already been bootstrapped")).0, Cause::DamagedData);
    assert_eq!(
        first(&only(&[("vault.log".into(), "Failed to oil the gadget")])).1,
        "Failed to oil the gadget"
    );
}

#[test]
fn a_lack_of_space_shows_a_full_disk_only_if_the_line_names_a_file() {
    let certainty = |call: &str| {
        pasted(&format!("C | etcdmain: {call}: no space left on device")).findings[0].example.certainty
    };
    assert_eq!((certainty("write /data/db"), certainty("semget")), (Certainty::Shown, Certainty::Likely));
}

#[test]
fn a_wrong_private_key_concerns_the_members_that_still_run_too() {
    let error = "error=tls: private key does not match public key";
    let mut story = format!("{ETCD_BEGINS}\n30 B discovery failed | {error}");
    for member in ['A', 'C'] {
        story +=
            &every_five_seconds(20..40, &format!("{member} rejected connection on peer endpoint | {error}"));
    }
    let write = |line: &Line| match line.message.split(' ').next() {
        Some("discovery") => line.zap().replace("info", "fatal"),
        Some("rejected") => line.zap().replace("info", "warn"),
        _ => line.zap(),
    };
    assert_eq!(only(&files(&lines(&story, id), "ABC", write)).findings[0].members, ["a", "b", "c"]);
}

#[test]
fn a_vault_with_a_foreign_snapshot_needs_the_keys_of_that_snapshot() {
    let cluster = pasted(
        "2026-01-05T10:01:00Z [INFO]  core: failed to perform key upgrades: message authentication failed
2026-01-05T10:01:00Z [INFO]  core: marked as sealed",
    );
    assert!(cluster.steps.is_empty() && cluster.findings[0].advice.as_ref().unwrap().contains("snapshot"));
}

#[test]
fn a_copied_disk_is_suspected_without_start_lines_and_no_data_is_given_up() {
    for line in [
        "E | rafthttp: streaming request ignored (ID mismatch got 1 want 2)",
        "C | raft: tocommit(9) is out of range [lastIndex(7)]",
    ] {
        let finding = pasted(line).findings.remove(0);
        assert!(!finding.can_lose_data && finding.advice.unwrap().contains("copy"), "{line}");
    }
}

#[test]
fn a_start_that_finds_its_port_in_use_does_not_prove_that_the_member_is_down() {
    let standing = |before: &str| {
        let story = format!(
            "0 A $A switched to configuration voters=({})
            1 A $A became leader at term 2
            59 A {before} | signal=terminated
            60.0 A starting an etcd server | name=a
            60.1 A closing etcd server | name=a
            60.2 A failed | error=bind: address already in use",
            0xaaaa_aaaa_aaaa_aaaa_u64
        );
        let write =
            |line: &Line| line.zap().replace("info", if line.message == "failed" { "fatal" } else { "info" });
        let cluster = only(&files(&lines(&story, id), "A", write));
        (cluster.standing.can_write, first(&cluster).0)
    };
    assert_eq!(standing("tick"), (None, Cause::Port));
    assert_eq!(standing("received signal; shutting down"), (Some(false), Cause::Port));
}

#[test]
fn a_fatal_error_anywhere_in_pd_ends_its_member() {
    let cluster = pasted(
        r#"[2026/01/05 10:00:01.000 +00:00] [INFO] [raft.go:7] ["aaaaaaaaaaaaaaaa became leader at term 2"]
[2026/01/05 10:00:02.000 +00:00] [FATAL] [gadget.go:7] ["jammed"]
"#,
    );
    assert_eq!(cluster.members[0].states.last().unwrap().state, State::Down);
}

#[test]
fn a_member_that_cannot_reach_the_cluster_it_joins_gets_advice() {
    assert!(pasted("C | etcdmain: cannot fetch cluster info from peer urls").findings[0].advice.is_some());
}
