//! The scenarios, profiles and studies that come with Squall, as a user finds them.
//!
//! A command may name one by its name (`names`), by its path in the folder `scenarios` (`built_in`), or by a
//! pattern (`patterns`). `list` shows them by `topics`, each with its `summary`. `incidents` finds some by
//! their symptoms, and `lessons` teaches Raft with ten of them.

pub(crate) mod built_in;
pub(crate) mod incidents;
pub(crate) mod lessons;
pub(crate) mod list;
pub(crate) mod names;
pub(crate) mod patterns;
mod summary;
pub(crate) mod topics;
