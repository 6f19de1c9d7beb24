//! Rows and tables for tests, made from figures and without any run.

use super::SavedTable;
use serde_json::{Value, json};
use squall_failure_modes::{ClusterUnderTest, Demand, Row, RowId};

const MILLISECOND: u64 = 1_000_000;

/// The cluster of all tables, unless a test edits it.
const SCENARIO: &str = r#"(format: 1, name: "store", duration: "20s",
    cluster: (voters: 3, raft: (heartbeat: "50ms", election_timeout: ("150ms", "300ms"))),
    clients: (count: 4, arrival: OpenLoop(rate: 10)),
    expect: [Downtime(at_most: "2s")])"#;

/// A row while it is described.
#[derive(Clone)]
pub(super) struct ExampleRow(Value);

/// A row of 40 runs that all pass, each with an outage of about 400 ms.
pub(super) fn row(name: &str) -> ExampleRow {
    let row = json!({
        "name": name, "runs": 40, "failed": 0, "accepted": false, "verdict": "pass", "missed": [],
        "typical_outage_ns": 0, "worst_outage_ns": 0, "typical_downtime_ns": 0, "worst_downtime_ns": 0,
        "served": 1.0, "recovery": "by_itself", "outages_ns": [], "measurements": [],
        "impact": {
            "typical_outage_ns": 0, "worst_outage_ns": 0, "served": 1.0, "course": "by_itself",
            "repeats_elections": false, "cost_ns": 0,
        },
    });
    ExampleRow(row).outage(400)
}

pub(super) fn id(name: &str) -> RowId {
    RowId::named(name).expect("a failure mode")
}

/// The one expectation of the scenario.
pub(super) fn goal() -> Demand {
    Demand::Goal(under_test(&[]).goal.kept[0].clone())
}

/// The scenario, with the first text of each pair replaced by the second.
pub(super) fn under_test(edits: &[[&str; 2]]) -> ClusterUnderTest {
    let mut text = SCENARIO.to_owned();
    for [old, new] in edits {
        assert!(text.contains(old), "{old}");
        text = text.replace(old, new);
    }
    let (plan, _) = squall_language::scenario::read(&text).unwrap_or_else(|errors| panic!("{errors}"));
    ClusterUnderTest::new(&plan, &text, None)
}

pub(super) fn table(rows: &[ExampleRow]) -> SavedTable {
    edited_table(&[], rows)
}

pub(super) fn edited_table(edits: &[[&str; 2]], rows: &[ExampleRow]) -> SavedTable {
    SavedTable::new(&under_test(edits), &Vec::from_iter(rows.iter().map(ExampleRow::build)))
}

impl ExampleRow {
    pub(super) fn build(&self) -> Row {
        serde_json::from_value(self.0.clone()).expect("a row")
    }

    /// Sets a key of its JSON.
    pub(super) fn with(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.0[key] = value.into();
        self
    }

    /// Sets a key of its impact.
    pub(super) fn impact(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.0["impact"][key] = value.into();
        self
    }

    /// This many of its runs miss the goal.
    pub(super) fn failing(self, failed: u64, runs: u64) -> Self {
        let row = self.with("runs", runs);
        if failed == 0 { row } else { row.missing(&goal(), failed) }
    }

    /// This many of its runs miss a demand. Those that miss several are the same runs.
    pub(super) fn missing(mut self, demand: &Demand, runs: u64) -> Self {
        let mut missed = json!(demand);
        (missed["runs"], missed["also_without_fault"]) = (runs.into(), 0.into());
        self.0["missed"].as_array_mut().expect("a list").push(missed);

        let failed = self.0["failed"].as_u64().max(Some(runs));
        self.with("failed", failed).with("verdict", "expectation")
    }

    /// One of its runs breaks a safety rule.
    pub(super) fn unsafe_once(self) -> Self {
        self.with("failed", 1).with("verdict", "safety").with("reason", "two leaders")
    }

    /// The longest outage of all clients is about this many milliseconds.
    pub(super) fn outage(self, millis: u64) -> Self {
        self.outages(&around(millis * MILLISECOND))
    }

    /// The same for each run, in nanoseconds.
    pub(super) fn outages(self, values: &[u64]) -> Self {
        let (typical, worst) = (values[values.len() / 2], values.iter().max().copied());
        let row = self.impact("typical_outage_ns", typical).impact("worst_outage_ns", worst);
        row.with("outages_ns", values).impact("outages_ns", values).values("outage_ns", None, values)
    }

    /// A figure of some clients is about this much, in the unit of its key.
    pub(super) fn measured(self, figure: &str, clients: Option<&str>, value: u64) -> Self {
        self.values(figure, clients, &around(value))
    }

    fn values(mut self, figure: &str, clients: Option<&str>, values: &[u64]) -> Self {
        let all = self.0["measurements"].as_array_mut().expect("a list");
        all.retain(|one| one["figure"] != figure || one["clients"] != json!(clients));
        all.push(json!({"figure": figure, "clients": clients, "value": values}));
        self
    }
}

/// Twenty values within 1 % of this one, which is their mean.
fn around(value: u64) -> Vec<u64> {
    (0..20).map(|run| value - value / 100 + value / 200 * (run % 5)).collect()
}
