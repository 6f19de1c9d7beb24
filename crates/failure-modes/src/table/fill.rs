//! The runs of a table, and the one loop that makes them.

use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::draw::thin_load::RunRequest;
use crate::modes::row_id::RowId;
use crate::run::observation::Observation;
use crate::run::seed_run::SeedRun;
use squall_core::trace::Digest;

/// The runs that were made for one cluster.
#[derive(Clone, Default)]
pub struct Table {
    /// Each seed and what its drawn run showed, in the order in which they were asked for.
    pub runs: Vec<(u64, Observation)>,
    /// The same for the file as it is written.
    pub as_written: Vec<(u64, Observation)>,
    /// The digests of the runs, folded in the order in which they were added.
    pub digest: Digest,
}

/// Makes the run with a number.
pub type NumberedRun<'a> = dyn Fn(u64) -> SeedRun + Sync + 'a;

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
        under_test: &ClusterUnderTest,
        next: &dyn Fn(&Self) -> Vec<RunRequest>,
        workers: &mut dyn Workers,
    ) -> Option<()> {
        while let batch @ [_, ..] = &next(self)[..] {
            self.run(under_test, batch, workers)?;
        }
        Some(())
    }

    /// Makes one batch of runs, likewise.
    pub fn run(
        &mut self,
        under_test: &ClusterUnderTest,
        batch: &[RunRequest],
        workers: &mut dyn Workers,
    ) -> Option<()> {
        self.run_numbered(under_test, batch.len() as u64, &|number| batch[number as usize], workers)
    }

    /// Makes the runs that `nth` gives for the numbers below `count`, likewise.
    pub fn run_numbered(
        &mut self,
        under_test: &ClusterUnderTest,
        count: u64,
        nth: &(dyn Fn(u64) -> RunRequest + Sync),
        workers: &mut dyn Workers,
    ) -> Option<()> {
        workers.work(count, &|number| SeedRun::new(under_test, nth(number)), self)
    }

    /// Adds a run that was just made.
    pub fn add(&mut self, run: SeedRun) {
        self.add_observed(run.seed, run.assessment.digest.value(), run.observation);
    }

    /// Adds a run of which only this much is left, as in a results file.
    pub fn add_observed(&mut self, seed: u64, digest: u128, observation: Observation) {
        self.digest.fold(&[(digest >> 64) as u64, digest as u64]);
        self.keep(seed, observation);
    }

    /// Adds a run of another table, which leaves the digest as it is.
    pub fn keep(&mut self, seed: u64, observation: Observation) {
        let runs = if observation.row == RowId::AsWritten { &mut self.as_written } else { &mut self.runs };
        runs.push((seed, observation));
    }

    /// Its runs of both kinds.
    pub fn all_runs(&self) -> impl Iterator<Item = &(u64, Observation)> + Clone {
        self.runs.iter().chain(&self.as_written)
    }

    /// The run of a seed with the full load, if it was made.
    pub fn full_run(&self, seed: u64) -> Option<&Observation> {
        self.runs.iter().find(|(own, run)| *own == seed && !run.is_thin).map(|(_, run)| run)
    }

    /// The weighted events of all its runs.
    pub fn cost(&self) -> u64 {
        self.all_runs().map(|(_, run)| run.cost).fold(0, u64::saturating_add)
    }
}
