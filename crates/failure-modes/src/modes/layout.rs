//! Which nodes and sites a cluster can lose, by counting quorums.
//!
//! A cluster goes on while it has a majority of its voters, one of which can lead. Witnesses vote but never
//! lead. Learners and spares do neither.

use serde::Serialize;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{self, Plan};
use squall_judges::format::counted;

/// The members of a cluster, and the losses that they tolerate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Layout {
    voters: u32,
    /// Number of witnesses among the voters.
    witnesses: u32,
    learners: u32,
    /// The voters that are away for the whole run.
    #[serde(skip)]
    pub(crate) absent: NodeSet,
    /// Any this many voters may fail together.
    pub tolerated_failures: u32,
    /// The loss of any one of these stops the cluster.
    pub(crate) critical_nodes: NodeSet,
    /// Empty if all nodes are at one site: such a cluster is not meant to survive its loss.
    pub(crate) sites: Vec<Site>,
}

/// One of several places at which nodes run.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Site {
    pub(crate) name: String,
    pub(crate) nodes: NodeSet,
    /// Whether its loss stops the cluster.
    pub(crate) critical: bool,
}

/// A way in which one layout tolerates less than another.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LayoutLoss {
    /// Fewer voters may fail.
    Voters { before: u32, after: u32 },
    /// As many may, unless only a new witness then has the latest entries.
    NewWitness,
    /// The site of this name has become critical.
    Site(String),
}

impl Site {
    pub(crate) fn is_among(&self, nodes: NodeSet) -> bool {
        !self.nodes.intersection(nodes).is_empty()
    }
}

impl Layout {
    /// The name of a node's site, if there are several sites.
    pub fn site_of_node(&self, node: NodeId) -> Option<&str> {
        self.sites.iter().find(|site| site.nodes.contains(node)).map(|site| &*site.name)
    }

    pub(crate) fn new(plan: &Plan, absent: NodeSet) -> Self {
        let voters = plan.cluster.members().voters;
        let present: NodeSet = voters.iter().filter(|node| !absent.contains(*node)).collect();
        let quorum = voters.len() / 2 + 1;
        let can_lead = |node: &NodeId| !plan.cluster.is_witness(*node);
        let is_critical = |lost: NodeSet| {
            let left: NodeSet = present.iter().filter(|node| !lost.contains(*node)).collect();
            left.len() < quorum || !left.iter().any(|node| can_lead(&node))
        };

        // Nodes that no site lists are at a further place, unless they are only spares.
        let members = (1..=plan.cluster.voters + plan.cluster.learners).map(NodeId);
        let sites = &plan.network.sites[..];
        let is_only_site = matches!(sites, [only] if members.clone().all(|node| only.nodes.contains(node)));
        let site = |plan::Site { name, nodes }: &plan::Site| Site {
            name: name.clone(),
            nodes: *nodes,
            critical: is_critical(*nodes),
        };

        let possible_leaders = present.iter().filter(can_lead).count() as u32;
        Self {
            voters: voters.len(),
            witnesses: voters.iter().filter(|node| !can_lead(node)).count() as u32,
            absent: voters.intersection(absent),
            learners: plan.cluster.learners,
            tolerated_failures: present.len().saturating_sub(quorum).min(possible_leaders.saturating_sub(1)),
            critical_nodes: present.iter().filter(|node| is_critical(NodeSet::from_iter([*node]))).collect(),
            sites: if is_only_site { Vec::new() } else { sites.iter().map(site).collect() },
        }
    }

    /// The nodes of each two sites with members that still form a quorum, with other voters, if they can't
    /// reach each other.
    pub(crate) fn bridged_pairs(&self) -> Vec<NodeSet> {
        let members: NodeSet = (1..=self.voters + self.learners).map(NodeId).collect();
        let sites: Vec<&Site> = self.sites.iter().filter(|site| site.is_among(members)).collect();

        let mut pairs = Vec::new();
        for (place, one) in sites.iter().enumerate() {
            for other in sites[place + 1..].iter().filter(|other| !(one.critical && other.critical)) {
                pairs.push(one.nodes.union(other.nodes));
            }
        }

        // Without a voter elsewhere, the cut would only isolate a site.
        pairs.retain(|pair| (1..=self.voters).any(|voter| !pair.contains(NodeId(voter))));
        pairs
    }

    /// Whether any minority of the voters may fail. Too many witnesses prevent that.
    pub(crate) const fn tolerates_any_minority(&self) -> bool {
        self.tolerated_failures == (self.voters - 1) / 2
    }

    /// A place for each of these voters, so that no site has a quorum. As few as possible move, and a new
    /// site is added only if the others are full. Empty if the cluster is at one site.
    pub fn spread(&self, voters: NodeSet) -> Vec<(String, NodeSet)> {
        let mut sites: Vec<(String, NodeSet)> =
            self.sites.iter().map(|site| (site.name.clone(), site.nodes)).collect();
        if sites.is_empty() {
            return sites;
        }

        let most_at_one_site = (voters.len() - 1) / 2;
        let is_new =
            |node: &NodeId| node.0 > self.voters && sites.iter().all(|(_, nodes)| !nodes.contains(*node));
        let mut homeless: Vec<NodeId> = voters.iter().filter(is_new).collect();
        for (_, nodes) in &mut sites {
            for node in nodes.intersection(voters).iter().skip(most_at_one_site as usize) {
                nodes.remove(node);
                homeless.push(node);
            }
        }

        for node in homeless {
            if let Some((_, nodes)) =
                sites.iter_mut().find(|(_, nodes)| nodes.intersection(voters).len() < most_at_one_site)
            {
                nodes.insert(node);
            } else {
                let mut names = (sites.len() + 1..).map(|number| format!("site-{number}"));
                let name = names.find(|name| sites.iter().all(|(known, _)| known != name));
                sites.push((name.expect("the numbers have no end"), NodeSet::from_iter([node])));
            }
        }
        sites
    }

    /// Each way in which it tolerates less than an `old` layout.
    pub fn losses_since(&self, old: &Self) -> Vec<LayoutLoss> {
        let mut losses = Vec::new();
        let (before, after) = (old.tolerated_failures, self.tolerated_failures);
        if after < before {
            losses.push(LayoutLoss::Voters { before, after });
        } else if after == before && self.witnesses > old.witnesses {
            losses.push(LayoutLoss::NewWitness);
        }

        // Sites may have been renamed, so only their number counts. Their names just tell which to mention.
        let critical = |layout: &Self| {
            Vec::from_iter(layout.sites.iter().filter(|site| site.critical).map(|site| site.name.clone()))
        };
        let (before, after) = (critical(old), critical(self));
        if after.len() > before.len() && before.len() < old.sites.len() {
            losses.extend(after.into_iter().filter(|name| !before.contains(name)).map(LayoutLoss::Site));
        }
        losses
    }

    /// The losses that it tolerates, in one to three sentences.
    pub fn words(&self) -> String {
        let mut text = counted(self.voters.into(), "voter");
        match self.witnesses {
            0 => {}
            1 => text += " (1 witness)",
            witnesses => text += &format!(" ({witnesses} witnesses)"),
        }
        if !self.absent.is_empty() {
            text += &format!(" ({} always away)", self.absent);
        }
        if self.learners > 0 {
            text += &format!(" and {}", counted(self.learners.into(), "learner"));
        }
        text += &match self.critical_node_words() {
            Some(weakness) => format!(". {weakness}."),
            None => {
                let unless = if self.witnesses > 0 {
                    ", unless only a witness then has the latest entries"
                } else {
                    ""
                };
                let voters = counted(self.tolerated_failures.into(), "voter");
                format!("; it tolerates the loss of any {voters}{unless}.")
            }
        };

        match (self.critical_site_words(), self.names_of_sites(false)) {
            (None, None) => text,
            (None, Some(_)) => format!("{text} It tolerates the loss of any one site."),
            (Some(weakness), None) => format!("{text} {weakness}."),
            (Some(weakness), Some(others)) => format!("{text} {weakness}; that of site {others} does not."),
        }
    }

    pub(crate) fn critical_node_words(&self) -> Option<String> {
        match self.critical_nodes.len() {
            0 => None,
            1 => Some(format!("The loss of {} stops the cluster", self.critical_nodes)),
            _ => Some("The loss of any voter stops the cluster".into()),
        }
    }

    pub(crate) fn critical_site_words(&self) -> Option<String> {
        Some(format!("The loss of site {} stops the cluster", self.names_of_sites(true)?))
    }

    fn names_of_sites(&self, critical: bool) -> Option<String> {
        let names: Vec<&str> =
            self.sites.iter().filter(|site| site.critical == critical).map(|site| &*site.name).collect();
        (!names.is_empty()).then(|| names.join(" or "))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_language::scenario;

    fn set(bits: u32) -> NodeSet {
        (1..=8).filter(|node| bits >> (node - 1) & 1 == 1).map(NodeId).collect()
    }

    #[test]
    fn every_small_layout_agrees_with_trying_each_loss() {
        for (voters, witnesses) in
            (1..=6).flat_map(|voters| (0..voters).map(move |witnesses| (voters, witnesses)))
        {
            let text = format!(
                r#"(format: 1, name: "a", duration: "1s", cluster: (voters: {voters}, learners: 1))"#
            );
            let (mut plan, _) = scenario::read(&text).expect("a scenario");
            (1..=witnesses)
                .for_each(|node| plan.cluster.overrides.entry(NodeId(node)).or_default().witness = true);

            let all = (1_u32 << (voters + 1)) - 1;
            let members = plan.cluster.members();
            let stops = |lost: u32| {
                let left = set(all & !lost);
                !members.is_quorum(left) || !(witnesses + 1..=voters).any(|node| left.contains(NodeId(node)))
            };
            let fewest_fatal = (1..=all).filter(|lost| stops(*lost)).map(u32::count_ones).min();

            let site = |name: &str, nodes| plan::Site { name: name.into(), nodes: set(nodes) };
            for lost in 1..all {
                plan.network.sites = vec![site("a", lost), site("b", all & !lost)];
                let layout = Layout::new(&plan, NodeSet::EMPTY);
                assert_eq!(layout.sites[0].critical, stops(lost));
                assert_eq!(Some(layout.tolerated_failures + 1), fewest_fatal);
                assert_eq!(layout.critical_nodes.is_empty(), fewest_fatal > Some(1));
            }
            plan.network.sites = vec![site("only", all)];
            assert!(Layout::new(&plan, NodeSet::EMPTY).sites.is_empty());
        }
    }
}
