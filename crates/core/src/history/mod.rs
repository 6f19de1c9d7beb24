//! Linearizability of histories (Herlihy and Wing, 1990): whether the operations on each key can be put in an
//! order.
//!
//! A history is plain data, from one of our runs or from elsewhere. Each key is a register of its own. A
//! history is linearizable if each object in it is, so each key is judged alone.
//!
//! The first attempt is a witness ([`witness`]): where operations tell which version they found, the order of
//! the versions is tried, in linear time. If that fails, or if there are no versions, a search looks for an
//! order ([`search`]). It may take exponential time, so it has a budget and can end undecided. If there is no
//! order, the operations are cut down to the shortest [`window`] that shows it, and drawn ([`picture`]).

pub mod assumptions;
mod contradiction;
pub mod picture;
mod problem;
pub mod ruling;
pub mod search;
mod versions;
pub mod window;
pub mod witness;

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

/// What a key holds; `None` if it was never written.
pub type State = Option<i64>;

/// What an operation asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Request {
    /// The value of the key.
    Read,
    /// To write this value.
    Write(i64),
    /// To write `value` if the key holds `expected`.
    Cas {
        /// The value that the key has to hold.
        expected: State,
        /// The value to write.
        value: i64,
    },
}

impl Request {
    /// The value that it writes, if it writes.
    pub const fn writes(self) -> Option<i64> {
        match self {
            Self::Read => None,
            Self::Write(value) | Self::Cas { value, .. } => Some(value),
        }
    }
}

/// The result of a completed operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answer {
    /// What the key held before, if that is known. A completed read always knows.
    pub found: Option<State>,
    /// Whether it wrote.
    pub written: bool,
    /// The version that the key had before, if that is known. Versions of a key grow with each write; 0 is
    /// that of a key that was never written.
    pub version: Option<u64>,
}

/// How an operation ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// It took effect between its invocation and its return.
    Done(Answer),
    /// It had no effect, and never will have.
    Failed,
    /// It may take effect at any time after its invocation, or never.
    Open,
}

/// An operation of a process on a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Operation {
    /// The process, which does one operation at a time.
    pub process: u64,
    /// What it asks for.
    pub request: Request,
    /// The position of its invocation in the history. All positions differ.
    pub invoked: u64,
    /// The position of its return. For an open operation a later position, or the maximum if it never
    /// returned.
    pub returned: u64,
    /// How it ended.
    pub outcome: Outcome,
}

impl Operation {
    /// Its result, if it is completed.
    pub const fn answer(&self) -> Option<Answer> {
        match self.outcome {
            Outcome::Done(answer) => Some(answer),
            Outcome::Failed | Outcome::Open => None,
        }
    }

    /// The last position at which it may take effect.
    pub const fn latest(&self) -> u64 {
        match self.outcome {
            Outcome::Open => u64::MAX,
            Outcome::Done(_) | Outcome::Failed => self.returned,
        }
    }

    /// What the key holds after this operation on `state`; `None` if it can't have had its outcome there.
    pub fn apply(&self, state: State) -> Option<State> {
        let applies = match self.request {
            Request::Read => false,
            Request::Write(_) => true,
            Request::Cas { expected, .. } => state == expected,
        };
        let after = if applies { self.request.writes() } else { state };
        match self.outcome {
            Outcome::Done(Answer { found, written, .. }) => {
                (found.is_none_or(|found| found == state) && written == applies).then_some(after)
            }
            // An open operation that changes nothing may as well never take effect.
            Outcome::Open => applies.then_some(after),
            Outcome::Failed => None,
        }
    }

    /// Whether its outcome is unknown.
    fn is_open(&self) -> bool {
        self.outcome == Outcome::Open
    }

    /// Whether it completed without writing.
    pub(crate) fn only_finds(&self) -> bool {
        self.answer().is_some_and(|answer| !answer.written)
    }
}

/// The operations on each key, by the key's name, in the order of their invocations.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// The operations of each key.
    pub keys: BTreeMap<String, Vec<Operation>>,
}

/// The judgement on a key or on a whole history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Judgement {
    /// There is an order.
    Linearizable,
    /// No order was found within the budget, and it is not known whether there is one.
    Undecided,
    /// There is none.
    NotLinearizable,
}

/// The default number of steps of a search. They take some seconds and a few hundred megabytes.
pub const BUDGET: u64 = 30_000_000;

/// Judges the history of one key that was never written before, with a search of at most `budget` steps.
pub fn judge(operations: &[Operation], budget: u64) -> Judgement {
    judge_from(operations, None, budget)
}

/// The same for a key that initially holds `initial`.
pub(crate) fn judge_from(operations: &[Operation], initial: State, budget: u64) -> Judgement {
    if witness::orders(operations, initial) {
        return Judgement::Linearizable;
    }
    search::search(operations, initial, budget)
}
