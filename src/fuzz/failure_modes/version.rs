//! Which release made the runs of a saved table, as far as a comparison depends on that.

use squall_fuzzer::failure_modes::{Row, RowId};

/// The rows whose faults had another size up to version 0.1.12, and those that came after it.
const RESIZED: [&str; 3] = ["leader-slow-disk", "leader-busy-disk", "follower-slow-disk"];
const ADDED: [&str; 7] = [
    "all-slow-disks",
    "slow-links",
    "power-cut",
    "leader-suspended",
    "leader-slow-clock",
    "follower-snapshot",
    "site-link-cut",
];

/// The releases whose tables differ in their meaning, the oldest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Version {
    /// It drew other faults, and had only the figures of all clients together.
    V0_1_11,
    /// The sizes of its faults followed the timers, it judged a share only over the whole of its time, and
    /// it kept no measurements.
    V0_1_12,
    #[default]
    Current,
}

impl Version {
    /// Tells the version by what these rows of a file have, since the oldest files don't state it. A
    /// baseline without rows is run again, and so is current.
    pub(super) fn of_rows(rows: &[Row]) -> Self {
        if rows.is_empty() || rows.iter().any(|row| !row.measurements.is_empty()) {
            Self::Current
        } else if rows.iter().all(|row| row.impact.is_estimated) {
            Self::V0_1_11
        } else {
            Self::V0_1_12
        }
    }

    /// Whether it has the same fault for a row as the `other` version.
    pub(super) fn draws_like(self, other: Self, row: RowId) -> bool {
        let has_changed = RESIZED.contains(&row.name()) || ADDED.contains(&row.name());
        !has_changed || (self == Self::Current) == (other == Self::Current)
    }
}
