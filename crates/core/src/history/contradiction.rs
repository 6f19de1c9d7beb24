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

/// The writes of each state, in the order of their invocations, each with the latest end among those up to
/// it.
struct Sources(Vec<(State, u64, u64)>);

impl Sources {
    fn new(acts: &[(Act<State>, usize)], operations: &[Operation]) -> Self {
        let source = |&(act, at): &(Act<State>, usize)| {
            Some((act.writes()?, operations[at].invoked, operations[at].latest()))
        };
        let mut all: Vec<(State, u64, u64)> = acts.iter().filter_map(source).collect();
        all.sort_shared();
        for at in 1..all.len() {
            if all[at].0 == all[at - 1].0 {
                all[at].2 = all[at].2.max(all[at - 1].2);
            }
        }
        Self(all)
    }

    /// The latest end of a write of this state that began before `until`.
    fn latest(&self, state: State, until: u64) -> Option<u64> {
        let after = self.0.partition_point(|(it, invoked, _)| (*it, *invoked) < (state, until));
        let (it, _, latest) = self.0.get(after.checked_sub(1)?)?;
        (*it == state).then_some(*latest)
    }
}

/// The finished operation that began last, for each kind of evidence.
#[derive(Default)]
struct Shown {
    write: Option<(u64, usize)>,
    /// The find that began last, and the last one that found another state.
    finds: [Option<(u64, usize, State)>; 2],
    misses: BTreeMap<State, (u64, usize)>,
}

impl Shown {
    fn add(&mut self, act: Act<State>, invoked: u64, at: usize) {
        match act {
            Act::Write(_) | Act::Swap(..) => self.write = self.write.max(Some((invoked, at))),
            Act::Find(state) => {
                let new = Some((invoked, at, state));
                let [first, second] = self.finds;
                if first.is_none_or(|(begun, ..)| begun < invoked) {
                    let is_same = first.is_some_and(|(.., found)| found == state);
                    self.finds = [new, if is_same { second } else { first }];
                } else if first.is_some_and(|(.., found)| found != state)
                    && second.is_none_or(|(begun, ..)| begun < invoked)
                {
                    self.finds[1] = new;
                }
            }
            Act::Miss(state) => {
                let last = self.misses.entry(state).or_insert((invoked, at));
                *last = (*last).max((invoked, at));
            }
            Act::Never => {}
        }
    }

    /// The last operation that wrote, or found another state than this one.
    fn other_than(&self, state: State) -> Option<(u64, usize)> {
        let find = self.finds.iter().flatten().find(|(.., found)| *found != state);
        let find = find.map(|(invoked, at, _)| (*invoked, *at));
        self.write.max(find).max(self.misses.get(&state).copied())
    }
}

/// The contradiction that is certain first, on a key that initially holds one of `states`.
pub(super) fn find_contradiction(operations: &[Operation], states: &[State]) -> Option<Contradiction> {
    let acts: Vec<(Act<State>, usize)> =
        operations.iter().enumerate().filter_map(|(at, it)| Some((Act::from_operation(it)?, at))).collect();
    let sources = Sources::new(&acts, operations);
    let mut begun: Vec<(Act<State>, usize)> = acts;
    begun.retain(|(_, at)| !operations[*at].is_open());
    let mut over = begun.clone();
    begun.sort_shared_by_key(|(_, at)| operations[*at].invoked);
    over.sort_shared_by_key(|(_, at)| operations[*at].returned);
    let mut over = over.into_iter().peekable();
    let mut shown = Shown::default();
    let mut first: Option<Contradiction> = None;
    for (act, finder) in begun {
        let operation = &operations[finder];
        while let Some((act, at)) = over.next_if(|(_, at)| operations[*at].returned < operation.invoked) {
            shown.add(act, operations[at].invoked, at);
        }
        let overwritten_by = match act {
            Act::Find(state) | Act::Swap(state, _) => {
                let other = shown.other_than(state);
                let source = sources.latest(state, operation.returned);
                match other {
                    Some((begun, _)) if source.is_some_and(|latest| latest >= begun) => continue,
                    None if source.is_some() || states.contains(&state) => continue,
                    other => other.map(|(_, at)| at),
                }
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
