//! The ways in which the runs of a scenario failed, each with its replay.

use crate::page::{BAD, Page};
use anstyle::Style;
use squall_experiment::batch::failures::{FailureGroup, FailureGroups};
use squall_judges::RunVerdict;
use squall_judges::format::{count, counted};

/// Shows at most `most` ways, each with its replay. `whose` follows the number of runs.
pub(super) fn show_failure_groups(groups: &FailureGroups, whose: &str, most: usize, page: &mut Page<'_>) {
    for FailureGroup { runs, first, evidence } in groups.0.iter().take(most) {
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
    let others: u64 = groups.0.iter().skip(most).map(|way| way.runs).sum();
    if others > 0 {
        page.paragraph(&format!("Runs{whose} that failed in other ways: {}.", count(others)), BAD);
    }
}
