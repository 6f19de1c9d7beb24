//! The outcomes of all seeds.

use crate::campaign::Sample;
use crate::experiment::cost;
use crate::render::batch::Total;
use squall_fuzzer::survival::{Outcome, SeedRun};
use squall_judges::report::RunVerdict;

/// The runs that were made, in that order.
#[derive(Default)]
pub(crate) struct Table {
    pub(crate) runs: Vec<(u64, Outcome)>,
    pub(crate) total: Total,
}

impl Table {
    pub(crate) fn add(&mut self, sample: &Sample, outcome: Outcome) {
        let counts = outcome.failed() && !outcome.fails_by_assumption();
        self.total.add(if counts { outcome.verdict } else { RunVerdict::Pass }, sample.digest);
        self.runs.push((sample.seed, outcome));
    }
}

/// What a table and a results file keep of a run. Its events are weighted as a budget counts them.
pub(crate) fn condensed(SeedRun { seed, plan, report, mut outcome }: SeedRun) -> (Sample, Outcome) {
    let sample = Sample { seed, drawn: Vec::new(), ..Sample::of(&plan, &report) };
    outcome.cost = cost(&plan, &report);
    (sample, outcome)
}
