//! Simulates the cluster that `squall diagnose` has found in logs and metrics.
//!
//! `faults` infers what happened to the members, and `scenario` writes it down with the cluster's settings
//! and its `measured` disks. A `Forecast` says how many needless elections those disks cause. A
//! `Recurrence` says whether the faults bring the symptom back, and **only then what would have helped**:
//! advice from a scenario that misses the incident would be advice for another one.

mod faults;
mod forecast;
mod measured;
mod recurrence;
mod scenario;
mod simulated;

pub use simulated::Simulated;

use crate::remedy::Stalls;
use faults::Faults;
use forecast::Forecast;
use recurrence::Recurrence;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;
use squall_logs::{Cluster, Diagnosis, Metrics, Span};

/// One cluster of a diagnosis, as a scenario.
pub struct Incident<'a> {
    /// The text of the scenario. It has no word from the logs: those may be addresses, keys or secrets.
    pub scenario: String,
    pub(crate) plan: Plan,
    system: System,
    /// `None` if there are only metrics.
    cluster: Option<&'a Cluster>,
    metrics: Vec<&'a Metrics>,
    faults: Faults<'a>,
    /// The lengths of the stalls that caused no election, the shortest first.
    survived_stalls: Vec<Duration>,
}

impl<'a> Incident<'a> {
    /// The incident of the cluster that the metrics are of, or else of the one that was longest without a
    /// leader.
    ///
    /// # Errors
    /// If the figures make no valid scenario.
    pub fn new(found: &'a Diagnosis) -> Result<Self, String> {
        let cluster = cluster_to_simulate(found);

        // Metrics that match no cluster in the logs are taken to be of this one.
        let mut metrics = Vec::new();
        for member in &found.metrics {
            let is_own = cluster.is_some_and(|cluster| has_member(cluster, member));
            let is_in_logs = found.clusters.iter().any(|cluster| has_member(cluster, member));
            if is_own || !is_in_logs {
                metrics.push(member);
            }
        }

        let settings = scenario::Settings::new(cluster, &metrics);
        let faults = match cluster {
            Some(cluster) => Faults::new(cluster, settings.timeout.value, settings.voters.value),
            None => Faults::default(),
        };

        let survived_stalls: Vec<Duration> =
            cluster.iter().flat_map(|cluster| &cluster.survived_stalls).copied().map(rounded).collect();

        // The plan is read from the text, so that the user's copy of the scenario gives the same runs.
        let scenario = scenario::write(&settings, &metrics, &faults, &survived_stalls);
        let (plan, _) = squall_language::scenario::read(&scenario).map_err(|errors| errors.to_string())?;
        Ok(Self { scenario, plan, system: settings.system.value, cluster, metrics, faults, survived_stalls })
    }

    /// The stalls that other timers have to stand.
    fn stalls(&self) -> Stalls<'_> {
        let of_plan = Stalls::of(&self.plan, None);
        let Some((cluster, longest)) = self.cluster.zip(self.survived_stalls.last()) else { return of_plan };
        let over = rounded(cluster.until - cluster.from).max(*longest);
        let logged = Stalls::Logged { lengths: &self.survived_stalls, over };

        // Metrics count more syncs than logs do, but no pauses. So the worse evidence counts.
        let seconds = longest.as_secs_f64() / 2.0;
        if logged.longer_than(seconds) > of_plan.longer_than(seconds) { logged } else { of_plan }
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

/// The cluster that the metrics are of, or else the one that was longest without a leader.
fn cluster_to_simulate(found: &Diagnosis) -> Option<&Cluster> {
    // Only metrics of etcd are read, so they fit no other system.
    let fits_metrics =
        |cluster: &&Cluster| found.metrics.is_empty() || cluster.system == squall_logs::System::Etcd;

    found.clusters.iter().filter(fits_metrics).max_by_key(|cluster| {
        let has_metrics = found.metrics.iter().any(|metrics| has_member(cluster, metrics));
        let leaderless = cluster.outages.iter().fold(Span::default(), |sum, outage| sum + outage.length);
        (has_metrics, leaderless)
    })
}

/// Whether the metrics carry the id of a member of this cluster.
fn has_member(cluster: &Cluster, metrics: &Metrics) -> bool {
    metrics.id.is_some() && cluster.members.iter().any(|member| member.id == metrics.id)
}

const fn duration(micros: u64) -> Duration {
    Duration::from_nanos(micros.saturating_mul(1_000))
}

/// A length in whole milliseconds, as scenarios have them.
fn rounded(span: Span) -> Duration {
    Duration::from_millis(span.micros().div_ceil(1_000))
}
