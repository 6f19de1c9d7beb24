//! The links: one model for all, and exceptions.

use super::{node, sites};
use crate::scenario::notes::Notes;
use crate::scenario::path::{NETWORK, Path};
use crate::scenario::schema::{self, NodeOrSite, Site};
use squall_core::collections::{SortedMap, SortedSet};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{self, Clients, Link, Network};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;

/// A sender, a receiver, and what the scenario says of the link between them.
type Directed<'a> = (NodeId, NodeId, &'a schema::Link);

/// The links of a cluster of this size.
pub(super) fn network(network: &schema::Network, nodes: u32, notes: &mut Notes<'_>) -> Network {
    let usual = Link {
        latency: Distribution::Uniform(Duration::from_millis(1), Duration::from_millis(5)),
        loss: Rate::ZERO,
        duplicate: Rate::ZERO,
        bandwidth: None,
    };
    let at_once = Link { latency: Distribution::Constant(Duration::ZERO), ..usual.clone() };
    let default = link(&network.default, &usual);

    let between = sites::links(&network.sites, &network.between, notes);
    let exceptions = exceptions(network, nodes, notes);
    let excepted: SortedSet<(NodeId, NodeId)> = exceptions.iter().map(|(from, to, _)| (*from, *to)).collect();
    let is_usual = |&(from, to, _): &Directed<'_>| {
        from != to && from.max(to) <= NodeId(nodes) && !excepted.contains(&(from, to))
    };

    let links = between.into_iter().filter(is_usual).chain(exceptions);
    let links = links.map(|(from, to, own)| (from, to, link(own, &default))).collect();
    let sites =
        network.sites.iter().map(|site| plan::Site { name: site.name.as_str().into(), nodes: site.nodes });
    Network {
        transport: network.transport,
        sites: sites.collect(),
        links,
        clients: link(&network.clients, &at_once),
        default,
    }
}

/// The links between nodes that `network.links` describes. An item for two nodes overrides one for a site.
fn exceptions<'a>(network: &'a schema::Network, nodes: u32, notes: &mut Notes<'_>) -> Vec<Directed<'a>> {
    let (mut of_nodes, mut of_sites) = (Vec::new(), Vec::new());
    let mut seen = SortedMap::new();
    let list = NETWORK.field("links");
    for (i, schema::DirectedLink { from, to, link }) in network.links.iter().enumerate() {
        let path = list.item(i);
        let senders = nodes_at(&path.field("from"), from, &network.sites, nodes, notes);
        let receivers = nodes_at(&path.field("to"), to, &network.sites, nodes, notes);
        let (Some(senders), Some(receivers)) = (senders, receivers) else { continue };

        if senders.union(receivers).len() == 1 {
            let help = "give `from` and `to` different numbers";
            notes.error(&path, "a link leads from one node to another", help);
        } else if let Some(first) = seen.insert((from, to), i) {
            let message = format!("the link from {} to {} is given twice", in_words(from), in_words(to));
            let help = "only the last one counts; remove the others";
            notes.warn_beside(&path, message, help, (&list.item(first), "given here first"));
        }

        match (from, to) {
            (NodeOrSite::Node(from), NodeOrSite::Node(to)) => of_nodes.push((*from, *to, link)),
            _ => of_sites.push((senders, receivers, link)),
        }
    }

    // The items for sites describe the links that are left. Where two overlap, the later one counts.
    let mut links = of_nodes;
    let mut described: SortedSet<(NodeId, NodeId)> = links.iter().map(|(from, to, _)| (*from, *to)).collect();
    for (senders, receivers, link) in of_sites.into_iter().rev() {
        for from in senders.iter() {
            for to in receivers.iter() {
                if from != to && from.max(to) <= NodeId(nodes) && described.insert((from, to)) {
                    links.push((from, to, link));
                }
            }
        }
    }
    links
}

/// The nodes at an end of a link. If there is no such node or site, notes an error.
fn nodes_at(
    path: &Path<'_>,
    end: &NodeOrSite,
    sites: &[Site],
    nodes: u32,
    notes: &mut Notes<'_>,
) -> Option<NodeSet> {
    match end {
        NodeOrSite::Node(number) => node(path, *number, nodes, notes).then(|| NodeSet::from_iter([*number])),
        NodeOrSite::Site(name) => sites::find(path, name, sites, notes).map(|place| sites[place].nodes),
    }
}

fn in_words(end: &NodeOrSite) -> String {
    match end {
        NodeOrSite::Node(node) => format!("node {}", node.0),
        NodeOrSite::Site(name) => format!("`{name}`"),
    }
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
