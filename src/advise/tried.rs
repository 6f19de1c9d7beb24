//! The results of a setting's trials, and comparisons between settings, seed by seed.

use super::calm_trials::{failover_time, leader_changes};
use super::grid::Setting;
use crate::render::paired::{ERROR, Pairs};
use squall_core::statistics::mean;
use squall_fuzzer::study::Trial;

/// The results of a setting's trials, in the order of the seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tried {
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
    pub fn new(setting: Setting, horizon: u64) -> Self {
        Self { setting, without: Vec::new(), needless: Vec::new(), horizon }
    }

    /// Adds a trial with a crash and one without faults.
    pub fn add(&mut self, crash: &Trial, quiet: &Trial) {
        self.add_crash(crash);
        self.add_quiet(quiet);
    }

    pub(crate) fn add_crash(&mut self, crash: &Trial) {
        self.without.push(failover_time(crash));
    }

    pub(crate) fn add_quiet(&mut self, quiet: &Trial) {
        self.needless.push(leader_changes(quiet));
    }

    /// Number of trials with a crash. A setting that is beaten may have fewer without faults.
    pub fn trials(&self) -> u64 {
        self.without.len() as u64
    }

    /// Number of trials without a new leader.
    pub fn never(&self) -> u64 {
        self.without.iter().filter(|time| time.is_none()).count() as u64
    }

    /// Times without a leader; the whole horizon for trials without a new one.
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

    /// The times without a leader, from those of another setting to its own.
    pub(super) fn times_against(&self, other: &Self) -> Pairs {
        Pairs::new(&other.times(), &self.times())
    }

    fn needless_against(&self, other: &Self) -> Pairs {
        Pairs::new(&other.needless, &self.needless)
    }

    /// Whether it is significantly better than another setting in one respect, and not worse in the others.
    /// `error` is the probability that this is chance.
    pub(super) fn clearly_beats(&self, other: &Self, error: f64) -> bool {
        if self.share_never() > other.share_never() {
            return false;
        }
        let (time, needless) =
            (self.mean_time() - other.mean_time(), self.mean_needless() - other.mean_needless());
        // The two tests share the error.
        (needless <= 0.0 && self.times_against(other).fell(0.0, error / 2.0))
            || (time <= 0.0 && self.needless_against(other).fell(0.0, error / 2.0))
    }

    /// Whether another setting has lost by now: with the same crashes it is no faster, and it has more
    /// needless changes already, in no more trials.
    pub(super) fn stays_ahead_of(&self, other: &Self) -> bool {
        let changes = |it: &Self| it.needless.iter().sum::<u64>();
        self.trials() == other.trials()
            && self.needless.len() >= other.needless.len()
            && self.never() <= other.never()
            && self.mean_time() <= other.mean_time()
            && changes(self) < changes(other)
    }

    /// Whether there is no significant difference from another setting.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        let differs = |pairs: Pairs| pairs.rose(0.0, ERROR / 2.0) || pairs.fell(0.0, ERROR / 2.0);
        self.never() == other.never()
            && !differs(self.times_against(other))
            && !differs(self.needless_against(other))
    }
}
