//! What failed in a run beside its safety rules, and the periods behind each failure.

use super::periods::{self, Kind, Period};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::Change;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::{Expected, GroupService, Judgement, Order, OrderState, Task};
use squall_render::text::unserved_group;
use squall_report::Report;
use std::cmp::Reverse;

/// Something that failed.
#[derive(Debug)]
pub(super) struct Failed<'a> {
    pub(super) what: What<'a>,
    /// The time that shows the failure; none if something did not happen at all.
    pub(super) period: Option<(Time, Time)>,
    /// The outages, slow periods and lags in that time that can cause such a failure.
    pub(super) behind: Vec<Period<'a>>,
}

#[derive(Debug)]
pub(super) enum What<'a> {
    /// A group of clients had no service while others had.
    Group(&'a GroupService),
    Expectation(&'a Expected),
    /// A membership change or a handover, and how many more failed in the same way.
    Order(&'a Order, usize),
}

/// The periods that can make something fail.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Concern {
    /// Those that clients feel, also for a while after their end.
    Service,
    /// The outages without a leader.
    Leaders,
    /// The lags of one member or of all.
    Lags(Option<NodeId>),
    /// The outages, and the lags of these members.
    Members(NodeSet),
    /// Any period. It may only have come at the same time.
    Any,
    Nothing,
}

/// All that failed: the service of a group, expectations, then membership changes and handovers.
pub(super) fn all<'a>(plan: &Plan, report: &'a Report, periods: &[Period<'a>]) -> Vec<Failed<'a>> {
    let mut all = Vec::new();

    if let Some(group) = report.worst_group().filter(|_| unserved_group(report).is_some()) {
        let wait = group.longest.map(|window| (window.from, window.to));
        all.push(Failed::new(What::Group(group), wait, plan, periods));
    }

    for expected in &report.expectations {
        if expected.verdict == Judgement::Failed {
            let shortfall = expected.measured.shortfall.as_ref().filter(|shortfall| !shortfall.is_absence);
            let is_judged =
                |period: &&Period<'a>| shortfall.is_some_and(|it| it.admits(period.from, period.to));
            let judged: Vec<Period<'a>> = periods.iter().filter(is_judged).copied().collect();

            let time = shortfall
                .map(|shortfall| (shortfall.period.0.max(shortfall.causes_within.0), shortfall.period.1));
            all.push(Failed::new(What::Expectation(expected), time, plan, &judged));
        }
    }

    for (order, more) in failed_orders(plan, report) {
        let time = (order.from, end_of(order, report));
        all.push(Failed::new(What::Order(order, more), Some(time), plan, periods));
    }
    all
}

impl<'a> Failed<'a> {
    /// A failure that shows in this time, with those of the run's `periods` that can have caused it.
    fn new(what: What<'a>, time: Option<(Time, Time)>, plan: &Plan, periods: &[Period<'a>]) -> Self {
        let concern = what.concern();
        let is_behind = |period: &&Period<'a>| time.is_some_and(|time| concern.covers(plan, period, time));
        let mut behind: Vec<Period<'a>> = periods.iter().filter(is_behind).copied().collect();

        // Outages while a change waits for a member that lags are rather its consequence.
        let is_lag = |period: &Period<'_>| period.laggard().is_some();
        if matches!(concern, Concern::Members(_)) && behind.iter().any(is_lag) {
            behind.retain(is_lag);
        }
        Self { what, period: time, behind }
    }
}

/// When an order ended, or else the run.
fn end_of(order: &Order, report: &Report) -> Time {
    if order.is_open() { Time::ZERO + report.simulated } else { order.since }
}

/// For each fault or storm whose orders failed, the one that took longest and the number of the others; the
/// longest first. Last comes the first refusal, which stands for all.
fn failed_orders<'a>(plan: &Plan, report: &'a Report) -> Vec<(&'a Order, usize)> {
    let source =
        |order: &Order| order.fault.and_then(|place| report.faults.get(place)).map(|fault| fault.source);
    let length = |order: &Order| end_of(order, report).since(order.from);
    let has_failed = |order: &&Order| match order.state {
        OrderState::Done => false,
        _ if order.is_open() => length(order) > plan.cluster.raft.election_timeout.1,
        // A storm asks at random, so its refusals mean nothing.
        _ if order.is_refused() => matches!(source(order), Some(FaultSource::Fault(_))),
        _ => true,
    };

    // Orders are alike if they have one source and one kind of task. All refusals are alike.
    let key =
        |order: &Order| (!order.is_refused()).then(|| (source(order), matches!(order.task, Task::Change(_))));
    let mut all: Vec<(&Order, usize)> = Vec::new();
    for order in report.orders.iter().filter(has_failed) {
        match all.iter_mut().find(|(known, _)| key(known) == key(order)) {
            Some((known, more)) => {
                *more += 1;
                *known = if length(order) > length(known) { order } else { *known };
            }
            None => all.push((order, 0)),
        }
    }

    all.sort_shared_by_key(|(order, _)| (order.is_refused(), Reverse(length(order))));
    all
}

/// The members that have to catch up before an order can be done.
pub(super) fn awaited_members(task: Task) -> NodeSet {
    match task {
        Task::Handover(node)
        | Task::Change(Change::Promote(node) | Change::AddVoter(node))
        | Task::Change(Change::Replace { new: node, .. }) => NodeSet::from_iter([node]),
        Task::Change(Change::SetVoters(voters)) => voters.into(),
        _ => NodeSet::EMPTY,
    }
}

impl What<'_> {
    /// The kinds of periods that can cause this failure.
    pub(super) fn concern(&self) -> Concern {
        match self {
            Self::Group(_) => Concern::Service,
            Self::Order(order, _) if order.is_refused() => Concern::Nothing,
            Self::Order(order, _) => Concern::Members(awaited_members(order.task)),
            Self::Expectation(expected) => match expected.expectation {
                Expectation::Progress { .. }
                | Expectation::Returns { .. }
                | Expectation::Availability { .. }
                | Expectation::AvailabilityFor { .. }
                | Expectation::Latency { .. }
                | Expectation::Downtime { .. } => Concern::Service,
                Expectation::LeaderWithin { .. }
                | Expectation::LeaderChanges { .. }
                | Expectation::TermAtMost(_) => Concern::Leaders,
                Expectation::Lag { node, .. } => Concern::Lags(node),
                Expectation::NoLaggards { .. } => Concern::Lags(None),
                Expectation::NoFailedTransfer { .. } => Concern::Members(NodeSet::EMPTY),
                Expectation::Linearizable
                | Expectation::ExactlyOnce
                | Expectation::Violates(_)
                | Expectation::Members { .. } => Concern::Nothing,
                _ => Concern::Any,
            },
        }
    }
}

impl Concern {
    /// Whether this period can have caused a failure between these times.
    fn covers(self, plan: &Plan, period: &Period<'_>, (from, to): (Time, Time)) -> bool {
        let is_outage = period.kind == Kind::Outage;
        let is_kind = match (self, period.kind) {
            (Self::Service, kind) => !matches!(kind, Kind::Lag(_)),
            (Self::Leaders, _) => period.election.is_some(),
            (Self::Lags(wanted), Kind::Lag(node)) => wanted.is_none_or(|wanted| wanted == node),
            (Self::Members(members), Kind::Lag(node)) => members.contains(node),
            (Self::Members(_), _) => is_outage,
            (Self::Any, _) => true,
            (Self::Lags(_) | Self::Nothing, _) => false,
        };

        // Clients wait in vain for a leader that has gone, but not for one that never was.
        let is_felt =
            self == Self::Service && period.election.is_some_and(|election| election.why.before.is_some());
        let after = if is_felt { periods::aftermath(plan) } else { Duration::ZERO };
        is_kind && period.from <= to && from <= period.to + after
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::plan::{Moment, Operations, Span};
    use squall_core::rng::{Rate, Stream, below};
    use squall_runner::Run;

    /// Three crashes of the leader, and strict expectations about one drawn period.
    fn drawn(seed: u64) -> (Plan, Time, Time) {
        let mut stream = Stream::new(seed, "judged", 0, 0);
        let mut millis = |bound| 1 + below(stream.word(), bound);
        let faults = ["Crash(Leader)", "Partition(isolate: Leader)", "Pause(Random)"].map(|action| {
            format!(r#"(at: "{}ms", for: "{}ms", do: {action})"#, 500 + millis(4_000), millis(1_500))
        });
        let text = format!(
            r#"(format: 1, name: "drawn", duration: "7s", seed: {seed}, cluster: (voters: 3),
                clients: (count: 2, arrival: OpenLoop(rate: {})), faults: [{}])"#,
            millis(30),
            faults.join(", ")
        );
        let (mut plan, _) = squall_language::scenario::read(&text).unwrap();

        let from = Time::ZERO + Duration::from_millis(millis(4_000));
        let to = from + Duration::from_millis(millis(3_000));
        let (during, after, soon) =
            (Span::Between(from, to), Moment::At(from), Duration::from_millis(millis(300)));
        plan.expectations = vec![
            Expectation::Availability { at_least: Some(Rate::ONE), at_most: None, during },
            Expectation::Downtime {
                clients: None,
                of: Operations::All,
                at_least: None,
                at_most: Some(soon),
                during,
            },
            Expectation::Latency {
                of: Operations::All,
                clients: None,
                thousandths: 99_000,
                at_least: None,
                at_most: Some(soon),
                during,
            },
            Expectation::LeaderChanges { at_least: None, at_most: Some(0), during },
            Expectation::Lag { node: None, at_least: None, at_most: Some(3), during },
            Expectation::Progress { during },
            Expectation::LeaderWithin { bound: soon, after },
            Expectation::Returns { within: soon, after, to: None },
        ];
        (plan, from, to)
    }

    #[test]
    fn no_blamed_period_lies_outside_the_time_that_is_judged() {
        let mut blamed = 0;
        for seed in 0..100 {
            let (plan, from, to) = drawn(seed);
            let report = Run::new(&plan).one_of_many().judge().report();
            let periods = periods::all(&report);
            for failed in all(&plan, &report, &periods) {
                let What::Expectation(expected) = failed.what else { continue };
                let has_end = !matches!(
                    expected.expectation,
                    Expectation::LeaderWithin { .. } | Expectation::Returns { .. }
                );
                for period in &failed.behind {
                    assert!(
                        from < period.to && (period.from < to || !has_end),
                        "seed {seed}: {}",
                        expected.text
                    );
                    blamed += 1;
                }
            }
        }
        assert!(blamed > 100, "{blamed}");
    }
}
