//! The runs of scenario files.
//!
//! [`Work`] lists the runs, a [`CheckedRun`] makes one and checks that it is deterministic, and [`Results`]
//! sums up many of them.

mod checked;
mod results;
mod work;

pub(crate) use checked::{CheckedRun, Reported};
pub(crate) use results::{Ran, Results, Wanted};
pub(crate) use work::{Scenario, Work};
