//! The clients' requests and their answers.

use squall_core::ids::{Address, Index, NodeId, OperationId, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::ReadBy;
use squall_core::time::Time;
use squall_core::trace::{Body, CLIENT_REQUEST, Operation, Outcome, Record};
use std::collections::{BTreeMap, BTreeSet};

/// An operation of a client.
#[derive(Clone, Copy, Debug)]
pub struct Asked {
    pub client: Address,
    /// The record of its beginning.
    pub id: RecordId,
    pub is_command: bool,
    /// When it ended, by which record, and how.
    pub ended: Option<(Time, RecordId, Outcome)>,
}

impl Asked {
    pub fn is_done(&self) -> bool {
        matches!(self.ended, Some((.., Outcome::Done { .. })))
    }
}

/// All operations, in the order in which they began.
pub fn operations(plan: &Plan, records: &[Record]) -> Vec<Asked> {
    let mut all: BTreeMap<OperationId, Asked> = BTreeMap::new();
    for record in records {
        match record.body {
            Body::Invoked { operation, request } => {
                let is_read = matches!(request, Operation::Get { .. });
                let is_command = !is_read || plan.cluster.raft.reads.by == ReadBy::Log;
                let (client, id) = (record.node, record.id);
                all.insert(operation, Asked { client, id, is_command, ended: None });
            }
            Body::Returned { operation, outcome } => {
                let asked = all.get_mut(&operation).expect("it began");
                asked.ended = Some((record.time, record.id, outcome));
            }
            _ => {}
        }
    }
    all.into_values().collect()
}

/// The requests for commands.
#[derive(Debug, Default)]
pub struct Requests {
    /// When clients began one, or asked for it once more; and when others asked.
    pub asked: Vec<Time>,
    /// When requests for commands reached nodes: the first copy of each.
    pub arrived: Vec<(Time, NodeId)>,
}

pub fn requests(records: &[Record], operations: &[Asked]) -> Requests {
    let began: BTreeMap<RecordId, &Asked> = operations.iter().map(|asked| (asked.id, asked)).collect();
    let (mut requests, mut on_their_way) = (Requests::default(), BTreeSet::new());
    for record in records {
        let first = record.cause.and_then(|cause| began.get(&cause));
        match record.body {
            Body::Invoked { .. } if began[&record.id].is_command => requests.asked.push(record.time),
            Body::Proposed { .. } => requests.asked.push(record.time),
            Body::Sent { kind: CLIENT_REQUEST, .. } => {
                // Records don't say what a retry is for, unless its client waits only for commands.
                let is_for_command = first.map_or_else(
                    || record.node == Address::CROWD || waits_for_commands(operations, record),
                    |asked| asked.is_command,
                );
                if is_for_command {
                    on_their_way.insert(record.id);
                    requests.asked.extend(first.is_none().then_some(record.time));
                }
            }
            Body::Delivered { kind: CLIENT_REQUEST, .. } => {
                if let (Some(node), Some(sent)) = (record.node.as_node(), record.cause)
                    && on_their_way.remove(&sent)
                {
                    requests.arrived.push((record.time, node));
                }
            }
            _ => {}
        }
    }
    requests
}

/// Whether the client that made this record waits for commands then, and for nothing else.
fn waits_for_commands(operations: &[Asked], record: &Record) -> bool {
    let is_open = |asked: &&Asked| {
        asked.client == record.node
            && asked.id < record.id
            && asked.ended.is_none_or(|(_, ended, _)| ended > record.id)
    };
    let mut open = operations.iter().filter(is_open).peekable();
    open.peek().is_some() && open.all(|asked| asked.is_command)
}

/// A command that was committed.
#[derive(Clone, Copy, Debug)]
pub struct Command {
    pub index: Index,
    /// When a leader made it an entry, and when the first node knew it to be committed.
    pub accepted: Time,
    pub committed: Time,
}

/// All commands that were committed, in order.
pub fn commands(records: &[Record]) -> Vec<Command> {
    let mut accepted: BTreeMap<(Index, Term), Time> = BTreeMap::new();
    let mut committed: BTreeMap<Index, (Term, Time)> = BTreeMap::new();
    for record in records {
        match record.body {
            Body::Accepted { index, term, .. } => {
                accepted.entry((index, term)).or_insert(record.time);
            }
            Body::Committed { index, term, .. } => {
                committed.entry(index).or_insert((term, record.time));
            }
            _ => {}
        }
    }
    let command = |(index, (term, committed))| {
        accepted.get(&(index, term)).map(|accepted| Command { index, accepted: *accepted, committed })
    };
    committed.into_iter().filter_map(command).collect()
}
