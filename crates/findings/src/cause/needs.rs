//! A short shrink, which finds out which conditions a failure needs.
//!
//! A full shrink makes thousands of runs to get a small scenario. This one makes a few dozen, and removes
//! only whole conditions. Each run has another seed, because any change gives another run anyway.

use super::grouping::Clue;
use super::odds::{Bits, Odds};
use super::symptom::Symptom;
use squall_core::plan::{Implementation, Plan};
use squall_core::time::{Duration, Time};
use squall_fuzzer::{CHANGES, Conditions, FAULTS, Scout, drop_recovery, weighted_events};
use squall_judges::{Assessment, Judges};
use squall_runner::{Failure, Run};

/// The most runs for one failure.
const MOST_RUNS: u64 = 120;

/// A run lasts this many times as long as the failure took, and at least for some elections.
const PATIENCE: u64 = 2;
const LEAST_TIMEOUTS: u64 = 4;

/// A run is looked at this often to see whether it has failed.
const LOOKS: u64 = 50;

/// The cost of setting a run up, in usual events.
const OVERHEAD: u64 = 1_000;

/// The cost of a run, in usual events of Squall's Raft.
pub fn cost(plan: &Plan, assessment: &Assessment) -> u64 {
    weighted_events(plan, assessment) + OVERHEAD
}

/// Examines the failure of a plan, which shows at the time `at`, until that has cost `allowance`. `prior`
/// gives the odds that a condition is needed. Returns what was shown, and its cost.
pub(super) fn examine(
    (plan, at): (&Plan, Time),
    clue: &Clue,
    prior: impl Fn(&str) -> f64,
    allowance: u64,
) -> (Clue, u64) {
    // What a run got only from its changes of members can't be removed by itself, so it is not examined.
    let asked = Conditions::of_plan(plan);
    let (mut names, acquired): (Vec<&str>, Vec<&str>) = clue.has.names().partition(|name| asked.has(name));
    names.truncate(Bits::BITS as usize);
    let named = |bits: Bits| -> Conditions {
        names.iter().zip(0..).filter(|(_, place)| bits >> place & 1 == 1).map(|(name, _)| *name).collect()
    };
    let bits = |has: &Conditions| -> Bits {
        names.iter().zip(0..).filter(|(name, _)| has.has(name)).map(|(_, place)| 1 << place).sum()
    };

    // A restart is a fault, for example, so it goes if faults do.
    let implied_by = |name: &&str| -> Bits {
        let takes_it_along = |other: &&str| {
            let mut without = plan.clone();
            Conditions::from_iter([*other]).remove_from(&mut without);
            other != name && !Conditions::of_plan(&without).has(name)
        };
        bits(&names.iter().copied().filter(takes_it_along).collect())
    };
    let priors: Vec<(f64, Bits)> = names.iter().map(|name| (prior(name), implied_by(name))).collect();
    let mut odds = Odds::new(&priors);
    let mut trials = Trials { plan: shortened(plan, at, &clue.symptom), symptom: &clue.symptom, cost: 0 };

    // Each finding has to say if it fails without its faults too.
    if clue.has.has(FAULTS) {
        let (has, has_failed) = trials.run(&clue.has.names().filter(|name| *name != FAULTS).collect(), 0);
        odds.narrow_to(if has_failed { bits(&has) } else { odds.has() });
    }

    for number in 1..=MOST_RUNS {
        let Some(cut) = odds.next_cut().filter(|_| trials.cost < allowance) else { break };
        let (has, has_failed) = trials.run(&named(odds.has() & !cut), number);
        odds.add_run(bits(&has), has_failed);
    }

    // What another need implies goes without saying.
    let of_needs = priors.iter().zip(0..).filter(|(_, place)| odds.needs() >> place & 1 == 1);
    let needs = named(of_needs.fold(odds.needs(), |needs, ((_, implied), _)| needs & !implied));
    let mut has = named(odds.has());
    if has.has(CHANGES) {
        has = has.names().chain(acquired).collect();
    }
    (Clue { symptom: clue.symptom.clone(), needs, has }, trials.cost)
}

/// The plan without the time that its failure does not need.
fn shortened(plan: &Plan, at: Time, symptom: &Symptom) -> Plan {
    let mut plan = plan.clone();
    if !matches!(symptom, Symptom::Missed(_)) {
        let least = plan.cluster.raft.election_timeout.1.saturating_mul(LEAST_TIMEOUTS);
        plan.duration = at.since(Time::ZERO).saturating_mul(PATIENCE).max(least).min(plan.duration);

        // Settling heals the links, which a late failure may need.
        let settle = plan.settle.filter(|settle| settle.from < Time::ZERO + plan.duration);
        drop_recovery(&mut plan);
        plan.settle = settle;
    }
    plan
}

/// Runs a plan with fewer conditions.
struct Trials<'a> {
    plan: Plan,
    symptom: &'a Symptom,
    cost: u64,
}

impl Trials<'_> {
    /// Runs the plan with only these conditions, and the seed of this number after its own. Returns the
    /// conditions that the run had, and whether it showed the symptom.
    fn run(&mut self, kept: &Conditions, number: u64) -> (Conditions, bool) {
        let mut plan = Plan { seed: self.plan.seed.wrapping_add(number), ..self.plan.clone() };
        let spare: Conditions = Conditions::of_plan(&plan).names().filter(|name| !kept.has(name)).collect();
        spare.remove_from(&mut plan);

        let assessment = self.assess(&plan);
        let Some(failure) = Failure::of(&assessment) else {
            return (Conditions::of_run(&plan, &assessment, assessment.end()), false);
        };
        let clue = Clue::of(&plan, &assessment, &failure);

        // A run that ends with another failure tells nothing about this one.
        if clue.symptom != *self.symptom {
            return (Conditions::default(), false);
        }
        let is_true = !matches!(self.symptom, Symptom::Missed(_)) || self.is_passed_by_squall(plan);
        (clue.has, is_true)
    }

    /// Whether a correct Raft passes. An expectation may presume the very condition that was removed.
    fn is_passed_by_squall(&mut self, mut plan: Plan) -> bool {
        plan.cluster.implementation = Implementation::Squall;
        plan.restore_raft();
        Failure::of(&self.assess(&plan)).is_none()
    }

    /// Runs a plan until it has failed or recovered.
    fn assess(&mut self, plan: &Plan) -> Assessment {
        let run = Run::new(plan).without_digest();
        let assessment = if plan.expectations.is_empty() {
            let step = Duration::from_nanos(plan.duration.nanos() / LOOKS);
            let looks = Vec::from_iter((1..LOOKS).map(|look| Time::ZERO + step.saturating_mul(look)));
            run.judge_until_decided(&looks, |judges, _| judges.accuse()).assess()
        } else {
            let mut scout = Scout::new(plan, Judges::new(plan).without_causes(), None);
            let ended = run.watch(&mut scout);
            let mut judged = run.seen_by(scout.judges, ended);
            judged.outcome.cut = scout.has_recovered;
            judged.assess()
        };
        self.cost += cost(plan, &assessment);
        assessment
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::ids::NodeId;
    use squall_core::replica::Members;

    #[test]
    fn a_run_has_the_conditions_of_the_members_that_it_has_had() {
        let text = r#"(format: 1, name: "shrinking", duration: "3s", cluster: (voters: 3),
            faults: [(at: "1s", do: Remove(Follower(1))), (at: "2s", do: Remove(Follower(1)))])"#;
        let (plan, _) = squall_language::scenario::read(text).unwrap_or_else(|errors| panic!("{errors}"));
        let mut assessment = Run::new(&plan).judge().assess();
        let (_, alone) = *assessment.memberships.last().expect("members");
        let with_learner = Members { learners: [NodeId(4)].into_iter().collect(), ..alone };
        assessment.memberships.push((assessment.end(), with_learner));

        let by = |millis| {
            let has = Conditions::of_run(&plan, &assessment, Time::ZERO + Duration::from_millis(millis));
            ["two voters", "one voter", "learners"].map(|name| has.has(name))
        };
        assert_eq!([by(900), by(1900)], [[false; 3], [true, false, false]]);
        assert_eq!([by(2900), by(3000)], [[true, true, false], [true; 3]]);
    }
}
