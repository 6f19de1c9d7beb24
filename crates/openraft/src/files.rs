//! What the crate stores and Squall's disk has no place for. It is kept in the server's files.

use crate::server::State;
use crate::types::Vote;
use squall_core::ids::{Index, Term};
use squall_core::replica::{Write, numbers};

#[derive(Clone, Copy, Default)]
pub(crate) struct Files {
    /// The last vote whose candidate has won.
    pub(crate) committed: Option<Vote>,
    /// The entries that name the members of the last two snapshots, the later one first. A crash may come
    /// between the write of the files and that of the snapshot.
    pub(crate) members_named_by: [(Index, Term); 2],
}

impl Files {
    /// The files of a disk. A disk without any has the default.
    pub(crate) fn decode(bytes: &[u8]) -> Self {
        let Some(([term, leader, a, b, c, d], _)) = numbers(bytes) else { return Self::default() };
        Self {
            committed: u32::try_from(leader)
                .ok()
                .filter(|_| term > 0)
                .map(|it| Vote::new_committed(term, it)),
            members_named_by: [(Index(a), Term(b)), (Index(c), Term(d))],
        }
    }

    /// The term of the entry at this index, if it names the members of a recent snapshot.
    pub(crate) fn term_of_members(&self, index: Index) -> Option<Term> {
        self.members_named_by.iter().find(|(named, _)| *named == index).map(|(_, term)| *term)
    }
}

impl State {
    pub(crate) fn write_files(&mut self) {
        let Files { committed, members_named_by: [(a, b), (c, d)] } = self.log.files;
        let (term, leader) = committed.map_or((0, 0), |it| (it.leader_id.term, it.leader_id.voted_for));
        let bytes = self.out.numbers([term, leader.into(), a.0, b.0, c.0, d.0], &[]);
        self.write(Write::Files(bytes));
    }
}
