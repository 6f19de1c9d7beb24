//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`, and the [`Fuzzer`].
//!
//! The [`Subject`] keeps the scenario's cluster, network and clients. Its expectations become the `goal`.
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

mod calm_rest;
mod capacity;
mod catch_up;
mod dice;
mod draw;
mod early_end;
mod evidence;
mod follow_up;
mod format;
mod goal;
mod impact;
mod layout;
mod library;
mod measurement;
mod mode;
mod modes;
mod observation;
mod row;
mod row_id;
mod row_impact;
mod schedule;
mod sequential;
mod share_periods;
mod sizes;
mod stale_reads;
mod standing;
mod subject;
mod thinning;

pub use draw::Drawn;
pub use evidence::Order;
pub use goal::{Demand, ErrorBudget, Goal, first_scheduled_fault};
pub use layout::Layout;
pub use library::{FailureMode, FuzzReport, Fuzzer};
pub use measurement::{Figure, Measurement};
pub use mode::{Description, Family};
pub use observation::{Observation, SeedRun};
pub use row::Row;
pub use row_id::RowId;
pub use row_impact::{Course, RowImpact};
pub use schedule::Schedule;
pub use stale_reads::StaleReads;
pub use standing::{Excuse, Excuses, Standing};
pub use subject::{NotTested, Subject, without_fsync};
