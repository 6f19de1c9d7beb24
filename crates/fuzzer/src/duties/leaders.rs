//! Duties about who leads: a leader stays, makes way or hands over, as options and operators say.

use super::rest::Rest;
use super::script::{Demand, DutyScenario, without};
use super::{FULL_PATIENCE, USUAL_PATIENCE};
use crate::script::faults::target_for;
use squall_core::plan::{Action, Core, Edge, End, Event, Expectation, Logs, Request, Shape, Span, Target};
use squall_core::replica::ReadBy;
use squall_core::rng::Distribution;
use squall_core::time::Duration;

/// The factor by which timers become longer or shorter. Shorter ones still last for many delays.
const TIMER_FACTOR: u64 = 6;

/// The leader hands over to another voter, which then commits.
pub(super) fn transfer(script: &mut DutyScenario<'_>) -> Demand {
    // In raft-rs voters refuse a successor of a lower priority, which is a lawful meaning of priorities.
    if !script.plan.cluster.priorities.is_empty() && !script.conditions.is_squalls_raft() {
        return None;
    }
    let is_owed = script.has_drawn(Action::transfers) && !script.has_rivals();
    let successor = script.follower().filter(|_| is_owed)?;
    let during = script.step("transfer", Action::Transfer(Target::Node(successor)), script.patience);
    script.expect(Expectation::LeaderChanges { at_least: Some(1), at_most: None, during });
    script.expect_event(Event::LeaderElected, Some(successor), during);

    script.settle(Core::All);
    script.expect(Expectation::Progress { during: Span::Settle });
    Some("a leadership transfer has to succeed")
}

/// Messages from the time of a transfer arrive only when their leader leads again, in a later term.
pub(super) fn lead_again(script: &mut DutyScenario<'_>) -> Demand {
    /// The election timeouts that each transfer gets.
    const STEP: u64 = 2;

    let successor = script.follower().filter(|_| script.has_drawn(Action::transfers))?;
    let (step, delay) = (script.conditions.timeouts(STEP), script.conditions.delay());
    let by = Distribution::Constant(step.saturating_mul(3));
    let links = Shape::Isolate(Target::Node(successor));
    script.begin("late", Action::Delay { links, by }, End::For(delay.saturating_mul(4)));

    // The first transfer begins while messages are late, so it is likely to fail.
    script.now += delay;
    for node in [successor, successor, script.rest.leader] {
        script.step("transfer", Action::Transfer(Target::Node(node)), step);
    }
    script.wait(STEP);
    script.recover();
    Some("messages of an earlier term must do no harm when their leader leads again")
}

/// A follower stops hearing the leader for some timeouts, and does not depose it.
pub(super) fn keep_leader(script: &mut DutyScenario<'_>) -> Demand {
    let Rest { leader, members, .. } = *script.rest;
    let follower = script.follower().filter(|node| members.is_quorum(without(members.all(), *node)))?;
    let raft = &script.conditions.plan.cluster.raft;

    // In etcd's Raft only a sticky voter refuses a pre-vote for the sake of its leader. Other voters refuse
    // it only because the follower has missed a write.
    let voters_are_loyal = raft.sticky || raft.pre_vote && script.conditions.is_squalls_raft();
    let link = Edge { from: Target::Node(leader), to: Target::Node(follower), one_way: false };
    let from_leader = voters_are_loyal.then(|| Shape::Cut(vec![link]));
    let from_all = raft.pre_vote.then_some(Shape::Isolate(Target::Node(follower)));
    let shape = script.choose(from_leader.into_iter().chain(from_all))?;
    script.request(Request::put(script.now + script.conditions.timeouts(1), leader, 0));

    let during = script.step("absence", Action::Partition(shape), script.conditions.timeouts(4));
    script.expect_same_leader(during);

    // Without pre-vote the follower has raised its term, and its first answer deposes even a sticky leader
    // (thesis, section 9.6).
    if !raft.pre_vote {
        return Some("a follower that has lost its leader must not depose it, since voters are sticky");
    }
    script.settle(Core::All);
    script.expect_same_leader(Span::Settle);
    Some("a follower that leaves and returns must not depose the leader, since it asks for pre-votes")
}

/// With check-quorum, a leader that hears nobody lets the others elect a new one.
pub(super) fn make_way(script: &mut DutyScenario<'_>) -> Demand {
    let Rest { leader, members, .. } = *script.rest;
    if !script.conditions.leaders_step_down() || !members.is_quorum(without(members.all(), leader)) {
        return None;
    }
    let during = script.step("deaf-leader", Action::Deaf(Target::Node(leader)), script.patience);
    script.expect_event(Event::LeaderElected, None, during);
    Some("a leader that hears nobody has to make way, since it checks its quorum")
}

/// A leader steps down only if it checks its quorum, and its followers are silent.
pub(super) fn stay_in_office(script: &mut DutyScenario<'_>) -> Demand {
    // Other software may always check its quorum, or answer a heartbeat only after a flush.
    let followers = without(script.rest.members.all(), script.rest.leader);
    if !script.conditions.is_squalls_raft() || followers.is_empty() {
        return None;
    }

    let (fault, demand) = if script.plan.cluster.raft.check_quorum {
        let demand = "a leader must not step down while its followers only wait for their disks";
        (Action::DiskStall(target_for(followers)), demand)
    } else {
        let demand = "a leader that hears nobody must not step down, since it does not check its quorum";
        (Action::Deaf(Target::Node(script.rest.leader)), demand)
    };
    let during = script.step("wait", fault, script.conditions.timeouts(3));
    script.expect_none(Event::LeaderSteppedDown, during);
    Some(demand)
}

/// A leader hears nobody, and one follower does not hear it either. Without pre-vote and stickiness, that
/// follower's campaign frees the others.
pub(super) fn replace_deaf_leader(script: &mut DutyScenario<'_>) -> Demand {
    let Rest { leader, members, .. } = *script.rest;
    let raft = &script.plan.cluster.raft;
    let is_owed = !raft.pre_vote && !raft.sticky;
    let follower =
        script.follower().filter(|_| is_owed && members.is_quorum(without(members.all(), leader)))?;

    let link = Edge { from: Target::Node(leader), to: Target::Node(follower), one_way: true };

    // Other software may always be sticky, or always ask for pre-votes. Then a follower deposes no leader.
    let is_unprotected = script.passes_control(|control| {
        let cut = Action::Partition(Shape::Cut(vec![Edge { one_way: false, ..link }]));
        let during = control.step("cut", cut, control.conditions.timeouts(USUAL_PATIENCE));
        control.expect_event(Event::LeaderDeposed, Some(leader), during);
    });
    if !is_unprotected {
        return None;
    }

    script.begin("lasting", Action::Deaf(Target::Node(leader)), End::Never);
    let during = script.step("cut", Action::Partition(Shape::Cut(vec![link])), script.patience);
    script.expect_event(Event::LeaderElected, None, during);
    Some("a leader that hears nobody has to be replaced, since its followers are not sticky")
}

/// An operator makes the leader resign, and the cluster elects one again.
pub(super) fn step_down(script: &mut DutyScenario<'_>) -> Demand {
    script.conditions.offers("StepDown").then_some(())?;
    let leader = script.rest.leader;
    let during = script.step("order", Action::StepDown(Target::Node(leader)), script.patience);
    script.expect_event(Event::LeaderSteppedDown, Some(leader), during);

    script.settle(Core::All);
    script.expect(Expectation::Progress { during: Span::Settle });
    Some("an operator can make the leader step down, and the cluster has to go on")
}

/// An operator ends the election timer of a follower.
pub(super) fn campaign(script: &mut DutyScenario<'_>) -> Demand {
    let follower = script.follower().filter(|_| script.conditions.offers("Campaign"))?;
    let during = script.step("order", Action::Campaign(Target::Node(follower)), script.patience);
    let event = if script.plan.cluster.raft.pre_vote { Event::PreCandidacy } else { Event::Candidacy };
    script.expect_event(event, Some(follower), during);
    Some("a follower has to campaign at an operator's request")
}

/// All nodes get longer or shorter timers at once, and keep their leader.
pub(super) fn change_timers(script: &mut DutyScenario<'_>) -> Demand {
    script.conditions.offers("Configure").then_some(())?;
    let gets_longer = script.one_in(2);
    let scaled = |time: Duration| match gets_longer {
        true => time.saturating_mul(TIMER_FACTOR),
        false => Duration::from_nanos(time.nanos().div_ceil(TIMER_FACTOR)),
    };

    let during = script.begin("new-timers", with_timers(script, scaled), End::Never);
    script.wait(2 * TIMER_FACTOR);
    script.expect_same_leader(during);
    script.expect(Expectation::Progress { during });
    Some("all nodes have to take over new timers without an election")
}

/// The leader dies while the timers are very long, and an operator shortens them again. Or it dies while the
/// operator keeps setting another option.
pub(super) fn hasten_election(script: &mut DutyScenario<'_>) -> Demand {
    // Other software may let a timer run out. And shorter timers would cut a lease short.
    let Rest { leader, members, .. } = *script.rest;
    let is_owed = script.conditions.is_squalls_raft() && script.plan.cluster.raft.reads.by != ReadBy::Lease;
    if !is_owed || !members.is_quorum(without(members.all(), leader)) {
        return None;
    }

    if script.one_in(2) {
        script.configure_needlessly(script.patience);
        let during = script.step("lasting", Action::Crash(Target::Node(leader)), script.patience);
        script.expect_event(Event::LeaderElected, None, during);
        return Some("new settings must not put off an election, unless they change its timers");
    }

    // The old timers would outlast the run.
    let long_timers = with_timers(script, |time| time.saturating_mul(4 * FULL_PATIENCE));
    script.begin("long-timers", long_timers, End::For(script.conditions.timeouts(2)));
    script.wait(1);
    let during = script.step("lasting", Action::Crash(Target::Node(leader)), script.patience);
    script.expect_event(Event::LeaderElected, None, during);
    Some("shorter timers have to count at once, also for nodes that have lost their leader")
}

/// The order that gives all nodes `scaled` timers.
fn with_timers(script: &DutyScenario<'_>, scaled: impl Fn(Duration) -> Duration) -> Action {
    let mut options = script.plan.cluster.raft.clone();
    options.heartbeat = scaled(options.heartbeat);
    options.election_timeout = (scaled(options.election_timeout.0), scaled(options.election_timeout.1));

    script.configure(vec!["heartbeat", "election_timeout"], options)
}

/// The node that is named as the first leader is elected before any timeout ends.
pub(super) fn lead_first(script: &mut DutyScenario<'_>) -> Demand {
    // Voters may refuse it for its priority or its log.
    let cluster = &script.plan.cluster;
    let is_plain = cluster.priorities.is_empty() && cluster.logs == Logs::Same;
    let voters = cluster.members().voters;
    let first =
        script.choose(voters.iter()).filter(|_| is_plain && script.conditions.offers("first_leader"))?;

    script.start_afresh();
    script.plan.cluster.first_leader = Some(first);
    script.now += script.plan.cluster.raft.election_timeout.0;
    script.expect_event(Event::LeaderElected, Some(first), Span::Run);
    Some("its first leader has to be the one that is named")
}
