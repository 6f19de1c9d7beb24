//! What the metrics of several members say about their cluster.

use super::duration;
use squall_core::collections::SharedSort;
use squall_core::plan::MeasuredFlushes;
use squall_core::rng::Histogram;
use squall_core::statistics::median;
use squall_core::time::Duration;
use squall_logs::Metrics;

/// Upper bounds of buckets above this are ignored.
const LONGEST: Duration = Duration::from_secs(3_600);

/// Maximum number of upper bounds that are taken from the metrics.
const MOST_BOUNDS: usize = 100;

/// The longest period of a measurement, in seconds. Its nanoseconds still fit into a [`Duration`].
const MOST_SECONDS: f64 = 1e10;

/// The syncs of these members as those of one disk; `None` if there were none.
///
/// The last bucket has no upper bound, and is taken to end at twice its lower one. A member whose buckets
/// differ from those of the first is counted in the buckets that hold its upper bounds.
pub(super) fn flushes(members: &[&Metrics]) -> Option<MeasuredFlushes> {
    let bounds = upper_bounds(members.first()?)?;

    let mut counts = vec![0; bounds.len()];
    for bucket in members.iter().flat_map(|member| &member.syncs) {
        let up_to = bucket.up_to.map(|up_to| duration(up_to.micros()));
        let place = up_to.and_then(|up_to| bounds.iter().position(|bound| up_to <= *bound));
        counts[place.unwrap_or(bounds.len() - 1)] += bucket.count;
    }

    // The histogram ends with the slowest sync that was seen.
    while counts.last() == Some(&0) {
        counts.pop();
    }
    let buckets: Vec<(Duration, u64)> = bounds.into_iter().zip(counts).collect();

    // Three members that were each measured for an hour count as one disk that was measured for three.
    let all_seconds: f64 = members.iter().copied().map(seconds).sum();
    let period = Duration::from_secs(all_seconds.round().clamp(1.0, MOST_SECONDS) as u64);
    Some(MeasuredFlushes { over: period, histogram: Histogram::new(buckets)? })
}

/// The upper bounds of a member's buckets, with an assumed one for the last; `None` if it has no bounds.
fn upper_bounds(member: &Metrics) -> Option<Vec<Duration>> {
    let known = member.syncs.iter().filter_map(|bucket| Some(duration(bucket.up_to?.micros())));
    let mut bounds: Vec<Duration> = known.filter(|bound| *bound <= LONGEST).take(MOST_BOUNDS).collect();
    bounds.push(bounds.last()?.saturating_mul(2));
    Some(bounds)
}

fn seconds(member: &Metrics) -> f64 {
    member.period.micros() as f64 / 1e6
}

/// The median of the members' round trips.
pub(super) fn round_trip(members: &[&Metrics]) -> Option<Duration> {
    let mut all: Vec<u64> = members.iter().filter_map(|member| Some(member.round_trip?.micros())).collect();
    all.sort_shared();
    median(&all).map(duration)
}

/// The cluster's writes and reads in a second. Each member counts all writes, but only its own reads.
pub(super) fn load(members: &[&Metrics], voters: usize) -> Option<(f64, f64)> {
    let writes = mean_rate(members, |member| member.writes)?;
    let reads_of_one = mean_rate(members, |member| member.reads).unwrap_or(0.0);
    Some((writes, reads_of_one * voters as f64))
}

/// By how much a counter of one member grows in a second, on average; `None` if no member has the counter.
fn mean_rate(members: &[&Metrics], counter: fn(&Metrics) -> Option<u64>) -> Option<f64> {
    let mut total = None;
    let mut all_seconds = 0.0;
    for member in members {
        let Some(count) = counter(member) else { continue };
        total = Some(total.unwrap_or(0.0) + count as f64);
        all_seconds += seconds(member);
    }
    Some(total? / all_seconds)
}
