//! Finds the decisive record behind a broken rule.
//!
//! A rule often breaks long after the mistake that broke it, and on another node. So the audit follows the
//! records of a run, keeps each node's log, votes and members, and notes every step that Raft forbids. It
//! then picks the mistake that concerns the entry or the term of the violation.
//!
//! - It reads records and the contents of messages, and nothing else: it serves every implementation.
//! - A correct implementation makes no mistakes, unless its disk or its messages are damaged.
//! - A node is judged by the messages that it received. A leader that trusts a false acknowledgement makes
//!   no mistake.

mod commits;
mod elections;
mod members;
mod node;
mod reads;
mod replication;
mod storage;
#[cfg(test)]
mod tests;

use crate::run::message_kinds::kind_name;
use node::{Entry, Node};
use squall_core::collections::{IdMap, SortedMap};
use squall_core::ids::{Address, Index, NodeId, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_core::replica::{Content, Role, Software};
use squall_core::trace::{Body, FIRST_CLIENT_KIND, Observer, Record, digest};

/// The record that shows the mistake behind a broken rule.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Decisive {
    /// The record. It may follow the violation if that is an acknowledged write which was lost later.
    pub record: RecordId,
    /// What is wrong with it.
    pub what: String,
    /// Whether it concerns the violation. If not, it is merely the last mistake that was seen.
    pub linked: bool,
}

/// A step that Raft forbids.
#[derive(Clone, Debug)]
struct Mistake {
    record: RecordId,
    what: String,
    harms: Harm,
    /// The records that show why the step is wrong.
    evidence: Vec<RecordId>,
}

impl Mistake {
    fn new(record: RecordId, harms: Harm, what: String) -> Self {
        Self { record, what, harms, evidence: Vec::new() }
    }

    fn shown_by(mut self, records: impl IntoIterator<Item = RecordId>) -> Self {
        self.evidence.extend(records);
        self
    }
}

/// What a mistake puts at risk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Harm {
    /// The entries from the first index to the second.
    Entries(Index, Index),
    /// The election of this term, by a step of this node.
    Term(Term, NodeId),
    /// Any entry or term.
    Anything,
    /// It was found by looking back from the violation.
    Violation,
}

/// A message, with what its sender knew.
#[derive(Clone, Copy, Debug)]
struct Message {
    sent: RecordId,
    term: Term,
    content: Option<Content>,
    grants_vote: bool,
    /// The term and index at the end of the sender's log.
    last: (Term, Index),
    /// The last durable entry of the sender, and the chained hash up to it.
    durable: (Index, u64),
    /// The last message that the sender had from the receiver. A reply answers it.
    request: Option<Request>,
    /// The record that corrupted or forged it.
    altered: Option<RecordId>,
}

/// A message that a later one answers.
#[derive(Clone, Copy, Debug)]
struct Request {
    sent: RecordId,
    delivered: RecordId,
    /// The term and index at the end of the sender's log, as the message states them or else as they were.
    claim: (Term, Index),
    is_altered: bool,
}

/// A message that has arrived.
#[derive(Clone, Copy, Debug)]
struct Arrival {
    delivered: RecordId,
    from: Address,
    kind: u8,
    message: Message,
}

impl Arrival {
    fn records(&self) -> [RecordId; 2] {
        [self.message.sent, self.delivered]
    }

    /// Its records, and those of the request that it answers.
    fn exchange(&self) -> impl Iterator<Item = RecordId> + use<> {
        self.message.request.into_iter().flat_map(Request::records).chain(self.records())
    }

    /// The mistake of accepting it, if it is corrupted or forged.
    fn believed(&self, receiver: Address, kind: u8) -> Option<Mistake> {
        let altered = self.message.altered?;
        let how = if altered == self.message.sent { "forged" } else { "corrupted" };
        let what = format!("{receiver} accepts a {how} {}", kind_name(kind));
        Some(Mistake::new(self.delivered, Harm::Anything, what).shown_by([altered]))
    }

    fn as_request(&self) -> Request {
        let Message { sent, content, altered, last, .. } = self.message;
        let claim = if let Some(Content::Candidacy(index, term)) = content { (term, index) } else { last };
        Request { sent, delivered: self.delivered, claim, is_altered: altered.is_some() }
    }
}

impl Request {
    fn records(self) -> [RecordId; 2] {
        [self.sent, self.delivered]
    }
}

/// The first commit of an entry.
#[derive(Clone, Copy, Debug)]
struct Commit {
    record: RecordId,
    term: Term,
    hash: u64,
    /// The term of the node that committed it.
    by_term: Term,
    /// The records of the membership that this node used.
    members: [Option<RecordId>; 2],
}

/// What a violation is about.
#[derive(Debug, Default)]
struct Subject {
    entry: Option<Index>,
    terms: Vec<Term>,
    /// The node that broke its own promise, if no other is involved.
    only: Option<NodeId>,
    /// Records that a reader needs, whatever the mistake was.
    background: Vec<RecordId>,
}

/// Observes a run up to a violation, and notes its mistakes.
#[derive(Debug)]
pub(crate) struct Audit {
    target: RecordId,
    /// The name of the broken rule.
    check: &'static str,
    is_done: bool,
    subject: Subject,
    mistakes: Vec<Mistake>,
    nodes: Vec<Node>,
    /// What messages say, by kind and hash.
    contents: IdMap<(u8, u64), Content>,
    /// The messages, by their `Sent` or `Forged` record.
    messages: IdMap<RecordId, Message>,
    /// The request that each held message answers.
    held: IdMap<RecordId, Request>,
    /// The last message that arrived anywhere.
    arrival: Option<Arrival>,
    leaders: SortedMap<Term, (NodeId, RecordId)>,
    commits: SortedMap<Index, Commit>,
    /// Whether the implementation marks its votes.
    shows_votes: bool,
    /// Votes for a log that is behind the voter's, by their `Sent`, with the end of the voter's log.
    doubtful_votes: IdMap<RecordId, ((Term, Index), Mistake)>,
    entries: replication::Entries,
    states: storage::States,
    reads: reads::Reads,
}

impl Audit {
    /// Prepares for the violation of the rule `check` that the record `target` shows.
    pub(crate) fn new(plan: &Plan, check: &'static str, target: RecordId) -> Self {
        let ids = (1..=plan.cluster.nodes()).map(NodeId);
        Self {
            target,
            check,
            is_done: false,
            subject: Subject::default(),
            mistakes: Vec::new(),
            nodes: ids.map(|id| Node::new(id, plan.initial_members(id))).collect(),
            contents: IdMap::default(),
            messages: IdMap::default(),
            held: IdMap::default(),
            arrival: None,
            leaders: SortedMap::default(),
            commits: SortedMap::default(),
            shows_votes: false,
            doubtful_votes: IdMap::default(),
            entries: replication::Entries::default(),
            states: storage::States::default(),
            reads: reads::Reads::default(),
        }
    }

    /// The decisive record. `chain` has the records that lead to the violation, in order.
    pub(crate) fn decisive(&self, chain: &[RecordId]) -> Option<Decisive> {
        let (mistake, linked) = self.nearest_mistake(chain)?;
        Some(Decisive { record: mistake.record, what: mistake.what.clone(), linked })
    }

    /// The decisive record and the records that show why it is wrong, up to the violation.
    pub(crate) fn evidence(&self, chain: &[RecordId]) -> Vec<RecordId> {
        let mistake = self.nearest_mistake(chain).map(|(mistake, _)| mistake);
        let evidence = mistake.into_iter().flat_map(|it| it.evidence.iter().chain([&it.record]));
        evidence.chain(&self.subject.background).copied().filter(|it| *it <= self.target).collect()
    }

    /// The mistake closest to the violation, and whether the two are related at all. A tie goes to the first
    /// in the chain, since the others follow from it, or else to the latest.
    fn nearest_mistake(&self, chain: &[RecordId]) -> Option<(&Mistake, bool)> {
        let closeness = |mistake: &Mistake| {
            let concerns = match mistake.harms {
                Harm::Entries(from, to) => self.subject.entry.is_some_and(|it| from <= it && it <= to),
                Harm::Term(term, node) => {
                    self.subject.terms.contains(&term) && self.subject.only.is_none_or(|only| only == node)
                }
                Harm::Anything => false,
                Harm::Violation => true,
            };
            let is_in_chain = chain.binary_search(&mistake.record).is_ok();
            (concerns, is_in_chain, mistake.harms == Harm::Anything)
        };
        let best = self.mistakes.iter().map(closeness).max()?;
        let equal = self.mistakes.iter().filter(|mistake| closeness(mistake) == best);
        let mistake =
            if best.1 { equal.min_by_key(|it| it.record) } else { equal.max_by_key(|it| it.record) };
        Some((mistake?, best != (false, false, false)))
    }

    fn node(&self, address: Address) -> Option<&Node> {
        self.nodes.get(address.as_node()?.0.checked_sub(1)? as usize)
    }

    /// The node that leads this term, while it does and no other does.
    fn leader(&self, term: Term) -> Option<&Node> {
        let mut leaders = self.nodes.iter().filter(|node| node.term == term && node.role == Role::Leader);
        leaders.next().filter(|_| leaders.next().is_none())
    }

    /// The message whose arrival caused this record.
    fn trigger(&self, record: &Record) -> Option<Arrival> {
        self.arrival.filter(|arrival| Some(arrival.delivered) == record.cause)
    }

    /// Notes a message that leaves a node, and judges what it says.
    fn sent(&mut self, slot: usize, record: &Record) {
        let Body::Sent { to, kind, hash, term, grants_vote, .. } = record.body else { return };
        let node = &self.nodes[slot];
        let held = record.cause.and_then(|held| self.held.remove(&held));
        let message = Message {
            sent: record.id,
            term,
            content: self.contents.get(&(kind, hash)).copied(),
            grants_vote,
            last: node.last(),
            durable: node.durable(),
            request: held.or_else(|| node.heard.get(&to).map(Arrival::as_request)),
            altered: None,
        };
        self.messages.insert(record.id, message);
        if kind >= FIRST_CLIENT_KIND {
            return self.answered(slot, record);
        }
        if let Some(candidate) = to.as_node().filter(|_| grants_vote) {
            self.voted(slot, candidate, &message);
        }
        match message.content {
            Some(Content::Acknowledgement(index)) => self.acknowledged(slot, index, &message),
            Some(Content::Entries { .. }) => self.led(slot, &message),
            None if self.leader(term).is_some_and(|leader| leader.id.slot() == slot) => {
                self.led(slot, &message)
            }
            Some(Content::Candidacy(index, _)) if index > message.last.1 => {
                self.mistakes.extend(self.nodes[slot].kept_suffix(record.id));
            }
            _ => {}
        }
    }

    /// Notes what a record does to a message, whoever sent it.
    fn follow_message(&mut self, record: &Record) {
        match record.body {
            Body::Delivered { from, kind, .. } => {
                let message = record.cause.and_then(|sent| self.messages.get(&sent));
                self.arrival =
                    message.map(|message| Arrival { delivered: record.id, from, kind, message: *message });
            }
            Body::Believed { kind, .. } => {
                let mistake = self.trigger(record).and_then(|arrival| arrival.believed(record.node, kind));
                self.mistakes.extend(mistake.map(|mistake| mistake.shown_by([record.id])));
            }
            Body::Corrupted { .. } => {
                if let Some(message) = record.cause.and_then(|sent| self.messages.get_mut(&sent)) {
                    message.altered = Some(record.id);
                }
            }
            Body::Forged { .. } => {
                let forgery = Message {
                    sent: record.id,
                    term: Term::default(),
                    content: None,
                    grants_vote: false,
                    last: Default::default(),
                    durable: Default::default(),
                    request: None,
                    altered: Some(record.id),
                };
                self.messages.insert(record.id, forgery);
            }
            _ => {}
        }
    }

    /// Judges a record of a node, and notes its effect on the node.
    fn follow_node(&mut self, slot: usize, record: &Record) {
        match record.body {
            Body::Sent { .. } => self.sent(slot, record),
            Body::Held { to, .. } => {
                let request = self.nodes[slot].heard.get(&to);
                self.held.extend(request.map(|request| (record.id, request.as_request())));
            }
            Body::Delivered { kind, .. } if kind >= FIRST_CLIENT_KIND => self.asked(record),
            Body::Delivered { .. } => {
                if let Some(arrival) = self.arrival {
                    self.nodes[slot].hear(arrival);
                }
            }
            Body::RoleChanged { role, term, .. } => self.changed_role(slot, (role, term), record),
            Body::Appended { write, index, term, hash } => {
                self.appended(slot, index, Entry { term, hash, record: record.id, write }, record);
            }
            Body::Preloaded { index, term, hash } => {
                let entry = Entry { term, hash, record: record.id, write: Default::default() };
                self.appended(slot, index, entry, record);
            }
            Body::Truncated { from, .. } => self.truncated(slot, from, record),
            Body::Committed { index, term, hash } => self.committed(slot, (index, term, hash), record),
            Body::Membership { .. } | Body::MembersWritten { .. } => self.named_members(slot, record),
            Body::Served { .. }
            | Body::Transfer { .. }
            | Body::ClockRate { .. }
            | Body::ClockStepped { .. } => self.follow_reads(record),
            _ => self.follow_storage(slot, record),
        }
    }

    /// What the violation is about, from the state just before its record.
    fn subject(&self, record: &Record) -> Subject {
        let Some(node) = self.node(record.node) else { return Subject::default() };
        let (entry, mut terms) = match record.body {
            Body::Appended { index, term, .. } => (Some(index), vec![term]),
            Body::Committed { index, .. }
            | Body::Applied { index, .. }
            | Body::Acknowledged { index, .. }
            | Body::Truncated { from: index, .. }
            | Body::SnapshotTaken { index, .. }
            | Body::SnapshotWritten { index, .. }
            | Body::Restored { index, .. } => (Some(index), Vec::new()),
            Body::RoleChanged { role: Role::Leader, term, .. } => {
                let lacks = |(index, commit): &&(Index, Commit)| {
                    commit.by_term < term && !node.holds(*index, commit.hash)
                };
                (self.commits.iter().find(lacks).map(|(index, _)| *index), vec![term])
            }
            Body::Sent { term, .. } | Body::HardStateWritten { term, .. } => (None, vec![term]),
            Body::Booted { .. } => (None, vec![node.promised]),
            _ => (None, Vec::new()),
        };
        let mut background: Vec<RecordId> = node.suffix.iter().flat_map(|it| it.records()).collect();
        if matches!(record.body, Body::Committed { .. } | Body::RoleChanged { .. }) {
            background.extend(node.members.records());
        }
        if let Some((index, commit)) = entry.and_then(|index| Some((index, self.commits.get(&index)?)))
            && !node.holds(index, commit.hash)
        {
            // Two histories meet: either election may have been wrong.
            terms.extend([commit.term, commit.by_term, node.term]);
            terms.extend(node.log.get(&index).map(|own| own.term));
            background.extend(commit.members.into_iter().flatten().chain([commit.record]));
        }
        let is_own = [Property::TermAndVote, Property::OneVote].iter().any(|it| it.name() == self.check);
        Subject { entry, terms, only: is_own.then_some(node.id), background }
    }

    /// Searches earlier records for the mistake, if no single step was wrong when it was made.
    fn look_back(&mut self, record: &Record) {
        let mistake = match record.body {
            Body::Returned { .. } => self.wrong_answer(record),
            Body::Delivered { kind, .. } if self.check == Property::Access.name() => {
                let accepted = self.arrival.and_then(|arrival| arrival.believed(record.node, kind));
                accepted.map(|mistake| Mistake { harms: Harm::Violation, ..mistake })
            }
            _ if self.check == Property::Members.name() => self.wrong_members(record),
            _ if self.check == Property::SoundImplementation.name() => self.panic(record),
            _ => None,
        };
        self.mistakes.extend(mistake);
    }

    /// The step that a node did not survive. `record` is the panic, or the event that began the step.
    fn panic(&self, record: &Record) -> Option<Mistake> {
        let node = self.node(record.node)?;
        if let Some(suffix) = node.suffix {
            let what = format!("{}, and panics before it appends again", suffix.installation(node.id));
            return Some(Mistake::new(suffix.installed, Harm::Violation, what));
        }
        let arrival = self.arrival.filter(|it| it.delivered == record.id).or_else(|| self.trigger(record))?;
        let what = format!("{} panics over this {} from {}", node.id, kind_name(arrival.kind), arrival.from);
        Some(Mistake::new(arrival.delivered, Harm::Violation, what))
    }
}

impl Observer for Audit {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        let content = software.content(kind, payload);
        self.contents.extend(content.map(|content| ((kind, digest::content(payload)), content)));
    }

    fn observe(&mut self, record: &Record) {
        if self.is_done {
            return;
        }
        if record.id == self.target {
            self.subject = self.subject(record);
        }
        self.follow_message(record);
        match self.node(record.node) {
            Some(node) => self.follow_node(node.id.slot(), record),
            None => self.follow_faults(record),
        }
        if record.id == self.target {
            self.look_back(record);
            // An acknowledged write may be lost at any time up to the end of the run.
            self.is_done = !matches!(record.body, Body::Acknowledged { .. });
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}
