//! When scripted faults begin, as far as that is known before the run.

use super::setting::Setting;
use squall_core::collections::SharedSort;
use squall_core::plan::{Action, End, Fault, Hits, Milestone, Start, Target};
use squall_core::time::Time;

/// How many faults that wait for later ones in the list are followed. More would take too long.
const LONGEST_CHAIN: usize = 16;

/// The beginnings and places of the faults that count and whose beginnings are known, in order.
pub(super) fn in_order(
    faults: &[Fault],
    setting: &Setting<'_>,
    counts: impl Fn(usize) -> bool,
) -> Vec<(Time, usize)> {
    let mut ordered = Vec::new();
    for (place, begins) in beginnings(faults, setting).into_iter().enumerate() {
        if let Some(at) = begins
            && counts(place)
        {
            ordered.push((at, place));
        }
    }
    ordered.sort_shared();
    ordered
}

/// The earliest beginning of each fault: its own time, or counted from another fault whose times are known
/// exactly. None where only the run shows it.
fn beginnings(faults: &[Fault], setting: &Setting<'_>) -> Vec<Option<Time>> {
    let mut known: Vec<Option<Time>> = vec![None; faults.len()];
    for _ in 0..LONGEST_CHAIN {
        let before = known.clone();
        for (place, fault) in faults.iter().enumerate().filter(|(place, _)| before[*place].is_none()) {
            known[place] = match fault.start {
                Start::At(at) => Some(at),
                Start::When { milestone: Milestone::Fault(other), after } => {
                    exact(faults, &known, other, setting).map(|(from, _)| from + after)
                }
                Start::When { milestone: Milestone::End(other), after } => {
                    exact(faults, &known, other, setting).and_then(|(_, to)| Some(to? + after))
                }
                Start::When { .. } => None,
            };
        }
        if known == before {
            break;
        }
    }
    known
}

/// When this fault begins and ends, if that depends neither on its targets nor on chance.
fn exact(
    faults: &[Fault],
    known: &[Option<Time>],
    place: u32,
    setting: &Setting<'_>,
) -> Option<(Time, Option<Time>)> {
    let fault = faults.get(place as usize)?;
    let from =
        known[place as usize].filter(|_| fault.spread.nanos() == 0 && never_waits(&fault.action, setting))?;
    Some((from, end(fault, from)))
}

/// When a fault ends that begins at this time; none if only the run shows it.
pub(super) fn end(fault: &Fault, begins: Time) -> Option<Time> {
    match fault.end {
        End::Never | End::When(_) => None,
        End::Until(until) => Some(until),
        End::For(length) => Some(begins + length),
    }
}

/// Whether it takes nodes that are always there, so that it never waits.
fn never_waits(action: &Action, setting: &Setting<'_>) -> bool {
    let Hits::Nodes(target) = action.hits() else { return false };
    (action.takes_down() || matches!(action, Action::Pause(_) | Action::Suspend(_) | Action::DiskFull(_)))
        && matches!(
            setting.unnamed(*target),
            Target::Node(_) | Target::Nodes(_) | Target::All | Target::Majority | Target::Rest
        )
}

/// What a fault is called in a message: by its id, or else by its place.
pub(super) fn called(faults: &[Fault], place: usize) -> String {
    match faults.get(place).and_then(|fault| fault.id.as_ref()) {
        Some(id) => format!("\"{id}\""),
        None => format!("faults[{place}]"),
    }
}
