//! A [`Difference`] in words.

use super::difference::{Difference, Outcome};
use super::figures::WHOLE;
use super::guarantees::LostGuarantee;
use super::row_change::{Quantity, RowChange, Shift};
use crate::fuzz::failure_modes::notes::{is_counted, listed_modes, names};
use crate::fuzz::failure_modes::text::{failures, time};
use anstyle::Style;
use serde::ser::{Serialize, SerializeStruct, Serializer};
use squall_experiment::Ruling;
use squall_failure_modes::{Figure, LayoutLoss, clients_label};
use squall_judges::format::{count, counted, percent};
use squall_render::comparison::guarantee_risk;
use squall_render::page::{BAD, FAINT, GOOD, Grid, ODD, Page};
use std::fmt;

/// On one screen a row shows this many of its figures, and a list this many items.
const FIGURES_ON_SCREEN: usize = 2;
const ITEMS_ON_SCREEN: usize = 8;

impl Difference {
    /// The outcome in a few words.
    pub(crate) fn headline(&self) -> &'static str {
        match self.outcome() {
            Outcome::Regression => "regression",
            Outcome::Stopped => "the comparison is incomplete",
            Outcome::TooFewSeeds => "too few seeds to judge",
            Outcome::RowsMissing => "some failure modes are no longer tested",
            Outcome::OtherGoal => "another goal, but no worse figures",
            Outcome::NoRegression => "no regression",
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
        let mut grid = Grid::with_head(["failure mode", "change", "evidence"]);
        for (change, (word, style)) in notable.iter().take(most) {
            let mut reasons = change.reasons();
            reasons.truncate(figures);
            grid.push_styled(
                vec![change.new.id.to_string(), (*word).into(), reasons.join(",\n")],
                [(1, *style)],
            );
        }
        if !notable.is_empty() {
            page.grid(grid);
        }
        page.more(notable.len(), most, "failure mode");

        if !self.missing.is_empty() {
            page.paragraph(
                &format!("Not tested this time: {}.", listed_modes(&names(&self.missing), items)),
                BAD,
            );
        }
        if !self.resolved.is_empty() {
            page.paragraph(&format!("Fixed by the new layout: {}.", names(&self.resolved).join(", ")), GOOD);
        }
        let alike = self.changes.iter().filter(|change| change.word().is_none() && is_counted(&change.new));
        if let alike @ 1.. = alike.count() {
            let kind = if notable.is_empty() { "failure mode" } else { "other failure mode" };
            let modes = counted(alike as u64, kind);
            page.paragraph(&format!("In {modes} nothing changed clearly and enough to matter."), FAINT);
        }

        if self.has_too_few() {
            page.paragraph(
                "To compare these failure modes, make both tables without `--seeds` and `--for`.",
                ODD,
            );
        }
        if self.goal_changed {
            page.paragraph(
                "The expectations differ. Only the figures are compared, and those expectations that the old ones imply.",
                ODD,
            );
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
}

impl RowChange {
    /// The figures behind the ruling or the doubt.
    pub(crate) fn reasons(&self) -> Vec<String> {
        let words = |shift: &Shift| {
            let doubt = if self.ruling == Ruling::Worse && !shift.is_clear { "perhaps " } else { "" };
            format!("{doubt}{}", self.words_for(&shift.quantity))
        };
        self.shifts.iter().map(words).collect()
    }

    fn words_for(&self, quantity: &Quantity) -> String {
        match quantity {
            Quantity::OwnSeed => "`squall run` newly fails".into(),
            Quantity::Violation => self.new.failure(),
            Quantity::NewWeakness => format!("a new failure mode that fails {} runs", failures(&self.new)),
            Quantity::FailedRuns { demand, before, after } => {
                let verb = demand.as_ref().map_or("fails".into(), |demand| demand.failure() + " in");
                let old_runs = self.old.as_ref().map_or(0, |old| old.runs);
                let [before, after] = [(*before, old_runs), (*after, self.new.runs)]
                    .map(|(failed, runs)| format!("{} of {}", count(failed), count(runs)));
                format!("{verb} {after} runs instead of {before}")
            }
            Quantity::Mean { figure, clients, before, after } => {
                let whose = clients.as_ref().map_or(String::new(), |clients| format!(" for {clients}"));
                words_for_means(*figure, *before, *after) + &whose
            }
        }
    }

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

impl Serialize for RowChange {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut change = serializer.serialize_struct("RowChange", 6)?;
        change.serialize_field("old", &self.old)?;
        change.serialize_field("new", &self.new)?;
        change.serialize_field("ruling", &self.ruling)?;
        change.serialize_field("regressed", &self.regressed)?;
        change.serialize_field("in_doubt", &self.in_doubt)?;
        change.serialize_field("reasons", &self.reasons())?;
        change.end()
    }
}

/// A sentence without its full stop.
impl fmt::Display for LostGuarantee {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::CurrentReads(why) => write!(f, "Reads may now be stale: {why}"),
            Self::ReadsOfGroup(group) => write!(f, "Reads may now be stale for {}", clients_label(*group)),
            Self::Layout(LayoutLoss::Voters { before, after }) => {
                write!(
                    f,
                    "It tolerates the loss of {} instead of {before}",
                    counted((*after).into(), "voter")
                )
            }
            Self::Layout(LayoutLoss::NewWitness) => {
                f.write_str("A failure now stops the cluster if only a new witness has the latest entries")
            }
            Self::Layout(LayoutLoss::Site(name)) => {
                write!(f, "The loss of site {name} now stops the cluster")
            }
            Self::Other(guarantee) => write!(f, "The cluster now {}", guarantee_risk(*guarantee)[0]),
        }
    }
}

impl Serialize for LostGuarantee {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

fn words_for_means(figure: Figure, before: f64, after: f64) -> String {
    let times = || format!("{} instead of {}", time(after as u64), time(before as u64));
    match figure {
        Figure::Outage => format!("mean outage {}", times()),
        Figure::Served => {
            format!("{} of operations succeed instead of {}", percent(after / WHOLE), percent(before / WHOLE))
        }
        Figure::MeanWait => format!("mean wait {}", times()),
        Figure::Throughput => format!("throughput {:.1}/s instead of {:.1}/s", after / 1e3, before / 1e3),
        Figure::CatchUp => format!("members catch up in {}", times()),
    }
}
