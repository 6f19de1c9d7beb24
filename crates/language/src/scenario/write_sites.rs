//! Writes the sites of a plan. Reading spells them out as links, groups of clients and names, and this is the
//! reverse. Whatever no longer follows from the sites stays spelt out.

use super::schema::{self, Between, DirectedLink, NodeOrSite, Scenario, links_between};
use squall_core::ids::NodeId;
use squall_core::plan::{ClientGroup, GroupName, Link, Network, Plan, Site, Target};
use std::collections::{BTreeMap, BTreeSet};
use std::num::NonZeroU64;

/// Gives the `scenario` of a plan its sites, and takes out what these stand for.
pub(super) fn fold(scenario: &mut Scenario, plan: &Plan) {
    let sites = &plan.network.sites;
    let site_named = |name: &str| sites.iter().find(|site| site.name == name);

    // The name of a site can't stand for other nodes.
    let is_redefined =
        |name: &str, target| site_named(name).is_some_and(|site| target != Target::Nodes(site.nodes));
    if sites.is_empty() || plan.names.iter().any(|name| is_redefined(&name.name, name.target)) {
        return;
    }
    scenario.names.0.retain(|(name, _)| site_named(name).is_none());

    let network = &mut scenario.network;
    let without_clients =
        |site: &Site| schema::Site { name: GroupName::new(&site.name), nodes: site.nodes, clients: 0 };
    network.sites = sites.iter().map(without_clients).collect();
    (network.between, network.links) = fold_links(&plan.network);
    if let Some(clients) = &mut scenario.clients {
        fold_groups(&mut network.sites, &mut clients.groups, plan.cluster.nodes());
    }
}

/// Turns the groups of sites into their `clients`, if they come last and in order, as reading puts them.
fn fold_groups(sites: &mut [schema::Site], groups: &mut Vec<ClientGroup>, nodes: u32) {
    for site in sites.iter_mut() {
        site.clients = groups.iter().find(|group| group.name == site.name).map_or(0, |group| group.count);
    }

    let of_sites: Vec<_> =
        sites.iter().filter(|site| site.clients > 0).map(|site| site.group(nodes)).collect();
    if groups.ends_with(&of_sites) {
        groups.truncate(groups.len() - of_sites.len());
    } else {
        sites.iter_mut().for_each(|site| site.clients = 0);
    }
}

/// The links between sites, and the exceptions. Reading puts the former first, one pair of sites after the
/// other, and leaves out each that has an exception.
fn fold_links(network: &Network) -> (Vec<Between>, Vec<DirectedLink>) {
    let site_of = |node: NodeId| network.sites.iter().find(|site| site.nodes.contains(node));
    let mut counts: BTreeMap<(NodeId, NodeId), u32> = BTreeMap::new();
    for (from, to, _) in &network.links {
        *counts.entry((*from, *to)).or_default() += 1;
    }

    // The next link suggests an item. It fits if the plan has all the links that it stands for.
    let (mut between, mut folded, mut rest) = (Vec::new(), BTreeSet::new(), &network.links[..]);
    while let Some((from, to, link)) = rest.first()
        && counts[&(*from, *to)] == 1
        && let Some((one, other)) = site_of(*from).zip(site_of(*to))
        && one != other
        && folded.insert(BTreeSet::from([&one.name, &other.name]))
        && links_between(one.nodes, other.nodes).all(|ends| counts.contains_key(&ends))
    {
        for (from, to) in links_between(one.nodes, other.nodes) {
            if counts[&(from, to)] == 1 && rest.first() == Some(&(from, to, link.clone())) {
                rest = &rest[1..];
            }
        }
        between.push(Between {
            sites: (one.name.clone(), other.name.clone()),
            link: differences(link, &network.default),
        });
    }

    let exception = |(from, to, link): &(NodeId, NodeId, Link)| DirectedLink {
        from: NodeOrSite::Node(*from),
        to: NodeOrSite::Node(*to),
        link: differences(link, &network.default),
    };
    (between, rest.iter().map(exception).collect())
}

/// The fields in which a link differs from the `default`.
fn differences(link: &Link, default: &Link) -> schema::Link {
    let bandwidth = link.bandwidth.or(NonZeroU64::new(schema::Link::ANY_BANDWIDTH));
    schema::Link {
        latency: (link.latency != default.latency).then_some(link.latency),
        loss: (link.loss != default.loss).then_some(link.loss),
        duplicate: (link.duplicate != default.duplicate).then_some(link.duplicate),
        bandwidth: bandwidth.filter(|_| link.bandwidth != default.bandwidth),
    }
}

#[cfg(test)]
mod tests {
    use crate::scenario::{read, write};
    use squall_core::ids::NodeId;
    use squall_core::plan::{Plan, Target};

    fn plan(links: &str) -> Plan {
        let text = format!(
            r#"(format: 1, name: "sites", duration: "9s", cluster: (voters: 5),
                network: (
                    default: (bandwidth: 1000000),
                    sites: [(name: "a", nodes: [1, 2], clients: 1), (name: "b", nodes: [3, 4]),
                        (name: "c", nodes: [5], clients: 2)],
                    between: [(sites: ("b", "a"), latency: "9ms"), (sites: ("a", "c"), loss: 0.1),
                        (sites: ("b", "c"), bandwidth: 5000)],
                    links: [{links}]),
                clients: (count: 5, groups: [(name: "app", nodes: [1])]),
                faults: [(at: "5s", for: "1s", do: Crash("b"))])"#
        );
        read(&text).expect("a scenario").0
    }

    fn read_back(plan: &Plan) -> Plan {
        read(&write(plan)).expect("a scenario").0
    }

    #[test]
    fn sites_are_written_with_their_distances_and_clients() {
        let text = write(&plan(""));
        assert!(text.contains(r#"(sites: ("b", "a"), latency: Constant("9ms"))"#), "{text}");
        assert!(text.contains(r#"(name: "c", nodes: [5], clients: 2)"#), "{text}");
        assert!(!text.contains("links") && !text.contains("names"), "{text}");
    }

    #[test]
    fn sites_read_back_with_any_exceptions() {
        let ends = ["1", "2", "3", "5", r#""a""#, r#""b""#];
        let pairs =
            ends.iter().flat_map(|from| ends.iter().filter(move |to| *to != from).map(move |to| (from, to)));
        let links: Vec<_> =
            pairs.map(|(from, to)| format!(r#"(from: {from}, to: {to}, latency: "9ms"),"#)).collect();
        for one in &links {
            for other in &links {
                let plan = plan(&format!("{one}{other}"));
                assert_eq!(read_back(&plan), plan, "{one}{other}");
            }
        }
    }

    #[test]
    fn links_and_groups_that_no_longer_follow_from_the_sites_are_spelt_out() {
        let changes: [fn(&mut Plan); 5] = [
            |plan| plan.groups_mut().reverse(),
            |plan| plan.groups_mut()[1].local_reads = true,
            |plan| plan.network.links.reverse(),
            |plan| plan.network.links.retain(|(from, ..)| *from != NodeId(4)),
            |plan| plan.network.links.push(plan.network.links[1].clone()),
        ];
        for change in changes {
            let mut plan = plan("");
            change(&mut plan);
            assert_eq!(read_back(&plan), plan);
        }
    }

    #[test]
    fn a_name_that_has_left_its_site_keeps_its_nodes() {
        let mut plan = plan("");
        plan.names[0].target = Target::Node(NodeId(1));
        assert_eq!(read_back(&plan), plan.without_sites());
    }
}
