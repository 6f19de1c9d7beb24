//! The answer to "is this variant better?" in words.

use super::page::{BAD, FAINT, Page, TITLE};
use anstyle::Style;
use squall_experiment::guarantees::Guarantee;
use squall_experiment::ranking::PairRanking;
use squall_experiment::{Change, Comparison, Ruling, Yardstick};

/// What a cluster without it does, after a subject in the singular and in the plural.
pub const fn guarantee_risk(guarantee: Guarantee) -> [&'static str; 2] {
    match guarantee {
        Guarantee::CurrentReads => ["may read stale values"; 2],
        Guarantee::ReadsWithoutClocks => ["may read stale values if a clock drifts or stands still"; 2],
        Guarantee::AtMostOnce => ["may apply a write twice, as clients retry without `sessions`"; 2],
        Guarantee::LogCheck => ["may lose acknowledged writes, as votes ignore logs"; 2],
        Guarantee::Checksums => ["believes corrupted messages", "believe corrupted messages"],
        Guarantee::Authentication => ["believes forged messages", "believe forged messages"],
        Guarantee::DurableWrites => ["may lose acknowledged writes"; 2],
        Guarantee::NoSafetyBug => ["has a bug that breaks safety", "have a bug that breaks safety"],
    }
}

/// What a cluster with it does.
const fn guarantee_promise(guarantee: Guarantee) -> &'static str {
    match guarantee {
        Guarantee::CurrentReads => "keeps reads current",
        Guarantee::ReadsWithoutClocks => "keeps reads current whatever clocks do",
        Guarantee::AtMostOnce => "applies no write twice",
        Guarantee::LogCheck => "elects no node that lacks acknowledged writes",
        Guarantee::Checksums => "rejects corrupted messages",
        Guarantee::Authentication => "rejects forged messages",
        Guarantee::DurableWrites => "puts no acknowledged write at risk",
        Guarantee::NoSafetyBug => "has no planted bug that breaks safety",
    }
}

/// The words that stand between the name of the new variant and that of the old one.
pub(super) fn ranking_words(ranking: PairRanking) -> String {
    match ranking {
        PairRanking::Safer => "is safer than".into(),
        PairRanking::LessSafe => "is less safe than".into(),
        PairRanking::Keeps(guarantee) => format!("{}, unlike", guarantee_promise(guarantee)),
        PairRanking::GivesUp(guarantee) => format!("{}, unlike", guarantee_risk(guarantee)[0]),
        PairRanking::Trades { kept, given_up } => {
            format!("{} but {}, unlike", guarantee_promise(kept), guarantee_risk(given_up)[0])
        }
        PairRanking::Accepted(system) => format!("has timers that {} accepts, unlike", system.name()),
        PairRanking::Refused(system) => format!("has timers that {} refuses, unlike", system.name()),
        PairRanking::Better => "is better than".into(),
        PairRanking::Worse => "is worse than".into(),
        PairRanking::Mixed => "is partly better and partly worse than".into(),
        PairRanking::Neither => "is not clearly more or less available than".into(),
    }
}

impl Page<'_> {
    /// Adds the verdict on the variant that is called `new`, with all that it gains and costs.
    pub fn verdict_on(&mut self, new: &str, old: &str, ranking: PairRanking, comparison: &Comparison) {
        self.paragraph(&format!("{new} {} {old}.", ranking_words(ranking)), TITLE);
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
    pub fn yardstick(&mut self, yardstick: Option<Yardstick>) {
        if let Some(yardstick) = yardstick {
            self.paragraph(&yardstick.words(), FAINT);
        }
    }
}
