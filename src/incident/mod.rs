//! Simulates the cluster that `squall diagnose` has found in logs and metrics.
//!
//! `faults` infers what happened to the members, and `scenario` writes it down with the cluster's settings
//! and its `measured` disks. A [`Forecast`] says how many needless elections those disks cause. A
//! [`Recurrence`] says whether the faults bring the symptom back, and **only then what would have helped**:
//! advice from a scenario that misses the incident would be advice for another one.

mod faults;
mod forecast;
mod measured;
mod recurrence;
mod scenario;
mod simulated;

pub(crate) use simulated::Simulated;

use faults::Faults;
use forecast::Forecast;
use recurrence::Recurrence;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;
use squall_logs::{Cluster, Diagnosis, Metrics, Span};

/// One cluster of a diagnosis, as a scenario.
pub(crate) struct Incident<'a> {
    /// The text of the scenario. It has no word from the logs: those may be addresses, keys or secrets.
    pub(crate) scenario: String,
    pub(crate) plan: Plan,
    system: System,
    /// `None` if there are only metrics.
    cluster: Option<&'a Cluster>,
    metrics: Vec<&'a Metrics>,
    faults: Faults<'a>,
}

impl<'a> Incident<'a> {
    /// The incident of the cluster that the metrics are of, or else of the one that was longest without a
    /// leader.
    ///
    /// # Errors
    /// If the figures make no valid scenario.
    pub(crate) fn new(found: &'a Diagnosis) -> Result<Self, String> {
        let has = |cluster: &Cluster, it: &Metrics| {
            it.id.is_some() && cluster.members.iter().any(|member| member.id == it.id)
        };
        let harm =
            |cluster: &Cluster| cluster.outages.iter().fold(Span::default(), |sum, it| sum + it.length);
        let clusters = found
            .clusters
            .iter()
            .filter(|it| found.metrics.is_empty() || it.system == squall_logs::System::Etcd);
        let cluster =
            clusters.max_by_key(|cluster| (found.metrics.iter().any(|it| has(cluster, it)), harm(cluster)));
        let is_its = |it: &&Metrics| {
            cluster.is_some_and(|own| has(own, it)) || !found.clusters.iter().any(|other| has(other, it))
        };
        let metrics: Vec<&Metrics> = found.metrics.iter().filter(is_its).collect();
        let settings = scenario::Settings::new(cluster, &metrics);
        let faults = cluster.map_or_else(Faults::default, |it| {
            Faults::new(it, settings.timeout.value, settings.voters.value)
        });
        let scenario = scenario::write(&settings, &metrics, &faults);
        let (plan, _) = squall_language::scenario::read(&scenario).map_err(|errors| errors.to_string())?;
        Ok(Self { scenario, plan, system: settings.system.value, cluster, metrics, faults })
    }

    /// A sentence on the causes that the scenario leaves out, if there are any.
    pub(crate) fn beyond_simulation(&self) -> Option<String> {
        let titles: Vec<String> =
            self.faults.beyond.iter().map(|cause| format!("\"{}\"", cause.title())).collect();
        (!titles.is_empty()).then(|| {
            format!(
                "Not simulated: {}. A run would only repeat what the logs say, and no timers help.",
                titles.join(", ")
            )
        })
    }

    pub(crate) const fn has_metrics(&self) -> bool {
        !self.metrics.is_empty()
    }
}

const fn duration(micros: u64) -> Duration {
    Duration::from_nanos(micros.saturating_mul(1_000))
}

/// A length in whole milliseconds, as scenarios have them.
fn rounded(span: Span) -> Duration {
    Duration::from_millis(span.micros().div_ceil(1_000))
}
