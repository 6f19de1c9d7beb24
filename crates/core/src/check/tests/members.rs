//! A node goes by the members that its log names.

use super::*;
use MembersPart::Voters;

/// Node 2 has appended entry 1, which removes node 3.
fn changed() -> RecordBuilder {
    let mut s = RecordBuilder::of(3);
    let nodes = (1..=2).map(NodeId).collect();
    s.wakes(2).appends(2, 1, "without 3");
    s.record(NodeId(2), Body::MembersWritten { part: Voters, index: Index(1), nodes, in_snapshot: false });
    s
}

fn report(s: &mut RecordBuilder, index: u64, voters: u32) {
    s.record(
        NodeId(2),
        Body::Membership { part: Voters, index: Index(index), nodes: (1..=voters).map(NodeId).collect() },
    );
}

#[test]
fn members_that_outlast_their_entry() {
    let mut s = changed();
    report(&mut s, 1, 2);
    s.wakes(2).truncates(2, 1).flushes(2).wakes(2);
    assert!(s.is_guilty_of(&[Members]).ends_with("(the initial ones)"));
}

#[test]
fn members_that_a_restart_forgets() {
    let mut s = changed();
    report(&mut s, 1, 2);
    s.flushes(2).crashes(2).restarts(2).wakes(2);
    assert!(s.is_guilty_of(&[Members]).ends_with("(entry 1)"));
}

#[test]
fn members_may_change_only_after_the_write() {
    let mut s = changed();
    report(&mut s, 1, 2);
    s.wakes(2).truncates(2, 1).wakes(2).flushes(2);
    report(&mut s, 0, 3);
    s.wakes(2).is_innocent(Members);
}

#[test]
fn members_may_wait_for_their_entry_to_be_applied() {
    changed().flushes(2).wakes(2).is_innocent(Members);
}

/// Node 1 leads five voters, and appends one entry after the other that leaves this many of them.
fn shrunk(sizes: &[u32]) -> RecordBuilder {
    let mut s = RecordBuilder::of(5);
    s.leads(1, 1);
    for (index, size) in (1..).map(Index).zip(sizes) {
        let nodes = (1..=*size).map(NodeId).collect();
        s.wakes(1).appends(1, 1, "members");
        s.record(NodeId(1), Body::MembersWritten { part: Voters, index, nodes, in_snapshot: false });
        s.record(NodeId(1), Body::Membership { part: Voters, index, nodes });
    }
    s.flushes(1).wakes(1);
    s
}

#[test]
fn a_leader_removes_one_voter_at_a_time() {
    shrunk(&[4]).is_innocent(Members);
    assert!(shrunk(&[3]).is_guilty_of(&[Members]).ends_with("although their quorums need not meet"));
    assert!(shrunk(&[4, 3]).is_guilty_of(&[Members]).ends_with("before the last change was committed"));
}

#[test]
fn a_node_that_has_never_been_a_voter_does_not_stand() {
    let is_accused = |candidate| {
        let two_of_three = Checkers::of(3, crate::replica::Members::of_voters([NodeId(1), NodeId(2)]));
        RecordBuilder::of(3).campaigns(candidate, 1).play(two_of_three).first_violation().is_some()
    };
    assert!(is_accused(3) && !is_accused(2));
}
