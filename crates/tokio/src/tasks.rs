//! What a node's tasks call in place of their transport, state machine, settings and random numbers.

use crate::message::{self, AnyMessage};
use crate::role;
use crate::running::{self, Action};
use serde::de::DeserializeOwned;
use squall_core::rng::below;
use std::any::{Any, TypeId};
use std::fmt::Debug;
use std::hash::BuildHasher;
use std::ops::Range;
use std::time::Duration;
use tokio::sync::oneshot;

/// A call waits at least this long for its reply.
const LEAST_CALL_TIMEOUT: Duration = Duration::from_secs(1);

/// Sends a [`Node::Message`](crate::Node::Message) to another node, and waits for the reply.
///
/// `Reply` is that type again, or else what the reply's variant holds: `VoteReply` for `Voted(VoteReply)`.
///
/// Returns `None` if no reply comes within a second, or within two of the scenario's longest election
/// timeouts if that is more. Use `tokio::time::timeout` to give up sooner.
pub async fn call<Reply: DeserializeOwned + 'static>(to: u64, request: impl Send + 'static) -> Option<Reply> {
    let wants_message = request.type_id() == TypeId::of::<Reply>();
    let (reply, replied) = oneshot::channel();
    running::ask(Action::Send { to, message: AnyMessage::new(request), reply: Some(reply) });

    let longest_election =
        running::with(|node| Duration::from_nanos(node.options.election_timeout.1.nanos()));
    let reply = tokio::time::timeout(LEAST_CALL_TIMEOUT.max(2 * longest_election), replied).await;
    let payload = reply.ok()?.ok()?;
    or_give_up(if wants_message {
        message::decode(&payload).map(|(_, message)| message)
    } else {
        message::decode_fields(&payload)
    })
}

/// Sends a [`Node::Message`](crate::Node::Message) that gets no reply.
#[track_caller]
pub fn send<Message: Send + 'static>(to: u64, message: Message) {
    running::ask(Action::Send { to, message: AnyMessage::new(message), reply: None });
}

/// Waits for the next message and its sender, in a node that leaves [`handle`](crate::Node::handle) out. No
/// message is lost if `select!` takes another branch.
pub async fn receive<Message: 'static>() -> (u64, Message) {
    let arrived = running::with(|node| {
        node.inbox.is_read = true;
        node.inbox.arrived.clone()
    });
    loop {
        if let Some((from, message)) = running::with(|node| node.inbox.messages.pop_front())
            && let Some(message) = or_give_up(message.downcast())
        {
            return (from, message);
        }
        arrived.notified().await;
    }
}

/// Tells the role and term of a node that leaves [`status`](crate::Node::status) out. Call it when the node
/// starts, and after each change before the task waits again.
#[track_caller]
pub fn set_status(role: impl Debug, term: u64) {
    if let Some(role) = or_give_up(role::named_by(&role)) {
        running::with(|node| node.status = Some((role, term)));
    }
}

/// Applies a committed command to Squall's state machine.
///
/// Call it on every node, in the order of the log, and from the first entry again after a restart. Entries
/// of your own, such as no-ops, may be passed or left out.
#[track_caller]
pub fn apply(command: &str) {
    running::with(|node| {
        node.actions.push(Action::Apply(node.texts.len()));
        node.texts.push(0, command);
    });
}

/// The scenario's interval between heartbeats.
#[track_caller]
pub fn heartbeat() -> Duration {
    running::with(|node| Duration::from_nanos(node.options.heartbeat.nanos()))
}

/// Draws an election timeout from the scenario's range.
#[track_caller]
pub fn election_timeout() -> Duration {
    running::with(|node| Duration::from_nanos(node.options.draw_timeout(&mut node.stream).nanos()))
}

/// Draws a number from the run's seed. Outside a simulation the number is unpredictable, so your other tests
/// can share the code that calls this.
///
/// # Panics
/// If the range is empty.
#[track_caller]
#[expect(clippy::disallowed_types, reason = "only outside a run")]
pub fn random(range: Range<u64>) -> u64 {
    assert!(!range.is_empty(), "the range {range:?} is empty");
    let word = running::try_with(|node| node.stream.word());
    let word = word.unwrap_or_else(|| std::hash::RandomState::new().hash_one(()));
    range.start + below(word, range.end - range.start)
}

/// Ends the run after this step if the adapter has made a mistake.
fn or_give_up<T>(result: Result<T, String>) -> Option<T> {
    result.map_err(|what| running::ask(Action::GiveUp(what))).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn random_numbers_cover_their_range_outside_a_simulation() {
        let drawn: BTreeSet<u64> = (0..1000).map(|_| random(5..8)).collect();
        assert_eq!(drawn, BTreeSet::from([5, 6, 7]));
    }
}
