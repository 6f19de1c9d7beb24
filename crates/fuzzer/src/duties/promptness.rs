//! The duty to act at once: without lost messages, no step of Raft has to wait for a timer.
//!
//! The next heartbeat repairs many a forgotten step, so that it costs only time and no other run shows it.
//! Here the timers outlast the run. Other software may lawfully send only at its ticks, and is not asked.

use super::members::expect_none_in;
use super::script::{Demand, DutyScenario, without};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, End, Event, Expectation, NodeState, Request, Shape, Span, Target};
use squall_core::replica::{Flow, ReadBy};
use squall_core::time::Duration;
use std::num::NonZeroU32;

/// The heartbeat, in the election timeouts of other duties. All steps together take fewer.
const HEARTBEAT_TIMEOUTS: u64 = 50;

/// Requests in a burst. The later ones arrive while the first is under way.
const BURST: u32 = 3;

/// The entries that an absent member misses. One round trip for each would take longer than it gets.
const MISSED_ENTRIES: u64 = 400;

/// A window that holds all missed entries.
const WIDE_WINDOW: u32 = 1024;

/// A new cluster elects a leader, serves, repairs a log, promotes a learner and hands over, all before its
/// first heartbeat.
pub(super) fn act_without_timers(script: &mut DutyScenario<'_>) -> Demand {
    script.conditions.is_squalls_raft().then_some(())?;
    let leader = script.start_afresh_under_leader()?;
    let window = script.choose([0, 1, WIDE_WINDOW]).and_then(NonZeroU32::new);
    stop_timers(script, window)?;

    // Followers that answer after the quorum learn of the first commit only with the next entry.
    script.wait(1);
    expect_none_in(script, NodeState::Starting, [leader].into_iter().collect());

    let members = script.plan.cluster.members();
    for member in members.all().iter() {
        serve_bursts(script, member, leader);
    }

    // Only a heartbeat can empty a window that is full of lost appends.
    let others = without(members.all(), leader);
    let needless = others.iter().filter(|node| members.is_quorum(without(members.all(), *node)));
    if let Some(absent) = script.choose(needless).filter(|_| window != NonZeroU32::new(1)) {
        catch_up_at_next_write(script, absent, leader);
    }

    if let Some(learner) = script.choose(members.learners.iter()) {
        let during =
            script.step("change", Action::Promote(Target::Node(learner)), script.conditions.timeouts(1));
        script.expect_event(Event::ChangeDone, Some(leader), during);
    }

    if let Some(successor) = script.choose(without(members.voters, leader).iter()) {
        let transfer = Action::Transfer(Target::Node(successor));
        let during = script.step("transfer", transfer, script.conditions.timeouts(1));
        script.expect_event(Event::LeaderElected, Some(successor), during);
    }
    Some("no step may wait for a heartbeat, unless a message was lost")
}

/// Makes the timers outlast the run, and removes all reasons to wait for them.
fn stop_timers(script: &mut DutyScenario<'_>, window: Option<NonZeroU32>) -> Option<()> {
    let heartbeat = script.conditions.timeouts(HEARTBEAT_TIMEOUTS);
    let raft = &mut script.plan.cluster.raft;
    raft.heartbeat = heartbeat;
    raft.election_timeout = (heartbeat.saturating_mul(4), heartbeat.saturating_mul(8));
    raft.announce_commits = true;

    // Either one append carries all missed entries, or the window has room for one append each.
    raft.flow = Flow { max_inflight: window, ..Flow::default() };
    raft.max_batch_bytes = if window.is_some() { 1 } else { 1 << 16 };

    let clients = script.plan.clients.as_mut()?;
    (clients.count, clients.sessions) = (BURST, None);
    Some(())
}

/// A member gets a burst of writes, and then one of reads.
fn serve_bursts(script: &mut DutyScenario<'_>, member: NodeId, leader: NodeId) {
    let gap = Duration::from_nanos(script.conditions.delay().nanos() / 2);
    let from = script.now;
    for request in [Request::put, Request::get] {
        for _ in 0..BURST {
            script.now += gap;
            script.request(request(script.now, member, 0));
        }
        script.wait(2);
    }
    let during = Span::Between(from, script.now);
    script.expect_answers(during);

    // The reads that arrive during a round share the next one (thesis, section 6.4). The round of a sole
    // voter takes no time.
    let cluster = &script.plan.cluster;
    if member == leader && cluster.raft.reads.by == ReadBy::Index && cluster.members().voters.len() > 1 {
        let (node, at_least, at_most) = (Some(leader), None, Some(2));
        script.expect(Expectation::Count { node, event: Event::ReadRound, at_least, at_most, during });
    }
}

/// A member misses many entries. The next append shows that, and it gets them all.
fn catch_up_at_next_write(script: &mut DutyScenario<'_>, absent: NodeId, leader: NodeId) {
    let timeout = script.conditions.timeouts(1);
    let mean = Duration::from_nanos(timeout.nanos().div_ceil(MISSED_ENTRIES));
    let absence = Action::Partition(Shape::Isolate(Target::Node(absent)));
    script.begin("absence", absence, End::For(timeout.saturating_mul(2)));
    script.step("load", Action::Flood { target: Target::Node(leader), mean, bytes: 8 }, timeout);
    script.wait(2);

    script.request(Request::put(script.now, leader, 0));
    script.wait(2);
    expect_none_in(script, NodeState::Behind(2), [absent].into_iter().collect());
}
