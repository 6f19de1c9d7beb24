//! The figures of one scenario with many seeds, summed up as the runs arrive. `verdict` judges them.
//!
//! Only figures of each run are kept, so that a million seeds fit into memory, and the report of the first
//! one that failed.

pub mod clients;
pub mod course;
pub mod downtime;
pub mod each;
pub mod elections;
pub mod failures;
mod figures;
mod idle;
pub mod intervals;
pub mod periods;
pub mod replication;
pub mod series;
pub mod shares;

pub use figures::Figures;
pub use idle::idle_effects;

use super::metric::BUSY;
use super::verdict::{Outcomes, Total};
use super::{Metric, ServedLoad, Tested, agreeing_with, tested};
use clients::{Groups, Lost};
use course::{MOST_RUNS, ServiceCourse};
use downtime::DowntimeCauses;
use each::OfSeed;
use elections::Elections;
use failures::FailureGroups;
use idle::AlwaysIdle;
use periods::Periods;
use replication::CatchUps;
use serde::{Serialize, Serializer};
use series::{SUMMARISED, Series};
use shares::{MetDespiteOutage, Standstills, Waived, greatest};
use squall_core::plan::{Implementation, Plan};
use squall_core::time::Duration;
use squall_judges::{Cause, PATIENCE};
use squall_language::scenario;
use squall_report::{Effect, Interruption, Report};
use std::collections::BTreeMap;
use std::ops::Range;

/// Number of failed runs that are listed.
pub const LISTED: usize = 10;

/// The runs of one scenario with many seeds.
#[derive(Clone, Debug, Default)]
pub struct Batch {
    pub scenario: String,
    pub file: String,
    pub implementation: Implementation,
    pub seeds: Range<u64>,
    pub tested: Tested,
    /// The scenario without its implementation, so that any program can read it.
    pub scenario_text: String,
    /// Whether the user interrupted the runs.
    pub was_interrupted: bool,
    /// Why else the command has not done all that was asked for.
    pub other_undone: Option<&'static str>,
    pub outcomes: Outcomes,
    /// The time within which an operation has to succeed to count as service.
    pub deadline: Duration,
    /// In the order of [`SUMMARISED`].
    pub series: [Series; SUMMARISED.len()],
    pub elections: Elections,
    /// The periods in which several nodes acted as leader.
    pub two_leaders: Periods,
    pub catch_ups: CatchUps,
    pub downtime: DowntimeCauses,
    /// All periods without an effective leader, for JSON.
    pub vacant: Periods,
    pub met_despite_outage: Option<MetDespiteOutage>,
    pub idle: AlwaysIdle,
    pub terms: Option<(u64, u64)>,
    pub standstills: Standstills,
    pub waived: Waived,
    /// The runs that passed with broken rules, which were waived or expected.
    pub excused: Waived,
    pub unjudged: Option<&'static str>,
    pub lost_writes: Lost,
    pub groups: Groups,
    /// What the faults and defences did in all runs together.
    pub effects: Vec<Effect>,
    /// The service over time in the first runs.
    pub courses: Vec<ServiceCourse>,
    pub busy: Series,
    /// The highest steady rate with service according to probes, and what the runs show about it.
    pub estimated_capacity: Option<u64>,
    pub served_load: ServedLoad,
    pub failures: FailureGroups,
    pub failing: Vec<Figures>,
    pub first: Option<Box<Report>>,
    pub causes: BTreeMap<Cause, CauseSum>,
    /// The rest of the time without a leader: one was effective, but no quorum followed it.
    pub unfollowed: CauseSum,
    pub each: Vec<OfSeed>,
}

/// Time without a leader due to a cause, over all runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct CauseSum {
    /// Time without a leader, in nanoseconds.
    pub time_ns: u64,
    /// Number of periods with this main cause.
    pub spans: u64,
    /// Number of runs with any time due to it.
    pub runs: u64,
}

impl Batch {
    /// A summary without runs, for a plan from this file with these seeds.
    pub fn new(plan: &Plan, file: String, seeds: Range<u64>) -> Self {
        let implementation = plan.cluster.implementation;
        let deadline = plan.deadline().unwrap_or(PATIENCE);
        let mut portable = plan.clone();
        portable.cluster.implementation = Implementation::Squall;
        Self {
            scenario: plan.name.clone(),
            file,
            implementation,
            seeds,
            tested: tested(plan),
            scenario_text: scenario::write(&portable),
            deadline,
            served_load: ServedLoad::new(plan),
            elections: Elections::new(plan.duration),
            ..Self::default()
        }
    }

    /// Adds a run, and keeps the report of the first one that failed. Returns whether the run failed within
    /// the allowance.
    pub fn add(&mut self, run: &Figures, report: Option<Report>) -> bool {
        let seed = run.seed;
        let has_passed = self.outcomes.total.passes();
        let is_allowed = self.outcomes.add(run.outcome());

        for (series, (metric, _)) in self.series.iter_mut().zip(SUMMARISED) {
            series.add(metric, &run.trial, seed);
        }
        self.busy.add(BUSY, &run.trial, seed);
        self.served_load.add(&run.trial);
        self.elections.add(&run.election_record, seed);
        self.two_leaders.add(run.two_leaders.iter().map(|period| Some(period.length().nanos())), seed);
        self.catch_ups.add(&run.catch_ups, seed);
        self.downtime.add(&run.downtime);
        self.vacant.add(run.spans.iter().map(|(_, length)| Some(length.nanos())), seed);
        if !run.met_despite_outage.is_empty() {
            let first = || MetDespiteOutage { runs: 0, seed, why: run.met_despite_outage.clone() };
            self.met_despite_outage.get_or_insert_with(first).runs += 1;
        }

        self.idle.add(&run.idle);
        for effect in &run.effects {
            match self.effects.iter_mut().find(|sum| (&sum.name, sum.action) == (&effect.name, effect.action))
            {
                Some(sum) => sum.add(effect),
                None => self.effects.push(effect.clone()),
            }
        }
        if self.courses.len() < MOST_RUNS {
            self.courses.push(run.course.clone());
        }

        greatest(&mut self.terms, run.terms, seed);
        self.standstills.add(&run.standstills, seed);
        self.waived.add(&run.waived);
        self.excused.add(if run.failed() { &[] } else { &run.trial.broken_rules });
        self.unjudged = self.unjudged.or(run.unjudged);
        self.lost_writes.add(run);
        self.groups.add(run);
        for (cause, time) in &run.causes {
            let sum = self.causes.entry(*cause).or_default();
            sum.time_ns = sum.time_ns.saturating_add(time.nanos());
            sum.runs += 1;
        }
        for (cause, _) in &run.spans {
            self.causes.entry(*cause).or_default().spans += 1;
        }
        for period in &run.unfollowed {
            self.unfollowed.time_ns = self.unfollowed.time_ns.saturating_add(period.length().nanos());
            self.unfollowed.spans += 1;
        }
        self.unfollowed.runs += u64::from(!run.unfollowed.is_empty());
        self.each.push(OfSeed::new(run));
        if run.failed() {
            self.failures.add(run, report.as_ref());

            // The run that fails the scenario is listed first, ahead of those that were allowed to fail.
            let is_decisive = has_passed && !is_allowed;
            self.failing.insert(if is_decisive { 0 } else { self.failing.len() }, run.clone());
            self.failing.truncate(LISTED);
            if self.first.is_none() && !is_allowed {
                self.first = report.map(Box::new);
            }
        }
        is_allowed
    }

    /// The values of one of the [`SUMMARISED`] metrics.
    pub fn series(&self, metric: Metric) -> &Series {
        &self.series[SUMMARISED.iter().position(|(other, _)| *other == metric).expect("it is summarised")]
    }

    /// The capacity to state under these runs.
    pub fn capacity(&self) -> Option<u64> {
        agreeing_with(&[self.served_load], self.estimated_capacity?)
    }

    /// Marks the runs as interrupted.
    pub fn interrupt(&mut self) {
        self.was_interrupted = true;
    }

    /// How far the runs came, if they were interrupted.
    pub fn interruption(&self) -> Option<Interruption> {
        let (runs, planned) = (self.outcomes.total.runs, self.seeds.end - self.seeds.start);
        (self.was_interrupted && runs < planned).then_some(Interruption { runs, planned: Some(planned) })
    }

    /// Why the command has not done all that was asked for, if it has not.
    pub fn undone(&self) -> Option<&'static str> {
        self.interruption().map(|_| "interrupted").or(self.other_undone)
    }

    /// Whether any run failed.
    pub fn failed(&self) -> bool {
        self.outcomes.total.failed > 0
    }

    /// Totals over the runs.
    pub fn total(&self) -> &Total {
        &self.outcomes.total
    }
}

/// Serializes a seed as text, since not every JSON reader keeps 64 bits.
pub fn seed_as_text<S: Serializer>(seed: &u64, to: S) -> Result<S::Ok, S::Error> {
    to.collect_str(seed)
}
