//! The order in which a node's term, vote, entries and snapshots become durable (Raft paper, figure 2).
//!
//! Software may send before it has written (thesis, section 10.2.1), and may write in any order that it can
//! recover from. So each rule here objects only to a step that a crash at that moment would make harmful.

use super::{JudgedStep, Wrong};
use crate::check::mistake::Entry;
use crate::ids::{NodeSet, Term};
use crate::replica::{Function, Role};
use crate::view::Message;

/// A node becomes leader. Until its term is durable, a crash lets it lead that term again, and make other
/// entries with the same indexes.
///
/// Premise: the software stores its term. A sole voter is exempt, since most win in the step that writes it.
pub(super) fn leads(step: &mut JudgedStep<'_>, term: Term) {
    let node = step.node;
    if node.disk.hard_state.term < term
        && node.hard_state.term == term
        && !step.is_quorum_with(NodeSet::EMPTY)
    {
        step.object(Wrong::LedBeforeTermDurable { node: node.id, term });
    }
}

/// A message leaves its node. Until its term is durable, a crash lets the node stand in that term again.
#[inline(always)]
pub(super) fn sends(step: &mut JudgedStep<'_>, message: &Message) {
    if step.node.disk.hard_state.term < message.term {
        sends_before_term(step, message);
    }
}

/// Premise: the software stores its term, and describes its messages.
#[cold]
fn sends_before_term(step: &mut JudgedStep<'_>, message: &Message) {
    let (node, term) = (step.node.id, message.term);
    if step.node.hard_state.term == Term::ZERO || step.node.term() != term {
        return;
    }

    // Votes for this request would also count for the second candidacy, which lacks the claimed entries.
    if let Some(claimed) = message.claim()
        && message.function == Some(Function::RequestVote)
        && step.node.role() == Role::Candidate
        && claimed > step.node.disk.stored.log.last_entry()
    {
        step.object(Wrong::ClaimCanBeLost { node, term, claimed: claimed.into() });
    }
}

/// A node writes an entry, or a snapshot that ends with this entry. A crash may cut its writes off anywhere.
///
/// Premise: the software [can't start](crate::replica::Software::needs_term_before_log) from a log that is
/// ahead of its term. etcd can, and writes its entries first.
pub(super) fn writes(step: &mut JudgedStep<'_>, what: &'static str, entry: Entry) {
    let written = step.node.hard_state.term;
    if entry.term > written {
        step.object(Wrong::LogBeforeTerm { node: step.node.id, what, entry, written });
    }
}
