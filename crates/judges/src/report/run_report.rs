//! The report on one run.

use super::coverage::Reached;
use super::data_safety::{self, DATA_SAFETY};
use super::evidence::Evidence;
use super::judges::Judges;
use super::verdict::{Livelock, Outcome, RunVerdict, excuse, failures, gravest};
use crate::blame::{self, outage::Outage};
use crate::expect::expectations::{Excuse, Expected, Judgement};
use crate::expect::untested::{Tested, Untested};
use crate::expect::vacuity;
use crate::expect::waivers::{self, Waived, Waiver};
use crate::measure::breakers::OneBreaker;
use crate::measure::counters::Counters;
use crate::measure::elections::{self, Election};
use crate::measure::faults::FaultSpan;
use crate::measure::inboxes::Inbox;
use crate::measure::laggards::Laggard;
use crate::measure::lags::Lag;
use crate::measure::leadership::Leadership;
use crate::measure::metrics::Metrics;
use crate::measure::obstacles::Cause;
use crate::measure::service::Served;
use crate::measure::standstills::{Standstill, StandstillSums};
use crate::measure::statistics::Summary;
use crate::measure::timeline::Timelines;
use crate::words::invocation::{Invocation, arguments_for, option_for, program_for};
use crate::words::{format, parameters};
use serde::Serialize;
use squall_core::check::{Check, Property, Verdict};
use squall_core::collections::{SharedSort, SortedMap};
use squall_core::plan::{Expectation, Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Digest};

/// The report on one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Report {
    /// The scenario's name.
    pub scenario: String,
    /// The scenario's description.
    pub about: String,
    /// The file it was read from.
    pub file: Option<String>,
    /// The seed.
    pub seed: u64,
    /// The implementation that the nodes ran.
    pub implementation: Implementation,
    /// The run's parameters, as names and texts.
    pub parameters: Vec<(&'static str, String)>,
    /// The gravest of all verdicts.
    pub verdict: RunVerdict,
    /// The digest of all records.
    pub digest: Digest,
    /// The verdicts on safety.
    pub checks: Vec<Check>,
    /// The safety rules that were waived.
    pub waivers: Vec<Waiver>,
    /// The run's coverage; none if it was not tracked.
    pub coverage: Option<Reached>,
    /// The results of the plan's expectations, in order.
    pub expectations: Vec<Expected>,
    /// The records before the first violation; none without a violation, or if they were not collected.
    pub evidence: Option<Evidence>,
    /// Why the run shows nothing, such as "no node ever led"; none if it shows something.
    pub lacking: Option<String>,
    /// The parts of the scenario that this run did not test.
    pub untested: Vec<Untested>,
    /// Common mistakes of a new implementation that the run shows, such as a refused start.
    pub mistakes: Vec<String>,
    /// Why the run broke off, if it did.
    pub panicked: Option<String>,
    /// Why it broke off without a panic, if it did.
    pub livelock: Option<Livelock>,
    /// How a repeat of the run differed, if it did.
    pub nondeterminism: Option<String>,
    /// The plan's faults as they happened.
    pub faults: Vec<FaultSpan>,
    /// Whether the run was ended early, so that its expectations don't apply.
    pub cut: bool,
    /// The spans without an effective leader.
    pub elections: Vec<Election>,
    /// The periods with an effective leader.
    pub leaderships: Vec<Leadership>,
    /// The periods in which a node led with a quorum beside the effective leader: a split brain.
    pub rivals: Vec<Leadership>,
    /// The periods in which no client could be served or none was, with their causes. These are phases:
    /// [`ExtendedReport::client_outages`](super::ExtendedReport::client_outages) has the whole outages.
    pub outages: Vec<Outage>,
    /// The members that lacked, at the end, entries that had been committed for longer than the maximum
    /// election timeout.
    pub laggards: Vec<Laggard>,
    /// The periods in which members lagged.
    pub lags: Vec<Lag>,
    /// The names of the scripted faults that never began, each with the reason.
    pub skipped: Vec<(String, &'static str)>,
    /// The service as clients saw it.
    pub service: Served,
    /// Spans with an effective leader in which clients waited for longer than the threshold of the service,
    /// and nothing was committed or done.
    pub standstills: Vec<Standstill>,
    /// The circuit breakers that ever opened, longest open first.
    pub breakers: Vec<OneBreaker>,
    /// The inbox statistics; none if messages cost nothing.
    pub inboxes: Option<Inbox>,
    /// Counts.
    pub counters: Counters,
    /// How much virtual time went by.
    pub simulated: Duration,
    /// How many events were taken from the queue.
    pub events: u64,
    /// Each node's state over time, for pictures; none if it was not tracked. Text and JSON ignore it.
    pub timeline: Option<Timelines>,
}

/// Measurements that differ between machines and between runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Host {
    /// The wall-clock time of the run, in nanoseconds.
    pub wall_ns: u64,
}

/// The results of the expectations that apply to a run.
fn expectations_of(judges: &Judges, checks: &[Check], outcome: &Outcome) -> Vec<Expected> {
    let mut all = judges.expected(outcome.end, checks);
    if outcome.cut {
        // Expectations are about the whole run. Keep only those that excuse a violation.
        all.retain(|it| matches!(it.expectation, Expectation::Violates(_)) && it.verdict == Judgement::Held);
    }
    all
}

impl Report {
    /// The report on a run of `plan` that is over.
    pub fn new(plan: &Plan, judges: &Judges, outcome: Outcome) -> Self {
        let mut report = Self::without_periods(plan, judges, outcome);
        let blamed = report.to_blame(plan, judges.metrics()).blamed(false);
        report.outages = blamed.outages.into_iter().map(|(outage, _)| outage).collect();
        report.lags = blamed.lags.into_iter().map(|(lag, _)| lag).collect();
        report
    }

    /// The same without outages and lags, for `ExtendedReport::new`, which finds these itself.
    pub fn without_periods(plan: &Plan, judges: &Judges, mut outcome: Outcome) -> Self {
        outcome.cut |= outcome.is_at_limit();
        let (metrics, end) = (judges.metrics(), outcome.end);
        let mut checks = judges.verdicts();
        let counters = metrics.counters();
        let expectations = expectations_of(judges, &checks, &outcome);
        let faults = metrics.faults();
        let believed = metrics.first_believed();
        let waivers = waivers::waivers(plan, &faults, believed, metrics.clocks.apart());

        // A run that fails by one of Raft's own rules needs no further reason.
        if failures(&checks, &expectations, &waivers).next().is_none() {
            checks.extend(judges.audit().and_then(|audit| data_safety::broken_by(audit, judges.view())));
        }

        let (skipped, orders) =
            (metrics.faults.skipped(plan), metrics.faults.orders.all(&metrics.memberships));
        let tested =
            Tested { plan, expectations: &expectations, faults: &faults, skipped: &skipped, orders: &orders };
        let untested = tested.untested();
        let service = metrics.service(end);
        let lacking =
            vacuity::lacking(plan, (&counters, &service), &checks, &expectations).filter(|_| !outcome.cut);
        let verdict = gravest(&outcome, (&checks, &expectations, &waivers), lacking.is_some());
        let elections = metrics.elections(end);
        let standstills = metrics.standstills(end);
        let settled = metrics.settled();
        let leaderships = elections::leaderships(&settled.reigns, end);
        let omissions = metrics.mistakes.seen.omissions(plan, &counters);
        Self {
            mistakes: metrics.mistakes.report(plan, &counters, end, omissions),
            scenario: plan.name.clone(),
            about: plan.description(),
            file: outcome.file,
            seed: plan.seed,
            implementation: plan.cluster.implementation,
            parameters: parameters::of(plan),
            verdict,
            digest: outcome.digest,
            checks,
            waivers,
            coverage: None,
            expectations,
            evidence: None,
            lacking: lacking.filter(|_| verdict == RunVerdict::Vacuous),
            untested,
            panicked: outcome.panicked,
            livelock: outcome.livelock,
            nondeterminism: outcome.nondeterminism,
            skipped,
            faults,
            cut: outcome.cut,
            elections,
            leaderships,
            rivals: settled.rivals.all(end),
            outages: Vec::new(),
            laggards: metrics.laggards(end),
            lags: Vec::new(),
            service,
            standstills,
            breakers: metrics.breakers(end),
            inboxes: metrics.inboxes(&outcome.waiting),
            counters,
            simulated: end.since(Time::ZERO),
            events: outcome.events,
            timeline: None,
        }
    }

    /// Takes this as the only run of its scenario. It is no pass then if it left a part untested.
    pub fn judge_alone(&mut self) {
        if let (RunVerdict::Pass, Some(untested)) = (self.verdict, self.untested.first()) {
            (self.verdict, self.lacking) = (RunVerdict::Vacuous, Some(untested.why.clone()));
        }
    }

    /// The parts of the run that blame is found from.
    pub(super) fn to_blame<'a>(&'a self, plan: &'a Plan, metrics: &'a Metrics) -> blame::Run<'a> {
        let Self { faults, elections, leaderships, counters, .. } = self;
        let omissions = metrics.mistakes.seen.omissions(plan, counters);
        blame::Run { plan, metrics, faults, elections, leaderships, omissions, end: self.end() }
    }

    /// When the run ended.
    pub(super) fn end(&self) -> Time {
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

    /// Why and when the run stopped at a limit, if it did. A second line has the options of a run that fits.
    pub fn stop_at_limit(&self) -> Option<&str> {
        self.panicked.as_deref().filter(|message| message.starts_with(Outcome::AT_LIMIT))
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
                self.stop_at_limit().and_then(|stop| stop.lines().next()).or(rule).map(str::to_owned)
            }
            RunVerdict::Expectation => expected(Judgement::Failed),
            RunVerdict::Safety => first.map(|(_, name, violation)| match name {
                DATA_SAFETY => violation.message.clone(),
                _ => format!("{name} at {}", format::rounded(violation.time)),
            }),
            RunVerdict::Panicked => match (&self.panicked, first) {
                (Some(why), _) if self.stop_at_limit().is_none() => {
                    Some(why.lines().next().unwrap_or_default().to_owned())
                }
                (_, first) => {
                    first.map(|(_, _, it)| format!("{} at {}", it.message, format::rounded(it.time)))
                }
            },
            RunVerdict::Livelock => Some(match self.livelock {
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

    /// The command that makes this run again; none if it came from no file.
    pub fn replay(&self) -> Option<String> {
        let until = Invocation::current().until.map_or(String::new(), |time| format!(" --until {time}"));
        Some(self.command("run")? + &until)
    }

    /// The command for the whole run with this subcommand, such as `explain`.
    pub fn command(&self, subcommand: &str) -> Option<String> {
        let events = match self.livelock {
            Some(Livelock::Events(most)) => format!(" --events {most}"),
            _ => Invocation::current().events.map_or(String::new(), |most| format!(" --events {most}")),
        };
        let file = self.file.as_ref()?;
        Some(format!(
            "{} {subcommand} {} --seed {}{}{events}",
            program_for(self.implementation),
            arguments_for(file),
            self.seed,
            option_for(self.implementation)
        ))
    }

    /// Why the violation that this check found is no failure of the run; none if it found none, or if it is
    /// one.
    pub fn excuse(&self, check: &Check) -> Option<Excuse> {
        excuse(check, &self.checks, &self.expectations, &self.waivers)
    }

    /// The checks that found a violation after their rule was waived.
    pub fn waived(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| self.excuse(check) == Some(Excuse::Waived))
    }

    /// The waiver of this check's rule; none if there is none, or the rule was violated before it applied.
    pub fn waiver(&self, check: &Check) -> Option<&Waiver> {
        self.waivers.iter().find(|waiver| check.name != DATA_SAFETY && waiver.covers(check))
    }

    /// For how long there was no effective leader.
    pub fn leaderless(&self) -> Duration {
        self.elections.iter().fold(Duration::ZERO, |sum, election| sum + election.vacant)
    }

    /// A summary of the spans with an effective leader but no progress.
    pub fn standstill_sums(&self) -> StandstillSums {
        StandstillSums::new(&self.standstills)
    }

    /// The time without an effective leader by cause, longest first.
    pub fn causes(&self) -> Vec<(Cause, Duration)> {
        let mut all: SortedMap<Cause, Duration> = SortedMap::new();
        for (cause, time) in self.elections.iter().flat_map(|election| &election.why.shares) {
            let share = all.get_or_default(*cause);
            *share = *share + *time;
        }
        let mut all: Vec<_> = all.into_iter().collect();
        all.sort_shared_by_key(|(_, time)| std::cmp::Reverse(time.nanos()));
        all
    }

    /// The share of the run with an effective leader, for rendering only; `None` of an empty run.
    pub fn leader_availability(&self) -> Option<f64> {
        let (all, without) = (self.simulated.nanos(), self.leaderless().nanos());
        (all > 0).then(|| (all - without.min(all)) as f64 / all as f64)
    }

    /// The share of operations that were done, for rendering only; `None` if clients asked for nothing.
    pub fn client_availability(&self) -> Option<f64> {
        (self.service.invoked > 0).then(|| self.service.done as f64 / self.service.invoked as f64)
    }

    /// A summary of one election phase, over all spans that have it.
    pub fn summary(&self, phase: impl Fn(&Election) -> Option<Duration>) -> Option<Summary> {
        Summary::of(self.elections.iter().filter_map(phase).map(Duration::nanos).collect())
    }
}
