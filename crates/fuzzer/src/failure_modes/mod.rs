//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`, and the [`Fuzzer`].
//!
//! The [`Testbed`] keeps the scenario's cluster, network and clients. Its expectations become the `goal`.
//! Each seed then `draw`s one of the failure `modes`, on a `schedule` that suits the timers. Its run has an
//! [`Observation`], with the `impact` of the fault on clients. Each [`Row`] sums up those that were drawn for
//! it, and has a [`Standing`]. `evidence` chooses the seeds that the rows still need.
//!
//! **A failed run is a weakness of the cluster, and never of the test.** Where no Raft could serve, as in a
//! power cut, only safety and recovery are judged. An overload may stop any cluster, so only the time after
//! it is judged.
//!
//! **No setting excuses lost data, or shrinks a fault's `sizes`.** Only `stale_reads` may be the user's
//! choice.

mod cluster;
mod draw;
mod format;
mod library;
mod modes;
mod run;
mod table;

pub use cluster::goal::{Demand, ErrorBudget, Goal, first_scheduled_fault};
pub use cluster::schedule::Schedule;
pub use draw::drawn_run::DrawnRun;
pub use draw::testbed::{NotTested, Testbed, without_fsync};
pub use library::{FailureMode, FuzzReport, Fuzzer};
pub use modes::layout::Layout;
pub use modes::mode::{Description, Family};
pub use modes::row_id::RowId;
pub use run::measurement::{Figure, Measurement};
pub use run::observation::{Observation, SeedRun};
pub use run::stale_reads::StaleReads;
pub use table::next_runs::RunRequest;
pub use table::row::Row;
pub use table::row_impact::{Course, RowImpact};
pub use table::standing::{Excuse, Excuses, Standing};
