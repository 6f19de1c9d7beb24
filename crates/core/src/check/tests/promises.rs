use super::*;
use crate::ids::WriteId;
use crate::replica::{Topic, TransferStep};
use crate::time::Duration;
use crate::trace::{Note, Observer};

/// The violations in a script that ends with this note of a node.
fn violations(s: &RecordBuilder, note: Option<(u32, Topic)>) -> Vec<(&'static str, String)> {
    violations_after(s, s.records().len(), note)
}

/// The same with the note after this many records.
fn violations_after(
    s: &RecordBuilder,
    count: usize,
    note: Option<(u32, Topic)>,
) -> Vec<(&'static str, String)> {
    let (mut checkers, (before, after)) = (Checkers::new(3), s.records().split_at(count));
    before.iter().for_each(|record| checkers.observe(record));
    if let Some(((node, topic), last)) = note.zip(before.last()) {
        checkers.noted(&Note { node: NodeId(node), time: last.time, record: last.id, topic, text: &[] });
    }
    after.iter().for_each(|record| checkers.observe(record));
    let violation = |check: crate::check::Check| match check.verdict {
        Verdict::Violated(violation) => Some((check.name, violation.message)),
        _ => None,
    };
    checkers.verdicts().into_iter().filter_map(violation).collect()
}

fn last_write(s: &RecordBuilder) -> WriteId {
    let write = |record: &crate::trace::Record| match record.body {
        Body::Appended { write, .. } => Some(write),
        _ => None,
    };
    s.records().iter().rev().find_map(write).unwrap()
}

#[test]
fn an_acknowledgement_has_to_wait_for_its_entry() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).appends(2, 1, "b");
    let acknowledges = |index, after| Some((2, Topic::Acknowledges { index: Index(index), after }));
    assert_eq!(violations(&s, acknowledges(1, WriteId::ZERO)), []);
    assert_eq!(violations(&s, acknowledges(2, last_write(&s))), []);
    let message = "n2 acknowledged entry 2 to its leader before that was durable";
    assert_eq!(violations(&s, acknowledges(2, WriteId::ZERO)), [("durable commit", message.into())]);
}

#[test]
fn a_leader_may_count_only_what_was_durable() {
    let counts = Some((1, Topic::Matched { follower: NodeId(2), index: Index(2) }));
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).appends(2, 1, "b");
    let message = "n1 counts n2 for entry 2 of term 1, which was never durable there";
    assert_eq!(violations(&s, counts), [("durable commit", message.into())]);
    s.flushes(2);
    assert_eq!(violations(&s, counts), []);
    // The acknowledgement may be older than the loss of the disk.
    s.crashes(2).wipes(2).restarts(2);
    assert_eq!(violations(&s, counts), []);
}

#[test]
fn a_leader_may_count_an_entry_that_a_later_one_has_replaced() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).stores(2, 1, "b").truncates(2, 2).flushes(2);
    assert_eq!(violations(&s, Some((1, Topic::Matched { follower: NodeId(2), index: Index(2) }))), []);
}

#[test]
fn a_deposed_leader_may_count_an_entry_that_was_replaced_before_it_was_stored() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b");
    elect(&mut s, 2, 3, 2);
    assert_eq!(violations(&s, Some((1, Topic::Matched { follower: NodeId(2), index: Index(2) }))), []);
}

#[test]
fn a_lease_has_to_end_before_a_later_leader_answers() {
    let mut s = settled();
    elect(s.ms(400), 2, 3, 2);
    assert_eq!(violations(&s, Some((1, Topic::ReadsByLease))), []);
    s.stores(2, 2, "b").wakes(3).stores(3, 2, "b").wakes(2).commits(2, 2).applies(2, 2).acknowledges(2, 2, 2);
    assert_eq!(violations(&s, Some((2, Topic::ReadsByLease))), []);
    let found = violations(&s, Some((1, Topic::ReadsByLease)));
    assert!(
        matches!(&found[..], [("linearizability", it)] if it.contains("its lease of term 1")),
        "{found:?}"
    );
}

/// The violations if n3 grants n1 a lease at 16 ms, and then this happens.
fn after_lease(then: impl Fn(&mut RecordBuilder)) -> Vec<(&'static str, String)> {
    let mut s = settled();
    let count = s.records().len();
    then(&mut s);
    violations_after(&s, count, Some((3, Topic::GrantsLease { lasts: Duration::from_millis(150) })))
}

#[test]
fn a_restart_does_not_free_a_follower_from_a_lease() {
    let votes_at = |millis| after_lease(|s| elect(s.ms(20).crashes(3).restarts(3).ms(millis), 2, 3, 2));
    let message = "n3 voted for n2 in term 2 only 14ms after it had promised n1 to give no vote for 150ms";
    assert_eq!(votes_at(30), [("linearizability", message.into())]);
    assert_eq!(votes_at(170), []);
}

#[test]
fn a_transfer_frees_a_follower_from_a_lease() {
    let asks = Body::Transfer { to: NodeId(2), step: TransferStep::Asked };
    assert_eq!(after_lease(|s| elect(s.record(NodeId(1), asks), 2, 3, 2)), []);
}

#[test]
fn a_leader_with_a_successor_has_no_lease() {
    let campaigns_again = |s: &mut RecordBuilder| {
        s.wakes(2).writes(2, 2, Some(2)).flushes(2).campaigns(2, 2).leads(2, 2);
        elect(s, 2, 3, 3);
    };
    assert_eq!(after_lease(campaigns_again), []);
}

#[test]
fn harm_is_reported_instead_of_a_promise() {
    let mut s = settled();
    s.wakes(1).stores(1, 1, "b").wakes(2).appends(2, 1, "b").wakes(1).commits(1, 2);
    let found = violations(&s, Some((1, Topic::Matched { follower: NodeId(2), index: Index(2) })));
    assert!(matches!(&found[..], [("durable commit", it)] if it.contains("was committed")), "{found:?}");
}
