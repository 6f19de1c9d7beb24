//! The records before a violation. They come from a second, identical run, so runs without violations need
//! not keep any.

use serde::Serialize;
use squall_core::ids::RecordId;
use squall_core::trace::{Body, Observer, Record};

/// How many records are kept.
const KEPT: u64 = 32;

/// The last records before the first violation, and which of them led to it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Evidence {
    /// The records, in order. The last one is that at which the violation was found. If a fault has
    /// tampered with a message of the chain, that record is among them however old it is.
    pub records: Vec<Record>,
    /// The last record and what brought it about, as far back as it is among the records kept; in order.
    pub chain: Vec<RecordId>,
}

impl Evidence {
    fn new(mut records: Vec<Record>, tamperings: &[Record]) -> Self {
        let mut chain = Vec::new();
        let mut next = records.last();
        while let Some(record) = next {
            chain.push(record.id);
            next = record.cause.and_then(|cause| records.iter().find(|record| record.id == cause));
        }

        // A delivery has the sending as its cause, so causes alone skip what happened on the way.
        let is_delivery =
            |record: &&Record| chain.contains(&record.id) && matches!(record.body, Body::Delivered { .. });
        let sendings: Vec<_> = records.iter().filter(is_delivery).filter_map(|record| record.cause).collect();
        for tampering in tamperings
            .iter()
            .filter(|record| tampered_message(record).is_some_and(|sent| sendings.contains(&sent)))
        {
            chain.push(tampering.id);
            if let Err(place) = records.binary_search_by_key(&tampering.id, |record| record.id) {
                records.insert(place, *tampering);
            }
        }

        let chain = records.iter().map(|record| record.id).filter(|id| chain.contains(id)).collect();
        Self { records, chain }
    }
}

/// The sending of the message that this record corrupts, misdirects or forges.
const fn tampered_message(record: &Record) -> Option<RecordId> {
    match record.body {
        Body::Corrupted { .. } | Body::Misdirected { .. } => record.cause,
        Body::Forged { .. } => Some(record.id),
        _ => None,
    }
}

/// Keeps the last records up to one, at which a violation was found.
#[derive(Clone, Debug)]
pub struct LastRecords {
    last: RecordId,
    records: Vec<Record>,
    tamperings: Vec<Record>,
}

impl LastRecords {
    /// Keeps the records up to and including `last`.
    pub fn up_to(last: RecordId) -> Self {
        Self { last, records: Vec::new(), tamperings: Vec::new() }
    }

    /// The records kept; none if the run ended before the last of them.
    pub fn into_evidence(self) -> Option<Evidence> {
        self.is_done().then(|| Evidence::new(self.records, &self.tamperings))
    }
}

impl Observer for LastRecords {
    fn observe(&mut self, record: &Record) {
        if record.id <= self.last && tampered_message(record).is_some() {
            self.tamperings.push(*record);
        }
        if record.id <= self.last && self.last.0.get() - record.id.0.get() < KEPT {
            self.records.push(*record);
        }
    }

    fn is_done(&self) -> bool {
        self.records.last().is_some_and(|record| record.id == self.last)
    }
}
