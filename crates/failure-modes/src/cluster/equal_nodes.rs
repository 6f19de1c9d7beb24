//! Finds the voters that differ only in their numbers.

use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Plan;

/// The voters that could swap numbers with this one, including itself.
pub(crate) fn equals_of(node: NodeId, plan: &Plan) -> NodeSet {
    let voters = plan.cluster.members().voters;
    voters.iter().filter(|other| *other == node || can_swap(node, *other, plan)).collect()
}

fn can_swap(one: NodeId, other: NodeId, plan: &Plan) -> bool {
    let Plan { cluster, network, .. } = plan;
    let settings = |node: NodeId| {
        let place = node.0 as usize - 1;
        (cluster.overrides.get(&node), cluster.priorities.get(place), cluster.drifts_ppm.get(place))
    };

    let swapped = |node| {
        if node == one {
            other
        } else if node == other {
            one
        } else {
            node
        }
    };
    let link = |from, to| {
        let own = network.links.iter().rfind(|link| (link.0, link.1) == (from, to));
        own.map_or(&network.default, |(.., link)| link)
    };
    let keeps_links =
        network.links.iter().all(|&(from, to, _)| link(from, to) == link(swapped(from), swapped(to)));

    let keeps_groups = plan.groups().iter().all(|group| {
        group.beside.map(swapped) == group.beside
            && group.nodes.is_none_or(|known| known.contains(one) == known.contains(other))
    });

    // Standing faults, automation and scripted requests may name nodes too.
    let has_script = plan.actions().next().is_some() || !plan.requests().is_empty();
    settings(one) == settings(other) && keeps_links && keeps_groups && !has_script
}
