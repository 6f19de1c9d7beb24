//! What a host or client needs to act: the time, the trace, and a way to send messages.

use super::{Frame, Frames, Slot};
use crate::ids::{Address, CallId, Term};
use crate::replica::Function;
use crate::rpc::and_earlier;
use crate::rpc::frame::Header;
use crate::time::{Duration, Time};
use crate::trace::{
    Body, Channel, Hindrance, Impact, Loss, Observer, Origin, Setting, Stimulus, Trace, digest,
};

/// Access to the network and the trace during one event.
pub struct Wire<'a, O> {
    /// The current time.
    pub now: Time,
    /// The trace.
    pub trace: &'a mut Trace<O>,
    /// The frames in flight.
    pub frames: &'a mut Frames,
    /// The frames to send, in order.
    pub out: &'a mut Vec<Slot>,
}

/// A payload with its hash, which all receivers of a broadcast share.
#[derive(Clone, Copy, Debug)]
pub struct Payload<'p> {
    pub(crate) bytes: &'p [u8],
    hash: u64,
}

impl<'p> Payload<'p> {
    /// Hashes a payload.
    #[inline]
    pub fn new(bytes: &'p [u8]) -> Self {
        Self { bytes, hash: digest::content(bytes) }
    }
}

/// An encoded message, ready to be sent.
#[derive(Clone, Copy, Debug)]
pub struct Outgoing {
    /// Its place in the pool.
    pub slot: Slot,
    /// Its receiver.
    pub to: Address,
    /// The kind of message.
    pub kind: u8,
    /// The call it belongs to.
    pub call: CallId,
    /// Its length.
    pub bytes: u32,
    /// The hash of its payload.
    pub hash: u64,
}

impl Outgoing {
    /// The record of its sending. `term` is that of the sender; `grants_vote` says whether it is a vote.
    #[inline(always)]
    pub const fn sent(&self, term: Term, grants_vote: bool) -> Body {
        let Self { slot: _, to, kind, call, bytes, hash } = *self;
        Body::Sent { to, kind, call, bytes, hash, term, grants_vote }
    }
}

impl<O> Wire<'_, O> {
    /// Encodes a message. It is sent once its slot is pushed to `out`.
    #[inline(always)]
    pub fn frame(&mut self, header: &Header, payload: &Payload<'_>) -> Outgoing {
        let (slot, bytes) = self.frames.lay_out(header, payload.bytes, payload.hash);
        let Header { to, kind, call, .. } = *header;
        Outgoing { slot, to, kind, call, bytes, hash: payload.hash }
    }

    /// Encodes an answer to the header's call and all earlier ones of its kind. Records name the header's
    /// call only.
    #[cold]
    pub(crate) fn frame_of_several(&mut self, header: &Header, payload: &Payload<'_>) -> Outgoing {
        let frame = self.frame(&Header { call: and_earlier(header.call), ..*header }, payload);
        self.frames.get_mut(frame.slot).call = header.call;
        Outgoing { call: header.call, ..frame }
    }
}

impl<O: Observer> Wire<'_, O> {
    /// Reports what a defence of this node or client has to react to.
    #[inline(always)]
    pub(crate) fn stimulus(&mut self, at: impl Into<Address>, stimulus: Stimulus<'_>) {
        self.trace.stimulus(self.now, at.into(), &stimulus);
    }

    /// Reports that a setting has dropped or held up something. `function` is that of the message, if others
    /// may pass.
    #[cold]
    pub(crate) fn hinder(
        &mut self,
        channel: Channel,
        impact: Impact,
        by: Setting,
        function: Option<Function>,
    ) {
        self.trace
            .hinder(Hindrance { function, ..Hindrance::new(self.now, channel, impact, Origin::Setting(by)) });
    }

    /// Reports that a setting has held up something for this long, until now, if that is notable.
    #[inline]
    pub(crate) fn note_wait(&mut self, channel: Channel, waited: Duration, by: Setting) {
        if waited >= self.trace.notable {
            let since = Time::from_nanos(self.now.nanos().saturating_sub(waited.nanos()));
            self.hinder(channel, Impact::Delayed(since, self.now), by, None);
        }
    }

    /// Loses a message as an effect of the current event.
    pub(crate) fn lose(&mut self, slot: Slot, why: Loss) {
        let Frame { from, to, kind, sent, .. } = *self.frames.get(slot);
        self.trace.because(from, sent, Body::Lost { to, kind, why });
        self.frames.release(slot);
    }

    /// Loses a message at its arrival, which becomes the current event.
    pub(crate) fn lose_on_arrival(&mut self, slot: Slot, why: Loss) {
        let Frame { from, to, kind, sent, .. } = *self.frames.get(slot);
        self.trace.event(self.now, from, sent, Body::Lost { to, kind, why });
        self.frames.release(slot);
    }
}
