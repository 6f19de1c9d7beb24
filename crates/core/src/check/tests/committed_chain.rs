//! All nodes commit and apply the same entries.

use super::*;

#[test]
fn different_entries_committed_at_one_index() {
    let mut s = RecordBuilder::of(3);
    for node in [1, 3] {
        s.wakes(node).stores(node, 1, "a");
    }
    s.wakes(2).stores(2, 2, "b").wakes(1).commits(1, 1).wakes(2).commits(2, 1);

    // The order of two commits does not tell which is wrong.
    let message = s.is_guilty_of(&[CommittedChain]);
    assert!(message.starts_with("n2 committed entry 1 of term 2"), "{message}");
    assert!(message.contains("but n1 had committed one of term 1"), "{message}");
}

#[test]
fn an_entry_applied_that_is_another_than_the_committed_one() {
    let mut s = settled();
    s.crashes(2).restarts(2).record(NodeId(2), Body::Applied { index: Index(1), term: Term(1), hash: 5 });
    s.is_guilty_of(&[CommittedChain, AcknowledgedWrites]);
}

#[test]
fn an_entry_applied_that_nobody_committed() {
    let mut s = RecordBuilder::of(3);
    s.wakes(1).stores(1, 1, "a").applies(1, 1);
    s.is_guilty_of(&[CommittedChain]);
}

#[test]
fn an_entry_committed_that_the_node_does_not_have() {
    let mut s = settled();
    s.wakes(2).record(NodeId(2), Body::Committed { index: Index(2), term: Term(0), hash: 0 });
    let message = s.is_guilty_of(&[CommittedChain]);
    assert_eq!(message, "n2 committed entry 2, but has no such entry");
}

#[test]
fn a_committed_entry_replaced_in_a_log() {
    let mut s = settled();
    s.wakes(2).truncates(2, 1).stores(2, 2, "b");
    let message = s.is_guilty_of(&[CommittedChain]);
    assert_eq!(message, "n2 had committed entry 1 of term 1, and replaced it with another one of term 2");
}

#[test]
fn a_committed_entry_may_be_written_again() {
    settled().wakes(2).truncates(2, 1).stores(2, 1, "a").is_innocent(CommittedChain);
}
