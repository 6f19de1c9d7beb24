//! Correct software is never accused. Planted bugs show that Squall catches mistakes, and these tests show
//! that it spares a Raft without any.

mod any_scenario;
pub(crate) mod drafts;
mod examples;
mod lawful;
mod lawful_hunts;
mod mended;

use std::ops::Range;

/// The seeds in the variable `SEEDS`, such as `0..10000`, for a longer search than that of CI.
pub(crate) fn asked_seeds() -> Option<Range<u64>> {
    let text = std::env::var_os("SEEDS")?.into_string().expect("SEEDS is text");
    let range = text.split_once("..").and_then(|(from, to)| Some(from.parse().ok()?..to.parse().ok()?));
    Some(range.expect("SEEDS is a range, such as 0..10000"))
}
