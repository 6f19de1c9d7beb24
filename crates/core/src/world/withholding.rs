//! Faults that keep some kinds of message from a node.

use super::World;
use crate::ids::{NodeId, NodeSet};
use crate::net::Slot;
use crate::plan::Action;
use crate::replica::{Call, Function, Traffic};
use crate::rpc::frame::{self, FIRST_CLIENT_KIND};
use crate::trace::{FORWARDED_REPLY, Observer};

/// The messages that a fault keeps from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Withheld {
    Traffic(Traffic),
    /// Entries and snapshots.
    Data,
    /// The same, while its state machine loads a snapshot.
    DataWhileLoading,
    /// Everything from other nodes, except answers.
    Calls,
    /// The same, from these nodes.
    CallsFrom(NodeSet),
    /// The same, from nodes that wait to reconnect.
    CallsDuringBackoff,
    /// Everything except heartbeats, and the answers of followers.
    AllButHeartbeats,
    /// Messages of more than this many bytes.
    Longer(u32),
}

impl Withheld {
    const fn by(action: &Action) -> Option<Self> {
        Some(match action {
            Action::Starve { kind, .. } => Self::Traffic(*kind),
            Action::ApplyStall(_) => Self::Traffic(Traffic::Snapshots),
            Action::WriteErrors(_) => Self::Data,
            Action::SlowStateMachine { .. } => Self::DataWhileLoading,
            Action::NewAddress(_) => Self::Calls,
            Action::StaleAddress { callers, .. } => Self::CallsFrom(*callers),
            Action::Hang(_) => Self::AllButHeartbeats,
            Action::SizeLimit { bytes, .. } => Self::Longer(*bytes),
            _ => return None,
        })
    }
}

impl<O: Observer> World<'_, O> {
    /// Begins to withhold messages from a node, if the action does so.
    pub(super) fn withhold(&mut self, node: NodeId, action: &Action) {
        self.withheld.extend(Withheld::by(action).map(|what| (node, what)));
    }

    pub(super) fn stop_withholding(&mut self, node: NodeId, action: &Action) {
        let own = Withheld::by(action).map(|what| (node, what));
        if let Some(at) = self.withheld.iter().position(|withheld| Some(*withheld) == own) {
            self.withheld.swap_remove(at);
        }
    }

    /// Whether a node does nothing but heartbeats.
    pub(super) fn hangs(&self, node: NodeId) -> bool {
        self.withheld.contains(&(node, Withheld::AllButHeartbeats))
    }

    /// Whether a fault withholds this message from its receiver.
    #[cold]
    pub(super) fn is_withheld(&self, slot: Slot) -> bool {
        let frame = self.frames.get(slot);
        let Some(node) = frame.to.as_node().filter(|_| frame.kind != FORWARDED_REPLY) else { return false };
        let (kind, is_call) = if frame.kind >= FIRST_CLIENT_KIND {
            (Some(Traffic::Requests), frame.from.as_node().is_some())
        } else {
            let read = frame::decode(&frame.bytes, frame.intact, &self.frames.integrity).ok();
            let class = read.and_then(|(header, payload)| self.setup.software.classify(header.kind, payload));
            let is_call = class.is_none_or(|class| class.call != Call::Response);
            (class.and_then(|class| class.function).and_then(Function::traffic), is_call)
        };
        let is_data = matches!(kind, Some(Traffic::Entries | Traffic::Snapshots));
        self.withheld.iter().filter(|(hit, _)| *hit == node).any(|(_, what)| match *what {
            Withheld::Traffic(withheld) => kind == Some(withheld),
            Withheld::Data => is_data,
            Withheld::DataWhileLoading => is_data && self.hosts[node.slot()].is_loading(),
            Withheld::Calls => is_call,
            Withheld::CallsFrom(nodes) => {
                is_call && frame.from.as_node().is_some_and(|it| nodes.contains(it))
            }
            Withheld::CallsDuringBackoff => self.is_backing_off(slot),
            Withheld::AllButHeartbeats => !matches!(kind, Some(Traffic::Heartbeats | Traffic::Answers)),
            Withheld::Longer(bytes) => self.length(slot) > bytes as usize,
        })
    }
}
