//! Outages and the fault behind each: periods without an effective leader, and periods with one in which clients waited and nothing was
//! done.
//!
//! A period without a leader has two reasons: why the last leader went (`loss`), and which fault, if any, delayed the next one (`delay`).
//! A period under a leader has one: what kept the leader from committing or from being asked (`stall`).
//!
//! **A fault is suspected only of what it can do** (`suspects`). A wrong wall clock, a link that loses one message in a hundred,
//! or a pause shorter than any timer explains no outage. Suspects that needed no luck rank first, then those that began at that
//! very moment, then the closest to the effect. If no fault explains an outage, the cluster itself may: overload, or timers too
//! short for its network (`circumstances`).

mod circumstances;
mod delay;
mod lag;
mod loss;
mod stall;
mod suspects;

use super::causes::Strain;
use super::{Election, FaultSpan, Lag, Leadership, Standstill};
use serde::{Serialize, Serializer};
use squall_core::collections::SharedSort;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::Plan;
use squall_core::replica::Members;
use squall_core::time::{Duration, Time};
use stall::Earlier;

/// A period in which no client could be served, or none was, and what was behind it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Outage {
    /// When it began.
    #[serde(rename = "from_ns")]
    pub from: Time,
    /// How long it lasted.
    #[serde(rename = "length_ns", serialize_with = "nanos")]
    pub length: Duration,
    /// The effective leader during the outage, if any.
    pub leader: Option<NodeId>,
    /// The reason, as a sentence without its full stop.
    pub why: String,
    /// The fault responsible, by its id or its place in the scenario; none if no fault was.
    pub fault: Option<String>,
}

fn nanos<S: Serializer>(duration: &Duration, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_u64(duration.nanos())
}

/// The facts of a run from which outages are explained.
pub(super) struct Run<'a> {
    pub(super) plan: &'a Plan,
    /// The members, and from when on. The first are those at time 0.
    pub(super) memberships: &'a [(Time, Members)],
    /// The nodes that could not start from their disks, and from when on.
    pub(super) unbootable: &'a [(Time, NodeSet)],
    pub(super) faults: &'a [FaultSpan],
    pub(super) elections: &'a [Election],
    pub(super) leaderships: &'a [Leadership],
    pub(super) lags: &'a [Lag],
    pub(super) standstills: &'a [Standstill],
    /// The periods in which a leader committed, but no operation was done.
    pub(super) unanswered: &'a [Standstill],
    pub(super) strains: &'a [Strain],
    /// Whether a corrupted or forged message was accepted.
    pub(super) is_deceived: bool,
}

/// A reason in words, and the fault responsible, if any.
type Blame<'a> = (String, Option<&'a FaultSpan>);

/// The effect of a fault in words, and that fault.
type Culprit<'a> = (String, &'a FaultSpan);

/// A beginning and an end.
type Period = (Time, Time);

/// The culprit's effect as the whole reason.
fn blamed((what, fault): Culprit<'_>) -> Blame<'_> {
    (what, Some(fault))
}

/// The reason, followed by `joint` and the effect of the culprit if there is one.
fn with_culprit<'a>(why: String, joint: &str, culprit: Option<Culprit<'a>>) -> Blame<'a> {
    match culprit {
        Some((what, fault)) => (format!("{why}{joint}{what}"), Some(fault)),
        None => (why, None),
    }
}

impl Run<'_> {
    /// All outages, in the order in which they began.
    pub(super) fn outages(&self) -> Vec<Outage> {
        let outage = |from, length, leader, (why, fault): Blame<'_>| Outage {
            from,
            length,
            leader,
            why,
            fault: fault.map(|fault| fault.name.clone()),
        };
        let mut all = Vec::new();
        // Commits are progress as long as their clients may still get the answers.
        let in_vain = self.unanswered.iter().filter(|it| it.length() > self.client_timeout());
        let mut standstills: Vec<_> = self.standstills.iter().chain(in_vain).collect();
        standstills.sort_shared_by_key(|it| it.from.nanos());
        let mut standstills = standstills.into_iter().peekable();
        for (place, election) in self.elections.iter().enumerate() {
            let blame = self.with_delay(election, self.began(election));
            all.push(outage(election.from, election.vacant, None, blame.clone()));
            let Some((elected, _)) = election.leader else { continue };
            let next = self.elections.get(place + 1).map(|next| next.from);
            let mut earlier = Earlier { ended: election.end(), blame };
            while let Some(standstill) = standstills.next_if(|it| next.is_none_or(|next| it.from < next)) {
                let begun = self.leaderships.partition_point(|it| it.from <= standstill.from);
                let leader = self.leaderships[..begun].last().map_or(elected, |it| it.leader);
                let blame = self.stalled(leader, election, standstill, &mut earlier);
                all.push(outage(standstill.from, standstill.length(), Some(leader), blame));
            }
        }
        all
    }

    fn client_timeout(&self) -> Duration {
        self.plan.clients.as_ref().map_or(Duration::ZERO, |clients| clients.timeout)
    }

    /// The members at this time, and since when.
    fn members_at(&self, time: Time) -> (Time, Members) {
        let known = self.memberships.partition_point(|(since, _)| *since <= time);
        self.memberships[known.max(1) - 1]
    }

    /// The time one election timeout and one heartbeat earlier. A fault that was over by then keeps no node from hearing a
    /// leader.
    fn before(&self, time: Time) -> Time {
        let memories = self.plan.machines().map(|it| it.raft.election_timeout.1 + it.raft.heartbeat);
        let memory = memories.max().unwrap_or_default();
        Time::from_nanos(time.nanos().saturating_sub(memory.nanos()))
    }
}

const fn half(time: Duration) -> Duration {
    Duration::from_nanos(time.nanos() / 2)
}
