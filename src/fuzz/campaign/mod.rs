//! Random runs: drawing them, judging them, making failures small, and summing up many of them.

mod cases;
mod covered;
mod findings;
mod hunt;
mod incomplete;
mod merge;
mod other_version;
mod page;
mod pairs;
mod results;
pub(crate) mod results_file;
mod runs;
mod sample;
pub(crate) mod scheduler;
mod search;
mod seeds;
mod series;
mod summary;
mod tally;
mod times;

pub(crate) use cases::test_cases;
pub(crate) use covered::Covered;
pub(crate) use findings::{Findings, Plans, keep_scenarios, name_after_profile};
pub(crate) use merge::{Merger, help_for_missing, joined_header};
pub(crate) use page::Smallest;
pub(crate) use results::{Header, Missing};
pub(crate) use runs::Runs;
pub use sample::Sample;
pub(crate) use search::{Limits, Search, Searched};
pub(crate) use seeds::Seeds;
pub use seeds::Shard;
pub(crate) use series::{first_seed_of_commit, long_series};
pub use tally::Campaign;
pub(crate) use tally::{Group, Regression};
