use super::*;
use Cause::{Crash, Disk, Disruption, Isolation, Link, Overload, Pause, QuorumDown, Shutdown, Transfer};
use Certainty::{Likely, Shown};

const UNKNOWN: (Cause, Certainty) = (Cause::Unknown, Certainty::Unknown);

fn replaced(story: &str, members: &str) -> Cluster {
    etcd(&[B_IS_ELECTED, story].concat(), members)
}

#[test]
fn the_first_election_is_no_outage() {
    let cluster = etcd("", "ABC");
    assert_eq!((terms(&cluster), causes(&cluster), cluster.findings.len()), (vec![Some(2)], vec![], 0));
}

#[test]
fn a_kill_is_shown_only_with_the_leaders_log() {
    let cluster = replaced(A_IS_KILLED, "ABC");
    assert_eq!(causes(&cluster), [(Crash, Shown)]);
    let outage = &cluster.outages[0];
    assert_eq!((outage.from, outage.length.micros(), outage.exact), (at(10.0), 1_320_000, true));
    let places: Vec<_> = outage.why.evidence.iter().map(|line| (line.file.as_str(), line.line)).collect();
    assert_eq!(places, [("B.log", 3), ("B.log", 4), ("A.log", 4)]);
    let leaders: Vec<_> = cluster.leaders.iter().map(|it| (it.leader.as_str(), it.from, it.until)).collect();
    assert_eq!(leaders, [("a", at(1.12), at(10.0)), ("b", at(11.32), at(20.5))]);
    assert_eq!(causes(&replaced(A_IS_KILLED, "BC")), [(Crash, Likely)]);
}

#[test]
fn without_its_last_lines_a_leader_that_ended_may_have_been_shut_down() {
    // Only the heir would have logged that it was handed over to.
    let cluster = replaced(&A_IS_KILLED.replace("10 B", "10 C"), "C");
    assert_eq!(causes(&cluster), [UNKNOWN]);
    assert!(cluster.outages[0].why.to_decide.as_ref().unwrap().contains("--previous"));
    // Consul does not hand over.
    let refused =
        "\n26.1 C .raft: failed to make requestVote RPC | target={Voter a $A},error=connection refused";
    let story = [CONSUL_ELECTS_B, refused].concat();
    assert_eq!(causes(&consul(&story, "BC")), [UNKNOWN]);
    assert_eq!(causes(&consul(&story, "ABC")), [(Crash, Likely)]);
}

#[test]
fn writes_that_time_out_under_consuls_leader_point_to_its_disk() {
    let fails =
        |time| format!("\n{time} C : Request error | url=/v1/kv/secret,error=timed out enqueuing operation");
    let cluster = consul(&[fails(50), fails(58)].concat(), "ABC");
    let [writes] = &cluster.failed_writes[..] else { panic!("{cluster:#?}") };
    assert_eq!(
        (writes.from, writes.length, writes.why.member.as_deref()),
        (at(20.0), SECOND * 38, Some("a"))
    );
    assert_eq!((cluster.findings[0].example.cause, writes.why.certainty), (Disk, Likely));
    assert!(!format!("{cluster:?}").contains("secret"));
    assert!(consul(&[CONSUL_ELECTS_B, &fails(50)].concat(), "ABC").failed_writes.is_empty());
}

#[test]
fn closed_connections_of_a_leader_that_goes_on_are_no_crash() {
    let story = "
        10 B lost TCP streaming connection with remote peer | remote-peer-id=$A,error=unexpected EOF
        11.5 A apply request took too long";
    assert_eq!(causes(&replaced(story, "ABC")), [UNKNOWN]);
}

#[test]
fn a_slow_sync_shows_the_disk_only_if_the_process_ran_meanwhile() {
    let sync = "\n13 A slow fdatasync | took=3s";
    let ran = replaced(&format!("{sync}\n11.4 A $A became follower at term 3"), "ABC");
    assert_eq!((causes(&ran), ran.outages[0].needless), (vec![(Disk, Shown)], true));
    let frozen = format!("{sync}\n13 A $A became follower at term 3");
    assert_eq!(causes(&replaced(&frozen, "ABC")), [(Pause, Likely)]);
    let frozen = frozen + "\n13 A raft.node: $A changed leader from $A to $B at term 3";
    assert_eq!(causes(&replaced(&frozen, "A")), [UNKNOWN]);
}

#[test]
fn a_slow_sync_at_another_time_is_not_blamed() {
    for sync in ["\n6 A slow fdatasync | took=3s", "\n19 A slow fdatasync | took=3s"] {
        assert_eq!(causes(&replaced(sync, "ABC")), [UNKNOWN], "{sync}");
    }
}

#[test]
fn without_the_leaders_log_silence_is_undecided_and_says_what_would_decide() {
    let cluster = replaced("", "BC");
    assert_eq!(causes(&cluster), [UNKNOWN]);
    let advice = cluster.outages[0].why.to_decide.as_deref().unwrap();
    assert!(advice.contains(&id('A')) && advice.contains("etcd_disk_wal_fsync_duration_seconds"), "{advice}");
}

#[test]
fn a_leader_that_is_silent_beyond_its_own_check_was_paused() {
    assert_eq!(causes(&replaced("\n14 A $A became follower at term 3", "ABC")), [(Pause, Likely)]);
    assert_eq!(causes(&replaced("\n11.8 A $A became follower at term 3", "ABC")), [UNKNOWN]);
}

#[test]
fn late_heartbeats_of_a_running_leader_are_overload() {
    let story = "
        10.8 A apply request took too long
        11.4 A leader failed to send out heartbeat on time; took too long | exceeded-duration=1.2s
        11.4 A $A became follower at term 3";
    assert_eq!(causes(&replaced(story, "ABC")), [(Overload, Likely)]);
}

#[test]
fn isolation_is_shown_if_both_sides_ran() {
    let gives_up = "\n11.5 A $A stepped down to follower since quorum is not active";
    assert_eq!(causes(&replaced(gives_up, "ABC")), [(Isolation, Likely)]);
    let story = format!("{gives_up}\n13 A $A is starting a new election at term 2");
    assert_eq!(causes(&replaced(&story, "ABC")), [(Isolation, Shown)]);
    assert_eq!(causes(&replaced(&story, "A")), [UNKNOWN]);
}

#[test]
fn a_leader_whose_followers_were_paused_was_not_cut_off() {
    let story = "
        9.9 A $A stepped down to follower since quorum is not active
        10.9 A $A is starting a new election at term 2
        11.0 C $C [logterm: 2] ignored MsgVote from $A [logterm: 2] at term 2: lease is not expired
        12.5 A $A is starting a new election at term 3
        20 B request stats";
    for gave_up in ["9.9", "10.5"] {
        assert_eq!(causes(&replaced(&story.replace("9.9", gave_up), "ABC")), [UNKNOWN]);
    }
}

#[test]
fn campaigns_during_a_stall_are_part_of_its_outage() {
    let story = "
        11.2 B $B is starting a new election at term 2
        11.2 A $A [logterm: 2] ignored MsgVote from $B [logterm: 2] at term 2: lease is not expired
        11.6 A slow fdatasync | took=1.6s
        11.7 A $A [term: 2] received a MsgAppResp message with higher term from $B [term: 3]
        13.0 A $A is starting a new election at term 3
        13.1 A $A became leader at term 4";
    let cluster = etcd(story, "ABC");
    assert_eq!((causes(&cluster), cluster.campaigns_in_vain.len()), (vec![(Disk, Shown)], 0));
}

#[test]
fn a_leader_whose_followers_stopped_was_not_cut_off() {
    let story = "
        9 B received signal; shutting down | signal=terminated
        10 C received signal; shutting down | signal=terminated
        11.5 A $A stepped down to follower since quorum is not active
        13 A $A is starting a new election at term 2";
    let cluster = etcd(story, "ABC");
    assert_eq!((causes(&cluster), &cluster.outages[0].new_leader), (vec![(QuorumDown, Shown)], &None));
}

#[test]
fn a_transfer_is_told_from_a_shutdown() {
    let story = "
        11.29 A $A [term 2] starts to transfer leadership to $B
        11.30 B $B [term 2] received MsgTimeoutNow from $A and starts an election to get leadership.";
    assert_eq!(causes(&replaced(story, "ABC")), [(Transfer, Shown)]);
    let stop = "\n11.2 A received signal; shutting down | signal=terminated";
    let cluster = replaced(&[story, stop].concat(), "ABC");
    assert_eq!((causes(&cluster), cluster.outages[0].length.micros()), (vec![(Shutdown, Shown)], 20_000));
    let closed = "\n12 C lost TCP streaming connection with remote peer | remote-peer-id=$A,error=EOF";
    assert_eq!(causes(&replaced(&[story, closed].concat(), "BC")), [(Shutdown, Likely)]);
}

/// B campaigns every 1.5 s from 10 s on, with these lines of C.
fn b_campaigns(by_c: &str) -> String {
    let round = |round: u32| {
        let (time, term) = (10.0 + 1.5 * f64::from(round), round + 2);
        format!(
            "\n{time} B $B is starting a new election at term {term}\n{time} C {by_c}\n{time} A request stats"
        )
    };
    (0..6).map(round).collect()
}

const REFUSES: &str = "$C [logterm: 2] ignored MsgVote from $B [logterm: 2] at term 2: lease is not expired";

#[test]
fn campaigns_of_one_member_are_no_outage() {
    for (by_c, cause) in [(REFUSES, (Link, Shown)), ("request stats", (Isolation, Likely))] {
        let cluster = etcd(&b_campaigns(by_c), "ABC");
        let [row] = &cluster.campaigns_in_vain[..] else { panic!("{cluster:#?}") };
        assert_eq!((causes(&cluster), row.count, (row.why.cause, row.why.certainty)), (vec![], 6, cause));
    }
}

#[test]
fn without_a_third_log_a_cut_link_is_not_called_isolation() {
    assert_eq!(etcd(&b_campaigns(REFUSES), "AB").campaigns_in_vain[0].why.cause, Link);
}

#[test]
fn late_gossip_is_no_second_election() {
    let late = CONSUL_ELECTS_B.replace("35.3 C", "55 C");
    assert_eq!(terms(&consul(&late, "ABC")), [Some(2), Some(4)]);
}

#[test]
fn the_outage_of_a_deposed_leader_begins_when_it_steps_down() {
    let story = "
        18 A $A [term: 2] received a MsgAppResp message with higher term from $B [term: 8]
        19.5 C $C is starting a new election at term 8
        19.6 C $C became leader at term 9";
    let cluster = etcd(&(b_campaigns(REFUSES) + story), "ABC");
    let outage = &cluster.outages[0];
    assert_eq!((causes(&cluster), outage.from), (vec![(Disruption, Shown)], at(18.0)));
    assert_eq!(outage.why.member.as_deref(), Some("b"));
}

#[test]
fn a_hundred_elections_with_one_cause_are_one_finding() {
    let round = |round: u32| {
        let (old, new) = if round.is_multiple_of(2) { ('A', 'B') } else { ('B', 'A') };
        let (time, term) = (10 + 10 * round, round + 3);
        format!(
            "\n{time}.2 {new} ${new} is starting a new election at term {}
            {time}.3 {new} ${new} became leader at term {term}
            {time}.4 {old} ${old} became follower at term {term}
            {time}.9 {old} slow fdatasync | took=2s",
            term - 1
        )
    };
    let cluster = etcd(&(0..100).map(round).collect::<String>(), "ABC");
    let [finding] = &cluster.findings[..] else { panic!("{:#?}", cluster.findings) };
    assert_eq!((finding.example.cause, finding.outages, finding.cases_as_certain), (Disk, 100, 100));
}

#[test]
fn consul_has_terms_from_campaigns_and_leaders_from_gossip() {
    let cluster = consul(CONSUL_ELECTS_B, "ABC");
    assert_eq!((terms(&cluster), causes(&cluster)), (vec![Some(2), Some(4)], vec![UNKNOWN]));
    assert_eq!((cluster.outages[0].campaigns, cluster.campaigns_in_vain.len()), (3, 0));
    let alone = consul(CONSUL_ELECTS_B, "C");
    assert_eq!(terms(&alone), [Some(2), None]);
    assert_eq!(alone.leaders[1].leader, "b");
}

#[test]
fn consuls_leader_was_cut_off_if_it_gave_up_in_time_and_paused_if_not() {
    let gives_up = |time: f64, after: &str| {
        let story = format!(
            "{CONSUL_ELECTS_B}
            {time} A .raft: failed to contact | server-id=$B,time={after}
            {time} A .raft: failed to contact quorum of nodes, stepping down
            {time} A .raft: entering follower state | follower=Node at $A [Follower]"
        );
        let cluster = consul(&story, "ABC");
        (causes(&cluster), cluster.outages[0].from)
    };
    assert_eq!(gives_up(22.501, "2.501s"), (vec![(Isolation, Likely)], at(20.0)));
    assert_eq!(gives_up(40.0, "20s"), (vec![(Pause, Likely)], at(20.0)));
    assert_eq!(gives_up(23.2, "3.2s"), (vec![UNKNOWN], at(20.0)));
}

#[test]
fn a_leader_that_a_candidate_names_when_it_gives_up_was_not_lost() {
    let log = "2026/01/05 10:00:01 [INFO] raft: Node at n:1 [Candidate] entering Candidate state in term 7
        2026/01/05 10:00:03 [INFO] raft: Node at n:1 [Candidate] entering Candidate state in term 8
        2026/01/05 10:00:03 [INFO] raft: Node at n:1 [Follower] entering Follower state (Leader: \"m:1\")\n";
    let cluster = only(&[("log".into(), log)]);
    assert_eq!((cluster.leaders[0].leader.as_str(), cluster.outages.len()), ("m:1", 0));
}

#[test]
fn clocks_that_disagree_are_noticed_and_corrected() {
    let killed = [ETCD_BEGINS, B_IS_ELECTED, A_IS_KILLED].concat();
    for (member, ahead) in
        [('C', 7.0), ('C', -7.0), ('B', 40.0), ('B', -3_600.0), ('A', 19_800.0), ('A', -60.0)]
    {
        let mut lines = lines(&killed, id);
        lines
            .iter_mut()
            .filter(|it| it.member == member)
            .for_each(|it| it.time = it.time + (at(ahead) - at(0.0)));
        let cluster = only(&files(&lines, "ABC", Line::zap));
        assert_eq!(causes(&cluster), [(Crash, Shown)], "{member} {ahead}");
        assert!(cluster.outages[0].length.micros().abs_diff(1_320_000) < 50_000, "{member} {ahead}");
        assert!(
            cluster.notes[0].contains(&format!("the clock of {}", member.to_ascii_lowercase())),
            "{cluster:#?}"
        );
    }
    assert_eq!(replaced(A_IS_KILLED, "ABC").notes, [""; 0]);
}

#[test]
fn another_time_zone_of_one_consul_server_is_noticed_by_gossip() {
    for member in ['A', 'B', 'C'] {
        let mut lines = lines(&[CONSUL_BEGINS, CONSUL_ELECTS_B].concat(), address);
        lines.iter_mut().filter(|it| it.member == member).for_each(|it| it.time = it.time + SECOND * 7_200);
        let cluster = only(&files(&lines, "ABC", Line::hclog));
        let elected: Vec<Time> = cluster.leaders.iter().map(|reign| reign.from).collect();
        assert_eq!(elected, [at(6.1), at(35.1)], "{member}");
    }
}

#[test]
fn a_clock_that_is_seconds_off_changes_no_leader_whichever_member_has_it() {
    let again = "
        15.0 B .raft: heartbeat timeout reached, starting election
        15.0 B .raft: entering candidate state | node=Node at $B [Candidate],term=3
        15.1 B .raft: election won | tally=2
        15.1 B .raft: entering leader state | leader=Node at $B [Leader]
        15.2 A : New leader elected | payload=b
        15.2 C : New leader elected | payload=b
        22.0 B .raft: heartbeat timeout reached, starting election
        22.0 B .raft: entering candidate state | node=Node at $B [Candidate],term=4
        22.1 B .raft: election won | tally=2
        22.1 B .raft: entering leader state | leader=Node at $B [Leader]
        22.2 A : New leader elected | payload=b
        22.3 C : New leader elected | payload=b";
    for (member, ahead) in "ABC".chars().flat_map(|member| [(member, 20), (member, -20)]) {
        let mut lines = lines(&[CONSUL_BEGINS, again].concat(), address);
        lines.iter_mut().filter(|it| it.member == member).for_each(|it| it.time = it.time + SECOND * ahead);
        let cluster = only(&files(&lines, "ABC", Line::hclog));
        assert_eq!(terms(&cluster), [Some(2), Some(3), Some(4)], "{member} {ahead}: {:?}", cluster.notes);
    }
}

#[test]
fn a_restored_cluster_is_a_new_one() {
    let again = "
        100 B starting an etcd server | name=b
        101 B $B is starting a new election at term 1
        101.1 B $B became leader at term 2";
    let story = [ETCD_BEGINS, B_IS_ELECTED, again].concat();
    let found: Vec<_> = clusters(&files(&lines(&story, id), "ABC", Line::zap)).iter().map(terms).collect();
    assert_eq!(found, [vec![Some(2), Some(3)], vec![Some(2)]]);
}

#[test]
fn warnings_alone_are_no_sign_of_calm() {
    let warnings = "
        10 A slow fdatasync | took=1.5s
        11 B lost TCP streaming connection with remote peer | local-member-id=$B,remote-peer-id=$A";
    let can_write = |story: &str| only(&files(&lines(story, id), "ABC", Line::zap)).standing.can_write;
    assert_eq!(can_write(warnings), None);
    assert_eq!(can_write(&[ETCD_BEGINS, warnings].concat()), Some(true));
}

#[test]
fn a_member_that_outlives_the_others_did_not_go_down_with_them() {
    let all_down = |last_line: u32| {
        let story = format!(
            "
            10 A received signal; shutting down
            10 C received signal; shutting down
            {last_line} B $B is starting a new election at term 2
            30 B starting an etcd server | name=b"
        );
        let mut examples = etcd(&story, "ABC").findings.into_iter().map(|finding| finding.example);
        examples.find(|why| why.cause == Cause::AllDown).map(|why| why.summary)
    };
    assert_eq!(all_down(11).as_deref(), Some("All members were down at the same time"));
    assert_eq!(all_down(25), None);
}

#[test]
fn a_forced_restart_has_not_prolonged_the_outage_that_it_ends() {
    let story = "
        10 B lost TCP streaming connection with remote peer | remote-peer-id=$A,error=unexpected EOF
        10 B lost TCP streaming connection with remote peer | remote-peer-id=$C,error=unexpected EOF
        11.3 B $B is starting a new election at term 2
        11.3 B raft.node: $B lost leader $A at term 2
        30 B starting an etcd server | name=b
        30.1 B forcing restart member
        31 B $B became leader at term 3";
    let cluster = etcd(story, "ABC");
    let outage = cluster.outages.last().expect("an outage");
    assert!(outage.length > SECOND * 19, "{outage:?}");
    assert_ne!(outage.kept_going_by.as_ref().map(|why| why.cause), Some(Cause::Bootstrap));
}
