//! Compares the runs of one scenario in two reports, seed by seed.

use super::opening;
use super::read::{IMPLEMENTATION, Runs, StoredRun};
use super::values::{change_by, difference_text};
use serde::Serialize;
use squall_core::collections::{SharedSort, SortedSet};
use squall_core::plan::Plan;
use squall_core::statistics::{Interval, mean};
use squall_experiment::metric::{
    LONGEST_OUTAGE, MEAN_WAIT, NOT_RECOVERED, RECOVERY, REPEATED_REQUESTS, Unit, WHOLE,
};
use squall_experiment::{
    Change, FEWEST, Metric, Pairs, Ruling, Tested, Trial, Trials, Values, Wish, Yardstick, tested,
};
use squall_judges::RunVerdict;
use squall_judges::format::counted;
use std::collections::BTreeMap;

/// Number of seeds that are listed.
const NAMED: usize = 10;

/// The changes in a scenario.
#[derive(Clone, Debug, Serialize)]
pub(super) struct OfScenario {
    /// Its name.
    pub(super) scenario: String,
    /// Number of seeds in both reports.
    pub(super) pairs: u64,
    /// Number of these with the same records.
    pub(super) same: u64,
    /// Number of seeds only in the old report.
    pub(super) only_old: u64,
    /// Number of seeds only in the new report.
    pub(super) only_new: u64,
    /// Which report meets the goal, and which is best; none if one lacks the text of the scenario.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) conclusion: Option<String>,
    /// The settings of the new report, if it has that text.
    #[serde(skip)]
    pub(super) tested: Option<Tested>,
    /// Parameters that changed.
    pub(super) parameters: Vec<Parameter>,
    /// Verdicts that changed.
    pub(super) verdicts: Vec<Turn>,
    /// Verdicts on single rules and expectations that changed.
    pub(super) judged: Vec<Turn>,
    /// Counters that changed.
    pub(super) counters: Vec<Counted>,
    /// Each metric that both reports have. JSON has these and the yardstick at its top, by scenario.
    #[serde(skip)]
    pub(super) changes: Vec<Change>,
    /// How both sides were measured; none if a report is too old for one yardstick.
    #[serde(skip)]
    pub(super) yardstick: Option<Yardstick>,
    /// Whether more runs fail than before, beyond what luck explains.
    #[serde(skip)]
    fails_clearly_more: bool,
}

/// A parameter that changed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Parameter {
    /// Its name.
    pub(super) name: String,
    /// The old value, if any.
    pub(super) old: Option<String>,
    /// The new value, if any.
    pub(super) new: Option<String>,
}

/// Runs whose verdict changed in the same way.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Turn {
    /// The rule or expectation; none for the whole run.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) on: Option<String>,
    /// The old verdict.
    pub(super) old: String,
    /// The new verdict.
    pub(super) new: String,
    /// Number of runs.
    pub(super) runs: u64,
    /// The first of their seeds, as text.
    pub(super) seeds: Vec<String>,
    /// The reason for the first one's new verdict, if known.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) reason: Option<String>,
    /// Whether they passed before and fail now, and that counts as a regression.
    pub(super) regressed: bool,
}

/// A counter before and after.
#[derive(Clone, Debug, Serialize)]
pub(super) struct Counted {
    /// Its name.
    pub(super) name: String,
    /// The old sum over all pairs.
    pub(super) old: u64,
    /// The new sum over all pairs.
    pub(super) new: u64,
    /// The mean of the paired differences.
    pub(super) difference: f64,
    /// 95 % confidence interval of the difference; none with fewer than [`FEWEST`]
    /// pairs, or if all differ by the same.
    pub(super) interval: Option<Interval>,
    /// The conclusion.
    pub(super) ruling: Ruling,
}

/// The rule or expectation, none for the whole run, and the verdict on it.
type NamedVerdict = (Option<String>, String);

/// A seed, its old run and its new one.
type Pair<'a> = (u64, &'a StoredRun, &'a StoredRun);

impl OfScenario {
    /// Compares the runs of a scenario, of `together` that are compared at once; none if they have no common
    /// seed.
    pub(super) fn new(name: &str, old: &Runs, new: &Runs, tolerated: f64, together: usize) -> Option<Self> {
        let pairs = Vec::from_iter(old.iter().filter_map(|(seed, run)| Some((*seed, run, new.get(seed)?))));
        let (_, first_old, first_new) = *pairs.first()?;

        let runs = pairs.iter().flat_map(|(_, old, new)| [old, new]);
        let yardstick = Yardstick::for_trials(runs.map(|run| &run.trial));
        let sides = measured_alike(&pairs, yardstick);
        let changes = Metric::all().filter_map(|metric| change(metric, &sides, tolerated, together));

        let whole = |run: &StoredRun| vec![(None, run.trial.verdict.to_string())];
        let judged = |run: &StoredRun| -> Vec<NamedVerdict> {
            run.judged.iter().map(|(name, verdict)| (Some(name.clone()), verdict.clone())).collect()
        };
        let batches = first_old.batch.as_deref().zip(first_new.batch.as_deref());
        let others =
            match batches.filter(|_| first_old.parameters.is_empty() || first_new.parameters.is_empty()) {
                Some((old, new)) => parameters(&parameters_of(&old.plan), &parameters_of(&new.plan)),
                None => parameters(&first_old.parameters, &first_new.parameters),
            };
        Some(Self {
            conclusion: batches.and_then(|batches| opening::of_reports(batches.into(), &sides)),
            tested: first_new.batch.as_ref().map(|batch| tested(&batch.plan)),
            scenario: name.to_owned(),
            pairs: pairs.len() as u64,
            same: pairs.iter().filter(|(_, old, new)| old.digest == new.digest).count() as u64,
            only_old: (old.len() - pairs.len()) as u64,
            only_new: (new.len() - pairs.len()) as u64,
            parameters: implementation(first_old, first_new).into_iter().chain(others).collect(),
            verdicts: turns(&pairs, &whole),
            judged: turns(&pairs, &judged),
            counters: counters(&pairs, together),
            changes: changes.collect(),
            yardstick,
            fails_clearly_more: fail_clearly_more(&pairs),
        })
    }

    /// Whether every run has the same records and verdicts as before.
    pub(super) fn is_nothing(&self) -> bool {
        self.same == self.pairs && self.verdicts.is_empty() && self.judged.is_empty()
    }

    /// Whether its runs differ and are too few for an interval, or too few have a figure that can regress.
    pub(super) fn has_too_few(&self) -> bool {
        self.same < self.pairs && self.pairs < FEWEST as u64
            || self
                .changes
                .iter()
                .any(|change| change.metric.can_regress() && change.values.ruling == Ruling::TooFew)
    }

    /// Descriptions of its regressions.
    pub(super) fn regressions(&self) -> Vec<String> {
        // Any change gives a seed another run, so a rare miss may only have moved to it.
        let may_be_chance = self.same < self.pairs && !self.fails_clearly_more;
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
        let worse = self.changes.iter().filter(|change| change.values.regressed);
        let worse = worse.map(|change| {
            let by = change_by(&change.values, |value| difference_text(change.metric, value));
            format!("{}: {} got worse: {by}", self.scenario, change.metric.name)
        });
        failing.chain(worse).collect()
    }
}

/// The implementation, if it changed.
fn implementation(old: &StoredRun, new: &StoredRun) -> Option<Parameter> {
    (old.implementation != new.implementation).then(|| Parameter {
        name: IMPLEMENTATION.into(),
        old: Some(old.implementation.clone()),
        new: Some(new.implementation.clone()),
    })
}

/// The parameters that a summary lacks.
fn parameters_of(plan: &Plan) -> BTreeMap<String, String> {
    squall_judges::parameters::of(plan).into_iter().map(|(name, text)| (name.into(), text)).collect()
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
    each.filter(|parameter| parameter.old != parameter.new).collect()
}

/// The changed verdicts among those that `of` returns for a run, regressions first.
fn turns(pairs: &[Pair<'_>], of: &dyn Fn(&StoredRun) -> Vec<NamedVerdict>) -> Vec<Turn> {
    // Where luck decides an expectation, some seeds turn either way. A broken rule counts in any case.
    let has_new_pass = pairs
        .iter()
        .any(|(_, old, new)| old.trial.verdict != RunVerdict::Pass && new.trial.verdict == RunVerdict::Pass);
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
                reason: new.trial.failure.clone(),
                regressed: old.trial.verdict == RunVerdict::Pass && counts(new.trial.verdict),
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
    let failed = |run: &StoredRun| Some((run.trial.verdict != RunVerdict::Pass).into());
    Pairs::known(pairs.iter().map(|(_, old, new)| (failed(old), failed(new)))).fail_more()
}

/// The old and the new trials, so measured that each metric means the same in both trials of a seed.
fn measured_alike(pairs: &[Pair<'_>], yardstick: Option<Yardstick>) -> [Trials; 2] {
    let measure = |trial: &Trial, other: &Trial| match yardstick {
        Some(yardstick) => yardstick.measure_stored(trial),
        None => Some(as_far_as_known_of(trial, other)),
    };

    let (_, first_old, first_new) = pairs[0];
    let [of_old, of_new] = [first_old, first_new].map(|run| opening::with_goal(run.batch.as_deref()));
    let (old, new) = pairs
        .iter()
        .filter_map(|(_, old, new)| measure(&of_old(old), &new.trial).zip(measure(&of_new(new), &old.trial)))
        .unzip();
    [Trials(old), Trials(new)]
}

/// A trial as the release that wrote the `other` one would have measured it.
fn as_far_as_known_of(trial: &Trial, other: &Trial) -> Trial {
    // Reports without an account of service don't say which operations were in flight at the end, so all
    // count. Their recovery may end while clients still wait.
    Trial {
        begun: if other.service.is_none() { trial.invoked } else { trial.begun },
        recovery: trial.recovery.filter(|_| trial.service.is_some() == other.service.is_some()),
        ..trial.clone()
    }
}

/// Compares a metric; `scenarios` is how many are compared at once. None if no pair has it.
fn change(metric: Metric, [old, new]: &[Trials; 2], tolerated: f64, scenarios: usize) -> Option<Change> {
    let pairs_of = |metric: Metric| new.pairs(old, metric);

    // The tolerance is a share of this whole. Times can't be judged between runs of different lengths.
    let lengths = new.change_from(old, |trial| trial.length);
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
    Change::new(metric, &pairs_of, scenarios, whole.map(|whole| whole * tolerated))
}

/// The counters that changed.
fn counters(pairs: &[Pair<'_>], scenarios: usize) -> Vec<Counted> {
    let names: SortedSet<&String> = pairs.iter().flat_map(|(_, old, _)| old.counters.keys()).collect();

    // The counters share their error with the metrics of repeats and of recovery, if the runs have them.
    let is_known = |metric: &&Metric| pairs.iter().any(|(_, old, _)| (metric.value)(&old.trial).is_some());
    let tests =
        names.iter().count() + [REPEATED_REQUESTS, RECOVERY, NOT_RECOVERED].iter().filter(is_known).count();

    let each = names.into_iter().filter_map(|name| {
        let count = |run: &StoredRun| run.counters.get(name).copied();
        let values = Pairs::known(pairs.iter().map(|(_, old, new)| (count(old), count(new))));
        let Values { difference, interval, ruling, .. } =
            Values::new(&values, Wish::Neither, scenarios * tests, None)?;
        let [old, new] = [values.old, values.new].map(|all| all.into_iter().fold(0, u64::saturating_add));
        let counted = Counted { name: name.clone(), old, new, difference, interval, ruling };
        (ruling != Ruling::Same).then_some(counted)
    });
    each.collect()
}
