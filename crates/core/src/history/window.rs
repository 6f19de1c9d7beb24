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
    // A plain contradiction needs no search, and at most two operations to show it.
    let states = first_states(operations);
    if let Some(contradiction) = find_contradiction(operations, &states) {
        let until = contradiction.until(operations);
        let both = [contradiction.overwritten_by, Some(contradiction.finder)];
        let operations = both.into_iter().flatten().map(|at| operations[at]).collect();
        return Some(Window { operations, from: None, until, may_be_shorter: false });
    }

    let mut looks = Looks { each: budget, left: budget.saturating_mul(LOOKS), gave_up: false };
    let fails_from_any = looks.fails(operations, &states);
    let fails_from_given = looks.fails(operations, &[state]);

    let mut windows = Vec::new();
    if let Some(until) = fails_from_any {
        windows.push(Window::cut_out(operations, None, until, &mut looks));
    }
    // If both fail at the same position, knowing what the key initially holds may need fewer operations.
    if let Some(until) = fails_from_given
        && fails_from_any.is_none_or(|other| other == until)
    {
        windows.push(Window::cut_out(operations, Some(state), until, &mut looks));
    }

    let shortest = windows.into_iter().min_by_key(|window| window.operations.len())?;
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

    // Once a write is over, no operation that begins can see the initial state.
    let writes = acts.iter().filter(|(act, _)| act.writes().is_some());
    let first_write_end = writes.map(|(_, write)| write.latest()).min().unwrap_or(u64::MAX);
    let mut states = BTreeSet::new();
    for &(act, operation) in &acts {
        if operation.invoked < first_write_end
            && let Act::Find(state) | Act::Swap(state, _) = act
        {
            states.insert(state);
        }
    }

    // All states that no operation needs are alike, so the first one stands for them.
    let needed: BTreeSet<State> = acts.iter().filter_map(|(act, _)| act.needs()).collect();
    let mut candidates = std::iter::once(None).chain((0..).map(Some));
    states.extend(candidates.find(|state| !needed.contains(state)));
    states.into_iter().collect()
}

/// The operations that had begun at this position, in order.
fn before(operations: &[Operation], until: u64) -> Vec<Operation> {
    let counts = |operation: &Operation| operation.invoked <= until && operation.outcome != Outcome::Failed;
    let mut begun: Vec<Operation> = operations.iter().copied().filter(counts).collect();
    begun.sort_shared_by_key(|operation| operation.invoked);
    begun
}

/// The shortest part at the end that has no order whatever the key holds before it. Returns everything if the
/// steps run out.
fn without_beginning(operations: &[Operation], looks: &mut Looks) -> Vec<Operation> {
    let mut fails = |many: usize| {
        let part = last_part(operations, many);
        looks.fails(&part, &first_states(&part)).is_some()
    };

    // Short parts are cheap to look at, so the length doubles until a part fails.
    let mut enough = 1;
    while enough < operations.len() && !fails(enough) {
        enough = (2 * enough).min(operations.len());
    }

    // The earlier a part begins, the harder it is to order: so a binary search works.
    let mut too_few = enough / 2;
    while too_few + 1 < enough {
        let middle = too_few.midpoint(enough);
        if fails(middle) {
            enough = middle;
        } else {
            too_few = middle;
        }
    }
    last_part(operations, enough)
}

/// The last `many` operations, and the earlier ones that are under way when these begin.
fn last_part(operations: &[Operation], many: usize) -> Vec<Operation> {
    let start = operations[operations.len() - many].invoked;
    let mut part = Vec::new();
    for operation in operations.iter().filter(|operation| operation.latest() > start) {
        // An operation under way at the start may have taken effect before it. So it counts as open, and
        // what it found is ignored.
        let outcome = if operation.invoked < start { Outcome::Open } else { operation.outcome };
        part.push(Operation { outcome, ..*operation });
    }
    part
}

impl Window {
    /// Cuts down a history that has no order up to the position `until`.
    fn cut_out(history: &[Operation], from: Option<State>, until: u64, looks: &mut Looks) -> Self {
        // A window that relies on the initial state has to keep the beginning.
        let mut operations = before(history, until);
        if from.is_none() {
            operations = without_beginning(&operations, looks);
        }

        let mut window = Self { operations: relevant(&operations), from, until, may_be_shorter: false };
        window.thin_out(looks);
        window
    }

    /// Whether a look shows that these operations, in place of the window's, have no order.
    fn fails(&self, operations: &[Operation], looks: &mut Looks) -> bool {
        let states = self.from.map_or_else(|| first_states(operations), |state| vec![state]);
        looks.fails(operations, &states).is_some()
    }

    /// Removes operations as long as the rest can't be ordered: large parts first, single ones at last.
    fn thin_out(&mut self, looks: &mut Looks) {
        let mut size = self.operations.len();
        while size > 0 {
            // Go backwards, so that a removal does not move the parts that are still to be tried.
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

            // Single operations are tried again until none can go.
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

    // Operations that only find come first, so that the writes that only they need can go too.
    let (finding, writing): (Vec<_>, Vec<_>) =
        operations.iter().enumerate().rev().partition(|(_, operation)| operation.only_finds());
    for (number, operation) in finding.into_iter().chain(writing) {
        if part.contains(&number) && (operation.only_finds() || !needed.is_met_by(operation)) {
            needed.leave_out(number, operation);
        } else {
            left.push(*operation);
        }
    }

    left.sort_shared_by_key(|operation| operation.invoked);
    left
}

/// What operations need, each with the span in which the required write was under way.
///
/// The write began before the operation ended. It was not over before the start of another write that ended
/// before the operation began: that one would have replaced its value.
#[derive(Default)]
struct Needed {
    /// By the state that is needed.
    states: BTreeMap<State, Vec<Need>>,
    /// By the state that must not be there.
    others: BTreeMap<State, Vec<Need>>,
}

/// One operation's need for a write.
struct Need {
    /// The index of the operation.
    number: usize,
    /// The write has to overlap this span.
    span: Range<u64>,
}

impl Needed {
    fn by(operations: &[Operation]) -> Self {
        // For the return of each write: the last invocation among the writes that had returned by then.
        let writes =
            operations.iter().filter(|operation| operation.answer().is_some_and(|answer| answer.written));
        let mut begun: Vec<(u64, u64)> = writes.map(|write| (write.returned, write.invoked)).collect();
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
            let since = begun[..over].last().map_or(0, |(_, invoked)| *invoked);
            all.push(Need { number, span: since..operation.latest() });
        }
        needed
    }

    /// The list for operations that need the same as this one.
    fn like(&mut self, operation: &Operation) -> Option<&mut Vec<Need>> {
        match Act::from_operation(operation)? {
            Act::Find(state) | Act::Swap(state, _) => Some(self.states.entry(state).or_default()),
            Act::Miss(state) => Some(self.others.entry(state).or_default()),
            Act::Write(_) | Act::Never => None,
        }
    }

    fn leave_out(&mut self, number: usize, operation: &Operation) {
        if let Some(all) = self.like(operation) {
            all.retain(|need| need.number != number);
        }
    }

    /// Whether a remaining operation may need this write.
    fn is_met_by(&self, write: &Operation) -> bool {
        let state = write.request.writes();
        let overlaps = |need: &Need| write.latest() > need.span.start && write.invoked < need.span.end;

        // The write may serve an operation that found its value, or one that missed any other value.
        if self.states.get(&state).is_some_and(|needs| needs.iter().any(overlaps)) {
            return true;
        }
        self.others.iter().any(|(missed, needs)| *missed != state && needs.iter().any(overlaps))
    }
}
