//! The load and the latency in each part of a run, for pictures.

use super::{Account, ranked};
use squall_core::statistics::nearest_rank;
use squall_core::time::{Duration, Time};

/// A step has about this many operations at least. With fewer, a picture would show only their chance.
const OPERATIONS_PER_STEP: usize = 10;

const FEWEST_STEPS: usize = 20;
const MOST_STEPS: usize = 100;

/// A run in steps of equal length.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ServiceOverTime {
    /// The length of each.
    pub step: Duration,
    /// Empty if no client asked.
    pub steps: Vec<ServiceStep>,
}

/// The operations of one step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ServiceStep {
    /// Number of those that began.
    pub offered: u64,
    /// Number of those that ended in success.
    pub served: u64,
    /// The median and the 99th percentile of their latencies.
    pub latencies: [Option<Duration>; 2],
}

impl Account<'_> {
    pub fn over_time(&self) -> ServiceOverTime {
        let operations = &self.log.operations;
        if operations.is_empty() {
            return ServiceOverTime::default();
        }

        let count = (operations.len() / OPERATIONS_PER_STEP).clamp(FEWEST_STEPS, MOST_STEPS) as u64;
        let step = Duration::from_nanos(self.end.nanos().div_ceil(count).max(1));

        let mut successes = self.log.successes().peekable();
        let (mut steps, mut latencies, mut begun) = (Vec::new(), Vec::new(), 0);
        for number in 1..=count {
            let end = Time::ZERO + step.saturating_mul(number);
            let offered = operations[begun..].partition_point(|operation| operation.began <= end);
            begun += offered;

            latencies.clear();
            while let Some(success) = successes.next_if(|success| success.ended <= end) {
                latencies.push(self.duration_of(success));
            }
            let served = latencies.len() as u64;
            let percentile = |percent| ranked(&mut latencies, nearest_rank(served, percent, 100) as usize);
            steps.push(ServiceStep { offered: offered as u64, served, latencies: [50, 99].map(percentile) });
        }
        ServiceOverTime { step, steps }
    }
}
