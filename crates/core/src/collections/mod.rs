//! Collections that are quick to compile.
//!
//! The standard library compiles a B-tree anew for each type of key and value, and a sort for each type and
//! comparison. That is about 40 kB and 20 kB of unoptimised code each time, which everybody who builds Squall
//! waits for: sixty maps take about 13 s of processor time more, and as many sorts 6 s.
//!
//! | Need | Use |
//! |---|---|
//! | entries that are only looked up | [`IdMap`] |
//! | entries in order that are few, or are added at the end | [`SortedMap`], [`SortedSet`] |
//! | many entries in order that come and go anywhere | `BTreeMap`, `BTreeSet` |
//! | a sort outside the event loop | [`SharedSort`] |

mod id_map;
mod sort;
mod sorted;

pub use id_map::IdMap;
pub use sort::SharedSort;
pub use sorted::{SortedMap, SortedSet};
