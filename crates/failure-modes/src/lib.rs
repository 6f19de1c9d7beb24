//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`, and the [`Fuzzer`].
//!
//! Each folder imports only those before it:
//!
//! 1. `modes` lists the failures, each with its [`RowId`].
//! 2. `cluster` takes the [`Goal`] and the [`Schedule`] from the user's scenario.
//! 3. `draw` has the [`ClusterUnderTest`], which turns a seed into a [`DrawnRun`].
//! 4. `run` makes that run, and measures its [`Observation`].
//! 5. `table` collects the runs in a [`Table`], sums them up in [`Row`]s, and gives each its [`RowStatus`].
//! 6. `format` reads and writes rows and observations, and `library` is the [`Fuzzer`].
//!
//! **A failed run is a weakness of the cluster, and never of the test.** Where no Raft could serve, as in a
//! power cut, only safety and recovery are judged. An overload may stop any cluster, so only the time after
//! it is judged.
//!
//! **No setting excuses lost data, or shrinks a fault's `sizes`.** Only `stale_reads` may be the user's
//! choice.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.
#![expect(missing_docs, reason = "the names of its fields say enough")]

mod cluster;
mod draw;
mod format;
mod library;
mod modes;
mod run;
mod table;

pub use cluster::demand::Demand;
pub use cluster::goal::{ErrorBudget, Goal, first_scheduled_fault};
pub use cluster::schedule::Schedule;
pub use draw::cluster_under_test::{ClusterUnderTest, NotTested};
pub use draw::drawn_run::DrawnRun;
pub use draw::thin_load::RunRequest;
pub use library::{FailureMode, FuzzReport, Fuzzer};
pub use modes::layout::{Layout, LayoutLoss};
pub use modes::mode::{Description, Family};
pub use modes::revision::Revision;
pub use modes::row_id::RowId;
pub use run::early_end::judge_drawn;
pub use run::measurement::{Figure, Measurement, clients_label};
pub use run::observation::Observation;
pub use run::seed_run::SeedRun;
pub use run::stale_reads::StaleReads;
pub use table::fill::{NumberedRun, Table, Workers};
pub use table::next_runs::usual_runs;
pub use table::row::Row;
pub use table::row_impact::{RowImpact, ServiceGrade};
pub use table::standing::{Excuse, Excuses, RowStatus, shows_weakness};
pub use table::verdict::{fails_by_layout, not_tested, verdict_of_table};
