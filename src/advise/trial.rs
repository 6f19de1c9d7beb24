//! What clients got in one run of a whole scenario, once the cluster had started.
//!
//! **The first election of a run does not count**: nobody tunes a cluster for it. The wait for the first
//! leader does count from the first scheduled fault on, and where it takes unusually long. Otherwise a
//! cluster that starts late would seem to be spared its faults.

use squall_core::plan::{Plan, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::FaultSource;
use squall_judges::report::{Account, Report, RunVerdict, ServiceFigures};

/// The figures of one run. Times are in nanoseconds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trial {
    /// The length of the run.
    pub(super) length: u64,
    /// The time without service; in a run without operations, the time without a leader.
    pub(super) unserved: u64,
    /// Number of operations that count.
    pub(super) begun: u64,
    /// Number of operations that were done.
    pub(super) done: u64,
    /// The total time without service of the group of clients that had most; 0 without groups.
    pub(super) worst_group: u64,
    /// Total time for which members lagged.
    pub(super) lagging: u64,
    pub(super) elections: u64,
    /// Number of messages between nodes.
    pub(super) messages: u64,
    /// Number of scripted faults that never began.
    pub(super) skipped: u64,
    /// Whether a rule of safety was broken, or the software panicked.
    pub(super) is_unsafe: bool,
    /// Why the run did not pass.
    pub(super) failure: Option<String>,
    /// The events that it took to get these figures, where a budget counts them.
    pub(crate) cost: u64,
}

impl Trial {
    /// The figures of a whole run of which only the report is left.
    pub(crate) fn whole(report: &Report) -> Self {
        let (_, service) = report.service.estimate(Time::ZERO + report.simulated);
        Self::new(report, &service, Time::ZERO)
    }

    /// The figures of a run of this plan from `start` on, which is no later than its first leader.
    pub(crate) fn since(start: Time, plan: &Plan, report: &Report, account: &Account<'_>) -> Self {
        let worst_group = account.worst_group_downtime(plan, start).nanos();
        Self { worst_group, ..Self::new(report, &account.availability_since(start), start) }
    }

    fn new(report: &Report, service: &ServiceFigures, start: Time) -> Self {
        let unserved = match report.service.invoked {
            0 => report.leaderless().nanos().saturating_sub(start.nanos()),
            _ => service.downtime.nanos(),
        };

        let end_of_run = Time::ZERO + report.simulated;
        let lagging = total(report.lags.iter().map(|lag| lag.to.unwrap_or(end_of_run).since(lag.from)));

        let scripted = report.faults.iter().filter(|fault| matches!(fault.source, FaultSource::Fault(_)));
        let skipped = scripted.filter(|fault| fault.from_ns.is_none()).count();

        Self {
            length: report.simulated.nanos(),
            unserved,
            begun: service.operations,
            done: service.done,
            worst_group: 0,
            lagging: lagging.nanos(),
            elections: report.counters.elections,
            messages: report.counters.frames_sent,
            skipped: skipped as u64,
            is_unsafe: report.verdict >= RunVerdict::Panicked,
            failure: report.failed().then(|| report.reason().unwrap_or_default()),
            cost: 0,
        }
    }

    /// The figures of a run whose clients were held back for this long. Failed operations then weigh as much
    /// as if the clients had been served during that time.
    pub(crate) fn without_idle(self, idle: Duration) -> Self {
        Self { length: self.length.saturating_sub(idle.nanos()), ..self }
    }

    /// Whether all rules and expectations held.
    pub(crate) const fn passes(&self) -> bool {
        self.failure.is_none()
    }

    /// The failed operations as a time. If a tenth of the operations failed, it is a tenth of the run.
    pub(super) fn failing(&self) -> u64 {
        let failed = self.begun.saturating_sub(self.done);
        (u128::from(self.length) * u128::from(failed) / u128::from(self.begun.max(1))) as u64
    }

    /// What clients lost: outages, failed operations and the worst group's waits, each as a time.
    pub(super) fn loss(&self) -> u64 {
        self.unserved.saturating_add(self.failing()).saturating_add(self.worst_group)
    }
}

/// The time by which the first election of a run is usually over: two longest election timeouts.
pub(super) fn first_election_deadline(plan: &Plan) -> Time {
    let longest_timeout = plan.cluster.raft.election_timeout.1;
    Time::ZERO + longest_timeout.saturating_mul(2)
}

fn total(times: impl Iterator<Item = Duration>) -> Duration {
    times.fold(Duration::ZERO, Duration::saturating_add)
}

/// The time from which a run of `variant` counts when it is compared with `original`: its first leader, or
/// else a deadline.
///
/// If the first election is due by 2 s in the original and by 10 s in the variant, and the first fault comes
/// at 5 s, the deadline is 5 s.
pub(super) fn start_of_counting(original: &Plan, variant: &Plan, report: &Report) -> Time {
    let original_deadline = first_election_deadline(original);
    let later_deadline = original_deadline.max(first_election_deadline(variant));

    // A variant with longer timeouts gets more time for its first election, but only until the first fault.
    let latest_start = match first_scheduled_fault(original) {
        Some(fault) => fault.clamp(original_deadline, later_deadline),
        None => later_deadline,
    };

    report.leaderships.first().map_or(latest_start, |first| first.from.min(latest_start))
}

/// The earliest time at which a storm begins, or a fault that has a fixed time.
fn first_scheduled_fault(plan: &Plan) -> Option<Time> {
    let faults = plan.faults.iter().filter_map(|fault| match fault.start {
        Start::At(time) => Some(time),
        Start::When { .. } => None,
    });
    let storms = plan.storms.iter().map(|storm| storm.during.0);
    faults.chain(storms).min()
}
