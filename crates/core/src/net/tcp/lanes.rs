//! The connections that a system keeps from one node to another, and when it gives them up.
//!
//! Each of them is a *lane*. A message waits only behind those of its own lane.

use super::FIRST_SYN_TIMEOUT;
use super::sender::LONGEST_TIMEOUT;
use crate::ids::Address;
use crate::plan::Plan;
use crate::replica::{Function, System};
use crate::rng::{Distribution, below};
use crate::time::Duration;
use crate::trace::{FIRST_CLIENT_KIND, FORWARDED_REPLY};

/// The messages that a program queues, unless its source says otherwise: etcd's `streamBufSize`.
const MESSAGE_QUEUE: u32 = 4096;

/// HashiCorp's `DefaultTimeoutScale`: a snapshot gets one timeout for each part of this many bytes.
const SNAPSHOT_BYTES_PER_TIMEOUT: u64 = 256 << 10;

/// The rules for one kind of connection.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Lane {
    pub(crate) kind: Kind,
    /// The time without progress after which it is closed.
    timeout: Distribution,
    pub(crate) dial_timeout: Duration,
    /// The number of unanswered calls at which the program waits.
    pub(super) most_calls: usize,
    /// The most messages that the program queues for a full socket.
    pub(super) most_queued: u32,
    /// The requests that wait while it stands still. `None` stands for all.
    pub(crate) holds_up: &'static [Option<Function>],
}

/// Which end opens a connection, and when.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    /// The sender dials when it has a message, which waits for that.
    Pushed,
    /// The receiver dials until it has a connection. Messages are lost meanwhile.
    Pulled,
    /// Like `Pushed`, but a request of a new term leaves a stuck connection for a new one.
    PerTerm,
    /// Like `Pushed`, but each request does that.
    PerCall,
}

/// How messages between nodes are spread over the lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Layout {
    /// One stream in each direction.
    Single,
    /// Software that relies on the order of its messages says itself which of them may overtake.
    BySoftware,
    Etcd,
    HashiCorp,
}

/// The lanes of a cluster.
#[derive(Clone, Debug)]
pub(crate) struct Lanes {
    layout: Layout,
    of_nodes: [Lane; Self::MOST],
    of_clients: Lane,
}

impl Lane {
    /// A program without deadlines gets those of Linux: `tcp_retries2` and `tcp_syn_retries` in
    /// `ip-sysctl.rst`.
    const LINUX: Self = Self::new(Kind::Pushed, Duration::from_millis(924_600), Duration::from_secs(131));

    /// TiKV's `grpc_keepalive_time` plus `grpc_keepalive_timeout`. Its `raft_client.rs` waits for a
    /// connection for `raft_client_max_backoff`, and then clears a queue of `raft_client_queue_size`.
    const TIKV: Self = Self {
        most_queued: 16_384,
        ..Self::new(Kind::Pushed, Duration::from_secs(10 + 3), Duration::from_secs(5))
    };

    const fn new(kind: Kind, timeout: Duration, dial_timeout: Duration) -> Self {
        Self {
            kind,
            timeout: Distribution::Constant(timeout),
            dial_timeout,
            most_calls: usize::MAX,
            most_queued: MESSAGE_QUEUE,
            holds_up: &[None],
        }
    }

    /// Draws for how long a connection may stand still from now on, whose last message arrived this long ago.
    pub(crate) fn time_left(&self, silence: Duration, word: u64) -> Duration {
        let timeout = self.timeout.sample(word);
        if self.kind != Kind::Pulled {
            return timeout;
        }

        // A reader has been waiting since its last bytes. Even an idle stream of etcd has some three times in
        // each timeout: the `linkHeartbeatMessage`.
        let waited = silence.nanos().min(below(word, timeout.nanos() / 3));
        Duration::from_nanos(timeout.nanos() - waited)
    }

    /// The streams of `rafthttp`, with its `DefaultConnReadTimeout` and the server's `PeerDialTimeout`.
    fn etcd(election_timeout: Duration) -> [Self; Lanes::MOST] {
        let dial_timeout = election_timeout.saturating_add(Duration::from_secs(1));
        let mut lanes = [Self::new(Kind::Pulled, Duration::from_secs(5), dial_timeout); Lanes::MOST];

        // The leader posts a snapshot on a connection of its own. The peer's listener has the same timeout.
        lanes[Lanes::SNAPSHOTS].kind = Kind::Pushed;
        lanes[Lanes::SNAPSHOTS].holds_up = &[Some(Function::InstallSnapshot)];
        lanes
    }

    /// The lanes of Consul, Nomad and Vault, which all give their `NetworkTransport` a timeout of 10 s.
    fn hashicorp(snapshot_bytes: u64) -> [Self; Lanes::MOST] {
        let timeout = Duration::from_secs(10);
        let mut lanes = [Self::new(Kind::PerTerm, timeout, timeout); Lanes::MOST];

        // `heartbeat` in `replication.go` waits for each answer, and the pipeline has
        // `DefaultMaxRPCsInFlight`.
        lanes[Lanes::HEARTBEATS].most_calls = 1;
        lanes[Lanes::ENTRIES].most_calls = 2;

        // `InstallSnapshot` in `net_transport.go`. Linux gives up first if the snapshot is large.
        let scaled = timeout.saturating_mul(snapshot_bytes / SNAPSHOT_BYTES_PER_TIMEOUT);
        lanes[Lanes::SNAPSHOTS].timeout =
            Distribution::Constant(scaled.clamp(timeout, Self::LINUX.timeout.max()));

        // `getConn` dials if all pooled connections are busy.
        lanes[Lanes::OTHER].kind = Kind::PerCall;

        // Forwarded requests share a session of yamux. It pings every 30 s, and waits 10 s for the answer.
        lanes[Lanes::FORWARDED].kind = Kind::Pushed;
        lanes[Lanes::FORWARDED].timeout = Distribution::Uniform(timeout, Duration::from_secs(30 + 10));

        lanes[Lanes::HEARTBEATS].holds_up = &[Some(Function::Heartbeat)];
        lanes[Lanes::ENTRIES].holds_up = &[Some(Function::AppendEntries)];
        lanes[Lanes::SNAPSHOTS].holds_up = &[Some(Function::InstallSnapshot)];
        lanes[Lanes::OTHER].holds_up = &[Some(Function::PreVote), Some(Function::RequestVote)];
        lanes[Lanes::FORWARDED].holds_up = &[Some(Function::Propose)];
        lanes
    }
}

impl Lanes {
    pub(crate) const OTHER: usize = 0;
    pub(crate) const HEARTBEATS: usize = 1;
    const ENTRIES: usize = 2;
    const FORWARDED: usize = 3;
    const SNAPSHOTS: usize = 4;
    pub(super) const MOST: usize = 5;

    pub(crate) fn new(plan: &Plan, software_relies_on_order: bool) -> Self {
        let (layout, of_nodes) = match plan.cluster.system {
            None => (Layout::Single, [Lane::LINUX; Self::MOST]),
            Some(System::Tikv) => (Layout::Single, [Lane::TIKV; Self::MOST]),
            Some(System::Etcd | System::Pd) => {
                (Layout::Etcd, Lane::etcd(plan.cluster.raft.election_timeout.0))
            }
            Some(System::Consul | System::Nomad | System::Vault) => {
                (Layout::HashiCorp, Lane::hashicorp(plan.cluster.raft.quirks.snapshot_bytes.unwrap_or(0)))
            }
        };

        // A client waits for a connection as long as for an operation.
        let patience = plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout);
        let of_clients = Lane::new(Kind::Pushed, patience, patience);

        if software_relies_on_order {
            let stream = Lane { kind: Kind::Pushed, holds_up: &[None], ..of_nodes[Self::OTHER] };
            return Self { layout: Layout::BySoftware, of_nodes: [stream; Self::MOST], of_clients };
        }
        Self { layout, of_nodes, of_clients }
    }

    /// The rules for a lane on which this node or client sends requests.
    pub(super) fn get(&self, caller: Address, lane: usize) -> Lane {
        if caller.as_node().is_some() { self.of_nodes[lane] } else { self.of_clients }
    }

    /// Whether a node answers another on the connection of the request, instead of on a stream of its own.
    #[inline]
    pub(crate) fn answers_on_same_connection(&self) -> bool {
        self.layout == Layout::HashiCorp
    }

    /// The lane of a message between nodes.
    #[inline]
    pub(crate) fn choose(
        &self,
        kind: u8,
        function: Option<Function>,
        is_urgent: impl FnOnce() -> bool,
    ) -> usize {
        use Function::{AppendEntries, AppendEntriesReply, Contact, ContactReply, Heartbeat};
        use Function::{InstallSnapshot, InstallSnapshotReply, ReadIndex, ReadIndexReply};

        match (self.layout, function) {
            (Layout::BySoftware, _) if is_urgent() => Self::HEARTBEATS,

            // `pick` in `rafthttp/peer.go`. A real follower gets no reply to a forwarded write, only its
            // entry.
            (Layout::Etcd, Some(AppendEntries)) => Self::ENTRIES,
            (Layout::Etcd, Some(InstallSnapshot)) => Self::SNAPSHOTS,
            (Layout::Etcd, _) if kind == FORWARDED_REPLY => Self::ENTRIES,

            (Layout::HashiCorp, Some(Heartbeat | Contact | ContactReply)) => Self::HEARTBEATS,
            (Layout::HashiCorp, Some(AppendEntries | AppendEntriesReply)) => Self::ENTRIES,
            (Layout::HashiCorp, Some(InstallSnapshot | InstallSnapshotReply)) => Self::SNAPSHOTS,
            (Layout::HashiCorp, Some(ReadIndex | ReadIndexReply)) => Self::FORWARDED,
            (Layout::HashiCorp, _) if kind >= FIRST_CLIENT_KIND => Self::FORWARDED,
            _ => Self::OTHER,
        }
    }

    /// The longest wait for a connection's next packet, after it has lost packets for this long.
    pub(crate) fn longest_backoff(&self, lost_for: Duration, round_trip: Duration) -> Duration {
        // A wait that has doubled each time is as long as all before it, plus the first.
        let doubled = lost_for.saturating_add(FIRST_SYN_TIMEOUT).saturating_add(round_trip);

        let lanes = self.of_nodes.iter().chain([&self.of_clients]);
        let given_up = lanes.map(|lane| lane.timeout.max().max(lane.dial_timeout)).max().unwrap_or_default();
        doubled.min(given_up).min(LONGEST_TIMEOUT)
    }
}
