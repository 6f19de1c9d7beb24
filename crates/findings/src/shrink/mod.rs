//! Makes failures small. `search` begins with the script of a run, and tries the smaller plans that the other
//! modules propose. An `attempt` runs one of these, and its `likeness` tells whether it fails in the same
//! way.

pub(crate) mod attempt;
pub(crate) mod attempts_like;
pub(crate) mod likeness;
pub(crate) mod remove;
pub(crate) mod remove_for_expectations;
pub(crate) mod reseed;
pub(crate) mod round;
pub(crate) mod search;
pub mod shrunk;
pub(crate) mod subset;
