//! Sends the packets of a flow, passes on the messages that they complete, and reports what held these up.

use crate::collections::SharedSort;
use crate::net::tcp::{FlowId, Packet, PacketLoss, Waiting};
use crate::plan::FrameFault;
use crate::rng::Expansion;
use crate::time::{Duration, Time};
use crate::trace::{Act, Body, Channel, Impact, Loss, Observer, Origin, Setting};
use crate::world::faults::INSTANT;
use crate::world::{Event, World};

impl<O: Observer> World<'_, O> {
    /// Random words for the packets that a connection sends at this instant.
    pub(super) fn words_for(&mut self, id: FlowId) -> Expansion {
        let flow = self.tcp.flow(id);
        self.network.words_for_packets(flow.from, flow.to)
    }

    /// Whether the links would let a flow's next packet and its acknowledgement through.
    pub(super) fn would_be_acknowledged(&mut self, id: FlowId, mut words: Expansion) -> bool {
        let mut passes =
            |id, packet| self.network.loses_packet(self.tcp.flow(id).link, packet, &mut words).is_none();
        passes(id, Packet::Data) && passes(id.opposite(), Packet::Control)
    }

    /// Sends what a flow of an open connection may send now.
    pub(super) fn send_packets(&mut self, id: FlowId, words: &mut Expansion) {
        let there = self.network.packet_latency(self.tcp.flow(id).link).max(INSTANT);
        let round_trip = there.saturating_add(self.network.packet_latency(self.tcp.flow(id.opposite()).link));
        let delivered_before = self.tcp.flow(id).sender.delivered();

        let sending = self.tcp.flow(id).sender.take_turn(self.now, round_trip);
        let mut has_reached_peer = false;
        for &segment in &sending {
            if self.packet_arrives(id, Packet::Data, words) {
                has_reached_peer = true;
                self.tcp.flow(id).sender.arrive(segment);
                if self.packet_arrives(id.opposite(), Packet::Control, words) {
                    self.tcp.flow(id).sender.acknowledge(self.now + round_trip);
                }
            }
        }
        self.tcp.flow(id).sender.end_turn();

        if has_reached_peer {
            if self.processes_at(id.forward()) != self.tcp.connection(id).processes {
                return self.close_connection(id, Loss::ReceiverDown);
            }

            // Once the links are whole, the rest would follow within a few round trips.
            if self.tcp.connection(id).has_lossless_links(&self.network) {
                self.tcp.flow(id).sender.deliver_all();
            }

            // Each packet also acknowledges what has come the other way.
            self.tcp.flow(id.opposite()).sender.acknowledge(self.now + there);
            self.pass_on_messages(id);
        }

        // The program's deadline runs from the last bytes that got through.
        let lane = self.tcp.connection(id).lane;
        let flow = self.tcp.flow(id);
        let has_progressed = flow.sender.delivered() > delivered_before;
        if flow.sender.is_idle() {
            flow.deadline = None;
        } else if flow.deadline.is_none() || has_progressed {
            let silence = if has_progressed { Duration::ZERO } else { self.now.since(flow.last_arrival) };
            flow.deadline = Some(self.now + lane.time_left(silence, words.word()));
        }

        if let (Some(retry), Some(deadline)) = (flow.sender.backs_off_until(), flow.deadline)
            && !sending.is_empty()
        {
            self.report_backoff(id, self.now, retry.min(deadline));
        }
    }

    /// Decides whether a packet reaches the machine at the end of a flow. Reports what has lost it otherwise.
    pub(super) fn packet_arrives(&mut self, id: FlowId, packet: Packet, words: &mut Expansion) -> bool {
        let flow = self.tcp.flow(id);
        let (from, to, link) = (flow.from, flow.to, flow.link);
        let has_power = self.process_at(to).is_some() || self.plan.cluster.rpc.refuse_when_down;

        // Cuts and crashes were reported when they began.
        let (why, act, origin) = match self.network.loses_packet(link, packet, words) {
            None if has_power => return true,
            None => (Loss::ReceiverDown, Act::Missed, None),
            Some(PacketLoss::Cut) => (Loss::CutAtSending, Act::Cut, None),
            Some(PacketLoss::Setting) => (Loss::Random, Act::Lost, Some(Origin::Setting(Setting::Loss))),
            Some(PacketLoss::Fault(fault)) => {
                let act = match fault {
                    FrameFault::Corrupt(..) => Act::Corrupted,
                    FrameFault::Misdirect(_) => Act::Misdirected,
                    _ => Act::Lost,
                };
                (Loss::Random, act, self.origin_of(fault, from, to))
            }
        };
        self.tcp.connection(id).last_loss = why;
        self.trace.act_on_link(act, from, to);
        if let Some(origin) = origin {
            self.report(Channel::Link(from, to), Impact::Dropped, origin);
        }
        false
    }

    /// Lets the messages go on whose bytes have all got through.
    fn pass_on_messages(&mut self, id: FlowId) {
        self.report_wait(id);

        // A clog that ends during a cut adds older messages behind newer ones.
        let mut caught = std::mem::take(&mut self.tcp.flow(id).caught);
        caught.sort_shared_by_key(|slot| self.frames.get(*slot).sent);
        for slot in caught {
            self.push(self.now, Event::LateArrival(slot));
        }

        let (delivered, receiver) = (self.tcp.flow(id).sender.delivered(), self.processes_at(id).1);
        while let Some(Waiting { slot, since, .. }) =
            self.tcp.flow(id).waiting.pop_front_if(|it| it.end <= delivered)
        {
            let by_ns = self.now.since(since).nanos();
            if by_ns > 0 {
                self.record_fate(slot, |to, kind| Body::Delayed { to, kind, by_ns });
            }
            self.tcp.ticket(slot).receiver = receiver;
            self.put_on_link(slot);
        }
    }

    /// Reports for how long the oldest message of a flow has waited.
    pub(super) fn report_wait(&mut self, id: FlowId) {
        if let Some(&Waiting { since, .. }) = self.tcp.flow(id).waiting.front() {
            self.report_backoff(id, since, self.now);
        }
    }

    /// Reports that a connection stands still between these times, if that is notable.
    pub(super) fn report_backoff(&mut self, id: FlowId, from: Time, until: Time) {
        if until.since(from) >= self.trace.notable {
            self.report_connection(id, Impact::Delayed(from, until));
        }
    }

    /// Reports a hindrance of the requests that take a connection, whichever of its directions has caused it.
    pub(super) fn report_connection(&mut self, id: FlowId, impact: Impact) {
        let flow = self.tcp.flow(id.forward());
        let link = Channel::Link(flow.from, flow.to);
        for &function in self.tcp.connection(id).lane.holds_up {
            self.wire().hinder(link, impact, Setting::TcpBackoff, function);
        }
    }
}
