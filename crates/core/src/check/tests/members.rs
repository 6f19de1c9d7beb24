//! A node goes by the members that its log names.

use super::*;
use MembersPart::Voters;

/// Node 2 has appended entry 1, which removes node 3.
fn changed() -> Script {
    let mut s = Script::of(3);
    let nodes = (1..=2).map(NodeId).collect();
    s.wakes(2).appends(2, 1, "without 3");
    s.record(NodeId(2), Body::MembersWritten { part: Voters, index: Index(1), nodes, in_snapshot: false });
    s
}

fn report(s: &mut Script, index: u64, voters: u32) {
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
