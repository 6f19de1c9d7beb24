//! The leader: appends commands, replicates its log and decides what is committed.
//!
//! **Announcing commits at once** (`announce_commits`) is an extra heartbeat: the same message, so inboxes
//! and circuit breakers treat it as one, and it takes no room in a window. Followers that are sent entries in
//! the same step learn the commit index from those, so they get no extra message.

use super::log::Log;
use super::message::{APPEND_ENTRIES, AppendEntries, AppendEntriesReply, Message, Outcome};
use super::node::Raft;
use super::progress::{Mode, Progress};
use crate::ids::{Index, NodeId, RequestId, Term, WriteId};
use crate::replica::{Bytes, Effect, Effects, Entry, EntryKind, Role, Topic};
use crate::time::{Duration, LocalTime};

impl Raft {
    /// Starts leading, after a majority has voted for this server. A no-op entry begins the term (thesis
    /// 6.4), so that entries of earlier leaders are committed soon. It is sent to all at once, so that nobody
    /// else campaigns (5.2).
    pub(super) fn become_leader(&mut self, out: &mut Effects) {
        assert_eq!(self.role, Role::Candidate, "only a candidate is elected");
        self.role = Role::Leader;
        self.leader = Some(self.id);
        self.forget_progress();
        self.term_start = self.append(&Entry { term: self.term, kind: EntryKind::NoOp, data: &[] }, out);
        self.reads.elected();
        self.count_own_entries(out);
        self.schedule_heartbeat();
        self.contact.elected(self.now, self.quorum_timeout());
        self.broadcast(Broadcast::Election, out);
    }

    /// Starts from scratch with each follower: nothing is known of its log, and it is assumed to equal the
    /// leader's.
    pub(super) fn forget_progress(&mut self) {
        let last = self.log.last();
        self.progress.truncate(self.peers.ids().len());
        self.progress.iter_mut().for_each(|progress| progress.start_anew(last));
        self.progress.resize_with(self.peers.ids().len(), || Progress::new(last));
        self.counted = Index::ZERO;
        self.restart_tally();
    }

    /// Handles a message as the leader. Its term is at most this server's.
    #[inline]
    pub(super) fn step_leader(
        &mut self,
        from: NodeId,
        place: Option<usize>,
        message: Message<'_>,
        out: &mut Effects,
    ) {
        match message {
            Message::RequestVote(request) => self.answer_vote_request(from, request, out),
            Message::PreVote(request) => self.answer_pre_vote(from, &request, out),
            // A deposed leader has to learn of the new term (5.1).
            Message::AppendEntries(request) if request.term < self.term => {
                self.refuse_entries(from, &request, out);
            }
            Message::InstallSnapshot(request) if request.term < self.term => {
                self.refuse_chunk(from, &request, out);
            }
            // Commit what a majority has, and send what the follower lacks (5.3).
            Message::AppendEntriesReply(reply) => {
                if let Some(place) = place {
                    self.note_reply(place, &reply, out);
                }
            }
            // The follower gets the next chunk, or entries once it has the whole snapshot (7).
            Message::InstallSnapshotReply(reply) if reply.term == self.term => {
                let Some(place) = place else { return };
                self.progress[place].heard(self.now);
                self.note_installed(place, &reply, out);
            }
            Message::Contact(_)
            | Message::ContactReply(_)
            | Message::ReadIndex(_)
            | Message::ReadIndexReply(_) => self.receive_for_reads(from, message, out),
            // The election is over, and replies of earlier terms say nothing about this one.
            Message::RequestVoteReply(_) | Message::PreVoteReply(_) | Message::InstallSnapshotReply(_) => {}
            // There is one leader in a term (5.2). The checkers judge a second one; this one goes on leading.
            Message::AppendEntries(_) | Message::InstallSnapshot(_) | Message::TimeoutNow(_) => {}
        }
    }

    /// Appends a command to the log and sends it to all followers that are ready for it (5.3). A leader only
    /// appends: it keeps what earlier terms have left in its log, committed or not.
    #[inline]
    pub(super) fn append_command(&mut self, request: RequestId, command: &[u8], out: &mut Effects) {
        let term = self.term;
        planted!(self, LeaderOverwrites => self.overwrite_earlier_terms(out));
        let index = self.append(&Entry { term, kind: EntryKind::Command, data: command }, out);
        out.push(Effect::Accepted { request, index, term });
        self.broadcast(Broadcast::News, out);
        planted!(self, OwnEntryCountedUnflushed => self.count_own_entries(out));
    }

    /// The deadline has passed: for heartbeats, for the quorum check or for a leadership transfer.
    pub(super) fn wake_leader(&mut self, out: &mut Effects) {
        if self.options.check_quorum && self.has_lost_quorum() {
            return self.step_down();
        }
        self.abort_overdue_transfer(out);
        quirk!(self.ends_drain() => self.ask_target_if_ready(out));
        if self.now >= self.heartbeat_due {
            self.send_heartbeats(out);
        }
    }

    /// The next deadline of a leader.
    #[inline]
    pub(super) fn leader_due(&self) -> LocalTime {
        let mut due = self.heartbeat_due;
        if self.options.check_quorum {
            due = due.min(self.contact.due);
        }
        if let Some(transfer) = &self.transfer {
            due = due.min(transfer.due);
            quirk!(Some(end) = transfer.drains_until => due = due.min(end));
        }
        due
    }

    /// Sends heartbeats, so that no follower campaigns (5.2). They also reveal lost messages: each names the
    /// entry before the next one to be sent, and a follower that lacks that entry refuses.
    fn send_heartbeats(&mut self, out: &mut Effects) {
        self.schedule_heartbeat();
        self.memberships.due |= self.memberships.open.is_some();
        if self.log.base() > Index::ZERO {
            self.resend_chunks(out);
        }
        self.broadcast(Broadcast::Heartbeat, out);
    }

    /// Counts the leader's own entries towards commitment, as far as they are durable (thesis 10.2.1).
    #[inline]
    pub(super) fn count_own_entries(&mut self, out: &mut Effects) {
        let own = self.writes.durable();
        planted!(self, OwnEntryCountedUnflushed => let own = self.log.last());
        let before = std::mem::replace(&mut self.counted, own);
        self.count_progress(before, own, out);
    }

    /// Commits what a majority has, after the durable log of one server has grown from `before` to `after`.
    #[inline(always)]
    fn count_progress(&mut self, before: Index, after: Index, out: &mut Effects) {
        let reached = if self.memberships.all_vote {
            self.tally.advance(before, after)
        } else {
            self.reached_by_quorums()
        };
        self.commit_own_term(reached, out);
    }

    /// Takes a follower's reply to entries. Only replies of this term count: in an earlier one the leader may
    /// have had another log (5.3).
    #[inline(always)]
    fn note_reply(&mut self, place: usize, reply: &AppendEntriesReply, out: &mut Effects) {
        let is_stale = reply.term != self.term;
        planted!(self, StaleAckCounted => let is_stale = false);
        if is_stale {
            return;
        }
        self.progress[place].heard(self.now);
        match reply.outcome {
            Outcome::Accepted { matched } => self.note_accepted(place, matched, out),
            Outcome::Refused { prev_index, hint_index, hint_term } => {
                self.note_refused(place, prev_index, (hint_index, hint_term), out);
            }
        }
    }

    /// A follower's log agrees up to `matched`, durably.
    #[inline(always)]
    pub(super) fn note_accepted(&mut self, place: usize, matched: Index, out: &mut Effects) {
        if matched > self.log.last() {
            return; // No follower agrees with entries that don't exist: hostile bytes.
        }
        let progress = &mut self.progress[place];
        let before = progress.matched();
        if !progress.accepted(matched, self.now) {
            return;
        }
        if matched > before {
            self.note_match_index(place, out);
            self.count_progress(before, matched, out);
        }
        self.send_more(place, out);
        // A successor that had to catch up may be ready (thesis 3.10).
        if self.transfer.is_some() {
            planted!(self, TransferForgotten => return);
            self.ask_target_if_ready(out);
        }
    }

    /// Tells the checkers what this leader believes of a follower.
    #[inline(always)]
    fn note_match_index(&self, place: usize, out: &mut Effects) {
        out.note(
            Topic::Matched { follower: self.peers.ids()[place], index: self.progress[place].matched() },
            &[],
        );
    }

    /// A follower's log does not agree at `prev`, so the leader goes back (5.3).
    fn note_refused(&mut self, place: usize, prev: Index, hint: (Index, Term), out: &mut Effects) {
        self.note_match_index(place, out);
        quirk!(self.forgets_lost_entries(place, prev) => return self.go_back(place, prev, hint, out));
        if self.progress[place].refusal_is_current(prev) && !self.handles_gap(place, prev, hint, out) {
            planted!(self, NextIndexStuck => return);
            self.go_back(place, prev, hint, out);
        }
    }

    /// Probes a follower that has refused `prev`. The logs agree at the hint or earlier; the leader's entries
    /// of later terms than the hint's can't be the follower's, so they are skipped too.
    fn go_back(&mut self, place: usize, prev: Index, (hint, hint_term): (Index, Term), out: &mut Effects) {
        let hint = hint.min(prev.previous());
        // Entries that were cut off can't be compared. The logs may agree at the last of them, but not beyond
        // the hint.
        let (agreed, _) = self.log.last_of_term_at_most(hint, hint_term);
        self.progress[place].probe_after(agreed.min(hint));
        self.send_next(place, out);
    }

    /// Commits what a majority has reached if that entry is of the leader's own term, and all entries before
    /// it. Entries of earlier terms are never committed by counting alone: figure 8 shows how they could
    /// still be lost (5.4.2).
    #[inline]
    pub(super) fn commit_own_term(&mut self, reached: Index, out: &mut Effects) {
        if reached <= self.commit {
            return;
        }
        quirk!(self.options.quirks.wait_for_own_disk => let reached = reached.min(self.counted));
        let is_own = self.log.term_at(reached) == Some(self.term);
        planted!(self, CommitOldTermByCount => let is_own = true);
        if reached > self.commit && is_own {
            self.commit_to(reached, out);
            if self.options.announce_commits {
                self.unannounced = Some(out.list().len());
            }
        }
    }

    /// Sends the commit index to followers that don't learn it from entries sent in this step. Followers that
    /// are being probed or get a snapshot have to catch up first.
    #[inline(never)]
    pub(super) fn announce_commit(&mut self, out: &mut Effects) {
        let Some(since) = self.unannounced.take() else { return };
        let (after, base) = (self.term_after(), self.log.base());
        let mut encoded: Option<(Index, Bytes)> = None;
        for (&to, progress) in self.peers.ids().iter().zip(&self.progress) {
            // It brings no entries, and so takes no room in a window.
            let next = progress.next();
            if progress.mode() != Mode::Replicate || next <= base || has_append_for(&out.list()[since..], to)
            {
                continue;
            }
            let payload = match encoded {
                Some((same, payload)) if same == next => payload,
                _ => Batch::empty(next).encode(&self.log, self.term, self.commit, out),
            };
            encoded = Some((next, payload));
            out.push(Effect::Send { to, kind: APPEND_ENTRIES, payload, after });
        }
    }

    /// Appends an entry to the log in memory and on disk.
    #[inline]
    pub(super) fn append(&mut self, entry: &Entry<'_>, out: &mut Effects) -> Index {
        let index = self.log.append(entry);
        let entries = out.bytes(self.log.slice(index, index));
        self.writes.append(index, index, entries, out);
        index
    }

    fn schedule_heartbeat(&mut self) {
        self.heartbeat_due = self.now + self.options.heartbeat.max(Duration::from_nanos(1));
    }

    /// Sends a follower the entries from its `next` on, as many as fit. The message is empty if it has all.
    #[inline]
    pub(super) fn send_next(&mut self, place: usize, out: &mut Effects) {
        if self.progress[place].next() <= self.log.base() {
            return self.begin_snapshot(place, out);
        }
        let after = self.term_after();
        let progress = &mut self.progress[place];
        let room = progress.window().room(&self.limits, self.options.max_batch_bytes);
        let batch = Batch::new(&self.log, progress.next(), room);
        let payload = batch.encode(&self.log, self.term, self.commit, out);
        progress.sent(batch.last, &self.limits, self.now, |first, last| self.log.bytes_between(first, last));
        out.push(Effect::Send { to: self.peers.ids()[place], kind: APPEND_ENTRIES, payload, after });
    }

    /// Sends to all followers that `purpose` concerns. Followers with the same `next` share one payload.
    #[inline]
    pub(super) fn broadcast(&mut self, purpose: Broadcast, out: &mut Effects) {
        let after = self.term_after();
        let (bounds, max_batch_bytes) = (self.limits.bounds(), self.options.max_batch_bytes);
        let mut encoded: Option<(Batch, u32, Bytes)> = None;
        for (&to, progress) in self.peers.ids().iter().zip(&mut self.progress) {
            if purpose == Broadcast::Heartbeat {
                progress.heartbeat();
            }
            let next = progress.next();
            // Probes and chunks go one at a time: the reply or the next heartbeat brings more. A follower
            // that lacks entries which were cut off gets a snapshot at the next heartbeat.
            if next <= self.log.base()
                || purpose == Broadcast::News
                    && (progress.mode() != Mode::Replicate
                        || bounds && progress.window().is_full(&self.limits))
            {
                continue;
            }
            let most =
                if bounds { progress.window().room(&self.limits, max_batch_bytes) } else { max_batch_bytes };
            let (batch, payload) = match encoded {
                Some((batch, room, payload)) if batch.next == next && room == most => (batch, payload),
                _ => {
                    let batch = match purpose {
                        Broadcast::Heartbeat => Batch::empty(next),
                        Broadcast::Election | Broadcast::News => Batch::new(&self.log, next, most),
                    };
                    (batch, batch.encode(&self.log, self.term, self.commit, out))
                }
            };
            encoded = Some((batch, most, payload));
            progress
                .sent(batch.last, &self.limits, self.now, |first, last| self.log.bytes_between(first, last));
            out.push(Effect::Send { to, kind: APPEND_ENTRIES, payload, after });
        }
    }

    /// The write that has to be durable before this term may be shown. Entries need not wait for the leader's
    /// own disk (thesis 10.2.1); the leader counts itself only once they are durable.
    #[inline]
    pub(super) fn term_after(&self) -> Option<WriteId> {
        planted!(self, LeadsBeforeVoteDurable => return None);
        self.writes.pending_hard_state()
    }
}

/// Whether one of these effects sends an AppendEntries to this follower.
fn has_append_for(effects: &[Effect], follower: NodeId) -> bool {
    effects.iter().any(|it| matches!(it, Effect::Send { to, kind: APPEND_ENTRIES, .. } if *to == follower))
}

/// Why the leader sends to all.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Broadcast {
    /// It was just elected: its no-op entry goes to all.
    Election,
    /// There is a new entry: it goes to the followers that are ready for it.
    News,
    /// A heartbeat is due: it goes to all, without entries.
    Heartbeat,
}

/// The entries of one AppendEntries: from `next` to `last`, which is the index before `next` if there are
/// none.
#[derive(Clone, Copy, Debug)]
pub(super) struct Batch {
    pub(super) next: Index,
    pub(super) last: Index,
}

impl Batch {
    #[inline]
    fn new(log: &Log, next: Index, max_bytes: u32) -> Self {
        if next > log.last() {
            Self::empty(next)
        } else {
            Self { next, last: log.batch_end(next, max_bytes) }
        }
    }

    #[inline]
    const fn empty(next: Index) -> Self {
        Self { next, last: next.previous() }
    }

    /// Encodes the AppendEntries with these entries.
    #[inline]
    pub(super) fn encode(self, log: &Log, term: Term, commit: Index, out: &mut Effects) -> Bytes {
        let prev_index = self.next.previous();
        let message = Message::AppendEntries(AppendEntries {
            term,
            prev_index,
            prev_term: log.term_at(prev_index).expect("a leader sends only from its log"),
            commit,
            count: u32::try_from(self.last.0 - prev_index.0).expect("a batch stays below 2^32 entries"),
            entries: log.slice(self.next, self.last),
        });
        out.write(|buffer| message.encode(buffer))
    }
}
