//! Proposes to remove the cause of a blamed fault, on all nodes and links that have it.
//!
//! A single fault ends [`REACTION`] after it first shows, since nobody foresees it. One that comes again and
//! again is a standing condition that an operator knows of, so it is left out whole.
//!
//! A broken disk can't be swapped under a running process. `by_hand` kills or replaces its node instead.

use super::case::{REACTION, is_over, rounded};
use super::measures::Kind;
use super::proposals::Proposals;
use super::script::without_faults;
use super::suspects::Suspects;
use crate::remedy::cost::{Burden, Cost};
use squall_core::collections::SortedSet;
use squall_core::ids::NodeSet;
use squall_core::plan::{End, Plan};
use squall_core::time::Time;
use squall_core::trace::{ActionKind, FaultSource, Hindered};
use squall_judges::FaultSpan;
use squall_report::Report;

/// Proposes one repair for each kind of blamed fault.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let blamed = || report.faults.iter().filter(|fault| suspects.blames_fault(fault.source));
    let kinds: SortedSet<ActionKind> = blamed().map(|fault| fault.action).collect();
    for kind in kinds {
        let mut repaired = plan.clone();
        let mut faults: Vec<&FaultSpan> = Vec::new();
        let mut times = Vec::new();
        let mut recurring = Vec::new();
        for fault in blamed().filter(|fault| fault.action == kind) {
            let is_repetition = faults.iter().any(|known| known.source == fault.source);
            if !is_repetition && let FaultSource::Fault(place) = fault.source {
                if recurs(plan, place as usize) {
                    recurring.push(place as usize);
                } else if let Some(at) = time_of_repair(plan, fault) {
                    repaired.faults[place as usize].end = End::Until(at);
                    times.push(at);
                } else {
                    continue;
                }
            }
            faults.push(fault);
        }

        let mut storms = (0..).map(FaultSource::Storm);
        repaired.retain_storms(|_| {
            let storm = storms.next();
            faults.iter().all(|fault| Some(fault.source) != storm)
        });

        if let Some((repair, cost)) = repair_of(&faults)
            && let Some(repaired) = without_faults(repaired, recurring)
        {
            let when = times.iter().min().map(|at| format!(" from {at} on")).unwrap_or_default();
            proposals.add(Kind::Repair(kind), repair + &when, cost, |plan| *plan = repaired);
        }
    }
}

/// Whether another scripted fault does the same to the same targets as the one at this place.
fn recurs(plan: &Plan, place: usize) -> bool {
    let own = &plan.faults[place].action;
    let actions = plan.faults.iter().map(|fault| &fault.action);
    actions.filter(|action| action.kind() == own.kind() && action.hits() == own.hits()).count() > 1
}

/// When a scripted fault is repaired; `None` if it is about to end by itself, or can't be repaired.
fn time_of_repair(plan: &Plan, fault: &FaultSpan) -> Option<Time> {
    let FaultSource::Fault(place) = fault.source else { return None };
    let at = rounded(Time::from_nanos(fault.from_ns?) + REACTION);

    // A weak machine or a flood is worth mending even if it would recover. Any other fault with an end tells
    // how long its repair took, and to be faster is no advice.
    let is_due = match fault.action.hinders() {
        _ if needs_new_disk(fault.action) => false,
        Hindered::Processor | Hindered::Disk => !is_over(fault, at + REACTION),
        _ => plan.faults[place as usize].end == End::Never && plan.settle.is_none(),
    };
    is_due.then_some(at)
}

/// Whether only another disk ends this kind of fault. A disk in use can still get more space or throughput.
fn needs_new_disk(kind: ActionKind) -> bool {
    kind.hinders() == Hindered::Disk && !matches!(kind, ActionKind::DiskFull | ActionKind::SlowDisk)
}

/// The repair for faults of one kind in words, and its cost; `None` if there is none, as for a crash.
fn repair_of(faults: &[&FaultSpan]) -> Option<(String, Cost)> {
    use ActionKind as Fault;
    let first = faults.first()?;
    let nodes = faults.iter().fold(NodeSet::EMPTY, |nodes, fault| nodes.union(fault.nodes));
    let hardware = |repair: String, cost: &str| Some((repair, Cost::new(Burden::Hardware, cost)));
    let work = |repair: String, cost: &str| Some((repair, Cost::new(Burden::Repair, cost)));

    match first.action {
        Fault::DiskFull => work(format!("free disk space on {nodes}"), "less data, or a larger disk"),
        Fault::SlowDisk => {
            hardware(format!("enough disk throughput for {nodes}"), "more IOPS, or less other load")
        }
        kind if needs_new_disk(kind) && nodes.len() == 1 => {
            hardware(format!("a sound disk for {nodes}"), "a disk, and the time to move to it")
        }
        kind if needs_new_disk(kind) => {
            hardware(format!("sound disks for {nodes}"), "disks, and the time to move to them")
        }
        Fault::Slow => hardware(format!("enough processor time for {nodes}"), "more or reserved processors"),
        Fault::Flood => work(format!("the flood kept from {nodes}"), "a rate limit for its senders"),
        Fault::QuotaAlarm => work(format!("the alarm of {nodes} cleared"), "less data, or a larger quota"),
        Fault::NewAddress => work(format!("the address of {nodes} updated"), "a change on the other members"),
        Fault::NewClusterId => {
            work(format!("the cluster id of {nodes} corrected"), "finding the wrong setting")
        }
        Fault::SizeLimit => work(format!("larger messages let through to {nodes}"), "finding the limit"),
        Fault::Deaf | Fault::Mute => work(format!("the network of {nodes} repaired"), "finding the fault"),
        _ if first.links > 0 => {
            let names: SortedSet<&str> = faults.iter().map(|fault| fault.name.as_str()).collect();
            let names: Vec<&str> = names.into_iter().collect();
            work(format!("the links repaired ({})", names.join(", ")), "finding the fault")
        }
        _ => None,
    }
}
