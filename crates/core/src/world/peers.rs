//! For how long two nodes have been connected, as the servers of a real system see it.
//!
//! Servers keep connections that Raft's messages don't show: etcd's members all stream to each other, and
//! Autopilot polls every server. So this follows the faults instead of the messages.

use super::World;
use crate::collections::SortedMap;
use crate::ids::{Epoch, NodeId};
use crate::plan::{Action, Plan};
use crate::time::{Duration, Time};
use crate::trace::Observer;

/// etcd's `DefaultConnReadTimeout`, in `api/rafthttp/peer.go`.
const ETCD_PATIENCE: Duration = Duration::from_secs(5);

/// Autopilot's default `LastContactThreshold`. `isHealthy` in its `types.go` applies it.
const AUTOPILOT_PATIENCE: Duration = Duration::from_millis(200);

/// The connections between nodes.
#[derive(Clone, Debug)]
pub(super) struct Peers {
    /// The silence after which a connection counts as lost.
    patience: Duration,
    /// By their ends, the lower number first.
    connections: SortedMap<(NodeId, NodeId), Connection>,
}

#[derive(Clone, Copy, Debug)]
struct Connection {
    since: Time,
    /// The processes at its ends.
    epochs: [Epoch; 2],
    silent_since: Option<Time>,
}

impl Peers {
    /// `None` if nothing in the plan depends on connections.
    pub(super) fn new(plan: &Plan) -> Option<Self> {
        let operations = plan.cluster.system?.operations();
        let patience = if operations.has_autopilot { AUTOPILOT_PATIENCE } else { ETCD_PATIENCE };
        let is_needed =
            plan.actions().any(|action| action.changes_members() || matches!(action, Action::Wipe(_)));
        is_needed.then(|| Self { patience, connections: SortedMap::new() })
    }
}

impl<O: Observer> World<'_, O> {
    /// Notes which connections have been made, lost or silenced. Called whenever faults may have changed.
    pub(super) fn update_peers(&mut self) {
        let Some(patience) = self.faults.peers.as_ref().map(|peers| peers.patience) else { return };
        let mut connections = SortedMap::new();
        for (place, one) in self.hosts.iter().enumerate() {
            for other in &self.hosts[place + 1..] {
                let (ends, epochs) = ((one.id(), other.id()), [one.epoch(), other.epoch()]);
                let lasting = self.lasting_connection(ends.0, ends.1);
                let connection = if self.answer_each_other(ends.0, ends.1) {
                    let since = lasting.map_or(self.now, |lasting| lasting.since);
                    Connection { since, epochs, silent_since: None }
                } else if let Some(lasting) = lasting {
                    Connection { silent_since: lasting.silent_since.or(Some(self.now)), ..lasting }
                } else {
                    continue;
                };
                connections.insert(ends, connection);
            }
        }
        self.faults.peers = Some(Peers { patience, connections });
    }

    /// Begins all connections of a node anew, since the others dial it only once it is a member.
    pub(super) fn reconnect(&mut self, node: NodeId) {
        if let Some(peers) = &mut self.faults.peers {
            peers.connections.retain(|(one, other), _| *one != node && *other != node);
        }
        self.update_peers();
    }

    /// Since when two nodes have been connected; `None` if they know that they are not.
    pub(super) fn connected_since(&self, one: NodeId, other: NodeId) -> Option<Time> {
        self.lasting_connection(one.min(other), one.max(other)).map(|connection| connection.since)
    }

    /// Whether both run, and nothing blocks their links.
    pub(super) fn answer_each_other(&self, one: NodeId, other: NodeId) -> bool {
        [one, other].iter().all(|node| self.hosts[node.slot()].is_running())
            && self.network.is_linked(one.into(), other.into())
    }

    /// Whether a call fails at once, because the machine answers for a process that has ended.
    pub(super) fn refuses_connection(&self, caller: NodeId, node: NodeId) -> bool {
        !self.hosts[node.slot()].is_up()
            && self.plan.cluster.rpc.refuse_when_down
            && self.network.is_linked(caller.into(), node.into())
    }

    fn lasting_connection(&self, lower: NodeId, higher: NodeId) -> Option<Connection> {
        let peers = self.faults.peers.as_ref()?;
        let connection = *peers.connections.get(&(lower, higher))?;

        let has_restarted = connection.epochs != [lower, higher].map(|node| self.hosts[node.slot()].epoch());
        let is_reset = self.refuses_connection(lower, higher) || self.refuses_connection(higher, lower);
        let has_timed_out = connection.silent_since.is_some_and(|since| self.now >= since + peers.patience);
        (!has_restarted && !is_reset && !has_timed_out).then_some(connection)
    }
}
