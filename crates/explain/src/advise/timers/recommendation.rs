//! The options and timers that suit a scenario with all its faults.
//!
//! Each [`Measure`] is the scenario's plan with one change. A [`Contest`] picks the best options first, and
//! the best timers second. **Its choice then has to prove itself with other seeds**, because the best of many
//! candidates looks better than it is on the seeds that chose it.

use crate::advise::cost::hurried;
use crate::advise::{Means, spared_downtime};
use crate::remedy::propose::measures::{option_remedies, timer_remedies};
use crate::remedy::search::contest::{Contest, Run, is_proved};
use crate::remedy::timers::stalls::stands_stalls;
use crate::remedy::{Evidence, Goal, Measure, Remedy, Setting};
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::replica::Options;
use squall_core::statistics::Interval;
use squall_experiment::{Trials, Yardstick};
use std::ops::Range;

/// Maximum number of seeds for each candidate of the search.
pub(crate) const SEARCH_SEEDS: u64 = 20;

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

/// The runs behind a [`Recommendation`].
pub(super) enum Basis {
    /// Nothing helps, so these are the runs as the scenario stands.
    Present(Trials),
    Change(Box<Remedy>, Evidence),
}

impl Recommendation {
    /// Searches for the best change, and checks it with `seeds`. `calm` are the best timers without the
    /// scenario's faults. Shorter timeouts are tried only if they stand `stalls_per_day` stalls of the leader
    /// that are longer than a second. Returns none if `run` does.
    ///
    /// If it `hurries`, only a change is checked with `seeds`, and only with the [first](hurried) of them.
    pub(super) fn search(
        plan: &Plan,
        calm: Option<Setting>,
        stalls_per_day: f64,
        seeds: &Range<u64>,
        hurries: bool,
        run: Run<'_>,
    ) -> Option<(Self, Basis)> {
        // Choose options first, and then timers to go with them. The search uses the seeds after `seeds`.
        let mut best_runs = run(&[plan], seeds.end..seeds.end.wrapping_add(SEARCH_SEEDS))?.pop()?;
        let mut winners: Vec<Measure> = Vec::new();
        let (mut tried, mut against_expectations) = (Vec::new(), Vec::new());
        for is_about_timers in [false, true] {
            let best = winners.last().map_or(plan, |winner| &winner.plan);
            let mut changes =
                if is_about_timers { timer_remedies(best, calm) } else { option_remedies(best) };
            changes.retain(|change| stands_stalls(plan, Setting::of(&change.measure.plan), stalls_per_day));
            tried.extend(changes.iter().map(|change| change.measure.name.clone()));

            let contest = Contest { plan: best, known: &best_runs, first_seed: seeds.end, run };
            let ranking = contest.rank(changes, SEARCH_SEEDS, true)?;
            let conflicts = ranking.against_expectations.into_iter();
            against_expectations.extend(conflicts.map(|(name, failure)| (name, failure.reason)));
            if let Some((winner, runs)) = ranking.helps.into_iter().next() {
                winners.push(winner.measure);
                best_runs = runs;
            }
        }

        // The choice has to prove itself with `seeds`. If the timers don't, the options alone may.
        let seeds = if hurries { hurried(seeds) } else { seeds.clone() };
        let mut before =
            if hurries && winners.is_empty() { best_runs } else { run(&[plan], seeds.clone())?.pop()? };
        let mut basis = None;
        let mut change = None;
        while let Some(last) = winners.last() {
            let mut after = run(&[&last.plan], seeds.clone())?.pop()?;
            Yardstick::align([&mut before, &mut after]);
            if is_proved(&after, &before, 1) {
                let names: Vec<&str> = winners.iter().map(|winner| winner.name.as_str()).collect();
                change = Some(Change::new(names.join("; "), [plan, &last.plan], [&before, &after]));
                let evidence =
                    Evidence { goal: Goal::of_runs(&before), before: before.clone(), after, is_fresh: true };
                basis = Some(Basis::Change(Box::new(Remedy::of_settings(plan, &last.plan)), evidence));
                break;
            }
            winners.pop();
        }

        let (runs, means) = (before.seeds(), Means::new(&before));
        Some((
            Self { runs, before: means, change, tried, against_expectations },
            basis.unwrap_or(Basis::Present(before)),
        ))
    }
}

impl Change {
    /// The change between an old and a new plan, which had these runs.
    pub(crate) fn new(with: String, plans: [&Plan; 2], [before, after]: [&Trials; 2]) -> Self {
        let [old, new] = plans.map(|plan| fields(&plan.cluster.raft));
        let fields = new.into_iter().filter(|field| !old.contains(field)).collect();
        Self { with, fields, after: Means::new(after), spared_ns: spared_downtime(before, after) }
    }
}

/// The options that advice may change, each as a field of a scenario's `raft`.
fn fields(raft: &Options) -> [String; 5] {
    let (least, most) = raft.election_timeout;
    [
        format!("pre_vote: {}", raft.pre_vote),
        format!("check_quorum: {}", raft.check_quorum),
        format!("sticky: {}", raft.sticky),
        format!("heartbeat: \"{}\"", raft.heartbeat),
        format!("election_timeout: (\"{least}\", \"{most}\")"),
    ]
}
