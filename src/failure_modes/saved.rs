//! The part of a table's JSON by which it is compared with another.

use serde::{Deserialize, Serialize};
use squall_core::time::Duration;
use squall_fuzzer::failure_modes::{Row, RowId, Subject};

/// No table has more runs in a row. A greater number would overflow the sums of a comparison.
const LARGEST_ROW: u64 = u32::MAX as u64;

/// A table that `fuzz` wrote, or would write.
#[derive(Clone, Deserialize)]
pub(crate) struct Saved {
    #[serde(default)]
    pub(crate) scenario: String,
    #[serde(default)]
    pub(super) implementation: String,
    pub(crate) incomplete: Option<String>,
    #[serde(default)]
    pub(super) runs: u64,
    pub(super) goal: Vec<String>,
    pub(super) long_fault_ns: u64,
    /// None in tables of version 0.1.11.
    pub(super) origin: Option<Origin>,
    #[serde(rename = "failure_modes")]
    pub(super) rows: Vec<Row>,
}

/// All that it takes to make further runs for a table, and to know what its figures mean.
#[derive(Clone, Serialize, Deserialize)]
pub(super) struct Origin {
    pub(super) version: String,
    /// The text of the scenario.
    pub(super) text: String,
    has_clients: bool,
    deadline_ns: Option<u64>,
    pub(super) recover_within_ns: Option<u64>,
}

impl Origin {
    pub(super) fn new(subject: &Subject) -> Self {
        Self {
            version: subject.plan.cluster.implementation.version(),
            text: subject.text.clone(),
            has_clients: subject.plan.clients.is_some(),
            deadline_ns: subject.plan.extras.deadline.map(Duration::nanos),
            recover_within_ns: subject.recover_within.map(Duration::nanos),
        }
    }
}

impl Saved {
    pub(super) fn new(subject: &Subject, rows: &[Row]) -> Self {
        Self {
            scenario: subject.plan.name.clone(),
            implementation: subject.plan.cluster.implementation.name().into(),
            incomplete: None,
            runs: rows.iter().map(|row| row.runs).sum(),
            goal: subject.goal.kept.clone(),
            long_fault_ns: subject.schedule.long().nanos(),
            origin: Some(Origin::new(subject)),
            rows: rows.to_vec(),
        }
    }

    /// Reads a table; `Ok(None)` if the text is anything else.
    pub(crate) fn parse(text: &str) -> Result<Option<Self>, String> {
        #[derive(Deserialize)]
        struct Head {
            failure_modes: Option<serde::de::IgnoredAny>,
        }

        if !serde_json::from_str(text).is_ok_and(|head: Head| head.failure_modes.is_some()) {
            return Ok(None);
        }

        let damaged = |why: String| format!("this table is damaged: {why}\nhelp: repeat `squall fuzz`");
        let table: Self = serde_json::from_str(text).map_err(|error| damaged(error.to_string()))?;
        let failed =
            |row: &Row| row.failures.missed.iter().map(|missed| missed.runs).fold(row.failed, u64::max);
        match table.rows.iter().find(|row| !(failed(row).max(1)..=LARGEST_ROW).contains(&row.runs)) {
            Some(row) => Err(damaged(format!("{} fails {} of {} runs", row.id, failed(row), row.runs))),
            None => Ok(Some(table)),
        }
    }

    /// Why the figures of another table mean something else; none if they can be compared.
    pub(crate) fn mismatch(&self, other: &Self) -> Option<&'static str> {
        let (own, other) = self.origin.as_ref().zip(other.origin.as_ref())?;
        if own.has_clients != other.has_clients {
            return Some("only one of the two scenarios has clients");
        }
        (own.deadline_ns != other.deadline_ns)
            .then_some("the clients of the two scenarios differ in their `deadline`")
    }

    /// Whether another table expects the same, in any order.
    pub(super) fn has_goal_of(&self, other: &Self) -> bool {
        self.goal.iter().all(|one| other.goal.contains(one))
            && other.goal.iter().all(|one| self.goal.contains(one))
    }

    /// Whether version 0.1.11 made its runs.
    pub(super) fn is_older(&self) -> bool {
        self.rows.iter().all(|row| row.impact.is_estimated)
    }

    /// Whether a version after 0.1.12 made its runs.
    pub(super) fn has_fixed_sizes(&self) -> bool {
        self.rows.iter().any(|row| row.size.is_some())
    }

    pub(super) fn row(&self, id: RowId) -> Option<&Row> {
        self.rows.iter().find(|row| row.id == id)
    }
}
