//! Drills: runs on a reliable network, in which the course's deadlines and limits apply.
//!
//! Random `storms` show whether a solution is safe, and whether it recovers in the end. The course demands
//! more: a leader and agreement *while* servers are away, and few RPCs. A drill brings about what its tests
//! bring about, and `progress` and `limits` judge it.
//!
//! Nobody knows beforehand which server leads, so every server is given commands, as in the course.

use squall::cli::lab::Part;
use squall::ids::{NodeId, NodeSet};
use squall::plan::{Action, End, Fault, Plan, Request, Shape, Start, Target};
use squall::rng::{Distribution, Expansion, Rate, below};
use squall::time::{Duration, Time};
use std::num::NonZeroU32;
use std::ops::Range;

use super::progress::AGREEMENT_WITHIN;

/// The commands of [`Drill::Counted`]: one, ten one after the other, and twelve at once. Then it is idle.
/// Each group has two seconds to itself, so that no later command helps it through.
pub(super) const FIRST_COMMAND: Time = at(5_000);
pub(super) const IN_TURN: Range<Time> = at(7_000)..at(9_500);
pub(super) const AT_ONCE: Time = at(11_500);
pub(super) const IDLE: Range<Time> = at(13_500)..at(14_500);
pub(super) const COMMANDS_IN_TURN: u64 = 10;
pub(super) const COMMANDS_AT_ONCE: u64 = 12;

/// The length of the other drills without faults.
const FAULTLESS: Duration = Duration::from_secs(12);

/// The commands of [`Drill::LongLog`]: bursts as in the course, and enough to exceed its limit on the state.
const BURSTS: u64 = 43;
const BURST: usize = 7;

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

    /// Whether it has to run to its end, although the cluster has done what it owes.
    pub(super) const fn is_measured(self) -> bool {
        matches!(self, Self::Counted | Self::LongLog)
    }

    /// Its plan. `storm` is the random run of the same part and seed.
    pub(super) fn plan(self, part: Part, storm: Plan) -> Plan {
        let mut plan = reliable(storm);
        match self {
            Self::Counted if plan.clients.is_none() => plan.duration = FAULTLESS,
            Self::Counted => {
                plan.duration = IDLE.end.since(Time::ZERO);
                give(&mut plan, [FIRST_COMMAND]);
                give(&mut plan, evenly(IN_TURN, COMMANDS_IN_TURN));
                give(&mut plan, (0..COMMANDS_AT_ONCE).map(|_| AT_ONCE));
            }
            Self::LongLog => {
                plan.duration = FAULTLESS;
                let bursts = evenly(at(3_000)..at(11_000), BURSTS);
                give(&mut plan, bursts.flat_map(|time| [time; BURST]));
            }
            Self::Away(servers) => {
                plan.cluster.voters = servers;
                add_phases(&mut plan, part);
            }
            Self::Backlog(commands) => add_backlog(&mut plan, commands, part),
        }

        plan.extras.requests.sort_by_key(|request| request.at);
        plan
    }
}

/// A random run without its faults and its random commands, on a network as fast as the course's.
fn reliable(mut plan: Plan) -> Plan {
    plan.cluster.voters = 3;
    plan.cluster.flush = Distribution::Constant(Duration::ZERO);
    plan.cluster.raft.snapshot_every = plan.cluster.raft.snapshot_every.and(NonZeroU32::new(TEN_COMMANDS));

    plan.retain_storms(|_| false);
    plan.settle = None;
    plan.network.default.latency =
        Distribution::Uniform(Duration::from_micros(100), Duration::from_micros(400));
    plan.network.default.loss = Rate::ZERO;
    plan.network.clients.latency = Distribution::Constant(Duration::ZERO);
    plan.network.clients.loss = Rate::ZERO;

    if let Some(clients) = &mut plan.clients {
        clients.count = 1;
        clients.backoff.attempts = NonZeroU32::new(1);
        plan.extras.only_requests = true;
    }
    plan
}

/// Lets the whole cluster run for a phase, then takes other servers away in each, and then gives all back.
fn add_phases(plan: &mut Plan, part: Part) {
    let mut luck = Expansion::new(plan.seed);
    let mut from = Time::ZERO + PHASE;

    for _ in 0..PHASES {
        let (span, servers) = (from..from + PHASE, plan.cluster.voters);
        let crashes = part >= Part::Persistence && below(luck.word(), 3) > 0;
        let away = |target| if crashes { Action::Crash(target) } else { cut_off(target) };

        // Mostly as many are away as the cluster can bear. Otherwise no majority is left.
        let bearable = (servers - 1) / 2;
        let (takes_leader, others) = match below(luck.word(), 8) {
            0..=3 => (true, bearable - 1),
            4..=6 => (false, bearable),
            _ => (true, servers - 1),
        };
        if takes_leader {
            add_fault(plan, span.clone(), away(Target::Leader));
        }
        if others > 0 {
            add_fault(plan, span.clone(), away(Target::Nodes(some_nodes(others, servers, &mut luck))));
        }
        from = span.end;
    }

    plan.duration = (from + AGREEMENT_WITHIN).since(Time::ZERO);
    give_steadily(plan, Time::ZERO);
}

/// Cuts the leader off while it and its successor get commands. Then the two change places.
fn add_backlog(plan: &mut Plan, commands: u64, part: Part) {
    if part >= Part::Persistence {
        // The course needs quick backing up most where each request takes up to 27 ms.
        plan.network.default.latency =
            Distribution::Uniform(Duration::from_millis(1), Duration::from_millis(25));
    }

    let (first_cut, swap) = (at(3_000), at(8_000));
    let end = swap + AGREEMENT_WITHIN;
    add_fault(plan, first_cut..swap, cut_off(Target::Leader));
    add_fault(plan, at(7_900)..end + PHASE, cut_off(Target::Leader));

    plan.duration = end.since(Time::ZERO);
    give(plan, evenly(at(5_000)..at(7_500), commands));
    give_steadily(plan, Time::ZERO);
}

/// The run of a script in which nothing changes after this period, so that its deadlines can pass.
pub(super) fn prolonged(script: &Plan, period: &Range<Time>) -> Plan {
    let mut plan = script.clone();
    plan.duration = (period.start + AGREEMENT_WITHIN).since(Time::ZERO);

    plan.faults.retain(|fault| matches!(fault.start, Start::At(start) if start < period.end));
    for fault in &mut plan.faults {
        if end_of(fault).is_none_or(|end| end >= period.end) {
            fault.end = End::Never;
        }
    }

    plan.extras.requests.retain(|request| request.at < period.end);
    give_steadily(&mut plan, period.end);
    plan
}

/// When a fault ends, if it has fixed times.
pub(super) fn end_of(fault: &Fault) -> Option<Time> {
    match (fault.start, fault.end) {
        (_, End::Until(end)) => Some(end),
        (Start::At(start), End::For(length)) => Some(start + length),
        _ => None,
    }
}

pub(super) fn add_fault(plan: &mut Plan, span: Range<Time>, action: Action) {
    let (start, end) = (Start::At(span.start), End::Until(span.end));
    plan.faults.push(Fault { id: None, start, spread: Duration::ZERO, end, action });
}

pub(super) const fn cut_off(target: Target) -> Action {
    Action::Partition(Shape::Isolate(target))
}

fn some_nodes(count: u32, servers: u32, luck: &mut Expansion) -> NodeSet {
    let mut nodes = NodeSet::default();
    while nodes.len() < count {
        nodes.insert(NodeId(1 + below(luck.word(), servers.into()) as u32));
    }
    nodes
}

/// Gives each server a command at each of these times, if the part has commands.
fn give(plan: &mut Plan, times: impl IntoIterator<Item = Time>) {
    if plan.clients.is_none() {
        return;
    }
    for time in times {
        let servers = (1..=plan.cluster.voters).map(NodeId);
        plan.extras.requests.extend(servers.map(|server| Request::put(time, server, 0)));
    }
}

/// Gives commands from after this time to the end of the run.
fn give_steadily(plan: &mut Plan, after: Time) {
    let end = Time::ZERO + plan.duration;
    let times = (1..).map(|number| after + BETWEEN_COMMANDS.saturating_mul(number));
    give(plan, times.take_while(|time| *time < end));
}

fn evenly(span: Range<Time>, count: u64) -> impl Iterator<Item = Time> {
    let gap = Duration::from_nanos(span.end.since(span.start).nanos() / count);
    (0..count).map(move |number| span.start + gap.saturating_mul(number))
}

const fn at(milliseconds: u64) -> Time {
    Time::from_nanos(milliseconds * 1_000_000)
}
