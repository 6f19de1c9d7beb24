//! Requests of other nodes without an answer yet.
//!
//! If a replica answers in the step that handles the request, the host knows which call the answer belongs
//! to. If it answers later, for example after a write, only the order tells.

use crate::ids::{CallId, NodeId, WriteId};
use crate::replica::{Function, Traffic};
use std::collections::VecDeque;

/// Maximum number of requests kept. Some never get an answer, such as those of candidates that a server
/// ignores.
const MOST: usize = 1 << 10;

/// The requests without an answer, in order of arrival.
#[derive(Clone, Debug, Default)]
pub struct Owed(VecDeque<Request>);

/// A request that was not answered in its step.
#[derive(Clone, Copy, Debug)]
pub struct Request {
    /// The sender.
    pub from: NodeId,
    /// The call id.
    pub call: CallId,
    /// The function asked for.
    pub function: Option<Function>,
    /// The last write of its step, if any. The answer has to wait for it.
    pub write: Option<WriteId>,
}

impl Owed {
    /// Whether every request was answered.
    #[inline]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds a request. Drops the oldest one if there are too many.
    pub fn keep(&mut self, request: Request) {
        if self.0.len() == MOST {
            self.0.pop_front();
        }
        self.0.push_back(request);
    }

    /// Removes the requests that an answer to this node belongs to: the oldest that fits and, for the last
    /// answer of a step, all others whose writes are durable, because one answer may stand for several.
    /// `answers` is the number of such answers left in the step, including this one. Returns the latest of
    /// these calls, and whether there are others.
    pub fn settle(
        &mut self,
        to: NodeId,
        function: Option<Function>,
        durable: WriteId,
        answers: usize,
    ) -> Option<(CallId, bool)> {
        let fits = |request: &Request| request.from == to && is_answer(function, request.function);
        let is_ready = |request: &&Request| request.write.is_none_or(|write| write <= durable);
        let ready = self.0.iter().filter(|request| fits(request)).take_while(is_ready).count();
        let mut left = (ready + 1).saturating_sub(answers).max(1);
        let (mut latest, mut count) = (None, 0);
        self.0.retain(|request| {
            let is_settled = left > 0 && fits(request);
            if is_settled {
                (latest, left, count) = (latest.max(Some(request.call)), left - 1, count + 1);
            }
            !is_settled
        });
        latest.map(|call| (call, count > 1))
    }
}

/// Whether a message with one function may answer a request with another. A message without a function may
/// answer any.
pub fn is_answer(answer: Option<Function>, request: Option<Function>) -> bool {
    let subject = |function: Function| match function.traffic() {
        Some(Traffic::Entries | Traffic::Heartbeats | Traffic::Snapshots) => Some(Traffic::Answers),
        traffic => traffic,
    };
    answer.is_none_or(|answer| request.is_none_or(|request| subject(answer) == subject(request)))
}

#[cfg(test)]
mod tests {
    use super::*;

    const APPEND: Option<Function> = Some(Function::AppendEntries);
    const REPLY: Option<Function> = Some(Function::AppendEntriesReply);

    /// Calls 1 to 4 of node 1, each with the write of the same number.
    fn owed() -> Owed {
        let mut owed = Owed::default();
        for call in 1..=4 {
            let write = Some(WriteId(call));
            owed.keep(Request { from: NodeId(1), call: CallId(call), function: APPEND, write });
        }
        owed
    }

    #[test]
    fn single_answers_belong_to_requests_in_order() {
        let mut owed = owed();
        let settled = [2, 1].map(|answers| owed.settle(NodeId(1), REPLY, WriteId(2), answers));
        assert_eq!(settled, [Some((CallId(1), false)), Some((CallId(2), false))]);
        assert_eq!(owed.settle(NodeId(1), REPLY, WriteId(3), 1), Some((CallId(3), false)));
    }

    #[test]
    fn one_answer_may_stand_for_all_requests_with_durable_writes() {
        let mut owed = owed();
        assert_eq!(owed.settle(NodeId(1), REPLY, WriteId(3), 1), Some((CallId(3), true)));
        assert_eq!(
            owed.settle(NodeId(1), REPLY, WriteId(3), 1),
            Some((CallId(4), false)),
            "before its write is durable"
        );
        assert_eq!(owed.settle(NodeId(1), REPLY, WriteId(9), 1), None);
        assert!(owed.is_empty());
    }

    #[test]
    fn an_answer_fits_only_requests_of_its_receiver_and_kind() {
        let mut owed = owed();
        assert_eq!(owed.settle(NodeId(2), REPLY, WriteId(9), 1), None);
        assert_eq!(owed.settle(NodeId(1), Some(Function::RequestVoteReply), WriteId(9), 1), None);
        assert_eq!(owed.settle(NodeId(1), None, WriteId(1), 1), Some((CallId(1), false)));
        assert!(is_answer(REPLY, Some(Function::InstallSnapshot)) && is_answer(REPLY, None));
    }

    #[test]
    fn the_number_of_unanswered_requests_is_bounded() {
        let mut owed = Owed::default();
        for call in 0..2 * MOST as u64 {
            owed.keep(Request { from: NodeId(1), call: CallId(call), function: None, write: None });
        }
        assert_eq!(owed.0.len(), MOST);
    }
}
