//! The observations of all seeds.

use crate::experiment::{Runner, cost};
use crate::fuzz::campaign::Sample;
use crate::render::batch::Total;
use crate::system::files::was_interrupted;
use squall_fuzzer::failure_modes::{Observation, RunRequest, SeedRun, Testbed};
use squall_fuzzer::runner::Progress;
use squall_judges::report::RunVerdict;

/// The runs that were made, in that order.
#[derive(Clone, Default)]
pub(crate) struct Table {
    pub(crate) runs: Vec<(u64, Observation)>,
    pub(crate) total: Total,
}

impl Table {
    /// Adds these runs. `None` if they were stopped.
    pub(super) fn run(&mut self, testbed: &Testbed, requests: &[RunRequest], runner: &Runner) -> Option<()> {
        let run = |index: u64| condensed(testbed.run_request(requests[index as usize]));
        let add = |_, (sample, observation)| self.add(&sample, observation);
        runner.for_runs_like(&testbed.plan).each(requests.len() as u64, Progress::of_runs, run, add)
    }

    /// Finds out whether the runs that did not recover in time do so later, as far as the time lasts.
    pub(crate) fn follow_up(&mut self, testbed: &Testbed, runner: &Runner) {
        runner.unless_given_up(|| testbed.follow_up(&mut self.runs, &was_interrupted));
    }

    /// The run of a seed with the full load, if it was made.
    pub(super) fn full_run(&self, seed: u64) -> Option<&Observation> {
        self.runs.iter().find(|(own, run)| *own == seed && !run.is_thin).map(|(_, run)| run)
    }

    /// The events of all its runs.
    pub(super) fn cost(&self) -> u64 {
        self.runs.iter().map(|(_, run)| run.cost).fold(0, u64::saturating_add)
    }

    pub(crate) fn add(&mut self, sample: &Sample, observation: Observation) {
        let verdict =
            if observation.shows_weakness() { observation.result.verdict } else { RunVerdict::Pass };
        self.total.add(verdict, sample.digest);
        self.runs.push((sample.seed, observation));
    }
}

/// What a table and a results file keep of a run. Its events are weighted as a budget counts them.
pub(crate) fn condensed(SeedRun { seed, plan, report, mut observation }: SeedRun) -> (Sample, Observation) {
    let sample = Sample { seed, drawn: Vec::new(), ..Sample::of(&plan, &report) };
    observation.cost = cost(&plan, &report);
    (sample, observation)
}
