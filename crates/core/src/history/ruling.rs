//! Judging the history of a key under given assumptions, and showing why it has no order.

use super::assumptions::{Assumptions, FailedCas, NilRead};
use super::search::{self, Found};
use super::versions::{Evidence, evidence};
use super::window::{Window, first_states, shortest};
use super::{Answer, Judgement, Operation, Outcome, Request, State, judge_from};
use crate::collections::SharedSort;

/// How histories are judged.
#[derive(Clone, Copy, Debug)]
pub struct Rules {
    /// Assumptions for points that the text leaves open.
    pub assumptions: Assumptions,
    /// What a key holds when nil is read.
    pub nil: State,
    /// Whether versions count the writes of a key. Then they are evidence.
    pub counts_writes: bool,
    /// The maximum number of steps of a search.
    pub budget: u64,
}

/// Operations that can't be ordered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// As few of them as possible.
    pub window: Window,
    /// What the key may have held when the last of them took effect. That operation needs another value.
    pub held: Vec<State>,
    /// The contradiction between their versions, if that is the reason.
    pub versions: Option<String>,
}

impl Rules {
    /// Judges the history of a key.
    pub fn judge(&self, operations: &[Operation]) -> Judgement {
        let initial = self.assumptions.initial;
        let operations = self.assumptions.apply(operations, self.nil);
        if self.counts_writes {
            match evidence(&operations, initial) {
                Evidence::Order => return Judgement::Linearizable,
                Evidence::Contradiction(..) => return Judgement::NotLinearizable,
                Evidence::None => {}
            }
        }
        judge_from(&operations, initial, self.budget)
    }

    /// The operations that show that a key's history has no order; `None` if nothing shows it within the
    /// budget. If possible they do so whatever is assumed.
    pub fn violation(&self, operations: &[Operation]) -> Option<Violation> {
        let initial = self.assumptions.initial;

        // A violation under the weakest assumptions holds under all others too, so it is preferred.
        let least = Assumptions { initial, nil_read: NilRead::Unknown, failed_cas: FailedCas::NoEffect };
        let least = Self { assumptions: least, ..*self };
        let assumes_more = least.assumptions != self.assumptions;
        if assumes_more && least.judge(operations) == Judgement::NotLinearizable {
            return least.violation(operations);
        }

        // Versions that contradict each other need no search.
        let operations = self.assumptions.apply(operations, self.nil);
        if self.counts_writes
            && let Evidence::Contradiction(window, reason) = evidence(&operations, initial)
        {
            return Some(Violation { window, held: Vec::new(), versions: Some(reason) });
        }

        let window = shortest(&operations, initial, self.budget)?;
        let held = held(&window, self.budget);
        Some(Violation { window, held, versions: None })
    }

    /// The initial value with which the key's history would have an order, if there is one.
    pub fn other_initial(&self, operations: &[Operation]) -> Option<State> {
        let operations = self.assumptions.apply(operations, self.nil);
        let mut left = self.budget;
        match search::within(&operations, &first_states(&operations), &mut left) {
            Found::Order(state) => Some(state),
            Found::NoOrder(_) | Found::Undecided => None,
        }
    }
}

/// What a key may have held when the last operation of a window took effect, among the values that others
/// have written or found.
fn held(window: &Window, budget: u64) -> Vec<State> {
    let mut states: Vec<State> = window.from.into_iter().collect();
    for operation in &window.operations {
        states.extend(operation.request.writes().map(Some));
        states.extend(operation.answer().and_then(|answer| answer.found));
    }
    states.sort_shared();
    states.dedup();

    // The key may have held a state if a read of it, in place of the last operation, leaves an order.
    let initial_states = window.from.map_or_else(|| states.clone(), |state| vec![state]);
    states.retain(|state| {
        let operations = ending_with_read(window, *state);
        let has_order =
            |initial: &State| search::search(&operations, *initial, budget) == Judgement::Linearizable;
        initial_states.iter().any(has_order)
    });
    states
}

/// The operations of a window, with the last one replaced by a read that finds `state`.
fn ending_with_read(window: &Window, state: State) -> Vec<Operation> {
    let mut operations = window.operations.clone();
    for operation in &mut operations {
        if operation.answer().is_some() && operation.returned == window.until {
            operation.request = Request::Read;
            operation.outcome = Outcome::Done(Answer { found: Some(state), written: false, version: None });
        }
    }
    operations
}
