//! Membership changes and handovers that leaders were asked for, and what became of each.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Abort, Change, ChangeStep, Members, NoChange, NoTransfer, TransferStep};
use squall_core::time::Time;

/// A membership change or a handover that a node was asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Order {
    /// What was asked for.
    pub task: Task,
    /// The node that was asked.
    pub leader: NodeId,
    /// The place of the fault that asked, among the faults of the report; none if the software began it.
    pub fault: Option<usize>,
    /// When it was asked.
    pub from: Time,
    /// Its last state.
    pub state: OrderState,
    /// When it reached that state.
    pub since: Time,
    /// When its leader crashed or stopped while it was open.
    pub leader_down_at: Option<Time>,
}

/// What a leader can be asked for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Task {
    /// A membership change.
    Change(Change),
    /// A handover to this node.
    Handover(NodeId),
}

/// How far an order has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum OrderState {
    /// The leader has begun it.
    Begun,
    /// No member has to catch up any more: the change awaits its commit, or the successor its election.
    CaughtUp,
    /// It is done.
    Done,
    /// The leader gave it up; for a change, with the reason.
    GivenUp(Option<Abort>),
    /// This node was elected before it was done.
    Overtaken(NodeId),
    /// The change was refused.
    ChangeRefused(NoChange),
    /// The handover was refused.
    HandoverRefused(NoTransfer),
}

impl Order {
    /// Whether it has not ended.
    pub const fn is_open(&self) -> bool {
        matches!(self.state, OrderState::Begun | OrderState::CaughtUp)
    }

    /// Whether it was refused, and so never began.
    pub const fn is_refused(&self) -> bool {
        matches!(self.state, OrderState::ChangeRefused(_) | OrderState::HandoverRefused(_))
    }
}

/// Follows the orders of a run.
#[derive(Clone, Debug, Default)]
pub struct Orders {
    all: Vec<Order>,
    /// When each leader was elected.
    elected: Vec<(Time, NodeId)>,
}

impl Orders {
    /// Handles a step of a change. `fault` is the last one that asked for it.
    #[cold]
    pub(crate) fn change(
        &mut self,
        by: (Time, NodeId),
        change: Change,
        step: ChangeStep,
        fault: Option<usize>,
    ) {
        let state = match step {
            ChangeStep::Begun => OrderState::Begun,
            ChangeStep::CaughtUp { .. } => OrderState::CaughtUp,
            ChangeStep::Done => OrderState::Done,
            ChangeStep::Aborted(why) => OrderState::GivenUp(Some(why)),
            ChangeStep::Refused(why) => OrderState::ChangeRefused(why),
        };
        self.step(by, Task::Change(change), state, fault);
    }

    /// The same for a handover.
    #[cold]
    pub(crate) fn handover(
        &mut self,
        by: (Time, NodeId),
        to: NodeId,
        step: TransferStep,
        fault: Option<usize>,
    ) {
        let state = match step {
            TransferStep::Begun => OrderState::Begun,
            TransferStep::Asked => OrderState::CaughtUp,
            TransferStep::Aborted => OrderState::GivenUp(None),
            TransferStep::Refused(why) => OrderState::HandoverRefused(why),
        };
        self.step(by, Task::Handover(to), state, fault);
    }

    /// A node leads a later term than all before it, which ends each handover.
    #[cold]
    pub(crate) fn elected(&mut self, now: Time, node: NodeId) {
        self.elected.push((now, node));
        for order in self.all.iter_mut().filter(|it| it.is_open()) {
            let Task::Handover(to) = order.task else { continue };
            order.state = if to == node { OrderState::Done } else { OrderState::Overtaken(node) };
            order.since = now;
        }
    }

    /// A node crashes or stops, and so waits no longer for its orders.
    #[cold]
    pub(crate) fn went_down(&mut self, now: Time, node: NodeId) {
        for order in self.all.iter_mut().filter(|order| order.is_open() && order.leader == node) {
            order.leader_down_at.get_or_insert(now);
        }
    }

    fn step(&mut self, (now, leader): (Time, NodeId), task: Task, state: OrderState, fault: Option<usize>) {
        let is_taken = self.all.iter().any(|it| it.fault == fault);
        let new = Order {
            task,
            leader,
            fault: fault.filter(|_| !is_taken),
            from: now,
            state,
            since: now,
            leader_down_at: None,
        };
        let last = self.all.iter_mut().rfind(|it| (it.leader, it.task) == (leader, task) && !it.is_refused());
        match last {
            _ if state == OrderState::Begun || new.is_refused() => self.all.push(new),
            Some(order) if order.is_open() => (order.state, order.since) = (state, now),
            // A leader that can't hear its successor gives up a handover that is done.
            Some(_) if matches!(state, OrderState::GivenUp(_)) => {}
            _ => self.all.push(new),
        }
    }

    /// All orders, given the members over time.
    pub fn all(&self, memberships: &[(Time, Members)]) -> Vec<Order> {
        self.all.iter().map(|order| self.completed(*order, memberships)).collect()
    }

    /// An order with what its leader did not report. One that crashes reports nothing, and a later leader may
    /// finish its change.
    fn completed(&self, order: Order, memberships: &[(Time, Members)]) -> Order {
        let is_left = order.is_open() || order.state == OrderState::GivenUp(Some(Abort::Deposed));
        let (Task::Change(change), true) = (order.task, is_left) else { return order };
        let is_next_change = |it: &&Order| {
            it.from > order.from && matches!(it.task, Task::Change(_)) && it.state == OrderState::Done
        };
        let until = self.all.iter().find(is_next_change).map(|it| it.from);
        let last = memberships.iter().rfind(|(since, _)| until.is_none_or(|until| *since < until));
        let last = last.filter(|(since, _)| *since >= order.from);
        let made = last.filter(|(_, members)| is_made(change, members)).map(|(since, _)| *since);
        let is_joint = last.is_some_and(|(_, members)| members.is_joint());
        let (state, since) = match (self.elected.iter().find(|(at, _)| *at > order.from), made) {
            (Some(_), Some(since)) => (OrderState::Done, since),
            (Some((at, node)), None) if order.is_open() => (OrderState::Overtaken(*node), *at),
            // A leader uses new members before they are committed, so its own view does not end the change.
            (None, _) if order.is_open() && (made.is_some() || is_joint) => {
                (OrderState::CaughtUp, order.since)
            }
            _ => return order,
        };
        Order { state, since, ..order }
    }
}

/// Whether these members show this change.
fn is_made(change: Change, members: &Members) -> bool {
    let votes = |node| members.voters.contains(node);
    !members.is_joint()
        && match change {
            Change::AddLearner(node) => members.all().contains(node),
            Change::Promote(node) | Change::AddVoter(node) => votes(node),
            Change::Remove(node) => !members.all().contains(node),
            Change::Replace { old, new } => votes(new) && !votes(old),
            Change::Demote(node) => !votes(node),
            Change::SetVoters(voters) => members.voters == NodeSet::from(voters),
        }
}
