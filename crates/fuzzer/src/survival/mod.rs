//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`, and the [`Fuzzer`].
//!
//! The [`Subject`] keeps the scenario's cluster, network and clients. Its expectations become the `goal`.
//! Each seed then `draw`s one of the failure `modes`, on a `schedule` that suits the timers, and its run has
//! an [`Outcome`]. Each [`Row`] sums these up for one mode. A row with failed runs is weak.
//!
//! **Every drawn fault leaves a healthy, connected quorum.** So a failed run is a weakness of the settings or
//! the software, and never of the test. An overload may stop any cluster, so only the time after it is
//! judged.

mod draw;
mod goal;
mod library;
mod modes;
mod outcome;
mod rows;
mod schedule;
mod subject;

pub use draw::Drawn;
pub use goal::{Goal, first_scheduled_fault};
pub use library::{FailureMode, FuzzReport, Fuzzer};
pub use modes::names_of_rows;
pub use outcome::{Outcome, Recovery, SeedRun};
pub use rows::{Row, rows, verdict_of_rows};
pub use schedule::Schedule;
pub use subject::{NotTested, Subject};
