//! Duties about members: valid changes end, and others do no harm.

use super::script::{Demand, Script, except, with, without};
use super::service::ask_every_member;
use crate::liveness_bounds::owed_after_settling::may_be_disturbed;
use crate::shrink::remove::target_for;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, End, Event, Expectation, Milestone, NodeState, Request, Shape, Span, Start, Target, Trigger,
};
use squall_core::replica::{Members, Traffic};
use squall_core::time::Duration;

/// The name of the changes that other software has only if it offers them.
const MORE_CHANGES: &str = "AddVoter, Demote, SetVoters";

/// Maximum number of changes in a row.
const MOST_CHANGES: u64 = 4;

/// A new voter may take this many election timeouts to answer, and must not be given up for that.
const SLOW_START: u64 = 2;

/// A leader has given up on a new voter that is silent for this many election timeouts.
const LONG_SILENCE: u64 = 8;

/// A successor lags by up to this many delays, which leaves most of the time of a transfer.
const LAG_DELAYS: u64 = 12;

/// The cluster between two changes.
#[derive(Clone, Copy)]
struct Cluster {
    members: Members,
    /// The nodes that have never been members.
    spares: NodeSet,
    /// `None` once it may have been replaced.
    leader: Option<NodeId>,
}

/// A valid change, and the members after it.
#[derive(Clone)]
struct Change {
    request: Action,
    after: Members,
}

impl Change {
    const fn new(request: Action, voters: NodeSet, learners: NodeSet) -> Self {
        Self { request, after: Members { voters, learners, outgoing: NodeSet::EMPTY } }
    }
}

/// The cluster at rest; `None` if it owes no changes.
fn at_rest(script: &Script<'_>) -> Option<Cluster> {
    // Some implementations leave a joint configuration only when they are asked to.
    let rest = script.rest;
    let awaits_operator = rest.members.is_joint() && script.conditions.is_foreign;
    let cluster = Cluster { members: rest.members, spares: rest.spares, leader: Some(rest.leader) };
    Some(cluster).filter(|_| script.has_drawn(Action::changes_members) && !awaits_operator)
}

/// Valid changes end one after the other. Then every new member serves, and the new voters work without all
/// nodes that they don't need.
pub(super) fn change_members(script: &mut Script<'_>) -> Demand {
    let mut cluster = at_rest(script)?;
    let old_voters = cluster.members.voters;
    let count = 1 + script.below(MOST_CHANGES);
    for _ in 0..count {
        let before = cluster.members.all();
        cluster = make_change(script, cluster)?;

        // A removed node that is not held back may depose the leader in the middle of the next change.
        let has_removed = !except(before, cluster.members.all()).is_empty();
        if has_removed && may_be_disturbed(&script.conditions.plan) {
            break;
        }
    }
    expect_members(script, cluster.members);

    // A removed node that goes on campaigning would make requests fail.
    if !may_be_disturbed(&script.conditions.plan) {
        ask_every_member(script, cluster.members.all());
    }

    // Only old voters are left out of the quorum, so it needs every new one.
    let members = cluster.members;
    let minority = script.minority(members, members.voters.intersection(old_voters));
    let needless = except(script.nodes(), members.voters).union(minority);
    if !needless.is_empty() {
        script.begin("lasting", Action::Crash(target_for(needless)), End::Never);

        // The others have to remember the new members.
        if script.has_drawn(Action::takes_down) && !script.one_in(4) {
            let others = target_for(except(script.nodes(), needless));
            script.step("power-cut", Action::Crash(others), script.conditions.timeouts(1));
        }
        script.go_on_without(needless);
    }
    Some("each valid change of members has to end, and the new members have to work without the old ones")
}

/// Asks for a valid change, and gives it time to end.
fn make_change(script: &mut Script<'_>, cluster: Cluster) -> Option<Cluster> {
    let Change { request, after } = valid_change(script, cluster)?;
    let is_own = script.conditions.is_squalls_raft();

    // Only `AddVoter` makes a voter that has yet to catch up, so a slow one must not cost the quorum.
    let new_voters = except(after.voters, cluster.members.voters);
    let may_be_slow = is_own && !new_voters.is_empty() && !matches!(request, Action::AddVoter(_));
    let mut length = script.patience;
    if let Some(leader) = cluster.leader.filter(|_| may_be_slow && script.one_in(3)) {
        let slow_start = script.conditions.timeouts(SLOW_START);
        script.begin("slow-start", Action::Pause(target_for(new_voters)), End::For(slow_start));
        leave_behind(script, leader);
        length = length + slow_start;
    }
    let during = script.step("change", request, length);

    // Other software may hand over to remove a leader, or let it go on leading as no voter. And a removed
    // node that is not held back deposes any leader.
    let stays = cluster.leader.filter(|leader| after.votes(*leader));
    let leader = stays.filter(|_| is_own && !may_be_disturbed(&script.conditions.plan));
    if leader.is_some() {
        script.expect_same_leader(during);
        script.expect_event(Event::ChangeDone, leader, during);
    } else if let Some(removed) = cluster.leader.filter(|_| is_own && stays.is_none()) {
        // A leader that has removed itself steps down (thesis, section 4.2.2).
        expect_none_in(script, NodeState::Leading, with(NodeSet::EMPTY, removed));
    }
    Some(Cluster { members: after, spares: except(cluster.spares, after.all()), leader })
}

/// Lets the leader append an entry that nodes with a fault will lack. A learner that has all entries counts
/// as caught up, even if it is gone.
fn leave_behind(script: &mut Script<'_>, leader: NodeId) {
    let delay = script.conditions.delay();
    script.plan.extras.requests.push(Request::put(script.now + delay, leader, 0));
    script.now += delay.saturating_mul(2);
}

/// Expects that none of these nodes is in a state during the next election timeout.
fn expect_none_in(script: &mut Script<'_>, state: NodeState, nodes: NodeSet) {
    let from = script.now;
    script.wait(1);
    script.expect(Expectation::InState {
        state,
        nodes: Some(nodes),
        at_least: None,
        at_most: Some(0),
        lasting: None,
        during: Span::Between(from, script.now),
    });
}

fn expect_members(script: &mut Script<'_>, members: Members) {
    let learners = Some(members.learners).filter(|learners| !learners.is_empty());
    script.expect(Expectation::Members { voters: members.voters, learners });
}

/// A change that a leader has no reason to refuse.
fn valid_change(script: &mut Script<'_>, cluster: Cluster) -> Option<Change> {
    let Members { voters, learners, .. } = cluster.members;

    // Changes that concern the leader have most rules.
    let any_voter = script.choose(voters.iter())?;
    let old = cluster.leader.filter(|_| script.one_in(3)).unwrap_or(any_voter);
    let others = without(voters, old);
    let (mut usual, mut more) = (Vec::new(), Vec::new());

    if !others.is_empty() {
        usual.push(Change::new(Action::Remove(Target::Node(old)), others, learners));
        more.push(Change::new(Action::Demote(Target::Node(old)), others, with(learners, old)));
    }
    if let Some(learner) = script.choose(learners.iter()) {
        let left = without(learners, learner);
        usual.push(Change::new(Action::Promote(Target::Node(learner)), with(voters, learner), left));
        usual.push(Change::new(Action::Remove(Target::Node(learner)), voters, left));
    }
    if let Some(new) = script.choose(cluster.spares.iter()) {
        let replacement = Action::Replace { old: Target::Node(old), new };
        usual.push(Change::new(Action::AddLearner(Target::Node(new)), voters, with(learners, new)));
        usual.push(Change::new(replacement, with(others, new), learners));
        more.push(Change::new(Action::AddVoter(Target::Node(new)), with(voters, new), learners));
    }
    let any_voters = with(script.some_of(voters.union(cluster.spares)), any_voter);
    if any_voters != voters {
        more.push(Change::new(Action::SetVoters(target_for(any_voters)), any_voters, learners));
    }

    if script.conditions.offers(MORE_CHANGES) {
        usual.extend(more);
    }
    usual.retain(|change| script.is_supported(&change.request));
    script.choose(usual)
}

/// A fault strikes in the middle of a change. Whatever becomes of the change, the cluster recovers.
pub(super) fn interrupt_change(script: &mut Script<'_>) -> Demand {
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
fn recover_from_change(script: &mut Script<'_>, before: Members, after: Members) {
    script.recover();

    // Only nodes that are members either way are certain to hear of the end. Some implementations leave a
    // joint configuration only when they are asked to.
    let staying = before.all().intersection(after.all());
    if !staying.is_empty() && !script.conditions.is_foreign {
        expect_none_in(script, NodeState::Joint, staying);
    }
}

/// The leader is asked to hand over in the middle of a change, to a voter that is a little behind.
pub(super) fn hand_over_during_change(script: &mut Script<'_>) -> Demand {
    // Other libraries may refuse one of the two requests.
    let is_owed = script.conditions.is_squalls_raft() && !may_be_disturbed(&script.conditions.plan);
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

    if after.votes(successor) {
        script.expect_event(Event::LeaderElected, Some(successor), during);
    }
    recover_from_change(script, cluster.members, after);
    Some("a transfer in the middle of a change of members has to succeed if the successor stays a voter")
}

/// The leader removes itself while the others can spare no further voter. Then it is switched off as soon as
/// the change is done, or its last messages are lost, or it restarts before anybody has heard of the change
/// (thesis, section 4.2.2).
pub(super) fn leave_in_need(script: &mut Script<'_>) -> Demand {
    let Cluster { members, .. } = at_rest(script).filter(|_| script.conditions.is_squalls_raft())?;
    let (leader, delay) = (script.rest.leader, script.conditions.delay());

    // Of an even number of voters, half are a quorum of those that stay, but not of the old ones.
    let mut others = without(members.voters, leader);
    if members.voters.len() % 2 == 1 {
        let follower = script.follower().filter(|_| !may_be_disturbed(&script.conditions.plan))?;
        others.remove(follower);
        script.step("change", Action::Remove(Target::Node(follower)), script.patience);
    }
    let mut dead = script.minority(Members::of_voters(others.iter()), others);
    if !dead.is_empty() {
        script.begin("lasting", Action::Crash(target_for(dead)), End::Never);
    }

    let length = script.conditions.timeouts(2);
    script.wait(1);
    let (begins, ends) = (script.now, script.now + length);

    let one_way = Shape::OneWay { from: vec![Target::Node(leader)], to: vec![Target::Rest] };
    if script.one_in(3) {
        // A write could overtake the leader's last heartbeat, which would then be refused.
        script.idle_for(length);
        script.wait(1);
        let done =
            Milestone::On { event: Trigger::ChangeDone, node: None, nth: 1, from: begins, state: None };
        let start = Start::When { milestone: done, after: delay.saturating_mul(2) };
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
        script.plan.extras.requests.push(Request::put(cut, leader, 0));
    }
    script.step("change", Action::Remove(Target::Node(leader)), length);
    script.go_on_without(dead);
    Some("the other voters have to go on after their leader has removed itself")
}

/// A change that makes no sense, or would leave no quorum of running voters, does not happen. It does not
/// stand in the way of the next one either.
///
/// Other libraries leave these checks to their users.
pub(super) fn refuse_change(script: &mut Script<'_>) -> Demand {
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
pub(super) fn force_voters(script: &mut Script<'_>) -> Demand {
    let cluster = at_rest(script).filter(|_| script.conditions.offers("ForceVoters"))?;
    let voters = cluster.members.voters;
    let survivors = script.minority(cluster.members, voters);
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
