//! Duties towards clients: every member serves them, and a quorum goes on without the others.

use super::conditions::OPERATIONS;
use super::script::{Demand, DutyScenario, without};
use crate::script::faults::target_for;
use squall_core::ids::NodeSet;
use squall_core::plan::{Action, End, Event, Expectation, NodeState, Request, Settle, Shape, Span, Target};
use squall_core::replica::{Flow, ReadBy, Reads};
use squall_core::time::Duration;
use squall_language::adapters;
use std::num::NonZeroU64;

/// With more drift of the clocks, a lease may be too short for two reads.
const MOST_DRIFT_PPM: u32 = 200_000;

/// An announced commit reaches every member within this many delays.
const ANNOUNCEMENT_DELAYS: u64 = 8;

/// Each member is asked for a write and a read. Reads are answered in the way that the options say.
pub(super) fn serve(script: &mut DutyScenario<'_>) -> Demand {
    if script.one_in(2) {
        lose_a_read(script);
    }
    script.plan.settle = Some(Settle::at(script.now));
    let during = ask_every_member(script, script.rest.members.all());
    if script.conditions.claims_features() {
        expect_ways_of_reads(script, during);
    }
    Some("every member has to serve a write and a read")
}

/// A member is mute while it is asked for a read, too briefly for an election. Later reads must not wait for
/// the messages that were lost.
fn lose_a_read(script: &mut DutyScenario<'_>) {
    let Some(member) = script.choose(script.rest.members.all().iter()) else { return };
    let mute = Action::Mute(Target::Node(member));
    if !script.has_drawn(|drawn| matches!(drawn, Action::Mute(_) | Action::Partition(_))) {
        return;
    }

    let asked = script.now + script.conditions.delay();
    script.request(Request::get(asked, member, 0));
    script.step("silence", mute, script.conditions.delay().saturating_mul(10));
    script.now += script.patience;
}

/// Expects a write and two reads at each of these members to succeed. Returns the span of that.
pub(super) fn ask_every_member(script: &mut DutyScenario<'_>, members: NodeSet) -> Span {
    let from = script.now;

    // A leader may get its lease only for a read, so a second one follows within that lease.
    let pause = Duration::from_nanos(script.conditions.timeouts(1).nanos() / OPERATIONS);
    for member in members.iter() {
        for request in [Request::put, Request::get, Request::get] {
            script.now += pause;
            script.request(request(script.now, member, 0));
        }
    }
    let during = Span::Between(from, script.now + pause);
    script.expect_answers(during);

    // The last operation has ended before the next step begins.
    script.wait(2);
    Span::Between(from, script.now)
}

fn expect_ways_of_reads(script: &mut DutyScenario<'_>, during: Span) {
    // A leader that has tried to hand over may do without its lease for the rest of its term.
    let reads = script.plan.cluster.raft.reads;
    let keeps_lease = !script.rest.has_tried_transfer && reads.max_drift_ppm <= MOST_DRIFT_PPM;
    let at_leader = match reads.by {
        ReadBy::Index => Event::IndexRead,
        ReadBy::Lease if keeps_lease => Event::LeaseRead,
        ReadBy::Lease | ReadBy::Log | ReadBy::Local => return,
    };
    script.expect_event(at_leader, None, during);

    // The same node might have been elected earlier, in time for one of the transfers.
    if reads.by == ReadBy::Lease && script.plan.actions().any(Action::transfers) {
        script.assume_before(script.rest.elected, script.rest.leader, NodeState::Campaigning);
    }

    let others = without(script.rest.members.all(), script.rest.leader);
    for follower in others.iter().filter(|_| reads.at_followers) {
        script.expect_event(Event::FollowerRead, Some(follower), during);
    }
}

/// A minority gets a fault for good: any that a correct Raft with these options survives.
pub(super) fn outlive_fault(script: &mut DutyScenario<'_>) -> Demand {
    let members = script.rest.members;
    let minority = script.minority(members, members.voters);
    let target = Some(minority).filter(|nodes| !nodes.is_empty()).map(target_for)?;
    let mut faults = vec![
        Action::Crash(target),
        Action::Pause(target),
        Action::Mute(target),
        Action::Partition(Shape::Isolate(target)),
        Action::Clog(Shape::Isolate(target)),
    ];

    // A deaf follower campaigns for ever. A deaf leader keeps its followers, unless it steps down.
    let raft = &script.conditions.plan.cluster.raft;
    let hits_leader = minority.contains(script.rest.leader);
    if script.conditions.claims_features()
        && raft.pre_vote
        && (script.conditions.leaders_step_down() || !hits_leader)
    {
        faults.push(Action::Deaf(target));
    }

    // A leader may wait for its own disk, but for no single follower's.
    if !hits_leader {
        faults.push(Action::DiskStall(target));
    }

    // A profile that leaves a kind of fault out may be for software that can't stand it.
    faults.retain(|fault| script.has_drawn(|drawn| drawn.kind() == fault.kind()));
    let fault = script.choose(faults)?;
    script.go_on_despite(fault, minority);
    Some("a quorum has to go on committing while the other voters have a fault")
}

/// The leader commits while commands arrive far faster than followers can answer, so that appends are always
/// under way.
pub(super) fn commit_under_load(script: &mut DutyScenario<'_>) -> Demand {
    const REQUESTS_PER_DELAY: u64 = 6;
    const DELAYS: u64 = 60;

    // The harness of a Go package refuses commands while there is a backlog, so they would pause.
    if adapters::go_package_in(script.plan.cluster.implementation.name()).is_some() {
        return None;
    }

    // Other software may collect commands until its next heartbeat.
    let delay = script.conditions.delay();
    let length = match script.conditions.is_squalls_raft() {
        true => delay.saturating_mul(DELAYS),
        false => script.conditions.timeouts(1),
    };

    let mean = Duration::from_nanos(delay.nanos().div_ceil(REQUESTS_PER_DELAY));
    let flood = Action::Flood { target: Target::Node(script.rest.leader), mean, bytes: 8 };
    let during = script.step("load", flood, length);
    script.expect(Expectation::Progress { during });
    Some("its leader has to commit although new commands never pause")
}

/// With `announce_commits` no member waits for a heartbeat to learn of a commit.
pub(super) fn announce_commits(script: &mut DutyScenario<'_>) -> Demand {
    // A full window may hold entries back until the next heartbeat, and so may an election.
    let raft = &script.plan.cluster.raft;
    if !raft.announce_commits
        || raft.flow != Flow::default()
        || script.has_rivals()
        || !script.conditions.has_option("announce_commits")
    {
        return None;
    }

    // The run ends soon after a commit, most likely before the next heartbeat.
    let within = script.conditions.delay().saturating_mul(ANNOUNCEMENT_DELAYS);
    let leader = script.rest.leader;
    script.plan.settle = Some(Settle::at(script.now));
    script.now += script.patience;
    script.request(Request::put(script.now, leader, 0));
    script.now += within + script.conditions.delay().saturating_mul(4);
    script.expect(Expectation::NoLaggards { within });
    Some("every member has to learn of a commit at once, since the leader announces it")
}

/// With `read: Local` a node answers reads although it reaches no other.
pub(super) fn read_locally(script: &mut DutyScenario<'_>) -> Demand {
    // Profiles draw no local reads, since these waive linearizability.
    let has_sessions = script.plan.clients.as_ref()?.sessions.is_some();
    let voters = script.plan.cluster.members().voters;
    let node = script
        .choose(voters.iter())
        .filter(|_| script.conditions.has_option("read: Local") && !has_sessions)?;

    script.start_afresh();
    script.plan.cluster.raft.reads = Reads { by: ReadBy::Local, at_followers: true, max_drift_ppm: 0 };
    script.send_only_requests();
    script.begin("lasting", Action::Partition(Shape::Isolate(Target::All)), End::Never);
    script.wait(1);
    script.request(Request::get(script.now, node, 0));
    script.wait(2);

    script.expect_answers(Span::Run);
    Some("a node that is cut off has to answer a local read")
}

/// Without requests the nodes only exchange heartbeats. Software that keeps itself busy, for example with one
/// write to its disk after the other, takes many times as many events.
pub(super) fn stay_quiet(script: &mut DutyScenario<'_>) -> Demand {
    const IDLE_TIMEOUTS: u64 = 30;
    /// The events that each node may take for a heartbeat. Two are usual: the heartbeat and its answer.
    const EVENTS_PER_HEARTBEAT: u64 = 6;
    /// The events that each node may take in a timeout for its timers, and for the client's attempts.
    const EVENTS_PER_TIMEOUT: u64 = 30;

    // Other software may wake at each tick of its clock, and removed nodes may campaign for ever.
    if !script.conditions.is_squalls_raft() || !script.former_members().is_empty() {
        return None;
    }
    let length = script.conditions.timeouts(IDLE_TIMEOUTS);
    script.idle_for(length);
    script.now += length;

    let heartbeats = length.nanos() / script.plan.cluster.raft.heartbeat.nanos().max(1);
    let of_each_node = EVENTS_PER_HEARTBEAT * heartbeats + EVENTS_PER_TIMEOUT * IDLE_TIMEOUTS;
    let of_all_nodes = of_each_node * u64::from(script.plan.cluster.nodes());
    script.most_events = NonZeroU64::new(script.rest.events + of_all_nodes);
    Some("its nodes must do little more than exchange heartbeats while no request arrives")
}
