//! The runs of a table, and the one loop that makes them.

use crate::failure_modes::draw::testbed::Testbed;
use crate::failure_modes::draw::thin_load::RunRequest;
use crate::failure_modes::run::observation::Observation;
use crate::failure_modes::run::seed_run::SeedRun;
use squall_core::trace::Digest;

/// The runs that were made for one testbed.
#[derive(Clone, Default)]
pub struct Table {
    /// Each seed and what it showed, in the order in which they were asked for.
    pub runs: Vec<(u64, Observation)>,
    /// The digests of the runs, folded in that order.
    pub digest: Digest,
}

/// Makes the run with a number; none if that number has no run.
pub type NumberedRun<'a> = dyn Fn(u64) -> Option<SeedRun> + Sync + 'a;

/// Lends a table its threads, and decides when it has to stop.
pub trait Workers {
    /// Calls `run` with each number below `count`, and [adds](Table::add) the results to the table in that
    /// order. `None` if the table should grow no further.
    fn work(&mut self, count: u64, run: &NumberedRun<'_>, table: &mut Table) -> Option<()>;
}

impl Table {
    /// Makes the runs that `next` asks for, batch after batch, until it asks for none. For a default table
    /// these are its [next runs](Self::next_runs). `None` if the workers have stopped.
    pub fn fill(
        &mut self,
        testbed: &Testbed,
        next: &dyn Fn(&Self) -> Vec<RunRequest>,
        workers: &mut dyn Workers,
    ) -> Option<()> {
        while let batch @ [_, ..] = &next(self)[..] {
            self.run(testbed, batch, workers)?;
        }
        Some(())
    }

    /// Makes one batch of runs, likewise.
    pub fn run(&mut self, testbed: &Testbed, batch: &[RunRequest], workers: &mut dyn Workers) -> Option<()> {
        workers.work(batch.len() as u64, &|number| Some(SeedRun::new(testbed, batch[number as usize])), self)
    }

    /// Runs the seeds that `nth` gives for the numbers below `count`, likewise.
    pub fn run_seeds(
        &mut self,
        testbed: &Testbed,
        count: u64,
        nth: &(dyn Fn(u64) -> Option<u64> + Sync),
        workers: &mut dyn Workers,
    ) -> Option<()> {
        workers.work(count, &|number| nth(number).map(|seed| SeedRun::full(testbed, seed)), self)
    }

    /// Adds a run that was just made.
    pub fn add(&mut self, run: SeedRun) {
        self.add_observed(run.seed, run.report.digest.value(), run.observation);
    }

    /// Adds a run of which only this much is left, as in a results file.
    pub fn add_observed(&mut self, seed: u64, digest: u128, observation: Observation) {
        self.digest.fold(&[(digest >> 64) as u64, digest as u64]);
        self.runs.push((seed, observation));
    }

    /// The run of a seed with the full load, if it was made.
    pub fn full_run(&self, seed: u64) -> Option<&Observation> {
        self.runs.iter().find(|(own, run)| *own == seed && !run.is_thin).map(|(_, run)| run)
    }

    /// The weighted events of all its runs.
    pub fn cost(&self) -> u64 {
        self.runs.iter().map(|(_, run)| run.cost).fold(0, u64::saturating_add)
    }
}
