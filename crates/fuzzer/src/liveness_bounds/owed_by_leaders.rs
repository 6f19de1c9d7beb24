//! What is expected of leaders in random runs with storms that wait for events, such as "crash each new
//! leader". It adds to what all runs owe after settling, when their faults have ended
//! (`owed_after_settling`).
//!
//! They have to step down without a quorum, to complete undisturbed transfers, and to bring every member up
//! to date. Only Squall's Raft and raft-rs are known to promise this, and only where nodes take no time to
//! serve a message. Times are in seconds.

use super::aftermath::slow_flush;
use super::elections::Timing;
use super::estimates::duration;
use super::exemptions::may_accept_forgeries;
use super::overload::Serving;
use squall_core::plan::{Action, Expectation, Implementation, Plan};
use squall_core::replica::Flow;

/// The most heartbeats for which a leader waits before it sends a chunk of a snapshot again.
pub(super) const HEARTBEATS_UNTIL_RESEND: f64 = 64.0;

/// Round trips that a transfer may take: for the entries that the target lacks, for the request and for the
/// votes.
const TRANSFER_ROUND_TRIPS: f64 = 6.0;

/// What leaders owe throughout a run, also during its faults.
pub(super) fn throughout(plan: &Plan) -> Vec<Expectation> {
    let mut owed = Vec::new();
    if !are_leaders_judged(plan) {
        return owed;
    }
    let Some(serving) = Serving::new(plan) else { return owed };
    let timing = Timing::new(plan, &serving);

    // A leader may check its quorum only once in each timeout, and count time in heartbeats. So it may need
    // two timeouts to notice a loss. A run that is shorter than that shows nothing.
    let time_to_step_down = duration(2.0 * (timing.timeout.most + timing.heartbeat));
    if time_to_step_down >= plan.duration {
        return owed;
    }
    if plan.cluster.raft.check_quorum {
        owed.push(Expectation::NoLeaderWithoutQuorum { within: time_to_step_down });
    }

    let has_transfers = plan.actions().any(|action| matches!(action, Action::Transfer(_)));
    if has_transfers && can_transfers_succeed(plan, &timing) {
        owed.push(Expectation::NoFailedTransfer { within: duration(timing.timeout.most) });
    }

    owed
}

/// The expectation that every member catches up after settling; `None` if that is not owed, or does not fit
/// into the `available` time. `quorum_recovery` is the time that a quorum may take.
pub(super) fn no_laggards(
    plan: &Plan,
    timing: &Timing,
    quorum_recovery: f64,
    available: f64,
) -> Option<Expectation> {
    let members_may_drop_out = plan.actions().any(|action| action.takes_disks() || action.changes_members());
    if !are_leaders_judged(plan) || members_may_drop_out {
        return None;
    }

    // A member that has missed a chunk of a snapshot has to wait until the leader sends it again.
    let has_snapshots = plan.cluster.raft.snapshot_every.is_some();
    let resend = if has_snapshots { HEARTBEATS_UNTIL_RESEND * timing.heartbeat } else { 0.0 };

    let within = quorum_recovery + resend;
    (within <= available).then(|| Expectation::NoLaggards { within: duration(within) })
}

/// Whether the leaders in a run of this plan owe anything of this module.
fn are_leaders_judged(plan: &Plan) -> bool {
    let cluster = &plan.cluster;
    let software_promises = matches!(cluster.implementation, Implementation::Squall | Implementation::RaftRs);
    let storms_wait_for_events = plan.storm_triggers().next().is_some();

    // A leader is excused if it may be busy or deceived, or if a fault changes its clock, disk or options.
    let may_be_busy = cluster.cpu.costs() || cluster.disk.blocking;
    let may_be_altered = plan.actions().any(|action| {
        matches!(action, Action::Drift { .. } | Action::LoseFlush(_) | Action::Configure { .. })
    });
    let is_excused = may_be_busy || may_be_altered || may_accept_forgeries(plan);

    software_promises && storms_wait_for_events && !is_excused
}

/// Whether every leadership transfer that no fault disturbs has to succeed.
fn can_transfers_succeed(plan: &Plan, timing: &Timing) -> bool {
    // A leader gives a transfer up after the shortest election timeout. It may notice only at a heartbeat
    // that the target lacks entries.
    let longest_transfer = 2.0 * timing.heartbeat + TRANSFER_ROUND_TRIPS * timing.longest_round_trip();
    let has_time = longest_transfer < timing.timeout.least;

    // Flow control and slow disks make a transfer take longer than that.
    let may_be_slowed = plan.cluster.raft.flow != Flow::default() || slow_flush(plan) > 0.0;

    // Priorities may count against the target, and where members vary it may be no voter.
    let may_be_refused = !plan.cluster.priorities.is_empty() || plan.members_vary();

    has_time && !may_be_slowed && !may_be_refused
}
