//! What a cluster owes: a leader and agreement, whenever a majority has been together for long enough.
//!
//! A *drill* is a run with scripted faults on a reliable network, and a *storm* one with random faults. A
//! majority is *served* once each member has applied a new command; without commands, once all follow a
//! leader.
//!
//! A *period* is a time in which no link and no server comes or goes. In a drill each period with a majority
//! has the course's deadlines. A storm has one period, after its faults, and is given more time: replies may
//! still be late then, and calls may still wait.

use super::storms::{CALM, RECOVERY_WITHIN};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Record};
use std::ops::Range;

/// How long the course's tester waits for a leader, and for agreement on a command.
pub(super) const LEADER_WITHIN: Duration = Duration::from_secs(5);
pub(super) const AGREEMENT_WITHIN: Duration = Duration::from_secs(10);

/// A cluster has recovered from a storm no sooner than this after the faults.
const SHORTEST_RECOVERY: Duration = Duration::from_secs(1);

/// A server that has applied an entry within this time before the end of a storm is only slow.
const STANDSTILL: Duration = Duration::from_secs(10);

/// A period without agreement is worth prolonging if it has lasted this long.
const SUSPICIOUS: Duration = Duration::from_secs(1);

/// A period in which a majority did not do what it owes.
#[derive(Clone, Debug)]
pub(super) struct Stall {
    pub(super) period: Range<Time>,
    /// The servers that were together.
    pub(super) group: NodeSet,
    /// Whether any of them was elected in that time, or leads at its end.
    pub(super) had_leader: bool,
    /// Those that applied no new command; without commands, those outside the leader's term.
    pub(super) lagging: NodeSet,
    /// Whether all other members kept applying new commands. They may also have stopped a little later.
    pub(super) have_others_applied: bool,
}

/// What is seen of a server.
#[derive(Clone, Copy, Default)]
struct Server {
    is_up: bool,
    term: u64,
    leads: bool,
    applied: u64,
    applied_at: Option<Time>,
    /// The servers to which it can't send.
    cut_from: NodeSet,
}

/// A time in which no link and no server comes or goes.
struct Period {
    since: Time,
    /// A majority whose members all reach each other, if there is one.
    group: Option<NodeSet>,
    /// The highest applied index and the highest term at its beginning.
    applied: u64,
    term: u64,
    /// The highest term that a member of the group has led in it. Like the course's tester it counts a leader
    /// that has yet to learn of its successor.
    led: Option<u64>,
    is_served: bool,
}

/// Follows a run through its periods.
pub(super) struct Progress {
    is_drill: bool,
    has_commands: bool,
    servers: Vec<Server>,
    period: Option<Period>,
    /// The highest index that any server has applied.
    pub(super) applied: u64,
    /// The periods that ended without agreement, but before their deadline.
    pub(super) undecided: Vec<Range<Time>>,
}

impl Progress {
    pub(super) fn new(plan: &Plan, is_drill: bool) -> Self {
        Self {
            is_drill,
            has_commands: plan.clients.is_some(),
            servers: vec![Server::default(); plan.cluster.nodes() as usize],
            period: None,
            applied: 0,
            undecided: Vec::new(),
        }
    }

    /// Takes the next record of the run.
    pub(super) fn observe(&mut self, record: &Record) {
        if let Some(node) = record.node.as_node() {
            self.follow(node, record);
        }
        if self.begins_period(record) {
            self.begin_period(record.time);
        }
        self.update_period(record.time);
    }

    /// When the present period began, if its majority has done what it owes.
    pub(super) fn served_since(&self) -> Option<Time> {
        self.period.as_ref().filter(|period| period.is_served).map(|period| period.since)
    }

    /// The highest index that all servers have applied.
    pub(super) fn applied_by_all(&self) -> u64 {
        self.servers.iter().map(|server| server.applied).min().unwrap_or(0)
    }

    /// The stall, if a deadline of the present period has passed by this time.
    ///
    /// Say a drill cuts off the leader n1 at 3 s. If neither n2 nor n3 has led by 8 s, that is a stall. If
    /// one has, both have until 13 s to apply a new command.
    pub(super) fn stall(&self, now: Time) -> Option<Stall> {
        // Nothing is owed without a majority.
        let period = self.period.as_ref()?;
        let group = period.group?;
        if period.is_served {
            return None;
        }

        let deadline = period.since + self.time_allowed(period);
        if now < deadline {
            return None;
        }

        let behind = self.lagging(group, period.applied);
        let lagging: NodeSet = behind.iter().filter(|node| !self.is_only_slow(*node, deadline)).collect();
        if lagging.is_empty() {
            return None;
        }

        let was_one_elected = period.led.is_some_and(|term| term > period.term);
        let had_leader = was_one_elected || self.led_by(group).is_some();
        let keeps_applying = |node: NodeId| {
            let is_recent = |last: Time| last + SUSPICIOUS >= deadline;
            !behind.contains(node) && self.servers[node.slot()].applied_at.is_some_and(is_recent)
        };
        let have_others_applied = group.iter().all(|node| lagging.contains(node) || keeps_applying(node));
        Some(Stall { period: period.since..deadline, group, had_leader, lagging, have_others_applied })
    }

    /// Since when a server has been without a majority, if its whole candidacy for this term fell in that
    /// time.
    ///
    /// Say n1 is cut off at 3 s, when the highest term is 2. This returns 3 s for term 3, which n1 can't have
    /// won. For term 2 it returns `None`, since the votes may have come before the cut.
    pub(super) fn in_minority_since(&self, node: NodeId, term: u64) -> Option<Time> {
        // The periods of a storm don't follow its faults.
        if !self.is_drill {
            return None;
        }

        // A candidacy for a term that no server had at the beginning of the period has begun within it.
        let period = self.period.as_ref()?;
        let has_begun_in_period = term > period.term;
        let reaches_majority = self.is_majority(self.reached_by(node));
        (has_begun_in_period && !reaches_majority).then_some(period.since)
    }

    /// How long the majority of a period may take to be served.
    fn time_allowed(&self, period: &Period) -> Duration {
        if !self.is_drill {
            RECOVERY_WITHIN
        } else if period.led.is_some() {
            AGREEMENT_WITHIN
        } else {
            LEADER_WITHIN
        }
    }

    /// Whether a server is still catching up at the deadline of a storm. A drill allows no such excuse.
    fn is_only_slow(&self, node: NodeId, deadline: Time) -> bool {
        let applied_at = self.servers[node.slot()].applied_at;
        !self.is_drill && applied_at.is_some_and(|last| last + STANDSTILL >= deadline)
    }

    /// Updates what is seen of a server by one of its records.
    fn follow(&mut self, node: NodeId, record: &Record) {
        let server = &mut self.servers[node.slot()];
        match record.body {
            Body::Booted { .. } => server.is_up = true,
            // Cuts belong to the network, and outlast a crash.
            Body::Crashed => *server = Server { cut_from: server.cut_from, ..Server::default() },
            Body::Cut { to } if let Some(peer) = to.as_node() => server.cut_from.insert(peer),
            Body::Healed { to } if let Some(peer) = to.as_node() => server.cut_from.remove(peer),
            Body::RoleChanged { role, term, .. } => {
                server.term = term.0;
                server.leads = role == Role::Leader;
            }
            Body::Applied { index, .. } => {
                server.applied = index.0;
                server.applied_at = Some(record.time);
                self.applied = self.applied.max(index.0);
            }
            _ => {}
        }
    }

    /// Whether a new period begins with this record.
    fn begins_period(&self, record: &Record) -> bool {
        // The only period of a storm begins when its faults are over.
        if !self.is_drill {
            return record.body == Body::Settled && record.time >= Time::ZERO + CALM;
        }

        let is_of_server = record.node.as_node().is_some();
        is_of_server
            && matches!(
                record.body,
                Body::Booted { .. } | Body::Crashed | Body::Cut { .. } | Body::Healed { .. }
            )
    }

    /// Ends the present period, and begins the next.
    fn begin_period(&mut self, now: Time) {
        // A majority that was not served for a while might have missed its deadline in a longer period.
        if let Some(Period { since, group: Some(_), is_served: false, .. }) = self.period
            && now >= since + SUSPICIOUS
        {
            self.undecided.push(since..now);
        }

        // The servers of a storm come back in the same instant in which it ends.
        let group = if self.is_drill { self.majority() } else { Some(self.nodes().collect()) };
        let term = self.servers.iter().map(|server| server.term).max().unwrap_or(0);
        self.period =
            Some(Period { since: now, group, applied: self.applied, term, led: None, is_served: false });
    }

    /// Notes who leads the majority of the present period, and whether it is served by now. It stays so then.
    fn update_period(&mut self, now: Time) {
        let Some(Period { since, group: Some(group), is_served: false, applied, .. }) = self.period else {
            return;
        };

        let led = self.led_by(group);
        let has_lasted_enough = self.is_drill || now >= since + SHORTEST_RECOVERY;
        let is_served = has_lasted_enough && self.lagging(group, applied).is_empty();

        if let Some(period) = &mut self.period {
            period.led = period.led.max(led);
            period.is_served = is_served;
        }
    }

    /// A majority whose members all reach each other. Only one set is tried for each server: all that it
    /// reaches.
    fn majority(&self) -> Option<NodeSet> {
        for node in self.nodes() {
            let group = self.reached_by(node);
            let reaches_whole_group = |member| self.reached_by(member).intersection(group) == group;
            if self.is_majority(group) && group.iter().all(reaches_whole_group) {
                return Some(group);
            }
        }
        None
    }

    /// The running servers with which one can talk in both directions, itself included.
    fn reached_by(&self, node: NodeId) -> NodeSet {
        let own = &self.servers[node.slot()];
        let can_talk = |other: &NodeId| {
            let theirs = &self.servers[other.slot()];
            own.is_up && theirs.is_up && !own.cut_from.contains(*other) && !theirs.cut_from.contains(node)
        };
        self.nodes().filter(can_talk).collect()
    }

    /// The highest term that one of these servers leads.
    fn led_by(&self, group: NodeSet) -> Option<u64> {
        let members = group.iter().map(|node| &self.servers[node.slot()]);
        members.filter(|server| server.leads).map(|server| server.term).max()
    }

    fn is_majority(&self, group: NodeSet) -> bool {
        group.len() as usize > self.servers.len() / 2
    }

    fn nodes(&self) -> impl Iterator<Item = NodeId> + use<> {
        (1..=self.servers.len() as u32).map(NodeId)
    }

    /// The members that have applied nothing beyond this index; without commands, those outside a leader's
    /// term.
    fn lagging(&self, group: NodeSet, applied: u64) -> NodeSet {
        let led = self.led_by(group);
        let lags = |node: &NodeId| {
            let server = &self.servers[node.slot()];
            if self.has_commands { server.applied <= applied } else { led != Some(server.term) }
        };
        group.iter().filter(lags).collect()
    }
}
