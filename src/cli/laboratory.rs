//! Makes the runs that advice for a real system needs, in parallel.

use super::Failure;
use crate::advise::{Laboratory, Runs};
use crate::{files, paired_runs};
use squall_core::plan::{Cell, Plan};
use squall_core::trace::Observer;
use squall_fuzzer::runner::{self, Options, Progress};
use squall_fuzzer::study::Trial;
use squall_judges::report::{Judges, Report};
use std::cell::OnceCell;
use std::ops::Range;

pub(super) struct Threads<'a> {
    /// The scenario that variants are compared with.
    plan: &'a Plan,
    threads: usize,
    shows_progress: bool,
    /// The first trial that panicked.
    panic: OnceCell<anyhow::Error>,
}

impl<'a> Threads<'a> {
    pub(super) const fn new(plan: &'a Plan, threads: usize, shows_progress: bool) -> Self {
        Self { plan, threads, shows_progress, panic: OnceCell::new() }
    }

    /// Why the runs gave no result: a panic, or else this interruption.
    pub(super) fn failure(self, interrupted: Failure) -> Failure {
        self.panic.into_inner().map_or(interrupted, Failure::from)
    }

    fn all<T: Send>(&self, count: u64, one: impl Fn(u64) -> anyhow::Result<T> + Sync) -> Option<Vec<T>> {
        let progress = self.shows_progress.then(|| Progress::of_trials(count));
        let mut all = Vec::new();
        runner::in_order(self.threads, count, one, |_, result| {
            match result {
                Ok(result) => all.push(result),
                Err(panic) => drop(self.panic.set(panic)),
            }
            progress.iter().for_each(Progress::step);
            files::go_on_unless(self.panic.get().is_some())
        });
        (all.len() as u64 == count).then_some(all)
    }
}

pub(super) fn trial(cell: &Cell, seed: u64) -> anyhow::Result<Trial> {
    runner::trial(cell, seed)
        .map_err(|panicked| anyhow::anyhow!("a run with seed {seed} panicked: {panicked}"))
}

impl Laboratory for Threads<'_> {
    fn trials(&self, count: u64, make: &(dyn Fn(u64) -> (Cell, u64) + Sync)) -> Option<Vec<Trial>> {
        self.all(count, |number| {
            let (cell, seed) = make(number);
            trial(&cell, seed)
        })
    }

    fn runs(&self, variants: &[&Plan], seeds: Range<u64>) -> Option<Vec<Runs>> {
        let seeds = (seeds.start, seeds.end - seeds.start);
        paired_runs::paired_runs(self.plan, variants, seeds, self.threads, self.shows_progress)
    }

    fn figures<O: Observer + Default, T: Send>(
        &self,
        seeds: Range<u64>,
        figure: impl Fn(&Report, O) -> T + Sync,
    ) -> Option<Vec<T>> {
        let original = self.plan;
        self.all(seeds.end - seeds.start, |number| {
            let plan = Plan { seed: seeds.start + number, ..original.clone() };
            let (mut judges, mut observer) = (Judges::new(&plan), O::default());
            let outcome = runner::judge(&plan, &mut judges, &mut [&mut observer], &Options::default());
            Ok(figure(&Report::new(&plan, &judges, outcome), observer))
        })
    }
}
