//! Duties about valid changes of members: they end, and the new members work.

use super::script::{Demand, DutyScenario, except, with, without};
use super::service::ask_every_member;
use crate::liveness_bounds::owed_after_settling::may_be_disturbed;
use crate::script::faults::target_for;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, End, Event, Expectation, NodeState, Request, Span, Start, Target, Trigger};
use squall_core::replica::{Members, ReadBy, Traffic};
use squall_core::time::Duration;

/// The name of the changes that other software has only if it offers them.
const MORE_CHANGES: &str = "AddVoter, Demote, SetVoters";

/// Maximum number of changes in a row.
pub(super) const MOST_CHANGES: u64 = 4;

/// A new voter may take this many election timeouts to answer, and must not be given up for that.
const SLOW_START: u64 = 2;

/// The cluster between two changes.
#[derive(Clone, Copy)]
pub(super) struct Cluster {
    pub(super) members: Members,
    /// The nodes that have never been members.
    pub(super) spares: NodeSet,
    /// `None` once it may have been replaced.
    pub(super) leader: Option<NodeId>,
}

/// A valid change, and the members after it.
#[derive(Clone)]
pub(super) struct Change {
    pub(super) request: Action,
    pub(super) after: Members,
}

impl Change {
    const fn new(request: Action, voters: NodeSet, learners: NodeSet) -> Self {
        Self { request, after: Members { voters, learners, outgoing: NodeSet::EMPTY } }
    }
}

/// The cluster at rest; `None` if it owes no changes.
pub(super) fn at_rest(script: &DutyScenario<'_>) -> Option<Cluster> {
    // Some implementations leave a joint configuration only when they are asked to.
    let rest = script.rest;
    let awaits_operator = rest.members.is_joint() && script.conditions.is_guest();
    let cluster = Cluster { members: rest.members, spares: rest.spares, leader: Some(rest.leader) };
    (script.has_drawn(Action::changes_members) && !awaits_operator).then_some(cluster)
}

/// Valid changes end one after the other. Then every new member serves, and the new voters work without all
/// nodes that they don't need.
pub(super) fn change_members(script: &mut DutyScenario<'_>) -> Demand {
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

/// A voter has died, and the operator removes or replaces it. Its replacement may die as well, just when it
/// has caught up.
pub(super) fn replace_dead_voter(script: &mut DutyScenario<'_>) -> Demand {
    let Cluster { members, spares, .. } = at_rest(script)?;
    let dead = script.follower().filter(|node| members.is_quorum(without(members.all(), *node)))?;
    let survivors = without(members.voters, dead);

    let mut changes = vec![Change::new(Action::Remove(Target::Node(dead)), survivors, members.learners)];
    if let Some(new) = script.choose(spares.iter()) {
        let replacement = Action::Replace { old: Target::Node(dead), new };
        changes.push(Change::new(replacement, with(survivors, new), members.learners));
    }
    changes.retain(|change| script.is_supported(&change.request));
    let Change { request, after } = script.choose(changes)?;

    script.begin("lasting", Action::Crash(Target::Node(dead)), End::Never);
    script.wait(1);

    // A joint configuration can spare both nodes. With single steps they would be voters at the same time.
    let newcomers = except(after.voters, survivors);
    let is_joint = script.conditions.is_squalls_raft() && !script.plan.cluster.raft.changes.are_single();
    let mut lost = with(NodeSet::EMPTY, dead);
    if is_joint && !newcomers.is_empty() && script.one_in(2) {
        let start = script.at_next(Trigger::LearnerCaughtUp, Duration::ZERO);
        script.add_fault("lasting", start, End::Never, Action::Crash(target_for(newcomers)));
        lost = lost.union(newcomers);
    }

    script.step("change", request, script.patience);
    expect_members(script, after);
    script.go_on_without(lost);
    Some("a dead voter has to be removed or replaced at an operator's request")
}

/// One last write arrives in the middle of a change. It is applied, although no later request helps it along.
pub(super) fn change_and_fall_silent(script: &mut DutyScenario<'_>) -> Demand {
    let mut cluster = at_rest(script).filter(|_| !may_be_disturbed(&script.conditions.plan))?;
    let leader = script.rest.leader;

    // With two voters, every change concerns the whole quorum.
    let pair = script.follower().map(|follower| [leader, follower].into_iter().collect::<NodeSet>());
    let pair = pair.filter(|_| script.conditions.offers(MORE_CHANGES));
    if let Some(voters) = pair.filter(|pair| *pair != cluster.members.voters && script.one_in(2)) {
        script.step("change", Action::SetVoters(target_for(voters)), script.patience);
        cluster.members.voters = voters;
    }
    let Change { request, after } = valid_change(script, cluster)?;

    let delay = script.conditions.delay();
    let written = script.now + Duration::from_nanos(1 + script.below(3 * delay.nanos()));
    script.request(Request::put(written, leader, 0));
    let silence = Action::Starve { kind: Traffic::Requests, to: Target::All };
    script.add_fault("idle", Start::At(written + Duration::from_nanos(1)), End::Never, silence);

    // A leader that leaves is missed only after a timeout, and the election may take several.
    script.step("change", request, script.patience.saturating_mul(2));
    expect_none_in(script, NodeState::Backlog(1), cluster.members.voters.intersection(after.voters));

    // The next leader of other software may leave earlier entries open until it gets a command.
    if !script.conditions.is_squalls_raft() {
        after.votes(leader).then_some(())?;
        script.assume(with(NodeSet::EMPTY, leader), NodeState::Leading, script.rest.since);
    }
    Some("a write in the middle of a change of members has to be applied without any further request")
}

/// Asks for a valid change, and gives it time to end.
pub(super) fn make_change(script: &mut DutyScenario<'_>, cluster: Cluster) -> Option<Cluster> {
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
pub(super) fn leave_behind(script: &mut DutyScenario<'_>, leader: NodeId) {
    let delay = script.conditions.delay();
    script.request(Request::put(script.now + delay, leader, 0));
    script.now += delay.saturating_mul(2);
}

/// Expects that none of these nodes is in a state during the next election timeout.
pub(super) fn expect_none_in(script: &mut DutyScenario<'_>, state: NodeState, nodes: NodeSet) {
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

pub(super) fn expect_members(script: &mut DutyScenario<'_>, members: Members) {
    let learners = Some(members.learners).filter(|learners| !learners.is_empty());
    script.expect(Expectation::Members { voters: members.voters, learners });
}

/// A change that a leader has no reason to refuse.
pub(super) fn valid_change(script: &mut DutyScenario<'_>, cluster: Cluster) -> Option<Change> {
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

/// A learner is removed without hearing of it, and later its leader hands over or leaves too. The nodes that
/// are no members then must not keep a read waiting for a leader.
pub(super) fn ask_removed_nodes(script: &mut DutyScenario<'_>) -> Demand {
    let reads = script.plan.cluster.raft.reads;
    let asks_leader = reads.at_followers && matches!(reads.by, ReadBy::Index | ReadBy::Lease);
    let is_owed = script.conditions.is_squalls_raft() && !may_be_disturbed(&script.conditions.plan);
    let cluster = at_rest(script).filter(|_| is_owed && asks_leader && !script.has_rivals())?;
    let leader = script.rest.leader;
    let learner = script.choose(cluster.spares.iter())?;
    let successor = script.follower()?;

    script.step("change", Action::AddLearner(Target::Node(learner)), script.patience);
    script.step("change", Action::Remove(Target::Node(learner)), script.patience);
    let mut removed = vec![learner];
    if script.one_in(2) {
        script.step("transfer", Action::Transfer(Target::Node(successor)), script.patience);

        // A transfer may fail, and a leader may serve the learner that it has removed.
        script.assume_before(script.now, successor, NodeState::Leading);
    } else {
        script.step("change", Action::Remove(Target::Node(leader)), script.patience);
        removed.push(leader);
    }

    for node in removed {
        let asked = script.now;
        script.request(Request::get(asked, node, 0));
        script.wait(2);
        script.expect_event(Event::RequestRefused, Some(node), Span::Between(asked, script.now));
    }
    Some("a removed node has to refuse a read that it can't serve")
}
