//! How a leader carries out the requests of an operator: transfers (Raft thesis, section 3.10) and membership
//! changes (4.1).

use super::{JudgedStep, Wrong};
use crate::check::mistake::{ModelState, in_words};
use crate::ids::{Index, NodeId, NodeSet, Term};
use crate::replica::{ChangeStep, Options, TransferStep};
use crate::view::Node;

/// The requests that each node has begun last.
#[derive(Clone, Debug)]
pub(super) struct Requests {
    transfers: Vec<Option<Transfer>>,
    /// The term in which a change was begun that has not ended.
    changes: Vec<Option<Term>>,
    /// Whether the software reports the ends of changes.
    shows_ends: bool,
}

#[derive(Clone, Copy, Debug)]
struct Transfer {
    term: Term,
    /// All that were chosen in this term. Software may ask for one after the next was chosen.
    successors: NodeSet,
}

impl Requests {
    pub(super) fn new(nodes: usize) -> Self {
        Self { transfers: vec![None; nodes], changes: vec![None; nodes], shows_ends: false }
    }

    /// A transfer ends with its leader's term. The leader asks only the chosen successor, which may still
    /// lack entries: openraft's successor waits for them by itself.
    pub(super) fn transfers(
        &mut self,
        step: &mut JudgedStep<'_>,
        options: Option<&Options>,
        (to, stage): (NodeId, TransferStep),
    ) {
        let leader = step.node;
        let begun = &mut self.transfers[leader.id.slot()];
        if stage == TransferStep::Begun {
            let earlier = begun.filter(|begun| begun.term == leader.term());
            let mut successors = earlier.map_or(NodeSet::EMPTY, |begun| begun.successors);
            successors.insert(to);
            *begun = Some(Transfer { term: leader.term(), successors });
        }
        let Some(begun) = begun.filter(|_| options.is_some()) else { return };

        let goes_on = matches!(stage, TransferStep::Asked | TransferStep::Aborted);
        if goes_on && begun.term < leader.term() && leader.leads(leader.term()) {
            step.object(Wrong::TransferOfPastTerm { node: leader.id, term: begun.term });
        }

        if stage == TransferStep::Asked && !begun.successors.contains(to) {
            step.object(Wrong::OtherSuccessor { node: leader.id, asked: to, chosen: begun.successors });
        }
    }

    pub(super) fn describe(&self, node: &Node, model: &mut ModelState) {
        if let Some(Transfer { term, successors }) = self.transfers[node.id.slot()] {
            model.add(&format!("successors chosen in term {term}"), in_words(successors));
        }
        if let Some(term) = self.changes[node.id.slot()] {
            model.add("unfinished change", format!("begun in term {term}"));
        }
    }

    /// A restart ends all requests, even if the node goes on leading.
    pub(super) fn boots(&mut self, node: &Node) {
        (self.transfers[node.id.slot()], self.changes[node.id.slot()]) = (None, None);
    }

    /// A leader makes one change at a time.
    pub(super) fn changes(
        &mut self,
        step: &mut JudgedStep<'_>,
        options: Option<&Options>,
        stage: ChangeStep,
    ) {
        let leader = step.node;
        let open = &mut self.changes[leader.id.slot()];
        match stage {
            ChangeStep::Begun => {
                let is_second = open.replace(leader.term()) == Some(leader.term());
                if is_second && self.shows_ends && options.is_some() {
                    step.object(Wrong::SecondChange { node: leader.id });
                }
            }
            ChangeStep::Done | ChangeStep::Aborted(_) => (*open, self.shows_ends) = (None, true),
            ChangeStep::CaughtUp { .. } | ChangeStep::Refused(_) => {}
        }
    }
}

/// Where members count once they are applied, a leader does not go by those that it has only appended.
pub(super) fn goes_by(step: &mut JudgedStep<'_>, options: Option<&Options>, index: Index) {
    let node = step.node;
    let has_to_wait = options.is_some_and(|options| options.changes.count_once_applied());
    if has_to_wait && node.leads(node.term()) && index > step.view.committed {
        step.object(Wrong::MembersBeforeCommit { node: node.id, index });
    }
}
