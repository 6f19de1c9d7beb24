//! Knows the paths that Raft's messages take, and finds what stands in them at one moment.
//!
//! A method named `hindering_..` returns the *sources*, the faults and settings, that stand in one path. A
//! method named `ways_to_..` returns the alternative *ways* to a goal, each as the set of sources in it.
//!
//! This file has the calls between two ends, and the quorums. The submodules build on them.

mod clients;
mod elections;
mod heartbeats;
mod replication;

use super::moment::Moment;
use super::sources::Sources;
use super::ways::Ways;
use squall_core::ids::Address;
use squall_core::replica::{Function, Members};
use squall_core::trace::Channel;
use squall_judges::measure::ledger::{Functions, Stretch, functions};

/// The kinds of messages that make up a call. A `Function` is a kind of message, and `Functions` is a set of
/// them with one bit for each.
#[derive(Clone, Copy)]
struct Call {
    request: Functions,
    answer: Functions,
}

/// A leader sends entries.
const ENTRIES: Call = Call {
    request: functions(&[Function::AppendEntries]),
    answer: functions(&[Function::AppendEntriesReply]),
};

/// A leader sends heartbeats.
const HEARTBEATS: Call = Call { request: functions(&[Function::Heartbeat]), answer: ENTRIES.answer };

/// All that a leader sends to its followers.
const FROM_LEADER: Functions = functions(&[
    Function::AppendEntries,
    Function::Heartbeat,
    Function::InstallSnapshot,
    Function::Contact,
    Function::ReadIndexReply,
]);

/// All that followers send to their leader.
const TO_LEADER: Functions = functions(&[
    Function::AppendEntriesReply,
    Function::InstallSnapshotReply,
    Function::ContactReply,
    Function::ReadIndex,
]);

impl Moment<'_> {
    /// The sources that keep a call from reaching its receiver, or the answer from coming back.
    fn hindering_call(&self, caller: Address, callee: Address, call: Call) -> Sources {
        self.sources_between(caller, callee, |stretch| self.hinders_call(stretch, caller, callee, call))
    }

    /// Whether a stretch hinders the request or the answer of a call. A stretch is a time in which one source
    /// hindered one channel, such as a link or a disk.
    fn hinders_call(&self, stretch: &Stretch, caller: Address, callee: Address, call: Call) -> bool {
        self.hinders_message(stretch, caller, callee, call.request)
            || self.hinders_message(stretch, callee, caller, call.answer)
    }

    /// Whether a stretch keeps a message of one of these kinds from being handled by its receiver.
    fn hinders_message(&self, stretch: &Stretch, from: Address, to: Address, kinds: Functions) -> bool {
        let hits_kind = stretch.functions & self.kinds_that_count(kinds) != 0;
        match stretch.channel {
            // The wait and the breaker of a client are noted on its link, but hold up no message under way.
            Channel::Link(..) if stretch.is_wait() || stretch.is_client_breaker() => false,
            Channel::Link(sender, receiver) => sender == from && receiver == to && hits_kind,
            Channel::Inbox(node) => to == node.into() && hits_kind,
            _ => to.as_node().is_some_and(|node| self.history.stops(stretch, node)),
        }
    }

    /// The kinds of messages whose loss may hinder the `awaited` kinds.
    ///
    /// Normally these are just the `awaited` kinds. But software may send no entries while its heartbeats or
    /// snapshots go unanswered. So a lenient view, which counts whatever might hinder, takes all traffic
    /// between a leader and a follower that goes in the same direction.
    fn kinds_that_count(&self, awaited: Functions) -> Functions {
        if self.is_lenient() && awaited & FROM_LEADER != 0 {
            FROM_LEADER
        } else if self.is_lenient() && awaited & TO_LEADER != 0 {
            TO_LEADER
        } else {
            awaited
        }
    }

    /// The ways to a goal that needs a quorum. `ways_with` returns these ways for one membership.
    ///
    /// If no quorum of the present members is unhindered, the memberships that the cluster might have had
    /// count too. Say that n3 was removed from n1, n2 and n3, and then n2 crashed. The ways of n1 are
    /// `{crash}` and `{removal}`, since n1 and n3 were a quorum before.
    fn ways_with_any_members(&self, ways_with: impl Fn(&Members) -> Ways) -> Ways {
        let mut ways = ways_with(self.history.members(self.at));
        if ways.has_clear() {
            return ways;
        }

        // Without a recent change the earlier members would do, so its request stands in their ways.
        for change in self.history.recent_voter_changes(self.at) {
            let earlier_ways = ways_with(change.before);
            ways.add_all_with(&earlier_ways, self.inquiry.admit_stretch(change.request));
        }

        // A learner would be a voter by now if it had caught up, so what holds it back stands in those ways.
        if let Some(promotion) = self.history.pending_promotion(self.at) {
            let holding_back = self.hindering(Channel::Log(promotion.learner));
            if !holding_back.is_empty() {
                ways.add_all_with(&ways_with(&promotion.after), holding_back);
            }
        }

        ways
    }
}
