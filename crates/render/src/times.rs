//! Times in reports: nanoseconds as text, and the longest of many periods.

use squall_core::collections::SharedSort;
use squall_core::time::Duration;
use squall_judges::format::short;
use std::cmp::Reverse;

/// Nanoseconds with three digits and a unit.
pub fn short_ns(nanos: u64) -> String {
    short(Duration::from_nanos(nanos))
}

/// The same for a mean or the end of an interval, which may be below 0.
pub fn short_mean(nanos: f64) -> String {
    short_ns(nanos.round().max(0.0) as u64)
}

/// The `most` longest periods by `length`, ordered by `start`. Of periods that are equally long the first
/// ones stay.
pub fn longest<T, K: Ord>(
    all: impl IntoIterator<Item = T>,
    most: usize,
    length: impl Fn(&T) -> Duration,
    start: impl Fn(&T) -> K,
) -> Vec<T> {
    let mut periods = Vec::from_iter(all);
    periods.sort_shared_by_key(|period| Reverse(length(period)));
    periods.truncate(most);
    periods.sort_shared_by_key(start);
    periods
}
