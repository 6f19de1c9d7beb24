//! Estimates the highest steady rate of operations that a cluster serves.
//!
//! A run's own utilisation does not give that. Faults and retries add work, and a node that is always busy
//! may still serve several times as much, since one message then carries many operations. So a few short runs
//! without faults close in on the limit. `benches/calibration` compares the result with long runs.

use squall_core::plan::{Arrival, Core, Implementation, Plan, Settle};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_fuzzer::runner::Run;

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

/// A rate is served if this share of its operations succeeds.
const SERVED: f64 = 0.93;

/// Operations per second, to two digits. None without clients or costs, if probes would be too large or none
/// is served, and for other software, whose runs may take far longer.
pub(crate) fn capacity(plan: &Plan) -> Option<u64> {
    let clients = plan.clients.as_ref().filter(|_| !plan.extras.only_requests)?;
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
    let seconds = WAITS * full_inbox.min(clients.timeout.as_secs_f64());

    let (mut rate, mut served, mut collapsed) = (1.0 / cost_of_write, None, None);
    for _ in 0..MOST_PROBES {
        *(if serves(plan, rate, seconds)? { &mut served } else { &mut collapsed }) = Some(rate);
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
pub(crate) fn offered_rate(plan: &Plan) -> Option<u64> {
    let clients = plan.clients.as_ref().filter(|_| !plan.extras.only_requests)?;
    let Arrival::OpenLoop { mean } = clients.arrival else { return None };
    Some((f64::from(clients.count) / mean.as_secs_f64()).round() as u64)
}

fn with_two_digits(rate: f64) -> Option<u64> {
    let rate = rate.round() as u64;
    let unit = 10_u64.pow(rate.checked_ilog10()?.saturating_sub(1));
    Some((rate + unit / 2) / unit * unit)
}

/// Whether the cluster serves this rate for about this many seconds; none if no probe can tell.
fn serves(plan: &Plan, rate: f64, seconds: f64) -> Option<bool> {
    let shortest = (FEWEST_OPERATIONS / rate).max(ROUND_TRIPS * round_trip(plan).as_secs_f64());
    let longest = MOST_OPERATIONS.min(MOST_BYTES / f64::from(plan.clients.as_ref()?.value_bytes)) / rate;
    let seconds = seconds.max(shortest).min(longest);
    let calm = steady_load(plan, rate, seconds)?;

    let rounds = rate * seconds + calm.duration.as_secs_f64() / plan.cluster.raft.heartbeat.as_secs_f64();
    if shortest > longest || rounds * f64::from(plan.cluster.nodes()) > MOST_CALLS {
        return None;
    }

    let service =
        Run::new(&calm).without_digest().judge().judges.metrics().service(Time::ZERO + calm.duration);
    Some(service.done as f64 >= SERVED * service.invoked as f64)
}

/// The cluster without faults, lost requests or retries, and with this load once it has a leader.
fn steady_load(plan: &Plan, rate: f64, seconds: f64) -> Option<Plan> {
    let time = |seconds: f64| Duration::from_nanos((seconds * 1e9) as u64);
    let warm_up = plan.cluster.raft.election_timeout.1.saturating_mul(4);
    let end_of_load = warm_up.saturating_add(time(seconds));

    // The last operations get their time too: a long queue is no failure while it is steady.
    let quiet = plan.clients.as_ref()?.timeout;
    let settle = Some(Settle { from: Time::ZERO + end_of_load, core: Core::All, quiet });
    let duration = end_of_load.saturating_add(quiet);

    let mut calm = Plan { seed: 0, duration, events: None, settle, ..plan.clone() };
    calm.retain_storms(|_| false);
    calm.faults.clear();
    calm.network.clients.loss = Rate::default();
    calm.names.clear();
    calm.expectations.clear();
    calm.extras.premises.clear();
    calm.extras.requests.clear();
    calm.extras.clients_start = Time::ZERO + warm_up;

    let clients = calm.clients.as_mut()?;
    clients.arrival = Arrival::OpenLoop { mean: time(f64::from(clients.count) / rate) };
    clients.retry_after = None;
    Some(calm)
}

/// About the time of a write over the slowest link.
fn round_trip(plan: &Plan) -> Duration {
    let links = plan.network.links.iter().map(|(_, _, link)| link).chain([&plan.network.default]);
    let one_way =
        links.map(|link| link.latency.min()).max().unwrap_or_default() + plan.network.clients.latency.min();
    (one_way.saturating_mul(2) + plan.cluster.flush.min()).max(Duration::from_millis(5))
}
