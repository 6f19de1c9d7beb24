//! The settings that would have helped in an incident on a real cluster, each with its assessment.
//!
//! The incident has been turned into a scenario, and a [`Deployment`] has tried several timers on it. Each is
//! a [`Choice`]. The deployment advises timers for the long run; this file picks those that would have helped
//! in this one incident.

use super::choice::Choice;
use super::text::TRADE;
use crate::advise::Deployment;
use crate::remedy::rollout::deployable::with_pre_vote;
use crate::remedy::{Assessment, Stalls};
use anstyle::Style;
use serde::Serialize;
use squall_core::plan::Plan;
use squall_experiment::Runner;
use squall_render::page::{GOOD, Page};

/// Timers keep the leader in office if it stays in at least this share of the runs.
const MOSTLY: f64 = 0.9;

/// What would have helped with the faults of a scenario.
#[derive(Debug, Serialize)]
#[serde(transparent)]
pub(crate) struct Hindsight {
    proposals: Vec<Proposal>,
    /// Whether the timers that keep the leader in office are worse for clients than the election was.
    #[serde(skip)]
    patience_harms: bool,
}

#[derive(Debug, Serialize)]
struct Proposal {
    /// Why it was chosen, in sentences.
    reason: String,
    assessment: Assessment,
}

impl Hindsight {
    /// Picks from the choices of a plan's deployment. `are_stalls` says that all faults only stalled the
    /// leader. Returns `None` if interrupted.
    pub(crate) fn new(
        plan: &Plan,
        deployment: &Deployment,
        stalls: Stalls<'_>,
        are_stalls: bool,
        runner: &Runner,
    ) -> Option<Self> {
        let Deployment { choices, variants, .. } = deployment;
        let propose = |reason: String, variant: &Plan| {
            Some(Proposal { reason, assessment: deployment.assess(plan, variant, stalls, runner)? })
        };

        // A leader that only stalls comes back, so longer timers can ride the stall out.
        let sturdy = shortest_that_keeps_leader(choices).filter(|_| are_stalls);

        let mut proposals = Vec::new();
        if deployment.adds_pre_vote {
            proposals.push(propose("Pre-vote shortens the outages.".into(), &with_pre_vote(plan.clone()))?);
        }
        if let Some(index) = with_shortest_outages(choices).filter(|index| Some(*index) != sturdy) {
            let trade =
                if deployment.is_trade(&choices[index]) { format!(" {TRADE}") } else { String::new() };
            proposals.push(propose(format!("These timers shorten the outages.{trade}"), &variants[index])?);
        }
        proposals.retain(|proposal| proposal.assessment.helps());

        // The gain of these timers is the leader that stays. Clients must not pay for that.
        let mut patience_harms = false;
        if let Some(index) = sturdy {
            let mut reason = String::from(
                "These timers keep the leader in office, although clients wait while it stalls.",
            );
            if deployment.present().suits() {
                reason += " If such stalls are rare, keep your timers: an election ends the wait sooner.";
            }
            let proposal = propose(reason, &variants[index])?;
            patience_harms = proposal.assessment.harms();
            proposals.extend((!patience_harms).then_some(proposal));
        }
        Some(Self { proposals, patience_harms })
    }

    /// Adds the proposals from this deployment to a page.
    pub(crate) fn fill(&self, deployment: &Deployment, page: &mut Page<'_>) {
        if self.patience_harms {
            let text = "Longer timers would keep the leader in office, but clients would lose more than by the election.";
            page.paragraph(text, Style::new());
        }
        if self.proposals.is_empty() {
            page.paragraph("No other settings would have clearly helped. Fix the cause.", Style::new());
        }
        for Proposal { reason, assessment } in &self.proposals {
            page.paragraph(reason, GOOD);
            assessment.fill("", page);
        }
        deployment.add_hurry(page);
    }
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
fn with_shortest_outages(choices: &[Choice]) -> Option<usize> {
    let helps = |&index: &usize| choices[index].suits() && choices[index].shorter_outages_ns.is_some();
    (0..choices.len()).filter(helps).min_by_key(|&index| choices[index].shorter_outages_ns)
}
