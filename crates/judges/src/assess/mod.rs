//! The verdict of a run.
//!
//! [`Judges`](crate::Judges) watch a run. When it is over, an [`Assessment`](crate::Assessment) gives the
//! verdict, which is all that fuzzing, shrinking and tables need.

pub(crate) mod assessment;
pub(crate) mod coverage;
pub(crate) mod data_safety;
pub(crate) mod ending;
pub(crate) mod evidence;
pub(crate) mod judges;
pub(crate) mod lost_writes;
pub mod verdict;
