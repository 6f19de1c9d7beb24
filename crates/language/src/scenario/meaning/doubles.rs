//! Scripted faults that repeat what another one does at the same time.

use super::moments::{beginnings, called};
use super::overlaps::latest_end;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use squall_core::plan::{Action, Edge, Fault, Hits, Shape, Target};
use squall_core::time::Time;
use std::collections::BTreeMap;

/// Warns of faults that do the same to the same nodes at the same time, without `overlap: true`.
pub(super) fn warn(
    path: &Path<'_>,
    faults: &[Fault],
    may: impl Fn(usize) -> bool,
    setting: &Setting<'_>,
    notes: &mut Notes<'_>,
) {
    for (later, earlier) in find(faults, may, setting) {
        let message = format!("{} does the same in this time", called(faults, earlier));
        let help = "remove one of the two, let it end before the other begins, or write `overlap: true` if it is intended";
        let (later, earlier) = (path.item(later), path.item(earlier));
        notes.warn_beside(&later.field("do"), message, help, (&earlier.field("do"), "the same"));
    }
}

/// The places of pairs of faults that do the same at the same time, the later one first. Only faults whose times and nodes are known
/// count.
pub(super) fn find(
    faults: &[Fault],
    may: impl Fn(usize) -> bool,
    setting: &Setting<'_>,
) -> Vec<(usize, usize)> {
    let mut ordered: Vec<(Time, usize)> = Vec::new();
    for (place, begins) in beginnings(faults, setting).into_iter().enumerate() {
        let action = &faults[place].action;
        if !may(place) && lasts(action) && are_known(action, setting) {
            ordered.extend(begins.map(|at| (at, place)));
        }
    }
    ordered.sort_unstable();
    // Actions have no order, but their debug texts do.
    let mut lasting: BTreeMap<String, (Time, usize)> = BTreeMap::new();
    let mut found = Vec::new();
    for (at, place) in ordered {
        let until = latest_end(&faults[place], at);
        let before = lasting.entry(format!("{:?}", faults[place].action)).or_insert((until, place));
        let (end, other) = *before;
        if other != place && at < end {
            found.push((place.max(other), place.min(other)));
        }
        if end < until {
            *before = (until, place);
        }
    }
    found
}

/// Whether it lasts until its end, and doing it twice changes nothing. Crashes, pauses and clocks have checks of their own.
const fn lasts(action: &Action) -> bool {
    !action.takes_down()
        && !action.is_done_at_once()
        && !matches!(
            action,
            Action::Pause(_)
                | Action::Suspend(_)
                | Action::Drift { .. }
                | Action::Skew { .. }
                | Action::Flood { .. }
                | Action::Forge { .. }
                | Action::Configure { .. }
        )
}

/// Whether it is known before the run which nodes it hits.
fn are_known(action: &Action, setting: &Setting<'_>) -> bool {
    let is_known = |target: &Target| {
        matches!(setting.unnamed(*target), Target::Node(_) | Target::Nodes(_) | Target::All | Target::Rest)
    };
    let edges = |edges: &[Edge]| edges.iter().all(|edge| is_known(&edge.from) && is_known(&edge.to));
    let shape = |shape: &Shape| match shape {
        Shape::Groups(groups) => groups.iter().flatten().all(is_known),
        Shape::Keep(list) | Shape::Cut(list) => edges(list),
        Shape::Isolate(target) | Shape::Bridge(target) => is_known(target),
        Shape::OneWay { from, to } => from.iter().chain(to).all(is_known),
        Shape::Chain(order) | Shape::Ring(order) => order.iter().all(is_known),
    };
    match action.hits() {
        Hits::Links(links) => shape(links),
        Hits::Nodes(target) => is_known(target),
    }
}
