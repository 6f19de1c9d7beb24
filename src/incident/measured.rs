//! What the metrics of several members say about their cluster.

use super::duration;
use squall_core::collections::SharedSort;
use squall_core::plan::MeasuredFlushes;
use squall_core::rng::Histogram;
use squall_core::time::Duration;
use squall_logs::Metrics;

/// No sync is taken for longer than this.
const LONGEST: Duration = Duration::from_secs(3_600);

/// The syncs of these members as those of one disk; `None` if there were none.
///
/// The last bucket has no upper bound, and is taken to end at twice its lower one. A member whose buckets
/// differ from those of the first is counted in the buckets that hold its upper bounds.
pub(super) fn flushes(members: &[&Metrics]) -> Option<MeasuredFlushes> {
    let bounds = members.first()?.syncs.iter().filter_map(|it| Some(duration(it.up_to?.micros())));
    let mut buckets: Vec<(Duration, u64)> =
        bounds.filter(|it| *it <= LONGEST).take(100).map(|it| (it, 0)).collect();
    buckets.push((buckets.last()?.0.saturating_mul(2), 0));
    for bucket in members.iter().flat_map(|it| &it.syncs) {
        let place =
            bucket.up_to.and_then(|up_to| buckets.iter().position(|it| duration(up_to.micros()) <= it.0));
        let place = place.unwrap_or(buckets.len() - 1);
        buckets[place].1 += bucket.count;
    }
    while buckets.pop_if(|(_, count)| *count == 0).is_some() {}
    let seconds = members.iter().map(|it| seconds(it)).sum::<f64>().round().clamp(1.0, 1e10);
    Some(MeasuredFlushes::new(Duration::from_secs(seconds as u64), Histogram::new(buckets)?))
}

fn seconds(member: &Metrics) -> f64 {
    member.period.micros() as f64 / 1e6
}

/// The median of the members' round trips.
pub(super) fn round_trip(members: &[&Metrics]) -> Option<Duration> {
    let mut all: Vec<u64> = members.iter().filter_map(|it| Some(it.round_trip?.micros())).collect();
    all.sort_shared();
    all.get(all.len() / 2).copied().map(duration)
}

/// The cluster's writes and reads in a second. Each member counts all writes, but only its own reads.
pub(super) fn load(members: &[&Metrics], voters: usize) -> Option<(f64, f64)> {
    let mean = |count: fn(&Metrics) -> Option<u64>| {
        let counted = members.iter().filter_map(|it| Some((count(it)? as f64, seconds(it))));
        counted.reduce(|sum, it| (sum.0 + it.0, sum.1 + it.1)).map(|(count, seconds)| count / seconds)
    };
    Some((mean(|it| it.writes)?, mean(|it| it.reads).unwrap_or(0.0) * voters as f64))
}
