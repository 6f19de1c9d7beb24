//! A report together with the facts that `Report` has no fields for.

use super::effects::{self, Effect};
use super::judges::Judges;
use super::lost_writes::LostWrites;
use super::run_report::Report;
use crate::blame::outage::Outage;
use crate::blame::slow_period::SlowPeriod;
use crate::blame::{Blame, Blamed};
use crate::expect::expectations::{Expected, Judgement, Measured, Shortfall};
use crate::measure::catch_ups::CatchUp;
use crate::measure::election_record::ElectionRecord;
use crate::measure::lags::Lag;
use crate::measure::orders::Order;
use crate::measure::service::{
    ClientOutage, ComparableService, GroupService, ServiceFigures, ServiceOverTime, Window,
};
use crate::measure::two_leaders::TwoLeaders;
use crate::measure::utilisation::Utilisation;
use squall_core::check::{Check, Property, Verdict};
use squall_core::plan::Plan;
use squall_core::replica::{Hidden, Members};
use squall_core::time::{Duration, Time};
use std::cmp::Ordering;
use std::ops::Deref;

/// A [`Report`] and further facts about its run. Programs may write out a `Report` field by field, so new
/// facts go here.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExtendedReport {
    /// The report.
    pub report: Report,
    /// The acknowledged writes that were lost; none if there are none, or if they were not counted.
    pub lost_writes: Option<LostWrites>,
    /// What all clients together got.
    pub clients: ServiceFigures,
    /// The whole periods in which they got no service, in order of time.
    pub client_outages: Vec<ClientOutage>,
    /// The service of each named group of clients, then of the clients in no group, then of single clients
    /// that were cut off.
    pub groups: Vec<GroupService>,
    /// The blame for each of the report's outages, in their order; empty if it was not looked for.
    pub blames: Vec<Blame>,
    /// The same for each of its lags.
    pub lag_blames: Vec<Blame>,
    /// The periods outside all outages in which operations kept failing.
    pub slow_periods: Vec<SlowPeriod>,
    /// The members of the cluster, and from when on; empty if they were not tracked.
    pub memberships: Vec<(Time, Members)>,
    /// The membership changes and handovers that nodes were asked for, in that order.
    pub orders: Vec<Order>,
    /// The state that the software does not report.
    pub hidden: Hidden,
    /// What each fault and each defence did. A plain [`Report`] knows only of the skipped faults.
    pub effects: Vec<Effect>,
    /// The cold start, the failovers and the interruptions.
    pub election_record: ElectionRecord,
    /// The times that members took to catch up after they were back.
    pub catch_ups: Vec<CatchUp>,
    /// The periods in which several nodes acted as leader.
    pub two_leaders: Vec<TwoLeaders>,
    /// The service as comparisons count it; none for a plain [`Report`].
    pub comparable: Option<ComparableService>,
    /// The load and the latency in each part of the run.
    pub over_time: ServiceOverTime,
    /// How busy the busiest node was; none if messages cost nothing.
    pub utilisation: Option<Utilisation>,
    /// About how many operations a second would saturate it. That takes further runs, so it is none until
    /// set.
    pub capacity: Option<u64>,
    /// The calls that led to the software's first panic, if it has named them.
    pub traceback: Option<String>,
    /// Whether a rule was broken by an acknowledgement that did not wait for the disk.
    pub has_early_acknowledgement: bool,
    /// The figures behind each of the report's expectations; empty if none has any.
    measured: Vec<Measured>,
}

impl ExtendedReport {
    /// Extends the report that was made from this plan and these judges. A
    /// [`WriteAudit`](super::lost_writes::WriteAudit) finds the lost writes.
    pub fn new(mut report: Report, plan: &Plan, judges: &Judges, lost_writes: Option<LostWrites>) -> Self {
        let (metrics, end) = (judges.metrics(), report.end());
        let Blamed { outages, lags, slow_periods } = report.to_blame(plan, metrics).blamed(true);
        let (blames, lag_blames);
        (report.outages, blames) = outages.into_iter().unzip();
        (report.lags, lag_blames) = lags.into_iter().unzip();
        let (account, election_record) = (metrics.account(end), metrics.election_record(plan, end));
        let compared_from = election_record.start_of_comparison(&account, &report.faults);
        Self {
            lost_writes,
            hidden: judges.hidden(),
            traceback: judges.traceback.clone(),
            has_early_acknowledgement: judges.has_early_acknowledgement(),
            effects: effects::of_run(plan, metrics, &report),
            clients: account.figures(),
            client_outages: account.outages(),
            over_time: account.over_time(),
            utilisation: metrics.utilisation(end),
            capacity: None,
            election_record,
            catch_ups: until_logs_diverged(metrics.catch_ups(end), &report),
            two_leaders: metrics.two_leaders(end),
            comparable: Some(account.comparable_since(plan, &report.faults, compared_from)),
            groups: account.group_services(plan),
            blames,
            lag_blames,
            slow_periods,
            memberships: metrics.memberships.clone(),
            orders: metrics.faults.orders.all(&metrics.memberships),
            measured: if report.cut {
                Vec::new()
            } else {
                judges.measured(end, &report.expectations, &report.checks)
            },
            report,
        }
    }

    /// Whether the software reports the state that a check needs. If not, its verdict is vacuous in every
    /// run.
    pub fn is_observable(&self, check: &Check) -> bool {
        !Property::ALL.into_iter().any(|it| it.name() == check.name && self.hidden.hides(it))
    }

    /// The periods in which a leader was effective, but no quorum followed it, such as behind slow links.
    pub fn unfollowed_periods(&self) -> Vec<Window> {
        self.election_record.outside(&self.elections)
    }

    /// The total length of the [unfollowed periods](Self::unfollowed_periods).
    pub fn unfollowed(&self) -> Duration {
        self.unfollowed_periods().iter().map(Window::length).fold(Duration::ZERO, Duration::saturating_add)
    }

    /// The time without a leader that a quorum followed. It includes the whole of each failover.
    pub fn time_without_leader(&self) -> Duration {
        self.leaderless().saturating_add(self.unfollowed())
    }

    /// The share of the run with such a leader, for rendering only; `None` of an empty run.
    pub fn share_with_leader(&self) -> Option<f64> {
        let all = self.simulated.nanos();
        (all > 0).then(|| all.saturating_sub(self.time_without_leader().nanos()) as f64 / all as f64)
    }

    /// When the expectation at this place failed, and by how much; none if it did not fail.
    pub fn shortfall(&self, place: usize) -> Option<&Shortfall> {
        self.measured.get(place)?.shortfall.as_ref()
    }

    /// The greatest lag that the expectation at this place saw, in entries; none unless it is a `Lag`.
    pub fn greatest_lag(&self, place: usize) -> Option<u64> {
        self.measured.get(place)?.greatest_lag
    }

    /// Each outage beside its blame, in the order of the report.
    pub fn outages_with_blame(&self) -> impl DoubleEndedIterator<Item = WithBlame<'_, Outage>> {
        self.outages.iter().enumerate().map(|(place, outage)| WithBlame {
            period: outage,
            place,
            blame: self.blames.get(place),
        })
    }

    /// The phases that overlap an outage, in order of time.
    pub fn phases_of(&self, outage: &ClientOutage) -> impl Iterator<Item = WithBlame<'_, Outage>> {
        let first = self.outages.partition_point(|phase| phase.from + phase.length <= outage.from);
        let end = self.outages.partition_point(|phase| phase.from < outage.to);
        (first..end).map(|place| WithBlame {
            period: &self.outages[place],
            place,
            blame: self.blames.get(place),
        })
    }

    /// Each `Downtime` that held, but would have failed for writes or for one group alone.
    pub fn met_in_part(&self) -> impl Iterator<Item = &Expected> {
        let all = self.expectations.iter().zip(&self.measured);
        all.filter(|(expected, measured)| expected.verdict == Judgement::Held && measured.hides_wait)
            .map(|(expected, _)| expected)
    }

    /// Each lag beside its blame, in the order of the report.
    pub fn lags_with_blame(&self) -> impl DoubleEndedIterator<Item = WithBlame<'_, Lag>> {
        self.lags.iter().enumerate().map(|(place, lag)| WithBlame {
            period: lag,
            place,
            blame: self.lag_blames.get(place),
        })
    }

    /// The names of the faults that are blamed for the outage at this place, the one with the greatest share
    /// first.
    pub fn outage_faults(&self, place: usize) -> Vec<&str> {
        names(self.blames.get(place), self.outages.get(place).and_then(|it| it.fault.as_deref()))
    }

    /// The same for the lag at this place.
    pub fn lag_faults(&self, place: usize) -> Vec<&str> {
        names(self.lag_blames.get(place), self.lags.get(place).and_then(|it| it.fault.as_deref()))
    }

    /// The group with the longest time without service; of several, the one with the lowest share of
    /// operations done.
    pub fn worst_group(&self) -> Option<&GroupService> {
        let asked = self.groups.iter().filter(|group| group.invoked > 0);
        asked.min_by(|a, b| b.downtime().cmp(&a.downtime()).then_with(|| by_share(a, b)))
    }

    /// The group with the lowest share of operations done.
    pub fn least_served_group(&self) -> Option<&GroupService> {
        self.groups.iter().filter(|group| group.invoked > 0).min_by(|a, b| by_share(a, b))
    }
}

/// An outage or a lag beside its blame.
#[derive(Debug)]
#[non_exhaustive]
pub struct WithBlame<'a, T> {
    /// The outage or the lag.
    pub period: &'a T,
    /// Its place among the report's outages or lags, from 0.
    pub place: usize,
    /// Its blame; none if the report was converted from a plain [`Report`], which keeps no blame.
    pub blame: Option<&'a Blame>,
}

impl<'a, T> WithBlame<'a, T> {
    /// The blame, for callers whose result would be wrong without it.
    ///
    /// # Panics
    /// If the report was converted from a plain [`Report`].
    pub fn expect_blame(&self) -> &'a Blame {
        self.blame.expect("a report that was extended with its judges has the blame for each period")
    }
}

impl<'a> WithBlame<'a, Outage> {
    /// The names of the blamed faults, the one with the greatest share first.
    pub fn faults(&self) -> Vec<&'a str> {
        names(self.blame, self.period.fault.as_deref())
    }
}

impl<'a> WithBlame<'a, Lag> {
    /// The names of the blamed faults, the one with the greatest share first.
    pub fn faults(&self) -> Vec<&'a str> {
        names(self.blame, self.period.fault.as_deref())
    }
}

/// The catch-ups that were over before committed entries were replaced. From then on, reaching an index does
/// not mean to have its entry.
fn until_logs_diverged(mut catch_ups: Vec<CatchUp>, report: &Report) -> Vec<CatchUp> {
    let chain = report.checks.iter().find(|check| check.name == Property::CommittedChain.name());
    if let Some(Check { verdict: Verdict::Violated(violation), .. }) = chain {
        catch_ups.retain(|catch_up| catch_up.to < violation.time);
    }
    catch_ups
}

/// The names of the blamed faults; without a blame only the first.
fn names<'a>(blame: Option<&'a Blame>, first: Option<&'a str>) -> Vec<&'a str> {
    blame.map_or(first.into_iter().collect(), |blame| blame.faults().map(|it| it.name.as_str()).collect())
}

fn by_share(a: &GroupService, b: &GroupService) -> Ordering {
    (u128::from(a.done) * u128::from(b.invoked)).cmp(&(u128::from(b.done) * u128::from(a.invoked)))
}

/// The report without further facts.
impl From<Report> for ExtendedReport {
    fn from(report: Report) -> Self {
        let (client_outages, clients) = report.service.estimate(report.end());
        Self {
            clients,
            client_outages,
            effects: effects::of_skipped_faults(&report),
            election_record: ElectionRecord::estimate(&report.elections),
            catch_ups: Vec::new(),
            two_leaders: Vec::new(),
            comparable: None,
            report,
            lost_writes: None,
            hidden: Hidden::default(),
            traceback: None,
            has_early_acknowledgement: false,
            over_time: ServiceOverTime::default(),
            utilisation: None,
            capacity: None,
            groups: Vec::new(),
            blames: Vec::new(),
            lag_blames: Vec::new(),
            slow_periods: Vec::new(),
            memberships: Vec::new(),
            orders: Vec::new(),
            measured: Vec::new(),
        }
    }
}

impl Deref for ExtendedReport {
    type Target = Report;

    fn deref(&self) -> &Report {
        &self.report
    }
}
