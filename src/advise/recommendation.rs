//! The options and timers that suit a scenario with all its faults.
//!
//! The search picks options first and timers second. **Its choice has to prove itself with other seeds**,
//! because the best of many candidates looks better than it is on the seeds that chose it.

use super::stalls::stands_stalls;
use super::{FEW_SEEDS, Means, Measure, Runs, Setting, other_options, other_timers};
use crate::render::page::{FAINT, GOOD, Grid, ODD, Page};
use crate::render::times::short_mean;
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::replica::Options;
use squall_core::statistics::Interval;
use squall_judges::report::format::{counted, percent};
use std::ops::Range;

/// Number of seeds for each candidate of the search that may still help after 5 and after 10.
pub const SEARCH_SEEDS: u64 = 20;

/// What to change in a scenario, and what that does.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Recommendation {
    /// Number of runs behind `before` and `after`.
    pub runs: u64,
    /// The scenario as it stands.
    pub before: Means,
    /// The change; none if nothing clearly helps.
    pub change: Option<Change>,
    /// All that was tried.
    pub tried: Vec<String>,
    /// Changes that shorten outages but make more runs fail, each with a reason.
    pub against_expectations: Vec<(String, String)>,
}

/// A change that has proved itself.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct Change {
    /// The change in words.
    pub with: String,
    /// The fields to write in the scenario's `raft`.
    pub fields: Vec<String>,
    /// The scenario with the change.
    pub after: Means,
    /// The 95 % confidence interval of the outage time saved in a run.
    pub spared_ns: Option<Interval>,
}

impl Recommendation {
    /// Searches for the best change, and checks it with `seeds`. `calm` are the best timers without the
    /// scenario's faults. `run` runs plans with a first seed and a number of seeds; if it returns none, so
    /// does this.
    pub fn search(
        plan: &Plan,
        calm: Option<Setting>,
        seeds: &Range<u64>,
        run: impl Fn(&[&Plan], u64, u64) -> Option<Vec<Runs>>,
    ) -> Option<Self> {
        Self::with_stalls(plan, (calm, 0.0), seeds, run)
    }

    /// The same on machines with this number of `stalls` a day. Shorter timeouts are tried only if they stand
    /// those.
    pub(crate) fn with_stalls(
        plan: &Plan,
        (calm, stalls): (Option<Setting>, f64),
        seeds: &Range<u64>,
        run: impl Fn(&[&Plan], u64, u64) -> Option<Vec<Runs>>,
    ) -> Option<Self> {
        let (mut best, mut best_runs) = (plan.clone(), run(&[plan], seeds.end, SEARCH_SEEDS)?.pop()?);
        let (mut steps, mut tried, mut against_expectations) =
            (Vec::<Measure>::new(), Vec::new(), Vec::new());
        for is_first in [true, false] {
            let mut candidates = if is_first { other_options(&best) } else { other_timers(&best, calm) };
            candidates.retain(|measure| stands_stalls(plan, Setting::of(&measure.plan), stalls));
            let plans: Vec<&Plan> = candidates.iter().map(|measure| &measure.plan).collect();
            let mut chosen = None;
            for (measure, mut runs) in candidates.iter().zip(run(&plans, seeds.end, FEW_SEEDS)?) {
                tried.push(measure.name.clone());
                let mut done = FEW_SEEDS;
                while done < SEARCH_SEEDS && runs.may_help(&best_runs) {
                    runs.extend(run(&[&measure.plan], seeds.end.wrapping_add(done), done)?.pop()?);
                    done *= 2;
                }
                if done < SEARCH_SEEDS || !runs.helps(&best_runs, candidates.len()) {
                    continue;
                }
                if runs.failures.len() > best_runs.failures.len() {
                    against_expectations.push((measure.name.clone(), runs.failures[0].clone()));
                } else {
                    (best, best_runs, chosen) = (measure.plan.clone(), runs, Some(measure.clone()));
                }
            }
            steps.extend(chosen);
        }
        let runs = seeds.end - seeds.start;
        let before = run(&[plan], seeds.start, runs)?.pop()?;
        let mut change = None;
        // If the timers don't prove themselves, the options alone may.
        while let (Some(last), None) = (steps.last(), &change) {
            let after = run(&[&last.plan], seeds.start, runs)?.pop()?;
            change =
                (after.helps(&before, 1) && after.failures.len() <= before.failures.len()).then(|| Change {
                    with: steps.iter().map(|step| step.name.as_str()).collect::<Vec<_>>().join("; "),
                    fields: changed_fields(&plan.cluster.raft, &last.plan.cluster.raft),
                    after: after.means(),
                    spared_ns: after.spared(&before),
                });
            steps.pop();
        }
        Some(Self { runs, before: before.means(), change, tried, against_expectations })
    }
}

pub(super) fn changed_fields(before: &Options, after: &Options) -> Vec<String> {
    let fields = |raft: &Options| {
        let (least, most) = raft.election_timeout;
        [
            format!("pre_vote: {}", raft.pre_vote),
            format!("check_quorum: {}", raft.check_quorum),
            format!("sticky: {}", raft.sticky),
            format!("heartbeat: \"{}\"", raft.heartbeat),
            format!("election_timeout: (\"{least}\", \"{most}\")"),
        ]
    };
    fields(after).into_iter().filter(|field| !fields(before).contains(field)).collect()
}

impl Page<'_> {
    pub(super) fn recommendation(&mut self, it: &Recommendation) {
        self.heading(
            "Advice",
            &format!("from {} of the scenario with all its faults", counted(it.runs, "run")),
        );
        match &it.change {
            Some(change) => {
                self.paragraph(&format!("Recommended: {}.", change.with), GOOD);
                self.paragraph(&format!("raft: ({})", change.fields.join(", ")), Style::new());
            }
            None if !it.against_expectations.is_empty() => {
                self.paragraph(
                    "Keep the present settings, or change `expect`: what helps makes more runs fail.",
                    ODD,
                );
            }
            None => self.paragraph("Keep the present settings: nothing that was tried clearly helps.", GOOD),
        }
        self.gap();
        let head = ["settings", "outages a run", "elections a run", "operations done", "failed runs"];
        let mut grid = Grid::with_head(head).numbers(1..5);
        let after = it.change.as_ref().map(|change| ("after", change.after));
        for (name, means) in [("before", it.before)].into_iter().chain(after) {
            grid.rows.push(vec![
                if after.is_some() { name } else { "present" }.into(),
                short_mean(means.outages_ns as f64),
                format!("{:.1}", means.elections),
                means.served.map_or("-".into(), percent),
                means.failed.to_string(),
            ]);
        }
        self.grid(grid);
        self.gap();
        if let Some(spared) = it.change.as_ref().and_then(|change| change.spared_ns) {
            let (low, high) = (short_mean(spared.low), short_mean(spared.high));
            self.paragraph(
                &format!("Outages are {low} to {high} a run shorter (95 % confidence)."),
                Style::new(),
            );
        }
        if let Some((name, why)) = it.against_expectations.first() {
            self.paragraph(&format!("Outages are shorter with {name}, but then more runs fail: {why}."), ODD);
        }
        self.paragraph(&format!("Tried: {}.", it.tried.join("; ")), FAINT);
    }
}
