//! What an adapter implements.

use crate::message::AnyMessage;
use crate::running::{self, Action};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;

/// One node of your Raft. Squall calls its methods on the node's runtime, and does not wait for one call to
/// end before the next.
#[expect(async_fn_in_trait, reason = "these futures stay on one thread")]
pub trait Node: Sized + 'static {
    /// All that nodes send to each other, both requests and replies. If this is an enum, traces show the
    /// names of its variants.
    type Message: Serialize + DeserializeOwned + Debug + Send;

    /// Spawns the node's tasks and returns. `voters` has the ids of all nodes, which count from 1. Messages
    /// that arrive before it returns are lost.
    async fn start(id: u64, voters: Vec<u64>) -> Self;

    /// Proposes a client's command, a word of letters. Only a leader gets commands. The client is answered
    /// when this node [applies](crate::apply) the command, so errors need no report.
    async fn submit(&self, command: String);

    /// Handles a message from another node. Returns the reply, if the message came by [`call`](crate::call).
    ///
    /// By default the message waits for [`receive`](crate::receive).
    async fn handle(&self, from: u64, message: Self::Message) -> Option<Self::Message> {
        running::with(|node| {
            node.inbox.messages.push_back((from, AnyMessage::new(message)));
            node.inbox.is_used = true;
            node.inbox.arrived.notify_one();
        });
        None
    }

    /// The node's role and term, read together. Squall asks whenever the node's tasks have run. The role may
    /// have any type that prints as `Follower`, `PreCandidate`, `Candidate` or `Leader`.
    ///
    /// By default they are those of the last [`set_status`](crate::set_status).
    async fn status(&self) -> (impl Debug, u64) {
        running::with(|node| node.status).unwrap_or_else(|| {
            let what = "it does not tell its role and term\n\
                        help: implement `Node::status`, or call `set_status` from the node's start on";
            running::ask(Action::GiveUp(what.into()));
            Default::default()
        })
    }
}
