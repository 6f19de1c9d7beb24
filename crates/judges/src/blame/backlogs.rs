//! Follows a backlog to the fault that built it up.

use super::history::{History, before};
use crate::measure::ledger::{ALL, Grip, Stretch};
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_core::trace::{Channel, Origin, Setting};

impl<'a> History<'a> {
    /// The fault's stretch that explains why a setting holds things up at this time; none if the setting does
    /// so by itself.
    pub(super) fn behind(&self, backlog: &Stretch, at: Time) -> Option<&'a Stretch> {
        use Setting::{Bandwidth, Breaker, Inbox, ReconnectBackoff, SendQueue, SerialCalls};
        let Origin::Setting(
            setting @ (Inbox | Bandwidth | Breaker | SendQueue | SerialCalls | ReconnectBackoff),
        ) = backlog.by
        else {
            return None;
        };
        let backoff = self.plan.extras.reconnect_backoff.filter(|_| setting == ReconnectBackoff);
        let memory =
            self.timeouts().1.saturating_add(backoff.map(|(_, longest)| longest).unwrap_or_default());
        let faults =
            self.during((before(backlog.from, memory), at)).filter(|it| matches!(it.by, Origin::Fault(_)));
        let began_it = |it: &Stretch| it.from <= backlog.from;
        // How close a stretch is to the backlog, if it can explain it at all.
        let closeness = |it: &Stretch| match (setting, backlog.channel) {
            (Inbox, Channel::Inbox(node)) => match it.channel {
                _ if self.stops(it, node) && it.to >= at => Some(5),
                Channel::Inbox(own) if own == node && it.grip == Grip::Changes => {
                    Some(if it.to >= at { 4 } else { 2 })
                }
                _ if self.stops(it, node) => Some(3),
                _ if self.is_flood(it) => Some(1),
                _ => (began_it(it) && it.grip == Grip::Blocks && it.channel.nodes().any(|it| it == node))
                    .then_some(0),
            },
            (SerialCalls, Channel::Link(from, _)) => {
                let is_elsewhere = it.channel.nodes().any(|node| from != node.into());
                (it.grip > Grip::Changes && is_elsewhere).then_some(u8::from(it.to >= at))
            }
            (Bandwidth | Breaker | SendQueue | ReconnectBackoff, Channel::Link(from, to)) => match it.channel
            {
                _ if self.is_flood(it) => (setting != ReconnectBackoff).then_some(1),
                _ if it.grip == Grip::Changes || !began_it(it) => None,
                Channel::Link(one, other) => {
                    ((one, other) == (from, to) || (other, one) == (from, to)).then_some(2)
                }
                channel => (channel.node() == to.as_node()).then_some(2),
            },
            _ => None,
        };
        let ranked = faults.filter_map(|it| Some(((closeness(it)?, it.grip, it.to.min(at)), it)));
        ranked.max_by_key(|(rank, _)| *rank).map(|(_, it)| it)
    }

    /// Whether a stretch keeps the process of this node from working.
    pub(super) fn stops(&self, stretch: &Stretch, node: NodeId) -> bool {
        stretch.channel == Channel::Process(node)
            || stretch.channel == Channel::Disk(node) && stretch.functions == ALL && self.is_blocking(node)
    }

    /// Whether a stretch adds to the load of the whole cluster.
    fn is_flood(&self, stretch: &Stretch) -> bool {
        self.ledger.action(stretch.by) == Some(squall_core::trace::ActionKind::Flood)
    }
}
