//! Duties about logs: they are compacted, and a member that has missed much still catches up.

use super::conditions::OPERATIONS;
use super::script::{Demand, DutyScenario, without};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{
    Action, Core, End, Event, Expectation, Link, NodeState, Shape, Span, Start, Target, Trigger,
};
use squall_core::replica::{Options, StateCosts, Traffic};
use squall_core::rng::{Distribution, Rate};
use squall_core::time::Duration;
use std::num::{NonZeroU32, NonZeroU64};

/// A log that is compacted about every ten entries never has this many.
const LONG_LOG: u32 = 60;

/// A member that is away for this many election timeouts misses dozens of entries.
const ABSENCE: u64 = 16;

/// A leader may give a snapshot up for a member that is silent for this many heartbeats.
const LONG_SILENCE: u64 = 80;

/// On a slow link each message takes this many of the usual delays, which is a fifth of the longest timeout.
const SLOW_LINK: u64 = 40;

/// The election timeouts that a snapshot of some dozen chunks takes on that link, with time to spare.
const SLOW_SNAPSHOT: u64 = 30;

/// Nodes go on taking snapshots, and their logs stay short.
pub(super) fn compact(script: &mut DutyScenario<'_>) -> Demand {
    script.plan.cluster.raft.snapshot_every?;

    // About half of the operations write, so an uncompacted log gets too long in this time.
    script.wait(3 * u64::from(LONG_LOG) / OPERATIONS);
    script.now += script.patience;
    script.settle(Core::All);
    script.expect_event(Event::SnapshotTaken, None, Span::Settle);

    // Other software may keep any number of entries behind a snapshot.
    if !script.conditions.is_guest() {
        expect_short_logs(script, script.rest.members.all(), Span::Settle);
    }

    // A member that keeps up needs no snapshot of its leader.
    if script.conditions.is_squalls_raft() {
        script.expect_none(Event::SnapshotInstalled, Span::Settle);
    }
    Some("its nodes have to take snapshots, and compact their logs")
}

fn expect_short_logs(script: &mut DutyScenario<'_>, nodes: NodeSet, during: Span) {
    script.expect(Expectation::InState {
        state: NodeState::LogLength(LONG_LOG),
        nodes: Some(nodes).filter(|nodes| *nodes != script.nodes()),
        at_least: None,
        at_most: Some(0),
        lasting: None,
        during,
    });
}

/// A node that takes no snapshots by itself takes exactly one for an operator.
pub(super) fn take_snapshot(script: &mut DutyScenario<'_>) -> Demand {
    if !script.conditions.offers("TakeSnapshot") || script.plan.cluster.raft.snapshot_every.is_some() {
        return None;
    }
    let node = script.choose(script.rest.members.all().iter())?;
    script.wait(3 * u64::from(LONG_LOG) / OPERATIONS);

    let timeout = script.conditions.timeouts(1);
    let during = script.step("order", Action::TakeSnapshot(Target::Node(node)), timeout);
    let (node, once) = (Some(node), Some(1));
    script.expect(Expectation::Count {
        node,
        event: Event::SnapshotTaken,
        at_least: once,
        at_most: once,
        during,
    });

    let after = Span::Between(script.now, script.now + timeout);
    script.wait(1);
    expect_short_logs(script, node.into_iter().collect(), after);
    Some("a node has to take a snapshot at an operator's request, and compact its log")
}

/// A member returns after a long absence, and catches up although that is interrupted.
pub(super) fn catch_up(script: &mut DutyScenario<'_>) -> Demand {
    let member = script.needless_member()?;
    let may_be_slow = script.conditions.is_squalls_raft()
        || script.conditions.claims_features() && script.plan.cluster.raft.snapshot_every.is_some();
    let has_slow_snapshot = may_be_slow && script.one_in(3);
    if has_slow_snapshot {
        begin_slow_snapshot(script, member);
    }
    go_away(script, member)?;

    let traffic = match script.plan.cluster.raft.snapshot_every {
        Some(_) => Traffic::Snapshots,
        None => Traffic::Entries,
    };
    let long_silence = script.plan.cluster.raft.heartbeat.saturating_mul(LONG_SILENCE);
    let length = script.choose([script.conditions.timeouts(1), long_silence])?;
    let interruption = if script.conditions.offers("TakeSnapshot") && script.one_in(4) {
        Action::TakeSnapshot(Target::Node(member))
    } else {
        absence(script, member)?
    };
    script.strike_at(Trigger::Sent(traffic), interruption, script.now + length);
    script.now += length;

    // A slow snapshot may have begun late.
    if has_slow_snapshot {
        script.wait(ABSENCE);
    }
    script.recover();
    Some("a member that was away has to catch up, also if that is interrupted")
}

/// A member gets a snapshot over a link that is so slow that the leader takes later ones meanwhile.
pub(super) fn catch_up_slowly(script: &mut DutyScenario<'_>) -> Demand {
    script.plan.cluster.raft.snapshot_every?;
    let member = script.needless_member()?;
    if script.one_in(2) {
        lose_another_member(script, member);
    }
    go_away(script, member)?;

    // The client may have written little, and a leader may keep any number of entries behind its snapshot.
    script.assume_before(script.now, member, NodeState::NeedsSnapshot);

    let by = Distribution::Constant(script.conditions.delay().saturating_mul(SLOW_LINK));
    let slow_link = Action::Delay { links: Shape::Isolate(Target::Node(member)), by };
    let during = script.begin("slow-link", slow_link, End::Never);
    script.expect_event(Event::SnapshotInstalled, Some(member), during);

    // The link may be too slow for other software even if no later snapshot comes.
    let is_fast_enough = script.passes_control(|control| {
        control.idle_for(control.conditions.timeouts(SLOW_SNAPSHOT));
        control.wait(SLOW_SNAPSHOT);
    });
    script.wait(SLOW_SNAPSHOT);
    script.now += script.patience;
    is_fast_enough.then_some("a member has to get a snapshot, although the leader takes later ones meanwhile")
}

/// A member gets a large snapshot over a link that duplicates messages, and takes several heartbeats for each
/// chunk. Chunks that are sent again too soon would fill it.
pub(super) fn catch_up_narrowly(script: &mut DutyScenario<'_>) -> Demand {
    const CHUNKS: u64 = 40;
    const CHUNK_BYTES: NonZeroU32 = NonZeroU32::new(2000).expect("above 0");
    /// The time for a chunk. An election timeout lasts for eight chunks or more.
    const CHUNK_DELAYS: u64 = 12;
    /// The transfer may take this many times as long as its chunks.
    const LEEWAY: u64 = 3;

    // Only Squall's Raft can pretend to have a large snapshot.
    script.conditions.is_squalls_raft().then_some(())?;
    let leader = script.start_afresh_under_leader()?;
    let members = script.plan.cluster.members();
    let others = without(members.all(), leader);
    let member =
        script.choose(others.iter().filter(|node| members.is_quorum(without(members.all(), *node))))?;

    let delay = script.conditions.delay();
    let raft = &mut script.plan.cluster.raft;
    (raft.heartbeat, raft.pre_vote) = (delay.saturating_mul(CHUNK_DELAYS / 4), true);
    (raft.snapshot_every, raft.snapshot_chunk) = (NonZeroU32::new(1 << 20), CHUNK_BYTES);
    script.plan.cluster.raft.quirks.trailing_bytes = Some(0);
    script.plan.cluster.raft.quirks.snapshot_bytes = Some(CHUNKS * u64::from(CHUNK_BYTES.get()));

    let chunk_time = delay.saturating_mul(CHUNK_DELAYS);
    let bandwidth = NonZeroU64::new(u64::from(CHUNK_BYTES.get()) * 1_000_000_000 / chunk_time.nanos());
    let link = script.plan.network.default.clone();
    script.plan.network.links.push((leader, member, Link { bandwidth, ..link.clone() }));
    script.plan.network.links.push((member, leader, Link { duplicate: Rate::ONE, ..link }));

    let timeout = script.conditions.timeouts(1);
    script.begin("absence", Action::Crash(Target::Node(member)), End::For(timeout.saturating_mul(2)));
    script.wait(1);
    script.step("order", Action::TakeSnapshot(Target::Node(leader)), timeout);

    // Other chunks restart the transfer once, and other settings never.
    let (from, length) = (script.now, chunk_time.saturating_mul(CHUNKS * LEEWAY));
    if script.one_in(3) {
        script.configure_needlessly(length);
    } else if script.one_in(2) {
        let snapshot_chunk = CHUNK_BYTES.saturating_add(CHUNK_BYTES.get());
        let options = Options { snapshot_chunk, ..script.plan.cluster.raft.clone() };
        let order = script.configure(vec!["snapshot_chunk"], options);
        script.add_fault(
            "order",
            Start::At(from + chunk_time.saturating_mul(CHUNKS * 2 / 3)),
            End::Never,
            order,
        );
    }
    script.now += length;
    script.expect_event(Event::SnapshotInstalled, Some(member), Span::Between(from, script.now));
    Some("a member has to get a snapshot over a narrow link, which copies of its chunks must not fill")
}

/// Lets a member that the cluster can spare, besides `absent`, crash for good while it gets a snapshot. The
/// leader has to give that snapshot up, or it could keep no other one for `absent`.
fn lose_another_member(script: &mut DutyScenario<'_>, absent: NodeId) {
    let members = script.rest.members;
    let present = without(members.all(), absent);
    let followers = without(present, script.rest.leader);
    let needless = followers.iter().filter(|node| members.is_quorum(without(present, *node)));
    let Some(lost) = script.choose(needless) else { return };

    let crash = Action::Crash(Target::Node(lost));
    script.step("absence", crash.clone(), script.conditions.timeouts(ABSENCE));

    let start = script.at_next(Trigger::Sent(Traffic::Snapshots), Duration::ZERO);
    script.add_fault("lasting", start, End::Never, crash);
    script.now += script.plan.cluster.raft.heartbeat.saturating_mul(LONG_SILENCE);
}

/// Lets a member begin a snapshot of its own, which it is still taking when it returns from its absence.
fn begin_slow_snapshot(script: &mut DutyScenario<'_>, member: NodeId) {
    const UNTIL_DUE: u64 = 4;

    // The leader's snapshot has time to arrive first.
    let save = script.conditions.timeouts(UNTIL_DUE + ABSENCE + ABSENCE / 2);
    let costs = StateCosts { save, ..StateCosts::default() };
    script.begin(
        "slow-state",
        Action::SlowStateMachine { target: Target::Node(member), costs },
        End::For(save),
    );
    script.wait(UNTIL_DUE);
}

/// Keeps a member away until it has missed more entries than a compacted log keeps.
fn go_away(script: &mut DutyScenario<'_>, member: NodeId) -> Option<()> {
    let fault = absence(script, member)?;
    script.step("absence", fault, script.conditions.timeouts(ABSENCE));
    Some(())
}

/// A fault that keeps a member away, of a kind that the plan has drawn.
fn absence(script: &mut DutyScenario<'_>, member: NodeId) -> Option<Action> {
    let target = Target::Node(member);
    let mut faults = vec![Action::Crash(target), Action::Partition(Shape::Isolate(target))];
    faults.retain(|fault| script.has_drawn(|drawn| drawn.kind() == fault.kind()));
    script.choose(faults)
}
