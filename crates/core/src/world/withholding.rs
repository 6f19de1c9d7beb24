//! Faults that keep some kinds of message from a node.

use super::World;
use crate::ids::{NodeId, NodeSet};
use crate::net::Slot;
use crate::plan::Action;
use crate::replica::{Call, Function, System, Traffic};
use crate::rpc::frame::{self, FIRST_CLIENT_KIND};
use crate::trace::{FORWARDED_REPLY, Impact, Observer, Origin};

/// The messages that a fault keeps from a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Withheld {
    Traffic(Traffic),
    /// Entries and snapshots.
    Data,
    /// The same, while its state machine loads a snapshot.
    DataWhileLoading,
    /// All that other nodes can only send on a connection which they open.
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
            Action::SlowStateMachine { .. } => Self::DataWhileLoading,
            Action::NewAddress(_) => Self::Calls,
            Action::StaleAddress { callers, .. } => Self::CallsFrom(*callers),
            Action::Hang(_) => Self::AllButHeartbeats,
            Action::SizeLimit { bytes, .. } => Self::Longer(*bytes),
            _ => return None,
        })
    }

    /// Whether it keeps a node from dialling the one that it has hit.
    fn stops_dials_of(self, caller: NodeId) -> bool {
        match self {
            Self::Calls => true,
            Self::CallsFrom(callers) => callers.contains(caller),
            _ => false,
        }
    }
}

impl<O: Observer> World<'_, O> {
    /// Begins to withhold messages from a node, if the action does so.
    pub(super) fn withhold(&mut self, node: NodeId, action: &Action) {
        let by = Origin::Fault(self.faults.latest());
        let data = self.effects_on_writes(action).drops_entries.then_some(Withheld::Data);
        self.withheld.extend(Withheld::by(action).or(data).map(|what| (node, what, by)));
    }

    pub(super) fn stop_withholding(&mut self, node: NodeId, fault: u32) {
        self.withheld.retain(|(hit, _, by)| (*hit, *by) != (node, Origin::Fault(fault)));
    }

    /// Whether a node does nothing but heartbeats.
    pub(super) fn hangs(&self, node: NodeId) -> bool {
        self.withheld.iter().any(|(hit, what, _)| (*hit, *what) == (node, Withheld::AllButHeartbeats))
    }

    /// Whether a fault withholds this message from its receiver. Reports each one that does.
    #[cold]
    pub(super) fn is_withheld(&mut self, slot: Slot) -> bool {
        let frame = self.frames.get(slot);
        let Some(node) = frame.to.as_node().filter(|_| frame.kind != FORWARDED_REPLY) else { return false };
        if self.withheld.iter().all(|(hit, ..)| *hit != node) {
            return false;
        }
        let (function, is_call) = if frame.kind >= FIRST_CLIENT_KIND {
            (Some(Function::Propose), frame.from.as_node().is_some())
        } else {
            let read = frame::decode(&frame.bytes, frame.intact, &self.frames.integrity).ok();
            let class = read.and_then(|(header, payload)| self.setup.software.classify(header.kind, payload));
            let is_call = class.is_none_or(|class| class.call != Call::Response);
            (class.and_then(|class| class.function), is_call)
        };
        let (kind, sender) = (function.and_then(Function::traffic), frame.from.as_node());
        let is_data = matches!(kind, Some(Traffic::Entries | Traffic::Snapshots));
        let needs_dial = is_call && !sender.is_some_and(|sender| self.fetches(node, sender, kind));

        let mut is_withheld = false;
        for place in 0..self.withheld.len() {
            let (hit, what, by) = self.withheld[place];
            let withholds = hit == node
                && match what {
                    Withheld::Traffic(withheld) => kind == Some(withheld),
                    Withheld::Data => is_data,
                    Withheld::DataWhileLoading => is_data && self.hosts[node.slot()].is_loading(),
                    Withheld::Calls => needs_dial,
                    Withheld::CallsFrom(nodes) => {
                        needs_dial && sender.is_some_and(|node| nodes.contains(node))
                    }
                    Withheld::CallsDuringBackoff => self.is_backing_off(slot),
                    Withheld::AllButHeartbeats => {
                        !matches!(kind, Some(Traffic::Heartbeats | Traffic::Answers))
                    }
                    Withheld::Longer(bytes) => self.length(slot) > bytes as usize,
                };
            if withholds {
                let passes_later = matches!(what, Withheld::DataWhileLoading | Withheld::CallsDuringBackoff);
                let on_link =
                    matches!(what, Withheld::Calls | Withheld::CallsFrom(_) | Withheld::CallsDuringBackoff);
                let impact = if passes_later { Impact::Dropped } else { Impact::Blocked };
                self.report_withheld(slot, on_link, impact, by, function);
                is_withheld = true;
            }
        }
        is_withheld
    }

    /// Whether a node gets this traffic on a connection that it opens itself. It can't fetch a snapshot.
    fn fetches(&self, node: NodeId, sender: NodeId, traffic: Option<Traffic>) -> bool {
        self.plan.cluster.system.is_some_and(System::dials_both_ways)
            && traffic != Some(Traffic::Snapshots)
            && !self.withheld.iter().any(|(hit, what, _)| *hit == sender && what.stops_dials_of(node))
    }
}
