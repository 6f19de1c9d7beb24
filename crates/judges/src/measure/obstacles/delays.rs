//! Which nodes were held up lately by their inboxes, their links or their disks, by the simulator's
//! hindrances.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Hindrance, Impact, Origin, Setting};

/// Tracks the last long delays of each node.
#[derive(Clone, Debug)]
pub(super) struct Delays {
    ends: Vec<Ends>,
    /// The nodes that serve nothing during a flush.
    blocking: NodeSet,
    /// The minimum election timeout.
    timeout: Duration,
    /// For how long a delay is remembered.
    pub(super) memory: Duration,
}

/// When the last long delay of each kind ends at one node.
#[derive(Clone, Copy, Debug, Default)]
struct Ends {
    inbox: Option<Time>,
    link: Option<Time>,
    disk: Option<Time>,
}

impl Delays {
    pub(super) fn new(plan: &Plan) -> Self {
        let (timeout, memory) = plan.cluster.raft.election_timeout;
        let blocking = plan.machines().filter(|it| it.blocking).map(|it| it.id).collect();
        Self { ends: vec![Ends::default(); plan.cluster.nodes() as usize], blocking, timeout, memory }
    }

    /// Notes a hindrance if it delays for long, or if an inbox is full.
    pub(super) fn take(&mut self, hindrance: &Hindrance) {
        let (length, end) = match (hindrance.impact, hindrance.by) {
            (Impact::Delayed(from, to), _) => (to.since(from), Some(to)),
            (Impact::Dropped, Origin::Setting(Setting::Inbox)) => (self.timeout, Some(hindrance.time)),
            _ => return,
        };
        let is_notable = length.saturating_mul(4) >= self.timeout;
        let last = match (hindrance.channel, hindrance.by) {
            (Channel::Inbox(node), Origin::Setting(Setting::Inbox)) if is_notable => {
                self.ends.get_mut(node.slot()).map(|it| &mut it.inbox)
            }
            (Channel::Disk(node), _) if is_notable && self.blocking.contains(node) => {
                self.ends.get_mut(node.slot()).map(|it| &mut it.disk)
            }
            // Plain latency does not count: timers are chosen with it in mind.
            (
                Channel::Link(from, to),
                Origin::Fault(_) | Origin::Setting(Setting::Bandwidth | Setting::TcpBackoff),
            ) if length >= self.timeout => from
                .as_node()
                .and(to.as_node())
                .and_then(|to| self.ends.get_mut(to.slot()))
                .map(|it| &mut it.link),
            _ => None,
        };
        if let Some(last) = last {
            *last = end.max(*last);
        }
    }

    /// Whether a message lately waited for long in the inbox of this node, or found no room there.
    pub(super) fn is_overloaded(&self, node: NodeId, now: Time) -> bool {
        self.is_recent(node, now, |it| it.inbox)
    }

    /// Whether a message for this node lately took too long on its link.
    pub(super) fn is_behind_slow_link(&self, node: NodeId, now: Time) -> bool {
        self.is_recent(node, now, |it| it.link)
    }

    /// Whether this node lately stood still during a long flush.
    pub(super) fn is_frozen(&self, node: NodeId, now: Time) -> bool {
        self.is_recent(node, now, |it| it.disk)
    }

    fn is_recent(&self, node: NodeId, now: Time, end: fn(&Ends) -> Option<Time>) -> bool {
        self.ends.get(node.slot()).and_then(end).is_some_and(|end| now <= end + self.memory)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::plain::{ms, plain as plan};

    #[test]
    fn a_link_is_slow_if_it_holds_a_message_for_an_election_timeout() {
        let is_slow = |by, delay, node, now| {
            let mut delays = Delays::new(&plan(3));
            let link = Channel::Link(NodeId(1).into(), NodeId(3).into());
            delays.take(&Hindrance::new(
                Time::ZERO,
                link,
                Impact::Delayed(Time::ZERO, Time::ZERO + ms(delay)),
                by,
            ));
            delays.is_behind_slow_link(NodeId(node), Time::ZERO + ms(now))
        };
        for by in [Origin::Setting(Setting::Bandwidth), Origin::Fault(0)] {
            assert!(is_slow(by, 150, 3, 20) && !is_slow(by, 149, 3, 20), "the minimum timeout is 150 ms");
            assert!(is_slow(by, 150, 3, 450) && !is_slow(by, 150, 3, 451), "the maximum is 300 ms");
            assert!(!is_slow(by, 150, 1, 20), "only the receiver is behind it");
        }
        assert!(!is_slow(Origin::Setting(Setting::Latency), 200, 3, 20));
    }
}
