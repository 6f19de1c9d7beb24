//! What each node of a stuck cluster waits for, what it keeps sending, and how its state last changed.

use super::cluster::{Cluster, Until};
use super::node::{Node, Traffic};
use super::waits::{self, Wait};
use super::{harness, portrait};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::{Content, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::Body;
use squall_judges::format::{count, moment};
use squall_judges::{Judgement, RunVerdict};
use squall_report::Report;
use std::cmp::Reverse;

/// Messages count from this many of the longest election timeouts before the end of the run.
const LAST_TIMEOUTS: u64 = 20;

/// An outage is long from this many of the longest election timeouts on.
const LONG_TIMEOUTS: u64 = 5;

/// Maximum number of repeated messages that are named for a node.
const MOST_REPEATS: usize = 3;

/// The nodes at the end of a run.
pub(crate) struct Stuck {
    /// The time from which repeated messages were counted.
    pub(crate) from: Time,
    /// The time at which the nodes are shown, if that is not the end of the run.
    pub(crate) at: Option<Time>,
    pub(crate) nodes: Vec<StuckNode>,
}

/// One node of a stuck cluster, in words.
#[derive(serde::Serialize)]
pub(crate) struct StuckNode {
    pub(crate) node: NodeId,
    #[serde(skip)]
    pub(crate) is_up: bool,
    pub(crate) state: String,
    /// `None` if it is down, or has had all that it needs.
    pub(crate) waits_for: Option<String>,
    pub(crate) repeats: Vec<String>,
    pub(crate) last_change: Option<String>,
    /// Where the goroutines of a Go package wait.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) goroutines: Vec<String>,
}

impl Stuck {
    /// The nodes of a cluster that [`cluster_at_end`] has returned.
    pub(super) fn new(cluster: &Cluster<'_>) -> Self {
        Self {
            from: cluster.recent,
            at: None,
            nodes: cluster.nodes.iter().map(|node| cluster.describe(node)).collect(),
        }
    }

    /// The nodes of a Go package in the middle of a long outage of a failed run. A fault may be blamed for
    /// it, although the Raft only waits for a node that it does not need.
    pub(super) fn in_long_outage(plan: &Plan, report: &Report) -> Option<Self> {
        let longest = report.outages.iter().max_by_key(|outage| outage.length)?;
        let is_long = longest.length > plan.cluster.raft.election_timeout.1.saturating_mul(LONG_TIMEOUTS);
        if !is_long || report.verdict == RunVerdict::Pass || !harness::is_used_by(plan) {
            return None;
        }

        let middle = longest.from + Duration::from_nanos(longest.length.nanos() / 2);
        Some(Self { at: Some(middle), ..Self::new(&cluster_after(plan, longest.from, middle)) })
    }
}

/// The end of a run that is stuck although no fault explains that; `None` for other runs.
pub(super) fn cluster_at_end<'p>(plan: &'p Plan, report: &Report) -> Option<Cluster<'p>> {
    let since = stuck_since(plan, report).filter(|_| !report.ending.has_broken_off())?;
    Some(cluster_after(plan, since, Time::ZERO + report.simulated))
}

/// The nodes at the `end` of a standstill that began at `since`.
pub(super) fn cluster_after(plan: &Plan, since: Time, end: Time) -> Cluster<'_> {
    let lately = plan.cluster.raft.election_timeout.1.saturating_mul(LAST_TIMEOUTS);
    let recent = since.max(super::before(end, lately));
    let (mut cluster, answers) = waits::collect(|| Cluster::at(plan, Until::Time(end), recent));

    for node in cluster.nodes.iter_mut().filter(|node| node.runs()) {
        let answer = answers.get(&node.id).map_or("", String::as_str);
        node.waits = Wait::all_in(answer, end.since(node.stepped_at));
    }
    cluster
}

/// The time from which the software failed to go on until the end of the run, if it did.
fn stuck_since(plan: &Plan, report: &Report) -> Option<Time> {
    if report.ending.livelock().is_some() {
        return Some(Time::ZERO);
    }

    let end = Time::ZERO + report.simulated;
    if let Some(last) = report.outages.last()
        && last.blame.has_waited
        && last.from + last.length >= end
    {
        return Some(last.from);
    }

    // Once a run has settled, no fault excuses a failure that lasts.
    let settled = plan.settle?.from;
    for expected in &report.expectations {
        let lasts = matches!(expected.expectation, Expectation::Members { .. })
            || expected.measured.shortfall.as_ref().is_some_and(|shortfall| shortfall.is_lasting);
        if expected.verdict == Judgement::Failed && lasts {
            return Some(settled);
        }
    }
    None
}

impl Node {
    /// The messages that it sent most often. Those that differ only in their receivers are named together.
    fn repeats(&self) -> Vec<String> {
        let mut groups: Vec<((u8, Option<Content>), NodeSet, u64)> = Vec::new();
        let repeated = self.sent.iter().filter(|(_, traffic)| traffic.count > 1);
        for &((receiver, kind), Traffic { count: times, last, .. }) in repeated {
            let content = last.content;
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
            repeats.push(format!(
                "{} to {receivers}, {} times{last}",
                squall_runner::kind_name(kind),
                count(total)
            ));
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

impl Cluster<'_> {
    fn describe(&self, node: &Node) -> StuckNode {
        StuckNode {
            node: node.id,
            is_up: node.is_up(),
            state: self.state(node),
            waits_for: self.awaited_by(node).filter(|_| node.runs()),
            repeats: node.repeats(),
            last_change: node.last_change(),
            goroutines: node.waits.iter().map(Wait::text).collect(),
        }
    }

    fn state(&self, node: &Node) -> String {
        let role = portrait::role_in(self, node);
        if !node.runs() {
            return role;
        }
        if self.has_harness && node.has_just_restarted {
            return "has restarted, and has sent no request or reply since".into();
        }

        let mut facts = Vec::new();
        if !self.hides_logs {
            facts.push(format!("last entry {}", node.log().last()));
            facts.extend((!self.has_harness).then(|| format!("committed {}", node.state.commit)));
        }
        facts.push(format!("applied {}", node.state.applied));
        facts.extend(node.snapshot.map(|(index, _)| format!("snapshot up to {index}")));
        if self.plan.members_vary() && !node.members().voters.is_empty() {
            facts.push(portrait::members(node.members()));
        }
        format!("{role} in term {}: {}", node.term(), facts.join(", "))
    }

    /// What has to happen next by the rules of Raft, for a running node to go on.
    fn awaited_by(&self, node: &Node) -> Option<String> {
        let committed = self.nodes.iter().map(|other| other.state.commit).max()?;
        let leader = node.leader().and_then(|leader| self.nodes.get(leader.slot()));
        let leader = leader.filter(|leader| leader.is_up() && leader.role() == Role::Leader);

        Some(match node.role() {
            // It has had what it asks for.
            Role::Candidate | Role::PreCandidate if node.unused_quorum.is_some() => return None,
            // The harness may miss that a Go package has given up an election, or has learned of a leader.
            Role::Candidate if self.has_harness => return None,
            Role::Follower if self.has_harness && self.leader().is_some() && leader.is_none() => return None,
            Role::Candidate | Role::PreCandidate => {
                // The refusals of earlier terms say nothing about this one.
                let since = node.campaigned_at.map_or(self.recent, |time| time.max(self.recent));
                let recent = node.refusals.iter().filter(|(_, (time, _))| *time >= since);
                let refusals = recent.map(|(voter, (_, why))| format!("; {voter} refused: {why}"));
                format!("a quorum of votes{}", refusals.collect::<String>())
            }
            _ if node.state.applied < node.state.commit => {
                format!("its state machine to apply entry {}", node.state.applied.next())
            }
            // The harness can't tell an entry that is not committed from one that is not applied.
            Role::Leader if self.has_harness => return None,
            Role::Leader if node.state.commit < node.log().last() => {
                format!("a quorum to acknowledge entry {}", node.state.commit.next())
            }
            Role::Leader => return None,
            Role::Follower if leader.is_none() => "a leader".into(),
            Role::Follower if node.log().last() < leader?.log().last() && !self.hides_logs => {
                format!("the leader's entries up to {}", leader?.log().last())
            }
            Role::Follower if node.state.commit < committed && !self.has_harness => {
                format!("the commit of entry {}", node.state.commit.next())
            }
            Role::Follower => return None,
        })
    }
}
