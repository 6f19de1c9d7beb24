//! Everything that a run goes through, and the rules that judge it. See the crate `squall`.
#![allow(deprecated, reason = "the internals are deprecated for other crates")]

/// Defines an enum, and `VARIANTS`: all of its variants in order.
macro_rules! listed {
    ($(#[$meta:meta])* pub enum $name:ident { $($(#[$doc:meta])* $variant:ident $(= $number:literal)?,)* }) => {
        $(#[$meta])*
        pub enum $name {
            $($(#[$doc])* $variant $(= $number)?,)*
        }

        impl $name {
            const VARIANTS: [Self; [$($name::$variant),*].len()] = [$(Self::$variant),*];
        }
    };
}

mod action_kind;
pub mod check;
#[deprecated(note = "an internal of the simulator: run plans with `world` or `runner`")]
pub mod client;
#[doc(hidden)]
pub mod collections;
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
