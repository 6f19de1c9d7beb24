//! The outcomes of all seeds.

use crate::campaign::Sample;
use crate::experiment::{Runner, cost};
use crate::render::batch::Total;
use squall_fuzzer::runner::Progress;
use squall_fuzzer::survival::{Outcome, SeedRun, Subject};
use squall_judges::report::RunVerdict;

/// The runs that were made, in that order.
#[derive(Default)]
pub(crate) struct Table {
    pub(crate) runs: Vec<(u64, Outcome)>,
    pub(crate) total: Total,
}

impl Table {
    /// Adds the runs of these seeds, with a `title` for their progress. `None` if they were stopped.
    pub(super) fn run(
        &mut self,
        subject: &Subject,
        seeds: &[u64],
        title: &str,
        runner: &Runner,
    ) -> Option<()> {
        let run = |index: u64| condensed(subject.run(seeds[index as usize]));
        let bar = |runs| Progress::of_stage(title, runs);
        runner.each(seeds.len() as u64, bar, run, |_, (sample, outcome)| self.add(&sample, outcome))
    }

    /// The events of all its runs.
    pub(super) fn cost(&self) -> u64 {
        self.runs.iter().map(|(_, run)| run.cost).fold(0, u64::saturating_add)
    }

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
