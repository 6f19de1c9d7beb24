//! The records before a violation. They come from a second, identical run, so runs without violations need
//! not keep any.

use serde::Serialize;
use squall_core::ids::RecordId;
use squall_core::trace::{Observer, Record};

/// How many records are kept.
const KEPT: u64 = 32;

/// The last records before the first violation, and which of them led to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Evidence {
    /// The records, in order. The last one is that at which the violation was found.
    pub records: Vec<Record>,
    /// The last record and what brought it about, as far back as it is among the records kept; in order.
    pub chain: Vec<RecordId>,
}

impl Evidence {
    fn new(records: Vec<Record>) -> Self {
        let mut chain = Vec::new();
        let mut next = records.last();
        while let Some(record) = next {
            chain.push(record.id);
            next = record.cause.and_then(|cause| records.iter().find(|record| record.id == cause));
        }
        chain.reverse();
        Self { records, chain }
    }
}

/// Keeps the last records up to one, at which a violation was found.
#[derive(Clone, Debug)]
pub struct LastRecords {
    last: RecordId,
    records: Vec<Record>,
}

impl LastRecords {
    /// Keeps the records up to and including `last`.
    pub fn up_to(last: RecordId) -> Self {
        Self { last, records: Vec::new() }
    }

    /// The records kept; none if the run ended before the last of them.
    pub fn into_evidence(self) -> Option<Evidence> {
        self.is_done().then(|| Evidence::new(self.records))
    }
}

impl Observer for LastRecords {
    fn observe(&mut self, record: &Record) {
        if record.id <= self.last && self.last.0.get() - record.id.0.get() < KEPT {
            self.records.push(*record);
        }
    }

    fn is_done(&self) -> bool {
        self.records.last().is_some_and(|record| record.id == self.last)
    }
}
