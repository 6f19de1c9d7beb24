//! How many seeds a test takes.

use std::ops::Range;

/// The first tenth of these seeds or cases, and at least two. With `ALL_SEEDS=1`, all of them.
///
/// It is for a claim about each single seed. A claim about all of them together, such as a rate, would
/// change with their number.
pub(crate) fn some_of(seeds: Range<u64>) -> Range<u64> {
    if std::env::var_os("ALL_SEEDS").is_some() {
        return seeds;
    }

    let count = ((seeds.end - seeds.start) / 10).max(2);
    seeds.start..seeds.end.min(seeds.start + count)
}
