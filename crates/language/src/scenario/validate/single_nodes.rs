//! The nodes that differ from the rest of the cluster: by their settings, or because they wait to join.

use super::cluster::check_timers;
use super::{node, node_set};
use crate::scenario::notes::Notes;
use crate::scenario::path::CLUSTER;
use crate::scenario::schema;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Overrides;
use std::collections::BTreeMap;

/// The settings of each node that has any of its own.
pub(super) fn overrides(cluster: &schema::Cluster, notes: &mut Notes<'_>) -> BTreeMap<NodeId, Overrides> {
    let (count, raft) = (cluster.size(), &cluster.raft);
    let path = CLUSTER.field("nodes");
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

    if cluster.first_leader.and_then(|first| all.get(&first)).is_some_and(|own| own.witness) {
        notes.error(&CLUSTER.field("first_leader"), "a witness can't lead", "name another voter");
    }
    all
}

/// The nodes that wait to join.
pub(super) fn joiners(cluster: &schema::Cluster, notes: &mut Notes<'_>) -> NodeSet {
    let (path, joiners) = (CLUSTER.field("joiners"), cluster.joiners.unwrap_or_default());
    node_set(&path, joiners, cluster.size(), notes);
    if cluster.first_leader.is_some_and(|first| joiners.contains(first)) {
        notes.error(&path, "the `first_leader` can't wait to join", "take it out of this list");
    }
    joiners
}
