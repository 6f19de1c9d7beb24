//! Everything that a run goes through, and the rules that judge it.
//!
//! This crate is internal, and may change in any release. Depend on `squall` instead.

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
pub mod client;
pub mod collections;
pub mod cpu;
pub mod disk;
pub mod encoding;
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
pub mod text;
pub mod time;
pub mod trace;
#[cfg(test)]
mod undetected;
pub mod view;
pub mod world;
