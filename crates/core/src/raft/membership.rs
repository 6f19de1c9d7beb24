//! The members of the cluster, as the log names them (thesis, chapter 4). `membership_change.rs` has how a
//! leader changes them.
//!
//! The latest entry of the log that names members decides who they are, committed or not (4.1): they count as
//! soon as that entry is appended, and no longer once it is truncated. So each server remembers all
//! memberships that its log names since its snapshot.
//!
//! Requests are answered whoever sends them: a server may be behind, and not know a new member yet. Replies
//! count only from members.
//!
//! **Members may count later**, with [`Changes::count_once_applied`], as in etcd's raft: once a server knows
//! that their entry is committed. Until then the previous members elect and commit, so an entry that removes
//! a server may need that server's reply. A leader names no new members before the last ones are committed.
//! So only the last membership in a log can be waiting, and a majority of the members that count for one
//! server overlaps with that of any other server that could lead. A removed server may learn of its removal
//! before the others, who still need its vote. If their logs are too short to win that vote, it has to lead
//! once more (`Raft::stand_in`).
//!
//! **Removed servers** may disturb the others. One that does not know of its removal campaigns. So does one
//! that knows of it but not that it is committed: its vote may be needed for that (4.2.2). Sticky servers and
//! pre-votes keep it from deposing a leader (4.2.3, 9.6).

use super::membership_change::OpenChange;
use super::node::Raft;
use super::progress::{Peers, Progress};
use super::quorum;
use crate::ids::{Index, NodeId, NodeSet, Term};
use crate::replica::{
    Changes, Effect, Effects, Entries, Entry, EntryKind, Members, Membership, Recovered, Role, Unrecoverable,
};

/// The memberships that a server's log names, and what follows from the one in force.
///
/// Invariants:
/// - `named` is never empty, and its indexes rise. The first is the initial membership or that of the
///   snapshot.
#[derive(Clone, Debug)]
pub(super) struct Memberships {
    initial: Members,
    pub(super) named: Vec<Membership>,
    /// The last one named, or the one before it while the last has yet to be applied.
    pub(super) in_force: Membership,
    pub(super) changes: Changes,
    /// Up to where the log is known to be committed, maybe from before a restart. Kept only where members
    /// count once they are applied.
    committed: Index,
    /// Whether all members are voters of one configuration, and this server is one of them. Then a simple
    /// count finds majorities.
    pub(super) all_vote: bool,
    /// Whether this server campaigns when it hears from no leader.
    pub(super) campaigns: bool,
    /// Whether a commit may change something: the latest membership is not committed, it is joint, or this
    /// server is not a voter of it.
    pub(super) unsettled: bool,
    /// Whether `Raft::advance_membership` has something to do at the end of this step.
    pub(super) due: bool,
    /// The change that this leader is making.
    pub(super) open: Option<OpenChange>,
}

impl Memberships {
    /// The memberships that a disk holds, whose log is known to be committed up to `committed`.
    ///
    /// # Errors
    /// [`Unrecoverable`] if an entry that should name members does not.
    pub(super) fn recovered(
        recovered: &Recovered,
        changes: Changes,
        committed: Index,
    ) -> Result<Self, Unrecoverable> {
        let Recovered { genesis, snapshot, base, entries, .. } = recovered;
        let initial = genesis.unwrap_or_default();
        let last = snapshot.as_ref().map_or(Index::ZERO, |snapshot| snapshot.index);
        let from_snapshot = snapshot.as_ref().and_then(|snapshot| snapshot.membership);
        let mut named = vec![from_snapshot.unwrap_or(Membership::initial(initial))];
        for (index, members) in named_in(base.index.next(), entries) {
            let unreadable = || Unrecoverable(format!("entry {index} should name members, and does not"));
            let members = members.ok_or_else(unreadable)?;
            if index > last {
                named.push(Membership { index, members });
            }
        }
        let mut memberships = Self {
            initial,
            named,
            in_force: Membership::initial(initial),
            changes,
            committed,
            all_vote: false,
            campaigns: false,
            unsettled: false,
            due: false,
            open: None,
        };
        memberships.update_in_force(last);
        Ok(memberships)
    }

    /// Finds the membership in force, given the commit index. Returns whether it has changed.
    fn update_in_force(&mut self, commit: Index) -> bool {
        let mut in_force = self.latest();
        if self.changes.count_once_applied() {
            self.committed = self.committed.max(commit);
            if let [.., before, last] = self.named[..]
                && last.index > self.committed
            {
                in_force = before;
            }
            self.committed = self.committed.max(in_force.index);
        }
        std::mem::replace(&mut self.in_force, in_force) != in_force
    }

    /// The last membership that the log names.
    pub(super) fn latest(&self) -> Membership {
        *self.named.last().expect("there is an initial membership")
    }

    /// The last membership named up to `index`, which is not before the snapshot.
    pub(super) fn as_of(&self, index: Index) -> Membership {
        self.named[self.place_as_of(index)]
    }

    /// The place of that membership in `named`.
    fn place_as_of(&self, index: Index) -> usize {
        self.named.partition_point(|membership| membership.index <= index).saturating_sub(1)
    }

    /// Drops the memberships that are no longer needed after a snapshot as of this entry.
    pub(super) fn forget_before(&mut self, snapshot: Index) {
        self.named.drain(..self.place_as_of(snapshot));
    }

    /// Whether this server campaigns: it is a voter of the membership in force, or of an earlier one that may
    /// still count because no later one is known to be committed (4.2.2).
    fn may_campaign(&self, own: NodeId, commit: Index) -> bool {
        if self.changes.count_once_applied() {
            return self.in_force.members.votes(own);
        }
        self.named[self.place_as_of(commit)..].iter().any(|membership| membership.members.votes(own))
    }

    /// Updates the flags, which depend on the membership in force and on the commit index.
    pub(super) fn refresh(&mut self, own: NodeId, commit: Index) {
        let members = self.in_force.members;
        self.all_vote =
            members.outgoing.is_empty() && members.learners.is_empty() && members.voters_hold(own);
        self.campaigns = self.may_campaign(own, commit);
        let stands_in = self.changes.count_once_applied() && !members.voters_hold(own);
        self.unsettled = self.latest().index > commit || members.is_joint() || stands_in;
    }
}

/// The index of each of these entries that should name members, and the members if they can be read.
fn named_in(first: Index, entries: &[u8]) -> impl Iterator<Item = (Index, Option<Members>)> {
    let naming =
        Entries::new(entries).zip(first.0..).filter(|(entry, _)| entry.kind == EntryKind::Membership);
    naming.map(|(entry, index)| (Index(index), Members::decode(entry.data)))
}

impl Raft {
    /// The members in force.
    pub(super) fn members(&self) -> Members {
        self.memberships.in_force.members
    }

    /// Reports the membership in force.
    pub(super) fn report_membership(&self, out: &mut Effects) {
        let Membership { index, members } = self.memberships.in_force;
        let members = out.write(|buffer| members.encode(buffer));
        out.push(Effect::Membership { index, members });
    }

    /// Takes over the members that the entries from `first` on name (4.1).
    #[cold]
    pub(super) fn adopt_members_from(&mut self, first: Index, out: &mut Effects) {
        for (index, members) in named_in(first, self.log.slice(first, self.log.last())) {
            let members = members.expect("entries are checked when a message is decoded");
            self.memberships.named.push(Membership { index, members });
        }
        self.update_members(out);
    }

    /// Appends an entry that names these members, and returns its index.
    pub(super) fn append_membership_entry(&mut self, members: Members, out: &mut Effects) -> Index {
        let mut data = Vec::new();
        members.encode(&mut data);
        self.append(&Entry { term: self.term, kind: EntryKind::Membership, data: &data }, out)
    }

    /// Appends an entry of no leader that names these voters, in a new term of at least `term`. They count at
    /// once.
    pub(super) fn append_forced(&mut self, voters: NodeSet, term: Term, out: &mut Effects) {
        let Some(next) = self.term.0.checked_add(1) else { return };
        self.enter_term(term.max(Term(next)));
        self.save_hard_state(out);
        let index = self.append_membership_entry(Members::of_voters(voters.iter()), out);
        self.memberships.committed = index;
        self.adopt_members_from(index, out);
        // An only voter has no leader to wait for.
        if voters.len() == 1 {
            self.expire_timer();
        }
    }

    /// Returns to the earlier members if the entry that named the latest ones was truncated (4.1). The first
    /// membership is not from the log, and stays whatever index it names.
    pub(super) fn roll_back_members(&mut self, from: Index, out: &mut Effects) {
        planted!(self, MembersKeptAfterTruncation => return);
        if self.memberships.latest().index >= from {
            let mut is_first = true;
            self.memberships.named.retain(|it| std::mem::take(&mut is_first) || it.index < from);
            self.update_members(out);
        }
    }

    /// Takes over the members of a snapshot that has replaced the log (figure 13).
    pub(super) fn restore_members(&mut self, membership: Option<Membership>, out: &mut Effects) {
        planted!(self, SnapshotMembersIgnored => return);
        let membership = membership.unwrap_or(Membership::initial(self.memberships.initial));
        self.memberships.named = vec![membership];
        self.update_members(out);
    }

    /// Puts the right members in force after a change of the log or of the commit index. Peers that stay keep
    /// their progress. Returns the previous peers if the members have changed.
    pub(super) fn update_members(&mut self, out: &mut Effects) -> Option<Peers> {
        if !self.memberships.update_in_force(self.commit) {
            self.memberships.refresh(self.id, self.commit);
            return None;
        }
        let members = self.members();
        let before = std::mem::replace(&mut self.peers, Peers::new(members.all().iter(), self.id));
        if self.role == Role::Leader {
            let last = self.log.last();
            let mut known: Vec<_> = std::mem::take(&mut self.progress).into_iter().map(Some).collect();
            let mut known_of = |id| before.place(id).and_then(|place| known[place].take());
            let peers = self.peers.ids().iter();
            self.progress = peers.map(|id| known_of(*id).unwrap_or_else(|| Progress::new(last))).collect();
            self.end_lease();
            self.redirect_transfer(&before, out);
        }
        self.memberships.refresh(self.id, self.commit);
        self.memberships.due = true;
        self.report_membership(out);
        if self.memberships.changes.count_once_applied() {
            out.keep_commit(self.memberships.committed);
        }
        if self.role == Role::Leader {
            self.restart_tally();
        }
        Some(before)
    }

    /// Starts to count who has which entries, where a simple count finds majorities.
    pub(super) fn restart_tally(&mut self) {
        if self.memberships.all_vote {
            self.tally.reset(self.progress.len() + 1, self.commit);
            for progress in &self.progress {
                self.tally.advance(Index::ZERO, progress.matched());
            }
            self.tally.advance(Index::ZERO, self.counted);
        }
    }

    /// The index that the quorums have reached, where some members are no voters or two majorities are needed
    /// (4.3).
    #[cold]
    pub(super) fn reached_by_quorums(&mut self) -> Index {
        self.memberships.due |= self.memberships.open.is_some();
        let members = self.members();
        let by_voters = self.reached_by_majority_of(members.voters);
        planted!(self, JointCommitByNewVoters => return by_voters);
        if members.is_joint() {
            by_voters.min(self.reached_by_majority_of(members.outgoing))
        } else {
            by_voters
        }
    }

    fn reached_by_majority_of(&mut self, voters: NodeSet) -> Index {
        let Self { peers, progress, reached, .. } = self;
        let peers = peers.ids().iter().zip(progress).filter(|(id, _)| voters.contains(**id));
        reached.clear();
        reached.extend(peers.map(|(_, progress)| progress.matched()));
        if voters.contains(self.id) {
            reached.push(self.counted);
        }
        quorum::reached_by_majority(reached).unwrap_or(Index::ZERO)
    }

    /// A server with a shorter log has asked for this server's vote. Where members count once they are
    /// applied, it may not know yet that this server is no longer a voter, and may be unable to win without
    /// it. So this server campaigns once, to lead again.
    pub(super) fn stand_in(&mut self) {
        if self.memberships.changes.count_once_applied() && !self.memberships.campaigns {
            self.memberships.campaigns = true;
            self.restart_timer();
        }
    }

    /// Puts members in force whose entry has been committed. Returns whether there are any.
    pub(super) fn apply_members(&mut self, out: &mut Effects) -> bool {
        let before = self.update_members(out);
        if self.role == Role::Leader {
            self.contact_new_peers(before.as_ref(), out);
        }
        before.is_some()
    }

    /// Sends entries to the peers that are new, so that they learn of their leader.
    pub(super) fn contact_new_peers(&mut self, before: Option<&Peers>, out: &mut Effects) {
        let Some(before) = before else { return };
        for place in 0..self.progress.len() {
            if before.place(self.peers.ids()[place]).is_none() {
                self.send_next(place, out);
            }
        }
    }
}
