//! The way from a cluster's settings to the advised ones, in steps that have held in a rehearsal.
//!
//! Members are restarted one at a time, so for a while some have the old settings and some the new. **That
//! mixture can be worse than either.** An old leader's lease may outlast the new timeouts of its voters, and
//! a new leader's heartbeats may be too rare for an old follower.
//!
//! A [`Stage`] is the settings that all members have between two steps, and a step is a [`RollingRestart`]
//! from one stage to the next. If a single step to the goal does not hold, the way leads through stages in
//! between, which have only some of the changes, or other timers.

use super::deployable;
use super::deployable::Stage;
use super::rolling_restart::{RehearsalResult, RollingRestart};
use crate::remedy::Setting;
use serde::Serialize;
use squall_core::collections::SharedSort;
use squall_core::plan::{Plan, System};
use squall_core::time::Duration;
use squall_experiment::Runner;
use squall_import::spelling::{self, Edit};
use std::ops::Range;

/// Number of seeds for each script of a rehearsal. There are many scripts, so few seeds are enough.
const SEEDS: u64 = 4;

/// How to get to the advised settings.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Rollout {
    #[serde(skip)]
    pub(super) system: System,
    /// The edits that lead to the end of the way at once.
    #[serde(skip)]
    pub(super) at_once: Vec<Edit>,
    /// What makes the user's tool apply an edit, if the tool is known.
    pub(super) apply: Option<String>,
    /// Whether that includes the restart of the servers.
    #[serde(skip)]
    pub(super) tool_restarts: bool,
    /// Whether the servers run an image whose content is not known.
    #[serde(skip)]
    pub(super) has_own_image: bool,
    /// The lines of configuration of each step; empty if no way has held. All members get one step before any
    /// gets the next.
    pub(super) steps: Vec<Vec<String>>,
    /// The same steps, with the places where their lines go.
    pub(super) edits: Vec<Vec<Edit>>,
    /// What goes wrong if all is changed in one step.
    pub(super) objection: Option<String>,
    /// Whether clients were served in the rehearsal of each step. Otherwise it has shown nothing.
    pub(super) served_clients: bool,
}

impl Rollout {
    /// Finds the way from a plan's settings to those of its variant. Returns `Some(None)` if there is nothing
    /// to roll out, because no setting of a real system changes.
    pub(crate) fn of_change(plan: &Plan, variant: &Plan, runner: &Runner) -> Option<Option<Self>> {
        let Some(system) = plan.cluster.system else { return Some(None) };
        let (start, goal) = (Stage::of(plan, system), Stage::of(variant, system));

        let makes_timers_equal = deployable::timers_differ(plan) && !deployable::timers_differ(variant);
        let adds_pre_vote = goal.pre_vote != start.pre_vote && deployable::can_set_pre_vote(plan, system);
        if goal.timers == start.timers && !makes_timers_equal && !adds_pre_vote {
            return Some(None);
        }

        // A release without pre-vote would not start with its setting.
        let goal = Stage { pre_vote: start.pre_vote || adds_pre_vote, ..goal };
        Self::find(plan, system, goal, plan.seed, runner).map(Some)
    }

    /// Finds the way from a plan's settings to those of the `goal`.
    fn find(plan: &Plan, system: System, goal: Stage, first_seed: u64, runner: &Runner) -> Option<Self> {
        let seeds = first_seed..first_seed.saturating_add(SEEDS);
        let start = Stage::of(plan, system);
        let tool = spelling::tool(&plan.cluster.written_as);
        let mut rollout = Self {
            system,
            at_once: goal.edits_from(plan, system),
            apply: tool.map(|tool| tool.how_to_apply(system)),
            tool_restarts: tool.is_some_and(|tool| tool.restarts_servers),
            has_own_image: spelling::name_own_image(&plan.cluster.written_as),
            steps: Vec::new(),
            edits: Vec::new(),
            objection: None,
            served_clients: true,
        };

        // The real system has its default lease even if the scenario names none.
        let mut before = plan.clone();
        before.cluster.raft.quirks.max_lease = start.lease;

        // One step is best, if it holds.
        let all_at_once = RollingRestart { system, before: &before, after: goal };
        match all_at_once.rehearse(&seeds, runner)? {
            RehearsalResult::Holds { served_clients } => {
                rollout.edits.push(rollout.at_once.clone());
                rollout.served_clients = served_clients;
            }
            RehearsalResult::Fails { objection } => {
                rollout.objection = Some(objection);
                rollout.add_steps(before, goal, &seeds, runner)?;
            }
        }
        rollout.steps = rollout.edits.iter().map(|step| spelling::lines(step)).collect();
        Some(rollout)
    }

    /// Searches a way of several steps from the settings of the plan `before` to the `goal`, after a single
    /// step has failed. If there is no such way, the rollout is left without steps.
    fn add_steps(
        &mut self,
        mut before: Plan,
        goal: Stage,
        seeds: &Range<u64>,
        runner: &Runner,
    ) -> Option<()> {
        let system = self.system;
        let mut reached = Stage::of(&before, system);
        let mut ahead = stages_between(system, reached, goal);

        'steps: while reached != goal {
            // Each step has to come nearer to the goal, so the search ends.
            ahead.retain(|stage| distance(*stage, goal) < distance(reached, goal));

            // Go to the first of these stages for which the step holds.
            for &next in &ahead {
                let has_failed_already = self.edits.is_empty() && next == goal;
                if has_failed_already {
                    continue;
                }

                let step = RollingRestart { system, before: &before, after: next };
                if let RehearsalResult::Holds { served_clients } = step.rehearse(seeds, runner)? {
                    self.served_clients &= served_clients;
                    self.edits.push(next.edits_from(&before, system));
                    before = next.put(&before);
                    reached = next;
                    continue 'steps;
                }
            }

            // No step holds from here, and half a way is of no use.
            self.edits.clear();
            break;
        }
        Some(())
    }
}

/// The goal, and the stages that the system accepts on the way to it, in the order in which to try them.
///
/// For example, on the way to shorter timers for TiKV, one stage has the old timers with the new, shorter
/// lease.
fn stages_between(system: System, start: Stage, goal: Stage) -> Vec<Stage> {
    let old = start.timers;
    let new = goal.timers;

    // The timers may be those of either end, a mixture of both, or usual ones in between.
    let new_timeouts_only = Setting { heartbeat: old.heartbeat, ..new };
    let new_heartbeat_only = Setting { heartbeat: new.heartbeat, ..old };
    let mut possible_timers = vec![new, old, new_timeouts_only, new_heartbeat_only];
    let between = old.least.min(new.least)..=old.least.max(new.least);
    possible_timers
        .extend(deployable::stopovers(system).iter().filter(|usual| between.contains(&usual.least)));

    // The lease and pre-vote are those of either end.
    let mut stages = Vec::new();
    for timers in possible_timers {
        for lease in [goal.lease, start.lease] {
            for pre_vote in [goal.pre_vote, start.pre_vote] {
                let stage = Stage { timers, lease, pre_vote };
                if stage.is_accepted(system) && !stages.contains(&stage) {
                    stages.push(stage);
                }
            }
        }
    }

    // Stages with the timers of either end come first. Within both groups the nearest to the goal is first.
    stages.sort_shared_by_key(|stage| {
        let has_third_timers = stage.timers != old && stage.timers != new;
        (has_third_timers, distance(*stage, goal))
    });
    stages
}

/// How much two stages differ. Times count by their ratio, so that each doubling adds the same, about 693. A
/// difference in pre-vote adds 1.
fn distance(one: Stage, other: Stage) -> u64 {
    // The natural logarithm in thousandths is a whole number, which can be a key for sorting.
    let logarithm = |time: Duration| (libm::log(time.nanos().max(1) as f64) * 1_000.0) as u64;
    let apart = |a: Duration, b: Duration| logarithm(a).abs_diff(logarithm(b));

    apart(one.timers.least, other.timers.least)
        + apart(one.timers.most, other.timers.most)
        + apart(one.timers.heartbeat, other.timers.heartbeat)
        + apart(one.lease.unwrap_or(Duration::ZERO), other.lease.unwrap_or(Duration::ZERO))
        + u64::from(one.pre_vote != other.pre_vote)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The settings of Consul with this multiplier.
    fn consul(multiplier: u64) -> Stage {
        let times = |millis| Duration::from_millis(millis * multiplier);
        let timers = Setting { least: times(1_000), most: times(2_000), heartbeat: times(100) };
        Stage { timers, lease: None, pre_vote: true }
    }

    #[test]
    fn the_way_leads_only_through_settings_that_the_system_accepts() {
        let stages = stages_between(System::Consul, consul(5), consul(1));
        assert_eq!(stages, [consul(1), consul(5), consul(2), consul(3), consul(4)]);
    }
}
