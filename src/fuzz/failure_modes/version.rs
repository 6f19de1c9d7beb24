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

/// The rows that went by the numbers of the nodes up to version 0.1.17.
const BY_NUMBER: [&str; 4] = ["rolling-restart", "leader-reaches-one", "bare-quorum", "minority-isolated"];

/// The releases whose tables differ in their meaning, the oldest first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Version {
    /// It drew other faults, and had only the figures of all clients together.
    V0_1_11,
    /// The sizes of its faults followed the timers, it judged a share only over the whole of its time, and
    /// it kept no measurements.
    V0_1_12,
    /// Some of its faults went by the numbers of the nodes, and it left out standing faults.
    V0_1_17,
    #[default]
    Current,
}

impl Version {
    /// Tells the version by what the `rows` of a file have, since the oldest files have no `stated` one. A
    /// baseline without rows is run again, and so is current.
    pub(super) fn of_file(rows: &[Row], stated: Option<&str>) -> Self {
        let numbers =
            stated.unwrap_or_default().split(['.', ' ']).map_while(|number| number.parse::<u32>().ok());
        if rows.is_empty() {
            Self::Current
        } else if rows.iter().any(|row| !row.measurements.is_empty()) {
            if numbers.take(3).le([0, 1, 17]) { Self::V0_1_17 } else { Self::Current }
        } else if rows.iter().all(|row| row.impact.is_estimated) {
            Self::V0_1_11
        } else {
            Self::V0_1_12
        }
    }

    /// Whether it keeps measurements, and so has all else that came after version 0.1.12.
    pub(super) fn has_measurements(self) -> bool {
        self > Self::V0_1_12
    }

    /// Whether it has the same fault for a row as the `other` version.
    pub(super) fn draws_like(self, other: Self, row: RowId) -> bool {
        let changed_after =
            |version, rows: &[&str]| rows.contains(&row.name()) && (self > version) != (other > version);
        !(changed_after(Self::V0_1_12, &RESIZED)
            || changed_after(Self::V0_1_12, &ADDED)
            || changed_after(Self::V0_1_17, &BY_NUMBER))
    }
}
