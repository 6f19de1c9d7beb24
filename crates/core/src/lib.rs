//! Everything that a run goes through, and the rules that judge it. See the crate `squall`.

mod action_kind;
pub mod check;
pub mod client;
pub mod cpu;
pub mod disk;
pub mod history;
pub mod host;
pub mod ids;
pub mod net;
pub mod plan;
pub mod property;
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
