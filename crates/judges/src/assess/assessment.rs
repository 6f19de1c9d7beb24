//! The verdict on one run, without the parts of a report that take long to find.

use super::data_safety::{self, DATA_SAFETY};
use super::ending::{Ending, Livelock};
use super::judges::Judges;
use super::verdict::{self, Outcome, RunVerdict, failures, gravest};
use crate::expect::expectations::{Excuse, Expected, Judgement, Shortfall};
use crate::expect::untested::{Tested, Untested};
use crate::expect::vacuity;
use crate::expect::waivers::{self, Waived, Waiver};
use crate::measure::counters::Counters;
use crate::measure::elections::{self, Election};
use crate::measure::faults::FaultSpan;
use crate::measure::leadership::Leadership;
use crate::measure::service::Served;
use crate::words::format;
use squall_core::check::mistake::Mistake;
use squall_core::check::{Check, Property, Verdict, Violation};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::Members;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Digest};

/// The verdict on a run, with the few figures that fuzzing, shrinking and tables read.
///
/// These make thousands of runs and print none of them, so they don't pay for a `Report`.
/// Each field is explained at the report's field of the same name.
#[derive(Clone, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "`Report` documents the same fields")]
pub struct Assessment {
    pub verdict: RunVerdict,
    pub digest: Digest,
    pub ending: Ending,
    pub cut: bool,
    pub nondeterminism: Option<String>,
    pub checks: Vec<Check>,
    /// The first mistake behind the first violation that fails the run. A report does not keep it.
    pub first_mistake: Option<Box<Mistake>>,
    pub waivers: Vec<Waiver>,
    /// Nothing is [measured](Expected::measured) for them.
    pub expectations: Vec<Expected>,
    pub lacking: Option<String>,
    pub untested: Vec<Untested>,
    pub mistakes: Vec<String>,
    pub faults: Vec<FaultSpan>,
    pub skipped: Vec<(String, &'static str)>,
    pub elections: Vec<Election>,
    pub leaderships: Vec<Leadership>,
    pub memberships: Vec<(Time, Members)>,
    pub service: Served,
    pub counters: Counters,
    pub simulated: Duration,
    pub events: u64,
}

impl Assessment {
    /// Assesses a run of `plan` that is over.
    pub fn new(plan: &Plan, judges: &Judges, outcome: &Outcome) -> Self {
        let (metrics, end) = (judges.metrics(), outcome.end);
        let cut = outcome.cut || outcome.ending.limit().is_some();
        let (faults, counters, service) = (metrics.faults(), metrics.counters(), metrics.service(end));

        let mut checks = judges.verdicts();
        let waivers = waivers::waivers(plan, &faults, metrics.first_believed(), metrics.clocks.apart());
        let mut expectations = judges.expected(end, &checks);
        if cut {
            // Expectations are about the whole run. Keep only those that excuse a violation.
            expectations.retain(|expected| {
                matches!(expected.expectation, Expectation::Violates(_))
                    && expected.verdict == Judgement::Held
            });
        }

        // A run that fails by one of Raft's own rules needs no further reason.
        if failures(&checks, &expectations, &waivers).next().is_none() {
            checks.extend(judges.audit().and_then(|audit| data_safety::broken_by(audit, judges.view())));
        }

        let (skipped, orders) =
            (metrics.faults.skipped(plan), metrics.faults.orders.all(&metrics.memberships));
        let tested =
            Tested { plan, expectations: &expectations, faults: &faults, skipped: &skipped, orders: &orders };
        let untested = tested.untested();
        let lacking = vacuity::lacking(plan, (&counters, &service), &checks, &expectations).filter(|_| !cut);
        let verdict = gravest(outcome, (&checks, &expectations, &waivers), lacking.is_some());

        let omissions = metrics.mistakes.seen.omissions(plan, &counters);
        let mut assessment = Self {
            verdict,
            digest: outcome.digest,
            ending: outcome.ending.clone(),
            cut,
            nondeterminism: outcome.nondeterminism.clone(),
            checks,
            first_mistake: None,
            waivers,
            expectations,
            lacking: lacking.filter(|_| verdict == RunVerdict::Vacuous),
            untested,
            mistakes: metrics.mistakes.report(plan, &counters, end, omissions),
            faults,
            skipped,
            elections: metrics.elections(end),
            leaderships: elections::leaderships(&metrics.settled().reigns, end),
            memberships: metrics.memberships.clone(),
            service,
            counters,
            simulated: end.since(Time::ZERO),
            events: outcome.events,
        };

        // One record may be a wrong step and do harm. The step then says more about the bug.
        let record = assessment.first_violation().map(|(_, violation)| violation.record);
        let broken = assessment.violations().filter(|(_, violation)| Some(violation.record) == record);
        let mistakes = broken.filter_map(|(rule, _)| judges.first_mistake(rule));
        assessment.first_mistake = mistakes.min_by_key(|mistake| !mistake.is_wrong_step()).map(Box::new);
        assessment
    }

    /// The first violation that fails the run, with the name of its rule. An expected or waived one does not.
    /// If there are several at one record, the first in the order of properties.
    pub fn first_violation(&self) -> Option<(&'static str, &Violation)> {
        self.violations().min_by_key(|(_, violation)| violation.record)
    }

    fn violations(&self) -> impl Iterator<Item = (&'static str, &Violation)> {
        self.checks.iter().filter_map(|check| match &check.verdict {
            Verdict::Violated(violation) if self.excuse(check).is_none() => Some((check.name, violation)),
            _ => None,
        })
    }

    /// Takes this as the only run of its scenario. It is no pass then if it left a part untested.
    pub fn judge_alone(&mut self) {
        if let (RunVerdict::Pass, Some(untested)) = (self.verdict, self.untested.first()) {
            (self.verdict, self.lacking) = (RunVerdict::Vacuous, Some(untested.why.clone()));
        }
    }

    /// When the run ended.
    pub fn end(&self) -> Time {
        Time::ZERO + self.simulated
    }

    /// Whether the verdict is anything but a pass.
    pub fn failed(&self) -> bool {
        self.verdict != RunVerdict::Pass
    }

    /// Whether the run may have lost a write. That takes a broken rule, or a fault that destroys data without
    /// breaking one.
    pub fn may_have_lost_writes(&self) -> bool {
        use ActionKind::{Amnesia, CopyDisk, Diverge, Reinstall, Wipe};
        let is_broken = |check: &Check| {
            matches!(check.verdict, Verdict::Violated(_)) && check.name != Property::Linearizability.name()
        };
        let destroys =
            |fault: &FaultSpan| matches!(fault.action, Amnesia | CopyDisk | Diverge | Reinstall | Wipe);
        let is_misled = self.waivers.iter().any(|waiver| waiver.what == Waived::SafetyOfTheLiving);
        self.service.done > 0
            && (self.checks.iter().any(is_broken) || self.faults.iter().any(destroys) || is_misled)
    }

    /// The reason for the verdict, in a few words; none for a pass.
    pub fn reason(&self) -> Option<String> {
        let failures = self.checks.iter().filter(|check| self.excuse(check).is_none());
        let violated = failures.filter_map(|check| match &check.verdict {
            Verdict::Violated(violation) => Some((violation.record, check.name, violation)),
            _ => None,
        });
        let first = violated.min_by_key(|(record, name, _)| (*record, *name));
        let expected = |verdict| {
            let first = self.expectations.iter().find(|expected| expected.verdict == verdict);
            first.map(|expected| expected.text.clone())
        };
        match self.verdict {
            RunVerdict::Pass => None,
            RunVerdict::Vacuous => expected(Judgement::Vacuous).or_else(|| self.lacking.clone()),
            RunVerdict::Undecided => {
                let mut undecided =
                    self.checks.iter().filter(|it| matches!(it.verdict, Verdict::Undecided(_)));
                let rule = undecided.find(|check| self.waiver(check).is_none()).map(|check| check.name);
                self.ending
                    .limit()
                    .map(|limit| first_line(&limit.to_string()))
                    .or_else(|| rule.map(str::to_owned))
            }
            RunVerdict::Expectation => expected(Judgement::Failed),
            RunVerdict::Safety => first.map(|(_, name, violation)| match name {
                DATA_SAFETY => violation.message.clone(),
                _ => format!("{name} at {}", format::rounded(violation.time)),
            }),
            RunVerdict::Panicked => self.ending.failure().map(first_line).or_else(|| {
                first.map(|(_, _, panic)| format!("{} at {}", panic.message, format::rounded(panic.time)))
            }),
            RunVerdict::Livelock => Some(match self.ending.livelock() {
                Some(Livelock::Events(most)) => {
                    format!(
                        "it took all of its {} events by {}",
                        format::count(most),
                        format::rounded(self.end())
                    )
                }
                _ => format!("time stopped passing at {}", format::rounded(self.end())),
            }),
            RunVerdict::Nondeterminism => Some("a second run made other records".into()),
        }
    }

    /// Why the violation that this check found is no failure of the run; none if it found none, or if it is
    /// one.
    pub fn excuse(&self, check: &Check) -> Option<Excuse> {
        verdict::excuse(check, &self.checks, &self.expectations, &self.waivers)
    }

    /// The checks that found a violation after their rule was waived.
    pub fn waived(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| self.excuse(check) == Some(Excuse::Waived))
    }

    /// The waiver of this check's rule; none if there is none, or the rule was violated before it applied.
    pub fn waiver(&self, check: &Check) -> Option<&Waiver> {
        verdict::waiver(check, &self.waivers)
    }

    /// When the first failed expectation failed, and by how much. The judges are those of this run.
    pub fn shortfall(&self, judges: &Judges) -> Option<Shortfall> {
        let first =
            self.measured(judges).into_iter().find(|expected| expected.verdict == Judgement::Failed)?;
        first.measured.shortfall
    }

    /// The results of the expectations, with the figures behind them.
    pub fn measured(&self, judges: &Judges) -> Vec<Expected> {
        let has_figures = |expected: &Expected| {
            expected.verdict == Judgement::Failed
                || matches!(expected.expectation, Expectation::Lag { .. } | Expectation::Downtime { .. })
        };

        let mut results = self.expectations.clone();
        if let Some(expectations) = &judges.expectations
            && !self.cut
            && results.iter().any(has_figures)
        {
            expectations.measure(&mut results, self.end(), judges.view(), judges.metrics(), &self.checks);
        }
        results
    }
}

fn first_line(text: &str) -> String {
    text.lines().next().unwrap_or_default().to_owned()
}
