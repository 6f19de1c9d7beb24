//! The failed runs of a scenario, by what they missed.

use super::Figures;
use crate::render::page::{BAD, Page};
use anstyle::Style;
use squall_core::check::Verdict;
use squall_judges::report::format::{count, counted};
use squall_judges::report::{ExtendedReport, Judgement, RunVerdict};
use std::cmp::Reverse;

/// The ways in which runs failed, the most serious first.
#[derive(Clone, Debug, Default)]
pub(super) struct Failures(Vec<Way>);

#[derive(Clone, Debug)]
struct Way {
    runs: u64,
    first: Figures,
    /// What the first run showed in place of what was expected.
    evidence: Option<String>,
}

impl Failures {
    pub(super) fn add(&mut self, run: &Figures, report: Option<&ExtendedReport>) {
        let is_alike = |way: &&mut Way| {
            way.first.verdict == run.verdict
                && (run.verdict != RunVerdict::Expectation || way.first.reason == run.reason)
        };
        if let Some(way) = self.0.iter_mut().find(is_alike) {
            way.runs += 1;
            return;
        }

        self.0.push(Way { runs: 1, first: run.clone(), evidence: report.and_then(evidence) });
        self.0.sort_by_key(|way| Reverse(way.first.verdict));
    }

    /// Shows at most `most` ways, each with its replay. `whose` follows the number of runs.
    pub(super) fn show(&self, whose: &str, most: usize, page: &mut Page<'_>) {
        for Way { runs, first, evidence } in self.0.iter().take(most) {
            let reason = first.reason.as_deref().unwrap_or_default();
            let such_as =
                if first.verdict == RunVerdict::Expectation || *runs == 1 { ":" } else { "; the first:" };
            page.paragraph(
                &format!("{} in {}{whose}{such_as} {reason}", first.verdict, counted(*runs, "run")),
                BAD,
            );
            if let Some(evidence) = evidence {
                page.paragraph(&format!("with seed {}: {evidence}", first.seed), Style::new());
            }
            first.replay.iter().for_each(|replay| page.copyable("replay", replay));
        }
        let others: u64 = self.0.iter().skip(most).map(|way| way.runs).sum();
        if others > 0 {
            page.paragraph(&format!("Runs{whose} that failed in other ways: {}.", count(others)), BAD);
        }
    }
}

/// How a run broke its first rule, or missed its first expectation.
fn evidence(report: &ExtendedReport) -> Option<String> {
    match report.verdict {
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
