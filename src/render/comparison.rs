//! The answer to "is this variant better?" in words.

use super::page::{BAD, FAINT, Page, TITLE};
use crate::experiment::ranking::PairRanking;
use crate::experiment::{Change, Comparison, Ruling, Yardstick};
use anstyle::Style;

impl PairRanking {
    /// The words that stand between the name of the new variant and that of the old one.
    pub(super) fn words(self) -> String {
        match self {
            Self::Safer => "is safer than".into(),
            Self::LessSafe => "is less safe than".into(),
            Self::Accepted(system) => format!("has timers that {} accepts, unlike", system.name()),
            Self::Refused(system) => format!("has timers that {} refuses, unlike", system.name()),
            Self::Better => "is better than".into(),
            Self::Worse => "is worse than".into(),
            Self::Mixed => "is partly better and partly worse than".into(),
            Self::Neither => "is not clearly more or less available than".into(),
        }
    }
}

impl Page<'_> {
    /// Adds the verdict on the variant that is called `new`, with all that it gains and costs.
    pub(crate) fn verdict_on(&mut self, new: &str, old: &str, ranking: PairRanking, comparison: &Comparison) {
        self.paragraph(&format!("{new} {} {old}.", ranking.words()), TITLE);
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
