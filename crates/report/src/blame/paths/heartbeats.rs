//! What keeps a node from hearing its leader at one moment, so that the node campaigns.
//!
//! A node hears the leader by heartbeats or by entries. `Sources` is a set of faults and settings, and a
//! `Stretch` is a time in which one of them hindered one channel, such as a link.

use super::{Call, ENTRIES, HEARTBEATS};
use crate::blame::moment::Moment;
use crate::blame::sources::Sources;
use crate::blame::ways::Ways;
use squall_core::ids::NodeId;
use squall_judges::measure::ledger::{Functions, Grip, Stretch};

/// Heartbeats and entries: both tell a follower that there is a leader.
const SIGNS_OF_LIFE: Call = Call { request: HEARTBEATS.request | ENTRIES.request, answer: ENTRIES.answer };

impl Moment<'_> {
    /// The sources that hinder this leader's heartbeats or entries on their way to a node.
    pub(crate) fn hiding_leader(&self, leader: NodeId, node: NodeId) -> Sources {
        self.hindering_from_leader(leader, node, SIGNS_OF_LIFE.request)
    }

    /// The sources that are certain to keep this leader's heartbeats from a node: they close a channel, and
    /// don't just drop or delay some messages.
    pub(crate) fn blocking_heartbeats(&self, leader: NodeId, node: NodeId) -> Sources {
        self.sources_between(leader.into(), node.into(), |stretch| {
            self.blocks(stretch, leader, node, HEARTBEATS.request)
        })
    }

    /// Whether a node is certain to hear nothing of this leader.
    pub(crate) fn hears_nothing(&self, leader: NodeId, node: NodeId) -> bool {
        let are_blocked = |kinds| {
            self.any_between(leader.into(), node.into(), |stretch| self.blocks(stretch, leader, node, kinds))
        };

        // Without clients the leader has no entries to send.
        let sends_entries = self.history.plan.clients.is_some();
        are_blocked(HEARTBEATS.request) && (!sends_entries || are_blocked(ENTRIES.request))
    }

    /// The ways in which a node that heard nothing could have heard this leader: by its heartbeats, or by its
    /// entries. Each way is the set of sources that hinder these messages.
    ///
    /// If one fault drops the heartbeats and another the entries, there are two ways with one fault each.
    pub(crate) fn ways_to_hear_leader(&self, leader: NodeId, node: NodeId) -> Ways {
        let mut ways = Ways::NONE;
        for kinds in [HEARTBEATS.request, ENTRIES.request] {
            // Messages that nothing hinders were not sent, or the node would have heard them.
            let sources = self.hindering_from_leader(leader, node, kinds);
            if !sources.is_empty() {
                ways.add(sources);
            }
        }
        ways
    }

    /// The sources that keep a node and this leader from learning each other's terms, in either direction.
    pub(crate) fn separating(&self, leader: NodeId, node: NodeId) -> Sources {
        self.hindering_call(leader.into(), node.into(), SIGNS_OF_LIFE)
    }

    /// The sources that keep these kinds of messages of a leader from a node.
    fn hindering_from_leader(&self, leader: NodeId, node: NodeId, kinds: Functions) -> Sources {
        self.sources_between(leader.into(), node.into(), |stretch| {
            self.silences(stretch, leader, node, kinds)
        })
    }

    /// Whether a stretch [silences](Self::silences) the leader completely.
    fn blocks(&self, stretch: &Stretch, leader: NodeId, node: NodeId, kinds: Functions) -> bool {
        stretch.grip == Grip::Blocks && self.silences(stretch, leader, node, kinds)
    }

    /// Whether a stretch hinders these kinds of messages on their way to a node, or keeps the leader from
    /// sending any.
    fn silences(&self, stretch: &Stretch, leader: NodeId, node: NodeId, kinds: Functions) -> bool {
        self.hinders_message(stretch, leader.into(), node.into(), kinds)
            || self.history.stops(stretch, leader)
    }
}
