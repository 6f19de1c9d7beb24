//! Contradictions that need no search: an operation found a value that can't have been there, in whatever
//! order the others took effect.
//!
//! A value comes from a write of it, or was there initially. A write can't be the source of a value that an
//! operation found in two cases: it began after that operation had ended; or it was overwritten, by an
//! operation that began after the write had ended, ended before the finding one began, and wrote or found
//! another value. If no source is left, there is no order. This checks all operations in the time that
//! sorting takes.

use super::problem::Act;
use super::{Operation, State};
use crate::collections::SharedSort;
use std::collections::BTreeMap;

/// An operation that found a value which can't have been there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Contradiction {
    /// The index of that operation.
    pub(super) finder: usize,
    /// The index of the operation that shows that the value was overwritten; `None` if the value never had a
    /// source.
    pub(super) overwritten_by: Option<usize>,
}

impl Contradiction {
    /// The position at which the contradiction is certain.
    pub(super) fn until(self, operations: &[Operation]) -> u64 {
        operations[self.finder].returned
    }
}

/// A write, as a possible source of a value. Sources sort by state, then by invocation.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Source {
    state: State,
    invoked: u64,
    /// The latest end among this write and the earlier ones of the same state.
    latest_end: u64,
}

/// All writes, sorted.
struct Sources(Vec<Source>);

impl Sources {
    fn new(acts: &[(Act<State>, usize)], operations: &[Operation]) -> Self {
        let mut all = Vec::new();
        for &(act, at) in acts {
            if let Some(state) = act.writes() {
                let operation = &operations[at];
                all.push(Source { state, invoked: operation.invoked, latest_end: operation.latest() });
            }
        }
        all.sort_shared();

        // With a running maximum, one look-up answers for all earlier writes of a state.
        for at in 1..all.len() {
            if all[at].state == all[at - 1].state {
                all[at].latest_end = all[at].latest_end.max(all[at - 1].latest_end);
            }
        }
        Self(all)
    }

    /// The latest end of a write of this state that began before `until`.
    fn latest(&self, state: State, until: u64) -> Option<u64> {
        let after = self.0.partition_point(|source| (source.state, source.invoked) < (state, until));
        let last = self.0[..after].last()?;
        (last.state == state).then_some(last.latest_end)
    }
}

/// An operation that has returned. Of two, the one that began later is the greater.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Finished {
    invoked: u64,
    index: usize,
}

/// A finished operation that found a state and left it there.
#[derive(Clone, Copy)]
struct Find {
    operation: Finished,
    state: State,
}

/// The finished operation that began last, for each kind of evidence.
#[derive(Default)]
struct Shown {
    write: Option<Finished>,
    find: Option<Find>,
    /// The last that found another state than `find`. So any state differs from one of the two.
    other_find: Option<Find>,
    /// By the state that they showed to be absent.
    misses: BTreeMap<State, Finished>,
}

impl Shown {
    fn add(&mut self, act: Act<State>, operation: Finished) {
        match act {
            Act::Write(_) | Act::Swap(..) => self.write = self.write.max(Some(operation)),
            Act::Find(state) => self.add_find(Find { operation, state }),
            Act::Miss(state) => {
                let last = self.misses.entry(state).or_insert(operation);
                *last = (*last).max(operation);
            }
            Act::Never => {}
        }
    }

    fn add_find(&mut self, new: Find) {
        let is_older = |find: Find| find.operation.invoked < new.operation.invoked;
        let differs = self.find.is_some_and(|find| find.state != new.state);

        if self.find.is_none_or(is_older) {
            if differs {
                self.other_find = self.find;
            }
            self.find = Some(new);
        } else if differs && self.other_find.is_none_or(is_older) {
            self.other_find = Some(new);
        }
    }

    /// The last operation that wrote, or found another state than this one.
    fn other_than(&self, state: State) -> Option<Finished> {
        let find = match self.find {
            Some(find) if find.state == state => self.other_find,
            find => find,
        };
        let miss = self.misses.get(&state).copied();
        self.write.max(find.map(|find| find.operation)).max(miss)
    }
}

/// The contradiction that is certain first, on a key that initially holds one of `states`.
pub(super) fn find_contradiction(operations: &[Operation], states: &[State]) -> Option<Contradiction> {
    let mut acts: Vec<(Act<State>, usize)> = Vec::new();
    for (at, operation) in operations.iter().enumerate() {
        if let Some(act) = Act::from_operation(operation) {
            acts.push((act, at));
        }
    }

    // An open operation may be a source. But it may never have taken effect, so it proves nothing.
    let sources = Sources::new(&acts, operations);
    acts.retain(|(_, at)| !operations[*at].is_open());

    let mut by_invocation = acts.clone();
    by_invocation.sort_shared_by_key(|(_, at)| operations[*at].invoked);
    let mut by_return = acts;
    by_return.sort_shared_by_key(|(_, at)| operations[*at].returned);
    let mut returns = by_return.into_iter().peekable();

    let mut shown = Shown::default();
    let mut first: Option<Contradiction> = None;
    for (act, finder) in by_invocation {
        // Whatever returned before this operation began precedes it in every order.
        let operation = &operations[finder];
        while let Some((act, at)) = returns.next_if(|(_, at)| operations[*at].returned < operation.invoked) {
            shown.add(act, Finished { invoked: operations[at].invoked, index: at });
        }

        let overwritten_by = match act {
            Act::Find(state) | Act::Swap(state, _) => {
                let other = shown.other_than(state);
                let source_end = sources.latest(state, operation.returned);
                let has_source = match other {
                    Some(other) => source_end.is_some_and(|end| end >= other.invoked),
                    None => source_end.is_some() || states.contains(&state),
                };
                if has_source {
                    continue;
                }
                other.map(|other| other.index)
            }
            Act::Never => None,
            Act::Write(_) | Act::Miss(_) => continue,
        };

        if first.is_none_or(|first| operation.returned < first.until(operations)) {
            first = Some(Contradiction { finder, overwritten_by });
        }
    }
    first
}
