//! The events that faults wait for, and the targets that only an event can name.

use super::names::targets_of;
use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::Path;
use crate::scenario::shape;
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
                if let Trigger::Stays(state, _) = event {
                    check_state(&when.field("event"), state, setting, notes);
                }
                if let Some(node) = node {
                    super::node(&when.field("node"), node, setting.nodes, notes);
                }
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
    if let Trigger::Stays(state, _) = event {
        check_state(&path.field("on"), state, setting, notes);
    }
    if let Some(node) = node {
        super::node(&path.field("node"), node, setting.nodes, notes);
    }
    let after = storm.after.unwrap_or(Distribution::Constant(Duration::ZERO));
    if after.min() >= setting.stop() {
        let message = format!("this is too long: no fault begins after {}", setting.stop());
        notes.error(&path.field("after"), message, "let them begin sooner");
    }
    Some(StormTrigger { event, node, after })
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
        Some(Trigger::Sent(Traffic::Requests)) => {
            notes.error(
                &path.field(field),
                "requests are sent by clients, not by nodes",
                "wait for the entries that they become: `Sent(Entries)`",
            );
        }
        Some(Trigger::Stays(_, length)) if length < super::SHORTEST_MEAN => {
            notes.error(&path.field(field), "this stay is too short", "write \"1ms\" or more");
        }
        Some(event) if needs_peer && !event.has_peer() => {
            notes.error(
                &path.field("do"),
                "the event has no peer: only votes, transfers and `Sent` do",
                "hit `EventNode`, `Leader` or `Random`",
            );
        }
        _ => {}
    }
}

/// Checks that the node exists that a state names.
pub(super) fn check_state(path: &Path<'_>, state: NodeState, setting: &Setting<'_>, notes: &mut Notes<'_>) {
    if let NodeState::LedBy(node) | NodeState::Lists(node) = state {
        super::node(path, node, setting.nodes, notes);
    }
}
