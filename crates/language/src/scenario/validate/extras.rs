//! Nodes that differ from the cluster, and the other settings that most scenarios leave out.

use super::cluster::check_timers;
use super::{node, node_set};
use crate::scenario::notes::Notes;
use crate::scenario::path::{CLIENTS, CLUSTER, Path};
use crate::scenario::schema;
use crate::scenario::schema::Scenario;
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Extras, Overrides};
use squall_core::replica::{Options, Quirks};
use squall_core::time::{Duration, Time};
use std::collections::BTreeMap;

/// The most chunks that `snapshot_bytes` may ask for.
const MOST_CHUNKS: u64 = 100_000_000;

pub(super) fn extras(scenario: &Scenario, notes: &mut Notes<'_>) -> Extras {
    let cluster = &scenario.cluster;
    let mut extras = Extras::default();
    extras.nodes = overrides(&CLUSTER.field("nodes"), cluster, notes);
    (extras.system, extras.raft) = (cluster.like, cluster.raft.variations);
    (extras.strict.steps, extras.strict.options) = (scenario.strict.steps, scenario.strict.options);
    extras.strict.defences = scenario.strict.defences;
    extras.strict.safety = scenario.strict.safety;
    extras.allows_data_loss = scenario.allow_data_loss;
    extras.transport = scenario.network.transport;
    extras.serial_calls = cluster.rpc.serial;
    extras.torn_when_full = cluster.disk.torn_when_full;
    extras.refuse_torn_tail = cluster.disk.refuse_torn_tail;
    extras.measured_flushes.clone_from(&cluster.disk.measured);
    extras.forwards = cluster.rpc.forward;
    extras.skip_role_checks = cluster.rpc.skip_role_checks;
    (extras.send_queue, extras.refuse_when_down) = (cluster.rpc.send_queue, cluster.rpc.refuse_when_down);
    extras.reconnect_backoff = cluster.rpc.reconnect_backoff;
    check_waits(&CLUSTER.field("rpc").field("reconnect_backoff"), "a node", extras.reconnect_backoff, notes);
    if cluster.first_leader.is_some_and(|first| extras.is_witness(first)) {
        notes.error(&CLUSTER.field("first_leader"), "a witness can't lead", "name another voter");
    }
    extras.written_as.clone_from(&cluster.written_as);
    extras.joiners = cluster.joiners.unwrap_or_default();
    node_set(&CLUSTER.field("joiners"), extras.joiners, cluster.size(), notes);
    if cluster.first_leader.is_some_and(|first| extras.joiners.contains(first)) {
        notes.error(
            &CLUSTER.field("joiners"),
            "the `first_leader` can't wait to join",
            "take it out of this list",
        );
    }
    if let Some(clients) = &scenario.clients {
        check_groups(clients, cluster.size(), notes);
        extras.groups.clone_from(&clients.groups);
        extras.own_links = clients.own_links.unwrap_or_default();
        node_set(&CLIENTS.field("own_links"), extras.own_links, cluster.size(), notes);
        check_requests(clients, scenario, notes);
        extras.requests = clients.requests.iter().map(Into::into).collect();
        extras.only_requests = matches!(clients.arrival, schema::Arrival::Scripted);
        extras.clients_start = clients.start;
        extras.deadline = clients.deadline;
        (extras.deletes, extras.leave_busy) = (clients.deletes, clients.leave_busy);
        extras.discover_members = clients.discover_members;
    }
    let mut actions =
        scenario.faults.iter().map(|it| &it.r#do).chain(scenario.storm.iter().map(|it| &it.r#do));
    let orders_snapshots = actions.any(|it| matches!(it, Action::TakeSnapshot(_)));
    check_variations(&CLUSTER.field("raft"), (&cluster.raft.options, &extras.raft), orders_snapshots, notes);
    let (start, run) = (extras.clients_start, scenario.duration);
    if start > Time::ZERO && start >= Time::ZERO + run {
        let message = format!("the clients start at {start}, but the run ends at {run}");
        notes.error(&CLIENTS.field("start"), message, "let them start earlier, or lengthen `duration`");
    }
    extras
}

/// Notes a shortest and a longest wait that make no sense.
fn check_waits(path: &Path<'_>, who: &str, waits: Option<(Duration, Duration)>, notes: &mut Notes<'_>) {
    if let Some((least, most)) = waits.filter(|(least, most)| *least == Duration::ZERO || least > most) {
        let help = match least.min(most) > Duration::ZERO {
            true => notes.exchange(path),
            false => "write two times above 0s, the shorter one first, for example `(\"1s\", \"2s\")`".into(),
        };
        notes.error(path, format!("{who} can't wait from {least} to {most}"), help);
    }
}

pub(super) fn check_variations(
    path: &Path<'_>,
    (raft, variations): (&Options, &Quirks),
    takes_snapshots: bool,
    notes: &mut Notes<'_>,
) {
    check_waits(&path.field("candidate_timeout"), "a candidate", variations.candidate_timeout, notes);
    let least_chunk = variations.snapshot_bytes.unwrap_or(0).div_ceil(MOST_CHUNKS);
    if u64::from(raft.snapshot_chunk.get()) < least_chunk {
        let message = format!("a snapshot would have more than {MOST_CHUNKS} chunks");
        notes.error(
            notes.first_written([&path.field("snapshot_chunk"), &path.field("snapshot_bytes")]),
            message,
            format!("write `snapshot_chunk: {least_chunk}` or more"),
        );
    }
    if let Some(timeout) = variations.quorum_timeout {
        let path = path.field("quorum_timeout");
        if timeout <= raft.heartbeat {
            let message =
                format!("a leader would step down between two heartbeats, {} apart", raft.heartbeat);
            notes.error(&path, message, "make it longer than `heartbeat`");
        } else if !raft.check_quorum {
            notes.warn(&path, "leaders don't check their quorum", "add `check_quorum: true`, or remove it");
        }
    }
    let snapshots = (
        takes_snapshots || raft.snapshot_every.is_some(),
        "nodes take no snapshots",
        "snapshot_every: 1000000",
    );
    let sticky = (raft.sticky, "nodes are not sticky", "sticky: true");
    for (field, is_set, (has_effect, message, needed)) in [
        ("trailing_bytes", variations.trailing_bytes.is_some(), snapshots),
        ("snapshot_transfer", variations.snapshot_transfer.is_some(), snapshots),
        ("snapshot_timeout", variations.snapshot_timeout.is_some(), snapshots),
        ("keep_log_for_followers", variations.keep_log_for_followers, snapshots),
        ("compact_during_transfers", variations.compact_during_transfers, snapshots),
        ("max_snapshots_sent", variations.max_snapshots_sent.is_some(), snapshots),
        ("snapshot_bytes", variations.snapshot_bytes.is_some(), snapshots),
        ("sticky_against_transfers", variations.sticky_against_transfers, sticky),
    ] {
        if is_set && !has_effect && notes.is_written(&path.field(field)) {
            notes.warn(&path.field(field), message, format!("add, for example, `{needed}`, or remove it"));
        }
    }
}

fn check_groups(clients: &schema::Clients, nodes: u32, notes: &mut Notes<'_>) {
    let grouped: u64 = clients.groups.iter().map(|group| u64::from(group.count)).sum();
    if grouped > u64::from(clients.count) {
        let message = format!("the groups have {grouped} clients, but `count` is {}", clients.count);
        notes.error(
            &CLIENTS.field("count"),
            message,
            format!("it counts all clients: write `count: {grouped}`"),
        );
    }
    let (path, mut names) = (CLIENTS.field("groups"), BTreeMap::new());
    for (place, group) in clients.groups.iter().enumerate() {
        let path = path.item(place);
        if names.insert(group.name.as_str(), place).is_some() {
            notes.error(&path.field("name"), "another group has this name", "give each group its own");
        }
        node_set(&path.field("nodes"), group.nodes.unwrap_or_default(), nodes, notes);
        if let Some(beside) = group.beside {
            node(&path.field("beside"), beside, nodes, notes);
        }
    }
}

fn check_requests(clients: &schema::Clients, scenario: &Scenario, notes: &mut Notes<'_>) {
    let (path, run, keys) = (CLIENTS.field("requests"), scenario.duration, clients.keys);
    for (place, request) in clients.requests.iter().enumerate() {
        let path = path.item(place);
        node(&path.field("node"), request.node, scenario.cluster.size(), notes);
        if request.key >= keys {
            let message = format!("there is no key {}: keys count from 0, and `keys` is {keys}", request.key);
            notes.error(&path.field("key"), message, "name a lower one, or raise `keys`");
        }
        if request.at >= Time::ZERO + run {
            let message = format!("the request is due at {}, but the run ends at {run}", request.at);
            notes.warn(&path.field("at"), message, "send it earlier, or lengthen `duration`");
        }
    }
}

fn overrides(
    path: &Path<'_>,
    cluster: &schema::Cluster,
    notes: &mut Notes<'_>,
) -> BTreeMap<NodeId, Overrides> {
    let (count, raft) = (cluster.size(), &cluster.raft.options);
    let mut all = BTreeMap::new();
    for (place, written) in cluster.nodes.iter().enumerate() {
        let (path, own) = (path.item(place), written.overrides());
        if notes.is_unread(&path) || !node(&path.field("node"), written.node, count, notes) {
            continue;
        }
        if all.insert(written.node, own).is_some() {
            let message = format!("node {} is listed twice", written.node.0);
            notes.error(&path.field("node"), message, "put all its settings into one item");
        }
        node_set(&path.field("voters"), own.voters.unwrap_or_default(), count, notes);
        if own.heartbeat.is_some() || own.election_timeout.is_some() {
            let timeout = own.election_timeout.unwrap_or(raft.election_timeout);
            check_timers(&path, own.heartbeat.unwrap_or(raft.heartbeat), timeout, notes);
        }
    }
    all.retain(|_, own| *own != Overrides::default());
    all
}
