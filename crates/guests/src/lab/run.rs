//! One run of a solution: it ends at the first failure, or once the cluster has recovered.

use super::event::Event;
use super::storms::{CALM, DEADLINE};
use squall::check::{Check, Checkers, Property, Verdict};
use squall::fuzz::{self, Resolver, Signature};
use squall::ids::NodeId;
use squall::plan::Plan;
use squall::replica::{Role, Software, Topic};
use squall::runner::{self, Options};
use squall::time::{Duration, Time};
use squall::trace::{Body, Note, Observer, Record, digest};
use std::collections::BTreeMap;

/// A cluster has recovered no sooner than this after the faults.
const SHORTEST_RECOVERY: Duration = Duration::from_secs(1);

/// A node that has applied an entry within this time before the deadline is only slow.
const STANDSTILL: Duration = Duration::from_secs(10);

/// Maximum number of bytes that are kept of what a solution prints in a run. The last ones are kept.
const MOST_PRINTED: usize = 64 << 20;

/// The departure that breaks log matching by itself. It is a warning until an entry is lost.
const SUFFIX_KEPT: &str = "log/suffix-kept";

/// Squall's rules that the lab judges. The others repeat these, or are about Squall's own disk and clients.
pub(super) const JUDGED: [Property; 7] = [
    Property::ElectionSafety,
    Property::OneVote,
    Property::LogMatching,
    Property::CommittedChain,
    Property::LeaderCompleteness,
    Property::DurableCommit,
    Property::SoundImplementation,
];

/// How a run has failed.
#[derive(Clone, Debug)]
pub(super) enum Failure {
    /// A rule was broken, at this record.
    Broken { name: &'static str, demand: &'static str, message: String, record: Record },
    /// The cluster has not recovered by the deadline. These nodes lag; none if no leader serves at all.
    Stalled { lagging: Vec<NodeId> },
}

impl Failure {
    pub(super) fn time(&self) -> Time {
        match self {
            Self::Broken { record, .. } => record.time,
            Self::Stalled { .. } => Time::ZERO + DEADLINE,
        }
    }

    /// The failure as shrinking tells it from others.
    pub(super) fn for_shrinking(&self, faults: usize) -> fuzz::Failure {
        let signature = match self {
            Self::Broken { name, .. } => Signature::of_rule(name),
            Self::Stalled { .. } => Signature::Expectation("recovery".into()),
        };
        fuzz::Failure { signature, at: self.time(), faults: faults as u64 }
    }
}

/// A run that is over.
pub(super) struct Run {
    pub(super) failure: Option<Failure>,
    /// The same run with each fault at its time.
    pub(super) script: Plan,
    pub(super) events: Vec<Event>,
    /// What the solution printed in each step, if that was asked for.
    pub(super) printed: Vec<(Time, NodeId, String)>,
    /// The last message that each node has received, with its time and sender, if the same was asked for.
    pub(super) received: BTreeMap<NodeId, (Time, NodeId, String)>,
    /// The highest index that any node has applied.
    pub(super) applied: u64,
    /// The number of events of the simulator.
    pub(super) cost: u64,
}

/// What is seen of a node.
#[derive(Clone, Copy, Default)]
struct Node {
    term: u64,
    leads: bool,
    applied: u64,
    /// When it last applied an entry.
    applied_at: Option<Time>,
}

struct Watch {
    checkers: Checkers,
    resolver: Resolver,
    /// The number of violations that were looked at, and the records since then that may have shown one.
    judged: u64,
    suspects: Vec<Record>,
    nodes: Vec<Node>,
    has_clients: bool,
    /// The highest applied index when the faults ended; `None` before that, and if they never do.
    goal: Option<u64>,
    has_recovered: bool,
    is_detailed: bool,
    printed_bytes: usize,
    descriptions: BTreeMap<u64, String>,
    last_event: Option<Record>,
    run: Run,
}

/// Makes the run of a plan. A detailed one keeps prints and messages; it is the same run.
///
/// # Errors
/// If Squall itself panicked.
pub(super) fn run(plan: &Plan, is_detailed: bool) -> Result<Run, String> {
    let (failure, script, events, printed, received) =
        (None, plan.clone(), Vec::new(), Vec::new(), BTreeMap::new());
    let mut watch = Watch {
        checkers: Checkers::of(plan.cluster.nodes(), plan.cluster.members()),
        resolver: Resolver::default(),
        judged: 0,
        suspects: Vec::new(),
        nodes: vec![Node::default(); plan.cluster.nodes() as usize],
        has_clients: plan.clients.is_some(),
        goal: None,
        has_recovered: false,
        is_detailed,
        printed_bytes: 0,
        descriptions: BTreeMap::new(),
        last_event: None,
        run: Run { failure, script, events, printed, received, applied: 0, cost: 0 },
    };
    let end = runner::watch(plan, plan.seed, &mut watch, &Options::default()).map_err(|it| it.message)?;
    watch.judge();
    let is_due = plan.duration == DEADLINE && plan.settle.is_some_and(|it| it.from == Time::ZERO + CALM);
    if watch.run.failure.is_none() && !watch.has_recovered && is_due {
        let mut lagging = watch.lagging();
        lagging.retain(|id| {
            watch.nodes[id.slot()].applied_at.is_none_or(|it| it + STANDSTILL < Time::ZERO + DEADLINE)
        });
        let all_lag = lagging.len() == watch.nodes.len();
        let has_failed = !lagging.is_empty();
        watch.run.failure =
            has_failed.then(|| Failure::Stalled { lagging: if all_lag { Vec::new() } else { lagging } });
    }
    Ok(Run { script: watch.resolver.script(plan, plan.seed), cost: end.events, ..watch.run })
}

impl Watch {
    /// Looks at new violations. The remarks of their step have come by then.
    fn judge(&mut self) {
        if self.run.failure.is_some() || self.checkers.violations() == self.judged {
            return;
        }
        self.judged = self.checkers.violations();
        let has_kept_suffix = self.run.events.iter().any(|it| it.departure() == Some(SUFFIX_KEPT));
        let counts = |check: &Check| match Property::ALL.into_iter().find(|it| it.name() == check.name) {
            Some(Property::LogMatching) => !has_kept_suffix,
            property => property.is_none_or(|it| JUDGED.contains(&it)),
        };
        let suspects = std::mem::take(&mut self.suspects);
        let broken = self.checkers.verdicts().into_iter().filter(counts).filter_map(|check| {
            let Verdict::Violated(violation) = check.verdict else { return None };
            let record = *suspects.iter().find(|it| it.id == violation.record)?;
            Some((
                violation.record,
                Failure::Broken { name: check.name, demand: check.about, message: violation.message, record },
            ))
        });
        self.run.failure = broken.min_by_key(|(record, _)| *record).map(|(_, failure)| failure);
    }

    /// The nodes that have not applied a command since the faults ended; without clients, those outside a
    /// leader's term.
    fn lagging(&self) -> Vec<NodeId> {
        let led = self.nodes.iter().filter(|it| it.leads).map(|it| it.term).max();
        let lags = |it: &Node| match self.has_clients {
            true => self.goal.is_none_or(|goal| it.applied <= goal),
            false => led != Some(it.term),
        };
        (1..).map(NodeId).zip(&self.nodes).filter(|(_, it)| lags(it)).map(|(id, _)| id).collect()
    }

    fn follow(&mut self, id: NodeId, record: &Record) {
        let node = &mut self.nodes[id.slot()];
        match record.body {
            Body::Crashed => *node = Node::default(),
            Body::RoleChanged { role, term, .. } => (node.term, node.leads) = (term.0, role == Role::Leader),
            Body::Applied { index, .. } => {
                (node.applied, node.applied_at) = (index.0, Some(record.time));
                self.run.applied = self.run.applied.max(index.0);
            }
            Body::Delivered { from, hash, .. } if self.run.failure.is_none() => {
                let described = from.as_node().zip(self.descriptions.get(&hash));
                self.run
                    .received
                    .extend(described.map(|(from, text)| (id, (record.time, from, text.clone()))));
            }
            _ => {}
        }
    }
}

impl Observer for Watch {
    fn begins(&mut self, software: &dyn Software) {
        self.checkers.begins(software);
    }

    fn observe(&mut self, record: &Record) {
        if self.suspects.last().is_some_and(|last| last.time < record.time) {
            self.judge();
        }
        let before = self.checkers.violations();
        self.checkers.observe(record);
        if self.checkers.violations() > before {
            self.suspects.push(*record);
        }
        self.last_event = Some(*record);
        self.resolver.observe(record);
        if let Some(id) = record.node.as_node() {
            self.follow(id, record);
        }
        if record.body == Body::Settled {
            self.goal = Some(self.run.applied);
        }
        if self.goal.is_some() && record.time >= Time::ZERO + CALM + SHORTEST_RECOVERY {
            self.has_recovered |= self.lagging().is_empty();
        }
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if self.is_detailed {
            self.descriptions
                .extend(software.describe(kind, payload).map(|it| (digest::content(payload), it)));
        }
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.checkers.noted(note);
        match note.topic {
            _ if self.run.failure.is_some() => {}
            Topic::Broken(_) => {
                let at = |last: Record| Record {
                    id: note.record,
                    node: note.node.into(),
                    time: note.time,
                    ..last
                };
                self.suspects.extend(self.last_event.map(at));
            }
            Topic::Remark => self.run.events.extend(Event::read(note)),
            Topic::Printed if self.is_detailed => {
                let printed = &mut self.run.printed;
                self.printed_bytes += note.text.len();
                if self.printed_bytes > MOST_PRINTED {
                    printed.drain(..printed.len() / 2);
                    self.printed_bytes = printed.iter().map(|(.., text)| text.len()).sum();
                }
                printed.push((note.time, note.node, String::from_utf8_lossy(note.text).into_owned()));
            }
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.has_recovered || self.run.failure.is_some()
    }
}
