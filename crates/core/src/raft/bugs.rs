//! Planted bugs: the macro that marks each in its place, and the mistakes that need more than a line.

use super::node::Raft;
use crate::ids::Index;
use crate::replica::Effects;

/// A planted bug. Skip these lines to read correct Raft.
///
/// `planted!(self, Name => statement)` runs the statement if the bug of that name is switched on, and
/// `Name if condition` only if that holds too. A `let` replaces the value of the variable before it.
macro_rules! planted {
    ($raft:ident, $bug:ident $(if $when:expr)? => $($mistake:tt)*) => {
        quirk!($raft.options.bug == Some($crate::replica::Bug::$bug) $(&& $when)? => $($mistake)*)
    };
}

impl Raft {
    /// Makes room for a command by removing the uncommitted entries of earlier terms.
    #[cold]
    pub(super) fn overwrite_earlier_terms(&mut self, out: &mut Effects) {
        if self.log.term_at(self.commit.next()).is_some_and(|it| it < self.term) {
            self.drop_after(self.commit, out);
            self.forget_progress();
            self.term_start = self.commit.next();
        }
    }

    /// Treats the entries of a message as conflicting if they are cut off here.
    #[cold]
    pub(super) fn drop_if_compacted(&mut self, matched: Index, settled: Index, out: &mut Effects) {
        if matched < self.log.base() {
            self.drop_after(matched.max(settled), out);
        }
    }

    /// Truncates the entries after `index`, which is at least the commit index.
    #[cold]
    pub(super) fn drop_after(&mut self, index: Index, out: &mut Effects) {
        let from = index.next();
        if from <= self.log.last() {
            self.log.truncate_from(from);
            self.writes.truncate_from(from, out);
        }
    }
}
