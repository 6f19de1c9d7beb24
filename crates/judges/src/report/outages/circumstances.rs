//! Explanations for outages that no fault explains: overload, or timers too short for the network and disks.

use super::{Period, Run, Strain};
use crate::report::format::{count, short};
use crate::report::parameters::share;
use crate::report::{Cause, Standstill};
use squall_core::ids::NodeId;
use squall_core::plan::Link;
use squall_core::rng::Rate;
use squall_core::time::Duration;
use std::num::NonZeroU32;

/// An obstacle to an election, in words.
pub(super) const fn obstacle(cause: Cause) -> &'static str {
    match cause {
        Cause::SplitVote => "votes were split",
        Cause::VotesRefused => "voters refused",
        Cause::LogsBehind => "candidates lacked entries",
        Cause::RoundTrip => "timers ran out before votes could come",
        Cause::FramesLost => "votes got lost",
        Cause::Overload => "servers were overloaded",
        Cause::SlowLink => "votes waited for slow links",
        Cause::DiskStalled => "votes waited for disks",
        Cause::NoConnectedQuorum | Cause::LeaderCutOff => "no quorum was connected",
        Cause::NoQuorumUp => "too few voters were up",
        _ => "no election timeout had run out",
    }
}

impl Run<'_> {
    /// Why another server could depose this leader, if the records show it.
    pub(super) fn that_deposed(&self, lost: Cause, leader: NodeId) -> Option<String> {
        match lost {
            Cause::Overload if self.plan.extras.send_queue.is_some() => {
                Some(format!("{leader} was overloaded, or its send queue was full"))
            }
            Cause::BreakerOpen => Some(format!("the circuit breaker of {leader} held messages back")),
            Cause::SlowLink => Some(format!("messages of {leader} waited for a slow link")),
            _ => None,
        }
    }

    /// Describes the first of these nodes that was overloaded for at least half of this period.
    pub(super) fn overloaded(&self, nodes: &[NodeId], (from, to): Period) -> Option<String> {
        let half = to.since(from).nanos() / 2;
        let lasts = |strain: &&Strain| {
            let (begun, ended) = (strain.from.max(from), strain.to.min(to));
            begun <= ended && ended.since(begun).nanos() >= half
        };
        let of = |node: &NodeId| {
            let strains = self.strains.iter().filter(|strain| strain.node == *node);
            strains.filter(lasts).max_by_key(|strain| strain.longest)
        };
        nodes.iter().find_map(of).map(|strain| match strain.longest {
            Duration::ZERO => format!("{} was overloaded: messages found no room", strain.node),
            longest => {
                format!("{} was overloaded: messages waited there for up to {}", strain.node, short(longest))
            }
        })
    }

    /// Why timers run out though nothing goes wrong; none if they seldom do.
    pub(super) fn short_timers(&self) -> Option<String> {
        let raft = &self.plan.cluster.raft;
        let (least, _) = raft.election_timeout;
        let room = self.slack();
        let timers = format!("election timeouts begin at {least}, with heartbeats every {}", raft.heartbeat);
        let latency = self.links().map(|link| link.latency.max()).max().unwrap_or_default();
        if latency >= room {
            return Some(format!("{timers}, and messages take up to {latency}"));
        }
        let blocked = self.plan.machines().filter(|it| it.blocking).map(|it| it.flush.max()).max();
        if let Some(flush) = blocked.filter(|flush| *flush >= room) {
            return Some(format!("{timers}, and servers wait for flushes of up to {flush}"));
        }
        let loss = self.links().map(|link| link.loss).max_by_key(|loss| loss.parts()).unwrap_or(Rate::ZERO);
        if loss.as_f64() >= 0.01 {
            return Some(format!("{timers}, and {} of the messages get lost", share(loss)));
        }
        (room < raft.heartbeat).then_some(timers)
    }

    /// Why commits take longer than an election timeout though nothing goes wrong; none if they seldom do.
    pub(super) fn slow_commits(&self) -> Option<String> {
        let flush = self.plan.machines().map(|it| it.flush.max()).max().unwrap_or_default();
        if flush >= self.long().max(self.plan.network.default.latency.max()) {
            return Some(format!("flushes take up to {flush}"));
        }
        self.links().find_map(|link| self.weakness(link))
    }

    /// The default link between nodes, and those that differ.
    fn links(&self) -> impl Iterator<Item = &Link> {
        let network = &self.plan.network;
        [&network.default].into_iter().chain(network.links.iter().map(|(.., link)| link))
    }

    /// Why requests of clients or their answers take that long; none if they seldom do.
    pub(super) fn slow_clients(&self) -> Option<String> {
        self.weakness(&self.plan.network.clients).map(|what| format!("between clients and servers {what}"))
    }

    /// A delay that makes an outage if it happens twice in a row.
    fn long(&self) -> Duration {
        super::half(self.plan.cluster.raft.election_timeout.0)
    }

    fn weakness(&self, link: &Link) -> Option<String> {
        if link.latency.max() >= self.long() {
            return Some(format!("messages take up to {}", link.latency.max()));
        }
        if link.loss.as_f64() >= 0.01 {
            return Some(format!("{} of the messages get lost", share(link.loss)));
        }
        link.bandwidth.map(|bytes| format!("a link carries only {} bytes a second", count(bytes.get())))
    }

    /// Adds to a reason the limit of flow control that the leader's uncommitted commands had reached, if any.
    pub(super) fn with_full_window(&self, why: String, standstill: &Standstill) -> String {
        let flow = &self.plan.cluster.raft.flow;
        let commands = standstill.uncommitted;
        let bytes = commands * self.plan.clients.as_ref().map_or(0, |clients| u64::from(clients.value_bytes));
        let exceeds = |amount: u64, limit: &NonZeroU32| amount > u64::from(limit.get());
        let reached = [
            ("max_inflight", flow.max_inflight.filter(|limit| exceeds(commands, limit))),
            ("max_inflight_bytes", flow.max_inflight_bytes.filter(|limit| exceeds(bytes, limit))),
            ("max_uncommitted_bytes", flow.max_uncommitted_bytes.filter(|_| standstill.was_busy)),
        ];
        match reached.into_iter().find_map(|(name, limit)| Some((name, limit?))) {
            Some((name, limit)) if standstill.is_stuck => {
                format!("{why}, and the leader's window was full at {name}: {limit}")
            }
            _ => why,
        }
    }
}
