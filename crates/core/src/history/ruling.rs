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
        let least = Assumptions { initial, nil_read: NilRead::Unknown, failed_cas: FailedCas::NoEffect };
        let least = Self { assumptions: least, ..*self };
        let assumes_more = least.assumptions != self.assumptions;
        if assumes_more && least.judge(operations) == Judgement::NotLinearizable {
            return least.violation(operations);
        }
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
    let first = window.from.map_or_else(|| states.clone(), |state| vec![state]);
    let is_possible = |state: &State| {
        let found = Outcome::Done(Answer { found: Some(*state), written: false, version: None });
        let instead = |operation: &Operation| {
            let is_last = operation.answer().is_some() && operation.returned == window.until;
            if is_last {
                Operation { request: Request::Read, outcome: found, ..*operation }
            } else {
                *operation
            }
        };
        let operations: Vec<Operation> = window.operations.iter().map(instead).collect();
        first.iter().any(|first| search::search(&operations, *first, budget) == Judgement::Linearizable)
    };
    states.into_iter().filter(is_possible).collect()
}
