//! The failed runs of a scenario, by what they missed.

use super::Figures;
use squall_core::check::Verdict;
use squall_judges::{DATA_SAFETY, Judgement, RunVerdict};
use squall_report::Report;
use std::cmp::Reverse;

/// The ways in which runs failed, the most serious first.
#[derive(Clone, Debug, Default)]
pub struct FailureGroups(pub Vec<FailureGroup>);

/// The runs that failed in one way.
#[derive(Clone, Debug)]
pub struct FailureGroup {
    pub runs: u64,
    pub first: Figures,
    /// What the first run showed in place of what was expected.
    pub evidence: Option<String>,
}

impl FailureGroups {
    pub(crate) fn add(&mut self, run: &Figures, report: Option<&Report>) {
        let is_alike = |way: &&mut FailureGroup| {
            way.first.verdict == run.verdict
                && (run.verdict != RunVerdict::Expectation || way.first.reason == run.reason)
        };
        if let Some(way) = self.0.iter_mut().find(is_alike) {
            way.runs += 1;
            return;
        }

        self.0.push(FailureGroup { runs: 1, first: run.clone(), evidence: report.and_then(evidence) });
        self.0.sort_by_key(|way| Reverse(way.first.verdict));
    }
}

/// How a run broke its first rule, or missed its first expectation.
fn evidence(report: &Report) -> Option<String> {
    match report.verdict {
        // The reason of such a run already has the whole message.
        RunVerdict::Safety if report.checks.iter().any(|check| check.name == DATA_SAFETY) => None,
        RunVerdict::Safety => {
            let violations = report.checks.iter().filter_map(|check| match &check.verdict {
                Verdict::Violated(violation) if report.excuse(check).is_none() => Some(violation),
                _ => None,
            });
            Some(violations.min_by_key(|violation| violation.record)?.message.to_string())
        }
        RunVerdict::Expectation => {
            Some(report.expectations.iter().find(|one| one.verdict == Judgement::Failed)?.why.clone())
        }
        _ => None,
    }
}
