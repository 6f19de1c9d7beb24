//! The operations kept for each key: the last ones, and what they have shown about its versions.

use super::linearizability::Least;
use crate::collections::SortedSet;
use crate::history::picture::held;
use crate::history::{Answer, Operation, State};
use crate::ids::Index;

/// The maximum number of completed operations kept for a key, and of open ones.
const KEPT: usize = 64;

/// A key. What operations have shown about versions before `first` is dropped.
#[derive(Clone, Debug, Default)]
pub(super) struct Key {
    /// The minimum version that an operation may find if it begins now.
    pub(super) least: Least,
    /// The first version kept and its value: what the key held before the operations kept.
    first: (Index, State),
    /// The last completed operations, each with the version that it found.
    done: Vec<(Index, Operation)>,
    /// The last operations with an unknown outcome.
    open: Vec<Operation>,
    /// The versions that operations have found, in order.
    versions: Vec<Version>,
    /// Each written value and the version that it replaced, the latest last.
    replaced: Vec<(State, Index)>,
    /// The values of operations under way whose effect is older than what is kept. They explain nothing
    /// later.
    settled: SortedSet<i64>,
    /// Whether an open operation was dropped whose value may still be found.
    pub(super) has_dropped_open: bool,
}

/// What operations have shown about a version.
#[derive(Clone, Copy, Debug)]
struct Version {
    index: Index,
    value: State,
    /// The operation that replaced it.
    replaced_by: Option<u64>,
}

impl Key {
    /// What the key held before the operations kept.
    pub(super) fn state(&self) -> State {
        self.first.1
    }

    /// The operations kept, and those under way.
    pub(super) fn window(&self, under_way: impl Iterator<Item = Operation>) -> Vec<Operation> {
        let is_spent =
            |it: &Operation| it.request.writes().is_some_and(|value| self.settled.contains(&value));
        let done = self.done.iter().map(|(_, operation)| *operation);
        done.chain(self.open.iter().copied()).chain(under_way.filter(|it| !is_spent(it))).collect()
    }

    /// Adds an operation with an unknown outcome.
    pub(super) fn add_open(&mut self, operation: Operation) {
        let Some(value) = operation.request.writes() else { return };
        if self.settled.remove(&value) {
            return;
        }
        self.open.push(operation);
        if self.open.len() > KEPT {
            self.open.remove(0);
            self.has_dropped_open = true;
        }
    }

    /// How an operation that found `version` contradicts the others, if it does.
    pub(super) fn contradiction(&self, done: &Operation, version: Index) -> Option<String> {
        let Answer { found, written, .. } = done.answer()?;
        let found = found?;
        if found.is_some() && version == Index::ZERO {
            return Some(format!("it held {}", held(found)));
        }
        let (lower, rest) = self.versions.split_at(self.place(version));
        let known = rest.first().filter(|it| it.index == version);
        let higher = &rest[usize::from(known.is_some())..];
        if let Some(known) = known.filter(|known| known.value != found) {
            return Some(format!(
                "it found {}, and another operation found {} there",
                held(found),
                held(known.value)
            ));
        }
        if let Some(other) = known.and_then(|known| known.replaced_by).filter(|_| written) {
            return Some(format!("operation {other} replaced the same version"));
        }
        // This operation may reveal a version between another one and the version which that one replaced.
        let skips = |value: State, below: Index| {
            self.replaced.iter().rfind(|(it, _)| *it == value).is_some_and(|(_, replaced)| *replaced < below)
        };
        if let Some(below) = lower.last().filter(|below| skips(found, below.index)) {
            return Some(format!("its writer had missed entry {}", below.index));
        }
        let above = higher.first()?;
        if skips(above.value, version) {
            return Some(format!("the writer of entry {} had missed that one", above.index));
        }

        // A write may have skipped a version on its way to its own, and both would be higher.
        if !written || higher.len() < 2 {
            return None;
        }
        let own = self.versions.iter().find(|it| it.value == done.request.writes())?.index;
        let missed = higher.iter().rfind(|it| it.index < own)?.index;
        Some(format!("it replaced that by entry {own}, and so missed entry {missed}"))
    }

    /// The number of versions below this one. Most operations find one of the latest.
    fn place(&self, version: Index) -> usize {
        self.versions.iter().rposition(|it| it.index < version).map_or(0, |below| below + 1)
    }

    /// Adds a completed operation.
    pub(super) fn add_done(&mut self, done: Operation, version: Index) {
        let Some(answer) = done.answer() else { return };
        let place = self.place(version);
        if self.versions.get(place).is_none_or(|it| it.index != version) {
            let value = answer.found.unwrap_or_default();
            self.versions.insert(place, Version { index: version, value, replaced_by: None });
        }
        if answer.written {
            self.versions[place].replaced_by.get_or_insert(done.process);
            self.replaced.push((done.request.writes(), version));
        }
        self.settled.remove(&done.request.writes().unwrap_or_default());
        self.done.push((version, done));
    }

    /// Drops the oldest operations, up to a version in the middle of those kept, if there are too many.
    /// `is_under_way` tells whether the operation that writes a value has not ended.
    pub(super) fn drop_oldest(&mut self, is_under_way: impl Fn(i64) -> bool) {
        if self.done.len() <= KEPT {
            return;
        }
        let mut versions: Vec<Index> = self.done.iter().map(|(version, _)| *version).collect();
        let (_, middle, _) = versions.select_nth_unstable(KEPT / 2);
        let first = self.first.0.max(*middle);
        let place = self.place(first);
        let Some(known) = self.versions.get(place).filter(|it| it.index == first) else { return };
        self.first = (first, known.value);
        self.done.retain(|(version, _)| *version >= first);
        // Operations that only found the first version are explained by it.
        let mut excess = self.done.len().saturating_sub(KEPT / 2);
        self.done.retain(|(_, it)| {
            let drops = excess > 0 && it.only_finds();
            excess -= usize::from(drops);
            !drops
        });
        if self.done.len() > KEPT {
            self.done.drain(..KEPT / 2);
            self.has_dropped_open = true;
        }
        // Operations that wrote the first version or an earlier one have taken effect.
        for Version { value, .. } in &self.versions[..=place] {
            self.open.retain(|it| it.request.writes() != *value);
            self.settled.extend(value.filter(|value| is_under_way(*value)));
        }
        self.versions.drain(..place);
        self.replaced.retain(|(_, replaced)| *replaced >= first);
    }
}
