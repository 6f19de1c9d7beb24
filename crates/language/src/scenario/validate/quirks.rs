//! The quirks of Raft, which only make sense together with certain options.

use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use squall_core::replica::Options;
use squall_core::time::Duration;

/// The most chunks that `snapshot_bytes` may ask for.
const MOST_CHUNKS: u64 = 100_000_000;

/// Notes quirks that contradict the other options, or have no effect with them.
pub(super) fn check(path: &Path<'_>, raft: &Options, takes_snapshots: bool, notes: &mut Notes<'_>) {
    let quirks = &raft.quirks;
    check_waits(&path.field("candidate_timeout"), "a candidate", quirks.candidate_timeout, notes);
    let least_chunk = quirks.snapshot_bytes.unwrap_or(0).div_ceil(MOST_CHUNKS);
    if u64::from(raft.snapshot_chunk.get()) < least_chunk {
        let message = format!("a snapshot would have more than {MOST_CHUNKS} chunks");
        notes.error(
            notes.first_written([&path.field("snapshot_chunk"), &path.field("snapshot_bytes")]),
            message,
            format!("write `snapshot_chunk: {least_chunk}` or more"),
        );
    }
    if let Some(timeout) = quirks.quorum_timeout {
        let path = path.field("quorum_timeout");
        if timeout <= raft.heartbeat {
            let message =
                format!("a leader would step down between two heartbeats, {} apart", raft.heartbeat);
            notes.error(&path, message, "make it longer than `heartbeat`");
        } else if !raft.check_quorum {
            notes.warn(&path, "leaders don't check their quorum", "add `check_quorum: true`, or remove it");
        }
    }
    let snapshots = (
        takes_snapshots || raft.snapshot_every.is_some(),
        "nodes take no snapshots",
        "snapshot_every: 1000000",
    );
    let sticky = (raft.sticky, "nodes are not sticky", "sticky: true");
    for (field, is_set, (has_effect, message, needed)) in [
        ("trailing_bytes", quirks.trailing_bytes.is_some(), snapshots),
        ("snapshot_transfer", quirks.snapshot_transfer.is_some(), snapshots),
        ("snapshot_timeout", quirks.snapshot_timeout.is_some(), snapshots),
        ("keep_log_for_followers", quirks.keep_log_for_followers, snapshots),
        ("compact_during_transfers", quirks.compact_during_transfers, snapshots),
        ("max_snapshots_sent", quirks.max_snapshots_sent.is_some(), snapshots),
        ("snapshot_bytes", quirks.snapshot_bytes.is_some(), snapshots),
        ("sticky_against_transfers", quirks.sticky_against_transfers, sticky),
    ] {
        if is_set && !has_effect && notes.is_written(&path.field(field)) {
            notes.warn(&path.field(field), message, format!("add, for example, `{needed}`, or remove it"));
        }
    }
}

/// Notes a shortest and a longest wait that make no sense.
pub(super) fn check_waits(
    path: &Path<'_>,
    who: &str,
    waits: Option<(Duration, Duration)>,
    notes: &mut Notes<'_>,
) {
    if let Some((least, most)) = waits.filter(|(least, most)| *least == Duration::ZERO || least > most) {
        let help = match least.min(most) > Duration::ZERO {
            true => notes.exchange(path),
            false => "write two times above 0s, the shorter one first, for example `(\"1s\", \"2s\")`".into(),
        };
        notes.error(path, format!("{who} can't wait from {least} to {most}"), help);
    }
}
