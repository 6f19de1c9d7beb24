//! Probes: a run is made again up to an interesting moment, and goes on from there in other ways.
//!
//! - From the longest [stall](super::stalled_followers) of a follower: all faults end, and clients fall
//!   silent. Every member has to catch up.
//! - From the moment at which terms and logs differ most: a bare quorum is healed and the rest crashes, each
//!   quorum in turn. A new entry has to be committed. Where members change, it is a quorum of all that
//!   [may count](super::possible_members).
//! - From the same moment: all faults end, and each member is asked for a write and a read. Every operation
//!   has to succeed.
//!
//! With all nodes healed, any one of them can save the others. A bare quorum needs every one of its members.

use super::owed_recovery::{Tested, catching_up};
use super::possible_members::{PossibleMembers, bare_quorums};
use super::stalled_followers::Stalls;
use crate::shrink::remove::{begin, target_for};
use crate::shrink::resolve::Resolver;
use squall_core::ids::{NodeId, NodeSet, Term};
use squall_core::plan::{Action, Core, End, Expectation, Fault, Plan, Request, Settle, Span, Start};
use squall_core::replica::{Members, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, Observer, Record};

/// A short time between two things that have to happen in order.
const MOMENT: Duration = Duration::from_millis(1);

/// Observes a run for the moments from which it is worth probing.
pub(crate) struct Probes {
    pub(crate) faults: Resolver,
    stalls: Stalls,
    settles: Time,
    /// The term of each node, and that of the entry that it appended last.
    terms: Vec<[Term; 2]>,
    members: PossibleMembers,
    /// The first moment at which most of these terms differed.
    disarray: Option<Disarray>,
}

/// A moment at which the nodes differ.
struct Disarray {
    /// How much they differ.
    degree: usize,
    at: Time,
    /// The members that may count then.
    members: Vec<Members>,
}

impl Probes {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            faults: Resolver::default(),
            stalls: Stalls::new(plan),
            settles: plan.settle.map_or(Time::ZERO, |settle| settle.from),
            terms: vec![[Term::ZERO; 2]; plan.cluster.nodes() as usize],
            members: PossibleMembers::new(plan),
            disarray: None,
        }
    }

    /// The probe from the longest stall in the observed run of this plan, if there is one.
    pub(crate) fn of_stall(&self, plan: &Plan, tested: Tested) -> Option<Plan> {
        let probe =
            self.healed(plan, self.stalls.longest()?, "Its faults and requests end when a follower stalls.")?;
        let (from, within) = (probe.settle?.from, catching_up(&probe, tested)?);
        // A scenario's clients have to go on before it ends.
        let quiet = Duration::from_nanos(within.nanos().saturating_sub(MOMENT.nanos()));
        Some(Plan {
            duration: (from + within).since(Time::ZERO),
            settle: Some(Settle { quiet, ..Settle::at(from) }),
            expectations: vec![Expectation::NoLaggards { within }],
            ..probe
        })
    }

    /// The probes from the greatest disarray, for every `n`th `turn` if there are `n` quorums. So their cost
    /// does not depend on the size of the cluster. Those of the quorums come first, and differ only in these.
    pub(crate) fn of_disarray(
        &self,
        plan: &Plan,
        tested: Tested,
        turn: u64,
    ) -> Option<(Vec<Plan>, Option<Plan>)> {
        let Disarray { at, members, .. } = self.disarray.as_ref()?;
        let quorums =
            Some(bare_quorums(members, turn)).filter(|all| turn.is_multiple_of(all.len() as u64))?;

        let about = "Its faults end when the nodes differ most.";
        let healed = self.healed(plan, *at + Duration::from_micros(1), about)?;
        let alone = quorums.into_iter().filter_map(|quorum| with_quorum_alone(&healed, quorum, tested));
        Some((alone.collect(), asking_all(&healed)))
    }

    /// The observed run as a script whose faults end at this time. `None` if not every member can be relied
    /// on.
    fn healed(&self, plan: &Plan, at: Time, about: &str) -> Option<Plan> {
        if plan.actions().any(Action::takes_disks) {
            return None;
        }
        // Links lose messages until the run settles, so a later time would make another run.
        let from = at.min(plan.settle?.from);
        let mut probe = Plan {
            about: format!("{} {about}", plan.about),
            settle: Some(Settle::at(from)),
            ..self.faults.script(plan, plan.seed)
        };
        probe.faults.retain(|fault| begin(fault) < from);
        for fault in &mut probe.faults {
            if !matches!(fault.end, End::Until(end) if end <= from) {
                fault.end = End::Until(from);
            }
        }
        Some(probe)
    }

    fn measure_disarray(&mut self, now: Time) {
        let different = |place: usize| {
            let is_first = |(slot, one): &(usize, &[Term; 2])| {
                self.terms[..*slot].iter().all(|it| it[place] != one[place])
            };
            self.terms.iter().enumerate().filter(is_first).count()
        };
        // Terms soon become equal again. Logs that differ need repair.
        let degree = different(0) + 2 * different(1);
        let is_greatest = self.disarray.as_ref().is_none_or(|most| most.degree < degree);
        if now < self.settles
            && is_greatest
            && let Some(members) = self.members.now()
        {
            self.disarray = Some(Disarray { degree, at: now, members });
        }
    }
}

impl Observer for Probes {
    fn observe(&mut self, record: &Record) {
        self.faults.observe(record);
        self.stalls.observe(record);
        let Some(node) = record.node.as_node() else { return };
        let Some([own, last]) = self.terms.get_mut(node.slot()) else { return };
        self.members.observe(node, record);
        match record.body {
            Body::Appended { term, .. } => *last = term,
            Body::RoleChanged { role, term, .. } => {
                *own = term;
                if role == Role::Leader {
                    self.measure_disarray(record.time);
                }
            }
            Body::Crashed | Body::Truncated { .. } | Body::SnapshotWritten { .. } => {
                self.measure_disarray(record.time)
            }
            _ => {}
        }
    }
}

/// A healed run in which only this quorum goes on. `None` if it has all nodes, or owes no progress.
fn with_quorum_alone(healed: &Plan, quorum: NodeSet, tested: Tested) -> Option<Plan> {
    let (from, within) = (healed.settle?.from, catching_up(healed, tested)?);
    let rest: NodeSet =
        (1..=healed.cluster.nodes()).map(NodeId).filter(|node| !quorum.contains(*node)).collect();
    let crash = Fault {
        id: None,
        start: Start::At(Time::from_nanos(from.nanos() - 1)),
        spread: Duration::ZERO,
        end: End::Never,
        action: Action::Crash(target_for(rest)),
    };
    (!rest.is_empty()).then(|| Plan {
        about: format!("{} Only {quorum} go on.", healed.about),
        duration: (from + within).since(Time::ZERO),
        faults: healed.faults.iter().cloned().chain([crash]).collect(),
        settle: Some(Settle { core: Core::Nodes(quorum), ..Settle::at(from) }),
        expectations: vec![Expectation::Progress { during: Span::Settle }],
        ..healed.clone()
    })
}

/// A healed run in which each member is asked first for a write and a read. `None` unless it owes service for
/// every operation.
fn asking_all(healed: &Plan) -> Option<Plan> {
    let (returns, within) = healed.expectations.iter().find_map(|it| match it {
        Expectation::Returns { within, .. } => Some((*it, *within)),
        _ => None,
    })?;
    let (mut at, timeout) = (healed.settle?.from + within, healed.clients.as_ref()?.timeout);
    let mut probe = Plan { expectations: vec![returns], ..healed.clone() };
    for member in healed.cluster.members().all().iter() {
        for request in [Request::put, Request::get] {
            // One after the other, so that they add no load.
            at += timeout;
            probe.extras.requests.push(request(at, member, 0));
        }
    }
    probe.duration = (at + timeout.saturating_mul(2) + MOMENT).since(Time::ZERO);
    Some(probe)
}
