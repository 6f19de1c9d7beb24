//! Measures that an operator can take against outages: the same plan with one thing changed.

use super::Setting;
use crate::report::{Outage, Report};
use squall_core::ids::NodeId;
use squall_core::plan::{Action, Breaker, End, Fault, Lanes, Plan, Sessions, Start, Target};
use squall_core::replica::{Flow, Options};
use squall_core::rng::Rate;
use squall_core::time::{Duration, Time};
use squall_language::scenario;
use std::num::NonZeroU32;

/// Something that an operator can change.
#[derive(Clone, Debug)]
pub struct Measure {
    /// Its description, to follow "with".
    pub name: String,
    /// The plan with it.
    pub plan: Plan,
}

/// Everything that can be tried against the outages of this run.
pub fn measures(plan: &Plan, report: &Report) -> Vec<Measure> {
    valid(plan, |add| {
        protocol(plan, add);
        timers(plan, add);
        around(plan, add);
        by_hand(plan, report, add);
    })
}

/// The options of the protocol that can be switched on, the fewest first.
pub fn other_options(plan: &Plan) -> Vec<Measure> {
    valid(plan, |add| protocol(plan, add))
}

/// Timers near the present ones, and last those that are best without the scenario's faults.
pub fn other_timers(plan: &Plan, calm: Option<Setting>) -> Vec<Measure> {
    valid(plan, |add| {
        timers(plan, add);
        if let Some(setting @ Setting { least, most, heartbeat }) = calm {
            let name = format!("election timeouts from {least} to {most} and a heartbeat every {heartbeat}");
            add(name, &|plan| *plan = setting.put(plan.clone()));
        }
    })
}

type Add<'a> = &'a mut dyn FnMut(String, &dyn Fn(&mut Plan));

/// The measures that `propose` adds, as far as they make valid scenarios.
fn valid(plan: &Plan, propose: impl FnOnce(Add<'_>)) -> Vec<Measure> {
    let mut all = Vec::new();
    propose(&mut |name, change| {
        let mut plan = plan.clone();
        change(&mut plan);
        if scenario::read(&scenario::write(&plan)).is_ok() {
            all.push(Measure { name, plan });
        }
    });
    all
}

/// Options of the protocol. Some partial partitions need several at once.
fn protocol(plan: &Plan, add: Add<'_>) {
    type Switch = fn(&mut Options) -> &mut bool;
    let all: [(&str, Switch); 3] = [
        ("pre-vote", |raft| &mut raft.pre_vote),
        ("check-quorum", |raft| &mut raft.check_quorum),
        ("leader stickiness", |raft| &mut raft.sticky),
    ];
    let off: Vec<_> =
        all.into_iter().filter(|(_, switch)| !*switch(&mut plan.cluster.raft.clone())).collect();
    for some in off.chunks(1).chain((2..=off.len()).map(|count| &off[..count])) {
        let names: Vec<&str> = some.iter().map(|(name, _)| *name).collect();
        add(names.join(" + "), &|plan| {
            some.iter().for_each(|(_, switch)| *switch(&mut plan.cluster.raft) = true)
        });
    }
}

/// Other timers.
fn timers(plan: &Plan, add: Add<'_>) {
    let raft = &plan.cluster.raft;
    let (least, most) = raft.election_timeout;
    let part = |time: Duration, part: u64| Duration::from_nanos((time.nanos() / part).max(1));
    for (least, most) in [
        (part(least, 2), part(most, 2)),
        (least.saturating_mul(2), most.saturating_mul(2)),
        (least.saturating_mul(5), most.saturating_mul(5)),
    ] {
        // Timers that run out between heartbeats help nobody.
        if least > raft.heartbeat {
            add(format!("election timeouts from {least} to {most}"), &|plan| {
                plan.cluster.raft.election_timeout = (least, most);
            });
        }
    }
    let heartbeat = part(raft.heartbeat, 2);
    add(format!("a heartbeat every {heartbeat}"), &|plan| plan.cluster.raft.heartbeat = heartbeat);
}

/// Settings around the protocol: inboxes, circuit breakers, clients.
fn around(plan: &Plan, add: Add<'_>) {
    let cluster = &plan.cluster;
    if cluster.cpu.costs() {
        if cluster.cpu.lanes == Lanes::One {
            add("messages between servers served before those of clients".into(), &|plan| {
                plan.cluster.cpu.lanes = Lanes::Two;
            });
        }
        let inbox = cluster.cpu.inbox.saturating_mul(NonZeroU32::new(10).expect("not 0"));
        add(format!("room for {inbox} messages in each inbox"), &|plan| plan.cluster.cpu.inbox = inbox);
    }
    let unlimited = Flow { max_early_bytes: cluster.raft.flow.max_early_bytes, ..Flow::default() };
    if cluster.raft.flow != unlimited {
        add("no limit to the entries in flight".into(), &|plan| plan.cluster.raft.flow = unlimited);
    }
    if cluster.breaker.is_none() {
        let open_at = Rate::new(0.5).expect("a share");
        let cool_down = cluster.raft.election_timeout.1;
        add("circuit breakers between servers".into(), &|plan| {
            plan.cluster.breaker = Some(Breaker { window: 10, open_at, cool_down, probes: 1 });
        });
    }
    let soon = cluster.raft.election_timeout.0;
    let waits = plan.clients.as_ref().filter(|clients| clients.retry_after.unwrap_or(clients.timeout) > soon);
    if waits.is_some() {
        add(format!("client sessions and retries after {soon}"), &|plan| {
            if let Some(clients) = &mut plan.clients {
                clients.retry_after = Some(soon);
                clients.sessions.get_or_insert(Sessions { most: 1_000 });
            }
        });
    }
}

/// Manual measures during an outage: transfer the leadership, or remove a member.
fn by_hand(plan: &Plan, report: &Report, add: Add<'_>) {
    let (least, most) = plan.cluster.raft.election_timeout;
    let once = |at: Time, action: Action| Fault {
        id: None,
        start: Start::At(at),
        spread: Duration::ZERO,
        end: End::Never,
        action,
    };
    let end = Time::ZERO + plan.duration;
    let slow = report.outages.iter().filter(|outage| outage.leader.is_some()).max_by_key(|it| it.length);
    if let Some(Outage { from, leader: Some(leader), .. }) = slow {
        let at = rounded(*from + most);
        let successor = (1..=plan.cluster.voters).map(NodeId).find(|node| node != leader);
        if let Some(successor) = successor.filter(|_| at < end) {
            add(format!("the leadership handed over to {successor} at {at}"), &|plan| {
                plan.faults.push(once(at, Action::Transfer(Target::Node(successor))));
            });
        }
    }
    // A server that has deposed a leader may do so again, and one that lags may hold the others up.
    let deposer =
        report.elections.iter().find_map(|it| Some((it.why.deposed_by?.0, it.from + it.vacant + least)));
    let slowest = report.lags.iter().max_by_key(|lag| lag.entries).map(|lag| (lag.node, lag.from + most));
    let slowest = slowest.filter(|(node, _)| deposer.is_none_or(|(deposer, _)| deposer != *node));
    for (node, at) in deposer.into_iter().chain(slowest).map(|(node, at)| (node, rounded(at))) {
        if plan.cluster.voters > 2 && at < end {
            add(format!("{node} taken out of the cluster at {at}"), &|plan| {
                plan.faults.push(once(at, Action::Remove(Target::Node(node))));
            });
        }
    }
}

/// The next whole tenth of a second: nobody acts to the nanosecond.
fn rounded(time: Time) -> Time {
    const TENTH: u64 = 100_000_000;
    Time::from_nanos(time.nanos().div_ceil(TENTH).saturating_mul(TENTH))
}
