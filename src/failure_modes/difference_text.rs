//! A [`Difference`] in words.

use super::difference::{Change, Difference};
use super::notes::names;
use crate::experiment::Ruling;
use crate::render::page::{BAD, FAINT, GOOD, Grid, ODD, Page};
use anstyle::Style;

impl Difference {
    pub(crate) fn outcome(&self) -> &'static str {
        if self.regressed {
            "regression"
        } else if !self.missing.is_empty() {
            "some rows are no longer tested"
        } else if self.has_too_few() {
            "no regression in the verdicts; too few seeds to judge the outages"
        } else {
            "no regression"
        }
    }

    /// Whether a reader gets to see any row.
    pub(super) fn is_notable(&self) -> bool {
        !self.missing.is_empty()
            || !self.resolved.is_empty()
            || self.changes.iter().any(|change| change.word().is_some())
    }

    /// Adds at most `most` of the rows that changed, the regressions first.
    pub(crate) fn fill(&self, page: &mut Page<'_>, most: usize) {
        let notable: Vec<_> =
            self.changes.iter().filter_map(|change| Some((change, change.word()?))).collect();
        let mut grid = Grid::with_head(["failure", "change", "figures"]);
        for (change, (word, style)) in notable.iter().take(most) {
            grid.push_styled(
                vec![change.new.id.to_string(), (*word).into(), change.reasons.join(",\n")],
                [(1, *style)],
            );
        }
        if !notable.is_empty() {
            page.grid(grid);
        }
        page.more(notable.len(), most, "row");

        if !self.missing.is_empty() {
            page.paragraph(&format!("No longer tested: {}.", names(&self.missing).join(", ")), BAD);
        }
        if !self.resolved.is_empty() {
            page.paragraph(&format!("Fixed by the new layout: {}.", names(&self.resolved).join(", ")), GOOD);
        }
        page.paragraph(
            &format!("Rows with no clear and material change: {}.", self.changes.len() - notable.len()),
            FAINT,
        );

        if self.has_too_few() {
            page.paragraph(
                "To compare outages, give both tables their default seeds, and time for all.",
                ODD,
            );
        }
        if self.goal_changed {
            page.paragraph("The goals differ, so only safety, outages and service are compared.", ODD);
        }
    }

    fn has_too_few(&self) -> bool {
        self.changes.iter().any(|change| change.ruling == Ruling::TooFew && change.in_doubt)
    }
}

impl Change {
    /// What became of the row; none if that is not worth a line.
    fn word(&self) -> Option<(&'static str, Style)> {
        Some(match (self.ruling, &self.old) {
            _ if self.regressed => ("regression", BAD),
            (Ruling::Worse, _) => ("worse", ODD),
            (Ruling::Better, _) => ("better", GOOD),
            (_, None) => ("new", FAINT),
            (Ruling::TooFew, _) if self.in_doubt => ("too few seeds", FAINT),
            (_, Some(old)) if self.in_doubt && self.new.is_weak() && !old.is_weak() => ("may be chance", ODD),
            _ => return None,
        })
    }
}
