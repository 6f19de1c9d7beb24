//! The answer to "is this variant better?" in words.

use super::page::{BAD, FAINT, Page, TITLE};
use crate::experiment::ranking::{PairRanking, rank_pair};
use crate::experiment::{Change, Comparison, Ruling, Yardstick};
use anstyle::Style;

impl PairRanking {
    /// The words that stand between the name of the new variant and that of the old one.
    pub(super) const fn words(self) -> &'static str {
        match self {
            Self::Safer => "is safer than",
            Self::LessSafe => "is less safe than",
            Self::Better => "is better than",
            Self::Worse => "is worse than",
            Self::Mixed => "is partly better and partly worse than",
            Self::Neither => "is not clearly more or less available than",
        }
    }
}

impl Page<'_> {
    /// Adds the verdict on the variant that is called `new`, with all that it gains and costs.
    pub(crate) fn verdict_on(&mut self, new: &str, old: &str, comparison: &Comparison) {
        self.paragraph(&format!("{new} {} {old}.", rank_pair(comparison).words()), TITLE);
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
