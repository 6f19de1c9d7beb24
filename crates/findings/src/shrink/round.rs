//! Rounds the numbers of a plan that fails, to make it readable.

use super::remove::changed;
use squall_core::collections::SharedSort;
use squall_core::plan::{Arrival, End, Plan, Start};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{begin, finish};

/// Steps for rounding times, in nanoseconds, the coarsest first.
pub(crate) const STEPS: [u64; 8] =
    [1_000_000_000, 500_000_000, 100_000_000, 50_000_000, 10_000_000, 1_000_000, 100_000, 10_000];

/// Numbers of significant digits to try, the fewest first.
const DIGITS: [usize; 2] = [1, 2];

/// Numbers with so few significant digits are not rounded.
const ROUND_ENOUGH: usize = 2;

/// For each number of a plan that fails at this time: the plans with that number rounded, the roundest first.
/// All faults of the plan are scripted. The last proposals sort them by time.
pub(crate) fn rounded(plan: &Plan, at: Time) -> Vec<Vec<Plan>> {
    let mut all = vec![ends(plan, at)];

    // Settings span many orders of magnitude, so they keep significant digits.
    let length_count = lengths(&mut plan.clone()).len();
    for place in 0..length_count {
        all.push(to_digits(plan, &|plan, digits| round_length(lengths(plan)[place], digits)));
    }
    all.push(to_digits(plan, &|plan, digits| round_rate(&mut plan.network.default.loss, digits)));
    all.push(to_digits(plan, &|plan, digits| round_rate(&mut plan.network.default.duplicate, digits)));
    all.push(to_digits(plan, &round_operations));

    for place in 0..plan.faults.len() {
        all.push(to_steps(plan, &|plan, step| round_begin(plan, place, step)));
        all.push(to_steps(plan, &|plan, step| round_end(plan, place, step)));
    }

    // By the time these two are tried, rounding may have reordered the faults and moved the failure.
    let sorted = changed(plan, |plan| plan.faults.sort_shared_by_key(|fault| begin(fault).nanos()));
    all.push(Vec::from_iter(sorted));
    all.push(ends(plan, at));
    all
}

/// The plan after `round` with each of [`DIGITS`], where that changes it.
fn to_digits(plan: &Plan, round: &dyn Fn(&mut Plan, usize)) -> Vec<Plan> {
    DIGITS.iter().filter_map(|digits| changed(plan, |plan| round(plan, *digits))).collect()
}

/// The plan after `round` with each of [`STEPS`], where that changes it.
fn to_steps(plan: &Plan, round: &dyn Fn(&mut Plan, u64)) -> Vec<Plan> {
    STEPS.iter().filter_map(|step| changed(plan, |plan| round(plan, *step))).collect()
}

/// Plans that end at a round time after the failure at `at`: after 3.27 s at 4 s, at 3.5 s, at 3.3 s and so
/// on.
fn ends(plan: &Plan, at: Time) -> Vec<Plan> {
    let mut rounder = Vec::new();
    for step in STEPS {
        let duration = Duration::from_nanos((at.nanos() + 1).next_multiple_of(step));
        // Finer steps can't give a rounder end than the plan has.
        if duration == plan.duration {
            break;
        }
        rounder.push(Plan { duration, ..plan.clone() });
    }
    rounder
}

/// Rounds to this many significant digits, unless the number is round enough. With one digit 48,371 becomes
/// 50,000, but 48,000 stays.
fn significant(number: f64, digits: usize) -> f64 {
    let with = |digits: usize| format!("{number:.*e}", digits - 1).parse().unwrap_or(number);
    if with(ROUND_ENOUGH) == number { number } else { with(digits) }
}

/// All durations of the cluster, the network and the clients.
fn lengths(plan: &mut Plan) -> Vec<&mut Duration> {
    let Plan { cluster, network, clients, .. } = plan;
    let (least, most) = &mut cluster.raft.election_timeout;
    let mut all = vec![&mut cluster.raft.heartbeat, least, most, &mut cluster.rpc.timeout];
    all.extend([&mut cluster.cpu.cost_per_frame, &mut cluster.cpu.cost_per_kib]);
    all.extend(bounds(&mut cluster.disk.flush));
    all.extend(bounds(&mut network.default.latency));
    all.extend(bounds(&mut network.clients.latency));
    if let Some(clients) = clients {
        all.push(&mut clients.timeout);
        if let Arrival::ClosedLoop { think } = &mut clients.arrival {
            all.push(think);
        }
    }
    all
}

fn bounds(distribution: &mut Distribution) -> Vec<&mut Duration> {
    match distribution {
        Distribution::Constant(delay) => vec![delay],
        Distribution::Uniform(least, most) => vec![least, most],
        Distribution::Exponential { min, mean, max } => vec![min, mean, max],
        Distribution::Normal { mean, deviation } => vec![mean, deviation],
    }
}

fn round_length(length: &mut Duration, digits: usize) {
    *length = Duration::from_nanos(significant(length.nanos() as f64, digits) as u64);
}

fn round_rate(rate: &mut Rate, digits: usize) {
    *rate = Rate::new(significant(rate.as_f64(), digits)).unwrap_or(*rate);
}

/// Rounds the number of operations per second of all clients together.
fn round_operations(plan: &mut Plan, digits: usize) {
    if let Some(clients) = &mut plan.clients
        && let Arrival::OpenLoop { mean } = &mut clients.arrival
    {
        let count = f64::from(clients.count);
        let rate = significant(count * 1e9 / mean.nanos() as f64, digits);
        *mean = Duration::from_nanos(libm::round(count * 1e9 / rate) as u64);
    }
}

/// Moves the start of a fault to the nearest multiple of `step` nanoseconds, if that is before its end.
fn round_begin(plan: &mut Plan, place: usize, step: u64) {
    let fault = &mut plan.faults[place];
    let start = near(begin(fault), step);
    if finish(fault).is_none_or(|until| start < until) {
        fault.start = Start::At(start);
    }
}

/// Moves the end of a fault to the nearest multiple of `step` nanoseconds, if that is after its start and
/// within the run.
fn round_end(plan: &mut Plan, place: usize, step: u64) {
    let end = Time::ZERO + plan.duration;
    let fault = &mut plan.faults[place];
    if let Some(until) = finish(fault).map(|until| near(until, step))
        && until > begin(fault)
        && until < end
    {
        fault.end = End::Until(until);
    }
}

fn near(time: Time, step: u64) -> Time {
    Time::from_nanos((time.nanos() + step / 2) / step * step)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_keep_their_significant_digits() {
        for (number, one, two) in
            [(48_371.0, 5e4, 48e3), (0.096, 0.096, 0.096), (7.0, 7.0, 7.0), (0.0, 0.0, 0.0)]
        {
            assert_eq!((significant(number, 1), significant(number, 2)), (one, two));
        }
    }

    #[test]
    fn times_are_rounded_to_the_nearest_step() {
        let ms = |ms| Time::ZERO + Duration::from_millis(ms);
        for (time, nearest) in [(0, 0), (24, 0), (25, 50), (74, 50), (75, 100)] {
            assert_eq!(near(ms(time), STEPS[3]), ms(nearest));
        }
    }
}
