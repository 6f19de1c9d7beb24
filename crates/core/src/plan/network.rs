//! The links, and how messages travel over them.

use super::{FrameFault, Plan};
use crate::ids::{NodeId, NodeSet};
use crate::rng::{Distribution, Rate};
use std::num::NonZeroU64;

/// The links between nodes and clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// How messages travel over the links.
    pub transport: Transport,
    /// Links between nodes.
    pub default: Link,
    /// The places at which nodes run. A run does not depend on them: their links are in `links`, their
    /// clients are a group, and their names as targets are in [`Plan::names`].
    pub sites: Vec<Site>,
    /// Exceptions for directed links between nodes. The last one for a pair counts.
    pub links: Vec<(NodeId, NodeId, Link)>,
    /// Links between clients and nodes, in both directions.
    pub clients: Link,
}

/// A data centre or a zone.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Site {
    /// Its name.
    pub name: String,
    /// The nodes that run there.
    pub nodes: NodeSet,
}

/// The properties of a directed link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Link {
    /// Latency of a message.
    pub latency: Distribution,
    /// Probability that a message is lost.
    pub loss: Rate,
    /// Probability that a message arrives twice.
    pub duplicate: Rate,
    /// Bandwidth in bytes per second, if limited.
    pub bandwidth: Option<NonZeroU64>,
}

/// How messages travel over the links.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Transport {
    /// Each message by itself. It may be lost, corrupted, duplicated or overtaken.
    #[default]
    Datagrams,
    /// Over TCP connections. Lost, corrupted and misdirected packets are sent again.
    Tcp,
    /// Like `Tcp`, but a proxy corrupts and misdirects whole messages, so TCP does not notice.
    ProxiedTcp,
}

impl Transport {
    /// Whether messages travel over TCP, with or without a proxy.
    #[inline(always)]
    pub const fn is_tcp(self) -> bool {
        !matches!(self, Self::Datagrams)
    }

    /// The share of packets that this fault makes TCP send again; `None` if it acts on messages instead.
    pub(crate) const fn packet_loss(self, fault: FrameFault) -> Option<Rate> {
        match (self, fault) {
            (Self::Tcp | Self::ProxiedTcp, FrameFault::Lose(rate))
            | (Self::Tcp, FrameFault::Corrupt(rate, _) | FrameFault::Misdirect(rate)) => Some(rate),
            _ => None,
        }
    }
}

impl Plan {
    /// A plan with the same runs, whose scenario spells out the links, groups and names that sites stand for.
    #[must_use]
    pub fn without_sites(&self) -> Self {
        let mut plan = self.clone();
        plan.network.sites.clear();
        plan
    }

    /// Whether any link loses messages or packets without a fault.
    pub fn has_lossy_link(&self) -> bool {
        self.link_models().any(|link| link.loss != Rate::ZERO)
    }

    /// The settings of all kinds of links.
    pub(crate) fn link_models(&self) -> impl Iterator<Item = &Link> {
        let network = &self.network;
        network.links.iter().map(|(.., link)| link).chain([&network.default, &network.clients])
    }
}
