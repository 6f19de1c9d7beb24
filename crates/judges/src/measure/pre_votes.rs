//! Finds the rounds of pre-votes that raised no term.
//!
//! A node that asks again changes neither its role nor its term. So a repeated round shows only as a
//! pre-candidate that is woken and sends.

use squall_core::collections::SortedSet;
use squall_core::ids::{Address, RecordId};
use squall_core::replica::Role;
use squall_core::trace::{Body, Record};

/// The rounds of pre-votes under way.
#[derive(Clone, Debug, Default)]
pub(super) struct PreVotes {
    pre_candidates: SortedSet<Address>,
    /// The last wake-up of one of them, until it sends.
    wake_up: Option<RecordId>,
    /// Before the first leader there is none whom a candidate could disturb.
    has_had_leader: bool,
}

impl PreVotes {
    /// Whether wake-ups and messages are of interest.
    #[inline]
    pub(super) fn are_under_way(&self) -> bool {
        !self.pre_candidates.is_empty()
    }

    /// Handles a record, and returns whether it ends a round that raised no term.
    pub(super) fn ends_in_vain(&mut self, record: &Record) -> bool {
        match record.body {
            Body::Woke if self.pre_candidates.contains(&record.node) => {
                self.wake_up = Some(record.id);
                false
            }
            Body::Sent { .. } | Body::Held { .. } => {
                self.wake_up.take_if(|id| Some(*id) == record.cause).is_some()
            }
            Body::RoleChanged { role: Role::PreCandidate, .. } => {
                self.wake_up = None;
                self.has_had_leader && !self.pre_candidates.insert(record.node)
            }
            Body::RoleChanged { role, .. } => {
                self.wake_up = None;
                self.has_had_leader |= role == Role::Leader;
                self.pre_candidates.remove(&record.node) && role == Role::Follower
            }
            Body::Crashed | Body::Stopped { .. } => self.pre_candidates.remove(&record.node),
            _ => false,
        }
    }
}
