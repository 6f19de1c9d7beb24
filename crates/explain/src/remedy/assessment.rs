//! All that a user has to know before making a change.
//!
//! An assessment compares the user's own settings with the final ones, so a change with several parts has the
//! costs of all. Whatever the budget does not last for is named as not checked.

use super::cost::Cost;
use super::evidence::{Effect, Evidence};
use super::timers::costs::TimerFigures;
use super::timers::stalls::assumption;
use super::{FEW_SEEDS, Remedy, Rollout, Setting, Stalls, TimerCosts, Trouble};
use crate::remedy::search::goal::fails_less;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_experiment::{Budget, Comparison, ERROR, Runner, Trial};
use std::cmp::Ordering;

/// The costs of timers are simulated with this many seeds, or with fewer if each setting would take more than
/// this many events.
const TIMER_SEEDS: u64 = 100;
const EVENTS_FOR_TIMERS: u64 = 400_000;

/// One change, assessed. It is also its own JSON.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Assessment {
    /// The change, in words that can follow "with".
    pub with: String,
    /// None if there were no faults to run it with.
    pub(super) gain: Option<Gain>,
    /// Whether no run with it is known to fail; none if passing is not the goal.
    pub meets_goal: Option<bool>,
    /// All metrics in the widest set of runs. The side effects are among them.
    pub(crate) comparison: Option<Comparison>,
    pub cost: Cost,
    /// The costs of the timers before and after, if these change.
    pub(crate) timers: Option<[TimerFigures; 2]>,
    /// What is assumed of real machines for these costs, if that matters.
    pub(crate) assumption: Option<String>,
    pub(crate) rollout: Option<Rollout>,
    pub not_checked: Vec<Check>,
}

/// What a change did in pairs of runs. Arrays have the value without the change, and then with it.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(super) struct Gain {
    pub(super) effect: Effect,
    pub(super) seeds: u64,
    pub(super) fresh: bool,
    /// Number of seeds whose verdict, or else whose loss, is better and worse with the change.
    pub(super) better: usize,
    pub(super) worse: usize,
    pub(super) passes: [u64; 2],
    fails_less: bool,
    downtime_ns: [u64; 2],
    /// The mean time for which members lag, if that is the trouble.
    pub(super) lag_ns: Option<[u64; 2]>,
    #[serde(skip)]
    pub(super) comparison: Comparison,
}

/// Something that an assessment may lack.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Check {
    FreshSeeds,
    /// Any faults but those of the scenario.
    OtherFaults,
    /// The scenario's own faults.
    OwnFaults,
    WholeTable,
    /// Squall's Raft has stood in for the user's.
    OwnImplementation,
    TimerCosts,
    Rollout,
}

/// Assesses changes of one scenario.
pub struct Assessor<'a> {
    original: &'a Plan,
    stalls: Stalls<'a>,
    runner: &'a Runner,
    known_timers: Vec<(Plan, TimerFigures)>,
}

impl<'a> Assessor<'a> {
    pub const fn new(original: &'a Plan, stalls: Stalls<'a>, runner: &'a Runner) -> Self {
        Self { original, stalls, runner, known_timers: Vec::new() }
    }

    /// Takes the costs of timers that a search has measured already.
    pub(crate) fn knowing(self, known_timers: Vec<(Plan, TimerFigures)>) -> Self {
        Self { known_timers, ..self }
    }

    pub fn assess(&mut self, remedy: &Remedy, evidence: Option<&Evidence>) -> Assessment {
        let changed = &remedy.measure.plan;
        let gain = evidence.map(Gain::new);
        let mut cost = remedy.cost.clone();
        let mut not_checked = vec![Check::OtherFaults];

        if let Some(Evidence { before, after, is_fresh, .. }) = evidence {
            cost = cost.and_elections_in(before, after).and_failures_in(before, after);
            not_checked.extend((!is_fresh).then_some(Check::FreshSeeds));
        }

        let mut timers = None;
        if cost.timeouts.is_some() {
            timers = self.timers(self.original).and_then(|before| Some([before, self.timers(changed)?]));
            match timers {
                Some([before, after]) => cost = cost.and_timers(before, after),
                None => not_checked.push(Check::TimerCosts),
            }
        }

        // Rare stalls are the risk of shorter timeouts, and decide the timers of any real system.
        let system = self.original.cluster.system;
        let is_shorter = Setting::of(changed).least < Setting::of(self.original).least;
        let rests_on_stalls = timers.is_some() && (is_shorter || system.is_some());

        let rollout = Rollout::of_change(self.original, changed, self.runner);
        not_checked.extend(rollout.is_none().then_some(Check::Rollout));

        Assessment {
            with: remedy.measure.name.clone(),
            meets_goal: evidence.filter(|runs| runs.goal.must_pass).map(|runs| runs.after.always_pass()),
            comparison: gain.as_ref().map(|gain| gain.comparison.clone()),
            gain,
            cost,
            timers,
            assumption: self
                .stalls
                .assumed_per_day()
                .filter(|stalls| rests_on_stalls && (*stalls > 0.0 || system.is_some()))
                .map(|stalls| assumption(stalls, system)),
            rollout: rollout.flatten(),
            not_checked,
        }
    }

    /// The costs of a plan's timers; `None` if it has too few voters to fail over, or if even a few seeds
    /// would take too long.
    fn timers(&mut self, plan: &Plan) -> Option<TimerFigures> {
        if let Some((_, figures)) = self.known_timers.iter().find(|(known, _)| known == plan) {
            return Some(*figures);
        }
        if plan.cluster.voters < 3 {
            return None;
        }

        let affordable = EVENTS_FOR_TIMERS / TimerCosts::cost_per_seed(plan, 0).max(1);
        if affordable < FEW_SEEDS && self.runner.stops_early {
            return None;
        }

        let seeds = 0..affordable.clamp(FEW_SEEDS, TIMER_SEEDS);
        let costs =
            TimerCosts::measure(plan, self.stalls, &seeds, &self.runner.within(Budget::unlimited(1)))?;
        let figures =
            TimerFigures { failover_ns: costs.failover.p50, needless_per_day: costs.needless_per_day };
        self.known_timers.push((plan.clone(), figures));
        Some(figures)
    }
}

impl Assessment {
    /// Whether clearly more runs pass with it.
    pub fn passes_more(&self) -> bool {
        self.gain.as_ref().is_some_and(|gain| gain.fails_less)
    }

    /// Whether its runs show net harm.
    pub fn harms(&self) -> bool {
        self.gain.as_ref().is_some_and(|gain| gain.effect == Effect::Harms)
    }

    /// Whether its runs prove a gain, and show no net harm.
    pub fn helps(&self) -> bool {
        self.gain.as_ref().is_some_and(|gain| gain.effect == Effect::Helps)
    }
}

impl Gain {
    fn new(evidence: &Evidence) -> Self {
        let Evidence { goal, before, after, is_fresh } = evidence;
        let harm = |trial: &Trial| (goal.must_pass && !trial.passes(), goal.loss()(trial));
        let count = |order| {
            after.0.iter().zip(&before.0).filter(|(new, old)| harm(new).cmp(&harm(old)) == order).count()
        };
        let means = |figure| [before, after].map(|runs| runs.mean(figure) as u64);

        Self {
            effect: evidence.effect(),
            seeds: after.seeds(),
            fresh: *is_fresh,
            better: count(Ordering::Less),
            worse: count(Ordering::Greater),
            passes: [before.passes(), after.passes()],
            fails_less: fails_less(after, before, ERROR),
            downtime_ns: means(Trial::unserved),
            lag_ns: (goal.trouble == Trouble::Lag).then(|| means(goal.loss())),
            comparison: Comparison::new(before, after),
        }
    }
}
