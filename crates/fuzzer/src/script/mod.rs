//! A *script* is a plan whose faults have fixed times and nodes. `resolve` writes a random run down as one.
//! Probes, duties, guided fuzzing and shrinking all go on from there.

pub(crate) mod faults;
pub(crate) mod resolve;
pub(crate) mod valid;
