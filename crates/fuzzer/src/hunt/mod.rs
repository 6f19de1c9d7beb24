//! A *hunt* makes the random runs of a profile, one for each seed. Start with `hunter`.

pub(crate) mod hunter;
mod quiet_probe;
mod scout;
mod timeout_probe;
pub(crate) mod unjudged;
