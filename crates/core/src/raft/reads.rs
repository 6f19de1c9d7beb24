//! Reads without log entries (thesis 6.4): when a server may answer from its own state machine.
//!
//! A read must see every command that was completed before the read began. A leader can miss one for two
//! reasons: it may have been deposed without knowing, or it may not know yet what its predecessors have
//! committed.
//!
//! **The read index.** A read waits until everything that was committed when it arrived is applied: the
//! entries up to the commit index, and at least the first entry of the leader's own term, since all that
//! earlier leaders have committed comes before that ([`Raft::read_index`]).
//!
//! **Rounds of contact.** After the read has arrived, the leader asks all others whether it still leads. A
//! server that answers in the leader's term has not entered a later one. So if a majority answers, no other
//! leader had been elected when the read arrived, nor had any other leader committed anything. A round serves
//! all reads that came before it; reads that arrive during a round wait for the next. Rounds are numbered,
//! and a reply to a round also confirms all earlier ones. A round without enough replies within a heartbeat
//! is repeated under a new number; late replies to the old one still count for the reads that wait for it.
//!
//! **Followers** ask their leader for the read index, once for all reads that have arrived, and answer when
//! they have applied the log up to it. A question carries the time at which the follower started, so that
//! replies to a question from before a restart are recognised.
//!
//! **Leases (6.4.1).** With sticky servers, a server that has answered a round votes for nobody within the
//! minimum election timeout. So the answer of a majority stays valid for that long after the round was sent,
//! less the possible clock drift ([`Raft::lease_length`]). Servers must not forget this promise: after a
//! restart they wait as if they had just heard from a leader, and a later term does not release them
//! ([`Raft::is_bound_by_lease`]). Only a leadership transfer elects a leader past these promises. So no lease
//! holds during a transfer, nor for the rest of the term once the successor was asked to campaign, since it
//! may do so at any later time. Reads in the second half of a lease renew it, so an idle leader sends nothing
//! for it.
//!
//! Reads leave no trace on disk. Waiting reads are lost in a crash, and refused when the leader under which
//! they arrived is gone.
//!
//! **By default reads go through the log** (`read: Log`), so that the savings of the other ways can be seen
//! by comparison. `Index` and `Lease` are described above. `Local` asks nobody, and is there to be seen
//! failing.

use super::message::{Contact, ContactReply, Message, ReadIndex, ReadIndexReply};
use super::node::Raft;
use super::quorum::reached_by_majority;
use crate::collections::SortedMap;
use crate::ids::{Index, NodeId, NodeSet, RequestId, Term, WriteId};
use crate::replica::{Effect, Effects, Members, Options, ReadBy, ReadRight, Refusal, Role};
use crate::time::{Duration, LocalTime};
use std::collections::VecDeque;

/// The number of rounds whose sending time is kept. Replies to older rounds count for reads, but not for the
/// lease.
const REMEMBERED: usize = 64;

/// Clocks show whole nanoseconds, so two clocks at the same speed may differ by one.
const ROUNDING: Duration = Duration::from_nanos(1);

/// The reads that wait, and what is known about who leads.
///
/// Invariants:
/// - `confirmed <= round`. Reads that wait for a round up to `confirmed` have been served.
/// - The rounds in `queue` never decrease, and are at most `round + 1`.
#[derive(Clone, Debug)]
pub(super) struct Reads {
    queue: VecDeque<Waiting>,
    /// The term and leader under which the reads in `queue` arrived.
    asked_under: (Term, Option<NodeId>),
    /// The last round begun by a leader, or question asked by a follower, since this server started.
    round: u64,
    /// When it was sent.
    begun: LocalTime,
    /// The last one that is answered, by a majority or by the leader.
    confirmed: u64,
    /// When this server started. It distinguishes its questions from those before a restart.
    life: u64,

    /// The last round of this term that each peer has answered.
    answered: SortedMap<NodeId, u64>,
    /// The rounds that are not confirmed, and when they were sent.
    sent: VecDeque<(u64, LocalTime)>,
    /// When the last round of this term that a majority has answered was sent.
    lease_from: Option<LocalTime>,
    /// Whether another server was asked to campaign in this term.
    handed_over: bool,
}

/// A waiting read.
#[derive(Clone, Copy, Debug)]
struct Waiting {
    /// The round that it waits for.
    round: u64,
    reader: Reader,
    /// The read index, on a leader.
    at: Index,
}

/// The origin of a read.
#[derive(Clone, Copy, Debug)]
enum Reader {
    /// A client of this server.
    Client(RequestId),
    /// A follower, for its own clients.
    Follower(NodeId, ReadIndex),
}

impl Reads {
    /// No reads, for a server that starts now.
    pub(super) fn new(now: LocalTime) -> Self {
        Self {
            queue: VecDeque::new(),
            asked_under: (Term::ZERO, None),
            round: 0,
            begun: now,
            confirmed: 0,
            life: now.nanos(),
            answered: SortedMap::default(),
            sent: VecDeque::new(),
            lease_from: None,
            handed_over: false,
        }
    }

    /// This server was elected: answers and leases of earlier terms no longer count.
    pub(super) fn elected(&mut self) {
        self.answered.clear();
        self.sent.clear();
        (self.lease_from, self.handed_over) = (None, false);
    }

    /// Another server was asked to campaign at once.
    pub(super) fn hand_over(&mut self) {
        self.handed_over = true;
    }

    /// Whether no read waits.
    #[inline]
    pub(super) fn is_idle(&self) -> bool {
        self.queue.is_empty()
    }

    /// Whether a round or question has yet to be answered.
    fn is_asking(&self) -> bool {
        self.confirmed < self.round
    }
}

/// How long the answer of a majority is valid, on the clock of the server that asked: by then no clock may
/// have reached the minimum election timeout. If a clock may be slow or fast by `d`, that is
/// `(1 - d) / (1 + d)` of the timeout (thesis 6.4.1).
fn lease_within(options: &Options) -> Duration {
    let drift = u128::from(options.reads.max_drift_ppm.min(1_000_000));
    let timeout = u128::from(options.election_timeout.0.nanos());
    let length = timeout * (1_000_000 - drift) / (1_000_000 + drift);
    Duration::from_nanos((length as u64).saturating_sub(ROUNDING.nanos()))
}

impl Raft {
    /// Takes a read from a client.
    #[cold]
    pub(super) fn read(&mut self, request: RequestId, out: &mut Effects) {
        let leads = self.role == Role::Leader;
        quirk!(self.options.quirks.is_witness => return refuse_read(request, self.leader, out));
        quirk!(self.pauses_service() => return out.push(Effect::Refuse { request, reason: Refusal::Busy }));
        if !(leads || self.options.reads.at_followers) {
            return refuse_read(request, self.leader, out);
        }
        if self.options.reads.by == ReadBy::Local {
            return out.push(Effect::Serve { request, at: Index::ZERO, right: ReadRight::Local });
        }
        if self.leader.is_none() {
            return refuse_read(request, None, out);
        }
        self.take_read(Reader::Client(request), out);
    }

    /// Serves a read under a lease, or queues it for the next round. The round begins at once if none is
    /// under way.
    fn take_read(&mut self, reader: Reader, out: &mut Effects) {
        let (at, leads) = (self.read_index(), self.role == Role::Leader);
        if leads && self.holds_lease() {
            return self.serve_at_once(reader, ReadRight::Lease, out);
        }
        planted!(self, LocalRead if leads => return self.serve_at_once(reader, ReadRight::Local, out));
        let asked_under = (self.term, self.leader);
        if self.reads.is_idle() && self.reads.asked_under != asked_under {
            // A reply to a question asked under another leader is no longer needed.
            (self.reads.asked_under, self.reads.confirmed) = (asked_under, self.reads.round);
        }
        // A round or question that was sent before the read arrived proves nothing for it (6.4).
        let past = self.reads.round;
        planted!(self, ReadJoinsRound if leads => let past = self.reads.confirmed);
        planted!(self, FollowerReadJoinsQuestion if !leads => let past = self.reads.confirmed);
        self.reads.queue.push_back(Waiting { round: past + 1, reader, at });
        if !self.reads.is_asking() {
            self.begin_round(out);
        }
    }

    /// Serves a read without a round.
    fn serve_at_once(&mut self, reader: Reader, right: ReadRight, out: &mut Effects) {
        self.serve(reader, self.read_index(), right, out);
        self.renew_lease(out);
    }

    /// How far a leader has to have applied its log before it answers a read: all that was committed when the
    /// read arrived. A leader knows what its predecessors have committed only once an entry of its own term
    /// is committed (6.4).
    fn read_index(&self) -> Index {
        planted!(self, ReadWithoutOwnTermCommit => return self.commit);
        self.commit.max(self.term_start)
    }

    /// A leader asks all others whether it still leads. A follower asks its leader for the read index.
    fn begin_round(&mut self, out: &mut Effects) {
        let reads = &mut self.reads;
        reads.round += 1;
        reads.begun = self.now;
        let (term, round) = (self.term, reads.round);
        if self.role == Role::Leader {
            reads.sent.push_back((round, self.now));
            if reads.sent.len() > REMEMBERED {
                reads.sent.pop_front();
            }
            out.push(Effect::ReadRound { round, reads: reads.queue.len() as u32 });
            self.send_to_all(Message::Contact(Contact { term, round }), out);
            self.serve_confirmed(out);
        } else if let Some(to) = self.leader {
            let message = Message::ReadIndex(ReadIndex { term, life: reads.life, number: round });
            self.send(to, message, out);
        }
    }

    /// Handles a message about reads, in any role. Its term is at most this server's.
    #[cold]
    pub(super) fn receive_for_reads(&mut self, from: NodeId, message: Message<'_>, out: &mut Effects) {
        match message {
            // There is one leader in a term. The checkers judge a second one.
            Message::Contact(request) if request.term == self.term && self.role == Role::Leader => {}
            // The leader of this term is followed. One of an earlier term learns from the reply that it is
            // deposed.
            Message::Contact(request) => {
                let is_current = request.term == self.term;
                if is_current {
                    self.follow(from, out);
                }

                // The sender of an old round may have restarted, and lead this term with the same numbers.
                let round = if is_current { request.round } else { 0 };
                let reply = ContactReply { term: self.term, round };
                self.reply(from, Message::ContactReply(reply), WriteId::ZERO, out);
            }
            Message::ContactReply(reply) => self.note_contact_reply(from, reply, out),
            // The question waits for a round like a read of this server's own clients.
            Message::ReadIndex(request) if request.term == self.term && self.role == Role::Leader => {
                self.take_read(Reader::Follower(from, request), out);
            }
            Message::ReadIndex(ReadIndex { term, life, number }) => {
                quirk!(self.drops_request_of(term) => return);
                self.save_hard_state(out);
                let reply = ReadIndexReply { term: self.term, life, number, index: None };
                self.send(from, Message::ReadIndexReply(reply), out);
            }
            Message::ReadIndexReply(reply) => self.note_read_index(from, reply, out),
            _ => {}
        }
    }

    /// Records a reply to a round.
    fn note_contact_reply(&mut self, from: NodeId, reply: ContactReply, out: &mut Effects) {
        let is_current = self.role == Role::Leader && reply.term == self.term;
        if !is_current || reply.round > self.reads.round {
            return;
        }
        if let Some(place) = self.peers.place(from) {
            self.progress[place].heard(self.now);
        }
        let answered = self.reads.answered.get_or_default(from);
        if reply.round > *answered {
            *answered = reply.round;
            self.serve_confirmed(out);
        }
    }

    /// The last round that a majority of the voters has answered, in a joint configuration also a majority of
    /// the outgoing ones. The leader itself counts if it is a voter.
    fn answered_by_quorum(&self) -> u64 {
        let Reads { round, answered, .. } = &self.reads;
        let by = |id: NodeId| if id == self.id { *round } else { answered.get(&id).copied().unwrap_or(0) };
        let by_majority =
            |voters: NodeSet| reached_by_majority(&mut voters.iter().map(by).collect::<Vec<_>>());
        let Members { voters, outgoing, .. } = self.members();
        let by_voters = by_majority(voters).unwrap_or(0);
        by_majority(outgoing).map_or(by_voters, |by_outgoing| by_voters.min(by_outgoing))
    }

    /// Other members are in force. Earlier answers don't support a lease any longer, since a majority of the
    /// members after the next change need not overlap with the majority that gave them.
    pub(super) fn end_lease(&mut self) {
        self.reads.lease_from = None;
        self.reads.sent.clear();
    }

    /// Serves the reads whose round a majority has answered, and begins the next round if reads are left.
    fn serve_confirmed(&mut self, out: &mut Effects) {
        let confirmed = self.answered_by_quorum();
        if confirmed <= self.reads.confirmed {
            return;
        }
        self.reads.confirmed = confirmed;
        while let Some((_, sent)) = self.reads.sent.pop_front_if(|(round, _)| *round <= confirmed) {
            self.reads.lease_from = Some(sent);
        }
        while let Some(waiting) = self.reads.queue.pop_front_if(|it| it.round <= confirmed) {
            self.serve(waiting.reader, waiting.at, ReadRight::Index, out);
        }
        self.begin_next_round(out);
    }

    /// Records the leader's answer to a question, which also answers all earlier ones.
    fn note_read_index(&mut self, from: NodeId, reply: ReadIndexReply, out: &mut Effects) {
        let ReadIndexReply { term, life, number, index } = reply;
        let is_asked = self.role == Role::Follower && (term, Some(from)) == (self.term, self.leader);
        let is_of_this_life = life == self.reads.life;
        planted!(self, ReadIndexFromBeforeRestart => let is_of_this_life = true);
        let is_own = is_of_this_life && (self.reads.confirmed + 1..=self.reads.round).contains(&number);
        if !is_asked || !is_own || self.reads.asked_under != (self.term, self.leader) {
            return;
        }
        self.reads.confirmed = number;
        let Some(index) = index else { return self.refuse_reads(None, out) };
        while let Some(waiting) = self.reads.queue.pop_front_if(|it| it.round <= number) {
            self.serve(waiting.reader, index, ReadRight::Follower, out);
        }
        self.begin_next_round(out);
    }

    /// Begins the next round if reads wait and none is under way.
    fn begin_next_round(&mut self, out: &mut Effects) {
        if !self.reads.is_idle() && !self.reads.is_asking() {
            self.begin_round(out);
        }
    }

    fn serve(&mut self, reader: Reader, at: Index, right: ReadRight, out: &mut Effects) {
        match reader {
            Reader::Client(request) => out.push(Effect::Serve { request, at, right }),
            Reader::Follower(to, ReadIndex { life, number, .. }) => {
                let reply = ReadIndexReply { term: self.term, life, number, index: Some(at) };
                self.send(to, Message::ReadIndexReply(reply), out);
            }
        }
    }

    /// At the end of each step in which reads wait: refuses them if the leader has changed, and repeats a
    /// round or question that has gone without an answer for a heartbeat.
    #[cold]
    pub(super) fn retry_reads(&mut self, out: &mut Effects) {
        if self.reads.asked_under != (self.term, self.leader) {
            self.refuse_reads(self.leader, out);
        } else if self.now >= self.reads.begun + self.options.heartbeat {
            self.begin_round(out);
        }
    }

    /// Refuses all waiting reads. A follower that has asked notices the change of leader by itself.
    fn refuse_reads(&mut self, hint: Option<NodeId>, out: &mut Effects) {
        for waiting in std::mem::take(&mut self.reads.queue) {
            if let Reader::Client(request) = waiting.reader {
                refuse_read(request, hint, out);
            }
        }
        // The answer is no longer needed, so the next read does not wait for it.
        self.reads.confirmed = self.reads.round;
    }

    /// Whether this leader knows that nobody else has been elected (6.4.1).
    fn holds_lease(&self) -> bool {
        let reads = &self.reads;
        let is_sole = self.transfer.is_none() && !reads.handed_over;
        planted!(self, LeaseKeptInTransfer => let is_sole = true);
        let holds = |from: LocalTime| self.now < from + self.lease_length();
        self.options.reads.by == ReadBy::Lease && is_sole && reads.lease_from.is_some_and(holds)
    }

    /// The length of a lease: the minimum election timeout, less the possible drift of clocks (6.4.1).
    fn lease_length(&self) -> Duration {
        planted!(self, LeaseIgnoresDrift => return self.options.election_timeout.0);
        let length = lease_within(&self.options);
        quirk!(Some(most) = self.options.quirks.max_lease => let length = length.min(most));
        length
    }

    /// Begins a round if a read has used the lease in its second half.
    fn renew_lease(&mut self, out: &mut Effects) {
        let half = Duration::from_nanos(self.lease_length().nanos() / 2);
        let is_late = self.reads.lease_from.is_some_and(|from| self.now >= from + half);
        let is_lost = self.now >= self.reads.begun + self.options.heartbeat;
        if is_late && (!self.reads.is_asking() || is_lost) {
            self.begin_round(out);
        }
    }

    /// Whether this server may have confirmed a leader within the minimum election timeout, and so must not
    /// help to elect another. This holds across restarts and terms. A server that has never seen a term has
    /// confirmed nobody.
    pub(super) fn is_bound_by_lease(&self) -> bool {
        self.options.reads.by == ReadBy::Lease
            && self.role != Role::Leader
            && self.term > Term::ZERO
            && self.now < self.leader_heard + self.options.election_timeout.0
    }
}

fn refuse_read(request: RequestId, hint: Option<NodeId>, out: &mut Effects) {
    out.push(Effect::Refuse { request, reason: Refusal::NotLeader { hint } });
}
