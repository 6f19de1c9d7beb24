//! The results of all settings of the timers that were tried for a scenario, and the recommended one.
//!
//! A setting has two costs: the time without a leader after a crash, and needless leader changes without
//! faults. A [`Tried`] holds these for each trial, and an [`OfSetting`] sums them up. The *front* is the
//! settings for which no other is as good in both costs and better in one.
//!
//! These types are also the JSON of `squall advise`.

use super::choice::{better, steadiest};
use super::grid::thesis_rule;
use crate::advise::{Recommendation, Rehearsal, RuledOut, Tried};
use crate::remedy::timers::calm_trials::quiet_time;
use crate::remedy::timers::setting::{in_nanos, one_way};
use crate::remedy::{Assessment, Setting};
use serde::{Serialize, Serializer};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_experiment::{Comparison, Failures, Yardstick};
use squall_judges::Summary;

/// An hour, in nanoseconds.
const HOUR: f64 = 3.6e12;

/// The results of a setting.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct OfSetting {
    /// The setting.
    #[serde(flatten)]
    pub setting: Setting,
    /// Whether it is the scenario's own.
    pub is_present: bool,
    /// Whether its minimum election timeout follows the thesis's rule.
    pub follows_rule: bool,
    /// Whether it is on the front. Only settings compete that have had all trials, and of these only those
    /// that found a new leader most often.
    pub on_front: bool,
    /// Whether it is recommended instead of the present setting.
    pub is_advised: bool,
    /// Number of trials with a crash. A setting that is beaten may have fewer without faults.
    pub trials: u64,
    /// Mean time without a leader after the leader crashed, in nanoseconds.
    pub without_ns: f64,
    /// Its 95 % confidence interval.
    pub without_interval: Option<Interval>,
    /// The 99th percentile of this time, by nearest rank.
    pub without_p99_ns: u64,
    /// Number of trials without a new leader; they count with their whole length.
    pub unfinished: u64,
    /// Needless leader changes in an hour without faults.
    pub needless_per_hour: f64,
    /// Its 95 % confidence interval.
    pub needless_interval: Option<Interval>,
    /// Difference of the time without a leader from that of the present setting; none for that one itself.
    pub versus_present: Option<Versus>,
}

/// A paired difference.
#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub struct Versus {
    /// The mean, in nanoseconds.
    pub mean_ns: f64,
    /// Its 95 % confidence interval.
    pub interval: Option<Interval>,
}

/// The results of all settings.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Advice {
    /// The scenario's name.
    pub scenario: String,
    /// The mean latency from voter to voter.
    #[serde(rename = "one_way_ns", serialize_with = "in_nanos")]
    pub one_way: Duration,
    /// The thesis's rule: the range of the minimum election timeout.
    #[serde(rename = "thesis_rule_ns", serialize_with = "both_in_nanos")]
    pub rule: (Duration, Duration),
    /// The best setting that follows this rule and had all trials.
    #[serde(skip)]
    by_rule: Option<Setting>,
    /// The first seed, as text since it may be large.
    pub first_seed: String,
    /// Number of trials of each kind for promising settings.
    pub trials: u64,
    /// How long a trial waits for a new leader, in nanoseconds.
    #[serde(rename = "horizon_ns")]
    pub horizon: u64,
    /// The length of trials without faults.
    #[serde(rename = "quiet_ns", serialize_with = "in_nanos")]
    pub quiet: Duration,
    /// The settings, ordered by their timers.
    pub settings: Vec<OfSetting>,
    /// Settings that could not be tried, and why.
    pub left_out: Vec<String>,
    /// Settings that do better than the present one after a crash, but worse in the whole scenario.
    pub ruled_out: Vec<RuledOut>,
    /// Runs of the whole scenario with the present setting; none if no setting came into question.
    pub as_it_stands: Option<AsItStands>,
    /// The best options and timers for the scenario with its faults; none if only the calm measurement was
    /// made.
    pub recommendation: Option<Recommendation>,
    /// The assumed number of stalls a day that are longer than a second.
    pub(crate) stalls_per_day: f64,
    /// The assessment of the recommended change.
    pub(super) assessment: Option<Assessment>,
    /// Its runs, compared with those of the scenario as it stands.
    pub(super) comparison: Option<Comparison>,
    /// How the runs of the recommendation were measured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) yardstick: Option<Yardstick>,
    /// The runs that fail with the recommended settings.
    #[serde(skip)]
    pub(super) failures: Option<Failures>,
    /// Whether the budget has left most seeds out of the recommendation.
    #[serde(skip)]
    pub(super) is_hurried: bool,
    /// Whether it has left them out of the table of timers.
    #[serde(skip)]
    pub(super) is_table_hurried: bool,
}

/// Runs of the whole scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AsItStands {
    /// Number of runs.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
}

/// Serializes a pair of times as numbers of nanoseconds.
fn both_in_nanos<S: Serializer>(times: &(Duration, Duration), to: S) -> Result<S::Ok, S::Error> {
    (times.0.nanos(), times.1.nanos()).serialize(to)
}

impl Advice {
    /// Evaluates the trials of a plan's settings, its own among them.
    pub(crate) fn new(plan: &Plan, first_seed: u64, tried: &[Tried], left_out: Vec<String>) -> Self {
        let present = tried.iter().find(|results| results.setting == Setting::of(plan));
        let mut settings: Vec<OfSetting> =
            tried.iter().map(|results| OfSetting::new(results, plan, present)).collect();

        // Only promising settings have had all trials, and only those are compared.
        let trials = tried.iter().map(Tried::trials).max().unwrap_or(0);
        mark_front(&mut settings, trials);
        let rule = thesis_rule(plan);
        let following_rule =
            tried.iter().filter(|results| results.trials() == trials && results.setting.follows(rule));

        let mut advice = Self {
            scenario: plan.name.clone(),
            one_way: one_way(plan),
            rule,
            by_rule: steadiest(following_rule),
            first_seed: first_seed.to_string(),
            trials,
            horizon: tried.first().map_or(0, |results| results.horizon),
            quiet: quiet_time(plan),
            settings,
            left_out,
            ruled_out: Vec::new(),
            as_it_stands: None,
            recommendation: None,
            stalls_per_day: 0.0,
            assessment: None,
            comparison: None,
            yardstick: None,
            failures: None,
            is_hurried: false,
            is_table_hurried: false,
        };
        advice.mark_advised(better(plan, tried, &[]));
        advice
    }

    /// Adds the results of the whole scenario: `advised` is the setting that held there, `ruled_out` those
    /// that did not.
    pub(crate) fn rehearsed(
        mut self,
        present: &Rehearsal,
        advised: Option<Setting>,
        ruled_out: Vec<RuledOut>,
    ) -> Self {
        self.mark_advised(advised);
        self.as_it_stands = Some(AsItStands { runs: present.runs(), failed: present.failed() });
        self.ruled_out = ruled_out;
        self
    }

    /// Marks this setting as the advised one, and no other.
    pub(super) fn mark_advised(&mut self, advised: Option<Setting>) {
        for results in &mut self.settings {
            results.is_advised = advised == Some(results.setting);
        }
    }

    /// The settings on the front, ordered by their time without a leader.
    pub(crate) fn front(&self) -> Vec<&OfSetting> {
        let mut front: Vec<_> = self.settings.iter().filter(|results| results.on_front).collect();
        front.sort_shared_by(|a, b| {
            a.without_ns.total_cmp(&b.without_ns).then_with(|| a.setting.cmp(&b.setting))
        });
        front
    }

    /// The scenario's own setting.
    pub(crate) fn present(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|results| results.is_present)
    }

    /// The recommended setting; none if none is significantly better than the present one.
    pub(crate) fn advised(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|results| results.is_advised)
    }

    /// The best setting that follows the thesis's rule: with the fewest needless leader changes, then the
    /// shortest time without a leader.
    pub(crate) fn by_rule(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|results| Some(results.setting) == self.by_rule)
    }

    /// Number of settings with all trials.
    pub(crate) fn whole(&self) -> u64 {
        self.settings.iter().filter(|results| results.trials == self.trials).count() as u64
    }

    /// The fastest setting on the front that beats this one; none if it is on the front itself.
    pub(crate) fn better_than(&self, results: &OfSetting) -> Option<&OfSetting> {
        self.front().into_iter().find(|other| other.dominates(results))
    }
}

/// Sets `on_front` for the settings that no other dominates. `all_trials` is the number of trials that a
/// promising setting has had.
fn mark_front(settings: &mut [OfSetting], all_trials: u64) {
    // A setting competes only if it has had all trials, and no other such setting found a leader more often.
    let mut competing: Vec<usize> = (0..settings.len()).collect();
    competing.retain(|&index| settings[index].trials == all_trials);
    let fewest_unfinished = competing.iter().map(|&index| settings[index].unfinished).min();
    competing.retain(|&index| Some(settings[index].unfinished) == fewest_unfinished);

    for &index in &competing {
        let is_dominated = competing.iter().any(|&other| settings[other].dominates(&settings[index]));
        settings[index].on_front = !is_dominated;
    }
}

impl OfSetting {
    /// Sums up the trials of one setting. It is not yet marked as on the front or as advised.
    fn new(tried: &Tried, plan: &Plan, present: Option<&Tried>) -> Self {
        let times = tried.times();
        let hours_per_trial = quiet_time(plan).nanos().max(1) as f64 / HOUR;

        let versus_present = present.filter(|present| present.setting != tried.setting).map(|present| {
            let pairs = tried.times_against(present);
            Versus { mean_ns: pairs.difference(), interval: pairs.interval() }
        });

        Self {
            setting: tried.setting,
            is_present: tried.setting == Setting::of(plan),
            follows_rule: tried.setting.follows(thesis_rule(plan)),
            on_front: false,
            is_advised: false,
            trials: tried.trials(),
            without_ns: tried.mean_time(),
            without_interval: Interval::of_mean(&times),
            without_p99_ns: Summary::of(times).map_or(0, |summary| summary.p99),
            unfinished: tried.never(),
            needless_per_hour: tried.mean_needless() / hours_per_trial,
            needless_interval: hourly_interval(&tried.needless, hours_per_trial),
            versus_present,
        }
    }

    /// Whether it is as good as another in both respects, and better in one.
    pub(crate) fn dominates(&self, other: &Self) -> bool {
        let is_as_good =
            self.without_ns <= other.without_ns && self.needless_per_hour <= other.needless_per_hour;
        let is_better =
            self.without_ns < other.without_ns || self.needless_per_hour < other.needless_per_hour;
        is_as_good && is_better
    }
}

/// The 95 % interval of the leader changes in an hour, from their number in each trial; `None` with too few
/// trials.
fn hourly_interval(changes: &[u64], hours_per_trial: f64) -> Option<Interval> {
    // The rule of three: at a rate of three in all the watched time, the chance of seeing none is 5 %.
    if changes.iter().all(|count| *count == 0) {
        let hours = changes.len().max(1) as f64 * hours_per_trial;
        return Some(Interval { low: 0.0, high: 3.0 / hours });
    }

    let per_trial = Interval::of_mean(changes)?;
    Some(Interval { low: per_trial.low / hours_per_trial, high: per_trial.high / hours_per_trial })
}
