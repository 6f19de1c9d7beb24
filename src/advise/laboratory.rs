//! Makes the runs that advice needs, in parallel.
//!
//! The code that gives advice asks a [`Laboratory`] for runs, and knows nothing of threads, progress bars and
//! interrupts. A *trial* is a short run that measures one thing, such as an election; a [`Cell`] holds its
//! plan and says what to measure.

use super::Runs;
use super::paired_runs::paired_runs_within;
use crate::files;
use squall_core::plan::{Cell, Plan};
use squall_core::trace::Observer;
use squall_fuzzer::runner::{self, Progress, Run};
use squall_fuzzer::study::Trial;
use squall_judges::report::{Judges, Report};
use std::cell::OnceCell;
use std::ops::Range;

/// Makes runs. Each method returns `None` if the user has interrupted it, if a trial has panicked, or if
/// the events for whole runs are used up.
pub(crate) trait Laboratory {
    /// Runs `count` trials. `trial` gets the number of each, and gives its cell and its seed.
    fn trials(&self, count: u64, trial: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>>;

    /// Runs variants of the scenario with all its faults, each with these seeds. The results are in the order
    /// of the variants.
    fn runs(&self, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Runs>>;

    /// Runs the scenario itself with these seeds, and keeps a figure of each run's report and observer.
    /// The reports name no causes.
    fn figures<O: Observer + Default, T: Send>(
        &self,
        seeds: Range<u64>,
        figure: impl Fn(&Report, O) -> T + Sync,
    ) -> Option<Vec<T>>;

    /// Whether trials and seeds that can hardly change the advice are left out.
    fn hurries(&self) -> bool;

    /// Runs one trial with each of these seeds.
    fn repeat(&self, cell: &Cell, seeds: &Range<u64>) -> Option<Vec<Trial>> {
        self.trials(seeds.end - seeds.start, &|number| (cell.clone(), seeds.start + number))
    }
}

/// A laboratory that makes its runs on several threads.
pub(crate) struct Threads<'a> {
    /// The scenario that variants are compared with.
    plan: &'a Plan,
    threads: usize,
    shows_progress: bool,
    hurries: bool,
    /// The events that further runs of variants may take.
    events: std::cell::Cell<u64>,
    /// The error of the first trial that panicked.
    panic: OnceCell<anyhow::Error>,
}

impl<'a> Threads<'a> {
    pub(crate) const fn new(plan: &'a Plan, threads: usize, shows_progress: bool) -> Self {
        Self {
            plan,
            threads,
            shows_progress,
            hurries: true,
            events: std::cell::Cell::new(u64::MAX),
            panic: OnceCell::new(),
        }
    }

    /// Gives up once the runs of variants have taken this many events.
    pub(crate) fn within(self, events: u64) -> Self {
        Self { events: events.into(), ..self }
    }

    pub(crate) fn events_left(&self) -> u64 {
        self.events.get()
    }

    /// Makes all trials with all seeds, even where the result is clear sooner.
    pub(crate) fn without_hurry(self) -> Self {
        Self { hurries: false, ..self }
    }

    /// Why the runs gave no result: the panic of a trial if there was one, and otherwise `interrupted`.
    pub(crate) fn failure<F: From<anyhow::Error>>(self, interrupted: F) -> F {
        self.panic.into_inner().map_or(interrupted, F::from)
    }

    /// Calls `run` with each number below `count`, and returns the results in that order. The first error or
    /// an interrupt ends the work, and then there is no result.
    fn run_all<T: Send>(&self, count: u64, run: impl Fn(u64) -> anyhow::Result<T> + Sync) -> Option<Vec<T>> {
        let progress = self.shows_progress.then(|| Progress::of_trials(count));
        let mut results = Vec::new();
        runner::in_order(self.threads, count, run, |_, result| {
            match result {
                Ok(result) => results.push(result),
                Err(panic) => drop(self.panic.set(panic)),
            }
            progress.iter().for_each(Progress::step);
            files::go_on_unless(self.panic.get().is_some())
        });

        let is_complete = results.len() as u64 == count;
        is_complete.then_some(results)
    }
}

impl Laboratory for Threads<'_> {
    fn hurries(&self) -> bool {
        self.hurries
    }

    fn trials(&self, count: u64, trial: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>> {
        self.run_all(count, |number| {
            let (cell, seed) = trial(number);
            run_trial(&cell, seed)
        })
    }

    fn runs(&self, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Runs>> {
        let first_and_count = (seeds.start, seeds.end - seeds.start);
        let mut events = Some(self.events.get()).filter(|events| *events > 0)?;
        let Self { plan, threads, shows_progress, .. } = *self;
        let runs = paired_runs_within(plan, variants, first_and_count, threads, shows_progress, &mut events);
        self.events.set(events);
        runs
    }

    fn figures<O: Observer + Default, T: Send>(
        &self,
        seeds: Range<u64>,
        figure: impl Fn(&Report, O) -> T + Sync,
    ) -> Option<Vec<T>> {
        let original = self.plan;
        self.run_all(seeds.end - seeds.start, |number| {
            let plan = Plan { seed: seeds.start + number, ..original.clone() };
            let mut observer = O::default();
            let judges = Judges::new(&plan).without_causes();
            let report =
                Run::new(&plan).observed_by(&mut observer).without_digest().judge_with(judges).report();
            Ok(figure(&report, observer))
        })
    }
}

/// Runs one trial on this thread. A panic becomes an error that names the seed.
pub(crate) fn run_trial(cell: &Cell, seed: u64) -> anyhow::Result<Trial> {
    runner::trial(cell, seed)
        .map_err(|panicked| anyhow::anyhow!("a run with seed {seed} panicked: {panicked}"))
}
