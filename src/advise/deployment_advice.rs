//! A deployment in the form that the advice for any scenario has. Scripts read that form in JSON.

use super::deployable::with_timers;
use super::deployment::{Deployment, Laboratory};
use super::grid::{Setting, crash, horizon, quiet};
use super::recommendation::changed_fields;
use super::text::timeout;
use super::{Advice, AsItStands, Change, Recommendation, RuledOut, Tried};
use squall_core::plan::Plan;
use std::ops::Range;

impl Deployment {
    /// The same choices and the same result as an [`Advice`]; `None` if its runs were interrupted.
    pub(crate) fn advice(
        &self,
        plan: &Plan,
        is_calm: bool,
        seeds: &Range<u64>,
        laboratory: &impl Laboratory,
    ) -> Option<Advice> {
        let settings: Vec<Setting> = self.choices.iter().map(|it| it.setting).collect();
        let (horizon, count) = (horizon(plan, &settings), seeds.end - seeds.start);
        let mut all = Vec::new();
        for setting in settings {
            let crashes =
                laboratory.trials(count, &|at| (crash(plan, setting, horizon), seeds.start + at))?;
            let quiets = laboratory.trials(count, &|at| (quiet(plan, setting), seeds.start + at))?;
            let mut tried = Tried::new(setting, horizon.nanos());
            crashes.iter().zip(&quiets).for_each(|(crash, quiet)| tried.add(crash, quiet));
            all.push(tried);
        }
        let mut advice = Advice::new(plan, seeds.start, &all, Vec::new());
        advice.stalls_per_day = self.stalls_per_day;
        for (it, choice) in advice.settings.iter_mut().zip(&self.choices) {
            it.is_advised = choice.is_advised && !choice.is_present;
            advice
                .ruled_out
                .extend(choice.ruled_out.clone().map(|why| RuledOut { setting: it.setting, why }));
        }
        if !is_calm {
            let recommendation =
                self.recommendation(plan, advice.advised().map(|it| it.setting), seeds, laboratory)?;
            advice.as_it_stands =
                Some(AsItStands { runs: count, failed: recommendation.before.failed as u64 });
            advice.recommendation = Some(recommendation);
        }
        Some(advice)
    }

    fn recommendation(
        &self,
        plan: &Plan,
        timers: Option<Setting>,
        seeds: &Range<u64>,
        laboratory: &impl Laboratory,
    ) -> Option<Recommendation> {
        let mut changed = timers.map_or_else(|| plan.clone(), |it| with_timers(plan, it));
        if self.adds_pre_vote {
            changed.cluster.raft.pre_vote = true;
            changed.extras.nodes.values_mut().for_each(|own| own.pre_vote = None);
        }
        let plans: Vec<&Plan> = [plan].into_iter().chain((changed != *plan).then_some(&changed)).collect();
        let runs = laboratory.runs(&plans, seeds.clone())?;
        Some(Recommendation {
            runs: seeds.end - seeds.start,
            before: runs[0].means(),
            change: runs.get(1).map(|after| Change {
                with: self.settings.join(" "),
                fields: changed_fields(&plan.cluster.raft, &changed.cluster.raft),
                after: after.means(),
                spared_ns: after.spared(&runs[0]),
            }),
            tried: self
                .choices
                .iter()
                .map(|it| format!("election timeouts of {}", timeout(it.setting)))
                .collect(),
            against_expectations: Vec::new(),
        })
    }
}
