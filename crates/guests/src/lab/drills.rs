//! Drills: runs on a reliable network, in which the course's deadlines and limits apply.
//!
//! Random `storms` show whether a solution is safe, and whether it recovers in the end. The course demands
//! more: a leader and agreement *while* servers are away, and few RPCs. A drill brings about what its tests
//! bring about, and `progress` and `limits` judge it.
//!
//! Nobody knows beforehand which server leads, so every server is given commands, as in the course.

use super::faults::{add_fault, cut_off, end_of, remove_faults_from};
use super::progress::AGREEMENT_WITHIN;
use squall_core::ids::{NodeId, NodeSet};
use squall_core::plan::{Action, End, Plan, Request, Target};
use squall_core::rng::{Distribution, Expansion, Rate, below};
use squall_core::time::{Duration, Time};
use squall_system::lab::Part;
use std::num::NonZeroU32;
use std::ops::Range;

/// The commands of [`Drill::Counted`]: one, ten one after the other, and twelve at once. Then it is idle.
/// Each group has two seconds to itself, so that no later command helps it through.
pub(super) const FIRST_COMMAND: Time = at(5_000);
pub(super) const IN_TURN: Range<Time> = at(7_000)..at(9_500);
pub(super) const AT_ONCE: Time = at(11_500);
pub(super) const IDLE: Range<Time> = at(13_500)..at(14_500);
pub(super) const COMMANDS_IN_TURN: u64 = 10;
pub(super) const COMMANDS_AT_ONCE: u64 = 12;

/// The time between the commands in turn, which no usual period of heartbeats divides. Otherwise each command
/// might meet a heartbeat that carries it again, while in the course only a few do.
const BETWEEN_TURNS: Duration = Duration::from_millis(239);

/// The length of the other drills without faults.
const FAULTLESS: Duration = Duration::from_secs(12);

/// The commands of [`Drill::LongLog`]: bursts as in the course, and enough to exceed its limit on the state.
const BURSTS: u64 = 43;
const BURST: usize = 7;
const TIME_OF_BURSTS: Range<Time> = at(3_000)..at(11_000);

/// The course of [`Drill::Backlog`]. The first leader is cut off, and both it and its successor get commands.
/// The successor is cut off just before the first leader is back, so that it can't repair that one's log.
const FIRST_LEADER_AWAY: Range<Time> = at(3_000)..at(8_000);
const TIME_OF_BACKLOG: Range<Time> = at(5_000)..at(7_500);
const SECOND_LEADER_LEAVES: Time = at(7_900);

/// The length of a phase in which the same servers are away. Most solutions have an election in that time.
const PHASE: Duration = Duration::from_millis(2_500);
const PHASES: u64 = 4;

/// The usual time between two commands for one server.
const BETWEEN_COMMANDS: Duration = Duration::from_millis(300);

/// The bytes of ten commands. The course's service takes a snapshot after that many.
const TEN_COMMANDS: u32 = 350;

/// What a drill brings about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Drill {
    /// Three servers without faults, whose elections and RPCs are counted.
    Counted,
    /// Three servers without faults get many commands, and their saved state is measured.
    LongLog,
    /// In each phase other servers are cut off or down, out of this many.
    Away(u32),
    /// A leader that is cut off gets this many commands, and a later leader has to replace them.
    Backlog(u64),
}

impl Drill {
    /// The drills of a part, in their order.
    pub(super) const fn of(part: Part) -> &'static [Self] {
        match part {
            Part::Elections => &[Self::Counted, Self::Away(3), Self::Away(7), Self::Away(3)],
            Part::Log => &[Self::Counted, Self::Away(3), Self::Backlog(50), Self::Away(5)],
            Part::Persistence => &[Self::Away(3), Self::Away(5), Self::Backlog(200), Self::Away(5)],
            _ => &[Self::LongLog, Self::Away(3), Self::Away(3), Self::Away(5)],
        }
    }

    /// Whether it counts elections, RPCs or bytes, and so must not end early once the servers agree.
    pub(super) const fn is_measured(self) -> bool {
        matches!(self, Self::Counted | Self::LongLog)
    }

    /// Its plan. `storm` is the random run of the same part and seed.
    pub(super) fn plan(self, part: Part, storm: Plan) -> Plan {
        let mut plan = reliable(storm);
        match self {
            // The part `elections` has no commands.
            Self::Counted if plan.clients.is_none() => plan.duration = FAULTLESS,
            Self::Counted => {
                plan.duration = IDLE.end.since(Time::ZERO);
                give(&mut plan, [FIRST_COMMAND]);
                give(&mut plan, turns());
                give(&mut plan, (0..COMMANDS_AT_ONCE).map(|_| AT_ONCE));
            }
            Self::LongLog => {
                plan.duration = FAULTLESS;
                let bursts = evenly(TIME_OF_BURSTS, BURSTS);
                give(&mut plan, bursts.flat_map(|time| [time; BURST]));
            }
            Self::Away(servers) => {
                plan.cluster.voters = servers;
                add_phases(&mut plan, part);
            }
            Self::Backlog(commands) => add_backlog(&mut plan, commands, part),
        }

        plan.change_clients(|clients| clients.requests.sort_by_key(|request| request.at));
        plan
    }
}

/// A random run without its faults and its random commands, on a network as fast as the course's.
pub(super) fn reliable(mut plan: Plan) -> Plan {
    plan.cluster.voters = 3;
    plan.cluster.disk.flush = Distribution::Constant(Duration::ZERO);
    if plan.cluster.raft.snapshot_every.is_some() {
        plan.cluster.raft.snapshot_every = NonZeroU32::new(TEN_COMMANDS);
    }

    // Nothing is lost. The course's tester calls `Start` directly, so commands take no time to arrive.
    plan.storms.clear();
    plan.settle = None;
    plan.network.default.latency =
        Distribution::Uniform(Duration::from_micros(100), Duration::from_micros(400));
    plan.network.default.loss = Rate::ZERO;
    plan.network.clients.latency = Distribution::Constant(Duration::ZERO);
    plan.network.clients.loss = Rate::ZERO;

    // One client sends the scripted commands and no others, and never repeats one.
    if let Some(clients) = &mut plan.clients {
        clients.count = 1;
        clients.backoff.attempts = NonZeroU32::new(1);
        clients.only_requests = true;
    }
    plan
}

/// Lets the whole cluster run for a phase, then takes other servers away in each, and then gives all back.
fn add_phases(plan: &mut Plan, part: Part) {
    let mut luck = Expansion::new(plan.seed);
    let mut start = Time::ZERO + PHASE;
    for _ in 0..PHASES {
        add_phase(plan, start..start + PHASE, part, &mut luck);
        start += PHASE;
    }

    plan.duration = (start + AGREEMENT_WITHIN).since(Time::ZERO);
    give_steadily(plan, Time::ZERO);
}

/// Takes some servers away for this span.
fn add_phase(plan: &mut Plan, span: Range<Time>, part: Part, luck: &mut Expansion) {
    // Once a solution saves its state, two phases in three crash their servers. The others cut them off.
    let crashes = part >= Part::Persistence && below(luck.word(), 3) > 0;
    let away = |target| if crashes { Action::Crash(target) } else { cut_off(target) };

    // In seven phases of eight, as many are away as the cluster can bear: in four with the leader, and in
    // three only random servers. The eighth leaves no majority.
    let servers = plan.cluster.voters;
    let bearable = (servers - 1) / 2;
    let (takes_leader, random_servers) = match below(luck.word(), 8) {
        0..=3 => (true, bearable - 1),
        4..=6 => (false, bearable),
        _ => (true, servers - 1),
    };

    if takes_leader {
        add_fault(plan, span.clone(), away(Target::Leader));
    }
    if random_servers > 0 {
        add_fault(plan, span, away(Target::Nodes(some_nodes(random_servers, servers, luck))));
    }
}

/// Cuts the leader off while it and its successor get commands. Then the two change places.
fn add_backlog(plan: &mut Plan, commands: u64, part: Part) {
    if part >= Part::Persistence {
        // The course needs quick backing up most where each request takes up to 27 ms.
        plan.network.default.latency =
            Distribution::Uniform(Duration::from_millis(1), Duration::from_millis(25));
    }

    // The second leader stays away beyond the end, so the others have to agree without it.
    let end = FIRST_LEADER_AWAY.end + AGREEMENT_WITHIN;
    add_fault(plan, FIRST_LEADER_AWAY, cut_off(Target::Leader));
    add_fault(plan, SECOND_LEADER_LEAVES..end + PHASE, cut_off(Target::Leader));

    plan.duration = end.since(Time::ZERO);
    give(plan, evenly(TIME_OF_BACKLOG, commands));
    give_steadily(plan, Time::ZERO);
}

/// A copy of `script` in which the faults of `period` never end, so that the course's deadlines can pass.
///
/// Say n1 was cut off from 5 s to 7.5 s, and the others committed nothing in that time. In the copy n1 stays
/// cut off, and the run ends at 15 s.
pub(super) fn prolonged(script: &Plan, period: &Range<Time>) -> Plan {
    let mut plan = script.clone();
    plan.duration = (period.start + AGREEMENT_WITHIN).since(Time::ZERO);

    // The faults of the period stay for good, and no later one begins.
    remove_faults_from(&mut plan, period.end);
    for fault in &mut plan.faults {
        if end_of(fault).is_none_or(|end| end >= period.end) {
            fault.end = End::Never;
        }
    }

    // The cluster can reach agreement only if commands keep coming.
    plan.change_clients(|clients| clients.requests.retain(|request| request.at < period.end));
    give_steadily(&mut plan, period.end);
    plan
}

/// `count` different nodes, drawn at random from the first `servers`.
fn some_nodes(count: u32, servers: u32, luck: &mut Expansion) -> NodeSet {
    assert!(count <= servers, "a drill takes away no more servers than it has");

    let mut nodes = NodeSet::default();
    while nodes.len() < count {
        nodes.insert(NodeId(1 + below(luck.word(), servers.into()) as u32));
    }
    nodes
}

/// Gives each server a command at each of these times, if the part has commands.
fn give(plan: &mut Plan, times: impl IntoIterator<Item = Time>) {
    let Some(clients) = &mut plan.clients else { return };
    for time in times {
        let servers = (1..=plan.cluster.voters).map(NodeId);
        clients.requests.extend(servers.map(|server| Request::put(time, server, 0)));
    }
}

/// Gives commands from after this time to the end of the run.
fn give_steadily(plan: &mut Plan, after: Time) {
    let end = Time::ZERO + plan.duration;
    let times = (1..).map(|number| after + BETWEEN_COMMANDS.saturating_mul(number));
    give(plan, times.take_while(|time| *time < end));
}

/// The times of the commands that come one after the other.
fn turns() -> impl Iterator<Item = Time> {
    (0..COMMANDS_IN_TURN).map(|number| IN_TURN.start + BETWEEN_TURNS.saturating_mul(number))
}

/// `count` times with equal gaps. The first is the start of the span, and the last is a gap before its end.
fn evenly(span: Range<Time>, count: u64) -> impl Iterator<Item = Time> {
    let gap = Duration::from_nanos(span.end.since(span.start).nanos() / count);
    (0..count).map(move |number| span.start + gap.saturating_mul(number))
}

/// The time that is this many milliseconds into a run.
const fn at(milliseconds: u64) -> Time {
    Time::from_nanos(milliseconds * 1_000_000)
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn no_two_commands_in_turn_come_at_the_same_moment_between_heartbeats() {
        assert!(turns().all(|time| IN_TURN.contains(&time)));
        for period in (10..=300).step_by(5).map(Duration::from_millis) {
            let phases: BTreeSet<u64> = turns().map(|time| time.nanos() % period.nanos()).collect();
            assert_eq!(phases.len() as u64, COMMANDS_IN_TURN, "heartbeats every {period}");
        }
    }
}
