//! A node that runs a test's code and no protocol.

use squall::Run;
use squall::check::{Verdict, Violation};
use squall::replica::{Role, Software};
use squall::report::Report;
use squall::tokio::{Bridge, Node};
use std::fmt::Debug;
use std::marker::PhantomData;
use std::time::Duration;

/// What node 1 does from its start on.
pub trait FirstNodeTask: 'static {
    async fn run();
}

/// A follower that runs a script if it is node 1. It answers a number with the next one, except for 0.
pub struct Toy<S>(PhantomData<S>);

impl<S: FirstNodeTask> Node for Toy<S> {
    type Message = u64;

    async fn start(id: u64, _: Vec<u64>) -> Self {
        if id == 1 {
            tokio::task::spawn_local(S::run());
        }
        Self(PhantomData)
    }

    async fn handle(&self, _: u64, number: u64) -> Option<u64> {
        (number > 0).then(|| number.checked_add(1).expect("too large"))
    }

    async fn submit(&self, _: String) {}

    async fn status(&self) -> (impl Debug, u64) {
        (Role::Follower, 0)
    }
}

/// A bridge without a disk, whose node 1 runs these statements.
macro_rules! toy {
    ($($statements:tt)*) => {{
        struct Statements;
        impl crate::toy::FirstNodeTask for Statements {
            async fn run() {
                $($statements)*
            }
        }
        squall::tokio::Bridge::<crate::toy::Toy<Statements>>::new()
    }};
}
pub(crate) use toy;

/// Two nodes for five seconds.
pub const PAIR: &str =
    r#"duration: "5s", cluster: (voters: 2), network: (default: (latency: Constant("3ms")))"#;

pub fn leaked<N: Node>(bridge: Bridge<N>) -> &'static (dyn Software + Sync) {
    Box::leak(Box::new(bridge))
}

/// The report of a scenario with these fields.
pub fn report<N: Node>(bridge: Bridge<N>, fields: &str) -> Report {
    let text = format!(r#"(format: 1, name: "test", {fields})"#);
    Run::over(leaked(bridge), &text).expect("a scenario").judge().report()
}

/// The names of the rules that a run has broken.
pub fn broken(report: &Report) -> Vec<&'static str> {
    report.checks.iter().filter(|it| matches!(it.verdict, Verdict::Violated(_))).map(|it| it.name).collect()
}

/// The panic of a run. Scripts panic to tell what they have seen.
pub fn panic_in(report: &Report) -> Violation {
    let check = report.checks.iter().find(|check| check.name == "sound implementation");
    match check.map(|check| &check.verdict) {
        Some(Verdict::Violated(violation)) => violation.clone(),
        _ => panic!("no task has panicked: {:?}", report.ending),
    }
}

/// The message with which a test of `Storm` fails.
pub fn failure_of(test: impl FnOnce()) -> String {
    let payload = std::panic::catch_unwind(std::panic::AssertUnwindSafe(test)).expect_err("the test fails");
    *payload.downcast().expect("a message")
}

pub async fn sleep_ms(milliseconds: u64) {
    tokio::time::sleep(Duration::from_millis(milliseconds)).await;
}
