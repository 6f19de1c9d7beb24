//! Proposes changes to the settings that are blamed for the trouble of a run: those of disks, links, calls
//! and replication. `overload` adds inboxes and retries, and `clients` timeouts and endpoints.
//!
//! [`Suspects`] holds what the run's blame names. [`Proposals::add`] takes the kind of a remedy, its name,
//! its cost, and a closure that changes a copy of the plan. It drops changes that do nothing or are invalid,
//! so the functions here don't check whether the plan has a change already.

use super::measures::Kind;
use super::proposals::Proposals;
use super::suspects::{Culprit, Suspects};
use super::{clients, overload};
use crate::remedy::cost::{Burden, Cost};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Breaker, Plan, Trigger};
use squall_core::replica::Flow;
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use squall_core::trace::{Channel, Setting};
use squall_report::Report;
use std::num::{NonZeroU32, NonZeroU64};

/// A limit is raised by this factor, which is large enough to show whether the limit matters.
pub(crate) const TENFOLD: NonZeroU32 = NonZeroU32::new(10).expect("not 0");

/// The latency of a flush on a fast disk.
const FAST_FLUSH: Duration = Duration::from_millis(1);

/// Proposes changes to all settings that may have had a part in the run's trouble.
pub(super) fn propose(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    overload::propose(plan, suspects, proposals);

    unblock_disks(plan, suspects, proposals);
    speed_up_disks(plan, report, suspects, proposals);

    widen_links(suspects, proposals);
    unblock_calls(plan, suspects, proposals);
    add_breakers(plan, suspects, proposals);
    remove_defences(proposals);

    speed_up_replication(plan, report, suspects, proposals);

    clients::propose(plan, report, suspects, proposals);

    add_voters(plan, suspects, proposals);
}

/// Proposes that nodes go on working while they write, if a blamed node waits for its disk.
fn unblock_disks(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    // A node that waits for its disk lets its inbox fill, so the blame may name either.
    let held_up = suspects.hindered_at(Channel::Disk).union(suspects.hindered_at(Channel::Inbox));
    if !held_up.iter().any(|node| plan.machine(node).blocking) {
        return;
    }

    let cost = Cost::new(Burden::Work, "a leader with a bad disk stays in office");
    proposals.add(Kind::Setting, "non-blocking disk writes", cost, |plan| {
        plan.cluster.disk.blocking = false;
        for overrides in plan.cluster.overrides.values_mut() {
            if let Some(blocking) = &mut overrides.blocking {
                *blocking = false;
            }
        }
    });
}

/// Proposes fast disks for the nodes whose usual flushes, without any fault, are blamed.
fn speed_up_disks(plan: &Plan, report: &Report, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let slow = suspects.nodes.iter().filter(|suspect| suspect.culprit == Culprit::Setting(Setting::Flush));
    let mut nodes: NodeSet = slow.map(|suspect| suspect.node).collect();

    // Slow disks can fail an expectation without any outage. And a node that is not blamed may lead next.
    if report.failed() {
        let longest_flush = |node: NodeId, stated: Distribution| {
            let has_own = plan.cluster.overrides.get(&node).is_some_and(|own| own.flush.is_some());
            let measured = plan.cluster.disk.measured.as_ref().filter(|_| !has_own);
            measured.map_or(stated.max(), |measured| measured.histogram.max())
        };
        let limit = FAST_FLUSH.saturating_mul(TENFOLD.get().into());
        let slow = plan.machines().filter(|machine| longest_flush(machine.id, machine.flush) > limit);
        nodes = nodes.union(slow.map(|machine| machine.id).collect());
    }
    if nodes.is_empty() {
        return;
    }

    let name = format!("disks that flush in {FAST_FLUSH} for {nodes}");
    proposals.add(Kind::Setting, name, Cost::new(Burden::Hardware, "faster disks"), |plan| {
        for node in nodes.iter() {
            plan.cluster.overrides.entry(node).or_default().flush = Some(Distribution::Constant(FAST_FLUSH));
        }
    });
}

/// Proposes more bandwidth for all links that have a limit, if bandwidth is blamed.
fn widen_links(suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    if !suspects.blames(Setting::Bandwidth) {
        return;
    }

    let cost = Cost::new(Burden::Hardware, "faster links");
    proposals.add(Kind::Setting, "ten times the bandwidth", cost, |plan| {
        let network = &mut plan.network;
        let single_links = network.links.iter_mut().map(|(_from, _to, link)| link);
        for link in single_links.chain([&mut network.default, &mut network.clients]) {
            if let Some(bandwidth) = &mut link.bandwidth {
                *bandwidth = bandwidth.saturating_mul(NonZeroU64::from(TENFOLD));
            }
        }
    });
}

/// Proposes changes to the settings that can hold calls back: serial calls, send queues, the wait before a
/// reconnect, and open circuit breakers.
fn unblock_calls(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    // Where a fault fills a queue or opens a breaker, the blame names only the fault.
    let may_matter = |setting| suspects.blames(setting) || suspects.has_silent_peer();
    let heartbeat = plan.cluster.raft.heartbeat;

    if may_matter(Setting::SerialCalls) {
        let name = "calls to all followers at once";
        let cost = Cost::new(Burden::Work, "more open calls");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.rpc.serial = false);
    }

    if may_matter(Setting::SendQueue)
        && let Some(length) = plan.cluster.rpc.send_queue
    {
        let longer = length.saturating_mul(TENFOLD.get());
        let name = format!("send queues of {longer} calls");
        let cost = Cost::new(Burden::Work, "more memory");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.rpc.send_queue = Some(longer));
    }

    // The last two changes let a peer that is back be called again within one heartbeat.
    if may_matter(Setting::ReconnectBackoff) {
        let name = format!("reconnects after {heartbeat} at most");
        let cost = Cost::new(Burden::Slight, "more calls to peers that are down");
        proposals.add(Kind::Setting, name, cost, |plan| {
            if let Some((first, longest)) = plan.cluster.rpc.reconnect_backoff {
                plan.cluster.rpc.reconnect_backoff = Some((first.min(heartbeat), longest.min(heartbeat)));
            }
        });
    }

    if may_matter(Setting::Breaker) {
        let name = format!("circuit breakers that stay open for {heartbeat}");
        let cost = Cost::new(Burden::Slight, "more calls to peers that don't answer");
        proposals.add(Kind::Setting, name, cost, |plan| {
            let of_clients = plan.clients.as_mut().and_then(|clients| clients.breaker.as_mut());
            for breaker in [of_clients, plan.cluster.rpc.breaker.as_mut()].into_iter().flatten() {
                breaker.cool_down = breaker.cool_down.min(heartbeat);
            }
        });
    }
}

/// Proposes circuit breakers where calls to one peer can use up what the other peers need: the bandwidth, or
/// the places in a queue.
fn add_breakers(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let calls_queue_up = plan.cluster.rpc.serial || plan.cluster.rpc.send_queue.is_some();
    let silent_peer_fills_queue = calls_queue_up && suspects.has_silent_peer();
    if !suspects.blames(Setting::Bandwidth) && !silent_peer_fills_queue {
        return;
    }

    let cool_down = plan.cluster.raft.election_timeout.1;
    let breaker = Breaker { window: 10, open_at: Rate::new(0.5).expect("a share"), cool_down, probes: 1 };
    let cost = Cost::new(Burden::Work, format!("a peer that is back waits up to {cool_down} for entries"));
    proposals.add(Kind::Setting, "circuit breakers between nodes", cost, |plan| {
        plan.cluster.rpc.breaker.get_or_insert(breaker);
    });
}

/// Proposes to do without each defence that holds requests back. Whatever sets one off gets the blame, so
/// only a trial shows whether it hurts.
fn remove_defences(proposals: &mut Proposals<'_>) {
    let cost = Cost::new(Burden::Risk, "calls to a peer that does not answer pile up");
    proposals.add(Kind::Setting, "no circuit breakers", cost, |plan| {
        plan.cluster.rpc.breaker = None;
        plan.clients.iter_mut().for_each(|clients| clients.breaker = None);
    });

    let cost = Cost::new(Burden::Risk, "retries can keep an overload going");
    proposals.add(Kind::Setting, "no budget for retries", cost, |plan| {
        plan.clients.iter_mut().for_each(|clients| clients.backoff.budget = None);
    });
}

/// Proposes changes that let followers get their entries sooner.
fn speed_up_replication(
    plan: &Plan,
    report: &Report,
    suspects: &Suspects<'_>,
    proposals: &mut Proposals<'_>,
) {
    let raft = &plan.cluster.raft;

    // The leader's window may have held the awaited entries back.
    if suspects.awaits_entries {
        let unlimited = Flow { max_early_bytes: raft.flow.max_early_bytes, ..Flow::default() };
        let name = "no limit to the entries in flight";
        let cost = Cost::new(Burden::Risk, "a leader can flood a slow follower");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.raft.flow = unlimited);
    }

    // With a longer log, a follower that lags may catch up without a snapshot.
    let lag_needed_snapshot = report.lags.iter().any(|lag| lag.snapshots + lag.snapshots_sent > 0);

    // What each snapshot sets off would only come after the end of the run.
    let harms = plan.triggers().any(|event| matches!(event, Trigger::SnapshotTaken | Trigger::LogCompacted));
    if lag_needed_snapshot
        && !harms
        && let Some(bytes) = raft.snapshot_every
    {
        let more_bytes = bytes.saturating_mul(TENFOLD);
        let name = format!("a snapshot every {more_bytes} bytes");
        let cost = Cost::new(Burden::Work, "logs ten times as long");
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.raft.snapshot_every = Some(more_bytes));
    }
    if lag_needed_snapshot && let Some(bytes) = plan.cluster.raft.quirks.trailing_bytes {
        let more_bytes =
            bytes.max(raft.snapshot_every.map_or(0, NonZeroU32::get)).saturating_mul(TENFOLD.get());
        let name = format!("{more_bytes} bytes of the log kept behind each snapshot");
        let cost = Cost::new(Burden::Work, "longer logs");
        proposals.add(Kind::Setting, name, cost, |plan| {
            plan.cluster.raft.quirks.trailing_bytes = Some(more_bytes)
        });
    }

    // A transfer that is given up too soon never ends.
    if lag_needed_snapshot && let Some(timeout) = plan.cluster.raft.quirks.snapshot_timeout {
        let longer = timeout.saturating_mul(TENFOLD.get().into());
        let name = format!("a timeout of {longer} for sending a snapshot");
        let cost = Cost::new(Burden::Slight, "a transfer that hangs is noticed later");
        proposals
            .add(Kind::Setting, name, cost, |plan| plan.cluster.raft.quirks.snapshot_timeout = Some(longer));
    }
}

/// Proposes the next odd number of voters, which tolerates one more failure.
fn add_voters(plan: &Plan, suspects: &Suspects<'_>, proposals: &mut Proposals<'_>) {
    let voters = plan.cluster.voters;
    let down =
        suspects.nodes.iter().filter(|suspect| suspect.fault.is_some_and(|fault| fault.action.takes_down()));
    let down: NodeSet = down.map(|suspect| suspect.node).collect();

    // Two more machines are worth a try only if one failure too many took the quorum.
    let (more, machines) = match voters % 2 {
        0 if !suspects.nodes.is_empty() => (1, "one more machine"),
        1 if down.len() == voters.div_ceil(2) => (2, "two more machines"),
        _ => return,
    };
    if !plan.members_vary() {
        let name = format!("{} voters instead of {voters}", voters + more);
        let site = if plan.network.links.is_empty() { "" } else { ", at a new site with the default links" };
        let cost = Cost::new(Burden::Hardware, format!("{machines}{site}"));
        proposals.add(Kind::Setting, name, cost, |plan| plan.cluster.voters += more);
    }
}
