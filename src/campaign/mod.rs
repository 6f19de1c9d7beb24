//! Random runs: drawing them, judging them, making failures small, and summing up many of them.

mod covered;
mod incomplete;
mod page;
mod pairs;
mod results;
mod runs;
mod sample;
mod seeds;
mod summary;
mod tally;

pub use covered::{Covered, Reached};
pub use page::Smallest;
pub use results::{Header, Mismatch, Missing};
pub(crate) use runs::{NewRun, NoRun, Runs};
pub use sample::Sample;
pub use seeds::{Seeds, Shard};
pub use tally::{Campaign, Empty, Group, Regression};
