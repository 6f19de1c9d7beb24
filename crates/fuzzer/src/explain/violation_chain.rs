//! The chain of records behind each safety rule that a run broke.

use super::audit::{Audit, Decisive};
use crate::run::one::{Options, watch};
use squall_core::check::{Verdict, Violation};
use squall_core::collections::{IdMap, SharedSort};
use squall_core::ids::RecordId;
use squall_core::plan::Plan;
use squall_core::property::Property;
use squall_core::replica::{Content, Software};
use squall_core::trace::{Body, Chain, Observer, Record, Trail, digest};
use squall_judges::report::Report;
use std::collections::{BTreeMap, BTreeSet};

/// Maximum number of broken rules that get a chain.
const TOLD: usize = 3;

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

/// The rules that a run broke.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BrokenRules {
    /// Those that were broken first, at most three, each with what broke it first.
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
    let mut rules = BrokenRules::default();
    for (place, (check, violation)) in violated.into_iter().enumerate() {
        if place < TOLD {
            rules.told.extend(chained(plan, check, violation));
        } else {
            rules.more.push(check);
        }
    }
    rules
}

/// The chain to this violation; none if the run broke off before it.
fn chained(plan: &Plan, check: &'static str, violation: &Violation) -> Option<BrokenRule> {
    let (Chain { records, built_upon, fault, linked }, audit) = examined(plan, check, violation)?;
    let evidence = audit.evidence(&records);
    let (chain, contents) = fetch(plan, records.into_iter().chain(evidence).collect());
    Some(BrokenRule { check, violation: violation.clone(), chain, contents, built_upon, fault, linked })
}

/// The record of a chain that shows the mistake; none if the records show no step that Raft forbids. Takes
/// one more run.
pub fn decisive_record(plan: &Plan, broken: &BrokenRule) -> Option<Decisive> {
    let (chain, audit) = examined(plan, broken.check, &broken.violation)?;
    audit.decisive(&chain.records)
}

/// Runs a plan again. Returns the shortest chain to a violation, and the audit of the run.
fn examined(plan: &Plan, check: &'static str, violation: &Violation) -> Option<(Chain, Audit)> {
    let mut examiners =
        Examiners { trail: Trail::of(violation.record), audit: Audit::new(plan, check, violation.record) };

    // Where a replica panics, the records up to there are what counts.
    let _ = watch(plan, plan.seed, &mut examiners, &Options::default());
    Some((examiners.trail.chain()?, examiners.audit))
}

/// Runs a plan again for some of its records, and what their messages say.
pub(crate) fn fetch(plan: &Plan, wanted: BTreeSet<RecordId>) -> (Vec<Record>, BTreeMap<RecordId, Content>) {
    let mut kept = Kept { wanted, ..Kept::default() };
    let _ = watch(plan, plan.seed, &mut kept, &Options::default());
    (kept.records, kept.contents)
}

/// The chain to the event in which a run broke off with a panic; none if it did not, or before any event.
pub fn chain_to_panic(plan: &Plan, report: &Report) -> Option<BrokenRule> {
    let why = report.panicked.as_ref()?;
    let mut last = LastEvent(None);
    let _ = watch(plan, plan.seed, &mut last, &Options::default());
    let Record { id: record, time, node, .. } = last.0?;
    let message = format!("The run broke off during a step of {node}: {why}");
    let violation = Violation { record, time, message, count: 1, examined: 1 };
    chained(plan, Property::SoundImplementation.name(), &violation)
}

/// Shows a run to a trail and an audit.
struct Examiners {
    trail: Trail,
    audit: Audit,
}

impl Observer for Examiners {
    fn payload(&mut self, software: &dyn Software, kind: u8, payload: &[u8]) {
        self.audit.payload(software, kind, payload);
    }

    fn observe(&mut self, record: &Record) {
        self.trail.observe(record);
        self.audit.observe(record);
    }

    fn is_done(&self) -> bool {
        self.audit.is_done()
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
