//! The states of nodes that a plan asks about. They are looked at after each event.
//!
//! Expectations get them as records. Faults that wait for a node to stay in a state get a step in the agenda.

use super::World;
use super::agenda::Step;
use crate::host::Host;
use crate::ids::{Epoch, Index, NodeId, NodeSet};
use crate::plan::{Expectation, NodeState, Plan, Trigger};
use crate::replica::{Members, Role};
use crate::time::{Duration, Time};
use crate::trace::{Body, Observer};
use std::collections::{BTreeMap, BTreeSet};

/// The time between two nodes that set off the same trigger. A storm would ignore the second one if it came sooner.
const APART: Duration = Duration::from_millis(1);

pub(super) struct States {
    /// The nodes that are in each state.
    holders: BTreeMap<NodeState, NodeSet>,
    stays: Vec<Stay>,
    facts: Facts,
}

/// A [`Trigger::Stays`].
struct Stay {
    state: NodeState,
    length: Duration,
    /// When each node sets it off next; `None` if the node is not in the state.
    due: Vec<Option<Time>>,
    /// No node sets it off before this time.
    free_from: Time,
}

/// What states depend on, besides the node's own process.
struct Facts {
    /// The members according to the latest leader.
    members: Members,
    /// The highest commit index that any node has had.
    committed: Index,
    nodes: Vec<Progress>,
}

#[derive(Clone, Copy, Default)]
struct Progress {
    epoch: Epoch,
    /// The last entry that the node has applied, also if it is down.
    applied: Index,
    /// The entry with which its start is complete; `None` once it is.
    ready_at: Option<Index>,
}

impl States {
    pub(super) fn new(plan: &Plan) -> Option<Box<Self>> {
        let stays: BTreeSet<_> = plan
            .triggers()
            .filter_map(
                |it| if let Trigger::Stays(state, length) = it { Some((state, length)) } else { None },
            )
            .collect();
        let expected = plan.expectations.iter().filter_map(|it| match it {
            Expectation::InState { state, .. } => Some(*state),
            _ => None,
        });
        let holders: BTreeMap<_, _> =
            expected.chain(stays.iter().map(|it| it.0)).map(|state| (state, NodeSet::EMPTY)).collect();
        if holders.is_empty() && !plan.extras.discover_members {
            return None;
        }
        let count = plan.cluster.nodes() as usize;
        let stay = |(state, length)| Stay { state, length, due: vec![None; count], free_from: Time::ZERO };
        let nodes = vec![Progress::default(); count];
        let facts = Facts { members: plan.cluster.members(), committed: Index::ZERO, nodes };
        Some(Box::new(Self { holders, stays: stays.into_iter().map(stay).collect(), facts }))
    }
}

impl Facts {
    fn update(&mut self, host: &Host) {
        let (Some(status), Some(applied)) = (host.status(), host.applied()) else { return };
        self.committed = self.committed.max(status.commit);
        let node = &mut self.nodes[host.id().slot()];
        if node.epoch != host.epoch() {
            (node.epoch, node.ready_at) = (host.epoch(), Some(self.committed.max(Index(1))));
        }
        if !host.is_loading() {
            node.applied = applied;
            node.ready_at.take_if(|index| *index <= applied);
        }
    }

    fn holds(&self, state: NodeState, host: &Host) -> bool {
        let (id, status) = (host.id(), host.status());
        let Progress { applied, ready_at, .. } = self.nodes[id.slot()];
        let lacks = |last: Index, entries: u32| last.0.saturating_sub(applied.0) >= u64::from(entries);
        match state {
            NodeState::Up => host.is_up(),
            NodeState::Down => !host.is_up(),
            NodeState::Paused => host.is_paused(),
            NodeState::Starting => host.is_up() && ready_at.is_some(),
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
            NodeState::Joint => host.members().is_some_and(|own| own.is_joint()),
            NodeState::Behind(entries) => self.members.contains(id) && lacks(self.committed, entries),
            NodeState::Backlog(entries) => host.last_entry().is_some_and(|(_, last)| lacks(last, entries)),
            NodeState::LogLength(entries) => host.log_length() >= u64::from(entries),
        }
    }
}

impl<O: Observer> World<'_, O> {
    /// Records the states that nodes have entered and left, and tells clients that discover members about them.
    #[cold]
    pub(super) fn update_states(&mut self) {
        let Some(mut states) = self.states.take() else { return };
        let States { holders, stays, facts } = &mut *states;
        self.hosts.iter().for_each(|host| facts.update(host));
        if self.highest_leader().is_some() {
            facts.members = self.members();
        }
        if self.plan.extras.discover_members {
            // A forged entry may name nodes that don't exist.
            let members =
                Some(self.hosts.iter().map(Host::id).filter(|id| facts.members.contains(*id)).collect());
            if self.clients.first().is_some_and(|client| client.members != members) {
                self.clients.iter_mut().for_each(|client| client.members = members);
            }
        }
        for (&state, holders) in holders {
            let after = self.hosts.iter().filter(|host| facts.holds(state, host)).map(Host::id).collect();
            let before = std::mem::replace(holders, after);
            for node in before.union(after).iter().filter(|it| before.contains(*it) != after.contains(*it)) {
                let holds = after.contains(node);
                self.trace.event(self.now, node.into(), None, Body::StateChanged { state, holds });
                for (place, stay) in (0..).zip(&mut *stays).filter(|(_, stay)| stay.state == state) {
                    let due = self.now + stay.length;
                    stay.due[node.slot()] = holds.then_some(due);
                    if holds {
                        self.schedule_step(due, Step::Stay(place, node));
                    }
                }
            }
        }
        self.states = Some(states);
    }

    /// Sets off the faults that wait for a stay, unless the node has left the state meanwhile.
    pub(super) fn end_stay(&mut self, place: u32, node: NodeId) {
        let stay = &mut self.states.as_mut().expect("states are watched").stays[place as usize];
        if stay.due[node.slot()] != Some(self.now) {
            return;
        }
        let is_free = stay.free_from <= self.now;
        let next = if is_free { self.now + stay.length } else { stay.free_from };
        stay.due[node.slot()] = Some(next);
        if is_free {
            stay.free_from = self.now + APART;
            let event = Trigger::Stays(stay.state, stay.length);
            self.trigger(event, node, None);
        }
        self.schedule_step(next, Step::Stay(place, node));
    }
}
