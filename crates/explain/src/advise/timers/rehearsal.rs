//! Runs of the whole scenario with a setting: one that does well after a crash may do badly there.

use crate::remedy::Setting;
use serde::Serialize;
use squall_experiment::metric::{DOWNTIME, LEADER_CHANGES, LEADERLESS};
use squall_experiment::{Metric, SIDE_EFFECT_ERROR, Trials};
use squall_judges::RunVerdict;

/// The results of a setting in the whole scenario, in the order of the seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Rehearsal {
    /// The setting.
    pub setting: Setting,
    pub(super) trials: Trials,
}

/// A setting that is better than the present one after a crash, but not in the whole scenario.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct RuledOut {
    /// The setting.
    #[serde(flatten)]
    pub setting: Setting,
    /// What is wrong with it there.
    pub why: String,
}

impl Rehearsal {
    /// No run yet.
    pub(crate) fn new(setting: Setting) -> Self {
        Self { setting, trials: Trials::default() }
    }

    /// Number of runs.
    pub(crate) fn runs(&self) -> u64 {
        self.trials.seeds()
    }

    /// Number of runs that failed.
    pub(crate) fn failed(&self) -> u64 {
        self.trials.failed()
    }

    /// Whether the run with this index failed. A vacuous or undecided run is no failure if the same seed has
    /// that verdict with the present setting too.
    pub(super) fn fails_at(&self, index: usize, present: &Self) -> bool {
        let verdict = self.trials.0[index].verdict;
        let is_as_at_present = present.trials.0.get(index).is_some_and(|trial| trial.verdict == verdict);
        match verdict {
            RunVerdict::Pass => false,
            RunVerdict::Vacuous | RunVerdict::Undecided => !is_as_at_present,
            _ => true,
        }
    }

    /// What is significantly worse than with the present setting, if anything.
    pub(crate) fn drawback(&self, present: &Self) -> Option<String> {
        self.drawback_with(present, SIDE_EFFECT_ERROR)
    }

    /// The same with this chance of error.
    pub(super) fn drawback_with(&self, present: &Self, error: f64) -> Option<String> {
        [LEADER_CHANGES, LEADERLESS, DOWNTIME].into_iter().find_map(|metric: Metric| {
            let pairs = self.trials.pairs(&present.trials, metric);
            let [old, new] = pairs.means().map(|mean| metric.text(mean));
            pairs.rose(0.0, error).then(|| format!("{} {new} instead of {old}", metric.name))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Duration;
    use squall_experiment::Trial;

    /// A rehearsal of runs with this verdict, number of leader changes and time without a leader.
    fn rehearsal(runs: &[(RunVerdict, u64, u64)]) -> Rehearsal {
        let time = Duration::from_millis(1);
        let setting = Setting { least: time, most: time, heartbeat: time };
        let trial = |&(verdict, leader_changes, leaderless)| Trial {
            verdict,
            leader_changes,
            leaderless,
            ..Trial::default()
        };
        Rehearsal { setting, trials: Trials(runs.iter().map(trial).collect()) }
    }

    #[test]
    fn a_failed_run_rules_a_setting_out() {
        use RunVerdict::{Expectation, Pass, Vacuous};
        let one = |verdict| rehearsal(&[(verdict, 1, 0)]);
        assert!(one(Expectation).fails_at(0, &one(Expectation)), "whatever the present one does");
        assert!(one(Vacuous).fails_at(0, &one(Pass)));
        assert!(!one(Vacuous).fails_at(0, &one(Vacuous)));
        assert!(!one(Pass).fails_at(0, &one(Expectation)));
    }

    #[test]
    fn only_significant_drawbacks_count() {
        let runs = |changes: u64, without: u64| {
            let run = |seed: u64| (RunVerdict::Pass, changes + seed % 3, without + seed % 3);
            rehearsal(&(0..12).map(run).collect::<Vec<_>>())
        };
        let present = runs(2, 1_000_000);
        assert_eq!(present.drawback(&present), None);
        assert_eq!(runs(1, 900_000).drawback(&present), None, "better in both");
        let more = runs(18, 1_000_000).drawback(&present);
        assert_eq!(more.as_deref(), Some("leader changes 19 instead of 3"));
        let longer = runs(2, 5_000_000).drawback(&present);
        assert_eq!(longer.as_deref(), Some("time without leader 5.00ms instead of 1.00ms"));
        let mut lucky = present.clone();
        lucky.trials.0[3].leader_changes += 9;
        assert_eq!(lucky.drawback(&present), None);
    }
}
