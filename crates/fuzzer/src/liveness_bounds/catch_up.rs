//! Estimates how long a leader takes to bring a follower up to date. Times are in seconds.
//!
//! In the worst case the follower lacks everything that was ever requested. The leader sends it a snapshot,
//! if it takes snapshots, finds out where their logs differ, and sends the entries in batches. Only one batch
//! for each round trip is counted, because pipelined batches are refused and sent again if links reorder
//! them. If clients request more than that, the backlog may grow for ever, and there is no bound.

use super::elections::Timing;
use super::estimates::seconds_before_settling;
use super::floods::Floods;
use super::load::{ENTRY_OVERHEAD, Load};
use squall_core::plan::Plan;

/// Factor by which random commands may arrive faster than their mean for a while.
const BURST_FACTOR: f64 = 1.25;

/// Round trips that are allowed for finding where two logs differ, which takes one for each term.
const SEARCH_ROUND_TRIPS: f64 = 20.0;

/// The time to bring an empty follower up to date; `None` if new commands may arrive faster than that.
pub(super) fn at_full_speed(plan: &Plan, timing: &Timing, load: &Load) -> Option<f64> {
    with_pause_between_batches(plan, timing, load, 0.0)
}

/// Like [`at_full_speed`], but a full window of flow control may stay full until the next heartbeat. That
/// happens where messages overtake each other, and limits a leader to one batch for each heartbeat.
pub(super) fn with_full_windows(plan: &Plan, timing: &Timing, load: &Load) -> Option<f64> {
    let flow = &plan.cluster.raft.flow;
    let has_window = flow.max_inflight.is_some() || flow.max_inflight_bytes.is_some();
    let pause = if has_window { timing.heartbeat } else { 0.0 };
    with_pause_between_batches(plan, timing, load, pause)
}

/// The time to find where two logs differ by going back one entry in each round trip, as the paper's Raft
/// does.
pub(super) fn search_entry_by_entry(timing: &Timing, load: &Load) -> f64 {
    load.entries * timing.longest_round_trip()
}

/// The time to bring an empty follower up to date if each batch takes a round trip and `pause` seconds;
/// `None` if new commands may arrive faster than that.
///
/// A leader that sends 1,000 entries a second while clients add 400, or 500 in a burst, gains 500 a second.
/// So a backlog of 5,000 entries takes 10 s, plus the snapshot and the search for where the logs differ.
fn with_pause_between_batches(plan: &Plan, timing: &Timing, load: &Load, pause: f64) -> Option<f64> {
    let entry_bytes = longest_value(plan) + ENTRY_OVERHEAD;

    // The backlog shrinks by what the leader sends, and grows by what clients add. Over many round trips
    // their mean time counts, not the longest.
    let time_per_batch = timing.mean_durable_send + pause + timing.mean_latency();
    let sent_per_second = f64::from(entries_per_batch(plan, entry_bytes)) / time_per_batch;
    let gained_per_second = sent_per_second - BURST_FACTOR * load.commands_per_second;

    // Besides earlier commands, the backlog has the first entry of each term, and the commands that arrive
    // while a snapshot is sent.
    let snapshot = time_for_snapshot(plan, timing, entry_bytes);
    let most_terms = seconds_before_settling(plan) / timing.timeout.least;
    let backlog = load.entries + most_terms + snapshot * load.commands_per_second;

    let search = SEARCH_ROUND_TRIPS * timing.longest_round_trip();
    (gained_per_second > 0.0).then(|| snapshot + backlog / gained_per_second + search)
}

/// The length of the longest value that a client or a flood writes, in bytes.
fn longest_value(plan: &Plan) -> u32 {
    let of_clients = plan.clients.as_ref().map_or(0, |clients| clients.value_bytes);
    of_clients.max(Floods::new(plan).value_bytes)
}

/// The number of entries of this size that a leader sends at once. It sends at least one, however long.
fn entries_per_batch(plan: &Plan, entry_bytes: u32) -> u32 {
    let raft = &plan.cluster.raft;
    let batch_bytes = match raft.flow.max_inflight_bytes {
        Some(window) => raft.max_batch_bytes.min(window.get()),
        None => raft.max_batch_bytes,
    };
    (batch_bytes / entry_bytes).max(1)
}

/// The time to send one snapshot of all keys, chunk by chunk; 0 if nodes take no snapshots.
///
/// A follower that is needed for a majority needs at most one snapshot. Without that follower nothing is
/// committed, so no log is compacted further.
fn time_for_snapshot(plan: &Plan, timing: &Timing, bytes_per_key: u32) -> f64 {
    let raft = &plan.cluster.raft;
    if raft.snapshot_every.is_none() {
        return 0.0;
    }

    let keys = plan.clients.as_ref().map_or(0, |clients| clients.keys);
    let bytes = f64::from(bytes_per_key) * f64::from(keys);
    let chunks = libm::ceil(bytes / f64::from(raft.snapshot_chunk.get())) + 1.0;

    // Each chunk is answered at once. Only the whole snapshot has to be made durable.
    chunks * 2.0 * timing.mean_latency() + timing.longest_round_trip()
}
