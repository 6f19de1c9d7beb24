//! Makes the runs of the user's own table, and reports on them while they are made.

use super::Arguments;
use super::forecast::{Pace, how_to_shorten};
use crate::cli::{Failure, Output};
use crate::experiment::Runner;
use crate::fuzz::campaign::results_file::{ResultsFile, ResultsReader};
use crate::fuzz::campaign::{Sample, Seeds};
use crate::fuzz::failure_modes::{Table, condensed};
use crate::system::files;
use crate::system::stopwatch::Stopwatch;
use squall_core::time::Duration;
use squall_fuzzer::failure_modes::{Excuses, Observation, RunRequest, RowId, Testbed};
use squall_fuzzer::runner::{FileError, Progress};
use squall_judges::report::RunVerdict;
use std::sync::atomic::{AtomicU64, Ordering};

/// With `--for`, a table leaves half of the time for the work after it, but no more than this.
const MOST_TIME_AFTER_TABLE: Duration = Duration::from_secs(300);

/// Each look for a weakness sums up the whole table, so a row gets one for only this many failed runs.
const LOOKS_AT_ROW: usize = 20;

/// A table while it is made.
pub(super) struct TableRuns<'a> {
    testbed: &'a Testbed,
    arguments: &'a Arguments,
    output: &'a Output,
    runner: &'a Runner,
    results: Option<ResultsFile>,
    written: Result<(), FileError>,
    watch: Stopwatch,
    since_last_run: Stopwatch,
    /// The row of each look for a weakness, and whether that found one.
    looks: Vec<(RowId, bool)>,
    /// The number of runs that give each test one.
    first_round: usize,
    /// Whether a run has failed in a way that the user does not accept.
    needs_plan: bool,
    pub(super) table: Table,
}

impl<'a> TableRuns<'a> {
    /// Begins with the runs that the `results` of a shard already have.
    pub(super) fn new(
        testbed: &'a Testbed,
        results: Option<ResultsFile>,
        runner: &'a Runner,
        arguments: &'a Arguments,
        output: &'a Output,
    ) -> Result<Self, Failure> {
        let mut table = Table::default();
        if let Some(results) = &results {
            let mut reader = ResultsReader::open(results.path()).map_err(Failure::bad_input)?;
            while let Some((sample, line)) = reader.next_run().map_err(Failure::bad_input)? {
                table.add(&sample, Sample::outcome_in(&line).map_err(Failure::bad_input)?);
            }
        }

        let watch = Stopwatch::start();
        Ok(Self {
            testbed,
            arguments,
            output,
            runner,
            results,
            written: Ok(()),
            watch,
            since_last_run: watch,
            looks: Vec::new(),
            first_round: 0,
            needs_plan: false,
            table,
        })
    }

    /// Runs the seeds that it lacks, until a limit is reached. Unless the user has chosen seeds or a time,
    /// the table chooses its own, from the first of these on.
    pub(super) fn run(&mut self, seeds: &Seeds) -> Result<Pace, Failure> {
        let (testbed, arguments) = (self.testbed, self.arguments);
        let (first, done) = (seeds.range.start, self.table.total.runs);
        let left = seeds.count() - done;
        let is_adaptive = arguments.has_end() && arguments.chosen.range()?.is_none();
        let planned = (arguments.has_end() && !is_adaptive).then_some(left);
        let progress = (!arguments.quiet).then(|| Progress::of_seeds(planned));

        let first_round = (0..seeds.count().min(testbed.seeds_per_round())).map(|number| seeds.nth(number));
        self.first_round = first_round.filter(|seed| testbed.has_use_for(*seed, first)).count();

        let mut work = |made: &AtomicU64| {
            if !is_adaptive {
                let nth = |number| {
                    Some(seeds.nth(done + number))
                        .filter(|seed| testbed.has_use_for(*seed, first))
                        .map(RunRequest::full)
                };
                return self.add(left, &nth, progress.as_ref(), made);
            }
            while !self.is_over()
                && let next @ [_, ..] = &testbed.next_runs(first, &self.table.runs)[..]
            {
                self.add(next.len() as u64, &|number| Some(next[number as usize]), progress.as_ref(), made);
            }
        };

        // Whoever sets a time knows the wait.
        let mut pace = Pace::default();
        match progress.as_ref().filter(|_| arguments.time.is_none()) {
            Some(progress) => {
                pace = Pace::of_table(
                    planned.unwrap_or(testbed.usual_runs()),
                    &how_to_shorten(testbed),
                    progress,
                    work,
                )
            }
            None => work(&AtomicU64::new(0)),
        }
        std::mem::replace(&mut self.written, Ok(()))?;
        Ok(pace)
    }

    /// Whether `--for` ended it before each test had a run, or a run that was given up took most of the time.
    pub(super) fn lacks_time(&self) -> bool {
        let is_stuck = self.runner.has_given_up() && self.since_last_run.nanos() > self.watch.nanos() / 2;
        self.arguments.time.is_some() && (!self.has_run_each_test() || is_stuck)
    }

    const fn has_run_each_test(&self) -> bool {
        self.table.runs.len() >= self.first_round
    }

    /// Adds the runs that `nth` gives for the numbers below `count`, and counts all but thin ones as `made`.
    fn add(
        &mut self,
        count: u64,
        nth: &(dyn Fn(u64) -> Option<RunRequest> + Sync),
        progress: Option<&Progress>,
        made: &AtomicU64,
    ) {
        let testbed = self.testbed;
        let run = |number| {
            let request = nth(number);
            let result = request.map(|request| condensed(testbed.run_request(request)));
            made.fetch_add(request.is_none_or(|request| !request.is_thin).into(), Ordering::Relaxed);
            result
        };

        self.runner.for_runs_like(&testbed.plan).in_order(count, run, |_, result| {
            if let Some((sample, observation)) = result {
                if let Some(results) = &mut self.results {
                    self.written = results.write(&(sample.line_with(&observation) + "\n"));
                }
                self.needs_plan |= observation.shows_weakness() && !self.accepts(&observation);
                self.table.add(&sample, observation);
                self.since_last_run = Stopwatch::start();
                progress.iter().for_each(|progress| self.tell_weakness(progress));
            }
            progress.iter().for_each(|progress| progress.step());
            files::go_on_unless(self.is_over() || self.written.is_err())
        });
    }

    /// Whether `--accept` excuses the failure of a run. A pair does not count if one of its modes is weak.
    fn accepts(&self, run: &Observation) -> bool {
        let is_accepted = |row| self.arguments.gate.accept.contains(row);
        run.result.verdict <= RunVerdict::Expectation
            && (is_accepted(&run.row) || run.modes.iter().any(is_accepted))
    }

    /// Names the row of the last run, if that is the first to fail it. Only the gate knows what is news since
    /// a baseline.
    fn tell_weakness(&mut self, progress: &Progress) {
        let Some((seed, run)) = self.table.runs.last().filter(|(_, run)| run.shows_weakness()) else {
            return;
        };
        let looks = self.looks.iter().filter(|(row, _)| *row == run.row).count();

        // A pair stops counting once one of its modes fails alone.
        if run.row == RowId::TwoFaults
            || self.arguments.gate.has_baseline()
            || self.looks.contains(&(run.row, true))
            || looks >= LOOKS_AT_ROW
        {
            return;
        }

        let rows = self.testbed.rows(&self.table.runs, &Excuses::accepting(&self.arguments.gate.accept));
        let fails = rows.iter().any(|row| row.id == run.row && row.fails_the_table());
        self.looks.push((run.row, fails));
        if fails {
            progress.suspend(|| self.output.diagnose(&format!("found: {} fails with seed {seed}", run.row)));
        }
    }

    fn is_over(&self) -> bool {
        let (arguments, failed) = (self.arguments, self.table.total.failed);

        // A baseline and a plan need time of their own, but an untested row needs it more.
        let wants_plan = self.needs_plan && arguments.gate.trials != Some(0) && !arguments.is_shard();
        let leaves_time =
            !arguments.has_end() && self.has_run_each_test() && (wants_plan || arguments.gate.has_baseline());
        let left = |time: Duration| {
            if leaves_time { MOST_TIME_AFTER_TABLE.nanos().min(time.nanos() / 2) } else { 0 }
        };

        arguments.time.is_some_and(|time| self.watch.nanos() >= time.nanos() - left(time))
            || arguments.max_failures.is_some_and(|most| failed >= most.get())
            || files::was_interrupted()
    }
}
