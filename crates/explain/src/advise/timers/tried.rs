//! The results of one setting's trials, and comparisons between settings, seed by seed.
//!
//! A setting has two costs. Trials with a crash of the leader show its *time* without a leader. Quiet trials,
//! which have no faults, show its *needless* leader changes.

use crate::remedy::Setting;
use crate::remedy::timers::calm_trials::failover_time;
use squall_core::statistics::mean;
use squall_experiment::{ERROR, Pairs, Trial};

/// The results of a setting's trials, in the order of the seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Tried {
    /// The setting.
    pub setting: Setting,
    /// Time without a leader after the crash, in nanoseconds; none if the trial ended without one.
    pub without: Vec<Option<u64>>,
    /// Number of leader changes without faults.
    pub needless: Vec<u64>,
    /// How long a trial waits for a leader, in nanoseconds; the same for all settings.
    pub horizon: u64,
}

impl Tried {
    /// A setting without trials.
    pub(crate) fn new(setting: Setting, horizon: u64) -> Self {
        Self { setting, without: Vec::new(), needless: Vec::new(), horizon }
    }

    /// Adds a trial with a crash and one without faults.
    pub(crate) fn add(&mut self, crash: &Trial, quiet: &Trial) {
        self.add_crash(crash);
        self.add_quiet(quiet);
    }

    pub(super) fn add_crash(&mut self, trial: &Trial) {
        self.without.push(failover_time(trial));
    }

    pub(super) fn add_quiet(&mut self, trial: &Trial) {
        self.needless.push(trial.leader_changes);
    }

    /// Number of trials with a crash. A setting that is beaten may have fewer without faults.
    pub(crate) fn trials(&self) -> u64 {
        self.without.len() as u64
    }

    /// Number of trials without faults.
    pub(super) fn quiet_trials(&self) -> u64 {
        self.needless.len() as u64
    }

    /// Number of trials without a new leader.
    pub(crate) fn never(&self) -> u64 {
        self.without.iter().filter(|time| time.is_none()).count() as u64
    }

    /// The time without a leader in each trial; the whole horizon for trials without a new one.
    pub(super) fn times(&self) -> Vec<u64> {
        self.without.iter().map(|time| time.unwrap_or(self.horizon)).collect()
    }

    pub(super) fn mean_time(&self) -> f64 {
        mean(&self.times()).unwrap_or(0.0)
    }

    pub(super) fn mean_needless(&self) -> f64 {
        mean(&self.needless).unwrap_or(0.0)
    }

    /// Share of trials without a new leader.
    fn share_never(&self) -> f64 {
        self.never() as f64 / self.trials().max(1) as f64
    }

    /// Pairs the times without a leader of an `old` setting with those of this one.
    pub(super) fn times_against(&self, old: &Self) -> Pairs {
        Pairs::new(&old.times(), &self.times())
    }

    /// Pairs the needless leader changes of an `old` setting with those of this one.
    fn needless_against(&self, old: &Self) -> Pairs {
        Pairs::new(&old.needless, &self.needless)
    }

    /// Whether this setting is significantly better than another in one cost, and on average no worse in the
    /// other cost. `error` is the accepted chance that this is luck.
    pub(super) fn clearly_beats(&self, other: &Self, error: f64) -> bool {
        // No gain makes up for staying without a leader more often.
        if self.share_never() > other.share_never() {
            return false;
        }

        // The two tests share the error.
        let is_clearly_faster = || self.times_against(other).fell(0.0, error / 2.0);
        let is_clearly_steadier = || self.needless_against(other).fell(0.0, error / 2.0);

        let is_as_fast = self.mean_time() <= other.mean_time();
        let is_as_steady = self.mean_needless() <= other.mean_needless();
        (is_as_steady && is_clearly_faster()) || (is_as_fast && is_clearly_steadier())
    }

    /// Whether another setting has lost to this one already, without any test of significance.
    pub(super) fn stays_ahead_of(&self, other: &Self) -> bool {
        // With the same crashes the other setting is no faster.
        let is_as_fast = self.trials() == other.trials()
            && self.never() <= other.never()
            && self.mean_time() <= other.mean_time();

        // It has had more needless changes in no more trials, and further trials can't take any back.
        let changes: u64 = self.needless.iter().sum();
        let other_changes: u64 = other.needless.iter().sum();
        let is_steadier = self.quiet_trials() >= other.quiet_trials() && changes < other_changes;

        is_as_fast && is_steadier
    }

    /// Whether this setting ties with another: neither cost differs significantly.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        // The tests for both directions share the error.
        let differs = |pairs: Pairs| pairs.rose(0.0, ERROR / 2.0) || pairs.fell(0.0, ERROR / 2.0);
        self.never() == other.never()
            && !differs(self.times_against(other))
            && !differs(self.needless_against(other))
    }
}
