//! What remedies have to achieve, and whether their runs show that against the `present` runs.
//!
//! A remedy helps if more runs pass, or if the [loss](Trial::loss) of clients clearly falls.

use super::rounds::FEW_SEEDS;
use crate::remedy::propose::suspects::{clients_suffer, members_suffer};
use squall_core::plan::Plan;
use squall_core::statistics::FEWEST_PAIRS;
use squall_experiment::{ERROR, Figure, SIDE_EFFECT_ERROR, Trial, Trials, serves_much_less, waits_longer};
use squall_judges::RunVerdict;
use squall_report::Report;

/// A gain below this share of the present loss is not worth a change.
pub(crate) const WORTH: f64 = 0.05;

/// A further loss of this share of a run outweighs a pass.
const NOTICEABLE_LOSS: f64 = 0.01;

/// A run with this many times the present loss is plainly worse.
const PLAINLY_WORSE: f64 = 1.25;

/// A remedy has no effect on a run whose loss it changes by less than this share.
const NO_EFFECT: f64 = WORTH / 2.0;

/// What remedies have to achieve.
#[derive(Clone, Copy, Debug)]
pub struct Goal {
    pub(crate) trouble: Trouble,
    /// Whether an expectation or a rule failed, so that passing counts before all else.
    pub(crate) must_pass: bool,
}

/// The trouble that remedies have to lessen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    /// Outages and failed operations.
    Service,
    /// The lag of members, in a run whose clients had no trouble.
    Lag,
}

impl Goal {
    /// Better service, in a scenario that passes.
    pub(crate) const SERVICE: Self = Self { trouble: Trouble::Service, must_pass: false };

    /// A pass, with the best service.
    pub const PASS: Self = Self { trouble: Trouble::Service, must_pass: true };

    /// The goal for this run; `None` if the run had no trouble.
    pub(crate) fn of_run(plan: &Plan, report: &Report) -> Option<Self> {
        let must_pass = matches!(report.verdict, RunVerdict::Expectation | RunVerdict::Safety);
        if clients_suffer(plan, report) {
            Some(Self { trouble: Trouble::Service, must_pass })
        } else if members_suffer(report) {
            Some(Self { trouble: Trouble::Lag, must_pass })
        } else {
            must_pass.then_some(Self { trouble: Trouble::Service, must_pass })
        }
    }

    /// The goal for a scenario with these runs: to pass if it often fails, and otherwise better service.
    pub(crate) fn of_runs(runs: &Trials) -> Self {
        if runs.failed() >= FEW_SEEDS { Self::PASS } else { Self::SERVICE }
    }

    /// The fewest seeds that can show that a remedy helps. Five runs that all turn from failing to passing
    /// are luck in one case of 32. A smaller loss needs a confidence interval.
    pub(crate) const fn fewest_seeds(self) -> u64 {
        if self.must_pass { FEW_SEEDS } else { FEWEST_PAIRS as u64 }
    }

    /// Whether shorter runs or a thinner load can stand in for the scenario. A verdict is about the whole
    /// scenario, and a member lags by the entries of the load.
    pub(crate) fn allows_short_cuts(self) -> bool {
        !self.must_pass && self.trouble == Trouble::Service
    }

    /// The figure that has to fall, in nanoseconds.
    pub(crate) fn loss(self) -> Figure {
        match self.trouble {
            Trouble::Service => Trial::loss,
            Trouble::Lag => |trial| trial.lagging,
        }
    }

    /// The greatest new harm to clients that this gain justifies. Both are times.
    fn bearable_harm(self, gain: f64) -> f64 {
        // A second of an outage weighs far more than a second of lag.
        match self.trouble {
            Trouble::Service => gain / 4.0,
            Trouble::Lag => gain / 20.0,
        }
    }
}

/// Whether fewer of these runs fail than of the `present` ones, beyond what luck explains.
pub fn fails_less(trials: &Trials, present: &Trials, error: f64) -> bool {
    trials.change_from(present, |trial| (!trial.passes()).into()).fell_more_often(error)
}

/// Whether clients are worse off in these runs than in the `present` ones, whatever the verdicts say.
pub fn does_net_harm(trials: &Trials, present: &Trials, goal: Goal) -> bool {
    if trials.break_safety(present) || goal.must_pass && fails_less(present, trials, ERROR) {
        return true;
    }

    // Wrong answers are no service, so right ones may cost any time.
    let is_safer =
        trials.change_from(present, |trial| (!trial.broken_rules.is_empty()).into()).difference() < 0.0;
    let gain = -trials.change_from(present, goal.loss()).difference();
    let noticeable = (present.mean(|trial| trial.length) * NOTICEABLE_LOSS).max(goal.bearable_harm(gain));
    !is_safer && trials.change_from(present, Trial::loss).rose(noticeable, ERROR)
}

/// Whether these first runs of a remedy gain enough to make more of them.
pub(crate) fn may_help(trials: &Trials, present: &Trials, goal: Goal) -> bool {
    let least_gain = present.mean(goal.loss()) * WORTH;
    trials.change_from(present, goal.loss()).may_fall(least_gain)
}

/// Whether the mean loss differs from that in the `other` runs by less than any gain that counts.
pub(crate) fn loses_as_much_as(trials: &Trials, other: &Trials) -> bool {
    let loss = other.mean(Trial::loss);
    (trials.mean(Trial::loss) - loss).abs() < loss * WORTH
}

/// Whether each of these first runs of a remedy loses far more than the same seed does without it.
pub(super) fn is_plainly_worse(trials: &Trials, present: &Trials, goal: Goal) -> bool {
    let loss = goal.loss();
    let mut pairs = trials.0.iter().zip(&present.0);
    pairs.all(|(with, without)| loss(with) as f64 > loss(without) as f64 * PLAINLY_WORSE)
}

/// Whether each of these first runs of a remedy loses about as much as the same seed does without it. A
/// seed without any loss gives the remedy no chance, so it shows nothing.
pub(super) fn has_no_effect(trials: &Trials, present: &Trials, goal: Goal) -> bool {
    let loss = goal.loss();
    let mut pairs = trials.0.iter().zip(&present.0);
    pairs
        .all(|(with, without)| (loss(with).abs_diff(loss(without)) as f64) < loss(without) as f64 * NO_EFFECT)
}

/// Whether these runs show that their remedy helps: the loss clearly falls, and not at the cost of safety
/// or of something else that clients get. `error` is the accepted chance that the gain is luck.
pub(crate) fn helps(trials: &Trials, present: &Trials, goal: Goal, error: f64) -> bool {
    let loss = trials.change_from(present, goal.loss());
    let least_gain = present.mean(goal.loss()) * WORTH;
    if !loss.fell(least_gain, error) {
        return false;
    }

    // No part of the loss may rise by much, even if the sum falls.
    let bearable = goal.bearable_harm(-loss.difference());
    let parts: [Figure; 3] = [Trial::unserved, Trial::failing, |trial| trial.worst_group.unwrap_or(0)];
    let harms_clients = serves_much_less(present, trials)
        || (goal.trouble == Trouble::Service && waits_longer(present, trials))
        || parts.iter().any(|part| trials.change_from(present, part).rose(bearable, SIDE_EFFECT_ERROR));
    !(harms_clients || trials.break_safety(present) || trials.had_it_easier(present))
}
