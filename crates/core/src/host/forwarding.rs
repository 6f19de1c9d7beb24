//! Followers that pass the requests of clients on to their leader, and its replies back.
//!
//! A request is forwarded once and never repeated. It travels as over a connection to the leader's process:
//! that process ignores copies, and a later one ignores the request. So a refusal remains certain, whatever
//! links duplicate.
//!
//! If that process has ended and its machine says so, the follower tells the client to try elsewhere.

use super::process::Process;
use super::requests::Asker;
use super::{Host, Setup};
use crate::collections::IdMap;
use crate::ids::{Address, CallId, NodeId, Term};
use crate::net::Wire;
use crate::rpc::frame::CLIENT_REPLY;
use crate::rpc::store::Reply;
use crate::trace::{FORWARDED_REPLY, FORWARDED_REQUEST, Observer, Rejection};

/// The reply to a request that was meant for an earlier process. No reply to a client is empty.
const PROCESS_ENDED: &[u8] = &[];

/// The requests that a process has forwarded, and those that it was forwarded.
#[derive(Clone, Default)]
pub(super) struct Forwarding {
    /// The term in which the process booted. It leads only later ones.
    booted_in: Term,
    /// Whether a follower learns that the leader's process has ended.
    hears_refusals: bool,
    open: IdMap<(Address, CallId), OpenCall>,
    received: IdMap<(Address, CallId), ()>,
}

/// A call to a leader, for a client that waits.
#[derive(Clone, Copy)]
struct OpenCall {
    asker: Asker,
    /// Whether a link has copied it. The leader may then have taken one copy before the other was refused.
    is_copied: bool,
}

impl Forwarding {
    pub(super) fn new(booted_in: Term, hears_refusals: bool) -> Self {
        Self { booted_in, hears_refusals, ..Self::default() }
    }
}

impl Host {
    /// Notes that a link has copied a request which this node has forwarded.
    pub(crate) fn note_forwarded_copy(&mut self, call: (Address, CallId)) {
        let forwarding = self.process.as_mut().and_then(|process| process.forwarding.as_mut());
        if let Some(open) = forwarding.and_then(|forwarding| forwarding.open.get_mut(&call)) {
            open.is_copied = true;
        }
    }

    /// Handles a forwarded request whose connection the leader's machine has refused.
    pub(crate) fn forwarding_refused<O: Observer>(
        &mut self,
        (leader, call): (NodeId, CallId),
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        if let Some(process) = self.process.as_mut().filter(|_| self.pauses == 0) {
            process.pass_on_refusal((leader.into(), call), setup, wire);
        }
    }
}

impl Process {
    /// Forwards a client's command, if this node does so and knows a leader. Returns whether it did.
    pub(super) fn forward<O: Observer>(
        &mut self,
        asker: Asker,
        command: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> bool {
        let leader = self.status.leader.filter(|leader| *leader != self.id && asker.client.asks_as_client());
        let (Some(forwarding), Some(leader)) = (&mut self.forwarding, leader) else { return false };
        self.last_call = self.last_call.next();
        let call = (leader.into(), self.last_call);
        forwarding.open.insert(call, OpenCall { asker, is_copied: false });
        let payload = [&self.status.term.0.to_le_bytes(), command].concat();
        self.send_for_client(FORWARDED_REQUEST, call, &payload, setup, wire);
        true
    }

    /// The command in a forwarded request, unless that is a copy or was meant for an earlier process.
    pub(super) fn unwrap_request<'b, O: Observer>(
        &mut self,
        call: (Address, CallId),
        payload: &'b [u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> Result<&'b [u8], Rejection> {
        let forwarding = self.forwarding.as_mut().expect("this node forwards");
        let (term, command) = payload.split_first_chunk().ok_or(Rejection::Undecodable)?;
        if Term(u64::from_le_bytes(*term)) > forwarding.booted_in {
            return forwarding.received.insert(call, ()).is_none().then_some(command).ok_or(Rejection::Late);
        }

        if forwarding.hears_refusals {
            self.send_for_client(FORWARDED_REPLY, call, PROCESS_ENDED, setup, wire);
        }
        Err(Rejection::Late)
    }

    /// Ends a call to a leader, and hands its reply to the client that waits for it.
    pub(super) fn pass_on_reply<O: Observer>(
        &mut self,
        call: (Address, CallId),
        reply: &[u8],
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) -> Result<(), Rejection> {
        let forwarding = self.forwarding.as_mut().expect("this node forwards");
        if forwarding.hears_refusals && reply == PROCESS_ENDED {
            self.pass_on_refusal(call, setup, wire);
            return Ok(());
        }

        let OpenCall { asker, .. } = forwarding.open.remove(&call).ok_or(Rejection::Late)?;
        self.send_for_client(CLIENT_REPLY, (asker.client, asker.call), reply, setup, wire);
        Ok(())
    }

    /// Ends a call to a process that has ended, if it is certain to have had no effect.
    fn pass_on_refusal<O: Observer>(
        &mut self,
        call: (Address, CallId),
        setup: &Setup<'_>,
        wire: &mut Wire<'_, O>,
    ) {
        let Some(forwarding) = self.forwarding.as_mut().filter(|forwarding| forwarding.hears_refusals) else {
            return;
        };
        if let Some(&OpenCall { asker, is_copied: false }) = forwarding.open.get(&call) {
            forwarding.open.remove(&call);
            self.answer(asker, &Reply::NotLeader { hint: None }, setup, wire);
        }
    }
}
