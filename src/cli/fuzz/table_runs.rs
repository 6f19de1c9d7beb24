//! Makes the runs of the user's own table, and reports on them while they are made.

use super::Arguments;
use super::forecast::{Pace, how_to_shorten};
use crate::cli::{Failure, Output};
use squall_campaign::results_file::{ResultsFile, ResultsReader};
use squall_campaign::{Sample, Seeds};
use squall_experiment::Runner;

use squall_core::time::Duration;
use squall_failure_modes::{
    ClusterUnderTest, Excuses, NumberedRun, RowId, RunRequest, SeedRun, Table, Workers, shows_weakness,
    usual_runs,
};
use squall_runner::FileError;
use squall_system::files;
use squall_system::progress::Progress;
use squall_system::stopwatch::Stopwatch;
use std::sync::atomic::{AtomicU64, Ordering};

/// With `--for`, a table leaves half of the time for the work after it, but no more than this.
const MOST_TIME_AFTER_TABLE: Duration = Duration::from_secs(300);

/// Each look for a weakness sums up the whole table, so a row gets one for only this many failed runs.
const LOOKS_AT_ROW: usize = 20;

/// The workers of the table, and what they have seen.
pub(super) struct TableRuns<'a> {
    under_test: &'a ClusterUnderTest,
    arguments: &'a Arguments,
    output: &'a Output,
    runner: &'a Runner,
    results: Option<ResultsFile>,
    excuses: Excuses,
    written: Result<(), FileError>,
    watch: Stopwatch,
    since_last_run: Stopwatch,
    /// The row of each look for a weakness, and whether that found one.
    looks: Vec<(RowId, bool)>,
    /// The number of runs that give each test one.
    first_round: usize,
    /// Whether a run has failed in a way that the user does not accept.
    needs_plan: bool,
    /// The number of drawn runs in the rows of the table, and of all runs that show a weakness.
    runs: usize,
    failed: u64,
}

/// Those workers, with the display of their progress.
struct Watched<'a, 'b> {
    runs: &'b mut TableRuns<'a>,
    progress: Option<&'b Progress>,
    /// Counts the runs for a forecast, all but the thin ones.
    made: &'b AtomicU64,
}

impl<'a> TableRuns<'a> {
    pub(super) fn new(
        under_test: &'a ClusterUnderTest,
        results: Option<ResultsFile>,
        runner: &'a Runner,
        arguments: &'a Arguments,
        output: &'a Output,
    ) -> Self {
        let watch = Stopwatch::start();
        Self {
            under_test,
            arguments,
            output,
            runner,
            results,
            excuses: Excuses::accepting(&arguments.gate.accept),
            written: Ok(()),
            watch,
            since_last_run: watch,
            looks: Vec::new(),
            first_round: 0,
            needs_plan: false,
            runs: 0,
            failed: 0,
        }
    }

    /// Runs the seeds that it lacks, until a limit is reached. Unless the user has chosen seeds or a time,
    /// the table chooses its own, from the first of these on.
    pub(super) fn run(&mut self, seeds: &Seeds) -> Result<(Table, Pace), Failure> {
        let (under_test, arguments) = (self.under_test, self.arguments);
        let mut table = self.earlier_runs()?;
        let (first, done) = (seeds.range.start, table.runs.len() as u64);
        let left = seeds.count() - done;
        let is_adaptive = arguments.has_end() && arguments.chosen.range()?.is_none();
        let planned = (arguments.has_end() && !is_adaptive).then_some(left);
        let progress = (!arguments.quiet).then(|| Progress::of_seeds(planned));

        let tests = RowId::all().flat_map(|row| under_test.tests_of(row)).count();
        self.first_round = (tests as u64).min(seeds.count()) as usize;

        let mut work = |made: &AtomicU64| {
            let mut workers = Watched { runs: self, progress: progress.as_ref(), made };
            if is_adaptive {
                table.fill(under_test, &|table| table.next_runs(under_test, first), &mut workers);
            } else if arguments.is_shard() {
                let nth = |number| RunRequest::full(seeds.nth(done + number));
                table.run_numbered(under_test, left, &nth, &mut workers);
            } else {
                table.run_seeds(under_test, seeds.range.clone(), &mut workers);
            }
        };

        // Whoever sets a time knows the wait.
        let mut pace = Pace::default();
        match progress.as_ref().filter(|_| arguments.time.is_none()) {
            Some(progress) => {
                pace = Pace::of_table(
                    planned.unwrap_or(usual_runs(under_test)),
                    &how_to_shorten(under_test),
                    progress,
                    work,
                )
            }
            None => work(&AtomicU64::new(0)),
        }
        std::mem::replace(&mut self.written, Ok(()))?;
        Ok((table, pace))
    }

    /// The runs that the results of a shard already have.
    fn earlier_runs(&mut self) -> Result<Table, Failure> {
        let mut table = Table::default();
        if let Some(results) = &self.results {
            let mut reader = ResultsReader::open(results.path()).map_err(Failure::bad_input)?;
            while let Some((sample, line)) = reader.next_run().map_err(Failure::bad_input)? {
                table.add_observed(
                    sample.seed,
                    sample.digest,
                    Sample::outcome_in(&line).map_err(Failure::bad_input)?,
                );
            }
        }

        self.runs = table.runs.len();
        self.failed = table.runs.iter().filter(|(_, run)| shows_weakness(run)).count() as u64;
        Ok(table)
    }

    /// Whether `--for` ended it before each test had a run, or a run that was given up took most of the time.
    pub(super) fn lacks_time(&self) -> bool {
        let is_stuck = self.runner.has_given_up() && self.since_last_run.nanos() > self.watch.nanos() / 2;
        self.arguments.time.is_some() && (!self.has_run_each_test() || is_stuck)
    }

    /// Whether `--max-failures` is reached.
    pub(super) fn has_enough_failures(&self) -> bool {
        self.arguments.max_failures.is_some_and(|most| self.failed >= most.get())
    }

    const fn has_run_each_test(&self) -> bool {
        self.runs >= self.first_round
    }

    /// Counts a run, and writes it to the results of a shard.
    fn note(&mut self, SeedRun { seed, plan, assessment, observation }: &SeedRun) {
        if let Some(results) = &mut self.results {
            let sample = Sample { seed: *seed, drawn: Vec::new(), ..Sample::of(plan, assessment) };
            self.written = results.write(&(sample.line_with(observation) + "\n"));
        }

        let is_weak = shows_weakness(observation);
        self.runs +=
            usize::from(observation.row != RowId::AsWritten && self.under_test.is_asked(observation.row));
        self.failed += u64::from(is_weak);
        self.needs_plan |= is_weak && !self.excuses.accept_run(observation);
        self.since_last_run = Stopwatch::start();
    }

    /// Names the row of a failed run, if that is the first to fail it. Only the gate knows what is news since
    /// a baseline.
    fn tell_weakness(&mut self, (id, seed): (RowId, u64), table: &Table, progress: &Progress) {
        let looks = self.looks.iter().filter(|(row, _)| *row == id).count();

        // A pair stops counting once one of its modes fails alone.
        if id == RowId::TwoFaults
            || self.arguments.gate.has_baseline()
            || self.looks.contains(&(id, true))
            || looks >= LOOKS_AT_ROW
        {
            return;
        }

        let rows = table.rows(self.under_test, &self.excuses);
        let fails = rows.iter().any(|row| row.id == id && row.fails_the_table());
        self.looks.push((id, fails));
        if fails {
            progress.suspend(|| self.output.diagnose(&format!("found: {id} fails with seed {seed}")));
        }
    }

    fn is_over(&self) -> bool {
        let arguments = self.arguments;

        // A baseline and a plan need time of their own, but an untested row needs it more.
        let wants_plan = self.needs_plan && arguments.gate.trials != Some(0) && !arguments.is_shard();
        let leaves_time =
            !arguments.has_end() && self.has_run_each_test() && (wants_plan || arguments.gate.has_baseline());
        let left = |time: Duration| {
            if leaves_time { MOST_TIME_AFTER_TABLE.nanos().min(time.nanos() / 2) } else { 0 }
        };

        arguments.time.is_some_and(|time| self.watch.nanos() >= time.nanos() - left(time))
            || self.has_enough_failures()
            || files::was_interrupted()
    }
}

impl Workers for Watched<'_, '_> {
    fn work(&mut self, count: u64, run: &NumberedRun<'_>, table: &mut Table) -> Option<()> {
        let Self { runs, progress, made } = self;
        let counted_run = |number| {
            let run = run(number);
            made.fetch_add((!run.observation.is_thin).into(), Ordering::Relaxed);
            run
        };

        runs.runner.for_runs_like(&runs.under_test.plan).in_order(count, counted_run, |_, run| {
            let failed = shows_weakness(&run.observation).then_some((run.observation.row, run.seed));
            runs.note(&run);
            table.add(run);
            if let Some((failed, progress)) = failed.zip(*progress) {
                runs.tell_weakness(failed, table, progress);
            }
            progress.iter().for_each(|progress| progress.step());
            files::go_on_unless(runs.is_over() || runs.written.is_err())
        });
        (!runs.is_over()).then_some(())
    }
}
