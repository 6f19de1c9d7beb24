//! What can't be simulated, and mistakes of an adapter, get no verdict but a fix.

use crate::toy::{PAIR, broken, failure_of, leaked, report, sleep_ms, toy};
use squall::report::{Ending, Report};
use squall::testing::Storm;
use squall::tokio::{apply, call, disk, send};
use std::time::Duration;

/// Two nodes for more than a minute.
pub const LONG: &str = r#"duration: "70s", cluster: (voters: 2)"#;

#[track_caller]
pub fn assert_refused(report: &Report, fix: &str) {
    assert!(matches!(&report.ending, Ending::Unsupported(why) if why.contains(fix)), "{:?}", report.ending);
    assert_eq!(broken(report), [""; 0]);
}

#[test]
fn threads_and_busy_loops_are_named() {
    assert_refused(
        &report(toy! { let _ = tokio::task::spawn_blocking(|| ()).await; }, PAIR),
        "uses a thread",
    );
    assert_refused(&report(toy! { loop { tokio::task::yield_now().await } }, PAIR), "without waiting");
    assert_refused(
        &report(toy! { tokio::runtime::Handle::current().block_on(async {}) }, PAIR),
        "await that",
    );
}

#[test]
fn a_timeout_on_the_standard_clock_is_named() {
    let bridge = toy! {
        let began = std::time::Instant::now();
        while began.elapsed() < Duration::from_secs(30) {
            sleep_ms(1000).await;
        }
        send(2, 1_u64);
    };
    assert_refused(&report(bridge, LONG), "use `tokio::time::Instant`");

    // A node that is merely stuck is left to the expectations.
    assert_eq!(report(toy! { sleep_ms(65_000).await }, LONG).ending.failure(), None);
}

#[test]
fn real_time_does_not_catch_up_with_a_simulated_deadline() {
    let bridge = toy! {
        let deadline = tokio::time::Instant::now() + Duration::from_millis(1);
        while std::time::Instant::now() < deadline.into_std() {
            tokio::task::yield_now().await;
        }
    };
    assert_refused(&report(bridge, PAIR), "`std::time::Instant`");
}

#[test]
fn mistakes_of_an_adapter_are_named() {
    assert_refused(&report(toy! { send(2, "text") }, PAIR), "mixes `&str` and `u64`");
    assert_refused(&report(toy! { call::<String>(2, 1_u64).await; }, PAIR), "take the reply as");
    assert_refused(&report(toy! { send(0, 1_u64) }, PAIR), "count from 1");
    assert_refused(&report(toy! { disk::save_vote(1, None) }, PAIR), "add `with_disk()`");
    assert_refused(&report(toy! { disk::save_log(1, [(1, "")]) }.with_disk(), PAIR), "has saved only 0");
    assert_refused(&report(toy! { apply("SET sqz00") }, PAIR), "take the word");

    let unsaved = toy! {
        send(2, 1_u64);
        apply(&format!("sqz{}", "a".repeat(34)));
        sleep_ms(20_000).await;
    };
    assert_refused(&report(unsaved.with_disk(), LONG), "call `disk::save_log`");
}

#[test]
fn a_hunt_reports_it_as_no_finding() {
    let message = failure_of(|| Storm::over(leaked(toy! { send(0, 1_u64) })).jobs(1).fuzz("lean", 0..1));
    assert!(message.starts_with("seed 0 of lean has no verdict") && message.contains("help:"), "{message}");
}

#[test]
fn a_raft_that_needs_three_voters_gets_no_smaller_cluster() {
    let runs_with = |voters: u32| {
        let text = format!(r#"(format: 1, name: "few", duration: "1s", cluster: (voters: {voters}))"#);
        squall::Run::over(leaked(toy! {}.with_three_voters_or_more()), &text).is_ok()
    };
    assert_eq!([1, 2, 3].map(runs_with), [false, false, true]);
}
