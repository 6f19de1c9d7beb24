//! The way of a message: `route` hands it to the network, `arrive` finds the state of its link, `deliver`
//! hands it to the receiver.

use super::{Event, World};
use crate::ids::{Address, NodeId};
use crate::net::{Fate, Frame, Slot};
use crate::replica::Call;
use crate::rpc::frame;
use crate::time::{Duration, Time};
use crate::trace::{Act, Body, FORWARDED_REQUEST, Impact, Loss, Observer, Origin, Setting};

/// How often software that relies on connections gets a lost message sent again, in a plan without TCP.
const RETRANSMISSIONS: u64 = 3;

impl<O: Observer> World<'_, O> {
    /// Sends the messages that a host or client has handed over.
    #[inline(always)]
    pub(super) fn route(&mut self) {
        for at in 0..self.out.len() {
            let slot = self.out[at];
            let frame = self.frames.get_mut(slot);
            if frame.to == Address::CROWD {
                self.frames.release(slot);
                continue;
            }
            frame.link = self.network.link_id(frame.from, frame.to);
            if self.has_tcp {
                self.send_over_tcp(slot);
                continue;
            }
            match self.network.send_surely(frame.link) {
                Some(delay) if delay < self.trace.notable && !self.adds_delays => {
                    self.push(self.now + delay, Event::Arrival(slot))
                }
                Some(delay) => self.send_frame(slot, Fate::Arrives(delay, None)),
                None => {
                    let fate = self.draw_fate(slot);
                    self.send_frame(slot, fate);
                }
            }
        }
        self.out.clear();
    }

    #[inline(always)]
    pub(super) fn draw_fate(&mut self, slot: Slot) -> Fate {
        let Frame { link, from, to, .. } = *self.frames.get(slot);
        if self.adds_delays && self.is_urgent(slot) {
            return self.network.send_first(link, (from, to), self.length(slot), self.now);
        }
        self.network.send(link, (from, to), self.length(slot), self.now)
    }

    /// Whether a message takes the second connection between its nodes.
    fn is_urgent(&self, slot: Slot) -> bool {
        let frame = self.frames.get(slot);
        self.network.is_connection(frame.link) && self.setup.software.is_urgent(frame.kind)
    }

    /// The length of a message for links and size limits. A chunk of a snapshot may stand for more bytes than
    /// it has.
    #[inline]
    pub(super) fn length(&self, slot: Slot) -> usize {
        let frame = self.frames.get(slot);
        match self
            .plan
            .cluster
            .raft
            .quirks
            .snapshot_bytes
            .and_then(|_| self.hosts.get(frame.from.as_node()?.slot()))
        {
            Some(sender) => frame.bytes.len().max(sender.nominal_length(frame.class) as usize),
            None => frame.bytes.len(),
        }
    }

    #[inline(never)]
    pub(super) fn send_frame(&mut self, slot: Slot, fate: Fate) {
        match fate {
            Fate::Cut => {
                self.note_unreachable(slot);
                self.wire().lose(slot, Loss::CutAtSending);
            }
            Fate::Lost => {
                self.report_message(slot, Impact::Dropped, Origin::Setting(Setting::Loss));
                self.lose_at_random(slot);
            }
            Fate::Afflicted(effects) => self.send_with_faults(slot, &effects),
            Fate::Arrives(delay, second) => {
                if delay >= self.trace.notable || self.plan.cluster.raft.quirks.snapshot_bytes.is_some() {
                    self.report_slow_link(slot, delay);
                }
                let arrival = self.arrival_time(slot, delay);
                self.push(arrival, Event::Arrival(slot));
                if let Some(second) = second {
                    self.send_copy(slot, second, |to, kind| Body::Duplicated { to, kind });
                }
            }
        }
    }

    /// Loses a message, unless its link is a connection. That sends it again, a round trip after each loss.
    #[cold]
    pub(super) fn lose_at_random(&mut self, slot: Slot) {
        let Frame { link, from, to, .. } = *self.frames.get(slot);
        let retransmissions = if self.network.is_connection(link) { RETRANSMISSIONS } else { 0 };
        for losses in 1..=retransmissions {
            self.trace.act_on_link(Act::Lost, from, to);
            let fate = self.draw_fate(slot);
            if fate.is_lost() {
                continue;
            }

            // This message and all later ones wait until the new copy can have arrived.
            let latency = self.network.median_latency(link);
            let waited = latency.saturating_mul(2 * losses);
            self.network.in_order(link, self.is_urgent(slot), self.now + waited.saturating_add(latency));
            self.record_fate(slot, |to, kind| Body::Delayed { to, kind, by_ns: waited.nanos() });
            return self.send_frame(slot, fate);
        }
        self.wire().lose(slot, Loss::Random);
    }

    /// Records what happens to a message on its way. `body` gets its receiver and kind.
    pub(super) fn record_fate(&mut self, slot: Slot, body: impl FnOnce(Address, u8) -> Body) {
        let frame = self.frames.get(slot);
        self.trace.because(frame.from, frame.sent, body(frame.to, frame.kind));
    }

    /// Lets a copy of a message arrive after `delay`, and records that as [`record_fate`](Self::record_fate)
    /// does. A connection discards the copy, and TCP leaves no record of it either.
    pub(super) fn send_copy(&mut self, slot: Slot, delay: Duration, body: fn(Address, u8) -> Body) {
        if self.has_tcp {
            return;
        }
        self.record_fate(slot, body);
        if self.network.is_connection(self.frames.get(slot).link) {
            return;
        }

        let Frame { from, to, kind, call, .. } = *self.frames.get(slot);
        if kind == FORWARDED_REQUEST
            && let Some(host) = from.as_node().and_then(|node| self.hosts.get_mut(node.slot()))
        {
            host.note_forwarded_copy((to, call));
        }
        let copy = self.frames.duplicate(slot);
        self.push(self.now + delay, Event::Arrival(copy));
    }

    /// When a message arrives that its link and the faults delay by this much.
    #[inline]
    pub(super) fn arrival_time(&mut self, slot: Slot, delay: Duration) -> Time {
        if !self.adds_delays && !self.has_tcp {
            return self.now + delay;
        }
        let mut due = self.now + delay;
        if self.adds_delays {
            due += self.delay_by_software(slot).saturating_add(self.take_disturbance());
        }
        if self.has_tcp {
            return self.tcp.in_order(slot, due);
        }
        self.network.in_order(self.frames.get(slot).link, self.is_urgent(slot), due)
    }

    /// Records and returns the delay that the software wants for one of its messages.
    #[cold]
    fn delay_by_software(&mut self, slot: Slot) -> Duration {
        let frame = self.frames.get(slot);
        let is_between_nodes = frame.from.as_node().is_some() && frame.to.as_node().is_some();
        let delay = match frame::decode_unverified(&frame.bytes, &self.frames.integrity) {
            Ok((header, payload)) if is_between_nodes => self.setup.software.delay(header.kind, payload),
            _ => Duration::ZERO,
        };

        if delay > Duration::ZERO {
            self.record_fate(slot, |to, kind| Body::Delayed { to, kind, by_ns: delay.nanos() });
        }
        delay
    }

    /// The extra delay set by [`World::disturb`], for the first message after enough records.
    fn take_disturbance(&mut self) -> Duration {
        const RECORDS_BEFORE: u64 = 2_500;
        if self.disturbance.is_none() || self.trace.len() < RECORDS_BEFORE {
            return Duration::ZERO;
        }
        self.disturbance.take().unwrap_or_default()
    }

    /// A message reaches the end of its link.
    #[inline(always)]
    pub(super) fn arrive(&mut self, slot: Slot) {
        if self.has_tcp && !self.leaves_connection(slot) {
            return;
        }
        if self.network.is_whole() && self.withheld.is_empty() {
            self.deliver(slot);
        } else {
            self.arrive_with_faults(slot);
        }
    }

    /// A message arrives that was held back.
    pub(super) fn arrive_late(&mut self, slot: Slot) {
        // If a pause ends at the same instant, the messages that it held up are the older ones.
        if let Some(node) = self.frames.get(slot).to.as_node()
            && self.has_tcp
            && !self.hosts[node.slot()].is_blocked()
        {
            self.deliver_backlog(node);
        }
        self.arrive(slot);
    }

    /// Hands a process the messages that arrived while it was paused or blocked.
    pub(super) fn deliver_backlog(&mut self, node: NodeId) {
        for slot in self.hosts[node.slot()].take_backlog() {
            self.deliver(slot);
        }
    }

    #[inline(never)]
    fn arrive_with_faults(&mut self, slot: Slot) {
        let link = self.frames.get(slot).link;
        if self.network.is_cut(link) {
            self.wire().lose_on_arrival(slot, Loss::CutAtArrival);
        } else if self.network.is_clogged(link) {
            let frame = self.frames.get(slot);
            self.trace.act_on_link(Act::Held, frame.from, frame.to);
            self.network.hold(link, slot);
        } else if !self.withheld.is_empty() && self.is_withheld(slot) {
            self.wire().lose_on_arrival(slot, Loss::Starved);
        } else {
            self.note_arrival(slot);
            self.deliver(slot);
        }
    }

    /// Hands a message to its receiver. It is lost if that is down.
    #[inline]
    pub(super) fn deliver(&mut self, slot: Slot) {
        let frame = self.frames.get(slot);
        let Some(node) = frame.to.as_node() else { return self.deliver_to_client(slot) };
        let host = &mut self.hosts[node.slot()];
        if !host.is_up() {
            return self.find_down(slot, node);
        }
        if host.has_inbox() {
            return self.with_host(node.slot(), |host, setup, wire| host.enqueue(slot, setup, wire));
        }
        if host.is_paused() || host.is_blocked() {
            return host.pile_up(slot);
        }
        self.trace.event_in_place(self.now, node.into(), frame.sent, frame.delivered());
        self.with_host(node.slot(), |host, setup, wire| host.receive(slot, setup, wire));
    }

    /// Loses a message for a node that is down. If that refuses connections, a caller learns of it at once.
    #[inline(never)]
    fn find_down(&mut self, slot: Slot, node: NodeId) {
        let frame = self.frames.get(slot);
        let (from, call, kind) = (frame.from, frame.call, frame.kind);
        let is_call =
            kind == FORWARDED_REQUEST || frame.class.is_some_and(|class| class.call == Call::Request);
        self.note_unreachable(slot);
        self.wire().lose_on_arrival(slot, Loss::ReceiverDown);
        if !self.plan.cluster.rpc.refuse_when_down {
            return;
        }
        if let Some(client) = from.as_client().filter(|it| it.slot() < self.clients.len()) {
            self.with_client(client.slot(), |client, wire| client.connection_refused(node, call, wire));
        } else if let Some(caller) = from.as_node().filter(|node| is_call && node.slot() < self.hosts.len()) {
            self.with_host(caller.slot(), |host, setup, wire| match kind {
                FORWARDED_REQUEST => host.forwarding_refused((node, call), setup, wire),
                _ => host.connection_refused((node, call, kind), setup, wire),
            });
        }
    }

    #[inline(never)]
    fn deliver_to_client(&mut self, slot: Slot) {
        let frame = self.frames.get(slot);
        let client = frame.to.as_client().expect("frames go to nodes and clients");
        self.trace.event_in_place(self.now, frame.to, frame.sent, frame.delivered());
        self.with_client(client.slot(), |client, wire| client.receive(slot, wire));
    }
}
