//! Spans with a leader and without progress. They explain outages, which `service` finds.

use crate::words::command_line::is_go_package;
use serde::Serialize;
use squall_core::collections::SortedMap;
use squall_core::ids::{Address, Index, NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Hindered};

/// A span in which there was an effective leader and clients waited, but no entry was committed and no
/// operation done. Reads that are done don't end it while the leader can't commit its commands, or refuses
/// them for a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Standstill {
    /// The latest of: a new commit, an operation done, the leader's arrival, an operation begun while none
    /// was open.
    pub from: Time,
    /// The next new commit, operation done, loss of the leader or end of the run. If no operation was open
    /// then, the end of the last one.
    pub to: Time,
    /// Whether the leader had commands for at least half of that time, and could not commit them.
    pub is_stuck: bool,
    /// Number of entries that waited at the leader to be committed, at the end.
    pub uncommitted: u64,
    /// Whether the leader refused a request because it was busy.
    pub was_busy: bool,
}

impl Standstill {
    /// How long it was.
    pub fn length(&self) -> Duration {
        self.to.since(self.from)
    }

    /// Its beginning and its end.
    pub fn period(&self) -> (Time, Time) {
        (self.from, self.to)
    }
}

/// A summary of a run's standstills.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct StandstillSums {
    /// How many there were.
    pub count: u64,
    /// How long they were together, in nanoseconds.
    pub total_ns: u64,
    /// How long the longest was, in nanoseconds.
    pub longest_ns: u64,
    /// When the longest began, in nanoseconds; the first of several; none if there was none.
    pub longest_from_ns: Option<u64>,
}

impl StandstillSums {
    /// Sums up standstills that are in order of time.
    pub fn new(all: &[Standstill]) -> Self {
        let mut sums = Self::default();
        for standstill in all {
            let length = standstill.length().nanos();
            sums.count += 1;
            sums.total_ns += length;
            if length > sums.longest_ns {
                (sums.longest_ns, sums.longest_from_ns) = (length, Some(standstill.from.nanos()));
            }
        }
        sums
    }
}

/// Tracks whether there is a leader, whether clients wait and when something is done.
#[derive(Clone, Debug, Default)]
pub(crate) struct Standstills {
    /// Shorter standstills are left out.
    threshold: Duration,
    /// The effective leader.
    leader: Option<NodeId>,
    /// The index of the last command that it appended.
    accepted: Index,
    /// The highest committed entry.
    commit: Index,
    /// The nodes whose state machines hang or are slow, by the number of the fault. Commits under such a
    /// leader serve nobody.
    hung: SortedMap<u32, NodeSet>,
    /// The nodes that refuse commands, by the number of the fault.
    read_only: SortedMap<u32, NodeSet>,
    /// When a request was last refused because the leader was busy.
    busy: Option<Time>,
    /// Since when the leader's commands have waited to be committed; none if none wait.
    stuck: Option<Time>,
    /// How many operations are open.
    open: u64,
    /// When the last open operation ended.
    given_up: Time,
    /// Since when there is a leader, clients wait, and nothing is done.
    since: Option<Time>,
    all: Vec<Standstill>,
    /// Whether commands show only as entries: a Go package reports one as accepted when it is applied.
    counts_entries: bool,
    /// The last leader that has appended an entry.
    appender: Option<NodeId>,
}

impl Standstills {
    /// Tracks standstills longer than `threshold`.
    pub(crate) fn new(threshold: Duration) -> Self {
        Self { threshold, ..Self::default() }
    }

    /// The same for the implementation of this plan.
    pub(crate) fn for_plan(self, plan: &Plan) -> Self {
        Self { counts_entries: is_go_package(plan), ..self }
    }

    /// Notes that a node appended any entry. A leader's first one may hold no command.
    #[inline]
    pub(crate) fn appended(&mut self, node: Address, now: Time, index: Index) {
        if self.counts_entries
            && let Some(leader) = self.leader.filter(|leader| node.as_node() == Some(*leader))
            && self.appender.replace(leader) == Some(leader)
        {
            self.accepted = index;
            self.stuck.get_or_insert(now);
        }
    }

    /// Tracks the faults that stall state machines, or make nodes refuse commands.
    pub(crate) fn note_fault(&mut self, body: &Body) {
        match *body {
            Body::FaultStarted { fault, action, nodes, .. } if action.hinders() == Hindered::StateMachine => {
                self.hung.insert(fault, nodes);
            }
            Body::FaultStarted { fault, action, nodes, .. } if action.refuses_commands() => {
                self.read_only.insert(fault, nodes);
            }
            Body::FaultEnded { fault, .. } => {
                self.hung.remove(&fault);
                self.read_only.remove(&fault);
            }
            Body::SettledFor { nodes: core } => {
                let hit = self.hung.values_mut().chain(self.read_only.values_mut());
                hit.for_each(|nodes| core.iter().for_each(|node| nodes.remove(node)))
            }
            _ => {}
        }
    }

    #[cold]
    fn leader_hangs(&self) -> bool {
        self.leader.is_some_and(|leader| self.hung.values().any(|nodes| nodes.contains(leader)))
    }

    /// Whether the leader holds or refuses commands, so that only a commit is progress.
    #[inline]
    fn writes_wait(&self) -> bool {
        let has_leader = |nodes: &NodeSet| self.leader.is_some_and(|leader| nodes.contains(leader));
        let refuses = || self.busy >= self.since && self.read_only.values().any(has_leader);
        // A leader from an old copy commits indexes for a second time, and those commits are not noted here.
        (self.accepted > self.commit || refuses()) && (self.hung.is_empty() || !self.leader_hangs())
    }

    /// Notes that a node appended a command to its log.
    #[inline]
    pub(crate) fn accepted(&mut self, node: Address, now: Time, index: Index) {
        if self.leader.is_some() && node.as_node() == self.leader {
            self.accepted = if self.counts_entries { self.accepted.max(index) } else { index };
            self.stuck.get_or_insert(now);
        }
    }

    /// Notes the first commit of an entry.
    #[inline]
    pub(crate) fn committed(&mut self, now: Time, index: Index) {
        if self.hung.is_empty() || !self.leader_hangs() {
            self.progress(now);
        }
        self.commit = index;
        self.stuck = self.stuck.filter(|_| index < self.accepted).map(|_| now);
    }

    /// A request is refused because the leader is busy.
    pub(crate) fn refused(&mut self, now: Time) {
        self.busy = Some(now);
    }

    /// Notes a commit or a completed operation.
    #[inline]
    fn progress(&mut self, now: Time) {
        if let Some(since) = self.since {
            if now.since(since) > self.threshold {
                self.end(now);
            }
            self.since = (self.open > 0).then_some(now);
        }
    }

    /// Sets the effective leader.
    pub(crate) fn led(&mut self, now: Time, leader: Option<NodeId>) {
        if self.leader.is_some() && leader.is_none() {
            self.end(now);
        }
        if self.leader.is_some() != leader.is_some() {
            self.since = (leader.is_some() && self.open > 0).then_some(now);
        }
        if self.leader != leader {
            (self.leader, self.accepted, self.stuck) = (leader, Index::ZERO, None);
        }
    }

    /// A client begins an operation.
    pub(crate) fn invoked(&mut self, now: Time) {
        self.open += 1;
        if self.leader.is_some() {
            // A client that gave up and asks again has waited all the time.
            self.since.get_or_insert(now);
        }
    }

    /// An operation is over: done, or without success.
    pub(crate) fn returned(&mut self, now: Time, done: bool) {
        let done = done && !self.writes_wait();
        if done {
            self.progress(now);
        }
        self.open = self.open.saturating_sub(1);
        if self.open == 0 {
            self.given_up = now;
            if done {
                self.since = None;
            }
        }
    }

    #[cold]
    fn end(&mut self, now: Time) {
        self.all.extend(self.ended(now));
    }

    /// The standstill that ends now, if it is long enough.
    fn ended(&self, now: Time) -> Option<Standstill> {
        let to = if self.open == 0 { self.given_up } else { now };
        let from = self.since?;
        let length = to.since(from);
        let is_stuck = self.stuck.is_some_and(|since| to.since(since).nanos() >= length.nanos() / 2);
        let (uncommitted, was_busy) =
            (self.accepted.0.saturating_sub(self.commit.0), self.busy >= Some(from));
        (length > self.threshold).then_some(Standstill { from, to, is_stuck, uncommitted, was_busy })
    }

    /// All standstills of a run that ended at `end`.
    pub(crate) fn all(&self, end: Time) -> Vec<Standstill> {
        self.all.iter().copied().chain(self.ended(end)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(millis: u64) -> Time {
        Time::ZERO + Duration::from_millis(millis)
    }

    /// The standstills above 100 ms in a run of one second, as (from, to) in milliseconds.
    fn spans(script: impl FnOnce(&mut Standstills)) -> Vec<(u64, u64)> {
        let mut all = Standstills::new(Duration::from_millis(100));
        script(&mut all);
        let millis = |time: Time| time.nanos() / 1_000_000;
        all.all(at(1000)).iter().map(|it| (millis(it.from), millis(it.to))).collect()
    }

    #[test]
    fn it_takes_a_leader_and_somebody_who_waits() {
        assert_eq!(spans(|it| it.invoked(at(10))), [], "nobody leads");
        assert_eq!(spans(|it| it.led(at(10), Some(NodeId(1)))), [], "nobody asks");
        let led = |it: &mut Standstills| it.led(at(10), Some(NodeId(1)));
        let asked = |it: &mut Standstills| it.invoked(at(20));
        assert_eq!(spans(|it| (led(it), asked(it)).1), [(20, 1000)], "to the end of the run");
        assert_eq!(spans(|it| (it.invoked(at(5)), led(it)).1), [(10, 1000)], "since there is a leader");
        assert_eq!(spans(|it| (led(it), asked(it), it.led(at(300), None)).2), [(20, 300)]);
        assert_eq!(
            spans(|it| (led(it), asked(it), it.led(at(300), Some(NodeId(1)))).2),
            [(20, 1000)],
            "another leader"
        );
    }

    #[test]
    fn a_commit_and_an_operation_done_are_progress() {
        let begin = |it: &mut Standstills| {
            it.led(at(0), Some(NodeId(1)));
            it.invoked(at(0));
        };
        assert_eq!(
            spans(|it| {
                begin(it);
                (1..10).for_each(|tenth| it.progress(at(100 * tenth)));
            }),
            []
        );
        assert_eq!(spans(|it| (begin(it), it.progress(at(700))).1), [(0, 700), (700, 1000)]);
        assert_eq!(spans(|it| (begin(it), it.returned(at(700), true)).1), [(0, 700)], "then nobody waits");
    }

    #[test]
    fn who_gives_up_and_asks_again_has_waited_all_the_time() {
        let begin = |it: &mut Standstills| {
            it.led(at(0), Some(NodeId(1)));
            it.invoked(at(0));
            it.returned(at(400), false);
        };
        assert_eq!(spans(begin), [(0, 400)], "then nobody asked");
        assert_eq!(spans(|it| (begin(it), it.progress(at(900))).1), [(0, 400)]);
        assert_eq!(spans(|it| (begin(it), it.invoked(at(500)), it.returned(at(800), true)).2), [(0, 800)]);
    }

    #[test]
    fn a_leader_with_commands_that_it_can_not_commit_is_stuck() {
        let of = |accepted: u64, committed: u64| {
            let mut it = Standstills::new(Duration::from_millis(100));
            it.led(at(0), Some(NodeId(1)));
            it.invoked(at(0));
            it.accepted(NodeId(2).into(), at(1), Index(5));
            it.accepted(NodeId(1).into(), at(accepted), Index(2));
            it.committed(at(committed), Index(2));
            it.all(at(committed)).iter().map(|it| it.is_stuck).collect::<Vec<_>>()
        };
        assert_eq!(of(1, 700), [true]);
        assert_eq!(of(690, 700), [false], "it had nothing to commit for most of the time");
    }

    #[test]
    fn the_sums_name_the_longest() {
        let one = |from, to| Standstill {
            from: at(from),
            to: at(to),
            is_stuck: false,
            uncommitted: 0,
            was_busy: false,
        };
        assert_eq!(StandstillSums::new(&[]), StandstillSums::default());
        let sums = StandstillSums::new(&[one(0, 200), one(300, 700), one(800, 900)]);
        let millis = [sums.total_ns, sums.longest_ns, sums.longest_from_ns.unwrap_or(0)];
        assert_eq!((sums.count, millis.map(|nanos| nanos / 1_000_000)), (3, [700, 400, 300]));
    }
}
