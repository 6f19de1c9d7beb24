//! Sorting events that are not in the order of their lines, as in a file joined from those of several
//! clients.

use super::event::{Event, EventType};
use super::mistake::Mistake;
use squall_core::collections::SharedSort;
use std::collections::BTreeSet;

/// Sorts events by `:index`, or by `:time` if not all have different indexes. Returns a warning if that is
/// not the order of their lines.
pub(super) fn sort(events: &mut [Event]) -> Option<Mistake> {
    if events.iter().all(|event| event.index.is_some()) {
        let at = first_out_of_order(events, |event| event.index)?;
        let mut indexes: Vec<Option<i64>> = events.iter().map(|event| event.index).collect();
        indexes.sort_shared();
        if indexes.windows(2).all(|pair| pair[0] != pair[1]) {
            let warning = warning(events, at, "index");
            events.sort_shared_by_key(|event| event.index);
            return Some(warning);
        }
    }
    if events.iter().any(|event| event.time.is_none()) {
        return None;
    }
    let at = first_out_of_order(events, |event| event.time)?;
    let warning = warning(events, at, "time");
    events.sort_shared_by_key(|event| event.time);
    for at_once in events.chunk_by_mut(|one, other| one.time == other.time) {
        put_invocations_first(at_once);
    }
    Some(warning)
}

/// The first event that comes after a later one.
fn first_out_of_order<T: Ord>(events: &[Event], order: impl Fn(&Event) -> T) -> Option<usize> {
    events.windows(2).position(|pair| order(&pair[0]) > order(&pair[1])).map(|before| before + 1)
}

/// Orders events of the same time, of which the real order is unknown: invocations come before returns,
/// except that a process's next operation comes after the return of its last.
fn put_invocations_first(events: &mut [Event]) {
    let mut ended = BTreeSet::new();
    events.sort_by_cached_key(|event| match event.event_type {
        EventType::Invoke(_) => ended.contains(&event.process),
        EventType::Return(_) => {
            ended.insert(event.process);
            true
        }
    });
}

fn warning(events: &[Event], at: usize, by: &str) -> Mistake {
    let (before, event) = (events[at - 1].place, events[at].place);
    let message = format!("the lines are not in the order of :{by}, so operations are sorted by it");
    let help = format!("sort the lines by :{by} to avoid this warning");
    Mistake::with_message(event, message).help(help).beside(before, "comes later")
}
