//! Proposes to put off the operator's own work, such as a rolling upgrade, while the cluster has other
//! trouble. A plan lists the steps of such work among its `faults`.
//!
//! **An operator can't foresee a fault**, so only steps that begin after the trouble are put off.
//!
//! If the cluster never recovers, the steps are never made. Leaving work undone always spares its harm, so
//! that is a remedy only while the operator can see a failure that has to be repaired first.

use super::case::{REACTION, is_down_for_good, rounded};
use super::measures::Kind;
use super::proposals::Proposals;
use super::script::{OperatorStep, name_of, operator_steps, without_faults};
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_judges::FaultSpan;
use squall_report::Report;

/// A blamed fault that an operator should have waited for.
struct Trouble<'a> {
    fault: &'a FaultSpan,
    /// When the cluster had recovered from it; the end of the run if it never did.
    over: Time,
}

/// Finds the first blamed step that began during other blamed trouble, and proposes to put off that step and
/// all later ones.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let blamed: Vec<&FaultSpan> = suspects.nodes.iter().filter_map(|suspect| suspect.fault).collect();
    let steps = operator_steps(report);

    for (first, step) in steps.iter().enumerate() {
        if blamed.contains(&step.fault)
            && let Some(trouble) = longest_trouble_at(step, &blamed, report)
        {
            propose_to_wait(plan, report, &steps[first..], &trouble, proposals);
            return;
        }
    }
}

/// Proposes to make these steps only after the trouble is over, or not at all if it never is.
fn propose_to_wait(
    plan: &Plan,
    report: &Report,
    steps: &[OperatorStep<'_>],
    trouble: &Trouble<'_>,
    proposals: &mut Proposals<'_>,
) {
    let Some(changed) = with_steps_put_off(plan, steps, trouble.over + REACTION) else { return };

    let work = name_of(steps);
    let recovers = trouble.over < Time::ZERO + report.simulated;
    let name = if recovers {
        format!("{work} put off until the cluster has recovered from {}", trouble.fault.name)
    } else {
        format!("{work} left undone, as the cluster does not recover from {}", trouble.fault.name)
    };

    // Work that is left undone does no harm, but a remedy that gets it done is better.
    let cost = if !recovers {
        Cost::new(Burden::Repair, "the work is paused until somebody has repaired the cluster")
    } else if changed.faults.len() == plan.faults.len() {
        Cost::new(Burden::Slight, "the work ends later")
    } else {
        Cost::new(Burden::Repair, "the work is unfinished when the run ends")
    };
    proposals.add(Kind::PutOff, name, cost, |plan| *plan = changed);
}

/// Of the blamed faults that an operator would have waited for before this step, the one that ends last.
///
/// For example, the step stops n2 at 5 s, while n3 has been down since 2 s and catches up only at 9 s. This
/// returns n3's crash, which is over at 9 s.
fn longest_trouble_at<'a>(
    step: &OperatorStep<'_>,
    blamed: &[&'a FaultSpan],
    report: &Report,
) -> Option<Trouble<'a>> {
    let end_of_run = Time::ZERO + report.simulated;
    let mut troubles = Vec::new();
    for &fault in blamed {
        // The operator has to have noticed the fault, and it must not be over yet.
        let is_noticed = fault.from_ns.is_some_and(|from| Time::from_nanos(from) + REACTION <= step.from);
        let over = recovery_time(report, fault);
        if !is_noticed || over <= step.from {
            continue;
        }

        // Trouble that never ends stops the work only if there is something to repair.
        if over < end_of_run || awaits_repair(report, fault, step.from) {
            troubles.push(Trouble { fault, over });
        }
    }

    // Of faults that the cluster never recovers from, name one that still lasts.
    troubles.into_iter().max_by_key(|trouble| (trouble.over, trouble.fault.to_ns.is_none()))
}

/// When a fault was over and its nodes had caught up; the end of the run if that never came.
pub(super) fn recovery_time(report: &Report, fault: &FaultSpan) -> Time {
    let end_of_run = Time::ZERO + report.simulated;

    // An order, such as a handover, has no end of its own: it is over once it is given.
    let is_order = fault.action.is_planned() && !fault.action.takes_down();
    let ended_ns = if is_order { fault.from_ns } else { fault.to_ns };
    let ended = ended_ns.map_or(end_of_run, Time::from_nanos);

    // A node that has fallen behind by then needs longer.
    let mut recovered = ended;
    for lag in &report.lags {
        if fault.nodes.contains(lag.node) && lag.from <= ended {
            recovered = recovered.max(lag.to.unwrap_or(end_of_run));
        }
    }
    recovered
}

/// Whether an operator can see at this time that a fault keeps a member out of service.
fn awaits_repair(report: &Report, fault: &FaultSpan, at: Time) -> bool {
    // A node that the operator has stopped for good is not missing.
    if is_down_for_good(fault) {
        return !fault.action.is_planned();
    }

    // A node that runs is out of service if it has lagged for long enough to be noticed.
    report.lags.iter().any(|lag| {
        let is_noticed = lag.from + REACTION <= at && lag.to.is_none_or(|to| to > at);
        is_noticed && lag.blame.faults().any(|blamed| blamed.source == fault.source)
    })
}

/// The plan in which these steps begin at `resume` or later. Steps for which the run is too short are left
/// out; the result is `None` if that breaks another fault or an expectation.
///
/// With `resume` at 10 s, restarts of 1 s each at 4 s and 7 s move to 10 s and 13 s.
fn with_steps_put_off(plan: &Plan, steps: &[OperatorStep<'_>], mut resume: Time) -> Option<Plan> {
    let mut changed = plan.clone();
    let mut left_out = Vec::new();
    let mut delay = Duration::ZERO;
    for step in steps {
        // The delay only grows, so the steps keep at least their distances.
        delay = delay.max(rounded(resume).since(step.from));
        let start = step.from + delay;
        if start >= Time::ZERO + plan.duration {
            left_out.push(step.place);
            continue;
        }

        changed.faults[step.place] = step.moved(plan, start)?;

        // No later step may begin while this one has a node down.
        if let Some(downtime) = step.downtime() {
            resume = start + downtime + REACTION;
        }
    }
    without_faults(changed, left_out)
}
