//! Counts the changes after which the runs of a table mean something else.

use serde::{Deserialize, Serialize};

/// Tables, their shards and baselines store their revision, so that comparisons know what their runs mean.
///
/// If you add a failure mode or change its fault, add a revision, make it [`CURRENT`](Self::CURRENT), and
/// name it in the mode's entry in `list`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Revision(u32);

impl Revision {
    /// Runs have only the figures of all clients together.
    pub const FIRST: Self = Self(1);
    /// Runs have an impact, which is that of the group that fared worst. The faults are other ones.
    pub const IMPACTS: Self = Self(2);
    /// Runs have measurements, and name the demands that they miss. The sizes of faults don't follow the
    /// timers, and a share also has to hold in parts of a run.
    pub const MEASUREMENTS: Self = Self(3);
    /// No fault goes by the numbers of the nodes, and runs keep the faults that last for the whole scenario.
    /// Catching up does not include the wait for the next write.
    pub const SHUFFLED: Self = Self(4);
    /// There are rows for operations, and runs keep the cluster's automation. The leader's disk is tested in
    /// a cluster of any size. One late operation makes an outage.
    pub const OPERATIONS: Self = Self(5);

    pub const CURRENT: Self = Self::OPERATIONS;
}

impl Default for Revision {
    fn default() -> Self {
        Self::CURRENT
    }
}
