//! Duties: what is asked for is owed.
//!
//! Under faults a correct Raft may refuse any request, so a random run can't tell it from a Raft that refuses
//! every one. Some seeds therefore get a second, short run in which nothing excuses a refusal:
//!
//! 1. `conditions` keeps the options and the first faults of the drawn plan, but makes links, disks and
//!    clients undemanding.
//! 2. `rest` waits until the faults are over and the cluster is at rest, and notes who leads and who votes.
//! 3. One duty adds its faults and expectations to a `script`. The duties are in `service`, `leaders`,
//!    `logs`, `limits`, `promptness`, `members` and `hindered_changes`.
//!
//! The result is a plain scenario, so a missed duty is replayed, explained and shrunk like any finding.
//! Whatever a duty takes for granted about the run is a *premise* in that scenario. If one does not hold,
//! nothing is owed. What it takes for granted about other software, it first tries in a *control* run.

mod allowance;
mod conditions;
mod hindered_changes;
mod leaders;
mod limits;
mod logs;
mod members;
mod promptness;
mod rest;
mod script;
mod service;
#[cfg(test)]
mod tests;

use crate::cut_short;
use crate::draw::plan::choose;
use crate::liveness_bounds::owed_after_settling::may_be_disturbed;
use crate::liveness_bounds::owed_recovery::Tested;
use allowance::Allowance;
use conditions::Conditions;
use rest::Ending;
use script::{Demand, DutyScenario};
use squall_core::plan::Plan;
use squall_core::rng::Stream;
use squall_judges::{Assessment, Coverage, Judgement, Judges, Point};
use squall_language::adapters;
use squall_report::Feature;
use squall_runner::{Failure, Run};

/// The time that a step of a duty gets at first, in longest election timeouts. It is nearly always enough.
const USUAL_PATIENCE: u64 = 4;

/// The time that a step gets before the software is accused. A leader of Squall's Raft may wait for 64
/// heartbeats before it repeats a chunk of a snapshot, and an election may take dozens of rounds.
const FULL_PATIENCE: u64 = 200;

/// Something that a cluster at rest may owe. It writes its steps into a script.
type Duty = fn(&mut DutyScenario<'_>) -> Demand;

/// The duties of any software, each with how often it is chosen.
const OWED_BY_ALL: [(Duty, u64); 3] = [(service::serve, 8), (service::outlive_fault, 3), (logs::catch_up, 4)];

/// The duties of software that claims its features. Those with more forms are chosen more often.
const OWED_FOR_FEATURES: [(Duty, u64); 31] = [
    (members::change_members, 16),
    (members::replace_dead_voter, 5),
    (members::change_and_fall_silent, 8),
    (members::ask_removed_nodes, 6),
    (hindered_changes::interrupt_change, 12),
    (hindered_changes::refuse_change, 8),
    (hindered_changes::leave_in_need, 24),
    (hindered_changes::hand_over_during_change, 16),
    (hindered_changes::abandon_change, 3),
    (hindered_changes::force_voters, 2),
    (leaders::transfer, 3),
    (leaders::lead_again, 3),
    (leaders::keep_leader, 3),
    (leaders::make_way, 2),
    (leaders::stay_in_office, 2),
    (leaders::replace_deaf_leader, 1),
    (leaders::step_down, 1),
    (leaders::campaign, 1),
    (leaders::change_timers, 3),
    (leaders::hasten_election, 2),
    (leaders::lead_first, 1),
    (limits::keep_limit, 4),
    (logs::compact, 4),
    (logs::catch_up_slowly, 3),
    (logs::catch_up_narrowly, 3),
    (logs::take_snapshot, 1),
    (service::announce_commits, 12),
    (service::commit_under_load, 1),
    (promptness::act_without_timers, 4),
    (service::read_locally, 1),
    (service::stay_quiet, 2),
];

/// What has become of a duty.
pub(crate) enum Outcome {
    /// With the points of coverage that its run reached.
    Met(Vec<Point>),
    /// With the run that fails.
    Missed(Box<(Plan, Assessment)>),
}

/// Asks the software for one of the duties that a drawn plan implies. `None` if it owes none, if a premise
/// of the duty does not hold, or if the seed's [`Allowance`] is too small to judge it.
pub(crate) fn demand(drawn: &Plan, seed: u64, tested: Tested, has_coverage: bool) -> Option<Outcome> {
    let mut choices = Stream::new(seed, "duty", 0, 0);
    let conditions = Conditions::new(drawn, tested, &mut choices)?;

    let allowance = Allowance::new(drawn, seed);
    let (beginning, ending) = rest::wait_for(&conditions, allowance)?;
    let plan = match ending {
        Ending::Rest(rest) => {
            let demanding = |duty: Duty, patience| {
                let mut script = DutyScenario::new(&beginning, &conditions, &rest, patience, choices.clone());
                duty(&mut script).map(|demand| script.finish(demand))
            };
            let (duty, mut brief) = choose_duty(&conditions, seed, |duty| demanding(duty, USUAL_PATIENCE))?;

            // Premises can only excuse a failure, and watching them takes time.
            brief.premises.clear();

            let (assessment, reached) = run_cheaply(&brief, has_coverage);
            let Some(failure) = Failure::of(&assessment) else { return Some(Outcome::Met(reached)) };

            // More time can't excuse a broken rule, and would only make its scenario long. But correct
            // software may need that time to meet the expectations.
            if failure.signature.rule().is_some() {
                Plan { expectations: Vec::new(), ..brief }
            } else if may_be_disturbed(&beginning) && !rest.former_members(&beginning).is_empty() {
                // The rest may have been luck: a removed node can depose each leader at any time.
                return None;
            } else {
                let patient = demanding(duty, FULL_PATIENCE)?;
                allowance.covers(patient.duration, rest.events, rest.since).then_some(patient)?
            }
        }
        Ending::NoRest if may_be_disturbed(&beginning) => return None,
        Ending::NoRest => rest::demanded(beginning, &conditions),
        Ending::Panic => {
            // The plan is no valid scenario, since its faults and storms outlast its earlier settling.
            let failure = Failure::of(&Run::new(&beginning).judge_with(judges(&beginning)).assess())?;
            return Some(Outcome::Missed(Box::new(cut_short::finding(&beginning, &failure, failure.at))));
        }
    };

    // This run may be long, so it is made only once, with all that a finding needs.
    let run = Run::new(&plan).judge_with(judges(&plan));
    let verdicts = run.assess();
    if Failure::of(&verdicts).is_none() {
        let is_waived = verdicts.expectations.iter().any(|expected| expected.verdict == Judgement::Waived);
        return (!is_waived).then(|| Outcome::Met(Feature::points_of(&plan, &run.judges, &verdicts)));
    }
    Some(Outcome::Missed(Box::new((plan, verdicts))))
}

/// A random duty among those that the cluster owes, with its scenario. `demanding` writes that, if it is
/// owed.
fn choose_duty(
    conditions: &Conditions,
    seed: u64,
    demanding: impl Fn(Duty) -> Option<Plan>,
) -> Option<(Duty, Plan)> {
    let mut left = OWED_BY_ALL.to_vec();
    if conditions.claims_features() {
        left.extend(OWED_FOR_FEATURES);
    }

    let mut words = Stream::new(seed, "kind of duty", 0, 0);
    loop {
        let place = choose(words.word(), left.iter().map(|(_, weight)| *weight).enumerate())?;
        let (duty, _) = left.swap_remove(place);
        if let Some(plan) = demanding(duty).filter(|it| adapters::lacked(it, conditions.software).is_empty())
        {
            return Some((duty, plan));
        }
    }
}

/// The verdicts on a plan and the points that it reaches, found out as cheaply as possible.
fn run_cheaply(plan: &Plan, has_coverage: bool) -> (Assessment, Vec<Point>) {
    let mut coverage = has_coverage.then(|| Coverage::new(plan.cluster.nodes()));
    let run = Run::new(plan).without_digest().maybe_observed_by(coverage.as_mut());
    let run = run.judge_with(judges(plan).without_causes());
    let assessment = run.assess();

    // A fault counts only if it took effect.
    let mut reached = Feature::points_of(plan, &run.judges, &assessment);
    let observed = coverage.into_iter().flat_map(Coverage::into_reached);
    reached.extend(observed.filter(|point| !matches!(point, Point::Fault(_))));
    (assessment, reached)
}

fn judges(plan: &Plan) -> Judges {
    Judges::new(plan).stopping_at_violation(cut_short::stops_at_once(plan))
}
