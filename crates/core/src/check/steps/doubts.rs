//! Steps that are usually wrong, though software may have a reason that no record shows. They fail no run,
//! so only an inquiry looks for them. Each record is judged by the view after it.

use super::{JudgedStep, Wrong};
use crate::check::Checkers;
use crate::check::mistake::{Entry, Mistake, ModelState, in_words};
use crate::collections::IdMap;
use crate::ids::{Address, CallId, Index, NodeId, NodeSet, RecordId, Term};
use crate::replica::{Content, Function, HardState, ReadRight, Role};
use crate::time::Time;
use crate::trace::{ActionKind, Body, CLIENT_REQUEST, FORWARDED_REQUEST, MembersPart, Record};
use crate::view::{Message, Node, View};

/// What votes, commits and reads rest on.
#[derive(Debug, Default)]
pub(in crate::check) struct Doubts {
    /// The last message that arrived anywhere, after its `Delivered`.
    arrival: Option<(RecordId, Message)>,
    /// The last term in which each node has stood since it started.
    stood: IdMap<NodeId, Term>,
    /// The term and vote that each node has written last.
    written: IdMap<NodeId, HardState>,
    /// The write by which a node took back its vote for itself; by node and term.
    withdrawn: IdMap<(NodeId, Term), RecordId>,
    /// How far a follower may have acknowledged its log; by leader, follower and term.
    matched: IdMap<(NodeId, NodeId, Term), Index>,
    /// The highest acknowledgement of an earlier term, with that term and its `Delivered`; by the same.
    late: IdMap<(NodeId, NodeId, Term), (Index, Term, RecordId)>,
    /// The last entry whose first commit was judged.
    committed: Index,
    /// When each request was sent, and the last entry that was committed then; by asker and call.
    requests: IdMap<(Address, CallId), (Time, Index)>,
    /// When the latest question for a read index that has arrived was sent; by leader and follower.
    questions: IdMap<(NodeId, NodeId), Time>,
    /// The last time that a follower was sent this read index: the leader, the `Sent`, and the time of the
    /// latest question that it can answer.
    read_indexes: IdMap<(NodeId, Index), (NodeId, RecordId, Time)>,
    /// The read whose answer comes next.
    served: Option<Record>,
}

impl Doubts {
    /// Judges the record that the checkers have just seen.
    pub(in crate::check) fn judge(&mut self, checkers: &mut Checkers, record: &Record) {
        let Checkers { view, steps, findings, binding, .. } = checkers;
        match record.body {
            // A disk that lies explains a lost promise, without a mistake of the software.
            Body::FaultStarted { action: ActionKind::LoseFlush, nodes, .. } => {
                findings.accuse(record, Wrong::DisksLie { nodes });
            }
            Body::Sent { kind: CLIENT_REQUEST | FORWARDED_REQUEST, call, .. } => {
                self.requests.insert((record.node, call), (record.time, view.committed));
            }
            _ => {}
        }

        let Some(step) = &mut JudgedStep::new(view, record, findings) else { return };
        let messages = steps.strict.as_deref().map(|(messages, _)| messages);
        let trigger = self.arrival.filter(|(delivered, _)| Some(*delivered) == record.cause);
        match (record.body, trigger) {
            (Body::Delivered { .. }, _) => {
                if let Some(message) = messages.and_then(|messages| messages.find(record.cause)) {
                    self.receives(step, message);
                }
            }
            (Body::Sent { to, kind, call, .. }, _) => {
                match messages.and_then(|all| all.find(Some(record.id))) {
                    Some(message) => {
                        self.sends(step, message);
                        judge_durability(step, message, binding[usize::from(kind)]);
                    }
                    None => self.answers(step, (to, call)),
                }
            }
            (Body::Believed { .. }, _) => {
                step.object_to(
                    record.cause.unwrap_or(record.id),
                    Wrong::AcceptedAltered { node: step.node.id },
                );
            }
            (Body::Appended { .. }, Some((_, message))) => appends(step, &message),
            (Body::Committed { index, .. }, _) if step.node.role() == Role::Leader => {
                if index > self.committed && messages.is_some_and(|messages| messages.are_described) {
                    self.commits_first(step, index);
                }
                self.committed = step.view.committed;
            }
            (Body::Committed { index, term, .. }, Some((_, message))) => {
                follows_commit(step, message.from, Entry { index, term });
            }
            (Body::MembersWritten { part: MembersPart::Voters, index, in_snapshot: false, .. }, _) => {
                changes_members(step, index);
            }
            (Body::RoleChanged { role: Role::Candidate, term, .. }, _) => {
                _ = self.stood.insert(step.node.id, term)
            }
            (Body::HardStateWritten { term, vote, .. }, _) => self.writes_vote(step, term, vote),
            (Body::Booted { .. }, _) => _ = self.stood.remove(&step.node.id),
            (Body::Served { .. }, _) => self.served = Some(*record),
            _ => {}
        }
    }

    /// Describes what a leader's followers have acknowledged, and what they really have.
    pub(super) fn describe_copies(&self, view: &View, leader: &Node, model: &mut ModelState) {
        for follower in
            leader.members().all().iter().filter(|id| *id != leader.id).filter_map(|id| view.node(id))
        {
            let matched = self.matched.get(&(leader.id, follower.id, leader.term())).copied();
            let durable = Entry::from(follower.disk.stored.log.last_entry());
            model.add(&format!("acknowledged by {} in this term", follower.id), matched.unwrap_or_default());
            model.add(&format!("end of log on the disk of {}", follower.id), in_words(durable));
        }
    }

    /// A candidate may write its term first and its vote later, which takes nothing back.
    fn writes_vote(&mut self, step: &JudgedStep<'_>, term: Term, vote: Option<NodeId>) {
        let node = step.node.id;
        let before = self.written.insert(node, HardState { term, vote });
        if vote.is_none() && before == Some(HardState { term, vote: Some(node) }) {
            self.withdrawn.insert((node, term), step.record);
        }
    }

    fn sends(&mut self, step: &mut JudgedStep<'_>, message: &Message) {
        let Message { from, to, term, .. } = *message;
        if message.grants_vote && self.stood.get(&from) == Some(&term) {
            match self.withdrawn.get(&(from, term)) {
                Some(write) => step.object_to(*write, Wrong::OwnVoteErased { node: from, term }),
                None => step.object(Wrong::VoteOfCandidate { node: from, candidate: to, term }),
            }
        }

        match message.content {
            Some(Content::ReadIndex(index)) => {
                let asked = self.questions.get(&(from, to)).copied().unwrap_or(Time::ZERO);
                self.read_indexes.insert((to, index), (from, step.record, asked));
            }
            // A message that is not described may acknowledge all that its sender has on disk.
            None => self.note_match(message, step.node.disk.stored.log.last()),
            _ => {}
        }
    }

    fn receives(&mut self, step: &JudgedStep<'_>, message: &Message) {
        let Message { from, to, term, .. } = *message;
        self.arrival = Some((step.record, *message));

        if let Some(Content::Acknowledgement(index)) = message.content {
            self.note_match(message, index);
            if term < step.node.term() {
                let answer = (index, term, step.record);
                let highest = self.late.entry((to, from, step.node.term())).or_insert(answer);
                *highest = answer.max(*highest);
            }
        } else if message.function == Some(Function::ReadIndex) {
            self.questions.insert((to, from), message.news.sent);
        }
    }

    fn note_match(&mut self, answer: &Message, index: Index) {
        let matched = self.matched.entry((answer.to, answer.from, answer.term)).or_default();
        *matched = index.max(*matched);
    }

    /// A leader is judged by the answers that it has got. To trust a false one is no mistake.
    fn commits_first(&self, step: &mut JudgedStep<'_>, index: Index) {
        let JudgedStep { view, node: leader, .. } = *step;
        let (node, term, members) = (leader.id, leader.term(), *leader.members());
        let ids = || view.nodes.iter().map(|other| other.id);

        let mut holders: NodeSet =
            ids().filter(|id| self.matched.get(&(node, *id, term)) >= Some(&index)).collect();
        if leader.memory.log.term_at(index).is_none_or(|term| leader.disk.stored.holds(index, term)) {
            holders.insert(node);
        }

        // A node may act by later members in the step in which it reports them.
        if members.is_quorum(holders)
            || view.members.ahead_of(leader).any(|(_, next)| next.is_quorum(holders))
        {
            return;
        }

        // Name a copy that the leader may have counted by mistake.
        for follower in ids().filter(|id| !holders.contains(*id)) {
            if let Some(&(last, earlier, arrival)) = self.late.get(&(node, follower, term))
                && last >= index
            {
                let what = Wrong::CountedOldAnswer { node, index, term, follower, earlier };
                let mistake = Mistake::new((step.record, step.time), what);
                return step.findings.add(Mistake { evidence: vec![arrival], ..mistake });
            }
        }
        if !holders.contains(node) && step.is_quorum_with(holders) {
            step.object(Wrong::CountedOwnCopy { node, index });
        } else {
            step.object(Wrong::CommittedUnacknowledged { node, index, holders, members });
        }
    }

    /// If a node answers a read without an entry that was committed before, says what it has relied on.
    fn answers(&mut self, step: &mut JudgedStep<'_>, call: (Address, CallId)) {
        let Some(Record { id, body: Body::Served { at, applied, right, .. }, .. }) = self.served.take()
        else {
            return;
        };
        let Some((began, owed)) = self.requests.remove(&call).filter(|(_, owed)| applied < *owed) else {
            return;
        };

        let (node, leads) = (step.node.id, step.node.role() == Role::Leader);
        let answer = self.read_indexes.get(&(node, at)).filter(|_| !leads);
        let how = match (right, answer) {
            (ReadRight::Local, _) => "without asking whether that is current",
            // The follower has asked in time, and has done as it was told.
            (_, Some(&(leader, sent, asked))) if asked >= began => {
                return step
                    .object_to(sent, Wrong::OldReadIndex { node: leader, follower: node, index: at, owed });
            }
            (_, Some(_)) => "by the answer to a question older than the read",
            _ if leads && !has_committed_in_term(step.node) => {
                "before it had committed an entry of its own term"
            }
            (ReadRight::Lease, _) => "by its lease",
            (ReadRight::Index | ReadRight::Follower, _) => "by a read index",
        };
        let mistake =
            Mistake::new((step.record, step.time), Wrong::ReadMissedCommit { node, applied, how, owed });
        let evidence = Vec::from_iter(answer.map(|(_, sent, _)| *sent));
        step.findings.add(Mistake { step: id, evidence, ..mistake });
    }
}

/// A crash must not take back what a message says. `binds` is whether it commits its sender to its term.
fn judge_durability(step: &mut JudgedStep<'_>, message: &Message, binds: bool) {
    use Function::{PreVote, PreVoteReply, RequestVote};
    let Message { from: node, to, term, function, .. } = *message;
    let Node { disk, memory, .. } = step.node;

    // A later term on the disk rules out a second vote as well.
    let durable = disk.hard_state;
    if message.grants_vote && durable.term <= term && durable != (HardState { term, vote: Some(to) }) {
        step.object(Wrong::VoteNotDurable { node, candidate: to, term });
    } else if durable.term < term && (binds || message.is_of_leader()) {
        step.object(match function {
            Some(question @ (PreVote | PreVoteReply | RequestVote)) => {
                Wrong::QuestionBinds { node, function: question.name(), term }
            }
            _ => Wrong::TermNotDurable { node, to, term },
        });
    }

    if function == Some(RequestVote) && step.node.role() == Role::Candidate && step.node.term() == term {
        let claimed = message.claim().unwrap_or(memory.log.last_entry());
        if claimed > disk.stored.log.last_entry() {
            step.object(Wrong::ClaimNotDurable { node, term, claimed: claimed.into() });
        }
    }
}

/// A follower appends an entry upon this message, which has to pass the consistency check.
fn appends(step: &mut JudgedStep<'_>, message: &Message) {
    if let Some(Content::Entries { after: (index, term), .. }) = message.content
        && let Some(own) = step.node.memory.log.term_at(index).filter(|own| *own != term)
    {
        let (node, leader) = (step.node.id, message.from);
        step.object(Wrong::AppendedAfterConflict { node, leader, after: Entry { index, term }, own });
    }
}

/// A follower commits an entry upon a message of its leader, which has to have the same one.
fn follows_commit(step: &mut JudgedStep<'_>, leader: NodeId, entry: Entry) {
    let sender = &step.view.nodes[leader.slot()];
    if sender.leads(step.node.term())
        && let Some(theirs) = sender.memory.log.term_at(entry.index).filter(|theirs| *theirs != entry.term)
    {
        step.object(Wrong::CommittedUnconfirmed { node: step.node.id, entry, leader, theirs });
    }
}

/// Until a leader has committed in its term, an earlier leader's change may still be under way.
fn changes_members(step: &mut JudgedStep<'_>, index: Index) {
    if let Some(change) = step.view.members.succession(step.node, index)
        && change.old.voters != change.new.voters
        && !change.new.is_joint()
        && !has_committed_in_term(step.node)
    {
        step.object(Wrong::ChangedBeforeCommit {
            node: step.node.id,
            new: change.new,
            term: step.node.term(),
        });
    }
}

fn has_committed_in_term(node: &Node) -> bool {
    node.memory.log.term_at(node.commit) == Some(node.term())
}
