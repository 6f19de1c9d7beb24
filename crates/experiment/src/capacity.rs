//! Estimates the highest steady rate at which the clients of a scenario have service.
//!
//! A run's own utilisation does not give that. Faults and retries add work, and a node that is always busy
//! may still serve several times as much, since one message then carries many operations. So a few short runs
//! without faults close in on the limit. `benches/calibration` compares the result with long runs.
//!
//! **The probes have the scenario's own clients.** Their retries can keep a cluster overloaded far below the
//! rate that patient clients get, and the backlog of the cold start may be enough to set that off.

use super::Trial;
use super::trial::ServiceTimes;
use squall_core::plan::{Arrival, Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_judges::{ComparableService, PATIENCE, Window};
use squall_runner::Run;

/// A rate is served if clients have service for this share of the time.
pub(super) const SERVED: f64 = 0.95;

/// A probe has to do better, since it is short, and service may decline only slowly with the rate.
const SERVED_IN_PROBE: f64 = 0.97;

/// The rate changes by this factor until the limit is passed. The search ends once it is known to within the
/// second factor.
const STEP: f64 = 1.5;
const PRECISION: f64 = 1.12;
const MOST_PROBES: usize = 10;

/// A probe lasts this many times as long as a message can wait, so that a small excess fills the queue. It
/// also has at least this many operations and round trips.
const WAITS: f64 = 25.0;
const FEWEST_OPERATIONS: f64 = 1_000.0;
const ROUND_TRIPS: f64 = 30.0;

/// No probe is larger, so that a report stays quick.
const MOST_OPERATIONS: f64 = 20_000.0;
const MOST_BYTES: f64 = 2e7;
const MOST_CALLS: f64 = 200_000.0;

/// What some runs of one plan show about its capacity, as sums over these runs.
#[derive(Clone, Copy, Debug, Default)]
pub struct ServedLoad {
    offered: Option<u64>,
    has_faults: bool,
    /// The time after the cold start, the part of it with service, and the operations that succeeded in it.
    seconds: f64,
    seconds_with_service: f64,
    done: f64,
}

impl ServedLoad {
    /// No runs yet.
    pub fn new(plan: &Plan) -> Self {
        Self { offered: offered_rate(plan), has_faults: plan.actions().next().is_some(), ..Self::default() }
    }

    pub(crate) fn add(&mut self, run: &Trial) {
        if let Some((service, done)) = run.comparable.as_ref().and_then(|figures| figures.own_service()) {
            self.add_times(service, done);
        }
    }

    /// Adds a run of which only its service is known.
    pub fn add_service(&mut self, service: &ComparableService) {
        if let Some(own) = service.by_threshold.last() {
            self.add_times(ServiceTimes::new(&own.figures), own.figures.done);
        }
    }

    fn add_times(&mut self, service: ServiceTimes, done: u64) {
        self.seconds += Duration::from_nanos(service.observed_ns).as_secs_f64();
        self.seconds_with_service += Duration::from_nanos(service.uptime_ns).as_secs_f64();
        self.done += done as f64;
    }

    fn has_service(&self) -> bool {
        self.seconds_with_service >= SERVED * self.seconds
    }

    /// The rate at which the runs had service.
    fn served(&self) -> Option<u64> {
        let rate = || self.offered.unwrap_or((self.done / self.seconds) as u64);
        (self.seconds > 0.0 && self.has_service()).then(rate)
    }

    /// The rate at which they lacked it, although there was no fault.
    fn failed(&self) -> Option<u64> {
        self.offered.filter(|_| !self.has_service() && !self.has_faults)
    }
}

/// A capacity that contradicts none of these runs of its cluster. Near the limit, luck and the length of a
/// run decide, so the runs correct the `estimate`. None if they disagree with it by more than that explains.
pub fn agreeing_with(runs: &[ServedLoad], estimate: u64) -> Option<u64> {
    let served = runs.iter().filter_map(ServedLoad::served).max().unwrap_or(0);
    let failed = runs.iter().filter_map(ServedLoad::failed).min().unwrap_or(u64::MAX);

    let below_failure =
        if failed <= estimate { with_two_digits(failed as f64 / PRECISION)? } else { estimate };
    let rate = below_failure.max(served);
    let plausible = estimate as f64 / STEP..=estimate as f64 * PRECISION;
    (rate < failed && plausible.contains(&(rate as f64))).then_some(rate)
}

/// Operations per second, to two digits. None without clients or costs, if probes would be too large or none
/// is served, and for other software, whose runs may take far longer.
pub fn capacity(plan: &Plan) -> Option<u64> {
    let clients = plan.load()?;
    let costs = plan.machines().map(|machine| {
        machine.cpu.cost_per_frame.as_secs_f64() * f64::from(plan.cluster.nodes())
            + machine.cpu.cost_per_kib.as_secs_f64() * (f64::from(clients.value_bytes) / 1_024.0).max(0.25)
    });
    let cost_of_write = costs.fold(0.0, f64::max);
    if cost_of_write == 0.0 || plan.cluster.implementation != Implementation::Squall {
        return None;
    }
    let full_inbox =
        f64::from(plan.cluster.cpu.inbox.get()) * cost_of_write / f64::from(plan.cluster.nodes());
    let deadline = plan.deadline().unwrap_or(PATIENCE);
    let seconds = WAITS * full_inbox.min(clients.timeout.min(deadline).as_secs_f64());

    let calm = without_faults(plan);
    let first_leader = first_leader(&calm)?;
    let (mut rate, mut served, mut collapsed) = (1.0 / cost_of_write, None, None);
    for _ in 0..MOST_PROBES {
        let is_served = serves(&calm, first_leader, rate, seconds)?;
        *(if is_served { &mut served } else { &mut collapsed }) = Some(rate);
        rate = match (served, collapsed) {
            (Some(low), Some(high)) if high <= low * PRECISION => return with_two_digits(low),
            (Some(low), Some(high)) => (low * high).sqrt(),
            (Some(_), None) => rate * STEP,
            (None, _) => rate / STEP,
        };
    }
    None
}

/// The operations per second that clients begin whether or not they are served.
pub fn offered_rate(plan: &Plan) -> Option<u64> {
    let clients = plan.load()?;
    let Arrival::OpenLoop { mean } = clients.arrival else { return None };
    Some((f64::from(clients.count) / mean.as_secs_f64()).round() as u64)
}

/// Rounds down, so that the rate is still served.
fn with_two_digits(rate: f64) -> Option<u64> {
    let rate = rate.round() as u64;
    let unit = 10_u64.pow(rate.checked_ilog10()?.saturating_sub(1));
    Some(rate / unit * unit)
}

fn without_faults(plan: &Plan) -> Plan {
    let mut calm = Plan { events: None, settle: None, ..plan.clone() };
    calm.retain_storms(|storm| storm.is_automation);
    calm.faults.clear();
    calm.names.clear();
    calm.expectations.clear();
    calm.premises.clear();
    calm.change_clients(|clients| clients.requests.clear());
    calm
}

/// When a cluster without faults elects its first leader; none if that takes unusually long.
fn first_leader(calm: &Plan) -> Option<Time> {
    let duration = calm.cluster.raft.election_timeout.1.saturating_mul(4);
    let mut idle = Plan { duration, ..calm.clone() };
    idle.change_clients(|clients| clients.start = Time::ZERO + duration);

    let calls =
        duration.as_secs_f64() / calm.cluster.raft.heartbeat.as_secs_f64() * f64::from(calm.cluster.nodes());
    let report = (calls <= MOST_CALLS).then(|| Run::new(&idle).without_digest().judge().assess())?;
    Some(report.leaderships.first()?.from)
}

/// Whether a cluster without faults serves this rate for about this many seconds; none if no probe can tell.
fn serves(calm: &Plan, first_leader: Time, rate: f64, seconds: f64) -> Option<bool> {
    let time = |seconds: f64| Duration::from_nanos((seconds * 1e9) as u64);
    let mut probe = calm.clone();
    let clients = probe.clients.as_mut()?;
    clients.arrival = Arrival::OpenLoop { mean: time(f64::from(clients.count) / rate) };

    let shortest = (FEWEST_OPERATIONS / rate).max(ROUND_TRIPS * round_trip(calm).as_secs_f64());
    let longest = MOST_OPERATIONS.min(MOST_BYTES / f64::from(clients.value_bytes)) / rate;
    let seconds = seconds.max(shortest).min(longest);

    // Clients that start before the first leader meet it with a backlog, of at most one timeout's operations.
    let backlog = first_leader.since(clients.start).min(clients.timeout).min(time(longest));
    clients.start = Time::from_nanos(first_leader.nanos() - backlog.nanos());

    // Queues need time to settle, and the last operations to fail. The load lasts through both.
    let margin = PATIENCE.min(time(seconds / 4.0));
    let judged = Window { from: first_leader + margin, to: first_leader + margin + time(seconds) };
    let end = judged.to + margin;
    probe.duration = end.since(Time::ZERO);

    let rounds = rate * seconds + probe.duration.as_secs_f64() / calm.cluster.raft.heartbeat.as_secs_f64();
    if shortest > longest || rounds * f64::from(calm.cluster.nodes()) > MOST_CALLS {
        return None;
    }

    let run = Run::new(&probe).without_digest().judge();
    if run.outcome.ending.limit().is_some() {
        return None;
    }
    let mut as_one_group = probe.clone();
    as_one_group.change_clients(|clients| clients.groups.clear());
    let (_, service) =
        run.judges.metrics().account(end).availability_by_group(&as_one_group, judged).pop()?;
    Some(service.share_of_time() >= Some(SERVED_IN_PROBE))
}

/// About the time of a write over the slowest link.
fn round_trip(plan: &Plan) -> Duration {
    let links = plan.network.links.iter().map(|(_, _, link)| link).chain([&plan.network.default]);
    let one_way =
        links.map(|link| link.latency.min()).max().unwrap_or_default() + plan.network.clients.latency.min();
    (one_way.saturating_mul(2) + plan.cluster.disk.flush.min()).max(Duration::from_millis(5))
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::rng::{Stream, below};

    fn runs(offered: u64, share_of_time: f64, has_faults: bool) -> ServedLoad {
        ServedLoad {
            offered: Some(offered),
            has_faults,
            seconds: 1.0,
            seconds_with_service: share_of_time,
            done: 0.0,
        }
    }

    #[test]
    fn runs_near_the_limit_correct_the_estimate() {
        let closed_loop = |done| ServedLoad { offered: None, done, ..runs(0, 1.0, false) };
        for (run, expected) in [
            (runs(300, 1.0, false), Some(500)),
            (runs(600, 0.5, false), Some(500)),
            (runs(300, 0.5, true), Some(500)),
            (runs(530, 1.0, true), Some(530)),
            (runs(480, 0.9, false), Some(420)),
            (closed_loop(520.0), Some(520)),
            (runs(700, 1.0, false), None),
            (runs(100, 0.5, false), None),
        ] {
            assert_eq!(agreeing_with(&[run], 500), expected, "{run:?}");
        }
    }

    #[test]
    fn a_capacity_contradicts_none_of_its_runs() {
        let mut stated = 0;
        for seed in 0..5_000 {
            let mut stream = Stream::new(seed, "capacity", 0, 0);
            let mut draw = |count| below(stream.word(), count);
            let estimate = 1 + draw(1_000);
            let loads = Vec::from_iter((0..=seed % 3).map(|_| (1 + draw(2 * estimate), draw(2) == 0)));

            let all =
                loads.iter().map(|&(rate, is_served)| runs(rate, if is_served { 0.96 } else { 0.94 }, false));
            if let Some(capacity) = agreeing_with(&Vec::from_iter(all), estimate) {
                stated += 1;
                assert!(
                    loads.iter().all(|&(rate, is_served)| is_served == (rate <= capacity)),
                    "seed {seed}"
                );
            }
        }
        assert!(stated > 1_000, "{stated}");
    }
}
