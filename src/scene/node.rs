//! The state of one node, as far as its records show it.

use squall_core::collections::SortedMap;
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::replica::{Change, ChangeStep, Content, Members, Refusal, Role, TransferStep, VoteRefusal};
use squall_core::time::Time;
use squall_core::trace::{Body, MembersPart};

/// A node at some point of a run.
pub(super) struct Node {
    pub(super) id: NodeId,
    pub(super) is_up: bool,
    pub(super) is_paused: bool,
    pub(super) role: Role,
    pub(super) role_since: Time,
    pub(super) term: Term,
    pub(super) leader: Option<NodeId>,
    pub(super) disk: Disk,
    pub(super) committed: Index,
    pub(super) committed_at: Time,
    /// The term of the last committed entry.
    pub(super) committed_term: Term,
    pub(super) applied: Index,
    /// The last entry of the snapshot that it took or loaded last, and when it did so.
    pub(super) snapshot: Option<(Index, Time)>,
    /// When its log, its commit index or its state machine last moved.
    pub(super) progressed: Time,
    /// The members that it goes by.
    pub(super) members: Members,
    /// The entry that it has these members from; 0 for the initial ones.
    pub(super) members_index: Index,
    /// When it last appended an entry with members.
    pub(super) members_written_at: Option<Time>,
    /// The record that last changed its role, log, state machine or members.
    pub(super) changed_by: Option<(Time, Body)>,
    /// Its last step in a leadership transfer, refusals aside.
    pub(super) transfer: Option<(Time, NodeId, TransferStep)>,
    /// When it last asked a successor to campaign, and the first entry that this one had not
    /// acknowledged then.
    pub(super) asked_successor: Option<(Time, Option<Index>)>,
    /// When it last accepted a command although a transfer was open.
    pub(super) accepted_in_transfer_at: Option<Time>,
    /// Its last step in a change of members, refusals aside.
    pub(super) change: Option<(Time, Change, ChangeStep)>,
    /// Since when it has refused all commands, and its last reason.
    pub(super) refuses: Option<(Time, Refusal)>,
    /// What it sent, by receiver and kind of message.
    pub(super) sent: SortedMap<(NodeId, u8), Traffic>,
    /// What it received, by sender and kind of message.
    pub(super) heard: SortedMap<(NodeId, u8), Traffic>,
    /// When and why each voter last refused it a vote or a pre-vote.
    pub(super) refusals: SortedMap<NodeId, (Time, VoteRefusal)>,
    /// The nodes that granted what it asked for in its last round of votes or pre-votes, itself included.
    pub(super) grants: NodeSet,
    /// The last quorum of grants after which it did not take the next role.
    pub(super) unused_quorum: Option<(Time, Role, NodeSet)>,
    /// The last term and vote that it wrote.
    vote: (Term, Option<NodeId>),
    /// Since when it has written votes for other nodes without sending one.
    pub(super) unsent_vote: Option<Time>,
    /// When it stopped by itself or refused to start, if it has not started since.
    pub(super) stopped: Option<(Time, Body)>,
    /// When it last became a candidate.
    pub(super) campaigned_at: Option<Time>,
    /// Since when it has campaigned without sending a request for votes.
    pub(super) silent_campaign: Option<Time>,
    /// The learners and outgoing voters of the report that is under way. Its voters come last.
    parts: Members,
}

/// What a node keeps over a restart.
#[derive(Default)]
pub(super) struct Disk {
    /// The last entry that compaction has removed.
    pub(super) compacted: Index,
    pub(super) last: Index,
    /// The first entry of each term.
    terms: SortedMap<Index, Term>,
    /// The members that its entries name.
    pub(super) members_in_log: SortedMap<Index, Members>,
    /// The members that each of its snapshots names.
    pub(super) members_in_snapshots: SortedMap<Index, Members>,
}

/// The messages of one kind on one link.
#[derive(Clone, Copy)]
pub(super) struct Traffic {
    /// Number of recent messages.
    pub(super) count: u64,
    pub(super) last: Message,
}

/// A message between nodes.
#[derive(Clone, Copy)]
pub(super) struct Message {
    pub(super) time: Time,
    pub(super) kind: u8,
    pub(super) term: Term,
    pub(super) content: Option<Content>,
}

impl Disk {
    /// The term of an entry that the log has or had.
    pub(super) fn term_at(&self, index: Index) -> Option<Term> {
        let (_, term) = self.terms.range(..=index).next_back()?;
        (index <= self.last).then_some(*term)
    }

    fn append(&mut self, index: Index, term: Term) {
        if self.term_at(self.last) != Some(term) {
            self.terms.insert(index, term);
        }
        self.last = index;
    }

    fn end_at(&mut self, last: Index) {
        self.last = last;
        self.terms.retain(|index, _| *index <= last);
        self.members_in_log.retain(|index, _| *index <= last);
    }

    /// A snapshot that goes beyond the log takes its place.
    fn cover(&mut self, index: Index, term: Term) {
        if index > self.last {
            self.append(index, term);
            self.compacted = index;
        }
    }
}

impl Node {
    pub(super) fn new(id: NodeId, members: Members) -> Self {
        Self {
            id,
            is_up: false,
            is_paused: false,
            role: Role::Follower,
            role_since: Time::ZERO,
            term: Term::ZERO,
            leader: None,
            disk: Disk::default(),
            committed: Index::ZERO,
            committed_at: Time::ZERO,
            committed_term: Term::ZERO,
            applied: Index::ZERO,
            snapshot: None,
            progressed: Time::ZERO,
            members,
            members_index: Index::ZERO,
            members_written_at: None,
            changed_by: None,
            transfer: None,
            asked_successor: None,
            accepted_in_transfer_at: None,
            change: None,
            refuses: None,
            sent: SortedMap::new(),
            heard: SortedMap::new(),
            refusals: SortedMap::new(),
            grants: NodeSet::EMPTY,
            unused_quorum: None,
            campaigned_at: None,
            silent_campaign: None,
            vote: (Term::ZERO, None),
            unsent_vote: None,
            stopped: None,
            parts: Members::default(),
        }
    }

    pub(super) fn runs(&self) -> bool {
        self.is_up && !self.is_paused
    }

    /// Its last message to a node, among those whose content is wanted.
    pub(super) fn last_sent(&self, to: NodeId, is_wanted: fn(Option<Content>) -> bool) -> Option<Traffic> {
        latest(&self.sent, to, is_wanted)
    }

    /// Its last message from a node, among those whose content is wanted.
    pub(super) fn last_heard(&self, from: NodeId, is_wanted: fn(Option<Content>) -> bool) -> Option<Traffic> {
        latest(&self.heard, from, is_wanted)
    }

    /// The first of its entries that a follower has not acknowledged, if its last answer shows one.
    fn first_unacknowledged(&self, follower: NodeId) -> Option<Index> {
        match self.last_heard(follower, is_answer)?.last.content? {
            Content::Acknowledgement(index) if index < self.disk.last => Some(index.next()),
            _ => None,
        }
    }

    /// Forgets all but the disk. `initial` are the members that it has until it reports others.
    pub(super) fn boot(&mut self, now: Time, initial: Members, term: Term, last: Index) {
        let mut disk = std::mem::take(&mut self.disk);
        disk.end_at(last);
        disk.compacted = disk.compacted.min(last);

        let fresh = Self::new(self.id, initial);
        *self = Self { is_up: true, term, disk, role_since: now, progressed: now, ..fresh };
    }

    /// Applies one of its records.
    pub(super) fn follow(&mut self, now: Time, body: Body) {
        let has_progressed = self.follow_log(now, body);
        if has_progressed {
            self.progressed = now;
        }

        match body {
            Body::Crashed => self.is_up = false,
            Body::Stopped { .. } | Body::BootRefused { .. } | Body::Panicked { .. } => {
                self.is_up = false;
                self.stopped.get_or_insert((now, body));
            }
            Body::HardStateWritten { term, vote, .. } => {
                if self.vote != (term, vote) && vote.is_some_and(|candidate| candidate != self.id) {
                    self.unsent_vote.get_or_insert(now);
                }
                self.vote = (term, vote);
            }
            Body::Paused | Body::Resumed => self.is_paused = body == Body::Paused,
            Body::RoleChanged { role, term, leader } => self.take_role(now, role, term, leader),
            Body::Membership { part, index, nodes } => {
                if let Some(members) = self.gather(part, nodes) {
                    self.members = members;
                    self.members_index = index;
                }
            }
            Body::MembersWritten { part, index, nodes, in_snapshot } => match self.gather(part, nodes) {
                Some(members) if in_snapshot => _ = self.disk.members_in_snapshots.insert(index, members),
                Some(members) => {
                    self.disk.members_in_log.insert(index, members);
                    self.members_written_at = Some(now);
                }
                None => {}
            },
            Body::Transfer { step: TransferStep::Refused(_), .. }
            | Body::Change { step: ChangeStep::Refused(_), .. } => {}
            Body::Transfer { to, step } => {
                self.transfer = Some((now, to, step));
                if step == TransferStep::Asked {
                    self.asked_successor = Some((now, self.first_unacknowledged(to)));
                }
            }
            Body::Change { change, step } => self.change = Some((now, change, step)),
            Body::Accepted { .. } => {
                self.refuses = None;
                if let Some((_, _, TransferStep::Begun | TransferStep::Asked)) = self.transfer {
                    self.accepted_in_transfer_at = Some(now);
                }
            }
            Body::Refused { reason, .. } => {
                let since = self.refuses.map_or(now, |(since, _)| since);
                self.refuses = Some((since, reason));
            }
            _ => {}
        }

        let is_new_state =
            matches!(body, Body::Booted { .. } | Body::RoleChanged { .. } | Body::Membership { .. });
        if has_progressed || is_new_state {
            self.changed_by = Some((now, body));
        }
    }

    /// Applies a record to its log and its state machine. Returns whether they have moved.
    fn follow_log(&mut self, now: Time, body: Body) -> bool {
        match body {
            Body::Appended { index, term, .. } | Body::Preloaded { index, term, .. } => {
                self.disk.append(index, term);
            }
            Body::Truncated { from, .. } => self.disk.end_at(from.previous()),
            Body::Committed { index, term, .. } => {
                self.committed_term = term;
                self.committed = index;
                self.committed_at = now;
            }
            Body::Applied { index, .. } => self.applied = index,
            Body::SnapshotTaken { index, .. } => self.snapshot = Some((index, now)),
            Body::Restored { index, term, at_start, .. } => {
                self.snapshot = Some((index, now));
                self.applied = index;
                self.committed = self.committed.max(index);
                self.disk.cover(index, term);

                // The crash may have undone a compaction, together with its snapshot.
                if at_start {
                    self.disk.compacted = self.disk.compacted.min(index);
                }
            }
            Body::Compacted { index, term, .. } => {
                self.disk.cover(index, term);
                self.disk.compacted = index;
                return false;
            }
            _ => return false,
        }
        true
    }

    fn take_role(&mut self, now: Time, role: Role, term: Term, leader: Option<NodeId>) {
        let has_advanced = matches!(
            (self.unused_quorum, role),
            (Some((_, Role::PreCandidate, _)), Role::Candidate) | (_, Role::Leader)
        );
        if has_advanced || leader.is_some() {
            self.unused_quorum = None;
        }
        if role == Role::Candidate {
            self.campaigned_at = Some(now);
            self.silent_campaign.get_or_insert(now);
        } else if role == Role::Leader || leader.is_some() {
            self.silent_campaign = None;
        }
        if role == Role::Leader {
            self.refuses = None;
            self.transfer = None;
        }

        self.role = role;
        self.role_since = now;
        self.term = term;
        self.leader = leader;
    }

    /// Takes one part of some members, and returns them once they are complete.
    fn gather(&mut self, part: MembersPart, nodes: NodeSet) -> Option<Members> {
        match part {
            MembersPart::Learners => self.parts.learners = nodes,
            MembersPart::Outgoing => self.parts.outgoing = nodes,
            MembersPart::Voters => return Some(Members { voters: nodes, ..std::mem::take(&mut self.parts) }),
        }
        None
    }
}

/// Whether a message has entries, a heartbeat or a snapshot.
pub(super) fn is_request(content: Option<Content>) -> bool {
    matches!(content, Some(Content::Entries { .. } | Content::Snapshot(_)))
}

/// Whether a message acknowledges or refuses entries.
pub(super) fn is_answer(content: Option<Content>) -> bool {
    matches!(content, Some(Content::Acknowledgement(_) | Content::Refusal(_)))
}

/// Whether a message asks for a vote or a pre-vote.
pub(super) fn is_candidacy(content: Option<Content>) -> bool {
    matches!(content, Some(Content::Candidacy(..)))
}

fn latest(
    all: &SortedMap<(NodeId, u8), Traffic>,
    peer: NodeId,
    is_wanted: fn(Option<Content>) -> bool,
) -> Option<Traffic> {
    let on_link = all.range((peer, 0)..=(peer, u8::MAX)).map(|(_, traffic)| *traffic);
    on_link.filter(|traffic| is_wanted(traffic.last.content)).max_by_key(|traffic| traffic.last.time)
}
