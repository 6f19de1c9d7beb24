//! Compares two reports, seed by seed.

use super::figure::Figure;
use super::read::{BY_YARDSTICK, Document, IMPLEMENTATION, OF_ALL_OPERATIONS, OfRun, Runs};
use super::study::OfStudy;
use crate::experiment::metric::{LONGEST_OUTAGE, MEAN_WAIT, Unit, WHOLE};
use crate::experiment::{self, FEWEST, Metric, Pairs, Ruling, Values, Wish, Yardstick};
use serde::Serialize;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::statistics::{Interval, mean};
use squall_judges::report::RunVerdict;
use squall_judges::report::format::counted;
use std::collections::BTreeMap;

/// Number of seeds that are listed.
const NAMED: usize = 10;

/// The changes of all metrics, by scenario. A [`Difference`] has room only for those that are a [`Figure`].
pub(crate) type Metrics = BTreeMap<String, Measured>;

/// The changes of all metrics in a scenario.
#[derive(Serialize)]
#[serde(transparent)]
pub(crate) struct Measured {
    pub(super) changes: Vec<experiment::Change>,
    /// How both sides were measured; none if a report is too old for one yardstick.
    #[serde(skip)]
    pub(crate) yardstick: Option<Yardstick>,
}

/// What changed between two reports.
#[derive(Clone, Debug, Serialize)]
pub struct Difference {
    /// The versions of Squall that made the old report and the new one.
    pub versions: [String; 2],
    /// The tolerated loss of a judged figure, as a share of the run or of all operations.
    pub tolerated: f64,
    /// Scenarios with seeds in both reports.
    pub scenarios: Vec<OfScenario>,
    /// The study, if the reports are about one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub study: Option<OfStudy>,
    /// Messages about scenarios without common seeds.
    pub unpaired: Vec<String>,
    /// Descriptions of the regressions.
    pub regressions: Vec<String>,
    /// Whether part of the old report is missing from the new one, so that regressions in it can't be seen.
    pub lacks: bool,
    /// Whether a report lacks runs that its command was asked for.
    pub incomplete: bool,
    /// Whether runs differ, but too few seeds can't show whether that is a regression.
    pub too_few_seeds: bool,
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

/// The changes in a scenario.
#[derive(Clone, Debug, Serialize)]
pub struct OfScenario {
    /// Its name.
    pub scenario: String,
    /// Number of seeds in both reports.
    pub pairs: u64,
    /// Number of these with the same records.
    pub same: u64,
    /// Number of seeds only in the old report.
    pub only_old: u64,
    /// Number of seeds only in the new report.
    pub only_new: u64,
    /// Parameters that changed.
    pub parameters: Vec<Parameter>,
    /// Verdicts that changed.
    pub verdicts: Vec<Turn>,
    /// Verdicts on single rules and expectations that changed.
    pub judged: Vec<Turn>,
    /// The figures.
    pub figures: Vec<Change>,
    /// Counters that changed.
    pub counters: Vec<Counted>,
}

/// A parameter that changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Parameter {
    /// Its name.
    pub name: String,
    /// The old value, if any.
    pub old: Option<String>,
    /// The new value, if any.
    pub new: Option<String>,
}

/// Runs whose verdict changed in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Turn {
    /// The rule or expectation; none for the whole run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub on: Option<String>,
    /// The old verdict.
    pub old: String,
    /// The new verdict.
    pub new: String,
    /// Number of runs.
    pub runs: u64,
    /// The first of their seeds, as text.
    pub seeds: Vec<String>,
    /// The reason for the first one's new verdict, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// Whether they passed before and fail now, and that counts as a regression.
    pub regressed: bool,
}

/// A figure before and after.
#[derive(Clone, Debug, Serialize)]
pub struct Change {
    /// The figure.
    pub figure: Figure,
    /// Its values.
    #[serde(flatten)]
    pub values: Values,
}

/// A counter before and after.
#[derive(Clone, Debug, Serialize)]
pub struct Counted {
    /// Its name.
    pub name: String,
    /// The old sum over all pairs.
    pub old: u64,
    /// The new sum over all pairs.
    pub new: u64,
    /// The mean of the paired differences.
    pub difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`]
    /// pairs, or if all differ by the same.
    pub interval: Option<Interval>,
    /// The conclusion.
    pub ruling: Ruling,
}

impl Difference {
    /// Compares two reports. `tolerated` is how much a figure may get worse before it counts as a regression:
    /// a share of the run or of all operations, or, for times in a study, of the old value.
    ///
    /// # Errors
    /// If the reports have nothing in common; with a remedy.
    pub fn of(old: &Document, new: &Document, tolerated: f64) -> Result<Self, String> {
        Self::with_metrics(old, new, tolerated).map(|(difference, _)| difference)
    }

    pub(crate) fn with_metrics(
        old: &Document,
        new: &Document,
        tolerated: f64,
    ) -> Result<(Self, Metrics), String> {
        match (&old.study, &new.study) {
            (None, None) => Self::of_runs(old, new, tolerated),
            (Some(before), Some(after)) => {
                let study = OfStudy::new(before, after, tolerated)?;
                let versions = [old.version.clone(), new.version.clone()];
                let regressions = study.regressions();
                let (scenarios, unpaired, lacks) = (Vec::new(), Vec::new(), study.lacks);
                let (incomplete, too_few_seeds) = (!old.is_complete || !new.is_complete, study.has_too_few());
                let study = Some(study);
                Ok((
                    Self {
                        versions,
                        tolerated,
                        scenarios,
                        study,
                        unpaired,
                        regressions,
                        lacks,
                        incomplete,
                        too_few_seeds,
                    },
                    Metrics::new(),
                ))
            }
            (before, _) => {
                let (runs, study) = if before.is_none() { ("old", "new") } else { ("new", "old") };
                Err(format!(
                    "the {runs} report is about runs, the {study} one about a study\nhelp: compare two reports of the same kind"
                ))
            }
        }
    }

    fn of_runs(old: &Document, new: &Document, tolerated: f64) -> Result<(Self, Metrics), String> {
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
        let (mut scenarios, mut unpaired, mut metrics) = (Vec::new(), Vec::new(), Metrics::new());
        let mut regressions = Vec::new();
        for name in all {
            match (old.scenarios.get(name), new.scenarios.get(name)) {
                (Some(before), Some(after)) => {
                    match OfScenario::new(name, before, after, tolerated, together) {
                        Some((compared, measured)) => {
                            regressions
                                .extend(compared.regressions(&measured.changes, &paired(before, after)));
                            scenarios.push(compared);
                            metrics.insert(name.clone(), measured);
                        }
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
        let versions = [old.version.clone(), new.version.clone()];
        let compared = |name: &String| scenarios.iter().any(|it| it.scenario == *name && it.only_old == 0);
        let lacks = !old.scenarios.keys().all(compared);
        let incomplete = !old.is_complete || !new.is_complete;
        let too_few_seeds = scenarios.iter().any(|one| one.has_too_few(&metrics[&one.scenario].changes));
        Ok((
            Self {
                versions,
                tolerated,
                scenarios,
                study: None,
                unpaired,
                regressions,
                lacks,
                incomplete,
                too_few_seeds,
            },
            metrics,
        ))
    }

    /// Whether there is a regression.
    pub fn regressed(&self) -> bool {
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
    pub fn is_nothing(&self) -> bool {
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

/// The rule or expectation, none for the whole run, and the verdict on it.
type Verdict = (Option<String>, String);

/// Two runs with the same seed.
type Pair<'a> = (u64, &'a OfRun, &'a OfRun);

fn paired<'a>(old: &'a Runs, new: &'a Runs) -> Vec<Pair<'a>> {
    old.iter().filter_map(|(seed, run)| Some((*seed, run, new.get(seed)?))).collect()
}

impl OfScenario {
    /// Compares the runs of a scenario, of `together` that are compared at once; none if they have no common
    /// seed.
    fn new(name: &str, old: &Runs, new: &Runs, tolerated: f64, together: usize) -> Option<(Self, Measured)> {
        let pairs = paired(old, new);
        let (_, first_old, first_new) = *pairs.first()?;
        let whole = |run: &OfRun| vec![(None, run.verdict.to_string())];
        let judged = |run: &OfRun| -> Vec<Verdict> {
            run.judged.iter().map(|(name, verdict)| (Some(name.clone()), verdict.clone())).collect()
        };
        let yardstick =
            Yardstick::strictest(pairs.iter().flat_map(|(_, old, new)| [old.yardstick(), new.yardstick()]));
        let changes: Vec<_> = Metric::all()
            .filter_map(|metric| change(metric, &pairs, yardstick, tolerated, together))
            .collect();
        let figures = Figure::ALL.into_iter().filter_map(|figure| {
            Some(Change {
                figure,
                values: changes.iter().find(|change| change.metric == figure.metric())?.values,
            })
        });
        let others = parameters(&first_old.parameters, &first_new.parameters);
        let compared = Self {
            scenario: name.to_owned(),
            pairs: pairs.len() as u64,
            same: pairs.iter().filter(|(_, old, new)| old.digest == new.digest).count() as u64,
            only_old: (old.len() - pairs.len()) as u64,
            only_new: (new.len() - pairs.len()) as u64,
            parameters: implementation(first_old, first_new).into_iter().chain(others).collect(),
            verdicts: turns(&pairs, &whole),
            judged: turns(&pairs, &judged),
            figures: figures.collect(),
            counters: counters(&pairs, together),
        };
        Some((compared, Measured { changes, yardstick }))
    }

    /// Whether every run has the same records and verdicts as before.
    pub(super) fn is_nothing(&self) -> bool {
        self.same == self.pairs && self.verdicts.is_empty() && self.judged.is_empty()
    }

    /// Whether its runs differ and are too few for an interval, or too few have a figure that can regress.
    fn has_too_few(&self, changes: &[experiment::Change]) -> bool {
        self.same < self.pairs && self.pairs < FEWEST as u64
            || changes
                .iter()
                .any(|change| change.metric.can_regress() && change.values.ruling == Ruling::TooFew)
    }

    fn regressions(&self, changes: &[experiment::Change], pairs: &[Pair<'_>]) -> Vec<String> {
        // Any change gives a seed another run, so a rare miss may only have moved to it.
        let may_be_chance = self.same < self.pairs && !fail_clearly_more(pairs);
        let misses = [RunVerdict::Expectation, RunVerdict::Vacuous, RunVerdict::Undecided]
            .map(|verdict| verdict.to_string());

        let failing = self.verdicts.iter().filter(|turn| turn.regressed);
        let failing = failing.map(|turn| {
            let fail = if turn.runs == 1 { "fails" } else { "fail" };
            let (runs, seed) = (counted(turn.runs, "run"), turn.seeds.first().map_or("", String::as_str));
            let doubt = if may_be_chance && misses.contains(&turn.new) {
                ". That may be chance: compare more seeds"
            } else {
                ""
            };
            format!(
                "{}: {runs} that passed {fail} now ({}), the first with seed {seed}{doubt}",
                self.scenario, turn.new
            )
        });
        let worse = changes.iter().filter(|change| change.values.regressed);
        let worse = worse.map(|change| {
            let by = change.values.by(|value| change.metric.difference(value));
            format!("{}: {} got worse: {by}", self.scenario, change.metric.name)
        });
        failing.chain(worse).collect()
    }
}

/// The implementation, if it changed.
fn implementation(old: &OfRun, new: &OfRun) -> Option<Parameter> {
    (old.implementation != new.implementation).then(|| Parameter {
        name: IMPLEMENTATION.into(),
        old: Some(old.implementation.clone()),
        new: Some(new.implementation.clone()),
    })
}

/// The parameters that changed; none if a report has no parameters.
pub(super) fn parameters(old: &BTreeMap<String, String>, new: &BTreeMap<String, String>) -> Vec<Parameter> {
    if old.is_empty() || new.is_empty() {
        return Vec::new();
    }
    let names: SortedSet<&String> = old.keys().chain(new.keys()).collect();
    let each = names.into_iter().map(|name| Parameter {
        name: name.clone(),
        old: old.get(name).cloned(),
        new: new.get(name).cloned(),
    });
    each.filter(|it| it.old != it.new).collect()
}

/// The changed verdicts among those that `of` returns for a run, regressions first.
fn turns(pairs: &[Pair<'_>], of: &dyn Fn(&OfRun) -> Vec<Verdict>) -> Vec<Turn> {
    // Where luck decides an expectation, some seeds turn either way. A broken rule counts in any case.
    let has_new_pass =
        pairs.iter().any(|(_, old, new)| old.verdict != RunVerdict::Pass && new.verdict == RunVerdict::Pass);
    let fail_more = !has_new_pass || fail_clearly_more(pairs);
    let counts = |verdict| verdict > RunVerdict::Expectation || verdict != RunVerdict::Pass && fail_more;

    let mut all: BTreeMap<(Option<String>, String, String), Turn> = BTreeMap::new();
    for (seed, old, new) in pairs {
        let before: BTreeMap<Option<String>, String> = of(old).into_iter().collect();
        for (on, is) in of(new) {
            let Some(was) = before.get(&on).filter(|was| **was != is) else { continue };
            let turn = all.entry((on.clone(), was.clone(), is.clone())).or_insert_with(|| Turn {
                on,
                old: was.clone(),
                new: is,
                runs: 0,
                seeds: Vec::new(),
                reason: new.reason.clone(),
                regressed: old.verdict == RunVerdict::Pass && counts(new.verdict),
            });
            turn.runs += 1;
            if turn.seeds.len() < NAMED {
                turn.seeds.push(seed.to_string());
            }
        }
    }
    let mut all: Vec<Turn> = all.into_values().collect();
    all.sort_shared_by_key(|turn| !turn.regressed);
    all
}

/// Whether more runs fail than before, beyond what luck explains.
fn fail_clearly_more(pairs: &[Pair<'_>]) -> bool {
    let failed = |run: &OfRun| Some((run.verdict != RunVerdict::Pass).into());
    Pairs::known(pairs.iter().map(|(_, old, new)| (failed(old), failed(new)))).fail_more()
}

/// Compares a metric; `scenarios` is how many are compared at once. None if no pair has it.
fn change(
    metric: Metric,
    pairs: &[Pair<'_>],
    yardstick: Option<Yardstick>,
    tolerated: f64,
    scenarios: usize,
) -> Option<experiment::Change> {
    let pairs_of = |metric: Metric| {
        Pairs::known(pairs.iter().map(|(_, old, new)| match yardstick {
            Some(yardstick) => (old.value_by(yardstick, metric), new.value_by(yardstick, metric)),
            None => (old.value_like(new, metric), new.value_like(old, metric)),
        }))
    };

    // The tolerance is a share of this whole. Times can't be judged between runs of different lengths.
    let lengths = Pairs::known(pairs.iter().map(|(_, old, new)| (Some(old.simulated), Some(new.simulated))));
    let whole = match metric.unit {
        // If a further share of the time falls into outages, the mean wait grows by that share of their
        // length.
        _ if metric == MEAN_WAIT => {
            Some(pairs_of(metric).means()[0].max(pairs_of(LONGEST_OUTAGE).means()[1]))
        }
        Unit::Time => mean(&lengths.old).filter(|_| lengths.old == lengths.new),
        Unit::Share => Some(WHOLE),
        Unit::Count | Unit::Rate => mean(&pairs_of(metric).old),
    };
    experiment::Change::new(metric, &pairs_of, scenarios, whole.map(|whole| whole * tolerated))
}

/// The counters that changed.
fn counters(pairs: &[Pair<'_>], scenarios: usize) -> Vec<Counted> {
    let names: SortedSet<&String> = pairs.iter().flat_map(|(_, old, _)| old.counters.keys()).collect();
    let is_counter = |name: &&String| Metric::named(name).is_none_or(|metric| Figure::of(metric).is_some());
    let names: Vec<&String> = names
        .into_iter()
        .filter(|name| is_counter(name) && *name != OF_ALL_OPERATIONS && !name.starts_with(BY_YARDSTICK))
        .collect();
    let together = scenarios * names.len();
    let each = names.into_iter().filter_map(|name| {
        let of = |run: &OfRun| run.counters.get(name).copied();
        let alike = pairs.iter().filter(|(_, old, new)| old.measures_alike(new, name));
        let values = Pairs::known(alike.map(|(_, old, new)| (of(old), of(new))));
        let Values { difference, interval, ruling, .. } =
            Values::new(&values, Wish::Neither, together, None)?;
        let [old, new] = [values.old, values.new].map(|all| all.into_iter().fold(0, u64::saturating_add));
        let counted = Counted { name: name.clone(), old, new, difference, interval, ruling };
        (ruling != Ruling::Same).then_some(counted)
    });
    each.collect()
}
