//! What becomes of a scenario's expectations once its faults are replaced.
//!
//! - One about the whole run is about the time after the warm-up. Only runs without a fault also judge the
//!   cold start, which would otherwise hide what each fault does.
//! - One about a fault, or about the time after `settle`, is about the drawn fault.
//! - A share also has to hold in the `share_periods`.
//! - A limit to elections holds only where the leader can stay in office.
//! - One that was written for the times or the results of the scenario's own faults is left out.
//!
//! Every run also has to recover: service has to return, and the members have to catch up.

use crate::failure_modes::format::{Recovery};
use crate::failure_modes::draw::drawn_run::{Stage, DrawnRun};
use crate::failure_modes::modes::sizes::{SLOW_WRITE};
use super::catch_up::{CatchUp};
use super::share_periods::{SharePeriods, during};
use super::schedule::{Schedule};
use serde::{Deserialize, Serialize};
use squall_core::plan::{Expectation, Mix, Moment, Plan, Span, Start};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_judges::report::Expected;
use std::iter::repeat;

/// A cluster has recovered if it serves this share. More would accuse one whose links are always poor.
const RECOVERED: f64 = 0.5;

/// With a smaller share of writes, clients may attempt none in the time for recovery.
const FEW_WRITES: f64 = 0.4;

/// The period for which error budgets are usually stated.
const THIRTY_DAYS: Duration = Duration::from_secs(30 * 24 * 3_600);

/// The time without service that a goal of availability allows.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct ErrorBudget {
    pub availability: f64,
    /// The length of the periods that are judged, and what the goal allows in each.
    pub judged_ns: u64,
    pub per_run_ns: u64,
    pub per_30_days_ns: u64,
}

/// The expectations that drawn runs have to meet.
#[derive(Clone)]
pub struct Goal {
    expectations: Vec<Expectation>,
    /// The texts of those that are kept, and of the others.
    pub kept: Vec<String>,
    pub left_out: Vec<String>,
    has_load: bool,
    pub(crate) has_writers: bool,
    pub(crate) has_readers: bool,
    pub(crate) has_few_writes: bool,
    /// The time that the scenario measures its shares over; zero if it limits no share.
    pub(crate) length_for_shares: Duration,
    pub(crate) share_periods: SharePeriods,
}

/// What an expectation of a drawn run stands for. Unlike that expectation, it is the same in all runs.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case", tag = "demand", content = "expectation")]
pub enum Demand {
    /// The scenario's expectation with this text, after the warm-up.
    Goal(String),
    /// The same from the start of the run.
    ColdStart(String),
    /// There is a leader while a node or a site is lost.
    Quorum,
    /// Service returns after the faults.
    Recovery,
    /// Each member catches up after the faults, or is on its way.
    CatchUp,
    /// Files of version 0.1.12 tell only these two apart.
    Unnamed,
    UnnamedColdStart,
}

impl Demand {
    pub(crate) const fn is_of_recovery(&self) -> bool {
        matches!(self, Self::Recovery | Self::CatchUp)
    }

    pub const fn is_of_cold_start(&self) -> bool {
        matches!(self, Self::ColdStart(_) | Self::UnnamedColdStart)
    }

    /// Whether it is an expectation of this kind, such as `Downtime`, after the warm-up.
    pub fn is_goal_of(&self, kind: &str) -> bool {
        matches!(self, Self::Goal(text) if text.starts_with(kind))
    }

    /// Whether it may limit a share, as an `Availability` does.
    pub fn may_be_of_share(&self) -> bool {
        match self {
            Self::Goal(text) | Self::ColdStart(text) => {
                text.starts_with("Availability") || text.starts_with("Latency")
            }
            Self::Unnamed | Self::UnnamedColdStart => true,
            Self::Quorum | Self::Recovery | Self::CatchUp => false,
        }
    }

    /// Whether it is the `other` one, or may stand for it.
    pub fn includes(&self, other: &Self) -> bool {
        match self {
            Self::Unnamed => true,
            Self::UnnamedColdStart => other.is_of_cold_start(),
            _ => self == other,
        }
    }

    /// What a run does that misses it, as in "it ...".
    pub fn failure(&self) -> String {
        match self {
            Self::Goal(text) => format!("misses {text}"),
            Self::ColdStart(text) => format!("misses {text} with its cold start"),
            Self::Quorum => "loses its quorum".into(),
            Self::Recovery => "does not recover in time".into(),
            Self::CatchUp => "leaves a member behind".into(),
            Self::Unnamed | Self::UnnamedColdStart => "misses its goal".into(),
        }
    }
}

impl ErrorBudget {
    /// The nanoseconds that remain for failures if this share of the time is `lost` without any.
    pub(crate) fn left_in_30_days(self, lost: f64) -> u64 {
        self.per_30_days_ns.saturating_sub((THIRTY_DAYS.nanos() as f64 * lost) as u64)
    }

    /// The same as a time in which a further `share` of the service is lost.
    pub(crate) fn time_in_30_days(self, lost: f64, share: f64) -> u64 {
        ((self.left_in_30_days(lost) as f64 / share) as u64).min(THIRTY_DAYS.nanos())
    }
}

impl Goal {
    pub(crate) fn new(plan: &Plan) -> Self {
        let (expectations, others): (Vec<_>, Vec<_>) =
            plan.expectations.iter().partition(|expectation| suits_other_faults(**expectation, plan));
        let texts = |all: &[Expectation]| all.iter().map(|one| Expected::text_of(one, plan)).collect();
        let has_load = plan.clients.is_some() && !plan.extras.only_requests;
        let writes = share_of_writes(plan);
        let shares = expectations.iter().copied().filter(|expectation| limits_share(*expectation));
        let length = |mut expectation: Expectation| match expectation.span_mut() {
            Some(Span::Between(from, to)) => to.since(*from),
            _ => (Time::ZERO + plan.duration).since(plan.extras.clients_start),
        };
        let length_for_shares = shares.clone().map(length).max().unwrap_or_default();
        let share_periods = SharePeriods::stated(shares, plan);
        Self {
            kept: texts(&expectations),
            left_out: texts(&others),
            expectations,
            has_load,
            has_writers: has_load && writes > Some(0.0),
            has_readers: writes.is_some_and(|share| share < 1.0),
            has_few_writes: has_load && writes < Some(FEW_WRITES),
            length_for_shares,
            share_periods,
        }
    }

    /// The longest wait that any expectation allows.
    pub(crate) fn longest_limit(&self) -> Duration {
        self.limits().max().unwrap_or_default()
    }

    /// The waits that its expectations allow.
    pub(crate) fn limits(&self) -> impl Iterator<Item = Duration> {
        self.expectations.iter().filter_map(|expectation| match *expectation {
            Expectation::Downtime { at_most, .. } | Expectation::Latency { at_most, .. } => at_most,
            Expectation::LeaderWithin { bound: within, .. }
            | Expectation::Returns { within, .. }
            | Expectation::NoLeaderWithoutQuorum { within }
            | Expectation::NoLaggards { within } => Some(within),
            _ => None,
        })
    }

    /// What the strictest availability over the whole run allows; none without such a goal.
    pub fn error_budget(&self, schedule: Schedule) -> Option<ErrorBudget> {
        let demanded = self.expectations.iter().filter_map(|expectation| match *expectation {
            Expectation::Availability { at_least, during, .. }
            | Expectation::AvailabilityFor { at_least, during, .. } => {
                at_least.filter(|_| matches!(during, Span::Run | Span::Between(..)))
            }
            _ => None,
        });
        let availability = demanded.map(Rate::as_f64).reduce(f64::max)?;
        let allowed = |time: Duration| (time.nanos() as f64 * (1.0 - availability)).round() as u64;
        let judged = schedule.end.since(schedule.start).min(schedule.share_periods.of_run);
        Some(ErrorBudget {
            availability,
            judged_ns: judged.nanos(),
            per_run_ns: allowed(judged),
            per_30_days_ns: allowed(THIRTY_DAYS),
        })
    }

    /// The time from which all expectations watch. No fault begins earlier.
    pub(crate) fn first_judged(&self) -> Time {
        let beginning = |mut expectation: Expectation| match expectation.span_mut() {
            Some(Span::Between(from, _)) => *from,
            _ => Time::ZERO,
        };
        self.expectations.iter().copied().map(beginning).max().unwrap_or_default()
    }

    /// Whether a long outage can miss it.
    pub fn limits_outages(&self) -> bool {
        self.length_for_shares > Duration::ZERO || self.longest_limit() > Duration::ZERO
    }

    pub fn limits_elections(&self) -> bool {
        self.expectations.iter().copied().any(limits_elections)
    }

    /// The expectations of a run that has its faults, each with what it stands for.
    pub(crate) fn of_run(&self, run: &DrawnRun) -> Vec<(Demand, Expectation)> {
        let Schedule { healed, recovered, .. } = run.schedule;
        let own = || self.kept.iter().cloned().zip(self.expectations.iter().copied());
        let mut all = Vec::new();
        for (text, stated) in own() {
            let Some(whole) = adapted(stated, run) else { continue };

            // A part of the time may have none of the scripted requests.
            let has_parts = limits_share(whole) && self.has_load && !run.is_overload();
            let parts = if has_parts {
                run.in_parts(whole, run.schedule.share_periods.of(stated))
            } else {
                Vec::new()
            };
            all.extend(parts.into_iter().chain([whole]).map(|one| (Demand::Goal(text.clone()), one)));
        }

        // However little the goal asks, a cluster without a quorum misses this.
        if run.test.row().is_about_layout() {
            let bound = Duration::from_nanos(run.schedule.long().nanos() / 2);
            all.push((Demand::Quorum, Expectation::LeaderWithin { bound, after: Moment::Fault(0) }));
        }
        if run.modes.is_empty() {
            let from_start = own().filter(|(_, one)| covers_cold_start(*one));
            all.extend(from_start.map(|(text, one)| (Demand::ColdStart(text), of_cold_start(one, run))));
        }

        // Clients that are tied to a damaged node can't recover, and no cluster could help them.
        let recovery = if self.has_load && !run.leaves_damage() {
            let during = Span::Between(recovered, run.schedule.end_of_sample());
            Expectation::Availability { at_least: Rate::new(RECOVERED), at_most: None, during }
        } else {
            Expectation::LeaderWithin { bound: recovered.since(healed), after: Moment::At(healed) }
        };
        all.push((Demand::Recovery, recovery));

        // Without writes there is nothing to catch up with. A fresh snapshot makes up for the whole absence.
        if self.has_writers && !run.leaves_damage() && run.schedule.caught_up().is_some() {
            let absence = if run.needs_snapshot() { run.schedule.judged } else { run.schedule.long() };
            let within = run.schedule.catch_up.tolerated_lag(absence);
            all.push((Demand::CatchUp, Expectation::NoLaggards { within }));
        }
        all
    }
}

/// The share of writes among the operations of all clients; none without clients.
fn share_of_writes(plan: &Plan) -> Option<f64> {
    let clients = plan.clients.as_ref()?;
    let of_groups = plan.extras.grouped_clients().map(|(_, group)| group.mix.unwrap_or(clients.mix));
    let mixes = of_groups.chain(repeat(clients.mix)).take(clients.count as usize);

    let share = |Mix { put, get, cas }| (put + cas) as f64 / (put + get + cas) as f64;
    Some(mixes.map(share).sum::<f64>() / f64::from(clients.count))
}

/// What an expectation of the scenario means after the warm-up of a run; none if it does not apply.
fn adapted(mut expectation: Expectation, run: &DrawnRun) -> Option<Expectation> {
    let Schedule { start, healed, recovered, end, .. } = run.schedule;
    let share_period = run.schedule.share_periods.of(expectation);
    let last_fault =
        if run.needs_snapshot() { Some(0) } else { (run.plan.faults.len() as u32).checked_sub(1) };
    let has_short_faults = run.stage != Stage::Long || run.plan.faults.len() > run.modes.len();

    if is_defeated_by_test(expectation, run) {
        return None;
    }

    let is_first_election = matches!(expectation, Expectation::LeaderWithin { after: Moment::Start, .. });
    for moment in expectation.moments_mut() {
        *moment = match *moment {
            _ if run.is_overload() || is_first_election => return None,
            Moment::Fault(_) => Moment::Fault(last_fault?),
            Moment::End(_) | Moment::Settle if run.leaves_damage() => return None,
            Moment::End(_) | Moment::Settle => Moment::End(last_fault?),
            fixed => fixed,
        };
    }

    let is_of_safety = expectation.holds().is_some();
    let Some(span) = expectation.span_mut() else {
        return (is_of_safety || !run.is_overload()).then_some(expectation);
    };
    *span = match *span {
        _ if run.is_overload() => Span::Between(recovered, end),
        Span::Run | Span::Between(..) => Span::Between(start, end),
        Span::Settle if run.leaves_damage() => return None,
        Span::Settle => Span::Between(healed, end),
        // No cluster gets over a fault before that fault's end if it is short enough.
        Span::Fault(_) if has_short_faults => Span::Between(start, healed),
        Span::Fault(_) => Span::Fault(last_fault?),
    };
    Some(if run.slows_all() { without_speed(expectation, run.schedule, share_period) } else { expectation })
}

/// An expectation about the whole run, without the time that only samples the recovery. A share covers one
/// period from the start of the clients.
fn of_cold_start(expectation: Expectation, DrawnRun { schedule, plan, .. }: &DrawnRun) -> Expectation {
    let end = match limits_share(expectation) {
        true => schedule.end.min(plan.extras.clients_start + schedule.share_periods.of_run),
        false if schedule.end < schedule.end_of_sample() => schedule.end,
        false => return expectation,
    };
    during(Span::Between(Time::ZERO, end), expectation)
}

/// What is left of an expectation if every operation is slow. Each wait then counts as a short outage, so no
/// Raft keeps its availability. But it need not have one long outage that takes all the time which that
/// allows.
fn without_speed(expectation: Expectation, schedule: Schedule, share_period: Duration) -> Expectation {
    let (clients, limit, during) = match expectation {
        Expectation::Downtime { clients, at_most: Some(limit), during, .. } => (clients, limit, during),
        Expectation::Availability { at_least: Some(share), during, .. }
        | Expectation::AvailabilityFor { at_least: Some(share), during, .. } => {
            let length = if let Span::Between(from, to) = during { to.since(from) } else { schedule.long() };
            let millis = length.min(share_period).as_secs_f64() * 1e3 * (1.0 - share.as_f64());
            (expectation.group(), Duration::from_millis(millis.round() as u64), during)
        }
        _ => return expectation,
    };
    Expectation::Downtime { clients, at_least: None, at_most: Some(limit.max(SLOW_WRITE)), during }
}

/// Whether the test itself would make any cluster miss an expectation.
fn is_defeated_by_test(expectation: Expectation, run: &DrawnRun) -> bool {
    match expectation {
        _ if run.test.row().rules_out_service() => expectation.holds().is_none(),
        // An assumed cost of messages adds to every latency too.
        Expectation::Latency { .. } if run.is_assumed || run.slows_all() => true,
        Expectation::NoLaggards { .. } | Expectation::Lag { .. } | Expectation::InState { .. } => {
            run.leaves_damage()
        }
        _ if limits_elections(expectation) => !run.modes.iter().all(|mode| mode.spares_leader()),
        _ => expectation.group().is_some_and(|group| run.cuts_off(group)),
    }
}

/// Whether an expectation judges the time before the first leader.
fn covers_cold_start(mut expectation: Expectation) -> bool {
    matches!(expectation, Expectation::LeaderWithin { after: Moment::Start, .. })
        || expectation.span_mut() == Some(&mut Span::Run)
}

/// Whether an expectation limits a share of the time or of the operations.
const fn limits_share(expectation: Expectation) -> bool {
    use Expectation::{Availability, AvailabilityFor, Latency};
    matches!(expectation, Availability { .. } | AvailabilityFor { .. } | Latency { .. })
}

const fn limits_elections(expectation: Expectation) -> bool {
    matches!(expectation, Expectation::LeaderChanges { .. } | Expectation::TermAtMost(_))
}

fn suits_other_faults(mut expectation: Expectation, plan: &Plan) -> bool {
    if expectation.demands_trouble() || matches!(expectation, Expectation::Settled { .. }) {
        return false;
    }
    if plan.actions().next().is_none() {
        return true;
    }

    // A period that begins before the faults only leaves out the cold start.
    let first_fault = first_scheduled_fault(plan).unwrap_or_default();
    let is_timed = expectation.moments_mut().iter().any(|moment| matches!(moment, Moment::At(_)))
        || matches!(expectation.span_mut(), Some(Span::Between(from, to)) if !(*from..*to).contains(&first_fault));
    !is_timed
        && !matches!(
            expectation,
            Expectation::Members { .. }
                | Expectation::InState { .. }
                | Expectation::Lag { .. }
                | Expectation::Count { .. }
        )
}

/// The earliest time at which a storm begins, or a fault that has a fixed time.
pub fn first_scheduled_fault(plan: &Plan) -> Option<Time> {
    let faults = plan.faults.iter().filter_map(|fault| match fault.start {
        Start::At(time) => Some(time),
        Start::When { .. } => None,
    });
    let storms = plan.storms.iter().map(|storm| storm.during.0);
    faults.chain(storms).min()
}
