//! The operations of all clients, as `--history` has them.
//!
//! Each takes 52 bytes. They are kept because the periods that matter are often known only afterwards.

use super::waits::Wait;
use super::{PATIENCE, Window};
use squall_core::ids::{ClientId, OperationId, RecordId};
use squall_core::plan::{Arrival, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{self, Outcome, Record};
use std::sync::OnceLock;

/// Stands for the previous latency of a client that has had no success: no operation is slow beside it.
pub(super) const ENDLESS: Duration = Duration::from_nanos(u64::MAX);

/// An operation of a client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Operation {
    pub(crate) id: OperationId,
    /// The record of its end, or that of its beginning while it is open.
    pub(crate) record: RecordId,
    pub(crate) client: ClientId,
    pub(crate) ending: Ending,
    pub(crate) began: Time,
    /// Later than any run while it is open.
    pub(super) ended: Time,
    pub(super) is_write: bool,
    /// The latency of its client's last success of the same kind, read or write, before it began.
    pub(super) previous_latency: Duration,
}

/// The outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ending {
    Done,
    Refused,
    /// It got no answer in time.
    Unknown,
    /// It has not ended.
    Open,
}

impl Operation {
    pub(crate) const fn is_done(&self) -> bool {
        matches!(self.ending, Ending::Done)
    }

    pub(super) fn has_failed_by(&self, time: Time) -> bool {
        matches!(self.ending, Ending::Refused | Ending::Unknown) && self.ended <= time
    }
}

/// The operations of a run, and what the scenario says about when clients ask.
#[derive(Clone, Debug)]
pub(crate) struct Log {
    /// In the order in which they began.
    pub(super) operations: Vec<Operation>,
    /// The indexes of those that succeeded, in the order in which they ended.
    pub(super) succeeded: Vec<u32>,
    /// The same for those that failed.
    pub(super) failed: Vec<u32>,
    /// For each client, the latency of its last successful read and that of its last successful write.
    last_latencies: Vec<[Duration; 2]>,
    /// For each client, whether it has begun a write.
    pub(super) is_writer: Vec<bool>,
    /// For each named group, the number of its last client. Clients are numbered in the order of their
    /// groups.
    last_of_groups: Vec<u32>,
    /// The time within which an operation has to succeed to count as service.
    pub(super) deadline: Duration,
    /// The time after which a client gives an operation up.
    pub(super) timeout: Duration,
    /// The pause of a closed-loop client between two operations; none if clients ask by the clock.
    pub(super) think: Option<Duration>,
    /// The period in which the scenario keeps clients from asking.
    pub(super) quiet: Option<Window>,
    /// The outages of all clients if the run ends at this time. Several parts of a report ask for them.
    pub(super) known_outages: OnceLock<(Time, Vec<Wait>)>,
}

impl Log {
    pub(crate) fn new(plan: &Plan) -> Self {
        let think = match plan.load().map(|clients| &clients.arrival) {
            Some(Arrival::ClosedLoop { think }) => Some(*think),
            _ => None,
        };
        let quiet = plan.settle.map(|settle| Window { from: settle.from, to: settle.loaded() });

        let mut last_of_groups: Vec<u32> = Vec::new();
        for group in plan.groups() {
            last_of_groups.push(last_of_groups.last().unwrap_or(&0) + group.count);
        }
        Self {
            operations: Vec::new(),
            succeeded: Vec::new(),
            failed: Vec::new(),
            last_latencies: Vec::new(),
            is_writer: Vec::new(),
            last_of_groups,
            deadline: plan.deadline().unwrap_or(PATIENCE),
            timeout: plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout),
            think,
            known_outages: OnceLock::new(),
            quiet: quiet.filter(|quiet| quiet.from < quiet.to),
        }
    }

    /// Notes the beginning of an operation.
    pub(crate) fn invoked(&mut self, record: &Record, id: OperationId, request: trace::Operation) {
        let Some(client) = record.node.as_client() else { return };
        self.known_outages.take();
        if self.last_latencies.len() <= client.slot() {
            self.last_latencies.resize(client.slot() + 1, [ENDLESS; 2]);
            self.is_writer.resize(client.slot() + 1, false);
        }

        let is_write = !matches!(request, trace::Operation::Get { .. });
        self.is_writer[client.slot()] |= is_write;
        self.operations.push(Operation {
            id,
            record: record.id,
            client,
            ending: Ending::Open,
            began: record.time,
            ended: Window::ALWAYS.to,
            is_write,
            previous_latency: self.last_latencies[client.slot()][usize::from(is_write)],
        });
    }

    /// Notes the end of an operation.
    pub(crate) fn returned(&mut self, record: &Record, id: OperationId, outcome: Outcome) {
        let Some(index) = self.index_of(id) else { return };
        self.known_outages.take();
        let operation = &mut self.operations[index];
        operation.record = record.id;
        operation.ended = record.time;
        operation.ending = match outcome {
            Outcome::Done { .. } => Ending::Done,
            Outcome::Refused => Ending::Refused,
            Outcome::Unknown => Ending::Unknown,
        };

        if operation.is_done() {
            let latency = operation.ended.since(operation.began);
            self.last_latencies[operation.client.slot()][usize::from(operation.is_write)] = latency;
            self.succeeded.push(index as u32);
        } else {
            self.failed.push(index as u32);
        }
    }

    fn index_of(&self, id: OperationId) -> Option<usize> {
        // The simulator numbers operations from 1. Records from elsewhere need a search.
        let numbered = (id.0 as usize).wrapping_sub(1);
        match self.operations.get(numbered) {
            Some(operation) if operation.id == id => Some(numbered),
            _ => self.operations.iter().rposition(|operation| operation.id == id),
        }
    }

    pub(super) fn get(&self, index: u32) -> &Operation {
        &self.operations[index as usize]
    }

    /// The operations that succeeded, in the order in which they ended.
    pub(super) fn successes(&self) -> impl DoubleEndedIterator<Item = &Operation> {
        self.succeeded.iter().map(|index| self.get(*index))
    }

    pub(super) const fn has_groups(&self) -> bool {
        !self.last_of_groups.is_empty()
    }

    /// The number of groups. The last one has the clients in no named group, and may be empty.
    pub(super) const fn groups(&self) -> usize {
        self.last_of_groups.len() + 1
    }

    /// The place of a client's group, from 0.
    pub(super) fn group_of(&self, client: ClientId) -> usize {
        self.last_of_groups.partition_point(|last| *last < client.0)
    }

    /// The highest number of a client that has begun an operation.
    pub(super) fn clients(&self) -> usize {
        self.last_latencies.len()
    }
}
