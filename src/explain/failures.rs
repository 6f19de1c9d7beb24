//! What failed in a run beside its safety rules, and the periods behind each failure.

use super::periods::{self, Kind, Period};
use crate::render::text::unserved_group;
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::Change;
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::report::{Expected, ExtendedReport, GroupService, Judgement, Order, OrderState, Task};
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
pub(super) fn all<'a>(plan: &Plan, report: &'a ExtendedReport, periods: &[Period<'a>]) -> Vec<Failed<'a>> {
    let failed = |what: What<'a>, period: Option<(Time, Time)>| {
        let concern = what.concern();
        let is_behind = |it: &&Period<'a>| period.is_some_and(|period| concern.covers(plan, it, period));
        let mut behind: Vec<Period<'a>> = periods.iter().filter(is_behind).copied().collect();
        // Outages while a change waits for a member that lags are rather its consequence.
        if matches!(concern, Concern::Members(_)) && behind.iter().any(|it| it.laggard().is_some()) {
            behind.retain(|it| it.laggard().is_some());
        }
        Failed { what, period, behind }
    };
    let group = report.worst_group().filter(|_| unserved_group(report).is_some());
    let group = group.map(|it| failed(What::Group(it), it.longest.map(|window| (window.from, window.to))));
    let expectations = report.expectations.iter().enumerate().filter(|it| it.1.verdict == Judgement::Failed);
    let expectations = expectations.map(|(place, it)| {
        let shortfall = report.shortfall(place).filter(|it| !it.is_absence);
        failed(What::Expectation(it), shortfall.map(|it| it.period))
    });
    let end = Time::ZERO + report.simulated;
    let orders = failed_orders(plan, report).into_iter().map(|(order, more)| {
        failed(What::Order(order, more), Some((order.from, if order.is_open() { end } else { order.since })))
    });
    group.into_iter().chain(expectations).chain(orders).collect()
}

/// For each fault or storm whose orders failed, the one that took longest and the number of the others; the
/// longest first. Last comes the first refusal, which stands for all.
fn failed_orders<'a>(plan: &Plan, report: &'a ExtendedReport) -> Vec<(&'a Order, usize)> {
    let end = Time::ZERO + report.simulated;
    let source = |order: &Order| order.fault.and_then(|place| report.faults.get(place)).map(|it| it.source);
    let length = |order: &Order| if order.is_open() { end } else { order.since }.since(order.from);
    let has_failed = |order: &&Order| match order.state {
        OrderState::Done => false,
        _ if order.is_open() => length(order) > plan.cluster.raft.election_timeout.1,
        // A storm asks at random, so its refusals mean nothing.
        _ if order.is_refused() => matches!(source(order), Some(FaultSource::Fault(_))),
        _ => true,
    };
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
    pub(super) fn concern(&self) -> Concern {
        use Expectation as It;
        match self {
            Self::Group(_) => Concern::Service,
            Self::Order(order, _) if order.is_refused() => Concern::Nothing,
            Self::Order(order, _) => Concern::Members(awaited_members(order.task)),
            Self::Expectation(expected) => match expected.expectation {
                It::Progress { .. }
                | It::Returns { .. }
                | It::Availability { .. }
                | It::AvailabilityFor { .. }
                | It::Latency { .. }
                | It::Downtime { .. } => Concern::Service,
                It::LeaderWithin { .. } | It::LeaderChanges { .. } | It::TermAtMost(_) => Concern::Leaders,
                It::Lag { node, .. } => Concern::Lags(node),
                It::NoLaggards { .. } => Concern::Lags(None),
                It::NoFailedTransfer { .. } => Concern::Members(NodeSet::EMPTY),
                It::Linearizable | It::ExactlyOnce | It::Violates(_) | It::Members { .. } => Concern::Nothing,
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
        let is_felt = self == Self::Service && period.election.is_some_and(|it| it.why.before.is_some());
        let after = if is_felt { periods::aftermath(plan) } else { Duration::ZERO };
        is_kind && period.from <= to && from <= period.to + after
    }
}
