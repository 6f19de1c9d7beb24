//! What keeps clients from getting an operation done at one moment.
//!
//! An operation needs two things: the request has to reach the leader, and the leader has to do the work.
//!
//! `Sources` is a set of faults and settings. `Ways` are the alternative routes to a goal, each as the set of
//! sources that stand in it; they are *blocked* if a source stands in each. `one.and(other)` gives the ways
//! to reach both goals.

use super::Call;
use crate::blame::moment::Moment;
use crate::blame::period::{Period, before, divide, half, quarter};
use crate::blame::sources::Sources;
use crate::blame::stretches::Stretches;
use crate::blame::ways::Ways;
use squall_core::ids::{Address, ClientId, NodeId};
use squall_core::replica::Function;
use squall_core::time::Time;
use squall_core::trace::{Channel, Setting};
use squall_judges::measure::ledger::{Functions, Stretch, functions};

/// A client asks for an operation.
///
/// A `Function` is a kind of message, and the answer to a client is none of these kinds. It gets a bit that
/// no kind has, so that only a hindrance of all messages affects it.
const REQUESTS: Call = Call { request: functions(&[Function::Propose]), answer: 1 << (Functions::BITS - 1) };

/// A request is taken to be under way for the minimum election timeout divided by this number.
const TRANSITS_PER_TIMEOUT: u64 = 8;

impl Moment<'_> {
    /// The ways for one of these clients to get an operation done by this leader. The clients are sorted.
    /// Without clients, only the leader's work is awaited.
    ///
    /// Say that the leader's state machine is stalled, and that client 1 is cut off. For client 1 alone the
    /// way is `{stall, cut}`. With a client 2 that reaches the leader, it is only `{stall}`.
    pub(crate) fn ways_to_serve(&self, leader: NodeId, clients: &[ClientId]) -> Ways {
        let work = self.ways_to_do_operation(leader);
        if clients.is_empty() {
            return work;
        }

        // Collect what stops the clients that can't reach the leader. A client that can reach it adds no way,
        // since it was not served either. If the leader's work is hindered, that alone explains why.
        let mut requests = Ways::NONE;
        for client in clients {
            let to_leader = self.ways_to_reach_leader(*client, leader);
            if to_leader.are_blocked() {
                requests.add_all(&to_leader);
            } else if work.are_blocked() {
                return work;
            }
        }
        if work.are_blocked() {
            return work.and(&requests);
        }

        // The leader could serve. Clients that could reach it may be waiting for an earlier answer instead.
        for wait in self.client_waits() {
            let Channel::Link(from, _) = wait.channel else { continue };
            let Some(client) = from.as_client() else { continue };
            if clients.binary_search(&client).is_ok()
                && !self.ways_to_reach_leader(client, leader).are_blocked()
            {
                requests.add_all(&self.ways_to_end_wait(wait));
            }
        }
        requests
    }

    /// The ways for a node to serve clients if it led: it has to take their requests in, and do the work.
    pub(crate) fn ways_to_serve_as_leader(&self, node: NodeId) -> Ways {
        let at_inbox = self.sources_at(node, |stretch| {
            let hits_requests = stretch.functions & REQUESTS.request != 0;
            stretch.channel == Channel::Inbox(node) && hits_requests
        });
        self.ways_to_do_operation(node).and(&Ways::one(at_inbox))
    }

    /// The ways for a leader to do an operation that has reached it: it takes the command, commits it and
    /// applies it.
    fn ways_to_do_operation(&self, leader: NodeId) -> Ways {
        let mut at_leader =
            self.hindering(Channel::StateMachine(leader)) | self.hindering(Channel::Commands(leader));
        if self.is_lenient() {
            at_leader |= self.hindering(Channel::Log(leader));
        }

        // A leader that was removed or demoted may refuse commands. Blame the latest change of the voters.
        if !self.history.members(self.at).voters.contains(leader)
            && let Some(change) = self.history.recent_voter_changes(self.at).first()
        {
            at_leader |= self.inquiry.admit_stretch(change.request);
        }

        self.ways_to_commit(leader).and(&Ways::one(at_leader)).and(&self.ways_past_handover(leader))
    }

    /// The ways for clients not to be held up by a handover of this leader: nobody asks for one, or the
    /// successor takes over.
    fn ways_past_handover(&self, leader: NodeId) -> Ways {
        // A leadership transfer is recorded on the leader's `Role`, with the source that asked for it.
        let mut ways = Ways::one(self.hindering(Channel::Role(leader)));
        if !ways.are_blocked() {
            return ways;
        }

        // A takeover that nothing hinders is no clear way, since clients still wait while it goes on.
        if let Some(successor) = self.history.successor(self.at) {
            let hindering_takeover = self.hindering_takeover(leader, successor);
            if !hindering_takeover.is_empty() {
                ways.add(hindering_takeover);
            }
        }
        ways
    }

    /// The ways for a client's request to reach the leader, and for the answer to come back.
    fn ways_to_reach_leader(&self, client: ClientId, leader: NodeId) -> Ways {
        let address = Address::from(client);
        let Some(endpoints) = self.history.endpoints(client).filter(|nodes| !nodes.contains(leader)) else {
            return self.ways_past_breaker(address, leader, self.hindering_request(address, leader));
        };

        // The client may ask only followers. Unless these forward requests, that setting is in its way.
        let mut ways = Ways::NONE;
        for follower in endpoints.iter() {
            if self.history.plan.cluster.rpc.forward {
                let under_way = self.hindering_forwarded_request(address, follower, leader);
                ways.add_all(&self.ways_past_breaker(address, follower, under_way));
            } else {
                let link = Channel::Link(address, follower.into());
                ways.add(self.inquiry.admit_setting(Setting::Endpoints, link, Time::ZERO));
            }
        }
        ways
    }

    /// The ways for a client to send a request to a node, if these sources would hinder it `under_way`.
    ///
    /// Say that a pause made calls fail and is over, but the client's breaker is still open. The client would
    /// ask without the breaker, and also without the pause. So this returns `{breaker}` and `{pause}`.
    fn ways_past_breaker(&self, client: Address, node: NodeId, under_way: Sources) -> Ways {
        // A breaker does no harm while the request would fail anyway.
        let model = self
            .history
            .plan
            .clients
            .as_ref()
            .filter(|model| model.breaker.is_some() && under_way.is_empty());
        let Some((model, open)) = model.and_then(|model| Some((model, self.open_breaker(client, node)?)))
        else {
            return Ways::one(under_way);
        };
        let mut ways = Ways::one(self.inquiry.admit_stretch(open));

        // Look at the call that opened it: when it was sent, while the client waited, and when it failed.
        let patience = model.retry_after.unwrap_or(model.timeout);
        let view = self.ignoring_delays_below(quarter(patience));
        for earlier in [before(open.from, patience), before(open.from, half(patience)), open.from] {
            let then = view.ways_to_get_answer_at(earlier, client, node);
            if then.are_blocked() {
                ways.add_all(&then);
                break;
            }
        }
        ways
    }

    /// The blocked ways in which a client could have got the answer for which it waits in vain; no way if
    /// nothing explains the wait. `wait` is on the link from the client to the node that it asked.
    ///
    /// Say that a cut swallowed a request to n2 and has healed, while the client still waits for its timeout.
    /// This returns `{cut}`.
    fn ways_to_end_wait(&self, wait: &Stretch) -> Ways {
        let Channel::Link(client, to) = wait.channel else { return Ways::NONE };
        let Some(node) = to.as_node() else { return Ways::NONE };

        let now = self.ways_to_get_answer(client, node);
        if now.are_blocked() {
            return now;
        }

        // A request that was lost stays lost when the fault is over. So look at the time at which it was
        // sent, and at a time at which it was under way.
        let sent = wait.from.max(before(self.at, wait.longest));
        let under_way = sent + divide(self.history.min_election_timeout(), TRANSITS_PER_TIMEOUT);
        for earlier in [sent, under_way.min(self.at)] {
            let then = self.ways_to_get_answer_at(earlier, client, node);
            if then.are_blocked() {
                return then;
            }
        }

        // The request has arrived, and a write would have been done. So it is a read that waits for the node.
        if self.history.reads_wait_at_followers() && !self.history.leads(node, self.at) {
            let behind = self.hindering(Channel::Log(node)) | self.hindering(Channel::StateMachine(node));
            return Ways::one(behind).only_if_blocked();
        }
        Ways::NONE
    }

    /// Like [`Self::ways_to_get_answer`], but at an earlier time.
    fn ways_to_get_answer_at(&self, at: Time, client: Address, node: NodeId) -> Ways {
        // Other nodes matter only if the node that was asked leads or forwards.
        let needs_peers = self.history.plan.cluster.rpc.forward || self.history.leads(node, at);
        let matters = |stretch: &Stretch| match stretch.channel {
            Channel::Link(from, to) if from == client || to == client => !stretch.is_wait(),
            Channel::Link(from, to) => needs_peers && from.as_node().is_some() && to.as_node().is_some(),
            channel => needs_peers || channel.node() == Some(node),
        };
        let stretches = Stretches::new(self.history, Period::instant(at), matters);

        self.inquiry.look_at(at, &stretches, self.strictness, |earlier| {
            earlier.ignoring_delays_below(self.min_delay).ways_to_get_answer(client, node)
        })
    }

    /// The ways for a client to get an answer from the node that it has asked.
    fn ways_to_get_answer(&self, client: Address, node: NodeId) -> Ways {
        let refusing = self.hindering(Channel::Commands(node)) | self.hindering(Channel::Role(node));

        if self.history.leads(node, self.at) {
            // A leader that refuses commands does not get as far as the work.
            if !refusing.is_empty() {
                return Ways::one(refusing | self.hindering_request(client, node));
            }
            return self.ways_to_do_operation(node).and(&Ways::one(self.hindering_request(client, node)));
        }

        // A follower either forwards the request, or answers at once that it does not lead.
        match self.history.sitting_leader(self.at) {
            Some(leader) if self.history.plan.cluster.rpc.forward => {
                let work = self.ways_to_do_operation(leader);
                work.and(&Ways::one(self.hindering_forwarded_request(client, node, leader)))
            }
            _ => Ways::one(self.hindering_request(client, node)),
        }
    }

    /// The sources that keep a request from a node, or the answer from the one who asked.
    fn hindering_request(&self, asker: Address, node: NodeId) -> Sources {
        self.hindering_call(asker, node.into(), REQUESTS)
    }

    /// The sources that hinder a client's request which a follower forwards to the leader, or the answer.
    fn hindering_forwarded_request(&self, client: Address, follower: NodeId, leader: NodeId) -> Sources {
        // A follower forwards only to a leader that it knows.
        let hiding_leader = if self.hears_nothing(leader, follower) {
            self.hiding_leader(leader, follower)
        } else {
            Sources::NONE
        };

        hiding_leader
            | self.hindering_request(client, follower)
            | self.hindering_request(follower.into(), leader)
    }
}
