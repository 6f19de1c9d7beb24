//! Probes: a run is made again up to a delicate moment, and goes on from there in another way.
//!
//! A probe is a plan. Up to that moment it has the faults of the observed run, as a script. Then all of them
//! end, which *heals* the cluster. There are three kinds:
//!
//! - From the longest [stall](super::stalled_followers) of a follower: clients fall silent. Every member has
//!   to catch up.
//! - From the greatest [disarray](super::disarray) of terms and logs: only a bare quorum is healed and the
//!   rest crashes, each quorum in turn. A new entry has to be committed. With all nodes healed, any one of
//!   them could save the others, but a bare quorum needs every one of its members.
//! - From the same moment: each member is asked for a write and a read. Every operation has to succeed.

use super::disarray::DisarrayFinder;
use super::owed_recovery::{Tested, catching_up};
use super::possible_members::{bare_quorums, premises};
use super::stalled_followers::Stalls;
use crate::demands::with_demand;
use crate::script::faults::{begin, target_for};
use crate::script::resolve::Resolver;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, Core, End, Expectation, Fault, Plan, Request, Settle, Span, Start};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Observer, Record};
use squall_core::view::View;

/// A short time between two things that have to happen in order.
const MOMENT: Duration = Duration::from_millis(1);

/// Faults end this long after the greatest disarray, so that the event that caused it still happens.
const AFTER_DISARRAY: Duration = Duration::from_micros(1);

/// The key that each member is asked to write and to read.
const ASKED_KEY: u32 = 0;

/// Observes a run for the moments from which it is worth probing.
pub(crate) struct Probes {
    /// The faults of the run, with their exact times and nodes.
    pub(crate) faults: Resolver,
    stalls: Stalls,
    disarray: DisarrayFinder,
}

impl Probes {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self { faults: Resolver::default(), stalls: Stalls::new(plan), disarray: DisarrayFinder::new(plan) }
    }

    /// Takes the next record. The view shows the nodes just after it.
    #[inline(always)]
    pub(crate) fn observe(&mut self, view: &View, record: &Record) {
        self.faults.observe(record);
        self.stalls.observe(view, record);
        self.disarray.observe(view, record);
    }

    /// Whether a follower lacks committed entries, and has answered several times without applying any.
    pub(crate) fn is_follower_behind(&self) -> bool {
        self.stalls.is_under_way()
    }

    /// The probe from the longest stall in the observed run of this plan. `None` if no follower stalled, or
    /// if members need not catch up.
    pub(crate) fn of_stall(&self, plan: &Plan, tested: Tested) -> Option<Plan> {
        let stall = self.stalls.start_of_longest()?;
        let healed = self.healed(plan, stall, "Its faults and requests end when a follower stalls.")?;
        let healed_at = healed.settle?.from;
        let within = catching_up(&healed, tested)?;

        // New commands could end the stall by luck, so clients send nothing. They resume just before the end
        // of the run, because a scenario is invalid otherwise. Their silence waives the expectation if the
        // leader lags too.
        let quiet = Duration::from_nanos(within.nanos().saturating_sub(MOMENT.nanos()));

        Some(Plan {
            duration: (healed_at + within).since(Time::ZERO),
            settle: Some(Settle { quiet, ..Settle::at(healed_at) }),
            expectations: vec![Expectation::NoLaggards { within }],
            ..healed
        })
    }

    /// The probes from the greatest disarray in the observed run of this plan: one for each bare quorum, and
    /// the one that asks all members. The former differ in nothing but their quorum.
    ///
    /// `turn` numbers the runs that may be probed. `None` if it is not this run's turn, or if it has no
    /// moment to probe from.
    pub(crate) fn of_disarray(
        &self,
        plan: &Plan,
        tested: Tested,
        turn: u64,
    ) -> Option<(Vec<Plan>, Option<Plan>)> {
        let disarray = self.disarray.greatest()?;

        // With `n` quorums only every `n`th run is probed, so that large clusters cost no more probes.
        let quorums = bare_quorums(&disarray.members, turn);
        if !turn.is_multiple_of(quorums.len() as u64) {
            return None;
        }

        let about = "Its faults end when the nodes differ most.";
        let healed = self.healed(plan, disarray.at + AFTER_DISARRAY, about)?;

        let mut quorum_probes = Vec::new();
        for quorum in quorums {
            quorum_probes.extend(with_quorum_alone(&healed, quorum, tested));
        }
        Some((quorum_probes, asking_all_members(&healed)))
    }

    /// The probe of a quorum, with the premise that the nodes have the parts for which that quorum was
    /// chosen.
    pub(crate) fn with_premises(&self, mut probe: Plan) -> Plan {
        let Some(disarray) = self.disarray.greatest().filter(|_| probe.members_vary()) else { return probe };
        let during = (disarray.at, Time::ZERO + probe.duration);
        probe.premises = premises(&disarray.members, probe.cluster.nodes(), during);
        probe
    }

    /// The observed run of this plan as a script whose faults all end at the time `at`. `about` is added to
    /// its description. `None` if disks may be lost, since not every member can be relied on then.
    fn healed(&self, plan: &Plan, at: Time, about: &str) -> Option<Plan> {
        if plan.actions().any(Action::takes_disks) {
            return None;
        }

        // Links lose messages until the run settles, so settling later than the plan would make another run.
        let healed_at = at.min(plan.settle?.from);
        let mut healed = Plan {
            about: format!("{} {about}", plan.about),
            settle: Some(Settle::at(healed_at)),
            ..self.faults.script(plan, plan.seed)
        };

        // Later faults are dropped, and those in progress are cut short.
        healed.faults.retain(|fault| begin(fault) < healed_at);
        for fault in &mut healed.faults {
            let ends_in_time = matches!(fault.end, End::Until(end) if end <= healed_at);
            if !ends_in_time {
                fault.end = End::Until(healed_at);
            }
        }

        Some(healed)
    }
}

/// The probe in which only this quorum goes on after the healing, and has to commit. `None` if the quorum has
/// all nodes, or if the run owes no progress.
fn with_quorum_alone(healed: &Plan, quorum: NodeSet, tested: Tested) -> Option<Plan> {
    let healed_at = healed.settle?.from;
    let within = catching_up(healed, tested)?;

    let all_nodes = (1..=healed.cluster.nodes()).map(NodeId);
    let others: NodeSet = all_nodes.filter(|node| !quorum.contains(*node)).collect();
    if others.is_empty() {
        return None;
    }

    // The other nodes crash for good. No fault may begin once the run has settled, so they do so just before.
    let mut faults = healed.faults.clone();
    faults.push(Fault {
        id: None,
        start: Start::At(Time::from_nanos(healed_at.nanos() - 1)),
        spread: Duration::ZERO,
        end: End::Never,
        action: Action::Crash(target_for(others)),
        refused: false,
    });

    let probe = Plan {
        duration: (healed_at + within).since(Time::ZERO),
        faults,
        settle: Some(Settle { core: Core::Nodes(quorum), ..Settle::at(healed_at) }),
        expectations: vec![Expectation::Progress { during: Span::Settle }],
        ..healed.clone()
    };
    Some(with_demand(probe, "a quorum has to commit new commands while all other nodes stay down"))
}

/// The probe in which a write and a read are sent to each member after the healing. `None` unless the run
/// owes service for every operation, which is the expectation `Returns`.
fn asking_all_members(healed: &Plan) -> Option<Plan> {
    let (service, within) = healed.expectations.iter().find_map(|expectation| match expectation {
        Expectation::Returns { within, .. } => Some((*expectation, *within)),
        _ => None,
    })?;
    let timeout = healed.clients.as_ref()?.timeout;

    // The requests begin once service is due. They are a timeout apart, so that they add no load.
    let mut at = healed.settle?.from + within;
    let mut probe = Plan { expectations: vec![service], ..healed.clone() };
    for member in healed.cluster.members().all().iter() {
        for request in [Request::put, Request::get] {
            at += timeout;
            probe.change_clients(|clients| clients.requests.push(request(at, member, ASKED_KEY)));
        }
    }

    // The last request needs time to fail, perhaps after the registration of a session.
    probe.duration = (at + timeout.saturating_mul(2) + MOMENT).since(Time::ZERO);
    Some(probe)
}
