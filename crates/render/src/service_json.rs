//! The account of service in JSON, under the key `service`.

use serde::Serialize;
use squall_core::time::{Duration, Time};
use squall_judges::{ClientOutage, ServiceFigures};
use squall_report::Report;

/// The figures of all clients or of a group.
#[derive(Serialize)]
pub struct Service {
    operations: u64,
    done: u64,
    share_of_operations: Option<f64>,
    observed_ns: u64,
    uptime_ns: u64,
    share_of_time: Option<f64>,
    deadline_ns: u64,
    mean_wait_ns: Option<u64>,
    outage_count: u64,
    downtime_ns: u64,
    longest_outage_ns: u64,
    latency_p50_ns: Option<u64>,
    latency_p90_ns: Option<u64>,
    latency_p99_ns: Option<u64>,
    /// Only for all clients, in the whole report of a run.
    #[serde(skip_serializing_if = "Option::is_none")]
    outages: Option<Vec<Outage>>,
}

#[derive(Serialize)]
struct Outage {
    from_ns: Time,
    to_ns: Time,
    served_reads: bool,
    lasting: bool,
    /// The numbers of its phases in the run's list `outages`, from 1.
    phases: Vec<usize>,
}

impl Service {
    pub(crate) fn new(figures: &ServiceFigures) -> Self {
        Self {
            operations: figures.operations,
            done: figures.done,
            share_of_operations: figures.share_of_operations(),
            observed_ns: figures.observed.nanos(),
            uptime_ns: figures.uptime.nanos(),
            share_of_time: figures.share_of_time(),
            deadline_ns: figures.deadline.nanos(),
            mean_wait_ns: figures.mean_wait.map(Duration::nanos),
            outage_count: figures.outages,
            downtime_ns: figures.downtime.nanos(),
            longest_outage_ns: figures.longest_outage.nanos(),
            latency_p50_ns: figures.latency_p50.map(Duration::nanos),
            latency_p90_ns: figures.latency_p90.map(Duration::nanos),
            latency_p99_ns: figures.latency_p99.map(Duration::nanos),
            outages: None,
        }
    }

    /// The figures of all clients, with each of their outages.
    pub fn with_outages(report: &Report) -> Self {
        let outage = |outage: &ClientOutage| Outage {
            from_ns: outage.from,
            to_ns: outage.to,
            served_reads: outage.served_reads,
            lasting: outage.is_lasting,
            phases: report.phases_of(outage).iter().map(|phase| phase.place + 1).collect(),
        };
        Self {
            outages: Some(report.client_outages.iter().map(outage).collect()),
            ..Self::new(&report.clients)
        }
    }
}
