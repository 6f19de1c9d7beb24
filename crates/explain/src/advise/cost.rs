//! What a search for advice will cost, in the events of a budget.

use super::SEARCH_SEEDS;
use squall_core::plan::Plan;
use squall_experiment::run_variant;
use squall_judges::Judges;
use std::ops::Range;

/// The events for one piece of advice: some seconds of one processor. A search that would take more with all
/// its seeds gets only the [first](hurried) of them.
pub(super) const BUDGET: u64 = 16_000_000;

/// Says that a search got only its first seeds.
pub(super) const HURRIED: &str =
    "More runs would take long; `--seeds 0..100` makes them, and can show rarer failures.";

/// The cost of the whole scenario, which is run to find that out.
pub(super) fn cost_of_scenario(plan: &Plan) -> u64 {
    run_variant(Judges::new(plan).without_causes(), plan, plan).0.cost
}

/// The first of these seeds, for a search that costs too much with all.
pub(super) fn hurried(seeds: &Range<u64>) -> Range<u64> {
    seeds.start..seeds.end.min(seeds.start.saturating_add(SEARCH_SEEDS))
}
