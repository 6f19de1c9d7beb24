//! The outcomes of all seeds.

use crate::campaign::Sample;
use crate::experiment::cost;
use crate::render::batch::Total;
use squall_fuzzer::survival::{self, Outcome, Row, SeedRun};
use squall_judges::report::RunVerdict;

/// The runs that were made, in the order of their seeds.
#[derive(Default)]
pub(crate) struct Table {
    pub(super) runs: Vec<(u64, Outcome)>,
    pub(crate) total: Total,
}

impl Table {
    pub(crate) fn add(&mut self, sample: &Sample, outcome: Outcome) {
        self.total.add(if outcome.failed() { outcome.verdict } else { RunVerdict::Pass }, sample.digest);
        self.runs.push((sample.seed, outcome));
    }

    /// The rows, the worst first.
    pub(crate) fn rows(&self, accepted: &[String]) -> Vec<Row> {
        survival::rows(&self.runs, accepted)
    }
}

/// What a table and a results file keep of a run. Its events are weighted as a budget counts them.
pub(crate) fn condensed(SeedRun { seed, plan, report, outcome }: SeedRun) -> (Sample, Outcome) {
    let sample = Sample { seed, drawn: Vec::new(), ..Sample::of(&plan, &report) };
    (sample, Outcome { cost: cost(&plan, &report), ..outcome })
}
