//! Deterministic maps for the event loop, and a sort that all element types share.
//!
//! [`IdMap`] is a hash map that hides its order. [`SortedMap`] and [`SortedSet`] suit entries that are few,
//! or are added at the end. Elsewhere, use the standard library's `BTreeMap` and sorts.

mod id_map;
mod sort;
mod sorted;

pub use id_map::IdMap;
pub use sort::SharedSort;
pub use sorted::{SortedMap, SortedSet};
