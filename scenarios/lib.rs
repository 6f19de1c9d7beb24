//! The files in this folder, so that Squall has them wherever it was installed.

use include_dir::{Dir, include_dir};

/// This folder, as it was when Squall was built.
pub static SHIPPED: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR");

macro_rules! scripts {
    ($($name:literal)*) => { &[$(($name, include_str!(concat!("bugs/", $name, ".ron")))),*] };
}

/// The scripts of planted bugs, where constants can have them.
const BUGS: &[(&str, &str)] = scripts![
    "ack-before-flush"
    "breaker-sheds-heartbeats"
    "change-before-own-commit"
    "checksum-ignored"
    "chunk-never-resent"
    "commit-beyond-matched"
    "commit-old-term-by-count"
    "compacted-entries-conflict"
    "follower-read-joins-question"
    "joint-commit-by-new-voters"
    "leader-overwrites"
    "leads-before-vote-durable"
    "lease-ignores-drift"
    "lease-kept-in-transfer"
    "local-read"
    "longer-log-wins"
    "members-kept-after-truncation"
    "next-index-stuck"
    "no-sessions"
    "old-snapshot-accepted"
    "own-entry-counted-unflushed"
    "own-vote-not-recorded"
    "prev-term-unchecked"
    "quorum-never-expires"
    "read-index-from-before-restart"
    "read-joins-round"
    "read-without-own-term-commit"
    "retry-without-backoff"
    "role-unchecked"
    "snapshot-ignored-in-votes"
    "snapshot-members-ignored"
    "snapshot-merged"
    "snapshot-names-latest-members"
    "stale-ack-counted"
    "stale-vote-counted"
    "timeout-drawn-once"
    "timer-reset-on-refusal"
    "timers-by-wall-clock"
    "transfer-forgotten"
    "truncate-always"
    "truncate-before-snapshot-durable"
    "two-nodes-in-one-step"
    "vote-not-persisted"
    "vote-not-tied-to-term"
    "vote-request-before-entries"
    "vote-saved-only-with-term"
    "vote-sent-before-flush"
];

/// The script of the planted bug in this file.
///
/// # Panics
/// If there is none: a constant made of it does not build.
pub const fn script(name: &str) -> &'static str {
    let mut place = 0;
    while place < BUGS.len() {
        if are_equal(BUGS[place].0.as_bytes(), name.as_bytes()) {
            return BUGS[place].1;
        }
        place += 1;
    }
    panic!("no planted bug has a script of this name")
}

const fn are_equal(one: &[u8], other: &[u8]) -> bool {
    let mut place = 0;
    while place < one.len() && place < other.len() && one[place] == other[place] {
        place += 1;
    }
    place == one.len() && place == other.len()
}
