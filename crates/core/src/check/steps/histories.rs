//! The last messages and steps of each node, by subject. Only an inquiry keeps them.

use super::Steps;
use crate::check::inquiry::EXCHANGE;
use crate::check::mistake::{Event, Subject};
use crate::collections::{IdMap, SortedMap};
use crate::ids::{Epoch, NodeId, RecordId};
use crate::replica::Function;
use crate::trace::{Body, Record};
use crate::view::{Message, Origins};
use std::collections::VecDeque;

/// Number of a node's own steps that are kept for each subject.
const STEPS: usize = 4;

/// Number of events in a history. Older ones are left out, except for the rounds behind a lease.
const EVENTS: usize = 12;

/// The histories of all nodes.
#[derive(Debug, Default)]
pub(in crate::check) struct Histories(IdMap<(NodeId, Subject), History>);

#[derive(Debug, Default)]
struct History {
    steps: VecDeque<Record>,
    /// The last message to and from each peer, by the peer and the name of its function.
    sent: SortedMap<(NodeId, &'static str), (RecordId, Message)>,
    received: SortedMap<(NodeId, &'static str), Arrival>,
}

#[derive(Debug)]
struct Arrival {
    record: Record,
    message: Message,
    /// The receiver's own message that this one answers.
    request: Option<(RecordId, Message)>,
}

impl Histories {
    /// Takes the record that the rules have just judged.
    pub(in crate::check) fn follow(&mut self, steps: &Steps, origins: &Origins, record: &Record) {
        let Some(node) = record.node.as_node() else { return };
        for subject in subjects_of_step(record.body) {
            let steps = &mut self.0.entry((node, *subject)).or_default().steps;
            steps.push_back(*record);
            if steps.len() > STEPS {
                steps.pop_front();
            }
        }

        let Some((messages, _)) = steps.strict.as_deref() else { return };
        let find = |id: RecordId| Some((id, *messages.find(Some(id))?));
        let sending = match record.body {
            Body::Sent { .. } => Some(record.id),
            Body::Delivered { .. } => record.cause,
            _ => None,
        };
        let Some((sending, message)) = sending.and_then(find) else { return };
        let Some(function) = message.function else { return };
        let Some(subject) = subject_of_message(function) else { return };

        let history = self.0.entry((node, subject)).or_default();
        if sending == record.id {
            history.sent.insert((message.to, function.name()), (sending, message));
        } else {
            let mut earlier = origins.back_from(Some(sending)).take(EXCHANGE).filter_map(find);
            let request = earlier
                .find(|(_, own)| (own.from, own.to) == (node, message.from))
                .filter(|_| is_reply(function));
            history
                .received
                .insert((message.from, function.name()), Arrival { record: *record, message, request });
        }
    }

    /// For each peer, the last round of contact that it has answered to this leader.
    pub(super) fn answered_rounds(&self, leader: NodeId) -> impl Iterator<Item = Message> {
        let arrivals = self.0.get(&(leader, Subject::Reads)).into_iter().flat_map(History::answers_to_rounds);
        arrivals.filter_map(|arrival| Some(arrival.request?.1))
    }

    /// The last events of a node about a subject, in order.
    pub(super) fn events(&self, node: NodeId, subject: Subject) -> Vec<Event> {
        let Some(history) = self.0.get(&(node, subject)) else { return Vec::new() };
        let mut events = SortedMap::new();
        let mut add = |id, time, what| _ = events.insert(id, Event { record: Some(id), time, what });

        for step in &history.steps {
            add(step.id, step.time, step.body.gist(&|kind| kind.to_string()));
        }
        let requests = history.received.values().filter_map(|arrival| arrival.request.as_ref());
        for (id, message) in history.sent.values().chain(requests) {
            add(*id, message.news.sent, format!("sent {} to {}", in_words(message), message.to));
        }
        for Arrival { record, message, request } in history.received.values() {
            let answer = request.map_or(String::new(), |(id, _)| format!(", in response to {id}"));
            add(
                record.id,
                record.time,
                format!("received {} from {}{answer}", in_words(message), message.from),
            );
        }

        let mut of_rounds = Vec::new();
        for Arrival { record, request, .. } in history.answers_to_rounds() {
            of_rounds.extend([Some(record.id), request.map(|(id, _)| id)]);
        }
        let surplus = events.len().saturating_sub(EVENTS);
        let is_shown =
            |(place, event): &(usize, Event)| *place >= surplus || of_rounds.contains(&event.record);
        events.into_values().enumerate().filter(is_shown).map(|(_, event)| event).collect()
    }
}

impl History {
    fn answers_to_rounds(&self) -> impl Iterator<Item = &Arrival> {
        self.received.values().filter(|arrival| arrival.message.function == Some(Function::ContactReply))
    }
}

const fn is_reply(function: Function) -> bool {
    use Function::*;
    matches!(
        function,
        RequestVoteReply
            | PreVoteReply
            | AppendEntriesReply
            | InstallSnapshotReply
            | ContactReply
            | ReadIndexReply
    )
}

fn subjects_of_step(body: Body) -> &'static [Subject] {
    use Subject::*;
    match body {
        Body::Booted { epoch, .. } if epoch > Epoch(1) => &[Votes, Log, Reads, Members],
        Body::RoleChanged { .. } => &[Votes, Reads, Members],
        Body::HardStateWritten { .. } => &[Votes],
        Body::Truncated { .. } | Body::SnapshotWritten { .. } => &[Log, Members],
        Body::Compacted { .. } | Body::Restored { .. } => &[Log],
        Body::ClockRate { .. } | Body::ClockStepped { .. } => &[Reads],
        Body::Transfer { .. } | Body::Membership { .. } => &[Reads, Members],
        Body::Change { .. } | Body::MembersWritten { .. } => &[Members],
        _ => &[],
    }
}

const fn subject_of_message(function: Function) -> Option<Subject> {
    use Function::*;
    match function {
        RequestVote | RequestVoteReply | PreVote | PreVoteReply | TimeoutNow => Some(Subject::Votes),
        AppendEntries | Heartbeat | AppendEntriesReply | InstallSnapshot | InstallSnapshotReply => {
            Some(Subject::Log)
        }
        Contact | ContactReply | ReadIndex | ReadIndexReply => Some(Subject::Reads),
        _ => None,
    }
}

/// Such as "RequestVoteReply of term 2 (grants its vote)".
fn in_words(message: &Message) -> String {
    let content = message.content.map_or(String::new(), |content| format!(" ({content})"));
    format!("{} of term {}{content}", message.function.map_or("a message", Function::name), message.term)
}
