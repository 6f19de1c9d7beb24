//! What a commit, an election, a client and a follower wait for, and so what can stand in their ways at one moment.

use super::history::{History, Period};
use super::inquiry::Moment;
use super::ledger::{ALL, Functions, Grip, OPEN, Stretch, functions};
use super::ways::{Sources, Ways};
use squall_core::ids::{Address, ClientId, NodeId};
use squall_core::replica::{Function, Members};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Channel, Origin, Setting};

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
/// Only what hinders all messages hinders the answer to a client.
const REQUESTS: Call = (functions(&[Function::Propose]), 1 << (Functions::BITS - 1));

impl Moment<'_> {
    fn history(&self) -> &History<'_> {
        self.inquiry.history
    }

    /// The ways to a quorum of the members, and to one of earlier members if their change had not been asked for.
    fn quorums(&self, ways: impl Fn(&Members) -> Ways) -> Ways {
        let mut all = ways(self.history().members(self.at));
        if !all.has_clear() {
            for (change, members) in self.history().changes(self.at) {
                all.or(&ways(members), self.inquiry.admit_own(change));
            }
        }
        all
    }

    /// What keeps a node from storing entries: its disk, and whatever has made it fall behind.
    fn storage(&self, node: NodeId) -> Sources {
        self.sources(|it| it.channel == Channel::Disk(node) || it.channel == Channel::Log(node))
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
            false => Some(own | self.round_trip(leader.into(), voter.into(), ENTRIES) | self.storage(voter)),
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
        self.sources(|it| self.silences(it, leader, node, SIGNS_OF_LIFE.0))
    }

    /// The same, as far as it is certain to let no sign of life pass.
    pub(super) fn is_silent(&self, leader: NodeId, node: NodeId) -> bool {
        let blocks = |functions| {
            self.find(|it| {
                (it.grip == Grip::Blocks && self.silences(it, leader, node, functions)).then_some(())
            })
            .is_some()
        };
        blocks(HEARTBEATS.0) && (self.history().plan.clients.is_none() || blocks(ENTRIES.0))
    }

    fn silences(&self, stretch: &Stretch, leader: NodeId, node: NodeId, functions: Functions) -> bool {
        self.is_on_way(stretch, leader.into(), node.into(), functions)
            || self.history().stops(stretch, leader)
    }

    /// What keeps a node and this leader from learning each other's terms.
    pub(super) fn separation(&self, leader: NodeId, node: NodeId) -> Sources {
        self.round_trip(leader.into(), node.into(), SIGNS_OF_LIFE)
    }

    /// The ways for this node to be elected in an outage of this period. `is_loyal` says whether a voter stays with its leader.
    pub(super) fn election(
        &self,
        candidate: NodeId,
        outage: Period,
        is_loyal: impl Fn(NodeId) -> bool,
    ) -> Ways {
        let own =
            self.process(candidate) | self.on(Channel::Timer(candidate)) | self.on(Channel::Disk(candidate));
        let path = |voter: NodeId| {
            if voter == candidate {
                return Some(own);
            }
            let behind = match self.history().refuses(voter, candidate, outage) {
                true => Some(self.on(Channel::Log(candidate))).filter(|lag| *lag != 0)?,
                false => 0,
            };
            let trip = self.round_trip(candidate.into(), voter.into(), VOTES);
            (!is_loyal(voter)).then(|| own | behind | trip | self.on(Channel::Disk(voter)))
        };
        self.quorums(|members| {
            match members.votes(candidate) && !self.history().plan.extras.is_witness(candidate) {
                true => Ways::to_quorum(members, path),
                false => Ways::NONE,
            }
        })
    }

    /// The ways for one of these clients to get an operation done by this leader.
    pub(super) fn service(&self, leader: NodeId, clients: impl Iterator<Item = ClientId>) -> Ways {
        let mut asking = Ways::NONE;
        for client in clients {
            asking.or(&self.asking(client, leader), 0);
            if asking.has_clear() {
                break;
            }
        }
        self.work(leader).and(&asking)
    }

    /// The ways for a leader to do an operation that has reached it.
    fn work(&self, leader: NodeId) -> Ways {
        let mut own = self.on(Channel::StateMachine(leader)) | self.on(Channel::Role(leader));
        if self.is_lenient {
            own |= self.on(Channel::Log(leader)) | self.on(Channel::Timer(leader));
        }
        if !self.history().members(self.at).voters.contains(leader) {
            own |= self
                .history()
                .changes(self.at)
                .first()
                .map_or(0, |(change, _)| self.inquiry.admit_own(change));
        }
        self.commit(leader).and(&Ways::one(own))
    }

    /// The ways for a client's request to reach the leader, and for the answer to come back.
    fn asking(&self, client: ClientId, leader: NodeId) -> Ways {
        let (address, extras) = (Address::from(client), &self.history().plan.extras);
        let direct = |node: NodeId| self.round_trip(address, node.into(), REQUESTS);
        let forwarded = |node: NodeId| {
            let relay = self.round_trip(node.into(), leader.into(), REQUESTS);
            // A node forwards only to a leader that it knows.
            direct(node) | relay | if self.is_silent(leader, node) { self.silence(leader, node) } else { 0 }
        };
        let group = extras.grouped_clients().find(|it| it.0 == client).and_then(|it| it.1.nodes);
        let mut ways = Ways::NONE;
        match group.filter(|nodes| !nodes.contains(leader)) {
            None => ways.add(direct(leader)),
            Some(nodes) if extras.forwards => nodes.iter().for_each(|node| ways.add(forwarded(node))),
            Some(nodes) => nodes.iter().for_each(|node| ways.add(self.endpoint(address, node))),
        }
        let awaited = self.find(|it| match (it.channel, it.by) {
            (Channel::Link(from, to), Origin::Setting(Setting::ClientTimeout)) if from == address => {
                to.as_node()
            }
            _ => None,
        });
        match awaited.filter(|node| *node != leader) {
            None => ways,
            Some(node) if self.history().leads(node, self.at) => {
                ways.and(&self.work(node)).and(&Ways::one(direct(node)))
            }
            Some(node) => ways.and(&Ways::one(if extras.forwards { forwarded(node) } else { direct(node) })),
        }
    }

    /// The setting that ties a client to a node which neither leads nor forwards.
    fn endpoint(&self, client: Address, node: NodeId) -> Sources {
        self.inquiry.admit_own(&Stretch {
            channel: Channel::Link(client, node.into()),
            by: Origin::Setting(Setting::Endpoints),
            grip: Grip::Blocks,
            functions: ALL,
            from: Time::ZERO,
            to: OPEN,
            longest: Duration::ZERO,
            record: None,
        })
    }

    /// What keeps a member from getting or applying the next entry or snapshot.
    pub(super) fn catching_up(&self, node: NodeId, leader: Option<NodeId>) -> Sources {
        let own = self.process(node) | self.storage(node) | self.on(Channel::StateMachine(node));
        own | leader.filter(|leader| *leader != node).map_or(0, |leader| {
            let history = self.history();
            let on_way = |it: &Stretch| {
                self.is_on_way(it, leader.into(), node.into(), DATA.0)
                    || self.is_on_way(it, node.into(), leader.into(), DATA.1)
            };
            // While the leader stands still, nobody falls behind.
            self.sources(|it| on_way(it) && !history.stops(it, leader))
        })
    }
}
