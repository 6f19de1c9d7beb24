//! The runs with a remedy, and what they show against the `present` runs, which have none.
//!
//! A remedy helps if more runs pass, or if the [loss](Trial::loss) of clients clearly falls.
//!
//! [`Pairs`] compares an old and a new figure seed by seed. Its `rose` and `fell` are significance tests,
//! which take the least change that counts and the accepted chance of error.

use super::suspects::{clients_suffer, members_suffer};
use crate::advise::{FEW_SEEDS, Runs, Trial};
use crate::render::paired::{EARLY_ERROR, ERROR, Pairs};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::statistics::{FEWEST_PAIRS, mean};
use squall_judges::report::{ExtendedReport, RunVerdict};

/// A gain below this share of the present loss is not worth a change.
pub(super) const WORTH: f64 = 0.05;

/// A run with this many times the present loss is plainly worse.
const PLAINLY_WORSE: f64 = 1.25;

/// A remedy has no effect on a run whose loss it changes by less than this share.
const NO_EFFECT: f64 = WORTH / 2.0;

/// The chance of error in each test for a side effect. It is one side of a two-sided test.
pub(super) const SIDE_EFFECT_ERROR: f64 = ERROR / 2.0;

/// What remedies have to achieve.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Goal {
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

/// Reads one number from the results of a run.
pub(super) type Figure = fn(&Trial) -> u64;

impl Goal {
    /// The goal for this run; `None` if the run had no trouble.
    pub(crate) fn of_run(plan: &Plan, report: &ExtendedReport) -> Option<Self> {
        let must_pass = matches!(report.verdict, RunVerdict::Expectation | RunVerdict::Safety);
        if clients_suffer(plan, report) {
            Some(Self { trouble: Trouble::Service, must_pass })
        } else if members_suffer(report) {
            Some(Self { trouble: Trouble::Lag, must_pass })
        } else {
            must_pass.then_some(Self { trouble: Trouble::Service, must_pass })
        }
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
    pub(super) fn loss(self) -> Figure {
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

/// The runs of one plan, in the order of the seeds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trials(pub(crate) Vec<Trial>);

impl Trials {
    /// Number of runs.
    pub(crate) const fn seeds(&self) -> u64 {
        self.0.len() as u64
    }

    /// Number of runs that passed.
    pub(crate) fn passes(&self) -> u64 {
        self.0.iter().filter(|trial| trial.passes()).count() as u64
    }

    /// Whether there are runs, and all of them passed.
    pub(crate) fn always_pass(&self) -> bool {
        self.seeds() > 0 && self.passes() == self.seeds()
    }

    /// Why the run with the first seed, the explained one, did not pass; `None` if it did.
    pub(crate) fn first_failure(&self) -> Option<&str> {
        self.0.first()?.failure.as_deref()
    }

    /// Whether more of these runs pass than of the `present` ones, beyond what luck explains.
    pub(super) fn pass_clearly_more(&self, present: &Self, error: f64) -> bool {
        self.change_from(present, |trial| trial.passes().into()).rose(0.0, error)
    }

    /// The same results as [`Runs`], which has the means and intervals that are printed.
    pub(crate) fn runs(&self) -> Runs {
        let mut runs = Runs::default();
        for trial in &self.0 {
            runs.push(trial);
        }
        runs
    }

    /// The mean time without service of the worst group of clients, in nanoseconds.
    pub(crate) fn worst_group(&self) -> f64 {
        self.mean(|trial| trial.worst_group)
    }

    /// The mean time for which members lagged, in nanoseconds.
    pub(crate) fn lagging(&self) -> f64 {
        self.mean(|trial| trial.lagging)
    }

    /// The mean number of messages between nodes.
    pub(crate) fn messages(&self) -> f64 {
        self.mean(|trial| trial.messages)
    }

    /// Whether these first runs of a remedy gain enough to make more of them.
    pub(super) fn may_help(&self, present: &Self, goal: Goal) -> bool {
        let least_gain = present.mean(goal.loss()) * WORTH;
        self.change_from(present, goal.loss()).may_fall(least_gain)
    }

    /// Whether the mean loss differs from that in the `other` runs by less than any gain that counts.
    pub(crate) fn lose_as_much_as(&self, other: &Self) -> bool {
        let loss = other.mean(Trial::loss);
        (self.mean(Trial::loss) - loss).abs() < loss * WORTH
    }

    /// Whether each of these first runs of a remedy loses far more than the same seed does without it.
    pub(super) fn is_plainly_worse(&self, present: &Self, goal: Goal) -> bool {
        let loss = goal.loss();
        let mut pairs = self.0.iter().zip(&present.0);
        pairs.all(|(with, without)| loss(with) as f64 > loss(without) as f64 * PLAINLY_WORSE)
    }

    /// Whether each of these first runs of a remedy loses about as much as the same seed does without it. A
    /// seed without any loss gives the remedy no chance, so it shows nothing.
    pub(super) fn has_no_effect(&self, present: &Self, goal: Goal) -> bool {
        let loss = goal.loss();
        let mut pairs = self.0.iter().zip(&present.0);
        pairs.all(|(with, without)| {
            (loss(with).abs_diff(loss(without)) as f64) < loss(without) as f64 * NO_EFFECT
        })
    }

    /// Whether more runs would change nothing: each remedy helps beyond doubt, and their order is beyond
    /// doubt too. `self` holds the runs without a remedy.
    pub(super) fn is_decided(&self, mut remedies: Vec<&Self>, goal: Goal) -> bool {
        if !remedies.iter().all(|remedy| remedy.help(self, goal, EARLY_ERROR)) {
            return false;
        }

        let loss = goal.loss();
        remedies.sort_shared_by(|a, b| a.mean(loss).total_cmp(&b.mean(loss)));
        let mut neighbours = remedies.iter().zip(remedies.iter().skip(1));
        neighbours.all(|(better, worse)| worse.change_from(better, loss).rose(0.0, EARLY_ERROR))
    }

    /// Whether these runs show that their remedy helps: the loss clearly falls, and not at the cost of safety
    /// or of something else that clients get. `error` is the accepted chance that the gain is luck.
    pub(super) fn help(&self, present: &Self, goal: Goal, error: f64) -> bool {
        let loss = self.change_from(present, goal.loss());
        let least_gain = present.mean(goal.loss()) * WORTH;
        if !loss.fell(least_gain, error) {
            return false;
        }

        let gain = -loss.difference();
        let breaks_safety = self.is_unsafe() && !present.is_unsafe();
        let harms_clients = self.harm_clients(present, goal.bearable_harm(gain));
        // Runs in which scripted faults never began had less to cope with, so they prove nothing.
        let skips_faults = self.change_from(present, |trial| trial.skipped).rose(0.0, SIDE_EFFECT_ERROR);
        !(breaks_safety || harms_clients || skips_faults)
    }

    /// Whether one part of the clients' loss clearly rises by more than `bearable` nanoseconds, or the number
    /// of done operations clearly falls by more than a tenth.
    fn harm_clients(&self, present: &Self, bearable: f64) -> bool {
        let parts_of_loss: [Figure; 3] = [|trial| trial.unserved, Trial::failing, |trial| trial.worst_group];
        for part in parts_of_loss {
            if self.change_from(present, part).rose(bearable, SIDE_EFFECT_ERROR) {
                return true;
            }
        }

        let done: Figure = |trial| trial.done;
        self.change_from(present, done).fell(present.mean(done) / 10.0, SIDE_EFFECT_ERROR)
    }

    fn is_unsafe(&self) -> bool {
        self.0.iter().any(|trial| trial.is_unsafe)
    }

    fn values(&self, figure: Figure) -> Vec<u64> {
        self.0.iter().map(figure).collect()
    }

    pub(super) fn mean(&self, figure: Figure) -> f64 {
        mean(&self.values(figure)).unwrap_or(0.0)
    }

    /// Pairs a figure of the `old` runs with the same figure of these, seed by seed.
    pub(super) fn change_from(&self, old: &Self, figure: Figure) -> Pairs {
        Pairs::new(&old.values(figure), &self.values(figure))
    }
}
