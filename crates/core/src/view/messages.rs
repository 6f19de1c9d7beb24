//! What each node has sent and heard. Records have only the kinds and hashes of messages.
//!
//! Reading every payload takes time, so this is no part of each [`View`](super::View).

use super::Node;
use crate::ids::{Index, NodeId, RecordId, Term};
use crate::replica::{Content, Function, Software};
use crate::time::Time;
use crate::trace::{Body, Record};
use std::collections::VecDeque;

/// Number of messages that are remembered. A message is seldom overtaken by that many others.
const REMEMBERED: usize = 1 << 16;

/// Number of records within which a message is found without a search.
const RECENT: usize = 1 << 11;

/// A message between nodes, as far as its software describes it.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Message {
    pub(crate) from: NodeId,
    pub(crate) to: NodeId,
    /// The sender's term; 0 if that is unknown.
    pub(crate) term: Term,
    pub(crate) function: Option<Function>,
    pub(crate) content: Option<Content>,
    pub(crate) grants_vote: bool,
    /// The length of its payload.
    pub(crate) bytes: u32,
    /// The term of the entry that it acknowledges, in the sender's log when the message was made.
    pub(crate) acknowledged_term: Option<Term>,
    /// What its receiver has heard once it arrives.
    pub(crate) news: Heard,
}

impl Message {
    /// Whether only a leader sends such a message, to keep its followers. A snapshot is none: in some
    /// implementations followers serve its chunks.
    pub(crate) fn is_of_leader(&self) -> bool {
        use Function::{AppendEntries, Contact, Heartbeat};
        matches!(self.function, Some(AppendEntries | Heartbeat | Contact))
    }

    pub(crate) fn is_snapshot(&self) -> bool {
        self.function == Some(Function::InstallSnapshot)
    }

    /// Whether it answers a message of a leader, or a snapshot.
    pub(crate) fn answers_leader(&self) -> bool {
        use Function::{AppendEntriesReply, ContactReply, InstallSnapshotReply};
        matches!(self.function, Some(AppendEntriesReply | InstallSnapshotReply | ContactReply))
    }

    /// The term and index at the end of the log that a candidate claims to have.
    pub(crate) fn claim(&self) -> Option<(Term, Index)> {
        match self.content? {
            Content::Candidacy(index, term) => Some((term, index)),
            _ => None,
        }
    }
}

/// What a record does with a message between nodes.
pub(crate) enum Passage<'m> {
    /// The message is made, but does not leave yet, or never.
    Made(&'m Message),
    /// It leaves after a wait for the disk or for its turn.
    Released(&'m Message),
    MadeAndSent(&'m Message),
    Arrived(&'m Message),
    /// Nothing that a node learns from: the message is dropped, forged, or meant for another node.
    Nothing,
    /// A node has made it, but what it says was not seen, or is forgotten.
    Unknown,
}

/// How recent a node's news of another is.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Heard {
    /// When the latest message that has arrived was sent.
    pub(crate) sent: Time,
    /// When the node had sent the latest of its own messages that these can answer.
    pub(crate) asked: Time,
}

/// The latest messages.
///
/// A new message is written to its place at once, and completed there. To copy it while its fields are
/// fresh would stall the processor.
#[derive(Clone, Debug)]
pub(crate) struct Messages {
    /// The records that have held or sent a message, in order.
    records: VecDeque<RecordId>,
    /// The message of each of these records. One more is *unaddressed*: its payload was seen last, and no
    /// record has named its sender and receiver yet.
    messages: VecDeque<Message>,
    /// Number of records that have been dropped from the front.
    forgotten: usize,
    /// By the remainder of a record's id: the place that the last such record got, with forgotten ones.
    recent: Box<[usize; RECENT]>,
    /// The messages that wait at a serial sender and have no record yet, in order.
    queued: VecDeque<Message>,
    /// By the slots of receiver and sender.
    heard: Vec<Vec<Heard>>,
    /// Whether the software has stated the content of any message.
    pub(crate) are_described: bool,
}

impl Messages {
    pub(crate) fn new(nodes: usize) -> Self {
        Self {
            // Growing would copy megabytes in each run. Memory that is never written costs nothing.
            records: VecDeque::with_capacity(REMEMBERED + 1),
            messages: VecDeque::with_capacity(REMEMBERED + 1),
            forgotten: 0,
            recent: Box::new([0; RECENT]),
            queued: VecDeque::new(),
            heard: vec![vec![Heard::default(); nodes]; nodes],
            are_described: false,
        }
    }

    /// What a node has heard from each node.
    pub(crate) fn heard_by(&self, node: NodeId) -> impl Iterator<Item = (NodeId, &Heard)> {
        (1..).map(NodeId).zip(&self.heard[node.slot()])
    }

    /// The message that this record has held or sent.
    pub(crate) fn find(&self, record: Option<RecordId>) -> Option<&Message> {
        Some(&self.messages[self.place(record?)?])
    }

    /// A replica has made a message with this payload.
    pub(crate) fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        let (class, content) = (software.classify(kind, payload), software.content(kind, payload));
        self.are_described |= content.is_some();
        self.messages.truncate(self.records.len());
        self.messages.push_back(Message {
            from: NodeId(0),
            to: NodeId(0),
            term: class.map_or(Term::ZERO, |class| class.term),
            function: class.and_then(|class| class.function),
            content,
            grants_vote: class.is_some_and(|class| class.grants_vote),
            bytes: u32::try_from(payload.len()).unwrap_or(u32::MAX),
            acknowledged_term: None,
            news: Heard::default(),
        });
    }

    /// A serial sender queues a message. Returns it unless it was held before, and so has a record.
    pub(crate) fn queue(&mut self, sender: &Node, to: NodeId) -> Option<&Message> {
        self.address(sender, to)?;
        self.queued.extend(self.messages.pop_back());
        self.queued.back()
    }

    /// A node's queue ends with its process.
    pub(crate) fn boots(&mut self, node: NodeId) {
        self.queued.retain(|message| message.from != node);
    }

    /// Follows a record of a message to or from `peer` that is held, shed, sent or delivered at this node.
    #[inline]
    pub(crate) fn follow(&mut self, node: &Node, peer: NodeId, record: &Record) -> Passage<'_> {
        if let Body::Delivered { .. } = record.body {
            return self.arrival(node.id, record.cause);
        }

        let is_sent = matches!(record.body, Body::Sent { .. });
        if self.address(node, peer).is_some() {
            let made = self.remember(record, node.id, peer);
            return if is_sent { Passage::MadeAndSent(made) } else { Passage::Made(made) };
        }
        match self.take_waiting(node.id, peer, record.cause) {
            // A circuit breaker drops a message that has waited.
            _ if !is_sent => Passage::Nothing,
            Some(waiting) => {
                self.messages.push_back(waiting);
                Passage::Released(self.remember(record, waiting.from, waiting.to))
            }
            None => Passage::Unknown,
        }
    }

    /// Completes the unaddressed message, if there is one.
    #[inline(always)]
    fn address(&mut self, sender: &Node, to: NodeId) -> Option<()> {
        let message = self.messages.get_mut(self.records.len())?;
        (message.from, message.to) = (sender.id, to);
        if let Some(Content::Acknowledgement(index)) = message.content {
            message.acknowledged_term = sender.memory.log.term_at(index);
        }
        Some(())
    }

    /// The message that has waited for the disk, or else for its turn.
    fn take_waiting(&mut self, from: NodeId, to: NodeId, cause: Option<RecordId>) -> Option<Message> {
        self.find(cause).copied().filter(|held| held.from == from).or_else(|| {
            let place = self.queued.iter().position(|queued| (queued.from, queued.to) == (from, to))?;
            self.queued.remove(place)
        })
    }

    /// Gives the last message its record.
    #[inline(always)]
    fn remember(&mut self, record: &Record, from: NodeId, to: NodeId) -> &Message {
        if self.records.len() == REMEMBERED {
            self.records.pop_front();
            self.messages.pop_front();
            self.forgotten += 1;
        }
        let place = self.records.len();
        self.recent[remainder(record.id)] = self.forgotten + place;
        self.records.push_back(record.id);

        let message = &mut self.messages[place];
        message.news = Heard { sent: record.time, asked: self.heard[from.slot()][to.slot()].sent };
        message
    }

    #[inline]
    fn arrival(&mut self, receiver: NodeId, sent: Option<RecordId>) -> Passage<'_> {
        let Some(place) = sent.and_then(|sent| self.place(sent)) else {
            let is_forgotten = self.records.len() == REMEMBERED && sent < Some(self.records[0]);
            return if is_forgotten { Passage::Unknown } else { Passage::Nothing };
        };
        let message = &self.messages[place];
        if message.to != receiver {
            return Passage::Nothing;
        }

        let heard = &mut self.heard[receiver.slot()][message.from.slot()];
        heard.sent = heard.sent.max(message.news.sent);
        heard.asked = heard.asked.max(message.news.asked);
        Passage::Arrived(message)
    }

    #[inline(always)]
    fn place(&self, record: RecordId) -> Option<usize> {
        let guess = self.recent[remainder(record)].checked_sub(self.forgotten);
        guess
            .filter(|place| self.records.get(*place) == Some(&record))
            .or_else(|| self.records.binary_search(&record).ok())
    }
}

/// The part of a record's id that tells it from other recent records.
#[inline(always)]
fn remainder(record: RecordId) -> usize {
    (record.0.get() % RECENT as u64) as usize
}
