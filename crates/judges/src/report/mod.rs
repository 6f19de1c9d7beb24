//! Reports: what a run showed, as one value, and its forms for people and for programs.
//!
//! [`Judges`] watches a run; [`Report`] is made from it when the run is over. All forms show the same numbers. Sums are integers,
//! and floats appear only in rendering. Only [`Host`], which is passed to a form, depends on the machine.

mod blame;
mod breakers;
mod causes;
mod clocks;
mod counters;
mod coverage;
mod elections;
mod emptiness;
mod evidence;
mod expectations;
mod extended;
mod faults;
#[doc(hidden)]
pub mod format;
mod groups;
mod inboxes;
mod interruption;
mod judges;
mod laggards;
mod lags;
mod links;
mod liveness;
mod lost_writes;
mod metrics;
mod mistakes;
mod omissions;
mod orders;
mod outage;
mod outsiders;
mod owed;
#[doc(hidden)]
pub mod parameters;
mod places;
mod reasons;
mod rivals;
mod service;
mod slow_periods;
mod sources;
mod standstills;
mod statistics;
mod strengths;
mod suspect;
mod takings;
mod timeline;

pub use blame::{Awaited, Blame, Share, Source};
pub use breakers::OneBreaker;
pub use causes::{Answer, Candidacy, Cause, Explanation, Reply};
pub use counters::{Breakers, Counters, Denials, FrameFaults, Losses, Rejections};
pub use coverage::{Coverage, Group, Point, Reached};
pub use elections::{Announced, Election, Leadership};
pub use evidence::{Evidence, LastRecords};
#[doc(hidden)]
pub use expectations::Shortfall;
pub use expectations::{Excuse, Expected, Judgement};
pub use extended::ExtendedReport;
pub use faults::FaultSpan;
pub use groups::GroupService;
pub use inboxes::{Inbox, OfNode, Waits};
pub use interruption::Interruption;
pub use judges::Judges;
pub use laggards::Laggard;
pub use lags::Lag;
pub use links::kept_apart;
pub use lost_writes::{LostWrites, WriteAudit};
pub use metrics::{Believed, Metrics};
pub use orders::{Order, OrderState, Task};
pub use outage::Outage;
pub use outsiders::Flooded;
pub use owed::{Waived, Waiver};
pub use reasons::{Aborts, NoChanges, NoTransfers};
pub use service::{Served, Window};
pub use slow_periods::SlowPeriod;
pub use standstills::{Standstill, StandstillSums};
pub use statistics::Summary;
pub use suspect::Suspect;
pub use timeline::{Bucket, Lane, State, Stretch, Timeline, Timelines};

use serde::{Deserialize, Serialize};
use squall_core::check::{Check, Verdict};
use squall_core::collections::{SharedSort, SortedMap};
use squall_core::plan::{Expectation, Implementation, Plan};
use squall_core::property::Property;
use squall_core::time::{Duration, Time};
use squall_core::trace::Digest;
use std::fmt;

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
    /// The periods in which no client could be served or none was, with their causes.
    pub outages: Vec<Outage>,
    /// The members that lacked, at the end, entries that had been committed for longer than the maximum election timeout.
    pub laggards: Vec<Laggard>,
    /// The periods in which members lagged.
    pub lags: Vec<Lag>,
    /// The names of the scripted faults that never began, each with the reason.
    pub skipped: Vec<(String, &'static str)>,
    /// The service as clients saw it.
    pub service: Served,
    /// Spans with an effective leader in which clients waited for longer than the threshold of the service, and nothing was
    /// committed or done.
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

/// The facts about a run that only its runner knows.
#[derive(Clone, Debug, Default)]
pub struct Outcome {
    /// The file that the scenario was read from.
    pub file: Option<String>,
    /// The digest of all records.
    pub digest: Digest,
    /// When the run ended.
    pub end: Time,
    /// How many events were taken from the queue.
    pub events: u64,
    /// Why the run broke off, if it did: the message of the panic.
    pub panicked: Option<String>,
    /// Why it broke off without a panic, if it did.
    pub livelock: Option<Livelock>,
    /// Whether it was ended early, on purpose.
    pub cut: bool,
    /// How a repeat of the run differed, if it did.
    pub nondeterminism: Option<String>,
    /// How many messages wait in the inbox of each node at the end; none where there are no inboxes.
    pub waiting: Vec<u64>,
}

/// Why a run has no end of its own.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Livelock {
    /// Time stopped: events kept happening at one instant.
    Instant,
    /// It took as many events as it was allowed.
    Events(u64),
}

/// Measurements that differ between machines and between runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Host {
    /// The wall-clock time of the run, in nanoseconds.
    pub wall_ns: u64,
}

/// The verdict on a run: the gravest thing that happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RunVerdict {
    /// All checks and expectations held.
    Pass,
    /// Nothing happened that could show whether an expectation holds, or the run shows nothing at all: nobody led or was served.
    Vacuous,
    /// It could not be decided whether a safety property that is owed held.
    Undecided,
    /// The run did not do as was expected of it.
    Expectation,
    /// Time stopped because events kept happening at one instant, or the run took more events than allowed.
    Livelock,
    /// The software under test panicked, and broke no other rule; or the run broke off.
    Panicked,
    /// A safety property was violated.
    Safety,
    /// A second run of the same scenario and seed differed: no verdict can be relied on.
    Nondeterminism,
}

impl fmt::Display for RunVerdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Pass => "pass",
            Self::Vacuous => "vacuous",
            Self::Undecided => "undecided",
            Self::Expectation => "expectation failed",
            Self::Livelock => "livelock",
            Self::Panicked => "panicked",
            Self::Safety => "safety violated",
            Self::Nondeterminism => "nondeterminism",
        })
    }
}

/// The verdict on a run: the gravest thing that happened. `is_empty` is whether it shows nothing.
fn gravest(
    outcome: &Outcome,
    (checks, expectations, waivers): (&[Check], &[Expected], &[Waiver]),
    is_empty: bool,
) -> RunVerdict {
    let is_failure = |check: &Check| {
        matches!(check.verdict, Verdict::Violated(_))
            && excuse(check, checks, expectations, waivers).is_none()
    };
    let is_undecided = |check: &Check| {
        matches!(check.verdict, Verdict::Undecided(_)) && !waivers.iter().any(|waiver| waiver.covers(check))
    };
    let mut failures = checks.iter().filter(|check| is_failure(check)).peekable();
    let is_broken = failures.peek().is_some();
    let is_panic_alone = failures.all(|check| check.name == Property::SoundImplementation.name());
    let any = |verdict| expectations.iter().any(|expected| expected.verdict == verdict);
    if outcome.nondeterminism.is_some() {
        RunVerdict::Nondeterminism
    } else if is_broken && !is_panic_alone {
        RunVerdict::Safety
    } else if is_broken || outcome.panicked.is_some() {
        RunVerdict::Panicked
    } else if outcome.livelock.is_some() {
        RunVerdict::Livelock
    } else if any(Judgement::Failed) {
        RunVerdict::Expectation
    } else if checks.iter().any(is_undecided) {
        RunVerdict::Undecided
    } else if any(Judgement::Vacuous) || is_empty {
        RunVerdict::Vacuous
    } else {
        RunVerdict::Pass
    }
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
        let blamed = blame::Run::new(plan, judges.metrics(), &report).blamed(false);
        report.outages = blamed.outages.into_iter().map(|(outage, _)| outage).collect();
        report.lags = blamed.lags.into_iter().map(|(lag, _)| lag).collect();
        report
    }

    /// The same without outages and lags, for [`ExtendedReport::new`], which finds these itself.
    #[doc(hidden)]
    pub fn without_periods(plan: &Plan, judges: &Judges, outcome: Outcome) -> Self {
        let (metrics, end) = (judges.metrics(), outcome.end);
        let checks = judges.verdicts();
        let counters = metrics.counters();
        let expectations = expectations_of(judges, &checks, &outcome);
        let faults = metrics.faults();
        let believed = metrics.first_believed();
        let waivers = owed::waivers(plan, &faults, believed, metrics.clocks.apart());
        let service = metrics.service(end);
        let lacking =
            emptiness::lacking(plan, (&counters, &service), &checks, &expectations).filter(|_| !outcome.cut);
        let verdict = gravest(&outcome, (&checks, &expectations, &waivers), lacking.is_some());
        let elections = metrics.elections(end);
        let standstills = metrics.standstills(end);
        let settled = metrics.settled();
        let leaderships = elections::leaderships(&settled.reigns, end);
        let omissions = metrics.mistakes.seen.omissions(plan, &counters);
        Self {
            mistakes: metrics.mistakes.report(plan, &counters, end, omissions),
            scenario: plan.name.clone(),
            about: plan.about.clone(),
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
            panicked: outcome.panicked,
            livelock: outcome.livelock,
            nondeterminism: outcome.nondeterminism,
            skipped: metrics.faults.skipped(plan),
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

    /// When the run ended.
    fn end(&self) -> Time {
        Time::ZERO + self.simulated
    }

    /// Whether the verdict is anything but a pass.
    pub fn failed(&self) -> bool {
        self.verdict != RunVerdict::Pass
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
                undecided.find(|check| self.waiver(check).is_none()).map(|check| check.name.into())
            }
            RunVerdict::Expectation => expected(Judgement::Failed),
            RunVerdict::Safety => first.map(|(_, name, violation)| format!("{name} at {}", violation.time)),
            RunVerdict::Panicked => match (&self.panicked, first) {
                (Some(why), _) => Some(why.lines().next().unwrap_or_default().to_owned()),
                (None, first) => first.map(|(_, _, it)| format!("{} at {}", it.message, it.time)),
            },
            RunVerdict::Livelock => Some(match self.livelock {
                Some(Livelock::Events(most)) => {
                    format!("it took all of its {} events by {}", format::count(most), self.simulated)
                }
                _ => format!("time stopped passing at {}", self.simulated),
            }),
            RunVerdict::Nondeterminism => Some("a second run made other records".into()),
        }
    }

    /// The command that makes this run again; none if it came from no file.
    pub fn replay(&self) -> Option<String> {
        self.command("run")
    }

    /// The same with another subcommand, such as `explain`.
    #[doc(hidden)]
    pub fn command(&self, subcommand: &str) -> Option<String> {
        let events = match self.livelock {
            Some(Livelock::Events(most)) => format!(" --events {most}"),
            _ => String::new(),
        };
        let file = self.file.as_ref()?;
        Some(format!(
            "{} {subcommand} {} --seed {}{}{events}",
            self.implementation.program(),
            shell_word(file),
            self.seed,
            option_of_other(self.implementation)
        ))
    }

    /// Why the violation that this check found is no failure of the run; none if it found none, or if it is one.
    pub fn excuse(&self, check: &Check) -> Option<Excuse> {
        excuse(check, &self.checks, &self.expectations, &self.waivers)
    }

    /// The checks that found a violation after their rule was waived.
    pub fn waived(&self) -> impl Iterator<Item = &Check> {
        self.checks.iter().filter(|check| self.excuse(check) == Some(Excuse::Waived))
    }

    /// The waiver of this check's rule; none if there is none, or the rule was violated before it applied.
    pub fn waiver(&self, check: &Check) -> Option<&Waiver> {
        self.waivers.iter().find(|waiver| waiver.covers(check))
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

/// Why the violation that this check found is no failure of the run; none if it found none, or if it is one.
fn excuse(check: &Check, checks: &[Check], expected: &[Expected], waivers: &[Waiver]) -> Option<Excuse> {
    let is_waived =
        || matches!(check.verdict, Verdict::Violated(_)) && waivers.iter().any(|waiver| waiver.covers(check));
    expectations::excuse(check, checks, expected).or_else(|| is_waived().then_some(Excuse::Waived))
}

/// The suffix " with NAME" for an implementation; empty for Squall's own.
pub fn with_other(implementation: Implementation) -> String {
    implementation.other().map_or(String::new(), |name| format!(" with {name}"))
}

/// The `--implementation` option to append to a command line; empty for Squall's own.
pub fn option_of_other(implementation: Implementation) -> String {
    implementation.other().map_or(String::new(), |name| format!(" --implementation {}", shell_word(name)))
}

/// A file's name as one word of a command line.
pub fn shell_word(name: &str) -> String {
    let is_plain = |c: char| c.is_alphanumeric() || "/._-+:,@%=".contains(c);
    // A single dash is standard input.
    let option = if name != "-" && name.starts_with('-') { "./" } else { "" };
    if !name.is_empty() && name.chars().all(is_plain) {
        format!("{option}{name}")
    } else {
        format!("'{option}{}'", name.replace('\'', r"'\''"))
    }
}
