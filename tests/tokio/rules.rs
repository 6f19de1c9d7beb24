//! The rules that each step of an adapter adds, on a fixed leader.

use crate::toy::{broken, leaked, report, sleep_ms};
use serde::{Deserialize, Serialize};
use squall::Run;
use squall::replica::Role;
use squall::report::{Report, RunVerdict};
use squall::tokio::{Bridge, Node, apply, call, disk};
use std::cell::{Cell, RefCell};
use std::fmt::Debug;
use std::rc::Rc;
use tokio::sync::mpsc;

// The ways of a `Fixed`.
const SYNCS: u8 = 0;
const SYNCS_BLOCKING: u8 = 1;
const STORES_NOTHING: u8 = 2;
const NEVER_SYNCS: u8 = 3;
const NEVER_SAVES_VOTE: u8 = 4;
const APPLIES_TWICE: u8 = 5;
/// Nodes store nothing, and followers skip the first command.
const APPLIES_OTHERS: u8 = 6;
/// The leader saves each entry only after it has applied it.
const SAVES_LATE: u8 = 7;
/// The leader loses every command.
const DROPS: u8 = 8;

thread_local!(static DROPPED: Cell<u32> = const { Cell::new(0) });

#[derive(Debug, Serialize, Deserialize)]
enum Message {
    RequestVote,
    /// Has the voter's term.
    Vote(u64),
    /// The next entry. All before it are committed.
    Append(String),
    Appended,
}

/// Node 1 gets the votes of all others for term 1, and then replicates one command at a time to all.
struct Fixed<const WAY: u8> {
    role: Rc<Cell<Role>>,
    commands: mpsc::UnboundedSender<String>,
    log: RefCell<Vec<String>>,
}

impl<const WAY: u8> Fixed<WAY> {
    async fn lead(peers: Vec<u64>, role: Rc<Cell<Role>>, mut commands: mpsc::UnboundedReceiver<String>) {
        Self::save(|| disk::save_vote(1, Some(1))).await;
        for peer in &peers {
            assert_eq!(call(*peer, Message::RequestVote).await, Some(1_u64));
        }
        role.set(Role::Leader);

        for keep in 0.. {
            let Some(command) = commands.recv().await else { return };
            let save = || Self::save(|| disk::save_log(keep, [(1, &command)]));
            if WAY != SAVES_LATE {
                save().await;
            }
            for peer in &peers {
                call::<Message>(*peer, Message::Append(command.clone())).await.expect("a reply");
            }
            (0..=u8::from(WAY == APPLIES_TWICE)).for_each(|_| apply(&command));
            if WAY == SAVES_LATE {
                sleep_ms(1).await;
                save().await;
            }
        }
    }

    async fn save(write: impl FnOnce()) {
        if matches!(WAY, STORES_NOTHING | APPLIES_OTHERS) {
            return;
        }
        write();
        match WAY {
            NEVER_SYNCS => {}
            SYNCS_BLOCKING => disk::sync_blocking(),
            _ => disk::sync().await,
        }
    }
}

impl<const WAY: u8> Node for Fixed<WAY> {
    type Message = Message;

    async fn start(id: u64, voters: Vec<u64>) -> Self {
        let (role, (commands, submitted)) = (Rc::new(Cell::new(Role::Follower)), mpsc::unbounded_channel());
        if id == 1 {
            tokio::task::spawn_local(Self::lead(voters[1..].to_vec(), role.clone(), submitted));
        }
        Self { role, commands, log: RefCell::default() }
    }

    async fn handle(&self, from: u64, message: Message) -> Option<Message> {
        let Message::Append(command) = message else {
            Self::save(|| disk::save_vote(1, (WAY != NEVER_SAVES_VOTE).then_some(from))).await;
            return Some(Message::Vote(1));
        };

        let keep = self.log.borrow().len();
        if let Some(committed) = self.log.borrow().last() {
            apply(if WAY == APPLIES_OTHERS { &command } else { committed });
        }
        self.log.borrow_mut().push(command.clone());
        Self::save(|| disk::save_log(keep, [(1, command)])).await;
        Some(Message::Appended)
    }

    async fn submit(&self, command: String) {
        if WAY == DROPS {
            DROPPED.set(DROPPED.get() + 1);
        } else {
            let _ = self.commands.send(command);
        }
    }

    async fn status(&self) -> (impl Debug, u64) {
        (self.role.get(), 1)
    }
}

fn scenario(voters: u32, rate: u32) -> String {
    format!(
        r#"duration: "2s", cluster: (voters: {voters}, disk: (flush: Constant("5ms"))),
        network: (default: (latency: Constant("1ms"))), clients: (count: 2, arrival: OpenLoop(rate: {rate}.0))"#
    )
}

fn with_all_rules<const WAY: u8>(voters: u32) -> Report {
    let bridge = Bridge::<Fixed<WAY>>::new().with_disk();
    report(
        bridge.with_votes(|message| matches!(message, Message::Vote(_)).then_some(1)),
        &scenario(voters, 30),
    )
}

fn unobservable(report: &Report) -> Vec<&'static str> {
    report.checks.iter().filter(|check| !report.is_observable(check)).map(|check| check.name).collect()
}

#[test]
fn lawful_ways_to_sync_pass() {
    for report in
        [with_all_rules::<SYNCS>(2), with_all_rules::<SYNCS_BLOCKING>(2), with_all_rules::<SAVES_LATE>(3)]
    {
        assert_eq!(
            (report.verdict, unobservable(&report)),
            (RunVerdict::Pass, vec![]),
            "{:?}",
            report.checks
        );
        assert!(report.clients.done > 30, "{:?}", report.clients);
    }
}

#[test]
fn a_disk_adds_the_rules_on_durability_and_order() {
    assert_eq!(broken(&with_all_rules::<NEVER_SYNCS>(2))[0], "durable commit");
    assert_eq!(broken(&with_all_rules::<NEVER_SAVES_VOTE>(2)), ["term and vote"]);
    assert_eq!(broken(&with_all_rules::<APPLIES_TWICE>(2)), ["applied in order"]);
}

#[test]
fn without_a_disk_nodes_still_have_to_agree() {
    let report = report(Bridge::<Fixed<APPLIES_OTHERS>>::new(), &scenario(2, 30));
    assert_eq!(broken(&report), ["committed chain"]);

    // Nothing shows which of the two has erred.
    let reason = format!("{:?}", report.checks);
    assert!(reason.contains("n2 committed") && reason.contains("but n1 had committed"), "{reason}");
}

#[test]
fn what_an_adapter_leaves_out_is_not_tested() {
    let bare = report(Bridge::<Fixed<STORES_NOTHING>>::new(), &scenario(2, 30));
    assert_eq!(bare.verdict, RunVerdict::Pass);
    assert!(["durable commit", "log matching", "one vote"].iter().all(|it| unobservable(&bare).contains(it)));

    let without_votes = report(Bridge::<Fixed<NEVER_SAVES_VOTE>>::new().with_disk(), &scenario(2, 30));
    assert_eq!(unobservable(&without_votes), ["one vote", "term and vote"]);

    let crash = include_str!("../../examples/tokio-raft/scenarios/power-cut.ron");
    let errors = Run::over(leaked(Bridge::<Fixed<STORES_NOTHING>>::new()), crash).err().expect("refused");
    assert!(errors.render("power-cut.ron", crash, false).contains("with_disk"));
}

#[test]
fn a_leader_with_a_backlog_is_busy_for_a_while() {
    report(Bridge::<Fixed<DROPS>>::new().with_disk(), &scenario(1, 100));
    let dropped = DROPPED.get();
    assert!((65..=128).contains(&dropped), "64 in each of two seconds, not {dropped}");
}
