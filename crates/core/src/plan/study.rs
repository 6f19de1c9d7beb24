//! A study: runs of a scenario with many seeds, for each cell of a grid of parameters.

use super::Plan;

/// The runs of a study, and what it measures.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Study {
    /// Its name.
    pub name: String,
    /// A description for people.
    pub about: String,
    /// The first seed. All cells use the same seeds.
    pub first_seed: u64,
    /// Number of trials of each cell, at least 1.
    pub trials: u64,
    /// Names of the parameters that vary, in the order of the file; empty if there is one cell.
    pub axes: Vec<String>,
    /// All combinations of values, with the last axis varying fastest. At least one.
    pub cells: Vec<Cell>,
    /// The scenario before any value of an axis is applied.
    pub base: Option<Plan>,
}

impl Study {
    /// The maximum number of trials of a cell.
    pub const MOST_TRIALS: u64 = 10_000_000;
}

/// One combination of values.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cell {
    /// The name of the value on each axis.
    pub values: Vec<String>,
    /// The plan to run. Its seed is not used.
    pub plan: Plan,
    /// What to measure in each run.
    pub measure: Measure,
}

/// What to measure in a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Measure {
    /// The first election. The run ends with it.
    FirstLeader,
    /// The election of the first stable leader. The run ends once it has led for [`STAYS`](Self::STAYS)
    /// heartbeats.
    StableLeader,
    /// The next election after this fault begins. The run ends when every node that the new leader can reach
    /// has heard from it.
    Election {
        /// The fault's place in the plan.
        after: u32,
    },
    /// The shares of the run with a leader and with service.
    Availability,
}

impl Measure {
    /// Number of heartbeats for which a stable leader has led, as in the simulator of the Raft thesis.
    pub const STAYS: u64 = 16;
}
