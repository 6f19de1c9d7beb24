//! The fewest changes after which no single node or site takes the quorum with it.

use super::change::{FileChange, Untried};
use squall_core::ids::NodeSet;
use squall_core::plan::Plan;
use squall_explain::remedy::cost::{Burden, Cost};
use squall_explain::remedy::propose::placement::without_witnesses;
use squall_explain::remedy::{Measure, Remedy};
use squall_failure_modes::{ClusterUnderTest, Excuses, fails_by_layout};
use squall_judges::format::counted;
use squall_language::scenario;

/// A changed cluster, and the changes that lead to it.
pub(super) struct Rebuilt {
    pub(super) under_test: ClusterUnderTest,
    pub(super) remedies: Vec<Remedy>,
}

/// `None` if the layout has no weakness but the known ones, or if nothing removes it.
pub(super) fn rebuilt(
    under_test: &ClusterUnderTest,
    excuses: &Excuses,
    untried: &mut Vec<Untried>,
) -> Option<Rebuilt> {
    let is_sound = |under_test: &ClusterUnderTest| !fails_by_layout(under_test, excuses);
    if is_sound(under_test) {
        return None;
    }

    let mut rebuilt = Rebuilt { under_test: under_test.clone(), remedies: Vec::new() };
    if let Some(remedy) = with_odd_voters(&under_test.scenario) {
        rebuilt.apply(remedy, untried)?;
    }
    rebuilt.spread(under_test)?;
    if !is_sound(&rebuilt.under_test) {
        rebuilt.apply(without_witnesses(&rebuilt.under_test.scenario)?, untried)?;
    }
    is_sound(&rebuilt.under_test).then_some(rebuilt)
}

impl Rebuilt {
    fn apply(&mut self, remedy: Remedy, untried: &mut Vec<Untried>) -> Option<()> {
        let change = FileChange::new(&self.under_test.scenario, remedy.clone());
        untried.extend(change.obstacle(&self.under_test));
        self.under_test = change.applied_to(&self.under_test)?;
        self.remedies.push(remedy);
        Some(())
    }

    /// Gives new voters a site, and moves those of the `original` that are too many at theirs.
    fn spread(&mut self, original: &ClusterUnderTest) -> Option<()> {
        let old = &original.scenario.network.sites;
        let new = original.layout.spread(self.under_test.plan.cluster.members().voters);
        let text = scenario::with_sites(&self.under_test.text, &new)?;
        self.under_test = self.under_test.variant(&text, original.plan.cluster.implementation)?;

        for (site, nodes) in new {
            let known = old.iter().find(|known| known.name == site);
            let arriving: NodeSet =
                nodes.iter().filter(|node| known.is_none_or(|known| !known.nodes.contains(*node))).collect();
            let (name, cost) = match known {
                _ if arriving.is_empty() => continue,
                Some(_) => {
                    (format!("{arriving} at site {site}"), format!("room for {arriving} at site {site}"))
                }
                None => (
                    format!("{arriving} at a new site"),
                    "one more site, assumed to be as far away as your farthest".into(),
                ),
            };
            let measure = Measure { name, plan: self.under_test.scenario.clone() };
            self.remedies.push(Remedy { cost: Cost::new(Burden::Hardware, cost), ..Remedy::new(measure) });
        }
        Some(())
    }
}

/// Adds voters up to an odd number of at least three. An even number tolerates no more than one voter less,
/// and needs more sites.
fn with_odd_voters(original: &Plan) -> Option<Remedy> {
    let old = original.cluster.voters;
    let new = (old + 1 - old % 2).max(3);
    if new == old {
        return None;
    }

    // Learners and spares have the next numbers, so they become voters before any machine is added.
    let mut plan = original.clone();
    let cluster = &mut plan.cluster;
    let mut machines = new - old;
    for others in [&mut cluster.learners, &mut cluster.spares] {
        let promoted = machines.min(*others);
        (*others, machines) = (*others - promoted, machines - promoted);
    }
    cluster.voters = new;

    // Lists with a value for each node get a neutral one.
    let nodes = cluster.nodes() as usize;
    if !cluster.priorities.is_empty() {
        cluster.priorities.resize(nodes, 0);
    }
    if !cluster.drifts_ppm.is_empty() {
        cluster.drifts_ppm.resize(nodes, 0);
    }

    let cost = match machines {
        0 => Cost::new(Burden::Work, "learners or spares have to vote"),
        _ => Cost::new(Burden::Hardware, counted(machines.into(), "more machine")),
    };
    Some(Remedy { cost, ..Remedy::new(Measure { name: format!("{new} voters instead of {old}"), plan }) })
}
