// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Connects the Raft to Squall, and tests it.

use crate::{Entry, Message, Platform, Raft, Saved};
use squall::testing::Storm;
use squall::tokio::{self as sim, Bridge, Node, disk};
use std::fmt::Debug;
use std::time::Duration;

impl Node for Raft {
    type Message = Message;

    async fn start(id: u64, voters: Vec<u64>) -> Self {
        Raft::start(id, &voters, Simulated)
    }

    async fn handle(&self, from: u64, message: Message) -> Option<Message> {
        Raft::handle(self, from, message).await
    }

    async fn submit(&self, command: String) {
        Raft::submit(self, command);
    }

    async fn status(&self) -> (impl Debug, u64) {
        Raft::status(self)
    }
}

struct Simulated;

impl Platform for Simulated {
    async fn call(&self, to: u64, request: Message) -> Option<Message> {
        sim::call(to, request).await
    }

    fn apply(&self, command: &str) {
        sim::apply(command);
    }

    fn heartbeat(&self) -> Duration {
        sim::heartbeat()
    }

    fn election_timeout(&self) -> Duration {
        sim::election_timeout()
    }

    fn load(&self) -> Saved {
        let (term, vote) = disk::saved_vote();
        let log = disk::saved_log().into_iter().map(|(term, command)| Entry { term, command });
        Saved { term, vote, log: log.collect() }
    }

    fn save_vote(&self, term: u64, vote: Option<u64>) {
        disk::save_vote(term, vote);
    }

    fn save_log(&self, keep: usize, entries: &[Entry]) {
        disk::save_log(keep, entries.iter().map(|entry| (entry.term, &entry.command)));
    }

    async fn sync(&self) {
        disk::sync().await;
    }
}

pub(crate) static RAFT: Bridge<Raft> = Bridge::new().with_disk().with_votes(|message| match message {
    Message::Vote { term, granted: true } => Some(*term),
    _ => None,
});

#[test]
fn it_passes_its_scenarios() {
    Storm::over(&RAFT).scenarios("../../tests/programs/tokio-raft/scenarios");
}

#[test]
fn it_survives_random_faults() {
    Storm::over(&RAFT).fuzz("default", 0..1000);
}

#[cfg(feature = "commands")]
#[test]
fn squall() -> std::process::ExitCode {
    squall::cli::test_with("tokio-raft", &RAFT)
}

#[cfg(not(feature = "commands"))]
#[test]
fn squall() {
    assert!(std::env::args().all(|word| word != "--"), "a command needs `cargo test --features commands`");
}
