//! The features of Raft that a plan can ask for, and what shows that each took effect.
//!
//! A run passes also if the software ignores a feature. So a hunt collects the features that took effect,
//! and names the others beside its verdict.

use super::defences::{BREAKERS_OF_LEADERS, CHECK_QUORUM, PRE_VOTE, SESSIONS};
use super::faults;
use squall_core::plan::{Action, Event, Plan};
use squall_core::replica::ReadBy;
use squall_judges::measure::acts::Acts;
use squall_judges::{Assessment, Counters, Judges, Point};

/// A feature that a plan can ask for.
#[derive(Debug)]
pub struct Feature {
    /// Its name in reports.
    pub name: &'static str,
    /// The event by which it takes effect.
    event: Event,
    is_asked_for: fn(&Plan) -> bool,
    took_effect: fn(&Counters, &Acts) -> bool,
}

impl Feature {
    /// All of them.
    pub const ALL: &[Self] = &[
        Self {
            name: "pre-vote",
            event: Event::PreCandidacy,
            is_asked_for: PRE_VOTE.is_on,
            took_effect: |_, acts| PRE_VOTE.took_effect(acts),
        },
        Self {
            name: "check-quorum",
            event: Event::LeaderSteppedDown,
            is_asked_for: CHECK_QUORUM.is_on,
            took_effect: |_, acts| CHECK_QUORUM.took_effect(acts),
        },
        Self {
            name: "transfers",
            event: Event::TransferAsked,
            is_asked_for: |plan| plan.actions().any(Action::transfers),
            took_effect: |counters, _| counters.transfers_asked > 0,
        },
        Self {
            name: "membership changes",
            event: Event::ChangeDone,
            is_asked_for: |plan| plan.actions().any(Action::changes_members),
            took_effect: |counters, _| counters.changes_done > 0,
        },
        Self {
            name: "taking snapshots",
            event: Event::SnapshotTaken,
            is_asked_for: |plan| plan.cluster.raft.snapshot_every.is_some(),
            took_effect: |counters, _| counters.snapshots_taken > 0,
        },
        Self {
            name: "installing snapshots",
            event: Event::SnapshotInstalled,
            is_asked_for: |plan| plan.cluster.raft.snapshot_every.is_some(),
            took_effect: |counters, _| counters.snapshots_installed > 0,
        },
        Self {
            name: "reads by index",
            event: Event::IndexRead,
            is_asked_for: |plan| plan.cluster.raft.reads.by == ReadBy::Index,
            took_effect: |counters, _| counters.reads_served.index > 0,
        },
        Self {
            name: "reads by lease",
            event: Event::LeaseRead,
            is_asked_for: |plan| plan.cluster.raft.reads.by == ReadBy::Lease,
            took_effect: |counters, _| counters.reads_served.lease > 0,
        },
        Self {
            name: "reads at followers",
            event: Event::FollowerRead,
            is_asked_for: |plan| plan.cluster.raft.reads.at_followers,
            took_effect: |counters, _| counters.reads_served.follower > 0,
        },
        Self {
            name: "repeated commands",
            event: Event::RepeatAnswered,
            is_asked_for: SESSIONS.is_on,
            took_effect: |_, acts| SESSIONS.took_effect(acts),
        },
        Self {
            name: "circuit breakers",
            event: Event::BreakerOpened,
            is_asked_for: BREAKERS_OF_LEADERS.is_on,
            took_effect: |_, acts| BREAKERS_OF_LEADERS.took_effect(acts),
        },
        Self {
            name: "restarts",
            event: Event::NodeRestarted,
            is_asked_for: |plan| plan.actions().any(Action::takes_down),
            took_effect: |counters, _| counters.restarts > 0,
        },
    ];

    /// The point of coverage that a run reaches if the feature takes effect.
    pub const fn point(&self) -> Point {
        Point::Event(self.event)
    }

    /// Whether a plan has this feature.
    pub fn is_in(&self, plan: &Plan) -> bool {
        (self.is_asked_for)(plan)
    }

    /// The points of the features and the faults that took effect in a run. Unlike its full coverage, they
    /// cost hardly any time.
    pub fn points_of(plan: &Plan, judges: &Judges, run: &Assessment) -> Vec<Point> {
        let metrics = judges.metrics();
        let took_effect = |feature: &&Self| (feature.took_effect)(&run.counters, &metrics.acts);
        let mut points: Vec<Point> = Self::ALL.iter().filter(took_effect).map(Self::point).collect();

        for fault in faults::of_run(plan, metrics, run) {
            let point = Point::Fault(fault.action.kind());
            if !points.contains(&point) && fault.why_idle().is_none() {
                points.push(point);
            }
        }
        points
    }
}
