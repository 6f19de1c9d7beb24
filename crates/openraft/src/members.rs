//! Membership changes. The crate takes each change of the voters through a joint configuration.

use crate::requests::Service;
use crate::runtime::Runtime;
use crate::types::ids;
use openraft::rt::WatchReceiver;
use openraft::{AsyncRuntime, ChangeMembers, EmptyNode, LogIdOptionExt};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Abort, Change, ChangeStep, Effect, Members, NoChange};

/// The number of election timeouts that a new voter has to catch up.
const CATCH_UP_TIMEOUTS: u32 = 10;

impl Service {
    pub(crate) async fn change_members(self, change: Change) {
        let report = |step| self.server.push(Effect::Change { change, step });
        let membership = self.server.state().log.membership();
        let is_applied = membership.index <= self.server.state().machine.applied();
        if self.server.state().is_changing_members || !is_applied {
            return report(ChangeStep::Refused(NoChange::AnotherOpen));
        }
        let voters = match voters_after(change, &membership.members) {
            Ok(voters) => voters,
            Err(why) => return report(ChangeStep::Refused(why)),
        };
        self.server.state().is_changing_members = true;
        report(ChangeStep::Begun);
        let result = self.carry_out(change, &membership.members, voters).await;
        report(result.map_or_else(ChangeStep::Aborted, |()| ChangeStep::Done));
        self.server.state().is_changing_members = false;
    }

    /// Ends the joint configuration of an earlier leader, which the crate leaves to its user.
    pub(crate) async fn leave_joint(self, voters: NodeSet) {
        if self.submit(ChangeMembers::ReplaceAllVoters(ids(voters)), false).await.is_err() {
            Runtime::sleep(self.server.heartbeat()).await;
        }
        self.server.state().is_changing_members = false;
    }

    async fn carry_out(&self, change: Change, old: &Members, voters: NodeSet) -> Result<(), Abort> {
        let add = |node: NodeId| self.submit(ChangeMembers::AddNodes([(node.0, EmptyNode {})].into()), true);
        match change {
            Change::AddLearner(node) => return add(node).await,
            Change::Remove(node) if old.learns(node) => {
                return self.submit(ChangeMembers::RemoveNodes([node.0].into()), false).await;
            }
            Change::AddVoter(node) => {
                return self.submit(ChangeMembers::AddVoters([(node.0, EmptyNode {})].into()), false).await;
            }
            _ => {}
        }
        for node in voters.iter().filter(|node| !old.votes(*node)) {
            if !old.learns(node) {
                add(node).await?;
            }
            let limit = CATCH_UP_TIMEOUTS * self.server.election_timeout();
            Runtime::timeout(limit, self.catch_up(node)).await.unwrap_or(Err(Abort::TooSlow))?;
            self.server.push(Effect::Change { change, step: ChangeStep::CaughtUp { rounds: 1 } });
        }
        if self.server.options.changes.are_single()
            && let Change::Replace { new, .. } = change
        {
            self.submit(ChangeMembers::AddVoterIds([new.0].into()), false).await?;
        }
        self.submit(ChangeMembers::ReplaceAllVoters(ids(voters)), matches!(change, Change::Demote(_))).await
    }

    /// Waits until a learner has the entries that the leader has now.
    async fn catch_up(&self, node: NodeId) -> Result<(), Abort> {
        let (goal, metrics) = (self.server.state().log.last(), self.raft.metrics());
        loop {
            Runtime::sleep(self.server.heartbeat()).await;
            let metrics = metrics.borrow_watched();
            let matched = metrics.replication.as_ref().ok_or(Abort::Deposed)?.get(&node.0);
            if matched.is_some_and(|matched| matched.next_index() > goal.0) {
                return Ok(());
            }
        }
    }

    async fn submit(
        &self,
        change: ChangeMembers<u32, EmptyNode>,
        keep_as_learners: bool,
    ) -> Result<(), Abort> {
        let result = self.raft.change_membership(change, keep_as_learners).await;
        result.map(drop).map_err(|_| if self.raft.is_leader() { Abort::Overtaken } else { Abort::Deposed })
    }
}

/// The voters that a change leads to.
fn voters_after(change: Change, members: &Members) -> Result<NodeSet, NoChange> {
    let mut voters = members.voters;
    match change {
        Change::AddLearner(node) if members.contains(node) => return Err(NoChange::IsMember),
        Change::Promote(node) | Change::Remove(node) if !members.contains(node) => {
            return Err(NoChange::NoMember);
        }
        Change::Promote(node) | Change::AddVoter(node) if members.votes(node) => {
            return Err(NoChange::NoLearner);
        }
        Change::Demote(old) | Change::Replace { old, .. } if !members.votes(old) => {
            return Err(NoChange::NoVoter);
        }
        Change::AddLearner(_) => {}
        Change::Promote(node) | Change::AddVoter(node) => voters.insert(node),
        Change::Remove(node) | Change::Demote(node) => voters.remove(node),
        Change::Replace { old, new } => {
            voters.remove(old);
            voters.insert(new);
        }
        Change::SetVoters(new) => voters = new.into(),
    }
    if voters.is_empty() { Err(NoChange::NobodyLeft) } else { Ok(voters) }
}
