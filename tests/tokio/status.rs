//! A status that has to wait, or that is read in the middle of a change of term.

use crate::toy::{PAIR, broken, panic_in, report, sleep_ms};
use squall::check::Verdict;
use squall::replica::Role;
use squall::time::Time;
use squall::tokio::{Bridge, Node, disk};
use std::cell::Cell;
use std::fmt::Debug;
use std::rc::Rc;
use tokio::sync::{Mutex, mpsc, oneshot};

/// Each node leads the term of its id. Node 1 then takes term 2, and has its old role while it syncs.
struct Deposed<const STEPS_DOWN: bool>(Rc<Cell<(Role, u64)>>);

impl<const STEPS_DOWN: bool> Node for Deposed<STEPS_DOWN> {
    type Message = ();

    async fn start(id: u64, _: Vec<u64>) -> Self {
        disk::save_vote(id, Some(id));
        disk::sync().await;

        let status = Rc::new(Cell::new((Role::Leader, id)));
        let own = status.clone();
        let depose = async move {
            sleep_ms(100).await;
            own.set((Role::Leader, 2));
            disk::save_vote(2, None);
            disk::sync().await;
            if STEPS_DOWN {
                own.set((Role::Follower, 2));
            }
        };
        if id == 1 {
            tokio::task::spawn_local(depose);
        }
        Self(status)
    }

    async fn handle(&self, _: u64, (): ()) -> Option<()> {
        None
    }

    async fn submit(&self, _: String) {}

    async fn status(&self) -> (impl Debug, u64) {
        self.0.get()
    }
}

#[test]
fn an_old_role_counts_in_a_new_term_only_after_the_sync() {
    let fields = r#"duration: "1s", cluster: (voters: 2, disk: (flush: Constant("5ms")))"#;
    assert_eq!(broken(&report(Bridge::<Deposed<true>>::new().with_disk(), fields)), [""; 0]);
    assert_eq!(broken(&report(Bridge::<Deposed<false>>::new().with_disk(), fields)), ["election safety"]);
}

/// Becomes the leader of term 1 while it holds the lock on its role. Only a task tells the term.
struct Guarded {
    role: Rc<Mutex<Role>>,
    questions: mpsc::UnboundedSender<oneshot::Sender<u64>>,
}

impl Node for Guarded {
    type Message = ();

    async fn start(_: u64, _: Vec<u64>) -> Self {
        let role = Rc::new(Mutex::new(Role::Follower));
        let own = role.clone();
        tokio::task::spawn_local(async move {
            let mut role = own.lock().await;
            sleep_ms(100).await;
            *role = Role::Leader;
        });

        let (questions, mut asked) = mpsc::unbounded_channel::<oneshot::Sender<u64>>();
        tokio::spawn(async move {
            while let Some(question) = asked.recv().await {
                let _ = question.send(1);
            }
        });
        Self { role, questions }
    }

    async fn submit(&self, _: String) {}

    async fn status(&self) -> (impl Debug, u64) {
        let role = *self.role.lock().await;
        let (question, answer) = oneshot::channel();
        self.questions.send(question).expect("its task runs");
        (role, answer.await.expect("an answer"))
    }
}

#[test]
fn a_status_that_waits_for_a_lock_and_a_task_counts_at_once() {
    let report = report(Bridge::<Guarded>::new(), r#"duration: "1s", cluster: (voters: 2)"#);
    let violation = report.checks.iter().find_map(|check| match &check.verdict {
        Verdict::Violated(violation) => Some((check.name, violation.time)),
        _ => None,
    });
    assert_eq!(violation, Some(("election safety", Time::from_nanos(100_000_000))));
}

/// Tells which branches a `select!` in its status has taken.
struct Undecided;

impl Node for Undecided {
    type Message = ();

    async fn start(_: u64, _: Vec<u64>) -> Self {
        Self
    }

    async fn submit(&self, _: String) {}

    async fn status(&self) -> (impl Debug, u64) {
        let mut branches = String::new();
        for _ in 0..32 {
            branches.push(tokio::select! { () = async {} => 'a', () = async {} => 'b' });
        }
        assert!(branches.is_empty(), "{branches}");
        (Role::Follower, 0)
    }
}

#[test]
fn a_select_in_a_status_follows_the_seed() {
    let drawn = |seed: u64| panic_in(&report(Bridge::<Undecided>::new(), &format!("seed: {seed}, {PAIR}")));
    assert_eq!(drawn(1).message, drawn(1).message);
    assert_ne!(drawn(1).message, drawn(2).message);
}
