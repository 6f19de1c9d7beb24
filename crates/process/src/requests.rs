//! Lets a node answer its client for a command that it has forwarded to the leader.
//!
//! The number of a request says which node has got it, and in which life. A leader that appends the request
//! of another node keeps a [`Receipt`], which goes to that node with every copy of the entry. The node
//! answers its client when it applies the entry. The command alone would not do, since two reads of a key
//! look alike.

use crate::protocol::Meaning;
use squall_core::ids::{NodeId, RequestId};
use squall_core::time::LocalTime;
use std::collections::BTreeMap;

/// The parts of a number, from its lowest bits. They have 53 bits together, so JavaScript reads them exactly.
const NODE_BITS: u32 = 8;
const SERIAL_BITS: u32 = 25;
const LIFE_BITS: u32 = 20;

/// The entry that holds the command of a request.
#[derive(Clone, Copy)]
pub(crate) struct Receipt {
    pub(crate) request: u64,
    pub(crate) index: u32,
    pub(crate) term: u32,
}

/// The requests that one life of a node knows of.
pub(crate) struct Requests {
    /// The bits that the numbers of all its own requests share.
    origin: u64,
    /// By index.
    receipts: BTreeMap<u32, Receipt>,
}

impl Requests {
    pub(crate) fn new(node: NodeId, booted: LocalTime) -> Self {
        // An odd modulus tells round times apart too.
        let life = booted.nanos() % ((1 << LIFE_BITS) - 3);
        let origin = life << (NODE_BITS + SERIAL_BITS) | lowest(NODE_BITS, node.0.into());
        Self { origin, receipts: BTreeMap::new() }
    }

    /// The number by which all children know a request to this node.
    pub(crate) const fn number(&self, request: RequestId) -> u64 {
        self.origin | request.0 << NODE_BITS
    }

    /// The request of this number, unless it came to another node or in another life.
    pub(crate) fn own(&self, number: u64) -> Option<RequestId> {
        let request = RequestId(lowest(SERIAL_BITS, number >> NODE_BITS));
        (self.number(request) == number).then_some(request)
    }

    /// Keeps receipts that the node has made or received. At one index the later term counts.
    pub(crate) fn keep(&mut self, receipts: impl IntoIterator<Item = Receipt>) {
        for receipt in receipts {
            if self.receipts.get(&receipt.index).is_none_or(|kept| kept.term < receipt.term) {
                self.receipts.insert(receipt.index, receipt);
            }
        }
    }

    /// The receipts that travel with a message: those of its entries that its receiver waits for.
    pub(crate) fn receipts_for(&self, to: NodeId, message: Meaning) -> Vec<Receipt> {
        let Meaning::AppendEntries { prev_index, count, .. } = message else { return Vec::new() };
        let first = prev_index.saturating_add(1);
        let of_entries = self.receipts.range(first..first.saturating_add(count)).map(|(_, receipt)| *receipt);
        of_entries
            .filter(|receipt| lowest(NODE_BITS, receipt.request) == lowest(NODE_BITS, to.0.into()))
            .collect()
    }

    /// The request of this node for which another one has appended this entry.
    pub(crate) fn forwarded_as(&self, index: u32, term: u32) -> Option<RequestId> {
        self.own(self.receipts.get(&index).filter(|receipt| receipt.term == term)?.request)
    }
}

const fn lowest(bits: u32, number: u64) -> u64 {
    number & ((1 << bits) - 1)
}
