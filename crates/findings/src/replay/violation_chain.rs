//! The chain of records behind each safety rule that a run broke.

use super::ballots::Ballots;
use squall_core::check::mistake::{Mistake, ModelState, Wrong};
use squall_core::check::{Chain, Inquiry, Trail, Verdict, Violation};
use squall_core::collections::{IdMap, SharedSort};
use squall_core::ids::{Address, NodeId, RecordId};
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_core::replica::{Content, Software};
use squall_core::time::Time;
use squall_core::trace::{Body, Note, Observer, Record, Stimulus, digest};
use squall_judges::{Ending, Judges};
use squall_report::Report;
use squall_runner::Run;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of broken rules that get a chain.
const TOLD: usize = 3;

/// A rule that breaks more than this many records after the first gets no chain. It would take memory for
/// every record up to there, and show only a late consequence.
const FARTHEST: u64 = 200_000;

/// A broken rule, with the shortest chain of records that leads from a fault to it, and the evidence of its
/// mistake.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokenRule {
    /// The name of the check.
    pub check: &'static str,
    /// Its first violation.
    pub violation: Violation,
    /// The records, in order.
    pub chain: Vec<Record>,
    /// The contents of the messages among them, as far as the implementation reveals them.
    pub contents: BTreeMap<RecordId, Content>,
    /// For each record whose cause is not in the chain, the record of the chain that it builds upon.
    pub built_upon: BTreeMap<RecordId, RecordId>,
    /// The fault among them; none if none had to do with it.
    pub fault: Option<RecordId>,
    /// Whether records lead from the fault to the violation, or to what it contradicts. If not, the fault is
    /// merely the last that hit one of the nodes.
    pub linked: bool,
}

/// The record that shows the mistake behind a broken rule.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Decisive {
    /// The record. It may follow the violation if that is an acknowledged write which was lost later.
    pub record: RecordId,
    /// What is wrong with it.
    pub what: String,
    /// Whether it concerns the violation. If not, it is merely the last mistake that was seen.
    pub linked: bool,
    /// The nodes that it is about, first the one that erred.
    pub nodes: Vec<NodeId>,
    /// What the check knew when the mistake showed.
    pub models: Vec<ModelState>,
}

/// The rules that a run broke.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokenRules {
    /// Those that were broken first, at most three and close together, each with what broke it first.
    pub told: Vec<BrokenRule>,
    /// The names of the others, in the order in which they were broken.
    pub more: Vec<&'static str>,
}

/// The rules that a run of this plan broke, according to its report. Each chain takes two more runs.
pub fn broken_rules(plan: &Plan, report: &Report) -> BrokenRules {
    let mut violated: Vec<(&'static str, &Violation)> = Vec::new();
    for check in &report.checks {
        if let Verdict::Violated(violation) = &check.verdict {
            violated.push((check.name, violation));
        }
    }
    violated.sort_shared_by_key(|(_, violation)| violation.record.0.get());

    // Chains cost runs, so only the rules that broke first get one.
    let unexcused =
        |name: &str| report.checks.iter().any(|it| it.name == name && report.excuse(it).is_none());
    let first = violated.iter().find(|(check, _)| unexcused(check)).or(violated.first());
    let farthest = first.map_or(0, |(_, violation)| violation.record.0.get() + FARTHEST);
    let mut rules = BrokenRules::default();
    for (place, (check, violation)) in violated.into_iter().enumerate() {
        if place < TOLD && violation.record.0.get() <= farthest {
            rules.told.extend(chained(plan, check, violation));
        } else {
            rules.more.push(check);
        }
    }
    rules
}

/// The chain to this violation; none if the run broke off before it.
fn chained(plan: &Plan, check: &'static str, violation: &Violation) -> Option<BrokenRule> {
    let (Chain { records, built_upon, fault, linked }, step) = examined(plan, check, violation)?;
    let mut evidence = step.map_or(Vec::new(), |(step, _)| step.evidence);
    evidence.retain(|record| *record <= violation.record);
    let (chain, contents) = fetch(plan, records.into_iter().chain(evidence).collect());
    Some(BrokenRule { check, violation: violation.clone(), chain, contents, built_upon, fault, linked })
}

/// The record of a chain that shows the mistake; none if the records show no step that Raft forbids. Takes
/// one more run.
pub fn decisive_record(plan: &Plan, broken: &BrokenRule) -> Option<Decisive> {
    let (_, step) = examined(plan, broken.check, &broken.violation)?;
    let (record, what, models, linked) = match (step, panicked_over(broken)) {
        (None | Some((_, false)), Some((arrival, what))) => (arrival, what, Vec::new(), true),
        (step, _) => step.map(|(mistake, linked)| (mistake.step, mistake.what, mistake.models, linked))?,
    };
    Some(Decisive { record, what: what.to_string(), linked, nodes: what.facts().nodes, models })
}

/// The arrival of the message that a node did not survive. The violation is the panic, or that arrival.
fn panicked_over(broken: &BrokenRule) -> Option<(RecordId, Wrong)> {
    let last = broken.chain.last().filter(|_| broken.check == Property::SoundImplementation.name())?;
    let event = if let Body::Panicked { .. } = last.body { last.cause? } else { last.id };
    let Body::Delivered { from, .. } = broken.chain.iter().find(|record| record.id == event)?.body else {
        return None;
    };
    Some((event, Wrong::PanickedOver { node: last.node, from }))
}

/// The facts of a violation of the rule `check`; none for a run that broke off. Takes one more run.
pub fn mistake_of(plan: &Plan, check: &str, violation: &Violation) -> Option<Mistake> {
    Examiners::new(plan, violation).after_run(plan).judges.checkers_mut().mistake(check)
}

/// Runs a plan again. Returns the shortest chain to a violation, and the [decisive step](Inquiry::decisive).
fn examined(plan: &Plan, check: &str, violation: &Violation) -> Option<(Chain, Option<(Mistake, bool)>)> {
    let Examiners { mut trail, mut judges, mut inquiry, ballots, .. } =
        Examiners::new(plan, violation).after_run(plan);
    let mistake = judges.checkers_mut().mistake(check);

    // Only a contract hands over its models with the violation itself.
    let models = mistake.as_ref().map_or(&[][..], |mistake| &mistake.models);
    let history = models.iter().flat_map(|model| &model.history);
    trail.rest_on(&history.filter_map(|event| event.record).collect::<Vec<_>>());

    let mut chain = trail.chain()?;
    drop((trail, judges));

    if inquiry.has_overflowed() {
        let mut again = Examiners::new(plan, violation);
        again.inquiry = again.inquiry.about(mistake.clone(), chain.records.clone());
        inquiry = again.after_run(plan).inquiry;
    }
    let mut step = inquiry.decisive(mistake.as_ref(), &chain.records);
    if let Some((step, _)) = step.as_mut().filter(|_| !models.is_empty()) {
        step.models = models.to_vec();
    }

    // Where the model has not found the wrong step, the votes may show it.
    if let Some(mistake) = mistake.filter(|_| !matches!(step, Some((_, true)))) {
        chain.records.extend(ballots.records(&mistake));
        step = ballots.win_by_stale_votes(&mistake, plan).map(|win| (win, true)).or(step);
    }
    Some((chain, step))
}

/// Runs a plan again for some of its records, and what their messages say.
pub(crate) fn fetch(plan: &Plan, wanted: BTreeSet<RecordId>) -> (Vec<Record>, BTreeMap<RecordId, Content>) {
    let mut kept = Kept { wanted, ..Kept::default() };
    let _ = Run::new(plan).watch(&mut kept);
    (kept.records, kept.contents)
}

/// The chain to the event in which a run broke off with a panic; none if it did not, or before any event.
pub fn chain_to_panic(plan: &Plan, report: &Report) -> Option<BrokenRule> {
    let Ending::Panicked(why) = &report.ending else { return None };
    let mut last = LastEvent(None);
    let _ = Run::new(plan).watch(&mut last);
    let Record { id: record, time, node, .. } = last.0?;
    let message = format!("The run broke off during a step of {node}: {why}");
    let violation = Violation { record, time, message, count: 1, examined: 1 };
    chained(plan, Property::SoundImplementation.name(), &violation)
}

/// Shows a run to a trail and an inquiry, until the checkers have seen a violation.
struct Examiners {
    trail: Trail,
    judges: Judges,
    inquiry: Inquiry,
    ballots: Ballots,
    /// The record of the violation; `None` if the whole run counts.
    target: Option<RecordId>,
    is_done: bool,
}

impl Examiners {
    fn new(plan: &Plan, violation: &Violation) -> Self {
        let mut judges = Judges::new(plan).without_causes();
        let inquiry = Inquiry::new(judges.checkers_mut());
        let (trail, target) = (Trail::of(violation.record), Some(violation.record));
        Self { trail, judges, inquiry, ballots: Ballots::default(), target, is_done: false }
    }

    fn after_run(mut self, plan: &Plan) -> Self {
        // Where a replica panics, the records up to there are what counts.
        let _ = Run::new(plan).watch(&mut self);
        self
    }
}

impl Observer for Examiners {
    fn begins(&mut self, software: &dyn Software) {
        self.judges.begins(software);
    }

    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.judges.payload(software, kind, payload);
    }

    fn stimulated(&mut self, time: Time, at: Address, stimulus: &Stimulus<'_>) {
        self.judges.stimulated(time, at, stimulus);
    }

    fn noted(&mut self, note: &Note<'_>) {
        self.judges.noted(note);
    }

    fn observe(&mut self, record: &Record) {
        self.trail.observe(record);
        self.ballots.observe(record);
        self.judges.keep_evidence(record);
        self.judges.observe(record);
        self.inquiry.follow(self.judges.checkers_mut(), record);

        match (record.body, self.target) {
            // An acknowledged write may be lost at any time up to the end of the run.
            (Body::Acknowledged { .. }, Some(target)) if record.id == target => self.target = None,
            // Some rules judge a step only when a later one begins.
            (Body::Woke, Some(target)) if record.id > target => {
                self.is_done |= record.node.as_node().is_some()
            }
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.is_done
    }
}

/// Keeps the last record that began a step.
struct LastEvent(Option<Record>);

impl Observer for LastEvent {
    fn observe(&mut self, record: &Record) {
        use Body::{Booted, Delivered, FaultStarted, Flushed, Proposed, Woke};
        if matches!(
            record.body,
            Woke | Delivered { .. } | Flushed { .. } | Proposed { .. } | Booted { .. } | FaultStarted { .. }
        ) {
            self.0 = Some(*record);
        }
    }
}

/// Keeps some records, and what their messages say.
#[derive(Default)]
struct Kept {
    wanted: BTreeSet<RecordId>,
    records: Vec<Record>,
    contents: BTreeMap<RecordId, Content>,
    /// All messages, by kind and hash.
    messages: IdMap<(u8, u64), Content>,
}

impl Observer for Kept {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        if let Some(content) = software.content(kind, payload) {
            self.messages.insert((kind, digest::content(payload)), content);
        }
    }

    fn observe(&mut self, record: &Record) {
        if self.wanted.contains(&record.id) {
            self.records.push(*record);
            if let Body::Sent { kind, hash, .. } | Body::Delivered { kind, hash, .. } = record.body {
                self.contents.extend(self.messages.get(&(kind, hash)).map(|content| (record.id, *content)));
            }
        }
    }

    fn is_done(&self) -> bool {
        self.records.len() >= self.wanted.len()
    }
}
