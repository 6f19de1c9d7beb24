//! Linearizability: the operations on each key can be put in an order in which each one finds what the one
//! before it has left, and no operation comes after one that began only when it was over (Herlihy and Wing,
//! 1990).
//!
//! A client learns which entry wrote the value that its operation has found. The index of that entry is the
//! *version* of the key, or 0 if there was none. So a run is its own witness: operations took effect in the
//! order of their versions. Each operation that ends is compared with what the others have shown, at a
//! constant cost:
//!
//! - **Real time**: when an operation ends, the key has at least the version that it found, or a higher one
//!   if it wrote. An operation must find at least the highest version shown before it began.
//! - **Values**: all operations that find a version find the same value, and its entry is committed.
//! - **No lost update**: no two writes found the same version, and each found the last one before its own.
//!
//! **Nothing linearizable is accused.** Where the versions contradict each other, a search looks for an order
//! of the last operations on that key by their values alone (`history::search`). If there is one, no client
//! could have seen anything wrong. If the search takes too long, the key is undecided. The number of
//! operations kept for a key is limited. One version and its value stand for the earlier ones, since
//! operations on lower versions can't come after those on higher ones.
//!
//! Operations with an unknown outcome have nothing to prove, and may explain what others find.
//!
//! **A delete** is a write of [`ABSENT`]. The version of an absent key is the last entry that deleted any
//! key.

use super::committed::CommittedChain;
use super::finding::{Findings, Property};
use super::mistake::Wrong;
use super::operations::Key;
use crate::collections::IdMap;
use crate::history::picture::rows;
use crate::history::window::shortest;
use crate::history::{self, Answer, Judgement, Request};
use crate::ids::{Index, OperationId, RecordId};
use crate::trace::{Operation, Outcome, Record};

/// The maximum number of steps of a search.
const BUDGET: u64 = 1_000_000;

/// The value that a delete writes. No put has it.
const ABSENT: i64 = -1;

/// What operations have shown about each key, and the operations under way.
#[derive(Clone, Debug, Default)]
pub(super) struct Linearizability {
    keys: IdMap<u32, Key>,
    under_way: IdMap<OperationId, UnderWay>,
    /// Whether any delete has begun.
    has_deletes: bool,
}

/// An operation that has not ended.
#[derive(Clone, Copy, Debug)]
struct UnderWay {
    key: u32,
    /// The operation as if it never ended.
    operation: history::Operation,
    least: Least,
}

/// The minimum version that an operation may find, and the operation that has shown it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Least {
    pub(super) version: Index,
    pub(super) shown_by: OperationId,
}

impl Linearizability {
    /// An operation begins.
    pub(super) fn invoked(&mut self, operation: OperationId, asked: Operation, record: RecordId) {
        let (key, request) = match asked {
            Operation::Get { key } => (key, Request::Read),
            Operation::Delete { key } => {
                self.has_deletes = true;
                (key, Request::Write(ABSENT))
            }
            Operation::Put { key, value } => (key, Request::Write(value as i64)),
            Operation::Cas { key, expected, value } => {
                (key, Request::Cas { expected: expected.map(u64::cast_signed), value: value as i64 })
            }
        };
        let least = self.keys.get(&key).map(|key| key.least).unwrap_or_default();
        let as_open = history::Operation {
            process: operation.0,
            request,
            invoked: record.0.get(),
            returned: u64::MAX,
            outcome: history::Outcome::Open,
        };
        self.under_way.insert(operation, UnderWay { key, operation: as_open, least });
    }

    /// An operation ends.
    pub(super) fn returned(
        &mut self,
        operation: OperationId,
        outcome: Outcome,
        chain: &CommittedChain,
        record: &Record,
        findings: &mut Findings,
    ) {
        let Some(ended) = self.under_way.remove(&operation) else { return };
        let mut key = self.keys.entry(ended.key).or_default();
        let (previous, version, written) = match outcome {
            Outcome::Done { previous, previous_index, written } => (previous, previous_index, written),
            Outcome::Unknown => return key.add_open(ended.operation),
            Outcome::Refused => return,
        };
        findings.examined(Property::Linearizability);
        let found = Some(previous.map(u64::cast_signed));
        let answer = Answer { found, written, version: Some(version.0) };
        let done = history::Operation {
            returned: record.id.0.get(),
            outcome: history::Outcome::Done(answer),
            ..ended.operation
        };
        let stale = version < ended.least.version;
        let why = if stale {
            let write = if version == Index::ZERO { "a write" } else { "a later write" };
            Some(format!("operation {} had already made or seen {write} to that key", ended.least.shown_by))
        } else if version > chain.last() {
            Some("no node had committed that entry".into())
        } else if previous.is_none() && version > Index::ZERO && !self.has_deletes {
            Some("it held nothing".into())
        } else {
            key.contradiction(&done, version)
        };
        key.add_done(done, version);
        if let Some(why) = why {
            // A version that is too low is wrong whatever other operations did.
            let is_incomplete = !stale && key.has_dropped_open;
            self.decide((ended.key, is_incomplete), (&done, version), &why, record, findings);
            key = self.keys.entry(ended.key).or_default();
        }
        let shown = if written { version.next() } else { version };
        if shown > key.least.version {
            key.least = Least { version: shown, shown_by: operation };
        }
        let is_under_way = |value: i64| self.under_way.get(&OperationId(value as u64)).is_some();
        key.drop_oldest(is_under_way);
    }

    /// The versions contradict each other: looks for another order. If there is none, the run is accused,
    /// unless `is_incomplete` says that an operation which might explain the result was dropped.
    #[cold]
    fn decide(
        &self,
        (name, is_incomplete): (u32, bool),
        (done, version): (&history::Operation, Index),
        why: &str,
        record: &Record,
        findings: &mut Findings,
    ) {
        let Some(key) = self.keys.get(&name) else { return };
        let others = self.under_way.sorted().filter(|(_, it)| it.key == name).map(|(_, it)| it.operation);
        let (mut operations, mut state) = (key.window(others), key.state());
        let mut legend = String::new();
        if operations.iter().any(|it| it.request == Request::Write(ABSENT)) {
            operations.iter_mut().for_each(name_absence);
            state.get_or_insert(ABSENT);
            legend = format!(" ({ABSENT} stands for an absent key)");
        }
        match history::search::search(&operations, state, BUDGET) {
            Judgement::Linearizable => return,
            Judgement::NotLinearizable if !is_incomplete => {}
            _ => return findings.undecided(Property::Linearizability),
        }

        // The picture takes many searches, and only that of the first violation is shown.
        let is_first = !findings.is_violated(Property::Linearizability);
        let window = is_first.then(|| shortest(&operations, state, BUDGET)).flatten();

        // Operations that lack their dropped writer seem to have no order either, but are not the violation.
        let window = window.filter(|window| window.operations.iter().any(|it| it.process == done.process));
        let drawn = window.map(|window| rows(&window.operations, "operation"));
        let picture = drawn.map_or(String::new(), |drawn| format!("{legend}:\n{}", drawn.trim_end()));

        let found = if version == Index::ZERO {
            format!("no value in k{name}")
        } else {
            format!("k{name} as log entry {version} had left it")
        };
        findings.accuse(record, Wrong::NoOrder { operation: done.process, found, why: why.into(), picture });
    }
}

/// Lets an operation expect and find [`ABSENT`] instead of nothing.
fn name_absence(operation: &mut history::Operation) {
    if let Request::Cas { expected, .. } = &mut operation.request {
        expected.get_or_insert(ABSENT);
    }
    if let history::Outcome::Done(Answer { found: Some(found), .. }) = &mut operation.outcome {
        found.get_or_insert(ABSENT);
    }
}
