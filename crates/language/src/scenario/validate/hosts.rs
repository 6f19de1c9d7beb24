//! What it costs the nodes to serve messages, and what makes that a load.

use super::setting::Setting;
use crate::scenario::notes::Notes;
use crate::scenario::path::{FAULTS, Path, STORM};
use squall_core::plan::{Action, Cluster, DiskPart, Event, Plan, Start, StateCosts, Target, Trigger, Tuning};
use squall_core::time::{Duration, Time};

/// Warns of settings for waiting messages where none waits, and of costs that leave no time for Raft itself.
/// `some_wait` says that messages wait at single nodes.
pub(super) fn doubtful(path: &Path<'_>, cluster: &Cluster, some_wait: bool, notes: &mut Notes<'_>) {
    let cpu = cluster.cpu;
    if !cpu.costs() && !cluster.blocking && !some_wait {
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
    let mut check = |path: &Path<'_>, action: &Action, latest: Time| match *action {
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
            let (action, (options, variations)) = (path.field("do"), plan.tuned(raft));
            for name in raft.names.iter().filter(|name| !Tuning::NAMES.contains(name)) {
                let message = format!("`{name}` is the same for all nodes and the whole run");
                notes.error(&action.field("raft").field(name), message, "set it in `cluster.raft`");
            }
            super::cluster::check_raft(&action.field("raft"), &options, notes);
            super::extras::check_variations(
                &action.field("raft"),
                (&options, &variations),
                plan.takes_snapshots(),
                notes,
            );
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
        check(&FAULTS.item(place), &fault.action, latest);
    }
    for (place, storm) in plan.storms.iter().enumerate() {
        check(&STORM.item(place), &storm.action, storm.during.1);
    }
    check_restart_loop(plan, notes);
}

/// Notes a restart loop that is expected of nodes that can't start.
fn check_restart_loop(plan: &Plan, notes: &mut Notes<'_>) {
    let storm_on = |event| plan.extras.storm_triggers.iter().find(|(_, it)| it.event == event);
    if let (Some((place, _)), None) = (storm_on(Trigger::NodeRestarted), storm_on(Trigger::NodeStopped))
        && plan.actions().any(|it| matches!(it, Action::Rot(_) | Action::RotIn { .. }))
        && plan.expectations.iter().any(|it| it.event() == Some(Event::NodeRestarted))
    {
        notes.warn(
            &STORM.item(*place as usize).field("on"),
            "a node with a rotten disk fails to start, which is not `NodeRestarted`",
            "to repeat and count its attempts, write `NodeStopped`",
        );
    }
}
