//! Snapshots and log compaction (section 7; thesis 5).
//!
//! **When.** Each server takes its own snapshot, once `snapshot_every` bytes of entries have been applied
//! since the last one. It is taken at the very entry that reaches this number, so servers with the same
//! history take the same snapshots.
//!
//! **What stays of the log.** The log is cut once the snapshot is durable. The entries of the last
//! `snapshot_every / 2` bytes before the snapshot stay: a follower that is a few messages behind gets those,
//! not the whole state machine. So a log holds at most one and a half times `snapshot_every`, plus what is
//! not applied or durable yet.
//!
//! **Sending one.** A follower whose next entry is cut off gets the snapshot in chunks, one at a time. If a
//! transfer to another follower is under way, it gets the same snapshot. A leader that takes a new snapshot
//! meanwhile keeps the old one until all followers that still reply have it. So there are at most two in
//! memory, and no slow transfer starts over with each new snapshot. The log is not cut beyond a snapshot that
//! is being sent either, or the follower would need another one right away. This ends when the log has grown
//! to four times `snapshot_every`: such a follower is slower than the clients.
//!
//! **Large ones** are only simulated; `large.rs` has that.
//!
//! **On disk.** A snapshot replaces a log that lacks its last entry, in one record of the write-ahead log, so
//! no crash can come between the two. Cutting the log is a second write, requested when the first is durable.

mod large;

use super::log::{HIGHEST_BASE, Log};
use super::message::{InstallSnapshot, InstallSnapshotReply, MAX_SNAPSHOT_BYTES, Message};
use super::node::Raft;
use super::progress::{Progress, SnapshotTransfer};
use crate::ids::{Index, NodeId, Term, WriteId};
use crate::replica::{Effect, Effects, Membership, Options, Role, Snapshot, Unrecoverable};
use std::borrow::Cow;

/// The highest index of a snapshot that a follower accepts. No cluster commits that many entries, and a log
/// that begins here can still be cut and recovered.
const HIGHEST_ACCEPTED: Index = Index(HIGHEST_BASE.0 / 2);

/// The snapshots of a server.
///
/// Invariants:
/// - The log's base is at most the index of `latest`.
/// - `older` was the latest one, and was being sent when it was replaced.
#[derive(Clone, Debug, Default)]
pub(super) struct Snapshots {
    /// Whether an operator has asked for one.
    pub(super) is_ordered: bool,
    /// The latest one, durable or not.
    latest: Option<Snapshot>,
    /// The one before it, for the followers that are getting it.
    older: Option<Snapshot>,
    /// The entry as of which the state machine was asked for its contents.
    asked: Option<Index>,
    /// The write of `latest`, until it is durable.
    unflushed: Option<WriteId>,
    /// The chunks received from the leader.
    incoming: Option<Incoming>,
}

impl Snapshots {
    /// Starts with the snapshot that the disk holds.
    pub(super) fn new(recovered: Option<&Snapshot>) -> Self {
        Self { latest: recovered.cloned(), ..Self::default() }
    }

    /// Checks that the log from the same disk fits: it has the snapshot's last entry, or begins right after
    /// it.
    ///
    /// # Errors
    /// [`Unrecoverable`] if not.
    pub(super) fn check_against(&self, log: &Log) -> Result<(), Unrecoverable> {
        let last = self.last();
        let term = self.latest.as_ref().map_or(Term::ZERO, |snapshot| snapshot.term);
        if log.term_at(last) == Some(term) {
            return Ok(());
        }
        let base = log.base();
        let reason = if base > last {
            format!(
                "the log begins after entry {base}, the snapshot ends at {last}: what was between is lost"
            )
        } else {
            format!("the log does not have the snapshot's last entry, {last} of term {term}")
        };
        Err(Unrecoverable(reason))
    }

    /// The last entry that the latest snapshot covers; 0 if there is none.
    #[inline]
    pub(super) fn last(&self) -> Index {
        self.latest.as_ref().map_or(Index::ZERO, |snapshot| snapshot.index)
    }

    /// The entry at which a snapshot is due, if one is, with the log applied up to `applied`.
    #[inline]
    fn due(&self, options: &Options, log: &Log, applied: Index) -> Option<Index> {
        let every = options.snapshot_every?.get() as usize;
        let due = self.is_idle() && log.bytes_between(self.last(), applied) >= every;
        due.then(|| log.first_to_fill(self.last(), every))
    }

    /// Whether none is being taken or written.
    #[inline]
    fn is_idle(&self) -> bool {
        self.asked.is_none() && self.unflushed.is_none()
    }

    /// The snapshot as of this index.
    fn get(&self, index: Index) -> Option<&Snapshot> {
        self.latest.iter().chain(&self.older).find(|snapshot| snapshot.index == index)
    }
}

/// A snapshot that has arrived in part. It grows with the chunks, whatever size was announced.
#[derive(Clone, Debug)]
struct Incoming {
    /// The term of the leader that sends it. Another leader's snapshot may have other bytes.
    leader_term: Term,
    last: (Index, Term),
    size: u32,
    data: Vec<u8>,
}

impl Raft {
    /// Applies the entries from `first` to the commit index, and has a snapshot taken on the way if one is
    /// due.
    #[inline]
    pub(super) fn apply_from(&mut self, first: Index, out: &mut Effects) {
        match self.snapshots.due(&self.options, &self.log, self.commit) {
            None => self.apply(first, self.commit, out),
            Some(due) => self.apply_with_snapshot(first, due, out),
        }
    }

    #[cold]
    fn apply_with_snapshot(&mut self, first: Index, due: Index, out: &mut Effects) {
        // Entries that were applied while the last snapshot was being written can't be taken back.
        let at = due.max(first);
        self.apply(first, at, out);
        out.push(Effect::TakeSnapshot { at });
        self.snapshots.asked = Some(at);
        if at < self.commit {
            self.apply(at.next(), self.commit, out);
        }
    }

    /// Has a snapshot taken for an operator, unless one is under way or the latest is up to date.
    #[cold]
    pub(super) fn take_ordered_snapshot(&mut self, out: &mut Effects) {
        self.snapshots.is_ordered = false;
        if self.snapshots.is_idle() && self.commit > self.snapshots.last() {
            out.push(Effect::TakeSnapshot { at: self.commit });
            self.snapshots.asked = Some(self.commit);
        }
    }

    #[inline]
    fn apply(&self, first: Index, last: Index, out: &mut Effects) {
        let entries = out.bytes(self.log.slice(first, last));
        out.push(Effect::Apply { first, entries });
    }

    /// Writes a snapshot of the state machine as of `index` to disk. It is dropped if a snapshot of the
    /// leader has overtaken it, or if it is too long to be sent: followers that need it would be left behind.
    #[cold]
    pub(super) fn snapshot_taken(&mut self, index: Index, data: &[u8], out: &mut Effects) {
        if self.snapshots.asked.take_if(|asked| *asked == index).is_none()
            || data.len() > MAX_SNAPSHOT_BYTES as usize
        {
            return;
        }
        let term = self.log.term_at(index).expect("the log is not cut beyond the latest snapshot");
        // It names the members as of its last entry (7).
        let mut membership = self.memberships.as_of(index);
        planted!(self, SnapshotNamesLatestMembers => membership.members = self.memberships.latest().members);
        self.keep_latest_if_sent();
        let named = Some(membership).filter(|membership| membership.index > Index::ZERO);
        self.snapshots.latest = Some(Snapshot { index, term, membership: named, data: data.to_vec() });
        self.memberships.forget_before(index);
        planted!(self, TruncateBeforeSnapshotDurable => self.cut_log(out));
        let membership = out.write(|buffer| membership.encode(buffer));
        let data = out.bytes(data);
        let write = self.writes.snapshot((index, term), (membership, data), false, out);
        self.snapshots.unflushed = Some(write);
    }

    /// Keeps the latest snapshot, which is about to be replaced, if it is being sent to a follower that still
    /// replies. All others get the new one.
    fn keep_latest_if_sent(&mut self) {
        if self.snapshots.older.as_ref().is_some_and(|older| self.is_sent(older.index)) {
            return;
        }
        let latest = self.snapshots.latest.take();
        self.snapshots.older = latest.filter(|latest| self.is_sent(latest.index));
    }

    /// Whether this snapshot is being sent to a follower that still replies.
    fn is_sent(&self, index: Index) -> bool {
        self.active_transfers().any(|transfer| transfer.index == index)
    }

    /// The snapshot transfers to followers that still reply.
    fn active_transfers(&self) -> impl Iterator<Item = &SnapshotTransfer> {
        let progress = if self.role == Role::Leader { &self.progress[..] } else { &[] };
        progress.iter().filter_map(Progress::transfer).filter(|transfer| {
            quirk!(self.is_one_too_many(transfer) => return false);
            transfer.is_active()
        })
    }

    /// The snapshot that is being sent to a follower that still replies, if the log can continue it.
    fn sent_index(&self) -> Option<Index> {
        let base = self.log.base();
        self.active_transfers().map(|transfer| transfer.index).filter(|index| *index >= base).min()
    }

    /// Cuts the log if the latest snapshot has just become durable, and no sooner (7; thesis 5.1).
    #[inline]
    pub(super) fn cut_log_if_durable(&mut self, out: &mut Effects) {
        if let Some(write) = self.snapshots.unflushed
            && self.writes.pending(write).is_none()
        {
            self.snapshots.unflushed = None;
            self.cut_log(out);
        }
    }

    /// Cuts off the entries that the latest snapshot covers, except those kept for followers that are a
    /// little behind. This also goes to the disk if nothing is cut, so that it removes the previous snapshot.
    #[cold]
    fn cut_log(&mut self, out: &mut Effects) {
        let every = self.options.snapshot_every.map_or(0, |bytes| bytes.get() as usize);
        let trailing = every / 2;
        quirk!(Some(bytes) = self.options.quirks.trailing_bytes => let trailing = bytes as usize);
        let to = self.log.keeping(self.snapshots.last(), trailing);
        let is_near = |sent: Index| self.log.bytes_between(sent, self.log.last()) < every.saturating_mul(4);
        let sent = self.sent_index().filter(|sent| *sent < to && is_near(*sent));
        quirk!(self.options.quirks.compact_during_transfers => let sent = None);
        let to = sent.unwrap_or(to);
        quirk!(self.options.quirks.keep_log_for_followers => let to = self.held_by_all(to));
        self.log.cut(to);
        self.writes.compact_to(to, out);
    }

    // ---- the leader ----

    /// With each heartbeat: starts to send a snapshot to followers that need one, and repeats chunks without
    /// a reply.
    #[cold]
    pub(super) fn resend_chunks(&mut self, out: &mut Effects) {
        let base = self.log.base();
        for place in 0..self.progress.len() {
            quirk!(self.gives_transfer_up(place, out) => continue);
            let progress = &mut self.progress[place];
            if let Some(&SnapshotTransfer { age, .. }) = progress.transfer() {
                let is_due = progress.heartbeat_during_snapshot(base);
                planted!(self, ChunkNeverResent => let is_due = false);
                quirk!(self.is_in_transit(age) => let is_due = true);
                if is_due {
                    self.send_chunk(place, out);
                }
            } else if progress.next() <= base {
                self.begin_snapshot(place, out);
            }
        }
    }

    /// Starts to send a snapshot, since the follower's next entry is cut off. If one is being sent to other
    /// followers it gets the same.
    #[cold]
    pub(super) fn begin_snapshot(&mut self, place: usize, out: &mut Effects) {
        let index = self.sent_index().unwrap_or(self.snapshots.last());
        self.progress[place].begin_snapshot(index, self.log.base());
        self.progress[place].transfer_mut().began_late =
            self.heartbeat_due < self.now + self.options.heartbeat;
        quirk!(self.options.quirks.reports_snapshots => self.report_snapshot(place, out));
        self.send_chunk(place, out);
    }

    /// Follows a change of the options. Transfers start over if chunks have another size.
    pub(super) fn reconfigure_snapshots(&mut self, before: &Options) {
        if before.snapshot_chunk != self.options.snapshot_chunk {
            for progress in self.progress.iter_mut().filter(|it| it.transfer().is_some()) {
                progress.transfer_mut().restart(self.snapshots.last());
            }
        }
    }

    /// Sends the next chunk. If the snapshot was dropped because the follower had not replied for long, it
    /// starts over with the latest one.
    fn send_chunk(&mut self, place: usize, out: &mut Effects) {
        let transfer = self.progress[place].transfer_mut();
        if self.snapshots.get(transfer.index).is_none() {
            transfer.restart(self.snapshots.last());
        }
        let SnapshotTransfer { index, offset, age, .. } = *transfer;
        quirk!(self.holds_chunk_back(place, age) => return);
        let snapshot = self.snapshots.get(index).expect("a server that has cut its log has a snapshot");
        let chunk = Cow::from(self.chunk(snapshot, offset as usize));
        quirk!(self.options.quirks.snapshot_bytes.is_some()
            => let chunk = self.padded_chunk(snapshot, offset));
        let mut membership = Vec::new();
        snapshot.membership.iter().for_each(|it| it.encode(&mut membership));
        let message = Message::InstallSnapshot(InstallSnapshot {
            term: self.term,
            last_index: index,
            last_term: snapshot.term,
            size: u32::try_from(self.size_to_send(snapshot)).expect("a snapshot has a limit"),
            offset,
            chunk: &chunk,
            membership: &membership,
        });
        self.send(self.peers.ids()[place], message, out);
    }

    /// The chunk of a snapshot that begins at `offset`.
    fn chunk<'a>(&self, snapshot: &'a Snapshot, offset: usize) -> &'a [u8] {
        let rest = snapshot.data.get(offset..).unwrap_or_default();
        &rest[..rest.len().min(self.options.snapshot_chunk.get() as usize)]
    }

    /// The number of bytes that are sent for a snapshot.
    fn size_to_send(&self, snapshot: &Snapshot) -> usize {
        quirk!(self.options.quirks.snapshot_bytes.is_some()
            => return self.padding(snapshot) + snapshot.data.len());
        snapshot.data.len()
    }

    /// A follower says how much of a snapshot it has. It gets the next chunk, or entries if it has the whole
    /// snapshot durably.
    #[cold]
    pub(super) fn note_installed(&mut self, place: usize, reply: &InstallSnapshotReply, out: &mut Effects) {
        let InstallSnapshotReply { last_index, next, done, .. } = *reply;
        let size = self.snapshots.get(last_index).map_or(0, |it| self.size_to_send(it));
        quirk!(self.answers_transfer_given_up(place, reply) => return);
        let progress = &mut self.progress[place];
        if progress.transfer().is_none_or(|transfer| transfer.index != last_index) {
            return; // It has what it needs by now, or gets another one.
        }

        if done {
            progress.end_snapshot();
            self.note_accepted(place, last_index, out);
        } else if (next as usize) < size && progress.transfer_mut().answered(next) {
            self.send_chunk(place, out);
        }
    }

    // ---- the follower ----

    /// Takes a chunk of the current leader's snapshot, and installs the snapshot once it is complete (figure
    /// 13).
    #[cold]
    pub(super) fn accept_chunk(&mut self, from: NodeId, request: &InstallSnapshot<'_>, out: &mut Effects) {
        if request.last_index > HIGHEST_ACCEPTED {
            return;
        }
        self.follow(from, out);
        // An older snapshot would take the state machine back (7).
        let is_old = request.last_index <= self.commit;
        planted!(self, OldSnapshotAccepted => let is_old = false);
        if is_old {
            // All of it is known to be committed, and so in this server's log or snapshot.
            let needed = self.writes.write_with_entry(request.last_index);
            return self.answer_chunk(from, request, (request.size, true), needed, out);
        }
        quirk!(self.options.quirks.snapshot_timeout.is_some() => self.begin_anew_at_first_chunk(request));
        let Some(incoming) = self.incoming(request) else { return };
        if incoming.data.len() == request.offset as usize {
            incoming.data.extend_from_slice(request.chunk);
        }
        let next = incoming.data.len() as u32;
        if next < request.size {
            return self.answer_chunk(from, request, (next, false), WriteId::ZERO, out);
        }
        let data = self.snapshots.incoming.take().map(|incoming| incoming.data).unwrap_or_default();
        quirk!(self.options.quirks.snapshot_bytes.is_some() => let data = large::without_padding(data));
        let (index, term) = (request.last_index, request.last_term);
        let membership = Membership::decode(request.membership).flatten();
        let write = self.install(Snapshot { index, term, membership, data }, out);
        self.answer_chunk(from, request, (next, true), write, out);
    }

    /// The chunks received of this snapshot. A later snapshot or one of another leader replaces them. `None`
    /// for a late chunk of an earlier snapshot.
    fn incoming(&mut self, request: &InstallSnapshot<'_>) -> Option<&mut Incoming> {
        let last = (request.last_index, request.last_term);
        let key = (request.term, last, request.size);
        let known = self.snapshots.incoming.as_ref();
        let known = known.map(|known| (known.leader_term, known.last, known.size));
        if known != Some(key) {
            if known.is_some_and(|(term, earlier, _)| term == request.term && earlier > last) {
                return None;
            }
            let (leader_term, size) = (request.term, request.size);
            self.snapshots.incoming = Some(Incoming { leader_term, last, size, data: Vec::new() });
        }
        self.snapshots.incoming.as_mut()
    }

    /// Installs a complete snapshot: it replaces the state machine, and covers the log up to its index. If
    /// the log has the snapshot's last entry, the entries after it stay. Otherwise the log is replaced
    /// (figure 13).
    fn install(&mut self, snapshot: Snapshot, out: &mut Effects) -> WriteId {
        let Snapshot { index, term, membership, .. } = snapshot;
        let replaces = self.log.term_at(index) != Some(term);
        let named = out.write(|buffer| membership.iter().for_each(|membership| membership.encode(buffer)));
        let data = out.bytes(&snapshot.data);
        let write = self.writes.snapshot((index, term), (named, data), replaces, out);
        if replaces {
            self.log = Log::after(index, term);
            self.restore_members(membership, out);
        }
        self.commit = index;
        self.memberships.forget_before(index);
        self.memberships.due = true;
        out.push(Effect::RestoreSnapshot { index, term, data });
        self.snapshots.latest = Some(snapshot);
        self.snapshots.older = None;
        self.snapshots.asked = None;
        self.snapshots.unflushed = Some(write);
        write
    }

    /// Replies how much of a snapshot this server has, and whether that is all. The reply waits for the write
    /// `needed`.
    fn answer_chunk(
        &mut self,
        to: NodeId,
        request: &InstallSnapshot<'_>,
        (next, done): (u32, bool),
        needed: WriteId,
        out: &mut Effects,
    ) {
        let reply = InstallSnapshotReply { term: self.term, last_index: request.last_index, next, done };
        self.reply(to, Message::InstallSnapshotReply(reply), needed, out);
    }

    /// Refuses a chunk, because its sender's term is over (5.1).
    #[cold]
    pub(super) fn refuse_chunk(&mut self, to: NodeId, request: &InstallSnapshot<'_>, out: &mut Effects) {
        self.answer_chunk(to, request, (0, false), WriteId::ZERO, out);
    }
}
