//! One yardstick for all sides of a comparison.
//!
//! The figures of a single run depend on its cluster in three ways, each of which can make a worse cluster
//! look better. So compared runs are measured anew:
//!
//! - Operations are late after one threshold, and not by each run's own latency.
//! - The cold start is a metric of its own, and no part of the others.
//! - A leader is missing throughout a failover, even if it has not noticed that nobody follows it.

use super::{Recovery, ServiceTimes, Trial, Trials};
use serde::{Deserialize, Serialize};
use squall_core::time::Duration;
use squall_judges::{ComparableService, ElectionRecord, ServiceByThreshold};
use squall_report::Report;

/// The way in which all runs of a comparison are measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Yardstick {
    /// Operations are late after this time; none if no run has any.
    pub late_after_ns: Option<u64>,
}

/// The figures of a run by each yardstick that a comparison may choose, under their keys in reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Comparable {
    from_ns: u64,
    #[serde(default)]
    pub(super) last_trigger_ns: u64,
    leaderless_ns: u64,
    longest_leaderless_ns: u64,
    latency_mean_ns: Option<u64>,
    latency_p99_ns: Option<u64>,
    /// The lowest threshold comes first, and the run's own last.
    by_threshold: Vec<ByThreshold>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ByThreshold {
    late_after_ns: u64,
    done: u64,
    #[serde(flatten)]
    service: ServiceTimes,
    worst_group_downtime_ns: Option<u64>,
    recovery: Option<Recovery>,
    #[serde(default)]
    ends_in_outage: bool,
}

impl Comparable {
    /// The figures of a whole run.
    pub fn of(report: &Report) -> Self {
        let service = &report.comparable;
        let mut comparable = Self::new(service, &report.election_record);
        for (figures, measured) in comparable.by_threshold.iter_mut().zip(&service.by_threshold) {
            figures.recovery = Recovery::after(measured.last_outage, report);
        }
        comparable
    }

    /// The figures without the recovery.
    pub(super) fn new(service: &ComparableService, record: &ElectionRecord) -> Self {
        let leaderless = record.leaderless_since(service.from).map(Duration::nanos);

        let by_threshold = |measured: &ServiceByThreshold| ByThreshold {
            late_after_ns: measured.late_after.nanos(),
            done: measured.figures.done,
            service: ServiceTimes::new(&measured.figures),
            worst_group_downtime_ns: measured.worst_group.map(Duration::nanos),
            recovery: None,
            ends_in_outage: measured.last_outage.is_some_and(|outage| outage.is_lasting),
        };
        Self {
            from_ns: service.from.nanos(),
            last_trigger_ns: service.last_trigger.nanos(),
            leaderless_ns: leaderless.clone().sum(),
            longest_leaderless_ns: leaderless.max().unwrap_or(0),
            latency_mean_ns: service.mean_latency.map(Duration::nanos),
            latency_p99_ns: service.tail_latency.map(Duration::nanos),
            by_threshold: service.by_threshold.iter().map(by_threshold).collect(),
        }
    }

    /// The service after the cold start by the run's own threshold, and the operations that succeeded in it.
    pub(super) fn own_service(&self) -> Option<(ServiceTimes, u64)> {
        self.by_threshold.last().map(|figures| (figures.service, figures.done))
    }

    /// The yardsticks by which the run was measured. The last one is its own.
    fn yardsticks(&self) -> Vec<Yardstick> {
        let thresholds = self.by_threshold.iter().map(|figures| Some(figures.late_after_ns));
        let without_operations = self.by_threshold.is_empty().then_some(None);
        thresholds.chain(without_operations).map(|late_after_ns| Yardstick { late_after_ns }).collect()
    }
}

impl Yardstick {
    /// The yardstick for these sides; none if a run lacks the figures for one.
    pub fn for_sides<'a>(sides: impl IntoIterator<Item = &'a Trials>) -> Option<Self> {
        Self::for_trials(sides.into_iter().flat_map(|trials| &trials.0))
    }

    /// The one with the lowest threshold among those of these runs; none if a run has none.
    pub fn for_trials<'a>(trials: impl Iterator<Item = &'a Trial>) -> Option<Self> {
        let own = |trial: &Trial| trial.yardstick.or_else(|| trial.comparable.as_ref()?.yardsticks().pop());
        let all: Vec<Self> = trials.map(own).collect::<Option<_>>()?;
        Some(Self { late_after_ns: all.iter().filter_map(|own| own.late_after_ns).min() })
    }

    /// The run by this yardstick.
    pub(crate) fn measure(self, trial: &Trial) -> Trial {
        let mut trial = trial.clone();
        self.apply(&mut trial);
        trial
    }

    /// The same for a run from a report, which has only some thresholds; none if it lacks this one.
    pub fn measure_stored(self, trial: &Trial) -> Option<Trial> {
        // A run without operations has the same figures by any threshold.
        let fits = |known: &Self| *known == self || known.late_after_ns.is_none();
        let known = trial.comparable.as_ref()?.yardsticks().into_iter().find(fits)?;
        Some(known.measure(trial))
    }

    /// Measures all these sides by one yardstick. It may be called again after further runs.
    pub fn align<'a>(sides: impl IntoIterator<Item = &'a mut Trials>) {
        let sides = Vec::from_iter(sides);
        if let Some(yardstick) = Self::for_sides(sides.iter().map(|side| &**side)) {
            sides.into_iter().flat_map(|side| &mut side.0).for_each(|trial| yardstick.apply(trial));
        }
    }

    fn apply(self, trial: &mut Trial) {
        trial.set_cold_start_apart();
        let Some(comparable) = &trial.comparable else { return };
        trial.yardstick = Some(self);

        let is_chosen = |figures: &&ByThreshold| Some(figures.late_after_ns) == self.late_after_ns;
        if let Some(figures) = comparable.by_threshold.iter().find(is_chosen) {
            let latency_p50_ns = trial.service.and_then(|service| service.latency_p50_ns);
            trial.service = Some(ServiceTimes { latency_p50_ns, ..figures.service });
            trial.begun = figures.service.operations;
            trial.done = figures.done;
            trial.worst_group = figures.worst_group_downtime_ns;
            trial.recovery = figures.recovery;
            trial.ends_in_outage = figures.ends_in_outage;
        }
    }

    pub fn late_after(self) -> Option<Duration> {
        self.late_after_ns.map(Duration::from_nanos)
    }

    /// The sentence that states only its threshold, if it has one.
    pub fn threshold_words(self) -> Option<String> {
        Some(format!("In all runs, operations are late after {}.", self.late_after()?))
    }

    /// The sentence that states it.
    pub fn words(self) -> String {
        match self.late_after() {
            Some(threshold) => {
                format!(
                    "Operations are late after {threshold}, which can make an outage. The cold start is left out."
                )
            }
            None => "The cold start is left out.".into(),
        }
    }
}

impl Trial {
    /// Takes those of its comparable figures that depend on no threshold.
    pub(super) fn set_cold_start_apart(&mut self) {
        let Some(comparable) = &self.comparable else { return };
        self.leaderless = comparable.leaderless_ns;
        self.longest_leaderless = comparable.longest_leaderless_ns;
        self.mean_latency = comparable.latency_mean_ns;
        self.tail_latency = comparable.latency_p99_ns;
    }
}

impl Trials {
    /// These runs by a yardstick, if there is one.
    pub fn measured_by(&self, yardstick: Option<Yardstick>) -> Self {
        match yardstick {
            Some(yardstick) => Self(self.0.iter().map(|trial| yardstick.measure(trial)).collect()),
            None => self.clone(),
        }
    }
}
