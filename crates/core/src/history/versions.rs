//! Versions as evidence, where they count the writes of a key. Then they give the order of the operations,
//! and the number of writes between two of them.
//!
//! A history contradicts its versions in four cases: two writes made the same version; one version had two
//! values; an operation that began after another had ended found an earlier version; or a version needs more
//! writes than had begun.

use super::problem::Act;
use super::window::Window;
use super::{Operation, Outcome, Request, State};
use crate::collections::SharedSort;
use std::collections::BTreeMap;

/// What the versions of a key show about its history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The operations have an order: that of the versions.
    Order,
    /// The versions contradict these operations, for this reason.
    Contradiction(Window, String),
    /// They leave it open.
    None,
}

/// An operation, with the version that it found or made.
#[derive(Clone, Copy, Debug)]
struct Versioned<'a> {
    version: u64,
    writes: bool,
    operation: &'a Operation,
    /// What the key held at that version.
    value: State,
}

impl<'a> Versioned<'a> {
    fn new(operation: &'a Operation) -> Option<Self> {
        let answer = operation.answer()?;
        let before = answer.version?;
        let value = if answer.written { operation.request.writes() } else { answer.found? };
        Some(Self { version: before + u64::from(answer.written), writes: answer.written, operation, value })
    }

    /// The value that the key must have had one version earlier.
    fn needs_before(&self) -> Option<State> {
        Act::from_operation(self.operation).filter(|_| self.writes)?.needs()
    }
}

/// What the versions show about the operations on a key that initially holds `initial`.
pub(super) fn evidence(operations: &[Operation], initial: State) -> Evidence {
    let done = operations
        .iter()
        .filter(|it| it.answer().is_some_and(|answer| answer.written || answer.found.is_some()));
    let mut order: Vec<Versioned<'_>> = done.clone().filter_map(Versioned::new).collect();
    // Operations that contradict themselves are found without versions.
    let is_complete = order.len() == done.clone().count()
        && !done.clone().any(|it| Act::from_operation(it) == Some(Act::Never));
    order.sort_shared_by_key(|it| (it.version, !it.writes, it.operation.invoked));
    let gaps = Gaps::new(&order, operations);
    if let Some((reason, first, second)) = contradiction(&order, initial).or_else(|| gaps.too_large(&order)) {
        let mut operations: Vec<Operation> =
            first.into_iter().chain([second]).map(|it| *it.operation).collect();
        operations.sort_shared_by_key(|it| it.invoked);
        let until = operations.iter().map(|it| it.returned).max().unwrap_or_default();
        let from = if first.is_some() { None } else { Some(initial) };
        return Evidence::Contradiction(Window { operations, from, until, may_be_shorter: false }, reason);
    }
    if is_complete && gaps.are_filled(&order, initial) { Evidence::Order } else { Evidence::None }
}

type Contradiction<'a> = (String, Option<Versioned<'a>>, Versioned<'a>);

/// Two operations that contradict each other, or one that can't be right, and why.
fn contradiction<'a>(order: &[Versioned<'a>], initial: State) -> Option<Contradiction<'a>> {
    let mut last: Option<Versioned<'a>> = None;
    // The operation up to here that began last.
    let mut latest: Option<Versioned<'a>> = None;
    for it in order {
        let version = it.version;
        if version == 0 && it.value != initial {
            return Some(("version 0 means that the key was never written".into(), None, *it));
        }
        if let Some(last) = last {
            if last.version == version && it.writes {
                return Some((format!("both made version {version}"), Some(last), *it));
            }
            if last.version == version && last.value != it.value {
                return Some((format!("version {version} can't have had both values"), Some(last), *it));
            }
            if last.version + 1 == version && it.needs_before().is_some_and(|needed| needed != last.value) {
                let reason =
                    format!("version {} did not have the value that the other one needs", last.version);
                return Some((reason, Some(last), *it));
            }
        }
        if let Some(latest) = latest.filter(|latest| latest.operation.invoked > it.operation.returned) {
            let reason =
                format!("the later one had version {} and the earlier one {version}", latest.version);
            return Some((reason, Some(latest), *it));
        }
        if latest.is_none_or(|latest| latest.operation.invoked < it.operation.invoked) {
            latest = Some(*it);
        }
        last = Some(*it);
    }
    None
}

/// The versions that no completed operation has made, so that open ones must have made them.
struct Gaps {
    /// The positions at which open operations began, by what they require and write.
    open: BTreeMap<(Option<State>, State), Vec<u64>>,
    /// The positions at which writes without a version began, in order.
    begun: Vec<u64>,
    /// The earliest return among each operation and those after it in the order.
    deadlines: Vec<u64>,
}

impl Gaps {
    fn new(order: &[Versioned<'_>], operations: &[Operation]) -> Self {
        let mut open: BTreeMap<(Option<State>, State), Vec<u64>> = BTreeMap::new();
        for operation in operations.iter().filter(|it| it.is_open()) {
            let needs = match operation.request {
                Request::Read => continue,
                Request::Write(_) => None,
                Request::Cas { expected, .. } => Some(expected),
            };
            open.entry((needs, operation.request.writes())).or_default().push(operation.invoked);
        }
        for begun in open.values_mut() {
            begun.sort_shared();
            begun.reverse();
        }
        let mut deadlines: Vec<u64> = order.iter().map(|it| it.operation.returned).collect();
        for at in (1..deadlines.len()).rev() {
            deadlines[at - 1] = deadlines[at - 1].min(deadlines[at]);
        }
        let has_no_version = |it: &&Operation| match it.outcome {
            Outcome::Open => it.request != Request::Read,
            Outcome::Done(answer) => answer.written && answer.version.is_none(),
            Outcome::Failed => false,
        };
        let mut begun: Vec<u64> = operations.iter().filter(has_no_version).map(|it| it.invoked).collect();
        begun.sort_shared();
        Self { open, begun, deadlines }
    }

    /// An operation whose version needs more writes than had begun.
    fn too_large<'a>(&self, order: &[Versioned<'a>]) -> Option<Contradiction<'a>> {
        let mut made = 0;
        for (it, deadline) in order.iter().zip(&self.deadlines) {
            made += u64::from(it.writes);
            let others = self.begun.partition_point(|begun| begun < deadline) as u64;
            if made + others < it.version {
                let reason = format!(
                    "version {} needs as many writes, but only {} had begun",
                    it.version,
                    made + others
                );
                return Some((reason, None, *it));
            }
        }
        None
    }

    /// Whether open operations may have made all missing versions. A fitting compare-and-set is used before a
    /// write, which fits anywhere.
    fn are_filled(mut self, order: &[Versioned<'_>], initial: State) -> bool {
        let (mut version, mut value) = (0, initial);
        for (at, it) in order.iter().enumerate() {
            let deadline = self.deadlines[at];
            let missing = it.version - version - u64::from(it.writes && it.version > version);
            let needed = if it.writes { it.needs_before() } else { Some(it.value) };
            for number in 1..=missing {
                let wanted = needed.filter(|_| number == missing);
                let Some(made) = self.take(value, wanted, deadline) else { return false };
                value = made;
            }
            (version, value) = (it.version, it.value);
        }
        true
    }

    /// Uses an open operation that began before the deadline and may have written this value after that one.
    fn take(&mut self, value: State, wanted: Option<State>, deadline: u64) -> Option<State> {
        let fits = |(needs, writes): &(Option<State>, State)| {
            wanted.is_none_or(|wanted| wanted == *writes) && needs.is_none_or(|needs| value == needs)
        };
        let mut kinds = self.open.iter_mut().rev().filter(|(kind, _)| fits(kind));
        let (kind, begun) = kinds.find(|(_, begun)| begun.last().is_some_and(|first| *first < deadline))?;
        begun.pop();
        Some(kind.1)
    }
}
