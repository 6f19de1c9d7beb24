//! Advice for a cluster that imitates a real system: only settings that it accepts, in its own syntax.
//!
//! The search has four steps:
//!
//! 1. If pre-vote is off and clearly helps in the scenario, it is turned on for all that follows.
//! 2. Each of the system's usual timers near the present ones becomes a [`Choice`]. Trials show its time to
//!    fail over, and the needless elections a day that the [`Stalls`] of real machines cause with it.
//! 3. The scenario's own faults and expectations can rule shorter timers out, and can call for longer ones
//!    (`runs`).
//! 4. **The advice is the fastest choice with at most one needless election a day**; `choice` has
//!    the exceptions. The advised settings get an [`Assessment`].
//!
//! If the search would exceed the budget, it gets only its first seeds. The rollout is always rehearsed in
//! full, since settings without a safe way to them are no advice.

mod advice;
pub(super) mod choice;
pub(super) mod hindsight;
mod runs;
mod text;

use crate::advise::cost::{BUDGET, cost_of_scenario, hurried};
use crate::remedy::rollout::deployable::{self, Stage, has_pre_vote, with_pre_vote, with_timers};
use crate::remedy::search::contest::{Contest, confirm};
use crate::remedy::timers::costs::TimerFigures;
use crate::remedy::timers::stalls::TOLERATED;
use crate::remedy::{Assessment, Assessor, Goal, Measure, Remedy, Rollout, Setting, Stalls, TimerCosts};
use choice::{Choice, best, lack_of_margin};
use runs::{FIRST_SEEDS, add_scenario_results};
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;
use squall_experiment::{Runner, Trials};
use squall_import::spelling;
use std::ops::Range;

/// Timers that are up to this many times shorter or longer than the present ones are tried.
const REACH: u64 = 5;

/// The most seeds for runs of the whole scenario, which take far longer than trials.
const MOST_SCENARIO_SEEDS: u64 = 30;

/// What the advised settings have to cope with.
#[derive(Clone, Copy, Debug)]
pub struct Conditions<'a> {
    pub stalls: Stalls<'a>,
    /// Whether the scenario's own faults are left out.
    pub is_calm: bool,
    /// Whether the user has named the seeds. Otherwise the budget may leave most of them out.
    pub needs_all_seeds: bool,
}

/// How much of a [`Deployment`] its reader gets to see.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    Whole,
    /// Only the choices that may be proposed. There is no rollout, and timers are left out if they are too
    /// short whatever trials show.
    Proposals,
}

/// What to deploy, and why.
#[derive(Debug, Serialize)]
pub struct Deployment {
    scenario: String,
    /// The name of the system.
    system: &'static str,
    /// The system itself.
    #[serde(skip)]
    like: System,
    /// The number of stalls a day that are longer than a second.
    stalls_per_day: f64,
    /// Whether these are the slow ones of the scenario's measured flushes. Otherwise they are assumed.
    stalls_are_measured: bool,
    /// The assumed ones among them, as opposed to those in logs or metrics.
    #[serde(skip)]
    assumed_stalls_per_day: Option<f64>,
    /// Number of seeds for the trials.
    seeds: u64,
    /// Whether the budget has left most seeds out.
    #[serde(skip)]
    is_hurried: bool,
    /// The lines of configuration to deploy; empty if nothing suits.
    settings: Vec<String>,
    /// The assessment of these settings unless they are the present ones.
    assessment: Option<Assessment>,
    /// The steps that deploy them.
    rollout: Option<Rollout>,
    /// Whether the settings to deploy turn pre-vote on.
    adds_pre_vote: bool,
    /// Whether pre-vote is off on some member, also with these settings.
    lacks_pre_vote: bool,
    /// Whether that is because the release has none.
    #[serde(skip)]
    predates_pre_vote: bool,
    /// Whether the servers run an image whose content is not known.
    #[serde(skip)]
    has_own_image: bool,
    /// Whether members have different timers at present.
    timers_differ: bool,
    /// The timers that were tried, the shortest first. The present ones are among them.
    choices: Vec<Choice>,
    /// The scenario with each choice.
    #[serde(skip)]
    variants: Vec<Plan>,
    /// The first seed that the search has not used; none if it does not run the scenario.
    #[serde(skip)]
    fresh_seeds: Option<u64>,
}

impl Deployment {
    /// Searches the settings for a plan that imitates this system. `first_answer` gets the timers that are
    /// best in calm trials, before the slow runs of the whole scenario confirm or replace them.
    pub fn search(
        original: &Plan,
        system: System,
        conditions: Conditions<'_>,
        scope: Scope,
        seeds: &Range<u64>,
        runner: &Runner,
        first_answer: impl FnOnce(Setting),
    ) -> Option<Self> {
        let Conditions { stalls, is_calm, needs_all_seeds } = conditions;
        let has_faults = !is_calm && original.actions().next().is_some();
        let has_expectations = !is_calm && !original.expectations.is_empty();
        let runs_scenario = has_faults || has_expectations;

        let is_hurried =
            !needs_all_seeds && likely_cost(original, system, stalls, runs_scenario, seeds) > BUDGET;
        let seeds = &if is_hurried { hurried(seeds) } else { seeds.clone() };

        // Pre-vote comes first, because it changes how the timers do.
        let adds_pre_vote = has_faults && pre_vote_helps(original, system, seeds, runner)?;
        let plan = if adds_pre_vote { with_pre_vote(original.clone()) } else { original.clone() };

        // Timers that are left out still share the chance of error, so the scope changes no verdict.
        let mut variants = with_other_timers(&plan, system, stalls);
        let candidates = variants.len();
        if scope == Scope::Proposals {
            variants.retain(|variant| lack_of_margin(variant, &plan, system, stalls).is_none());
        }

        // Try each choice of timers, first in calm trials and then in the whole scenario.
        let mut choices = Vec::new();
        for variant in &variants {
            choices.push(Choice::measure(variant, &plan, system, stalls, seeds, runner)?);
        }
        if runs_scenario {
            if let Some(best) = best(&choices) {
                first_answer(choices[best].setting);
            }
            add_scenario_results(&mut choices, &variants, candidates, scenario_seeds(seeds), runner)?;
        }

        // If no timers suit, the present ones stay, and the advice is at most to turn pre-vote on.
        let mut advised = &plan;
        let mut settings = if adds_pre_vote { pre_vote_lines(original, system) } else { Vec::new() };
        if let Some(best) = best(&choices) {
            choices[best].is_advised = true;
            advised = &variants[best];
            settings = spelling::lines(&deployable::edits(advised, system, adds_pre_vote));
        }

        let mut deployment = Self {
            scenario: plan.name.clone(),
            system: system.name(),
            like: system,
            stalls_per_day: stalls.longer_than(1.0),
            stalls_are_measured: matches!(stalls, Stalls::Measured(_)),
            assumed_stalls_per_day: stalls.assumed_per_day(),
            seeds: seeds.end - seeds.start,
            is_hurried,
            settings,
            rollout: None,
            assessment: None,
            fresh_seeds: runs_scenario.then_some(seeds.end),
            variants: variants.clone(),
            adds_pre_vote,
            lacks_pre_vote: !has_pre_vote(&plan),
            predates_pre_vote: spelling::predate_pre_vote(&plan.cluster.written_as),
            has_own_image: spelling::name_own_image(&plan.cluster.written_as),
            timers_differ: deployable::timers_differ(&plan),
            choices,
        };
        if advised != original && scope == Scope::Whole {
            let assessment = deployment.assess(original, advised, stalls, runner)?;
            deployment.rollout = assessment.rollout.clone();
            deployment.assessment = Some(assessment);
        }
        Some(deployment)
    }

    /// Assesses one of the variants of the `original` plan; `None` if interrupted.
    fn assess(
        &self,
        original: &Plan,
        variant: &Plan,
        stalls: Stalls<'_>,
        runner: &Runner,
    ) -> Option<Assessment> {
        let remedy = Remedy::of_settings(original, variant);
        let goal = if self.present().clearly_fails() { Goal::PASS } else { Goal::SERVICE };
        let evidence = self.fresh_seeds.and_then(|first| confirm(original, &remedy, goal, first, runner));

        let figures =
            |&Choice { failover_ns, needless_per_day, .. }| TimerFigures { failover_ns, needless_per_day };
        let known = self.variants.iter().cloned().zip(self.choices.iter().map(figures)).collect();
        let assessment =
            Assessor::new(original, stalls, runner).knowing(known).assess(&remedy, evidence.as_ref());
        (!runner.is_stopped()).then_some(assessment)
    }

    /// The choice with the present timers.
    fn present(&self) -> &Choice {
        self.choices.iter().find(|choice| choice.is_present).expect("the present timers are tried")
    }

    /// The choice that is advised, which may be the present one; `None` if no timers suit.
    fn advised(&self) -> Option<&Choice> {
        self.choices.iter().find(|choice| choice.is_advised)
    }
}

/// What a search with all these seeds is likely to cost, by a sample of its runs. The present timers and one
/// rival get all seeds of the scenario, and the others their first.
fn likely_cost(
    plan: &Plan,
    system: System,
    stalls: Stalls<'_>,
    runs_scenario: bool,
    seeds: &Range<u64>,
) -> u64 {
    let variants = with_other_timers(plan, system, stalls);
    let per_seed = variants.iter().map(|variant| TimerCosts::cost_per_seed(variant, seeds.start));
    let trials = per_seed.fold(0, u64::saturating_add).saturating_mul(seeds.end - seeds.start);
    if !runs_scenario {
        return trials;
    }

    let runs = variants.len() as u64 * FIRST_SEEDS + 2 * (MOST_SCENARIO_SEEDS - FIRST_SEEDS);
    trials.saturating_add(cost_of_scenario(plan).saturating_mul(runs))
}

/// The first of these seeds, for runs of the whole scenario.
fn scenario_seeds(seeds: &Range<u64>) -> Range<u64> {
    seeds.start..seeds.end.min(seeds.start.saturating_add(MOST_SCENARIO_SEEDS))
}

/// Whether pre-vote can be turned on, and then clearly helps in the scenario without making more runs fail.
fn pre_vote_helps(plan: &Plan, system: System, seeds: &Range<u64>, runner: &Runner) -> Option<bool> {
    if !deployable::can_set_pre_vote(plan, system) || has_pre_vote(plan) {
        return Some(false);
    }

    let Range { start, end } = scenario_seeds(seeds);
    let run = |plans: &[&Plan], seeds| runner.runs(plan, plans, seeds);
    let contest = Contest { plan, known: &Trials::default(), first_seed: start, run: &run };
    let pre_vote = Remedy::new(Measure { name: "pre-vote".into(), plan: with_pre_vote(plan.clone()) });
    Some(!contest.rank(vec![pre_vote], end - start, runner.stops_early)?.helps.is_empty())
}

/// The lines of configuration that turn pre-vote on, and change nothing else.
fn pre_vote_lines(plan: &Plan, system: System) -> Vec<String> {
    let stage = Stage { pre_vote: true, ..Stage::of(plan, system) };

    // Start from equal timers on all nodes, or the lines would name the timers too.
    spelling::lines(&stage.edits_from(&with_timers(plan, stage.timers), system))
}

/// The plan itself, and its variants with the system's usual timers, the shortest timers first.
fn with_other_timers(plan: &Plan, system: System, stalls: Stalls<'_>) -> Vec<Plan> {
    let present = Setting::of(plan).least;
    let choices = deployable::choices(system);

    // Go beyond `REACH` if need be, up to the first timers with which stalls cause at most half the tolerated
    // elections. If there are no such timers, try all longer ones.
    let longest = match choices.iter().find(|timers| stalls.estimate(system, **timers) <= TOLERATED / 2.0) {
        Some(sturdy) => sturdy.least.max(present.saturating_mul(REACH)),
        None => Duration::from_nanos(u64::MAX),
    };

    let mut variants = Vec::new();
    for timers in choices {
        let is_within_reach = timers.least.saturating_mul(REACH) >= present && timers.least <= longest;
        if is_within_reach {
            variants.push(with_timers(plan, timers));
        }
    }

    // The plan itself is there exactly once, whether or not its timers are usual ones.
    variants.retain(|variant| variant != plan);
    variants.push(plan.clone());
    variants.sort_shared_by_key(Setting::of);
    variants
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::advise::deployment::hindsight::shortest_that_keeps_leader;

    /// Asserts that the advice is the same as with every trial and every seed, and so are its figures.
    fn agrees_with_all_runs(system: System, network: &str, fault: &str) {
        let text = format!(
            r#"(format: 1, name: "cluster", duration: "30s", network: ({network}), faults: [(at: "12s", {fault})],
                cluster: (like: {system:?}, voters: 3, raft: (heartbeat: "200ms", election_timeout: ("2s", "4s"))),
                clients: (count: 2, arrival: OpenLoop(rate: 5), timeout: "2s"))"#
        );
        let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");
        let search = |scope, runner: Runner| {
            let conditions =
                Conditions { stalls: Stalls::Assumed(1.0), is_calm: false, needs_all_seeds: true };
            Deployment::search(&plan, system, conditions, scope, &(0..100), &runner, |_| {}).expect("advice")
        };
        let quick = search(Scope::Whole, Runner::new(1, false));
        let whole = search(Scope::Whole, Runner::new(1, false).exhaustive());

        assert_eq!(quick.settings, whole.settings);
        assert_eq!(shortest_that_keeps_leader(&quick.choices), shortest_that_keeps_leader(&whole.choices));
        let outages = |deployment: &Deployment| deployment.advised().expect("timers suit").outages_ns;
        if !quick.present().is_advised {
            assert_eq!(outages(&quick), outages(&whole), "new timers have had all seeds");
        }

        // Other seeds change this figure by about a tenth.
        for (quick, whole) in quick.choices.iter().zip(&whole.choices) {
            let ratio = quick.needless_per_day / whole.needless_per_day;
            assert!((0.95..1.05).contains(&ratio), "{quick:?} instead of {whole:?}");
        }

        // The narrow scope lacks only the shortest timers, none of which suit.
        let narrow = search(Scope::Proposals, Runner::new(1, false));
        let (left_out, kept) = quick.choices.split_at(quick.choices.len() - narrow.choices.len());
        assert!(!left_out.is_empty() && !left_out.iter().any(Choice::suits), "{left_out:?}");
        assert_eq!(format!("{:?}", narrow.choices), format!("{kept:?}"));
    }

    #[test]
    #[ignore = "slow"]
    fn advice_against_a_pause_agrees_with_all_runs() {
        agrees_with_all_runs(System::Consul, "transport: Datagrams", r#"for: "2s", do: Pause(Leader)"#);
    }

    #[test]
    fn the_verdict_on_pre_vote_agrees_with_all_runs() {
        for (fault, helps) in [("Clog(isolate: Follower(1))", true), ("Crash(Leader)", false)] {
            let text = format!(
                r#"(format: 1, name: "cluster", duration: "15s", faults: [(at: "4s", for: "6s", do: {fault})],
                    cluster: (like: Etcd, voters: 3, raft: (pre_vote: false)),
                    clients: (count: 2, arrival: OpenLoop(rate: 10), timeout: "1s"))"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("a valid scenario");

            for runner in [Runner::new(1, false), Runner::new(1, false).exhaustive()] {
                assert_eq!(pre_vote_helps(&plan, System::Etcd, &(0..100), &runner), Some(helps), "{fault}");
            }
        }
    }

    #[test]
    #[ignore = "volume"]
    fn advice_for_a_crash_on_lossy_links_agrees_with_all_runs() {
        agrees_with_all_runs(System::Etcd, "default: (loss: 0.05)", "do: Crash(Leader)");
    }
}
