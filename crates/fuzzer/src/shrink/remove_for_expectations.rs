//! Cuts for a failed expectation. The expectation itself stays as it is, and a fault that ends keeps an end.

use super::remove::{
    LONG_CALM, Passes, begin, earlier_faults, edited, fewer_faults, fewer_nodes, finish, less_load,
    plainer_faults, plainer_models, shorter_faults, sooner, with,
};
use super::round::STEPS;
use squall_core::plan::{Core, End, Plan};
use squall_core::time::{Duration, Time};

/// The passes for a failed expectation.
pub(crate) const FOR_EXPECTATIONS: Passes = Passes {
    quick: &[fewer_expectations, fewer_faults],
    coarse: &[
        fewer_expectations,
        less_load,
        fewer_faults,
        shorter_run,
        plainer_settling,
        fewer_tolerant_nodes,
        earlier_faults,
    ],
    fine: &[plainer_models, plainer_faults, shorter_ending_faults, sooner_clients],
};

/// The fewest voters that keep a quorum if one of them fails.
pub(crate) const TOLERANT: u32 = 3;

/// The shares of its duration that a run may keep, in eighths.
const EIGHTHS: [u64; 7] = [1, 2, 3, 4, 5, 6, 7];

fn fewer_expectations(plan: &Plan, _: Time) -> Vec<Plan> {
    let count = plan.expectations.len();
    (0..count)
        .filter(|_| count > 1)
        .map(|place| edited(plan, |it| _ = it.expectations.remove(place)))
        .collect()
}

/// Ends the run sooner, without the faults that would begin later. It never ends during a fault that has an
/// end.
fn shorter_run(plan: &Plan, _: Time) -> Vec<Plan> {
    let shorter = |eighths: u64| {
        let duration = Duration::from_millis(plan.duration.nanos() / 8_000_000 * eighths);
        let end = Time::ZERO + duration;
        let mut plan = Plan { duration, ..plan.clone() };
        plan.faults.retain(|fault| begin(fault) < end);
        let is_over = plan.faults.iter().filter_map(finish).all(|until| until < end);
        let has_settled = plan.settle.is_none_or(|settle| settle.loaded() < end);
        (duration > Duration::ZERO && is_over && has_settled).then_some(plan)
    };
    EIGHTHS.into_iter().filter_map(shorter).collect()
}

/// Proposes not to settle, to settle for all nodes, without a pause of clients, and sooner.
fn plainer_settling(plan: &Plan, _: Time) -> Vec<Plan> {
    let Some(settle) = plan.settle else { return Vec::new() };
    let all_end = plan.faults.iter().all(|fault| fault.end != End::Never || fault.action.is_done_at_once());
    let mut smaller = with(
        plan,
        &[
            &|it| _ = it.settle.take_if(|_| all_end),
            &|it| it.settle.iter_mut().for_each(|it| it.core = Core::All),
            &|it| it.settle.iter_mut().for_each(|it| it.quiet = Duration::ZERO),
        ],
    );
    let times = plan.faults.iter().flat_map(|fault| [Some(begin(fault)), finish(fault)]).flatten();
    let calm = settle.from.since(times.filter(|time| *time < settle.from).max().unwrap_or_default());
    // By half of the calm before it, or to a round time.
    let half = (calm > LONG_CALM).then(|| calm.nanos() / 2);
    let odd =
        STEPS.map(|step| settle.from.nanos() % step).into_iter().filter(|by| (1..calm.nanos()).contains(by));
    smaller.extend(half.into_iter().chain(odd).map(|by| sooner(plan, settle.from, Duration::from_nanos(by))));
    smaller
}

/// Removes nodes, but leaves a cluster with faults enough voters to tolerate one.
fn fewer_tolerant_nodes(plan: &Plan, at: Time) -> Vec<Plan> {
    let least = if plan.faults.is_empty() { 1 } else { plan.cluster.voters.min(TOLERANT) };
    let mut smaller = fewer_nodes(plan, at);
    smaller.retain(|smaller| smaller.cluster.voters >= least);
    smaller
}

fn shorter_ending_faults(plan: &Plan, at: Time) -> Vec<Plan> {
    let endless = |plan: &Plan| plan.faults.iter().filter(|fault| fault.end == End::Never).count();
    let mut smaller = shorter_faults(plan, at);
    smaller.retain(|smaller| endless(smaller) == endless(plan));
    smaller
}

/// Lets clients start with the run, or after half the time.
fn sooner_clients(plan: &Plan, _: Time) -> Vec<Plan> {
    let half = plan.extras.clients_start.nanos() / 2_000_000;
    let starts = [Duration::ZERO, Duration::from_millis(half)].map(|start| Time::ZERO + start);
    with(plan, &[&|it| it.extras.clients_start = starts[0], &|it| it.extras.clients_start = starts[1]])
}
