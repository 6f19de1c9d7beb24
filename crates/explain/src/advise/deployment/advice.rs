//! A [`Deployment`], the advice for a real system, in the form of an [`Advice`], which any other scenario
//! gets. Scripts read that form in JSON, so they need not know whether a scenario imitates a system.

use crate::advise::cost::{BUDGET, cost_of_scenario, hurried};
use crate::advise::timers::text::timeout;
use crate::advise::{
    Advice, AsItStands, Change, Conditions, Deployment, Means, Recommendation, RuledOut, Tried,
};
use crate::remedy::Setting;
use crate::remedy::rollout::deployable::{with_pre_vote, with_timers};
use crate::remedy::timers::calm_trials::{cost_of_trial, crash, horizon, quiet};
use squall_core::plan::Plan;
use squall_experiment::Runner;
use std::ops::Range;

impl Deployment {
    /// The same choices and the same result as an [`Advice`]. Its runs have the scenario's full load, so they
    /// may get fewer seeds than the deployment had.
    pub fn advice(
        &self,
        plan: &Plan,
        Conditions { is_calm, needs_all_seeds, .. }: Conditions<'_>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Advice> {
        let is_costly =
            || self.cost_per_seed(plan, is_calm, seeds.start) > BUDGET / (seeds.end - seeds.start);
        let seeds =
            &if self.is_hurried || !needs_all_seeds && is_costly() { hurried(seeds) } else { seeds.clone() };

        let tried = self.calm_trials(plan, seeds, runner)?;
        let mut advice = Advice::new(plan, seeds.start, &tried, Vec::new());
        advice.stalls_per_day = self.stalls_per_day;

        // These trials only fill the table. The verdicts are those of the deployment.
        for (results, choice) in advice.settings.iter_mut().zip(&self.choices) {
            // An `Advice` that keeps the present timers marks none as advised.
            results.is_advised = choice.is_advised && !choice.is_present;
            if let Some(why) = &choice.ruled_out {
                advice.ruled_out.push(RuledOut { setting: choice.setting, why: why.clone() });
            }
        }

        if !is_calm {
            let new_timers = advice.advised().map(|advised| advised.setting);
            let recommendation = self.recommendation(plan, new_timers, seeds, runner)?;
            let failed = recommendation.before.failed;
            advice.as_it_stands = Some(AsItStands { runs: recommendation.runs, failed });
            advice.recommendation = Some(recommendation);
        }
        Some(advice)
    }

    /// The likely cost of each seed: a quiet trial of each choice, and two runs of the whole scenario.
    fn cost_per_seed(&self, plan: &Plan, is_calm: bool, seed: u64) -> u64 {
        let quiet_trial = cost_of_trial(&quiet(plan, Setting::of(plan)), seed);
        let scenario = if is_calm { 0 } else { cost_of_scenario(plan) };
        quiet_trial.saturating_mul(self.choices.len() as u64).saturating_add(scenario.saturating_mul(2))
    }

    /// Tries each choice with all seeds, once with a crash of the leader and once without faults.
    fn calm_trials(&self, plan: &Plan, seeds: &Range<u64>, runner: &Runner) -> Option<Vec<Tried>> {
        let settings: Vec<Setting> = self.choices.iter().map(|choice| choice.setting).collect();
        let horizon = horizon(plan, &settings);

        let mut results = Vec::new();
        for setting in settings {
            let crashes = runner.repeat(&crash(plan, setting, horizon), seeds)?;
            let quiet_runs = runner.repeat(&quiet(plan, setting), seeds)?;

            let mut tried = Tried::new(setting, horizon.nanos());
            for (crash, quiet) in crashes.iter().zip(&quiet_runs) {
                tried.add(crash, quiet);
            }
            results.push(tried);
        }
        Some(results)
    }

    /// Runs the whole scenario as it stands, and with the advised change if there is one.
    fn recommendation(
        &self,
        plan: &Plan,
        new_timers: Option<Setting>,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<Recommendation> {
        let mut changed = match new_timers {
            Some(timers) => with_timers(plan, timers),
            None => plan.clone(),
        };
        if self.adds_pre_vote {
            changed = with_pre_vote(changed);
        }

        let variants = if changed == *plan { vec![plan] } else { vec![plan, &changed] };
        let runs = runner.runs(plan, &variants, seeds.clone())?;
        let before = &runs[0];
        let change =
            runs.get(1).map(|after| Change::new(self.settings.join(" "), [plan, &changed], [before, after]));

        let tried =
            self.choices.iter().map(|choice| format!("election timeouts of {}", timeout(choice.setting)));
        Some(Recommendation {
            runs: seeds.end - seeds.start,
            before: Means::new(before),
            change,
            tried: tried.collect(),
            against_expectations: Vec::new(),
        })
    }
}
