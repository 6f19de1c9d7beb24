//! Makes the runs of a table whose seeds the user has chosen.
//!
//! The failure modes take the seeds in turn. With `--only` just the chosen rows do, so the seeds then count
//! the runs of these rows. Ranges that don't overlap still have different runs.

use super::fill::{Table, Workers};
use super::thinning::PAIRED_RUNS;
use crate::draw::cluster_under_test::ClusterUnderTest;
use crate::draw::thin_load::RunRequest;
use crate::modes::row_id::RowId;
use std::ops::Range;

impl Table {
    /// Makes a run for each of these seeds, and those that a table needs beside them. `None` if the workers
    /// have stopped.
    pub fn run_seeds(
        &mut self,
        under_test: &ClusterUnderTest,
        seeds: Range<u64>,
        workers: &mut dyn Workers,
    ) -> Option<()> {
        let count = seeds.end.saturating_sub(seeds.start);
        if under_test.only.is_empty() {
            self.run_as_written(under_test, seeds.start, count, workers)?;
            return self.run_numbered(
                under_test,
                count,
                &|number| RunRequest::full(seeds.start + number),
                workers,
            );
        }

        // A single seed names a run, as in a command that repeats one.
        let turns = Turns::new(under_test);
        let names_run = count == 1 && under_test.is_asked(under_test.row_of(seeds.start));
        let nth =
            |number| if names_run { RunRequest::full(seeds.start) } else { turns.run(seeds.start + number) };

        // All rows are measured against a few runs without a fault.
        let per_round = under_test.seeds_per_round();
        let rounds = count.div_ceil(turns.count()).min(PAIRED_RUNS as u64);
        let first_round = nth(0).seed / per_round;
        let calm = (first_round..first_round + rounds).filter_map(|round| round.checked_mul(per_round));
        let mut further =
            Vec::from_iter(calm.filter(|_| !under_test.is_asked(RowId::NoFault)).map(RunRequest::full));

        let own = RunRequest::as_written(under_test.scenario.seed);
        let has_own_seed = !names_run && seeds.contains(&own.seed) && turns.run(own.seed) == own;
        further.extend((under_test.is_asked(RowId::AsWritten) && !has_own_seed).then_some(own));

        self.run(under_test, &further, workers)?;
        self.run_numbered(under_test, count, &nth, workers)
    }

    /// Runs the file as it is written for a table of `count` seeds from the `first` on: with its own seed,
    /// and with at most one for each round. A single seed only repeats a run, and gets none.
    pub fn run_as_written(
        &mut self,
        under_test: &ClusterUnderTest,
        first: u64,
        count: u64,
        workers: &mut dyn Workers,
    ) -> Option<()> {
        if count <= 1 {
            return Some(());
        }
        let rounds = count / under_test.seeds_per_round();
        self.fill(under_test, &|table| table.next_runs_as_written(under_test, first, rounds), workers)
    }
}

/// The tests that `--only` leaves: the first seed of each, or none for the file as it is written.
struct Turns {
    tests: Vec<Option<u64>>,
    per_round: u64,
}

impl Turns {
    fn new(under_test: &ClusterUnderTest) -> Self {
        let per_round = under_test.seeds_per_round();
        let drawn = (0..per_round).filter(|seed| under_test.is_asked(under_test.row_of(*seed))).map(Some);
        Self {
            tests: drawn.chain(under_test.is_asked(RowId::AsWritten).then_some(None)).collect(),
            per_round,
        }
    }

    const fn count(&self) -> u64 {
        self.tests.len() as u64
    }

    /// The run with this number.
    fn run(&self, number: u64) -> RunRequest {
        let round = number / self.count() % (u64::MAX / self.per_round);
        match self.tests[(number % self.count()) as usize] {
            Some(test) => RunRequest::full(round * self.per_round + test),
            None => RunRequest::as_written(number),
        }
    }
}
