//! The contracts of the defences: what breakers, backoff, inboxes and validation have to do.
//!
//! A defence that fails seldom breaks a rule of Raft. It only leaves the cluster more fragile. So each
//! defence has a model here, which takes the same [stimuli](Stimulus) and says which `reactions` have to
//! follow.
//!
//! | file | says |
//! |---|---|
//! | `breakers` | when a breaker opens, probes and closes, and which calls it lets through |
//! | `connections` | which requests a send queue drops, and how long a node waits to reconnect |
//! | `retries` | how long a client waits, and how often it retries |
//! | `inboxes` | which message a full inbox gives up, and which one is served next |
//! | `validation` | which corrupted, forged and misdirected messages are rejected |
//! | `rights` | which messages each role ignores or redirects |
//!
//! In a run that is repeated for an explanation, the models keep a `journal` and hand over their `evidence`.
//!
//! The models read the plan, and share no code with the defences: `tests/source/layers.rs` checks that. The
//! defences belong to Squall's hosts and clients, so their contracts hold for any Raft and under any fault.

mod breakers;
mod connections;
mod defence;
mod evidence;
mod inboxes;
mod journal;
mod reactions;
mod retries;
mod rights;
mod validation;

use breakers::Breakers;
use connections::Connections;
use inboxes::Inboxes;
use reactions::Reactions;
use retries::Retries;
use rights::Rights;
use squall_core::check::Checkers;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Body, Loss, Record, Stimulus, StopReason};
use squall_core::view::View;
use validation::Validation;

/// The models of all defences in a run.
#[derive(Clone, Debug)]
pub(crate) struct Contracts {
    /// Whether the stimuli arrive.
    has_stimuli: bool,
    /// False if the plan does not ask for it, and after the first breach, when the models are out of step.
    is_judging: bool,
    reactions: Reactions,
    breakers: Breakers,
    connections: Connections,
    retries: Option<Retries>,
    inboxes: Inboxes,
    validation: Validation,
    rights: Rights,
}

impl Contracts {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            has_stimuli: false,
            is_judging: plan.strict.defences,
            reactions: Reactions::default(),
            breakers: Breakers::new(plan),
            connections: Connections::new(plan),
            retries: Retries::new(plan),
            inboxes: Inboxes::new(plan),
            validation: Validation::new(plan),
            rights: Rights::new(plan),
        }
    }

    pub(crate) fn begins(&mut self, software: &dyn Software) {
        self.rights.begins(software);
    }

    /// Takes a stimulus of the node or client `at`. Most need no reaction, and cost no call.
    #[inline(always)]
    pub(crate) fn stimulated(&mut self, view: &View, now: Time, at: Address, stimulus: &Stimulus<'_>) {
        let matters = match *stimulus {
            Stimulus::Message(class) => return self.rights.message(view, at, class, &mut self.reactions),
            Stimulus::Request { is_read } => {
                return self.rights.request(view, at, is_read, &mut self.reactions);
            }
            Stimulus::Applied { .. } => false,
            Stimulus::CallEnded { .. } => self.breakers.exist(),
            Stimulus::Attempt { .. } => self.breakers.exist() || self.has_retries_to_follow(),
            _ => true,
        };
        if matters {
            self.take_stimulus(view, now, at, *stimulus);
        }
    }

    /// Takes the next record, and tells the checkers of a breach.
    #[inline(always)]
    pub(crate) fn observe(&mut self, record: &Record, checkers: &mut Checkers) {
        let matters = match record.body {
            Body::Sent { .. } | Body::Woke | Body::FinalNode { .. } | Body::Refused { .. } => {
                self.reactions.are_awaited()
            }
            Body::Delivered { .. } => {
                self.reactions.are_awaited() || self.inboxes.are_used() || self.validation.has_strays()
            }
            Body::Invoked { .. } | Body::Returned { .. } => self.has_retries_to_follow(),
            Body::Breaker { .. }
            | Body::Shed { .. }
            | Body::Forgone { .. }
            | Body::Lost { why: Loss::InboxFull, .. }
            | Body::TurnedAway { .. }
            | Body::Misdirected { .. }
            | Body::Rejected { .. }
            | Body::Denied { .. }
            | Body::Believed { .. }
            | Body::Stale { .. }
            | Body::Booted { .. }
            | Body::Stopped { reason: StopReason::Unrecoverable }
            | Body::Crashed => true,
            Body::Lost { .. } => self.reactions.are_awaited(),
            _ => false,
        };
        if matters {
            self.take_record(&record.apart(), checkers);
        }
    }

    #[inline(always)]
    fn has_retries_to_follow(&self) -> bool {
        self.retries.as_ref().is_some_and(Retries::is_active)
    }

    #[inline(never)]
    fn take_stimulus(&mut self, view: &View, now: Time, at: Address, stimulus: Stimulus<'_>) {
        let Self { reactions, breakers, connections, .. } = self;
        if let Some(journal) = &mut reactions.journal {
            journal.advance(now);
        }

        match (stimulus, &mut self.retries) {
            (Stimulus::Start { cluster }, _) => {
                self.has_stimuli = true;
                self.validation.cluster = cluster;
            }
            _ if !self.has_stimuli => {}
            (Stimulus::Call { to, call, is_bulk }, _) => {
                breakers.node_calls((at, to), (call, now), is_bulk, reactions);
            }
            (Stimulus::CallEnded { to, call, is_answered }, _) => {
                breakers.call_ends((at, to.into()), (call, now), is_answered, reactions);
            }
            (Stimulus::Queueing { to, open_calls }, _) => connections.queues((at, to), open_calls, reactions),
            (Stimulus::Dialled { to, is_held_back }, _) => {
                connections.dials((at, to.into()), now, is_held_back, reactions);
            }
            (Stimulus::Connection { to, is_made: true }, _) => {
                connections.reaches((at, to.into()), reactions)
            }
            (Stimulus::Connection { to, .. }, _) => connections.fails((at, to.into()), now, reactions),
            (Stimulus::Attempt { purpose, call, wanted, endpoints }, Some(retries)) => {
                retries.attempts((at, purpose), (wanted, now), reactions);
                breakers.client_calls(at, (wanted, endpoints), (call, now), reactions);
            }
            (Stimulus::Setback { purpose, how }, Some(retries)) => {
                retries.fails((at, purpose), breakers.without_barred_hint(at, how, now), reactions);
            }
            (Stimulus::RetryTimer { purpose, due }, Some(retries)) => {
                retries.waits((at, purpose), (now, due), reactions);
            }
            (Stimulus::Arrival { sent, kind, is_intact }, _) => {
                if let Some(node) = view.node(at) {
                    self.inboxes.arrives(node, (sent, kind), is_intact, reactions);
                }
            }
            (Stimulus::Service, _) => self.inboxes.begins_service(at, reactions),
            (Stimulus::Altered { from, bytes, replica }, _) => {
                self.validation.receives((from, at), bytes, replica, reactions);
            }
            _ => {}
        }
    }

    #[inline(never)]
    fn take_record(&mut self, record: &Record, checkers: &mut Checkers) {
        let reactions = &mut self.reactions;
        if !self.has_stimuli {
            return reactions.clear();
        }

        reactions.compare(record);
        match (record.body, &mut self.retries) {
            (Body::Delivered { .. }, _) => {
                self.inboxes.delivers(record, reactions);
                self.validation.delivers(record, reactions);
            }
            (Body::Misdirected { to, .. }, _) => self.validation.misdirected(record.cause, to),
            (Body::Breaker { to, is, .. }, _) => self.breakers.switches((record.node, to), is),
            (Body::Booted { .. } | Body::Stopped { reason: StopReason::Unrecoverable }, _) => {
                self.connections.forget(record.node)
            }
            (Body::Crashed, _) => {
                self.breakers.forget(record.node);
                self.inboxes.forget(record.node);
            }
            (_, Some(retries)) => retries.observe(record, reactions),
            _ => {}
        }

        if let Some((culprit, breach)) = reactions.take_breach() {
            reactions.clear();
            if std::mem::take(&mut self.is_judging) {
                let evidence = self.evidence(culprit, checkers.view(), record.time);
                checkers.accuse(record, breach, evidence);
            }
        }
    }
}
