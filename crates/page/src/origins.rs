//! Where log entries come from, so that the page can show their commands.
//!
//! Records have hashes in place of commands. A client's request keeps its hash however often it is sent, so
//! the hash leads from an entry back to its operation, where a chain of causes would get lost in retries.

use squall_core::collections::IdMap;
use squall_core::ids::{Index, OperationId, RecordId, Term};
use squall_core::trace::{Body, Record};

#[derive(Debug, Default)]
pub(super) struct Origins {
    /// The latest operation, with the record that began it.
    invoked: Option<(RecordId, OperationId)>,
    /// The hash of the latest message that arrived, with the record of that.
    delivered: Option<(RecordId, u64)>,
    /// Operations by the hash of their request. Of equal requests, such as two reads, it has the latest.
    operations: IdMap<u64, OperationId>,
    /// The hash of the first log that had an entry, by the entry's index and term.
    first_logs: IdMap<(u64, u64), u64>,
}

impl Origins {
    pub(super) fn observe(&mut self, record: &Record) {
        match record.body {
            Body::Invoked { operation, .. } => self.invoked = Some((record.id, operation)),
            Body::Delivered { hash, .. } => self.delivered = Some((record.id, hash)),
            Body::Sent { hash, .. } => {
                if let Some((invoked, operation)) = self.invoked
                    && record.cause == Some(invoked)
                {
                    self.operations.insert(hash, operation);
                }
            }
            _ => {}
        }
    }

    /// The operation whose request caused this record, if that is known.
    pub(super) fn operation(&self, record: &Record) -> Option<OperationId> {
        let (_, hash) = self.delivered.filter(|(delivered, _)| record.cause == Some(*delivered))?;
        self.operations.get(&hash).copied()
    }

    /// Whether a log that ends with this entry differs from the first log that did.
    pub(super) fn differs(&mut self, index: Index, term: Term, hash: u64) -> bool {
        *self.first_logs.entry((index.0, term.0)).or_insert(hash) != hash
    }
}
