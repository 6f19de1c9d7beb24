//! Nodes that take time for each message: they serve one at a time, from a bounded inbox.
//!
//! Such a node is a server with one thread. While it serves a message nothing else happens: expired timers
//! and finished flushes are handled after that message, ahead of those that wait. A paused process serves
//! nothing; new messages wait in the inbox, or are dropped if it is full.
//!
//! A flush may block the process. Real systems then write all that has arrived meanwhile in one *group*, so a
//! slow disk costs them time but no throughput. Nodes of a cluster that is like one do the same.
//!
//! Only messages that waited have a record of it (`Waited`). A dropped message is recorded as lost.

use super::requests::Asker;
use super::{Host, Setup};
use crate::cpu::{Admission, Lane, Served};
use crate::net::{Frame, Slot, Wire};
use crate::replica::{Function, Role};
use crate::rpc::frame::{self, CLIENT_REQUEST, FIRST_CLIENT_KIND};
use crate::rpc::store::Reply;
use crate::time::{Duration, Time};
use crate::trace::{Act, Backlog, Body, Channel, Impact, Loss, Observer, Setting, Stimulus};

impl Host {
    /// Whether messages wait in an inbox before the process sees them.
    #[inline]
    pub fn has_inbox(&self) -> bool {
        self.cpu.is_some()
    }

    /// Number of messages in the inbox; `None` without an inbox.
    pub fn waiting(&self) -> Option<u64> {
        self.cpu.as_ref().map(|cpu| cpu.waiting() as u64)
    }

    /// Whether the process is serving a message or blocked by a flush.
    #[inline]
    pub(super) fn is_busy(&self) -> bool {
        self.cpu.as_ref().is_some_and(|cpu| cpu.is_busy())
    }

    /// Takes the time at which a service that has just begun will end.
    #[cold]
    pub(crate) fn take_service(&mut self) -> Option<Time> {
        self.cpu.as_mut()?.take_fresh()
    }

    /// Begins a fault that multiplies the cost of each message by `permille` thousandths. Only the largest
    /// factor counts.
    pub fn slow_down(&mut self, permille: u32) {
        self.cpu.iter_mut().for_each(|cpu| cpu.slow_down(permille));
    }

    /// Ends a fault that [`slow_down`](Self::slow_down) began.
    pub fn speed_up(&mut self, permille: u32) {
        self.cpu.iter_mut().for_each(|cpu| cpu.speed_up(permille));
    }

    /// Puts a message into the inbox, or drops or refuses one if it is full.
    #[cold]
    pub fn enqueue<O: Observer>(&mut self, slot: Slot, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let Some(cpu) = &mut self.cpu else { return };
        let Frame { sent, kind, intact: is_intact, .. } = *wire.frames.get(slot);
        wire.stimulus(self.id, Stimulus::Arrival { sent, kind, is_intact });

        let lane = if kind < FIRST_CLIENT_KIND { Lane::Nodes } else { Lane::Clients };
        let admission = cpu.arrive(slot, lane, wire.frames.get(slot).bytes.len() as u32, wire.now);
        if admission != Admission::Waits && cpu.reports(true, wire.now, wire.trace.notable) {
            let function = (lane == Lane::Clients && cpu.has_two_lanes()).then_some(Function::Propose);
            wire.hinder(Channel::Inbox(self.id), Impact::Dropped, Setting::Inbox, function);
        }
        match admission {
            Admission::Waits => {}
            Admission::Dropped(dropped) => wire.lose_on_arrival(dropped, Loss::InboxFull),
            Admission::Refused(refused) => self.refuse_request(refused, setup, wire),
        }
        self.serve(setup, wire);
    }

    /// Refuses a client's request by its header alone, which takes no time: a leader answers that it is busy,
    /// other nodes name the leader. Anything but a request gets no answer, and a paused process gives none.
    fn refuse_request<O: Observer>(&mut self, slot: Slot, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let refused = wire.frames.get(slot);
        let (from, sent) = (refused.from, refused.sent);
        let decoded = frame::decode(&refused.bytes, refused.intact, &wire.frames.integrity);
        let request = decoded.ok().filter(|(header, _)| header.kind == CLIENT_REQUEST && self.is_running());
        let (Some((header, _)), Some(process)) = (request, &mut self.process) else {
            return wire.lose_on_arrival(slot, Loss::InboxFull);
        };
        let body = Body::TurnedAway { from, call: header.call };
        wire.trace.event(wire.now, self.id.into(), sent, body);
        wire.frames.release(slot);
        let reply = match process.status {
            status if status.role == Role::Leader => Reply::Busy,
            status => Reply::NotLeader { hint: status.leader },
        };
        process.answer(Asker { client: from, call: header.call }, &reply, setup, wire);
    }

    /// Hands the served message to the process, if its service ends now.
    pub(crate) fn end_service<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let now = wire.now;
        if let Some(served) = self.cpu.as_mut().and_then(|cpu| cpu.end(now)) {
            self.process_served(served, setup, wire);
            self.serve(setup, wire);
        }
    }

    /// Goes on after a flush that may have blocked the process.
    #[cold]
    pub(super) fn end_blocking<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        self.cpu.iter_mut().for_each(|cpu| cpu.end_flush());
        let is_real = self.settings.as_ref().is_some_and(|own| own.options.quirks.system.is_some());
        if is_real && self.is_blocking(setup) {
            self.group = self.cpu.as_ref().map_or(0, |cpu| cpu.waiting());
        }
        self.serve(setup, wire);
    }

    /// Goes on after a pause.
    #[cold]
    pub(super) fn resume_service<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        self.cpu.iter_mut().for_each(|cpu| cpu.resume(wire.now));
        self.serve(setup, wire);
    }

    /// While the process is free, handles what comes next: a finished flush, an expired timer, or a message
    /// from the inbox.
    fn serve<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        while self.is_running() && !self.is_busy() {
            if let Some(write) = self.unseen_flush.take() {
                wire.trace.again(wire.now, self.flushed);
                self.note_durable(write, setup, wire);
            } else if self.due().is_some_and(|due| due <= wire.now) {
                wire.trace.event(wire.now, self.address(), self.deadline_cause, Body::Woke);
                self.wake(setup, wire);
            } else {
                let Some(cpu) = &mut self.cpu else { return };
                if cpu.slows_next() {
                    wire.trace.act(Act::ServedSlowly, self.id);
                }
                if cpu.prioritises_next() {
                    wire.trace.act(Act::Prioritised, self.id);
                }

                let Some(due) = cpu.begin(wire.now) else { break };
                wire.stimulus(self.id, Stimulus::Service);

                // A service that takes time is ended by the world.
                if due > wire.now {
                    break;
                }
                let served = cpu.end(due).expect("a service without cost ends at once");
                self.process_served(served, setup, wire);
            }
        }

        if let Some(cpu) = &self.cpu {
            wire.trace.backlog(wire.now, Backlog::Inbox(self.id, cpu.waiting()));
        }
    }

    fn process_served<O: Observer>(
        &mut self,
        Served { frame: slot, waited, ahead }: Served<Slot>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let frame = wire.frames.get(slot);
        wire.trace.event_in_place(wire.now, self.id.into(), frame.sent, frame.delivered());
        if waited > Duration::ZERO {
            wire.trace.effect(self.id.into(), Body::Waited { waited, ahead });
            let notable = wire.trace.notable;
            if waited >= notable && self.cpu.as_mut().is_some_and(|cpu| cpu.reports(false, wire.now, notable))
            {
                wire.note_wait(Channel::Inbox(self.id), waited, Setting::Inbox);
            }
        }
        self.receive(slot, setup, wire);
        if self.group > 0 {
            // A full inbox may have dropped some of the group.
            self.group = self.cpu.as_ref().map_or(0, |cpu| cpu.waiting()).min(self.group - 1);
            if self.group == 0 && self.is_up() {
                self.begin_flush(setup, wire);
            }
        }
    }
}
