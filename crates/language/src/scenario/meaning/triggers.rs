//! The events that faults wait for, and the targets that only an event can name.

use super::names::targets_of;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use crate::scenario::shape;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Fault, Milestone, NodeState, Start, StormTrigger, Target, Trigger};
use squall_core::replica::Traffic;
use squall_core::rng::Distribution;
use squall_core::time::{Duration, Time};

/// Checks what a scripted fault waits for.
pub(super) fn check_fault(path: &Path<'_>, fault: &Fault, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    let when = path.field("when");
    let event = match fault.start {
        Start::At(_) => None,
        Start::When { milestone, .. } => match milestone {
            Milestone::Leader(_) | Milestone::Elected(_) => Some(Trigger::LeaderElected),
            Milestone::Committed(_) => Some(Trigger::EntryCommitted),
            Milestone::Changed(_) => Some(Trigger::ChangeDone),
            Milestone::Fault(_) | Milestone::End(_) => None,
            Milestone::On { event, node, from, .. } => {
                check_nodes((&when, "event"), event, node, setting, notes);
                if from >= Time::ZERO + setting.stop() {
                    let message =
                        format!("events count from {from}, but no fault begins after {}", setting.stop());
                    notes.error(&when.field("from"), message, "let them count earlier");
                }
                Some(event)
            }
        },
    };
    let help = "let it wait for one, `when: On(event: Candidacy)`; `names` keep a node for later faults";
    check_event((path, "when"), event, &fault.action, help, notes);
}

/// The remedy for a storm that needs an event.
pub(super) const STORM_HELP: &str = "say what sets each fault off: `on: LeaderElected`";

/// What the faults of a storm wait for, if anything.
pub(super) fn storm_trigger(
    path: &Path<'_>,
    storm: &shape::Storm,
    setting: &Setting<'_>,
    notes: &mut Notes<'_>,
) -> Option<StormTrigger> {
    check_event((path, "on"), storm.on, &storm.r#do, STORM_HELP, notes);
    for (field, is_given) in [("node", storm.node.is_some()), ("after", storm.after.is_some())] {
        if is_given && storm.on.is_none() && !notes.is_unread(path) {
            notes.error(
                &path.field(field),
                format!("`{field}` belongs to an event, and this storm has no `on`"),
                STORM_HELP,
            );
        }
    }
    let (event, node) = (storm.on?, storm.node);
    check_nodes((path, "on"), event, node, setting, notes);
    let after = storm.after.unwrap_or(Distribution::Constant(Duration::ZERO));
    if after.min() >= setting.stop() {
        let message = format!("this is too long: no fault begins after {}", setting.stop());
        notes.error(&path.field("after"), message, "let them begin sooner");
    }
    Some(StormTrigger { event, node, after, per_node: storm.every.is_none() })
}

/// Checks the nodes that the event in `field` names, and the only `node` whose events count.
fn check_nodes(
    (path, field): (&Path<'_>, &'static str),
    event: Trigger,
    node: Option<NodeId>,
    setting: &Setting<'_>,
    notes: &mut Notes<'_>,
) {
    match event {
        Trigger::Stays(state, _) => check_state(&path.field(field), state, setting, notes),
        Trigger::InState { state, nodes, at_least, at_most, .. } => {
            let limits = (at_least.map(u64::from), at_most.map(u64::from));
            check_count(&path.field(field), (state, nodes), limits, setting, notes);
        }
        _ => {}
    }
    match node {
        Some(node) if event.has_node() => {
            super::node(&path.field("node"), node, setting.nodes, notes);
        }
        Some(_) => {
            let help = "name the nodes that count in it: `nodes: [1, 2]`";
            notes.error(&path.field("node"), "`InState` is no event of one node", help);
        }
        None => {}
    }
}

/// Notes an event in `field` that no node causes, and targets that the event doesn't have. `help` says how to add an event.
pub(super) fn check_event(
    (path, field): (&Path<'_>, &'static str),
    event: Option<Trigger>,
    action: &Action,
    help: &str,
    notes: &mut Notes<'_>,
) {
    if notes.is_unread(path) {
        return;
    }
    let targets = targets_of(action);
    let needs_peer = targets.contains(&Target::EventPeer);
    match event {
        None if needs_peer || targets.contains(&Target::EventNode) => {
            notes.error(
                &path.field("do"),
                "this hits a node of an event, but waits for no event of a node",
                help,
            );
        }
        Some(event) if !event.has_node() && (needs_peer || targets.contains(&Target::EventNode)) => {
            let help = "hit `Leader` or `Node(1)`, or wait for one node: `Stays(Leaderless, \"2s\")`";
            notes.error(&path.field("do"), "`InState` is no event of one node", help);
        }
        Some(Trigger::Sent(Traffic::Requests)) => {
            notes.error(
                &path.field(field),
                "requests are sent by clients, not by nodes",
                "wait for the entries that they become: `Sent(Entries)`",
            );
        }
        Some(event) if event.state().is_some_and(|(_, length)| length < super::SHORTEST_MEAN) => {
            notes.error(&path.field(field), "this stay is too short", "write \"1ms\" or more");
        }
        Some(event) if needs_peer && !event.has_peer() => {
            notes.error(&path.field("do"), "this event has no peer", "hit `EventNode`, `Leader` or `Random`");
        }
        _ => {}
    }
}

/// Checks the fields of an `InState`, as an event or as an expectation.
pub(super) fn check_count(
    path: &Path<'_>,
    (state, nodes): (NodeState, Option<NodeSet>),
    (at_least, at_most): (Option<u64>, Option<u64>),
    setting: &Setting<'_>,
    notes: &mut Notes<'_>,
) {
    check_state(&path.field("state"), state, setting, notes);
    if let Some(highest) = nodes.and_then(|nodes| nodes.iter().last()) {
        super::node(&path.field("nodes"), highest, setting.nodes, notes);
    }
    let count = nodes.map_or(setting.nodes, |nodes| nodes.len());
    if at_least > Some(count.into()) {
        notes.error(
            &path.field("at_least"),
            "there are not that many nodes",
            format!("write at most {count}"),
        );
    }
    if at_most.is_some() && at_least > at_most {
        notes.error(path, "`at_least` is above `at_most`, so nothing fits", "exchange the two");
    }
}

/// Checks that the node exists that a state names.
fn check_state(path: &Path<'_>, state: NodeState, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    if let NodeState::LedBy(node) | NodeState::Lists(node) = state {
        super::node(path, node, setting.nodes, notes);
    }
}
