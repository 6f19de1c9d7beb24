//! Builds one [`Run`] and simulates it. The module `judged` adds the judges.

use super::abandon;
use super::panics::{Panicked, contain};
use super::running::{Running, Watcher};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::Observer;
use squall_core::world::End;
use squall_judges::Judges;
use squall_language::adapters::{self, SharedSoftware};
use squall_language::scenario::{self, Errors};
use std::borrow::Cow;

/// Number of steps in which a run reports its progress.
pub const PROGRESS_STEPS: u64 = 200;

/// Builds one run of a scenario. [`Run::judge`] simulates it.
///
/// It borrows its observers only until then.
#[must_use]
pub struct Run<'plan, 'run> {
    pub(super) plan: Cow<'plan, Plan>,
    /// It stands beside the plan, so that runs without judges need no copy of that.
    pub(super) seed: u64,
    pub(super) until: Option<Time>,
    pub(super) disturbance: Option<Duration>,
    pub(super) observers: Vec<&'run mut dyn Observer>,
    pub(super) is_one_of_many: bool,
    on_progress: Option<&'run dyn Fn()>,
    has_digest: bool,
}

impl<'plan, 'run> Run<'plan, 'run> {
    /// The run of a plan, with the software and the seed that the plan names.
    pub fn new(plan: &'plan Plan) -> Self {
        Self::of_plan(Cow::Borrowed(plan))
    }

    /// The run of a scenario's text with your software, whatever implementation the scenario names.
    ///
    /// # Errors
    /// If the text is not a valid scenario, or asks for a feature that the software lacks.
    ///
    /// # Panics
    /// If [`Software::lacks`](squall_core::replica::Software::lacks) names an unknown feature.
    pub fn over(software: SharedSoftware, text: &str) -> Result<Self, Errors> {
        let (plan, _warnings) = scenario::read_for(text, Some(adapters::hand_in(software)))?;
        Ok(Self::of_plan(Cow::Owned(plan)))
    }

    fn of_plan(plan: Cow<'plan, Plan>) -> Self {
        Self {
            seed: plan.seed,
            plan,
            until: None,
            disturbance: None,
            observers: Vec::new(),
            is_one_of_many: false,
            on_progress: None,
            has_digest: true,
        }
    }

    /// Replaces the scenario's seed.
    pub fn with_seed(self, seed: u64) -> Self {
        Self { seed, ..self }
    }

    /// Ends the run at this time, if that is before the scenario's end.
    pub fn until(self, end: impl Into<Option<Time>>) -> Self {
        Self { until: end.into(), ..self }
    }

    /// Lets the run pass although it leaves a part of its scenario untested, because other seeds may test
    /// that part.
    pub fn one_of_many(self) -> Self {
        Self { is_one_of_many: true, ..self }
    }

    /// Adds an observer beside the judges. It can't end the run, and sees none of the repetitions that a
    /// report needs.
    pub fn observed_by(mut self, observer: &'run mut dyn Observer) -> Self {
        self.observers.push(observer);
        self
    }

    /// Adds an observer, if there is one.
    #[doc(hidden)]
    pub fn maybe_observed_by(self, observer: Option<&'run mut impl Observer>) -> Self {
        match observer {
            Some(observer) => self.observed_by(observer),
            None => self,
        }
    }

    /// Calls `on_progress` after each of 200 equal parts of the simulated time.
    #[doc(hidden)]
    pub fn with_progress(self, on_progress: &'run dyn Fn()) -> Self {
        Self { on_progress: Some(on_progress), ..self }
    }

    /// Makes the run differ from its scenario by this delay, to test a check of determinism.
    #[doc(hidden)]
    pub fn disturbed_by(self, delay: impl Into<Option<Duration>>) -> Self {
        Self { disturbance: delay.into(), ..self }
    }

    /// Saves the time for the digest. The digest in the result then means nothing.
    #[doc(hidden)]
    pub fn without_digest(self) -> Self {
        Self { has_digest: false, ..self }
    }

    /// Simulates the run without judges, for one observer that may end it.
    ///
    /// # Errors
    /// If the run panicked. The observer has then seen all records up to the panic.
    #[doc(hidden)]
    pub fn watch(&self, observer: &mut dyn Observer) -> Result<End, Panicked> {
        assert!(self.observers.is_empty(), "only a judged run has further observers");
        self.simulate(Watcher::Any(observer), &[], &mut |_, _| false)
    }

    /// Simulates the run, and ends it at the first of the `checkpoints` at which its judges show that it
    /// `is_decided`.
    pub(super) fn simulate(
        &self,
        watcher: Watcher<'_>,
        checkpoints: &[Time],
        is_decided: &mut dyn FnMut(&Judges, Time) -> bool,
    ) -> Result<End, Panicked> {
        let plan = &*self.plan;
        let end = Time::ZERO + plan.duration;
        let end = self.until.map_or(end, |until| until.min(end));

        let ended = contain(|| {
            let Running(mut world) = Running::new(plan, self.seed, watcher);
            if !self.has_digest {
                world.skip_digest();
            }
            if let Some(delay) = self.disturbance {
                world.disturb(delay);
            }

            if let Some(on_progress) = self.on_progress {
                for step in 1..=PROGRESS_STEPS {
                    world.run_until(Time::from_nanos(end.nanos() / PROGRESS_STEPS * step));
                    on_progress();
                }
            }

            let is_process = adapters::command_in(plan.cluster.implementation.name()).is_some();
            let mut checkpoints = checkpoints.iter().copied().peekable();
            abandon::run_in_slices(end, is_process, |time| {
                while let Some(checkpoint) = checkpoints.next_if(|checkpoint| *checkpoint <= time) {
                    let goes_on = world.run_until(checkpoint);
                    if !goes_on
                        || matches!(world.observer(), Watcher::Judges(judges) if is_decided(judges, checkpoint))
                    {
                        return false;
                    }
                }
                world.run_until(time)
            })?;
            Some(world.finish())
        });
        ended.transpose().unwrap_or_else(|| abandon::unwind())
    }
}
