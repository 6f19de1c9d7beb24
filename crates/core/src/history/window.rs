//! The shortest window of operations that can't be ordered.

use super::contradiction::find_contradiction;
use super::problem::{Act, acts, relevant};
use super::search::{Found, within};
use super::{Operation, Outcome, State};
use crate::collections::SharedSort;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Operations on one key that can't be ordered.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    /// The operations, in the order of their invocations.
    pub operations: Vec<Operation>,
    /// What the key holds before them; `None` if they can't be ordered whatever it holds.
    pub from: Option<State>,
    /// The position at which this was certain.
    pub until: u64,
    /// Whether the steps ran out before the shortest window was found.
    pub may_be_shorter: bool,
}

/// The steps of all looks together, as a multiple of those of one look.
const LOOKS: u64 = 8;

/// The shortest window in the history of a key that initially holds `state`. A look at a part may take
/// `budget` steps, and all looks together eight times as many. `None` if no single look shows that there is
/// no order.
///
/// A window that has no order whatever the key initially holds is preferred. First the operations after the
/// first return that can't be ordered are cut off, then the beginning. Last, parts of decreasing size are
/// removed as long as the rest has no order. If the steps run out, the window found up to then is returned.
pub fn shortest(operations: &[Operation], state: State, budget: u64) -> Option<Window> {
    let mut looks = Looks { each: budget, left: budget.saturating_mul(LOOKS), gave_up: false };
    let states = first_states(operations);
    if let Some(contradiction) = find_contradiction(operations, &states) {
        let until = contradiction.until(operations);
        let both = [contradiction.overwritten_by, Some(contradiction.finder)];
        let operations = both.into_iter().flatten().map(|at| operations[at]).collect();
        return Some(Window { operations, from: None, until, may_be_shorter: false });
    }
    let any = looks.fails(operations, &states).map(|until| (None, until));
    let given = looks.fails(operations, &[state]).map(|until| (Some(state), until));
    // If this is certain at the same position whatever the key initially holds, knowing what it holds may
    // need fewer operations.
    let given = given.filter(|(_, until)| any.is_none_or(|(_, first)| first == *until));
    let windows = any.into_iter().chain(given).map(|(from, until)| {
        let operations = before(operations, until);
        let mut window = Window { operations, from, until, may_be_shorter: false };
        if from.is_none() {
            window.operations = without_beginning(&window.operations, &mut looks);
        }
        window.operations = relevant(&window.operations);
        window.thin_out(&mut looks);
        window
    });
    let shortest = windows.min_by_key(|window| window.operations.len())?;
    Some(Window { may_be_shorter: looks.gave_up, ..shortest })
}

/// Looks at parts of a history, within a number of steps.
struct Looks {
    each: u64,
    left: u64,
    /// Whether a look ran out of steps.
    gave_up: bool,
}

impl Looks {
    /// Where a look shows that there is no order on a key that initially holds one of `states`.
    fn fails(&mut self, part: &[Operation], states: &[State]) -> Option<u64> {
        let may_take = self.each.min(self.left);
        let mut left = may_take;
        let found = within(part, states, &mut left);
        self.left -= may_take - left;
        match found {
            Found::NoOrder(until) => Some(until),
            Found::Order(_) => None,
            Found::Undecided => {
                self.gave_up = true;
                None
            }
        }
    }
}

/// The initial states that make a difference: those that an operation needs which may come before every
/// write, and one that no operation needs.
pub(super) fn first_states(operations: &[Operation]) -> Vec<State> {
    let acts = acts(operations);
    let writes = acts.iter().filter(|(act, _)| act.writes().is_some());
    let first_write = writes.map(|(_, it)| it.latest()).min().unwrap_or(u64::MAX);
    let needed: BTreeSet<State> = acts.iter().filter_map(|(act, _)| act.needs()).collect();
    let other = std::iter::once(None).chain((0..).map(Some)).find(|state| !needed.contains(state));
    let early = acts.iter().filter(|(act, it)| it.invoked < first_write && !matches!(act, Act::Miss(_)));
    let early: BTreeSet<State> = early.filter_map(|(act, _)| act.needs()).chain(other).collect();
    early.into_iter().collect()
}

/// The operations that had begun at this position, in order.
fn before(operations: &[Operation], until: u64) -> Vec<Operation> {
    let begun = operations.iter().filter(|it| it.invoked <= until && it.outcome != Outcome::Failed);
    let mut operations: Vec<Operation> = begun.copied().collect();
    operations.sort_shared_by_key(|it| it.invoked);
    operations
}

/// The shortest part at the end that has no order whatever the key holds before it. Returns everything if the
/// steps run out.
fn without_beginning(operations: &[Operation], looks: &mut Looks) -> Vec<Operation> {
    // An operation under way at the beginning of the part may have taken effect before it. So it counts as
    // open, and what it found is ignored.
    let last = |many: usize| -> Vec<Operation> {
        let position = operations[operations.len() - many].invoked;
        let later = operations.iter().filter(|it| it.latest() > position);
        later
            .map(|it| if it.invoked < position { Operation { outcome: Outcome::Open, ..*it } } else { *it })
            .collect()
    };
    let mut fails = |many: usize| {
        let part = last(many);
        looks.fails(&part, &first_states(&part)).is_some()
    };
    // The earlier a part begins, the harder it is to order: so a binary search works.
    let mut enough = 1;
    while enough < operations.len() && !fails(enough) {
        enough = (2 * enough).min(operations.len());
    }
    let mut too_few = enough / 2;
    while too_few + 1 < enough {
        let middle = too_few.midpoint(enough);
        if fails(middle) {
            enough = middle;
        } else {
            too_few = middle;
        }
    }
    last(enough)
}

impl Window {
    fn fails(&self, operations: &[Operation], looks: &mut Looks) -> bool {
        let states = self.from.map_or_else(|| first_states(operations), |state| vec![state]);
        looks.fails(operations, &states).is_some()
    }

    /// Removes operations as long as the rest can't be ordered: large parts first, single ones at last.
    fn thin_out(&mut self, looks: &mut Looks) {
        let mut size = self.operations.len();
        while size > 0 {
            let many = self.operations.len();
            let mut end = many;
            while end > 0 {
                let part = end.saturating_sub(size)..end;
                end = part.start;
                let thinner = without(&self.operations, part);
                if thinner.len() < self.operations.len() && self.fails(&thinner, looks) {
                    self.operations = thinner;
                }
            }
            if size > 1 || self.operations.len() == many {
                size /= 2;
            }
        }
    }
}

/// These operations without those in `part`, except writes that a remaining operation may need. Removing a
/// write that none needs can't make the rest harder to order.
pub(super) fn without(operations: &[Operation], part: Range<usize>) -> Vec<Operation> {
    let mut needed = Needed::by(operations);
    let mut left: Vec<Operation> = Vec::with_capacity(operations.len());
    let (finding, writing): (Vec<_>, Vec<_>) =
        operations.iter().enumerate().rev().partition(|(_, it)| it.only_finds());
    // Operations that only find come first, so that the writes that only they need can go too.
    for (number, operation) in finding.into_iter().chain(writing) {
        if part.contains(&number) && (operation.only_finds() || !needed.is_met_by(operation)) {
            needed.leave_out(number, operation);
        } else {
            left.push(*operation);
        }
    }
    left.sort_shared_by_key(|it| it.invoked);
    left
}

/// What operations need, each with the span in which the required write was under way.
///
/// The write began before the operation ended. It was not over before the start of another write that ended
/// before the operation began: that one would have replaced its value.
#[derive(Default)]
struct Needed {
    /// By the state that is needed.
    states: BTreeMap<State, Vec<(usize, Range<u64>)>>,
    /// By the state that must not be there.
    others: BTreeMap<State, Vec<(usize, Range<u64>)>>,
}

impl Needed {
    fn by(operations: &[Operation]) -> Self {
        // For the return of each write: the last invocation among the writes that had returned by then.
        let writes = operations.iter().filter(|it| it.answer().is_some_and(|answer| answer.written));
        let mut begun: Vec<(u64, u64)> = writes.map(|it| (it.returned, it.invoked)).collect();
        begun.sort_shared();
        let mut last = 0;
        for (_, invoked) in &mut begun {
            last = last.max(*invoked);
            *invoked = last;
        }
        let mut needed = Self::default();
        for (number, operation) in operations.iter().enumerate() {
            let Some(all) = needed.like(operation) else { continue };
            let over = begun.partition_point(|(returned, _)| *returned < operation.invoked);
            let since = over.checked_sub(1).map_or(0, |at| begun[at].1);
            all.push((number, since..operation.latest()));
        }
        needed
    }

    /// The list for operations that need the same as this one.
    fn like(&mut self, operation: &Operation) -> Option<&mut Vec<(usize, Range<u64>)>> {
        match Act::from_operation(operation)? {
            Act::Find(state) | Act::Swap(state, _) => Some(self.states.entry(state).or_default()),
            Act::Miss(state) => Some(self.others.entry(state).or_default()),
            Act::Write(_) | Act::Never => None,
        }
    }

    fn leave_out(&mut self, number: usize, operation: &Operation) {
        if let Some(all) = self.like(operation) {
            all.retain(|(it, _)| *it != number);
        }
    }

    /// Whether a remaining operation may need this write.
    fn is_met_by(&self, write: &Operation) -> bool {
        let state = write.request.writes();
        let others = self.others.iter().filter(|(other, _)| **other != state).map(|(_, all)| all);
        let mut all = self.states.get(&state).into_iter().chain(others).flatten();
        all.any(|(_, span)| write.latest() > span.start && write.invoked < span.end)
    }
}
