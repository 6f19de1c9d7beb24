//! Writes the scenario of a duty, step by step. The duties themselves are in the modules of their subjects.

use super::conditions::Conditions;
use super::rest::Rest;
use super::run_cheaply;
use crate::liveness_bounds::event_limit::event_limit;
use crate::liveness_bounds::possible_members;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, Core, End, Event, Expectation, Fault, Logs, Milestone, NodeState, Operations, Plan, Premise,
    Request, Settle, Span, Start, Storm, Target, Trigger, Tuning,
};
use squall_core::replica::{Members, Options, Traffic};
use squall_core::rng::{Distribution, Stream, below};
use squall_core::time::{Duration, Time};
use squall_judges::RunVerdict;
use squall_language::adapters;
use std::num::NonZeroU64;

/// What a duty demands, as the end of the sentence "once the cluster is at rest, ..". `None` if this cluster
/// or this software does not owe it.
pub(super) type Demand = Option<&'static str>;

/// A scenario that has come as far as `now`.
#[derive(Clone)]
pub(super) struct DutyScenario<'a> {
    pub(super) plan: Plan,
    pub(super) conditions: &'a Conditions,
    /// The cluster when the duty begins.
    pub(super) rest: &'a Rest,
    /// When the next step begins.
    pub(super) now: Time,
    /// The time that a step may take.
    pub(super) patience: Duration,
    /// A limit of events that is lower than the usual one.
    pub(super) most_events: Option<NonZeroU64>,
    choices: Stream,
}

impl<'a> DutyScenario<'a> {
    /// Goes on from the `beginning` of a run. Each step gets `patience` of the longest election timeouts.
    pub(super) fn new(
        beginning: &Plan,
        conditions: &'a Conditions,
        rest: &'a Rest,
        patience: u64,
        choices: Stream,
    ) -> Self {
        let next_millisecond = Duration::from_millis(rest.since.nanos() / 1_000_000 + 1);
        let mut script = Self {
            plan: Plan { settle: None, ..beginning.clone() },
            conditions,
            rest,
            now: Time::ZERO + next_millisecond,
            patience: conditions.timeouts(patience),
            most_events: None,
            choices,
        };
        script.assume_rest();
        script
    }

    /// Duties choose their nodes by what the cluster was like at rest. With a bug more or less the same
    /// faults may leave another leader or other members, so the scenario says what it was written for.
    fn assume_rest(&mut self) {
        let Rest { since, leader, loyal, members, spares, .. } = *self.rest;
        let lately = Time::from_nanos(since.nanos() - self.conditions.timeouts(1).nanos());
        self.assume(with(NodeSet::EMPTY, leader), NodeState::Leading, lately);
        self.assume(without(loyal, leader), NodeState::LedBy(leader), lately);

        if self.plan.members_vary() {
            let parts = possible_members::premises(&[members], self.plan.cluster.nodes(), (lately, self.now));
            self.plan.premises.extend(parts.into_iter().filter(|part| part.nodes != spares));
            self.assume(spares, NodeState::NoMember, Time::ZERO);
        }
    }

    /// Makes the duty depend on these nodes having been in a state from this time until now.
    pub(super) fn assume(&mut self, nodes: NodeSet, state: NodeState, since: Time) {
        self.plan.premises.extend(Premise::about(nodes, state, (since, self.now)));
    }

    /// Makes the duty depend on a node having been in a state just before this time.
    pub(super) fn assume_before(&mut self, time: Time, node: NodeId, state: NodeState) {
        let during = (Time::from_nanos(time.nanos().saturating_sub(1)), time);
        self.plan.premises.extend(Premise::about(with(NodeSet::EMPTY, node), state, during));
    }

    /// Whether the software has a trait in which Rafts may lawfully differ. The `control` adds steps to a
    /// copy of the script, and expects that trait. Squall's Raft is meant to have it, so it is not asked.
    pub(super) fn passes_control(&self, control: impl FnOnce(&mut Self)) -> bool {
        if self.conditions.is_squalls_raft() {
            return true;
        }

        let mut copy = self.clone();
        copy.plan.premises.clear();
        control(&mut copy);
        run_cheaply(&copy.finish("it is tried out"), false).0.verdict == RunVerdict::Pass
    }

    /// The scenario, which ends now and says what it demands.
    pub(super) fn finish(mut self, demand: &str) -> Plan {
        self.plan.demand = Some(format!("once the cluster is at rest, {demand}"));
        self.plan.duration = self.now.since(Time::ZERO);
        self.plan.events = self.most_events.or_else(|| event_limit(&self.plan));
        self.plan
    }

    /// Drops the beginning, for a duty of a cluster that has just started.
    pub(super) fn start_afresh(&mut self) {
        self.plan.faults.clear();
        self.plan.premises.clear();
        self.now = Time::ZERO;
    }

    /// Starts afresh with a first leader, which it returns. Links keep the order of their messages, and the
    /// client sends only the requests of the script.
    pub(super) fn start_afresh_under_leader(&mut self) -> Option<NodeId> {
        self.start_afresh();
        let leader = self.choose(self.plan.cluster.members().voters.iter())?;

        // Voters may refuse a node for its priority or its log.
        let cluster = &mut self.plan.cluster;
        (cluster.first_leader, cluster.logs) = (Some(leader), Logs::Same);
        cluster.priorities.clear();

        self.plan.network.default.latency = Distribution::Constant(self.conditions.delay());
        self.send_only_requests();
        Some(leader)
    }

    /// Lets the client send this request.
    pub(super) fn request(&mut self, request: Request) {
        self.plan.change_clients(|clients| clients.requests.push(request));
    }

    /// Lets the client send only the requests of the script.
    pub(super) fn send_only_requests(&mut self) {
        self.plan.change_clients(|clients| clients.only_requests = true);
    }

    /// Lets this many of the longest election timeouts pass.
    pub(super) fn wait(&mut self, timeouts: u64) {
        self.now += self.conditions.timeouts(timeouts);
    }

    /// Adds a fault that lasts for this time, waits for its end, and returns its span.
    pub(super) fn step(&mut self, name: &str, action: Action, length: Duration) -> Span {
        let span = self.begin(name, action, End::For(length));
        self.now += length;
        span
    }

    /// Adds a fault that begins now, and returns its span.
    pub(super) fn begin(&mut self, name: &str, action: Action, end: End) -> Span {
        self.add_fault(name, Start::At(self.now), end, action)
    }

    /// Adds a fault that strikes soon after one of the next few events of a kind, and ends by `until`.
    pub(super) fn strike_at(&mut self, event: Trigger, action: Action, until: Time) {
        let nth = 1 + self.below(3);
        let milestone = Milestone::On { event, node: None, nth, from: self.now, state: None };

        // Some strike at once, and others when a message has come and gone.
        let after = Duration::from_nanos(self.conditions.delay().nanos() / 2 * self.below(8));
        self.add_fault("interruption", Start::When { milestone, after }, End::Until(until), action);
    }

    /// The start of a fault that follows the next event of a kind after this time.
    pub(super) fn at_next(&self, event: Trigger, after: Duration) -> Start {
        let milestone = Milestone::On { event, node: None, nth: 1, from: self.now, state: None };
        Start::When { milestone, after }
    }

    pub(super) fn add_fault(&mut self, name: &str, start: Start, end: End, action: Action) -> Span {
        let is_taken = |id: &String| self.plan.faults.iter().any(|fault| fault.id.as_ref() == Some(id));
        let numbered = (2..).map(|number| format!("{name}-{number}"));
        let id = [name.to_owned()].into_iter().chain(numbered).find(|id| !is_taken(id));

        self.plan.faults.push(Fault { id, start, spread: Duration::ZERO, end, action, refused: false });
        Span::Fault(self.plan.faults.len() as u32 - 1)
    }

    /// Keeps the requests of the client from all nodes for this time, so that nothing new is committed.
    pub(super) fn idle_for(&mut self, length: Duration) {
        self.begin("idle", Action::Starve { kind: Traffic::Requests, to: Target::All }, End::For(length));
    }

    /// The order that gives all nodes these options, of which it sets those with these names.
    pub(super) fn configure(&self, names: Vec<&'static str>, options: Options) -> Action {
        let raft = Box::new(Tuning { names, options });
        Action::Configure { target: Target::All, raft }
    }

    /// Sets an option to its present value several times in each election timeout, for this long.
    pub(super) fn configure_needlessly(&mut self, length: Duration) {
        let pause = self.conditions.timeouts(1).nanos() / 4;
        self.plan.storms.push(Storm {
            id: None,
            during: (self.now, self.now + length),
            trigger: None,
            every: Distribution::Constant(Duration::from_nanos(pause)),
            length: Distribution::Constant(Duration::from_nanos(pause / 2)),
            action: self.configure(vec!["max_batch_bytes"], self.plan.cluster.raft.clone()),
            is_automation: false,
        });
    }

    /// Adds a fault that hits some nodes for good, and expects the others to commit.
    pub(super) fn go_on_despite(&mut self, action: Action, hit: NodeSet) {
        self.begin("lasting", action, End::Never);
        self.go_on_without(hit);
    }

    /// Expects the cluster to commit although these nodes have faults for good.
    pub(super) fn go_on_without(&mut self, hit: NodeSet) {
        // Commands that were under way when the fault began prove nothing.
        self.wait(1);
        self.settle(Core::Nodes(except(self.nodes(), hit)));
        self.expect(Expectation::Progress { during: Span::Settle });

        // The client may wait for each of these nodes in vain.
        self.wait(hit.len().into());
    }

    /// Ends all faults, and expects the cluster to commit and every member to catch up.
    pub(super) fn recover(&mut self) {
        self.settle(Core::All);
        self.now += self.patience;
        self.expect(Expectation::Progress { during: Span::Settle });
        self.expect(Expectation::NoLaggards { within: self.patience });
    }

    /// Adds the last step, in which these nodes have no faults.
    pub(super) fn settle(&mut self, core: Core) {
        self.plan.settle = Some(Settle { core, ..Settle::at(self.now) });
        self.now += self.patience;
    }

    pub(super) fn expect(&mut self, expectation: Expectation) {
        self.plan.expectations.push(expectation);
    }

    /// Expects each operation that begins in this span to succeed before its client gives up. `Availability`
    /// would demand more: correct software may let a request wait for its next heartbeat.
    pub(super) fn expect_answers(&mut self, during: Span) {
        let at_most = self.plan.clients.as_ref().map(|clients| clients.timeout);
        self.expect(Expectation::Latency {
            of: Operations::All,
            clients: None,
            thousandths: 100_000,
            at_least: None,
            at_most,
            during,
        });
    }

    /// Expects an event at least once, at this node or at any.
    pub(super) fn expect_event(&mut self, event: Event, node: Option<NodeId>, during: Span) {
        self.expect(Expectation::Count { node, event, at_least: Some(1), at_most: None, during });
    }

    /// Expects that an event happens at no node.
    pub(super) fn expect_none(&mut self, event: Event, during: Span) {
        self.expect(Expectation::Count { node: None, event, at_least: None, at_most: Some(0), during });
    }

    pub(super) fn expect_same_leader(&mut self, during: Span) {
        self.expect(Expectation::LeaderChanges { at_least: None, at_most: Some(0), during });
    }

    /// Whether the drawn plan has such a fault. Its beginning may have been too short for it.
    pub(super) fn has_drawn(&self, is_wanted: impl Fn(&Action) -> bool) -> bool {
        self.conditions.plan.actions().any(is_wanted)
    }

    /// Whether the software does not say that it lacks this request.
    pub(super) fn is_supported(&self, action: &Action) -> bool {
        let (start, end) = (Start::At(self.now), End::Never);
        let faults = vec![Fault {
            id: None,
            start,
            spread: Duration::ZERO,
            end,
            action: action.clone(),
            refused: false,
        }];
        adapters::lacked(&Plan { faults, ..self.plan.clone() }, self.conditions.software).is_empty()
    }

    pub(super) fn nodes(&self) -> NodeSet {
        (1..=self.plan.cluster.nodes()).map(NodeId).collect()
    }

    /// The nodes that have been members, and were removed before the rest.
    pub(super) fn former_members(&self) -> NodeSet {
        self.rest.former_members(&self.plan)
    }

    /// Whether removed nodes may be raising their terms. Sticky members ignore them only while there is a
    /// leader, so such a node can spoil any election.
    pub(super) fn has_rivals(&self) -> bool {
        !self.plan.cluster.raft.pre_vote && !self.former_members().is_empty()
    }

    /// A random voter that does not lead.
    pub(super) fn follower(&mut self) -> Option<NodeId> {
        self.choose(without(self.rest.members.voters, self.rest.leader).iter())
    }

    /// A random member that the others can do without, and that does not lead.
    pub(super) fn needless_member(&mut self) -> Option<NodeId> {
        let Rest { leader, members, .. } = *self.rest;
        let others = without(members.all(), leader);
        self.choose(others.iter().filter(|node| members.is_quorum(without(members.all(), *node))))
    }

    /// As many random `candidates` as these members can do without.
    pub(super) fn minority(&mut self, members: Members, mut candidates: NodeSet) -> NodeSet {
        let (mut minority, mut others) = (NodeSet::EMPTY, members.all());
        while let Some(node) = self.choose(candidates.iter()) {
            candidates.remove(node);
            if members.is_quorum(without(others, node)) {
                others.remove(node);
                minority.insert(node);
            }
        }
        minority
    }

    /// Each of these nodes with a probability of one half.
    pub(super) fn some_of(&mut self, nodes: NodeSet) -> NodeSet {
        nodes.iter().filter(|_| self.one_in(2)).collect()
    }

    /// One of these at random; `None` if there is none.
    pub(super) fn choose<T>(&mut self, all: impl IntoIterator<Item = T>) -> Option<T> {
        let all: Vec<T> = all.into_iter().collect();
        let place = self.below(all.len().max(1) as u64);
        all.into_iter().nth(place as usize)
    }

    pub(super) fn one_in(&mut self, cases: u64) -> bool {
        self.below(cases) == 0
    }

    pub(super) fn below(&mut self, limit: u64) -> u64 {
        below(self.choices.word(), limit)
    }
}

pub(super) const fn with(mut nodes: NodeSet, node: NodeId) -> NodeSet {
    nodes.insert(node);
    nodes
}

pub(super) const fn without(mut nodes: NodeSet, node: NodeId) -> NodeSet {
    nodes.remove(node);
    nodes
}

/// The `nodes` that are not among the `others`.
pub(super) fn except(nodes: NodeSet, others: NodeSet) -> NodeSet {
    nodes.iter().filter(|node| !others.contains(*node)).collect()
}
