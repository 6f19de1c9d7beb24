//! Proposes to do all of the operator's steps, but further apart, in another order, or after a preparation.
//!
//! Unlike a fault, the operator's own work can be foreseen, so these remedies may act before the trouble.

use super::case::{REACTION, action_at, is_down_for_good, leader_at, members_at, rounded};
use super::measures::Kind;
use super::proposals::Proposals;
use super::put_off::recovery_time;
use super::script::{OperatorStep, name_of, operator_steps};
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Fault, Hits, Plan, Target};
use squall_core::time::{Duration, Time};
use squall_report::Report;

/// Only this many pairs of steps are tried in the other order. Each proposal costs runs.
const MOST_SWAPS: usize = 3;

/// How the schedule is changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change {
    OneAtATime,
    WhenAllServe,
    LeaderLast,
    /// The step at this place of the plan changes times with the next.
    Swap(usize),
    HandOverBeforeEach,
    RemoveBeforeEachStop,
}

/// The operator's work in a run.
struct Work<'a> {
    plan: &'a Plan,
    report: &'a Report,
    /// In order of time; at least one.
    steps: Vec<OperatorStep<'a>>,
}

/// Proposes other schedules, if any step of the operator is blamed.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let is_blamed = |step: &OperatorStep<'_>| suspects.blames_fault(step.fault.source);
    let work = Work { plan, report, steps: operator_steps(report) };
    if !work.steps.iter().any(is_blamed) {
        return;
    }

    let mut add = |change, proposal: Option<Proposal>| {
        if let Some((name, cost, changed)) = proposal {
            proposals.add(Kind::Schedule(change), name, cost, |plan| *plan = changed);
        }
    };
    add(Change::OneAtATime, work.one_at_a_time());
    add(Change::LeaderLast, work.leader_last());
    add(Change::HandOverBeforeEach, work.hand_over_before_each());
    add(Change::RemoveBeforeEachStop, work.remove_before_each_stop());

    let may_matter = |pair: &&[OperatorStep<'_>]| {
        pair[0].fault.action != pair[1].fault.action && pair.iter().any(is_blamed)
    };
    for pair in work.steps.windows(2).filter(may_matter).take(MOST_SWAPS) {
        add(Change::Swap(pair[0].place), work.swapped(pair[0], pair[1]));
    }
}

/// The name of a remedy, its cost and its plan.
type Proposal = (String, Cost, Plan);

impl Work<'_> {
    /// Each step waits until the cluster has recovered from the one before, and takes one node at a time.
    fn one_at_a_time(&self) -> Option<Proposal> {
        let pause = self.pause_between_steps();
        let mut changed = self.plan.clone();
        let mut free = Time::ZERO;
        let mut delay = Duration::ZERO;
        for step in &self.steps {
            for (turn, node) in self.turns(step).into_iter().enumerate() {
                let start = step.from.max(rounded(free));
                delay = start.since(step.from).max(delay);
                free = start + step.downtime().unwrap_or_default() + pause;

                let fault = aimed_at(node, step.moved(self.plan, start)?);
                match turn {
                    0 => changed.faults[step.place] = fault,
                    _ => changed.faults.push(Fault { id: None, ..fault }),
                }
            }
        }

        // All of the work has to be done within the run.
        let mut cost = String::from("the work takes longer");
        if free > Time::ZERO + changed.duration {
            changed.duration = rounded(free).since(Time::ZERO);
            cost += &format!(", so these runs last {}", changed.duration);
        }
        let name = format!("{} done one node at a time, with pauses of {pause}", name_of(&self.steps));
        (delay > Duration::ZERO).then(|| (name, Cost::new(Burden::Slight, cost), changed))
    }

    /// The time for an election, and for the slowest node to catch up after its step.
    fn pause_between_steps(&self) -> Duration {
        let end_of_run = Time::ZERO + self.report.simulated;
        let mut catching_up = Duration::ZERO;
        for step in &self.steps {
            let recovered = recovery_time(self.report, step.fault);
            if recovered < end_of_run {
                let back = step.from + step.downtime().unwrap_or_default();
                catching_up = catching_up.max(recovered.since(back));
            }
        }
        rounded(Time::ZERO + catching_up + self.plan.cluster.raft.election_timeout.1).since(Time::ZERO)
    }

    /// The single nodes of a step of maintenance, the leader last. Any other step is one turn without a node.
    fn turns(&self, step: &OperatorStep<'_>) -> Vec<Option<NodeId>> {
        if step.downtime().is_none() {
            return vec![None];
        }
        let leader = leader_at(self.report, step.from);
        let (leaders, followers): (Vec<_>, Vec<_>) =
            step.fault.nodes.iter().map(Some).partition(|node| *node == leader);
        [followers, leaders].concat()
    }

    /// The maintenance of the leader changes times with the last one, so that the leader changes only once.
    fn leader_last(&self) -> Option<Proposal> {
        let mut maintenance = self.steps.iter().filter(|step| step.downtime().is_some());
        let last = maintenance.next_back()?;
        let of_leader = maintenance.find(|step| self.hit_leader(step).is_some())?;
        let (_, cost, changed) = self.swapped(*of_leader, *last)?;
        Some((
            format!("doing the step `{}` last, as it hits the leader", of_leader.fault.name),
            cost,
            changed,
        ))
    }

    /// Two steps change their times, but keep their nodes.
    fn swapped(&self, first: OperatorStep<'_>, second: OperatorStep<'_>) -> Option<Proposal> {
        let mut changed = self.plan.clone();
        for (step, start) in [(first, second.from), (second, first.from)] {
            changed.faults[step.place] = aimed_at(only_node(&step), step.moved(self.plan, start)?);
        }
        let name = format!("{} done before {}", second.fault.name, first.fault.name);
        (first.from < second.from)
            .then(|| (name, Cost::new(Burden::Slight, "another order of work"), changed))
    }

    /// Whichever node leads hands over before its maintenance.
    fn hand_over_before_each(&self) -> Option<Proposal> {
        let mut changed = self.plan.clone();
        let mut leader = None;
        for (index, step) in self.steps.iter().enumerate() {
            if let Action::Stop { hand_over, .. } = &mut changed.faults[step.place].action {
                *hand_over = true;
                continue;
            }

            // After the first handover the run no longer tells who leads.
            let leads = leader.or_else(|| self.hit_leader(step));
            if step.downtime().is_some() && leads.is_some() && leads == only_node(step) {
                let successor = self.longest_spared(index)?;
                let transfer = Action::Transfer(Target::Node(successor));
                changed.faults[step.place] = aimed_at(leads, changed.faults[step.place].clone());
                changed.faults.push(action_at(shortly_before(step.from), transfer));
                leader = Some(successor);
            }
        }

        let is_needed = self.steps.iter().any(|step| self.hit_leader(step).is_some());
        let cost = Cost::new(Burden::Slight, "one election each, and possible only for planned work");
        is_needed.then(|| ("a handover before each step that hits the leader".into(), cost, changed))
    }

    /// The voter that the steps from this index on reach last, or never.
    fn longest_spared(&self, index: usize) -> Option<NodeId> {
        let coming = &self.steps[index..];
        let turn = |node: &NodeId| coming.iter().take_while(|step| !step.fault.nodes.contains(*node)).count();
        let voters = members_at(self.plan, self.report, coming[0].from).voters;
        voters.iter().filter(|node| !self.plan.cluster.is_witness(*node)).max_by_key(turn)
    }

    /// Each voter that is stopped for good leaves the cluster first, while there is a quorum to agree.
    fn remove_before_each_stop(&self) -> Option<Proposal> {
        let mut changed = self.plan.clone();
        let mut removed = NodeSet::EMPTY;
        for step in self.steps.iter().filter(|step| is_down_for_good(step.fault)) {
            let mut at = step.from;
            let voters = members_at(self.plan, self.report, at).voters;
            for node in step.fault.nodes.intersection(voters).iter() {
                at = shortly_before(at);
                changed.faults.push(action_at(at, Action::Remove(Target::Node(node))));
                removed.insert(node);
            }
            if let Hits::Nodes(target) = changed.faults[step.place].action.hits_mut() {
                *target = Target::Nodes(step.fault.nodes);
            }
        }

        let name = format!("{removed} taken out of the cluster before being stopped");
        let mut cost = Cost::new(Burden::Slight, "one more step for each node");
        cost.drops_voters = true;
        (!removed.is_empty()).then_some((name, cost, changed))
    }

    /// The leader, if this step hit it.
    fn hit_leader(&self, step: &OperatorStep<'_>) -> Option<NodeId> {
        leader_at(self.report, step.from).filter(|leader| step.fault.nodes.contains(*leader))
    }
}

fn only_node(step: &OperatorStep<'_>) -> Option<NodeId> {
    step.fault.nodes.iter().next().filter(|_| step.fault.nodes.len() == 1)
}

/// The fault with this node as its target, if there is one. A target such as "the leader" would mean another
/// node at another time.
fn aimed_at(node: Option<NodeId>, mut fault: Fault) -> Fault {
    if let (Some(node), Hits::Nodes(target)) = (node, fault.action.hits_mut()) {
        *target = Target::Node(node);
    }
    fault
}

/// The time for a preparation that has to be done by this time.
const fn shortly_before(time: Time) -> Time {
    Time::from_nanos(time.nanos().saturating_sub(REACTION.nanos()))
}
