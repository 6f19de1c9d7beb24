//! Settings that most scenarios leave out, and the settings of each single node.

use super::{Action, Cpu, Integrity, Mix, NodeState, Plan, StormTrigger, Transport};
use crate::ids::{Address, ClientId, NodeId, NodeSet};
use crate::replica::{Members, Options, Quirks, System};
use crate::rng::{Distribution, Histogram, Rate};
use crate::time::{Duration, Time};
use std::collections::BTreeMap;

/// Settings that most scenarios leave out. Start from the default, which has no effect.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Extras {
    /// The nodes that differ from the rest of the cluster.
    pub nodes: BTreeMap<NodeId, Overrides>,
    /// What storms wait for, by their places in the plan. [`Plan::retain_storms`] keeps the two in step.
    pub storm_triggers: BTreeMap<u32, StormTrigger>,
    /// The share of clients' puts that delete their key instead.
    pub deletes: Rate,
    /// Whether a client asks another node when the leader is busy.
    pub leave_busy: bool,
    /// Ways in which Squall's Raft imitates other implementations.
    pub raft: Quirks,
    /// Whether a leader serves one follower at a time, and waits for its answer or the call timeout.
    pub serial_calls: bool,
    /// Clients begin no operation before this time.
    pub clients_start: Time,
    /// The time within which an operation has to succeed to count as service; `None` for one second. It does
    /// not affect a run.
    pub deadline: Option<Duration>,
    /// Groups of clients. They take the clients in order, from the first; the rest belong to none.
    pub groups: Vec<ClientGroup>,
    /// The clients beside these nodes have links of their own, which faults of the nodes' links don't hit.
    pub own_links: NodeSet,
    /// Whether followers forward the requests of clients to their leader.
    pub forwards: bool,
    /// The nodes that don't campaign while their logs are empty.
    pub joiners: NodeSet,
    /// The number of open calls to one peer at which a node drops further requests to it.
    pub send_queue: Option<u32>,
    /// Whether a call to a node that is down fails when it arrives, instead of timing out.
    pub refuse_when_down: bool,
    /// The first and the longest wait before a node calls a peer again that it could not reach.
    pub reconnect_backoff: Option<(Duration, Duration)>,
    /// How messages travel over the links.
    pub transport: Transport,
    /// Whether clients ask the current members, unless their group names nodes.
    pub discover_members: bool,
    /// Whether a write that fails on a full disk is left torn.
    pub torn_when_full: bool,
    /// Whether a node fails to start if its log ends with a torn write.
    pub refuse_torn_tail: bool,
    /// Whether Squall's own Raft gets every message in every role, as other implementations do.
    pub skip_role_checks: bool,
    /// The real system that the cluster is like. The settings that it brings are in the rest of the plan.
    pub system: Option<System>,
    /// Operations that the first client begins at given times, besides its load.
    pub requests: Vec<Request>,
    /// Whether clients begin no operations but the `requests`, whatever their arrival says.
    pub only_requests: bool,
    /// The latencies of flushes, in place of the cluster's `flush`. A node's own `flush` overrides them.
    pub measured_flushes: Option<MeasuredFlushes>,
    /// Patterns for the settings of the real system, in which advice is given. They don't affect a run.
    pub written_as: Vec<String>,
    /// The rules for single steps that are judged too. They don't affect a run.
    pub strict: Strict,
    /// What the expectations take for granted. If one of these does not hold, they are all waived.
    pub premises: Vec<Premise>,
    /// What the expectations demand, in words such as "a leader has to be elected". It does not affect a run.
    pub demand: Option<String>,
    /// Whether a run passes although faults that break Raft's assumptions lose acknowledged writes, or make
    /// replicas apply different commands. It does not affect a run.
    pub allows_data_loss: bool,
    /// Whether its run may pass although it tests nothing: one of the random runs of a profile, or a resolved
    /// run whose file has the verdict of a release that allowed this. No scenario can ask for it.
    pub passes_untested: bool,
}

/// The assumption that some nodes are in a state throughout a period.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Premise {
    /// The nodes, at least one.
    pub nodes: NodeSet,
    /// The state of each of them.
    pub state: NodeState,
    /// The period, without its end.
    pub during: (Time, Time),
}

impl Premise {
    /// The premise about these nodes; `None` if there are none.
    pub fn about(nodes: NodeSet, state: NodeState, during: (Time, Time)) -> Option<Self> {
        (!nodes.is_empty()).then_some(Self { nodes, state, during })
    }
}

/// The stricter rules of random runs. Most judge single steps of nodes, before these do any harm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Strict {
    /// Whether nodes may vote, lead, acknowledge, commit and answer reads only as the Raft paper allows.
    pub steps: bool,
    /// Whether nodes have to keep the promises of their options: timeouts, pre-vote, stickiness, transfers,
    /// changes of members and limits of flow.
    pub options: bool,
    /// Whether circuit breakers, backoff, inboxes, validation and access by role have to keep their
    /// contracts.
    pub defences: bool,
    /// Whether no fault or setting waives a safety rule, except that reads may be stale.
    pub safety: bool,
}

/// An operation that the first client begins at a given time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Request {
    /// When it begins.
    pub at: Time,
    /// The node that is asked first.
    pub node: NodeId,
    /// Its key, from 0.
    pub key: u32,
    /// Whether it reads. Otherwise it writes the number of the operation, as all puts do.
    pub reads: bool,
}

impl Request {
    /// A write of a key.
    pub const fn put(at: Time, node: NodeId, key: u32) -> Self {
        Self { at, node, key, reads: false }
    }

    /// A read of a key.
    pub const fn get(at: Time, node: NodeId, key: u32) -> Self {
        Self { at, node, key, reads: true }
    }
}

/// The flushes of a real disk.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct MeasuredFlushes {
    /// For how long they were counted.
    pub over: Duration,
    /// Their latencies.
    pub histogram: Histogram,
}

impl MeasuredFlushes {
    /// The flushes that were counted in a period of this length.
    pub const fn new(over: Duration, histogram: Histogram) -> Self {
        Self { over, histogram }
    }
}

impl Extras {
    /// Whether this node is a witness.
    pub fn is_witness(&self, node: NodeId) -> bool {
        self.nodes.get(&node).is_some_and(|own| own.witness)
    }

    /// The clients that belong to a group, each with it.
    pub fn grouped_clients(&self) -> impl Iterator<Item = (ClientId, &ClientGroup)> {
        let groups = self.groups.iter().flat_map(|group| (0..group.count).map(move |_| group));
        (1..).map(ClientId).zip(groups)
    }

    /// Whether a group of clients accepts reads that are out of date.
    pub fn has_local_readers(&self) -> bool {
        self.groups.iter().any(|group| group.local_reads)
    }

    /// The links of clients that run along the link between these nodes, except for clients beside the
    /// `spared` nodes.
    pub(crate) fn client_links_along(
        &self,
        from: NodeId,
        to: NodeId,
        spared: NodeSet,
    ) -> impl Iterator<Item = (Address, Address)> {
        self.grouped_clients().filter_map(move |(client, group)| match group.beside? {
            site if spared.contains(site) => None,
            site if site == from => Some((client.into(), to.into())),
            site if site == to => Some((from.into(), client.into())),
            _ => None,
        })
    }
}

/// Clients that differ from the others.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientGroup {
    /// Its name, for expectations.
    pub name: GroupName,
    /// Number of clients.
    pub count: u32,
    /// The only nodes that they ask; `None` for all.
    pub nodes: Option<NodeSet>,
    /// The node whose links to the other nodes they share, if any.
    pub beside: Option<NodeId>,
    /// Their own shares of operations, if any.
    pub mix: Option<Mix>,
    /// Whether any node answers their reads from its own state.
    pub local_reads: bool,
}

/// The name of a group of clients. It is interned, so that expectations can be copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GroupName {
    name: &'static str,
    selects: Selection,
}

/// The operations that a [`GroupName`] stands for in an expectation.
///
/// `Downtime` is released and can't get a field for this. A list beside the expectations would go wrong
/// whenever a program moves or removes one of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Selection {
    Group,
    WritesOfGroup,
    WritesOfAll,
}

impl GroupName {
    /// Interns a name.
    pub fn new(name: &str) -> Self {
        Self { name: crate::ids::intern::kept(name.as_bytes()), selects: Selection::Group }
    }

    /// The name.
    pub const fn as_str(self) -> &'static str {
        self.name
    }

    /// The `clients` of a `Downtime` that counts only the writes of this group, or else of all clients.
    pub const fn writes_of(group: Option<Self>) -> Self {
        match group {
            Some(Self { name, .. }) => Self { name, selects: Selection::WritesOfGroup },
            None => Self { name: "", selects: Selection::WritesOfAll },
        }
    }

    /// Whether it stands only for writes.
    pub const fn is_only_writes(self) -> bool {
        !matches!(self.selects, Selection::Group)
    }

    /// The group with all its operations; `None` for all clients.
    pub const fn whole_group(self) -> Option<Self> {
        match self.selects {
            Selection::WritesOfAll => None,
            _ => Some(Self { selects: Selection::Group, ..self }),
        }
    }
}

/// How one node differs from the cluster. `None` stands for the cluster's value.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Overrides {
    /// Latency of a flush.
    pub flush: Option<Distribution>,
    /// Probability that a crash leaves a torn write.
    pub torn: Option<Rate>,
    /// Whether it serves no messages during a flush.
    pub blocking: Option<bool>,
    /// Cost of each message.
    pub cost_per_frame: Option<Duration>,
    /// Additional cost of each 1,024 bytes.
    pub cost_per_kib: Option<Duration>,
    /// The interval between its heartbeats as leader.
    pub heartbeat: Option<Duration>,
    /// Its minimum and maximum election timeout.
    pub election_timeout: Option<(Duration, Duration)>,
    /// Whether it asks for pre-votes.
    pub pre_vote: Option<bool>,
    /// Whether it never campaigns, and answers no reads.
    pub witness: bool,
    /// The voters that it knows until its log names others.
    pub voters: Option<NodeSet>,
}

/// The settings of one node: those of the cluster, with its overrides.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Machine {
    /// The node.
    pub id: NodeId,
    /// The options of the protocol.
    pub raft: Options,
    /// The cost of serving messages, and the inbox.
    pub cpu: Cpu,
    /// Latency of a flush.
    pub flush: Distribution,
    /// Probability that a crash leaves a torn write.
    pub torn: Rate,
    /// Whether it serves no messages during a flush.
    pub blocking: bool,
}

impl Machine {
    /// Whether messages may have to wait for its process.
    pub fn has_inbox(&self) -> bool {
        self.cpu.costs() || self.blocking
    }
}

impl Plan {
    /// The text `about` the plan, followed by what its expectations demand.
    pub fn description(&self) -> String {
        match self.extras.demand.as_ref().filter(|_| !self.expectations.is_empty()) {
            Some(demand) => format!("{} Expected: {demand}.", self.about).trim_start().to_owned(),
            None => self.about.clone(),
        }
    }

    /// Whether it breaks a rule of Raft on purpose, by a planted bug or by votes that ignore logs.
    pub const fn breaks_raft(&self) -> bool {
        self.cluster.raft.bug.is_some() || self.extras.raft.vote_ignores_logs
    }

    /// Whether its faults or settings can make even a correct Raft lose acknowledged writes, or apply
    /// different commands on two replicas.
    pub fn can_lose_data(&self) -> bool {
        let integrity = &self.cluster.integrity;
        let destroys_data = |action: &Action| match action {
            Action::Corrupt { .. } => *integrity == Integrity::Unchecked,
            Action::Forge { .. } => !matches!(integrity, Integrity::Keyed { .. }),
            Action::ForceVoters(_) => true,
            // The node stops, so nobody acts on what its disk has lost.
            Action::Rot(_) | Action::RotIn { .. } => false,
            _ => action.kind().leaves_damage(),
        };
        self.initial_members_differ() || self.actions().any(destroys_data)
    }

    /// Undoes whatever [breaks a rule of Raft](Self::breaks_raft) on purpose.
    pub const fn restore_raft(&mut self) {
        self.cluster.raft.bug = None;
        self.extras.raft.vote_ignores_logs = false;
    }

    /// The settings of one node.
    // Most callers want one field, and only inlining spares them the others.
    #[inline(always)]
    pub fn machine(&self, id: NodeId) -> Machine {
        let (cluster, own) = (&self.cluster, self.extras.nodes.get(&id).copied().unwrap_or_default());
        Machine {
            id,
            raft: Options {
                heartbeat: own.heartbeat.unwrap_or(cluster.raft.heartbeat),
                election_timeout: own.election_timeout.unwrap_or(cluster.raft.election_timeout),
                pre_vote: own.pre_vote.unwrap_or(cluster.raft.pre_vote),
                ..cluster.raft
            },
            cpu: Cpu {
                cost_per_frame: own.cost_per_frame.unwrap_or(cluster.cpu.cost_per_frame),
                cost_per_kib: own.cost_per_kib.unwrap_or(cluster.cpu.cost_per_kib),
                ..cluster.cpu
            },
            flush: own.flush.unwrap_or(cluster.flush),
            torn: own.torn.unwrap_or(cluster.torn),
            blocking: own.blocking.unwrap_or(cluster.blocking),
        }
    }

    /// The members that a node knows until its log names others.
    pub fn initial_members(&self, id: NodeId) -> Members {
        let shared = self.cluster.members();
        let Some(voters) = self.extras.nodes.get(&id).and_then(|own| own.voters) else { return shared };
        let learners = shared.learners.iter().filter(|node| !voters.contains(*node)).collect();
        Members { voters, learners, ..shared }
    }

    /// Whether a node starts with other members than the cluster.
    pub fn initial_members_differ(&self) -> bool {
        self.extras.nodes.keys().any(|node| self.initial_members(*node) != self.cluster.members())
    }

    /// Whether snapshots that are sent are recorded: if they can time out, an expectation counts them, or a
    /// fault waits for them.
    pub fn counts_sent_snapshots(&self) -> bool {
        self.extras.raft.snapshot_timeout.is_some()
            || self.triggers().any(|event| event == super::Trigger::SnapshotSent)
            || self.expectations.iter().any(|it| it.event() == Some(super::Event::SnapshotSent))
    }

    /// The settings of all nodes, by number.
    pub fn machines(&self) -> impl Iterator<Item = Machine> {
        (1..=self.cluster.nodes()).map(|id| self.machine(NodeId(id)))
    }

    /// Whether the minimum election timeouts of nodes differ. A lease may then outlast the promises that it
    /// rests on.
    pub fn timeouts_differ(&self) -> bool {
        let first = self.machine(NodeId(1)).raft.election_timeout.0;
        self.all_options().any(|options| options.election_timeout.0 != first)
    }
}
