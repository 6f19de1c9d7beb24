//! Nodes that wait before they call a peer again that was down or cut off, twice as long after each failure.
//!
//! Their calls are lost meanwhile. Their answers are not: these use the peer's connection.

use super::World;
use crate::ids::{Epoch, NodeId};
use crate::net::Slot;
use crate::replica::Call;
use crate::time::{Duration, Time};
use crate::trace::{Observer, Stimulus};

/// A node's wait after it has failed to reach a peer.
#[derive(Clone)]
pub(super) struct Backoff {
    /// The caller's epoch. Its next process knows of no failure.
    epoch: Epoch,
    since: Time,
    wait: Duration,
}

impl<O: Observer> World<'_, O> {
    /// The caller and the peer, if this message is a call between nodes that back off.
    fn connection(&self, slot: Slot) -> Option<(NodeId, NodeId)> {
        self.plan.cluster.rpc.reconnect_backoff?;
        let frame = self.frames.get(slot);
        frame.class.filter(|class| class.call != Call::Response)?;
        frame.from.as_node().zip(frame.to.as_node())
    }

    fn backoff(&self, ends: (NodeId, NodeId)) -> Option<&Backoff> {
        self.backoffs.get(&ends).filter(|it| it.epoch == self.hosts[ends.0.slot()].epoch())
    }

    /// Whether the sender of this message still waits to reconnect.
    pub(super) fn is_backing_off(&mut self, slot: Slot) -> bool {
        let Some(ends @ (caller, to)) = self.connection(slot) else { return false };
        let is_held_back = self.waits_to_reconnect(ends);
        self.wire().stimulus(caller, Stimulus::Dialled { to, is_held_back });
        is_held_back
    }

    /// Notes that a message has found its receiver down, or its link cut.
    pub(super) fn note_unreachable(&mut self, slot: Slot) {
        if let Some(ends @ (caller, to)) = self.connection(slot) {
            self.wire().stimulus(caller, Stimulus::Connection { to, is_made: false });
            self.back_off(ends);
        }
    }

    /// Forgets earlier failures if this message finds its receiver up.
    pub(super) fn note_arrival(&mut self, slot: Slot) {
        if let Some(ends @ (caller, to)) =
            self.connection(slot).filter(|(_, peer)| self.hosts[peer.slot()].is_up())
        {
            self.wire().stimulus(caller, Stimulus::Connection { to, is_made: true });
            self.backoffs.remove(&ends);
        }
    }

    fn waits_to_reconnect(&self, ends: (NodeId, NodeId)) -> bool {
        self.backoff(ends).is_some_and(|it| self.now < it.since + it.wait)
    }

    /// Begins the next wait, unless the last one still lasts.
    fn back_off(&mut self, ends: (NodeId, NodeId)) {
        if let Some((first, longest)) = self.plan.cluster.rpc.reconnect_backoff
            && !self.waits_to_reconnect(ends)
        {
            let wait = self.backoff(ends).map_or(first, |last| last.wait.saturating_mul(2).min(longest));
            let epoch = self.hosts[ends.0.slot()].epoch();
            self.backoffs.insert(ends, Backoff { epoch, since: self.now, wait });
        }
    }
}
