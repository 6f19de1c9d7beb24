//! Open calls between nodes.
//!
//! The host gives each request a call id, which the reply repeats. A call without an answer at its deadline
//! has failed. That is noticed with the next message to or from the peer, so that calls need no events. A
//! late reply still reaches the replica, because Raft has to tolerate late messages.

use crate::ids::{CallId, RecordId};
use crate::time::Time;
use std::collections::VecDeque;

/// A bit in the call id of an answer that stands for earlier calls too. Real ids never reach it.
const AND_EARLIER: u64 = 1 << 63;

/// The call id in an answer to this call and all earlier ones of its kind.
pub const fn and_earlier(call: CallId) -> CallId {
    CallId(call.0 | AND_EARLIER)
}

/// The open calls to one peer, ordered by id.
///
/// A call that is answered out of order is only marked, and leaves once it is the oldest. Removing it from
/// the middle would make a flood of calls take quadratic time.
#[derive(Clone, Debug, Default)]
pub struct Calls {
    /// The first of these is never marked as answered.
    open: VecDeque<Open>,
    /// Number of calls that are marked as answered.
    marked: usize,
}

#[derive(Clone, Copy, Debug)]
struct Open {
    call: CallId,
    kind: u8,
    deadline: Time,
    sent: RecordId,
    is_answered: bool,
}

impl Calls {
    /// Adds a call. `sent` is the record of its request.
    #[inline]
    pub fn open(&mut self, call: CallId, kind: u8, deadline: Time, sent: RecordId) {
        let open = Open { call, kind, deadline, sent, is_answered: false };
        match self.open.back() {
            // A request that waited for the disk may be sent after a later one.
            Some(last) if last.call > call => {
                let at = self.open.partition_point(|other| other.call < call);
                self.open.insert(at, open);
            }
            _ => self.open.push_back(open),
        }
    }

    /// Number of open calls.
    pub fn len(&self) -> usize {
        self.open.len() - self.marked
    }

    /// Whether there are none.
    pub fn is_empty(&self) -> bool {
        self.open.is_empty()
    }

    /// The deadline of a call, if it is open.
    pub(crate) fn deadline(&self, call: CallId) -> Option<Time> {
        Some(self.open[self.place(call)?].deadline)
    }

    fn place(&self, call: CallId) -> Option<usize> {
        let at = self.open.binary_search_by_key(&call, |open| open.call).ok()?;
        (!self.open[at].is_answered).then_some(at)
    }

    /// Removes an answered call. Returns whether it was open.
    #[inline]
    pub fn answer(&mut self, call: CallId) -> bool {
        // Most answers arrive in order.
        if self.open.pop_front_if(|oldest| oldest.call == call).is_some() {
            self.drop_marked_oldest();
            return true;
        }

        let Some(at) = self.place(call) else { return false };
        self.open[at].is_answered = true;
        self.marked += 1;
        true
    }

    /// Removes the marked calls that no open one precedes.
    #[inline]
    fn drop_marked_oldest(&mut self) {
        while self.marked > 0 && self.open.pop_front_if(|oldest| oldest.is_answered).is_some() {
            self.marked -= 1;
        }
    }

    /// Removes and returns the open calls that an answer to several stands for, in order.
    #[cold]
    pub(crate) fn answer_several(&mut self, answered: CallId) -> Vec<CallId> {
        let last = CallId(answered.0 & !AND_EARLIER);
        let Some(at) = self.place(last).filter(|_| last != answered) else { return Vec::new() };
        let kind = self.open[at].kind;
        let mut those = Vec::new();
        self.open.retain(|open| {
            let is_among_those = !open.is_answered && open.call <= last && open.kind == kind;
            those.extend(is_among_those.then_some(open.call));
            !is_among_those
        });
        self.drop_marked_oldest();
        those
    }

    /// Whether the deadline of the oldest call has passed.
    #[inline]
    pub(crate) fn is_any_late(&self, now: Time) -> bool {
        self.open.front().is_some_and(|oldest| oldest.deadline < now)
    }

    /// Removes the oldest call if its deadline has passed. Returns its id, kind and the record of its
    /// request.
    pub fn expired(&mut self, now: Time) -> Option<(CallId, u8, RecordId)> {
        let oldest = self.open.pop_front_if(|oldest| oldest.deadline < now)?;
        self.drop_marked_oldest();
        Some((oldest.call, oldest.kind, oldest.sent))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::num::NonZeroU64;

    #[test]
    fn a_call_is_answered_once_or_expires_once() {
        let at = Time::from_nanos;
        let sent = RecordId(NonZeroU64::MIN);
        let mut calls = Calls::default();
        calls.open(CallId(1), 7, at(10), sent);
        calls.open(CallId(2), 7, at(20), sent);
        calls.open(CallId(5), 8, at(20), sent);
        assert!(calls.answer(CallId(2)));
        assert!(!calls.answer(CallId(2)), "a duplicated answer");
        assert_eq!(calls.expired(at(10)), None, "an answer at the deadline is in time");
        assert_eq!(calls.expired(at(11)), Some((CallId(1), 7, sent)));
        assert!(!calls.answer(CallId(1)), "a late answer");
        assert_eq!(calls.expired(at(21)), Some((CallId(5), 8, sent)));
        assert_eq!(calls.expired(at(99)), None);
    }

    #[test]
    fn one_answer_may_stand_for_several_calls_of_a_kind() {
        let mut calls = Calls::default();
        for (call, kind) in [(1, 7), (2, 8), (3, 7), (4, 7)] {
            calls.open(CallId(call), kind, Time::from_nanos(10), RecordId(NonZeroU64::MIN));
        }
        assert!(!calls.answer(and_earlier(CallId(3))), "not the id of a single call");
        assert_eq!(calls.answer_several(and_earlier(CallId(3))), [CallId(1), CallId(3)]);
        assert_eq!(calls.answer_several(and_earlier(CallId(3))), [], "a duplicated answer");
        assert_eq!(calls.answer_several(CallId(9)), [], "a late answer");
        assert!(calls.answer(CallId(2)) && calls.answer(CallId(4)));
    }

    #[test]
    fn a_call_that_is_answered_out_of_order_counts_for_nothing() {
        let mut calls = Calls::default();
        for call in 1..=4 {
            calls.open(CallId(call), 7, Time::from_nanos(10), RecordId(NonZeroU64::MIN));
        }
        assert!(calls.answer(CallId(2)) && calls.answer(CallId(4)));
        assert_eq!((calls.len(), calls.deadline(CallId(2))), (2, None));
        assert_eq!(calls.answer_several(and_earlier(CallId(3))), [CallId(1), CallId(3)]);
        assert!(calls.is_empty() && !calls.is_any_late(Time::from_nanos(99)));
    }

    #[test]
    fn calls_may_be_added_out_of_order() {
        let mut calls = Calls::default();
        for call in [3, 1, 2] {
            calls.open(CallId(call), 7, Time::from_nanos(10), RecordId(NonZeroU64::MIN));
        }
        assert!([2, 1, 3].iter().all(|&call| calls.answer(CallId(call))));
    }
}
