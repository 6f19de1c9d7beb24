//! Connections to peers that hold only some requests, or are refused.

use super::process::Process;
use super::{Host, Setup};
use crate::ids::{CallId, NodeId, RecordId};
use crate::net::{Outgoing, Wire};
use crate::replica::{Call, Class};
use crate::trace::{Act, Body, Channel, Impact, Observer, Setting, Stimulus};

impl Process {
    /// Drops a request if too many calls to its receiver are open. Returns whether it did.
    #[cold]
    pub(super) fn send_queue_drops<O: Observer>(
        &mut self,
        frame: &Outgoing,
        class: Option<Class>,
        cause: Option<RecordId>,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> bool {
        let (Some(peer), Some(Class { call: Call::Request, function, .. })) = (frame.to.as_node(), class)
        else {
            return false;
        };
        self.expire_calls(peer, setup, wire);
        let open_calls = self.calls[peer.slot()].len();
        wire.stimulus(self.id, Stimulus::Queueing { to: frame.to, open_calls });

        let is_full = self.send_queue.is_some_and(|most| open_calls >= most as usize);
        if is_full {
            wire.trace.because(self.id.into(), cause, Body::Shed { to: frame.to, kind: frame.kind });
            wire.hinder(
                Channel::Link(self.id.into(), frame.to),
                Impact::Dropped,
                Setting::SendQueue,
                function,
            );
            wire.trace.act(Act::NotQueued, self.id);
            wire.frames.release(frame.slot);
        }
        is_full
    }
}

impl Host {
    /// Fails a call of this kind, if it is open, because the peer has refused the connection.
    pub(crate) fn connection_refused<O: Observer>(
        &mut self,
        (peer, call, kind): (NodeId, CallId, u8),
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if let Some(process) = self.process.as_mut().filter(|_| self.pauses == 0)
            && process.calls[peer.slot()].answer(call)
        {
            wire.trace.effect(self.id.into(), Body::CallFailed { to: peer.into(), kind, call });
            process.note_call_result(peer, call, false, setup, wire);
        }
    }
}
