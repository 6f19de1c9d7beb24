//! Periods in which a member lagged: it had not applied entries that had been committed an election timeout
//! before.
//!
//! To keep runs fast, members are compared with the commit index only at *marks*, about half an election
//! timeout apart. That only decides which lags are noticed. Their beginnings are exact, and their entries are
//! counted as the expectation `Lag` counts them.

use super::laggards::Laggard;
use super::service::NOTICEABLE_WAIT;
use squall_core::collections::SharedSort;
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use std::collections::VecDeque;

/// A period in which a member lagged, before its blame is known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LagSpan {
    /// The member.
    pub node: NodeId,
    /// When the first entry that it missed was committed, or when it became a member.
    pub from: Time,
    /// When it had caught up or was removed; none if it lagged to the end.
    pub to: Option<Time>,
    /// The greatest number of entries by which it lagged.
    pub entries: u64,
    /// Number of snapshots that it installed meanwhile.
    pub snapshots: u64,
    /// Number of snapshots that leaders began to send to it meanwhile; 0 unless the run records these.
    pub snapshots_sent: u64,
}

impl LagSpan {
    const fn new(node: NodeId, from: Time, entries: u64) -> Self {
        Self { node, from, to: None, entries, snapshots: 0, snapshots_sent: 0 }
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
    /// The highest entry that it has applied and still has.
    kept: Index,
    /// The last instant at which its distance was measured.
    measured: Time,
    /// Its greatest distances from the commit index between the last marks, the current one last. Those of a
    /// lag that has ended are left out.
    peaks: [u64; 3],
    /// The first entry that it lacked at the last mark at which it lagged, and when that was committed, if
    /// known.
    missed: Option<(Index, Time)>,
    /// When each of its lags was noticed, and when it began.
    beginnings: Vec<(Time, Time)>,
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

impl Member {
    /// Its greatest distance lately, given the commit index.
    fn peak(&self, commit: Index) -> u64 {
        self.peaks.into_iter().fold(commit.0.saturating_sub(self.kept.0), u64::max)
    }
}

/// Tracks which members lag.
#[derive(Clone, Debug)]
pub(crate) struct Lags {
    nodes: Vec<Member>,
    members: NodeSet,
    /// The last two marks, the older one first.
    marks: [Mark; 2],
    apart: Duration,
    /// A member that is back has to catch up if it lacks an entry that was committed this long before.
    overdue_after: Duration,
    next: Time,
    /// The highest committed entry.
    commit: Index,
    /// When it was committed.
    committed_at: Time,
    /// The highest entry that was committed before that instant.
    earlier: Index,
    /// The commit index after each instant at which it rose, since the third last mark.
    commits: VecDeque<(Time, Index)>,
    /// The commit index before the first of these.
    forgotten: Index,
    all: Vec<LagSpan>,
}

impl Lags {
    pub(crate) fn new(plan: &Plan) -> Self {
        let raft = &plan.cluster.raft;
        Self {
            nodes: vec![Member::default(); plan.cluster.nodes() as usize],
            members: plan.cluster.members().all(),
            marks: [Mark::default(); 2],
            apart: Duration::from_nanos(raft.election_timeout.1.nanos() / 2).max(raft.heartbeat),
            overdue_after: NOTICEABLE_WAIT.min(raft.election_timeout.1),
            next: Time::ZERO,
            commit: Index::ZERO,
            committed_at: Time::ZERO,
            earlier: Index::ZERO,
            commits: VecDeque::new(),
            forgotten: Index::ZERO,
            all: Vec::new(),
        }
    }

    /// A node has applied this entry.
    #[inline]
    pub(crate) fn applied(&mut self, now: Time, node: NodeId, index: Index) {
        self.keeps(now, node, index);
        let Some(member) = self.nodes.get_mut(node.slot()) else { return };
        member.applied = member.applied.max(index);
        if member.is_lagging && index >= self.marks[0].commit {
            self.end(now, node);
        }
    }

    /// The state machine of a node has this entry.
    #[inline]
    pub(crate) fn keeps(&mut self, now: Time, node: NodeId, index: Index) {
        if let Some(member) = self.measure(now, node) {
            member.kept = member.kept.max(index);
        }
    }

    /// A node starts with a log that ends with this entry.
    pub(crate) fn booted(&mut self, now: Time, node: NodeId, last: Index) {
        if let Some(member) = self.measure(now, node) {
            member.kept = member.kept.min(last);
        }
    }

    /// Notes how far a node was behind just before this instant. Its distance only grows until it applies an
    /// entry, so no peak is missed.
    #[inline]
    fn measure(&mut self, now: Time, node: NodeId) -> Option<&mut Member> {
        let commit = if self.committed_at < now { self.commit } else { self.earlier };
        let member = self.nodes.get_mut(node.slot())?;
        if member.measured < now && self.members.contains(node) {
            member.measured = now;
            member.peaks[2] = member.peaks[2].max(commit.0.saturating_sub(member.kept.0));
        }
        Some(member)
    }

    /// This entry is committed for the first time.
    #[inline]
    pub(crate) fn committed(&mut self, now: Time, index: Index) {
        if now >= self.next {
            self.mark_standstill(now);
        }
        match self.commits.back_mut() {
            Some((at, commit)) if *at == now => *commit = index,
            _ => {
                self.earlier = self.commit;
                self.commits.push_back((now, index));
            }
        }
        (self.commit, self.committed_at) = (index, now);
        if now >= self.next {
            self.mark(now, index);
        }
    }

    /// A node installs a leader's snapshot up to this entry.
    pub(crate) fn installed(&mut self, now: Time, node: NodeId, index: Index) {
        self.mark_standstill(now);
        if let Some(member) = self.nodes.get_mut(node.slot()) {
            member.installed.push(now);
        }
        self.applied(now, node, index);
    }

    /// A leader begins to send a snapshot to this node.
    pub(crate) fn sent(&mut self, now: Time, node: NodeId) {
        if let Some(member) = self.nodes.get_mut(node.slot()) {
            member.sent.push(now);
        }
    }

    /// These are the members from now on.
    pub(crate) fn set_members(&mut self, now: Time, members: NodeSet) {
        let before = self.members;
        before.iter().filter(|node| !members.contains(*node)).for_each(|node| self.end(now, node));
        self.members = members;
        for node in members.iter().filter(|node| !before.contains(*node)) {
            self.nodes.get_mut(node.slot()).into_iter().for_each(|member| member.joined = now);
        }
    }

    #[cold]
    fn end(&mut self, now: Time, node: NodeId) {
        self.measure(now, node);
        if let Some(Member { last: Some(place), is_lagging: lags @ true, peaks, .. }) =
            self.nodes.get_mut(node.slot())
        {
            let lag = &mut self.all[*place];
            lag.entries = std::mem::take(peaks).into_iter().fold(lag.entries, u64::max);
            (lag.to, *lags) = (Some(now), false);
        }
    }

    /// Makes up for the marks of a time without commits, if a member has joined in it. The quorum may have
    /// waited for that member, whose lag would then be over before the next commit.
    #[cold]
    fn mark_standstill(&mut self, now: Time) {
        /// The marks from a member's joining to the one at which its lag is noticed.
        const MARKS: u64 = 3;

        let new = self.members.iter().filter(|node| !self.marks[0].members.contains(*node));
        let joined = new.filter_map(|node| Some(self.nodes.get(node.slot())?.joined)).max();
        let Some(joined) = joined.filter(|joined| *joined > Time::ZERO) else { return };

        let from = joined.max(self.next);
        if now >= from + self.apart.saturating_mul(MARKS) {
            for number in 0..MARKS {
                self.mark(from + self.apart.saturating_mul(number), self.commit);
            }
        }
    }

    #[cold]
    fn mark(&mut self, now: Time, commit: Index) {
        let due = self.marks[0];
        for node in (1..=self.nodes.len() as u32).map(NodeId) {
            let member = &self.nodes[node.slot()];
            if member.applied >= due.commit || !due.members.contains(node) || !self.members.contains(node) {
                continue;
            }
            let missed = self.first_missed(member);
            let member = &mut self.nodes[node.slot()];
            member.missed = missed;
            let goes_on = member.last.filter(|place| self.all[*place].to.is_none_or(|to| to >= due.at));
            let place = goes_on.unwrap_or_else(|| {
                let ended = member.last.and_then(|place| self.all[place].to).unwrap_or_default();
                // A new member misses entries from long before it joined.
                let is_new = member.joined > ended;
                let began = missed.map(|(_, at)| at).or(is_new.then_some(Time::ZERO));
                let began = began.map_or(due.at, |at| at.max(member.joined).max(ended));
                member.beginnings.push((due.at, began));
                self.all.push(LagSpan::new(node, due.at, 0));
                self.all.len() - 1
            });
            let lag = &mut self.all[place];
            (lag.to, lag.entries) = (None, lag.entries.max(member.peak(self.earlier)));
            (member.last, member.is_lagging) = (Some(place), true);
        }
        self.nodes.iter_mut().for_each(|member| member.peaks = [member.peaks[1], member.peaks[2], 0]);
        while let Some((_, index)) = self.commits.pop_front_if(|(at, _)| *at < due.at) {
            self.forgotten = index;
        }
        self.marks = [self.marks[1], Mark { at: now, commit, members: self.members }];
        self.next = now + self.apart;
    }

    /// The first committed entry that a member has not applied, and when it was committed; none if that is
    /// not known.
    fn first_missed(&self, member: &Member) -> Option<(Index, Time)> {
        let first = member.applied.next();
        if first <= self.forgotten {
            return member.missed.filter(|(index, _)| *index == first);
        }
        let (at, _) = self.commits.get(self.commits.partition_point(|(_, commit)| *commit < first))?;
        Some((first, *at))
    }

    pub(super) fn is_member(&self, node: NodeId) -> bool {
        self.members.contains(node)
    }

    /// How many committed entries a node lacks, and the last of them; none unless the first is overdue. A
    /// healthy follower always lacks the very latest.
    pub(super) fn missed(&self, now: Time, node: NodeId) -> Option<(u64, Index)> {
        let kept = self.nodes.get(node.slot())?.kept;

        // A commit is forgotten only after an election timeout.
        let is_overdue = kept < self.forgotten || {
            let (at, _) = self.commits.get(self.commits.partition_point(|(_, commit)| *commit <= kept))?;
            now.since(*at) >= self.overdue_after
        };
        is_overdue.then(|| (self.commit.0 - kept.0, self.commit))
    }

    /// The laggard with the exact time at which its first missing entry was committed, if that is known.
    pub(crate) fn with_exact_time(&self, laggard: Laggard) -> Laggard {
        let missed = self.first_missed(&self.nodes[laggard.node.slot()]);
        let missed = missed.filter(|(first, _)| first.0 + laggard.entries == self.commit.0 + 1);
        Laggard { since: missed.map_or(laggard.since, |(_, at)| at), ..laggard }
    }

    /// These lags, each from its beginning instead of from when it was noticed.
    pub(crate) fn backdated(&self, mut lags: Vec<LagSpan>) -> Vec<LagSpan> {
        for lag in &mut lags {
            let member = &self.nodes[lag.node.slot()];
            let began = match member.beginnings.binary_search_by_key(&lag.from, |(noticed, _)| *noticed) {
                Ok(place) => Some(member.beginnings[place].1),
                // It was noticed only at the end of the run.
                Err(_) => {
                    let ended = member.last.and_then(|place| self.all[place].to).unwrap_or_default();
                    self.first_missed(member).map(|(_, at)| at.max(member.joined).max(ended))
                }
            };
            lag.from = began.unwrap_or(lag.from);
        }
        lags.sort_shared_by_key(|lag| lag.from.nanos());
        lags
    }

    /// All lags of a run that ended with these laggards, each from when it was noticed.
    pub(crate) fn all(&self, laggards: &[Laggard]) -> Vec<LagSpan> {
        let mut all = self.all.clone();
        for lag in all.iter_mut().filter(|lag| lag.to.is_none()) {
            lag.entries = lag.entries.max(self.nodes[lag.node.slot()].peak(self.commit));
        }
        for &Laggard { node, since, .. } in laggards {
            let member @ &Member { applied, joined, .. } = &self.nodes[node.slot()];
            match all.iter_mut().rfind(|lag| lag.node == node) {
                Some(lag) if lag.to.is_none() => {}
                // After the last commit there is no mark. A node that has restarted may only have forgotten
                // what is committed.
                _ if applied < self.highest() => {
                    let missed = self.marks.iter().find(|mark| mark.commit > applied);
                    let from = since.max(missed.map_or(self.committed_at, |mark| mark.at)).max(joined);
                    all.push(LagSpan::new(node, from, member.peak(self.commit)));
                }
                _ => {}
            }
        }
        self.count_snapshots(&mut all);
        all
    }

    /// Counts from the mark before each lag on, since a lag begins between two marks.
    fn count_snapshots(&self, lags: &mut [LagSpan]) {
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
