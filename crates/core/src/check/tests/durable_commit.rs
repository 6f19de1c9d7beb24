//! Committed entries are durable on a quorum.

use super::*;

#[test]
fn an_entry_committed_before_a_quorum_has_flushed_it() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).appends(2, 1, "b").wakes(1).commits(1, 2);
    let message = s.is_guilty_of(&[DurableCommit]);
    assert_eq!(message, "entry 2 of term 1 was committed while durable on n1, but a quorum needs 2");
}

#[test]
fn another_entry_at_the_same_index_does_not_count() {
    let mut s = settled();
    s.wakes(3).stores(3, 2, "x").wakes(1).stores(1, 1, "b").commits(1, 2);
    s.is_guilty_of(&[DurableCommit]);
}

#[test]
fn a_leader_may_commit_before_its_own_disk_has_the_entry() {
    let mut s = settled();
    s.wakes(1).appends(1, 1, "b");
    for node in [2, 3] {
        s.wakes(node).stores(node, 1, "b").sends(node, 1, 1);
    }
    s.wakes(1).commits(1, 2);
    s.is_innocent(DurableCommit);
}

#[test]
fn a_node_counts_even_if_it_crashed_or_was_wiped_after_its_reply() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).stores(2, 1, "b").sends(2, 1, 1).crashes(2);
    let mut wiped = s.clone();
    s.receives(1, 2).commits(1, 2);
    s.is_innocent(DurableCommit);
    wiped.wipes(2).restarts(2).receives(1, 2).commits(1, 2);
    wiped.is_innocent(DurableCommit);
}

/// n1 appends entry 2, which names these voters, and in a joint configuration the old ones.
fn membership_change(voters: &[u32], outgoing: &[u32]) -> RecordBuilder {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "members");
    report_members(&mut s, 1, voters, outgoing);
    s
}

fn report_members(s: &mut RecordBuilder, node: u32, voters: &[u32], outgoing: &[u32]) {
    report_members_at(s, node, 2, voters, outgoing);
}

fn report_members_at(s: &mut RecordBuilder, node: u32, index: u64, voters: &[u32], outgoing: &[u32]) {
    for (part, nodes) in [(MembersPart::Outgoing, outgoing), (MembersPart::Voters, voters)] {
        let nodes: NodeSet = nodes.iter().map(|id| NodeId(*id)).collect();
        if !nodes.is_empty() {
            s.record(NodeId(node), Body::Membership { part, index: Index(index), nodes });
        }
    }
}

#[test]
fn the_members_in_force_make_the_quorum() {
    let mut alone = membership_change(&[1], &[]);
    alone.commits(1, 2);
    alone.is_innocent(DurableCommit);
    let mut others = membership_change(&[2, 3], &[]);
    others.wakes(2).stores(2, 1, "members").wakes(1).commits(1, 2);
    let message = others.is_guilty_of(&[DurableCommit]);
    assert_eq!(message, "entry 2 of term 1 was committed while durable on n1 n2: no quorum of voters n2 n3");
}

#[test]
fn a_joint_configuration_takes_both_quorums() {
    let mut s = membership_change(&[1], &[1, 2, 3]);
    let mut both = s.clone();
    s.commits(1, 2);
    let message = s.is_guilty_of(&[DurableCommit]);
    assert_eq!(
        message,
        "entry 2 of term 1 was committed while durable on n1: no quorum of voters n1 and outgoing voters n1 n2 n3"
    );
    both.wakes(3).stores(3, 1, "members").wakes(1).commits(1, 2);
    both.is_innocent(DurableCommit);
}

/// A leader may report the commit of an entry after it has gone on to change the members.
#[test]
fn an_entry_before_a_change_may_be_committed_by_the_old_members() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b");
    let mut too_few = s.clone();
    s.wakes(2).stores(2, 1, "b");
    for script in [&mut s, &mut too_few] {
        script.wakes(1).stores(1, 1, "members");
        report_members_at(script, 1, 3, &[1, 3], &[1, 2, 3]);
        script.commits(1, 2);
    }
    s.is_innocent(DurableCommit);
    too_few.is_guilty_of(&[DurableCommit]);

    s.wakes(2).stores(2, 1, "members").wakes(1).commits(1, 3);
    s.is_guilty_of(&[DurableCommit]);
}

#[test]
fn members_are_gone_with_the_entry_that_named_them() {
    let mut s = membership_change(&[1], &[]);
    s.follows(1, 2, Some(2)).truncates(1, 2).appends(1, 2, "x").flushes(1);
    s.wakes(1).commits(1, 2);
    s.is_guilty_of(&[DurableCommit]);
}

/// A node that reports members only after their entry is committed uses the previous members until then, and
/// so do all others.
#[test]
fn members_may_count_once_their_entry_is_applied() {
    let mut s = settled();
    [1, 2].iter().for_each(|node| _ = s.wakes(*node).stores(*node, 1, "members"));
    s.wakes(1).commits(1, 2);
    report_members(&mut s, 1, &[2, 3], &[]);
    [1, 2].iter().for_each(|node| _ = s.wakes(*node).stores(*node, 1, "b"));
    let mut other = s.clone();
    other.wakes(2).commits(2, 3);
    other.is_innocent(DurableCommit);
    s.wakes(1).commits(1, 3);
    let message = s.is_guilty_of(&[DurableCommit]);
    assert_eq!(message, "entry 3 of term 1 was committed while durable on n1 n2: no quorum of voters n2 n3");
}

#[test]
fn a_blank_node_counts_for_nothing_new() {
    let mut s = settled();
    s.crashes(2).wipes(2).restarts(2).wakes(1).stores(1, 1, "b").commits(1, 2);
    s.is_guilty_of(&[DurableCommit]);
}

/// These disks begin or stop to lie about their flushes.
fn lie(s: &mut RecordBuilder, nodes: &[u32], begins: bool) {
    let (source, action) = (FaultSource::Fault(0), ActionKind::LoseFlush);
    let nodes: NodeSet = nodes.iter().map(|id| NodeId(*id)).collect();
    let body = match begins {
        true => Body::FaultStarted { fault: 0, source, action, nodes },
        false => Body::FaultEnded { fault: 0, source, action, nodes, last: true },
    };
    s.event(Address::WORLD, body);
}

#[test]
fn an_entry_whose_flush_was_a_lie_is_not_durable() {
    let mut s = settled();
    lie(&mut s, &[2, 3], true);
    s.wakes(1).stores(1, 1, "b").wakes(2).stores(2, 1, "b").wakes(3).stores(3, 1, "b");
    let mut later = s.clone();
    s.wakes(1).commits(1, 2);
    let message = s.is_guilty_of(&[DurableCommit]);
    assert_eq!(message, "entry 2 of term 1 was committed while durable on n1, but a quorum needs 2");
    // The next honest flush covers all that was written before it.
    lie(&mut later, &[2, 3], false);
    later.wakes(2).stores(2, 1, "c").wakes(1).commits(1, 2);
    later.is_innocent(DurableCommit);
}

#[test]
fn one_lying_disk_leaves_a_quorum() {
    let mut s = settled();
    lie(&mut s, &[3], true);
    s.wakes(1).stores(1, 1, "b").wakes(2).stores(2, 1, "b").wakes(1).commits(1, 2);
    s.is_innocent(DurableCommit);
}
