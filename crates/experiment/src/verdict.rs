//! The verdict of many runs: whether they pass, what their failures say of other seeds, and what harmed
//! clients most.
//!
//! **The most serious verdict of a run is that of all.** The one exception is an [`Allowance`], which excuses
//! missed expectations of safe runs, and nothing else. Runs that pass have no verdict together if all of them
//! left the same part of their scenario untested.

use super::metric::{DOWNTIME, LONGEST_OUTAGE, MEAN_WAIT, TAIL_LATENCY, WORST_GROUP};
use super::{Metric, is_slower_than_outages};
use serde::Serialize;
use squall_core::statistics::{Interval, Z_95};
use squall_core::time::Duration;
use squall_core::trace::Digest;
use squall_judges::{RunVerdict, Untested};
use std::collections::BTreeMap;

/// If none of n seeds fails, then with 95 % confidence at most 3 in n do. That says nothing up to this n.
const RULE_OF_THREE: u64 = 3;

/// What the verdict of many runs takes from each.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct RunOutcome<'a> {
    pub(crate) verdict: RunVerdict,
    pub(crate) digest: Digest,
    /// Whether a safety rule broke. The verdict does not show one that the scenario waives or expects.
    pub(crate) broke_rule: bool,
    pub(crate) lost_writes: bool,
    /// Whether a safety rule could be neither confirmed nor refuted.
    pub(crate) is_undecided: bool,
    pub(crate) untested: &'a [Untested],
    /// Whether a fault or a setting waived a safety rule, broken or not.
    pub(crate) has_waiver: bool,
}

/// The outcomes of the runs of one scenario, counted.
#[derive(Clone, Debug, Default)]
pub struct Outcomes {
    pub total: Total,
    pub allowance: Option<Allowance>,
    pub runs_by_verdict: BTreeMap<RunVerdict, u64>,
    /// Number of runs that broke a safety rule, with or without an excuse.
    pub unsafe_runs: u64,
    undecided_runs: u64,
    runs_with_waivers: u64,
    /// Number of runs that passed with a part of the scenario untested.
    pub untested_runs: u64,
    /// The parts that no run has tested.
    never_tested: Vec<Untested>,
    /// Why the runs have no verdict although they passed; set by [`Self::conclude`].
    pub lacking: Option<String>,
}

/// What some runs say about the share of all seeds that fail. Bounds have 95 % confidence.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum FailureRate {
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
pub enum Caveat {
    /// Runs passed with broken safety rules, which were waived or expected.
    Unsafe,
    /// Runs failed within the allowance.
    AllowedFailures,
}

/// Whether the safety rules held in many runs. A number is one of runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SafetyVerdict {
    Held,
    /// No rule broke, but some were not required.
    Waived(u64),
    Undecided(u64),
    Violated(u64),
}

impl Outcomes {
    /// Adds a run, and returns whether it failed within the allowance.
    pub(crate) fn add(&mut self, run: RunOutcome<'_>) -> bool {
        let is_allowed = self.allowance.as_mut().is_some_and(|allowance| allowance.excuses(run));
        let earlier = (self.total.runs > 0).then_some(&self.never_tested[..]);
        self.never_tested = Untested::in_all(earlier.into_iter().chain([run.untested]));
        self.untested_runs += u64::from(run.verdict == RunVerdict::Pass && !run.untested.is_empty());
        self.total.add_run(run.verdict, run.digest, is_allowed);
        *self.runs_by_verdict.entry(run.verdict).or_default() += 1;

        self.unsafe_runs += u64::from(run.broke_rule);
        self.undecided_runs += u64::from(run.is_undecided);
        self.runs_with_waivers += u64::from(run.has_waiver);
        is_allowed
    }

    /// Takes back a pass if too many of the runs that tested the scenario missed expectations. Also does so
    /// if all the `planned` runs left the same part untested, and then returns why.
    pub fn conclude(&mut self, planned: u64) -> Option<&str> {
        if let Some(allowance) = &mut self.allowance {
            allowance.allowed = Allowance::new(allowance.share, planned - self.untested_runs).allowed;
            if allowance.is_exceeded() {
                self.total.verdict = self.total.verdict.max(RunVerdict::Expectation);
            }
        }

        let untested =
            self.never_tested.first().filter(|_| self.total.passes() && self.total.runs == planned)?;
        self.total.verdict = RunVerdict::Vacuous;
        Some(self.lacking.insert(untested.why.clone()))
    }

    /// Number of runs that say something about the share of seeds that fail.
    const fn telling_runs(&self) -> u64 {
        self.total.runs - self.untested_runs
    }

    pub fn failure_rate(&self) -> FailureRate {
        let failed = self.total.failed;
        match failed {
            0 if self.telling_runs() <= RULE_OF_THREE => FailureRate::Unbounded,
            0 => FailureRate::AtMost(self.failed_share().high),
            _ if self.runs_by_verdict.get(&RunVerdict::Vacuous) == Some(&failed) => FailureRate::OnlyVacuous,
            _ => FailureRate::Within(self.failed_share()),
        }
    }

    /// The 95 % interval of the share of seeds that fail, among those that test the whole scenario.
    pub fn failed_share(&self) -> Interval {
        Interval::of_rate(self.total.failed, self.telling_runs(), Z_95)
    }

    /// None unless the runs pass.
    pub fn caveat(&self) -> Option<Caveat> {
        match self.total.passes() {
            true if self.unsafe_runs > 0 => Some(Caveat::Unsafe),
            true if self.total.failed > 0 => Some(Caveat::AllowedFailures),
            _ => None,
        }
    }

    pub fn safety(&self) -> SafetyVerdict {
        match (self.unsafe_runs, self.undecided_runs) {
            (0, 0) if self.runs_with_waivers > 0 => SafetyVerdict::Waived(self.runs_with_waivers),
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
    pub fn add_run(&mut self, verdict: RunVerdict, digest: Digest, is_allowed: bool) {
        self.add(if is_allowed { RunVerdict::Pass } else { verdict }, digest.value());
        self.failed += u64::from(is_allowed);
    }

    /// Whether no run failed, or only those that were allowed to.
    pub fn passes(&self) -> bool {
        self.verdict == RunVerdict::Pass
    }
}

/// How many runs of a scenario may miss expectations, and how many did.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Allowance {
    pub share: f64,
    pub allowed: u64,
    pub missed: u64,
}

impl Allowance {
    /// Allows this share of the seeds, rounded down.
    pub fn new(share: f64, seeds: u64) -> Self {
        // Whole numbers keep 29 % of 100 from becoming 28.
        const BILLION: u128 = 1_000_000_000;
        let parts = (share * BILLION as f64).round() as u128;
        Self { share, allowed: (parts * u128::from(seeds) / BILLION) as u64, missed: 0 }
    }

    /// Counts a run, and returns whether its failure is allowed.
    fn excuses(&mut self, run: RunOutcome<'_>) -> bool {
        let is_safe = !run.broke_rule && !run.lost_writes && !run.is_undecided;
        let is_excusable = run.verdict == RunVerdict::Expectation && is_safe;

        self.missed += u64::from(is_excusable);
        is_excusable && !self.is_exceeded()
    }

    pub const fn is_exceeded(self) -> bool {
        self.missed > self.allowed
    }
}

/// What harmed the clients of many runs most.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MainHarm {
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
pub fn main_harm(mean: impl Fn(Metric) -> Option<f64>, deadline: Duration) -> MainHarm {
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

#[cfg(test)]
mod tests {
    use super::*;
    use RunVerdict::{Expectation, Livelock, Panicked, Pass, Safety, Undecided, Vacuous};
    use squall_judges::Part;

    fn run(verdict: RunVerdict) -> RunOutcome<'static> {
        RunOutcome { verdict, ..RunOutcome::default() }
    }

    fn breaking_a_rule(verdict: RunVerdict) -> RunOutcome<'static> {
        RunOutcome { broke_rule: true, ..run(verdict) }
    }

    /// These runs, each as often as its number says. `allowed` percent of them may miss expectations.
    fn outcomes(allowed: Option<f64>, runs: &[(u64, RunOutcome<'_>)]) -> Outcomes {
        let seeds = runs.iter().map(|(times, _)| times).sum();
        let allowance = allowed.map(|percent| Allowance::new(percent / 100.0, seeds));
        let mut outcomes = Outcomes { allowance, ..Outcomes::default() };
        for &(times, run) in runs {
            for _ in 0..times {
                outcomes.add(run);
            }
        }
        outcomes
    }

    #[test]
    fn the_most_serious_verdict_is_that_of_all() {
        let Total { runs, failed, verdict, .. } =
            outcomes(None, &[(1, run(Vacuous)), (1, run(Safety)), (2, run(Expectation)), (6, run(Pass))])
                .total;
        assert_eq!((runs, failed, verdict), (10, 4, Safety));
    }

    #[test]
    fn missed_expectations_pass_up_to_the_allowance_and_still_count_as_failed() {
        for (allowed, missed, verdict, caveat) in [
            (None, 0, Pass, None),
            (None, 1, Expectation, None),
            (Some(2.0), 0, Pass, None),
            (Some(2.0), 2, Pass, Some(Caveat::AllowedFailures)),
            (Some(2.0), 3, Expectation, None),
            (Some(1.9), 2, Expectation, None),
        ] {
            let all = outcomes(allowed, &[(missed, run(Expectation)), (100 - missed, run(Pass))]);
            assert_eq!((all.total.verdict, all.total.failed, all.caveat()), (verdict, missed, caveat));
        }
    }

    #[test]
    fn an_allowance_excuses_nothing_else_and_is_not_used_up_by_it() {
        for other in [
            run(Vacuous),
            run(Undecided),
            run(Livelock),
            run(Panicked),
            run(Safety),
            breaking_a_rule(Expectation),
            RunOutcome { lost_writes: true, ..run(Expectation) },
            RunOutcome { is_undecided: true, ..run(Expectation) },
        ] {
            let mut all = outcomes(Some(100.0), &[(1, other)]);
            assert_eq!(all.total.verdict, other.verdict, "{other:?}");
            assert!(all.add(run(Expectation)), "{other:?}");
        }
    }

    #[test]
    fn a_share_of_the_seeds_is_exact_and_rounded_down() {
        for tenths in 0..=1_000 {
            for seeds in [1, 99, 100, 1_000, u64::from(u32::MAX)] {
                assert_eq!(
                    Allowance::new(tenths as f64 / 10.0 / 100.0, seeds).allowed,
                    tenths * seeds / 1_000
                );
            }
        }
    }

    #[test]
    fn passes_bound_the_rate_of_failures_by_the_rule_of_three() {
        let rate = |runs| outcomes(None, &[(runs, run(Pass))]).failure_rate();
        assert_eq!([0, 3].map(rate), [FailureRate::Unbounded; 2]);
        assert_eq!([4, 300].map(rate), [0.75, 0.01].map(FailureRate::AtMost));
    }

    #[test]
    fn passes_have_no_verdict_only_if_all_of_them_left_the_same_part_untested() {
        let both = [Part::Faults, Part::Expectations].map(|part| Untested { part, why: format!("{part:?}") });
        let (faults, expectations) = both.split_at(1);
        let leaving = |untested| RunOutcome { untested, ..run(Pass) };

        for (runs, verdict, why) in [
            ([(9, leaving(faults)), (1, leaving(faults))], Vacuous, Some("Faults")),
            ([(9, leaving(&both)), (1, leaving(expectations))], Vacuous, Some("Expectations")),
            ([(9, leaving(faults)), (1, leaving(expectations))], Pass, None),
            ([(9, leaving(faults)), (1, run(Pass))], Pass, None),
            ([(1, run(Pass)), (9, leaving(faults))], Pass, None),
            ([(9, leaving(faults)), (1, RunOutcome { untested: faults, ..run(Safety) })], Safety, None),
            // The seeds that were not run may have tested it.
            ([(4, leaving(faults)), (5, leaving(faults))], Pass, None),
        ] {
            let mut all = outcomes(None, &runs);
            assert_eq!(all.conclude(10), why, "{runs:?}");
            assert_eq!(all.total.verdict, verdict, "{runs:?}");
        }
    }

    #[test]
    fn runs_that_left_a_part_untested_do_not_widen_the_allowance() {
        let untested =
            RunOutcome { untested: &[Untested { part: Part::Faults, why: String::new() }], ..run(Pass) };
        for (missed, verdict) in [(3, Pass), (4, Expectation)] {
            let mut all =
                outcomes(Some(50.0), &[(6, untested), (missed, run(Expectation)), (6 - missed, run(Pass))]);
            assert_eq!((all.conclude(12).is_some(), all.total.verdict), (false, verdict));
        }
    }

    #[test]
    fn runs_that_left_a_part_untested_do_not_tighten_the_bound() {
        let untested = &[Untested { part: Part::Faults, why: String::new() }];
        let rate = |tested| {
            outcomes(None, &[(1_000, RunOutcome { untested, ..run(Pass) }), (tested, run(Pass))])
                .failure_rate()
        };
        assert_eq!([3, 300].map(rate), [FailureRate::Unbounded, FailureRate::AtMost(0.01)]);
    }

    #[test]
    fn vacuous_runs_give_no_rate_unless_others_fail_too() {
        let rate = |missed| {
            outcomes(None, &[(50, run(Pass)), (50 - missed, run(Vacuous)), (missed, run(Expectation))])
                .failure_rate()
        };
        assert_eq!(rate(0), FailureRate::OnlyVacuous);
        for missed in [1, 50] {
            let FailureRate::Within(Interval { low, high }) = rate(missed) else { panic!("{missed}") };
            assert_eq!([low, high].map(|share| (share * 100.0).round()), [40.0, 60.0]);
        }
    }

    #[test]
    fn a_broken_rule_shows_even_if_its_run_passes() {
        let undecided = RunOutcome { is_undecided: true, ..run(Undecided) };
        for (runs, safety, caveat) in [
            ([(9, run(Pass)), (1, run(Livelock))], SafetyVerdict::Held, None),
            (
                [(6, run(Pass)), (4, RunOutcome { has_waiver: true, ..run(Pass) })],
                SafetyVerdict::Waived(4),
                None,
            ),
            ([(8, run(Pass)), (2, undecided)], SafetyVerdict::Undecided(2), None),
            ([(3, breaking_a_rule(Safety)), (7, undecided)], SafetyVerdict::Violated(3), None),
            (
                [(9, breaking_a_rule(Pass)), (1, run(Expectation))],
                SafetyVerdict::Violated(9),
                Some(Caveat::Unsafe),
            ),
        ] {
            let all = outcomes(Some(10.0), &runs);
            assert_eq!((all.safety(), all.caveat()), (safety, caveat));
        }
    }

    #[test]
    fn the_main_harm_is_what_the_downtime_of_all_clients_would_hide() {
        let metrics = [DOWNTIME, LONGEST_OUTAGE, WORST_GROUP, TAIL_LATENCY, MEAN_WAIT];
        for (milliseconds, expected) in [
            (&[0, 0, 0, 1_000, 5][..], MainHarm::Nothing),
            (&[0, 0, 0, 1_001, 5], MainHarm::SlowService),
            (&[0, 0, 0, 1_001], MainHarm::Nothing),
            (&[900, 900, 900, 1_800, 5], MainHarm::Downtime),
            (&[900, 900, 900, 1_801, 5], MainHarm::SlowService),
            (&[900, 900, 901, 10, 5], MainHarm::GroupDowntime),
            (&[], MainHarm::NoClients),
        ] {
            let mean = |metric| {
                let (_, figure) = metrics.iter().zip(milliseconds).find(|(own, _)| **own == metric)?;
                Some(f64::from(*figure) * 1e6)
            };
            assert_eq!(main_harm(mean, Duration::from_secs(1)), expected, "{milliseconds:?}");
        }
    }
}
