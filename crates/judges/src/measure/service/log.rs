//! The operations of all clients, as `--history` has them.
//!
//! Each takes 44 bytes. They are kept because the periods that matter are often known only afterwards.

use super::waits::Wait;
use super::{PATIENCE, Window};
use squall_core::ids::{ClientId, OperationId, RecordId};
use squall_core::plan::{Arrival, Operations, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{self, Outcome, Record};
use std::sync::OnceLock;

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

    pub(crate) const fn is_among(&self, kind: Operations) -> bool {
        match kind {
            Operations::All => true,
            Operations::Reads => !self.is_write,
            Operations::Writes => self.is_write,
        }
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
    /// For each client, whether it has begun a read, and whether a write.
    pub(super) has_begun: Vec<[bool; 2]>,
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

        Self {
            operations: Vec::new(),
            succeeded: Vec::new(),
            failed: Vec::new(),
            has_begun: Vec::new(),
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
        if self.has_begun.len() <= client.slot() {
            self.has_begun.resize(client.slot() + 1, [false; 2]);
        }

        let is_write = !matches!(request, trace::Operation::Get { .. });
        self.has_begun[client.slot()][usize::from(is_write)] = true;
        self.operations.push(Operation {
            id,
            record: record.id,
            client,
            ending: Ending::Open,
            began: record.time,
            ended: Window::ALWAYS.to,
            is_write,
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

    /// The highest number of a client that has begun an operation.
    pub(super) fn clients(&self) -> usize {
        self.has_begun.len()
    }
}
