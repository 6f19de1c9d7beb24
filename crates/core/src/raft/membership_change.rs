//! Membership changes: how a leader adds, removes and replaces members (thesis, chapter 4).
//!
//! A leader makes one change at a time, and none before an entry of its own term is committed. Otherwise
//! changes of two leaders could each be committed by majorities that don't overlap (the mistake found in
//! 2015).
//!
//! **One voter** is added or removed in one step, since any majorities before and after overlap (4.1).
//! **Replacing a voter** changes two at once. That takes a joint configuration, in which elections and
//! commits need both majorities (4.3); the leader leaves it by a second entry as soon as the first is
//! committed. With [`Changes::Single`](crate::replica::Changes::Single) the new voter is added first, then
//! the old one removed.
//!
//! **A new voter is a learner first**, until it has caught up (4.2.1). The leader sends it the log in rounds:
//! each one ends when the learner has all that the log had at its beginning. The learner has caught up when a
//! round takes less than the minimum election timeout. The leader gives the change up after [`ROUNDS`] slower
//! rounds, or after [`SILENCE`] minimum election timeouts without a reply. A learner does not campaign. It
//! grants votes, but a candidate that knows it as a learner does not count them.
//!
//! **`AddVoter` skips all that**, and the check that a quorum would be left: it is the change that stops a
//! cluster if the new voter never starts.
//!
//! **A leader that removes itself** leads until that is committed, without counting itself, and then steps
//! down (4.2.2).

use super::leader::Broadcast;
use super::node::Raft;
use crate::ids::{Index, NodeId, NodeSet};
use crate::replica::{Abort, Change, ChangeStep, Effect, Effects, Members, Membership, NoChange, Role};
use crate::time::LocalTime;

/// The number of rounds in which a new voter has to catch up (4.2.1).
const ROUNDS: u32 = 10;
/// The number of minimum election timeouts without a reply after which a learner counts as gone.
const SILENCE: u64 = 10;

/// A change under way. Its next step follows from the members.
#[derive(Clone, Copy, Debug)]
pub(super) struct OpenChange {
    pub(super) change: Change,
    /// The leader that makes it.
    leader: NodeId,
    begun: LocalTime,
    /// How the new voter catches up, once it has begun to.
    rounds: Option<Rounds>,
    /// The new voters that have caught up.
    caught_up: NodeSet,
}

/// The current round in which a learner catches up (4.2.1).
#[derive(Clone, Copy, Debug)]
struct Rounds {
    number: u32,
    /// The last entry of the log when this round began.
    goal: Index,
    begun: LocalTime,
}

/// The next step of a change.
enum NextStep {
    Append(Members),
    CatchUp(NodeId),
    Done,
    Impossible,
}

impl Raft {
    /// Begins a change that an operator asks for, or refuses it.
    pub(super) fn begin_change(&mut self, change: Change, out: &mut Effects) {
        if let Err(why) = self.may_change(change) {
            return out.push(Effect::Change { change, step: ChangeStep::Refused(why) });
        }
        let caught_up = NodeSet::EMPTY;
        quirk!(Some(node) = self.promoted_at_once(change) => let caught_up = NodeSet::from_iter([node]));
        quirk!(self.options.quirks.system.is_some() => self.note_new_learner(change));
        self.memberships.open =
            Some(OpenChange { change, leader: self.id, begun: self.now, rounds: None, caught_up });
        self.memberships.due = true;
        out.push(Effect::Change { change, step: ChangeStep::Begun });
    }

    fn may_change(&self, change: Change) -> Result<(), NoChange> {
        let Membership { index, members } = self.memberships.latest();
        if self.role != Role::Leader {
            return Err(NoChange::NotLeader);
        }
        if self.transfer.is_some() {
            return Err(NoChange::HandingOver);
        }
        if self.memberships.open.is_some() || index > self.commit || members.is_joint() {
            return Err(NoChange::AnotherOpen);
        }
        if !self.has_committed_in_term() {
            return Err(NoChange::NoOwnCommit);
        }
        let after = members_after(members, change)?;
        quirk!(Some(why) = self.stricter_refusal(members, change, after) => return Err(why));
        quirk!(self.options.quirks.unchecked_changes => return Ok(()));
        quirk!(Some(verdict) = self.imitated_check(members, change, after) => return verdict);
        self.check_live_quorum(change, after)
    }

    /// Whether an entry of this leader's term is committed, so that no earlier leader's membership can still
    /// be (4.1).
    fn has_committed_in_term(&self) -> bool {
        planted!(self, ChangeBeforeOwnCommit => return true);
        self.log.term_at(self.commit) == Some(self.term)
    }

    /// Refuses a change after which the voters that have replied recently are no quorum: the cluster would
    /// stop. A new voter counts as live, since it has to catch up anyway.
    fn check_live_quorum(&self, change: Change, after: Members) -> Result<(), NoChange> {
        if matches!(change, Change::AddVoter(_)) {
            return Ok(());
        }
        let mut live = self.live_members();
        after.voters.iter().filter(|node| !self.members().votes(*node)).for_each(|new| live.insert(new));
        if after.is_quorum(live) { Ok(()) } else { Err(NoChange::NoQuorum) }
    }

    /// This leader, and the members that have replied to it within the minimum election timeout.
    fn live_members(&self) -> NodeSet {
        let (least, elected) = (self.options.election_timeout.0, self.contact.elected);
        let heard = |place: usize| self.now < self.progress[place].last_heard().unwrap_or(elected) + least;
        let peers = self.peers.ids().iter().enumerate();
        let mut live: NodeSet = peers.filter(|(place, _)| heard(*place)).map(|(_, id)| *id).collect();
        live.insert(self.id);
        live
    }

    /// Takes the next step of a change, and puts committed members in force. Called at the end of a step.
    #[cold]
    pub(super) fn advance_membership(&mut self, out: &mut Effects) {
        let mut are_new = self.apply_members(out);
        if self.role != Role::Leader {
            if let Some(OpenChange { change, .. }) = self.memberships.open.take() {
                out.push(Effect::Change { change, step: ChangeStep::Aborted(Abort::Deposed) });
            }
            self.memberships.due = false;
            return;
        }
        // With fewer voters more may be committed. But what newly applied members commit waits for the next
        // step: the host reports the commits of a step before its members.
        if !are_new {
            let reached = self.reached_by_quorums();
            self.commit_own_term(reached, out);
            are_new = self.apply_members(out);
        }
        self.advance_change(out);
        self.memberships.due = are_new;
        self.memberships.refresh(self.id, self.commit);
    }

    /// Takes the next step if everything before it is committed.
    fn advance_change(&mut self, out: &mut Effects) {
        let Membership { index, members } = self.memberships.latest();
        if index > self.commit {
            return;
        }
        if members.is_joint() {
            // Both majorities have the joint configuration. From here on the new one suffices (4.3).
            if self.log.term_at(self.commit) == Some(self.term) {
                self.append_members(Members { outgoing: NodeSet::EMPTY, ..members }, out);
            }
            return;
        }
        if let Some(open) = self.memberships.open {
            self.take_next_step(open, members, out);
        }
        let Membership { index, members } = self.memberships.latest();
        let is_removed =
            index <= self.commit && !members.voters_hold(self.id) && self.has_committed_in_term();
        if is_removed && !self.is_updating_successor() {
            // This server has removed itself, and that is committed: the others can elect a leader without it
            // (4.2.2).
            self.announce_commit(out);
            if self.memberships.changes.count_once_applied() {
                // The others can elect one only once they know that it is committed.
                self.broadcast(Broadcast::Heartbeat, out);
            }
            self.step_down();
            self.memberships.refresh(self.id, self.commit);
        }
    }

    fn take_next_step(&mut self, open: OpenChange, members: Members, out: &mut Effects) {
        let OpenChange { change, .. } = open;
        if let Change::AddVoter(node) = change {
            // It votes from this step on: when its entry is appended, or else when that is applied.
            if members.votes(node) == self.memberships.changes.count_once_applied() {
                self.contact.added(node, self.now);
            }
        }
        let step = next_step(open, members, self.options.changes.are_single());
        planted!(self, TwoNodesInOneStep => let step = next_step_without_joint(open, members));
        quirk!(matches!(step, NextStep::CatchUp(_)) && self.waits_for_autopilot(change, open.begun) => return);
        match step {
            NextStep::Append(members) => self.append_members(members, out),
            NextStep::Done => self.end_change(change, ChangeStep::Done, out),
            NextStep::Impossible => self.end_change(change, ChangeStep::Aborted(Abort::Overtaken), out),
            NextStep::CatchUp(node) => match self.catch_up(node, open.rounds) {
                Ok((rounds, false)) => {
                    self.memberships.open = Some(OpenChange { rounds: Some(rounds), ..open });
                }
                Ok((rounds, true)) => {
                    let step = ChangeStep::CaughtUp { rounds: rounds.number };
                    out.push(Effect::Change { change, step });
                    let mut open = OpenChange { rounds: None, ..open };
                    open.caught_up.insert(node);
                    self.memberships.open = Some(open);
                    self.take_next_step(open, members, out);
                }
                Err(why) => self.end_change(change, ChangeStep::Aborted(why), out),
            },
        }
    }

    fn end_change(&mut self, change: Change, step: ChangeStep, out: &mut Effects) {
        self.memberships.open = None;
        out.push(Effect::Change { change, step });
    }

    /// The round that a learner is in, and whether it has caught up (4.2.1).
    fn catch_up(&self, node: NodeId, rounds: Option<Rounds>) -> Result<(Rounds, bool), Abort> {
        let place = self.peers.place(node).ok_or(Abort::Overtaken)?;
        let progress = &self.progress[place];
        let least = self.options.election_timeout.0;
        let begins = |number| Rounds { number, goal: self.log.last(), begun: self.now };
        let mut rounds = rounds.unwrap_or(begins(1));
        while progress.matched() >= rounds.goal {
            if self.now < rounds.begun + least {
                return Ok((rounds, true));
            }
            if rounds.number == ROUNDS {
                return Err(Abort::TooSlow);
            }
            rounds = begins(rounds.number + 1);
        }
        let heard = progress.last_heard().unwrap_or(rounds.begun).max(rounds.begun);
        if self.now >= heard + least.saturating_mul(SILENCE) {
            Err(Abort::Silent)
        } else {
            Ok((rounds, false))
        }
    }

    /// Appends an entry that names members. During a leadership transfer the change waits instead: the
    /// successor would lack the entry (3.10).
    fn append_members(&mut self, members: Members, out: &mut Effects) {
        if self.transfer.is_some() {
            return;
        }
        quirk!(self.options.quirks.demote_old_voters
            => let members = self.with_old_voters_as_learners(members));
        let index = self.append_membership_entry(members, out);
        self.memberships.named.push(Membership { index, members });
        let before = self.update_members(out);
        self.broadcast(Broadcast::News, out);
        self.contact_new_peers(before.as_ref(), out);
    }
}

/// The members once a change is complete.
///
/// # Errors
/// [`NoChange`] if the change makes no sense.
fn members_after(members: Members, change: Change) -> Result<Members, NoChange> {
    let exists = |node: NodeId| (1..=255).contains(&node.0);
    let after = match change {
        Change::AddLearner(node) if !exists(node) => return Err(NoChange::Unknown),
        Change::AddLearner(node) if members.contains(node) => return Err(NoChange::IsMember),
        Change::AddLearner(node) => with_learner(members, node),
        Change::Promote(node) | Change::AddVoter(node) if members.votes(node) => {
            return Err(NoChange::NoLearner);
        }
        Change::AddVoter(node) if !exists(node) => return Err(NoChange::Unknown),
        Change::Promote(node) if !members.learns(node) => return Err(NoChange::NoMember),
        Change::Promote(node) | Change::AddVoter(node) => with_voter(members, node),
        Change::Remove(node) if !members.contains(node) => return Err(NoChange::NoMember),
        Change::Remove(node) => without(members, node),
        Change::Replace { new, .. } if !exists(new) => return Err(NoChange::Unknown),
        Change::Replace { old, .. } if !members.votes(old) => return Err(NoChange::NoVoter),
        Change::Replace { new, .. } if members.votes(new) => return Err(NoChange::IsMember),
        Change::Replace { old, new } => without(with_voter(members, new), old),
        Change::Demote(node) if !members.votes(node) => return Err(NoChange::NoVoter),
        Change::Demote(node) => with_learner(members, node),
        Change::SetVoters(voters) => with_voters(members, voters.into()),
    };
    if after.voters.is_empty() { Err(NoChange::NobodyLeft) } else { Ok(after) }
}

/// The next step of a change once `members` are committed. Two voters change at once only through a joint
/// configuration (4.1, figure 4.3); with `single` they change one after the other.
fn next_step(open: OpenChange, members: Members, single: bool) -> NextStep {
    let catch_up = |node, then| {
        if open.caught_up.contains(node) { NextStep::Append(then) } else { NextStep::CatchUp(node) }
    };
    match open.change {
        Change::AddLearner(node) if members.contains(node) => NextStep::Done,
        Change::AddLearner(node) => NextStep::Append(with_learner(members, node)),
        Change::Promote(node) if members.votes(node) => NextStep::Done,
        Change::Promote(node) if members.learns(node) => catch_up(node, with_voter(members, node)),
        Change::Promote(_) => NextStep::Impossible,
        Change::Remove(node) if members.contains(node) => NextStep::Append(without(members, node)),
        Change::Remove(_) => NextStep::Done,
        Change::AddVoter(node) if !members.votes(node) => NextStep::Append(with_voter(members, node)),
        Change::Demote(node) if members.votes(node) => NextStep::Append(with_learner(members, node)),
        Change::AddVoter(_) | Change::Demote(_) => NextStep::Done,
        Change::SetVoters(voters) => step_towards(voters.into(), open, members, single),
        Change::Replace { old, new } => match (members.votes(old), members.votes(new)) {
            (false, true) => NextStep::Done,
            (false, false) => NextStep::Impossible,
            (true, true) => NextStep::Append(without(members, old)),
            (true, false) if !members.learns(new) => NextStep::Append(with_learner(members, new)),
            (true, false) if single => catch_up(new, with_voter(members, new)),
            (true, false) => {
                let after = without(with_voter(members, new), old);
                catch_up(new, Members { outgoing: members.voters, ..after })
            }
        },
    }
}

/// The next step under a planted bug: it changes all voters at once.
fn next_step_without_joint(open: OpenChange, members: Members) -> NextStep {
    match next_step(open, members, false) {
        NextStep::Append(joint) => NextStep::Append(Members { outgoing: NodeSet::EMPTY, ..joint }),
        other => other,
    }
}

/// The next step towards these voters. The new ones become learners and catch up before any vote changes.
fn step_towards(voters: NodeSet, open: OpenChange, members: Members, single: bool) -> NextStep {
    let new = || voters.iter().filter(|node| !members.votes(*node));
    if new().any(|node| !members.learns(node)) {
        return NextStep::Append(new().fold(members, with_learner));
    }
    if let Some(node) = new().find(|node| !open.caught_up.contains(*node)) {
        return NextStep::CatchUp(node);
    }
    // The leader goes last, since it steps down then.
    let old =
        members.voters.iter().filter(|node| !voters.contains(*node)).min_by_key(|node| *node == open.leader);
    NextStep::Append(match (new().next(), old) {
        (None, None) => return NextStep::Done,

        _ if !single => Members { outgoing: members.voters, ..with_voters(members, voters) },
        (Some(new), _) => with_voter(members, new),
        (None, Some(old)) => without(members, old),
    })
}

fn with_voters(members: Members, voters: NodeSet) -> Members {
    Members { voters, ..voters.iter().fold(members, with_voter) }
}

fn with_learner(mut members: Members, node: NodeId) -> Members {
    members.voters.remove(node);
    members.learners.insert(node);
    members
}

fn with_voter(mut members: Members, node: NodeId) -> Members {
    members.learners.remove(node);
    members.voters.insert(node);
    members
}

fn without(mut members: Members, node: NodeId) -> Members {
    members.learners.remove(node);
    members.voters.remove(node);
    members
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::{Term, WriteId};
    use crate::raft::message::{AppendEntriesReply, Message, Outcome};
    use crate::raft::node::tests::server_with;
    use crate::replica::{Changes, Input, Replica, Voters};
    use crate::time::Duration;
    use proptest::prelude::*;

    /// A leader of one voter, with n2 as a learner.
    struct Leader {
        raft: Raft,
        now: LocalTime,
        out: Effects,
        written: u64,
    }

    impl Leader {
        fn new() -> Self {
            let learners = [NodeId(2)].into_iter().collect();
            let (raft, now, out) = server_with(Members { learners, ..Members::of_voters([NodeId(1)]) });
            let mut leader = Self { raft, now, out, written: 0 };
            leader.step(Input::Wake);
            assert_eq!(leader.raft.role, Role::Leader);
            leader
        }

        /// Takes a step, and makes all writes durable.
        fn step(&mut self, input: Input<'_>) {
            self.raft.step(self.now, input, &mut self.out);
            loop {
                let writes =
                    |effect: &&Effect| matches!(effect, Effect::Persist { id, .. } if id.0 > self.written);
                let new = self.out.list().iter().filter(writes).count() as u64;
                if new == 0 {
                    return;
                }
                self.written += new;
                self.raft.step(self.now, Input::Persisted(WriteId(self.written)), &mut self.out);
            }
        }

        /// After 160 ms the learner acknowledges the log as it was, and another entry is appended.
        fn slow_round(&mut self) {
            self.out.clear();
            let matched = self.raft.log.last();
            self.now += Duration::from_millis(160);
            self.step(Input::Propose { request: crate::ids::RequestId(1), command: b"x" });
            let outcome = Outcome::Accepted { matched };
            let reply = Message::AppendEntriesReply(AppendEntriesReply { term: Term(1), outcome });
            let mut payload = Vec::new();
            reply.encode(&mut payload);
            self.step(Input::Receive { from: NodeId(2), kind: reply.kind(), payload: &payload });
        }

        fn steps(&self) -> Vec<ChangeStep> {
            let step = |effect: &Effect| match effect {
                Effect::Change { step, .. } => Some(*step),
                _ => None,
            };
            self.out.list().iter().filter_map(step).collect()
        }
    }

    #[test]
    fn a_learner_that_is_too_slow_for_ten_rounds_stays_a_learner() {
        let mut leader = Leader::new();
        leader.step(Input::ChangeMembership(Change::Promote(NodeId(2))));
        for round in 1..ROUNDS {
            leader.slow_round();
            let open = leader.raft.memberships.open.expect("it goes on");
            assert_eq!(open.rounds.map(|rounds| rounds.number), Some(round + 1));
        }
        leader.slow_round();
        assert_eq!(leader.steps(), [ChangeStep::Aborted(Abort::TooSlow)]);
        assert!(leader.raft.members().learns(NodeId(2)), "it stays a learner");
    }

    fn members(voters: u8) -> Members {
        let voters = (0..6).filter(|bit| voters >> bit & 1 == 1).map(|bit| NodeId(bit + 1));
        Members::of_voters(voters)
    }

    fn set(bits: u8) -> NodeSet {
        (0..6).filter(|bit| bits >> bit & 1 == 1).map(|bit| NodeId(bit + 1)).collect()
    }

    fn change() -> impl Strategy<Value = Change> {
        let node = || (1_u32..=6).prop_map(NodeId);
        prop_oneof![
            node().prop_map(Change::AddLearner),
            node().prop_map(Change::Promote),
            node().prop_map(Change::Remove),
            node().prop_map(Change::AddVoter),
            node().prop_map(Change::Demote),
            (0_u8..64).prop_map(|bits| Change::SetVoters(Voters::new(set(bits)).expect("six nodes"))),
            (node(), node()).prop_map(|(old, new)| Change::Replace { old, new }),
        ]
    }

    /// The successive members during a change, beginning with `first`.
    fn course(first: Members, change: Change, changes: Changes, skips_joint: bool) -> Vec<Members> {
        let mut course = vec![first];
        let mut members = first;
        let open = OpenChange {
            change,
            leader: NodeId(1),
            begun: LocalTime::ZERO,
            rounds: None,
            caught_up: set(!0),
        };
        loop {
            assert!(course.len() < 14, "a change comes to an end: {course:?}");
            let then = if members.is_joint() {
                Members { outgoing: NodeSet::EMPTY, ..members }
            } else {
                let step = if skips_joint {
                    next_step_without_joint(open, members)
                } else {
                    next_step(open, members, changes.are_single())
                };
                match step {
                    NextStep::Append(members) => members,
                    NextStep::CatchUp(_) => unreachable!("it has"),
                    NextStep::Done => return course,
                    NextStep::Impossible => panic!("{change:?} of {first:?}"),
                }
            };
            course.push(then);
            members = then;
        }
    }

    fn overlap(course: &[Members]) -> bool {
        let quorum_and_rest = |before: &Members, after: &Members| {
            (0..64).all(|bits| {
                let rest = set(!bits);
                !(before.is_quorum(set(bits)) && after.is_quorum(rest))
            })
        };
        course.windows(2).all(|pair| quorum_and_rest(&pair[0], &pair[1]))
    }

    proptest! {
        /// Any two quorums of successive memberships have a node in common, whatever the changes (4.1, 4.3).
        #[test]
        fn quorums_of_successive_members_overlap(
            voters in 1_u8..64, wanted in proptest::collection::vec((change(), any::<bool>()), 1..8),
        ) {
            let mut members = members(voters);
            for (change, single) in wanted {
                let changes = if single { Changes::Single } else { Changes::Joint };
                let Ok(planned) = members_after(members, change) else { continue };
                let course = course(members, change, changes, false);
                prop_assert!(overlap(&course), "{:?}", course);
                members = course[course.len() - 1];
                prop_assert_eq!(members, planned);
            }
        }
    }

    #[test]
    fn without_a_joint_configuration_quorums_may_not_overlap() {
        let change = Change::Replace { old: NodeId(3), new: NodeId(4) };
        assert!(overlap(&course(members(0b111), change, Changes::Joint, false)));
        assert!(!overlap(&course(members(0b111), change, Changes::Joint, true)));
    }
}
