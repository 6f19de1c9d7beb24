//! Sites: named places with nodes and clients.

use super::Link;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{ClientGroup, GroupName};
use squall_describe::describe;

/// A data centre or a zone. Faults name its nodes as `Named("east")`. Links within it are as
/// `network.default` says.
#[describe("sites")]
pub(in crate::scenario) struct Site {
    /// Its name.
    #[value(example = "east", range = 1..=40, limit = "1 to 40 letters, digits, _ and -")]
    pub name: GroupName,
    /// The nodes that run there.
    #[value(example = [1, 2], limit = "nodes of the cluster, each at one site")]
    pub nodes: NodeSet,
    /// How many of `clients.count` run there, beside its first node. They form a group with its name.
    #[value(off = 0, example = 2, range = 0..=10_000)]
    pub clients: u32,
}

impl Site {
    /// The group of its clients, in a cluster of this size.
    pub(in crate::scenario) fn group(&self, nodes: u32) -> ClientGroup {
        let beside = self.nodes.iter().find(|node| node.0 <= nodes);
        ClientGroup {
            name: self.name,
            count: self.clients,
            nodes: None,
            beside,
            mix: None,
            local_reads: false,
        }
    }
}

/// The directed links that a [`Between`] stands for, in the order in which a plan has them.
pub(in crate::scenario) fn links_between(
    one: NodeSet,
    other: NodeSet,
) -> impl Iterator<Item = (NodeId, NodeId)> {
    one.iter().flat_map(move |from| other.iter().flat_map(move |to| [(from, to), (to, from)]))
}

/// All links between the nodes of two sites, in both directions. What it leaves out is as in
/// `network.default`.
#[describe("between")]
pub(in crate::scenario) struct Between {
    /// The two sites.
    #[value(form = "(text, text)", example = ("east", "west"), limit = "names in `sites`")]
    pub sites: (String, String),
    #[value(flat)]
    pub link: Link,
}
