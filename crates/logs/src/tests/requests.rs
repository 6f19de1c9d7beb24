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
fn a_member_whose_writes_fail_is_no_spare_and_a_majority_of_them_is_an_outage() {
    assert_eq!(standing(&writes("B", 30..40, "5s", 0), "ABC"), (Some(true), Some(0)));
    assert_eq!(standing(&writes("BC", 30..40, "5s", 0), "ABC"), (Some(false), None));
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
