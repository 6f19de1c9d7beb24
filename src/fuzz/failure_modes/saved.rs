//! The part of a table's JSON by which it is compared with another.

use super::baseline::file;
use super::gate::Renames;
use super::version::unstated_revision;
use serde::{Deserialize, Serialize};
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use squall_failure_modes::{ClusterUnderTest, Demand, Revision, Row, RowId};
use squall_findings::{BASELINE_MARK, ProfileBaseline};
use squall_judges::PATIENCE;
use squall_language::{adapters, scenario};
use std::collections::BTreeSet;

/// No table has more runs in a row. A greater number would overflow the sums of a comparison.
const LARGEST_ROW: u64 = u32::MAX as u64;

/// A table that `fuzz` wrote, or would write.
#[derive(Clone, Deserialize)]
pub(crate) struct SavedTable {
    #[serde(default)]
    pub(crate) scenario: String,
    #[serde(default)]
    pub(super) implementation: String,
    pub(crate) incomplete: Option<String>,
    pub(super) goal: Vec<String>,
    /// All expectations of its scenario, which the row `as-written` has to meet.
    #[serde(skip)]
    pub(super) written: Vec<String>,
    pub(super) long_fault_ns: u64,
    /// None in [`Revision::FIRST`].
    pub(super) origin: Option<Origin>,
    /// Empty in a baseline whose cluster can run again.
    #[serde(rename = "failure_modes")]
    pub(super) rows: Vec<Row>,
    /// Its cluster, if this version can read the scenario.
    #[serde(skip)]
    pub(super) under_test: Option<ClusterUnderTest>,
    #[serde(skip)]
    pub(super) revision: Revision,
}

/// All that it takes to make further runs for a table, and to know what its figures mean.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Origin {
    pub(super) version: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) revision: Option<Revision>,
    /// The text of the scenario.
    pub(super) text: String,
    pub(super) has_clients: bool,
    pub(super) deadline_ns: Option<u64>,
    pub(super) recover_within_ns: Option<u64>,
}

impl Origin {
    pub(super) fn new(under_test: &ClusterUnderTest) -> Self {
        Self {
            version: under_test.plan.cluster.implementation.version(),
            revision: Some(Revision::CURRENT),
            text: under_test.text.clone(),
            has_clients: under_test.plan.clients.is_some(),
            deadline_ns: under_test.plan.deadline().map(Duration::nanos),
            recover_within_ns: under_test.recover_within.map(Duration::nanos),
        }
    }
}

impl SavedTable {
    pub(super) fn new(under_test: &ClusterUnderTest, rows: &[Row]) -> Self {
        Self {
            scenario: under_test.plan.name.clone(),
            implementation: under_test.plan.cluster.implementation.name().into(),
            incomplete: None,
            goal: under_test.goal.kept.clone(),
            written: under_test.goal.written.clone(),
            long_fault_ns: under_test.schedule.long().nanos(),
            origin: Some(Origin::new(under_test)),
            rows: rows.to_vec(),
            under_test: Some(under_test.clone()),
            revision: Revision::CURRENT,
        }
    }

    /// Reads a table or a baseline; `Ok(None)` if the text is anything else.
    pub(crate) fn parse(text: &str) -> Result<Option<Self>, String> {
        let is_baseline = text.contains(BASELINE_MARK) && !ProfileBaseline::is_meant_by(text);
        if !text.contains(r#""failure_modes""#) && !is_baseline {
            return Ok(None);
        }
        if let Some(index) = text.lines().position(|line| line.starts_with("<<<<<<<")) {
            return Err(format!("line {} has a merge conflict\nhelp: resolve it", index + 1));
        }

        #[derive(Deserialize)]
        struct Head {
            failure_modes: Option<serde::de::IgnoredAny>,
            generator: Option<String>,
        }
        let damaged = |why: String| format!("this table is damaged: {why}\nhelp: repeat `squall fuzz`");
        let mut table: Self = match serde_json::from_str(text).map_err(|error| damaged(error.to_string()))? {
            Head { generator: Some(generator), .. } if generator == BASELINE_MARK => {
                file::read(text).map_err(damaged)?
            }
            Head { failure_modes: Some(_), .. } => {
                serde_json::from_str(text).map_err(|error| damaged(error.to_string()))?
            }
            _ => return Ok(None),
        };

        if let Some(origin) = &mut table.origin
            && scenario::predates_transport_of_systems(&origin.version)
            && let Some(text) = scenario::with_datagrams(&origin.text)
        {
            origin.text = text;
        }
        table.revision = table.read_revision();
        table.set_cluster(table.read_cluster());
        if table.rows.is_empty() && table.repeatable().is_none() {
            return Err(damaged("its `text` is no valid scenario for its `implementation`".into()));
        }
        let failed =
            |row: &Row| row.failures.missed.iter().map(|missed| missed.runs).fold(row.failed, u64::max);
        match table.rows.iter().find(|row| !(failed(row).max(1)..=LARGEST_ROW).contains(&row.runs)) {
            Some(row) => Err(damaged(format!("{} fails {} of {} runs", row.id, failed(row), row.runs))),
            None => Ok(Some(table)),
        }
    }

    fn read_revision(&self) -> Revision {
        // A baseline without rows is run again.
        if self.rows.is_empty() {
            return Revision::CURRENT;
        }

        let origin = self.origin.as_ref();
        let stated = origin.and_then(|origin| origin.revision);
        stated.unwrap_or_else(|| unstated_revision(&self.rows, origin.map(|origin| &*origin.version)))
    }

    /// Whether its rows have measurements, and all else that came with them.
    pub(super) fn has_measurements(&self) -> bool {
        self.revision >= Revision::MEASUREMENTS
    }

    pub(super) fn set_cluster(&mut self, under_test: Option<ClusterUnderTest>) {
        self.written = under_test.as_ref().map_or(Vec::new(), |under_test| under_test.goal.written.clone());
        self.under_test = under_test;
    }

    /// A file starts no software of the user's, so Squall's Raft stands in to read the settings for that.
    fn read_cluster(&self) -> Option<ClusterUnderTest> {
        let origin = self.origin.as_ref()?;
        let (plan, _) =
            scenario::read_for(&origin.text, Some(self.built_in().unwrap_or(Implementation::Squall))).ok()?;
        Some(ClusterUnderTest::new(&plan, &origin.text, origin.recover_within_ns.map(Duration::from_nanos)))
    }

    fn built_in(&self) -> Option<Implementation> {
        Implementation::ALL
            .into_iter()
            .find(|one| one.name() == self.implementation && adapters::missing(*one).is_none())
    }

    /// Its cluster, if that can run again. The user's own software may have changed, whatever its version
    /// says.
    pub(super) fn repeatable(&self) -> Option<&ClusterUnderTest> {
        self.under_test.as_ref().filter(|_| self.built_in().is_some())
    }

    /// Each setting and each expectation in which it differs from an `old` table, and last any new names.
    pub(super) fn changes_since(&self, old: &Self) -> Vec<String> {
        let clusters = old.clusters_with(self);
        let renames = clusters.map(Renames::new).unwrap_or_default();
        let mut changes = clusters
            .map_or(Vec::new(), |[old, new]| scenario::changes_of_text(&renames.apply(&old.text), &new.text));

        let old_goal = Vec::from_iter(old.goal.iter().map(|text| renames.apply(text)));
        if BTreeSet::from_iter(&old_goal) != BTreeSet::from_iter(&self.goal) {
            changes.push(format!("expect: [{}] (was [{}])", self.goal.join(", "), old.goal.join(", ")));
        }
        changes.extend(renames.words());
        changes
    }

    /// Whether it is about the implementation of a cluster, and about its scenario under any name.
    pub(crate) fn is_for(&self, under_test: &ClusterUnderTest) -> bool {
        let is_renamed = || {
            let implementation = under_test.plan.cluster.implementation;
            let own =
                self.origin.as_ref().and_then(|origin| under_test.variant(&origin.text, implementation));
            own.is_some_and(|own| own.runs_like(under_test))
        };
        (self.scenario == under_test.plan.name || is_renamed())
            && self.implementation == under_test.plan.cluster.implementation.name()
    }

    /// Why the figures of another table mean something else; none if they can be compared.
    pub(crate) fn mismatch(&self, other: &Self) -> Option<&'static str> {
        let (own, other) = self.origin.as_ref().zip(other.origin.as_ref())?;
        if own.has_clients != other.has_clients {
            return Some("only one of the two scenarios has clients");
        }
        let deadline = |origin: &Origin| origin.deadline_ns.unwrap_or(PATIENCE.nanos());
        (deadline(own) != deadline(other))
            .then_some("the clients of the two scenarios differ in their `deadline`")
    }

    /// Whether another table expects the same, in any order.
    pub(super) fn has_goal_of(&self, other: &Self) -> bool {
        self.goal.iter().all(|one| other.goal.contains(one))
            && other.goal.iter().all(|one| self.goal.contains(one))
    }

    /// Whether its runs also had to meet a demand of the `other` table.
    pub(super) fn demands(&self, demand: &Demand, other: &Self) -> bool {
        match demand {
            Demand::Goal(text) | Demand::ColdStart(text) => self.goal.contains(text),
            Demand::Unnamed | Demand::UnnamedColdStart => self.has_goal_of(other),
            Demand::Written(text) => self.written.contains(text),
            Demand::Quorum | Demand::Operation | Demand::Recovery | Demand::CatchUp | Demand::Voters => true,
        }
    }

    /// Whether the runs of another table had to meet shares in the same way.
    pub(super) fn judges_shares_like(&self, other: &Self) -> bool {
        let has_periods = |table: &Self| {
            table.has_measurements()
                && table.under_test.as_ref().is_some_and(ClusterUnderTest::has_share_periods)
        };
        has_periods(self) == has_periods(other) || self.has_measurements() && other.has_measurements()
    }

    /// Whether another table has the same faults, as far as both tell.
    pub(super) fn has_faults_of(&self, other: &Self) -> bool {
        self.long_fault_ns == other.long_fault_ns
            && self.clusters_with(other).is_none_or(|[own, other]| own.schedule == other.schedule)
    }

    /// Whether the clients of another table offer the same load, as far as both tell.
    pub(super) fn has_load_of(&self, other: &Self) -> bool {
        let load = |under_test: &ClusterUnderTest| {
            let mut groups = Vec::from_iter(under_test.plan.groups().iter().map(|group| group.count));
            groups.sort_unstable();
            under_test.plan.clients.as_ref().map(|clients| (clients.arrival.clone(), clients.count, groups))
        };
        self.clusters_with(other).is_none_or(|[own, other]| load(own) == load(other))
    }

    /// Whether its clients ask less than those of the `other` table, as far as both tell.
    pub(super) fn has_lighter_load_than(&self, other: &Self) -> bool {
        self.clusters_with(other).is_some_and(|[own, other]| own.has_lighter_load_than(other))
    }

    pub(super) fn clusters_with<'a>(&'a self, other: &'a Self) -> Option<[&'a ClusterUnderTest; 2]> {
        Some([self.under_test.as_ref()?, other.under_test.as_ref()?])
    }

    /// Whether each mode that its cluster allows has runs.
    pub(super) fn has_all_rows(&self) -> bool {
        let mut lacking = RowId::all().filter(|row| *row != RowId::TwoFaults && self.row(*row).is_none());
        self.under_test.as_ref().is_some_and(|under_test| lacking.all(|row| !under_test.can_test(row)))
    }

    pub(super) fn row(&self, id: RowId) -> Option<&Row> {
        self.rows.iter().find(|row| row.id == id)
    }
}
