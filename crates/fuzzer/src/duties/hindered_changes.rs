//! Duties about changes of members that something hinders: they end one way or the other, and do no harm.

use super::members::{Change, Cluster, MOST_CHANGES, at_rest, expect_members, expect_none_in};
use super::members::{leave_behind, make_change, valid_change};
use super::script::{Demand, DutyScenario, except, with, without};
use crate::liveness_bounds::owed_after_settling::may_be_disturbed;
use crate::script::faults::target_for;
use squall_core::plan::{Action, End, Event, Expectation, NodeState, Request, Shape, Start, Target, Trigger};
use squall_core::replica::{Members, Traffic};
use squall_core::time::Duration;
use squall_language::adapters::{self, REMOVAL_FROM_TWO};

/// A leader has given up on a new voter that is silent for this many election timeouts.
const LONG_SILENCE: u64 = 8;

/// A successor lags by up to this many delays, which leaves most of the time of a transfer.
const LAG_DELAYS: u64 = 12;

/// A fault strikes in the middle of a change. Whatever becomes of the change, the cluster recovers.
pub(super) fn interrupt_change(script: &mut DutyScenario<'_>) -> Demand {
    let mut cluster = at_rest(script).filter(|_| !may_be_disturbed(&script.conditions.plan))?;
    for _ in 0..script.below(MOST_CHANGES) {
        cluster = make_change(script, cluster)?;
    }
    let change = valid_change(script, cluster)?;

    let side = script.some_of(script.nodes());
    let side = if side.is_empty() || side == script.nodes() { Target::EventNode } else { target_for(side) };
    let mut faults = vec![
        Action::Partition(Shape::Groups(vec![vec![side], vec![Target::Rest]])),
        Action::Partition(Shape::Isolate(Target::EventNode)),
        Action::Crash(Target::EventNode),
        Action::Crash(side),
        Action::Transfer(Target::Random),
    ];
    faults.retain(|fault| script.has_drawn(|drawn| drawn.kind() == fault.kind()));
    let fault = script.choose(faults)?;
    let event =
        script.choose([Trigger::ChangeAppended, Trigger::MembersChanged, Trigger::Sent(Traffic::Entries)])?;

    let length = script.conditions.timeouts(LONG_SILENCE);
    script.strike_at(event, fault, script.now + length);
    script.step("change", change.request, length);

    // The leader may look only once in each timeout.
    if script.plan.cluster.raft.check_quorum && script.conditions.is_squalls_raft() {
        script.expect(Expectation::NoLeaderWithoutQuorum { within: script.conditions.timeouts(3) });
    }
    recover_from_change(script, cluster.members, change.after);
    Some("it has to recover from a fault in the middle of a change of members")
}

/// Expects a cluster to recover, whether or not a change between these members has happened. It must not stay
/// in between, since it would refuse all further changes there.
fn recover_from_change(script: &mut DutyScenario<'_>, before: Members, after: Members) {
    script.recover();

    // Only nodes that are members either way are certain to hear of the end. Some implementations leave a
    // joint configuration only when they are asked to.
    let staying = before.all().intersection(after.all());
    if !staying.is_empty() && !script.conditions.is_guest() {
        expect_none_in(script, NodeState::Joint, staying);
    }
}

/// The leader is asked to hand over in the middle of a change, to a voter that is a little behind.
pub(super) fn hand_over_during_change(script: &mut DutyScenario<'_>) -> Demand {
    let is_own = script.conditions.is_squalls_raft();
    let is_owed =
        (is_own || script.has_drawn(Action::transfers)) && !may_be_disturbed(&script.conditions.plan);
    let cluster = at_rest(script).filter(|_| is_owed)?;
    let Change { request, after } = valid_change(script, cluster)?;
    let leaving = without(except(cluster.members.voters, after.voters), script.rest.leader);
    let successor =
        script.choose(leaving.iter()).filter(|_| !script.one_in(4)).or_else(|| script.follower())?;

    // Half of the transfers begin before the first entry of the change is committed.
    let delay = script.conditions.delay();
    let lag = End::For(delay.saturating_mul(1 + script.below(LAG_DELAYS)));
    let latest = if script.one_in(2) { delay } else { delay.saturating_mul(LAG_DELAYS / 2) };
    let asked = script.now + Duration::from_nanos(1 + script.below(latest.nanos()));
    script.begin("lag", Action::Pause(Target::Node(successor)), lag);
    let transfer = Action::Transfer(Target::Node(successor));
    script.add_fault("transfer", Start::At(asked), End::Until(script.now + script.patience), transfer);
    let during = script.step("change", request, script.patience);

    // Other libraries may refuse one of the two requests.
    if !is_own {
        recover_from_change(script, cluster.members, after);
        return Some("it has to recover from a transfer in the middle of a change of members");
    }

    // A leader that loses its vote leaves the cluster without a leader for a timeout. That is long enough for
    // a node that the same change has removed to become a rival.
    let may_make_rivals = !script.plan.cluster.raft.pre_vote && !after.votes(script.rest.leader);
    if after.votes(successor) && !script.has_rivals() && !may_make_rivals {
        script.expect_event(Event::LeaderElected, Some(successor), during);
    }
    recover_from_change(script, cluster.members, after);
    Some("a transfer in the middle of a change of members has to succeed if the successor stays a voter")
}

/// The leader removes itself while the others can spare no further voter. Then it is switched off as soon as
/// the change is done, or its last messages are lost, or it restarts before anybody has heard of the change
/// (thesis, section 4.2.2).
pub(super) fn leave_in_need(script: &mut DutyScenario<'_>) -> Demand {
    let Cluster { members, .. } = at_rest(script)?;
    let (leader, delay) = (script.rest.leader, script.conditions.delay());
    script.is_supported(&Action::Remove(Target::Node(leader))).then_some(())?;

    // Of an even number of voters, half are a quorum of those that stay, but not of the old ones.
    let mut others = without(members.voters, leader);
    if members.voters.len() % 2 == 1 {
        let follower = script.follower().filter(|_| !may_be_disturbed(&script.conditions.plan))?;
        others.remove(follower);
        script.step("change", Action::Remove(Target::Node(follower)), script.patience);
    }
    if others.len() == 1 && adapters::lacks(script.plan.cluster.implementation, REMOVAL_FROM_TWO) {
        return None;
    }
    let mut dead = script.minority(Members::of_voters(others.iter()), others);
    if !dead.is_empty() {
        script.begin("lasting", Action::Crash(target_for(dead)), End::Never);
    }

    let length = script.conditions.timeouts(2);
    script.wait(1);
    let (begins, ends) = (script.now, script.now + length);

    let one_way = Shape::OneWay { from: vec![Target::Node(leader)], to: vec![Target::Rest] };

    // Other software may call a change done before the other voters know that it is committed.
    if script.one_in(3) && script.conditions.is_squalls_raft() {
        // A write could overtake the leader's last heartbeat, which would then be refused.
        script.idle_for(length);
        script.wait(1);
        let start = script.at_next(Trigger::ChangeDone, delay.saturating_mul(2));
        script.add_fault("switched-off", start, End::Never, Action::Crash(Target::Node(leader)));
        dead.insert(leader);
    } else if script.one_in(3) {
        let restart = Start::At(begins + script.conditions.timeouts(1));
        script.begin("unheard", Action::Partition(one_way), End::Until(ends));
        script.add_fault("restart", restart, End::Until(ends), Action::Crash(Target::Node(leader)));
    } else {
        // The entry of the change has arrived by then, and its acknowledgement has not.
        let cut = begins + delay + Duration::from_nanos(1);
        script.add_fault("unheard", Start::At(cut), End::Until(ends), Action::Partition(one_way));
        script.request(Request::put(cut, leader, 0));
    }
    script.step("change", Action::Remove(Target::Node(leader)), length);
    script.go_on_without(dead);
    Some("the other voters have to go on after their leader has removed itself")
}

/// A change that makes no sense, or would leave no quorum of running voters, does not happen. It does not
/// stand in the way of the next one either.
///
/// Other libraries leave these checks to their users.
pub(super) fn refuse_change(script: &mut DutyScenario<'_>) -> Demand {
    let cluster = at_rest(script).filter(|_| script.conditions.is_squalls_raft())?;
    let Members { voters, mut learners, .. } = cluster.members;
    let leader = script.rest.leader;
    let mut spares = cluster.spares.iter();
    let (dead_spare, next_learner) = spares.next().zip(spares.next())?;

    let dead_voters = script.minority(cluster.members, without(voters, leader));
    let dead = with(dead_voters.union(learners), dead_spare);
    script.begin("lasting", Action::Crash(target_for(dead)), End::Never);
    leave_behind(script, leader);
    script.wait(1);

    let live_voters = except(voters, dead_voters);
    let (live, other) = (script.choose(live_voters.iter())?, script.choose(voters.iter())?);
    let mut requests = vec![
        Action::Replace { old: Target::Node(live), new: dead_spare },
        Action::Replace { old: Target::Node(other), new: live },
        Action::AddLearner(Target::Node(live)),
        Action::Promote(Target::Node(dead_spare)),
    ];
    requests.extend(learners.iter().map(|learner| Action::Promote(Target::Node(learner))));
    if !Members::of_voters(without(voters, live).iter()).is_quorum(live_voters) {
        requests.extend([Action::Remove(Target::Node(live)), Action::Demote(Target::Node(live))]);
    }
    let request = script.choose(requests)?;

    // A replacement gets as far as making the new node a learner.
    if matches!(request, Action::Replace { new, .. } if new == dead_spare) {
        learners.insert(dead_spare);
    }
    if script.one_in(2) {
        script.idle_for(script.conditions.timeouts(LONG_SILENCE) + script.patience);
    }
    script.step("bad-change", request, script.conditions.timeouts(LONG_SILENCE));

    let during = script.step("change", Action::AddLearner(Target::Node(next_learner)), script.patience);
    script.expect_event(Event::ChangeDone, None, during);
    expect_members(script, Members { learners: with(learners, next_learner), ..cluster.members });
    script.go_on_without(dead);
    Some("a change of members that is invalid or would stop the cluster must not happen")
}

/// The quorum is lost for good, and an operator makes the survivors the only voters.
pub(super) fn force_voters(script: &mut DutyScenario<'_>) -> Demand {
    // Any cluster may lose its quorum, also one whose members have never changed.
    let members = script.conditions.offers("ForceVoters").then_some(script.rest.members)?;
    let survivors = script.minority(members, members.voters);
    if survivors.is_empty() {
        return None;
    }

    let dead = except(script.nodes(), survivors);
    script.begin("lasting", Action::Crash(target_for(dead)), End::Never);
    script.wait(1);
    script.step("force", Action::ForceVoters(target_for(survivors)), script.conditions.timeouts(1));
    expect_members(script, Members::of_voters(survivors.iter()));
    script.go_on_without(dead);
    Some("the survivors of a lost quorum have to work once they are made the only voters")
}

/// The leader loses its office while a new voter catches up. The change ends with that: in a later term it
/// could overlap with the changes of other leaders.
pub(super) fn abandon_change(script: &mut DutyScenario<'_>) -> Demand {
    // Other software need not report what becomes of a change.
    let is_owed = script.conditions.is_squalls_raft() && !may_be_disturbed(&script.conditions.plan);
    let cluster = at_rest(script).filter(|_| is_owed)?;
    let leader = script.rest.leader;
    let new = script.choose(cluster.spares.iter())?;

    // The new voter never starts, so the change stays open.
    script.begin("lasting", Action::Crash(Target::Node(new)), End::Never);
    let replacement = Action::Replace { old: Target::Node(leader), new };
    script.step("change", replacement, script.conditions.timeouts(1));

    let mut endings = vec![Action::StepDown(Target::Node(leader))];
    endings.extend(script.follower().map(|successor| Action::Transfer(Target::Node(successor))));
    let ending = script.choose(endings)?;
    let during = script.step("order", ending, script.conditions.timeouts(1));
    script.expect_event(Event::ChangeAborted, Some(leader), during);
    Some("a leader that loses its office has to give up its change of members")
}
