//! The options and timers that suit a scenario with all its faults.
//!
//! Each [`Measure`] is the scenario's plan with one change. A [`Contest`] picks the best options first, and
//! the best timers second. **Its choice then has to prove itself with other seeds**, because the best of many
//! candidates looks better than it is on the seeds that chose it.

use crate::advise::cost::hurried;
use crate::advise::deployment::stalls::stands_stalls;
use crate::advise::runs::Failures;
use crate::advise::{FEW_SEEDS, Means, Measure, Runs, Setting, other_options, other_timers, rounds};
use serde::Serialize;
use squall_core::plan::Plan;
use squall_core::replica::Options;
use squall_core::statistics::Interval;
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
        Self::with_stalls(plan, calm, 0.0, seeds, false, run).map(|(recommendation, _)| recommendation)
    }

    /// Like [`search`](Self::search), but for machines on which the leader stalls for over a second this
    /// often a day. Shorter timeouts are tried only if they stand these stalls. Also returns the runs that
    /// fail with the recommended settings.
    ///
    /// If it `hurries`, only a change is checked with `seeds`, and only with the [first](hurried) of them.
    pub(super) fn with_stalls(
        plan: &Plan,
        calm: Option<Setting>,
        stalls_per_day: f64,
        seeds: &Range<u64>,
        hurries: bool,
        run: impl Fn(&[&Plan], u64, u64) -> Option<Vec<Runs>>,
    ) -> Option<(Self, Option<Failures>)> {
        let that_stand_stalls = |mut measures: Vec<Measure>| {
            measures.retain(|measure| stands_stalls(plan, Setting::of(&measure.plan), stalls_per_day));
            measures
        };

        // Choose options first, and then timers to go with them. The search uses the seeds after `seeds`.
        let mut contest = Contest::new(plan, seeds.end, &run)?;
        contest.hold_round(that_stand_stalls(other_options(plan)))?;
        contest.hold_round(that_stand_stalls(other_timers(contest.best_plan(), calm)))?;

        // The choice has to prove itself with `seeds`. If the timers don't, the options alone may.
        let seeds = if hurries { hurried(seeds) } else { seeds.clone() };
        let runs = seeds.end - seeds.start;
        let before = if hurries && contest.winners.is_empty() {
            contest.best_runs
        } else {
            run(&[plan], seeds.start, runs)?.pop()?
        };
        let mut failures = before.that_failed();
        let mut change = None;
        let mut winners = contest.winners;
        while let Some(last) = winners.last() {
            let after = run(&[&last.plan], seeds.start, runs)?.pop()?;
            if after.cures(&before) || after.helps(&before, 1) && !after.fail_more_than(&before) {
                failures = after.that_failed();
                let names: Vec<&str> = winners.iter().map(|winner| winner.name.as_str()).collect();
                change = Some(Change {
                    with: names.join("; "),
                    fields: changed_fields(&plan.cluster.raft, &last.plan.cluster.raft),
                    after: after.means(),
                    spared_ns: after.spared(&before),
                });
                break;
            }
            winners.pop();
        }

        let Contest { tried, against_expectations, .. } = contest;
        Some((Self { runs, before: before.means(), change, tried, against_expectations }, failures))
    }
}

/// Runs each of some plans, from a first seed on and with a number of seeds. Returns the results in the order
/// of the plans, or `None` if it was interrupted.
type Run<'a> = &'a dyn Fn(&[&Plan], u64, u64) -> Option<Vec<Runs>>;

/// The search for the best change, in rounds. The measures of each round build on the winner of the last.
struct Contest<'a> {
    original: &'a Plan,
    run: Run<'a>,
    first_seed: u64,
    /// The winner of each round that had one. The plan of each includes the changes of those before it.
    winners: Vec<Measure>,
    /// The runs of the best plan so far, which a measure has to beat.
    best_runs: Runs,
    /// The names of all measures that took part.
    tried: Vec<String>,
    /// The names of the measures that shorten outages but make more runs fail, each with one such failure.
    against_expectations: Vec<(String, String)>,
}

impl<'a> Contest<'a> {
    /// Runs the original plan, which is the best until a measure beats it.
    fn new(original: &'a Plan, first_seed: u64, run: Run<'a>) -> Option<Self> {
        Some(Self {
            original,
            run,
            first_seed,
            winners: Vec::new(),
            best_runs: run(&[original], first_seed, SEARCH_SEEDS)?.pop()?,
            tried: Vec::new(),
            against_expectations: Vec::new(),
        })
    }

    fn best_plan(&self) -> &Plan {
        self.winners.last().map_or(self.original, |winner| &winner.plan)
    }

    /// Tries these measures in order. One takes the lead only if it clearly beats the best so far, so of
    /// measures that tie the earliest wins. Returns `None` if the runs were interrupted.
    fn hold_round(&mut self, measures: Vec<Measure>) -> Option<()> {
        let count = measures.len();
        let plans: Vec<&Plan> = measures.iter().map(|measure| &measure.plan).collect();
        let first_runs = (self.run)(&plans, self.first_seed, FEW_SEEDS)?;

        let mut leader = None;
        for (measure, mut runs) in measures.into_iter().zip(first_runs) {
            self.tried.push(measure.name.clone());

            // It gets more seeds for as long as it may help.
            for round in rounds(0..SEARCH_SEEDS, FEW_SEEDS).skip(1) {
                if !runs.may_help(&self.best_runs) && !runs.may_cure(&self.best_runs) {
                    break;
                }
                let next_seed = self.first_seed.wrapping_add(round.start);
                runs.extend((self.run)(&[&measure.plan], next_seed, round.end - round.start)?.pop()?);
            }
            let has_dropped_out = runs.unserved.len() < self.best_runs.unserved.len();
            if has_dropped_out || !(runs.cures(&self.best_runs) || runs.helps(&self.best_runs, count)) {
                continue;
            }

            // Shorter outages don't justify failed runs, but the user should hear of the conflict.
            if runs.fail_more_than(&self.best_runs) {
                self.against_expectations.push((measure.name, runs.failures[0].clone()));
            } else {
                self.best_runs = runs;
                leader = Some(measure);
            }
        }

        self.winners.extend(leader);
        Some(())
    }
}

/// The fields of a scenario's `raft` that turn the options `before` into those `after`.
pub(crate) fn changed_fields(before: &Options, after: &Options) -> Vec<String> {
    let old = fields(before);
    fields(after).into_iter().filter(|field| !old.contains(field)).collect()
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
