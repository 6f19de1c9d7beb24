//! The search for the timers and options of a scenario that imitates no real system.
//!
//! Each setting of the grid is a *candidate*, and has two kinds of trial without the scenario's faults: one
//! with a crash of the leader, and a quiet one. All candidates get a few seeds, and the promising ones get
//! all. The best is then *rehearsed*: the whole scenario runs with it. If it does worse there than the
//! present setting, it is ruled out, and the next best takes its place.
//!
//! **The search is only as wide as its answer.** A recommendation needs only the candidates that stand the
//! stalls of real machines, and few seeds if the scenario is costly. The other candidates follow if the
//! table of timers is wanted, so that table never changes the recommendation. It gets few seeds too if its
//! trials are costly.
//!
//! Candidates are named by their index in the search's lists.

use super::grid::grid;
use super::recommendation::Basis;
use crate::advise::cost::{BUDGET, cost_of_scenario, hurried};
use crate::advise::{
    Advice, FIRST, Recommendation, Rehearsal, RuledOut, SEARCH_SEEDS, Tried, better, promising, thesis_rule,
};
use crate::remedy::propose::measures::{other_options, other_timers};
use crate::remedy::propose::validity::{check, objection};
use crate::remedy::search::rounds::rounds;
use crate::remedy::timers::calm_trials::{cost_of_trial, crash, horizon, quiet};
use crate::remedy::timers::stalls::stands_stalls;
use crate::remedy::{Assessor, Remedy, Setting, Stalls};
use squall_core::plan::{Cell, Plan};
use squall_core::time::Duration;
use squall_experiment::{EARLY_ERROR, Runner, Yardstick};
use std::ops::Range;

/// Number of quiet trials that every candidate gets. They take far longer than trials with a crash.
const FIRST_QUIET: u64 = 2;

/// For the estimate: one in this many candidates needs all seeds.
const CANDIDATES_PER_PROMISING_ONE: u64 = 16;

/// For the estimate: the whole scenario runs this often with each seed, as it stands and as recommended.
const SCENARIO_RUNS_PER_SEED: u64 = 2;

/// A search with all its seeds costs about as much as this many runs of the scenario.
const RUNS_WITH_ALL_SEEDS: u64 = 400;

/// What the user asks of a search.
#[derive(Clone, Debug)]
pub struct Request {
    /// The seeds of the trials; at least [`FIRST`].
    pub seeds: Range<u64>,
    /// Whether the user has named these seeds. Otherwise the budget may leave most of them out.
    pub needs_all_seeds: bool,
    /// Whether the table of all timers is shown.
    pub needs_table: bool,
    /// Whether to compare only timers, and make no `Recommendation` for the scenario with its faults.
    pub is_calm: bool,
    /// How often a day the leader is assumed to stall for over a second.
    pub stalls_per_day: f64,
}

/// Why a search has no result.
#[derive(Debug)]
pub enum NoAdvice {
    /// The runner has stopped, and knows why.
    Interrupted,
    /// No leader was elected after a crash with any of this many settings.
    NeverALeader { settings: usize },
}

/// What a search will probably cost.
#[derive(Debug)]
pub struct Estimate {
    pub runs: u64,
    /// The processor time for these runs.
    pub seconds: f64,
}

/// A search, and the results that it has so far.
pub struct Search<'a> {
    plan: &'a Plan,
    request: Request,
    runner: &'a Runner,
    /// Whether all seeds would exceed the budget, so that the recommendation gets only the first.
    hurries: bool,
    /// The same for the table.
    table_hurries: bool,
    /// Whether the search has gone on to the table, for which all candidates count.
    is_wide: bool,
    candidates: Vec<Candidate>,
    /// The results of each candidate, at the same index.
    tried: Vec<Tried>,
    /// The settings of the grid that make no valid scenario, each in words and with the reason.
    left_out: Vec<String>,
    /// The settings that have failed in their rehearsal.
    ruled_out: Vec<RuledOut>,
    /// The rehearsal of the present setting. It is made only when another setting has to be compared with it.
    as_it_stands: Option<Rehearsal>,
}

/// A setting with the plans of its two trials.
struct Candidate {
    setting: Setting,
    crash: Cell,
    quiet: Cell,
}

impl<'a> Search<'a> {
    /// Prepares the candidates for a plan. It makes at most two runs, to see what the search costs.
    pub fn new(plan: &'a Plan, request: Request, runner: &'a Runner) -> Self {
        assert!(request.seeds.end - request.seeds.start >= FIRST, "every candidate needs its first seeds");
        let settings = grid(plan);
        let horizon = horizon(plan, &settings);

        let mut candidates = Vec::new();
        let mut tried = Vec::new();
        let mut left_out = Vec::new();
        for setting in settings {
            match Candidate::new(plan, setting, horizon) {
                Ok(candidate) => {
                    candidates.push(candidate);
                    tried.push(Tried::new(setting, horizon.nanos()));
                }
                Err(why) => {
                    let Setting { least, most, heartbeat } = setting;
                    left_out.push(format!(
                        "a heartbeat of {heartbeat} with timeouts from {least} to {most}: {why}"
                    ));
                }
            }
        }

        let is_wide = request.is_calm;
        let may_hurry = !request.needs_all_seeds;
        let hurries = may_hurry && !is_wide && cost_of_scenario(plan) > BUDGET / RUNS_WITH_ALL_SEEDS;
        let table_hurries = hurries
            || may_hurry && request.needs_table && cost_of_table(&candidates, &request.seeds) > BUDGET;
        Self {
            plan,
            request,
            runner,
            hurries,
            table_hurries,
            is_wide,
            candidates,
            tried,
            left_out,
            ruled_out: Vec::new(),
            as_it_stands: None,
        }
    }

    /// Estimates the cost of the search. `time_trial` runs a trial with a seed, and returns the nanoseconds
    /// of real time that this took.
    pub fn estimate(
        &self,
        time_trial: impl Fn(&Cell, u64) -> anyhow::Result<u64>,
    ) -> anyhow::Result<Estimate> {
        // All candidates get their first trials, and the promising ones all the others.
        let seeds = self.seeds_if(self.table_hurries);
        let (candidates, seed_count) = match self.field().len() as u64 {
            _ if self.request.needs_table => (self.candidates.len() as u64, seeds.end - seeds.start),
            1 => (1, 0),
            field => (field, self.seed_count()),
        };
        let later_trials = candidates.div_ceil(CANDIDATES_PER_PROMISING_ONE).saturating_mul(seed_count);
        let crashes = later_trials.saturating_add(candidates * FIRST);
        let quiet_trials = later_trials.saturating_add(candidates * FIRST_QUIET);
        let scenario_runs = self.estimate_scenario_runs();
        let runs = crashes.saturating_add(quiet_trials).saturating_add(scenario_runs);

        // Time one trial of each kind, if possible with the present setting.
        let present = self.candidates.iter().find(|candidate| candidate.setting == Setting::of(self.plan));
        let Some(sample) = present.or(self.candidates.first()) else {
            return Ok(Estimate { runs, seconds: 0.0 });
        };
        let crash_seconds = time_trial(&sample.crash, self.request.seeds.start)? as f64 / 1e9;
        let quiet_seconds = time_trial(&sample.quiet, self.request.seeds.start)? as f64 / 1e9;

        // A run of the whole scenario costs about as much as a quiet trial of the same length.
        let quiet_trials_per_scenario_run =
            self.plan.duration.nanos() as f64 / sample.quiet.plan.duration.nanos().max(1) as f64;
        let like_quiet_trials = quiet_trials as f64 + quiet_trials_per_scenario_run * scenario_runs as f64;

        Ok(Estimate { runs, seconds: crash_seconds * crashes as f64 + quiet_seconds * like_quiet_trials })
    }

    /// The probable number of runs of the whole scenario.
    fn estimate_scenario_runs(&self) -> u64 {
        let with_all_seeds = self.seed_count().saturating_mul(SCENARIO_RUNS_PER_SEED);
        if self.request.is_calm {
            return with_all_seeds;
        }

        // The recommendation tries these measures, the best calm timers, and the plan as it stands. On
        // average each drops out after half of its seeds.
        let variants = other_options(self.plan).len() + other_timers(self.plan, None).len() + 2;
        with_all_seeds.saturating_add(variants as u64 * SEARCH_SEEDS / 2)
    }

    /// Makes all runs of the search, and returns its advice. `first_answer` gets the timers that are best in
    /// calm trials, before the slow runs of the whole scenario confirm or replace them.
    pub fn run(mut self, first_answer: impl FnOnce(Setting)) -> Result<Advice, NoAdvice> {
        // Find the best timers without the scenario's faults, which also hold in the whole scenario.
        self.try_all()?;
        self.try_promising()?;
        first_answer(self.best_remaining().unwrap_or(Setting::of(self.plan)));
        let advised = self.rehearse_until_one_holds()?;

        // Those timers then compete with other changes, in the scenario with all its faults.
        let mut recommended = None;
        if !self.request.is_calm {
            recommended = Some(self.recommend(advised).ok_or(NoAdvice::Interrupted)?);
            if self.request.needs_table {
                self.is_wide = true;
                self.try_all()?;
                self.try_promising()?;
            }
        }

        self.tried.retain(|tried| tried.trials() > 0);
        let mut advice = Advice::new(self.plan, self.request.seeds.start, &self.tried, self.left_out.clone());
        advice.mark_advised(advised);
        advice.is_table_hurried = self.table_hurries;
        if let Some(present) = &self.as_it_stands {
            advice = advice.rehearsed(present, advised, self.ruled_out.clone());
        }
        let mut assessor =
            Assessor::new(self.plan, Stalls::Assumed(self.request.stalls_per_day), self.runner);
        if let Some(timers) = advised.filter(|_| self.request.is_calm) {
            let remedy = Remedy::of_settings(self.plan, &timers.put(self.plan.clone()));
            advice.assessment = Some(assessor.assess(&remedy, None));
        }
        if let Some((recommendation, basis)) = recommended {
            advice.stalls_per_day = self.request.stalls_per_day;
            advice.is_hurried = self.hurries;
            advice.recommendation = Some(recommendation);
            let runs = match basis {
                Basis::Present(runs) => runs,
                Basis::Change(remedy, evidence) => {
                    let assessment = assessor.assess(&remedy, Some(&evidence));
                    advice.comparison = assessment.comparison.clone();
                    advice.assessment = Some(assessment);
                    evidence.after
                }
            };
            advice.failures = runs.failures();
            advice.yardstick = Yardstick::for_sides([&runs]);
        }
        Ok(advice)
    }

    /// The seeds for this part of the search.
    fn seeds(&self) -> Range<u64> {
        self.seeds_if(if self.is_wide { self.table_hurries } else { self.hurries })
    }

    fn seeds_if(&self, hurries: bool) -> Range<u64> {
        if hurries { hurried(&self.request.seeds) } else { self.request.seeds.clone() }
    }

    fn seed_count(&self) -> u64 {
        self.seeds().end - self.seeds().start
    }

    /// The candidates for this part of the search.
    fn field(&self) -> Vec<usize> {
        let takes_part = |&index: &usize| {
            self.is_wide
                || stands_stalls(self.plan, self.candidates[index].setting, self.request.stalls_per_day)
        };
        (0..self.candidates.len()).filter(takes_part).collect()
    }

    /// Gives every candidate of the field its first trials.
    fn try_all(&mut self) -> Result<(), NoAdvice> {
        // Only the table shows the quiet trials of beaten candidates. If the user gives no seeds beyond the
        // first, no later round will add any.
        let quiet = match self.seed_count() {
            _ if !self.is_wide => 0,
            ..=FIRST => FIRST,
            _ => FIRST_QUIET,
        };
        self.make_trials(&self.field(), FIRST, quiet)?;
        if self.tried.iter().any(|tried| tried.never() < tried.trials()) {
            return Ok(());
        }

        // If no timers at all lead to an election, something else is wrong with the cluster.
        if std::mem::replace(&mut self.is_wide, true) {
            return Err(NoAdvice::NeverALeader { settings: self.candidates.len() });
        }
        self.try_all()
    }

    /// Gives more trials to the promising candidates, until each that is still promising has had all seeds.
    ///
    /// Trials with a crash are cheap, so a candidate gets all of them at once. Quiet trials are not, so their
    /// number doubles from round to round, and a candidate that is beaten on the way is spared the rest.
    fn try_promising(&mut self) -> Result<(), NoAdvice> {
        let has_rival = self.field().len() > 1;
        if !has_rival && !self.is_wide {
            return Ok(());
        }

        let all_seeds = self.seed_count();
        for round in rounds(0..all_seeds, FIRST) {
            // Each batch of trials can change which candidates are promising.
            loop {
                let behind = self.promising_with_fewer_quiet_trials_than(round.end);
                if behind.is_empty() {
                    break;
                }
                let lacks_crashes = behind.iter().any(|&index| self.tried[index].trials() < all_seeds);
                let quiet = if lacks_crashes { 0 } else { round.end };
                self.make_trials(&behind, all_seeds, quiet)?;
            }
        }
        Ok(())
    }

    /// The candidates that are promising, and have had fewer than this many quiet trials.
    fn promising_with_fewer_quiet_trials_than(&self, trials: u64) -> Vec<usize> {
        // A candidate that is ruled out must not beat any other, so it is hidden from the comparison.
        let mut indexes = Vec::new();
        let mut remaining = Vec::new();
        for index in self.field() {
            let tried = &self.tried[index];
            if self.ruled_out.iter().all(|out| out.setting != tried.setting) {
                indexes.push(index);
                remaining.push(tried.clone());
            }
        }

        let rule = thesis_rule(self.plan);
        let is_shown_for_rule = |setting: Setting| self.is_wide && setting.follows(rule);
        let places = promising(&remaining, trials, Setting::of(self.plan), is_shown_for_rule);
        places.into_iter().map(|place| indexes[place]).collect()
    }

    /// Makes the trials that these candidates lack to have this many of each kind.
    fn make_trials(&mut self, candidates: &[usize], crashes: u64, quiet_ones: u64) -> Result<(), NoAdvice> {
        let first = self.request.seeds.start;
        let lacking = |cell, made: u64, wanted: u64| {
            self.runner.repeat(cell, &(first + made..first + wanted.max(made))).ok_or(NoAdvice::Interrupted)
        };
        for &index in candidates {
            let (Candidate { crash, quiet, .. }, tried) = (&self.candidates[index], &mut self.tried[index]);
            lacking(crash, tried.trials(), crashes)?.iter().for_each(|trial| tried.add_crash(trial));
            lacking(quiet, tried.quiet_trials(), quiet_ones)?.iter().for_each(|trial| tried.add_quiet(trial));
        }
        Ok(())
    }

    /// The best setting that is not ruled out; `None` if it does not beat the present setting, or would not
    /// stand the stalls of real machines.
    fn best_remaining(&self) -> Option<Setting> {
        let stalls_per_day = if self.request.is_calm { 0.0 } else { self.request.stalls_per_day };
        let best = better(self.plan, &self.tried, &self.ruled_out)?;
        stands_stalls(self.plan, best, stalls_per_day).then_some(best)
    }

    /// Rehearses the best candidate, then the next best, until one holds in the whole scenario, and returns
    /// its setting. Returns `None` if none holds.
    fn rehearse_until_one_holds(&mut self) -> Result<Option<Setting>, NoAdvice> {
        while let Some(setting) = self.best_remaining() {
            let Some(why) = self.objection_to(setting)? else { return Ok(Some(setting)) };

            // Candidates that only this one has beaten are promising again.
            self.ruled_out.push(RuledOut { setting, why });
            self.try_promising()?;
        }
        Ok(None)
    }

    /// Rehearses a setting with all seeds, or until it is worse than the present one, and says why it is.
    fn objection_to(&mut self, setting: Setting) -> Result<Option<String>, NoAdvice> {
        let (original, seeds) = (self.plan, self.seeds());
        let run = |plan: &Plan, seeds| {
            self.runner
                .runs(original, &[plan], seeds)
                .and_then(|mut all| all.pop())
                .ok_or(NoAdvice::Interrupted)
        };
        let present = match &mut self.as_it_stands {
            Some(present) => present,
            none => none
                .insert(Rehearsal { setting: Setting::of(original), trials: run(original, seeds.clone())? }),
        };

        // Timers that were valid in the trials may not be with the scenario's faults.
        let plan = setting.put(original.clone());
        if let Some(why) = objection(original, &plan) {
            return Ok(Some(why));
        }

        let mut rehearsal = Rehearsal::new(setting);
        for round in rounds(seeds.clone(), 1) {
            rehearsal.trials.0.extend(run(&plan, round)?.0);
            if let Some(index) =
                (0..rehearsal.trials.0.len()).find(|&index| rehearsal.fails_at(index, present))
            {
                let (seed, trial) = (seeds.start + index as u64, &rehearsal.trials.0[index]);
                return Ok(trial
                    .failure
                    .as_ref()
                    .map(|why| format!("seed {seed}: {}, {why}", trial.verdict)));
            }
            if let Some(why) = rehearsal.drawback_with(present, EARLY_ERROR) {
                return Ok(Some(why));
            }
        }
        Ok(rehearsal.drawback(present))
    }

    /// Searches the best change for the scenario with all its faults; `None` if that was interrupted. `calm`
    /// holds the timers that are best without those faults.
    fn recommend(&self, calm: Option<Setting>) -> Option<(Recommendation, Basis)> {
        let run = |variants: &[&Plan], seeds: Range<u64>| match &self.as_it_stands {
            // The rehearsal of the present setting may have made exactly these runs.
            Some(present) if variants == [self.plan] && seeds == self.seeds() => {
                Some(vec![present.trials.clone()])
            }
            _ => self.runner.runs(self.plan, variants, seeds),
        };
        let Request { seeds, stalls_per_day, .. } = &self.request;
        Recommendation::search(self.plan, calm, *stalls_per_day, seeds, self.hurries, &run)
    }
}

/// The likely cost of the table with all these seeds. Nearly all of it is in the quiet trials, and the
/// candidate in the middle stands for all.
fn cost_of_table(candidates: &[Candidate], seeds: &Range<u64>) -> u64 {
    let Some(middle) = candidates.get(candidates.len() / 2) else { return 0 };
    let count = candidates.len() as u64;
    let later_trials = count.div_ceil(CANDIDATES_PER_PROMISING_ONE).saturating_mul(seeds.end - seeds.start);
    cost_of_trial(&middle.quiet, seeds.start).saturating_mul(later_trials.saturating_add(count * FIRST_QUIET))
}

impl Candidate {
    /// Makes the two trials of a setting, or says why one of them is not a valid scenario.
    fn new(plan: &Plan, setting: Setting, horizon: Duration) -> Result<Self, String> {
        let candidate = Self { setting, crash: crash(plan, setting, horizon), quiet: quiet(plan, setting) };
        check(&candidate.crash.plan)?;
        check(&candidate.quiet.plan)?;
        Ok(candidate)
    }
}
