//! What one failure mode does to the worst group of clients, compared with runs without a fault.

use crate::cluster::demand::Demand;
use crate::cluster::goal::ErrorBudget;
use crate::modes::row_id::RowId;
use crate::run::all_clients::Recovery;
use crate::run::impact::{Impact, WHOLE};
use crate::run::measurement::KEPT_OUTAGES;
use crate::run::observation::Observation;
use serde::{Deserialize, Serialize};
use squall_core::statistics::{mean, median, percentile};
use squall_judges::NOTICEABLE_WAIT;

/// Service is not normal if its availability is this much below that of any run without a fault.
pub(crate) const NOTABLE_LOSS_PPB: u64 = WHOLE / 20;

/// With less than this share of their normal service, clients count as down.
const DOWN: f64 = 0.25;

/// A row has the grade that its runs don't exceed up to this percentile, in tenths of a percent. The very
/// worst of many runs would differ from one table to the next.
const USUAL_PERCENTILE: u64 = 900;

/// How the worst group of clients got through a fault, from best to worst.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServiceGrade {
    /// There was no outage.
    #[default]
    Unaffected,
    /// Normal service returned while the fault lasted.
    ByItself,
    /// Operations kept failing or waiting, or elections went on, until the fault ended.
    Degraded,
    /// There was little or no service until the fault ended, or for too long after it.
    Down,
    /// Service or a member did not return, even with more time.
    Never,
}

/// The figures of a row. Means and medians are those of its runs with a long fault.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct RowImpact {
    /// The median and the maximum of each run's longest outage.
    pub typical_outage_ns: u64,
    pub worst_outage_ns: u64,
    /// The group that had the worst outage, if it has a name.
    pub worst_group: Option<String>,
    /// The mean availability and the mean wait while the fault lasted.
    pub served: f64,
    pub mean_wait_ns: Option<u64>,
    pub course: ServiceGrade,
    pub repeats_elections: bool,
    /// The mean time of service that one such failure takes from the clients of the goal.
    pub cost_ns: u64,
    /// The most time of service that they lost in any run.
    #[serde(default)]
    pub worst_loss_ns: u64,
    /// How many such failures the goal allows in 30 days; none without a goal of availability, or a cost.
    pub allowed_in_30_days: Option<u64>,
    /// If service stays poor while the fault lasts: for how long the goal allows the fault in 30 days.
    pub allowed_in_30_days_ns: Option<u64>,
    /// The share of its usual rate that a sequential caller keeps while the fault lasts, if one was tried.
    pub sequential_share: Option<f64>,
    /// The longest outage and the availability in each of the first runs, for comparisons with a table
    /// that has no measurements.
    #[serde(default)]
    pub outages_ns: Vec<u64>,
    #[serde(default)]
    pub served_ppb: Vec<u64>,
    /// Whether the runs have no impact, so that these are only the nearest figures of all clients together.
    #[serde(skip)]
    pub is_estimated: bool,
}

/// The service in runs without a fault.
pub(crate) struct Normal {
    lowest_served_ppb: u64,
    longest_mean_wait_ns: u64,
    /// The share of the time that is lost anyway.
    lost: f64,
    sequential_rate: Option<f64>,
    /// The longest outage of the goal's clients in any such run.
    pub(crate) longest_outage_ns: Option<u64>,
}

impl ServiceGrade {
    /// The answer to "does it recover?".
    pub const fn words(self) -> &'static str {
        match self {
            Self::Unaffected => "no outage",
            Self::ByItself => "by itself",
            Self::Degraded => "degraded",
            Self::Down => "after the fault",
            Self::Never => "never",
        }
    }
}

impl Normal {
    /// Without any run that has no fault, normal service is flawless.
    pub(crate) fn new(runs: &[(u64, Observation)]) -> Self {
        let calm = || {
            runs.iter().map(|(_, run)| run).filter(|run| {
                run.row == RowId::NoFault && !run.is_thin && run.of_all_clients.recovery != Recovery::Never
            })
        };
        let impacts: Vec<&Impact> = calm().filter_map(|run| run.impact.as_ref()).collect();

        // In older results, the figure of a failed run may include its cold start.
        let served_of = |run: &Observation| {
            let warm = run.impact.as_ref().and_then(|impact| impact.warm_served_ppb);
            warm.or((!run.failed()).then_some(run.of_all_clients.served_ppb))
        };
        let served: Vec<u64> = calm().filter_map(served_of).collect();
        let all_calm = runs.iter().filter(|(_, run)| run.row == RowId::NoFault);
        Self {
            longest_outage_ns: all_calm.map(|(_, run)| run.of_all_clients.longest_outage_ns).max(),
            lowest_served_ppb: impacts.iter().map(|run| run.at_last.served_ppb).fold(WHOLE, u64::min),
            longest_mean_wait_ns: impacts.iter().map(|run| run.at_last.mean_wait_ns).fold(0, u64::max),
            lost: mean(&served).map_or(0.0, |served| 1.0 - served / WHOLE as f64),
            sequential_rate: mean_of(&impacts, |run| run.sequential_rate).filter(|rate| *rate > 0.0),
        }
    }

    fn course_of(&self, run: &Observation) -> Option<ServiceGrade> {
        let Impact { at_last, repeats_elections, outage_ns, is_lasting, .. } = *run.impact.as_ref()?;
        let is_degraded = repeats_elections
            || at_last.served_ppb + NOTABLE_LOSS_PPB < self.lowest_served_ppb
            || at_last.mean_wait_ns > self.longest_mean_wait_ns.saturating_mul(2) + NOTICEABLE_WAIT.nanos();

        // No cluster has to get over a short fault while that lasts.
        Some(if run.of_all_clients.recovery == Recovery::Never {
            ServiceGrade::Never
        } else if run.result.missed.contains(&Demand::Recovery) {
            ServiceGrade::Down
        } else if !run.is_short && (at_last.served_ppb as f64) < self.lowest_served_ppb as f64 * DOWN {
            if is_lasting { ServiceGrade::Never } else { ServiceGrade::Down }
        } else if !run.is_short && is_degraded {
            ServiceGrade::Degraded
        } else if outage_ns > 0 {
            ServiceGrade::ByItself
        } else {
            ServiceGrade::Unaffected
        })
    }
}

impl RowImpact {
    /// Sums up `all` runs of a row, and the `long` ones among them; none if they have no such figures.
    pub(crate) fn new(
        all: &[&Observation],
        long: &[&Observation],
        normal: &Normal,
        budget: Option<ErrorBudget>,
    ) -> Option<Self> {
        let worst = all.iter().filter_map(|run| run.impact.as_ref()).max_by_key(|run| run.outage_ns)?;
        let impacts: Vec<&Impact> = long.iter().filter_map(|run| run.impact.as_ref()).collect();

        // A failed run counts however rare it is, and "no outage" has to hold for all.
        let usual_course =
            percentile(&sorted(long.iter().filter_map(|run| normal.course_of(run))), USUAL_PERCENTILE)?;
        let counted_course = |run: &&Observation| {
            normal
                .course_of(run)
                .map(|course| if run.failed() { course } else { course.min(ServiceGrade::ByItself) })
        };
        let course = all.iter().filter_map(counted_course).fold(usual_course, ServiceGrade::max);

        let lost_anyway = mean_of(&impacts, |run| Some(run.observed_ns))? * normal.lost;
        let cost_ns = (mean_of(&impacts, |run| Some(run.lost_ns))? - lost_anyway).max(0.0) as u64;
        let sequential_rates = mean_of(&impacts, |run| run.sequential_rate).zip(normal.sequential_rate);

        // Such a failure costs more the longer it lasts, and its length is only the choice of the test.
        let is_lasting = matches!(course, ServiceGrade::Degraded | ServiceGrade::Down) && cost_ns > 0;
        let share_lost = mean_of(&impacts, |run| run.fault_ns).map(|fault| (cost_ns as f64 / fault).min(1.0));
        let lasting = budget.zip(share_lost).filter(|_| is_lasting);

        Some(Self {
            typical_outage_ns: median(&sorted(impacts.iter().map(|run| run.outage_ns)))?,
            worst_outage_ns: worst.outage_ns,
            worst_group: worst.group.clone().filter(|_| worst.outage_ns > 0),
            served: mean_of(&impacts, |run| Some(run.during.served_ppb))? / WHOLE as f64,
            mean_wait_ns: Some(mean_of(&impacts, |run| Some(run.during.mean_wait_ns))? as u64)
                .filter(|wait| *wait > 0),
            course,
            repeats_elections: percentile(
                &sorted(impacts.iter().map(|run| run.repeats_elections)),
                USUAL_PERCENTILE,
            )?,
            cost_ns,
            worst_loss_ns: all.iter().flat_map(|run| &run.impact).map(|run| run.lost_ns).max()?,
            allowed_in_30_days: match course {
                // Its cost has no end.
                ServiceGrade::Never => budget.map(|_| 0),
                _ => budget.and_then(|budget| budget.left_in_30_days(normal.lost).checked_div(cost_ns)),
            },
            allowed_in_30_days_ns: lasting.map(|(budget, share)| budget.time_in_30_days(normal.lost, share)),
            outages_ns: impacts.iter().take(KEPT_OUTAGES).map(|run| run.outage_ns).collect(),
            served_ppb: impacts.iter().take(KEPT_OUTAGES).map(|run| run.during.served_ppb).collect(),
            sequential_share: sequential_rates.map(|(rate, usual)| (rate / usual).min(1.0)),
            is_estimated: false,
        })
    }
}

fn mean_of(runs: &[&Impact], figure: fn(&Impact) -> Option<u64>) -> Option<f64> {
    mean(&Vec::from_iter(runs.iter().filter_map(|run| figure(run))))
}

pub(crate) fn sorted<T: Ord>(values: impl Iterator<Item = T>) -> Vec<T> {
    let mut values: Vec<T> = values.collect();
    values.sort_unstable();
    values
}
