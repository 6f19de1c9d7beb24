//! Proposes what keeps routine work and automation from doing harm: a check of each change of the members,
//! more patience with a node, and steps that wait until the members serve.

use super::case::members_at;
use super::measures::Kind;
use super::proposals::Proposals;
use super::schedule::Change;
use super::script::{OperatorStep, operator_steps};
use super::settings::TENFOLD;
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::ids::NodeSet;
use squall_core::plan::{
    Action, End, Event, Expectation, Milestone, NodeState, Plan, Start, Storm, System, Target, Trigger,
};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_report::Report;

/// A shorter grace period would only wait for a somewhat longer restart or outage.
const LEAST_GRACE: Duration = Duration::from_secs(300);

/// Proposes the settings that may have let an operation or a rule of this run do harm.
pub(super) fn propose_settings(plan: &Plan, report: &Report, proposals: &mut Proposals<'_>) {
    // Of the real systems only etcd has a switch for the check.
    let name = match plan.cluster.system {
        None => Some("a check that each change of the members leaves a quorum"),
        Some(System::Etcd) => Some("--strict-reconfig-check"),
        Some(_) => None,
    };
    if let Some(name) = name.filter(|_| plan.actions().any(Action::changes_members)) {
        let cost = Cost::new(Burden::Slight, "a change may be refused while a member is down");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.raft.quirks.unchecked_changes = false);
    }

    let has_acted = |place: usize| {
        let source = FaultSource::Storm(place as u32);
        report.faults.iter().any(|fault| fault.source == source && fault.from_ns.is_some())
    };
    propose_grace(plan, has_acted, proposals);
}

/// Proposes a longer grace period for each chosen storm that restarts or removes a node after some time, and
/// for all of them together: one probe may be several rules, of which each is enough to do the harm.
pub(super) fn propose_grace(plan: &Plan, is_chosen: impl Fn(usize) -> bool, proposals: &mut Proposals<'_>) {
    let chosen = plan.storms.iter().enumerate().filter(|(place, _)| is_chosen(*place));
    let rules = Vec::from_iter(chosen.filter_map(|(place, storm)| {
        let (state, grace) = grace_period(storm)?;
        Some((place, state, grace, grace.saturating_mul(TENFOLD.get().into()).max(LEAST_GRACE)))
    }));

    for rules in rules.chunks(1).chain([&rules[..]]) {
        let parts = rules.iter().map(|(_, state, grace, longer)| {
            format!("{longer} instead of {grace} for a node that stays `{state}`")
        });
        let name = format!("a grace period of {}", Vec::from_iter(parts).join(", and of "));
        let cost = Cost::new(Burden::Slight, "a node that really is broken is dealt with later");
        proposals.add(Kind::Setting, name, cost, |plan| {
            for &(place, state, _, longer) in rules {
                if let Some(trigger) = &mut plan.storms[place].trigger {
                    trigger.event = Trigger::Stays(state, longer);
                }
            }
        });
    }
}

fn grace_period(storm: &Storm) -> Option<(NodeState, Duration)> {
    let is_drastic =
        storm.action.takes_down() || matches!(storm.action, Action::Remove(_) | Action::Demote(_));
    match storm.trigger?.event {
        Trigger::Stays(state, grace) if is_drastic && storm.action.targets() == [Target::EventNode] => {
            Some((state, grace))
        }
        _ => None,
    }
}

/// Proposes that each stop waits for all voters to serve, if one is blamed. Unlike a pause, that also holds
/// when the data has grown.
pub(super) fn propose_to_wait(
    plan: &Plan,
    report: &Report,
    suspects: &Suspects<'_>,
    proposals: &mut Proposals<'_>,
) {
    let steps = operator_steps(report);
    let stops = Vec::from_iter(steps.iter().filter(|step| step.downtime().is_some()));
    let [first, later @ ..] = &stops[..] else { return };
    if !later.iter().any(|stop| suspects.blames_fault(stop.fault.source)) {
        return;
    }

    let voters = members_at(plan, report, first.from).voters;
    let Some(changed) = with_waits(plan, first, later, voters) else { return };
    let name = format!("each stop after {} waiting until all members serve", first.fault.name);
    let cost = Cost::new(Burden::Slight, "the work takes longer");
    proposals.add(Kind::Schedule(Change::WhenAllServe), name, cost, |plan| *plan = changed);
}

/// Each time that all `voters` serve again sets the next of the `later` stops off.
fn with_waits(
    plan: &Plan,
    first: &OperatorStep<'_>,
    later: &[&OperatorStep<'_>],
    voters: NodeSet,
) -> Option<Plan> {
    let lasting = plan.cluster.raft.election_timeout.1;
    let event = Trigger::InState {
        state: NodeState::Serving,
        nodes: Some(voters),
        at_least: None,
        at_most: None,
        lasting,
    };
    let from: Time = first.from + Duration::from_millis(1);

    let mut changed = plan.clone();
    for (nth, stop) in (1..).zip(later) {
        let milestone = Milestone::On { event, node: None, nth, from, state: None };
        let fault = &mut changed.faults[stop.place];
        (fault.start, fault.end) =
            (Start::When { milestone, after: Duration::ZERO }, End::For(stop.downtime()?));
    }

    // Work that is never done would do no harm either.
    let is_all_done = Expectation::Never(Event::FaultSkipped);
    if !changed.expectations.contains(&is_all_done) {
        changed.expectations.push(is_all_done);
    }
    Some(changed)
}
