//! Everything that a run goes through, and the rules that judge it. See the crate `squall`.
#![allow(deprecated, reason = "the internals are deprecated for other crates")]

mod action_kind;
pub mod check;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod client;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod cpu;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod disk;
pub mod history;
pub mod host;
pub mod ids;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod net;
pub mod plan;
pub mod property;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod queue;
pub mod raft;
pub mod replica;
pub mod rng;
pub mod rpc;
pub mod statistics;
pub mod time;
pub mod trace;
#[cfg(test)]
mod undetected;
pub mod world;
