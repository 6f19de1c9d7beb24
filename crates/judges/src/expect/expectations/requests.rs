//! Which requests of clients are for commands.
//!
//! A command takes a log entry, so reads are commands only with `read: Log`. An operation's first request is
//! recognised by its cause. A retry counts as a command's if its client waits only for commands.

use super::event_stream::What;
use squall_core::collections::IdMap;
use squall_core::ids::{Address, OperationId, RecordId};
use squall_core::trace::{Body, CLIENT_REQUEST, Operation, Record};

/// Tracks the operations of clients, and their requests.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    /// Whether reads take an entry of the log.
    logs_reads: bool,
    /// Whether anybody asks which requests arrive.
    pub(super) follows_arrivals: bool,
    /// The open operations that are no commands.
    open_reads: IdMap<OperationId, ()>,
    /// For how many commands each client waits, and for how many other operations.
    waiting: IdMap<Address, (u64, u64)>,
    /// The operation that began last.
    latest: Option<(RecordId, bool)>,
    /// Requests for commands that have not arrived. Empty if every request is for a command.
    on_their_way: IdMap<RecordId, ()>,
}

impl Requests {
    pub(super) fn new(logs_reads: bool) -> Self {
        Self { logs_reads, ..Self::default() }
    }

    /// Whether this is the sending or the arrival of a client's request.
    #[inline(always)]
    pub(super) const fn concern(body: &Body) -> bool {
        matches!(body, Body::Sent { kind: CLIENT_REQUEST, .. } | Body::Delivered { kind: CLIENT_REQUEST, .. })
    }

    /// Begins an operation, and returns whether it is a command.
    pub(super) fn begin(&mut self, operation: OperationId, request: Operation, began: &Record) -> bool {
        let is_command = self.logs_reads || !matches!(request, Operation::Get { .. });
        if !is_command {
            self.open_reads.insert(operation, ());
        }
        let (commands, others) = self.waiting.entry(began.node).or_default();
        *(if is_command { commands } else { others }) += 1;
        self.latest = Some((began.id, is_command));
        is_command
    }

    /// Ends an operation of this client.
    pub(super) fn end(&mut self, operation: OperationId, client: Address) {
        let is_command = self.open_reads.is_empty() || self.open_reads.remove(&operation).is_none();
        if let Some((commands, others)) = self.waiting.get_mut(&client) {
            *(if is_command { commands } else { others }) -= 1;
        }
    }

    /// Handles a sent request. Returns a happening for a flood's request and for the retry of a command. The
    /// first request of an operation is none: its beginning is already counted.
    pub(super) fn sent(&mut self, record: &Record) -> Option<What> {
        let latest = self.latest.filter(|(began, _)| record.cause == Some(*began));
        let (what, is_command) = match latest {
            _ if record.node == Address::CROWD => (Some(What::Asked), true),
            Some((_, is_command)) => (None, is_command),
            None => (Some(What::AskedAgain), self.waits_for_commands_only(record.node)),
        };
        if is_command && !self.logs_reads && self.follows_arrivals {
            self.on_their_way.insert(record.id, ());
        }
        what.filter(|_| is_command)
    }

    /// Handles an arriving request. Returns whether it is for a command.
    pub(super) fn arrives(&mut self, record: &Record) -> bool {
        self.logs_reads || record.cause.is_some_and(|sent| self.on_their_way.remove(&sent).is_some())
    }

    fn waits_for_commands_only(&self, client: Address) -> bool {
        self.waiting.get(&client).is_some_and(|(commands, others)| *commands > 0 && *others == 0)
    }
}
