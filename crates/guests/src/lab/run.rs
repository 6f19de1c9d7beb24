//! One run of a solution: it ends at the first failure, or once the cluster has done what it owes.

use super::drills::{Drill, end_of};
use super::event::{Event, Kind};
use super::progress::{Progress, Stall};
use super::text::seconds;
use squall::check::{Check, Checkers, Property, Verdict};
use squall::fuzz::{self, Resolver, Signature};
use squall::ids::NodeId;
use squall::plan::{Plan, Start};
use squall::replica::{Role, Software, Topic};
use squall::runner::{self, Options};
use squall::time::Time;
use squall::trace::{Body, Loss, Note, Observer, Record, digest};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Maximum number of bytes that are kept of what a solution prints in a run. The last ones are kept.
const MOST_PRINTED: usize = 64 << 20;

/// The departure that breaks log matching by itself. It is a warning until an entry is lost.
const SUFFIX_KEPT: &str = "log/suffix-kept";

/// The name of the rule that a leader needs a majority.
pub(super) const MAJORITY: &str = "a leader without a majority";

/// What a run is held to.
#[derive(Clone, Copy, Debug)]
pub(super) struct Judging {
    /// `None` for a storm.
    pub(super) drill: Option<Drill>,
    /// Whether a departure from the paper is a failure.
    pub(super) is_strict: bool,
    /// The run goes on to this time, also if the cluster has done what it owes. The script of a failing run
    /// lacks the later faults, and would otherwise end before its failure.
    pub(super) lasts_until: Time,
}

/// How a run has failed.
#[derive(Clone, Debug)]
pub(super) enum Failure {
    /// A rule was broken, at this record.
    Broken {
        name: &'static str,
        demand: &'static str,
        message: String,
        record: Record,
    },
    Stalled(Stall),
    /// A server has departed from the paper in a strict test.
    Departed(Event),
}

impl Failure {
    pub(super) const fn time(&self) -> Time {
        match self {
            Self::Broken { record, .. } => record.time,
            Self::Stalled(stall) => stall.period.end,
            Self::Departed(event) => event.time,
        }
    }

    /// Whether Squall has ended a server because it computed too much.
    pub(super) fn is_overwork(&self) -> bool {
        let Self::Broken { record, .. } = self else { return false };
        matches!(record.body, Body::Panicked { message } if message.contains("units of fuel"))
    }

    /// The failure as shrinking tells it from others.
    pub(super) fn for_shrinking(&self, faults: usize) -> fuzz::Failure {
        let signature = match self {
            Self::Broken { name, .. } => Signature::of_rule(name),
            Self::Stalled(Stall { had_leader: true, .. }) => Signature::Expectation("agreement".into()),
            Self::Stalled(_) => Signature::Expectation("leader".into()),
            Self::Departed(event) => Signature::of_rule(event.departure().unwrap_or_default()),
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
    /// The numbers that the harness has reported in a drill.
    pub(super) counts: Vec<Event>,
    /// When all servers had applied each index.
    pub(super) agreed: Vec<Time>,
    /// The periods of a drill that ended without agreement, but before their deadline.
    pub(super) undecided: Vec<Range<Time>>,
    /// The numbers of messages that the network has lost by chance, and that it has delayed.
    pub(super) lost: u64,
    pub(super) late: u64,
    /// What the solution printed in each step, if that was asked for.
    pub(super) printed: Vec<(Time, NodeId, String)>,
    /// The last message that each node has received, with its time and sender, if the same was asked for.
    pub(super) received: BTreeMap<NodeId, (Time, NodeId, String)>,
    /// The highest index that any node has applied.
    pub(super) applied: u64,
    /// The number of events of the simulator.
    pub(super) cost: u64,
}

impl Run {
    fn new(script: Plan) -> Self {
        Self {
            failure: None,
            script,
            events: Vec::new(),
            counts: Vec::new(),

            agreed: Vec::new(),
            undecided: Vec::new(),
            lost: 0,
            late: 0,
            printed: Vec::new(),
            received: BTreeMap::new(),
            applied: 0,
            cost: 0,
        }
    }

    /// The first departure from the paper of each kind, by the names of the kinds.
    pub(super) fn departures(&self) -> Vec<&Event> {
        let named = self.events.iter().rev().filter_map(|event| Some((event.departure()?, event)));
        BTreeMap::from_iter(named).into_values().collect()
    }
}

struct Watch {
    judging: Judging,
    checkers: Checkers,
    resolver: Resolver,
    progress: Progress,
    /// When the last fault of a drill begins or ends.
    last_change: Time,
    /// The number of violations that were looked at, and the records since then that may have shown one.
    judged: u64,
    suspects: Vec<Record>,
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
pub(super) fn run(plan: &Plan, judging: Judging, is_detailed: bool) -> Result<Run, String> {
    let mut watch = Watch {
        judging,
        checkers: Checkers::of(plan.cluster.nodes(), plan.cluster.members()),
        resolver: Resolver::default(),
        progress: Progress::new(plan, judging.drill.is_some()),
        last_change: if judging.drill.is_some() { last_change(plan) } else { Time::ZERO },
        judged: 0,
        suspects: Vec::new(),
        is_detailed,
        printed_bytes: 0,
        descriptions: BTreeMap::new(),
        last_event: None,
        run: Run::new(plan.clone()),
    };

    let end = runner::watch(plan, plan.seed, &mut watch, &Options::default()).map_err(|it| it.message)?;
    watch.judge();
    watch.judge_progress(end.time);

    Ok(Run {
        script: watch.resolver.script(plan, plan.seed),
        undecided: watch.progress.undecided,
        applied: watch.progress.applied,
        cost: end.events,
        ..watch.run
    })
}

fn last_change(plan: &Plan) -> Time {
    let starts = plan.faults.iter().filter_map(|fault| match fault.start {
        Start::At(start) => Some(start),
        Start::When { .. } => None,
    });
    let times = starts.chain(plan.faults.iter().filter_map(end_of));
    times.filter(|time| *time < Time::ZERO + plan.duration).max().unwrap_or(Time::ZERO)
}

/// Whether a server has gone on leading its term after a restart.
///
/// It may then reuse the index of an entry that was lost in the crash before anyone saw it. The checker of
/// log matching remembers that entry, although no log has it. True harm still shows in the applied commands.
fn has_resumed_leadership(events: &[Event]) -> bool {
    let mut led = BTreeSet::new();
    events.iter().any(|event| event.kind == Kind::Leader && !led.insert((event.node, event.term)))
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
            Some(Property::LogMatching) => !has_kept_suffix && !has_resumed_leadership(&self.run.events),
            property => property.is_none_or(|it| squall_page::lab::rule(it).is_some()),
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

    fn judge_progress(&mut self, now: Time) {
        if self.run.failure.is_none() {
            self.run.failure = self.progress.stall(now).map(Failure::Stalled);
        }
    }

    fn judge_election(&mut self, node: NodeId, term: u64, record: &Record) {
        let Some(since) = self.progress.in_minority_since(node, term) else { return };
        self.run.failure.get_or_insert(Failure::Broken {
            name: MAJORITY,
            demand: "Figure 2, candidates: become leader with the votes of a majority of all servers.",
            message: format!(
                "{node} became leader of term {term}, but has reached no majority since {}",
                seconds(since)
            ),
            record: *record,
        });
    }

    fn follow(&mut self, node: NodeId, record: &Record) {
        match record.body {
            Body::RoleChanged { role: Role::Leader, term, .. } => self.judge_election(node, term.0, record),
            Body::Applied { .. } => {
                let agreed = self.run.agreed.len().max(self.progress.applied_by_all() as usize);
                self.run.agreed.resize(agreed, record.time);
            }

            Body::Lost { why: Loss::Random, .. } => self.run.lost += 1,
            Body::Delayed { .. } => self.run.late += 1,
            Body::Delivered { from, hash, .. } if self.run.failure.is_none() => {
                let described = from.as_node().zip(self.descriptions.get(&hash));
                self.run
                    .received
                    .extend(described.map(|(from, text)| (node, (record.time, from, text.clone()))));
            }
            _ => {}
        }
    }

    fn take_event(&mut self, event: Event) {
        if matches!(event.kind, Kind::Count(_)) {
            return self.run.counts.push(event);
        }
        if self.judging.is_strict && event.departure().is_some() {
            self.run.failure.get_or_insert(Failure::Departed(event.clone()));
        }
        self.run.events.push(event);
    }

    fn take_print(&mut self, note: &Note<'_>) {
        let printed = &mut self.run.printed;
        self.printed_bytes += note.text.len();
        if self.printed_bytes > MOST_PRINTED {
            printed.drain(..printed.len() / 2);
            self.printed_bytes = printed.iter().map(|(.., text)| text.len()).sum();
        }
        printed.push((note.time, note.node, String::from_utf8_lossy(note.text).into_owned()));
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
        self.judge_progress(record.time);

        let before = self.checkers.violations();
        self.checkers.observe(record);
        if self.checkers.violations() > before {
            self.suspects.push(*record);
        }

        self.last_event = Some(*record);
        self.resolver.observe(record);
        self.progress.observe(record);
        if let Some(node) = record.node.as_node() {
            self.follow(node, record);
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

        // The remarks on a step come after its records, and so after a failure in it.
        if self.run.failure.as_ref().is_some_and(|failure| failure.time() < note.time) {
            return;
        }
        match note.topic {
            Topic::Broken(_) => {
                let at = |last: Record| Record {
                    id: note.record,
                    node: note.node.into(),
                    time: note.time,
                    ..last
                };
                self.suspects.extend(self.last_event.map(at));
            }
            Topic::Remark => {
                if let Some(event) = Event::read(note.time, note.node, &String::from_utf8_lossy(note.text)) {
                    self.take_event(event);
                }
            }
            Topic::Printed if self.is_detailed => self.take_print(note),
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        let is_measured = self.judging.drill.is_some_and(Drill::is_measured);
        let is_served = self.progress.served_since().is_some_and(|since| since >= self.last_change);
        let is_early = self.last_event.is_some_and(|last| last.time <= self.judging.lasts_until);
        self.run.failure.is_some() || (is_served && !is_measured && !is_early)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leadership_is_resumed_only_by_the_same_server_in_the_same_term() {
        let leads = |node, term| {
            Event::read(Time::ZERO, NodeId(node), &format!("leader\t{term}\t0\t0\t\t")).expect("a remark")
        };
        assert!(has_resumed_leadership(&[leads(1, 3), leads(1, 3)]));
        assert!(!has_resumed_leadership(&[leads(1, 3), leads(2, 3), leads(1, 4)]));
    }
}
