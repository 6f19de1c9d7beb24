//! A scenario without its faults, and the failures that can be tested with it.

use super::draw::STAGES;
use super::goal::Goal;
use super::modes::{Aim, MODES, Mode, tolerated};
use super::rows::Row;
use super::schedule::Schedule;
use serde::{Deserialize, Serialize};
use squall_core::ids::NodeSet;
use squall_core::plan::{Plan, Target};
use squall_core::time::{Duration, Time};
use squall_language::{adapters, scenario};

/// The cluster under test.
pub struct Subject {
    /// The user's settings, without faults and expectations.
    pub plan: Plan,
    /// Number of the scenario's own faults and storms.
    pub own_faults: usize,
    pub goal: Goal,
    pub schedule: Schedule,
    pub(super) recover_within: Option<Duration>,
    pub(super) names_of_sites: Vec<String>,
    /// The sites without which a quorum remains.
    pub(super) sites: Vec<NodeSet>,
    pub(super) modes: Vec<&'static Mode>,
    pub(super) not_tested: Vec<NotTested>,
}

/// A failure that a scenario does not allow to test.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NotTested {
    pub name: String,
    /// What it would take.
    pub needs: String,
}

impl Subject {
    /// Takes a scenario and its text, which has the sites.
    pub fn new(original: &Plan, text: &str, recover_within: Option<Duration>) -> Self {
        let goal = Goal::new(original);
        let schedule = Schedule::new(original, &goal, recover_within);

        let mut plan =
            Plan { duration: schedule.end.since(Time::ZERO), settle: None, found: None, ..original.clone() };
        plan.retain_storms(|_| false);
        plan.faults.clear();
        plan.names.clear();
        plan.expectations.clear();
        plan.extras.premises.clear();

        let own_faults = original.faults.len() + original.storms.len();
        let mut subject = Self {
            plan,
            own_faults,
            goal,
            schedule,
            recover_within,
            names_of_sites: Vec::new(),
            sites: Vec::new(),
            modes: Vec::new(),
            not_tested: Vec::new(),
        };
        for (name, nodes) in scenario::sites(text) {
            match lack_of_site(nodes, original) {
                None => subject.sites.push(nodes),
                Some(needs) => subject
                    .not_tested
                    .push(NotTested { name: format!("the loss of site {name}"), needs: needs.into() }),
            }
            subject.names_of_sites.push(name);
        }
        for mode in &MODES {
            match subject.lacks(mode) {
                None => subject.modes.push(mode),
                Some(needs) => subject.not_tested.push(NotTested { name: mode.name.into(), needs }),
            }
        }
        subject
    }

    /// Any this many consecutive seeds test each mode in each way.
    pub const fn seeds_for_all(&self) -> u64 {
        self.seeds_per_round() * STAGES.len() as u64
    }

    /// A round has a run without a fault, and one for each mode.
    pub(super) const fn seeds_per_round(&self) -> u64 {
        self.modes.len() as u64 + 1
    }

    /// The failures that these rows say nothing about.
    pub fn not_tested_in(&self, rows: &[Row]) -> Vec<NotTested> {
        let fails_anyway = rows.iter().any(|row| row.is_calm() && row.is_weak());
        let needs = if fails_anyway { "a pass without faults" } else { "more seeds" };

        let mut not_tested = self.not_tested.clone();
        for mode in self.modes.iter().filter(|mode| rows.iter().all(|row| row.name != mode.name)) {
            not_tested.push(NotTested { name: mode.name.into(), needs: needs.into() });
        }
        not_tested
    }

    /// What the scenario or its implementation lacks for a mode.
    fn lacks(&self, mode: &Mode) -> Option<String> {
        if let Some(setting) = mode.extent.lacks(&self.plan, !self.sites.is_empty()) {
            return Some(setting.into());
        }

        let site = self.sites.first().copied().unwrap_or(NodeSet::EMPTY);
        let aim =
            Aim { plan: &self.plan, follower: Target::Follower(1), site, timeout: self.schedule.timeout };
        let faults = vec![mode.fault(&aim, self.schedule.start..self.schedule.healed)];
        let feature = adapters::unexpressed(&Plan { faults, ..self.plan.clone() }).into_iter().next()?;
        Some(format!("an implementation with `{}`", feature.switch))
    }
}

/// What a cluster would need to serve anybody without the site of these nodes; none if it has that.
fn lack_of_site(nodes: NodeSet, plan: &Plan) -> Option<&'static str> {
    if nodes.intersection(plan.cluster.members().voters).len() > tolerated(plan) {
        return Some("a quorum at the other sites");
    }
    let there =
        plan.extras.groups.iter().filter(|group| group.beside.is_some_and(|node| nodes.contains(node)));
    let clients_there: u32 = there.map(|group| group.count).sum();
    (plan.clients.as_ref()?.count == clients_there).then_some("clients at another site")
}
