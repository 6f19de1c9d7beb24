//! A node whose writes fail, one that waits to join, and one whose members an operator has set by hand.

use super::{Host, Setup};
use crate::ids::{Index, NodeSet, Term};
use crate::net::Wire;
use crate::trace::Observer;

impl Host {
    /// Begins (`true`) or ends (`false`) a fault that makes it refuse commands.
    pub(crate) fn fail_writes(&mut self, more: bool) {
        self.write_errors = if more { self.write_errors + 1 } else { self.write_errors - 1 };
        self.process.iter_mut().for_each(|process| process.has_write_errors = self.write_errors > 0);
    }

    /// Keeps it from campaigning whenever its log is empty.
    pub(crate) fn make_joiner(&mut self) {
        self.is_joiner = true;
    }

    #[inline]
    pub(super) fn waits_to_join(&self) -> bool {
        self.is_joiner && self.process.as_ref().is_some_and(|process| process.log.last() == Index::ZERO)
    }

    /// Has its next process start with these voters, named by an entry of at least this term.
    pub(crate) fn force_voters(&mut self, voters: NodeSet, term: Term) {
        self.forced = Some((voters, term));
    }

    /// Hands forced voters to a process that has just booted.
    pub(super) fn take_forced_voters<O: Observer>(&mut self, setup: &Setup<'_>, wire: &mut Wire<'_, O>) {
        let (Some((voters, term)), Some(process)) = (self.forced.take(), &mut self.process) else { return };
        // The disk was wiped after the operator's change.
        if process.membership.members.voters.is_empty() {
            return;
        }
        self.effects.clear();
        process.replica.force_voters(voters, term, &mut self.effects);
        self.step_in_place(None, setup, wire);
    }
}
