//! The states of nodes that a plan asks about. They are looked at after each event that may change one.
//!
//! Expectations get them as records. Faults that wait for nodes to stay in a state get a step in the agenda.

use super::World;
use super::fault_schedule::FaultEvent;
use super::faults::Faults;
use super::milestones::EventNodes;
use crate::collections::SortedMap;
use crate::host::Host;
use crate::ids::{Epoch, Index, NodeId, NodeSet};
use crate::plan::{Expectation, NodeState, Plan, Trigger};
use crate::replica::{Members, Role, System};
use crate::time::{Duration, Time};
use crate::trace::{Body, Observer};

#[derive(Clone)]
pub(super) struct States {
    /// The nodes that are in each state.
    holders: SortedMap<NodeState, NodeSet>,
    stays: Vec<Stay>,
    facts: Facts,
}

/// A condition on states that a fault waits for.
#[derive(Clone)]
struct Stay {
    /// A [`Trigger::Stays`] or a [`Trigger::InState`].
    event: Trigger,
    /// The node that has to stay in the state; `None` if nodes are counted.
    node: Option<NodeId>,
    state: NodeState,
    length: Duration,
    /// When it sets faults off next; `None` while it does not hold.
    due: Option<Time>,
}

impl Stay {
    /// Whether the condition holds if `holders` are the nodes in its state, of `count` nodes.
    fn holds(&self, holders: NodeSet, count: u32) -> bool {
        let Trigger::InState { nodes, at_least, at_most, .. } = self.event else {
            return self.node.is_some_and(|node| holders.contains(node));
        };
        let (found, all) =
            nodes.map_or((holders.len(), count), |it| (holders.intersection(it).len(), it.len()));
        let least = at_least.unwrap_or(if at_most.is_some() { 0 } else { all });
        (least..=at_most.unwrap_or(all)).contains(&found)
    }
}

/// What states depend on, besides the node's own process.
#[derive(Clone)]
struct Facts {
    /// The members according to the latest leader.
    members: Members,
    /// The last entry that the latest leader has compacted.
    compacted: Index,
    /// The highest commit index that any node has had.
    committed: Index,
    nodes: Vec<Progress>,
}

#[derive(Clone, Copy, Default)]
struct Progress {
    epoch: Epoch,
    /// The last entry that the node has applied, also if it is down.
    applied: Index,
    /// Whether it has applied an entry in the last event.
    has_advanced: bool,
    /// The highest commit index that it has had, also before a restart.
    committed: Index,
    /// The last entry in its log, also if it is down.
    last: Index,
    /// The entry with which its start is complete; `None` once it is.
    ready_at: Option<Index>,
}

impl States {
    pub(super) fn new(plan: &Plan) -> Option<Box<Self>> {
        let count = plan.cluster.nodes();
        let mut stays: Vec<Stay> = Vec::new();
        for event in plan.triggers() {
            if let Some((state, length)) = event.state()
                && stays.iter().all(|stay| stay.event != event)
            {
                let stay = |node| Stay { event, node, state, length, due: None };
                if event.has_node() {
                    stays.extend((1..=count).map(|node| stay(Some(NodeId(node)))));
                } else {
                    stays.push(stay(None));
                }
            }
        }
        let expected = plan.expectations.iter().filter_map(|it| match it {
            Expectation::InState { state, .. } => Some(*state),
            _ => None,
        });
        let holders: SortedMap<_, _> = expected
            .chain(plan.premises.iter().map(|premise| premise.state))
            .chain(stays.iter().map(|it| it.state))
            .chain(plan.conditions().filter_map(|it| it.1))
            .map(|state| (state, NodeSet::EMPTY))
            .collect();
        if holders.is_empty() && !plan.clients.as_ref().is_some_and(|clients| clients.discover_members) {
            return None;
        }
        let nodes = vec![Progress::default(); count as usize];
        let facts =
            Facts { members: plan.cluster.members(), compacted: Index::ZERO, committed: Index::ZERO, nodes };
        Some(Box::new(Self { holders, stays, facts }))
    }
}

impl Facts {
    fn update(&mut self, host: &Host) {
        let (Some(status), Some(applied)) = (host.status(), host.applied()) else { return };
        self.committed = self.committed.max(status.commit);
        let node = &mut self.nodes[host.id().slot()];
        (node.last, node.committed) = (status.last, node.committed.max(status.commit));
        if node.epoch != host.epoch() {
            (node.epoch, node.ready_at) = (host.epoch(), Some(self.committed.max(Index(1))));
        }
        node.has_advanced = !host.is_loading() && applied > node.applied;
        if !host.is_loading() {
            node.applied = applied;
            node.ready_at.take_if(|index| *index <= applied);
        }
    }

    fn holds(&self, state: NodeState, host: &Host, faults: &Faults<'_>) -> bool {
        let (id, status) = (host.id(), host.status());
        let Progress { applied, ready_at, last, committed, has_advanced, .. } = self.nodes[id.slot()];
        let lacks = |last: Index, entries: u32| last.0.saturating_sub(applied.0) >= u64::from(entries);
        match state {
            NodeState::Up => host.is_up(),
            NodeState::Down => !host.is_up(),
            NodeState::Paused => host.is_paused(),
            NodeState::Starting => host.is_up() && ready_at.is_some(),
            NodeState::Serving => {
                host.is_running() && ready_at.is_none() && last >= self.compacted && !faults.is_stopping(id)
            }
            NodeState::Leading => host.leads_in().is_some(),
            NodeState::Campaigning => {
                status.is_some_and(|it| matches!(it.role, Role::PreCandidate | Role::Candidate))
            }
            NodeState::Leaderless => status.is_some_and(|it| it.leader.is_none()),
            NodeState::LedBy(leader) => status.is_some_and(|it| it.leader == Some(leader)),
            NodeState::Voter => self.members.votes(id),
            NodeState::Learner => self.members.learns(id),
            NodeState::NoMember => !self.members.contains(id),
            NodeState::Lists(node) => host.members().is_some_and(|own| own.contains(node)),
            NodeState::Unlisted => host.members().is_some_and(|own| !own.contains(id)),
            NodeState::Joint => host.members().is_some_and(|own| own.is_joint()),
            NodeState::Behind(entries) => self.members.contains(id) && lacks(self.committed, entries),
            NodeState::Backlog(entries) => host.last_entry().is_some_and(|(_, last)| lacks(last, entries)),
            NodeState::NeedsSnapshot => self.members.contains(id) && last < self.compacted,
            NodeState::NoProgress => host.is_up() && !has_advanced,
            NodeState::LostEntries => host.is_up() && last < committed,
            NodeState::LogLength(entries) => host.log_length() >= u64::from(entries),
        }
    }
}

impl<O: Observer> World<'_, O> {
    /// Records the states that nodes have entered and left, and tells clients that discover members about
    /// them.
    #[cold]
    pub(super) fn update_states(&mut self) {
        // Most events concern one node or none, so only those are looked at.
        let milestones = &mut self.faults.milestones;
        let mut acted =
            std::mem::replace(&mut milestones.acted, milestones.watches_nodes.then_some(NodeSet::EMPTY));
        if acted.is_some_and(NodeSet::is_empty) {
            return;
        }
        let Some(mut states) = self.states.take() else { return };
        let States { holders, stays, facts } = &mut *states;

        // One node's commit can leave the others behind.
        let committed = facts.committed;
        let is_of_all = self.update_facts(facts, acted, !holders.is_empty())
            || facts.committed != committed
                && holders.iter().any(|(it, _)| matches!(it, NodeState::Behind(_)));
        acted.take_if(|_| is_of_all);

        let mut has_changed = acted.is_none();
        for (&state, holders) in holders.iter_mut() {
            for host in self.hosts.iter().filter(|host| acted.is_none_or(|acted| acted.contains(host.id()))) {
                let (node, holds) = (host.id(), facts.holds(state, host, &self.faults));
                if holds != holders.contains(node) {
                    has_changed = true;
                    if holds {
                        holders.insert(node)
                    } else {
                        holders.remove(node)
                    }
                    self.trace.event(self.now, node.into(), None, Body::StateChanged { state, holds });
                }

                // Progress lasts only until the next event.
                if let (NodeState::NoProgress, false, Some(next)) =
                    (state, holds, &mut self.faults.milestones.acted)
                {
                    next.insert(node);
                }
            }
        }
        for (place, stay) in (0..).zip(stays).take_while(|_| has_changed) {
            if !stay.holds(holders[&stay.state], self.plan.cluster.nodes()) {
                stay.due = None;
            } else if stay.due.is_none() {
                stay.due = Some(self.now + stay.length);
                self.schedule_fault_event(self.now + stay.length, FaultEvent::Stay(place));
            }
        }
        self.states = Some(states);
    }

    /// Takes the facts of the nodes that have `acted`, and those of the leader. Clients that discover members
    /// need no fact `of_nodes`. Returns whether the leader's facts have changed.
    fn update_facts(&mut self, facts: &mut Facts, acted: Option<NodeSet>, of_nodes: bool) -> bool {
        let compacted = facts.compacted;
        let has_acted = |host: &&Host| of_nodes && acted.is_none_or(|acted| acted.contains(host.id()));
        self.hosts.iter().filter(has_acted).for_each(|host| facts.update(host));

        let mut has_other_members = false;
        if let Some(leader) = self.highest_leader() {
            let host = &self.hosts[leader.slot()];
            facts.compacted = Index(facts.nodes[leader.slot()].last.0.saturating_sub(host.log_length()));
            if let Some(members) = host.members().filter(|members| *members != facts.members) {
                facts.members = members;
                has_other_members = true;
            }
        }
        let are_members_new =
            has_other_members || self.clients.first().is_some_and(|client| client.members.is_none());
        if are_members_new && self.plan.clients.as_ref().is_some_and(|clients| clients.discover_members) {
            self.tell_clients(&facts.members);
        }
        has_other_members || facts.compacted != compacted
    }

    /// Lets all clients ask these members from now on.
    fn tell_clients(&mut self, members: &Members) {
        // etcd's learners serve no clients.
        let only_voters = self.plan.cluster.system.is_some_and(System::spreads_requests);
        let serves = |id: &NodeId| if only_voters { members.votes(*id) } else { members.contains(*id) };

        // A forged entry may name nodes that don't exist.
        let serving = self.hosts.iter().map(Host::id).filter(serves).collect();
        self.clients.iter_mut().for_each(|client| client.members = Some(serving));
    }

    /// The watched states that a node was in after the last event.
    pub(super) fn states_of(&self, node: NodeId) -> Vec<NodeState> {
        let holders = self.states.iter().flat_map(|states| states.holders.iter());
        holders.filter(|(_, holders)| holders.contains(node)).map(|(state, _)| *state).collect()
    }

    /// Sets off the faults that wait for a condition, unless that has ended meanwhile.
    pub(super) fn end_stay(&mut self, place: u32) {
        let stay = &mut self.states.as_mut().expect("states are watched").stays[place as usize];
        if stay.due != Some(self.now) {
            return;
        }
        let (event, node, next) = (stay.event, stay.node, self.now + stay.length);
        stay.due = Some(next);
        self.set_off(event, EventNodes::new(node, None));
        self.schedule_fault_event(next, FaultEvent::Stay(place));
    }
}
