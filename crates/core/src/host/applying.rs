//! Applying committed entries, and answering the clients that wait for them.

use super::Setup;
use super::process::Process;
use super::requests::{Asker, Pending};
use super::state_machine::Applied;
use crate::ids::{Address, CallId, Index, RequestId, Term};
use crate::net::{Payload, Wire};
use crate::replica::{Base, Entries, EntryKind, Refusal, Role};
use crate::rpc::frame::{CLIENT_REPLY, Header};
use crate::rpc::store::{Reply, encode_reply};
use crate::trace::{Act, Body, FORWARDED_REPLY, Observer, Stimulus};

impl Process {
    /// The replica has appended an entry for a request. The client waits until it is applied.
    #[inline]
    pub(super) fn note_accepted<O: Observer>(
        &mut self,
        request: RequestId,
        index: Index,
        term: Term,
        wire: &mut Wire<'_, O>,
    ) {
        wire.trace.effect_in_place(self.id.into(), Body::Accepted { request, index, term });
        if let Some(asker) = self.requests.take_asker(request) {
            self.requests.wait_for_entry(Pending { index, term, request, asker });
        }
    }

    /// Applies entries, and answers the clients that wait for them. A client whose entry was replaced can't
    /// know whether its request will take effect.
    #[inline(always)]
    pub(super) fn apply<O: Observer>(
        &mut self,
        first: Index,
        entries: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        assert!(first == self.applied().next(), "entries are applied in order");
        for entry in Entries::new(entries) {
            let last = &mut self.state.last;
            let (index, term) = (last.index.next(), entry.term);
            let hash = crate::trace::digest::chain(last.hash, term, entry.data);
            *last = Base { index, term, hash };
            wire.trace.effect_in_place(self.id.into(), Body::Applied { index, term, hash });
            let applied = match entry.kind {
                EntryKind::Command => self.state.machine.apply(index, entry.data),
                EntryKind::NoOp | EntryKind::Membership => Applied::Nothing,
            };
            if self.state.machine.drops_writes && entry.kind == EntryKind::Command {
                wire.trace.act(Act::Diverged, self.id);
            }
            let write = applied.write().filter(|_| !self.state.machine.drops_writes);
            wire.stimulus(self.id, Stimulus::Applied { index, data: entry.data, write });
            if setup.clients_repeat {
                applied.record(index, self.id, wire);
            }
            while let Some(pending) = self.requests.take_decided_by(index) {
                let stands = pending.index == index && pending.term == term;
                let reply = if stands { applied.reply() } else { Reply::Unknown };
                if stands && applied.is_done() {
                    let body = Body::Acknowledged { request: pending.request, index, term };
                    wire.trace.effect_in_place(self.id.into(), body);
                }
                self.answer(pending.asker, &reply, setup, wire);
            }
        }
    }

    /// Refuses a request on behalf of the replica. A client comes back to a busy node, so only a leader
    /// answers a command with `Busy`; other nodes name the leader.
    pub(super) fn refuse<O: Observer>(
        &mut self,
        request: RequestId,
        reason: Refusal,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let proposer = self.requests.take_asker(request);
        let is_misdirected =
            reason == Refusal::Busy && proposer.is_some() && self.status.role != Role::Leader;
        let reason = if is_misdirected { Refusal::NotLeader { hint: self.status.leader } } else { reason };
        wire.trace.effect(self.id.into(), Body::Refused { request, reason });
        let reply = match reason {
            Refusal::NotLeader { hint } => Reply::NotLeader { hint },
            Refusal::Busy => Reply::Busy,
        };
        if let Some(asker) = proposer.or_else(|| self.reads.take_refused(request)) {
            self.answer(asker, &reply, setup, wire);
        }
    }

    /// Answers a client.
    pub(super) fn answer<O: Observer>(
        &mut self,
        asker: Asker,
        reply: &Reply,
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let mut bytes = std::mem::take(&mut self.reply);
        encode_reply(reply, &mut bytes);
        let kind = if asker.client.as_node().is_some() { FORWARDED_REPLY } else { CLIENT_REPLY };
        self.send_for_client(kind, (asker.client, asker.call), &bytes, setup, wire);
        self.reply = bytes;
    }

    /// Sends a request of a client or a reply to one.
    #[inline]
    pub(super) fn send_for_client<O: Observer>(
        &mut self,
        kind: u8,
        (to, call): (Address, CallId),
        payload: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let header = Header { kind, cluster: setup.cluster, from: self.id.into(), to, call };
        let frame = wire.frame(&header, &Payload::new(payload));
        self.hand_over(frame, None, wire.trace.current(), setup, wire);
    }
}
