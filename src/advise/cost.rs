//! What the runs behind an answer cost, and what they may cost.
//!
//! Both are counted in events, not in seconds, so that every machine gives the same answer.

use squall_core::plan::Plan;
use squall_fuzzer::runner::cost_of_run;
use squall_judges::report::Report;

/// The events for one answer: some seconds of one processor.
///
/// With 12 million, `explain` already loses the first remedy of some scenarios.
pub(crate) const BUDGET: u64 = 16_000_000;

/// An event takes twice as long while this many faults are active, since it is checked against each.
const FAULTS_PER_EVENT: u64 = 25;

/// The cost of the run of this report, in usual events.
pub(crate) fn cost(plan: &Plan, report: &Report) -> u64 {
    // Only a storm of faults that end piles up many of them.
    let lengths = report.faults.iter().filter_map(|fault| Some(fault.to_ns?.saturating_sub(fault.from_ns?)));
    let mean_active = lengths.fold(0, u64::saturating_add) / report.simulated.nanos().max(1);
    cost_of_run(plan, &report.counters).saturating_mul(1 + mean_active / FAULTS_PER_EVENT)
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
