//! The way of a message over TCP: into its connection, and out of it. `net::tcp` describes the model.

mod connections;
mod packets;

use super::World;
use crate::ids::{Address, Epoch, Term};
use crate::net::tcp::{FlowId, Kind, Lanes, Process, Sender, State, Ticket, Volume, Waiting};
use crate::net::{Fate, Frame, Slot};
use crate::plan::Plan;
use crate::replica::Call;
use crate::rng::Expansion;
use crate::time::Duration;
use crate::trace::{Act, FORWARDED_REPLY, Impact, Loss, Observer, Origin, Setting};

impl Plan {
    /// For how long a connection may still stand still after faults that have lasted this long; 0 without
    /// TCP.
    pub fn longest_tcp_backoff(&self, faults_lasted: Duration) -> Duration {
        if !self.network.transport.is_tcp() {
            return Duration::ZERO;
        }
        let latency = self.link_models().map(|link| link.latency.max()).max().unwrap_or_default();
        Lanes::new(self, false).longest_backoff(faults_lasted, latency.saturating_mul(2))
    }
}

impl<O: Observer> World<'_, O> {
    /// Writes a message to its connection.
    #[inline(never)]
    pub(super) fn send_over_tcp(&mut self, slot: Slot) {
        let (id, bytes) = (self.flow_of(slot), self.length(slot) as u64);
        if self.tcp.flow(id).is_full() && self.is_still_full(id) {
            self.report_message(slot, Impact::Dropped, Origin::Setting(Setting::SendQueue));
            return self.wire().lose(slot, Loss::Starved);
        }

        let processes = self.processes_at(id.forward());
        let receiver = if id == id.forward() { processes.1 } else { processes.0 };
        *self.tcp.ticket(slot) = Ticket { flow: id, bytes, receiver };
        self.tcp.flow(id).under_way.add(bytes);

        let connection = self.tcp.connection(id);
        let term = self.frames.get(slot).class.map_or(Term::ZERO, |class| class.term);
        let is_new_term = id == id.forward() && std::mem::replace(&mut connection.term, term) != term;
        let is_ready = connection.is_idle() && connection.processes == processes && receiver.is_some();
        if is_ready && connection.has_lossless_links(&self.network) {
            return self.put_on_link(slot);
        }

        // Even on a lossy link most messages get through at once. This looks ahead with a copy of the random
        // words, so a packet that is lost here is lost again when the connection sends it.
        let words = self.words_for(id);
        if is_ready && Sender::fits_one_packet(bytes) && self.would_be_acknowledged(id, words) {
            return self.put_on_link(slot);
        }
        self.wait_for_connection(slot, is_new_term, words);
    }

    /// The flow that a message takes.
    #[inline(always)]
    fn flow_of(&mut self, slot: Slot) -> FlowId {
        let Frame { from, to, kind, class, call, link, .. } = *self.frames.get(slot);
        let is_between_nodes = from.as_node().is_some() && to.as_node().is_some();
        let (lane, goes_back) = if is_between_nodes {
            let function = class.and_then(|class| class.function);
            let is_answer =
                kind == FORWARDED_REPLY || class.is_some_and(|class| class.call == Call::Response);
            let lane = self.tcp.lanes.choose(kind, function, || self.setup.software.is_urgent(kind));
            (lane, is_answer && self.tcp.lanes.answers_on_same_connection())
        } else {
            (Lanes::OTHER, from.as_node().is_some())
        };
        if !goes_back {
            return self.tcp.find(link, lane).unwrap_or_else(|| self.add_connection(from, to, lane));
        }

        // Only its call tells the answer to a heartbeat from one to entries.
        let link = self.network.link_id(to, from);
        let heartbeats =
            self.tcp.find(link, Lanes::HEARTBEATS).filter(|id| self.tcp.connection(*id).last_call == call);
        let known = heartbeats.or_else(|| self.tcp.find(link, lane));
        known.unwrap_or_else(|| self.add_connection(to, from, lane)).opposite()
    }

    #[cold]
    fn add_connection(&mut self, from: Address, to: Address, lane: usize) -> FlowId {
        let processes = (self.process_at(from), self.process_at(to));
        self.tcp.add(&self.network, (from, to), lane, processes)
    }

    /// Whether a full flow stays full, although its receiver may have read again.
    #[cold]
    fn is_still_full(&mut self, id: FlowId) -> bool {
        let flow = self.tcp.flow(id);
        if flow.to.as_node().is_none_or(|node| !self.hosts[node.slot()].is_paused()) {
            flow.unread = Volume::default();
        }
        flow.is_full()
    }

    /// Queues a message behind the others of its flow, or loses it if there is no connection for it.
    #[cold]
    fn wait_for_connection(&mut self, slot: Slot, is_new_term: bool, mut words: Expansion) {
        let Ticket { flow: id, bytes, .. } = *self.tcp.ticket(slot);
        let is_forward = id == id.forward();
        self.close_if_broken(id.forward());
        if is_forward {
            self.close_if_abandoned(id, is_new_term);
        }
        self.dial(id.forward(), is_forward, &mut words);

        let connection = self.tcp.connection(id);
        let (why, may_wait_for_dial) =
            (connection.last_loss, is_forward && connection.lane.kind != Kind::Pulled);
        let is_taken = match connection.state {
            State::Open => true,
            State::Dialling(_) => may_wait_for_dial,
            State::Closed => false,
        };
        if is_taken {
            let flow = self.tcp.flow(id);
            flow.waiting.push_back(Waiting { slot, end: flow.sender.write(bytes), since: self.now });
        } else {
            self.lose_with_connection(slot, why);
        }
        self.exchange_packets(id.forward(), &mut words);
    }

    /// Hands the link a message whose packets get through.
    #[inline(always)]
    fn put_on_link(&mut self, slot: Slot) {
        let fate = match self.network.send_surely(self.frames.get(slot).link) {
            Some(latency) => Fate::Arrives(latency, None),
            None => self.draw_fate(slot),
        };
        self.send_frame(slot, fate);
    }

    /// A message reaches the end of its link. Returns whether it leaves its connection for the receiver.
    #[inline(never)]
    pub(super) fn leaves_connection(&mut self, slot: Slot) -> bool {
        let Ticket { flow: id, bytes, receiver } = *self.tcp.ticket(slot);
        let flow = self.tcp.flow(id);
        if self.network.is_cut(flow.link) || !flow.caught.is_empty() {
            self.catch_on_link(slot, id);
            return false;
        }
        if self.network.is_clogged(flow.link) {
            self.trace.act_on_link(Act::Held, flow.from, flow.to);
            self.network.hold(flow.link, slot);
            return false;
        }

        flow.under_way.remove(bytes);
        let Some(host) = flow.to.as_node().map(|node| &self.hosts[node.slot()]) else { return true };
        if host.is_paused() {
            flow.unread.add(bytes);
        } else {
            flow.unread = Volume::default();
        }

        if host.is_up() && receiver.is_some_and(|epoch| epoch != host.epoch()) {
            self.wire().lose_on_arrival(slot, Loss::ReceiverDown);
            return false;
        }
        if id == id.forward() {
            self.tcp.connection(id).last_call = self.frames.get(slot).call;
        }
        true
    }

    /// Keeps a message that a cut has caught on its link, or that follows such a message.
    #[cold]
    fn catch_on_link(&mut self, slot: Slot, id: FlowId) {
        self.trace.outside(self.now);
        if self.tcp.connection(id).state != State::Open {
            return self.lose_with_connection(slot, Loss::CutAtArrival);
        }

        let flow = self.tcp.flow(id);
        flow.caught.push(slot);
        if flow.caught.len() == 1 {
            // The sender has counted the message as delivered. This byte makes it send again.
            flow.sender.write(1);
            self.serve_connection(id.forward());
        }
    }

    fn lose_with_connection(&mut self, slot: Slot, why: Loss) {
        let Ticket { flow, bytes, .. } = *self.tcp.ticket(slot);
        self.tcp.flow(flow).under_way.remove(bytes);
        self.note_unreachable(slot);
        self.wire().lose(slot, why);
    }

    /// The processes that now run at the sender and at the receiver of a flow.
    #[inline(always)]
    fn processes_at(&mut self, id: FlowId) -> (Process, Process) {
        let flow = self.tcp.flow(id);
        let (from, to) = (flow.from, flow.to);
        (self.process_at(from), self.process_at(to))
    }

    #[inline(always)]
    fn process_at(&self, address: Address) -> Process {
        // Clients never restart.
        let Some(node) = address.as_node() else { return Some(Epoch::ZERO) };
        let host = &self.hosts[node.slot()];
        host.is_up().then(|| host.epoch())
    }
}
