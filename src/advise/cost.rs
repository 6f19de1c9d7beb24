//! What the runs behind an answer cost, and what they may cost.
//!
//! Both are counted in events, not in seconds, so that every machine gives the same answer.

use super::SEARCH_SEEDS;
use super::paired_runs::paired_run;
use squall_core::plan::{Cell, Plan};
use squall_fuzzer::runner::{Options, cost_of_run, watch};
use squall_fuzzer::study::Watch;
use squall_judges::report::{Counters, Report};
use std::ops::Range;

/// The events for one piece of advice: some seconds of one processor. A search that would take more with all
/// its seeds gets only the [first](hurried) of them.
pub(super) const BUDGET: u64 = 16_000_000;

/// Says that a search got only its first seeds.
pub(super) const HURRIED: &str =
    "More runs would take long; `--seeds 0..100` makes them, and can show rarer failures.";

/// An event takes twice as long while this many faults are active, since it is checked against each.
const FAULTS_PER_EVENT: u64 = 25;

/// The cost of the run of this report, in usual events.
pub(crate) fn cost(plan: &Plan, report: &Report) -> u64 {
    // Only a storm of faults that end piles up many of them.
    let lengths = report.faults.iter().filter_map(|fault| Some(fault.to_ns?.saturating_sub(fault.from_ns?)));
    let mean_active = lengths.fold(0, u64::saturating_add) / report.simulated.nanos().max(1);
    cost_of_run(plan, &report.counters).saturating_mul(1 + mean_active / FAULTS_PER_EVENT)
}

/// The cost of a trial, which is run to find that out. One that panics costs nothing: the search ends there.
pub(super) fn cost_of_trial(cell: &Cell, seed: u64) -> u64 {
    let end = watch(&cell.plan, seed, &mut Watch::new(&cell.plan, cell.measure), &Options::default());
    end.map_or(0, |end| cost_of_run(&cell.plan, &Counters { records: end.records, ..Counters::default() }))
}

/// The cost of the whole scenario, which is run to find that out.
pub(super) fn cost_of_scenario(plan: &Plan) -> u64 {
    cost(plan, &paired_run(plan, plan).1)
}

/// The first of these seeds, for a search that costs too much with all.
pub(super) fn hurried(seeds: &Range<u64>) -> Range<u64> {
    seeds.start..seeds.end.min(seeds.start.saturating_add(SEARCH_SEEDS))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_add_to_the_cost_only_if_many_are_active_at_once() {
        let factor = |length: &str| {
            let text = format!(
                r#"(format: 1, name: "storm", duration: "1s", cluster: (voters: 3), storm: [(every: Constant("2ms"),
                    for: Constant("{length}"), do: Starve(kind: Heartbeats, to: Node(1)))])"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
            let report = squall_fuzzer::runner::report(&plan);
            cost(&plan, &report) / cost_of_run(&plan, &report.counters)
        };
        assert_eq!(factor("1ms"), 1);
        assert!(factor("300ms") > 3);
    }
}
