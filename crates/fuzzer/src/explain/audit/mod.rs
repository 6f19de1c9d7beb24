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
use squall_core::ids::{Address, Index, NodeId, NodeSet, RecordId, Term};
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

    /// The same mistake with another harm.
    fn harming(self, harms: Harm) -> Self {
        Self { harms, ..self }
    }

    /// Adds records to the evidence.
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

    /// Whether its sender is a node, but none of these.
    fn is_from_outside(&self, nodes: NodeSet) -> bool {
        self.from.as_node().is_some_and(|from| !nodes.contains(from))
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

impl Subject {
    /// What a node's record is about, as far as the record itself says.
    fn named_by(node: &Node, record: &Record) -> Self {
        let mut subject = Self::default();
        match record.body {
            Body::Appended { index, term, .. } => {
                subject.entry = Some(index);
                subject.terms.push(term);
            }
            Body::Committed { index, .. }
            | Body::Applied { index, .. }
            | Body::Acknowledged { index, .. }
            | Body::Truncated { from: index, .. }
            | Body::SnapshotTaken { index, .. }
            | Body::SnapshotWritten { index, .. }
            | Body::Restored { index, .. } => subject.entry = Some(index),
            Body::RoleChanged { role: Role::Leader, term, .. }
            | Body::Sent { term, .. }
            | Body::HardStateWritten { term, .. } => subject.terms.push(term),
            Body::Booted { .. } => subject.terms.push(node.promised),
            _ => {}
        }
        subject
    }

    /// Whether a harm points to this subject in particular.
    fn is_hit_by(&self, harm: Harm) -> bool {
        match harm {
            Harm::Entries(from, to) => self.entry.is_some_and(|entry| (from..=to).contains(&entry)),
            Harm::Term(term, node) => self.terms.contains(&term) && self.only.is_none_or(|only| only == node),
            Harm::Anything => false,
            Harm::Violation => true,
        }
    }
}

/// How close a mistake is to the violation. Each field outweighs those below it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Closeness {
    hits_subject: bool,
    is_in_chain: bool,
    may_harm_anything: bool,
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
        let mut records: Vec<RecordId> = Vec::new();
        if let Some((mistake, _)) = self.nearest_mistake(chain) {
            records.extend(&mistake.evidence);
            records.push(mistake.record);
        }
        records.extend(&self.subject.background);

        records.retain(|record| *record <= self.target);
        records
    }

    /// The mistake closest to the violation, and whether the two are related at all. A tie goes to the first
    /// in the chain, since the others follow from it, or else to the latest.
    fn nearest_mistake(&self, chain: &[RecordId]) -> Option<(&Mistake, bool)> {
        let closeness = |mistake: &Mistake| Closeness {
            hits_subject: self.subject.is_hit_by(mistake.harms),
            is_in_chain: chain.binary_search(&mistake.record).is_ok(),
            may_harm_anything: mistake.harms == Harm::Anything,
        };
        let best = self.mistakes.iter().map(closeness).max()?;
        let is_related = best.hits_subject || best.is_in_chain || best.may_harm_anything;

        let tied = self.mistakes.iter().filter(|mistake| closeness(mistake) == best);
        let nearest = if best.is_in_chain {
            tied.min_by_key(|mistake| mistake.record)?
        } else {
            tied.max_by_key(|mistake| mistake.record)?
        };
        Some((nearest, is_related))
    }

    fn node(&self, address: Address) -> Option<&Node> {
        self.nodes.get(address.as_node()?.0.checked_sub(1)? as usize)
    }

    /// The node that leads this term, while it does and no other does.
    fn leader(&self, term: Term) -> Option<&Node> {
        let mut leaders = self.nodes.iter().filter(|node| node.term == term && node.role == Role::Leader);
        let leader = leaders.next()?;
        if leaders.next().is_some() { None } else { Some(leader) }
    }

    /// The message whose arrival caused this record.
    fn trigger(&self, record: &Record) -> Option<Arrival> {
        self.arrival.filter(|arrival| Some(arrival.delivered) == record.cause)
    }

    /// The sending and the delivery of the message that caused this record, if one did.
    fn trigger_records(&self, record: &Record) -> impl Iterator<Item = RecordId> + use<> {
        self.trigger(record).into_iter().flat_map(|arrival| arrival.records())
    }

    /// Notes a message that leaves a node, and judges what it says.
    fn sent(&mut self, slot: usize, record: &Record) {
        let Body::Sent { to, kind, hash, term, grants_vote, .. } = record.body else { return };
        let node = &self.nodes[slot];

        // A message that was held back answers what the node had heard then, not what it has heard since.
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
        if grants_vote && let Some(candidate) = to.as_node() {
            self.voted(slot, candidate, &message);
        }
        match message.content {
            Some(Content::Acknowledgement(index)) => self.acknowledged(slot, index, &message),
            Some(Content::Entries { .. }) => self.led(slot, &message),
            // A leader's message that can't be read counts as a heartbeat.
            None if self.leader(term).is_some_and(|leader| leader.id.slot() == slot) => {
                self.led(slot, &message)
            }
            // The candidate claims entries that it should no longer have.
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
                if let Some(arrival) = self.trigger(record)
                    && let Some(mistake) = arrival.believed(record.node, kind)
                {
                    self.mistakes.push(mistake.shown_by([record.id]));
                }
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
                if let Some(request) = self.nodes[slot].heard.get(&to) {
                    self.held.insert(record.id, request.as_request());
                }
            }
            Body::Delivered { kind, .. } if kind >= FIRST_CLIENT_KIND => self.asked(record),
            Body::Delivered { .. } => {
                if let Some(arrival) = self.arrival {
                    self.nodes[slot].hear(arrival);
                }
            }
            Body::RoleChanged { role, term, .. } => self.changed_role(slot, role, term, record),
            Body::Appended { write, index, term, hash } => {
                self.appended(slot, index, Entry { term, hash, record: record.id, write }, record);
            }
            Body::Preloaded { index, term, hash } => {
                let entry = Entry { term, hash, record: record.id, write: Default::default() };
                self.appended(slot, index, entry, record);
            }
            Body::Truncated { from, .. } => self.truncated(slot, from, record),
            Body::Committed { .. } => self.committed(slot, record),
            Body::Membership { .. } => self.reported_members(slot, record),
            Body::MembersWritten { .. } => self.wrote_members(slot, record),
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
        let mut subject = Subject::named_by(node, record);

        // An election is also about the first entry that earlier terms have committed and the winner lacks.
        if let Body::RoleChanged { role: Role::Leader, term, .. } = record.body {
            let mut earlier = self.commits.iter().filter(|(_, commit)| commit.by_term < term);
            let missing = earlier.find(|(index, commit)| !node.holds(*index, commit.hash));
            subject.entry = missing.map(|(index, _)| *index);
        }

        // A reader needs to know of a conflicting snapshot, and of the members wherever a quorum counts.
        if let Some(suffix) = node.suffix {
            subject.background.extend(suffix.records());
        }
        if matches!(record.body, Body::Committed { .. } | Body::RoleChanged { .. }) {
            subject.background.extend(node.members.records());
        }

        // Two histories meet: either election may have been wrong.
        if let Some(index) = subject.entry
            && let Some(commit) = self.commits.get(&index)
            && !node.holds(index, commit.hash)
        {
            subject.terms.extend([commit.term, commit.by_term, node.term]);
            subject.terms.extend(node.log.get(&index).map(|own| own.term));
            subject.background.extend(commit.members.into_iter().flatten());
            subject.background.push(commit.record);
        }

        // These rules are about a node's own promises, which no other node can break.
        if self.check == Property::TermAndVote.name() || self.check == Property::OneVote.name() {
            subject.only = Some(node.id);
        }
        subject
    }

    /// Searches earlier records for the mistake, if no single step was wrong when it was made.
    fn look_back(&mut self, record: &Record) {
        let mistake = match record.body {
            Body::Returned { .. } => self.wrong_answer(record),
            Body::Delivered { kind, .. } if self.check == Property::Access.name() => {
                let accepted = self.arrival.and_then(|arrival| arrival.believed(record.node, kind));
                accepted.map(|mistake| mistake.harming(Harm::Violation))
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

        let arrival = match self.arrival {
            Some(arrival) if arrival.delivered == record.id => arrival,
            _ => self.trigger(record)?,
        };
        let what = format!("{} panics over this {} from {}", node.id, kind_name(arrival.kind), arrival.from);
        Some(Mistake::new(arrival.delivered, Harm::Violation, what))
    }
}

impl Observer for Audit {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if let Some(content) = software.content(kind, payload) {
            self.contents.insert((kind, digest::content(payload)), content);
        }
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
