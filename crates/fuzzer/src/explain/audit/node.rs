//! What the records show of one node.

use super::members::Named;
use super::{Arrival, Harm, Mistake};
use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Address, Index, NodeId, RecordId, Term, WriteId};
use squall_core::replica::{Content, Members, Role};

/// An entry of a log.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) term: Term,
    /// The chained hash of the log up to it.
    pub(super) hash: u64,
    /// The record that brought it: an append, a snapshot or a boot.
    pub(super) record: RecordId,
    /// It is durable once this write is.
    pub(super) write: WriteId,
}

/// A write of term and vote.
#[derive(Clone, Copy, Debug)]
pub(super) struct HardState {
    pub(super) term: Term,
    pub(super) vote: Option<NodeId>,
    pub(super) record: RecordId,
    pub(super) write: WriteId,
}

/// A write that covers the log up to an entry: a snapshot or a compaction.
#[derive(Clone, Copy, Debug)]
pub(super) struct PrefixWrite {
    /// The last entry that it covers.
    pub(super) index: Index,
    pub(super) write: WriteId,
    pub(super) record: RecordId,
}

/// A request for a vote, and the end of the voter's log when it arrived.
#[derive(Clone, Copy, Debug)]
pub(super) struct Candidacy {
    pub(super) arrival: Arrival,
    pub(super) own_last: (Term, Index),
    /// The records that made this entry the end of the log.
    pub(super) own_records: [Option<RecordId>; 2],
}

/// The entries after a snapshot that conflicts with the log. They have to go (figure 13 of the Raft paper).
#[derive(Clone, Copy, Debug)]
pub(super) struct Suffix {
    pub(super) installed: RecordId,
    /// The last entry of the snapshot.
    pub(super) index: Index,
    /// The node's own entry there.
    pub(super) conflicting: Entry,
    /// The term and index at the end of the log before.
    pub(super) last: (Term, Index),
}

impl Suffix {
    pub(super) fn records(&self) -> [RecordId; 2] {
        [self.conflicting.record, self.installed]
    }

    /// The installation in words.
    pub(super) fn installation(&self, node: NodeId) -> String {
        let index = self.index;
        let term = self.conflicting.term;
        format!("{node} installs a snapshot that conflicts with its entry {index} of term {term}")
    }
}

#[derive(Debug)]
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) term: Term,
    pub(super) role: Role,
    /// The last change of its role or term.
    pub(super) role_record: Option<RecordId>,
    /// Its last restart.
    pub(super) booted: Option<RecordId>,
    /// The latest term in which it has sent a vote, entries or an acknowledgement.
    pub(super) promised: Term,
    /// Its first vote in each term. A candidate votes for itself.
    pub(super) votes: SortedMap<Term, (NodeId, RecordId)>,
    /// What it has written since its boot, beginning with what it found then.
    pub(super) hard_states: Vec<HardState>,
    pub(super) has_disk: bool,
    pub(super) flushed: WriteId,
    /// All entries, including those in its snapshot.
    pub(super) log: SortedMap<Index, Entry>,
    /// The last truncation that removed an entry, by index.
    pub(super) truncations: IdMap<Index, RecordId>,
    /// Set from the installation of a conflicting snapshot until the next append.
    pub(super) suffix: Option<Suffix>,
    /// The snapshots that it has written.
    pub(super) snapshots: Vec<PrefixWrite>,
    /// Its last compaction.
    pub(super) compaction: Option<PrefixWrite>,
    pub(super) commit: Index,
    /// The last entry in its state machine, and the record that put it there.
    pub(super) applied: Option<(Index, RecordId)>,
    pub(super) members: Named,
    /// The last message from each node.
    pub(super) heard: SortedMap<Address, Arrival>,
    /// The last message whose content is unknown, such as a read index.
    pub(super) unread: Option<Arrival>,
    /// The last request for a vote from each node, by term.
    pub(super) candidacies: IdMap<(Address, Term), Candidacy>,
    /// The last answer of each node to a request for its vote.
    pub(super) ballots: SortedMap<Address, Arrival>,
    /// The votes that it has received, by term and voter.
    pub(super) granted: SortedMap<(Term, Address), Arrival>,
    /// The last acknowledgement or refusal of entries from each node.
    pub(super) replies: SortedMap<Address, Arrival>,
    /// The highest acknowledgement of an earlier term from each node, while it leads.
    pub(super) late: SortedMap<Address, (Index, Arrival)>,
    /// How far each follower is known to hold its log, while it leads.
    pub(super) matched: SortedMap<Address, Index>,
}

impl Node {
    pub(super) fn new(id: NodeId, members: Members) -> Self {
        Self {
            id,
            term: Term::default(),
            role: Role::Follower,
            role_record: None,
            booted: None,
            promised: Term::default(),
            votes: SortedMap::default(),
            hard_states: Vec::new(),
            has_disk: false,
            flushed: WriteId::ZERO,
            log: SortedMap::default(),
            truncations: IdMap::default(),
            suffix: None,
            snapshots: Vec::new(),
            compaction: None,
            commit: Index::ZERO,
            applied: None,
            members: Named::new(members),
            heard: SortedMap::default(),
            unread: None,
            candidacies: IdMap::default(),
            ballots: SortedMap::default(),
            granted: SortedMap::default(),
            replies: SortedMap::default(),
            late: SortedMap::default(),
            matched: SortedMap::default(),
        }
    }

    /// The term and index at the end of its log. They compare as in an election.
    pub(super) fn last(&self) -> (Term, Index) {
        self.log.last_key_value().map(|(index, entry)| (entry.term, *index)).unwrap_or_default()
    }

    pub(super) fn last_index(&self) -> Index {
        self.last().1
    }

    /// Whether it has truncated the entry at `index` after the record `since`, or ever if that is `None`.
    pub(super) fn has_truncated_since(&self, index: Index, since: Option<RecordId>) -> bool {
        self.truncations.get(&index).copied() > since
    }

    /// Its last durable entry, and the chained hash up to it.
    pub(super) fn durable(&self) -> (Index, u64) {
        let last = self.log.iter().rfind(|(_, entry)| entry.write <= self.flushed);
        last.map(|(index, entry)| (*index, entry.hash)).unwrap_or_default()
    }

    /// `None` until it first writes a term: some software has no disk.
    pub(super) fn durable_hard_state(&self) -> Option<&HardState> {
        self.hard_states.iter().rfind(|state| self.has_disk && state.write <= self.flushed)
    }

    pub(super) fn holds(&self, index: Index, hash: u64) -> bool {
        self.log.get(&index).is_some_and(|entry| entry.hash == hash)
    }

    /// Whether it has committed an entry of its current term.
    pub(super) fn has_committed_in_term(&self) -> bool {
        self.log.get(&self.commit).is_some_and(|entry| entry.term == self.term)
    }

    /// The records that brought an entry, and that removed an earlier one from its place.
    pub(super) fn history(&self, index: Index) -> impl Iterator<Item = RecordId> + use<> {
        let appended = self.log.get(&index).map(|entry| entry.record);
        self.truncations.get(&index).copied().into_iter().chain(appended)
    }

    /// The mistake if `shown` proves that the node still has the entries after a conflicting snapshot.
    pub(super) fn kept_suffix(&self, shown: RecordId) -> Option<Mistake> {
        let suffix = self.suffix?;
        let installation = suffix.installation(self.id);
        let what = format!("{installation}, but keeps the entries after it, up to {}", suffix.last.1);
        Some(
            Mistake::new(suffix.installed, Harm::Anything, what).shown_by([suffix.conflicting.record, shown]),
        )
    }

    /// Notes a message from another node.
    pub(super) fn hear(&mut self, arrival: Arrival) {
        let Arrival { from, message, .. } = arrival;
        self.heard.insert(from, arrival);
        if message.content.is_none() {
            self.unread = Some(arrival);
        }

        // Answers are kept to tell later which of them a candidate or leader has miscounted.
        if message.grants_vote {
            self.granted.insert((message.term, from), arrival);
        }
        if message.grants_vote || matches!(message.content, Some(Content::Vote(_))) {
            self.ballots.insert(from, arrival);
        }
        if matches!(message.content, Some(Content::Acknowledgement(_) | Content::Refusal(_))) {
            self.replies.insert(from, arrival);
        }

        // A message that can't be read may be a request for a vote.
        if matches!(message.content, None | Some(Content::Candidacy(..))) {
            self.note_candidacy(arrival);
        }
        self.note_progress(arrival);
    }

    /// Keeps a request for a vote with the present end of the log, by which the vote will be judged.
    fn note_candidacy(&mut self, arrival: Arrival) {
        let last = self.last_index();
        let appended = self.log.get(&last).map(|entry| entry.record);
        let compacted = match self.compaction {
            Some(compaction) if compaction.index == last => Some(compaction.record),
            _ => None,
        };

        let candidacy = Candidacy { arrival, own_last: self.last(), own_records: [appended, compacted] };
        self.candidacies.insert((arrival.from, arrival.message.term), candidacy);
    }

    /// Notes how much of this node's log a message acknowledges.
    fn note_progress(&mut self, arrival: Arrival) {
        let Arrival { from, message, .. } = arrival;
        let (durable_index, durable_hash) = message.durable;
        let reach = match message.content {
            Some(Content::Acknowledgement(index)) if message.term == self.term => index,
            Some(Content::Acknowledgement(index)) => {
                if self.late.get(&from).is_none_or(|(highest, _)| *highest < index) {
                    self.late.insert(from, (index, arrival));
                }
                return;
            }
            // A message that can't be read may acknowledge all that its sender had on disk.
            None if self.holds(durable_index, durable_hash) => durable_index,
            _ => return,
        };

        let matched = self.matched.get_or_default(from);
        *matched = reach.max(*matched);
    }
}
