//! Compares two reports, and rules on them.

use super::read::{Document, Runs};
use super::scenario::OfScenario;
use super::study::OfStudy;
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::format::counted;

/// What changed between two reports.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Difference {
    /// The versions of Squall that made the old report and the new one.
    pub(super) versions: [String; 2],
    /// The tolerated loss of a judged figure, as a share of the run or of all operations.
    pub(super) tolerated: f64,
    /// Scenarios with seeds in both reports.
    pub(super) scenarios: Vec<OfScenario>,
    /// The study, if the reports are about one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) study: Option<OfStudy>,
    /// Messages about scenarios without common seeds.
    pub(super) unpaired: Vec<String>,
    /// Descriptions of the regressions.
    pub(super) regressions: Vec<String>,
    /// Whether part of the old report is missing from the new one, so that regressions in it can't be seen.
    pub(super) lacks: bool,
    /// Whether a report lacks runs that its command was asked for.
    pub(super) incomplete: bool,
    /// Whether runs differ, but too few seeds can't show whether that is a regression.
    pub(super) too_few_seeds: bool,
}

/// The ruling on two reports, from the gravest on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Outcome {
    Regression,
    PartMissing,
    Incomplete,
    TooFewSeeds,
    NoRegression,
    NoChange,
}

impl Outcome {
    pub(crate) const fn passes(self) -> bool {
        matches!(self, Self::NoRegression | Self::NoChange)
    }
}

impl Difference {
    /// Compares two reports. `tolerated` is how much a figure may get worse before it counts as a regression:
    /// a share of the run or of all operations, or, for times in a study, of the old value.
    ///
    /// # Errors
    /// If the reports have nothing in common; with a remedy.
    pub(crate) fn of(old: &Document, new: &Document, tolerated: f64) -> Result<Self, String> {
        let compared = match (&old.study, &new.study) {
            (None, None) => Self::of_runs(old, new, tolerated)?,
            (Some(before), Some(after)) => Self::of_study(OfStudy::new(before, after, tolerated)?),
            (before, _) => {
                let (runs, study) = if before.is_none() { ("old", "new") } else { ("new", "old") };
                return Err(format!(
                    "the {runs} report is about runs, the {study} one about a study\nhelp: compare two reports of the same kind"
                ));
            }
        };
        Ok(Self {
            versions: [old.version.clone(), new.version.clone()],
            tolerated,
            incomplete: !old.is_complete || !new.is_complete,
            ..compared
        })
    }

    fn of_study(study: OfStudy) -> Self {
        Self {
            regressions: study.regressions(),
            lacks: study.lacks,
            too_few_seeds: study.has_too_few(),
            study: Some(study),
            ..Self::default()
        }
    }

    fn of_runs(old: &Document, new: &Document, tolerated: f64) -> Result<Self, String> {
        let together = old.scenarios.keys().filter(|name| new.scenarios.contains_key(*name)).count();
        if together == 0 {
            let names = |of: &Document| of.scenarios.keys().cloned().collect::<Vec<_>>().join(", ");
            return Err(format!(
                "the reports are about different scenarios: {} in the old one, {} in the new one\nhelp: compare reports of the same \
                 scenario",
                names(old),
                names(new)
            ));
        }

        let all: SortedSet<&String> = old.scenarios.keys().chain(new.scenarios.keys()).collect();
        let (mut scenarios, mut unpaired) = (Vec::new(), Vec::new());
        for name in all {
            match (old.scenarios.get(name), new.scenarios.get(name)) {
                (Some(before), Some(after)) => {
                    match OfScenario::new(name, before, after, tolerated, together) {
                        Some(compared) => scenarios.push(compared),
                        None => unpaired.push(format!(
                            "no seed of {name} is in both: {} in the old report, {} in the new one",
                            seeds(before),
                            seeds(after)
                        )),
                    }
                }
                (Some(_), None) => unpaired.push(format!("{name} is in the old report only")),
                (None, _) => unpaired.push(format!("{name} is in the new report only")),
            }
        }
        if scenarios.is_empty() {
            return Err(format!("{}\nhelp: make both with the same --seeds", unpaired.join("; ")));
        }

        let is_compared_whole = |name: &String| {
            scenarios.iter().any(|compared| compared.scenario == *name && compared.only_old == 0)
        };
        Ok(Self {
            regressions: scenarios.iter().flat_map(OfScenario::regressions).collect(),
            lacks: !old.scenarios.keys().all(is_compared_whole),
            too_few_seeds: scenarios.iter().any(OfScenario::has_too_few),
            scenarios,
            unpaired,
            ..Self::default()
        })
    }

    /// Whether there is a regression.
    pub(crate) fn regressed(&self) -> bool {
        !self.regressions.is_empty()
    }

    pub(crate) fn outcome(&self) -> Outcome {
        if self.regressed() {
            Outcome::Regression
        } else if self.lacks {
            Outcome::PartMissing
        } else if self.incomplete {
            Outcome::Incomplete
        } else if self.too_few_seeds {
            Outcome::TooFewSeeds
        } else if self.is_nothing() {
            Outcome::NoChange
        } else {
            Outcome::NoRegression
        }
    }

    /// Whether every run has the same records and verdicts as before.
    pub(super) fn is_nothing(&self) -> bool {
        self.scenarios.iter().all(OfScenario::is_nothing) && self.study.iter().all(OfStudy::is_nothing)
    }
}

/// Seeds as text: `0..100`, or `9 seeds from 0 to 20` if some are missing.
fn seeds(runs: &Runs) -> String {
    let Some((first, last)) = runs.keys().next().zip(runs.keys().next_back()) else { return "none".into() };
    if last - first == runs.len() as u64 - 1 {
        format!("{first}..{}", u128::from(*last) + 1)
    } else {
        format!("{} from {first} to {last}", counted(runs.len() as u64, "seed"))
    }
}
