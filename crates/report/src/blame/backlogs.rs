//! Follows a backlog to the fault that built it up.
//!
//! A *backlog* is a stretch of time in which a setting held messages up because something else had gone
//! wrong: a full inbox or send queue, a busy link, an open circuit breaker. An inbox that is full after its
//! node was paused, for example, is the fault of the pause and not of the size of the inbox.

use super::history::History;
use super::period::{Period, before};
use squall_core::ids::{Address, NodeId};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Act, ActionKind, Channel, Origin, Setting};
use squall_judges::measure::acts::acts_of;
use squall_judges::measure::ledger::{Grip, Stretch};

/// How directly a fault explains a backlog, from the weakest on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Closeness {
    /// It hindered something else, which may have let work pile up.
    Remote,
    /// It adds to the load: a flood, or a follower that still keeps the leader waiting.
    AddsLoad,
    /// It hit the very inbox or link, or the node at the end of that link.
    SamePlace,
    /// It had stopped the node whose inbox is full, and is over.
    HadStoppedNode,
    /// It still slows down or floods the node whose inbox is full.
    StillSlowsNode,
    /// It still stops the node whose inbox is full.
    StillStopsNode,
}

impl<'a> History<'a> {
    /// The stretch of the fault that best explains a backlog at this time. None if the stretch is no backlog,
    /// or if the setting holds things up without any fault.
    pub(super) fn fault_behind_backlog(&self, backlog: &Stretch, at: Time) -> Option<&'a Stretch> {
        let Origin::Setting(setting) = backlog.by else { return None };

        // Whatever holds up a commit can open the breaker of a client, so `paths` finds the cause of that.
        let memory = self.backlog_memory(setting).filter(|_| !backlog.is_client_breaker())?;

        let recent = self.stretches(Period::new(before(backlog.from, memory), at));
        let faults = recent.filter(|stretch| matches!(stretch.by, Origin::Fault(_)));

        // Of equally close faults take the one with the strongest `grip`, so a cut before a delay before a
        // loss. Of those, take the one that lasted until latest.
        let ranked = faults.filter_map(|fault| {
            let closeness = self.closeness(fault, backlog, setting, at)?;
            Some(((closeness, fault.grip, fault.to.min(at)), fault))
        });
        ranked.max_by_key(|(rank, _)| *rank).map(|(_, fault)| fault)
    }

    /// How long before a backlog a fault may have ended and still explain it. None if this setting makes no
    /// backlogs.
    fn backlog_memory(&self, setting: Setting) -> Option<Duration> {
        let timeout = self.max_election_timeout();
        match setting {
            Setting::Inbox
            | Setting::Bandwidth
            | Setting::Breaker
            | Setting::SendQueue
            | Setting::SerialCalls
            | Setting::TcpBackoff => Some(timeout),
            Setting::ReconnectBackoff => Some(timeout.saturating_add(self.longest_reconnect_backoff())),
            _ => None,
        }
    }

    /// How directly the stretch of a fault explains a backlog of this setting; none if it can't.
    fn closeness(&self, fault: &Stretch, backlog: &Stretch, setting: Setting, at: Time) -> Option<Closeness> {
        let came_first = fault.from <= backlog.from;
        let still_lasts = fault.to >= at;

        match (setting, backlog.channel) {
            (Setting::Inbox, Channel::Inbox(node)) => {
                self.closeness_to_inbox(fault, node, came_first, still_lasts)
            }
            (Setting::SerialCalls, Channel::Link(leader, _)) => {
                closeness_to_serial_calls(fault, leader, still_lasts)
            }
            (Setting::Inbox | Setting::SerialCalls, _) => None,

            // A flood fills links, queues and breakers, but it breaks no connection.
            (Setting::ReconnectBackoff, Channel::Link(..)) if self.is_flood(fault) => None,
            (Setting::TcpBackoff, _) if !self.loses_packets(fault) => None,
            (_, Channel::Link(..)) if self.is_flood(fault) => Some(Closeness::AddsLoad),
            (_, Channel::Link(from, to)) if came_first && hinders_calls(fault, from, to) => {
                Some(Closeness::SamePlace)
            }

            // These three react to calls that time out, which a link that is merely busy does not.
            (Setting::Breaker | Setting::SendQueue | Setting::ReconnectBackoff, Channel::Link(from, to))
                if came_first && self.delays_answers(fault, from, to) =>
            {
                Some(Closeness::Remote)
            }
            _ => None,
        }
    }

    /// How directly a fault explains the full inbox of a node. `came_first` is whether the fault began no
    /// later than the backlog.
    fn closeness_to_inbox(
        &self,
        fault: &Stretch,
        node: NodeId,
        came_first: bool,
        still_lasts: bool,
    ) -> Option<Closeness> {
        if self.stops(fault, node) {
            return Some(if still_lasts { Closeness::StillStopsNode } else { Closeness::HadStoppedNode });
        }

        if slows_down(fault, node) {
            return Some(if still_lasts { Closeness::StillSlowsNode } else { Closeness::SamePlace });
        }

        if self.is_flood(fault) {
            return Some(Closeness::AddsLoad);
        }

        // When a closed channel of the node opens, all that waited for it arrives at once.
        let closed_a_channel = fault.grip == Grip::Blocks && fault.channel.nodes().any(|end| end == node);
        (came_first && closed_a_channel).then_some(Closeness::Remote)
    }

    /// Whether a fault makes the answers to calls late without touching their link: it slows either end down,
    /// or keeps the caller from reading them.
    fn delays_answers(&self, fault: &Stretch, caller: Address, callee: Address) -> bool {
        let slows = |end: Address| end.as_node().is_some_and(|node| slows_down(fault, node));
        slows(caller) || slows(callee) || caller.as_node().is_some_and(|node| self.stops(fault, node))
    }

    /// Whether the fault of a stretch can make TCP send again. A paused process or a slow disk can't.
    fn loses_packets(&self, stretch: &Stretch) -> bool {
        let Some(action) = self.ledger.action(stretch.by) else { return false };
        acts_of(action)
            .iter()
            .any(|act| matches!(act, Act::Cut | Act::Lost | Act::Missed | Act::Corrupted | Act::Misdirected))
    }

    /// Whether a stretch adds to the load of the whole cluster.
    fn is_flood(&self, stretch: &Stretch) -> bool {
        self.ledger.action(stretch.by) == Some(ActionKind::Flood)
    }
}

/// Whether a fault gives a node more work. `Grip::Changes` marks one that stops no message by itself.
fn slows_down(fault: &Stretch, node: NodeId) -> bool {
    fault.channel == Channel::Inbox(node) && fault.grip == Grip::Changes
}

/// How directly a fault explains that a leader, which calls one follower at a time, keeps the others waiting.
/// It has to hinder another node than the leader, or a link to one.
fn closeness_to_serial_calls(fault: &Stretch, leader: Address, still_lasts: bool) -> Option<Closeness> {
    let hits_follower = fault.channel.nodes().any(|node| leader != node.into());
    if fault.grip == Grip::Changes || !hits_follower {
        return None;
    }
    Some(if still_lasts { Closeness::AddsLoad } else { Closeness::Remote })
}

/// Whether a fault hinders the calls over a link: on that link, on the link back, or at the receiver.
fn hinders_calls(fault: &Stretch, from: Address, to: Address) -> bool {
    if fault.grip == Grip::Changes {
        return false;
    }
    match fault.channel {
        Channel::Link(..) => {
            fault.channel == Channel::Link(from, to) || fault.channel == Channel::Link(to, from)
        }
        channel => channel.node() == to.as_node(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, link, ms, period, stretch};

    const NODE: NodeId = NodeId(2);

    /// Which of these faults explains at 1,050 ms a backlog that began at 1,000 ms.
    fn culprit(setting: Setting, channel: Channel, faults: &[Stretch]) -> Option<Origin> {
        let backlog = stretch(Origin::Setting(setting), Grip::Delays, channel, period(1_000, 1_100));
        let run = FinishedRun::new(3, faults);
        run.history().fault_behind_backlog(&backlog, ms(1_050)).map(|fault| fault.by)
    }

    #[test]
    fn a_full_inbox_is_put_down_to_the_closest_fault() {
        let inbox = Channel::Inbox(NODE);
        let cut = stretch(Origin::Fault(0), Grip::Blocks, link(1, 2), period(900, 2_000));
        let pause = stretch(Origin::Fault(1), Grip::Blocks, Channel::Process(NODE), period(900, 1_000));
        let slow = stretch(Origin::Fault(2), Grip::Changes, inbox, period(900, 2_000));

        assert_eq!(culprit(Setting::Inbox, inbox, &[cut]), Some(cut.by));
        assert_eq!(culprit(Setting::Inbox, inbox, &[pause, cut]), Some(pause.by));
        assert_eq!(culprit(Setting::Inbox, inbox, &[slow, pause, cut]), Some(slow.by));
    }

    #[test]
    fn an_open_breaker_needs_an_earlier_fault_on_its_own_link() {
        let explains = |channel, from| {
            let cut = stretch(Origin::Fault(0), Grip::Blocks, channel, period(from, 2_000));
            culprit(Setting::Breaker, link(1, 2), &[cut]).is_some()
        };

        assert!(explains(link(2, 1), 900));
        assert!(!explains(link(2, 1), 1_001));
        assert!(!explains(link(1, 3), 900));
    }

    #[test]
    fn an_open_breaker_is_put_down_to_a_slow_end_or_a_stopped_caller() {
        let explains = |setting, grip, channel| {
            let fault = stretch(Origin::Fault(0), grip, channel, period(900, 1_000));
            culprit(setting, link(1, 2), &[fault]).is_some()
        };

        for setting in [Setting::Breaker, Setting::SendQueue] {
            let slow = [1, 2, 3].map(|node| explains(setting, Grip::Changes, Channel::Inbox(NodeId(node))));
            assert_eq!(slow, [true, true, false]);
            assert!(explains(setting, Grip::Blocks, Channel::Process(NodeId(1))));
        }
        assert!(!explains(Setting::Bandwidth, Grip::Changes, Channel::Inbox(NodeId(1))));
    }

    #[test]
    fn random_loss_is_no_backlog() {
        let cut = stretch(Origin::Fault(0), Grip::Blocks, link(1, 2), period(900, 2_000));
        assert_eq!(culprit(Setting::Loss, link(1, 2), &[cut]), None);
    }
}
