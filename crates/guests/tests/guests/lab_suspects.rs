//! `squall-guests lab` names the code that a run points to, and no other.

use super::lab::{assert_says, data, etcd, lab};

fn assert_names_nobody((_, text): &(Option<i32>, String)) {
    assert!(text.contains("fails:") && !text.contains("look first at"), "{text}");
}

#[test]
#[ignore = "volume"]
fn the_elections_of_a_stall_tell_why_it_has_no_leader() {
    for (mistake, part, clue, suspect) in [
        ("timer not reset", "elections", "reset the election timer when an election starts", "tick"),
        ("refusals reset the timer", "persistence", "and started no election itself", "Ballot"),
        ("votes not counted", "elections", "but it did not become leader", "call"),
    ] {
        let result = etcd(mistake, &format!("--part {part} --seeds 0..40 --no-shrink"));
        assert_says(&result, 3, &["fails: no leader", clue, &format!("look first at: {suspect} (")]);
    }

    // Here those that refuse have all been leaders, whose timers may never have started again.
    let after_leading = etcd("refusals reset the timer", "--part log --seed 9 --no-shrink");
    assert_says(&after_leading, 3, &["and started no election itself"]);
    assert_names_nobody(&after_leading);
}

#[test]
#[ignore = "volume"]
fn a_stall_is_blamed_on_the_last_call_only_if_that_was_refused() {
    let refused = etcd("refusals ignored among many", "--part log --seed 3 --no-shrink");
    assert_says(&refused, 3, &["refused in Copy (", "look first at: call ("]);
    assert_names_nobody(&etcd("commits need everyone", "--part log --seeds 0..8 --no-shrink"));
}

#[test]
#[ignore = "volume"]
fn a_caller_that_passes_its_reply_on_is_not_named() {
    let result = lab(&data(), "skeleton --seeds 0..8 --no-shrink", ("SKELETON", "replies passed on"));
    assert_says(&result, 1, &["two leaders", "sent in forward ("]);
    assert_names_nobody(&result);
}

#[test]
#[ignore = "volume"]
fn a_server_that_applies_other_commands_is_not_blamed_for_its_last_request() {
    let blind = "--field log=none --field vote=none --no-shrink --part log --seeds 0..100";
    assert_names_nobody(&etcd("logs not compared", blind));
}

#[test]
#[ignore = "volume"]
fn a_start_is_not_blamed_for_what_was_never_saved() {
    let arguments = "--part persistence --seeds 0..20 --no-shrink";
    let words = ["state lost in a crash", "is still leader when it releases", "look first at: tick ("];
    assert_says(&etcd("term taken in office", arguments), 1, &words);

    let (_, text) = etcd("two saves", "--part snapshots --seeds 0..200 --no-shrink");
    assert!(text.contains("state lost in a crash") && !text.contains("first at: readPersist"), "{text}");
}

#[test]
#[ignore = "volume"]
fn the_statement_is_named_where_the_lock_would_mislead() {
    let raised = etcd("term raised at victory", "--part elections --seeds 0..8 --no-shrink --strict");
    assert_says(&raised, 1, &["look first at: crown (", "rf.oath.epoch++"]);

    let rushed = etcd("committed without the lock", "--part log --seeds 0..8 --no-shrink");
    assert_says(&rushed, 1, &["commit without a majority", "look first at: rush ("]);
}

#[test]
#[ignore = "volume"]
fn a_race_that_needs_a_preemption_does_not_fail_the_tests_of_the_course() {
    let result = etcd("narrow race", "--part snapshots --seeds 0..40");
    assert_says(&result, 1, &["overtaken between two statements", "see it? Hardly"]);
}

#[test]
#[ignore = "volume"]
fn a_slow_service_lets_a_snapshot_overtake_a_batch_whose_send_is_named() {
    let result = etcd("snapshot sent apart", "--part snapshots --seeds 76..200 --no-shrink");
    assert_says(&result, 1, &["wrong order on applyCh", "look first at: applyBatch (", "applyCh <- ofBatch"]);
}

#[test]
fn a_leadership_that_only_get_state_claims_is_blamed_on_it() {
    let result = etcd("candidates claim to lead", "--part elections --seeds 0..8 --no-shrink");
    assert_says(&result, 1, &["only GetState says so", "look first at: GetState ("]);
}
