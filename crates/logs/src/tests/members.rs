//! Who is who, the timers, and what counts as evidence of health.

use super::*;
use crate::{Origin, State};

fn states(cluster: &Cluster) -> Vec<(&str, State)> {
    cluster.members.iter().map(|member| (member.name.as_str(), member.states.last().unwrap().state)).collect()
}

#[test]
fn a_member_that_comes_back_at_another_address_is_the_same() {
    let story = "
        30 C .raft: initial configuration | index=1
        30 C .raft: entering follower state | follower=Node at 10.0.0.9:8300 [Follower]";
    let cluster = consul(story, "AC");
    assert_eq!(cluster.members.iter().map(|member| member.name.as_str()).collect::<Vec<_>>(), ["a", "c"]);
}

#[test]
fn members_that_swap_their_addresses_stay_apart() {
    let server = |id: &str, address: &str| format!("{{Suffrage:Voter ID:{id} Address:{address}}}");
    let line = |second: u32, [a, b]: [&str; 2]| {
        let servers = [server("a", a), server("b", b)].join(" ");
        format!(
            "2026-01-05T10:00:{second}Z [INFO]  storage.raft: updating configuration: servers=\"[{servers}]\"\n"
        )
    };
    let own =
        "2026-01-05T10:00:00Z [INFO]  storage.raft: entering leader state: leader=\"Node at x:1 [Leader]\"\n";
    let log = [own, &line(10, ["x:1", "y:1"]), &line(20, ["y:1", "x:1"])].concat();
    assert_eq!(only(&[("log".into(), log)]).members.len(), 2);
}

#[test]
fn a_log_that_names_no_writer_is_that_of_the_one_member_without_a_log() {
    let story = "
        7 A .raft: pipelining replication | peer={Voter b $B}
        7 A .raft: pipelining replication | peer={Voter c $C}";
    let cluster = consul(story, "ABC");
    assert_eq!(
        (cluster.members.len(), &cluster.members[1].name, &cluster.members[1].files[0]),
        (3, &"b".into(), &"B.log".into())
    );
}

#[test]
fn a_stranger_that_knocks_is_no_member() {
    let story =
        "\n20 A .raft: rejecting vote request since node is not in configuration | from=10.0.0.77:8300";
    assert_eq!(consul(story, "ABC").members.len(), 3);
}

#[test]
fn the_timeout_is_guessed_only_if_several_waits_rule_the_default_out() {
    let timeout = |times: &[f64]| {
        let campaign =
            |time| format!("\n{time} C .raft: entering candidate state | node=Node at $C [Candidate],term=3");
        let cluster = consul(&times.iter().map(campaign).collect::<String>(), "ABC");
        (cluster.likely_election_timeout.micros() / 1_000, cluster.election_timeout_origin)
    };
    assert_eq!(timeout(&[20.0, 21.5]), (5_000, Origin::Default));
    assert_eq!(timeout(&[20.0, 21.5, 23.0, 40.0]), (5_000, Origin::Default));
    assert_eq!(timeout(&[20.0, 27.0, 33.0, 41.0]), (5_000, Origin::Default));
    assert_eq!(timeout(&[20.0, 21.2, 23.0, 24.5]), (1_000, Origin::Estimated));
    assert_eq!(etcd("", "ABC").election_timeout_origin, Origin::Logged);
}

#[test]
fn health_needs_the_logs_of_those_who_would_complain() {
    let standing = etcd("", "ABC").standing;
    assert_eq!((standing.is_healthy, standing.spare_failures), (true, Some(1)));

    let alone = etcd("", "B");
    assert_eq!((alone.standing.can_write, alone.standing.is_healthy), (None, false));
}

#[test]
fn a_follower_that_is_down_at_the_end_costs_the_margin_and_is_a_finding() {
    let story =
        "\n10 A lost TCP streaming connection with remote peer | remote-peer-id=$C,error=unexpected EOF";
    let cluster = etcd(story, "ABC");
    assert_eq!(states(&cluster), [("a", State::Serving), ("b", State::Serving), ("c", State::Down)]);
    assert_eq!((cluster.standing.can_write, cluster.standing.spare_failures), (Some(true), Some(0)));
    assert_eq!((cluster.findings[0].example.cause, cluster.findings[0].goes_on), (Cause::MemberDown, true));
}

#[test]
fn a_follower_that_was_restarted_in_good_order_is_no_finding() {
    let story = "
        10 C received signal; shutting down | signal=terminated
        10.1 A lost TCP streaming connection with remote peer | remote-peer-id=$C,error=EOF
        20 C starting an etcd server | name=c
        20.1 A peer became active | peer-id=$C
        20.2 C raft.node: $C elected leader $A at term 2
        23 A prober detected unhealthy status | remote-peer-id=$C,error=connection refused";
    assert!(etcd(story, "ABC").standing.is_healthy);
}

#[test]
fn a_follower_that_is_cut_off_does_not_make_the_others_look_down() {
    let round = |second: u32| {
        format!(
            "\n{second} C $C is starting a new election at term 2
            {second} C prober detected unhealthy status | remote-peer-id=$B,error=i/o timeout
            {second} C prober detected unhealthy status | remote-peer-id=$A,error=connection refused
            {second} A request stats\n{second} B request stats"
        )
    };
    let cluster = etcd(&(10..30).step_by(2).map(round).collect::<String>(), "ABC");
    assert_eq!(states(&cluster), [("a", State::Serving), ("b", State::Serving), ("c", State::CutOff)]);
    assert!(cluster.outages.is_empty());
}

#[test]
fn a_member_whose_snapshots_keep_failing_is_behind_for_good() {
    let fails = |second| {
        format!("\n{second} A .raft: failed to send snapshot to | peer={{Voter c $C}},error=too big")
    };
    let cluster = consul(&(20..90).step_by(20).map(fails).collect::<String>(), "ABC");
    assert_eq!(
        (states(&cluster)[2], cluster.findings[0].example.cause),
        (("c", State::Behind), Cause::Snapshot)
    );
}

#[test]
fn data_on_another_machine_is_a_copy_only_while_the_original_runs() {
    let moved = "
        20 D starting an etcd server | name=d
        20.1 D restarting local member | local-member-id=$C
        21 D raft.node: $C elected leader $A at term 2";
    let has_copy = |original: &str| {
        states(&etcd(&[moved, original].concat(), "ABCD")).contains(&("d", State::Duplicate))
    };

    assert!(has_copy("\n30 C peer became active | local-member-id=$C,peer-id=$A"));
    assert!(!has_copy("\n10 C received signal; shutting down | signal=terminated"));
    assert!(!has_copy(""));
}

#[test]
fn a_stream_that_is_closed_and_dialled_again_leaves_its_peer_serving() {
    let story = "
        10 A peer became active | peer-id=$C
        10.05 A lost TCP streaming connection with remote peer | remote-peer-id=$C,error=EOF
        10.1 A established TCP streaming connection with remote peer | stream-reader-type=x,remote-peer-id=$C";
    assert!(etcd(story, "ABC").standing.is_healthy);
}

#[test]
fn a_vault_that_is_unsealed_at_a_new_address_is_one_member_and_not_sealed() {
    let process = |minute: u32| {
        let follows =
            format!("storage.raft: entering follower state: follower=\"Node at x:{minute} [Follower]\"");
        let creates = "storage.raft: creating Raft: config={LeaderLeaseTimeout:2500000000, LocalID:a, }";
        ["proxy environment: x", creates, &follows, "core: vault is unsealed"]
            .map(|text| format!("2026-01-05T10:0{minute}:00.100Z [INFO]  {text}\n"))
            .concat()
    };
    assert_eq!(states(&only(&[("log".into(), process(1) + &process(2))])), [("a", State::Unknown)]);
}

#[test]
fn a_server_that_is_added_again_while_it_runs_is_not_removed() {
    let story = "
        20 C .raft: removed ourself, transitioning to follower
        30 A .raft: updating configuration | servers=[{Suffrage:Voter ID:a Address:$A} {Suffrage:Voter ID:c Address:$C}]";
    assert_eq!(states(&consul(story, "AC")), [("a", State::Serving), ("c", State::Serving)]);
}

#[test]
fn refused_handshakes_are_over_once_the_restarted_peer_connects() {
    let refusal =
        |second| format!("\n{second} A rejected connection on peer endpoint | error=tls: bad certificate");
    let fixed = "
        40 C starting an etcd server | name=c
        40.1 A peer became active | peer-id=$C
        40.2 C raft.node: $C elected leader $A at term 2";
    let cluster = etcd(&((20..40).map(refusal).collect::<String>() + fixed), "ABC");
    assert_eq!(cluster.standing.can_write, Some(true));
    assert!(cluster.findings.iter().all(|finding| finding.advice.is_none()));
}

#[test]
fn a_leader_that_stays_in_office_may_write_although_its_calls_fail() {
    let round = |second| {
        format!(
            "\n{second} A prober detected unhealthy status | remote-peer-id=$B,error=connection refused
             {second} A prober detected unhealthy status | remote-peer-id=$C,error=connection refused
             {second} B request stats"
        )
    };
    assert_eq!(etcd(&(20..60).step_by(5).map(round).collect::<String>(), "ABC").standing.can_write, None);
}

#[test]
fn a_cluster_that_ended_before_another_began_is_started_only_if_it_was_not_replaced() {
    let story = "
        10 C received signal; shutting down | signal=terminated
        20 D raft.node: dddddddddddddddd elected leader eeeeeeeeeeeeeeee at term 2";
    let found = clusters(&files(&lines(&[ETCD_BEGINS, story].concat(), id), "ABCD", Line::zap));
    assert!(found[0].steps[0].contains("replaces this one"), "{:?}", found[0].steps);
}

#[test]
fn a_vault_that_is_sealed_at_the_end_is_not_blamed_for_the_outage_of_others() {
    let story = "
        20 B core: marked as sealed
        20 C core: marked as sealed
        22 A .raft: failed to contact quorum of nodes, stepping down
        40 B core: vault is unsealed
        40 C core: vault is unsealed
        42 A .raft: entering candidate state | node=Node at $A [Candidate],term=3
        42.1 A .raft: entering leader state | leader=Node at $A [Leader]
        90 C core: marked as sealed
        120 A core: tick";
    let begins = CONSUL_BEGINS.lines().filter(|line| line.contains(".raft")).collect::<Vec<_>>().join("\n");
    let follows = "\n0 B .raft: entering follower state | follower=Node at $B [Follower]";
    let write = |line: &Line| line.hclog().replace("agent.server.", "storage.").replace("agent.server", "");
    let cluster = only(&files(&lines(&[&begins, follows, story].concat(), address), "ABC", write));
    let summary = &cluster.findings[0].example.summary;
    assert!(
        summary.contains("for the rest of the logs. There was no quorum, with"),
        "{:#?}",
        cluster.findings
    );
}

#[test]
fn old_members_are_not_simply_started_beside_a_restored_one() {
    let restarted_at = |term: u32| {
        let stops = ['A', 'B', 'C'].map(|member| format!("\n10 {member} closing etcd server | name=x"));
        let start =
            format!("\n20 A starting an etcd server | name=a\n20 A $A became follower at term {term}");
        etcd(&(stops.concat() + &start), "ABC")
    };
    assert_eq!(restarted_at(2).steps, ["Start b and c."]);
    let restored = restarted_at(1);
    assert_eq!((restored.steps.len(), restored.findings[0].example.cause), (0, Cause::ClusterId));
}

#[test]
fn old_servers_stay_stopped_during_a_recovery() {
    let story =
        "\n20 C : shutting down server\n30 A : found peers.json file, recovering Raft configuration...";
    assert!(consul(story, "ABC").steps[0].contains("Keep c stopped"));
}

#[test]
fn a_rebuilt_cluster_is_noticed_even_if_wins_are_logged_without_terms() {
    let again = CONSUL_BEGINS.replace("\n    ", "\n    10");
    let found = clusters(&files(&lines(&[CONSUL_BEGINS, &again].concat(), address), "ABC", Line::hclog));
    assert_eq!((found[0].is_superseded, found[1].standing.can_write), (true, Some(true)));
}
