// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! What a server needs from the program around it.

use crate::message::{Entry, Message};
use std::time::Duration;

/// What a server keeps across a crash.
#[derive(Default)]
pub struct Saved {
    pub term: u64,
    pub vote: Option<u64>,
    pub log: Vec<Entry>,
}

/// A server's transport, state machine, timers and storage.
pub trait Platform: Send + Sync + 'static {
    /// Sends a request, and returns its reply unless that is lost.
    fn call(&self, to: u64, request: Message) -> impl Future<Output = Option<Message>> + Send;
    fn apply(&self, command: &str);

    fn heartbeat(&self) -> Duration;
    /// Draws a new timeout at random.
    fn election_timeout(&self) -> Duration;

    fn load(&self) -> Saved;
    fn save_vote(&self, term: u64, vote: Option<u64>);
    /// Replaces all but the first `keep` entries.
    fn save_log(&self, keep: usize, entries: &[Entry]);
    /// Waits until all that was saved is durable.
    fn sync(&self) -> impl Future<Output = ()> + Send;
}
