//! What a change gained, what it made worse, and which expectations fail because of it.
//!
//! **A winner needs evidence.** A seed that turns from passing to failing proves nothing, since any change
//! gives it another run. `ranking` names the winner.

use super::metric::{TOPICS, UNSAFE_RUNS};
use super::ranking::{Setup, is_safer};
use super::{Change, Metric, Ruling, Trial, Trials, Yardstick};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_judges::format::counted;

/// How the runs of a new variant differ from those of an old one.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Comparison {
    /// How both sides were measured; none if each run has its own figures.
    pub yardstick: Option<Yardstick>,
    /// Each metric that both have, in the order of the table.
    pub metrics: Vec<Change>,
    pub new_failures: Vec<NewFailure>,
    /// Whether clearly fewer runs fail.
    fails_less: bool,
    /// Whether only the runs of one side break a safety rule, or clearly more of them.
    is_safer: bool,
    is_less_safe: bool,
}

/// An expectation, or a kind of verdict, with which more runs fail than before.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct NewFailure {
    pub reason: String,
    /// Number of runs that failed with it before, and after.
    old: u64,
    new: u64,
    runs: u64,
    /// Whether neither luck nor a new expectation explains the rise.
    pub is_clear: bool,
}

impl Comparison {
    pub fn new(old: &Trials, new: &Trials) -> Self {
        let yardstick = Yardstick::for_sides([old, new]);
        let (old, new) = (&old.measured_by(yardstick), &new.measured_by(yardstick));
        let change = |metric| Change::new(metric, &|metric| new.pairs(old, metric), 1, Some(0.0));

        // To drop or loosen an expectation improves nothing.
        let reasons: SortedSet<&String> =
            old.0.iter().chain(&new.0).flat_map(|trial| &trial.missed).collect();
        let shared: Vec<&String> =
            reasons.into_iter().filter(|reason| applies_to_both(reason, old, new)).collect();
        let fails = |trial: &Trial| trial.missed.iter().any(|reason| shared.contains(&reason)).into();
        let fails_less = old.change_from(new, fails).fail_more();

        Self {
            yardstick,
            metrics: Metric::all().filter_map(change).collect(),
            new_failures: NewFailure::all(old, new),
            fails_less,
            is_safer: is_safer(&new.pairs(old, UNSAFE_RUNS)),
            is_less_safe: is_safer(&old.pairs(new, UNSAFE_RUNS)),
        }
    }

    /// The same without what speaks for the heavier of two loads on one cluster.
    pub fn for_loads(mut self, old: &Setup, new: &Setup) -> Self {
        for Change { values, .. } in &mut self.metrics {
            let favours_heavier = match values.ruling {
                Ruling::Better => new.is_heavier_than(old),
                Ruling::Worse => old.is_heavier_than(new),
                _ => false,
            };
            if favours_heavier {
                (values.ruling, values.regressed) = (Ruling::Changed, false);
            }
        }
        self
    }

    /// The metrics with this ruling that changed by enough to be mentioned.
    pub fn notable(&self, ruling: Ruling) -> impl Iterator<Item = &Change> {
        self.metrics.iter().filter(move |change| {
            change.values.ruling == ruling && (change.is_notable() || change.is_longer_wait())
        })
    }

    /// A sentence with the first metric of each topic that got worse; none if nothing did.
    pub fn side_effects(&self) -> Option<String> {
        let first =
            |topic: &[Metric]| self.notable(Ruling::Worse).find(|change| topic.contains(&change.metric));
        let worse: Vec<String> = TOPICS.into_iter().filter_map(first).map(Change::words).collect();
        (!worse.is_empty()).then(|| format!("Worse: {}.", worse.join("; ")))
    }
}

/// Whether the runs of both sides could fail for this reason alike.
fn applies_to_both(reason: &str, old: &Trials, new: &Trials) -> bool {
    if old.overlook_failures(new, reason) || new.overlook_failures(old, reason) {
        return false;
    }

    let [old, new] = [old, new].map(|trials| trials.0.first().is_some_and(|trial| trial.expects(reason)));
    old == new
}

impl NewFailure {
    /// Each reason is counted by itself, so a change can't hide a new failure behind an old one.
    pub fn all(old: &Trials, new: &Trials) -> Vec<Self> {
        let reasons: SortedSet<&String> = new.0.iter().flat_map(|trial| &trial.missed).collect();
        let mut all = Vec::new();
        for reason in reasons {
            let fails = new.change_from(old, |trial| trial.missed.contains(reason).into());
            let is_comparable = applies_to_both(reason, old, new);
            let [old, new] = [&fails.old, &fails.new].map(|runs| runs.iter().sum());
            if new > old {
                let (runs, is_clear) = (fails.count() as u64, is_comparable && fails.fail_more());
                all.push(Self { reason: reason.clone(), old, new, runs, is_clear });
            }
        }
        all
    }

    /// A clause such as "19 of 20 runs instead of 0 fail with LeaderChanges(at_most: 1)".
    pub fn words(&self) -> String {
        format!(
            "{} of {} instead of {} fail with {}",
            self.new,
            counted(self.runs, "run"),
            self.old,
            self.reason
        )
    }
}
