//! Sending messages: laying them out, holding them back until a write is durable, and handing them to the
//! network.

use super::Setup;
use super::answers::LateAnswer;
use super::process::Process;
use super::settings::nominal_length;
use crate::ids::{Address, CallId, NodeId, RecordId, Term, WriteId};
use crate::net::{Outgoing, Payload, Wire};
use crate::replica::{Bytes, Call, Class, Content, Effects, Role, Topic};
use crate::rpc::frame::Header;
use crate::trace::{Body, Observer, Stimulus};
use std::hint::black_box;

/// A message that waits for a write to become durable.
#[derive(Clone)]
pub(super) struct Held {
    after: WriteId,
    pub(super) frame: Outgoing,
    class: Option<Class>,
    /// The record that it was held: the cause of its sending, rather than the flush that releases it.
    held: RecordId,
}

/// The payload sent last. Messages of a broadcast share it, its hash and its class.
pub(super) struct Broadcast<'e> {
    pub(super) kind: u8,
    pub(super) bytes: Bytes,
    payload: Payload<'e>,
    pub(super) class: Option<Class>,
}

impl<'e> Broadcast<'e> {
    #[inline]
    pub(super) fn new(kind: u8, payload: Bytes, effects: &'e Effects, setup: &Setup<'_>) -> Self {
        let bytes = effects.get(payload);
        let class = setup.software.classify(kind, bytes);
        Self { kind, bytes: payload, payload: Payload::new(bytes), class }
    }
}

impl Process {
    /// Sends a message, or holds it back until the write `after` is durable. `late` names the call if this
    /// answers a request of an earlier step.
    #[inline(always)]
    pub(super) fn send<O: Observer>(
        &mut self,
        to: NodeId,
        broadcast: &Broadcast<'_>,
        (after, late): (Option<WriteId>, Option<LateAnswer>),
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if to.slot() >= self.calls.len() {
            return; // There is no such node: a corrupted message has named it.
        }
        let (to, kind) = (Address::from(to), broadcast.kind);
        let is_response = broadcast.class.is_some_and(|class| class.call == Call::Response);
        let call = match (&mut self.answering, late) {
            (Some(asked), _) if is_response && asked.from == to => {
                asked.is_answered = true;
                asked.call
            }
            (_, Some(late)) => late.call,
            _ => {
                self.last_call = self.last_call.next();
                self.last_call
            }
        };
        wire.trace.payload(setup.software, kind, broadcast.payload.bytes);
        let header = Header { kind, cluster: setup.cluster, from: self.id.into(), to, call };
        let mut frame = if late.is_some_and(|late| late.and_earlier) {
            wire.frame_of_several(&black_box(header), &black_box(broadcast.payload))
        } else {
            wire.frame(&header, &broadcast.payload)
        };
        if self.chunk_bytes > 0 {
            frame.bytes = frame.bytes.max(nominal_length(self.chunk_bytes, broadcast.class));
        }
        match after {
            Some(after) if after > self.durable => {
                let held = wire.trace.effect_in_place(self.id.into(), Body::Held { to, kind, after });
                self.held.push_back(Held { after, frame, class: broadcast.class, held });
            }
            _ => self.hand_over_in_place(frame, broadcast.class, wire.trace.current(), setup, wire),
        }
        let awaited = after.unwrap_or(WriteId::ZERO);
        if is_response && awaited.max(self.durable) < self.written {
            self.note_early_answer((kind, broadcast.payload.bytes), awaited, setup, wire);
        }
    }

    /// An answer does not wait for all writes. If it is an acknowledgement, the checkers look whether it has
    /// to.
    #[cold]
    fn note_early_answer<O: Observer>(
        &self,
        (kind, payload): (u8, &[u8]),
        after: WriteId,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if let Some(Content::Acknowledgement(index)) = setup.software.content(kind, payload) {
            wire.trace.note(self.id, Topic::Acknowledges { index, after }, &[]);
        }
    }

    /// Notes that this write is durable, and sends what was held back for it.
    #[inline]
    pub(super) fn release_held<O: Observer>(
        &mut self,
        durable: WriteId,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        self.durable = durable;
        if !self.held.is_empty() {
            self.send_released(setup, wire);
        }
    }

    fn send_released<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let durable = self.durable;
        while let Some(held) = self.held.pop_front_if(|held| held.after <= durable) {
            self.hand_over(held.frame, held.class, Some(held.held), setup, wire);
        }

        // Seldom does a later message wait for an earlier write. Only then do all have to be moved.
        if self.held.iter().all(|held| held.after > durable) {
            return;
        }
        for _ in 0..self.held.len() {
            let held = self.held.pop_front().expect("one for each turn");
            if held.after <= durable {
                self.hand_over(held.frame, held.class, Some(held.held), setup, wire);
            } else {
                self.held.push_back(held);
            }
        }
    }

    /// Hands a message over to the network, unless a circuit breaker drops it. A request opens a call.
    pub(super) fn hand_over<O: Observer>(
        &mut self,
        frame: Outgoing,
        class: Option<Class>,
        cause: Option<RecordId>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        self.hand_over_in_place(frame, class, cause, setup, wire);
    }

    /// [`hand_over`](Self::hand_over), inlined for the most frequent caller.
    #[inline(always)]
    fn hand_over_in_place<O: Observer>(
        &mut self,
        frame: Outgoing,
        class: Option<Class>,
        cause: Option<RecordId>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        // These rare steps get a copy, for the reason given at `Record::apart`.
        if self.serial.is_some() && self.waits_for_turn(&black_box(frame), class, cause, wire) {
            return;
        }
        if self.send_queue.is_some() && self.send_queue_drops(&black_box(frame), class, cause, setup, wire) {
            return;
        }
        if !self.breakers.is_empty()
            && self.is_stopped_by_breaker(&black_box(frame), class, cause, setup, wire)
        {
            return;
        }
        let Outgoing { slot, to, kind, call, .. } = frame;
        let term = class.map_or(Term::ZERO, |class| class.term);
        let grants_vote = class.is_some_and(|class| class.grants_vote);
        let body = frame.sent(term, grants_vote);
        let sent = wire.trace.because_in_place(self.id.into(), cause, body);
        let frame = wire.frames.get_mut(slot);
        (frame.sent, frame.class) = (Some(sent), class);
        wire.out.push(slot);
        if let (Some(peer), Some(Class { call: Call::Request, .. })) = (to.as_node(), class) {
            self.expire_calls(peer, setup, wire);
            self.calls[peer.slot()].open(call, kind, wire.now + setup.call_timeout, sent);
        }
    }

    /// Puts a message before the receiver's circuit breaker, if it is a request.
    #[cold]
    fn is_stopped_by_breaker<O: Observer>(
        &mut self,
        frame: &Outgoing,
        class: Option<Class>,
        cause: Option<RecordId>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> bool {
        let Some(Class { call: Call::Request, function: Some(function), .. }) = class else { return false };
        wire.stimulus(
            self.id,
            Stimulus::Call { to: frame.to, call: frame.call, is_bulk: function.is_bulk() },
        );
        self.breaker_drops(frame, function, cause, setup, wire)
    }

    /// A call was answered in time, or has failed. Only the calls of a leader count for its breakers.
    #[cold]
    pub(super) fn note_call_result<O: Observer>(
        &mut self,
        peer: NodeId,
        call: CallId,
        is_answered: bool,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if !self.breakers.is_empty() && self.status.role == Role::Leader {
            wire.stimulus(self.id, Stimulus::CallEnded { to: peer, call, is_answered });
            self.tell_breaker(peer, call, is_answered, setup, wire);
        }
    }

    /// Records the calls to this peer that were not answered by their deadline. This is checked with the next
    /// message to or from the peer, so that calls need no events of their own.
    #[inline(always)]
    pub(super) fn expire_calls<O: Observer>(
        &mut self,
        peer: NodeId,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if self.calls[peer.slot()].is_any_late(wire.now) {
            self.record_failed_calls(peer, setup, wire);
        }
    }

    #[cold]
    fn record_failed_calls<O: Observer>(&mut self, peer: NodeId, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        while let Some((call, kind, sent)) = self.calls[peer.slot()].expired(wire.now) {
            let body = Body::CallFailed { to: peer.into(), kind, call };
            wire.trace.because(self.id.into(), Some(sent), body);
            self.note_call_result(peer, call, false, setup, wire);
        }
    }
}
