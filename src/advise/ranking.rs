//! Ranks remedies by what clients get. Where only luck tells two apart, the cheaper one comes first.
//!
//! A remedy helps if the [loss](Trial::loss) of clients clearly falls. Further elections and messages are
//! part of its price.

use super::price::Burden;
use super::suspects::{clients_suffer, members_suffer};
use super::{Remedy, Runs, Trial};
use crate::render::paired::{EARLY_ERROR, ERROR, Pairs};
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::statistics::mean;
use squall_judges::report::ExtendedReport;

/// A gain below this share of the present loss is not worth a change.
const WORTH: f64 = 0.05;

/// A run with this many times the present loss is plainly worse.
const PLAINLY_WORSE: f64 = 1.25;

/// The trouble that remedies have to lessen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Goal {
    /// Outages and failed operations.
    Service,
    /// The lag of members, in a run whose clients had no trouble.
    Lag,
}

impl Goal {
    /// The goal for this run; none if it had no trouble.
    pub(crate) fn of_run(plan: &Plan, report: &ExtendedReport) -> Option<Self> {
        let lag = || members_suffer(report).then_some(Self::Lag);
        clients_suffer(plan, report).then_some(Self::Service).or_else(lag)
    }

    fn loss(self) -> Figure {
        match self {
            Self::Service => Trial::loss,
            Self::Lag => |trial| trial.lagging,
        }
    }
}

type Figure = fn(&Trial) -> u64;

/// The runs of one plan, in the order of the seeds.
#[derive(Clone, Debug, Default)]
pub(crate) struct Trials(pub(crate) Vec<Trial>);

impl Trials {
    pub(crate) fn runs(&self) -> Runs {
        let mut runs = Runs::default();
        self.0.iter().for_each(|trial| runs.push(trial));
        runs
    }

    /// The mean time without service of the worst group, in nanoseconds.
    pub(crate) fn worst_group(&self) -> f64 {
        self.mean(|it| it.worst_group)
    }

    /// The mean time for which members lagged, in nanoseconds.
    pub(crate) fn lagging(&self) -> f64 {
        self.mean(|it| it.lagging)
    }

    /// The mean number of messages between nodes.
    pub(crate) fn messages(&self) -> f64 {
        self.mean(|it| it.messages)
    }

    /// Whether these first runs gain enough to make more of them.
    pub(super) fn may_help(&self, present: &Self, goal: Goal) -> bool {
        self.against(present, goal.loss()).may_fall(present.mean(goal.loss()) * WORTH)
    }

    /// Whether each of these first runs loses far more than that without a remedy.
    pub(super) fn is_plainly_worse(&self, present: &Self, goal: Goal) -> bool {
        let is_worse = |(ours, theirs): (&Trial, &Trial)| {
            goal.loss()(ours) as f64 > goal.loss()(theirs) as f64 * PLAINLY_WORSE
        };
        self.0.iter().zip(&present.0).all(is_worse)
    }

    /// Whether more runs would change nothing: all these remedies help beyond doubt, and so is their order.
    pub(super) fn is_decided(&self, mut remedies: Vec<&Self>, goal: Goal) -> bool {
        remedies.sort_shared_by(|a, b| a.mean(goal.loss()).total_cmp(&b.mean(goal.loss())));
        remedies.iter().all(|it| it.help(self, goal, EARLY_ERROR))
            && remedies.windows(2).all(|two| two[1].against(two[0], goal.loss()).rose(0.0, EARLY_ERROR))
    }

    fn values(&self, figure: Figure) -> Vec<u64> {
        self.0.iter().map(figure).collect()
    }

    fn mean(&self, figure: Figure) -> f64 {
        mean(&self.values(figure)).unwrap_or(0.0)
    }

    /// A figure, from the other runs to these.
    fn against(&self, other: &Self, figure: Figure) -> Pairs {
        Pairs::new(&other.values(figure), &self.values(figure))
    }

    /// Whether the loss clearly falls, and not at the cost of safety or of something else that clients get.
    pub(super) fn help(&self, present: &Self, goal: Goal, error: f64) -> bool {
        let loss = self.against(present, goal.loss());
        // A second of an outage weighs far more than a second of lag.
        let bearable = -loss.difference() / if goal == Goal::Service { 4.0 } else { 20.0 };
        let parts: [Figure; 3] = [|it| it.unserved, Trial::failing, |it| it.worst_group];
        let done: Figure = |it| it.operations.0;
        let is_unsafe = |trials: &Self| trials.0.iter().any(|it| it.is_unsafe);
        self.0.len() == present.0.len() && loss.fell(present.mean(goal.loss()) * WORTH, error)
            && (is_unsafe(present) || !is_unsafe(self))
            && parts.into_iter().all(|part| !self.against(present, part).rose(bearable, ERROR / 2.0))
            && !self.against(present, done).fell(present.mean(done) / 10.0, ERROR / 2.0)
            // Runs in which faults are skipped have less to cope with.
            && !self.against(present, |it| it.skipped).rose(0.0, ERROR / 2.0)
    }
}

/// The remedies that were tried.
#[derive(Debug)]
pub(crate) struct Ranking {
    pub(crate) goal: Goal,
    pub(crate) present: Trials,
    /// Those that help, best first.
    pub(crate) helps: Vec<(Remedy, Trials)>,
    /// Those that don't help, or make something worse.
    pub(crate) others: Vec<Remedy>,
}

impl Ranking {
    pub(crate) fn new(goal: Goal, present: Trials, tried: Vec<(Remedy, Trials)>) -> Self {
        let error = ERROR / tried.len().max(1) as f64;
        // A member that is taken out lags no more, and longer timeouts hide a lag. Neither is a cure.
        let hides = |it: &Remedy| it.price.weakens() || it.price.failover.is_some();
        let helps = |(remedy, trials): &(Remedy, Trials)| {
            trials.help(&present, goal, error) && !(goal == Goal::Lag && hides(remedy))
        };
        let (left, others): (Vec<_>, Vec<_>) = tried.into_iter().partition(helps);
        let mut left: Vec<_> = left.into_iter().map(|it| with_side_effects(it, &present)).collect();
        let (loss, mut helps) = (goal.loss(), Vec::new());
        left.sort_shared_by(|a, b| a.1.mean(loss).total_cmp(&b.1.mean(loss)));
        let slack = present.mean(loss) * WORTH / 5.0;
        while let Some((_, best)) = left.first() {
            let ties = |place: &usize| !left[*place].1.against(best, loss).rose(slack, ERROR);
            let cheapest = (0..left.len()).filter(ties).min_by_key(|place| left[*place].0.price.order());
            helps.push(left.remove(cheapest.unwrap_or(0)));
        }
        Self { goal, present, helps, others: others.into_iter().map(|(remedy, _)| remedy).collect() }
    }
}

/// Adds the costs that only the runs show to a remedy's price.
fn with_side_effects((mut remedy, trials): (Remedy, Trials), present: &Trials) -> (Remedy, Trials) {
    let elections = trials.against(present, |it| it.elections);
    // One election may be the cure, as when a useless leader steps down.
    if elections.rose(remedy.price.own_elections.max(1) as f64, ERROR / 2.0) {
        let [before, after] = elections.means();
        remedy.price = remedy.price.and(Burden::Risk, format!("{after:.1} elections instead of {before:.1}"));
    }
    // A cluster that does more, or is down for less of the run, sends more messages. That is no cost.
    let more_done =
        (trials.mean(|it| it.operations.0) / present.mean(|it| it.operations.0).max(1.0)).max(1.0);
    let more = trials.messages() / present.messages().max(1.0) - 1.0;
    if (1.0 + more) / more_done > 1.25 && present.mean(|it| it.unserved) < present.mean(|it| it.length) / 5.0
    {
        remedy.price = remedy.price.and(Burden::Work, format!("{:.0} % more messages", more * 100.0));
    }
    (remedy, trials)
}
