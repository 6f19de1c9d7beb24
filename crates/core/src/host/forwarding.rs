//! Followers that pass the requests of clients on to their leader, and its replies back.
//!
//! A request is forwarded once and never repeated. It travels as over a connection to the leader's process:
//! that process ignores copies, and a later one ignores the request. So a refusal remains certain, whatever
//! links duplicate.

use super::Setup;
use super::process::Process;
use super::requests::Asker;
use crate::collections::IdMap;
use crate::ids::{Address, CallId, Term};
use crate::net::Wire;
use crate::trace::{FORWARDED_REQUEST, Observer, Rejection};

/// The requests that a process has forwarded, and those that it was forwarded.
#[derive(Clone, Default)]
pub(super) struct Forwarding {
    /// The term in which the process booted. It leads only later ones.
    booted_in: Term,
    /// The client that waits for each call to a leader.
    open: IdMap<(Address, CallId), Asker>,
    received: IdMap<(Address, CallId), ()>,
}

impl Forwarding {
    pub(super) fn new(booted_in: Term) -> Self {
        Self { booted_in, ..Self::default() }
    }

    /// The command in a forwarded request, unless that is a copy or was meant for an earlier process.
    pub(super) fn unwrap_request<'b>(
        &mut self,
        call: (Address, CallId),
        payload: &'b [u8],
    ) -> Result<&'b [u8], Rejection> {
        let (term, command) = payload.split_first_chunk().ok_or(Rejection::Undecodable)?;
        let is_new =
            Term(u64::from_le_bytes(*term)) > self.booted_in && self.received.insert(call, ()).is_none();
        is_new.then_some(command).ok_or(Rejection::Late)
    }

    /// Ends a call to a leader, and returns the client that waits for it.
    pub(super) fn take_asker(&mut self, call: (Address, CallId)) -> Result<Asker, Rejection> {
        self.open.remove(&call).ok_or(Rejection::Late)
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
        forwarding.open.insert(call, asker);
        let payload = [&self.status.term.0.to_le_bytes(), command].concat();
        self.send_for_client(FORWARDED_REQUEST, call, &payload, setup, wire);
        true
    }
}
