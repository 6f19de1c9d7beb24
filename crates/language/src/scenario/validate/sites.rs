//! Sites stand for three things that a plan has: links that differ, groups of clients, and names for targets.

use super::{names, node_set};
use crate::scenario::defined_names::sites_as_targets;
use crate::scenario::nearest;
use crate::scenario::notes::Notes;
use crate::scenario::path::{CLIENTS, NETWORK, Path};
use crate::scenario::schema::{Between, Link, Scenario, Site, links_between};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Name, Target};

/// Notes what is wrong with the sites, and adds their clients to the scenario's groups.
pub(super) fn check(scenario: &mut Scenario, notes: &mut Notes<'_>) {
    let (sites, list) = (&scenario.network.sites, NETWORK.field("sites"));
    let mut placed = NodeSet::EMPTY;
    for (place, site) in sites.iter().enumerate() {
        let (path, name) = (list.item(place), site.name.as_str());
        names::check(&path.field("name"), name, notes);
        let mut groups = scenario.clients.iter().flat_map(|clients| &clients.groups);
        if sites[..place].iter().any(|other| other.name == site.name)
            || scenario.names.0.iter().any(|(other, _)| other == name)
            || site.clients > 0 && groups.any(|group| group.name == site.name)
        {
            let message = "another site, target or group of clients has this name";
            notes.error(&path.field("name"), message, "give each its own");
        }
        node_set(&path.field("nodes"), site.nodes, scenario.cluster.size(), notes);
        if let Some(node) = site.nodes.iter().find(|node| placed.contains(*node)) {
            let message = format!("node {} is at another site already", node.0);
            notes.error(&path.field("nodes"), message, "list each node once");
        }
        placed = placed.union(site.nodes);
        match &mut scenario.clients {
            _ if site.clients == 0 => {}
            Some(clients) => clients.groups.push(site.group(scenario.cluster.size())),
            None => {
                let help = format!(
                    "add `clients: (count: {})` beside `network`",
                    sites.iter().map(|it| it.clients).sum::<u32>()
                );
                notes.error(
                    notes.first_written([&CLIENTS, &path.field("clients")]),
                    "the scenario has no clients",
                    help,
                );
            }
        }
    }
}

/// The directed links between sites.
pub(super) fn links<'a>(
    sites: &[Site],
    pairs: &'a [Between],
    notes: &mut Notes<'_>,
) -> Vec<(NodeId, NodeId, &'a Link)> {
    let (mut links, mut given, list) = (Vec::new(), Vec::new(), NETWORK.field("between"));
    for (place, Between { sites: (one, other), link }) in pairs.iter().enumerate() {
        let path = list.item(place);
        let path = path.field("sites");
        let ends = [(0, one), (1, other)].map(|(end, name)| find(&path.item(end), name, sites, notes));
        let [Some(one), Some(other)] = ends else { continue };
        let pair = (one.min(other), one.max(other));
        if one == other {
            notes.error(
                &path,
                "these are the same site",
                "links within a site are as `network.default` says",
            );
        } else if given.contains(&pair) {
            notes.error(&path, "these two sites are given twice", "one item stands for both directions");
        } else {
            given.push(pair);
            links.extend(
                links_between(sites[one].nodes, sites[other].nodes).map(|(from, to)| (from, to, link)),
            );
        }
    }
    let mut all = (0..sites.len()).flat_map(|other| (0..other).map(move |one| (one, other)));
    if let Some((one, other)) = all.find(|pair| !given.contains(pair)).filter(|_| notes.is_clean()) {
        let [one, name] = [one, other].map(|place| sites[place].name.as_str());
        let help =
            format!("add `(sites: (\"{one}\", \"{name}\"), latency: Constant(\"20ms\"))` to `between`");
        notes.warn(
            &NETWORK.field("sites").item(other),
            format!("`{name}` is as near to `{one}` as its own nodes are to each other"),
            help,
        );
    }
    links
}

/// The place of the site with this name. If there is none, notes an error.
pub(super) fn find(path: &Path<'_>, name: &str, sites: &[Site], notes: &mut Notes<'_>) -> Option<usize> {
    let known: Vec<&str> = sites.iter().map(|site| site.name.as_str()).collect();
    let place = known.iter().position(|it| *it == name);
    if place.is_none() {
        let help = nearest(name, &known).map_or("add it to `sites`".into(), |near| notes.respell(path, near));
        notes.error(path, "no site has this name", help);
    }
    place
}

/// The names of the sites that faults hit. They follow the scenario's own names, in this order.
pub(super) fn names(sites: &[Site], notes: &Notes<'_>) -> Vec<Name> {
    let name = |name: &str| {
        let site = sites.iter().find(|site| site.name.as_str() == name);
        Name { name: name.into(), target: site.map_or(Target::Random, |site| Target::Nodes(site.nodes)) }
    };
    sites_as_targets(&notes.document.root).into_iter().map(name).collect()
}
