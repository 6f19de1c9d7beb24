//! How elections are won.

use super::*;

#[test]
fn a_vote_on_disk_for_a_node_that_has_not_stood() {
    let mut s = settled();
    s.wakes(3)
        .campaigns(3, 2)
        .wakes(2)
        .writes(2, 2, None)
        .writes(2, 2, Some(1))
        .flushes(2)
        .crashes(2)
        .restarts(2);
    let message = s.is_guilty_of(&[OneVote]);
    assert_eq!(message, "n2 restarted with a vote for n1 in term 2, in which n1 has not stood");
}

#[test]
fn an_old_vote_may_stand_beside_a_new_term_between_two_writes() {
    let mut s = settled();
    s.wakes(3).campaigns(3, 2).asks(3, 1, 2);
    s.wakes(1).follows(1, 2, None).writes(1, 2, Some(1)).writes(1, 2, Some(3)).flushes(1).grants(1, 3, 2);
    s.wakes(2).writes(2, 2, Some(1)).flushes(2).crashes(2).restarts(2);
    s.is_innocent(OneVote);
}

#[test]
fn a_candidate_that_writes_its_old_vote_again_has_voted() {
    let mut s = settled();
    s.wakes(3).campaigns(3, 2).wakes(1).campaigns(1, 2).writes(1, 2, Some(1)).flushes(1);
    s.wakes(1).follows(1, 2, None).writes(1, 2, Some(3)).flushes(1).grants(1, 3, 2);
    s.is_guilty_of(&[OneVote]);
}

#[test]
fn a_vote_on_disk_for_a_candidate_that_has_lost_its_term() {
    let mut s = settled();
    s.wakes(3).campaigns(3, 2).asks(3, 2, 2).crashes(3).restarts(3);
    s.wakes(2).writes(2, 2, Some(3)).flushes(2).crashes(2).restarts(2);
    s.is_innocent(OneVote);
}

/// Node 2 has an entry that is not committed and that node 3 lacks. Node 3 stands in term 2.
fn uneven() -> RecordBuilder {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).stores(2, 1, "b");
    s.wakes(3).writes(3, 2, Some(3)).flushes(3).campaigns(3, 2);
    s
}

#[test]
fn elected_by_a_better_log() {
    let mut s = uneven();
    s.wakes(2).writes(2, 2, Some(3)).flushes(2).grants(2, 3, 2).receives(3, 2).leads(3, 2);
    assert_eq!(
        s.is_guilty_of(&[LeaderCompleteness]),
        "n3 became leader of term 2 by a vote of n2, whose log was more up to date: it ended with entry 2 of \
         term 1, and that of n3 with entry 1 of term 1"
    );
}

#[test]
fn a_candidate_may_catch_up_before_it_leads() {
    let mut s = uneven();
    s.wakes(2).writes(2, 2, Some(3)).flushes(2).grants(2, 3, 2).receives(3, 2).stores(3, 1, "b").leads(3, 2);
    s.is_innocent(LeaderCompleteness);
}

#[test]
fn a_log_may_grow_while_a_vote_waits_for_the_disk() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(3).writes(3, 2, Some(3)).flushes(3).campaigns(3, 2);
    s.wakes(2).writes(2, 2, Some(3)).stores(2, 1, "b").grants(2, 3, 2).receives(3, 2).leads(3, 2);
    s.is_innocent(LeaderCompleteness);
}

/// Of five nodes the first three vote. Node 1 has entries that add more voters, applies none, and is elected
/// by node 2.
fn elected_with_changes(voters: &[u32]) -> Verdict {
    let mut s = RecordBuilder::of(5);
    for (index, &count) in (1..).zip(voters) {
        let (part, nodes) = (MembersPart::Voters, (1..=count).map(NodeId).collect());
        s.wakes(1).appends(1, 1, "more");
        s.record(NodeId(1), Body::MembersWritten { part, index: Index(index), nodes, in_snapshot: false });
    }
    elect(&mut s, 1, 2, 2);
    let checks = s.play(Checkers::of(5, crate::replica::Members::of_voters((1..=3).map(NodeId)))).verdicts();
    checks.into_iter().find(|check| check.name == Members.name()).expect("members have changed").verdict
}

#[test]
fn elected_two_changes_behind() {
    let Verdict::Violated(violation) = elected_with_changes(&[4, 5]) else {
        panic!("n3, n4 and n5 are a quorum")
    };
    assert!(violation.message.contains("but entry 2 of its log names voters"), "{}", violation.message);
}

#[test]
fn elected_by_members_that_meet_the_latest() {
    for voters in [&[4][..], &[4, 3]] {
        assert!(matches!(elected_with_changes(voters), Verdict::Held(_)), "{voters:?}");
    }
}
