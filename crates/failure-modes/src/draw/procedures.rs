//! The steps of an operator's routine work, by the manual of the cluster's system or else by the Raft thesis.
//!
//! **The operator does nothing wrong.** Each step waits for the state that the manual asks for, and is
//! repeated until it is done: it is a storm that a node's state sets off. So a refusal only delays the work,
//! and work that is not done by the end of the schedule is a weakness of the cluster.

use super::script::{DrawnFaults, compaction, fault, hits_leader, numbered, on, part_of};
use crate::cluster::schedule::Schedule;
use crate::modes::mode::{Aim, Mode, Procedure};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::NodeState::{self, Learner, LedBy, Lists, NoMember, Serving, Voter};
use squall_core::plan::{
    Action, End, Event, Expectation, Implementation, Milestone, Plan, Span, Start, Storm, StormId,
    StormTrigger, Target, Trigger,
};
use squall_core::replica::LostDisk;
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};

/// This many voters restart in turn. Further ones would only repeat what these show.
pub(crate) const TURNS: usize = 3;

/// Real servers go by their connections, which take some seconds to find a peer dead.
const DETECTION_BY_SYSTEMS: Duration = Duration::from_secs(6);

impl Procedure {
    /// Fits a run's cluster and schedule to it. Returns the member that it is about.
    pub(super) fn prepare(
        self,
        plan: &mut Plan,
        schedule: &mut Schedule,
        order: &[u32],
        round: u64,
    ) -> NodeId {
        // Triggers name nodes by number, so the run has to know who leads.
        let cluster = &mut plan.cluster;
        let may_lead = |node: &NodeId| !cluster.is_witness(*node) && !cluster.joiners.contains(*node);
        let candidates = Vec::from_iter(order.iter().copied().map(NodeId).filter(may_lead));
        let leader = cluster.first_leader.or(candidates.first().copied()).unwrap_or(NodeId(order[0]));
        let needs_follower = self == Self::HandOver || !hits_leader(round);
        let member = candidates.into_iter().find(|node| *node != leader && needs_follower).unwrap_or(leader);
        cluster.first_leader = Some(leader);

        let patience = schedule.catch_up.patience().unwrap_or_default();
        match self {
            Self::HandOver => {}
            Self::RestartInTurn => {
                let turn = absence(schedule) + schedule.catch_up.transfer + schedule.timeout;
                let [usual, more] = [turn, patience].map(|time| time.saturating_mul(TURNS as u64));
                *schedule = schedule.with_faults_for(usual).with_time_to_finish(more);
            }
            Self::Replace { .. } | Self::Rebuild => {
                let of_system = cluster.system.map(|system| system.operations().longest_wait());
                let waits = detection(plan, schedule) + patience + of_system.unwrap_or_default();
                *schedule = schedule.with_time_to_finish(waits);

                if self == Self::Rebuild && rejoins(plan) {
                    // The system lets it vote with an empty disk. As always, no data may be lost.
                    plan.strict.safety = false;
                } else {
                    // Clients hear of the new member when it is added, and forget the old one.
                    plan.add_spare_beside(member);
                    plan.change_clients(|clients| clients.discover_members = true);
                }
            }
        }
        member
    }

    /// Its size in words.
    pub(super) fn size(self, schedule: &Schedule) -> String {
        match self {
            Self::Replace { .. } => format!("a new member that starts {} late", lateness(schedule)),
            Self::Rebuild => "one disk".into(),
            Self::HandOver => format!("{} for the successor to lead", schedule.timeout),
            Self::RestartInTurn => format!("{TURNS} voters for {} each", absence(schedule)),
        }
    }
}

/// Writes the script of a procedure that begins at `start`.
pub(super) struct Operator<'a> {
    pub(super) mode: &'a Mode,
    pub(super) aim: &'a Aim<'a>,
    pub(super) schedule: Schedule,
    pub(super) start: Time,
}

impl Operator<'_> {
    pub(super) fn script(&self, procedure: Procedure) -> DrawnFaults {
        let Schedule { timeout, healed, end, judged, .. } = self.schedule;
        match procedure {
            Procedure::Replace { is_down } => self.replace(is_down),
            Procedure::Rebuild if rejoins(self.aim.plan) => DrawnFaults {
                faults: vec![self.mode.fault(self.aim, self.start..healed)],
                rules: Vec::new(),
                outcome: Vec::from([Serving, Voter].map(|it| reaches(self.old(), it, judged, (healed, end)))),
            },
            Procedure::Rebuild => self.rebuild_with_new_id(),
            Procedure::HandOver => DrawnFaults {
                faults: vec![self.mode.fault(self.aim, self.start..self.start + timeout)],
                rules: Vec::new(),
                outcome: vec![Expectation::NoFailedTransfer { within: timeout }],
            },
            Procedure::RestartInTurn => self.restart_in_turn(),
        }
    }

    /// The new member comes first, and the old one goes once the new one votes and serves.
    fn replace(&self, is_down: bool) -> DrawnFaults {
        let (plan, old, new) = (self.aim.plan, self.old(), self.aim.newcomer());
        let begin = if is_down { self.start + detection(plan, &self.schedule) } else { self.start };
        let addition = self.aim.addition();
        let votes_at_once = matches!(addition, Action::AddVoter(_));

        let mut script = self.with_newcomer(begin, !is_down);
        let mut repeat =
            |id, event, only, action| script.rules.push(self.rule(id, begin, event, only, action));
        repeat("operator-adds", self.stays(NoMember), Some((new, None)), addition);
        if !votes_at_once {
            repeat(
                "operator-promotes",
                self.stays(Learner),
                Some((new, Some(Serving))),
                Action::Promote(Target::Node(new)),
            );
        }
        let last_condition = if votes_at_once { Serving } else { Voter };
        let removal = Action::Remove(Target::Node(old));
        repeat(
            "operator-removes",
            self.stays(Lists(old)),
            Some((new, Some(last_condition))),
            removal.clone(),
        );

        // A system may find one more voter too many beside a dead one. Its manual then has that one go first.
        if is_down && votes_at_once {
            repeat("operator-removes-first", Trigger::ChangeRefused, None, removal);
        }
        if plan.imitated_system().is_some_and(|system| system.operations().keeps_own_vote()) {
            let handover = self.aim.handover(Target::Node(new));
            repeat("operator-hands-over", self.stays(Voter), Some((new, Some(LedBy(old)))), handover);
        }

        // A removed node that runs on may campaign, or be let in again.
        if !is_down {
            let removed =
                on(all_in(NoMember, [old], self.schedule.heartbeat.min(self.pause())), 1, self.start);
            script.faults.push(fault("shutdown", removed, End::Never, Action::Crash(Target::Node(old))));
        }
        script
    }

    /// The member has forgotten its votes, so it is removed, and joins as a learner with another id.
    fn rebuild_with_new_id(&self) -> DrawnFaults {
        let (old, new) = (self.old(), self.aim.newcomer());
        let begin = self.start + detection(self.aim.plan, &self.schedule);
        // A cluster's own learners may take up all places for one.
        let has_learners = self.aim.plan.cluster.learners > 0;
        let addition = if has_learners { self.aim.addition() } else { Action::AddLearner(Target::Node(new)) };

        let mut script = self.with_newcomer(begin, false);
        let mut repeat =
            |id, event, only, action| script.rules.push(self.rule(id, begin, event, only, action));
        repeat("operator-removes", self.stays(Voter), Some((old, None)), Action::Remove(Target::Node(old)));
        repeat("operator-adds", all_in(NoMember, [old, new], self.pause()), None, addition);
        repeat(
            "operator-promotes",
            self.stays(Learner),
            Some((new, Some(Serving))),
            Action::Promote(Target::Node(new)),
        );
        script
    }

    /// The mode's own step, and a new member that is added from `begin` on, and has to take the old one's
    /// place. Unless that step `is_request`, it takes the old one away for good.
    fn with_newcomer(&self, begin: Time, is_request: bool) -> DrawnFaults {
        let boot = begin + lateness(&self.schedule);
        let (plan, new) = (self.aim.plan, self.aim.newcomer());
        let mut first = self.mode.fault(self.aim, self.start..boot);
        if !is_request {
            first.end = End::Never;
        }
        let late_start = Action::Crash(Target::Node(new));
        let mut faults =
            vec![first, fault("late-start", Start::At(Time::ZERO), End::Until(boot), late_start)];

        // Other software compacts its log only when it sees fit.
        if plan.cluster.raft.snapshot_every.is_some() && plan.cluster.implementation == Implementation::Squall
        {
            let before = Time::from_nanos(boot.nanos() - self.pause().nanos());
            faults.extend(compaction(plan, Start::At(before), End::Until(boot)));
        }

        let span = (boot, self.schedule.end);
        let states = [(new, Serving), (new, Voter), (self.old(), NoMember)];
        let outcome = Vec::from(states.map(|(node, state)| reaches(node, state, self.pause(), span)));
        DrawnFaults { faults, rules: Vec::new(), outcome }
    }

    fn restart_in_turn(&self) -> DrawnFaults {
        let (plan, Schedule { timeout, judged, end, .. }) = (self.aim.plan, self.schedule);
        let all_serve = all_in(Serving, plan.cluster.members().voters.iter(), timeout);
        let (absence, lead) = (absence(&self.schedule), part_of(judged, 2));

        let (mut stops, mut compactions) = (Vec::new(), Vec::new());
        for (place, node) in (0..).zip(&self.aim.order[..TURNS]) {
            // Each time that all serve again sets the next stop off.
            let start = match place {
                0 => Start::At(self.start),
                _ => on(all_serve, place.into(), self.start + Duration::from_millis(1)),
            };
            let aim = Aim { nodes: NodeSet::from_iter([NodeId(*node)]), ..*self.aim };
            stops.push(fault(self.mode.name, start, End::For(absence), (self.mode.action)(&aim)));

            let after = Duration::from_nanos(absence.nanos() - lead.nanos());
            let before_return = Start::When { milestone: Milestone::Fault(place), after };
            compactions.push(compaction(plan, before_return, End::For(lead)));
        }

        let stops = stops.into_iter().zip(1..).map(|(stop, number)| numbered(stop, number));
        let compactions = compactions
            .into_iter()
            .zip(1..)
            .flat_map(|(steps, number)| steps.map(|step| numbered(step, number)));
        let last_is_back = Expectation::Count {
            node: Some(NodeId(self.aim.order[TURNS - 1])),
            event: Event::NodeRestarted,
            at_least: Some(1),
            at_most: None,
            during: Span::Between(self.start, end),
        };
        DrawnFaults {
            faults: stops.chain(compactions).collect(),
            rules: Vec::new(),
            outcome: vec![last_is_back],
        }
    }

    /// A step that is taken at each `event` after `begin`, or `only` at those of one node in some state.
    fn rule(
        &self,
        id: &str,
        begin: Time,
        event: Trigger,
        only: Option<(NodeId, Option<NodeState>)>,
        action: Action,
    ) -> Storm {
        let (node, state) = only.unzip();
        let after = Distribution::Constant(Duration::ZERO);
        Storm {
            id: Some(StormId::new(id)),
            during: (begin + self.pause(), self.schedule.end),
            trigger: Some(StormTrigger { event, node, state: state.flatten(), after, per_node: false }),
            every: Distribution::Constant(self.pause()),
            length: Distribution::Constant(Duration::from_millis(1)),
            action,
            is_automation: false,
        }
    }

    fn stays(&self, state: NodeState) -> Trigger {
        Trigger::Stays(state, self.pause())
    }

    /// The time between two looks at the cluster. It is too short for a removed node to campaign.
    fn pause(&self) -> Duration {
        part_of(self.schedule.shortest_timeout, 2).max(Duration::from_millis(1))
    }

    fn old(&self) -> NodeId {
        self.aim.nodes.iter().next().expect("a procedure is about one member")
    }
}

/// The event that all these nodes have been in a state for some time.
fn all_in(state: NodeState, nodes: impl IntoIterator<Item = NodeId>, lasting: Duration) -> Trigger {
    Trigger::InState { state, nodes: Some(NodeSet::from_iter(nodes)), at_least: None, at_most: None, lasting }
}

/// Expects a node to be in a state for some time within a span.
fn reaches(node: NodeId, state: NodeState, lasting: Duration, (from, to): (Time, Time)) -> Expectation {
    Expectation::InState {
        state,
        nodes: Some(NodeSet::from_iter([node])),
        at_least: None,
        at_most: None,
        lasting: Some(lasting),
        during: Span::Between(from, to),
    }
}

/// Whether a member with an empty disk gets back in by itself.
fn rejoins(plan: &Plan) -> bool {
    plan.imitated_system().is_some_and(|system| system.operations().lost_disk != LostDisk::StaysDown)
}

/// The time after which both the operator and the cluster know that a member is dead.
fn detection(plan: &Plan, schedule: &Schedule) -> Duration {
    schedule
        .timeout
        .saturating_mul(2)
        .max(plan.cluster.system.map_or(Duration::ZERO, |_| DETECTION_BY_SYSTEMS))
}

/// How late a new member starts. That is longer than any wait which the goal allows.
fn lateness(schedule: &Schedule) -> Duration {
    part_of(schedule.long(), 2) + schedule.timeout
}

/// For how long a restarted member is away: for a failover, and for some writes that it misses.
fn absence(schedule: &Schedule) -> Duration {
    schedule.timeout.saturating_mul(2) + schedule.judged
}
