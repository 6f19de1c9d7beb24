//! What the report of a campaign says about seeds without a run.

use super::tally::Campaign;
use squall_experiment::verdict::Total;
use squall_judges::RunVerdict;
use squall_judges::format::{count, counted, wrap};
use squall_render::batch::total_text_as;
use squall_render::page::{Form, ODD};
use std::ops::Range;

/// Number of missing ranges that are listed.
const LISTED: usize = 10;

impl Campaign {
    /// Names the seeds that are missing, if any.
    pub fn missing_seeds(&self) -> Option<String> {
        let missing = &self.missing;
        if missing.is_empty() {
            return None;
        }
        let seeds = missing.iter().fold(0_u64, |sum, range| sum.saturating_add(range.end - range.start));
        let name = |range: &Range<u64>| match range.end - range.start {
            1 => range.start.to_string(),
            _ => format!("{}..{}", range.start, range.end),
        };
        let some: Vec<String> = missing.iter().take(LISTED).map(name).collect();
        let more = match missing.len().saturating_sub(LISTED) {
            0 => String::new(),
            1 => " and in 1 more place".into(),
            more => format!(" and in {} more places", count(more as u64)),
        };
        Some(format!("missing: {}: {}{more}", counted(seeds, "seed"), some.join(", ")))
    }

    /// The verdict in words, if work is left undone, or if seeds are missing and no run has failed.
    pub(super) fn incompleteness(&self) -> Option<String> {
        let lacks_seeds = !self.missing.is_empty() && self.verdict() == RunVerdict::Vacuous;
        let why = self.undone.or(lacks_seeds.then_some("seeds are missing"))?;
        Some(format!("incomplete, {why}"))
    }

    /// The last lines of the text: the missing seeds, the totals, the verdict and the digest.
    pub(super) fn last_lines(&self, form: &Form<'_>) -> String {
        let missing =
            self.missing_seeds().map(|text| wrap(&text, form.width - 2).replace('\n', "\n  ") + "\n");
        let total = Total { verdict: self.verdict(), ..self.total };
        let verdict = self.incompleteness().map(|words| form.styled(ODD, &words));
        missing.unwrap_or_default() + &total_text_as(&total, verdict.as_deref(), form)
    }
}
