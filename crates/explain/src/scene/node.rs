//! One node of a scene: its state, and when it last did what.

use super::waits::Wait;
use squall_core::collections::SortedMap;
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::replica::{
    Change, ChangeStep, Content, HardState, Members, Refusal, Role, TransferStep, VoteRefusal,
};
use squall_core::time::Time;
use squall_core::trace::Body;
use squall_core::view;

/// A node at some point of a run.
pub(super) struct Node {
    pub(super) id: NodeId,
    /// Its state at that point, which the cluster copies from its view when it gets there.
    pub(super) state: view::Node,
    pub(super) role_since: Time,
    pub(super) committed_at: Time,
    /// The term of the last committed entry.
    pub(super) committed_term: Term,
    /// The last entry of the snapshot that it took or loaded last, and when it did so.
    pub(super) snapshot: Option<(Index, Time)>,
    /// When its log, its commit index or its state machine last moved.
    pub(super) progressed: Time,
    /// The members that each of its snapshots names, unless they are the initial ones.
    pub(super) members_in_snapshots: SortedMap<Index, Members>,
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
    /// Since when it has written votes for other nodes without sending one.
    pub(super) unsent_vote: Option<Time>,
    /// When it stopped by itself or refused to start, if it has not started since.
    pub(super) stopped: Option<(Time, Body)>,
    /// When it last became a candidate.
    pub(super) campaigned_at: Option<Time>,
    /// Since when it has campaigned without sending a request for votes.
    pub(super) silent_campaign: Option<Time>,
    /// Whether it has restarted, and has since neither changed its log nor sent a message of Raft.
    pub(super) has_just_restarted: bool,
    /// When it last had an input.
    pub(super) stepped_at: Time,
    /// Where its goroutines wait, the longest wait first. Only a stuck Go package has any.
    pub(super) waits: Vec<Wait>,
}

/// The messages of one kind on one link.
#[derive(Clone, Copy)]
pub(super) struct Traffic {
    /// Number of recent messages.
    pub(super) count: u64,
    pub(super) last: Message,
    /// How many times in a row the last message came, with the same bytes.
    pub(super) copies: u64,
}

/// A message between nodes.
#[derive(Clone, Copy)]
pub(super) struct Message {
    pub(super) time: Time,
    pub(super) kind: u8,
    pub(super) hash: u64,
    pub(super) term: Term,
    pub(super) content: Option<Content>,
}

impl Node {
    pub(super) fn new(state: &view::Node) -> Self {
        Self {
            id: state.id,
            state: state.clone(),
            role_since: Time::ZERO,
            committed_at: Time::ZERO,
            committed_term: Term::ZERO,
            snapshot: None,
            progressed: Time::ZERO,
            members_in_snapshots: SortedMap::new(),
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
            unsent_vote: None,
            stopped: None,
            has_just_restarted: false,
            stepped_at: Time::ZERO,
            waits: Vec::new(),
        }
    }

    pub(super) fn runs(&self) -> bool {
        self.state.process.runs()
    }

    pub(super) const fn is_up(&self) -> bool {
        self.state.process.is_up
    }

    pub(super) const fn role(&self) -> Role {
        self.state.role()
    }

    pub(super) const fn term(&self) -> Term {
        self.state.term()
    }

    pub(super) const fn leader(&self) -> Option<NodeId> {
        self.state.process.leader
    }

    pub(super) const fn members(&self) -> Members {
        self.state.process.members
    }

    pub(super) const fn log(&self) -> &view::TermRuns {
        &self.state.memory.log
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
    fn first_unacknowledged(&self, follower: NodeId, last: Index) -> Option<Index> {
        match self.last_heard(follower, is_answer)?.last.content? {
            Content::Acknowledgement(index) if index < last => Some(index.next()),
            _ => None,
        }
    }

    /// Applies one of its records. `before` is its state just before.
    pub(super) fn follow(&mut self, before: &view::Node, now: Time, body: Body) {
        let has_progressed = self.follow_log(now, body);
        if has_progressed {
            self.progressed = now;
            self.has_just_restarted = false;
        }

        match body {
            Body::Booted { epoch, .. } => {
                let members_in_snapshots = std::mem::take(&mut self.members_in_snapshots);
                *self = Self { members_in_snapshots, role_since: now, progressed: now, ..Self::new(before) };
                self.has_just_restarted = epoch.0 > 1;
            }
            Body::Stopped { .. } | Body::BootRefused { .. } | Body::Panicked { .. } => {
                self.stopped.get_or_insert((now, body));
            }
            Body::HardStateWritten { term, vote, .. } => {
                let is_new = before.hard_state != HardState { term, vote };
                if is_new && vote.is_some_and(|candidate| candidate != self.id) {
                    self.unsent_vote.get_or_insert(now);
                }
            }
            Body::RoleChanged { role, leader, .. } => self.take_role(now, role, leader),
            Body::MembersWritten { in_snapshot: false, .. } => self.members_written_at = Some(now),
            Body::SnapshotWritten { index, .. }
                if before.members_for_snapshot() != before.process.initial_members =>
            {
                self.members_in_snapshots.insert(index, before.members_for_snapshot());
            }
            Body::Transfer { step: TransferStep::Refused(_), .. }
            | Body::Change { step: ChangeStep::Refused(_), .. } => {}
            Body::Transfer { to, step } => {
                self.transfer = Some((now, to, step));
                if step == TransferStep::Asked {
                    self.asked_successor =
                        Some((now, self.first_unacknowledged(to, before.memory.log.last())));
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

    /// Notes commits and snapshots. Returns whether its log or its state machine has moved.
    fn follow_log(&mut self, now: Time, body: Body) -> bool {
        match body {
            Body::Appended { .. }
            | Body::Preloaded { .. }
            | Body::Truncated { .. }
            | Body::Applied { .. } => {}
            Body::Committed { term, .. } => {
                self.committed_term = term;
                self.committed_at = now;
            }
            Body::SnapshotTaken { index, .. } | Body::Restored { index, .. } => {
                self.snapshot = Some((index, now))
            }
            _ => return false,
        }
        true
    }

    fn take_role(&mut self, now: Time, role: Role, leader: Option<NodeId>) {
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

        self.role_since = now;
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
