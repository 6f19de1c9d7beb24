//! A node's disk, for a bridge [with one](crate::Bridge::with_disk).
//!
//! Save the term, the vote and the log where your Raft changes them, and sync where it waits for its storage.
//! A crash may lose whatever is not synced. An entry is its term and a text: a command exactly as it was
//! submitted, or any text of your own.

use crate::running::{self, Action};
use tokio::sync::oneshot;

/// The term and the vote that were on the disk when this node started.
#[track_caller]
pub fn saved_vote() -> (u64, Option<u64>) {
    running::with(|node| (node.saved_vote.term.0, node.saved_vote.vote.map(|vote| vote.0.into())))
}

/// The entries that were on the disk when this node started.
///
/// A command comes back with another serial number in its text, so compare entries by index and term.
#[track_caller]
pub fn saved_log() -> Vec<(u64, String)> {
    running::with(|node| node.saved_log.from(0).map(|(term, text)| (term, text.to_owned())).collect())
}

/// Writes the current term, and the vote in it.
#[track_caller]
pub fn save_vote(term: u64, vote: Option<u64>) {
    running::ask(Action::SaveVote { term, vote });
}

/// Keeps the first `keep` entries of the log, and replaces the rest by `entries`. Only what differs is
/// written, so a Raft that saves its whole log may pass that with 0.
#[track_caller]
pub fn save_log(keep: usize, entries: impl IntoIterator<Item = (u64, impl AsRef<str>)>) {
    let first = running::with(|node| node.texts.len());
    for (term, text) in entries {
        running::with(|node| node.texts.push(term, text.as_ref()));
    }
    running::with(|node| node.actions.push(Action::SaveLog { keep, texts: first..node.texts.len() }));
}

/// Waits until all that was saved is durable. Other tasks go on meanwhile.
pub async fn sync() {
    let (done, is_done) = oneshot::channel();
    running::ask(Action::Sync(done));
    let _ = is_done.await;
}

/// A sync for code that can't await. It returns at once, but whatever the node sends or applies afterwards
/// takes effect only when all that was saved is durable.
#[track_caller]
pub fn sync_blocking() {
    running::ask(Action::SyncBlocking);
}
