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
        match operation.outcome {
            Outcome::Failed => None,
            Outcome::Open => Self::from_open(operation.request),
            Outcome::Done(answer) => Self::from_done(operation.request, answer),
        }
    }

    /// An open operation has reported nothing, so it matters only if it may change the key.
    fn from_open(request: Request) -> Option<Self> {
        match request {
            Request::Read => None,
            Request::Write(value) => Some(Self::Write(Some(value))),
            Request::Cas { expected, value } if expected == Some(value) => None,
            Request::Cas { expected, value } => Some(Self::Swap(expected, Some(value))),
        }
    }

    fn from_done(request: Request, answer: Answer) -> Option<Self> {
        let Answer { found, written, .. } = answer;
        // Replacing a state by itself changes nothing.
        let swap = |needs: State, writes: State| {
            if needs == writes { Self::Find(needs) } else { Self::Swap(needs, writes) }
        };

        match request {
            Request::Read if written => Some(Self::Never),
            Request::Read => found.map(Self::Find),
            Request::Write(_) if !written => Some(Self::Never),
            Request::Write(value) => {
                Some(found.map_or(Self::Write(Some(value)), |found| swap(found, Some(value))))
            }
            // A compare-and-set has to write exactly if it finds the expected value.
            Request::Cas { expected, .. } if found.is_some_and(|found| (found == expected) != written) => {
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
    operations.iter().filter_map(|operation| Some((Act::from_operation(operation)?, operation))).collect()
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
        let Needed { states, has_miss } = needed(&acts);
        let id = |state: State| id_among(&states, state);

        // Completed operations are ordered one by one. Open ones are only counted, by kind.
        let (open, done): (Vec<_>, Vec<_>) = acts.into_iter().partition(|(_, operation)| operation.is_open());
        let mut operations = Vec::with_capacity(done.len());
        for (act, &Operation { invoked, returned, .. }) in done {
            operations.push(Pending { act: act.with_ids(id), invoked, returned });
        }
        let events = events(&operations);
        let kinds = kinds(&open, id, has_miss);

        let mut wanted = vec![0; states.len() + 1];
        for state in operations.iter().filter_map(|operation| operation.act.needs()) {
            wanted[state as usize] += 1;
        }

        let mut begun: Vec<u64> = Vec::new();
        let mut by_written: Vec<(u32, u32)> = Vec::new();
        for (number, kind) in (0..).zip(&kinds) {
            begun.extend(&kind.begun);
            if let Some(state) = kind.needs {
                // Open operations may need a state until the end.
                wanted[state as usize] += 1;
                by_written.push((kind.writes, number));
            }
        }
        begun.sort_shared();
        by_written.sort_shared();

        Self { operations, events, kinds, begun, wanted, states, by_written }
    }

    /// The number of a state.
    pub(super) fn id(&self, state: State) -> u32 {
        id_among(&self.states, state)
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

/// The number of a state: its place among the `needed` ones, counted from 1, or [`Problem::OTHER`].
fn id_among(needed: &[State], state: State) -> u32 {
    needed.binary_search(&state).map_or(Problem::OTHER, |at| at as u32 + 1)
}

/// The invocations and returns of these operations, in order.
fn events(operations: &[Pending]) -> Vec<Event> {
    let mut events: Vec<(u64, Event)> = Vec::with_capacity(2 * operations.len());
    for (number, operation) in (0..).zip(operations) {
        events.push((operation.invoked, Event::Invoke(number)));
        events.push((operation.returned, Event::Return(number)));
    }
    events.sort_shared_by_key(|(position, _)| *position);
    events.into_iter().map(|(_, event)| event).collect()
}

/// What the operations of a history need.
struct Needed {
    /// The states that some operation needs, in order.
    states: Vec<State>,
    /// Whether an operation has found any state but one. Every open operation may explain that.
    has_miss: bool,
}

fn needed(acts: &[Acting<'_>]) -> Needed {
    // The needs of completed operations always count. With a miss, so do those of all open ones.
    let has_miss = acts.iter().any(|(act, _)| matches!(act, Act::Miss(_)));
    let counted = acts.iter().filter(|(_, operation)| has_miss || !operation.is_open());
    let mut states: BTreeSet<State> = counted.filter_map(|(act, _)| act.needs()).collect();

    let mut open_swaps: Vec<(State, State)> = Vec::new();
    for &(act, operation) in acts {
        if operation.is_open()
            && let Act::Swap(needs, writes) = act
        {
            open_swaps.push((writes, needs));
        }
    }
    open_swaps.sort_shared();

    // An open operation that writes a needed state may itself need another, and so on.
    let mut unexplored: Vec<State> = states.iter().copied().collect();
    while let Some(state) = unexplored.pop() {
        let from = open_swaps.partition_point(|(writes, _)| *writes < state);
        for (_, needs) in open_swaps[from..].iter().take_while(|(writes, _)| *writes == state) {
            if states.insert(*needs) {
                unexplored.push(*needs);
            }
        }
    }

    Needed { states: states.into_iter().collect(), has_miss }
}

/// The open operations that may be noticed, by kind.
fn kinds(open: &[Acting<'_>], id: impl Fn(State) -> u32, has_miss: bool) -> Vec<Kind> {
    // Only a miss can notice the write of a state that no operation needs.
    let mut noticed = Vec::new();
    for (act, operation) in open {
        let Some(writes) = act.writes().map(&id) else { continue };
        if has_miss || writes != Problem::OTHER {
            noticed.push((act.needs().map(&id), writes, operation.invoked));
        }
    }

    // Sorting brings the operations of a kind together.
    noticed.sort_shared();
    let mut kinds: Vec<Kind> = Vec::new();
    for (needs, writes, invoked) in noticed {
        match kinds.last_mut() {
            Some(kind) if kind.needs == needs && kind.writes == writes => kind.begun.push(invoked),
            _ => kinds.push(Kind { needs, writes, begun: vec![invoked] }),
        }
    }
    kinds
}

/// The completed operations, and the open ones that may explain what was found, in the order of their
/// invocations.
pub(super) fn relevant(operations: &[Operation]) -> Vec<Operation> {
    let acts = acts(operations);
    let Needed { states, has_miss } = needed(&acts);
    let explains = |state: State| has_miss || states.binary_search(&state).is_ok();

    let mut relevant = Vec::new();
    for (act, operation) in acts {
        if !operation.is_open() || act.writes().is_some_and(explains) {
            relevant.push(*operation);
        }
    }
    relevant.sort_shared_by_key(|operation| operation.invoked);
    relevant
}
