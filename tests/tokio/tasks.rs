//! Tokio's tasks, timers and channels in simulated time.

use crate::toy::{PAIR, failure_of, leaked, panic_in, report, sleep_ms, toy};
use squall::testing::Storm;
use squall::time::Time;
use squall::tokio::{call, disk, random, send};
use squall::trace::Body;
use std::cell::Cell;
use std::collections::{BTreeSet, HashSet};
use tokio::time::Instant;

#[test]
fn a_panic_in_a_detached_task_is_a_finding_with_its_time_and_place() {
    let bridge = toy! {
        let (sender, receiver) = tokio::sync::oneshot::channel();
        tokio::spawn(async { panic!("got {:?}", receiver.await) });
        sleep_ms(250).await;
        let _ = sender.send(7);
    };
    let panic = panic_in(&report(bridge, PAIR));
    assert!(panic.message.contains("got Ok(7) (") && panic.message.contains("tasks.rs:16:"), "{panic:?}");
    assert_eq!(panic.time, Time::from_nanos(250_000_000));
}

#[test]
fn a_panic_that_the_runtime_never_sees_is_a_finding_too() {
    let bridge = toy! {
        let tasks = tokio::task::LocalSet::new();
        tasks.spawn_local(async { panic!("in a local set") });
        tasks.await;
    };
    assert!(panic_in(&report(bridge, PAIR)).message.contains("in a local set ("));
}

#[test]
fn a_sleeping_node_gets_no_ticks() {
    let report = report(toy! { sleep_ms(4000).await; panic!() }, PAIR);
    assert_eq!(panic_in(&report).time, Time::from_nanos(4_000_000_000));
    assert!(report.events < 10, "{}", report.events);
}

#[test]
fn wakes_without_an_effect_are_no_causes() {
    let bridge = toy! {
        for _ in 0..20 {
            sleep_ms(10).await;
        }
        panic!()
    };
    let evidence = report(bridge, PAIR).evidence.expect("a chain of causes");
    let causes = evidence.records.iter().filter(|record| evidence.chain.contains(&record.id));
    assert_eq!(causes.filter(|record| record.body == Body::Woke).count(), 1);
}

#[test]
fn a_call_returns_the_reply_or_times_out() {
    let bridge = toy! {
        let began = Instant::now();
        let answered = (call::<u64>(2, 41_u64).await, began.elapsed());
        let unanswered = (call::<u64>(2, 0_u64).await, began.elapsed());
        panic!("{answered:?} {unanswered:?}")
    };
    let message = panic_in(&report(bridge, PAIR)).message;
    assert!(message.contains("(Some(42), 6ms) (None, 1.006s)"), "{message}");
}

#[test]
fn a_panic_in_a_handler_is_a_finding_with_its_place() {
    let message = panic_in(&report(toy! { send(2, u64::MAX) }, PAIR)).message;
    assert!(message.contains("too large (") && message.contains("toy.rs:"), "{message}");
}

#[test]
fn select_and_random_numbers_follow_the_seed() {
    let drawn = |seed: u64| {
        let bridge = toy! {
            let mut branches = String::new();
            for _ in 0..32 {
                branches.push(tokio::select! { () = async {} => 'a', () = async {} => 'b' });
            }
            panic!("<{branches}|{}>", random(0..u64::MAX))
        };
        let message = panic_in(&report(bridge, &format!("seed: {seed}, {PAIR}"))).message;
        message.split(['<', '|', '>']).skip(1).take(2).map(str::to_owned).collect::<Vec<_>>()
    };
    assert_eq!(drawn(1), drawn(1));
    assert_eq!([drawn(1), drawn(2)].concat().into_iter().collect::<BTreeSet<_>>().len(), 4);
}

#[test]
fn a_crash_drops_the_tasks_and_what_was_not_synced() {
    thread_local!(static IS_ALIVE: Cell<bool> = const { Cell::new(false) });
    struct Guard;
    impl Drop for Guard {
        fn drop(&mut self) {
            IS_ALIVE.set(false);
            disk::save_vote(9, None);
        }
    }

    let bridge = toy! {
        let saved = (disk::saved_vote(), disk::saved_log());
        assert!(saved.0.0 == 0, "{saved:?}, alive: {}", IS_ALIVE.get());
        let _guard = Guard;
        IS_ALIVE.set(true);

        disk::save_vote(1, Some(1));
        disk::save_log(0, [(1, "a"), (1, "b")]);
        disk::save_log(1, [(1, ""); 0]);
        disk::sync().await;
        sleep_ms(1000).await;
        disk::save_vote(2, None);
        sleep_ms(1000).await;
    };
    let fields = r#"duration: "3s", cluster: (voters: 2, disk: (flush: Constant("200ms"))),
        faults: [(at: "1300ms", for: "100ms", do: Crash(Node(1)))]"#;
    let message = panic_in(&report(bridge.with_disk(), fields)).message;
    assert!(message.contains(r#"((1, Some(1)), [(1, "a")]), alive: false"#), "{message}");
}

#[test]
fn the_order_of_a_hash_set_is_reported_with_its_fix() {
    let bridge = toy! {
        for number in (0..50_u64).collect::<HashSet<_>>() {
            send(2, number);
        }
    };
    let message =
        failure_of(|| Storm::over(leaked(bridge)).scenarios("../../examples/tokio-raft/scenarios/calm.ron"));
    assert!(message.contains("the first record that differs"), "{message}");
    assert!(
        message.contains("use `BTreeMap`") && message.contains("use `tokio::time::Instant`"),
        "{message}"
    );
}
