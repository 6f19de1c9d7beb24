//! What it costs the nodes to serve messages, and what makes that a load.

use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::{FAULTS, Path, STORM};
use squall_core::collections::SharedSort;
use squall_core::plan::{
    Action, Cluster, DiskPart, End, Event, Fault, Plan, Start, StateCosts, Target, Trigger, Tuning,
};
use squall_core::time::{Duration, Time};

/// Warns of settings for waiting messages where none waits, and of costs that leave no time for Raft itself.
/// `some_wait` says that messages wait at single nodes.
pub(super) fn doubtful(path: &Path<'_>, cluster: &Cluster, some_wait: bool, notes: &mut Notes<'_>) {
    let cpu = cluster.cpu;
    if !cpu.costs() && !cluster.disk.blocking && !some_wait {
        for field in ["inbox", "when_full", "lanes"] {
            let path = path.field(field);
            if notes.is_written(&path) {
                let message = format!("`{field}` has no effect: messages cost nothing, so none waits");
                let help = "let them cost something, for example `host: (cost_per_frame: \"20us\")`";
                notes.warn(&path, message, help);
            }
        }
    }
    let (cost, heartbeat, timeout) =
        (cpu.cost_per_frame, cluster.raft.heartbeat, cluster.raft.election_timeout.0);
    let followers = cluster.voters + cluster.learners - 1;
    let answers = cost.saturating_mul(u64::from(followers));
    let help = "no leader will last; a busy server needs some microseconds, for example \"20us\"";
    let message = if followers == 0 {
        return;
    } else if cost >= timeout {
        format!("a message takes {cost} to serve, and followers campaign after {timeout} without one")
    } else if answers >= heartbeat {
        format!(
            "the answers to a heartbeat take a leader {answers} to serve, and it sends one every {heartbeat}"
        )
    } else {
        return;
    };
    notes.warn(&path.field("cost_per_frame"), message, help);
}

/// Notes faults that can have no effect, and copies that are made too late to be restored.
pub(super) fn check_faults(plan: &Plan, notes: &mut Notes<'_>) {
    let setting = Setting::of_plan(plan);
    let costs = |target| match setting.unnamed(target) {
        Target::Node(node) => plan.machine(node).cpu.costs(),
        Target::Nodes(nodes) => nodes.iter().all(|node| plan.machine(node).cpu.costs()),
        _ => plan.machines().all(|machine| machine.cpu.costs()),
    };
    let mut check = |path: &Path<'_>, action: &Action, latest: Time, place: Option<usize>| match *action {
        Action::Slow { target, .. } if !costs(target) => {
            let message = match plan.machines().any(|machine| machine.cpu.costs()) {
                true => "this may hit a node at which messages cost nothing, so it can't be slow",
                false => "messages cost nothing, so no node can be slow",
            };
            let help = "let them cost something, for example `cluster: (host: (cost_per_frame: \"20us\"))`";
            notes.error(&path.field("do"), message, help);
        }
        Action::SlowStateMachine { costs, .. } if costs == StateCosts::default() => {
            let help = "say what takes time, for example `apply: \"20ms\"`, `save: \"2s\"` or `load: \"5s\"`";
            notes.error(&path.field("do"), "nothing is slow here", help);
        }
        Action::SlowStateMachine { costs, .. }
            if costs.save.max(costs.load) > Duration::ZERO && !plan.takes_snapshots() =>
        {
            let help = "let them take some, for example `raft: (snapshot_every: 10000)`";
            notes.warn(&path.field("do"), "nodes take no snapshots, so none is saved or loaded", help);
        }
        Action::NewAddress(_) | Action::NewClusterId(_) if setting.nodes == 1 => {
            let help = "if the address is the node's identity, `Stop` it and give its disk to a spare, for example `CopyDisk(from: 1, to: Node(2))`";
            notes.warn(&path.field("do"), "this has no effect: no other node calls this one", help);
        }
        Action::CopyDisk { from, to } if setting.unnamed(to) == Target::Node(from) => {
            let help = "name another node, or go back to an older copy with `Restore`";
            notes.warn(&path.field("do"), "the node gets its own disk, so it only crashes", help);
        }
        Action::Configure { ref raft, .. } => {
            let (action, mut options) = (path.field("do"), plan.tuned(raft));

            // Timers that don't fit those of the cluster may fit those that earlier faults have set.
            if let Some(place) = place.filter(|_| options.election_timeout.0 <= options.heartbeat) {
                (options.heartbeat, options.election_timeout) = timers_during(plan, place, &setting);
            }

            for name in raft.names.iter().filter(|name| !Tuning::NAMES.contains(name)) {
                let message = format!("`{name}` is the same for all nodes and the whole run");
                notes.error(&action.field("raft").field(name), message, "set it in `cluster.raft`");
            }
            super::cluster::check_raft(&action.field("raft"), &options, notes);
            super::quirks::check(&action.field("raft"), &options, plan.takes_snapshots(), notes);
        }
        Action::RotIn { part: DiskPart::Snapshot, .. } if !plan.takes_snapshots() => {
            let help = "let them take some, for example `raft: (snapshot_every: 10000)`";
            notes.warn(&path.field("do"), "nodes take no snapshots, so none can rot", help);
        }
        Action::Restore { copy_at, .. } if copy_at > latest => {
            let message = format!("the copy is made at {copy_at}, but the fault needs it by {latest}");
            let help = "`copy_at` is a time of the run, not an age; name an earlier one";
            notes.error(&path.field("do").field("copy_at"), message, help);
        }
        _ => {}
    };
    for (place, fault) in plan.faults.iter().enumerate() {
        let latest = if let Start::At(at) = fault.start { at } else { Time::ZERO + setting.stop() };
        check(&FAULTS.item(place), &fault.action, latest, Some(place));
    }
    for (place, storm) in plan.storms.iter().enumerate() {
        check(&STORM.item(place), &storm.action, storm.during.1, None);
    }
    check_restart_loop(plan, notes);
}

/// The heartbeat and the election timeout of the nodes under the `Configure` at this place, with the changes
/// of all faults that are certain to be in force on these nodes for all of its time.
fn timers_during(plan: &Plan, place: usize, setting: &Setting<'_>) -> (Duration, (Duration, Duration)) {
    let fault = &plan.faults[place];
    let mut earlier = Vec::new();
    for (other_place, other) in plan.faults.iter().enumerate() {
        let (Start::At(from), Start::At(at)) = (other.start, fault.start) else { continue };
        let began_before = (from + other.spread, other_place) < (at, place);
        if began_before && outlasts(other, from, fault, at) && configures_all_of(other, fault, setting) {
            earlier.push((from, other));
        }
    }
    earlier.sort_shared_by_key(|(from, _)| *from);

    let mut options = plan.cluster.raft.clone();
    for fault in earlier.into_iter().map(|(_, other)| other).chain([fault]) {
        if let Action::Configure { raft, .. } = &fault.action {
            raft.apply(&mut options);
        }
    }
    (options.heartbeat, options.election_timeout)
}

/// Whether a fault that is due at `from` is certain to end after one that is due at `at`, or never.
fn outlasts(first: &Fault, from: Time, second: &Fault, at: Time) -> bool {
    let end = |fault: &Fault, start: Time| match fault.end {
        End::Until(time) => Some(time),
        End::For(length) => Some(start + length),
        _ => None,
    };
    let ends = end(first, from).zip(end(second, at + second.spread));
    first.end == End::Never || ends.is_some_and(|(first, second)| first > second)
}

/// Whether both faults are a `Configure`, and the first is certain to hit all nodes of the second.
fn configures_all_of(first: &Fault, second: &Fault, setting: &Setting<'_>) -> bool {
    let (&Action::Configure { target: wide, .. }, &Action::Configure { target: narrow, .. }) =
        (&first.action, &second.action)
    else {
        return false;
    };
    let numbered = setting.numbered(wide).zip(setting.numbered(narrow));
    wide == Target::All
        || numbered.is_some_and(|(wide, narrow)| narrow.iter().all(|node| wide.contains(node)))
}

/// Notes a restart loop that is expected of nodes that can't start.
fn check_restart_loop(plan: &Plan, notes: &mut Notes<'_>) {
    let storm_on = |event| {
        plan.storms.iter().position(|storm| storm.trigger.is_some_and(|trigger| trigger.event == event))
    };
    if let (Some(place), None) = (storm_on(Trigger::NodeRestarted), storm_on(Trigger::NodeStopped))
        && plan.actions().any(|it| matches!(it, Action::Rot(_) | Action::RotIn { .. }))
        && plan.expectations.iter().any(|it| it.event() == Some(Event::NodeRestarted))
    {
        notes.warn(
            &STORM.item(place).field("on"),
            "a node with a rotten disk fails to start, which is not `NodeRestarted`",
            "to repeat and count its attempts, write `NodeStopped`",
        );
    }
}
