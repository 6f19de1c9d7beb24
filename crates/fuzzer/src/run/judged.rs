//! The way from a plan to its report: a [`Run`], and then a [`JudgedRun`].

use super::impossible_effects;
use super::one::{Options, evidence, lost_writes, outcome, run_until_decided, run_with_judges};
use super::panics::Panicked;
use squall_core::plan::Plan;
use squall_core::time::Time;
use squall_core::trace::Observer;
use squall_core::world::End;
use squall_judges::report::{Assessment, Evidence, Inquiries, Judges, Outcome, Report};
use squall_language::adapters::{self, SharedSoftware};
use squall_language::scenario::{self, Errors};
use std::borrow::Cow;

/// Runs a plan and returns its report, as that of one seed among many.
pub fn report(plan: &Plan) -> Report {
    Run::new(plan).judge_with(Judges::new(plan)).report()
}

/// Builds one run of a scenario. [`Run::judge`] simulates it.
///
/// It borrows its options and observers only until then.
#[must_use]
pub struct Run<'plan, 'run> {
    plan: Cow<'plan, Plan>,
    options: Option<&'run Options>,
    observers: Vec<&'run mut dyn Observer>,
    has_digest: bool,
}

impl<'plan, 'run> Run<'plan, 'run> {
    /// The run of a plan with its own seed and the default options.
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
        Self { plan, options: None, observers: Vec::new(), has_digest: true }
    }

    /// Replaces the scenario's seed.
    pub fn with_seed(mut self, seed: u64) -> Self {
        self.plan.to_mut().seed = seed;
        self
    }

    /// Sets the options of the run, and of the repetitions that its report needs.
    pub fn with_options(self, options: &'run Options) -> Self {
        Self { options: Some(options), ..self }
    }

    /// Adds an observer beside the judges. It can't end the run, and sees none of the repetitions.
    pub fn observed_by(mut self, observer: &'run mut dyn Observer) -> Self {
        self.observers.push(observer);
        self
    }

    /// Adds an observer, if there is one.
    pub fn maybe_observed_by(self, observer: Option<&'run mut impl Observer>) -> Self {
        match observer {
            Some(observer) => self.observed_by(observer),
            None => self,
        }
    }

    /// Saves the time for the digest. The digest in the report then means nothing.
    pub fn without_digest(self) -> Self {
        Self { has_digest: false, ..self }
    }

    /// Simulates the run, and checks the safety rules and the scenario's expectations. A panic of a node
    /// becomes the run's verdict. A run that leaves a part of its scenario [untested](Report::untested) is no
    /// pass.
    pub fn judge(self) -> JudgedRun<'plan> {
        let judges = Judges::new(&self.plan);
        JudgedRun { is_alone: true, ..self.judge_with(judges) }
    }

    /// Makes the run with these judges, which were made for its plan and have seen no records. It counts
    /// as one of many, so it may pass with a part untested.
    pub fn judge_with(mut self, mut judges: Judges) -> JudgedRun<'plan> {
        let default = Options::default();
        let options = self.options.unwrap_or(&default);
        let ended = run_with_judges(&self.plan, self.has_digest, &mut judges, &mut self.observers, options);
        JudgedRun::of_plan(self.plan, judges, ended, options)
    }
}

/// A finished run, which [`Run::judge`] returns. [`JudgedRun::report`] tells all that it showed.
pub struct JudgedRun<'plan> {
    /// The judges, which have seen the whole run.
    pub judges: Judges,
    /// How the run ended. The caller may add what only it knows, such as the scenario's file.
    pub outcome: Outcome,
    plan: Cow<'plan, Plan>,
    /// The options with which the run is repeated.
    options: Options,
    /// Whether no other run can test what this one has missed.
    is_alone: bool,
}

impl<'plan> JudgedRun<'plan> {
    /// A run that these judges have seen. Callers that end a run early or branch it make the run themselves,
    /// and go on from here.
    pub(crate) fn new(
        plan: &'plan Plan,
        judges: Judges,
        ended: Result<End, Panicked>,
        options: &Options,
    ) -> Self {
        Self::of_plan(Cow::Borrowed(plan), judges, ended, options)
    }

    /// Makes a run without looking for causes, and cuts it at the first of the `checkpoints` at which it
    /// `is_decided`.
    pub(crate) fn until_decided(
        plan: &'plan Plan,
        checkpoints: &[Time],
        mut is_decided: impl FnMut(&Judges, Time) -> bool,
    ) -> Self {
        let mut judges = Judges::new(plan).without_causes();
        let mut until = None;
        let ended = run_until_decided(
            plan,
            (plan.seed, true),
            &mut judges,
            &Options::default(),
            checkpoints,
            &mut |judges, now| {
                until = is_decided(judges, now).then_some(now);
                until.is_some()
            },
        );
        Self::new(plan, judges, ended, &Options { until, ..Options::default() })
    }

    /// The time at which it was ended on purpose, if it was.
    pub(crate) const fn until(&self) -> Option<Time> {
        self.options.until
    }

    fn of_plan(
        plan: Cow<'plan, Plan>,
        judges: Judges,
        ended: Result<End, Panicked>,
        options: &Options,
    ) -> Self {
        let outcome = impossible_effects::settle(outcome(&plan, ended, options), &plan, &judges);
        Self { judges, outcome, plan, options: options.again(), is_alone: false }
    }

    /// Everything that the run showed: its verdict, its figures, and the blame for each outage.
    ///
    /// If a safety rule was broken, or a fault may have destroyed data, this simulates the run again to
    /// collect the evidence and to count the lost writes. So keep the report instead of asking twice.
    pub fn report(&self) -> Report {
        self.report_from(self.assess(), Inquiries::default())
    }

    /// The verdict alone, which is much cheaper than a report. For programs that make thousands of runs.
    pub fn assess(&self) -> Assessment {
        let mut assessed = Assessment::new(&self.plan, &self.judges, &self.outcome);
        if self.is_alone {
            assessed.judge_alone();
        }
        assessed
    }

    /// The report for a caller that has assessed the run, and has made inquiries of its own. This adds the
    /// evidence and the lost writes to them.
    pub fn report_from(&self, assessed: Assessment, inquiries: Inquiries) -> Report {
        let lost_writes = lost_writes(&self.plan, &assessed, &self.judges, &self.options);
        let inquiries = Inquiries { evidence: self.evidence(), lost_writes, ..inquiries };
        Report::assemble(&self.plan, &self.judges, &self.outcome, assessed, inquiries)
    }

    /// The last records before the first violation, for which the run is repeated up to there.
    pub(crate) fn evidence(&self) -> Option<Evidence> {
        evidence(&self.plan, &self.judges, &self.options)
    }
}
