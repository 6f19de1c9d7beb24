//! Draws the plan of a random run from a profile and a seed.
//!
//! A *profile* has a range for each setting of a run, and for each kind of fault the share of runs that have
//! it. A *plan* has one value for each. All randomness comes as *words*, which are random `u64`s: a setting
//! takes a word, and maps it into its range. Most ranges span several orders of magnitude, each of which is
//! equally likely, because many bugs depend on a ratio of two times that nobody knows in advance.
//!
//! Each field of a plan takes its words from a random stream of its own, which is named after the field. So a
//! new field in a profile, or one fault less, leaves all other draws as they are. The names of the streams,
//! and the order of the words in each, decide which run a seed stands for. tests/fuzzer/hunts/draws.txt holds
//! them fixed.
//!
//! A profile may be a *mixture*, which draws shares of its runs from other profiles. The default profile is
//! one. Some bugs show only where few others would, such as with equal timers, in clusters of two, or with
//! forged messages that are accepted. A profile with all of that at once would find each of them less often.
//!
//! - `plan` puts the parts together, and adds what the run owes. Start there.
//! - `cluster`, `network`, `clients`, `retries`, `connections`, `faults` and `membership_changes` each draw
//!   one part.
//! - `streams` has the named streams, `labels` the names for faults, and `numbers` maps words into ranges.
//! - `features` lists what was drawn for a run, for reports.

mod clients;
mod cluster;
mod connections;
pub(crate) mod faults;
pub(crate) mod features;
mod labels;
mod membership_changes;
mod network;
pub(crate) mod numbers;
pub(crate) mod plan;
mod retries;
mod streams;

pub(crate) use clients::open_loop;
