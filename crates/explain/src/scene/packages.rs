//! What keeps a Go package on `net/rpc` from going on.
//!
//! Its messages don't say which entries they carry, and its commits show only when it applies them. So these
//! sentences rest on the requests that a node has sent, and on where its goroutines wait.

use super::cluster::Cluster;
use super::node::Node;
use super::steps::Topic;
use super::waits::Wait;
use super::{Suspicion, portrait};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::replica::{Function, Role};
use squall_judges::format::{count, moment};

const REQUESTS: &[Function] =
    &[Function::RequestVote, Function::PreVote, Function::AppendEntries, Function::Heartbeat];
const REPLIES: &[Function] =
    &[Function::RequestVoteReply, Function::PreVoteReply, Function::AppendEntriesReply];

/// The node that has fallen silent or stands still; `None` if there is a leader that applies entries.
pub(super) fn suspicion(cluster: &Cluster<'_>) -> Option<Suspicion> {
    let silent = cluster.healthy().filter_map(|node| Some((node, silence(cluster, node)?)));
    let mut silent: Vec<(&Node, String)> = silent.collect();

    // Waits matter only in a silent node: any other may be right to keep dialling one that is down.
    silent.sort_shared_by_key(|(node, _)| long_waits(cluster, node).is_empty());
    let (node, text) = match (silent.into_iter().next(), cluster.leader()) {
        (Some((node, mut text)), _) => {
            text.extend(long_waits(cluster, node).iter().map(|wait| format!(" It has {}.", wait.text())));
            (node, text)
        }
        (None, Some(leader)) => (leader, standstill(cluster, leader)?),
        (None, None) => return Some(fruitless_elections(cluster)),
    };

    let nodes = [node.id].into_iter().chain(cluster.healthy().map(|other| other.id));
    Some(Suspicion::new(text, nodes, cluster.recent, &[Topic::Elections, Topic::Exchanges]))
}

/// Number of recent messages with these functions from one node to another.
fn sent(cluster: &Cluster<'_>, node: &Node, to: NodeId, functions: &[Function]) -> u64 {
    functions.iter().map(|function| cluster.sent_lately(node, to, *function)).sum()
}

/// Whether a node has lately sent another none of these messages, and none whose function is unknown.
fn has_omitted(cluster: &Cluster<'_>, node: &Node, to: NodeId, functions: &[Function]) -> bool {
    sent(cluster, node, to, functions) == 0 && !cluster.has_sent_unknown_lately(node, to)
}

/// A sentence on the messages that a node has to send in its role, but does not.
fn silence(cluster: &Cluster<'_>, node: &Node) -> Option<String> {
    if !cluster.is_long_ago(cluster.recent) {
        return None;
    }
    let (id, since) = (node.id, moment(cluster.recent));

    if let Some(leader) = cluster.leader().filter(|leader| leader.id != id) {
        let is_asked = sent(cluster, leader, id, REQUESTS) > 1;
        let is_silent = has_omitted(cluster, node, leader.id, REPLIES);
        return (is_asked && is_silent)
            .then(|| format!("{id} has answered no request of the leader {} since {since}.", leader.id));
    }

    // A follower may be right to wait, while others keep campaigning.
    let is_due = node.role() != Role::Follower || !long_waits(cluster, node).is_empty();
    let others = cluster.healthy().map(|other| other.id).filter(|other| *other != id);
    let unasked: NodeSet = others.filter(|other| has_omitted(cluster, node, *other, REQUESTS)).collect();
    (is_due && !unasked.is_empty()).then(|| {
        format!("{id} {}, but has sent {unasked} no request since {since}.", portrait::role_in(cluster, node))
    })
}

/// A sentence on a leader that has stopped applying entries.
fn standstill(cluster: &Cluster<'_>, leader: &Node) -> Option<String> {
    let since = leader.committed_at.max(leader.role_since);
    let mut text = format!("{} leads, but has applied no command since {}.", leader.id, moment(since));
    if !cluster.hides_logs {
        let (applied, last) = (leader.state.applied, leader.log().last());
        text += &format!(" It has applied entry {applied}, and its log ends at entry {last}.");
    }
    cluster.is_long_ago(since).then_some(text)
}

/// The most telling of a node's waits that have lasted for half of the recent time: the longest queue for a
/// lock, after the waits in the function that has taken it; or else the longest wait.
fn long_waits<'n>(cluster: &Cluster<'_>, node: &'n Node) -> Vec<&'n Wait> {
    let long = cluster.now.since(cluster.recent).max(cluster.timeout());
    let is_long = |wait: &&Wait| wait.length.is_some_and(|length| length.saturating_mul(2) >= long);

    let mut waits = node.waits.iter().filter(is_long);
    match waits.clone().filter(|wait| wait.holder.is_some()).max_by_key(|wait| wait.goroutines) {
        Some(queue) => {
            let holders = node.waits.iter().filter(|wait| wait.is_in_holder_of(queue));
            holders.take(2).chain([queue]).collect()
        }
        None => waits.next().into_iter().collect(),
    }
}

/// Who has asked for votes, while nobody has won.
fn fruitless_elections(cluster: &Cluster<'_>) -> Suspicion {
    let requests = |node: &Node| {
        let all = cluster.nodes.iter().map(|voter| sent(cluster, node, voter.id, &REQUESTS[..2])).sum();
        format!("{} by {}", count(all), node.id)
    };
    let requests = Vec::from_iter(cluster.healthy().map(requests)).join(", ");
    let has_unknown_calls = cluster
        .healthy()
        .any(|node| cluster.nodes.iter().any(|other| cluster.has_sent_unknown_lately(node, other.id)));
    let text = if has_unknown_calls {
        "Nobody leads. Squall does not know what some calls are for, so only the steps can show why.".into()
    } else {
        format!("Nobody leads. Requests for votes since {}: {requests}.", moment(cluster.recent))
    };
    let nodes = cluster.healthy().map(|node| node.id);
    Suspicion::new(text, nodes, cluster.recent, &[Topic::Elections, Topic::Exchanges])
}
