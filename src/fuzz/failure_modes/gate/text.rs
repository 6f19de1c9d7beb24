//! A [`Difference`] in words.

use super::difference::{Difference, RowChange};
use crate::experiment::Ruling;
use crate::fuzz::failure_modes::notes::names;
use crate::render::page::{BAD, FAINT, GOOD, Grid, ODD, Page, listed};
use anstyle::Style;

/// On one screen a row shows this many of its figures, and a list this many items.
const FIGURES_ON_SCREEN: usize = 2;
const ITEMS_ON_SCREEN: usize = 8;

impl Difference {
    pub(crate) fn outcome(&self) -> &'static str {
        if self.regressed {
            "regression"
        } else if !self.is_complete {
            "the comparison was stopped"
        } else if self.has_too_few() {
            "too few seeds to judge"
        } else if !self.missing.is_empty() {
            "some rows are no longer tested"
        } else if self.goal_changed {
            "another goal, but no worse figures"
        } else {
            "no regression"
        }
    }

    /// Whether anything has changed.
    pub(crate) fn is_notable(&self) -> bool {
        !self.settings.is_empty()
            || self.regressed
            || !self.missing.is_empty()
            || !self.resolved.is_empty()
            || self.changes.iter().any(|change| change.word().is_some())
    }

    /// Adds the changed settings, and at most `most` of the rows that changed, the regressions first.
    pub(crate) fn fill(&self, page: &mut Page<'_>, most: usize) {
        let (figures, items) =
            if most == usize::MAX { (most, most) } else { (FIGURES_ON_SCREEN, ITEMS_ON_SCREEN) };
        for setting in self.settings.iter().take(items) {
            page.paragraph(&format!("Changed {setting}"), Style::new());
        }
        page.more(self.settings.len(), items, "setting");
        self.lost_guarantees.iter().for_each(|lost| page.paragraph(&format!("{lost}."), BAD));

        let notable: Vec<_> =
            self.changes.iter().filter_map(|change| Some((change, change.word()?))).collect();
        let mut grid = Grid::with_head(["failure", "change", "figures"]);
        for (change, (word, style)) in notable.iter().take(most) {
            let reasons = &change.reasons[..figures.min(change.reasons.len())];
            grid.push_styled(
                vec![change.new.id.to_string(), (*word).into(), reasons.join(",\n")],
                [(1, *style)],
            );
        }
        if !notable.is_empty() {
            page.grid(grid);
        }
        page.more(notable.len(), most, "row");

        if !self.missing.is_empty() {
            page.paragraph(&format!("Not tested this time: {}.", listed(&names(&self.missing), items)), BAD);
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
                "To compare these rows, give both tables their default seeds, and time for all.",
                ODD,
            );
        }
        if self.goal_changed {
            page.paragraph("The goals differ, so only what both expect is compared, and the figures.", ODD);
        }
        if !self.has_same_load {
            page.paragraph(
                "The load differs, and waits depend on how often clients ask. No figure counts as better.",
                ODD,
            );
        }
        if !self.has_same_faults {
            page.paragraph("The tables have different faults, so no figure counts as better.", ODD);
        }
    }

    fn has_too_few(&self) -> bool {
        self.changes.iter().any(|change| change.ruling == Ruling::TooFew && change.in_doubt)
    }
}

impl RowChange {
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
