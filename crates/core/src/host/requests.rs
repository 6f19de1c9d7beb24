//! Requests of clients without an answer yet.

use crate::ids::{Address, CallId, Index, RequestId, Term};

/// The client and call to answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Asker {
    pub(super) client: Address,
    pub(super) call: CallId,
}

/// A request with a log entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Pending {
    pub(super) index: Index,
    pub(super) term: Term,
    pub(super) request: RequestId,
    pub(super) asker: Asker,
}

/// Requests that the replica has not decided on, and those that wait for their entry to be applied.
///
/// - `waiting` is ordered by index, then term: a node that leads again may use an index a second time.
#[derive(Clone, Debug, Default)]
pub(super) struct Requests {
    last: RequestId,
    undecided: Vec<(RequestId, Asker)>,
    waiting: std::collections::VecDeque<Pending>,
}

impl Requests {
    /// Numbers a request. `asker` will be answered, if there is one.
    #[inline]
    pub(super) fn number(&mut self, asker: Option<Asker>) -> RequestId {
        self.last = self.last.next();
        self.undecided.extend(asker.map(|asker| (self.last, asker)));
        self.last
    }

    /// Removes a request that the replica has decided on, and returns who asked.
    #[inline]
    pub(super) fn take_asker(&mut self, request: RequestId) -> Option<Asker> {
        let at = self.undecided.iter().rposition(|(undecided, _)| *undecided == request)?;
        Some(self.undecided.swap_remove(at).1)
    }

    /// Keeps a request until its entry is applied.
    pub(super) fn wait_for_entry(&mut self, pending: Pending) {
        let key = |pending: &Pending| (pending.index, pending.term);
        if self.waiting.back().is_none_or(|last| key(last) < key(&pending)) {
            return self.waiting.push_back(pending);
        }
        let at = self.waiting.partition_point(|other| key(other) < key(&pending));
        self.waiting.insert(at, pending);
    }

    /// Removes the next request whose entry has an index up to `applied`. Another entry may have taken its
    /// place.
    #[inline]
    pub(super) fn take_decided_by(&mut self, applied: Index) -> Option<Pending> {
        self.waiting.pop_front_if(|pending| pending.index <= applied)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ids::ClientId;

    #[test]
    fn requests_are_answered_by_index_and_term() {
        let asker = |call| Asker { client: ClientId(1).into(), call: CallId(call) };
        let mut requests = Requests::default();
        for (index, term) in [(5, 1), (6, 1), (5, 3)] {
            let request = requests.number(Some(asker(index * 10 + term)));
            let asker = requests.take_asker(request).expect("proposed");
            requests.wait_for_entry(Pending { index: Index(index), term: Term(term), request, asker });
        }
        assert_eq!(requests.take_decided_by(Index(4)), None);
        let calls: Vec<u64> =
            std::iter::from_fn(|| requests.take_decided_by(Index(6))).map(|p| p.asker.call.0).collect();
        assert_eq!(calls, [51, 53, 61]);
    }

    #[test]
    fn a_request_without_asker_is_answered_to_nobody() {
        let mut requests = Requests::default();
        let request = requests.number(None);
        assert_eq!(requests.take_asker(request), None);
    }
}
