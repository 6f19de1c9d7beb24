//! The life of a connection: it times out or breaks with a process, and is dialled again.
//!
//! A connection is named by its forward flow. It notices the end of a process only with its next message or
//! timer, so crashes need not know of connections.

use crate::net::tcp::{Dial, FlowId, Kind, Packet, State};
use crate::rng::Expansion;
use crate::trace::{Impact, Loss, Observer};
use crate::world::{Event, World};

impl<O: Observer> World<'_, O> {
    /// Handles the event of a connection, unless an earlier one has replaced it.
    pub(in crate::world) fn wake_connection(&mut self, id: FlowId) {
        if self.tcp.connection(id).armed.take_if(|due| *due == self.now).is_some() {
            self.trace.outside(self.now);
            self.serve_connection(id);
        }
    }

    /// Does all that is due for a connection.
    pub(super) fn serve_connection(&mut self, id: FlowId) {
        let mut words = self.words_for(id);
        self.close_if_broken(id);
        self.dial(id, false, &mut words);
        self.exchange_packets(id, &mut words);
    }

    /// Sends the packets that are due in both directions, and schedules the connection's next event.
    pub(super) fn exchange_packets(&mut self, id: FlowId, words: &mut Expansion) {
        for flow in [id, id.opposite()] {
            if self.tcp.connection(id).state == State::Open && !self.tcp.flow(flow).sender.is_idle() {
                self.send_packets(flow, words);
            }
        }

        let connection = self.tcp.connection(id);
        if let Some(due) = connection.due().filter(|due| connection.armed.is_none_or(|armed| *due < armed)) {
            connection.armed = Some(due);
            self.push(due, Event::Connection(id));
        }
    }

    /// Closes a connection that has timed out, or whose caller has ended or knows that the peer has.
    pub(super) fn close_if_broken(&mut self, id: FlowId) {
        let (caller, peer) = self.processes_at(id);
        let hears_peer = !self.network.is_cut(self.tcp.flow(id.opposite()).link);
        let connection = self.tcp.connection(id);

        // A machine that refuses connections resets those of a process that ends. One that lost power does
        // not. Its next process may dial by itself. Otherwise only the next packet brings the reset.
        let is_reset = self.plan.cluster.rpc.refuse_when_down && hears_peer;
        let is_replaced = peer.is_some() && (connection.lane.kind == Kind::Pulled || connection.is_idle());

        if connection.processes.1 != peer && (is_reset || is_replaced) {
            self.close_connection(id, Loss::ReceiverDown);
        } else if connection.processes.0 != caller || connection.has_timed_out(self.now) {
            let why = connection.last_loss;
            self.close_connection(id, why);
        }
    }

    /// Closes a stuck connection if a new request would not wait for it.
    pub(super) fn close_if_abandoned(&mut self, id: FlowId, is_new_term: bool) {
        let connection = self.tcp.connection(id);
        let takes_new_connection = match connection.lane.kind {
            Kind::PerCall => true,
            Kind::PerTerm => is_new_term,
            Kind::Pushed | Kind::Pulled => false,
        };
        if takes_new_connection && !connection.is_idle() {
            let why = connection.last_loss;
            self.close_connection(id, why);
        }
    }

    /// Closes a connection, and loses the messages that wait in it.
    pub(super) fn close_connection(&mut self, id: FlowId, why: Loss) {
        let connection = self.tcp.connection(id);
        let is_cut_short = !connection.is_idle() && !connection.has_timed_out(self.now);
        connection.state = State::Closed;
        if is_cut_short {
            self.report_connection(id, Impact::Ended);
        }

        for id in [id, id.opposite()] {
            self.report_wait(id);
            let flow = self.tcp.flow(id);
            flow.sender.reset();
            flow.deadline = None;

            let mut lost = std::mem::take(&mut flow.caught);
            lost.extend(flow.waiting.drain(..).map(|waiting| waiting.slot));
            for slot in lost {
                self.lose_with_connection(slot, why);
            }
        }
    }

    /// Begins to dial a closed connection if anybody wants it, and sends a SYN if one is due.
    pub(super) fn dial(&mut self, id: FlowId, has_message: bool, words: &mut Expansion) {
        let processes = self.processes_at(id);
        let connection = self.tcp.connection(id);
        let is_wanted = has_message || connection.lane.kind == Kind::Pulled && processes.0.is_some();
        let dial = match connection.state {
            State::Closed if is_wanted => Dial::new(self.now, connection.lane.dial_timeout),
            State::Dialling(dial) if dial.next_syn <= self.now => dial,
            _ => return,
        };
        connection.processes = processes;

        // A refusal is an answer too. The messages then go on, and find their receiver down.
        if [id, id.opposite()].into_iter().all(|flow| self.packet_arrives(flow, Packet::Control, words)) {
            self.tcp.connection(id).state = State::Open;
            return;
        }
        let dial = dial.after_lost_syn();
        self.tcp.connection(id).state = State::Dialling(dial);
        self.report_backoff(id, self.now, dial.next_syn.min(dial.deadline));
    }
}
