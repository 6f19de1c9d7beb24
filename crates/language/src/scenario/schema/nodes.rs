//! Single nodes that differ from the rest of the cluster.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Overrides;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_describe::describe;

/// A node that differs from the others. Fields left out have the cluster's values.
#[describe("nodes")]
#[derive(Clone)]
pub(in crate::scenario) struct Node {
    /// Which node.
    #[value(example = 1, limit = "a node of the cluster")]
    pub node: NodeId,
    /// Its disk.
    #[value(off = (), example = (flush: Uniform("100ms", "400ms")))]
    disk: Disk,
    /// Its processor.
    #[value(off = (), example = (cost_per_frame: "1ms"))]
    host: Host,
    /// By how many parts per million its clock is fast. Negative numbers are slow.
    #[value(example = -20000, range = -500_000..=500_000)]
    pub drift: Option<i32>,
    /// How often it sends to each follower when it leads.
    #[value(example = "100ms", range = > "0s"..)]
    heartbeat: Option<Duration>,
    /// Its shortest and longest election timeout.
    #[value(example = ("3s", "4s"), limit = "both above its `heartbeat`")]
    election_timeout: Option<(Duration, Duration)>,
    /// Whether it asks for pre-votes. Every node answers them.
    #[value(example = true)]
    pre_vote: Option<bool>,
    /// Whether it is a witness, or arbiter: it votes and acknowledges entries, but never leads and answers no
    /// reads.
    witness: bool,
    /// The voters that it is started with, until its log names others. Safety is not required if they are not
    /// the cluster's.
    #[value(example = [1, 2, 3], limit = "nodes of the cluster")]
    voters: Option<NodeSet>,
}

/// The disk of one node.
#[describe("node_disk")]
#[derive(Clone)]
struct Disk {
    /// How long a flush takes.
    #[value(example = Uniform("100ms", "400ms"))]
    flush: Option<Distribution>,
    /// The probability that a crash leaves a torn write.
    #[value(example = 0.5, limit = "0 to 1")]
    torn: Option<Rate>,
    /// Whether the node serves nothing while it flushes.
    #[value(example = true)]
    blocking: Option<bool>,
}

/// The processor of one node. Its inbox is as in `cluster.host`.
#[describe("node_host")]
#[derive(Clone)]
struct Host {
    /// What each message costs.
    #[value(example = "1ms", range = ..="1s")]
    cost_per_frame: Option<Duration>,
    /// What each 1024 bytes of a message cost in addition.
    #[value(example = "5us", range = ..="1s")]
    cost_per_kib: Option<Duration>,
}

impl Node {
    /// A node with these overrides. Drifts are written in `cluster.clock`.
    pub(in crate::scenario) fn new(node: NodeId, own: &Overrides) -> Self {
        Self {
            node,
            disk: Disk { flush: own.flush, torn: own.torn, blocking: own.blocking },
            host: Host { cost_per_frame: own.cost_per_frame, cost_per_kib: own.cost_per_kib },
            drift: None,
            heartbeat: own.heartbeat,
            election_timeout: own.election_timeout,
            pre_vote: own.pre_vote,
            witness: own.witness,
            voters: own.voters,
        }
    }

    /// Everything that it says except the drift.
    pub(in crate::scenario) fn overrides(&self) -> Overrides {
        Overrides {
            flush: self.disk.flush,
            torn: self.disk.torn,
            blocking: self.disk.blocking,
            cost_per_frame: self.host.cost_per_frame,
            cost_per_kib: self.host.cost_per_kib,
            heartbeat: self.heartbeat,
            election_timeout: self.election_timeout,
            pre_vote: self.pre_vote,
            witness: self.witness,
            voters: self.voters,
        }
    }
}
