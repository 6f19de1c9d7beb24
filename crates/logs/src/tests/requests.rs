//! Service, as the requests of clients show it.

use super::*;

/// Writes at each of these members, one a second. The size of a response is 0 if the write has failed.
fn writes(members: &str, seconds: std::ops::Range<u32>, took: &str, size: u32) -> String {
    let fields = format!("response type=/etcdserverpb.KV/Put,time spent={took},response size={size}");
    let mut story = String::new();
    for second in seconds {
        story.extend(members.chars().map(|member| format!("\n{second} {member} request stats | {fields}")));
    }
    story
}

/// Whether the cluster can write, and how many more members it can lose.
fn standing(story: &str, logs: &str) -> (Option<bool>, Option<usize>) {
    let standing = etcd(story, logs).standing;
    (standing.can_write, standing.spare_failures)
}

#[test]
fn a_member_whose_writes_fail_is_no_spare_and_a_majority_with_the_leader_is_an_outage() {
    assert_eq!(standing(&writes("B", 30..40, "5s", 0), "ABC"), (Some(true), Some(0)));
    assert_eq!(standing(&writes("AB", 30..40, "5s", 0), "ABC"), (Some(false), None));
}

#[test]
fn failures_that_decide_nothing_leave_the_answer_open() {
    assert_eq!(standing(&writes("B", 30..31, "5s", 0), "ABC").0, None);
    assert_eq!(standing(&writes("A", 30..40, "5s", 0), "ABC").0, None);
    assert_eq!(standing(&writes("B", 30..40, "5s", 0), "B").0, None);
}

#[test]
fn a_write_that_succeeds_ends_the_outage() {
    let cluster = etcd(&(writes("ABC", 30..40, "5s", 0) + &writes("ABC", 40..41, "2s", 25)), "ABC");
    assert_eq!((cluster.standing.can_write, cluster.failed_writes[0].length), (Some(true), SECOND * 9));
    assert!(!cluster.standing.reason.contains("No later line"));
}

#[test]
fn slow_writes_refused_ones_and_those_that_met_an_election_make_nobody_stuck() {
    let election = [B_IS_ELECTED, A_IS_KILLED, &writes("BC", 11..19, "7s", 0)].concat();
    for story in [writes("ABC", 30..40, "2s", 25), writes("ABC", 30..40, "2ms", 0), election] {
        assert_eq!(standing(&story, "ABC"), (Some(true), Some(1)), "{story}");
    }
}

#[test]
fn a_follower_that_is_not_heard_has_stalled_unless_calls_to_it_fail() {
    let unheard = "
        30.0 A .raft: failed to contact | server-id=$C,time=2.5s
        32.5 A .raft: failed to contact | server-id=$C,time=5s
        60 A .raft: failed to contact | server-id=$C,time=3s
        90 A : tick";
    assert_eq!(consul(unheard, "ABC").survived_stalls, [SECOND * 3, SECOND * 5]);

    let cut = "\n38 A .raft: failed to heartbeat to | peer=$C,error=i/o timeout";
    assert_eq!(consul(&[unheard, cut].concat(), "ABC").survived_stalls, [SECOND * 3]);
}

#[test]
fn a_leader_that_keeps_losing_its_quorum_is_not_trusted_until_it_has_lasted() {
    let loss = |second: u32| {
        format!(
            "\n{second} A .raft: failed to contact quorum of nodes, stepping down
            {second} A .raft: entering follower state | follower=Node at $A [Follower]"
        )
    };
    let win = |second: u32| {
        format!(
            "\n{second}.0 A .raft: entering candidate state | node=Node at $A [Candidate],term={second}
            {second}.1 A .raft: entering leader state | leader=Node at $A [Leader]"
        )
    };
    let can_write = |end: &str| consul(&(loss(30) + &win(36) + &loss(50) + end), "ABC").standing.can_write;
    assert_eq!(can_write(""), None);
    assert_eq!(can_write(&win(56)), None);
    assert_eq!(can_write(&(win(56) + "\n100 A : tick")), Some(true));
}

#[test]
fn failed_calls_to_a_majority_leave_the_answer_open() {
    let can_write = |peers: &str| {
        let mut story = String::new();
        for (second, peer) in (30..70).step_by(5).zip(peers.chars().cycle()) {
            story +=
                &format!("\n{second} A .raft: failed to appendEntries to | peer=${peer},error=i/o timeout");
            story += &format!(
                "\n{second} {peer} .raft: entering follower state | follower=Node at ${peer} [Follower]"
            );
        }
        consul(&story, "ABC").standing.can_write
    };
    assert_eq!((can_write("C"), can_write("BC")), (Some(true), None));
}

#[test]
fn a_stuck_member_whose_connections_time_out_is_not_told_to_mend_its_disk() {
    let cause = |more: &str| etcd(&(writes("B", 30..40, "5s", 0) + more), "ABC").findings[0].example.cause;
    assert_eq!(cause(""), Cause::Disk);
    assert_eq!(cause("\n33 B peer became inactive | peer-id=$A,error=i/o timeout"), Cause::Link);
}

#[test]
fn a_follower_whose_new_connection_times_out_again_is_no_spare() {
    let timeout = |second: u32| {
        format!(
            "\n{second}.0 A peer became inactive | peer-id=$C,error=i/o timeout
            {second}.2 A peer became active | peer-id=$C"
        )
    };
    assert_eq!(standing(&timeout(60), "ABC"), (Some(true), Some(1)));
    assert_eq!(standing(&(timeout(53) + &timeout(60)), "ABC"), (Some(true), Some(0)));
}

#[test]
fn a_failure_under_the_last_leader_but_one_leaves_no_doubt() {
    let story = [&writes("C", 8..9, "1s", 0), A_IS_KILLED, B_IS_ELECTED].concat();
    assert_eq!(standing(&story, "ABC").0, Some(true));
}

#[test]
fn a_quiet_leader_that_has_missed_one_follower_is_not_lost_by_that_followers_word() {
    let mut story = "\n23 A .raft: failed to contact | server-id=$C,time=2.5s".to_owned();
    for second in (28..60).step_by(7) {
        story += &format!(
            "\n{second} C .raft: entering candidate state | node=Node at $C [Candidate],term={second}"
        );
    }
    let standing = consul(&story, "ABC").standing;
    assert_eq!((standing.can_write, standing.spare_failures), (Some(true), Some(0)));
}

#[test]
fn failures_at_followers_alone_leave_open_whether_the_leader_writes() {
    assert_eq!(standing(&writes("BC", 30..40, "5s", 0), "ABC").0, None);

    for error in ["No cluster leader", "rpc error making call: EOF"] {
        let mut story = String::new();
        for (second, member) in (30..50).zip("BC".chars().cycle()) {
            story += &format!("\n{second} {member} .http: Request error | error={error}");
        }
        let cluster = consul(&story, "ABC");
        assert_eq!((cluster.standing.can_write, cluster.failed_writes.len()), (None, 0), "{error}");
    }
}

#[test]
fn a_member_that_is_published_has_written() {
    let failure = "\n30 A failed to publish local member to cluster through raft";
    let success = "\n31 A published local member to cluster through raft | local-member-attributes={Name:a }";
    assert_eq!(standing(failure, "ABC").0, None);
    assert_eq!(standing(&[failure, success].concat(), "ABC").0, Some(true));
}

#[test]
fn lost_quorums_prove_nothing_against_a_new_leader_and_do_not_bear_on_an_only_voter() {
    let story = "
        20 A $A stepped down to follower since quorum is not active
        25 A $A became leader at term 3
        35 A $A stepped down to follower since quorum is not active
        40 A $A became leader at term 4";
    assert_eq!(standing(&[story, &writes("AB", 42..43, "5s", 0)].concat(), "ABC").0, None);

    let alone = format!("{story}\n39 A $A switched to configuration voters=({})", 0xaaaa_aaaa_aaaa_aaaa_u64);
    assert_eq!(standing(&alone, "A").0, Some(true));
}

#[test]
fn closed_connections_are_an_outage_only_once_a_member_confirms_it() {
    let closed = "
        30 A peer became inactive | peer-id=$B,error=EOF
        30 A peer became inactive | peer-id=$C,error=EOF";
    assert_eq!(standing(closed, "ABC").0, None);

    let confirmed = format!("{closed}\n32 A $A stepped down to follower since quorum is not active");
    assert_eq!(standing(&confirmed, "ABC").0, Some(false));
}

#[test]
fn a_quiet_log_comes_with_a_warning_where_a_hung_disk_causes_no_election() {
    assert!(consul("", "ABC").standing.reason.contains("disk hangs"));
    assert!(!etcd("", "ABC").standing.reason.contains("disk hangs"));
}

#[test]
fn a_silent_leader_that_refuses_connections_is_not_said_to_write() {
    let mut story = String::new();
    for second in (28..70).step_by(7) {
        story += &format!(
            "\n{second} C .raft: entering candidate state | node=Node at $C [Candidate],term={second}
            {second} C .raft: failed to make requestVote RPC | target={{Voter a $A}},error=connection refused"
        );
    }
    assert_ne!(consul(&story, "ABC").standing.can_write, Some(true));

    // A leader that complains in turn is only behind a firewall.
    story += "\n62 A .raft: failed to contact | server-id=$C,time=35s";
    assert_eq!(consul(&story, "ABC").standing.can_write, Some(true));
}

#[test]
fn failures_to_forward_to_an_earlier_leader_end_with_an_election() {
    let mut story = String::new();
    for (second, member) in (30..60).zip("BC".chars().cycle()) {
        story += &format!("\n{second} {member} .http: Request error | error=rpc error making call: EOF");
    }
    story += "\n60 B .raft: entering candidate state | node=Node at $B [Candidate],term=9
        60.1 B .raft: election won | term=9,tally=2
        60.1 B .raft: entering leader state | leader=Node at $B [Leader]
        61 C : New leader elected | payload=b";
    assert_ne!(consul(&story, "ABC").standing.can_write, Some(false));
}
