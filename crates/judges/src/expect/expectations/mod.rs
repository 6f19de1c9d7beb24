//! Judges a run's expectations by its records alone.
//!
//! Records become [happenings](happenings), which every expectation may count; the totals are known at the
//! end. The happenings of an instant are counted when time moves on: only then is it known which faults began
//! and ended in it. A span contains its beginning and not its end, so an instant lies in it or doesn't,
//! whatever the order of the records.
//!
//! | expectation | judged by |
//! |---|---|
//! | `LeaderWithin` | the effective leaders, while a quorum follows them |
//! | `LeaderChanges` | the effective leaders, as the elections have them |
//! | `Progress`, `NoProgress` | requests for commands, and first commits of their entries |
//! | `Returns`, `Availability`, `Latency`, `Downtime` | the account of service |
//! | `Settled` | effective leaders, requests, what the core commits and applies, and that account |
//! | `NoLaggards`, `Lag` | what each member applies |
//! | `NoFailedTransfer` | transfers, roles, the ends of logs, and whatever disturbs a cluster |
//! | `NoLeaderWithoutQuorum` | the messages that reach leaders |
//! | `InState` | the states that nodes enter and leave |
//! | `Members` | the membership of the latest leader |
//! | `TermAtMost`, `Sometimes`, `Never`, `Count` | events |
//! | `Linearizable`, `ExactlyOnce`, `Violates` | the checkers' verdicts |
//!
//! **An expected violation excuses its consequences.** A property first violated by the same record or a
//! later one does not fail the run, since a cluster that broke one rule can't be held to the others. Earlier
//! violations are failures.

mod availability;
mod downtime;
mod event_stream;
mod events;
mod lag;
mod laggards;
mod latency;
mod leaders;
mod limits;
mod members;
mod moments;
mod premises;
mod progress;
mod quorums;
mod requests;
mod returns;
mod settled;
mod shortfall;
mod states;
mod subject;
mod transfers;
mod unstated_premises;
mod words;

use crate::measure::elections::Reign;
use crate::measure::metrics::Metrics;
use crate::measure::service::{Account, Selection};
use crate::words::format::rounded;
use availability::Availability;
use downtime::Downtime;
pub(crate) use event_stream::{Happening, Happenings, What};
use events::{Count, Sighted, Terms};
use lag::Lag;
use laggards::NoLaggards;
use latency::Latency;
use leaders::{LeaderChanges, LeaderWithin};
use limits::Limits;
use moments::Moments;
use premises::Premises;
use progress::Progress;
use quorums::Quorums;
use returns::Returns;
use serde::Serialize;
use settled::Settled;
pub use shortfall::{Measured, Shortfall};
use squall_core::check::{Check, Verdict};
use squall_core::plan::{Expectation, Plan, Property};
use squall_core::replica::{Members, ReadBy};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};
use squall_core::view::View;
use states::InState;
use std::sync::Arc;
use subject::Subject;
use transfers::Transfers;
use unstated_premises::UnstatedPremises;

/// The result of an expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expected {
    /// The expectation.
    pub expectation: Expectation,
    /// The expectation as a scenario writes it.
    pub text: String,
    /// Whether the run did as expected.
    pub verdict: Judgement,
    /// The evidence for the verdict.
    pub why: String,
    /// The step at which it failed, such as "no leader", if it has several.
    pub failed_step: Option<&'static str>,
    /// The figures behind the verdict.
    pub measured: Measured,
}

impl Expected {
    /// An expectation of this plan as a scenario writes it.
    pub fn text_of(expectation: &Expectation, plan: &Plan) -> String {
        words::text(expectation, &plan.faults)
    }

    /// The failed expectation, with the failed step if it has several.
    pub fn failure(&self) -> String {
        match self.failed_step {
            Some(step) => format!("{}: {step}", self.text),
            None => self.text.clone(),
        }
    }
}

/// Whether a run did as expected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Judgement {
    /// It did.
    Held,
    /// It did not.
    Failed,
    /// Nothing happened in it that could show it: no pass.
    Vacuous,
    /// It did not have to: a premise did not hold, nothing tested it, or the leader had a lasting fault.
    Waived,
}

/// Why a violation of safety is no failure of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Excuse {
    /// It was expected.
    Expected,
    /// It first showed in the same record as the first expected violation, or later.
    Consequence,
    /// The rule was waived, because one of its assumptions was broken.
    Waived,
}

/// Why an expectation didn't hold.
enum Miss {
    Failed(String),
    /// An expectation with several steps has failed at this one.
    FailedAt(settled::RecoveryStage, String),
    Vacuous(String),
    Waived(String),
}

/// The evidence that an expectation held, or why it did not.
type Judged = Result<String, Miss>;

/// Held or failed, with the same evidence either way.
fn held_if(holds: bool, why: String) -> Judged {
    if holds { Ok(why) } else { Err(Miss::Failed(why)) }
}

/// Observes a run to judge its plan's expectations.
#[derive(Clone, Debug)]
pub(crate) struct Expectations {
    watches: Vec<(Expectation, String, Subject, Watch)>,
    premises: Premises,
    unstated_premises: Option<UnstatedPremises>,
    moments: Moments,
    happenings: Happenings,
    /// The instant whose happenings are still in `pending`.
    instant: Time,
    pending: Vec<Happening>,
    /// Whether an expectation needs the records themselves.
    looks_closely: bool,
    /// Whether one is about transfers or quorums, and needs further records.
    watches_leaders: bool,
    /// Whether one is about the events that scenarios name. If not, they are skipped.
    counts_events: bool,
    /// Whether there is an effective leader.
    is_led: bool,
    /// The minimum election timeout.
    election_timeout: Duration,
    /// The plan, if `LeaderWithin` needs the record of elections.
    plan: Option<Arc<Plan>>,
}

/// The state kept for an expectation.
#[derive(Clone, Debug)]
enum Watch {
    LeaderWithin(LeaderWithin),
    Progress(Progress),
    Returns(Returns),
    Settled(Box<Settled>),
    NoLaggards(Box<NoLaggards>),
    Availability(Availability),
    LeaderChanges(LeaderChanges),
    Terms(Terms),
    Transfers(Transfers),
    Quorums(Box<Quorums>),
    Latency(Latency),
    Downtime(Downtime),
    Lag(Box<Lag>),
    InState(Box<InState>),
    Members(Members),
    Count(Count),
    Sighted(Sighted),
    Holds(Property),
    Violates(Property),
}

/// The facts of a finished run.
struct Run<'a> {
    end: Time,
    view: &'a View,
    /// The minimum election timeout.
    election_timeout: Duration,
    moments: &'a Moments,
    account: &'a Account<'a>,
    reigns: &'a [Reign],
    /// The same, but nobody leads while no quorum follows the leader. Only `LeaderWithin` has them.
    followed: &'a [Reign],
    checks: &'a [Check],
    subject: &'a Subject,
}

impl<'a> Run<'a> {
    /// The operations of the clients that the expectation is about.
    fn operations(&self) -> Selection<'a> {
        self.subject.select(self.account.all())
    }
}

impl Expectations {
    /// The expectations of this plan; none if it has none.
    pub(crate) fn new(plan: &Plan) -> Option<Self> {
        let watch = |it: &Expectation| {
            (*it, words::text(it, &plan.faults), Subject::new(*it, plan), Watch::new(*it, plan))
        };
        (!plan.expectations.is_empty()).then(|| Self {
            watches: plan.expectations.iter().map(watch).collect(),
            premises: Premises::new(plan),
            unstated_premises: UnstatedPremises::new(plan),
            moments: Moments::new(plan),
            happenings: Happenings::new(plan.cluster.nodes(), plan.cluster.raft.reads.by == ReadBy::Log)
                .with_arrivals(plan.expectations.iter().any(|it| matches!(it, Expectation::Settled { .. }))),
            instant: Time::ZERO,
            pending: Vec::new(),
            is_led: false,
            counts_events: plan.expectations.iter().any(|it| {
                matches!(it, Expectation::Count { .. } | Expectation::Sometimes(_) | Expectation::Never(_))
            }),
            watches_leaders: plan.expectations.iter().any(|it| {
                matches!(it, Expectation::NoFailedTransfer { .. } | Expectation::NoLeaderWithoutQuorum { .. })
            }),
            looks_closely: !plan.premises.is_empty()
                || plan.expectations.iter().any(|it| {
                    matches!(
                        it,
                        Expectation::Settled { .. }
                            | Expectation::NoLaggards { .. }
                            | Expectation::Lag { .. }
                            | Expectation::InState { .. }
                    )
                }),
            election_timeout: plan.cluster.raft.election_timeout.0,
            plan: (plan.expectations.iter().any(|it| matches!(it, Expectation::LeaderWithin { .. })))
                .then(|| Arc::new(plan.clone())),
        })
    }

    /// The reigns of leaders that a quorum followed; empty if no expectation needs them.
    fn followed(&self, reigns: &[Reign], metrics: &Metrics, end: Time) -> Vec<Reign> {
        let of_plan = |plan: &Plan| metrics.election_record(plan, end).followed(reigns, end);
        self.plan.as_deref().map(of_plan).unwrap_or_default()
    }

    /// The result of each expectation in a run that ended with this `account`, given its measurements and the
    /// checkers' verdicts.
    pub(crate) fn judged(
        &self,
        account: &Account<'_>,
        view: &View,
        metrics: &Metrics,
        checks: &[Check],
    ) -> Vec<Expected> {
        let mut settled = self.clone();
        settled.settle();
        let (election_timeout, moments) = (self.election_timeout, &settled.moments);
        let (end, reigns) = (account.end(), &metrics.settled().reigns);
        let followed = &self.followed(reigns, metrics, end);
        let judged = |(expectation, text, subject, watch): &(Expectation, String, Subject, Watch)| {
            let run =
                Run { end, view, election_timeout, moments, account, reigns, followed, checks, subject };
            let (verdict, failed_step, why) = match self.judge(*expectation, watch, &run) {
                Ok(why) => (Judgement::Held, None, why),
                Err(Miss::Failed(why)) => (Judgement::Failed, None, why),
                Err(Miss::FailedAt(step, why)) => (Judgement::Failed, Some(step.label()), why),
                Err(Miss::Vacuous(why)) => (Judgement::Vacuous, None, why),
                Err(Miss::Waived(why)) => (Judgement::Waived, None, why),
            };
            Expected {
                expectation: *expectation,
                text: text.clone(),
                verdict,
                why,
                failed_step,
                measured: Measured::default(),
            }
        };
        settled.watches.iter().map(judged).collect()
    }

    fn judge(&self, expectation: Expectation, watch: &Watch, run: &Run<'_>) -> Judged {
        self.premises.check(run)?;
        match &self.unstated_premises {
            Some(unstated) => unstated.excuse(expectation, watch.judge(run)),
            None => watch.judge(run),
        }
    }

    #[inline(never)]
    fn take(&mut self, record: &Record) {
        if record.time > self.instant {
            if !self.pending.is_empty() {
                self.settle();
            }
            self.instant = record.time;
        }
        self.moments.take(record);
        self.happenings.take(record, &mut self.pending);
        // A request that arrives without a leader proves nothing: its client may give it up.
        self.pending.pop_if(|last| last.what == What::Reached && !self.is_led);
    }

    /// Sets whether there is an effective leader when the next record comes.
    #[inline]
    pub(crate) fn led(&mut self, is_led: bool) {
        self.is_led = is_led;
    }

    #[cold]
    fn look_closely(&mut self, view: &View, record: &Record) {
        self.premises.take(record, &self.moments);
        for (.., watch) in &mut self.watches {
            match watch {
                Watch::Settled(it) if Settled::concerns(&record.body) => it.take(view, record),
                Watch::NoLaggards(it) => it.take(record),
                Watch::InState(it) => it.take(record, &self.moments),
                Watch::Lag(it) => it.take(view, record, &self.moments),
                _ => {}
            }
        }
    }

    #[cold]
    fn watch_leaders(&mut self, view: &View, record: &Record) {
        for (.., watch) in &mut self.watches {
            match watch {
                Watch::Transfers(it) => it.take(view, record),
                Watch::Quorums(it) => it.take(view, record),
                _ => {}
            }
        }
    }

    /// Counts what happened at the instant that is over.
    fn settle(&mut self) {
        let counts = |it: &&Happening| self.counts_events || !matches!(it.what, What::Event(_));
        for happening in self.pending.iter().filter(counts) {
            for (_, _, subject, watch) in &mut self.watches {
                if subject.includes(happening.node) {
                    watch.take(happening, &self.moments);
                }
            }
        }
        self.pending.clear();
    }

    /// Takes the next record. The view shows the nodes just before it.
    #[inline(always)]
    pub(crate) fn observe(&mut self, view: &View, record: &Record) {
        let changes_state = matches!(record.body, Body::StateChanged { .. });
        if (changes_state || Settled::concerns(&record.body)) && self.looks_closely {
            self.look_closely(view, &record.apart());
        }
        if let Body::FaultStarted { source, .. } = record.body
            && let Some(unstated) = &mut self.unstated_premises
        {
            unstated.fault_begins((source, record.time), self.watches.iter().map(|watch| watch.0), view);
        }
        if (Transfers::concern(&record.body) || Quorums::concern(&record.body)) && self.watches_leaders {
            self.watch_leaders(view, &record.apart());
        }
        if Happenings::concern(&record.body) && !self.happenings.knows(&record.body) {
            self.take(&record.apart());
        }
    }
}

impl Watch {
    fn new(expectation: Expectation, plan: &Plan) -> Self {
        match expectation {
            Expectation::LeaderWithin { bound, after } => Self::LeaderWithin(LeaderWithin { bound, after }),
            Expectation::Progress { during } => Self::Progress(Progress::new(true, during)),
            Expectation::NoProgress { during } => Self::Progress(Progress::new(false, during)),
            Expectation::Returns { within, after, to } => {
                Self::Returns(Returns::new(within, after, to, plan))
            }
            Expectation::Availability { at_least, at_most, during }
            | Expectation::AvailabilityFor { at_least, at_most, during, .. } => {
                Self::Availability(Availability::new(Limits { at_least, at_most, during }, plan))
            }
            Expectation::LeaderChanges { at_least, at_most, during } => {
                Self::LeaderChanges(LeaderChanges(Limits { at_least, at_most, during }))
            }
            Expectation::Settled { within } => Self::Settled(Box::new(Settled::new(within, plan))),
            Expectation::NoLaggards { within } => Self::NoLaggards(Box::new(NoLaggards::new(within, plan))),
            Expectation::Latency { of, thousandths, at_least, at_most, during, .. } => {
                Self::Latency(Latency { of, thousandths, limits: Limits { at_least, at_most, during } })
            }
            Expectation::Downtime { at_least, at_most, during, .. } => {
                let limits = Limits { at_least, at_most, during };
                Self::Downtime(Downtime::new(limits, expectation, plan))
            }
            Expectation::Lag { node, at_least, at_most, during } => {
                Self::Lag(Box::new(Lag::new(node, Limits { at_least, at_most, during }, plan)))
            }
            Expectation::Count { event, at_least, at_most, during, .. } => {
                Self::Count(Count::new(event, Limits { at_least, at_most, during }))
            }
            Expectation::NoFailedTransfer { within } => Self::Transfers(Transfers::new(within, plan)),
            Expectation::NoLeaderWithoutQuorum { within } => {
                Self::Quorums(Box::new(Quorums::new(within, plan)))
            }
            Expectation::Members { voters, learners } => {
                let wanted = Members { voters, learners: learners.unwrap_or_default(), ..Members::default() };
                Self::Members(wanted)
            }
            Expectation::InState { state, nodes, at_least, at_most, lasting, during } => {
                let limits = Limits { at_least, at_most, during };
                Self::InState(Box::new(InState::new((state, nodes), limits, lasting, plan)))
            }
            Expectation::TermAtMost(bound) => Self::Terms(Terms::new(bound)),
            Expectation::Sometimes(event) => Self::Sighted(Sighted::new(true, event)),
            Expectation::Never(event) => Self::Sighted(Sighted::new(false, event)),
            Expectation::Linearizable => Self::Holds(Property::Linearizability),
            Expectation::ExactlyOnce => Self::Holds(Property::ExactlyOnce),
            Expectation::Violates(property) => Self::Violates(property),
        }
    }

    fn take(&mut self, happening: &Happening, moments: &Moments) {
        match self {
            Self::Progress(it) => it.take(happening, moments),
            Self::Count(it) => it.take(happening, moments),
            Self::Settled(it) => it.reached(happening),
            Self::Terms(it) => it.take(happening),
            Self::Sighted(it) => it.take(happening),
            Self::LeaderWithin(_)
            | Self::LeaderChanges(_)
            | Self::NoLaggards(_)
            | Self::Transfers(_)
            | Self::Quorums(_)
            | Self::Lag(_)
            | Self::InState(_)
            | Self::Members(..)
            | Self::Returns(_)
            | Self::Availability(_)
            | Self::Latency(_)
            | Self::Downtime(_)
            | Self::Holds(_)
            | Self::Violates(_) => {}
        }
    }

    fn judge(&self, run: &Run<'_>) -> Judged {
        match self {
            Self::LeaderWithin(it) => it.judge(run),
            Self::Progress(it) => it.judge(run),
            Self::Returns(it) => it.judge(run),
            Self::Settled(it) => it.judge(run),
            Self::NoLaggards(it) => it.judge(run),
            Self::Availability(it) => it.judge(run),
            Self::LeaderChanges(it) => it.judge(run),
            Self::Latency(it) => it.judge(run),
            Self::Downtime(it) => it.judge(run),
            Self::InState(it) => it.judge(run),
            Self::Lag(it) => it.judge(run),
            Self::Members(wanted) => members::judge(*wanted, run.view),
            Self::Count(it) => it.judge(run),
            Self::Terms(it) => it.judge(),
            Self::Transfers(it) => it.judge(run),
            Self::Quorums(it) => it.judge(),
            Self::Sighted(it) => it.judge(),
            Self::Holds(property) => judge_property(*property, true, run.checks),
            Self::Violates(property) => judge_property(*property, false, run.checks),
        }
    }
}

/// Judges the expectation that a property holds, or that it is violated.
fn judge_property(property: Property, should_hold: bool, checks: &[Check]) -> Judged {
    let verdict = checks.iter().find(|check| check.name == property.name()).map(|check| &check.verdict);
    let (has_held, why) = match verdict {
        Some(Verdict::Violated(violation)) => {
            let how_often = words::times(violation.count);
            (false, format!("{how_often}, first at {}, record {}", rounded(violation.time), violation.record))
        }
        Some(Verdict::Held(examined)) => {
            (true, format!("it held each time that it was examined: {}", words::times(*examined)))
        }
        Some(Verdict::Undecided(_)) => {
            return Err(Miss::Vacuous("it could not be decided whether it held".into()));
        }
        None if property == Property::SoundImplementation => (true, "no process panicked".into()),
        Some(Verdict::Vacuous) | None => return Err(Miss::Vacuous("it was never examined".into())),
    };
    held_if(has_held == should_hold, why)
}

/// Why the violation that this check found is no failure of the run; none if it found none, or if it is one.
pub(crate) fn excuse(check: &Check, checks: &[Check], expectations: &[Expected]) -> Option<Excuse> {
    let violated = |check: &Check| match &check.verdict {
        Verdict::Violated(violation) => Some(violation.record),
        _ => None,
    };
    let is_expected = |check: &Check| {
        expectations.iter().any(
            |it| matches!(it.expectation, Expectation::Violates(property) if property.name() == check.name),
        )
    };
    let record = violated(check)?;
    let first = checks.iter().filter(|check| is_expected(check)).filter_map(violated).min()?;
    match is_expected(check) {
        true => Some(Excuse::Expected),
        false => (record >= first).then_some(Excuse::Consequence),
    }
}
