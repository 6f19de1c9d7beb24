//! What each node of a stuck cluster waits for, what it keeps sending, and how its state last changed.
//!
//! All of it comes from the records of one more run, so it works for every implementation.

use squall_core::collections::{IdMap, SharedSort, SortedMap};
use squall_core::ids::{Index, NodeId, NodeSet, Term};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::{Content, Members, Role, Software, VoteRefusal};
use squall_core::time::Time;
use squall_core::trace::{Body, FIRST_CLIENT_KIND, MembersPart, Observer, Record, digest};
use squall_fuzzer::runner::{self, Options};
use squall_judges::report::format::{count, moment};
use squall_judges::report::{ExtendedReport, Judgement};
use std::cmp::Reverse;

/// Messages count from this many of the longest election timeouts before the end of the run.
const LAST_TIMEOUTS: u64 = 20;

/// Maximum number of repeated messages that are named for a node.
const MOST_REPEATS: usize = 3;

/// The nodes at the end of a run.
pub(crate) struct Stuck {
    /// The time from which repeated messages were counted.
    pub(crate) from: Time,
    pub(crate) nodes: Vec<StuckNode>,
}

/// One node of a stuck cluster, in words.
#[derive(serde::Serialize)]
pub(crate) struct StuckNode {
    pub(crate) node: NodeId,
    pub(crate) state: String,
    /// `None` if it is down, or has all that it needs.
    pub(crate) waits_for: Option<String>,
    pub(crate) repeats: Vec<String>,
    pub(crate) last_change: Option<String>,
}

impl Stuck {
    /// The nodes of a run that ended stuck although no fault explains that; `None` for other runs.
    pub(crate) fn of(plan: &Plan, report: &ExtendedReport) -> Option<Self> {
        let since = stuck_since(plan, report)?;
        let lately = plan.cluster.raft.election_timeout.1.saturating_mul(LAST_TIMEOUTS);
        let from = since.max(Time::from_nanos(report.simulated.nanos().saturating_sub(lately.nanos())));

        let mut cluster = Cluster::new(plan, from);
        runner::watch(plan, plan.seed, &mut cluster, &Options::default()).ok()?;
        let nodes = cluster.nodes.iter().map(|node| cluster.describe(node)).collect();
        Some(Self { from, nodes })
    }
}

/// The time from which the software failed to go on until the end of the run, if it did.
fn stuck_since(plan: &Plan, report: &ExtendedReport) -> Option<Time> {
    if report.livelock.is_some() {
        return Some(Time::ZERO);
    }

    let end = Time::ZERO + report.simulated;
    if let Some((outage, blame)) = report.outages.last().zip(report.blames.last())
        && blame.has_waited
        && outage.from + outage.length >= end
    {
        return Some(outage.from);
    }

    // Once a run has settled, no fault excuses a failure that lasts.
    let settled = plan.settle?.from;
    for (place, expected) in report.expectations.iter().enumerate() {
        let lasts = matches!(expected.expectation, Expectation::Members { .. })
            || report.shortfall(place).is_some_and(|shortfall| shortfall.is_lasting);
        if expected.verdict == Judgement::Failed && lasts {
            return Some(settled);
        }
    }
    None
}

/// Observes the state of all nodes, and their last messages.
struct Cluster<'p> {
    plan: &'p Plan,
    counts_from: Time,
    now: Time,
    hides_logs: bool,
    nodes: Vec<Node>,
    /// What the last messages say, by their kind and hash.
    contents: IdMap<(u8, u64), Content>,
    /// The learners and outgoing voters of the report that is under way. Its voters come last.
    reported: Members,
}

struct Node {
    id: NodeId,
    is_up: bool,
    is_paused: bool,
    role: Role,
    term: Term,
    leader: Option<NodeId>,
    members: Members,
    last: Index,
    committed: Index,
    applied: Index,
    snapshot: Index,
    /// The record that last changed any of these.
    changed_by: Option<(Time, Body)>,
    /// For each receiver and kind of message: how many it sent, and what the last one said.
    sent: SortedMap<(NodeId, u8), (u64, Option<Content>)>,
    /// Why each voter last refused it a vote or a pre-vote.
    refusals: SortedMap<NodeId, VoteRefusal>,
}

impl Node {
    fn new(id: NodeId, plan: &Plan) -> Self {
        Self {
            id,
            is_up: false,
            is_paused: false,
            role: Role::Follower,
            term: Term::ZERO,
            leader: None,
            members: plan.initial_members(id),
            last: Index::ZERO,
            committed: Index::ZERO,
            applied: Index::ZERO,
            snapshot: Index::ZERO,
            changed_by: None,
            sent: SortedMap::new(),
            refusals: SortedMap::new(),
        }
    }

    /// The messages that it sent most often. Those that differ only in their receivers are named together.
    fn repeats(&self) -> Vec<String> {
        let mut groups: Vec<((u8, Option<Content>), NodeSet, u64)> = Vec::new();
        for &((receiver, kind), (times, content)) in self.sent.iter().filter(|(_, (times, _))| *times > 1) {
            match groups.iter_mut().find(|(message, ..)| *message == (kind, content)) {
                Some((_, receivers, total)) => {
                    receivers.insert(receiver);
                    *total += times;
                }
                None => groups.push(((kind, content), NodeSet::from_iter([receiver]), times)),
            }
        }
        groups.sort_shared_by_key(|(.., total)| Reverse(*total));

        let mut repeats = Vec::new();
        for ((kind, content), receivers, total) in groups.into_iter().take(MOST_REPEATS) {
            let last = content.map_or(String::new(), |content| format!(" (the last: {content})"));
            repeats.push(format!("{} to {receivers}, {} times{last}", runner::kind_name(kind), count(total)));
        }
        repeats
    }

    fn last_change(&self) -> Option<String> {
        let (time, body) = self.changed_by?;
        let change = match body {
            Body::Booted { .. } => "started".into(),
            Body::Appended { index, term, .. } => format!("appended entry {index} of term {term}"),
            Body::Truncated { from, .. } => format!("dropped its entries from {from} on"),
            Body::Committed { index, .. } => format!("committed entry {index}"),
            Body::Applied { index, .. } => format!("applied entry {index}"),
            Body::SnapshotTaken { index, .. } => format!("took a snapshot up to entry {index}"),
            Body::Restored { index, .. } => format!("loaded a snapshot up to entry {index}"),
            Body::Membership { index, .. } => format!("took the members of entry {index}"),
            Body::RoleChanged { .. } => "took this role".into(),
            _ => return None,
        };
        Some(format!("{change} at {}", moment(time)))
    }
}

impl<'p> Cluster<'p> {
    fn new(plan: &'p Plan, counts_from: Time) -> Self {
        Self {
            plan,
            counts_from,
            now: Time::ZERO,
            hides_logs: false,
            nodes: (1..=plan.cluster.nodes()).map(|id| Node::new(NodeId(id), plan)).collect(),
            contents: IdMap::default(),
            reported: Members::default(),
        }
    }

    fn describe(&self, node: &Node) -> StuckNode {
        StuckNode {
            node: node.id,
            state: self.state(node),
            waits_for: self.awaited_by(node).filter(|_| node.is_up && !node.is_paused),
            repeats: node.repeats(),
            last_change: node.last_change(),
        }
    }

    fn state(&self, node: &Node) -> String {
        let Node { term, last, committed, applied, snapshot, members, .. } = *node;
        let role = match (node.role, node.leader) {
            _ if !node.is_up => return "is down".into(),
            _ if node.is_paused => return "is paused".into(),
            (Role::Leader, _) => "leads".into(),
            (Role::Candidate, _) => "asks for votes".into(),
            (Role::PreCandidate, _) => "asks for pre-votes".into(),
            (Role::Follower, Some(leader)) => format!("follows {leader}"),
            (Role::Follower, None) => "knows no leader".into(),
        };

        let mut facts = Vec::new();
        if !self.hides_logs {
            facts.push(format!("last entry {last}, committed {committed}"));
        }
        facts.push(format!("applied {applied}"));
        if snapshot > Index::ZERO {
            facts.push(format!("snapshot up to {snapshot}"));
        }
        let parts = [
            ("voters", members.voters),
            ("outgoing voters", members.outgoing),
            ("learners", members.learners),
        ];
        for (name, nodes) in parts {
            if self.plan.members_vary() && !nodes.is_empty() {
                facts.push(format!("{name} {nodes}"));
            }
        }
        format!("{role} in term {term}: {}", facts.join(", "))
    }

    /// What has to happen next by the rules of Raft, for a running node to go on.
    fn awaited_by(&self, node: &Node) -> Option<String> {
        let committed = self.nodes.iter().map(|other| other.committed).max()?;
        let leader = node.leader.and_then(|leader| self.nodes.get(leader.slot()));
        let leader = leader.filter(|leader| leader.is_up && leader.role == Role::Leader);

        Some(match node.role {
            Role::Candidate | Role::PreCandidate => {
                let refusals = node.refusals.iter().map(|(voter, why)| format!("; {voter} refused: {why}"));
                format!("a quorum of votes{}", refusals.collect::<String>())
            }
            _ if node.applied < node.committed => {
                format!("its state machine to apply entry {}", node.applied.next())
            }
            Role::Leader if node.committed < node.last => {
                format!("a quorum to acknowledge entry {}", node.committed.next())
            }
            Role::Leader => return None,
            Role::Follower if leader.is_none() && node.members.votes(node.id) => {
                "a leader, or its election timeout".into()
            }
            Role::Follower if leader.is_none() => "a leader".into(),
            Role::Follower if node.last < leader?.last && !self.hides_logs => {
                format!("the leader's entries up to {}", leader?.last)
            }
            Role::Follower if node.committed < committed => {
                format!("the commit of entry {}", node.committed.next())
            }
            Role::Follower => return None,
        })
    }

    /// Applies a record to its node. Returns whether the node's state has changed.
    fn update(&mut self, id: NodeId, body: Body) -> bool {
        let node = &mut self.nodes[id.slot()];
        match body {
            Body::Booted { term, last, .. } => {
                *node = Node { is_up: true, term, last, ..Node::new(id, self.plan) }
            }
            Body::Crashed | Body::Stopped { .. } => node.is_up = false,
            Body::RoleChanged { role, term, leader } => {
                (node.role, node.term, node.leader) = (role, term, leader)
            }
            Body::Appended { index, .. } => node.last = index,
            Body::Truncated { from, .. } => node.last = from.previous(),
            Body::Committed { index, .. } => node.committed = index,
            Body::Applied { index, .. } => node.applied = index,
            Body::SnapshotTaken { index, .. } => node.snapshot = index,
            Body::Restored { index, .. } => {
                (node.snapshot, node.applied) = (index, index);
                node.committed = node.committed.max(index);
                node.last = node.last.max(index);
            }
            Body::Membership { part: MembersPart::Learners, nodes, .. } => self.reported.learners = nodes,
            Body::Membership { part: MembersPart::Outgoing, nodes, .. } => self.reported.outgoing = nodes,
            Body::Membership { part: MembersPart::Voters, nodes, .. } => {
                node.members = Members { voters: nodes, ..std::mem::take(&mut self.reported) };
            }
            _ => return false,
        }
        true
    }
}

impl Observer for Cluster<'_> {
    fn begins(&mut self, software: &dyn Software) {
        self.hides_logs = software.hidden().log;
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if self.now >= self.counts_from {
            let content = software.content(kind, payload);
            self.contents.extend(content.map(|content| ((kind, digest::content(payload)), content)));
        }
    }

    fn observe(&mut self, record: &Record) {
        self.now = record.time;
        let Some(id) = record.node.as_node().filter(|id| id.slot() < self.nodes.len()) else { return };
        if self.update(id, record.body) {
            self.nodes[id.slot()].changed_by = Some((record.time, record.body));
        }

        match record.body {
            Body::Paused | Body::Resumed => self.nodes[id.slot()].is_paused = record.body == Body::Paused,
            _ if self.now < self.counts_from => {}
            Body::Sent { to, kind, hash, .. } if kind < FIRST_CLIENT_KIND => {
                let Some(receiver) = to.as_node() else { return };
                let (times, content) = self.nodes[id.slot()].sent.get_or_default((receiver, kind));
                *times += 1;
                *content = self.contents.get(&(kind, hash)).copied();
            }
            Body::VoteRefused { candidate, why, .. } => {
                if let Some(candidate) = self.nodes.get_mut(candidate.slot()) {
                    candidate.refusals.insert(id, why);
                }
            }
            _ => {}
        }
    }
}
