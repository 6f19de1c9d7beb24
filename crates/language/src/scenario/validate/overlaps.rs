//! Scripted faults that exclude each other: a node that is down can't be taken down again.
//!
//! **Two scripted faults that take the same node down are an error unless one has `overlap: true`.** The
//! simulator can handle them, since faults of storms overlap too, but in a file written by hand it is nearly
//! always a slip.

use super::moments::{called, in_order};
use super::setting::Setting;
use super::{drifts, duplicate_faults};
use crate::scenario::notes::Notes;
use crate::scenario::path::FAULTS;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, End, Fault, Hits, Plan, Target};
use squall_core::time::Time;

/// Until when a node is down or paused at the latest, and by which fault.
type Until = Option<(Time, usize)>;

/// Which nodes are taken by faults that began before.
#[derive(Default)]
struct State {
    /// Each node by faults that name it.
    nodes: Vec<Until>,
    /// The one of them that lasts longest.
    longest: Option<(Time, usize, NodeId)>,
    /// All nodes.
    all: Until,
    /// Some nodes, drawn from the voters: a majority of them, and fewer.
    majority: Until,
    minority: Until,
}

/// The effects of faults on nodes that exclude each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Down,
    Paused,
    DiskFull,
}

/// Which nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Whom {
    These(NodeSet),
    All,
    Majority,
    Minority,
}

/// What two faults at the same time do to a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Held {
    /// Down, twice.
    Down,
    /// Paused, twice.
    Paused,
    /// Down and paused, which is no different from down.
    Both,
    /// Down, and with a full disk.
    DownAndFull,
}

/// Two faults that may overlap and take the same node.
struct Overlap {
    /// The places of the two, the later in the list first.
    places: (usize, usize),
    /// What they do to it.
    held: Held,
    /// The node, if it is known.
    node: Option<NodeId>,
}

/// Notes faults that overlap without `overlap: true`.
pub(super) fn check(faults: &[Fault], may: &[bool], setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let help = "let one of the two end before the other begins, or write `overlap: true` if it is intended";
    for Overlap { places: (later, earlier), held, node } in find(faults, may, setting) {
        let who = node.map_or("some node".to_string(), |node| format!("node {}", node.0));
        let other_fault = called(faults, earlier);
        let (place, other) = (FAULTS.item(later), FAULTS.item(earlier));
        let (place, other) = (place.field("do"), other.field("do"));
        let beside = (&other, "by this fault");
        let already = |what: &str| format!("{who} is {what} already in this time, by {other_fault}");
        match held {
            Held::Down => notes.error_beside(&place, already("down"), help, beside),
            Held::Paused => notes.error_beside(&place, already("paused"), help, beside),
            Held::Both => {
                let message = format!(
                    "with {other_fault} {who} is down and paused at once, and a pause changes nothing then"
                );
                notes.warn_beside(&place, message, help, (&other, "the other of the two"));
            }
            Held::DownAndFull => {
                let message = format!(
                    "with {other_fault} {who} is down and its disk is full at once, and it is up again only when both are over"
                );
                notes.warn_beside(&place, message, help, (&other, "the other of the two"));
            }
        }
    }
}

/// For each fault of a plan whether it needs `overlap: true`.
pub(in crate::scenario) fn overlapping(plan: &Plan) -> Vec<bool> {
    let mut may = vec![false; plan.faults.len()];
    for drift in drifts::find(plan, &may) {
        may[drift.place] = true;
    }
    loop {
        let mut pairs = duplicate_faults::find(plan, &may);
        pairs.extend(find(&plan.faults, &may, &Setting::of_plan(plan)).iter().map(|overlap| overlap.places));
        if pairs.is_empty() {
            return may;
        }
        for (later, _) in pairs {
            may[later] = true;
        }
    }
}

/// Finds faults that overlap, as far as their times and nodes are known. Those that `may` overlap are left
/// out: it is enough if one of two says so.
fn find(faults: &[Fault], may: &[bool], setting: &Setting<'_>) -> Vec<Overlap> {
    let state = || State { nodes: vec![None; setting.nodes as usize], ..State::default() };
    let (mut down, mut paused, mut full) = (state(), state(), state());
    let mut found = Vec::new();
    for (at, place) in in_order(faults, setting, |place| !may[place]) {
        let Some((kind, whom)) = exclusive(&faults[place].action, setting) else { continue };
        let overlap = |held| {
            move |(other, node): (usize, _)| Overlap {
                places: (place.max(other), place.min(other)),
                held,
                node,
            }
        };
        let same = match kind {
            Kind::Down => {
                found.extend(paused.holds(whom, at).map(overlap(Held::Both)));
                found.extend(full.holds(whom, at).map(overlap(Held::DownAndFull)));
                found.extend(down.holds(whom, at).map(overlap(Held::Down)));
                &mut down
            }
            Kind::Paused => {
                found.extend(down.holds(whom, at).map(overlap(Held::Both)));
                found.extend(paused.holds(whom, at).map(overlap(Held::Paused)));
                &mut paused
            }
            // Two faults that fill the same disk are doubles.
            Kind::DiskFull => {
                found.extend(down.holds(whom, at).map(overlap(Held::DownAndFull)));
                &mut full
            }
        };
        same.hold(whom, latest_end(&faults[place], at), place);
    }
    found
}

impl State {
    /// The fault that certainly holds one of these nodes at this time, and the node if it is known.
    fn holds(&self, whom: Whom, at: Time) -> Option<(usize, Option<NodeId>)> {
        let lasts = |held: Until| held.filter(|(end, _)| at < *end).map(|(_, other)| (other, None));
        let all = lasts(self.all);
        match whom {
            Whom::These(nodes) => nodes.iter().find_map(|node| {
                let (other, _) = lasts(self.nodes[node.slot()]).or(all)?;
                Some((other, Some(node)))
            }),
            Whom::All => {
                let by_one = self.longest.filter(|(end, ..)| at < *end);
                let by_one = by_one.map(|(_, other, node)| (other, Some(node)));
                by_one.or(all).or_else(|| lasts(self.majority)).or_else(|| lasts(self.minority))
            }
            // Two majorities have a node in common; for others chance decides.
            Whom::Majority => all.or_else(|| lasts(self.majority)),
            Whom::Minority => all,
        }
    }

    /// Holds these nodes until then.
    fn hold(&mut self, whom: Whom, until: Time, place: usize) {
        let longer = |held: Until| held.filter(|(end, _)| *end >= until).or(Some((until, place)));
        let nodes = match whom {
            Whom::These(nodes) => nodes,
            Whom::All => return self.all = longer(self.all),
            Whom::Majority => return self.majority = longer(self.majority),
            Whom::Minority => return self.minority = longer(self.minority),
        };
        for node in nodes.iter() {
            let held = &mut self.nodes[node.slot()];
            *held = longer(*held);
            if self.longest.is_none_or(|(end, ..)| end < until) {
                self.longest = Some((until, place, node));
            }
        }
    }
}

/// The latest end of a fault that begins at this time.
pub(super) fn latest_end(fault: &Fault, at: Time) -> Time {
    match fault.end {
        End::Never => Time::from_nanos(u64::MAX),
        // It may end at any time.
        End::When(_) => at,
        End::Until(until) => until,
        End::For(length) => at + fault.spread + length,
    }
}

/// The nodes that a fault takes for itself, if they are known.
fn exclusive(action: &Action, setting: &Setting<'_>) -> Option<(Kind, Whom)> {
    let Hits::Nodes(&target) = action.hits() else { return None };
    let kind = match action {
        _ if action.takes_down() => Kind::Down,
        Action::Pause(_) | Action::Suspend(_) => Kind::Paused,
        Action::DiskFull(_) => Kind::DiskFull,
        _ => return None,
    };
    let whom = match setting.unnamed(target) {
        Target::Node(node) => Whom::These([node].into_iter().collect()),
        Target::Nodes(nodes) => Whom::These(nodes),
        Target::All | Target::Rest => Whom::All,
        Target::Majority => Whom::Majority,
        // With one or two voters there is no minority.
        Target::Minority if setting.voters > 2 => Whom::Minority,
        _ => return None,
    };
    Some((kind, whom))
}
