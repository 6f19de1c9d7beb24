//! Finds the sources that hinder a commit, an election, a client or a follower at one moment.

use super::clues::Clues;
use super::history::{History, Period, before, part};
use super::inquiry::Moment;
use super::ways::{Sources, Ways};
use crate::measure::ledger::{Functions, Grip, Stretch, functions};
use squall_core::ids::{Address, ClientId, NodeId};
use squall_core::replica::{Function, Members};
use squall_core::time::Time;
use squall_core::trace::{Channel, Setting};
use std::cell::OnceCell;

/// The functions of a call, and those of its answer.
type Call = (Functions, Functions);

const ANSWERS: Functions = functions(&[Function::AppendEntriesReply]);
const ENTRIES: Call = (functions(&[Function::AppendEntries]), ANSWERS);
const HEARTBEATS: Call = (functions(&[Function::Heartbeat]), ANSWERS);
const DATA: Call = (
    functions(&[Function::AppendEntries, Function::InstallSnapshot]),
    functions(&[Function::AppendEntriesReply, Function::InstallSnapshotReply]),
);
/// Entries also tell a follower that there is a leader.
const SIGNS_OF_LIFE: Call = (HEARTBEATS.0 | ENTRIES.0, ANSWERS);
const VOTES: Call = (
    functions(&[Function::RequestVote, Function::PreVote]),
    functions(&[Function::RequestVoteReply, Function::PreVoteReply]),
);
/// The answer to a client has no function, so only a hindrance of all messages affects it.
const REQUESTS: Call = (functions(&[Function::Propose]), 1 << (Functions::BITS - 1));

impl Moment<'_> {
    fn history(&self) -> &History<'_> {
        self.inquiry.history
    }

    /// The ways to a quorum of the members, to one of earlier members if their change had not been asked for,
    /// and to one of later members if a learner had caught up.
    fn quorums(&self, ways: impl Fn(&Members) -> Ways) -> Ways {
        let mut all = ways(self.history().members(self.at));
        if !all.has_clear() {
            for (change, members) in self.history().changes(self.at) {
                all.or(&ways(members), self.inquiry.admit_own(change));
            }
            if let Some((learner, members)) = self.history().pending_change(self.at)
                && let lag @ 1.. = self.on(Channel::Log(learner))
            {
                all.or(&ways(&members), lag);
            }
        }
        all
    }

    /// What keeps a voter from acknowledging an entry. If nothing else does, whatever has made it fall
    /// behind.
    pub(super) fn acknowledgement(&self, leader: NodeId, voter: NodeId) -> Sources {
        match self.round_trip(leader.into(), voter.into(), ENTRIES) | self.on(Channel::Disk(voter)) {
            0 => self.on(Channel::Log(voter)),
            sources => self.and_latent(sources, (leader, voter)),
        }
    }

    /// The ways for this leader to commit an entry. Without clients it only has to be answered.
    pub(super) fn commit(&self, leader: NodeId) -> Ways {
        let plan = self.history().plan;
        if plan.clients.is_none() && !self.is_lenient {
            return self.answers(leader, HEARTBEATS);
        }
        let needs_own_disk = plan.extras.raft.wait_for_own_disk || self.is_lenient;
        let own = self.process(leader) | if needs_own_disk { self.on(Channel::Disk(leader)) } else { 0 };
        let path = |voter: NodeId| match voter == leader {
            true => Some(own | self.on(Channel::Disk(leader))),
            false => Some(own | self.acknowledgement(leader, voter)),
        };
        self.quorums(|members| Ways::to_quorum(members, path))
    }

    /// The ways for this leader to hear from a quorum.
    pub(super) fn contact(&self, leader: NodeId) -> Ways {
        let ways = self.answers(leader, HEARTBEATS);
        if ways.are_blocked() { ways } else { self.commit(leader) }
    }

    fn answers(&self, leader: NodeId, call: Call) -> Ways {
        let path = |voter: NodeId| match voter == leader {
            true => Some(self.process(leader)),
            false => Some(self.round_trip(leader.into(), voter.into(), call)),
        };
        self.quorums(|members| Ways::to_quorum(members, path))
    }

    /// What keeps a node from hearing this leader.
    pub(super) fn silence(&self, leader: NodeId, node: NodeId) -> Sources {
        self.sources_between(leader.into(), node.into(), |it| {
            self.silences(it, leader, node, SIGNS_OF_LIFE.0)
        })
    }

    /// The ways for a node to hear this leader: by its heartbeats, or by its entries. Those that nothing
    /// hinders were not sent.
    pub(super) fn hearing(&self, leader: NodeId, node: NodeId) -> Ways {
        let mut ways = Ways::NONE;
        let each = [HEARTBEATS.0, ENTRIES.0].map(|functions| {
            self.sources_between(leader.into(), node.into(), |it| self.silences(it, leader, node, functions))
        });
        each.into_iter().filter(|way| *way != 0).for_each(|way| ways.add(way));
        ways
    }

    /// Whether a node is certain to hear nothing of this leader.
    pub(super) fn is_silent(&self, leader: NodeId, node: NodeId) -> bool {
        let blocks = |functions| {
            self.any_between(leader.into(), node.into(), |it| {
                it.grip == Grip::Blocks && self.silences(it, leader, node, functions)
            })
        };
        blocks(HEARTBEATS.0) && (self.history().plan.clients.is_none() || blocks(ENTRIES.0))
    }

    /// The sources that are certain to keep this leader's heartbeats from a node.
    pub(super) fn barrier(&self, leader: NodeId, node: NodeId) -> Sources {
        self.sources_between(leader.into(), node.into(), |it| {
            it.grip == Grip::Blocks && self.silences(it, leader, node, HEARTBEATS.0)
        })
    }

    fn silences(&self, stretch: &Stretch, leader: NodeId, node: NodeId, functions: Functions) -> bool {
        self.is_on_way(stretch, leader.into(), node.into(), functions)
            || self.history().stops(stretch, leader)
    }

    /// What keeps a node and this leader from learning each other's terms.
    pub(super) fn separation(&self, leader: NodeId, node: NodeId) -> Sources {
        self.round_trip(leader.into(), node.into(), SIGNS_OF_LIFE)
    }

    /// The ways for the timer of any voter to run.
    pub(super) fn timers(&self) -> Ways {
        let mut ways = Ways::NONE;
        self.history()
            .members(self.at)
            .voters
            .iter()
            .for_each(|voter| ways.add(self.on(Channel::Process(voter))));
        ways
    }

    /// The ways for this node to be elected in an outage of this period. `is_loyal` says whether a voter
    /// stays with its leader.
    pub(super) fn election(
        &self,
        candidate: NodeId,
        outage: Period,
        is_loyal: impl Fn(NodeId) -> bool,
    ) -> Ways {
        let history = self.history();
        let mut own = self.process(candidate)
            | self.on(Channel::Timer(candidate))
            | self.on(Channel::Disk(candidate))
            | self.long_timer(candidate, outage);
        if history.plan.extras.is_witness(candidate) {
            own |= self.inquiry.setting(Setting::Witness, Channel::Role(candidate), outage.0);
        }

        let (refusing, refused) = history.refusals(candidate, outage);
        let outranking = if refusing.is_empty() { refusing } else { history.outranking(candidate, outage) };
        let lag = OnceCell::new();
        let path = |voter: NodeId| {
            if voter == candidate {
                return Some(own);
            }
            // One of two logs is at least as good as the other. Voters that refuse each other are the
            // software's own doing.
            let behind = match refusing.contains(voter) && !refused.contains(voter) {
                true if outranking.contains(voter) => {
                    self.inquiry.setting(Setting::Priority, Channel::Role(voter), outage.0)
                }
                true => {
                    Some(*lag.get_or_init(|| self.on(Channel::Log(candidate)))).filter(|lag| *lag != 0)?
                }
                false => 0,
            };
            let trip =
                self.round_trip(candidate.into(), voter.into(), VOTES) | self.long_loyalty(voter, outage);
            (!is_loyal(voter)).then(|| {
                self.and_latent(own | behind | trip | self.on(Channel::Disk(voter)), (candidate, voter))
            })
        };
        self.quorums(
            |members| if members.votes(candidate) { Ways::to_quorum(members, path) } else { Ways::NONE },
        )
    }

    /// The ways for one of these clients to get an operation done by this leader.
    ///
    /// Clients that nothing hinders are no way out: they would have ended the outage, had they asked for
    /// anything. But they show that the leader's work is what matters, if that is hindered.
    pub(super) fn service(&self, leader: NodeId, clients: &[ClientId]) -> Ways {
        let (work, mut asking) = (self.work(leader), Ways::NONE);
        if clients.is_empty() {
            return work;
        }
        for client in clients {
            let ways = self.asking(*client, leader);
            if ways.are_blocked() {
                asking.or(&ways, 0);
            } else if work.are_blocked() {
                return work;
            }
        }
        if work.are_blocked() {
            return work.and(&asking);
        }
        for wait in self.waits() {
            let Channel::Link(from, _) = wait.channel else { continue };
            // An answer of another node would not have helped a client that can't reach the leader.
            if from.as_client().is_some_and(|it| {
                clients.binary_search(&it).is_ok() && !self.asking(it, leader).are_blocked()
            }) {
                asking.or(&self.unanswered(wait), 0);
            }
        }
        asking
    }

    /// The ways in which a client could have got the answer for which it waits in vain.
    fn unanswered(&self, wait: &Stretch) -> Ways {
        let Channel::Link(client, to) = wait.channel else { return Ways::NONE };
        let Some(node) = to.as_node() else { return Ways::NONE };
        let answer = |moment: &Moment<'_>| {
            let history = moment.history();
            let leader = history.sitting_leader(moment.at).filter(|_| history.plan.extras.forwards);
            let refusal = moment.on(Channel::Commands(node)) | moment.on(Channel::Role(node));
            let ways = match leader {
                _ if history.leads(node, moment.at) && refusal != 0 => {
                    Ways::one(refusal | moment.request(client, node))
                }
                _ if history.leads(node, moment.at) => {
                    moment.work(node).and(&Ways::one(moment.request(client, node)))
                }
                Some(leader) => moment.work(leader).and(&Ways::one(moment.forwarded(client, node, leader))),
                None => Ways::one(moment.request(client, node)),
            };
            Some(ways).filter(Ways::are_blocked)
        };
        // A request that was lost stays lost when the fault is over.
        let sent = wait.from.max(before(self.at, wait.longest));
        let earlier = |at: Time| {
            // Other nodes matter only if the node that was asked leads or forwards.
            let needs_peers = self.history().plan.extras.forwards || self.history().leads(node, at);
            let matters = |it: &Stretch| match it.channel {
                Channel::Link(from, to) if from == client || to == client => !it.is_wait(),
                Channel::Link(from, to) => needs_peers && from.as_node().and(to.as_node()).is_some(),
                channel => needs_peers || channel.node() == Some(node),
            };
            let near = Clues::new(self.history(), (at, at), matters);
            let moment = self.inquiry.moment(at, &near, self.is_lenient);
            moment.patience.set(self.patience.get());
            answer(&moment)
        };
        let soon_after = (sent + part(self.history().timeouts().0, 8)).min(self.at);
        answer(self).or_else(|| earlier(sent)).or_else(|| earlier(soon_after)).unwrap_or_default()
    }

    /// What keeps a client's request from a node, or the answer from the client.
    fn request(&self, client: Address, node: NodeId) -> Sources {
        self.round_trip(client, node.into(), REQUESTS)
    }

    /// The same if the node forwards the request. It does so only to a leader that it knows.
    fn forwarded(&self, client: Address, node: NodeId, leader: NodeId) -> Sources {
        let unknown = if self.is_silent(leader, node) { self.silence(leader, node) } else { 0 };
        self.request(client, node) | self.request(node.into(), leader) | unknown
    }

    /// The ways for a leader to do an operation that has reached it.
    fn work(&self, leader: NodeId) -> Ways {
        let mut own = self.on(Channel::StateMachine(leader)) | self.on(Channel::Commands(leader));
        if self.is_lenient {
            own |= self.on(Channel::Log(leader));
        }
        if !self.history().members(self.at).voters.contains(leader) {
            own |= self
                .history()
                .changes(self.at)
                .first()
                .map_or(0, |(change, _)| self.inquiry.admit_own(change));
        }
        self.commit(leader).and(&Ways::one(own)).and(&self.handover(leader))
    }

    /// The ways for a leader not to be held up by a handover: nobody asks for one, or its successor takes
    /// over.
    fn handover(&self, leader: NodeId) -> Ways {
        let mut ways = Ways::one(self.on(Channel::Role(leader)));
        if let Some(successor) = self.history().successor(self.at).filter(|_| ways.are_blocked()) {
            Some(self.takeover(leader, successor))
                .filter(|it| *it != 0)
                .into_iter()
                .for_each(|way| ways.add(way));
        }
        ways
    }

    /// What keeps a successor from taking over from this leader.
    pub(super) fn takeover(&self, leader: NodeId, successor: NodeId) -> Sources {
        let call = (ENTRIES.0 | functions(&[Function::TimeoutNow]), ANSWERS);
        self.round_trip(leader.into(), successor.into(), call) | self.on(Channel::Disk(successor))
    }

    /// The ways for a node to serve clients if it led.
    pub(super) fn prospects(&self, node: NodeId) -> Ways {
        let refusals =
            self.sources(node, |it| it.channel == Channel::Inbox(node) && it.functions & REQUESTS.0 != 0);
        self.work(node).and(&Ways::one(refusals))
    }

    /// The ways for a client's request to reach the leader, and for the answer to come back.
    fn asking(&self, client: ClientId, leader: NodeId) -> Ways {
        let (address, extras) = (Address::from(client), &self.history().plan.extras);
        let mut ways = Ways::NONE;
        match self.history().endpoints(client).filter(|nodes| !nodes.contains(leader)) {
            None => ways.add(self.request(address, leader)),
            Some(nodes) if extras.forwards => {
                nodes.iter().for_each(|node| ways.add(self.forwarded(address, node, leader)))
            }
            Some(nodes) => nodes.iter().for_each(|node| ways.add(self.endpoint(address, node))),
        }
        ways
    }

    /// The setting that ties a client to a node which neither leads nor forwards.
    fn endpoint(&self, client: Address, node: NodeId) -> Sources {
        self.inquiry.setting(Setting::Endpoints, Channel::Link(client, node.into()), Time::ZERO)
    }

    /// What keeps a member from getting or applying the next entry, and if it `is_behind` already, a
    /// snapshot.
    pub(super) fn catching_up(&self, node: NodeId, leader: Option<NodeId>, is_behind: bool) -> Sources {
        let (call, answer) = if is_behind { DATA } else { ENTRIES };
        let own = self.process(node)
            | self.sources(node, |it| {
                [Channel::Disk(node), Channel::Log(node), Channel::StateMachine(node)].contains(&it.channel)
            });
        own | leader.filter(|leader| *leader != node).map_or(0, |leader| {
            let history = self.history();
            let on_way = |it: &Stretch| {
                self.is_on_way(it, leader.into(), node.into(), call)
                    || self.is_on_way(it, node.into(), leader.into(), answer)
            };
            // While the leader stands still, nobody falls behind.
            self.sources_between(leader.into(), node.into(), |it| on_way(it) && !history.stops(it, leader))
        })
    }
}
