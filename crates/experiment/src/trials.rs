//! The runs of one variant, by seed.

use super::change::is_cut_short;
use super::metric::{DOWNTIME, LEADERLESS};
use super::{Metric, Pairs, SIDE_EFFECT_ERROR, Trial};
use serde::Serialize;
use squall_core::collections::SortedSet;
use squall_core::property::Property;
use squall_core::statistics::mean;
use squall_judges::format::counted;
use squall_judges::{RunVerdict, Untested};

/// Reads a number that every run has.
pub type Figure = fn(&Trial) -> u64;

/// The runs of one plan, in the order of the seeds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trials(pub Vec<Trial>);

/// The runs of a plan that did not pass.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Failures {
    pub failed: u64,
    /// Number of all runs.
    pub runs: u64,
    /// Why the first of them did not pass.
    pub reason: String,
}

impl Failures {
    /// Their share and their reason, to follow "fails in".
    pub fn words(&self) -> String {
        format!("{} of {}: {}", self.failed, counted(self.runs, "run"), self.reason)
    }
}

impl Trials {
    /// Number of runs.
    pub const fn seeds(&self) -> u64 {
        self.0.len() as u64
    }

    /// Takes back the passes if all these runs of one scenario left the same part of it untested.
    pub fn judge_together(&mut self) {
        let never_tested = Untested::in_all(self.0.iter().map(|trial| &trial.untested[..]));
        let Some(Untested { why, .. }) = never_tested.first() else { return };
        for trial in self.0.iter_mut().filter(|trial| trial.passes()) {
            (trial.verdict, trial.failure) = (RunVerdict::Vacuous, Some(why.clone()));
            trial.missed.push(format!("the verdict \"{}\"", trial.verdict));
        }
    }

    /// Number of runs that passed.
    pub fn passes(&self) -> u64 {
        self.0.iter().filter(|trial| trial.passes()).count() as u64
    }

    /// Number of runs that did not pass.
    pub fn failed(&self) -> u64 {
        self.seeds() - self.passes()
    }

    /// Whether there are runs, and all of them passed.
    pub fn always_pass(&self) -> bool {
        self.seeds() > 0 && self.failed() == 0
    }

    /// Why the run with the first seed did not pass; `None` if it did.
    pub fn first_failure(&self) -> Option<&str> {
        self.0.first()?.failure.as_deref()
    }

    /// The runs that did not pass; `None` if all did.
    pub fn failures(&self) -> Option<Failures> {
        let reason = self.0.iter().find_map(|trial| trial.failure.clone())?;
        Some(Failures { failed: self.failed(), runs: self.seeds(), reason })
    }

    pub(crate) fn values(&self, figure: impl Fn(&Trial) -> u64) -> Vec<u64> {
        self.0.iter().map(figure).collect()
    }

    pub fn mean(&self, figure: Figure) -> f64 {
        mean(&self.values(figure)).unwrap_or(0.0)
    }

    /// Pairs a figure of the `old` runs with the same figure of these, seed by seed.
    pub fn change_from(&self, old: &Self, figure: impl Fn(&Trial) -> u64) -> Pairs {
        Pairs::new(&old.values(&figure), &self.values(&figure))
    }

    /// The same for a metric, with the seeds for which both have it.
    pub fn pairs(&self, old: &Self, metric: Metric) -> Pairs {
        Pairs::known(old.0.iter().map(metric.value).zip(self.0.iter().map(metric.value)))
    }

    /// Whether a figure is clearly higher than in the `old` runs.
    pub fn exceed(&self, old: &Self, figure: Figure) -> bool {
        self.change_from(old, figure).rose(0.0, SIDE_EFFECT_ERROR)
    }

    /// Whether these runs break a rule of safety or panic, and the `old` ones don't. A wrong answer to a
    /// client counts even if the scenario allows it.
    pub fn break_safety(&self, old: &Self) -> bool {
        let is_new = |harm: fn(&Trial) -> bool| self.0.iter().any(harm) && !old.0.iter().any(harm);
        is_new(Trial::is_unsafe)
            || is_new(|trial| trial.broken_rules.contains(&Property::Linearizability.name()))
    }

    /// Whether these runs miss an expectation less often than the `other` ones only because they are slower.
    /// A single run is late by its own latency, so it may pass with outages that fail a faster one.
    pub(super) fn overlook_failures(&self, other: &Self, expectation: &str) -> bool {
        let misses = |trial: &Trial| trial.missed.iter().any(|missed| missed == expectation).into();
        self.0.first().is_some_and(|trial| trial.judges_by_outages(expectation))
            && self.exceed(other, Trial::overlooked_downtime)
            && !other.exceed(self, Trial::unserved)
            && other.change_from(self, misses).difference() > 0.0
    }

    /// For each run, whether it missed the goal of all these `sides`; none if they have no goal in common.
    ///
    /// To drop or loosen an expectation improves nothing, and neither does a latency that hides outages.
    pub(super) fn missed_goal(&self, sides: &[&Self]) -> Option<Vec<bool>> {
        let firsts = || sides.iter().filter_map(|side| side.0.first());
        let mut goals = Vec::from_iter(self.0.first()?.goals());
        goals.retain(|goal| firsts().all(|trial| trial.expected.contains(goal)));

        let livelocks = |side: &&Self| side.0.iter().any(|trial| trial.verdict == RunVerdict::Livelock);
        if goals.is_empty() && !sides.iter().any(livelocks) {
            return None;
        }

        let is_goal = |text: &str| self.0[0].demanded(text).is_some_and(|one| goals.contains(&one));
        let mut missed = Vec::from_iter(self.0.iter().map(|trial| trial.misses_any(&goals)));
        for other in sides {
            let texts: SortedSet<&String> = other.0.iter().flat_map(|trial| &trial.missed).collect();
            for text in texts {
                if is_goal(text) && self.overlook_failures(other, text) {
                    missed.iter_mut().zip(&other.0).for_each(|(own, run)| *own |= run.missed.contains(text));
                }
            }
        }
        Some(missed)
    }

    /// Whether these runs had less to cope with than the `old` ones, or were judged more leniently. They then
    /// prove nothing.
    pub fn had_it_easier(&self, old: &Self) -> bool {
        let missed: SortedSet<&String> = old.0.iter().flat_map(|trial| &trial.missed).collect();
        let has_clients = self.0.iter().any(|trial| trial.service.is_some());
        let unserved = if has_clients { DOWNTIME } else { LEADERLESS };
        self.dodge_faults(old)
            || is_cut_short(unserved, &|metric| self.pairs(old, metric))
            || missed.iter().any(|expectation| self.overlook_failures(old, expectation))
    }

    /// Whether these runs dodge more faults than the `old` ones.
    pub(crate) fn dodge_faults(&self, old: &Self) -> bool {
        let dodged = self.change_from(old, |trial| trial.dodged);
        dodged.difference() > 0.5 || dodged.rose(0.0, SIDE_EFFECT_ERROR)
    }
}
