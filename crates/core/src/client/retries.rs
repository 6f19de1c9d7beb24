//! Retries of a client: growing waits, limits on their number, and circuit breakers.
//!
//! An operation that may not be retried ends at once: as refused if all calls were refused, else as unknown.
//! Registrations of a session have no limit, because all operations wait for one.

use super::Client;
use super::backoff::{RetryBudget, backoff};
use super::request::Errand;
use crate::ids::{CallId, NodeId};
use crate::net::Wire;
use crate::plan::{self, Backoff, Clients, Jitter};
use crate::replica::Bug;
use crate::rpc::breaker::{Breaker, Limits};
use crate::rpc::frame::CLIENT_REQUEST;
use crate::time::Duration;
use crate::trace::{Act, Backlog, Body, Forgone, Observer, Outcome};

/// When a client may retry.
#[derive(Clone, Debug)]
pub(super) struct RetryPolicy {
    pub(super) backoff: Backoff,
    budget: Option<RetryBudget>,
    limits: Option<Limits>,
    /// One for each node; empty without limits.
    breakers: Vec<Breaker>,
}

/// The limits of a circuit breaker in a plan.
pub(crate) const fn breaker_limits(breaker: plan::Breaker) -> Limits {
    let plan::Breaker { window, open_at, cool_down, probes } = breaker;
    Limits { window, open_at, cool_down, probes }
}

impl RetryPolicy {
    pub(super) fn new(model: &Clients, nodes: u32) -> Self {
        let limits = model.breaker.map(breaker_limits);
        let breakers = if limits.is_some() { nodes as usize } else { 0 };
        let budget = model.backoff.budget.map(RetryBudget::new);
        Self { backoff: model.backoff, budget, limits, breakers: vec![Breaker::default(); breakers] }
    }

    /// [`Bug::RetryWithoutBackoff`]: retries after a millisecond, without any limit.
    fn none(model: &Clients) -> Self {
        let wait = Duration::from_millis(1);
        let (jitter, attempts, budget) = (Jitter::NoJitter, None, None);
        let backoff = Backoff { base: wait, cap: wait, jitter, attempts, budget, ..model.backoff };
        Self { backoff, budget: None, limits: None, breakers: Vec::new() }
    }

    /// Adds the share of a new operation to the retry budget.
    pub(super) fn refill(&mut self) {
        if let Some(budget) = &mut self.budget {
            budget.refill();
        }
    }
}

impl Client<'_> {
    /// Plants a bug, if it is one of clients.
    pub fn with_bug(self, bug: Option<Bug>) -> Self {
        if bug == Some(Bug::RetryWithoutBackoff) {
            let retries = RetryPolicy::none(self.model);
            return Self { retries, ..self };
        }
        self
    }

    /// Schedules a retry after a wait that grows with each refusal in a row, if a retry is allowed. Draws one
    /// random word.
    pub(super) fn wait_and_retry<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) {
        let word = self.stream.word();
        if !self.may_retry(errand, wire) {
            return;
        }
        let rules = self.retries.backoff;
        if let Some(state) = self.state(errand) {
            state.followed_hint = false;
            state.waits_since = wire.trace.current();
            state.refusals += 1;
            let wait = backoff(&rules, state.refusals, state.waited, word);
            state.waited = wait;
            self.schedule_retry(errand, wire.now + wait, wire);
            wire.trace.act(Act::Waited, self.id);
            if let Errand::Operation(operation) = errand {
                wire.trace.backlog(wire.now, Backlog::BacksOff(operation));
            }
        }
    }

    /// Whether another retry is allowed. If not, ends the operation.
    pub(super) fn may_retry<O: Observer>(&mut self, errand: Errand, wire: &mut Wire<'_, O>) -> bool {
        let Errand::Operation(operation) = errand else { return true };
        let attempts = self.retries.backoff.attempts;
        let Some(state) = self.state(errand) else { return false };
        state.retries += 1;
        let in_doubt = state.in_doubt;
        let why = if attempts.is_some_and(|most| state.retries >= most.get()) {
            Forgone::Attempts
        } else if self.retries.budget.as_mut().is_none_or(RetryBudget::take) {
            return true;
        } else {
            Forgone::Budget
        };
        wire.trace.effect(self.address(), Body::Forgone { operation, why });
        self.end(operation, if in_doubt { Outcome::Unknown } else { Outcome::Refused }, wire);
        false
    }

    /// The wanted node if its breaker lets the call through, else the next one in order that does. `None` if
    /// all breakers are open.
    pub(super) fn node_to_ask<O: Observer>(
        &mut self,
        wanted: NodeId,
        wire: &mut Wire<'_, O>,
    ) -> Option<NodeId> {
        let Some(limits) = self.retries.limits else { return Some(wanted) };
        let in_order = (0..self.nodes).map(|step| NodeId((wanted.0 - 1 + step) % self.nodes + 1));
        for node in in_order {
            if !self.may_ask(node) {
                continue;
            }
            let breaker = &mut self.retries.breakers[node.slot()];
            let (may, change) = breaker.may_probe(self.last_call, &limits, wire.now);
            if let Some((was, is)) = change {
                wire.trace.effect(self.id.into(), Body::Breaker { to: node.into(), was, is });
            }
            if may {
                return Some(node);
            }
            if node == wanted {
                wire.trace.act(Act::ClientCallSpared, self.id);
            }
        }
        None
    }

    /// Sends nothing, because all breakers are open, and waits.
    pub(super) fn skip_request<O: Observer>(
        &mut self,
        errand: Errand,
        wanted: NodeId,
        wire: &mut Wire<'_, O>,
    ) {
        let body = Body::Shed { to: wanted.into(), kind: CLIENT_REQUEST };
        wire.trace.effect(self.address(), body);
        self.wait_and_retry(errand, wire);
    }

    /// Whether the breaker of this node lets calls through or is ready for a probe.
    pub(super) fn breaker_allows<O: Observer>(&self, node: NodeId, wire: &mut Wire<'_, O>) -> bool {
        let breaker = node.0.checked_sub(1).and_then(|slot| self.retries.breakers.get(slot as usize));
        let is_open = breaker.is_some_and(|breaker| breaker.cools_down(wire.now));
        if is_open {
            wire.trace.act(Act::ClientCallSpared, self.id);
        }
        !is_open
    }

    /// Tells the node's breaker whether a call was answered in time.
    pub(super) fn note_call_result<O: Observer>(
        &mut self,
        node: NodeId,
        call: CallId,
        answered: bool,
        wire: &mut Wire<'_, O>,
    ) {
        let Some(limits) = self.retries.limits else { return };
        let change = self.retries.breakers[node.slot()].note(call, answered, &limits, wire.now);
        if let Some((was, is)) = change {
            wire.trace.effect(self.address(), Body::Breaker { to: node.into(), was, is });
        }
    }
}
