//! The features of Raft that a plan can ask for, and what shows that each took effect.
//!
//! A run passes also if the software ignores a feature. So a hunt collects the features that took effect,
//! and names the others beside its verdict.

use super::coverage::Point;
use super::judges::Judges;
use super::role_changes::RoleChanges;
use super::run_report::Report;
use crate::measure::counters::Counters;
use squall_core::plan::{Action, Event, Plan};
use squall_core::replica::ReadBy;

/// A feature that a plan can ask for.
#[derive(Debug)]
pub struct Feature {
    /// Its name in reports.
    pub name: &'static str,
    /// The event by which it takes effect.
    event: Event,
    is_asked_for: fn(&Plan) -> bool,
    took_effect: fn(&Counters, &RoleChanges) -> bool,
}

impl Feature {
    /// All of them.
    pub const ALL: &[Self] = &[
        Self {
            name: "pre-vote",
            event: Event::PreCandidacy,
            is_asked_for: |plan| plan.cluster.raft.pre_vote,
            took_effect: |_, roles| roles.has_pre_candidate,
        },
        Self {
            name: "check-quorum",
            event: Event::LeaderSteppedDown,
            is_asked_for: |plan| plan.cluster.raft.check_quorum,
            took_effect: |_, roles| roles.has_resignation,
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
            is_asked_for: |plan| plan.clients.as_ref().is_some_and(|clients| clients.sessions.is_some()),
            took_effect: |counters, _| counters.repeats_answered > 0,
        },
        Self {
            name: "circuit breakers",
            event: Event::BreakerOpened,
            is_asked_for: |plan| plan.cluster.breaker.is_some(),
            took_effect: |counters, _| counters.breakers.opened > 0,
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

    /// The points of the features that took effect in a run, and of the faults that began in it. Unlike its
    /// full coverage, they cost no time.
    pub fn points_of(judges: &Judges, report: &Report) -> Vec<Point> {
        let took_effect = |feature: &&Self| (feature.took_effect)(&report.counters, &judges.role_changes);
        let mut points: Vec<Point> = Self::ALL.iter().filter(took_effect).map(Self::point).collect();

        for fault in report.faults.iter().filter(|fault| fault.from_ns.is_some()) {
            let point = Point::Fault(fault.action);
            if !points.contains(&point) {
                points.push(point);
            }
        }
        points
    }
}
