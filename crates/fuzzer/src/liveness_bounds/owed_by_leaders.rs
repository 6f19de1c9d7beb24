//! What leaders owe in random runs whose storms wait for events, besides what all runs owe
//! (`owed_after_settling`).
//!
//! Only Squall's Raft and raft-rs are known to promise this, and only where nodes take no time to serve a
//! message.

use super::overload::Serving;
use super::owed_after_settling::{Times, duration, may_accept_forgeries, seconds};
use squall_core::plan::{Action, Expectation, Implementation, Plan};
use squall_core::replica::Flow;

/// The most heartbeats for which a leader waits before it sends a chunk of a snapshot again.
pub(crate) const PATIENCE: f64 = 64.0;

/// Round trips that a transfer may take: for the entries that the target lacks, for the request and for the
/// votes.
const ROUND_TRIPS: f64 = 6.0;

fn are_owed(plan: &Plan) -> bool {
    let cluster = &plan.cluster;
    let promises = matches!(cluster.implementation, Implementation::Squall | Implementation::RaftRs);
    let is_excused = cluster.cpu.costs()
        || cluster.blocking
        || may_accept_forgeries(plan)
        || plan.actions().any(|action| {
            matches!(action, Action::Drift { .. } | Action::LoseFlush(_) | Action::Configure { .. })
        });
    promises && !is_excused && !plan.extras.storm_triggers.is_empty()
}

/// What is owed throughout a run: leaders without a quorum step down, and undisturbed transfers succeed.
pub(crate) fn throughout(plan: &Plan) -> Vec<Expectation> {
    let Some(serving) = Serving::new(plan).filter(|_| are_owed(plan)) else { return Vec::new() };
    let (times, raft) = (Times::new(plan, &serving), &plan.cluster.raft);
    let (least, most) = times.timeout;
    // A leader may look only once in each timeout, and count time in ticks.
    let unheard = duration(2.0 * (most + times.heartbeat));
    let mut owed = Vec::new();
    if unheard >= plan.duration {
        return owed;
    }
    owed.extend(raft.check_quorum.then_some(Expectation::NoLeaderWithoutQuorum { within: unheard }));
    // A leader gives a transfer up after the minimum timeout, and may notice a gap only at a heartbeat.
    let has_time = 2.0 * times.heartbeat + ROUND_TRIPS * times.round_trip() < least;
    let is_free = plan.cluster.priorities.is_empty() && raft.flow == Flow::default() && !plan.members_vary();
    let transfers = plan.actions().any(|action| matches!(action, Action::Transfer(_)));
    if transfers && has_time && is_free && slow_flush(plan) == 0.0 {
        owed.push(Expectation::NoFailedTransfer { within: duration(most) });
    }
    owed
}

/// Expects every member to catch up, by a snapshot if it needs one. A quorum takes `served` seconds, and
/// `left` seconds remain.
pub(crate) fn catching_up(plan: &Plan, times: &Times, served: f64, left: f64) -> Option<Expectation> {
    let within = served + plan.cluster.raft.snapshot_every.map_or(0.0, |_| PATIENCE * times.heartbeat);
    let all_stay = !plan.actions().any(|action| action.takes_disks() || action.changes_members());
    (are_owed(plan) && all_stay && within <= left)
        .then(|| Expectation::NoLaggards { within: duration(within) })
}

/// The longest flush of a slow disk in seconds. It may begin just before its fault ends.
pub(crate) fn slow_flush(plan: &Plan) -> f64 {
    let flush = |action: &Action| {
        if let Action::SlowDisk { flush, .. } = action { seconds(flush.max()) } else { 0.0 }
    };
    plan.actions().map(flush).fold(0.0, f64::max)
}
