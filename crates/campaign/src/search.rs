//! A campaign under way: takes its runs, keeps their results, and decides when to stop.

use super::covered::Covered;
use super::findings::Plans;
use super::runs::{NewRun, NoRun, Runs};
use super::sample::Sample;
use super::tally::{Campaign, Regression};
use super::times::Times;
use crate::results_file::ResultsFile;
use squall_core::plan::{Plan, Profile};
use squall_core::time::Duration;
use squall_report::Interruption;
use squall_system::files;
use squall_system::progress::Progress;
use squall_system::stopwatch::{Stopwatch, timed};
use std::num::NonZeroU64;
use std::ops::ControlFlow;

/// The limits of a search. It stops at the first one that it reaches.
#[derive(Clone, Copy, Debug)]
pub struct Limits {
    /// The number of seeds; none if the search is endless.
    pub seeds: Option<u64>,
    /// The real time.
    pub time: Option<Duration>,
    /// The number of failed runs that no baseline knows.
    pub failures: Option<NonZeroU64>,
}

/// A campaign under way.
pub struct Search {
    campaign: Campaign,
    limits: Limits,
    /// The file in which a shard keeps its results.
    results: Option<ResultsFile>,
    progress: Option<Progress>,
    watch: Stopwatch,
    plans: Plans,
    times: Times,
    /// The number of runs that came from the results file.
    held: u64,
    /// Whether enough runs failed or everything is covered, so that the remaining seeds are not needed.
    is_enough: bool,
    trouble: Option<anyhow::Error>,
}

/// A search that is over.
pub struct Searched {
    pub campaign: Campaign,
    /// The plans of the simplest failures.
    pub plans: Plans,
    pub times: Times,
    /// The real time of the whole search, in nanoseconds.
    pub wall_ns: u64,
    /// The number of runs, without those that came from a results file.
    pub new_runs: u64,
    /// Whether this is a shard that would make more runs if its command were repeated.
    pub is_unfinished_shard: bool,
    /// The error that stopped the search: results can't be written.
    pub trouble: Option<anyhow::Error>,
    /// The file of a shard. Its lock keeps a second process out while the findings are written.
    _results: Option<ResultsFile>,
}

impl Search {
    /// Starts the clock of a search. Only a shard has a file of `results`.
    pub fn begin(
        campaign: Campaign,
        limits: Limits,
        results: Option<ResultsFile>,
        progress: Option<Progress>,
    ) -> Self {
        Self {
            campaign,
            limits,
            results,
            progress,
            watch: Stopwatch::start(),
            plans: Plans::new(),
            times: Times::default(),
            held: 0,
            is_enough: false,
            trouble: None,
        }
    }

    /// Runs regression scenarios on `jobs` threads. Each is given as the name of its file and its plan.
    pub fn run_regressions(&mut self, scenarios: &[(String, &Plan)], jobs: usize) {
        let run = |number: u64| {
            let (file, plan) = &scenarios[number as usize];
            timed(|| Regression::run(file.clone(), plan))
        };

        files::in_order_until_interrupted(jobs, scenarios.len() as u64, run, |_, (regression, wall_ns)| {
            self.campaign.regressions.push(regression);
            self.times.regressions.push(std::time::Duration::from_nanos(wall_ns));
            files::go_on_unless(false)
        });
    }

    /// Takes the runs that the results file already holds. Breaks if no new runs are to be made.
    pub fn resume(&mut self, held: Vec<Sample>) -> ControlFlow<()> {
        held.into_iter().try_for_each(|sample| {
            self.held += 1;
            self.take(sample, std::time::Duration::ZERO)
        })
    }

    /// Takes new runs until there are enough, or the time is over. Calls `found` after each run that is
    /// among the simplest with its symptom.
    pub fn take_all(&mut self, mut runs: Runs, mut found: impl FnMut(&Campaign, &Plans)) {
        let why_none = loop {
            let is_over = self.limits.time.is_some().then_some(|| self.is_late());
            let run = match runs.next(is_over) {
                Ok(run) => run,
                Err(why_none) => break why_none,
            };

            let seed = run.sample.seed;
            let next = self.take_new(run);
            if self.plans.contains_key(&seed) {
                self.campaign.group();
                found(&self.campaign, &self.plans);
            }
            if next.is_break() {
                return self.take_known_failures(runs);
            }
        };

        match why_none {
            NoRun::AllMade | NoRun::Interrupted => {}
            NoRun::TooSlow => self.campaign.ran_out_of_time = true,
            NoRun::Outlasts(seed) => self.campaign.outlasting = Some(seed),
            NoRun::Hangs(seed) => self.campaign.add_hanging(seed),
        }
        self.take_known_failures(runs);
    }

    /// Takes the failures of later seeds once the time is over. A shard keeps its seeds in order instead, and
    /// meets them again when it resumes.
    fn take_known_failures(&mut self, runs: Runs) {
        if self.is_late() && self.results.is_none() {
            for run in runs.known_failures() {
                if !self.is_enough {
                    let _ = self.take_new(run);
                }
            }
        }
    }

    /// Removes the progress bar, finds the causes on `jobs` threads, and concludes the campaign.
    pub fn end(mut self, profile: &Profile, jobs: usize) -> Searched {
        drop(self.progress);
        self.campaign.examine(profile, &mut self.plans, jobs);
        let wall_ns = self.watch.nanos();

        let runs = self.campaign.total.runs;
        let has_seeds_left = self.limits.seeds.is_none_or(|seeds| runs < seeds);
        if has_seeds_left && files::was_interrupted() {
            self.campaign.interrupted = Some(Interruption { runs, planned: self.limits.seeds });
        }
        self.campaign.conclude(profile);

        let is_unfinished_shard = self.results.is_some() && has_seeds_left && !self.is_enough;
        let Self { campaign, plans, times, held, trouble, results, .. } = self;
        Searched {
            campaign,
            plans,
            times,
            wall_ns,
            new_runs: runs - held,
            is_unfinished_shard,
            trouble,
            _results: results,
        }
    }

    /// Takes a run that was just made, and keeps its results.
    fn take_new(&mut self, NewRun { sample, plan, took }: NewRun) -> ControlFlow<()> {
        self.times.add(&sample, took);
        if let Some(results) = &mut self.results
            && let Err(error) = results.add(&sample)
        {
            // Runs whose results are lost would have to be repeated.
            self.trouble = Some(error.into());
            return ControlFlow::Break(());
        }
        self.progress.iter().for_each(Progress::step);

        // Only the simplest failures are examined and shown, so only their plans are kept.
        let (seed, next) = (sample.seed, self.take(sample, took));
        if let Some(plan) = plan {
            self.plans.insert(seed, *plan);
            self.plans.retain(|seed, _| self.campaign.failures.needs_plan(*seed));
        }
        next
    }

    /// Takes the next run. Breaks if there are enough, the time is over, or the user interrupts.
    fn take(&mut self, sample: Sample, took: std::time::Duration) -> ControlFlow<()> {
        let has_failed = sample.failed();
        self.campaign.add_timed(sample, took);
        if has_failed && let Some(progress) = &self.progress {
            progress.failed(self.campaign.newly_failed());
        }

        self.is_enough |= self.has_enough_failures() || self.is_coverage_decided();
        files::go_on_unless(self.is_enough || self.is_late())
    }

    fn has_enough_failures(&self) -> bool {
        self.limits.failures.is_some_and(|most| self.campaign.newly_failed() >= most.get())
    }

    /// Whether the search runs until everything is covered, and has either got there or given up.
    fn is_coverage_decided(&self) -> bool {
        let is_decided = |covered: &Covered| covered.is_complete() || covered.is_hopeless();
        self.campaign.until_covered && self.campaign.covered.as_ref().is_some_and(is_decided)
    }

    fn is_late(&self) -> bool {
        self.limits.time.is_some_and(|time| self.watch.nanos() >= time.nanos())
    }
}
