//! Reads that miss a commit (section 6.4 of the Raft thesis).

use super::node::Node;
use super::{Arrival, Audit, Harm, Mistake};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, CallId, Index, RecordId};
use squall_core::replica::{ReadRight, Role, TransferStep};
use squall_core::trace::{Body, Record};

/// What reads depend on.
#[derive(Debug, Default)]
pub(super) struct Reads {
    /// The unanswered requests, by node, asker and call.
    requests: IdMap<(Address, Address, CallId), ClientRequest>,
    /// The read whose answer is sent next.
    served: Option<Record>,
    /// The mistakes behind stale answers, by their `Sent`.
    stale: IdMap<RecordId, Mistake>,
    /// The last time that each node asked a successor to campaign.
    transfers: IdMap<Address, RecordId>,
    /// The last change of each node's clock.
    clocks: IdMap<Address, RecordId>,
}

/// A client's request that has arrived at a node.
#[derive(Clone, Copy, Debug)]
struct ClientRequest {
    arrived: RecordId,
    /// The last entry that any node had committed by then. A read has to see it.
    committed: Index,
}

/// Why a node thought that it may answer a read.
#[derive(Default)]
struct Excuse {
    /// The end of a sentence; empty if the reason is unknown.
    how: &'static str,
    evidence: Vec<RecordId>,
}

impl Audit {
    /// Notes a read that is served, or an event that may undermine a lease.
    pub(super) fn follow_reads(&mut self, record: &Record) {
        match record.body {
            Body::Served { .. } => self.reads.served = Some(*record),
            Body::Transfer { step: TransferStep::Asked, .. } => {
                self.reads.transfers.insert(record.node, record.id);
            }
            Body::ClockRate { .. } | Body::ClockStepped { .. } => {
                self.reads.clocks.insert(record.node, record.id);
            }
            _ => {}
        }
    }

    /// A client's request arrives at a node.
    pub(super) fn asked(&mut self, record: &Record) {
        if let Body::Delivered { from, call, .. } = record.body {
            let committed = self.commits.last_key_value().map_or(Index::ZERO, |(index, _)| *index);
            let request = ClientRequest { arrived: record.id, committed };
            self.reads.requests.insert((record.node, from, call), request);
        }
    }

    /// A node answers a client, or passes an answer on.
    pub(super) fn answered(&mut self, slot: usize, record: &Record) {
        let Body::Sent { to, call, .. } = record.body else { return };
        let request = self.reads.requests.remove(&(record.node, to, call));

        // A node's own read is judged here. An answer that is passed on takes its mistake along.
        let mistake = match self.reads.served.take().filter(|served| served.node == record.node) {
            Some(served) => request.and_then(|request| self.stale_read(&self.nodes[slot], &served, request)),
            None => self.trigger(record).and_then(|answer| self.reads.stale.remove(&answer.message.sent)),
        };
        if let Some(mistake) = mistake {
            self.reads.stale.insert(record.id, mistake);
        }
    }

    /// The mistake behind the answer with which an operation ended.
    pub(super) fn wrong_answer(&self, record: &Record) -> Option<Mistake> {
        let answer = self.trigger(record)?;
        if let Some(stale) = self.reads.stale.get(&answer.message.sent) {
            return Some(stale.clone());
        }

        // Any earlier mistake says more than the bare answer.
        if !self.mistakes.is_empty() {
            return None;
        }
        let what = format!("{} gives this answer", answer.from);
        Some(Mistake::new(answer.message.sent, Harm::Violation, what))
    }

    /// A node serves a read without an entry that was committed before the request arrived.
    fn stale_read(&self, node: &Node, served: &Record, request: ClientRequest) -> Option<Mistake> {
        let Body::Served { applied, right, .. } = served.body else { return None };
        let ClientRequest { arrived, committed } = request;
        if applied >= committed {
            return None;
        }
        let missed = self.commits.get(&committed)?;

        let Excuse { how, mut evidence } = self.excuse(node, served, right, arrived);
        let mut what = format!(
            "{} answers a read as of entry {applied}{how}. Entry {committed} was committed before the \
             read arrived",
            node.id
        );

        // A leader may have been replaced without knowing it.
        if node.role == Role::Leader
            && let Some((term, (leader, elected))) = self.leaders.range(node.term.next()..).next()
        {
            what += &format!(", and {leader} had won term {term}");
            evidence.push(*elected);
        }

        evidence.extend([arrived, missed.record]);
        Some(Mistake::new(served.id, Harm::Violation, what).shown_by(evidence))
    }

    fn excuse(&self, node: &Node, served: &Record, right: ReadRight, arrived: RecordId) -> Excuse {
        match right {
            ReadRight::Local => {
                Excuse { how: ", without asking whether that is current", evidence: Vec::new() }
            }
            // A new leader does not know yet which entries are committed.
            _ if node.role == Role::Leader && !node.has_committed_in_term() => Excuse {
                how: ", before it has committed an entry of its own term",
                evidence: Vec::from_iter(node.role_record),
            },
            ReadRight::Lease => self.lease_excuse(node, arrived),
            ReadRight::Index => reply_excuse(node, self.trigger(served).or(node.unread), arrived),
            ReadRight::Follower => reply_excuse(node, node.unread, arrived),
        }
    }

    /// The excuse of a node that has relied on its lease.
    fn lease_excuse(&self, node: &Node, arrived: RecordId) -> Excuse {
        // A successor that is asked to campaign does not wait for the lease to end.
        if let Some(&asked) = self.reads.transfers.get(&Address::from(node.id))
            && node.role_record.is_none_or(|elected| elected < asked)
        {
            let how = ", by its lease, although it has asked a successor to campaign";
            return Excuse { how, evidence: vec![asked] };
        }

        // Otherwise show what the lease rests on: the clocks, and the last message before the read.
        let clocks = self.reads.clocks.sorted().map(|(_, clock)| *clock);
        let deliveries = node.heard.values().map(|arrival| arrival.delivered);
        let renewed = deliveries.filter(|delivered| *delivered < arrived).max();
        Excuse { how: ", by its lease", evidence: clocks.chain(renewed).collect() }
    }
}

/// The excuse of a node that has relied on another node's `reply`.
fn reply_excuse(node: &Node, reply: Option<Arrival>, arrived: RecordId) -> Excuse {
    let Some(reply) = reply else { return Excuse::default() };

    // A reply vouches only for the reads that had arrived when its question was sent.
    let question = reply.message.request.map(|question| question.sent);
    let how = match question {
        Some(asked) if node.booted.is_some_and(|booted| asked < booted) => {
            ", by the reply to a question from before its restart"
        }
        Some(asked) if asked < arrived => ", by the reply to a question older than the read",
        _ => "",
    };
    Excuse { how, evidence: question.into_iter().chain(reply.records()).collect() }
}
