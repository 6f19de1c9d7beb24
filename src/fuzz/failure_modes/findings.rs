//! Joins the rows that fail in the same way into one weakness.

use super::fix::{Extent, Planning, RemedyPlan};
use serde::Serialize;
use squall_failure_modes::{Row, RowId};
use squall_judges::RunVerdict;

/// One weakness.
#[derive(Serialize)]
pub(super) struct Finding {
    /// The rows that show it, the worst first.
    pub(super) modes: Vec<RowId>,
    /// The plan, if these rows pass with it.
    pub(super) remedy: Option<FindingRemedy>,
    /// Whether the search for a plan went to its end.
    searched: bool,
}

/// The plan, as far as it concerns one finding.
#[derive(Serialize)]
pub(super) struct FindingRemedy {
    with: String,
    cost: String,
    /// The rows that passed, and fail with it.
    breaks: Vec<RowId>,
    /// The worst run of the first row with it, if that was written.
    pub(super) file: Option<String>,
}

/// The findings in these rows, the worst first.
pub(super) fn findings(rows: &[Row], planning: &Planning) -> Vec<Finding> {
    let plan_for = |row: &Row| planning.plan.as_ref().filter(|plan| plan.cured.contains(&row.id));

    // The rows that the plan fixes are one weakness.
    let way = |row: &Row| {
        let demands = row.failures.missed.iter().map(|missed| missed.demand.clone());
        let missed = demands.max().filter(|_| row.verdict() == RunVerdict::Expectation);
        let stands_alone = row.is_calm() || row.is_as_written() || row.id.is_about_layout();
        plan_for(row).is_none().then(|| (row.verdict(), missed, stands_alone.then_some(row.id)))
    };

    let mut open: Vec<&Row> = rows.iter().filter(|row| row.fails_the_table()).collect();
    let mut findings = Vec::new();
    while let Some(&first) = open.first() {
        findings.push(Finding {
            modes: open.extract_if(.., |row| way(row) == way(first)).map(|row| row.id).collect(),
            remedy: plan_for(first).map(|plan| FindingRemedy::new(plan, rows)),
            searched: planning.search == Extent::Complete,
        });
    }
    findings
}

impl FindingRemedy {
    fn new(plan: &RemedyPlan, rows: &[Row]) -> Self {
        let broken = rows.iter().filter(|row| !row.is_weak() && plan.remaining.contains(&row.id));
        Self {
            with: plan.assessment.with.clone(),
            cost: plan.assessment.cost.words(),
            breaks: broken.map(|row| row.id).collect(),
            file: None,
        }
    }
}
