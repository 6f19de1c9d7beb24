//! One run of a solution: it ends at the first failure, or once the cluster has done what it owes.
//!
//! A [`Watch`] observes the simulator. It hands each record to Squall's checkers of safety and to
//! [`Progress`], which holds the deadlines, and it collects the events that the harness reports. A run is
//! either a *drill*, with scripted faults and the course's deadlines, or a *storm* of random faults.

use super::drills::Drill;
use super::event::{Event, Kind};
use super::faults::{end_of, start_of};
use super::progress::{Progress, Stall};
use super::text::{seconds, server};
use crate::work_budget::OUT_OF_FUEL;
use squall_core::check::{Check, Checkers, Property, Verdict};
use squall_core::ids::NodeId;
use squall_core::plan::Plan;
use squall_core::replica::{Role, Software, Topic};
use squall_core::time::Time;
use squall_core::trace::{Body, Loss, Note, Observer, Record, digest};
use squall_fuzzer::Resolver;
use squall_judges::RunVerdict;
use squall_runner::Signature;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Maximum number of bytes that are kept of what a solution prints in a run. The last ones are kept.
const MOST_PRINTED: usize = 64 << 20;

/// The departure that breaks log matching by itself. It is a warning until an entry is lost.
pub(super) const SUFFIX_KEPT: &str = "log/suffix-kept";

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
        /// What the rule demands.
        demand: &'static str,
        /// How it was broken.
        message: String,
        record: Record,
        /// Whether Squall has ended the server there, because it computed too much.
        is_overwork: bool,
    },
    /// The cluster has missed a deadline.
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

    /// The name of the broken rule, if the failure is one.
    pub(super) const fn broken_rule(&self) -> Option<&'static str> {
        if let Self::Broken { name, .. } = self { Some(*name) } else { None }
    }

    /// The verdict of a test that has this failure.
    pub(super) fn verdict(&self) -> RunVerdict {
        match self {
            Self::Stalled(_) => RunVerdict::Expectation,
            Self::Broken { name, .. } if *name == Property::SoundImplementation.name() => {
                RunVerdict::Panicked
            }
            Self::Broken { .. } | Self::Departed(_) => RunVerdict::Safety,
        }
    }

    /// Whether Squall has ended a server because it computed too much.
    pub(super) const fn is_overwork(&self) -> bool {
        matches!(self, Self::Broken { is_overwork: true, .. })
    }

    /// The failure in the shrinker's form, whose signature tells whether a smaller run fails in the same way.
    pub(super) fn for_shrinking(&self, faults: usize) -> squall_runner::Failure {
        let signature = match self {
            Self::Broken { name, .. } => Signature::of_rule(name),
            Self::Stalled(Stall { had_leader: true, .. }) => Signature::Expectation("agreement".into()),
            Self::Stalled(_) => Signature::Expectation("leader".into()),
            Self::Departed(event) => Signature::of_rule(event.departure().unwrap_or_default()),
        };
        squall_runner::Failure { signature, at: self.time(), faults: faults as u64 }
    }
}

/// What a server has printed in one step.
pub(super) struct Print {
    pub(super) time: Time,
    pub(super) node: NodeId,
    pub(super) text: String,
}

/// A message that a server has received.
pub(super) struct Received {
    pub(super) time: Time,
    pub(super) from: NodeId,
    /// The message in the solution's own terms.
    pub(super) message: String,
}

/// A run that is over.
pub(super) struct Run {
    pub(super) failure: Option<Failure>,
    /// The same run with each fault at its time.
    pub(super) script: Plan,
    pub(super) events: Vec<Event>,
    /// The numbers that the harness has reported in a drill.
    pub(super) counts: Vec<Event>,
    /// The first event in which a field disagrees with what its server does.
    pub(super) doubt: Option<Event>,
    /// When all servers had applied each index.
    pub(super) agreed: Vec<Time>,
    /// The periods of a drill that ended without agreement, but before their deadline.
    pub(super) undecided: Vec<Range<Time>>,
    /// The numbers of messages that the network has lost by chance, and that it has delayed.
    pub(super) lost: u64,
    pub(super) late: u64,
    /// What the solution has printed. Only a detailed run keeps that.
    pub(super) printed: Vec<Print>,
    /// The last message that each node has received. Only a detailed run keeps that.
    pub(super) received: BTreeMap<NodeId, Received>,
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
            doubt: None,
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

    /// Whether no further run is worth making: this one has failed, or a field may have been misread.
    pub(super) const fn ends_hunt(&self) -> bool {
        self.failure.is_some() || self.doubt.is_some()
    }

    /// The first departure from the paper of each kind, sorted by the names of the kinds.
    pub(super) fn departures(&self) -> Vec<&Event> {
        let mut first_by_name = BTreeMap::new();
        for event in &self.events {
            if let Some(name) = event.departure() {
                first_by_name.entry(name).or_insert(event);
            }
        }
        first_by_name.into_values().collect()
    }
}

/// Observes a run while it is made, and ends it.
struct Watch {
    judging: Judging,
    checkers: Checkers,
    /// Notes when each fault struck and whom, for the script.
    resolver: Resolver,
    progress: Progress,
    /// When the last fault of a drill begins or ends.
    last_change: Time,
    /// The number of violations that were looked at, and the records since then that may have shown one.
    judged: u64,
    suspects: Vec<Record>,
    /// Whether prints and messages are kept.
    is_detailed: bool,
    printed_bytes: usize,
    /// Each message in the solution's own terms, by the hash of its content.
    descriptions: BTreeMap<u64, String>,
    last_record: Option<Record>,
    /// The servers that have used up their fuel.
    overworked: BTreeSet<NodeId>,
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
        last_record: None,
        overworked: BTreeSet::new(),
        run: Run::new(plan.clone()),
    };

    let end = squall_runner::Run::new(plan).watch(&mut watch).map_err(|panic| panic.message)?;

    // No later record prompts a look at the last step, or at a deadline that passed in silence.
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

/// The last time within the run at which a scripted fault begins or ends.
fn last_change(plan: &Plan) -> Time {
    let end_of_run = Time::ZERO + plan.duration;
    let starts = plan.faults.iter().filter_map(start_of);
    let ends = plan.faults.iter().filter_map(end_of);
    starts.chain(ends).filter(|time| *time < end_of_run).max().unwrap_or(Time::ZERO)
}

/// The rule of Squall's checkers that has this name; `None` for the lab's own rules.
pub(super) fn property_named(name: &str) -> Option<Property> {
    Property::ALL.into_iter().find(|property| property.name() == name)
}

/// Whether a server has gone on leading its term after a restart.
///
/// It may then reuse the index of an entry that was lost in the crash before anyone saw it. The checker of
/// log matching remembers that entry, although no log has it. True harm still shows in the applied commands.
fn has_resumed_leadership(events: &[Event]) -> bool {
    let mut leaderships = BTreeSet::new();
    for election in events.iter().filter(|event| event.kind == Kind::Leader) {
        let is_new = leaderships.insert((election.node, election.term));
        if !is_new {
            return true;
        }
    }
    false
}

impl Watch {
    /// Makes the earliest new violation the failure of the run. Call it only once a step is over: whether a
    /// violation counts depends on the remarks of its step, which come last.
    fn judge(&mut self) {
        let has_new_violations = self.checkers.violations() != self.judged;
        if self.run.failure.is_some() || !has_new_violations {
            return;
        }
        self.judged = self.checkers.violations();

        let suspects = std::mem::take(&mut self.suspects);
        let mut failures = Vec::new();
        for check in self.checkers.verdicts() {
            if self.is_binding(&check)
                && let Verdict::Violated(violation) = check.verdict
                && let Some(&record) = suspects.iter().find(|record| record.id == violation.record)
                && let Some(mistake) = self.checkers.mistake(check.name)
            {
                let failure = Failure::Broken {
                    name: check.name,
                    demand: check.about,
                    message: squall_page::lab::sentence(&mistake.what),
                    record,
                    is_overwork: record.node.as_node().is_some_and(|node| self.overworked.contains(&node)),
                };
                failures.push((record.id, failure));
            }
        }

        let earliest = failures.into_iter().min_by_key(|(record_id, _)| *record_id);
        self.run.failure = earliest.map(|(_, failure)| failure);
    }

    /// Whether the solution fails if it violates this check.
    fn is_binding(&self, check: &Check) -> bool {
        let events = &self.run.events;
        match property_named(check.name) {
            // Logs may differ without harm if a server has kept stale entries after a snapshot, or has gone
            // on leading after a restart.
            Some(Property::LogMatching) => {
                let has_kept_suffix = events.iter().any(|event| event.departure() == Some(SUFFIX_KEPT));
                !has_kept_suffix && !has_resumed_leadership(events)
            }
            // Squall has more rules than the lab demands.
            Some(property) => squall_page::lab::rule(property).is_some(),
            // The lab's own rules are always binding.
            None => true,
        }
    }

    /// Fails the run if the cluster has missed a deadline by this time.
    fn judge_progress(&mut self, now: Time) {
        if self.run.failure.is_none() {
            self.run.failure = self.progress.stall(now).map(Failure::Stalled);
        }
    }

    /// Fails the run if this new leader can't have heard from a majority.
    fn judge_election(&mut self, node: NodeId, term: u64, record: &Record) {
        let Some(since) = self.progress.in_minority_since(node, term) else { return };
        self.run.failure.get_or_insert(Failure::Broken {
            name: MAJORITY,
            demand: "Figure 2, candidates: become leader with the votes of a majority of all servers.",
            message: format!(
                "{} became leader of term {term}, but has reached no majority since {}",
                server(node),
                seconds(since)
            ),
            record: *record,
            is_overwork: false,
        });
    }

    /// Takes from a record of a server what the run keeps of it.
    fn follow(&mut self, node: NodeId, record: &Record) {
        match record.body {
            Body::RoleChanged { role: Role::Leader, term, .. } => self.judge_election(node, term.0, record),
            Body::Applied { .. } => {
                let applied_by_all = self.progress.applied_by_all() as usize;
                if applied_by_all > self.run.agreed.len() {
                    self.run.agreed.resize(applied_by_all, record.time);
                }
            }
            Body::Lost { why: Loss::Random, .. } => self.run.lost += 1,
            Body::Delayed { .. } => self.run.late += 1,
            // The report shows the last message before the failure, so no later one may replace it.
            Body::Delivered { from, hash, .. } if self.run.failure.is_none() => {
                if let Some(from) = from.as_node()
                    && let Some(message) = self.descriptions.get(&hash)
                {
                    self.run
                        .received
                        .insert(node, Received { time: record.time, from, message: message.clone() });
                }
            }
            _ => {}
        }
    }

    /// Keeps an event of the harness. In a strict test a departure from the paper fails the run.
    fn take_event(&mut self, event: Event) {
        if matches!(event.kind, Kind::Doubt(_)) {
            self.run.doubt.get_or_insert(event);
            return;
        }
        if matches!(event.kind, Kind::Count(_)) {
            self.run.counts.push(event);
            return;
        }

        if self.judging.is_strict && event.departure().is_some() {
            self.run.failure.get_or_insert(Failure::Departed(event.clone()));
        }
        self.run.events.push(event);
    }

    /// Keeps what a server has printed. Beyond [`MOST_PRINTED`] bytes, the older half is dropped.
    fn take_print(&mut self, note: &Note<'_>) {
        let printed = &mut self.run.printed;
        self.printed_bytes += note.text.len();
        if self.printed_bytes > MOST_PRINTED {
            printed.drain(..printed.len() / 2);
            self.printed_bytes = printed.iter().map(|print| print.text.len()).sum();
        }

        let text = String::from_utf8_lossy(note.text).into_owned();
        printed.push(Print { time: note.time, node: note.node, text });
    }
}

impl Observer for Watch {
    fn begins(&mut self, software: &dyn Software) {
        self.checkers.begins(software);
    }

    fn observe(&mut self, record: &Record) {
        // Once time moves on, the step with the suspected records is over.
        if self.suspects.last().is_some_and(|last| last.time < record.time) {
            self.judge();
        }
        self.judge_progress(record.time);

        // A violation names its record only by id, so keep the records at which one appears.
        let violations_before = self.checkers.violations();
        self.checkers.observe(record);
        if self.checkers.violations() > violations_before {
            self.suspects.push(*record);
        }

        self.last_record = Some(*record);
        self.resolver.observe(record);
        self.progress.observe(record);
        if let Some(node) = record.node.as_node() {
            self.follow(node, record);
        }
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if self.is_detailed
            && let Some(description) = software.describe(kind, payload)
        {
            self.descriptions.insert(digest::content(payload), description);
        }
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.checkers.noted(note);

        // The notes of a step come after its records, and so after a failure in it. Only those of later
        // steps are dropped.
        if self.run.failure.as_ref().is_some_and(|failure| failure.time() < note.time) {
            return;
        }

        match note.topic {
            // The harness reports one of the lab's own rules. A failure needs a record, so one is made up.
            Topic::Broken(_) => {
                if let Some(last) = self.last_record {
                    self.suspects.push(Record {
                        id: note.record,
                        node: note.node.into(),
                        time: note.time,
                        ..last
                    });
                }
            }
            Topic::Remark if note.text == OUT_OF_FUEL => _ = self.overworked.insert(note.node),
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
        if self.run.failure.is_some() {
            return true;
        }

        // Otherwise the run ends once the cluster has done what it owes after the last fault. But a drill
        // that is measured needs its whole length, and a repeated run has to reach the time of its failure.
        let is_served = self.progress.served_since().is_some_and(|since| since >= self.last_change);
        let is_measured = self.judging.drill.is_some_and(Drill::is_measured);
        let is_early = self.last_record.is_some_and(|last| last.time <= self.judging.lasts_until);
        is_served && !is_measured && !is_early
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
