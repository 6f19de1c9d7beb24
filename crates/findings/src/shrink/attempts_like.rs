//! Runs the attempts of shrinking. An attempt counts only if it fails like the original.
//!
//! [`Likeness`] compares what two runs show. Control runs add what no single run can show:
//!
//! - **With Squall's Raft and no planted bug.** If that meets the expectation, the software is to blame, and
//!   it has to meet it in the smaller scenario too. Otherwise any Raft might fail there.
//! - **Without faults.** If that meets the expectation, the faults are to blame, and have to remain so.
//!
//! If Squall's Raft misses a scenario's `demand` too, no control run can tell which options that demand
//! presumes. Then the protocol keeps its features.

use super::attempt::judged_attempt;
use crate::shrink::likeness::{Causes, Likeness, Probe};
use crate::shrink::search::Trial;
use squall_core::plan::{Expectation, Implementation, Plan};
use squall_core::replica::Reads;
use squall_fuzzer::understates_timeouts;
use squall_judges::{Assessment, Judgement, Judges};
use squall_runner::{Run, Signature};

/// Number of seeds for the control runs with Squall's Raft. One may pass by luck.
const CONTROL_SEEDS: u64 = 3;

/// Returns the function with which [`Shrink`](crate::shrink::search::Shrink) runs the smaller plans of this
/// script.
///
/// If the script violates a safety property, a wrong step that only risks the same violation does not count.
///
/// If the script fails an expectation, a plan counts as failed only if it fails by about as much, for the
/// same cause, and with a quorum if the script had one. If other software or a planted bug fails where
/// Squall's Raft does not, that has to stay so.
pub fn attempts_like(script: &Plan) -> impl FnMut(&Plan) -> Trial + use<> {
    let (_, assessment, mut judges) = judged_attempt(script);
    let is_harmful = does_harm(&assessment, &mut judges);
    let mut original = Original::new(script, &assessment, &judges);
    move |plan| match &mut original {
        Some(original) => original.attempt(plan),
        None => {
            let (Trial { failed, events }, assessment, mut judges) = judged_attempt(plan);
            Trial { failed: failed.filter(|_| !is_harmful || does_harm(&assessment, &mut judges)), events }
        }
    }
}

/// Whether a run fails by a rule that it has violated, and not just put at risk.
fn does_harm(assessment: &Assessment, judges: &mut Judges) -> bool {
    let Some(Signature::Safety(rule)) = Signature::of(assessment) else { return false };
    judges.checkers_mut().mistake(rule.name()).is_some_and(|mistake| mistake.does_harm())
}

/// The run that is being shrunk, which fails an expectation.
struct Original {
    signature: Signature,
    expectation: Expectation,
    likeness: Likeness,
    causes: Causes,
    /// The number of control seeds with which Squall's Raft misses the expectation; all if that is the
    /// software under test.
    reference_misses: u64,
    /// Whether the expectation fails without faults too.
    fails_calmly: bool,
    /// The features that a smaller plan has to keep, if it has to.
    presumed: Option<Features>,
    /// The script of the latest run that has failed in the same way.
    latest: Plan,
}

/// The options of the protocol without which a correct Raft may miss a demand.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Features {
    pre_vote: bool,
    check_quorum: bool,
    sticky: bool,
    announce_commits: bool,
    takes_snapshots: bool,
    reads: Reads,
}

impl Features {
    const fn of(plan: &Plan) -> Self {
        let raft = &plan.cluster.raft;
        Self {
            pre_vote: raft.pre_vote,
            check_quorum: raft.check_quorum,
            sticky: raft.sticky,
            announce_commits: raft.announce_commits,
            takes_snapshots: raft.snapshot_every.is_some(),
            reads: raft.reads,
        }
    }
}

impl Original {
    /// `None` if the script fails otherwise, or not at all.
    fn new(script: &Plan, assessment: &Assessment, judges: &Judges) -> Option<Self> {
        let signature = Signature::of(assessment)?;
        let expectation = assessment
            .expectations
            .iter()
            .find(|it| it.verdict == Judgement::Failed && signature.is_of(it))?
            .expectation;
        let likeness = likeness(script, assessment, judges, expectation)?;
        let mut runs = Runs { plan: script, expectation, events: 0 };
        let is_reference = script.cluster.implementation == Implementation::Squall && !script.breaks_raft();
        let reference_misses =
            if is_reference { CONTROL_SEEDS } else { runs.reference_misses(CONTROL_SEEDS) };
        let has_unchecked_demand = script.demand.is_some() && reference_misses == CONTROL_SEEDS;
        Some(Self {
            presumed: has_unchecked_demand.then(|| Features::of(script)),
            causes: runs.causes(&likeness),
            reference_misses,
            fails_calmly: runs.fails_calmly(),
            latest: script.clone(),
            signature,
            expectation,
            likeness,
        })
    }

    /// Runs a plan. The events of further runs are part of its cost.
    fn attempt(&mut self, plan: &Plan) -> Trial {
        if self.presumed.is_some_and(|presumed| presumed != Features::of(plan))
            || understates_timeouts(plan) && !understates_timeouts(&self.latest)
            || may_be_missed(self.expectation, plan) && !may_be_missed(self.expectation, &self.latest)
        {
            return Trial { failed: None, events: 0 };
        }

        let (Trial { failed, events }, assessment, judges) = judged_attempt(plan);
        let mut runs = Runs { plan, expectation: self.expectation, events };
        let failed = failed.filter(|(failure, script)| {
            failure.signature == self.signature
                && likeness(plan, &assessment, &judges, self.expectation)
                    .is_some_and(|smaller| self.accepts(script, smaller, &mut runs))
        });
        Trial { failed, events: runs.events }
    }

    /// Decides whether a run with this script fails in the same way, and remembers it if so.
    fn accepts(&mut self, script: &Plan, smaller: Likeness, runs: &mut Runs<'_>) -> bool {
        let only_lacks_faults = only_lacks_faults(script, &self.latest);
        let has_size = smaller.has_size_of(&self.likeness);

        let is_alike = if only_lacks_faults && self.reference_misses == 0 {
            // Faults only trigger a failure of the software, so any that it can do without have to go.
            runs.reference_misses(0) == 0
        } else {
            let has_grown = only_lacks_faults && smaller.has_at_least_size_of(&self.likeness);
            (has_size || has_grown) && self.has_same_cause(&smaller, runs)
        };
        if !is_alike {
            return false;
        }

        if only_lacks_faults && (!has_size || self.reference_misses == 0) {
            (self.causes, self.likeness) = (runs.causes(&smaller), smaller);
        }
        self.latest = script.clone();
        true
    }

    /// Whether a run fails for the same reason. The checks that need no further run come first.
    fn has_same_cause(&self, smaller: &Likeness, runs: &mut Runs<'_>) -> bool {
        let (original, allowed) = (&self.likeness, self.reference_misses);
        // If the software is to blame, faults only trigger the failure. A failure without faults is then the
        // better finding.
        let blames_software = allowed == 0;
        smaller.has_active_faults_of(original)
            && (blames_software || smaller.has_recent_faults_of(original) && smaller.has_losses_of(original))
            && (blames_software || !self.fails_calmly || smaller.has_attempts_of(original))
            && original.is_explained_alike(&self.causes, &runs.causes(smaller))
            && (blames_software || self.fails_calmly || !runs.fails_calmly())
            && (allowed == CONTROL_SEEDS || runs.reference_misses(allowed) <= allowed)
    }
}

/// Whether the options of a plan let a correct Raft miss an expectation. Control runs can't rule that out, as
/// the search tries seeds until they pass by luck.
fn may_be_missed(expectation: Expectation, plan: &Plan) -> bool {
    let raft = &plan.cluster.raft;
    let time_to_step_down = raft.election_timeout.1.saturating_add(raft.heartbeat).saturating_mul(2);
    matches!(expectation, Expectation::NoLeaderWithoutQuorum { within }
        if !raft.check_quorum || within < time_to_step_down)
}

/// Whether a script has fewer faults than an earlier one, in the same cluster under the same load.
fn only_lacks_faults(script: &Plan, earlier: &Plan) -> bool {
    script.faults.len() < earlier.faults.len()
        && (script.seed, script.duration) == (earlier.seed, earlier.duration)
        && (&script.cluster, &script.network) == (&earlier.cluster, &earlier.network)
        && script.clients == earlier.clients
}

fn likeness(
    plan: &Plan,
    assessment: &Assessment,
    judges: &Judges,
    expectation: Expectation,
) -> Option<Likeness> {
    Some(Likeness::new(plan, assessment, expectation, assessment.shortfall(judges)?))
}

/// Further runs of a plan that fails an expectation.
struct Runs<'a> {
    plan: &'a Plan,
    expectation: Expectation,
    /// Number of events of all runs.
    events: u64,
}

impl Runs<'_> {
    fn causes(&mut self, likeness: &Likeness) -> Causes {
        let mut probe = Probe::new(self.plan, likeness.period());
        let end = Run::new(self.plan).watch(&mut probe);
        self.events += end.map_or(0, |end| end.events);
        probe.finish()
    }

    fn fails_calmly(&mut self) -> bool {
        self.plan.faults.is_empty()
            || self.verdict(Plan { faults: Vec::new(), ..self.plan.clone() }) == Some(Judgement::Failed)
    }

    /// The number of control seeds with which Squall's Raft misses the expectation. Counting ends above
    /// `allowed`.
    fn reference_misses(&mut self, allowed: u64) -> u64 {
        let mut misses = 0;
        for offset in 0..CONTROL_SEEDS {
            let mut plan = Plan { seed: self.plan.seed.wrapping_add(offset), ..self.plan.clone() };
            plan.cluster.implementation = Implementation::Squall;
            plan.restore_raft();
            let is_met = match self.verdict(plan) {
                // With another seed the transfer may be disturbed, but then none has failed.
                Some(Judgement::Waived) => matches!(self.expectation, Expectation::NoFailedTransfer { .. }),
                verdict => verdict == Some(Judgement::Held),
            };
            misses += u64::from(!is_met);
            if misses > allowed {
                break;
            }
        }
        misses
    }

    /// The verdict on the expectation in a control run.
    fn verdict(&mut self, plan: Plan) -> Option<Judgement> {
        let plan = Plan { expectations: vec![self.expectation], ..plan };
        let assessment = Run::new(&plan).without_digest().judge().assess();
        self.events += assessment.events;
        assessment.expectations.first().map(|expected| expected.verdict)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::time::Duration;

    #[test]
    fn a_leader_has_to_step_down_only_with_check_quorum_and_time_for_two_checks() {
        let with = |check_quorum: bool, millis| {
            let text = format!(
                r#"(format: 1, name: "a", duration: "9s", cluster: (voters: 3, raft: (check_quorum: {check_quorum})))"#
            );
            let (plan, _) = squall_language::scenario::read(&text).expect("valid");
            may_be_missed(Expectation::NoLeaderWithoutQuorum { within: Duration::from_millis(millis) }, &plan)
        };
        assert_eq!([with(true, 700), with(true, 699), with(false, 700)], [false, true, true]);
    }
}
