//! Reads that miss a commit (section 6.4 of the Raft thesis).

use super::node::Node;
use super::{Audit, Harm, Mistake};
use squall_core::collections::IdMap;
use squall_core::ids::{Address, CallId, Index, RecordId};
use squall_core::replica::{ReadRight, Role, TransferStep};
use squall_core::trace::{Body, Record};

/// What reads depend on.
#[derive(Debug, Default)]
pub(super) struct Reads {
    /// By node, asker and call: the arrival of a request, and the last entry that was committed by then.
    requests: IdMap<(Address, Address, CallId), (RecordId, Index)>,
    /// The read whose answer is sent next.
    served: Option<Record>,
    /// The mistakes behind stale answers, by their `Sent`.
    stale: IdMap<RecordId, Mistake>,
    /// The last time that each node asked a successor to campaign.
    transfers: IdMap<Address, RecordId>,
    /// The last change of each node's clock.
    clocks: IdMap<Address, RecordId>,
}

impl Audit {
    pub(super) fn follow_reads(&mut self, record: &Record) {
        let latest = match record.body {
            Body::Served { .. } => return self.reads.served = Some(*record),
            Body::Transfer { step: TransferStep::Asked, .. } => &mut self.reads.transfers,
            Body::ClockRate { .. } | Body::ClockStepped { .. } => &mut self.reads.clocks,
            _ => return,
        };
        latest.insert(record.node, record.id);
    }

    /// A client's request arrives at a node.
    pub(super) fn asked(&mut self, record: &Record) {
        if let Body::Delivered { from, call, .. } = record.body {
            let committed = self.commits.last_key_value().map_or(Index::ZERO, |(index, _)| *index);
            self.reads.requests.insert((record.node, from, call), (record.id, committed));
        }
    }

    /// A node answers a client, or passes an answer on.
    pub(super) fn answered(&mut self, slot: usize, record: &Record) {
        let Body::Sent { to, call, .. } = record.body else { return };
        let request = self.reads.requests.remove(&(record.node, to, call));
        let mistake = match self.reads.served.take().filter(|served| served.node == record.node) {
            Some(served) => request.and_then(|request| self.stale_read(&self.nodes[slot], &served, request)),
            None => self.trigger(record).and_then(|answer| self.reads.stale.remove(&answer.message.sent)),
        };
        self.reads.stale.extend(mistake.map(|mistake| (record.id, mistake)));
    }

    /// The mistake behind the answer with which an operation ended.
    pub(super) fn wrong_answer(&self, record: &Record) -> Option<Mistake> {
        let answer = self.trigger(record)?;
        let stale = self.reads.stale.get(&answer.message.sent).cloned();
        let what = format!("{} gives this answer", answer.from);
        let plain =
            self.mistakes.is_empty().then(|| Mistake::new(answer.message.sent, Harm::Violation, what));
        stale.or(plain)
    }

    fn stale_read(
        &self,
        node: &Node,
        served: &Record,
        (arrived, committed): (RecordId, Index),
    ) -> Option<Mistake> {
        let Body::Served { applied, right, .. } = served.body else { return None };
        let missed = self.commits.get(&committed).filter(|_| applied < committed)?;
        let (how, mut evidence) = self.excuse(node, served, right, arrived);
        let mut what = format!(
            "{} answers a read as of entry {applied}{how}. Entry {committed} was committed before the \
             read arrived",
            node.id
        );
        let successor = self.leaders.range(node.term.next()..).next().filter(|_| node.role == Role::Leader);
        if let Some((term, (leader, elected))) = successor {
            what += &format!(", and {leader} had won term {term}");
            evidence.push(*elected);
        }
        Some(
            Mistake::new(served.id, Harm::Violation, what)
                .shown_by(evidence)
                .shown_by([arrived, missed.record]),
        )
    }

    /// Why a node thought that it may answer a read, as the end of a sentence, and the records that show it.
    fn excuse(
        &self,
        node: &Node,
        served: &Record,
        right: ReadRight,
        arrived: RecordId,
    ) -> (&'static str, Vec<RecordId>) {
        let address = Address::from(node.id);
        let in_term = |record: &RecordId| Some(*record) > node.role_record;
        match right {
            ReadRight::Local => (", without asking whether that is current", Vec::new()),
            _ if node.role == Role::Leader && !node.has_committed_in_term() => {
                (", before it has committed an entry of its own term", node.role_record.into_iter().collect())
            }
            ReadRight::Lease => match self.reads.transfers.get(&address).copied().filter(in_term) {
                Some(asked) => (", by its lease, although it has asked a successor to campaign", vec![asked]),
                None => {
                    let renewed = node.heard.values().map(|it| it.delivered).filter(|it| *it < arrived).max();
                    let clocks = self.reads.clocks.sorted().map(|(_, clock)| *clock);
                    (", by its lease", clocks.chain(renewed).collect())
                }
            },
            ReadRight::Index | ReadRight::Follower => {
                let confirmation = self.trigger(served).filter(|_| right == ReadRight::Index);
                let Some(answer) = confirmation.or(node.unread) else { return ("", Vec::new()) };
                let question = answer.message.request.map(|question| question.sent);
                let how = match question {
                    Some(asked) if Some(asked) < node.booted => {
                        ", by the reply to a question from before its restart"
                    }
                    Some(asked) if asked < arrived => ", by the reply to a question older than the read",
                    _ => "",
                };
                (how, question.into_iter().chain(answer.records()).collect())
            }
        }
    }
}
