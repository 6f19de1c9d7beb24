//! Runs a probe (`liveness_bounds/probes`) until what it expects has happened.

use super::beginning::Beginning;
use super::judged::JudgedRun;
use super::one::{Options, watch};
use crate::shrink::signature::Failure;
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::plan::{Expectation, Plan};
use squall_core::replica::{Role, Software};
use squall_core::time::Time;
use squall_core::trace::{Body, Hindrance, MembersPart, Note, Observer, Record};
use squall_judges::report::{Judges, Report, RunVerdict};
use squall_language::adapters::SharedSoftware;

/// The report of a probe, if it fails.
///
/// A member may lag as far as its leader does. Without an entry of its own term a leader can't learn what is
/// committed (Raft paper, section 5.4.2), and it need not append one by itself.
pub(crate) fn failure(probe: &Plan, software: Option<SharedSoftware>) -> Option<Report> {
    let mut watched = Watched::new(probe)?;
    let options = Options::over(software);
    let ended = watch(probe, probe.seed, &mut watched, &options);
    if watched.is_done() {
        return None;
    }

    let leader_has_goal = watched.leader.is_some_and(|leader| watched.has_goal(leader));
    let report = JudgedRun::new(probe, watched.judges, ended, &options).report();
    let is_owed = report.verdict != RunVerdict::Expectation
        || !matches!(watched.expected, Expectation::NoLaggards { .. })
        || leader_has_goal;
    (is_owed && Failure::of(&report).is_some()).then_some(report)
}

/// Of probes that differ only in the quorum that goes on, those that may fail. All go on from one beginning.
pub(crate) fn doubtful_quorums<'p>(
    probes: &'p [Plan],
    software: Option<SharedSoftware>,
) -> Option<Vec<Plan>> {
    let first = probes.first()?;
    let watched = Watched::new(first)?;
    // The other nodes crash at the last instant before the run settles.
    let mut beginning = Beginning::new(first, Time::from_nanos(watched.settles.nanos() - 1), watched);
    beginning.software = software;
    let may_fail = |probe: &&'p Plan| {
        let (watched, _) = beginning.go_on(|mut world| {
            world.go_on_as(probe);
            world.run_until(Time::ZERO + probe.duration)
        });
        !watched.is_done()
    };
    Some(probes.iter().filter(may_fail).cloned().collect())
}

#[derive(Clone)]
struct Watched {
    judges: Judges,
    settles: Time,
    /// The members that a leader has reported last.
    members: NodeSet,
    /// The parts of a leader's members that are being recorded. Their voters come last.
    reported: NodeSet,
    applied: Vec<Index>,
    /// The highest entry that was committed when the run settled.
    goal: Index,
    /// The node that was elected last.
    leader: Option<NodeId>,
    expected: Expectation,
    /// The entry that a leader has accepted first since the run settled.
    accepted: Option<Index>,
    is_met: bool,
}

impl Watched {
    fn new(probe: &Plan) -> Option<Self> {
        Some(Self {
            judges: Judges::new(probe),
            settles: probe.settle?.from,
            members: probe.cluster.members().all(),
            reported: NodeSet::EMPTY,
            applied: vec![Index::ZERO; probe.cluster.nodes() as usize],
            goal: Index::ZERO,
            leader: None,
            expected: *probe.expectations.first()?,
            accepted: None,
            is_met: false,
        })
    }

    fn has_goal(&self, node: NodeId) -> bool {
        self.applied.get(node.slot()).is_some_and(|applied| *applied >= self.goal)
    }
}

impl Observer for Watched {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
    }

    fn observe(&mut self, record: &Record) {
        self.judges.observe(record);
        let node = record.node.as_node();
        match (record.body, node.and_then(|node| self.applied.get_mut(node.slot()))) {
            (Body::Committed { index, .. }, _) if record.time <= self.settles => {
                self.goal = self.goal.max(index)
            }
            (Body::Applied { index, .. } | Body::Restored { index, .. }, Some(applied)) => *applied = index,
            (Body::Booted { .. }, Some(applied)) => *applied = Index::ZERO,
            (Body::RoleChanged { role: Role::Leader, .. }, _) => self.leader = node,
            (Body::Membership { part, nodes, .. }, _) if node == self.leader => {
                self.reported = self.reported.union(nodes);
                if part == MembersPart::Voters {
                    self.members = std::mem::take(&mut self.reported);
                }
            }
            (Body::Accepted { index, .. }, _) if record.time > self.settles => {
                self.accepted = self.accepted.or(Some(index))
            }
            _ => {}
        }
        self.is_met = match (self.expected, record.body) {
            (Expectation::NoLaggards { .. }, _) => {
                record.time > self.settles && self.members.iter().all(|it| self.has_goal(it))
            }
            (Expectation::Progress { .. }, Body::Acknowledged { index, .. }) => {
                self.is_met || self.accepted.is_some_and(|first| first <= index)
            }
            _ => self.is_met,
        };
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
    }

    fn hindered(&mut self, hindrance: &Hindrance) {
        self.judges.hindered(hindrance);
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.judges.noted(note);
    }

    fn is_done(&self) -> bool {
        self.is_met && !self.judges.accuse()
    }
}
