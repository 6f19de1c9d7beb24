//! Which state a read may be answered from (Raft thesis, section 6.4).
//!
//! A client notices an old state only if the very key that it reads has changed since. These rules object to
//! the old state itself, and to an answer for which the node could not know its state to be current.

use super::{JudgedStep, Wrong};
use crate::collections::IdMap;
use crate::ids::{Address, CallId, Index, NodeId, NodeSet, RecordId};
use crate::replica::{Members, ReadRight, Role};
use crate::time::Time;
use crate::trace::{Body, Record};
use crate::view::Messages;

/// The requests of clients, and the writes that they have to see.
#[derive(Clone, Debug)]
pub(super) struct Reads {
    /// The last entry that any node has acknowledged to a client.
    acknowledged: Index,
    /// When each request without an answer was sent, and that entry as of then; by client and call.
    open: IdMap<(Address, CallId), (Time, Index)>,
    /// The request that has reached a node last, and when.
    arrived: Option<((Address, CallId), Time)>,
    /// The read whose answer comes next.
    served: Option<Served>,
    /// When each node last changed its role or its members.
    changed: Vec<Time>,
}

#[derive(Clone, Copy, Debug)]
struct Served {
    node: NodeId,
    record: RecordId,
    applied: Index,
    right: ReadRight,
}

impl Reads {
    pub(super) fn new(nodes: usize) -> Self {
        Self {
            acknowledged: Index::ZERO,
            open: IdMap::default(),
            arrived: None,
            served: None,
            changed: vec![Time::ZERO; nodes],
        }
    }

    pub(super) fn acknowledges(&mut self, index: Index) {
        self.acknowledged = self.acknowledged.max(index);
    }

    pub(super) fn changes_quorum(&mut self, step: &JudgedStep<'_>) {
        self.changed[step.node.id.slot()] = step.time;
    }

    pub(super) fn follow_client(&mut self, record: &Record) {
        match record.body {
            Body::Sent { call, .. } => {
                self.open.entry((record.node, call)).or_insert((record.time, self.acknowledged));
            }
            Body::CallFailed { call, .. } => _ = self.open.remove(&(record.node, call)),
            _ => {}
        }
    }

    pub(super) fn receives(&mut self, step: &JudgedStep<'_>, call: (Address, CallId)) {
        self.arrived = Some((call, step.time));
    }

    pub(super) fn serves(&mut self, step: &JudgedStep<'_>, applied: Index, right: ReadRight) {
        // A local read may be out of date.
        let served = Served { node: step.node.id, record: step.record, applied, right };
        self.served = (right != ReadRight::Local).then_some(served);
    }

    /// A node answers a call of a client.
    pub(super) fn answers(
        &mut self,
        step: &mut JudgedStep<'_>,
        call: (Address, CallId),
        messages: &Messages,
    ) {
        let served = self.served.take().filter(|served| served.node == step.node.id);
        let Some((served, (began, owed))) = served.zip(self.open.remove(&call)) else { return };
        let Served { node, record, applied, right } = served;

        // Premise: the software describes its messages, relies on no clock, and has needed the same quorum
        // since the read began.
        let has_to_ask = messages.are_described && right != ReadRight::Lease;
        let has_waited = self.arrived != Some((call, step.time));
        if has_to_ask
            && self.changed[node.slot()] < began
            && let Some(what) = unconfirmed(step, messages, began, has_waited)
        {
            step.object_to(record, what);
        }
        if applied < owed {
            step.object_to(record, Wrong::ReadMissedWrite { node, applied, owed });
        }
    }
}

/// What is wrong if a node has heard too little since a read began. Software numbers its questions in many
/// ways, so any message counts as a question, and any later one from its receiver as the answer.
fn unconfirmed(step: &JudgedStep<'_>, messages: &Messages, began: Time, has_waited: bool) -> Option<Wrong> {
    let node = step.node.id;
    let mut heard = messages.heard_by(node);

    // A follower's question may be passed on, so that another node answers it.
    if step.node.role() != Role::Leader {
        return heard.all(|(_, heard)| heard.sent < began).then_some(Wrong::ReadByOldAnswer { node });
    }

    let answers = heard.filter(|(_, heard)| heard.asked >= began);
    let confirmers: NodeSet = answers.map(|(other, _)| other).chain([node]).collect();
    let members = *step.node.members();
    let is_confirmed = members.is_quorum(confirmers) || step.is_quorum_with(confirmers);
    (!is_confirmed).then(|| too_few(node, confirmers, members, has_waited))
}

/// What is wrong with confirmers that are no quorum. To wait for nobody, to count learners and to count old
/// answers are three mistakes, and a baseline that knows one must not excuse the others.
fn too_few(node: NodeId, confirmers: NodeSet, members: Members, has_waited: bool) -> Wrong {
    let has_learner = confirmers.iter().any(|other| !members.votes(other));
    if !has_waited {
        Wrong::ReadWithoutWaiting { node }
    } else if has_learner && confirmers.len() > members.voters.len() / 2 {
        Wrong::ReadConfirmedByLearner { node, confirmers, members }
    } else {
        Wrong::ReadUnconfirmed { node, confirmers, members }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn learners_are_blamed_only_if_they_complete_a_majority() {
        let members = Members::of_voters((1..=5).map(NodeId));
        let blames_learners = |confirmers: &[u32]| {
            let what = too_few(NodeId(1), confirmers.iter().copied().map(NodeId).collect(), members, true);
            matches!(what, Wrong::ReadConfirmedByLearner { .. })
        };
        assert!(blames_learners(&[1, 2, 6]) && blames_learners(&[1, 6, 7]));
        assert!(!blames_learners(&[1, 2]) && !blames_learners(&[1, 6]));
    }

    #[test]
    fn waiting_for_nobody_is_another_mistake_than_counting_old_answers() {
        let (node, members) = (NodeId(1), Members::of_voters((1..=3).map(NodeId)));
        let mistake = |has_waited| too_few(node, [node].into_iter().collect(), members, has_waited);
        assert!(matches!(mistake(false), Wrong::ReadWithoutWaiting { .. }));
        assert!(matches!(mistake(true), Wrong::ReadUnconfirmed { .. }));
    }
}
