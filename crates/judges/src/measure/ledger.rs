//! Keeps the hindrances of a run as stretches of time, and the roles of the nodes.

use squall_core::collections::{IdMap, SharedSort};
use squall_core::ids::{Address, NodeId, NodeSet, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, Function, Role, TransferStep, VoteRefusal};
use squall_core::time::{Duration, Time};
use squall_core::trace::{
    ActionKind, Body, BreakerState, Channel, Hindered, Hindrance, Impact, Origin, Record, Setting, StopReason,
};

/// The end of a stretch that has none yet.
pub const OPEN: Time = Time::from_nanos(u64::MAX);

/// A set of functions, one bit for each.
pub type Functions = u32;

pub const ALL: Functions = u32::MAX;

pub const fn functions(all: &[Function]) -> Functions {
    match all {
        [] => 0,
        [first, rest @ ..] => 1 << *first as u32 | functions(rest),
    }
}

/// Number of places in the table of links whose last message was dropped.
const DROPPING: usize = 256;

/// Number of stretches at which the ledger first forgets irrelevant ones.
const ROOM: usize = 8_192;

/// How a stretch hinders, from the weakest on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Grip {
    /// It stops nothing by itself, but may explain a backlog or a timeout.
    Changes,
    Drops,
    Delays,
    Blocks,
}

/// A time in which one fault or setting hindered one channel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stretch {
    pub channel: Channel,
    pub by: Origin,
    pub grip: Grip,
    /// The functions of the messages that it hindered.
    pub functions: Functions,
    pub from: Time,
    pub to: Time,
    /// Its longest delay.
    pub longest: Duration,
    /// The record of its first hindrance.
    pub record: Option<RecordId>,
}

impl Stretch {
    /// Whether it is the wait of a client, which hinders no message.
    pub fn is_wait(&self) -> bool {
        self.by == Origin::Setting(Setting::ClientWait)
    }

    /// Whether it is the open breaker of a client, which hinders only the requests that are not sent yet.
    pub fn is_client_breaker(&self) -> bool {
        self.by == Origin::Setting(Setting::Breaker)
            && matches!(self.channel, Channel::Link(from, _) if from.as_client().is_some())
    }

    /// Sender and receiver, if it is a TCP connection that is backing off.
    pub const fn backing_off(&self) -> Option<(Address, Address)> {
        match (self.by, self.channel) {
            (Origin::Setting(Setting::TcpBackoff), Channel::Link(from, to)) => Some((from, to)),
            _ => None,
        }
    }

    /// Its channel, origin and grip as two numbers, which are quick to hash.
    fn kind(&self) -> (u64, u64) {
        let (channel, ends) = match self.channel {
            Channel::Link(from, to) => (0, u64::from(from.to_wire()) << 32 | u64::from(to.to_wire())),
            Channel::Inbox(node) => (1, node.0.into()),
            Channel::Process(node) => (2, node.0.into()),
            Channel::Timer(node) => (3, node.0.into()),
            Channel::Disk(node) => (4, node.0.into()),
            Channel::StateMachine(node) => (5, node.0.into()),
            Channel::Commands(node) => (6, node.0.into()),
            // The log and the membership have only marks.
            role => (7, role.node().map_or(0, |node| node.0.into())),
        };
        let by = match self.by {
            // A link may have several connections, for different functions.
            Origin::Setting(Setting::TcpBackoff) => 3 << 32 | u64::from(self.functions),
            Origin::Setting(setting) => 1 << 32 | setting as u64,
            Origin::Fault(fault) => fault.into(),
            _ => 2 << 32,
        };
        // The low bits choose the bucket, so they have to depend on the sender too.
        (
            ends ^ u64::from(((ends >> 32) as u32).wrapping_mul(0x9e37_79b1)),
            by << 8 | channel << 2 | self.grip as u64,
        )
    }
}

/// The role of a node from some time on.
#[derive(Clone, Copy, Debug)]
pub struct Turn {
    pub from: Time,
    pub role: Role,
    pub term: Term,
    /// Whether it knows a leader.
    pub is_led: bool,
}

/// A voter's refusal of a candidate.
#[derive(Clone, Copy, Debug)]
pub struct Refusal {
    pub at: Time,
    pub voter: NodeId,
    pub candidate: NodeId,
    pub why: VoteRefusal,
}

#[derive(Clone, Copy, Debug)]
struct Begun {
    at: Time,
    action: ActionKind,
    record: RecordId,
}

/// The hindrances of a run. It stays empty in a calm one.
#[derive(Clone, Debug)]
pub struct Ledger {
    pub stretches: Vec<Stretch>,
    /// What faults have left behind, in order of time.
    pub marks: Vec<Stretch>,
    /// The roles of each node, in order of time. A node that is down counts as a follower.
    pub turns: Vec<Vec<Turn>>,
    /// When the process of each node ended, and when it started again, in order of time.
    downtimes: Vec<Vec<(Time, Time)>>,
    /// The refusals of votes for a log or a priority, in order of time.
    pub refusals: Vec<Refusal>,
    /// When a leader began to hand over to which node.
    pub successors: Vec<(Time, NodeId)>,
    /// The faults that did harm only because another restarted the node, each with the stretch of that other
    /// one.
    pub restarts: Vec<(Origin, Stretch)>,
    /// The place of the last stretch of each kind.
    latest: IdMap<(u64, u64), usize>,
    /// The places of the stretches that have no end yet.
    open: Vec<usize>,
    /// The stretches that end with the next message on their link, by a hash of the link. Empty until one is
    /// dropped.
    dropping: Vec<Option<u32>>,
    /// The faults by their numbers.
    faults: Vec<Begun>,
    /// The fault that forged the last message.
    forger: Option<Origin>,
    /// Whether the simulator's hindrances arrive. If not, those that the records show are used.
    gets_hindrances: bool,
    /// Number of stretches at which it forgets irrelevant ones again.
    room: usize,
    /// How long before an outage a stretch may still explain it.
    reach: Duration,
    /// For how long a drop counts if no further message is sent on its link.
    memory: Duration,
    /// For how long a drop counts if other kinds of message may pass.
    moment: Duration,
    /// For how long the breaker of a client stays open.
    client_cool_down: Duration,
}

impl Ledger {
    pub(crate) fn new(plan: &Plan) -> Self {
        let raft = &plan.cluster.raft;
        let client_breaker = plan.clients.as_ref().and_then(|clients| clients.breaker);
        Self {
            stretches: Vec::new(),
            marks: Vec::new(),
            turns: vec![Vec::new(); plan.cluster.nodes() as usize],
            downtimes: vec![Vec::new(); plan.cluster.nodes() as usize],
            refusals: Vec::new(),
            restarts: Vec::new(),
            successors: Vec::new(),
            latest: IdMap::default(),
            open: Vec::new(),
            dropping: Vec::new(),
            faults: Vec::new(),
            forger: None,
            gets_hindrances: false,
            room: ROOM,
            reach: plan.clients.iter().fold(raft.election_timeout.1.saturating_mul(4), |sum, it| {
                sum.saturating_add(it.timeout).saturating_add(it.backoff.cap)
            }),
            memory: raft.election_timeout.1,
            client_cool_down: client_breaker.map_or(Duration::ZERO, |breaker| breaker.cool_down),
            moment: raft
                .heartbeat
                .saturating_mul(2)
                .max(Duration::from_nanos(raft.election_timeout.0.nanos() / 4)),
        }
    }

    /// Takes a hindrance from the simulator.
    pub(crate) fn hindered(&mut self, hindrance: &Hindrance) {
        self.gets_hindrances = true;
        self.add(hindrance);
    }

    /// Whether it is time to [forget](Self::forget).
    pub(crate) fn is_full(&self) -> bool {
        self.stretches.len() >= self.room
    }

    /// Forgets single drops and delays that are long over and far from these troubled periods, so that a long
    /// run on a lossy network needs no more memory than a short one.
    #[cold]
    pub(crate) fn forget(&mut self, now: Time, mut troubles: Vec<(Time, Time)>) {
        troubles.push((now, OPEN));
        troubles.sort_shared();
        // For each period, the latest end of it and all earlier ones.
        (1..troubles.len())
            .for_each(|place| troubles[place].1 = troubles[place].1.max(troubles[place - 1].1));
        let reach = self.reach.nanos();
        self.stretches.retain(|it| {
            let begun =
                troubles.partition_point(|(from, _)| from.nanos() <= it.to.nanos().saturating_add(reach));
            !matches!(it.grip, Grip::Drops | Grip::Delays)
                || troubles[..begun].last().is_some_and(|(_, to)| *to >= it.from)
        });
        self.room = ROOM.max(self.stretches.len() * 2);
        self.latest.clear();
        self.open.clear();
        self.dropping.fill(None);
        for (place, it) in self.stretches.iter().enumerate() {
            // An older one will not be extended.
            if now.since(it.to) <= self.reach {
                self.latest.insert(it.kind(), place);
            }
            self.open.extend((it.to == OPEN).then_some(place));
            if let (Grip::Drops, Channel::Link(from, to), ALL, true) =
                (it.grip, it.channel, it.functions, it.to > now)
            {
                self.dropping[hash(from, to)] = Some(place as u32);
            }
        }
    }

    fn add(&mut self, hindrance: &Hindrance) {
        let Hindrance { time: now, channel, impact, by, function, record, .. } = *hindrance;
        let is_whole_link = matches!(channel, Channel::Link(..)) && function.is_none();
        let (grip, from, to) = match (impact, by) {
            // A fault that is certain to drop a message would have dropped earlier ones too.
            (Impact::Blocked, Origin::Fault(fault)) => {
                (Grip::Blocks, self.begun(fault).map_or(now, |it| it.at), OPEN)
            }
            (Impact::Dropped, _) => {
                (Grip::Drops, now, now + if is_whole_link { self.memory } else { self.moment })
            }
            (Impact::Delayed(from, to), _) => (Grip::Delays, from, to),
            (Impact::Ended, _) => (Grip::Delays, now, now),
            (Impact::Changed, _) => (Grip::Changes, now, OPEN),
            _ => (Grip::Blocks, now, OPEN),
        };
        let functions = function.map_or(ALL, |function| functions(&[function]));
        let longest = if grip == Grip::Delays { to.since(from) } else { Duration::ZERO };
        let stretch = Stretch { channel, by, grip, functions, from, to, longest, record };
        if impact == Impact::Ended {
            if let Some(&place) = self.latest.get(&stretch.kind()) {
                self.stretches[place].to = self.stretches[place].to.min(now);
            }
            return;
        }
        if impact == Impact::Marked && !matches!(channel, Channel::Process(_)) {
            if self.marks.last().is_none_or(|last| (last.channel, last.by) != (channel, by)) {
                self.marks.push(stretch);
            }
            return;
        }
        let place = self.merge(stretch);
        if let (Grip::Drops, Channel::Link(from, to), true) = (grip, channel, is_whole_link) {
            self.dropping.resize(DROPPING, None);
            self.dropping[hash(from, to)] = Some(place as u32);
        }
    }

    /// Adds a stretch, or extends the last one of its kind if that reaches it. Returns its place.
    fn merge(&mut self, new: Stretch) -> usize {
        let place = self.latest.entry(new.kind()).or_insert(usize::MAX);
        match self
            .stretches
            .get_mut(*place)
            .filter(|old| old.to >= new.from && (old.to == OPEN || new.to != OPEN))
        {
            Some(old) => {
                (old.from, old.to) = (old.from.min(new.from), old.to.max(new.to));
                (old.functions, old.longest) = (old.functions | new.functions, old.longest.max(new.longest));
            }
            None => {
                *place = self.stretches.len();
                self.open.extend((new.to == OPEN).then_some(*place));
                self.stretches.push(new);
            }
        }
        *place
    }

    /// A message is sent. If it is dropped as well, its hindrance follows.
    #[inline(always)]
    pub(crate) fn sent(&mut self, now: Time, from: Address, to: Address) {
        if let Some(slot @ Some(_)) = self.dropping.get_mut(hash(from, to))
            && let Some(stretch) = slot.and_then(|place| self.stretches.get_mut(place as usize))
            && stretch.channel == Channel::Link(from, to)
        {
            (stretch.to, *slot) = (stretch.to.min(now), None);
        }
    }

    fn begun(&self, fault: u32) -> Option<&Begun> {
        self.faults.get(fault as usize)
    }

    /// The kind of the fault; none for a setting.
    pub fn action(&self, by: Origin) -> Option<ActionKind> {
        let Origin::Fault(fault) = by else { return None };
        self.begun(fault).map(|it| it.action)
    }

    /// The fault whose beginning is the cause of this record.
    fn fault_behind(&self, record: &Record) -> Option<Origin> {
        let place = self.faults.binary_search_by_key(&record.cause?, |it| it.record).ok()?;
        Some(Origin::Fault(place as u32))
    }

    /// Ends the open stretches that meet a condition.
    fn close(&mut self, now: Time, ends: impl Fn(&Stretch) -> bool) {
        let stretches = &mut self.stretches;
        self.open.retain(|place| {
            let stretch = &mut stretches[*place];
            if ends(stretch) {
                stretch.to = now;
            }
            stretch.to == OPEN
        });
    }

    /// Handles the rare kinds of records.
    pub(crate) fn take(&mut self, record: &Record) {
        let now = record.time;
        match (record.body, record.node.as_node()) {
            (Body::FaultStarted { fault, action, nodes, .. }, _) => {
                self.faults.push(Begun { at: now, action, record: record.id });
                if !self.gets_hindrances {
                    let shown = nodes.iter().flat_map(|node| Hindrance::of_node(now, fault, action, node));
                    shown.flatten().for_each(|hindrance| self.add(&hindrance));
                }
            }
            (Body::Cut { to } | Body::Clogged { to } | Body::HitAlready { to }, _)
                if !self.gets_hindrances =>
            {
                let by = self.fault_behind(record);
                by.into_iter().for_each(|by| self.block(Channel::Link(record.node, to), by, None, record));
            }
            (Body::FaultEnded { fault, action, .. }, _) => {
                self.close(now, |it| it.by == Origin::Fault(fault) && !outlasts(it.channel, Some(action)));
            }
            (Body::SettledFor { nodes }, _) => self.settle(now, nodes),
            (Body::Breaker { to, is: BreakerState::Open, .. }, None) => self.open_client_breaker(record, to),
            (Body::Forged { .. }, _) => self.forger = self.fault_behind(record),
            (_, Some(node)) if node.slot() < self.turns.len() => self.take_of_node(record, node),
            _ => {}
        }
    }

    /// Notes that a client sends nothing to a node until its breaker has cooled down. The record of the next
    /// state would not do as the end: it comes only when the client turns to that node again.
    fn open_client_breaker(&mut self, record: &Record, node: Address) {
        self.merge(Stretch {
            channel: Channel::Link(record.node, node),
            by: Origin::Setting(Setting::Breaker),
            grip: Grip::Drops,
            functions: functions(&[Function::Propose]),
            from: record.time,
            to: record.time + self.client_cool_down,
            longest: Duration::ZERO,
            record: Some(record.id),
        });
    }

    /// Whether the process of a node was not running for some part of a period.
    pub fn was_down(&self, node: NodeId, (from, to): (Time, Time)) -> bool {
        let all = &self.downtimes[node.slot()];
        let later = all[all.partition_point(|(_, back)| *back <= from)..].iter();
        later.take_while(|(down, _)| *down < to).any(|(down, back)| down < back)
    }

    fn note_downtime(&mut self, record: &Record, node: NodeId) {
        let all = &mut self.downtimes[node.slot()];
        match (record.body, all.last_mut().filter(|(_, back)| *back == OPEN)) {
            (Body::Crashed | Body::Stopped { .. }, None) => all.push((record.time, OPEN)),
            (Body::Booted { .. }, Some((_, back))) => *back = record.time,
            _ => {}
        }
    }

    fn take_of_node(&mut self, record: &Record, node: NodeId) {
        let now = record.time;
        self.note_downtime(record, node);
        match record.body {
            Body::Booted { blank: false, .. } => self.close(now, |it| it.channel == Channel::Process(node)),
            Body::Crashed => {
                self.turn(node, Turn { from: now, role: Role::Follower, term: Term::ZERO, is_led: false })
            }
            Body::RoleChanged { role, term, leader } => {
                self.turn(node, Turn { from: now, role, term, is_led: leader.is_some() });
            }
            Body::Stopped { reason } => {
                let by = self.reason_to_stop(node, reason).unwrap_or(Origin::Setting(Setting::Software));
                if reason == StopReason::Unrecoverable {
                    self.close(now, |it| it.channel == Channel::Process(node) && it.by != by);
                    let restart =
                        self.stretches.iter().rfind(|it| it.channel == Channel::Process(node) && it.by != by);
                    self.restarts.extend(
                        restart
                            .filter(|it| it.to == now && self.restarts.iter().all(|it| it.0 != by))
                            .map(|it| (by, *it)),
                    );
                }
                self.block(Channel::Process(node), by, None, record);
            }
            Body::VoteRefused {
                candidate,
                why: why @ (VoteRefusal::LogBehind | VoteRefusal::Outranked),
                ..
            } => {
                self.refusals.push(Refusal { at: now, voter: node, candidate, why });
            }
            Body::Transfer { to, step: TransferStep::Begun } => {
                let is_order =
                    |it: &&Stretch| it.channel == Channel::Role(to) && now.since(it.from) <= self.memory;
                let by = self
                    .fault_behind(record)
                    .or_else(|| Some(self.marks.iter().rev().take(8).find(is_order)?.by));
                let by = by.unwrap_or(Origin::Setting(Setting::Software));
                self.successors.push((now, to));
                self.block(Channel::Role(node), by, Some(Function::Propose), record);
            }
            Body::Transfer { step: TransferStep::Aborted, .. } => {
                self.close(now, |it| it.channel == Channel::Role(node))
            }
            // A request that was refused leaves nothing behind.
            Body::Change { step: ChangeStep::Refused(_), .. } => {
                let by = self.fault_behind(record);
                while self.marks.pop_if(|mark| Some(mark.by) == by).is_some() {}
            }
            _ => {}
        }
    }

    /// Notes that a channel is closed from this record on, until another record opens it.
    fn block(&mut self, channel: Channel, by: Origin, function: Option<Function>, record: &Record) {
        let functions = function.map_or(ALL, |function| functions(&[function]));
        let (from, longest, record) = (record.time, Duration::ZERO, Some(record.id));
        self.merge(Stretch { channel, by, grip: Grip::Blocks, functions, from, to: OPEN, longest, record });
    }

    fn turn(&mut self, node: NodeId, turn: Turn) {
        if turn.role != Role::Leader
            && self.turns[node.slot()].last().is_some_and(|it| it.role == Role::Leader)
        {
            self.close(turn.from, |it| it.channel == Channel::Role(node));
        }
        self.turns[node.slot()].push(turn);
    }

    /// The fault whose lasting damage makes this node stop.
    fn reason_to_stop(&self, node: NodeId, reason: StopReason) -> Option<Origin> {
        let last = |channel, action: Option<ActionKind>| {
            let fits =
                |it: &&Stretch| it.channel == channel && action.is_none_or(|_| self.action(it.by) == action);
            self.marks.iter().rfind(fits).map(|mark| mark.by)
        };
        let on_disk = |action| last(Channel::Disk(node), Some(action));
        let full = || on_disk(ActionKind::DiskFull).or_else(|| on_disk(ActionKind::WriteErrors));
        match reason {
            StopReason::DiskFull => full(),
            StopReason::Unrecoverable => on_disk(ActionKind::Rot)
                .or_else(|| last(Channel::Log(node), None))
                .or_else(|| last(Channel::Process(node), Some(ActionKind::Wipe)))
                .or_else(full),
            StopReason::Panicked => last(Channel::Log(node), None),
        }
    }

    /// A node has accepted a forged message, or else a corrupted one from this sender.
    pub(crate) fn believed(&mut self, record: &Record, from: Address, is_forged: bool) {
        let Some(node) = record.node.as_node() else { return };
        let corrupts = |it: &&Stretch| {
            it.channel == Channel::Link(from, record.node) && self.action(it.by) == Some(ActionKind::Corrupt)
        };
        let by = if is_forged {
            self.forger
        } else {
            self.stretches.iter().rev().take(DROPPING).find(corrupts).map(|it| it.by)
        };
        if let Some(by) = by {
            let (channel, from, longest, record) =
                (Channel::Log(node), record.time, Duration::ZERO, Some(record.id));
            self.marks.push(Stretch {
                channel,
                by,
                grip: Grip::Changes,
                functions: ALL,
                from,
                to: OPEN,
                longest,
                record,
            });
        }
    }

    /// Ends what faults do to these nodes and to the links among them.
    fn settle(&mut self, now: Time, core: NodeSet) {
        let faults = std::mem::take(&mut self.faults);
        let action = |by| {
            if let Origin::Fault(fault) = by { faults.get(fault as usize).map(|it| it.action) } else { None }
        };
        self.close(now, |it| {
            it.channel.nodes().all(|node| core.contains(node)) && !outlasts(it.channel, action(it.by))
        });
        self.faults = faults;
    }
}

/// Whether a channel stays closed when this kind of fault ends: a damaged process until it starts again, and
/// a leader's role for as long as it hands over.
fn outlasts(channel: Channel, action: Option<ActionKind>) -> bool {
    match channel {
        Channel::Process(_) => {
            action.is_none_or(|kind| kind.hinders() != Hindered::Process || kind.leaves_damage())
        }
        _ => matches!(channel, Channel::Role(_)),
    }
}

#[inline(always)]
const fn hash(from: Address, to: Address) -> usize {
    let (from, to) = (from.to_wire(), to.to_wire());
    // Clients differ from nodes in their upper half.
    ((from + (from >> 13)).wrapping_mul(16).wrapping_add(to + (to >> 13))) as usize % DROPPING
}
