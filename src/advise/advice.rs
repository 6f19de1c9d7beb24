//! The results of all settings, and the recommended one.

use super::Recommendation;
use super::calm_trials::quiet_time;
use super::choice::{by_needless, choice};
use super::grid::{Setting, in_nanos, one_way, thesis_rule};
use super::rehearsal::{Rehearsal, RuledOut};
use super::tried::Tried;
use serde::{Serialize, Serializer};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::statistics::Interval;
use squall_core::time::Duration;
use squall_judges::report::Summary;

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
    /// Whether it had all trials and no other such setting is better in one respect and as good in the other,
    /// or found a leader more often.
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
}

/// Runs of the whole scenario.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AsItStands {
    /// Number of runs.
    pub runs: u64,
    /// Number of runs that failed.
    pub failed: u64,
}

fn both_in_nanos<S: Serializer>(times: &(Duration, Duration), to: S) -> Result<S::Ok, S::Error> {
    (times.0.nanos(), times.1.nanos()).serialize(to)
}

/// The best setting by these trials, without those that are ruled out; none if none is significantly better
/// than the present one.
pub fn better(plan: &Plan, tried: &[Tried], ruled_out: &[RuledOut]) -> Option<Setting> {
    let present = tried.iter().find(|it| it.setting == Setting::of(plan))?;
    choice(tried, present, ruled_out).map(|it| it.setting)
}

impl Advice {
    /// Evaluates the trials of a plan's settings, its own among them.
    pub fn new(plan: &Plan, first_seed: u64, tried: &[Tried], left_out: Vec<String>) -> Self {
        let present = tried.iter().find(|it| it.setting == Setting::of(plan));
        let advised = better(plan, tried, &[]);
        let rule = thesis_rule(plan);
        let trials = tried.iter().map(Tried::trials).max().unwrap_or(0);
        let mut settings: Vec<_> =
            tried.iter().map(|it| OfSetting::new(it, plan, present, advised)).collect();
        let whole = |it: &&OfSetting| it.trials == trials;
        let never = settings.iter().filter(whole).map(|it| it.unfinished).min();
        let may_be = |it: &&OfSetting| whole(it) && Some(it.unfinished) == never;
        let front: Vec<bool> = settings
            .iter()
            .map(|it| may_be(&it) && !settings.iter().filter(may_be).any(|other| other.dominates(it)))
            .collect();
        settings.iter_mut().zip(front).for_each(|(it, on_front)| it.on_front = on_front);
        let best = tried.iter().filter(|it| it.trials() == trials && it.setting.follows(rule));
        Self {
            scenario: plan.name.clone(),
            one_way: one_way(plan),
            rule,
            by_rule: best.min_by(|a, b| by_needless(a, b)).map(|it| it.setting),
            first_seed: first_seed.to_string(),
            trials,
            horizon: tried.first().map_or(0, |it| it.horizon),
            quiet: quiet_time(plan),
            settings,
            left_out,
            ruled_out: Vec::new(),
            as_it_stands: None,
            recommendation: None,
            stalls_per_day: 0.0,
        }
    }

    /// Adds the results of the whole scenario: `advised` is the setting that held there, `ruled_out` those
    /// that did not.
    pub fn rehearsed(
        mut self,
        present: &Rehearsal,
        advised: Option<Setting>,
        ruled_out: Vec<RuledOut>,
    ) -> Self {
        self.settings.iter_mut().for_each(|it| it.is_advised = advised == Some(it.setting));
        self.as_it_stands = Some(AsItStands { runs: present.runs(), failed: present.failed() });
        Self { ruled_out, ..self }
    }

    /// The settings on the front, ordered by their time without a leader.
    pub fn front(&self) -> Vec<&OfSetting> {
        let mut front: Vec<_> = self.settings.iter().filter(|it| it.on_front).collect();
        front.sort_shared_by(|a, b| {
            a.without_ns.total_cmp(&b.without_ns).then_with(|| a.setting.cmp(&b.setting))
        });
        front
    }

    /// The scenario's own setting.
    pub fn present(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|it| it.is_present)
    }

    /// The recommended setting; none if none is significantly better than the present one.
    pub fn advised(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|it| it.is_advised)
    }

    /// The best setting that follows the thesis's rule: with the fewest needless leader changes, then the
    /// shortest time without a leader.
    pub fn by_rule(&self) -> Option<&OfSetting> {
        self.settings.iter().find(|it| Some(it.setting) == self.by_rule)
    }

    /// Number of settings with all trials.
    pub fn whole(&self) -> u64 {
        self.settings.iter().filter(|it| it.trials == self.trials).count() as u64
    }

    /// The best setting on the front that beats this one; none if it is on the front itself.
    pub fn better_than(&self, it: &OfSetting) -> Option<&OfSetting> {
        self.front().into_iter().find(|other| other.dominates(it))
    }
}

impl OfSetting {
    fn new(tried: &Tried, plan: &Plan, present: Option<&Tried>, advised: Option<Setting>) -> Self {
        let times = tried.times();
        let hours = quiet_time(plan).nanos().max(1) as f64 / HOUR;
        let trials = tried.needless.len().max(1) as f64;
        let needless_interval = if tried.needless.iter().all(|times| *times == 0) {
            // The rule of three: with this rate the probability of seeing nothing is 5 %.
            Some(Interval { low: 0.0, high: 3.0 / (trials * hours) })
        } else {
            Interval::of_mean(&tried.needless)
                .map(|it| Interval { low: it.low / hours, high: it.high / hours })
        };
        let versus = present.filter(|it| it.setting != tried.setting).map(|present| {
            let pairs = tried.times_against(present);
            Versus { mean_ns: pairs.difference(), interval: pairs.interval() }
        });
        Self {
            setting: tried.setting,
            is_present: tried.setting == Setting::of(plan),
            follows_rule: tried.setting.follows(thesis_rule(plan)),
            on_front: false,
            is_advised: advised == Some(tried.setting),
            trials: tried.trials(),
            without_ns: tried.mean_time(),
            without_interval: Interval::of_mean(&times),
            without_p99_ns: Summary::of(times).map_or(0, |it| it.p99),
            unfinished: tried.never(),
            needless_per_hour: tried.mean_needless() / hours,
            needless_interval,
            versus_present: versus,
        }
    }

    /// Whether it is as good as another in both respects, and better in one.
    pub fn dominates(&self, other: &Self) -> bool {
        let ours = [self.without_ns, self.needless_per_hour];
        let theirs = [other.without_ns, other.needless_per_hour];
        ours.iter().zip(theirs).all(|(ours, theirs)| *ours <= theirs) && ours != theirs
    }
}
