//! Confidence intervals as text.

use squall_core::statistics::{Interval, Missing};

/// An interval as text; one number if its ends are the same.
pub(super) fn range(interval: Interval, text: &dyn Fn(f64) -> String) -> String {
    let (low, high) = (text(interval.low), text(interval.high));
    if low == high { low } else { format!("{low} - {high}") }
}

/// An interval as text, or why there is none.
pub(super) fn range_or_why(interval: Result<Interval, Missing>, text: &dyn Fn(f64) -> String) -> String {
    interval.map_or_else(|why| why.text().into(), |known| range(known, text))
}
