//! The arithmetic that all bounds share. Times are estimated in seconds, as `f64`.

use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// A random count is assumed to stay within this many standard deviations of its mean.
pub(super) const DEVIATIONS: f64 = 6.0;

/// A duration in seconds.
pub(super) fn seconds(duration: Duration) -> f64 {
    duration.as_secs_f64()
}

/// Turns seconds into a duration, rounded up to whole milliseconds.
pub(super) fn duration(seconds: f64) -> Duration {
    Duration::from_millis(libm::ceil(seconds * 1e3) as u64)
}

/// The length of a run up to the end of its faults. That is the whole run if it never settles.
pub(super) fn seconds_before_settling(plan: &Plan) -> f64 {
    seconds(plan.settle.map_or(plan.duration, |settle| settle.from.since(Time::ZERO)))
}

/// The length of a run after the end of its faults.
pub(super) fn seconds_after_settling(plan: &Plan) -> f64 {
    seconds(plan.duration) - seconds_before_settling(plan)
}

/// The most random arrivals to allow for if `mean` are expected. Their number has a Poisson distribution,
/// whose standard deviation is the square root of its mean.
pub(super) fn most_arrivals(mean: f64) -> f64 {
    mean + DEVIATIONS * libm::sqrt(mean)
}
