//! Runs variants of a cluster against the failures of some rows, with seeds that nothing else has had.
//!
//! **No variant gets milder faults or an easier goal than the user's cluster**, although its own table may.

use squall_core::time::Time;
use squall_experiment::{Runner, Trial, Trials, Yardstick, trial_of_variant};
use squall_failure_modes::{ClusterUnderTest, Row, Schedule, judge_drawn};
use squall_judges::{NOTICEABLE_WAIT, RunVerdict};
use squall_system::progress::Progress;
use std::cell::Cell;
use std::ops::Range;
use std::rc::Rc;

/// The first round of seeds that is far beyond those of any table, and the rounds that each sample may take.
const FIRST_ROUND: u64 = 1 << 40;
const ROUNDS_OF_SAMPLE: u64 = 1 << 16;

/// Makes the runs of a search. Its methods return `None` once the runner has stopped, or spent its budget.
pub(super) struct Runs<'a> {
    pub(super) runner: &'a Runner,
    /// The user's own cluster.
    original: &'a ClusterUnderTest,
    next_round: Rc<Cell<u64>>,
    /// The mildest verdict that counts as a failure.
    failure: RunVerdict,
}

/// An endless row of runs, numbered from 0, that take some tests of a table in turn.
pub(super) struct Sample<'a> {
    pub(super) under_test: &'a ClusterUnderTest,
    pub(super) tests: Vec<u64>,
    first_round: u64,
}

impl Sample<'_> {
    /// The number of runs that is at least `least`, and has each test equally often.
    pub(super) const fn size(&self, least: u64) -> u64 {
        least.next_multiple_of(self.tests.len() as u64)
    }

    /// Those of its first runs that have this test.
    pub(super) fn runs_of(&self, test: u64, all: &Trials) -> Trials {
        let own = (0..).zip(&all.0).filter(|(number, _)| self.test(*number) == test);
        Trials(own.map(|(_, trial)| trial.clone()).collect())
    }

    fn test(&self, number: u64) -> u64 {
        self.tests[number as usize % self.tests.len()]
    }

    fn seed(&self, number: u64) -> u64 {
        (self.first_round + number / self.tests.len() as u64) * self.under_test.seeds_per_round()
            + self.test(number)
    }
}

impl<'a> Runs<'a> {
    pub(super) fn new(original: &'a ClusterUnderTest, runner: &'a Runner) -> Self {
        Self { runner, original, next_round: Rc::new(FIRST_ROUND.into()), failure: RunVerdict::Expectation }
    }

    /// Further runs by another runner.
    pub(super) fn with<'b>(&'b self, runner: &'b Runner) -> Runs<'b> {
        Runs { runner, original: self.original, next_round: self.next_round.clone(), failure: self.failure }
    }

    /// Further runs that fail only if they are unsafe.
    pub(super) fn for_safety(&self) -> Runs<'_> {
        Runs { failure: RunVerdict::Safety, ..self.with(self.runner) }
    }

    /// Fresh seeds for these rows. The file as it is written has no test, so for it alone they have no fault.
    pub(super) fn sample<'s>(&self, under_test: &'s ClusterUnderTest, rows: &[&Row]) -> Sample<'s> {
        let tests = Vec::from_iter(rows.iter().flat_map(|row| under_test.tests_of(row.id)));
        self.sample_of_tests(under_test, if tests.is_empty() { vec![0] } else { tests })
    }

    pub(super) fn sample_of_tests<'s>(
        &self,
        under_test: &'s ClusterUnderTest,
        tests: Vec<u64>,
    ) -> Sample<'s> {
        assert!(!tests.is_empty(), "each row has a test");
        Sample {
            under_test,
            tests,
            first_round: self.next_round.replace(self.next_round.get() + ROUNDS_OF_SAMPLE),
        }
    }

    /// Adds the runs that `trials` lacks to have the first `count` of a sample. They may end early, so only
    /// their verdicts and their losses can be compared.
    pub(super) fn extend(
        &self,
        trials: &mut Trials,
        sample: &Sample<'_>,
        variant: &ClusterUnderTest,
        count: u64,
    ) -> Option<()> {
        let seeds: Vec<u64> = (trials.seeds()..count).map(|number| sample.seed(number)).collect();
        trials.0.extend(self.of_seeds(&seeds, sample.under_test, variant)?.0);
        Some(())
    }

    /// The first `count` runs of a sample, likewise.
    pub(super) fn first(
        &self,
        count: u64,
        sample: &Sample<'_>,
        variant: &ClusterUnderTest,
    ) -> Option<Trials> {
        let mut trials = Trials::default();
        self.extend(&mut trials, sample, variant, count).map(|()| trials)
    }

    /// The runs of a `variant` with these seeds of a cluster's table, likewise.
    pub(super) fn of_seeds(
        &self,
        seeds: &[u64],
        under_test: &ClusterUnderTest,
        variant: &ClusterUnderTest,
    ) -> Option<Trials> {
        let schedule = self.original.schedule_for_variant(under_test.schedule.covering(variant.schedule));
        let trials = self.trials(seeds, under_test, variant, schedule, Time::ZERO)?;
        Some(trials.measured_by(Some(Yardstick { late_after_ns: Some(NOTICEABLE_WAIT.nanos()) })))
    }

    /// Runs of a sample's own cluster and of a variant, with the same faults, up to the end of the recovery.
    pub(super) fn whole_pairs(
        &self,
        sample: &Sample<'_>,
        variant: &ClusterUnderTest,
        numbers: Range<u64>,
    ) -> Option<[Trials; 2]> {
        let seeds = Vec::from_iter(numbers.map(|number| sample.seed(number)));
        let schedule = sample.under_test.schedule_for_variant(variant.schedule);
        let runs_of =
            |cluster| self.trials(&seeds, sample.under_test, cluster, schedule, schedule.end_of_sample());

        let mut sides = [runs_of(sample.under_test)?, runs_of(variant)?];
        Yardstick::align(&mut sides);
        Some(sides)
    }

    fn trials(
        &self,
        seeds: &[u64],
        under_test: &ClusterUnderTest,
        variant: &ClusterUnderTest,
        schedule: Schedule,
        earliest_end: Time,
    ) -> Option<Trials> {
        let run = |index: u64| {
            let [original, drawn] =
                [under_test, variant].map(|one| under_test.draw_for(one, seeds[index as usize], schedule));
            let (report, judges) = judge_drawn(&drawn, earliest_end);
            trial_of_variant(&original.plan, &drawn.plan, &report, &judges)
        };

        let mut trials = Trials::default();
        self.runner.for_runs_like(&variant.plan).each(
            seeds.len() as u64,
            Progress::of_runs,
            run,
            |_, trial| {
                self.runner.budget.spend(trial.cost);

                // As in the table, a run without a verdict does not fail, and a flood may lose its leader.
                let failure = trial.failure.filter(|_| trial.verdict >= self.failure);
                trials.0.push(Trial { failure, dodged: 0, ..trial });
            },
        )?;
        (self.runner.budget.left() > 0).then_some(trials)
    }
}
