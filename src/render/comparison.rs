//! The answer to "is this variant better?" in words.

use super::page::{BAD, FAINT, Page, TITLE};
use crate::experiment::guarantees::Guarantee;
use crate::experiment::ranking::PairRanking;
use crate::experiment::{Change, Comparison, Ruling, Yardstick};
use anstyle::Style;

impl Guarantee {
    /// What a cluster without it does, after a subject in the singular and in the plural.
    pub(crate) const fn risk(self) -> [&'static str; 2] {
        match self {
            Self::CurrentReads => ["may read stale values"; 2],
            Self::ReadsWithoutClocks => ["may read stale values if a clock drifts or stands still"; 2],
            Self::AtMostOnce => ["may apply a write twice, as clients retry without `sessions`"; 2],
            Self::LogCheck => ["may lose acknowledged writes, as votes ignore logs"; 2],
            Self::Checksums => ["believes corrupted messages", "believe corrupted messages"],
            Self::Authentication => ["believes forged messages", "believe forged messages"],
            Self::DurableWrites => ["may lose acknowledged writes"; 2],
            Self::NoSafetyBug => ["has a bug that breaks safety", "have a bug that breaks safety"],
        }
    }

    /// What a cluster with it does.
    const fn promise(self) -> &'static str {
        match self {
            Self::CurrentReads => "keeps reads current",
            Self::ReadsWithoutClocks => "keeps reads current whatever clocks do",
            Self::AtMostOnce => "applies no write twice",
            Self::LogCheck => "elects no node that lacks acknowledged writes",
            Self::Checksums => "rejects corrupted messages",
            Self::Authentication => "rejects forged messages",
            Self::DurableWrites => "puts no acknowledged write at risk",
            Self::NoSafetyBug => "has no planted bug that breaks safety",
        }
    }
}

impl PairRanking {
    /// The words that stand between the name of the new variant and that of the old one.
    pub(super) fn words(self) -> String {
        match self {
            Self::Safer => "is safer than".into(),
            Self::LessSafe => "is less safe than".into(),
            Self::Keeps(guarantee) => format!("{}, unlike", guarantee.promise()),
            Self::GivesUp(guarantee) => format!("{}, unlike", guarantee.risk()[0]),
            Self::Trades { kept, given_up } => {
                format!("{} but {}, unlike", kept.promise(), given_up.risk()[0])
            }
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
