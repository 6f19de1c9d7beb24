//! Estimates from a plan's settings what it takes to send a snapshot.

use squall_core::plan::{Link, Plan};
use squall_core::replica::Options;
use squall_core::time::Duration;

/// About the number of bytes that a key or a session takes in a snapshot, besides its value.
const BYTES_PER_ITEM: u64 = 64;

/// The transfer of one snapshot over the slowest link.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct SnapshotTransfer {
    /// The size as the scenario sets it, or else about that of all keys and sessions.
    pub bytes: u64,
    /// Number of its messages.
    pub chunks: u64,
    /// About the longest time that it takes, if no message is lost or has to wait for a processor.
    pub time: Duration,
}

impl SnapshotTransfer {
    /// The transfer by a leader with these settings.
    pub fn new(plan: &Plan, options: &Options) -> Self {
        let estimate = plan.clients.as_ref().map_or(0, |clients| {
            let items = u64::from(clients.keys) + u64::from(clients.count);
            items * (u64::from(clients.value_bytes) + BYTES_PER_ITEM)
        });
        let bytes = plan.cluster.raft.quirks.snapshot_bytes.unwrap_or(estimate);

        // All bytes have to pass the narrowest link.
        let on_link = links(plan).filter_map(|link| link.bandwidth).min().map_or(0, |bytes_per_second| {
            u128::from(bytes) * 1_000_000_000 / u128::from(bytes_per_second.get())
        });
        let on_link = Duration::from_nanos(on_link.try_into().unwrap_or(u64::MAX));

        // Each chunk waits for the answer to the one before it, and a setting may add a fixed time.
        let chunks = bytes.div_ceil(options.snapshot_chunk.get().into());
        let fixed = options.quirks.snapshot_transfer.unwrap_or_default();
        let time = longest_call(plan).saturating_mul(chunks).saturating_add(fixed).saturating_add(on_link);
        Self { bytes, chunks, time }
    }
}

/// The longest time that a call between any two nodes takes, with a flush at each end.
pub fn longest_call(plan: &Plan) -> Duration {
    let latency = links(plan).map(|link| link.latency.max()).max().unwrap_or_default();
    let flush = plan.machines().map(|machine| machine.flush.max()).max().unwrap_or_default();
    latency.saturating_add(flush).saturating_mul(2)
}

/// The settings of all links between nodes.
fn links(plan: &Plan) -> impl Iterator<Item = &Link> {
    plan.network.links.iter().map(|(_, _, link)| link).chain([&plan.network.default])
}
