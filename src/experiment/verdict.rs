//! The verdict of many runs: whether they pass, what their failures say of other seeds, and what harmed
//! clients most.
//!
//! **The most serious verdict of a run is that of all.** The one exception is an [`Allowance`], which excuses
//! missed expectations of safe runs, and nothing else.

use super::metric::{DOWNTIME, LONGEST_OUTAGE, MEAN_WAIT, TAIL_LATENCY, WORST_GROUP};
use super::{Metric, is_slower_than_outages};
use serde::Serialize;
use squall_core::statistics::{Interval, Z_95};
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_judges::report::RunVerdict;
use std::collections::BTreeMap;

/// If none of n seeds fails, then with 95 % confidence at most 3 in n do. That says nothing up to this n.
const RULE_OF_THREE: u64 = 3;

/// What the verdict of many runs takes from each.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RunOutcome {
    pub(crate) verdict: RunVerdict,
    pub(crate) digest: Digest,
    /// Whether a safety rule broke. The verdict does not show one that the scenario waives or expects.
    pub(crate) broke_rule: bool,
    pub(crate) lost_writes: bool,
    /// Whether a safety rule could be neither confirmed nor refuted.
    pub(crate) is_undecided: bool,
}

/// The outcomes of the runs of one scenario, counted.
#[derive(Clone, Debug, Default)]
pub(crate) struct Outcomes {
    pub(crate) total: Total,
    pub(crate) allowance: Option<Allowance>,
    pub(crate) runs_by_verdict: BTreeMap<RunVerdict, u64>,
    /// Number of runs that broke a safety rule, with or without an excuse.
    pub(crate) unsafe_runs: u64,
    undecided_runs: u64,
    has_unsafe_pass: bool,
}

/// What some runs say about the share of all seeds that fail. Bounds have 95 % confidence.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum FailureRate {
    /// No run failed, but they are too few for a bound.
    Unbounded,
    /// No run failed, so at most this share of seeds does.
    AtMost(f64),
    /// Some runs failed.
    Within(Interval),
    /// The runs that did not pass only showed too little for a verdict.
    OnlyVacuous,
}

/// What a pass of many runs would otherwise hide.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Caveat {
    /// Runs passed with broken safety rules, which were waived or expected.
    Unsafe,
    /// Runs failed within the allowance.
    AllowedFailures,
}

/// Whether the safety rules held in many runs. A number is one of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SafetyVerdict {
    Held,
    Undecided(u64),
    Violated(u64),
}

impl Outcomes {
    /// Adds a run, and returns whether it failed within the allowance.
    pub(crate) fn add(&mut self, run: RunOutcome) -> bool {
        let is_allowed = self.allowance.as_mut().is_some_and(|allowance| allowance.excuses(run));
        self.total.add_run(run.verdict, run.digest, is_allowed);
        *self.runs_by_verdict.entry(run.verdict).or_default() += 1;

        self.unsafe_runs += u64::from(run.broke_rule);
        self.undecided_runs += u64::from(run.is_undecided);
        self.has_unsafe_pass |= run.broke_rule && run.verdict == RunVerdict::Pass;
        is_allowed
    }

    pub(crate) fn failure_rate(&self) -> FailureRate {
        let Total { runs, failed, .. } = self.total;
        match failed {
            0 if runs <= RULE_OF_THREE => FailureRate::Unbounded,
            0 => FailureRate::AtMost(self.failed_share().high),
            _ if self.runs_by_verdict.get(&RunVerdict::Vacuous) == Some(&failed) => FailureRate::OnlyVacuous,
            _ => FailureRate::Within(self.failed_share()),
        }
    }

    /// The 95 % interval of the share of seeds that fail.
    pub(crate) fn failed_share(&self) -> Interval {
        Interval::of_rate(self.total.failed, self.total.runs, Z_95)
    }

    /// None unless the runs pass.
    pub(crate) fn caveat(&self) -> Option<Caveat> {
        match self.total.passes() {
            true if self.has_unsafe_pass => Some(Caveat::Unsafe),
            true if self.total.failed > 0 => Some(Caveat::AllowedFailures),
            _ => None,
        }
    }

    pub(crate) fn safety(&self) -> SafetyVerdict {
        match (self.unsafe_runs, self.undecided_runs) {
            (0, 0) => SafetyVerdict::Held,
            (0, undecided) => SafetyVerdict::Undecided(undecided),
            (broken, _) => SafetyVerdict::Violated(broken),
        }
    }
}

/// Totals over all runs of a command.
#[derive(Clone, Copy, Debug)]
pub struct Total {
    /// Number of runs.
    pub runs: u64,
    /// Number of failed runs.
    pub failed: u64,
    /// Number of scenarios that were not run.
    pub not_run: u64,
    /// The most serious verdict.
    pub verdict: RunVerdict,
    /// The digests of the runs, folded in their order.
    pub digest: Digest,
}

impl Default for Total {
    fn default() -> Self {
        Self { runs: 0, failed: 0, not_run: 0, verdict: RunVerdict::Pass, digest: Digest::default() }
    }
}

impl Total {
    /// Adds a run.
    pub fn add(&mut self, verdict: RunVerdict, digest: u128) {
        self.runs += 1;
        self.failed += u64::from(verdict != RunVerdict::Pass);
        self.verdict = self.verdict.max(verdict);
        self.digest.fold(&[(digest >> 64) as u64, digest as u64]);
    }

    /// Adds a run. If its failure `is_allowed`, it counts as failed but leaves the verdict as it is.
    pub(crate) fn add_run(&mut self, verdict: RunVerdict, digest: Digest, is_allowed: bool) {
        self.add(if is_allowed { RunVerdict::Pass } else { verdict }, digest.value());
        self.failed += u64::from(is_allowed);
    }

    /// Whether no run failed, or only those that were allowed to.
    pub(crate) fn passes(&self) -> bool {
        self.verdict == RunVerdict::Pass
    }
}

/// How many runs of a scenario may miss expectations, and how many did.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct Allowance {
    pub(crate) share: f64,
    pub(crate) allowed: u64,
    pub(crate) missed: u64,
}

impl Allowance {
    /// Allows this share of the seeds, rounded down.
    pub(crate) fn new(share: f64, seeds: u64) -> Self {
        // Whole numbers keep 29 % of 100 from becoming 28.
        const BILLION: u128 = 1_000_000_000;
        let parts = (share * BILLION as f64).round() as u128;
        Self { share, allowed: (parts * u128::from(seeds) / BILLION) as u64, missed: 0 }
    }

    /// Counts a run, and returns whether its failure is allowed.
    fn excuses(&mut self, run: RunOutcome) -> bool {
        let is_safe = !run.broke_rule && !run.lost_writes && !run.is_undecided;
        let is_excusable = run.verdict == RunVerdict::Expectation && is_safe;

        self.missed += u64::from(is_excusable);
        is_excusable && !self.is_exceeded()
    }

    pub(crate) const fn is_exceeded(self) -> bool {
        self.missed > self.allowed
    }
}

/// What harmed the clients of many runs most.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum MainHarm {
    /// Operations were slower than the outages show.
    SlowService,
    /// A group of clients lacked service for longer than all clients together.
    GroupDowntime,
    Downtime,
    Nothing,
    /// No client asked, so only the time without a leader shows any harm.
    NoClients,
}

/// Takes the `mean` of each metric over the runs, and the time within which an operation has to succeed.
pub(crate) fn main_harm(mean: impl Fn(Metric) -> Option<f64>, deadline: Duration) -> MainHarm {
    let [tail, outage] = [TAIL_LATENCY, LONGEST_OUTAGE].map(|metric| mean(metric).unwrap_or(0.0) as u64);
    if is_slower_than_outages(tail, outage, deadline.nanos()) && mean(MEAN_WAIT).is_some() {
        return MainHarm::SlowService;
    }

    match mean(DOWNTIME) {
        downtime if mean(WORST_GROUP) > downtime => MainHarm::GroupDowntime,
        Some(0.0) => MainHarm::Nothing,
        Some(_) => MainHarm::Downtime,
        None => MainHarm::NoClients,
    }
}
