//! The history of a key in the form that the search needs: what each operation does and requires, states as
//! small numbers, and open operations grouped by what they do.

use super::{Answer, Operation, Outcome, Request, State};
use crate::collections::SharedSort;
use std::collections::BTreeSet;

/// What an operation does to its key, and what it requires.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Act<S = u32> {
    /// Writes, whatever the key holds.
    Write(S),
    /// Replaces the first state by the second.
    Swap(S, S),
    /// Finds this state.
    Find(S),
    /// Finds any other state than this.
    Miss(S),
    /// Contradicts itself, so it can never take effect.
    Never,
}

impl Act<State> {
    /// What an operation does; `None` if it makes no difference.
    pub(super) fn from_operation(operation: &Operation) -> Option<Self> {
        let swap = |needs: State, writes: State| {
            if needs == writes { Self::Find(needs) } else { Self::Swap(needs, writes) }
        };
        let (request, outcome) = (operation.request, operation.outcome);
        let Answer { found, written, .. } = match outcome {
            Outcome::Failed => return None,
            Outcome::Open => {
                return match request {
                    Request::Read => None,
                    Request::Write(value) => Some(Self::Write(Some(value))),
                    Request::Cas { expected, value } if expected == Some(value) => None,
                    Request::Cas { expected, value } => Some(Self::Swap(expected, Some(value))),
                };
            }
            Outcome::Done(answer) => answer,
        };
        match request {
            Request::Read if written => Some(Self::Never),
            Request::Read => found.map(Self::Find),
            Request::Write(_) if !written => Some(Self::Never),
            Request::Write(value) => {
                Some(found.map_or(Self::Write(Some(value)), |found| swap(found, Some(value))))
            }
            Request::Cas { expected, .. } if found.is_some_and(|it| (it == expected) != written) => {
                Some(Self::Never)
            }
            Request::Cas { expected, value } if written => Some(swap(expected, Some(value))),
            Request::Cas { expected, .. } => Some(found.map_or(Self::Miss(expected), Self::Find)),
        }
    }

    fn with_ids(self, id: impl Fn(State) -> u32) -> Act {
        match self {
            Self::Write(state) => Act::Write(id(state)),
            Self::Swap(needs, writes) => Act::Swap(id(needs), id(writes)),
            Self::Find(state) => Act::Find(id(state)),
            Self::Miss(state) => Act::Miss(id(state)),
            Self::Never => Act::Never,
        }
    }
}

impl<S: Copy + PartialEq> Act<S> {
    /// The state that makes a difference to it.
    pub(super) fn needs(self) -> Option<S> {
        match self {
            Self::Swap(state, _) | Self::Find(state) | Self::Miss(state) => Some(state),
            Self::Write(_) | Self::Never => None,
        }
    }

    /// The state that it writes.
    pub(super) fn writes(self) -> Option<S> {
        match self {
            Self::Write(state) | Self::Swap(_, state) => Some(state),
            Self::Find(_) | Self::Miss(_) | Self::Never => None,
        }
    }

    /// Whether it can take effect on this state and changes nothing.
    pub(super) fn is_met_by(self, state: S) -> bool {
        match self {
            Self::Find(found) => found == state,
            Self::Miss(missed) => missed != state,
            Self::Write(_) | Self::Swap(..) | Self::Never => false,
        }
    }
}

/// An operation that makes a difference, with what it does.
type Acting<'a> = (Act<State>, &'a Operation);

/// The operations that make a difference.
pub(super) fn acts(operations: &[Operation]) -> Vec<Acting<'_>> {
    operations.iter().filter_map(|it| Some((Act::from_operation(it)?, it))).collect()
}

/// A completed operation.
#[derive(Clone, Copy, Debug)]
pub(super) struct Pending {
    pub(super) act: Act,
    pub(super) invoked: u64,
    pub(super) returned: u64,
}

#[derive(Clone, Copy, Debug)]
pub(super) enum Event {
    Invoke(u32),
    Return(u32),
}

/// Open operations that do the same.
#[derive(Debug)]
pub(super) struct Kind {
    /// The state that they require; `None` if they write in any case.
    pub(super) needs: Option<u32>,
    pub(super) writes: u32,
    /// The positions of their invocations, in order.
    pub(super) begun: Vec<u64>,
}

/// A history to be ordered.
#[derive(Debug)]
pub(super) struct Problem {
    /// The completed operations that make a difference.
    pub(super) operations: Vec<Pending>,
    /// Their invocations and returns, in order.
    pub(super) events: Vec<Event>,
    /// The open operations that may be noticed: plain writes first, then by the state that they require.
    pub(super) kinds: Vec<Kind>,
    /// The positions at which open operations began, in order.
    pub(super) begun: Vec<u64>,
    /// The number of operations that need each state.
    pub(super) wanted: Vec<u32>,
    /// The states that some operation needs, in order.
    states: Vec<State>,
    /// The kinds that require a state, by the state that they write.
    by_written: Vec<(u32, u32)>,
}

impl Problem {
    /// The number of all states that no operation needs.
    pub(super) const OTHER: u32 = 0;

    /// The history of a key.
    pub(super) fn new(operations: &[Operation]) -> Self {
        let acts = acts(operations);
        let (states, misses) = needed(&acts);
        let (open, done): (Vec<_>, Vec<_>) = acts.into_iter().partition(|(_, it)| it.is_open());
        let id = |state: State| states.binary_search(&state).map_or(Self::OTHER, |at| at as u32 + 1);
        let mut wanted = vec![0; states.len() + 1];
        let pending = |(act, operation): &Acting<'_>| {
            let act = act.with_ids(id);
            act.needs().into_iter().for_each(|state| wanted[state as usize] += 1);
            Pending { act, invoked: operation.invoked, returned: operation.returned }
        };
        let operations: Vec<Pending> = done.iter().map(pending).collect();
        let mut events: Vec<(u64, Event)> = Vec::with_capacity(2 * operations.len());
        for (number, operation) in (0..).zip(&operations) {
            events.push((operation.invoked, Event::Invoke(number)));
            events.push((operation.returned, Event::Return(number)));
        }
        events.sort_shared_by_key(|(position, _)| *position);
        let kinds = kinds(&open, id, misses);
        // Open operations may need a state until the end.
        kinds.iter().filter_map(|kind| kind.needs).for_each(|state| wanted[state as usize] += 1);
        let mut begun: Vec<u64> = kinds.iter().flat_map(|kind| kind.begun.iter().copied()).collect();
        begun.sort_shared();
        let mut by_written: Vec<(u32, u32)> = (0..)
            .zip(&kinds)
            .filter(|(_, kind)| kind.needs.is_some())
            .map(|(at, kind)| (kind.writes, at))
            .collect();
        by_written.sort_shared();
        let events = events.into_iter().map(|(_, event)| event).collect();
        Self { operations, events, kinds, begun, wanted, states, by_written }
    }

    /// The number of a state.
    pub(super) fn id(&self, state: State) -> u32 {
        self.states.binary_search(&state).map_or(Self::OTHER, |at| at as u32 + 1)
    }

    /// The kinds that write in any case.
    pub(super) fn writes(&self) -> impl Iterator<Item = u32> + use<> {
        0..self.kinds.partition_point(|kind| kind.needs.is_none()) as u32
    }

    /// The kind that writes this state in any case.
    pub(super) fn write_of(&self, state: u32) -> Option<u32> {
        self.kinds
            .binary_search_by_key(&(None, state), |kind| (kind.needs, kind.writes))
            .ok()
            .map(|at| at as u32)
    }

    /// The kinds that replace this state.
    pub(super) fn swaps_from(&self, state: u32) -> impl Iterator<Item = u32> + use<> {
        let from = self.kinds.partition_point(|kind| kind.needs < Some(state));
        let until = self.kinds.partition_point(|kind| kind.needs <= Some(state));
        from as u32..until as u32
    }

    /// The kinds that replace another state by this one.
    pub(super) fn swaps_to(&self, state: u32) -> impl Iterator<Item = u32> + '_ {
        let from = self.by_written.partition_point(|(writes, _)| *writes < state);
        self.by_written[from..].iter().take_while(move |(writes, _)| *writes == state).map(|(_, kind)| *kind)
    }
}

/// The states that some operation needs, in order. An open operation that writes one of them may itself need
/// another.
///
/// Also returns whether an operation has found any state but one. Every open operation may explain that.
fn needed(acts: &[Acting<'_>]) -> (Vec<State>, bool) {
    let misses = acts.iter().any(|(act, _)| matches!(act, Act::Miss(_)));
    let needs = acts.iter().filter(|(_, it)| misses || !it.is_open()).filter_map(|(act, _)| act.needs());
    let mut states: BTreeSet<State> = needs.collect();
    let open = acts.iter().filter(|(_, it)| it.is_open());
    let mut swaps: Vec<(State, State)> = open.filter_map(|(act, _)| act.writes().zip(act.needs())).collect();
    swaps.sort_shared();
    let mut unexplored: Vec<State> = states.iter().copied().collect();
    while let Some(state) = unexplored.pop() {
        let from = swaps.partition_point(|(writes, _)| *writes < state);
        for (_, needs) in swaps[from..].iter().take_while(|(writes, _)| *writes == state) {
            if states.insert(*needs) {
                unexplored.push(*needs);
            }
        }
    }
    (states.into_iter().collect(), misses)
}

/// The open operations that may be noticed, by kind.
fn kinds(open: &[Acting<'_>], id: impl Fn(State) -> u32, misses: bool) -> Vec<Kind> {
    let mut all: Vec<(Option<u32>, u32, u64)> = open
        .iter()
        .filter_map(|(act, it)| Some((act.needs().map(&id), id(act.writes()?), it.invoked)))
        .filter(|(_, writes, _)| misses || *writes != Problem::OTHER)
        .collect();
    all.sort_shared();
    all.chunk_by(|one, other| (one.0, one.1) == (other.0, other.1))
        .map(|same| Kind { needs: same[0].0, writes: same[0].1, begun: same.iter().map(|it| it.2).collect() })
        .collect()
}

/// The completed operations, and the open ones that may explain what was found, in the order of their
/// invocations.
pub(super) fn relevant(operations: &[Operation]) -> Vec<Operation> {
    let acts = acts(operations);
    let (states, misses) = needed(&acts);
    let explains = |state: State| misses || states.binary_search(&state).is_ok();
    let relevant = acts.iter().filter(|(act, it)| !it.is_open() || act.writes().is_some_and(explains));
    let mut relevant: Vec<Operation> = relevant.map(|(_, it)| **it).collect();
    relevant.sort_shared_by_key(|it| it.invoked);
    relevant
}
