//! The changes of role that show a feature, and that no counter has.

use squall_core::ids::{Address, Term};
use squall_core::replica::Role;
use squall_core::trace::{Body, Record};

#[derive(Clone, Debug, Default)]
pub(super) struct RoleChanges {
    pub(super) has_pre_candidate: bool,
    /// Whether a leader has stepped down within its term.
    pub(super) has_resignation: bool,
    /// The running nodes that take themselves for leaders, with their terms.
    leaders: Vec<(Address, Term)>,
}

impl RoleChanges {
    /// Takes the record of a change of role, or of a start.
    #[cold]
    pub(super) fn take(&mut self, record: &Record) {
        let place = self.leaders.iter().position(|(leader, _)| *leader == record.node);
        let led = place.map(|place| self.leaders.swap_remove(place).1);

        let Body::RoleChanged { role, term, .. } = record.body else { return };
        if role == Role::Leader {
            self.leaders.push((record.node, term));
        } else {
            self.has_pre_candidate |= role == Role::PreCandidate;
            self.has_resignation |= led == Some(term);
        }
    }
}
