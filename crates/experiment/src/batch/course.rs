//! The service and the faults of a run over time.

use squall_core::collections::SortedSet;
use squall_core::time::{Duration, Time};
use squall_judges::{Bucket, FaultSpan, ServiceOverTime, ServiceStep};
use squall_report::Report;

/// A batch keeps the courses of this many runs. More would not show in a picture.
pub(crate) const MOST_RUNS: usize = 200;

/// Rates are in operations per 1,000 s, as the throughput is.
const RATE_UNIT_NS: u128 = 1_000_000_000_000;

/// What a picture needs of one run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ServiceCourse {
    pub service: ServiceOverTime,
    /// For each step, whether a fault was active in it.
    has_fault: Vec<bool>,
    pub kinds_of_faults: SortedSet<&'static str>,
}

impl ServiceCourse {
    pub fn of(report: &Report) -> Self {
        let service = match &report.timeline {
            // A run without operations has no steps of its own, but its picture still shows the faults.
            Some(timeline) if report.over_time.steps.is_empty() => {
                let step = |bucket: &Bucket| ServiceStep {
                    offered: bucket.done + bucket.failed,
                    served: bucket.done,
                    latencies: bucket
                        .latency
                        .map_or([None; 2], |all| [all.p50, all.p99].map(Duration::from_nanos).map(Some)),
                };
                ServiceOverTime { step: timeline.bucket, steps: timeline.buckets.iter().map(step).collect() }
            }
            _ => report.over_time.clone(),
        };

        let step = service.step.nanos().max(1);
        let (mut has_fault, mut kinds_of_faults) = (vec![false; service.steps.len()], SortedSet::default());
        for fault in &report.faults {
            let Some((from, to)) = period_of(fault, Time::ZERO + report.simulated) else { continue };
            let first = from.nanos() / step;
            let steps = to.nanos().div_ceil(step).saturating_sub(first).max(1);
            has_fault.iter_mut().skip(first as usize).take(steps as usize).for_each(|has| *has = true);
            kinds_of_faults.insert(fault.action.name());
        }
        Self { service, has_fault, kinds_of_faults }
    }

    pub fn length(&self) -> u64 {
        self.service.step.nanos().saturating_mul(self.service.steps.len() as u64)
    }

    /// The step around a time, with rates in place of numbers, and whether it has a fault.
    pub fn at(&self, nanos: u64) -> Option<(ServiceStep, bool)> {
        let length = self.service.step.nanos();
        let index = usize::try_from(nanos.checked_div(length)?).ok()?;
        let step = *self.service.steps.get(index)?;
        let rate = |operations| (u128::from(operations) * RATE_UNIT_NS / u128::from(length)) as u64;
        Some((
            ServiceStep { offered: rate(step.offered), served: rate(step.served), ..step },
            self.has_fault[index],
        ))
    }
}

/// When a fault began and ended, if it began.
pub fn period_of(fault: &FaultSpan, end_of_run: Time) -> Option<(Time, Time)> {
    let from = Time::from_nanos(fault.from_ns?);
    Some((
        from,
        if fault.is_done_at_once() { from } else { fault.to_ns.map_or(end_of_run, Time::from_nanos) },
    ))
}
