//! Campaigns of random runs, for `squall fuzz PROFILE` and `squall merge`: their seeds and shards, the files
//! of their results and findings, and their summary.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "only Squall uses this crate, and many names say enough")]

mod cases;
mod causes;
mod covered;
mod findings;
mod folder;
mod hunt;
mod incomplete;
mod merge;
mod other_version;
mod page;
mod pairs;
mod results;
pub mod results_file;
mod runs;
mod sample;
mod saved;
pub mod scheduler;
mod search;
mod seeds;
mod series;
mod summary;
mod tally;
mod times;

pub use cases::test_cases;
pub use covered::Covered;
pub use findings::{Findings, Plans, keep_scenarios, name_after_profile};
pub use folder::Folder;
pub use merge::{Merger, help_for_missing, joined_header};
pub(crate) use page::Smallest;
pub use results::{Header, Missing, MixedIn};
pub use runs::Runs;
pub use sample::Sample;
pub use search::{Limits, Search, Searched};
pub use seeds::{Seeds, Shard};
pub use series::{first_seed_of_commit, long_series};
pub use tally::{Campaign, Regression};
