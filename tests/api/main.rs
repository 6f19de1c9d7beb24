//! A program that uses all of the released API. If it stops compiling, a change has broken programs of
//! others.
//!
//! It is type-checked and never run. `README.md` says how it is made.
#![allow(warnings, clippy::all, reason = "it uses what is deprecated, and nothing uses it")]

#[macro_use]
mod claims;
#[rustfmt::skip]
mod released;
