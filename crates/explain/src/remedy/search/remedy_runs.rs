//! Runs a scenario as it stands and with each remedy, over the same seeds from its own on.
//!
//! If the run failed, all runs are whole, since only those have its verdict. If no remedy then passes with
//! the first seeds, the most promising ones are paired with a second. Other runs have two short cuts.
//!
//! A remedy can gain only where there is trouble. So if the trouble is over early, runs that end there sort
//! out the useless remedies. Their clients begin only shortly before the trouble, unless that changes the
//! loss. The other remedies get whole runs, which also show any harm that they do earlier or later.
//!
//! If outages are long, the runs may have a thin load instead. The first seed then also runs under the full
//! load: as it stands before all other runs, and afterwards with the remedies that matter. If the two loads
//! disagree, the full one decides.

use super::baseline::{Cut, UnremediedRun};
use super::goal::{Goal, loses_as_much_as};
use super::race::{Race, Round, State, Track};
use super::rounds::FEW_SEEDS;
use super::thinning;
use super::thinning::Thinning;
use crate::remedy::Remedy;
use crate::remedy::propose::measures::remedies;
use crate::remedy::propose::suspects::usual_faults;
use squall_core::collections::SharedSort;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_core::trace::FaultSource;
use squall_experiment::{Budget, Runner, Trial, Trials};
use squall_report::Report;
use squall_system::files::was_interrupted;
use squall_system::progress::Progress;
use std::num::NonZeroU64;
use std::ops::Range;

/// Number of seeds that show whether a single remedy is enough.
const SEEDS_BEFORE_PAIRS: u64 = 3;

/// This many remedies are tried with a second, and each enters the race in at most this many pairs.
const PAIRED_REMEDIES: usize = 3;
const PAIRS_EACH: usize = 2;

/// The reports of at most this many further seeds are in memory at a time.
const SEEDS_AT_A_TIME: u64 = 64;

/// What is to be run.
#[derive(Clone, Copy)]
pub(crate) struct Request<'a> {
    pub(crate) plan: &'a Plan,
    pub(crate) goal: Goal,
    /// Maximum number of seeds for each remedy.
    pub seeds: u64,
    /// If it stops early, the remedies [race](Race) for the seeds, in short or thin runs if those will do.
    pub(crate) runner: &'a Runner,
}

/// Tries the remedies for the run of this report. Returns their race, and its track for further runs; `None`
/// if interrupted.
pub(crate) fn try_all<'a>(request: Request<'a>, report: &Report) -> Option<(Race, RemedyRuns<'a>)> {
    let Request { plan, goal, seeds, runner: Runner { budget, stops_early, .. } } = request;
    let (mut runs, control) = RemedyRuns::begin(request, report)?;
    let mut race = Race::new(goal, remedies(plan, report, &runs.usual), *stops_early);

    // Each of these first stages leaves events for the last.
    if goal.must_pass {
        race.go_on(seeds.min(SEEDS_BEFORE_PAIRS), &runs)?;
        if !race.has_cure() {
            runs.budget = budget.keeping_one_in(2);
            let pairs = runs.passing_pairs(&race)?;
            runs.budget = budget.clone();
            let round = runs.run(&pairs.iter().collect::<Vec<_>>(), 0..race.present.seeds())?;
            for (pair, trials) in pairs.into_iter().zip(round.with_remedy) {
                race.enter(pair, trials);
            }
        }
    } else if let Some(control) = control {
        runs.budget = budget.keeping_one_in(2);
        race.go_on(seeds, &runs)?;
        if runs.holds_under_full_load(&mut race, &control) {
            return (!was_interrupted()).then_some((race, runs));
        }

        // The thin runs have then only sorted out the useless remedies. The others race again.
        for entrant in race.entrants.iter_mut().filter(|entrant| thinning::needs_check(entrant)) {
            entrant.state = State::Running;
        }
        race.restart();
        runs.thinning = None;
        runs.first = vec![control];
    } else if let Some(short_runs) = runs.around_trouble() {
        race.go_on(short_runs.first.len() as u64, &short_runs)?;
        race.restart();
    }

    runs.budget = budget.clone();
    race.go_on(seeds, &runs)?;
    Some((race, runs))
}

/// Makes runs of one length and under one load, and pays for them.
pub(crate) struct RemedyRuns<'a> {
    request: Request<'a>,
    /// The runs of the first few seeds without a remedy.
    first: Vec<UnremediedRun>,
    /// The faults that are blamed in most of them. One run can miss a fault by luck.
    pub(crate) usual: Vec<FaultSource>,
    pub(crate) thinning: Option<Thinning>,
    /// The part of the budget that these runs may take.
    pub(crate) budget: Budget,
}

impl<'a> RemedyRuns<'a> {
    /// Chooses the load, and runs the first seeds without a remedy. If the load is thin, it also returns the
    /// run of the first seed under the full one.
    fn begin(request: Request<'a>, report: &Report) -> Option<(Self, Option<UnremediedRun>)> {
        let Request { plan, goal, runner, .. } = request;
        let budget = runner.budget.clone();
        let mut runs = Self { request, first: Vec::new(), usual: Vec::new(), thinning: None, budget };
        runs.first = runs.baselines(0..1)?;

        let mut control = None;
        runs.thinning = Thinning::for_run(plan, report, goal).filter(|_| runner.stops_early);
        if runs.thinning.is_some() {
            let thin = runs.baselines(0..1)?;
            if thinning::agree(&thin[0].trial, &runs.first[0].trial) {
                control = std::mem::replace(&mut runs.first, thin).pop();
            } else {
                runs.thinning = None;
            }
        }

        runs.first.extend(runs.baselines(1..request.seeds.min(FEW_SEEDS))?);
        runs.usual = usual_faults(&runs.first.iter().map(|baseline| &baseline.report).collect::<Vec<_>>());
        Some((runs, control))
    }

    /// Gives each of the most promising remedies a second one, and returns the cheapest pairs that pass.
    fn passing_pairs(&self, race: &Race) -> Option<Vec<Remedy>> {
        let mut found: Vec<Remedy> = Vec::new();
        for place in race.by_promise().into_iter().take(PAIRED_REMEDIES) {
            let first = &race.entrants[place];
            let failed = first.trials.0.iter().position(|trial| !trial.passes());
            let Some(failed) = failed.filter(|_| self.events_left() > 0) else { continue };

            let (seconds, cost) = self.first[0].remedies_after(&first.remedy, &self.usual);
            self.budget.spend(cost);
            let others = seconds.into_iter().filter(|second| second.can_follow(&first.remedy));
            let mut pairs: Vec<Remedy> = others.map(|second| first.remedy.and(second)).collect();
            pairs.retain(|pair| found.iter().all(|known| !known.is_like(pair)));
            pairs.sort_shared_by_key(|pair| pair.cost.order());

            // One run tells most pairs apart: that with a seed for which the first remedy was not enough.
            let tried = self.with_each(&pairs.iter().collect::<Vec<_>>(), &[&self.first[failed]])?;
            let passing = pairs.into_iter().zip(tried).filter(|(_, trials)| trials.always_pass());
            found.extend(passing.map(|(pair, _)| pair).take(PAIRS_EACH));
        }
        Some(found)
    }

    /// The first few runs, cut down to their trouble. `None` if that saves too little, or hides a loss.
    fn around_trouble(&self) -> Option<Self> {
        let Request { plan, goal, runner, .. } = self.request;
        let length = self.first.iter().map(UnremediedRun::time_for_trouble).max()?;

        // Promising remedies repeat these seeds in whole runs, so a small cut would not pay.
        let saves_half = length.saturating_mul(2) <= plan.duration;
        if !runner.stops_early || !goal.allows_short_cuts() || !saves_half {
            return None;
        }

        // An idle cluster costs little. But the trouble may need the earlier load, such as for a long log.
        let idle = self.first.iter().map(UnremediedRun::time_before_trouble).min()?;
        let is_mostly_idle = idle.saturating_mul(2) >= length;
        if is_mostly_idle && let Some(runs) = self.cut(Cut { idle, length }) {
            return Some(runs);
        }
        self.cut(Cut { idle: Duration::ZERO, length })
    }

    /// The first few runs with this cut; `None` if it saves too little, or changes their loss. For example,
    /// single operations may fail outside of any outage.
    fn cut(&self, cut: Cut) -> Option<Self> {
        let mut first = Vec::new();
        for whole in &self.first {
            let short = whole.cut(cut);
            self.pay(Some(&short.trial));

            // Most events may be in the trouble itself, as in a flood.
            if first.is_empty() && short.trial.cost > whole.trial.cost / 3 * 2 {
                return None;
            }
            first.push(short);
        }

        let trials = |runs: &[UnremediedRun]| Trials(runs.iter().map(|run| run.trial.clone()).collect());
        if !loses_as_much_as(&trials(&first), &trials(&self.first)) {
            return None;
        }

        Some(Self { first, usual: self.usual.clone(), budget: self.budget.keeping_one_in(2), ..*self })
    }

    /// Returns whether the thin runs of a race agree with the `control` run and its full load, and scales
    /// their messages to that load.
    fn holds_under_full_load(&self, race: &mut Race, control: &UnremediedRun) -> bool {
        let budget = &self.request.runner.budget;
        for entrant in race.entrants.iter_mut().filter(|entrant| thinning::needs_check(entrant)) {
            if budget.left() == 0
                || self.thinning.is_some_and(|thinning| !thinning.can_measure(&entrant.trials))
            {
                return false;
            }

            let full = control.with(&entrant.remedy, &self.usual, self.most_events());
            self.pay(full.as_ref());
            match full {
                Some(full) if thinning::agree(&entrant.trials.0[0], &full) => {
                    thinning::scale_messages(&mut entrant.trials, &full);
                }
                _ => return false,
            }
        }
        thinning::scale_messages(&mut race.present, &control.trial);
        true
    }

    /// Runs these seeds without a remedy, even beyond the budget.
    fn baselines(&self, seeds: Range<u64>) -> Option<Vec<UnremediedRun>> {
        let Self { request: Request { plan, runner, .. }, thinning, .. } = *self;
        let mut baselines = Vec::new();
        let run = |offset| UnremediedRun::new(plan, seeds.start + offset, thinning);
        let count = seeds.end.saturating_sub(seeds.start);
        runner.within(Budget::unlimited(1)).each(count, progress, run, |_, baseline| {
            self.pay(Some(&baseline.trial));
            baselines.push(baseline);
        })?;
        Some(baselines)
    }

    /// Repeats these runs with one remedy after the other, as far as the events go.
    fn with_each(&self, remedies: &[&Remedy], baselines: &[&UnremediedRun]) -> Option<Vec<Trials>> {
        let (usual, most_events) = (&self.usual, self.most_events());
        let remedy_of = |number: u64| number as usize / baselines.len();
        let run = |number: u64| {
            baselines[number as usize % baselines.len()].with(remedies[remedy_of(number)], usual, most_events)
        };

        let mut all = vec![Trials::default(); remedies.len()];
        let count = (remedies.len() * baselines.len()) as u64;
        self.request.runner.within(self.budget.clone()).each(count, progress, run, |number, trial| {
            self.pay(trial.as_ref());
            all[remedy_of(number)].0.extend(trial);
        })?;
        Some(all)
    }

    /// The events after which a run with a remedy is given up.
    fn most_events(&self) -> Option<NonZeroU64> {
        NonZeroU64::new(self.budget.most_for_one_run()).filter(|_| self.request.runner.stops_early)
    }

    /// Pays for a run, which has no trial if it was given up.
    fn pay(&self, trial: Option<&Trial>) {
        self.budget.spend(trial.map_or(self.budget.most_for_one_run(), |trial| trial.cost));
    }
}

fn progress(runs: u64) -> Progress {
    Progress::of_stage("trying remedies", runs)
}

impl Track for RemedyRuns<'_> {
    fn run(&self, remedies: &[&Remedy], seeds: Range<u64>) -> Option<Round> {
        let mut round =
            Round { present: Trials::default(), with_remedy: vec![Trials::default(); remedies.len()] };
        for start in seeds.clone().step_by(SEEDS_AT_A_TIME as usize) {
            let end = seeds.end.min(start + SEEDS_AT_A_TIME);
            let known = self.first.iter().take(end as usize).skip(start as usize);
            let further = self.baselines(start.max(self.first.len() as u64)..end)?;
            let baselines: Vec<&UnremediedRun> = known.chain(&further).collect();

            round.present.0.extend(baselines.iter().map(|baseline| baseline.trial.clone()));
            let results = self.with_each(remedies, &baselines)?;
            for (trials, more) in round.with_remedy.iter_mut().zip(results) {
                trials.0.extend(more.0);
            }
        }
        Some(round)
    }

    fn events_left(&self) -> u64 {
        self.budget.left()
    }

    fn seeds_ahead(&self) -> u64 {
        self.first.len() as u64
    }

    fn usual_cost(&self) -> u64 {
        self.first.iter().map(|baseline| baseline.trial.cost).sum::<u64>() / self.first.len() as u64
    }
}
