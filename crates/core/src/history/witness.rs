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
    let Some(order) = by_version(operations) else { return false };
    let mut open = open_writes(operations);

    // No operation from here on may have returned before this position.
    let mut latest_invocation = 0;
    for Versioned { operation, .. } in order {
        // Open operations have no version. They enter the order where another one finds their value.
        if let Some(found) = operation.answer().and_then(|answer| answer.found) {
            for writer in take_writers(found, state, &mut open) {
                let Some(after) = writer.apply(state) else { return false };
                state = after;
                latest_invocation = latest_invocation.max(writer.invoked);
            }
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

/// A completed operation, with copies of the fields by which it is sorted.
struct Versioned<'a> {
    version: u64,
    written: bool,
    invoked: u64,
    operation: &'a Operation,
}

/// The completed operations in the order of their versions; `None` if one of them has no version.
fn by_version(operations: &[Operation]) -> Option<Vec<Versioned<'_>>> {
    let mut order = Vec::new();
    for operation in operations {
        let Some(answer) = operation.answer() else { continue };
        let version = answer.version?;
        order.push(Versioned { version, written: answer.written, invoked: operation.invoked, operation });
    }
    order.sort_shared_by_key(|done| (done.version, done.written, done.invoked));
    Some(order)
}

/// The open operations that may write, by their value. Of several with the same value, the last is kept.
fn open_writes(operations: &[Operation]) -> BTreeMap<State, &Operation> {
    let open = operations.iter().filter(|operation| operation.is_open());
    open.filter_map(|operation| operation.request.writes().map(|value| (Some(value), operation))).collect()
}

/// The open operations that lead from `state` to `found`, in order. They are removed from `open`.
fn take_writers<'a>(
    found: State,
    state: State,
    open: &mut BTreeMap<State, &'a Operation>,
) -> Vec<&'a Operation> {
    // Walk backwards from the value that was found. A plain write needs nothing before it.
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
