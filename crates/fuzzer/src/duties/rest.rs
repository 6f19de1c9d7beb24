//! Waits until a cluster is at rest after its faults: one leader, no election, and no member behind.

use super::FULL_PATIENCE;
use super::allowance::Allowance;
use super::conditions::Conditions;
use crate::demands::with_demand;
use crate::liveness_bounds::event_limit::event_limit;
use crate::script::resolve::Resolver;
use squall_core::ids::{Index, NodeId, NodeSet};
use squall_core::plan::{Expectation, Moment, Plan, Settle, Span};
use squall_core::replica::{Members, Role};
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Observer, Record};
use squall_core::view::View;
use squall_runner::Run;
use std::num::NonZeroU64;

/// A cluster is at rest once nothing has changed for this many of its longest election timeouts. Some
/// implementations wait for two timeouts before they campaign.
const QUIET_TIMEOUTS: u64 = 3;

/// A cluster at rest.
pub(super) struct Rest {
    pub(super) since: Time,
    pub(super) leader: NodeId,
    /// When the leader was elected.
    pub(super) elected: Time,
    /// The members that name it as their leader. Some software names none.
    pub(super) loyal: NodeSet,
    /// The members, according to the leader.
    pub(super) members: Members,
    /// The nodes that no node has ever taken for members.
    pub(super) spares: NodeSet,
    /// Whether the leader has been asked to hand over since its election.
    pub(super) has_tried_transfer: bool,
    /// Number of events that the run has taken up to here.
    pub(super) events: u64,
}

/// How the run before a duty ends.
pub(super) enum Ending {
    Rest(Rest),
    NoRest,
    Panic,
}

/// Runs the plan until the cluster is at rest. Returns a scenario of that run, and how it ends; `None` if
/// the allowance ends first.
pub(super) fn wait_for(conditions: &Conditions, allowance: Allowance) -> Option<(Plan, Ending)> {
    let end = conditions.calm_from() + conditions.timeouts(FULL_PATIENCE);
    let plan = Plan { duration: end.since(Time::ZERO), ..conditions.plan.clone() };
    let plan = Plan { events: event_limit(&plan), ..plan };
    let events = plan.events.into_iter().chain(NonZeroU64::new(allowance.0)).min();
    let mut waiting = Waiting::new(conditions);

    // A script would lack the ends of the faults that a panic has cut short, and so fail any software.
    let Ok(end) = Run::new(&Plan { events, ..plan.clone() }).without_digest().watch(&mut waiting) else {
        return Some((plan, Ending::Panic));
    };
    if end.events >= allowance.0 {
        return None;
    }

    let ending =
        waiting.rest.map_or(Ending::NoRest, |rest| Ending::Rest(Rest { events: end.events, ..rest }));
    Some((waiting.faults.script(&plan, plan.seed), ending))
}

/// The script of a run that never came to rest, with the expectation that it does.
pub(super) fn demanded(script: Plan, conditions: &Conditions) -> Plan {
    let watched = conditions.timeouts(FULL_PATIENCE / 4);
    let plan = Plan {
        settle: Some(Settle::at(Time::ZERO + script.duration)),
        duration: script.duration + watched,
        expectations: vec![
            Expectation::LeaderWithin { bound: watched, after: Moment::Settle },
            Expectation::LeaderChanges { at_least: None, at_most: Some(0), during: Span::Settle },
            Expectation::Progress { during: Span::Settle },
            Expectation::NoLaggards { within: watched },
        ],
        ..script
    };
    with_demand(plan, "after its faults the cluster has to come to rest")
}

/// Observes a run until it is at rest.
struct Waiting {
    faults: Resolver,
    view: View,
    /// All nodes that any node has taken for members.
    named: NodeSet,
    /// When the latest leader was elected.
    elected: Time,
    has_tried_transfer: bool,
    /// The time from which nothing has changed, and the highest entry that was applied by then.
    unchanged: (Time, Index),
    quiet: Duration,
    rest: Option<Rest>,
}

impl Waiting {
    fn new(conditions: &Conditions) -> Self {
        Self {
            faults: Resolver::default(),
            view: View::new(&conditions.plan),
            named: conditions.plan.cluster.members().all(),
            elected: Time::ZERO,
            has_tried_transfer: false,
            unchanged: (conditions.calm_from(), Index::ZERO),
            quiet: conditions.timeouts(QUIET_TIMEOUTS),
            rest: None,
        }
    }

    fn start_again(&mut self, now: Time) {
        let applied = self.view.nodes.iter().map(|node| node.applied).max().unwrap_or_default();
        self.unchanged = (now.max(self.unchanged.0), applied);
    }

    /// Ends the wait if it has lasted, and every member has applied an entry from within it.
    fn look(&mut self, now: Time) {
        let (since, applied) = self.unchanged;
        let Some((_, leader)) = self.view.latest_leader.filter(|_| now >= since + self.quiet) else { return };

        let members = self.view.latest_members;
        if !members.all().iter().all(|id| self.view.applied(id) > applied) {
            return self.start_again(now);
        }

        let nodes = &self.view.nodes;
        let spares = nodes.iter().map(|node| node.id).filter(|id| !self.named.contains(*id)).collect();
        let loyal =
            members.all().iter().filter(|id| nodes[id.slot()].process.leader == Some(leader)).collect();
        let Self { elected, has_tried_transfer, .. } = *self;
        self.rest =
            Some(Rest { since: now, leader, elected, loyal, members, spares, has_tried_transfer, events: 0 });
    }
}

impl Rest {
    /// The nodes of the plan that have been members, and were removed before the rest.
    pub(super) fn former_members(&self, plan: &Plan) -> NodeSet {
        let known = self.members.all().union(self.spares);
        (1..=plan.cluster.nodes()).map(NodeId).filter(|node| !known.contains(*node)).collect()
    }
}

impl Observer for Waiting {
    fn observe(&mut self, record: &Record) {
        self.faults.observe(record);
        self.view.observe(record);
        if record.body == Body::Settled {
            self.start_again(record.time);
        }
        let Some(id) = record.node.as_node().filter(|_| self.rest.is_none()) else { return };

        match record.body {
            Body::Applied { .. } | Body::Restored { .. } => self.look(record.time),
            Body::Membership { part: MembersPart::Voters, .. } => {
                self.named = self.named.union(self.view.nodes[id.slot()].members().all());
                self.start_again(record.time);
            }
            Body::RoleChanged { role: Role::Leader, term, .. } => {
                if self.view.latest_leader == Some((term, id)) {
                    self.elected = record.time;
                    self.has_tried_transfer = false;
                }
                self.start_again(record.time);
            }
            Body::Transfer { .. } => self.has_tried_transfer = true,
            // A removed node may go on asking for votes.
            Body::RoleChanged { .. } if self.view.latest_members.contains(id) => {
                self.start_again(record.time)
            }
            _ => {}
        }
    }

    fn is_done(&self) -> bool {
        self.rest.is_some()
    }
}
