//! The contract of a circuit breaker, at a leader or at a client.
//!
//! - It opens when the share `open_at` of a `window` of calls has failed.
//! - The first call after the `cool_down` makes it half-open, and is a probe. Earlier calls no longer count.
//! - It closes once `probes` calls have succeeded, and opens again if one fails.
//! - Unless it is closed, a client sends only `probes` calls per cool-down, and asks the next node instead.
//! - Unless it is closed, a leader withholds entries and snapshots, but never leaves a follower without any
//!   request for more than two heartbeats.

use super::defence::{Defence, Link};
use super::journal::Rank;
use super::reactions::{Reaction, Reactions};
use squall_core::check::mistake::ModelState;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, CallId, NodeId, NodeSet};
use squall_core::plan::{Breaker, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{BreakerState, Setback};
use std::collections::VecDeque;

/// A call, and the present time.
type CallAt = (CallId, Time);

/// The state in which each breaker has to be.
#[derive(Clone, Debug)]
pub(super) struct Breakers {
    of_nodes: Option<Breaker>,
    of_clients: Option<Breaker>,
    nodes: u32,
    longest_silence: Duration,
    models: IdMap<Link, Model>,
    /// The state that each breaker has reported last.
    reported: IdMap<Link, BreakerState>,
}

#[derive(Clone, Debug, Default)]
struct Model {
    state: BreakerState,
    /// While closed: the number of calls that have ended, and the numbers of the failures in the window.
    ended: u64,
    failures: VecDeque<u64>,
    /// When the last cool-down or round of probes began, and the number of probes since.
    since: Time,
    probes: u32,
    first_probe: CallId,
    successes: u32,
    /// Since when a leader has had only entries and snapshots for the follower.
    only_bulk_since: Option<Time>,
}

impl Breakers {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            of_nodes: plan.cluster.rpc.breaker,
            of_clients: plan.clients.as_ref().and_then(|clients| clients.breaker),
            nodes: plan.cluster.nodes(),
            longest_silence: plan.cluster.raft.heartbeat.saturating_mul(2),
            models: IdMap::default(),
            reported: IdMap::default(),
        }
    }

    #[inline(always)]
    pub(super) const fn exist(&self) -> bool {
        self.of_nodes.is_some() || self.of_clients.is_some()
    }

    /// A node's breakers end with its process.
    pub(super) fn forget(&mut self, node: Address) {
        for peer in (1..=self.nodes).map(NodeId) {
            self.models.remove(&(node, peer.into()));
            self.reported.remove(&(node, peer.into()));
        }
    }

    pub(super) fn switches(&mut self, link: Link, state: BreakerState) {
        self.reported.insert(link, state);
    }

    /// The breakers that are not closed, or that count a failure.
    pub(super) fn active(&self) -> impl Iterator<Item = Defence> {
        let is_active = |(link, model): &(Link, &Model)| {
            let has_failures =
                self.settings(*link).is_some_and(|settings| model.failures_in(settings.window) > 0);
            has_failures
                || model.state != BreakerState::Closed
                || self.reported(*link) != BreakerState::Closed
        };
        self.models.sorted().filter(is_active).map(|(link, _)| Defence::Breaker(link))
    }

    pub(super) fn describe(&self, link: Link, out: &mut ModelState) {
        let Some(settings) = self.settings(link) else { return };
        out.setting("window", settings.window);
        out.setting("open_at", format!("{:.2}", settings.open_at.as_f64()));
        out.setting("cool_down", settings.cool_down);
        out.setting("probes", settings.probes);

        let model = self.models.get(&link).cloned().unwrap_or_default();
        out.add("state", self.reported(link).to_string());
        if model.state != self.reported(link) {
            out.add("state by contract", model.state.to_string());
        }
        match model.state {
            BreakerState::Closed => out.add("failures in window", model.failures_in(settings.window)),
            BreakerState::Open => out.add("cool-down ends", model.since + settings.cool_down),
            BreakerState::HalfOpen => {
                out.add("probes began", model.since);
                out.add("probes sent", model.probes);
                out.add("probes succeeded", model.successes);
            }
        }
        if let Some(since) = model.only_bulk_since {
            out.add("entries may replace heartbeats", since + self.longest_silence);
        }
    }

    fn settings(&self, (caller, _): Link) -> Option<Breaker> {
        if caller.as_node().is_some() { self.of_nodes } else { self.of_clients }
    }

    fn reported(&self, link: Link) -> BreakerState {
        self.reported.get(&link).copied().unwrap_or_default()
    }

    pub(super) fn node_calls(
        &mut self,
        link: Link,
        (call, now): CallAt,
        is_bulk: bool,
        reactions: &mut Reactions,
    ) {
        let Some(settings) = self.of_nodes else { return };
        let model = self.models.entry(link).or_default();
        let is_barred = is_bulk && model.state != BreakerState::Closed;
        model.only_bulk_since = is_barred.then(|| model.only_bulk_since.unwrap_or(now));

        if model.only_bulk_since.is_some_and(|since| now.since(since) <= self.longest_silence) {
            return reactions.demand(Defence::Breaker(link), Reaction::Withhold, "its breaker is not closed");
        }
        let because = match model.state {
            BreakerState::Closed => "its breaker is closed",
            _ if is_bulk => "its breaker has withheld all requests for two heartbeats",
            _ => "a breaker has to let heartbeats and votes through",
        };
        model.admits(link, settings, (call, now), reactions);
        reactions.demand(Defence::Breaker(link), Reaction::Send(link.1), because);
    }

    pub(super) fn client_calls(
        &mut self,
        client: Address,
        (wanted, endpoints): (NodeId, Option<NodeSet>),
        call: CallAt,
        reactions: &mut Reactions,
    ) {
        let Some(settings) = self.of_clients else { return };
        let in_turn = (wanted.0..=self.nodes).chain(1..wanted.0).map(NodeId);
        for node in in_turn.filter(|node| endpoints.is_none_or(|endpoints| endpoints.contains(*node))) {
            let link = (client, node.into());
            if self.models.entry(link).or_default().admits(link, settings, call, reactions) {
                let because = "that is the first node whose breaker allows it";
                return reactions.demand(Defence::Breaker(link), Reaction::Send(link.1), because);
            }
        }
        reactions.demand(
            Defence::Breaker((client, wanted.into())),
            Reaction::Withhold,
            "none of its breakers allows a call",
        );
    }

    /// A hint at a node whose breaker cools down is as good as none.
    pub(super) fn without_barred_hint(&self, client: Address, setback: Setback, now: Time) -> Setback {
        if let (Setback::Refusal { hint: Some(hint) }, Some(settings)) = (setback, self.of_clients)
            && (1..=self.nodes).contains(&hint.0)
            && let Some(model) = self.models.get(&(client, hint.into()))
            && model.state == BreakerState::Open
            && now.since(model.since) < settings.cool_down
        {
            return Setback::Refusal { hint: None };
        }
        setback
    }

    pub(super) fn call_ends(
        &mut self,
        link: Link,
        (call, now): CallAt,
        is_answered: bool,
        reactions: &mut Reactions,
    ) {
        let Some(settings) = self.settings(link) else { return };
        let model = self.models.entry(link).or_default();

        let switch = model.count(settings, call, is_answered);
        if let Some(journal) = &mut reactions.journal {
            let (rank, what) = model.result_in_words(settings, call, is_answered);
            journal.add(Defence::Breaker(link), rank, what);
        }

        if let Some((state, because)) = switch {
            *model = Model { state, since: now, only_bulk_since: model.only_bulk_since, ..Model::default() };
            reactions.demand(Defence::Breaker(link), Reaction::Switch(link.1, state), because);
        }
    }
}

impl Model {
    fn failures_in(&self, window: u32) -> usize {
        self.failures.iter().filter(|failure| self.ended - **failure < u64::from(window)).count()
    }

    /// The result of a call that was just counted, for the journal.
    #[cold]
    fn result_in_words(&self, settings: Breaker, call: CallId, is_answered: bool) -> (Rank, String) {
        let (rank, meaning) = match self.state {
            BreakerState::Closed => {
                let (number, failures) = (self.ended, self.failures_in(settings.window));
                let rank = if is_answered { Rank::Routine } else { Rank::Change };
                (rank, format!("result {number} while closed, failures in window: {failures}"))
            }
            BreakerState::Open => (Rank::Routine, "it does not count while the breaker is open".into()),
            BreakerState::HalfOpen if call < self.first_probe => {
                (Rank::Routine, "it is older than the probes, and does not count".into())
            }
            BreakerState::HalfOpen => (Rank::Change, format!("a probe, successes: {}", self.successes)),
        };
        (rank, format!("a call {} ({meaning})", if is_answered { "succeeded" } else { "failed" }))
    }

    /// Whether the breaker lets a call through, perhaps as a probe.
    fn admits(
        &mut self,
        link: Link,
        settings: Breaker,
        (call, now): CallAt,
        reactions: &mut Reactions,
    ) -> bool {
        let has_cooled_down = now.since(self.since) >= settings.cool_down;
        match self.state {
            BreakerState::Closed => {}
            BreakerState::HalfOpen if self.probes < settings.probes => self.probes += 1,
            _ if !has_cooled_down => return false,
            BreakerState::HalfOpen => (self.since, self.probes) = (now, 1),
            BreakerState::Open => {
                (self.state, self.first_probe) = (BreakerState::HalfOpen, call);
                (self.since, self.probes) = (now, 1);
                let switch = Reaction::Switch(link.1, self.state);
                reactions.demand(Defence::Breaker(link), switch, "the cool-down is over");
            }
        }
        true
    }

    /// Counts the result of a call. Returns the state that it calls for, if that is a new one, and why.
    fn count(
        &mut self,
        settings: Breaker,
        call: CallId,
        is_answered: bool,
    ) -> Option<(BreakerState, &'static str)> {
        match self.state {
            BreakerState::Closed => {
                self.ended += 1;
                if is_answered {
                    return None;
                }
                self.failures.push_back(self.ended);
                self.failures.retain(|failure| self.ended - failure < u64::from(settings.window));

                // A share such as 0.3 has no exact binary form.
                let enough = settings.open_at.as_f64() * f64::from(settings.window) - 1e-9;
                (self.failures.len() as f64 >= enough)
                    .then_some((BreakerState::Open, "the share `open_at` of its window has failed"))
            }
            BreakerState::Open => None,
            BreakerState::HalfOpen if call < self.first_probe => None,
            BreakerState::HalfOpen if is_answered => {
                self.successes += 1;
                (self.successes >= settings.probes)
                    .then_some((BreakerState::Closed, "its probes have succeeded"))
            }
            BreakerState::HalfOpen => Some((BreakerState::Open, "a probe has failed")),
        }
    }
}
