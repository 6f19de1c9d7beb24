//! Proposes smaller versions of a plan that fails an expectation, such as "a leader within 2 s".
//!
//! The expectation stays as it is, and a fault that ends keeps an end: an endless fault could fail the
//! expectation on its own. A run *settles* when its faults are ended so that it can recover.

use super::remove::{
    LONG_CALM, Passes, changed, earlier_faults, edited, fewer_faults, fewer_nodes, less_load, plainer_faults,
    plainer_models, settle_for_all, settle_without_pause, shorter_faults, sooner, with,
    without_each_expectation,
};
use super::round::STEPS;
use squall_core::plan::{End, Plan};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{begin, finish};

/// The passes for a failed expectation.
pub(crate) const FOR_EXPECTATIONS: Passes = Passes {
    first: &[fewer_expectations, fewer_faults, earlier_faults, shorter_run, less_load],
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

/// Removes all storms of a random plan, then each one. The other storms keep their times.
pub(crate) fn fewer_storms(plan: &Plan) -> Vec<Plan> {
    let mut smaller = Vec::from_iter(changed(plan, |plan| plan.storms.clear()));
    for place in (0..plan.storms.len()).filter(|_| plan.storms.len() > 1) {
        let mut places = 0..;
        smaller.push(edited(plan, |plan| plan.retain_storms(|_| places.next() != Some(place))));
    }
    smaller
}

/// Removes one expectation, unless it is the only one.
fn fewer_expectations(plan: &Plan, _: Time) -> Vec<Plan> {
    if plan.expectations.len() > 1 { without_each_expectation(plan) } else { Vec::new() }
}

/// Ends the run sooner, without the faults that would begin later. It never ends during a fault that has an
/// end.
fn shorter_run(plan: &Plan, _: Time) -> Vec<Plan> {
    let eighth_ms = plan.duration.nanos() / 1_000_000 / 8;
    let mut smaller = Vec::new();
    for eighths in EIGHTHS {
        let duration = Duration::from_millis(eighth_ms * eighths);
        let end = Time::ZERO + duration;
        let mut shorter = Plan { duration, ..plan.clone() };
        shorter.faults.retain(|fault| begin(fault) < end);

        let are_faults_over = shorter.faults.iter().filter_map(finish).all(|until| until < end);
        let has_settled = shorter.settle.is_none_or(|settle| settle.loaded() < end);
        if duration > Duration::ZERO && are_faults_over && has_settled {
            smaller.push(shorter);
        }
    }
    smaller
}

/// Proposes not to settle, to settle for all nodes, without a pause of clients, and sooner.
fn plainer_settling(plan: &Plan, _: Time) -> Vec<Plan> {
    let Some(settle) = plan.settle else { return Vec::new() };
    let mut smaller = Vec::new();

    // Settling ends faults, so it can go only if all of them end on their own.
    let all_end = plan.faults.iter().all(|fault| fault.end != End::Never || fault.action.is_done_at_once());
    if all_end {
        smaller.push(Plan { settle: None, ..plan.clone() });
    }
    smaller.extend(with(plan, &[&settle_for_all, &settle_without_pause]));

    // Settle sooner: half way from the last start or end of a fault, or at a round time after that. If the
    // last fault ends at 3.5 s, settling at 7.3 s moves to 5.4 s or to 7 s.
    let calm = calm_before(plan, settle.from);
    if calm > LONG_CALM {
        smaller.push(sooner(plan, settle.from, Duration::from_nanos(calm.nanos() / 2)));
    }
    for step in STEPS {
        let excess = Duration::from_nanos(settle.from.nanos() % step);
        if Duration::ZERO < excess && excess < calm {
            smaller.push(sooner(plan, settle.from, excess));
        }
    }
    smaller
}

/// For how long no fault has begun or ended before `now`.
fn calm_before(plan: &Plan, now: Time) -> Duration {
    let starts = plan.faults.iter().map(begin);
    let ends = plan.faults.iter().filter_map(finish);
    let last_change = starts.chain(ends).filter(|time| *time < now).max();
    now.since(last_change.unwrap_or_default())
}

/// Removes nodes, but leaves a cluster with faults enough voters to tolerate one.
fn fewer_tolerant_nodes(plan: &Plan, at: Time) -> Vec<Plan> {
    let least = if plan.faults.is_empty() { 1 } else { plan.cluster.voters.min(TOLERANT) };
    let mut smaller = fewer_nodes(plan, at);
    smaller.retain(|smaller| smaller.cluster.voters >= least);
    smaller
}

/// Shortens faults, but removes no fault's end.
fn shorter_ending_faults(plan: &Plan, at: Time) -> Vec<Plan> {
    let endless = |plan: &Plan| plan.faults.iter().filter(|fault| fault.end == End::Never).count();
    let mut smaller = shorter_faults(plan, at);
    smaller.retain(|smaller| endless(smaller) == endless(plan));
    smaller
}

/// Lets clients start with the run, or after half the time.
fn sooner_clients(plan: &Plan, _: Time) -> Vec<Plan> {
    let half_ms = plan.clients_start().nanos() / 1_000_000 / 2;
    let mut smaller = Vec::new();
    for start in [Time::ZERO, Time::ZERO + Duration::from_millis(half_ms)] {
        smaller.extend(changed(plan, |plan| plan.change_clients(|clients| clients.start = start)));
    }
    smaller
}
