//! Nodes without `handle` and `status`, whose one task receives messages and tells its role.

use crate::toy::{FirstNodeTask, PAIR, panic_in, report, sleep_ms};
use crate::unsupported::{LONG, assert_refused};
use squall::tokio::{Bridge, Node, call, receive, send, set_status};
use std::marker::PhantomData;

/// A node that runs a script.
struct Owner<S>(PhantomData<S>);

impl<S: FirstNodeTask> Node for Owner<S> {
    type Message = u64;

    async fn start(_: u64, _: Vec<u64>) -> Self {
        tokio::task::spawn_local(S::run());
        Self(PhantomData)
    }

    async fn submit(&self, _: String) {}
}

/// A bridge whose nodes all run these statements.
macro_rules! owner {
    ($($statements:tt)*) => {{
        struct Statements;
        impl FirstNodeTask for Statements {
            async fn run() {
                $($statements)*
            }
        }
        Bridge::<Owner<Statements>>::new()
    }};
}

#[test]
fn messages_wait_for_receive_and_outlast_a_select() {
    let bridge = owner! {
        set_status("Follower", 0);
        sleep_ms(10).await;
        [7_u64, 8].into_iter().for_each(|number| send(2, number));
        let mut got = Vec::new();
        while got.len() < 4 {
            tokio::select! {
                message = receive::<u64>() => got.push(message),
                () = sleep_ms(1) => {}
            }
            sleep_ms(2).await;
        }
        got.sort_unstable();
        panic!("{got:?}")
    };
    let message = panic_in(&report(bridge, PAIR)).message;
    assert!(message.contains("[(1, 7), (1, 8), (2, 7), (2, 8)]"), "{message}");
}

#[test]
fn the_status_that_a_task_sets_is_judged() {
    let bridge = owner! {
        set_status("Follower", 0);
        sleep_ms(10).await;
        set_status("Leader", 1);
    };
    assert_eq!(crate::toy::broken(&report(bridge, PAIR)), ["election safety"]);
}

#[test]
fn what_such_a_node_forgets_is_named() {
    assert_refused(&report(owner! {}, PAIR), "call `set_status`");
    assert_refused(&report(owner! { set_status("Primary", 1) }, PAIR), "Primary");

    let deaf = owner! {
        set_status("Follower", 0);
        loop {
            sleep_ms(1000).await;
            send(2, 1_u64);
        }
    };
    assert_refused(&report(deaf, LONG), "call `receive`");

    let caller = owner! {
        set_status("Follower", 0);
        tokio::join!(call::<u64>(2, 1_u64), receive::<u64>());
    };
    assert_refused(&report(caller, PAIR), "can't answer");
}
