//! Makes failures small. `search` begins with the script of a run, and tries the smaller plans that the other
//! modules propose. `signature` and `likeness` tell whether one of these fails in the same way.

pub(crate) mod likeness;
pub(crate) mod remove;
pub(crate) mod remove_for_expectations;
pub(crate) mod reseed;
pub(crate) mod round;
pub(crate) mod search;
pub(crate) mod signature;
pub(crate) mod subset;
