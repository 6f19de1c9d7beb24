//! The answer to "is this variant better?" in words.

use super::page::{BAD, FAINT, Page, TITLE};
use crate::experiment::{Change, Comparison, Ruling, Yardstick};
use anstyle::Style;

impl Page<'_> {
    /// Adds the verdict on the variant that is called `new`, with all that it gains and costs.
    pub(crate) fn verdict_on(&mut self, new: &str, old: &str, comparison: &Comparison) {
        self.paragraph(&format!("{new} {} {old}.", comparison.verdict()), TITLE);
        for failure in comparison.new_failures.iter().filter(|failure| failure.is_clear) {
            self.paragraph(&format!("{}.", failure.words()), BAD);
        }
        for (ruling, label) in [
            (Ruling::Better, "Better"),
            (Ruling::Worse, "Worse"),
            (Ruling::Changed, "Neither better nor worse"),
        ] {
            let changes: Vec<String> = comparison.notable(ruling).map(Change::words).collect();
            if !changes.is_empty() {
                self.paragraph(&format!("{label} (means): {}.", changes.join("; ")), Style::new());
            }
        }
    }

    /// States how all sides were measured.
    pub(crate) fn yardstick(&mut self, yardstick: Option<Yardstick>) {
        if let Some(yardstick) = yardstick {
            self.paragraph(&yardstick.words(), FAINT);
        }
    }
}
