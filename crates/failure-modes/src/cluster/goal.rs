//! The expectations of a scenario that still hold once its faults are replaced.
//!
//! One that was written for the times or the results of the scenario's own faults is left out.

use super::demand::Demand;
use super::schedule::Schedule;
use super::share_periods::SharePeriods;
use super::standing_faults::is_standing;
use serde::Serialize;
use squall_core::plan::{Event, Expectation, GroupName, Mix, Moment, Plan, Span, Start};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_judges::Expected;
use std::iter::repeat;
use std::ops::Range;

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
    /// Those that are kept.
    pub expectations: Vec<Expectation>,
    /// The texts of those that are kept, and of the others.
    pub kept: Vec<String>,
    pub left_out: Vec<String>,
    /// The texts of all, in the order of the scenario.
    pub written: Vec<String>,
    /// Whether the scenario has a goal, and all of it is left out.
    pub is_untestable: bool,
    pub(crate) has_load: bool,
    pub(crate) has_writers: bool,
    pub(crate) has_readers: bool,
    pub(crate) has_few_writes: bool,
    /// The time that the scenario measures its shares over; zero if it limits no share.
    pub(crate) length_for_shares: Duration,
    pub(crate) share_periods: SharePeriods,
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
            plan.expectations.iter().partition(|expectation| can_be_tested(**expectation, plan));
        let texts = |all: &[Expectation]| all.iter().map(|one| Expected::text_of(one, plan)).collect();
        let has_load = plan.load().is_some();
        let writes = share_of_writes(plan);
        let shares = expectations.iter().copied().filter(|expectation| limits_share(*expectation));
        let length = |mut expectation: Expectation| match expectation.span_mut() {
            Some(Span::Between(from, to)) => to.since(*from),
            _ => (Time::ZERO + plan.duration).since(plan.clients_start()),
        };
        let length_for_shares = shares.clone().map(length).max().unwrap_or_default();
        let share_periods = SharePeriods::stated(shares, plan);
        Self {
            kept: texts(&expectations),
            left_out: texts(&others),
            written: texts(&plan.expectations),
            is_untestable: expectations.is_empty() && others.into_iter().any(is_goal),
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
    pub fn longest_limit(&self) -> Duration {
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

    /// The longest outage that a demand allows, in nanoseconds; none if it limits something else.
    pub(crate) fn allowed_outage(&self, demand: &Demand, schedule: Schedule) -> Option<u64> {
        let place = self.kept.iter().position(|text| matches!(demand, Demand::Goal(own) if own == text))?;
        match self.expectations[place] {
            Expectation::Downtime { at_most, .. } => at_most.map(Duration::nanos),
            Expectation::Availability { at_least, .. } | Expectation::AvailabilityFor { at_least, .. } => {
                Some((schedule.end.since(schedule.start).nanos() as f64 * (1.0 - at_least?.as_f64())) as u64)
            }
            _ => None,
        }
    }

    /// Whether it limits a share of all clients' service, so that any client who is cut off can miss it.
    pub(crate) fn limits_share_of_all(&self) -> bool {
        self.expectations.iter().any(|one| limits_share(*one) && one.group().is_none())
    }

    pub(crate) fn names(&self, group: GroupName) -> bool {
        self.expectations.iter().any(|one| one.group() == Some(group))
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
}

/// The share of writes among the operations of all clients; none without clients.
fn share_of_writes(plan: &Plan) -> Option<f64> {
    let clients = plan.clients.as_ref()?;
    let of_groups = plan.grouped_clients().map(|(_, group)| group.mix.unwrap_or(clients.mix));
    let mixes = of_groups.chain(repeat(clients.mix)).take(clients.count as usize);

    let share = |Mix { put, get, cas }| (put + cas) as f64 / (put + get + cas) as f64;
    Some(mixes.map(share).sum::<f64>() / f64::from(clients.count))
}

/// Whether an expectation limits a share of the time or of the operations.
pub(crate) const fn limits_share(expectation: Expectation) -> bool {
    use Expectation::{Availability, AvailabilityFor, Latency};
    matches!(expectation, Availability { .. } | AvailabilityFor { .. } | Latency { .. })
}

pub(crate) const fn limits_elections(expectation: Expectation) -> bool {
    matches!(expectation, Expectation::LeaderChanges { .. } | Expectation::TermAtMost(_))
}

/// Whether an expectation says what the cluster should achieve, and not what its faults should do to it.
const fn is_goal(expectation: Expectation) -> bool {
    !expectation.demands_trouble()
        && !matches!(expectation, Expectation::Settled { .. } | Expectation::Never(Event::FaultSkipped))
}

/// Whether an expectation of a plan means anything with other faults.
fn can_be_tested(mut expectation: Expectation, plan: &Plan) -> bool {
    use Expectation::{Count, Downtime, InState, Lag, Members, Progress, Returns};

    // Scripted requests don't come when the drawn faults do.
    let needs_load = limits_share(expectation)
        || matches!(expectation, Downtime { .. } | Progress { .. } | Returns { .. });
    let names_spare =
        matches!(expectation, Lag { node: Some(node), .. } if !plan.cluster.members().contains(node));
    if !is_goal(expectation)
        || names_spare
        || needs_load && plan.clients.as_ref().is_some_and(|clients| clients.only_requests)
    {
        return false;
    }
    if plan.storms.iter().all(|storm| storm.is_automation)
        && plan.faults.iter().all(|fault| is_standing(fault, plan))
    {
        return true;
    }

    // A period in which a fault begins is about getting through faults. Any other follows their times.
    let has_fault = |period: Range<Time>| {
        let mut starts = scheduled_starts(plan).peekable();
        starts.peek().is_none() && period.start == Time::ZERO || starts.any(|start| period.contains(&start))
    };
    let is_timed = expectation.moments_mut().iter().any(|moment| matches!(moment, Moment::At(_)))
        || matches!(expectation.span_mut(), Some(Span::Between(from, to)) if !has_fault(*from..*to));
    !is_timed && !matches!(expectation, Members { .. } | InState { .. } | Lag { .. } | Count { .. })
}

/// The earliest time at which a storm begins, or a fault that has a fixed time.
pub fn first_scheduled_fault(plan: &Plan) -> Option<Time> {
    scheduled_starts(plan).min()
}

fn scheduled_starts(plan: &Plan) -> impl Iterator<Item = Time> {
    let faults = plan.faults.iter().filter_map(|fault| match fault.start {
        Start::At(time) => Some(time),
        Start::When { .. } => None,
    });
    let storms = plan.storms.iter().filter(|storm| !storm.is_automation).map(|storm| storm.during.0);
    faults.chain(storms)
}
