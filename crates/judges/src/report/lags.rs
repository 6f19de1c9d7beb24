//! Periods in which a member lagged: it had not applied entries that had been committed an election timeout before.
//!
//! To keep runs fast, members are compared with the commit index only at *marks*, about half an election timeout apart.

use serde::Serialize;
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};

/// A period in which a member lagged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Lag {
    /// The member.
    pub node: NodeId,
    /// A time by which the first entry that it missed was committed.
    #[serde(rename = "from_ns")]
    pub from: Time,
    /// When it had caught up or was removed; none if it lagged to the end.
    #[serde(rename = "to_ns")]
    pub to: Option<Time>,
    /// The greatest number of entries by which it lagged.
    pub entries: u64,
    /// Number of snapshots that it installed meanwhile.
    pub snapshots: u64,
    /// Number of snapshots that leaders began to send to it meanwhile; 0 unless the run records these.
    pub snapshots_sent: u64,
    /// The reason, if a fault or overload explains it.
    pub why: Option<String>,
    /// That fault, by its id or its place in the scenario.
    pub fault: Option<String>,
}

impl Lag {
    /// Whether it is a lag of this node that overlaps or touches this period.
    pub(super) fn touches(&self, node: NodeId, (from, to): (Time, Time)) -> bool {
        self.node == node && self.from <= to && self.to.is_none_or(|end| end >= from)
    }

    const fn new(node: NodeId, from: Time, entries: u64) -> Self {
        Self { node, from, to: None, entries, snapshots: 0, snapshots_sent: 0, why: None, fault: None }
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Mark {
    at: Time,
    commit: Index,
    members: NodeSet,
}

#[derive(Clone, Debug, Default)]
struct Member {
    /// The highest entry that it has applied.
    applied: Index,
    /// The place of its last lag.
    last: Option<usize>,
    is_lagging: bool,
    /// When it became a member.
    joined: Time,
    /// When leaders began to send it snapshots.
    sent: Vec<Time>,
    /// When it installed snapshots.
    installed: Vec<Time>,
}

/// Tracks which members lag.
#[derive(Clone, Debug)]
pub(super) struct Lags {
    nodes: Vec<Member>,
    members: NodeSet,
    /// The last two marks, the older one first.
    marks: [Mark; 2],
    apart: Duration,
    next: Time,
    /// The highest committed entry.
    commit: Index,
    /// When it was committed.
    committed_at: Time,
    all: Vec<Lag>,
}

impl Lags {
    pub(super) fn new(plan: &Plan) -> Self {
        let raft = &plan.cluster.raft;
        Self {
            nodes: vec![Member::default(); plan.cluster.nodes() as usize],
            members: plan.cluster.members().all(),
            marks: [Mark::default(); 2],
            apart: Duration::from_nanos(raft.election_timeout.1.nanos() / 2).max(raft.heartbeat),
            next: Time::ZERO,
            commit: Index::ZERO,
            committed_at: Time::ZERO,
            all: Vec::new(),
        }
    }

    /// A node has applied this entry.
    #[inline]
    pub(super) fn applied(&mut self, now: Time, node: NodeId, index: Index) {
        let Some(member) = self.nodes.get_mut(node.slot()) else { return };
        member.applied = member.applied.max(index);
        if member.is_lagging && index >= self.marks[0].commit {
            self.end(now, node);
        }
    }

    /// This entry is committed for the first time.
    #[inline]
    pub(super) fn committed(&mut self, now: Time, index: Index) {
        (self.commit, self.committed_at) = (index, now);
        if now >= self.next {
            self.mark(now, index);
        }
    }

    /// A node installs a leader's snapshot up to this entry.
    pub(super) fn installed(&mut self, now: Time, node: NodeId, index: Index) {
        if let Some(member) = self.nodes.get_mut(node.slot()) {
            member.installed.push(now);
        }
        self.applied(now, node, index);
    }

    /// A leader begins to send a snapshot to this node.
    pub(super) fn sent(&mut self, now: Time, node: NodeId) {
        if let Some(member) = self.nodes.get_mut(node.slot()) {
            member.sent.push(now);
        }
    }

    /// These are the members from now on.
    pub(super) fn set_members(&mut self, now: Time, members: NodeSet) {
        let before = std::mem::replace(&mut self.members, members);
        before.iter().filter(|node| !members.contains(*node)).for_each(|node| self.end(now, node));
        for node in members.iter().filter(|node| !before.contains(*node)) {
            self.nodes.get_mut(node.slot()).into_iter().for_each(|member| member.joined = now);
        }
    }

    #[cold]
    fn end(&mut self, now: Time, node: NodeId) {
        if let Some(Member { last: Some(place), is_lagging: lags @ true, .. }) =
            self.nodes.get_mut(node.slot())
        {
            (self.all[*place].to, *lags) = (Some(now), false);
        }
    }

    #[cold]
    fn mark(&mut self, now: Time, commit: Index) {
        let due = self.marks[0];
        for (node, member) in (1..).map(NodeId).zip(&mut self.nodes) {
            if member.applied >= due.commit || !due.members.contains(node) || !self.members.contains(node) {
                continue;
            }
            let goes_on = member.last.filter(|place| self.all[*place].to.is_none_or(|to| to >= due.at));
            let place = goes_on.unwrap_or_else(|| {
                self.all.push(Lag::new(node, due.at, 0));
                self.all.len() - 1
            });
            let lag = &mut self.all[place];
            (lag.to, lag.entries) = (None, lag.entries.max(commit.0 - member.applied.0));
            (member.last, member.is_lagging) = (Some(place), true);
        }
        self.marks = [self.marks[1], Mark { at: now, commit, members: self.members }];
        self.next = now + self.apart;
    }

    /// All lags of a run that ended with these laggards.
    pub(super) fn all(&self, laggards: &[super::Laggard]) -> Vec<Lag> {
        let mut all = self.all.clone();
        for &super::Laggard { node, since, .. } in laggards {
            let Member { applied, joined, .. } = self.nodes[node.slot()];
            let entries = self.commit.0.saturating_sub(applied.0);
            match all.iter_mut().rfind(|lag| lag.node == node) {
                Some(lag) if lag.to.is_none() => lag.entries = lag.entries.max(entries),
                // After the last commit there is no mark. A node that has restarted may only have forgotten what is committed.
                _ if applied < self.highest() => {
                    let missed = self.marks.iter().find(|mark| mark.commit > applied);
                    let from = since.max(missed.map_or(self.committed_at, |mark| mark.at)).max(joined);
                    all.push(Lag::new(node, from, self.highest().0 - applied.0));
                }
                _ => {}
            }
        }
        self.count_snapshots(&mut all);
        all
    }

    /// Counts from the mark before each lag on, since a lag begins between two marks.
    fn count_snapshots(&self, lags: &mut [Lag]) {
        let mut counted = vec![Time::ZERO; self.nodes.len()];
        for lag in lags {
            let (member, to) = (&self.nodes[lag.node.slot()], lag.to.unwrap_or(Time::from_nanos(u64::MAX)));
            let mark = Time::from_nanos(lag.from.nanos().saturating_sub(self.apart.nanos()));
            let from = std::mem::replace(&mut counted[lag.node.slot()], to).max(mark);
            let count = |times: &[Time]| {
                times[times.partition_point(|at| *at <= from)..].partition_point(|at| *at <= to) as u64
            };
            (lag.snapshots, lag.snapshots_sent) = (count(&member.installed), count(&member.sent));
        }
    }

    fn highest(&self) -> Index {
        self.nodes.iter().map(|member| member.applied).max().unwrap_or_default()
    }
}
