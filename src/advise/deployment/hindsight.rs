//! The settings that would have helped in an incident on a real cluster, each with its rollout.
//!
//! The incident has been turned into a scenario, and a [`Deployment`] has tried several timers on it. Each is
//! a [`Choice`]. The deployment advises timers for the long run; this file picks those that would have helped
//! in this one incident.

use super::choice::Choice;
use crate::advise::Deployment;
use crate::experiment::Runner;
use crate::remedy::Rollout;
use crate::remedy::rollout::deployable::{Stage, with_timers};
use crate::remedy::timers::costs::daily;
use crate::render::page::{GOOD, Page};
use crate::render::times::short_ns;
use anstyle::Style;
use squall_core::plan::{Plan, System};

/// Timers keep the leader in office if it stays in at least this share of the runs.
const MOSTLY: f64 = 0.9;

/// What would have helped with the faults of a scenario.
#[derive(Debug)]
pub(crate) struct Hindsight {
    /// The way to turn pre-vote on, if pre-vote helps.
    pre_vote: Option<Rollout>,
    timers: Vec<OtherTimers>,
}

/// Timers that would have helped.
#[derive(Debug)]
struct OtherTimers {
    choice: Choice,
    /// Whether they ride the stalls out. Otherwise they shorten the outages.
    keep_leader: bool,
    rollout: Rollout,
}

impl Hindsight {
    /// Picks from the choices of a plan's deployment. `are_stalls` says that all faults only stalled the
    /// leader. Returns `None` if the rehearsal of a rollout was interrupted.
    pub(crate) fn new(
        plan: &Plan,
        deployment: &Deployment,
        are_stalls: bool,
        runner: &Runner,
    ) -> Option<Self> {
        let system = deployment.like;

        // The figures of all timers are with pre-vote if that helps, so their rollouts begin after it.
        let mut start = plan.clone();
        let mut pre_vote = None;
        if deployment.adds_pre_vote {
            let goal = Stage { pre_vote: true, ..Stage::of(plan, system) };
            pre_vote = Some(Rollout::find(plan, system, goal, plan.seed, runner)?);
            start = goal.put(plan);
        }
        let rehearsed = |choice: &Choice, keep_leader| {
            let goal = Stage::of(&with_timers(&start, choice.setting), system);
            let rollout = Rollout::find(&start, system, goal, plan.seed, runner)?;
            Some(OtherTimers { choice: choice.clone(), keep_leader, rollout })
        };
        let mut timers = Vec::new();

        // A leader that only stalls comes back, so longer timers can ride the stall out.
        let sturdy = if are_stalls { shortest_that_keeps_leader(&deployment.choices) } else { None };
        let sturdy = sturdy.map(|index| &deployment.choices[index]);
        if let Some(choice) = sturdy {
            timers.push(rehearsed(choice, true)?);
        }

        // The timers with the shortest outages are proposed too, unless they are the same.
        if let Some(choice) = with_shortest_outages(deployment)
            && sturdy.is_none_or(|sturdy| sturdy.setting != choice.setting)
        {
            timers.push(rehearsed(choice, false)?);
        }

        Some(Self { pre_vote, timers })
    }

    /// Adds the proposals from this deployment to a page, each with its settings.
    pub(crate) fn fill(&self, deployment: &Deployment, page: &mut Page<'_>) {
        if self.pre_vote.is_none() && self.timers.is_empty() {
            page.paragraph("No other settings would have clearly helped. Fix the cause.", Style::new());
        }

        if let Some(rollout) = &self.pre_vote {
            let version =
                if deployment.like == System::Consul { " It needs Consul 1.20.2 or later." } else { "" };
            page.paragraph(&format!("Pre-vote shortens the outages.{version}"), GOOD);
            rollout.fill(page);
        }

        for OtherTimers { choice, keep_leader, rollout } in &self.timers {
            if *keep_leader {
                add_sturdy_timers(page, choice, deployment.present());
            } else {
                add_shorter_outages(page, choice, deployment);
            }
            rollout.fill(page);
        }
        deployment.add_hurry(page);
    }
}

/// Adds the effect of timers that ride the stalls out.
fn add_sturdy_timers(page: &mut Page<'_>, choice: &Choice, present: &Choice) {
    let effect = format!(
        "These timers keep the leader in office, although clients wait while it stalls. {}",
        effect_on_failover(choice, present)
    );
    page.paragraph(&effect, GOOD);

    if present.suits() {
        let text = "If such stalls are rare, keep your timers: an election ends the wait sooner. Otherwise:";
        page.paragraph(text, Style::new());
    }
}

/// Adds the effect of timers that shorten the outages, and what it rests on.
fn add_shorter_outages(page: &mut Page<'_>, choice: &Choice, deployment: &Deployment) {
    let present = deployment.present();
    let price = if deployment.is_trade(choice) { ", at the cost of more needless elections" } else { "" };
    let effect = format!(
        "These timers shorten the outages{price}. {} With them there are about {} needless elections a day \
         instead of {}.",
        effect_on_failover(choice, present),
        daily(choice.needless_per_day),
        daily(present.needless_per_day)
    );
    page.paragraph(&effect, GOOD);
    deployment.add_assumption(page, choice);
}

/// Of the timers that are longer than the present ones, the index of the shortest with which the leader
/// mostly stays. `choices` has the shortest timers first.
pub(super) fn shortest_that_keeps_leader(choices: &[Choice]) -> Option<usize> {
    let present_timeout = choices.iter().find(|choice| choice.is_present)?.setting.least;

    choices.iter().position(|choice| {
        let keeps_leader = choice.keeps_leader.is_some_and(|share| share >= MOSTLY);
        choice.setting.least > present_timeout && choice.ruled_out.is_none() && keeps_leader
    })
}

/// Of the timers that may be advised and clearly shorten the scenario's outages, those that shorten them
/// most.
fn with_shortest_outages(deployment: &Deployment) -> Option<&Choice> {
    let helps = |choice: &&Choice| choice.suits() && choice.shorter_outages_ns.is_some();
    deployment.choices.iter().filter(helps).min_by_key(|choice| choice.shorter_outages_ns)
}

fn effect_on_failover(choice: &Choice, present: &Choice) -> String {
    let new = short_ns(choice.failover_ns);
    let old = short_ns(present.failover_ns);
    format!("After a crash, failover then takes {new} instead of {old}.")
}
