//! Split brains: leaders that keep a quorum beside the leader of the highest term.
//!
//! In Raft any two quorums share a node, so this happens only after members were forced, data was lost, or a
//! rule was broken.

use super::leadership::{Leadership, Places};
use squall_core::time::Time;

/// Records the periods in which nodes are [rivals](Places::is_rival).
#[derive(Clone, Debug, Default)]
pub struct Rivals {
    ended: Vec<Leadership>,
    /// Their `to` is not known yet.
    open: Vec<Leadership>,
}

impl Rivals {
    /// Determines the rivals at the end of an instant.
    pub(crate) fn settle(&mut self, at: Time, places: &Places) {
        let is_over = |it: &mut Leadership| !places.is_rival(it.leader) || places.term(it.leader) != it.term;
        self.ended.extend(self.open.extract_if(.., is_over).map(|it| Leadership { to: at, ..it }));
        for leader in places.rivals() {
            if self.open.iter().all(|it| it.leader != leader) {
                self.open.push(Leadership { leader, term: places.term(leader), from: at, to: at });
            }
        }
    }

    /// All periods of a run that ended at `end`, in order of their ends.
    pub fn all(&self, end: Time) -> Vec<Leadership> {
        let open = self.open.iter().map(|it| Leadership { to: end, ..*it });
        self.ended.iter().copied().chain(open).filter(|it| it.from < it.to).collect()
    }
}
