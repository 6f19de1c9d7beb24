//! The duties of a cluster at rest, each as faults and expectations of a scenario.

use super::conditions::{Conditions, OPERATIONS};
use super::rest::Rest;
use crate::liveness_bounds::event_limit::event_limit;
use crate::shrink::remove::target_for;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, Core, Edge, End, Event, Expectation, Fault, NodeState, Plan, Request, Settle, Shape, Span, Start,
    Target,
};
use squall_core::replica::{Members, ReadBy};
use squall_core::rng::{Rate, Stream, below};
use squall_core::time::{Duration, Time};
use squall_language::adapters;

/// A log that is compacted about every ten entries never has this many.
const LONG_LOG: u32 = 60;

/// With more drift of the clocks, a lease may be too short for two reads.
const MOST_DRIFT_PPM: u32 = 200_000;

/// The name of the changes that other software has only if it offers them.
const MORE_CHANGES: &str = "AddVoter, Demote, SetVoters";

/// Something that a cluster at rest owes.
#[derive(Clone, Copy, Debug)]
pub(super) enum Duty {
    Serve,
    OutliveFault,
    ChangeMembers,
    Transfer,
    KeepLeader,
    MakeWay,
    Compact,
}

impl Duty {
    /// Changes of members have the most forms, so they are chosen three times as often.
    pub(super) const ALL: [Self; 9] = [
        Self::Serve,
        Self::OutliveFault,
        Self::ChangeMembers,
        Self::ChangeMembers,
        Self::ChangeMembers,
        Self::Transfer,
        Self::KeepLeader,
        Self::MakeWay,
        Self::Compact,
    ];
}

/// Writes the scenario of a duty, step by step.
pub(super) struct Script<'a> {
    plan: Plan,
    conditions: &'a Conditions,
    rest: &'a Rest,
    /// When the next step begins.
    now: Time,
    /// The time that a step may take.
    patience: Duration,
    choices: Stream,
}

impl<'a> Script<'a> {
    /// Goes on from the `beginning` of a run. Each step gets `patience` of the longest election timeouts.
    pub(super) fn new(
        beginning: &Plan,
        conditions: &'a Conditions,
        rest: &'a Rest,
        patience: u64,
        choices: Stream,
    ) -> Self {
        let next_millisecond = Duration::from_millis(rest.since.nanos() / 1_000_000 + 1);
        Self {
            plan: Plan { settle: None, ..beginning.clone() },
            conditions,
            rest,
            now: Time::ZERO + next_millisecond,
            patience: conditions.timeouts(patience),
            choices,
        }
    }

    /// The scenario that demands a duty; `None` if this cluster or this software does not owe it. Every
    /// cluster owes [`Duty::Serve`].
    pub(super) fn demanding(mut self, duty: Duty) -> Option<Plan> {
        let demand = match duty {
            Duty::Serve => self.serve(),
            Duty::OutliveFault => self.outlive_fault()?,
            _ if !self.conditions.claims_features() => return None,
            Duty::ChangeMembers => self.change_members()?,
            Duty::Transfer => self.transfer()?,
            Duty::KeepLeader => self.keep_leader()?,
            Duty::MakeWay => self.make_way()?,
            Duty::Compact => self.compact()?,
        };
        self.plan.about = format!("{} Once the cluster is at rest, {demand}.", self.plan.about);
        self.plan.duration = self.now.since(Time::ZERO);
        self.plan.events = event_limit(&self.plan);
        Some(self.plan)
    }

    /// Each member is asked for a write and a read. Reads are answered in the way that the options say.
    fn serve(&mut self) -> &'static str {
        self.plan.settle = Some(Settle::at(self.now));

        // A leader may get its lease only for a read, so a second one follows within that lease.
        let pause = Duration::from_nanos(self.conditions.timeouts(1).nanos() / OPERATIONS);
        for member in self.rest.members.all().iter() {
            for request in [Request::put, Request::get, Request::get] {
                self.now += pause;
                self.plan.extras.requests.push(request(self.now, member, 0));
            }
        }
        self.now += self.conditions.timeouts(2);
        self.expect(Expectation::Availability {
            at_least: Some(Rate::ONE),
            at_most: None,
            during: Span::Settle,
        });

        // A leader that has tried to hand over may do without its lease for the rest of its term.
        let reads = self.plan.cluster.raft.reads;
        let keeps_lease =
            !self.plan.actions().any(Action::transfers) && reads.max_drift_ppm <= MOST_DRIFT_PPM;
        let at_leader = match reads.by {
            ReadBy::Index => Some(Event::IndexRead),
            ReadBy::Lease => keeps_lease.then_some(Event::LeaseRead),
            ReadBy::Log | ReadBy::Local => None,
        };
        if let Some(at_leader) = at_leader.filter(|_| self.conditions.claims_features()) {
            self.expect(happens(at_leader, None, Span::Settle));

            let others = without(self.rest.members.all(), self.rest.leader);
            for follower in others.iter().filter(|_| reads.at_followers) {
                self.expect(happens(Event::FollowerRead, Some(follower), Span::Settle));
            }
        }
        "every member has to serve a write and a read"
    }

    /// A minority gets a fault for good: any that a correct Raft with these options survives.
    fn outlive_fault(&mut self) -> Option<&'static str> {
        let members = self.rest.members;
        let minority = self.minority(members, members.voters);
        let target = Some(minority).filter(|nodes| !nodes.is_empty()).map(target_for)?;
        let mut faults = vec![
            Action::Crash(target),
            Action::Pause(target),
            Action::Mute(target),
            Action::Partition(Shape::Isolate(target)),
        ];

        // A deaf follower campaigns for ever. A deaf leader keeps its followers, unless it steps down.
        let raft = &self.conditions.plan.cluster.raft;
        let frees_followers = raft.check_quorum || !minority.contains(self.rest.leader);
        if self.conditions.claims_features() && raft.pre_vote && frees_followers {
            faults.push(Action::Deaf(target));
        }

        // A profile that leaves a kind of fault out may be for software that can't stand it.
        faults.retain(|fault| self.has_drawn(|drawn| drawn.kind() == fault.kind()));
        let fault = self.choose(faults)?;
        self.go_on_despite(fault, minority);
        Some("a quorum has to go on committing while the other voters have a fault")
    }

    /// A valid change ends, and then the new members work without all nodes that they don't need.
    fn change_members(&mut self) -> Option<&'static str> {
        // Some implementations leave a joint configuration only when they are asked to.
        let awaits_operator = self.rest.members.is_joint() && self.conditions.is_foreign;
        if !self.has_drawn(Action::changes_members) || awaits_operator {
            return None;
        }
        let changes = self.valid_changes();
        let (change, after) = self.choose(changes)?;
        self.step("change", change, self.patience);
        let learners = Some(after.learners).filter(|learners| !learners.is_empty());
        self.expect(Expectation::Members { voters: after.voters, learners });

        // Only old voters are left out of the quorum, so it needs every new one.
        let minority = self.minority(after, after.voters.intersection(self.rest.members.voters));
        let needless: NodeSet =
            self.nodes().filter(|node| !after.votes(*node)).chain(minority.iter()).collect();
        if !needless.is_empty() {
            self.go_on_despite(Action::Crash(target_for(needless)), needless);
        }
        Some("a valid change of members has to end, and the new voters have to work without the old ones")
    }

    /// The changes that a leader has no reason to refuse, each with the members after it.
    fn valid_changes(&mut self) -> Vec<(Action, Members)> {
        let Members { voters, learners, .. } = self.rest.members;
        let members = |voters, learners| Members { voters, learners, outgoing: NodeSet::EMPTY };
        let Some(old) = self.choose(voters.iter()) else { return Vec::new() };
        let others = without(voters, old);
        let (mut usual, mut more) = (Vec::new(), Vec::new());

        if !others.is_empty() {
            usual.push((Action::Remove(Target::Node(old)), members(others, learners)));
            more.push((Action::Demote(Target::Node(old)), members(others, with(learners, old))));
        }
        if let Some(learner) = self.choose(learners.iter()) {
            let left = without(learners, learner);
            usual.push((Action::Promote(Target::Node(learner)), members(with(voters, learner), left)));
            usual.push((Action::Remove(Target::Node(learner)), members(voters, left)));
        }
        if let Some(new) = self.choose(self.rest.spares.iter()) {
            usual.push((Action::AddLearner(Target::Node(new)), members(voters, with(learners, new))));
            usual.push((
                Action::Replace { old: Target::Node(old), new },
                members(with(others, new), learners),
            ));
            more.push((Action::AddVoter(Target::Node(new)), members(with(voters, new), learners)));

            let mostly_new = with(self.rest.spares, old);
            more.push((Action::SetVoters(target_for(mostly_new)), members(mostly_new, learners)));
        }

        if !self.conditions.is_foreign || self.conditions.software.offers().contains(&MORE_CHANGES) {
            usual.extend(more);
        }
        usual.retain(|(change, _)| self.is_supported(change));
        usual
    }

    /// The leader hands over to another voter, which then commits.
    fn transfer(&mut self) -> Option<&'static str> {
        // In raft-rs voters refuse a successor of a lower priority, which is a lawful meaning of priorities.
        if !self.plan.cluster.priorities.is_empty() && !self.conditions.is_squalls_raft() {
            return None;
        }
        let successor = self.follower().filter(|_| self.has_drawn(Action::transfers))?;
        let during = self.step("transfer", Action::Transfer(Target::Node(successor)), self.patience);
        self.expect(Expectation::LeaderChanges { at_least: Some(1), at_most: None, during });
        self.expect(happens(Event::LeaderElected, Some(successor), during));

        self.settle(Core::All);
        self.expect(Expectation::Progress { during: Span::Settle });
        Some("a leadership transfer has to succeed")
    }

    /// A follower stops hearing the leader for some timeouts, and does not depose it.
    fn keep_leader(&mut self) -> Option<&'static str> {
        let Rest { leader, members, .. } = *self.rest;
        let follower = self.follower().filter(|node| members.is_quorum(without(members.all(), *node)))?;
        let raft = &self.conditions.plan.cluster.raft;

        // In etcd's Raft only a sticky voter refuses a pre-vote for the sake of its leader. Other voters
        // refuse it only because the follower has missed a write.
        let voters_are_loyal = raft.sticky || raft.pre_vote && self.conditions.is_squalls_raft();
        let link = Edge { from: Target::Node(leader), to: Target::Node(follower), one_way: false };
        let from_leader = voters_are_loyal.then(|| Shape::Cut(vec![link]));
        let from_all = raft.pre_vote.then_some(Shape::Isolate(Target::Node(follower)));
        let shape = self.choose(from_leader.into_iter().chain(from_all))?;
        self.plan.extras.requests.push(Request::put(self.now + self.conditions.timeouts(1), leader, 0));

        let during = self.step("absence", Action::Partition(shape), self.conditions.timeouts(4));
        let leader_stays = |during| Expectation::LeaderChanges { at_least: None, at_most: Some(0), during };
        self.expect(leader_stays(during));

        // Without pre-vote the follower has raised its term, and its first answer deposes even a sticky
        // leader (thesis, section 9.6).
        if !raft.pre_vote {
            return Some("a follower that has lost its leader must not depose it, since voters are sticky");
        }
        self.settle(Core::All);
        self.expect(leader_stays(Span::Settle));
        Some("a follower that leaves and returns must not depose the leader, since it asks for pre-votes")
    }

    /// With check-quorum, a leader that hears nobody lets the others elect a new one. It need not step down
    /// for that: openraft's leader only pauses its heartbeats.
    fn make_way(&mut self) -> Option<&'static str> {
        let Rest { leader, members, .. } = *self.rest;
        if !self.plan.cluster.raft.check_quorum || !members.is_quorum(without(members.all(), leader)) {
            return None;
        }
        let during = self.step("deaf-leader", Action::Deaf(Target::Node(leader)), self.patience);
        self.expect(happens(Event::LeaderElected, None, during));
        Some("a leader that hears nobody has to make way, since it checks its quorum")
    }

    /// Nodes go on taking snapshots, and their logs stay short.
    fn compact(&mut self) -> Option<&'static str> {
        self.plan.cluster.raft.snapshot_every?;

        // About half of the operations write, so an uncompacted log gets too long in this time.
        self.now += self.conditions.timeouts(3 * u64::from(LONG_LOG) / OPERATIONS) + self.patience;
        self.settle(Core::All);
        self.expect(happens(Event::SnapshotTaken, None, Span::Settle));

        // Other software may keep any number of entries behind a snapshot.
        if !self.conditions.is_foreign {
            self.expect(Expectation::InState {
                state: NodeState::LogLength(LONG_LOG),
                nodes: Some(self.rest.members.all()).filter(|_| self.plan.members_vary()),
                at_least: None,
                at_most: Some(0),
                lasting: None,
                during: Span::Settle,
            });
        }
        Some("its nodes have to take snapshots, and compact their logs")
    }

    /// Adds a fault that lasts for this time, and returns its span.
    fn step(&mut self, name: &str, action: Action, length: Duration) -> Span {
        self.plan.faults.push(named_fault(name, self.now, End::For(length), action));
        self.now += length;
        Span::Fault(self.plan.faults.len() as u32 - 1)
    }

    /// Adds a fault that hits some nodes for good, and expects the others to commit.
    fn go_on_despite(&mut self, action: Action, hit: NodeSet) {
        self.plan.faults.push(named_fault("lasting", self.now, End::Never, action));

        // Commands that were under way when the fault began prove nothing.
        self.now += self.conditions.timeouts(1);
        self.settle(Core::Nodes(self.nodes().filter(|node| !hit.contains(*node)).collect()));
        self.expect(Expectation::Progress { during: Span::Settle });

        // The client may wait for each of these nodes in vain.
        self.now += self.conditions.timeouts(hit.len().into());
    }

    /// Adds the last step, in which these nodes have no faults.
    fn settle(&mut self, core: Core) {
        self.plan.settle = Some(Settle { core, ..Settle::at(self.now) });
        self.now += self.patience;
    }

    fn expect(&mut self, expectation: Expectation) {
        self.plan.expectations.push(expectation);
    }

    /// Whether the drawn plan has such a fault. Its beginning may have been too short for it.
    fn has_drawn(&self, is_wanted: impl Fn(&Action) -> bool) -> bool {
        self.conditions.plan.actions().any(is_wanted)
    }

    fn is_supported(&self, action: &Action) -> bool {
        let faults = vec![named_fault("request", self.now, End::Never, action.clone())];
        adapters::lacked(&Plan { faults, ..self.plan.clone() }, self.conditions.software).is_empty()
    }

    fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.plan.cluster.nodes()).map(NodeId)
    }

    /// A random voter that does not lead.
    fn follower(&mut self) -> Option<NodeId> {
        self.choose(without(self.rest.members.voters, self.rest.leader).iter())
    }

    /// As many random `candidates` as these members can do without.
    fn minority(&mut self, members: Members, mut candidates: NodeSet) -> NodeSet {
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

    /// One of these at random; `None` if there is none.
    fn choose<T>(&mut self, all: impl IntoIterator<Item = T>) -> Option<T> {
        let all: Vec<T> = all.into_iter().collect();
        let place = below(self.choices.word(), all.len().max(1) as u64);
        all.into_iter().nth(place as usize)
    }
}

fn named_fault(name: &str, at: Time, end: End, action: Action) -> Fault {
    Fault { id: Some(name.into()), start: Start::At(at), spread: Duration::ZERO, end, action }
}

/// Expects an event at least once, at this node or at any.
const fn happens(event: Event, node: Option<NodeId>, during: Span) -> Expectation {
    Expectation::Count { node, event, at_least: Some(1), at_most: None, during }
}

const fn with(mut nodes: NodeSet, node: NodeId) -> NodeSet {
    nodes.insert(node);
    nodes
}

const fn without(mut nodes: NodeSet, node: NodeId) -> NodeSet {
    nodes.remove(node);
    nodes
}
