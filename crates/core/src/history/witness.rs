//! Whether the versions in a history give a legal order. That suffices to pass, in the time that sorting
//! takes.
//!
//! Operations are sorted by the version of the key that they found; those that only read a version come
//! before the one that replaced it. The order is legal if each operation found what the one before it has
//! left, and if none comes after one that was invoked only after its return.

use super::{Operation, Request, State};
use crate::collections::SharedSort;
use std::collections::BTreeMap;

/// Whether the order of the versions is legal for a key that initially holds `state`. False also if versions
/// are missing.
pub fn orders(operations: &[Operation], mut state: State) -> bool {
    let done = operations.iter().filter_map(|it| it.answer().map(|answer| (it, answer)));
    let versioned: Option<Vec<_>> = done
        .map(|(it, answer)| answer.version.map(|version| (version, answer.written, it.invoked, it)))
        .collect();
    let Some(mut order) = versioned else { return false };
    order.sort_shared_by_key(|(version, written, invoked, _)| (*version, *written, *invoked));
    let open = operations.iter().filter(|it| it.is_open());
    let mut open: BTreeMap<State, &Operation> =
        open.filter_map(|it| Some((Some(it.request.writes()?), it))).collect();
    // No operation from here on may have returned before this position.
    let mut latest_invocation = 0;
    for (_, _, _, operation) in order {
        let found = operation.answer().and_then(|answer| answer.found);
        for writer in found.map_or_else(Vec::new, |found| take_writers(found, state, &mut open)) {
            let Some(after) = writer.apply(state) else { return false };
            state = after;
            latest_invocation = latest_invocation.max(writer.invoked);
        }
        let Some(after) = operation.apply(state) else { return false };
        if operation.returned < latest_invocation {
            return false;
        }
        state = after;
        latest_invocation = latest_invocation.max(operation.invoked);
    }
    true
}

/// The open operations that lead from `state` to `found`, in order. They are removed from `open`.
fn take_writers<'a>(
    found: State,
    state: State,
    open: &mut BTreeMap<State, &'a Operation>,
) -> Vec<&'a Operation> {
    let mut writers = Vec::new();
    let mut wanted = found;
    while wanted != state
        && let Some(writer) = open.remove(&wanted)
    {
        writers.push(writer);
        let Request::Cas { expected, .. } = writer.request else { break };
        wanted = expected;
    }
    writers.reverse();
    writers
}
