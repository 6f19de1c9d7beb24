//! The user's scenario without its faults, and the failures that can be tested with it.

use super::reader::may_be_stale;
use crate::cluster::capacity::assumed_cost;
use crate::cluster::catch_up::LONGEST_TRANSFER;
use crate::cluster::goal::Goal;
use crate::cluster::schedule::Schedule;
use crate::cluster::share_periods::SharePeriods;
use crate::cluster::standing_faults::{absent_nodes, is_without_fsync, standing_faults};
use crate::modes::layout::Layout;
use crate::modes::list::{CRITICAL_NODE, CRITICAL_SITE, MODES};
use crate::modes::mode::{Extent, Mode, Pattern, Procedure};
use crate::modes::row_id::RowId;
use serde::{Deserialize, Serialize};
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, ClientGroup, Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_language::{adapters, scenario};

/// The user's cluster, clients and goal, set up to meet drawn faults.
#[derive(Clone)]
pub struct ClusterUnderTest {
    /// The user's scenario, and its text.
    pub scenario: Plan,
    pub text: String,
    /// The user's settings, standing faults and automation, without other faults and without expectations.
    pub plan: Plan,
    /// Number of the scenario's other faults and storms, which only the row `as-written` has.
    pub own_faults: usize,
    pub goal: Goal,
    pub schedule: Schedule,
    pub layout: Layout,
    /// Whether each run has the groups in an order of its own, and any equal of the scenario's
    /// `first_leader`.
    /// Clients try nodes by their own numbers and by those of the nodes, which says nothing about the
    /// cluster.
    pub is_shuffled: bool,
    /// The cost of a message in runs with an overload, if the scenario states none.
    pub assumed_cost: Option<Duration>,
    pub recover_within: Option<Duration>,
    /// The only rows that the user asks for; empty for all. Their seeds are those of the whole table.
    pub only: Vec<RowId>,
    /// Whether its runs need not have every row, as those of a shard or of an earlier version.
    pub may_lack_rows: bool,
    /// Seeds take these in turn. Once through them is a *round*.
    pub(crate) tests: Vec<Test>,
    /// The failures that the scenario does not allow to test.
    pub(crate) not_tested: Vec<NotTested>,
}

/// What a seed tests. A row may have several tests, such as one for each site.
#[derive(Clone, Copy)]
pub(crate) enum Test {
    NoFault,
    /// A mode, and the site or node that it takes away if that is not drawn.
    Single(&'static Mode, NodeSet),
    /// A drawn mode, as soon as a leader that has restarted is replaced.
    AfterElection,
    /// Two drawn modes together, or one after the other if the cluster tolerates only one failure.
    Pair,
    /// The user's file. No round has this test.
    AsWritten,
}

/// A failure that a scenario does not allow to test.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct NotTested {
    pub name: String,
    /// What it would take.
    pub needs: String,
}

impl NotTested {
    /// What a row needs that the scenario allows, but no run has drawn.
    pub const MORE_SEEDS: &str = "more seeds";
}

impl Test {
    pub(crate) const fn row(self) -> RowId {
        match self {
            Self::NoFault => RowId::NoFault,
            Self::Single(mode, _) => RowId::Single(mode),
            Self::AfterElection | Self::Pair => RowId::TwoFaults,
            Self::AsWritten => RowId::AsWritten,
        }
    }
}

impl ClusterUnderTest {
    /// Takes a scenario, and its text for the changes that a plan proposes.
    pub fn new(original: &Plan, text: &str, recover_within: Option<Duration>) -> Self {
        let goal = Goal::new(original);
        let schedule = Schedule::new(original, &goal, recover_within);

        let mut plan =
            Plan { duration: schedule.end.since(Time::ZERO), settle: None, found: None, ..original.clone() };
        plan.retain_storms(|storm| storm.is_automation);
        plan.faults = standing_faults(original);
        if plan.storms.is_empty() {
            plan.names.clear();
        }
        plan.expectations.clear();
        plan.premises.clear();
        plan.strict.safety = true;
        plan.allows_data_loss = false;

        // No Raft can serve clients that are cut off with their node, so those that could miss the goal keep
        // their links. The clients of a site are only placed beside its first node, and keep theirs too.

        let keeps_links = |group: &&ClientGroup| {
            original.network.sites.iter().any(|site| site.name == group.name.as_str())
                || goal.names(group.name)
                || goal.limits_share_of_all()
                || has_all_clients(original, group.beside.into_iter().collect())
        };
        let hosts = original.groups().iter().filter(keeps_links).filter_map(|group| group.beside);
        plan.change_clients(|clients| clients.own_links = clients.own_links.union(hosts.collect()));

        let mut under_test = Self {
            is_shuffled: plan.groups().len() > 1 || plan.cluster.first_leader.is_some(),
            own_faults: original.actions().count() - plan.actions().count(),
            plan,
            scenario: original.clone(),
            goal,
            schedule,
            layout: Layout::new(original, absent_nodes(original)),
            assumed_cost: assumed_cost(original),
            recover_within,
            only: Vec::new(),
            may_lack_rows: false,
            tests: vec![Test::NoFault],
            not_tested: Vec::new(),
            text: text.into(),
        };
        under_test.add_tests();
        under_test
    }

    /// The cluster of another text, with the options of this one; none if the text is not valid.
    pub fn variant(&self, text: &str, implementation: Implementation) -> Option<Self> {
        let (plan, _) = scenario::read_for(text, Some(implementation)).ok()?;
        let variant = Self::new(&Plan { events: self.plan.events, ..plan }, text, self.recover_within);
        Some(Self { only: self.only.clone(), ..variant })
    }

    /// The first seed of each test that gives runs for a row. Each further round has the same tests.
    pub fn tests_of(&self, row: RowId) -> Vec<u64> {
        (0..self.seeds_per_round()).filter(|seed| self.row_of(*seed) == row && self.is_asked(row)).collect()
    }

    /// Whether its table can have this row.
    pub fn can_test(&self, row: RowId) -> bool {
        self.is_asked(row) && (row == RowId::AsWritten || !self.tests_of(row).is_empty())
    }

    /// The row that a seed is drawn for.
    pub fn row_of(&self, seed: u64) -> RowId {
        self.tests[(seed % self.seeds_per_round()) as usize].row()
    }

    /// Whether the user wants this row.
    pub fn is_asked(&self, row: RowId) -> bool {
        self.only.is_empty() || self.only.contains(&row)
    }

    /// This cluster under faults that are as hard as its own and as those of the `other` one.
    #[must_use]
    pub fn with_faults_covering(&self, other: &Self) -> Self {
        let assumed_cost = self.assumed_cost.map(|own| own.min(other.assumed_cost.unwrap_or(own)));
        Self { schedule: self.schedule.covering(other.schedule), assumed_cost, ..self.clone() }
    }

    /// Whether its goal limits a share, which also has to hold in parts of a run.
    pub fn has_share_periods(&self) -> bool {
        self.goal.length_for_shares > Duration::ZERO && self.schedule.share_periods != SharePeriods::ENDLESS
    }

    /// This cluster with a schedule that judges a share only over the whole of its time.
    #[must_use]
    pub fn without_share_periods(self) -> Self {
        if !self.has_share_periods() {
            return self;
        }
        Self { schedule: Schedule::without_share_periods(&self.scenario, self.recover_within), ..self }
    }

    /// The schedule on which a variant with this `other` one has to meet this cluster's goal.
    ///
    /// It is as hard as both, unless that would ease the goal: a longer run spreads a loss over more time,
    /// and its shorter periods may each have only a part of that loss.
    pub fn schedule_for_variant(&self, other: Schedule) -> Schedule {
        let covering = self.schedule.covering(other);
        let [own, both] = [self.schedule, covering].map(|schedule| schedule.end.since(schedule.start));
        let eases_goal = both > own && self.goal.length_for_shares > Duration::ZERO;
        if eases_goal { self.schedule } else { covering }
    }

    /// Whether each seed has the same run for the `other` one.
    pub fn runs_like(&self, other: &Self) -> bool {
        let Plan { name, about, seed, .. } = self.scenario.clone();
        self.scenario == Plan { name, about, seed, ..other.scenario.clone() }
            && self.plan.clients == other.plan.clients
            && (&self.layout, self.schedule, self.assumed_cost, self.is_shuffled)
                == (&other.layout, other.schedule, other.assumed_cost, other.is_shuffled)
    }

    /// The rows that fail by the layout alone, each with the reason.
    pub fn weaknesses_of_layout(&self) -> impl Iterator<Item = (RowId, String)> {
        let rows = [
            (RowId::Single(&CRITICAL_NODE), self.layout.critical_node_words()),
            (RowId::Single(&CRITICAL_SITE), self.layout.critical_site_words()),
        ];
        rows.into_iter().filter_map(|(row, why)| Some((row, why?)))
    }

    /// Whether a row can show anything that others don't. A reader finds nothing if a quorum confirms reads.
    pub fn can_matter(&self, row: RowId) -> bool {
        !matches!(row, RowId::Single(mode) if mode.has_reader()) || may_be_stale(&self.plan)
    }

    /// Whether some clients ask only certain nodes, or are beside one.
    pub(crate) fn has_tied_clients(&self) -> bool {
        self.plan.groups().iter().any(|group| group.beside.is_some() || group.nodes.is_some())
    }

    /// The names of the sites that a test takes away, or cuts apart.
    pub(crate) fn sites_of(&self, test: Test) -> Vec<&str> {
        let Test::Single(Mode { extent: Extent::Site | Extent::CriticalSite | Extent::TwoSites, .. }, nodes) =
            test
        else {
            return Vec::new();
        };
        self.layout.sites.iter().filter(|site| site.is_among(nodes)).map(|site| &*site.name).collect()
    }

    /// The same in words, if there are any.
    pub(crate) fn place_of(&self, test: Test) -> Option<String> {
        Some(self.sites_of(test).join(" and ")).filter(|names| !names.is_empty())
    }

    /// Whether the clients of a site stay connected while it is isolated. Otherwise nobody would be left to
    /// test the other sites, or no Raft could meet the goal.
    pub(crate) fn spares_clients_of(&self, site: NodeSet) -> bool {
        has_all_clients(&self.plan, site)
            || self.goal.limits_share_of_all() && clients_beside(&self.plan, site) > 0
    }

    fn add_tests(&mut self) {
        for mode in &MODES {
            match self.lacks(mode) {
                Some(needs) => self.not_tested.push(NotTested { name: mode.name.into(), needs }),
                None => {
                    self.tests.extend(self.targets(mode).into_iter().map(|nodes| Test::Single(mode, nodes)))
                }
            }
        }
        match Extent::Node.lacks(&self.plan, &self.layout) {
            Some(needs) => {
                self.not_tested.push(NotTested { name: RowId::TwoFaults.to_string(), needs: needs.into() })
            }
            None => self.tests.extend([Test::AfterElection, Test::Pair]),
        }

        if self.schedule.caught_up().is_none() {
            self.not_tested.push(NotTested { name: "catching up".into(), needs: quicker_snapshots() });
        }
        if self.plan.cluster.learners > 0 {
            let needs = "a script for `squall run`".into();
            self.not_tested.push(NotTested { name: "the failure and return of a learner".into(), needs });
        }
        if let Some(site) =
            self.layout.sites.iter().find(|site| !site.critical && has_all_clients(&self.plan, site.nodes))
        {
            let name = format!("cutting off the clients of site {}", site.name);
            self.not_tested.push(NotTested { name, needs: "clients at another site".into() });
        }
    }

    /// The nodes that each test of a mode takes away; an empty set if they are drawn.
    fn targets(&self, mode: &Mode) -> Vec<NodeSet> {
        let sites = |critical| {
            self.layout.sites.iter().filter(|site| site.critical == critical).map(|site| site.nodes).collect()
        };
        match mode.extent {
            Extent::CriticalNode => {
                self.layout.critical_nodes.iter().map(|node| NodeSet::from_iter([node])).collect()
            }
            Extent::CriticalSite => sites(true),
            Extent::Site => sites(false),
            Extent::TwoSites => self.layout.bridged_pairs(),
            _ => vec![NodeSet::EMPTY],
        }
    }

    /// What the scenario or its implementation lacks for a mode.
    fn lacks(&self, mode: &'static Mode) -> Option<String> {
        if let Some(setting) = mode.extent.lacks(&self.plan, &self.layout) {
            return Some(setting.into());
        }

        let procedure = mode.procedure();
        let needs_snapshot =
            mode.pattern == Pattern::BySnapshot || procedure == Some(Procedure::RestartInTurn);
        let awaits_member = needs_snapshot || procedure.is_some_and(|it| it != Procedure::HandOver);
        let needs = [
            (needs_snapshot && self.plan.cluster.raft.snapshot_every.is_none(), "`snapshot_every`".into()),
            (needs_snapshot && !self.goal.has_writers, "clients that write".into()),
            (awaits_member && self.schedule.caught_up().is_none(), quicker_snapshots()),
            (mode.has_reader() && !self.goal.has_readers, "clients that read".into()),
            (procedure.is_some() && !self.layout.absent.is_empty(), "all voters up".into()),
            (
                awaits_member && self.plan.cluster.nodes() == scenario::MOST_NODES,
                "room for a spare node".into(),
            ),
        ];
        if let Some((_, need)) = needs.into_iter().find(|(is_lacking, _)| *is_lacking) {
            return Some(need);
        }

        let run = self.draw_test(Test::Single(mode, *self.targets(mode).first()?), 0, self.schedule);

        // What a slower processor still serves would follow from the assumed capacity alone.
        if self.assumed_cost.is_some()
            && run.drawn_faults().iter().any(|fault| matches!(fault.action, Action::Slow { .. }))
        {
            return Some("`cluster.host.cost_per_frame`".into());
        }

        // These faults delay every write, but a server without fsync seldom waits for its disk.
        let delays_writes =
            |action: &Action| matches!(action, Action::DiskStall(_) | Action::SlowDisk { .. });
        if is_without_fsync(&self.plan) && run.drawn_faults().iter().any(|fault| delays_writes(&fault.action))
        {
            return Some("fsync".into());
        }

        let feature = adapters::unexpressed(&run.plan).into_iter().next()?;
        Some(format!("an implementation with `{}`", feature.switch))
    }
}

fn quicker_snapshots() -> String {
    format!("snapshots that arrive within {LONGEST_TRANSFER}")
}

fn clients_beside(plan: &Plan, nodes: NodeSet) -> u32 {
    let there = plan.groups().iter().filter(|group| group.beside.is_some_and(|node| nodes.contains(node)));
    there.map(|group| group.count).sum()
}

fn has_all_clients(plan: &Plan, nodes: NodeSet) -> bool {
    plan.clients.as_ref().is_some_and(|clients| clients.count == clients_beside(plan, nodes))
}
