//! Faults and proposals by hand, for code that runs a world step by step instead of writing a plan.
//!
//! Their records have no cause. They add up with the faults of the plan: a link is whole, and a node up, once
//! nothing holds it any more.

use super::World;
use crate::ids::NodeId;
use crate::trace::{Body, Observer};

impl<O: Observer> World<'_, O> {
    /// The observer of this run.
    pub fn observer(&self) -> &O {
        self.trace.observer()
    }

    /// Proposes a command to this node, without a client. Returns false if its process is down or paused. A
    /// node that does not lead refuses, which is recorded.
    pub fn propose_to(&mut self, node: NodeId, command: &[u8]) -> bool {
        if !self.hosts[node.slot()].is_running() {
            return false;
        }
        self.propose_at(node, command);
        true
    }

    /// Cuts the link from one node to another. It loses all messages until it is healed as often as it was
    /// cut.
    pub fn cut(&mut self, from: NodeId, to: NodeId) {
        let whole = self.network.cut(from.into(), to.into());
        let to = to.into();
        let body = if whole { Body::Cut { to } } else { Body::HitAlready { to } };
        self.trace.event(self.now, from.into(), None, body);
    }

    /// Undoes one cut of a link.
    ///
    /// # Panics
    /// If the link is whole.
    pub fn heal(&mut self, from: NodeId, to: NodeId) {
        assert!(self.network.is_cut(self.network.link_id(from.into(), to.into())), "the link is not cut");
        if self.network.heal(from.into(), to.into()) {
            self.trace.event(self.now, from.into(), None, Body::Healed { to: to.into() });
        }
    }

    /// Crashes a node: it loses its memory and all writes that were not flushed.
    pub fn power_off(&mut self, node: NodeId) {
        self.trace.outside(self.now);
        self.crash(node, false);
    }

    /// Undoes one crash: the node boots from its disk, unless another fault still holds it down.
    ///
    /// # Panics
    /// If the node has not crashed.
    pub fn power_on(&mut self, node: NodeId) {
        self.trace.outside(self.now);
        self.restart(node);
    }
}
