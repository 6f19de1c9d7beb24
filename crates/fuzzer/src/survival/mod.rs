//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`, and the [`Fuzzer`].
//!
//! The [`Subject`] keeps the scenario's cluster, network and clients. Its expectations become the `goal`.
//! Each seed then `draw`s one of the failure `modes`, on a `schedule` that suits the timers. Its run has an
//! [`Outcome`], with the `impact` of the fault on clients. Each [`Row`] sums these up for one mode, and
//! `evidence` chooses the seeds that the rows still need. A row with failed runs is weak.
//!
//! **A failed run is a weakness of the cluster, and never of the test.** A fault takes the quorum only where
//! the [`Layout`] lets one node or one site take it. An overload may stop any cluster, so only the time after
//! it is judged.

mod capacity;
mod draw;
mod early_end;
mod evidence;
mod goal;
mod impact;
mod layout;
mod library;
mod modes;
mod outcome;
mod row_impact;
mod rows;
mod schedule;
mod sequential;
mod subject;

pub use draw::Drawn;
pub use goal::{ErrorBudget, Goal, first_scheduled_fault};
pub use layout::Layout;
pub use library::{FailureMode, FuzzReport, Fuzzer};
pub use modes::{Description, Family, describe_row, is_about_layout, names_of_rows};
pub use outcome::{Outcome, Recovery, SeedRun};
pub use row_impact::{Course, RowImpact};
pub use rows::Row;
pub use schedule::Schedule;
pub use subject::{NotTested, Subject};
