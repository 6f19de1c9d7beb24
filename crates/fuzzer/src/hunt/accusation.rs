//! The stage of a hunt that checks a missed expectation before the software is accused of it.
//!
//! Deadlines follow from the plan, and presume a Raft of the usual kind. Control runs show whether that holds
//! for this software, and whether the faults have anything to do with the failure.

use super::random_run::RandomRun;
use super::scout::Scout;
use super::unjudged::Unjudged;
use squall_core::ids::{Index, NodeSet};
use squall_core::plan::{Arrival, Clients, Core, Plan, Settle};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Observer, Record};
use squall_judges::{Assessment, Judgement, Judges, RunVerdict};
use squall_language::adapters::{self, REMOVAL_FROM_TWO};
use squall_runner::{Run, Signature};

/// A cluster has to carry this many times its load, or it may never work off what its faults have piled up.
const HEADROOM: u32 = 2;

/// A cluster carries a load if at most one operation in this many goes unserved.
const UNSERVED_ONE_IN: u64 = 10;

/// A cluster is still at work if it applies a new entry in the last of this many parts of its run.
const PARTS: u64 = 10;

/// Checks a drawn run or a probe that has missed an expectation. It is excused if the cluster is merely too
/// slow for its load. If it fails without its faults too, that run takes its place.
pub(super) fn check_recovery(run: &mut RandomRun) {
    if run.assessment.verdict != RunVerdict::Expectation {
        return;
    }

    if is_merely_slow(&run.plan) {
        excuse(run, Unjudged::Load);
    } else if let Some(calm) = failure_without_faults(run) {
        (run.plan, run.assessment) = calm;
    }
}

/// Excuses a missed expectation if the run has used the software in a way that it does not allow. Whether a
/// change is one of two voters shows only in the run.
pub(super) fn check_use(run: &mut RandomRun) {
    let is_doubtful = run.assessment.verdict == RunVerdict::Expectation
        && run.plan.members_vary()
        && adapters::lacks(run.plan.cluster.implementation, REMOVAL_FROM_TWO);
    if is_doubtful && RunFacts::of(&run.plan).has_removed_one_of_two {
        excuse(run, Unjudged::Removal);
    }
}

/// Takes the missed expectations from a run, which then passes.
fn excuse(run: &mut RandomRun, unjudged: Unjudged) {
    let Assessment { expectations, verdict, .. } = &mut run.assessment;
    expectations.retain(|expected| expected.verdict == Judgement::Held);
    *verdict = RunVerdict::Pass;

    run.plan.expectations = expectations.iter().map(|expected| expected.expectation).collect();
    run.plan.demand = None;
    run.unjudged.push(unjudged);
}

/// Whether the load is too much for a healthy cluster, although that serves a light one, and the failed run
/// was at work to its end. Software that never serves, or stalls for good, is not merely slow.
fn is_merely_slow(plan: &Plan) -> bool {
    // The deadlines know how fast the Rafts within Squall are.
    let Some(clients) = plan.clients.as_ref().filter(|_| plan.cluster.implementation.is_guest()) else {
        return false;
    };
    let heavy = Clients { count: clients.count * HEADROOM, ..clients.clone() };
    let light =
        Clients { count: 1, arrival: Arrival::ClosedLoop { think: clients.timeout }, ..clients.clone() };

    // The longest run comes last.
    !carries(plan, heavy) && carries(plan, light) && {
        let last_part = plan.duration.nanos() - plan.duration.nanos() / PARTS;
        RunFacts::of(plan).last_applied.0 >= Time::from_nanos(last_part)
    }
}

/// Whether the cluster serves these clients without faults and lost messages, for as long as the faults of
/// the plan last, and for some of their timeouts at least. Its first election does not count.
fn carries(plan: &Plan, clients: Clients) -> bool {
    const START_TIMEOUTS: u64 = 10;
    const CLIENT_TIMEOUTS: u64 = 20;

    let start = plan.cluster.raft.election_timeout.1.saturating_mul(START_TIMEOUTS);
    let stormy = plan.settle.map_or(Duration::ZERO, |settle| settle.from.since(Time::ZERO));
    let calm = Plan {
        duration: start + stormy.max(clients.timeout.saturating_mul(CLIENT_TIMEOUTS)),
        clients: Some(Clients { start: Time::ZERO + start, requests: Vec::new(), ..clients }),
        settle: Some(Settle::at(Time::ZERO)),
        expectations: Vec::new(),
        ..without_faults(plan)
    };

    let judges = Judges::new(&calm).without_causes();
    let served = Run::new(&calm).without_digest().judge_with(judges).assess().service;
    served.done > 0 && (served.refused + served.unknown) * UNSERVED_ONE_IN <= served.invoked
}

/// The run without its faults, if it has any and misses the same expectation without them.
fn failure_without_faults(run: &RandomRun) -> Option<(Plan, Assessment)> {
    run.plan.actions().next()?;
    let calm = without_faults(&run.plan);

    // Nearly all such runs are healthy, and end as soon as that shows.
    let mut scout = Scout::new(&calm, Judges::new(&calm).without_causes(), None);
    let ended = Run::new(&calm).watch(&mut scout);
    if scout.has_recovered {
        return None;
    }

    let assessment = Run::new(&calm).seen_by(scout.judges, ended).assess();
    (Signature::of(&assessment) == Signature::of(&run.assessment)).then_some((calm, assessment))
}

fn without_faults(plan: &Plan) -> Plan {
    Plan {
        faults: Vec::new(),
        storms: Vec::new(),
        premises: Vec::new(),
        settle: plan.settle.map(|settle| Settle { core: Core::All, ..settle }),
        allows_data_loss: false,
        demand: None,
        ..plan.clone()
    }
}

/// What has happened in a run, beyond its assessment.
struct RunFacts {
    /// When the highest entry was first applied, and its index.
    last_applied: (Time, Index),
    /// The voters that each node has named last.
    voters: Vec<NodeSet>,
    has_removed_one_of_two: bool,
}

impl RunFacts {
    fn of(plan: &Plan) -> Self {
        let mut course = Self {
            last_applied: (Time::ZERO, Index::ZERO),
            voters: vec![plan.cluster.members().voters; plan.cluster.nodes() as usize],
            has_removed_one_of_two: false,
        };
        // The run has missed an expectation, so it does not panic.
        let _ = Run::new(plan).without_digest().watch(&mut course);
        course
    }
}

impl Observer for RunFacts {
    fn observe(&mut self, record: &Record) {
        match (record.body, record.node.as_node()) {
            (Body::Applied { index, .. }, _) if index > self.last_applied.1 => {
                self.last_applied = (record.time, index);
            }
            (Body::Membership { part: MembersPart::Voters, nodes, .. }, Some(node)) => {
                let before = std::mem::replace(&mut self.voters[node.slot()], nodes);
                self.has_removed_one_of_two |= before.len() == 2 && before.intersection(nodes) != before;
            }
            _ => {}
        }
    }
}
