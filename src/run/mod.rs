//! The commands that take files as they are: `squall run` makes `scenario_runs`, `squall list` shows the
//! `catalogue`, and `squall check-history` checks a history that Squall did not make.

pub(crate) mod catalogue;
pub(crate) mod check_history;
pub(crate) mod scenario_runs;
