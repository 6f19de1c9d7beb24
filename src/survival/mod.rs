//! Which failures does a user's cluster survive? That is `squall fuzz SCENARIO`.
//!
//! The [`Subject`] keeps the scenario's cluster, network and clients. Its expectations become the `goal`.
//! Each seed then `draw`s one of the failure `modes`, on a `schedule` that suits the timers, and its run has
//! an [`Outcome`]. The [`Table`] sums these up by mode. Rows with failed runs are weak, and `findings` joins
//! those that one setting cures.
//!
//! **Every drawn fault leaves a healthy, connected quorum.** So a failed run is a weakness of the settings or
//! the software, and never of the test. An overload may stop any cluster, so only the time after it is
//! judged.

mod answer;
mod difference;
mod draw;
mod findings;
mod goal;
mod modes;
mod outcome;
mod schedule;
mod subject;
mod table;
mod text;

pub(crate) use answer::Answer;
pub(crate) use difference::{Difference, Saved};
pub(crate) use modes::names_of_rows;
use outcome::Outcome;
pub(crate) use subject::Subject;
pub(crate) use table::Table;
