//! The links: one model for all, and exceptions.

use super::{node, sites};
use crate::scenario::notes::Notes;
use crate::scenario::path::NETWORK;
use crate::scenario::schema;
use squall_core::collections::SortedMap;
use squall_core::ids::NodeId;
use squall_core::plan::{Clients, Link, Network};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// The links of a cluster of this size.
pub(super) fn network(network: schema::Network, nodes: u32, notes: &mut Notes<'_>) -> Network {
    let usual = Link {
        latency: Distribution::Uniform(Duration::from_millis(1), Duration::from_millis(5)),
        loss: Rate::ZERO,
        duplicate: Rate::ZERO,
        bandwidth: None,
    };
    let at_once = Link { latency: Distribution::Constant(Duration::ZERO), ..usual.clone() };
    let default = link(&network.default, &usual);
    let between = sites::links(&network.sites, &network.between, notes).into_iter();
    let is_usual = |from: NodeId, to: NodeId| {
        from != to
            && from.max(to) <= NodeId(nodes)
            && !network.links.iter().any(|it| (it.from, it.to) == (from, to))
    };
    let mut links: Vec<_> = between
        .filter(|(from, to, _)| is_usual(*from, *to))
        .map(|(from, to, own)| (from, to, link(own, &default)))
        .collect();
    let mut seen = SortedMap::new();
    let list = NETWORK.field("links");
    for (i, schema::DirectedLink { from, to, link: own }) in network.links.into_iter().enumerate() {
        let path = list.item(i);
        let are_there =
            [("from", from), ("to", to)].map(|(end, it)| node(&path.field(end), it, nodes, notes));
        if from == to {
            let help = "give `from` and `to` different numbers";
            notes.error(&path, "a link leads from one node to another", help);
        } else if let Some(first) = seen.insert((from, to), i).filter(|_| are_there == [true, true]) {
            let message = format!("the link from node {} to node {} is given twice", from.0, to.0);
            let help = "only the last one counts; remove the others";
            notes.warn_beside(&path, message, help, (&list.item(first), "given here first"));
        }
        links.push((from, to, link(&own, &default)));
    }
    Network { links, clients: link(&network.clients, &at_once), default }
}

/// A link; what it leaves out is as in `usual`.
fn link(link: &schema::Link, usual: &Link) -> Link {
    let is_limited = link.bandwidth.is_none_or(|bandwidth| bandwidth.get() < schema::Link::ANY_BANDWIDTH);
    Link {
        latency: link.latency.unwrap_or(usual.latency),
        loss: link.loss.unwrap_or(usual.loss),
        duplicate: link.duplicate.unwrap_or(usual.duplicate),
        bandwidth: link.bandwidth.or(usual.bandwidth).filter(|_| is_limited),
    }
}

/// Notes an error if requests of clients without sessions may be duplicated.
pub(super) fn duplicates(network: &Network, clients: Option<&Clients>, notes: &mut Notes<'_>) {
    let have_sessions = clients.is_none_or(|clients| clients.sessions.is_some());
    if network.clients.duplicate != Rate::ZERO && !have_sessions {
        let message = "without sessions a duplicated request of a client would be carried out twice";
        let help = "add `sessions: true` to `clients`, or remove it";
        notes.error(&NETWORK.field("clients").field("duplicate"), message, help);
    }
}
