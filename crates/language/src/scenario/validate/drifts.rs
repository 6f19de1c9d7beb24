//! Scripted faults that together let a clock drift too much.

use super::MOST_DRIFT;
use super::moments::end;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::FAULTS;
use squall_core::collections::SharedSort;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Plan, Start, Target};
use squall_core::time::Time;

/// A fault with which a clock drifts too much.
pub(super) struct TooMuch {
    /// Its place.
    pub(super) place: usize,
    /// The place of the last drift before it that still lasts; none if that is the clock's own.
    before: Option<usize>,
    /// The node whose clock drifts.
    node: NodeId,
    /// By how much it drifts then.
    ppm: i64,
}

/// Notes them, unless they `may` overlap.
pub(super) fn check(plan: &Plan, may: &[bool], notes: &mut Notes<'_>) {
    for TooMuch { place, before, node, ppm } in find(plan, may) {
        let message = format!(
            "together with other drifts the clock of node {} is off by {ppm} parts per million; at most {MOST_DRIFT} are allowed",
            node.0
        );
        let help =
            "lower `ppm`, let the other end before this begins, or write `overlap: true` if it is intended";
        let fault = FAULTS.item(place);
        if let Some(before) = before {
            let before = FAULTS.item(before);
            notes.error_beside(&fault.field("do"), message, help, (&before.field("do"), "drifts already"));
        } else {
            notes.error(&fault.field("do"), message, help);
        }
    }
}

/// Finds them, as far as times and nodes are known. Those that `may` overlap are left out.
pub(super) fn find(plan: &Plan, may: &[bool]) -> Vec<TooMuch> {
    let (faults, setting) = (&plan.faults, &Setting::of_plan(plan));
    // Beginnings and ends, those of one instant in the order: ends, beginnings.
    let mut turns: Vec<(Time, bool, usize)> = Vec::new();
    for (place, fault) in faults.iter().enumerate() {
        let (Action::Drift { .. }, Start::At(at), false) = (&fault.action, fault.start, may[place]) else {
            continue;
        };
        let (begins, ends) = (at + fault.spread, end(fault, at));
        if ends.is_none_or(|ends| begins < ends) {
            turns.push((begins, true, place));
            turns.extend(ends.map(|ends| (ends, false, place)));
        }
    }
    turns.sort_shared();
    let own = |slot: usize| plan.cluster.drifts_ppm.get(slot).copied().unwrap_or(0).into();
    let mut sums: Vec<i64> = (0..setting.nodes as usize).map(own).collect();
    let mut last: Vec<Option<usize>> = vec![None; sums.len()];
    let mut found = Vec::new();
    for (_, begins, place) in turns {
        let Action::Drift { nodes, ppm } = faults[place].action else { continue };
        let ppm = i64::from(ppm);
        let mut is_found = false;
        for node in hit(nodes, setting) {
            let slot = node.slot();
            sums[slot] += if begins { ppm } else { -ppm };
            let is_too_much = begins && sums[slot].unsigned_abs() > MOST_DRIFT;
            if is_too_much && !is_found {
                found.push(TooMuch { place, before: last[slot], node, ppm: sums[slot] });
                is_found = true;
            }
            if begins {
                last[slot] = Some(place);
            } else if last[slot] == Some(place) {
                last[slot] = None;
            }
        }
    }
    found
}

/// The nodes of a target that are known before the run.
fn hit(target: Target, setting: &Setting<'_>) -> Vec<NodeId> {
    match setting.unnamed(target) {
        Target::Node(node) => vec![node],
        Target::Nodes(nodes) => nodes.iter().collect(),
        Target::All => (1..=setting.nodes).map(NodeId).collect(),
        _ => Vec::new(),
    }
}
