//! The situations that a run reaches: the feedback of a hunt that learns.
//!
//! A situation is an event together with its circumstances, such as "a candidate crashed with unflushed
//! writes" or "a snapshot was installed right after a restart". Situations are read from records alone, so
//! they are the same for all implementations. They name no node, term or index, so different runs can reach
//! the same ones.
//!
//! *Close calls* count more: situations that break no rule, but are one step away from it.

use squall_core::ids::{Index, NodeId, NodeSet, Term, WriteId};
use squall_core::plan::Plan;
use squall_core::replica::{ChangeStep, ReadRight, Refusal, Role, TransferStep};
use squall_core::rng::Expansion;
use squall_core::time::{Duration, Time};
use squall_core::trace::{Body, MembersPart, Observer, Record};

/// Situations are hashed to this many ids.
pub(crate) const IDS: usize = 1 << u16::BITS;

/// The weight of a close call that correct implementations have too.
const CLOSE: u8 = 8;

/// The weight of a close call that is harmless by luck only.
pub(crate) const VERY_CLOSE: u8 = 200;

/// A situation in a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Situation {
    pub(crate) id: u16,
    /// How often the run reached it, up to 255.
    pub(crate) count: u8,
    /// How much it counts: 1, or more for a close call.
    pub(crate) weight: u8,
    /// When it first did.
    pub(crate) time: Time,
    /// The node at which it first did.
    pub(crate) node: NodeId,
}

/// Collects the situations of a run.
pub(crate) struct Situations {
    nodes: Vec<Node>,
    /// The minimum election timeout: the unit of all times.
    timeout: Duration,
    /// The maximum election timeout.
    round: Duration,
    /// When faults end, if a leader is owed then and none was elected since.
    settles: Option<Time>,
    /// The highest term that had a leader.
    led: Term,
    /// The highest index that any node has committed.
    committed: Index,
    /// Whether a node has accepted a corrupted or forged message. What follows says nothing about Raft.
    is_deceived: bool,
    counts: Vec<u8>,
    reached: Vec<Situation>,
}

/// What records have shown of a node.
#[derive(Clone, Copy, Default)]
struct Node {
    role: Role,
    term: Term,
    last: Index,
    last_term: Term,
    commit: Index,
    unflushed: Option<WriteId>,
    voters: NodeSet,
    voters_since: Index,
    /// Its last turning point, and the time of that.
    turn: (u64, Time),
    /// When it last got a message from another node.
    heard: Time,
    /// When it last answered a client.
    answered: Time,
    /// Number of terms that it has led, up to 2.
    reigns: u8,
}

/// The kinds of events that situations are about.
#[derive(Clone, Copy)]
enum Event {
    Role = 1,
    Vote,
    Crash,
    Boot,
    Resumption,
    ClockStep,
    Truncation,
    Snapshot,
    Installation,
    Transfer,
    Change,
    Members,
    Message,
    Commit,
    Read,
    ReadRound,
    Refusal,
    VoteRefusal,
    LateReply,
    Repetition,
    Rejection,
    Denial,
    Deception,
    Breaker,
    Wait,
    Election,
    Succession,
    RivalRead,
    Recovery,
    Constellation,
}

impl Event {
    /// The code of the event with a detail, such as a reason.
    const fn with(self, detail: u64) -> u64 {
        self as u64 | detail << 8
    }
}

impl Situations {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            nodes: vec![Node::default(); plan.cluster.nodes() as usize],
            timeout: plan.cluster.raft.election_timeout.0,
            round: plan.cluster.raft.election_timeout.1,
            settles: plan.settle.filter(|_| !plan.expectations.is_empty()).map(|settle| settle.from),
            led: Term::default(),
            committed: Index::default(),
            is_deceived: false,
            counts: vec![0; IDS],
            reached: Vec::new(),
        }
    }

    /// The situations in the order in which they were first reached.
    pub(crate) fn into_reached(mut self) -> Vec<Situation> {
        for situation in &mut self.reached {
            situation.count = self.counts[usize::from(situation.id)];
        }
        self.reached
    }

    fn reach(&mut self, (node, time): (NodeId, Time), event: u64, circumstances: u64, weight: u8) {
        let id = Expansion::new(event << 32 ^ circumstances).word() as u16;
        let count = &mut self.counts[usize::from(id)];
        if *count == 0 {
            self.reached.push(Situation { id, count: 0, weight, time, node });
        }
        *count = count.saturating_add(1);
    }

    /// A node's standing in the cluster, as bits.
    fn standing(&self, node: &Node) -> u64 {
        let is_superseded = node.term < self.led;
        let lacks_commits = node.last < self.committed;
        let has_old_tail = node.last > node.commit && node.last_term < node.term;
        let is_changing = node.voters_since > node.commit;
        let facts = [is_superseded, lacks_commits, has_old_tail, is_changing];
        facts.into_iter().fold(node.role as u64, |bits, fact| bits << 1 | u64::from(fact))
    }

    /// The order of magnitude of a time: 0 below a sixteenth of the election timeout, up to 6 from twice the
    /// timeout on.
    fn magnitude(&self, time: Duration) -> u64 {
        let sixteenths = time.nanos() / (self.timeout.nanos() / 16).max(1);
        sixteenths.checked_ilog2().map_or(0, |log| u64::from(log + 1).min(6))
    }

    /// The code of an event that counts with the node's standing only, because it is frequent.
    fn routine(&self, node: &Node, record: &Record) -> Option<u64> {
        Some(match record.body {
            Body::Delivered { from, kind, .. } => {
                let sender = self.nodes.get(from.as_node()?.slot())?;
                Event::Message.with(u64::from(kind) << 2 | (sender.term.cmp(&node.term) as i8 + 1) as u64)
            }
            Body::Committed { term, .. } => Event::Commit.with(u64::from(term < node.term)),
            Body::Served { right, .. } => {
                Event::Read.with(self.magnitude(record.time.since(node.heard)) << 4 | right as u64)
            }
            Body::ReadRound { reads, .. } => Event::ReadRound.with(u64::from(reads > 1)),
            Body::Refused { reason: Refusal::Busy, .. } => Event::Refusal.with(0),
            Body::VoteRefused { why, .. } => Event::VoteRefusal.with(why as u64),
            Body::Stale { kind, .. } => Event::LateReply.with(u64::from(kind)),
            Body::Repeated { .. } => Event::Repetition.with(0),
            Body::Disowned { why, .. } => Event::Repetition.with(1 + why as u64),
            Body::Rejected { .. } => Event::Rejection.with(0),
            Body::Denied { .. } => Event::Denial.with(0),
            Body::Believed { .. } => Event::Deception.with(0),
            Body::Breaker { is, .. } => Event::Breaker.with(is as u64),
            Body::Waited { waited, .. } => Event::Wait.with(self.magnitude(waited)),
            _ => return None,
        })
    }

    /// How the nodes stand to each other, as bits: how many terms they are in, with how many terms their logs
    /// end, how many take themselves for leaders, and how many have this node's log.
    fn constellation(&self, node: &Node) -> u64 {
        let different = |of: fn(&Node) -> Term| {
            let is_first =
                |(slot, one): &(usize, &Node)| self.nodes[..*slot].iter().all(|it| of(it) != of(one));
            self.nodes.iter().enumerate().filter(is_first).take(3).count()
        };
        let count = |is: &dyn Fn(&Node) -> bool| self.nodes.iter().filter(|it| is(it)).count();
        let alike = count(&|it| (it.last_term, it.last) == (node.last_term, node.last));
        let share = usize::from(alike > self.nodes.len() / 2) + usize::from(alike == self.nodes.len());
        let facts = [
            different(|it| it.term),
            different(|it| it.last_term),
            count(&|it| it.role == Role::Leader),
            share,
        ];
        facts.into_iter().fold(0, |bits, fact| bits << 2 | fact.min(3) as u64)
    }

    /// Notes what a new leader finds: how long recovery took, how the others differ from it, and how lately a
    /// rival answered a client.
    fn reach_election(&mut self, at @ (id, now): (NodeId, Time)) {
        if let Some(settled) = self.settles.take_if(|settles| *settles < now) {
            let rounds = (now.since(settled).nanos() / self.round.nanos().max(1) + 1).ilog2();
            self.reach(at, Event::Recovery.with(rounds.into()), 0, if rounds > 0 { CLOSE } else { 1 });
        }
        let leader = self.nodes[id.slot()];
        self.reach(at, Event::Constellation.with(leader.reigns.into()), self.constellation(&leader), 1);
        self.nodes[id.slot()].reigns = 2.min(leader.reigns + 1);
        for slot in (0..self.nodes.len()).filter(|slot| *slot != id.slot()) {
            let other = self.nodes[slot];
            let orders = [other.last_term.cmp(&leader.last_term), other.last.cmp(&leader.last)];
            let logs = orders.into_iter().fold(0, |code, order| code * 3 + (order as i8 + 1) as u64);
            let disputed =
                other.voters.union(leader.voters).len() - other.voters.intersection(leader.voters).len();
            let weight = if other.last_term > leader.last_term || disputed > 1 { CLOSE } else { 1 };
            self.reach(
                at,
                Event::Election.with(logs << 2 | u64::from(disputed.min(3))),
                self.standing(&other),
                weight,
            );
            if other.role == Role::Leader {
                let times = [other.answered, other.heard].map(|time| self.magnitude(now.since(time)));
                self.reach(
                    at,
                    Event::Succession.with(times[0]),
                    times[1],
                    if times[0] < 4 && times[1] > 3 { CLOSE } else { 1 },
                );
            }
        }
    }

    fn update(&mut self, id: NodeId, record: &Record) {
        let node = &mut self.nodes[id.slot()];
        match record.body {
            Body::Delivered { from, .. } if from.as_node().is_some() => node.heard = record.time,
            Body::Served { .. } | Body::Acknowledged { .. } => node.answered = record.time,
            Body::Believed { .. } => self.is_deceived = true,
            Body::Flushed { write } => node.unflushed = node.unflushed.filter(|last| *last > write),
            Body::HardStateWritten { write, .. } | Body::SnapshotWritten { write, .. } => {
                node.unflushed = Some(write)
            }
            Body::Appended { write, index, term, .. } => {
                (node.unflushed, node.last, node.last_term) = (Some(write), index, term)
            }
            Body::Committed { index, term, .. } | Body::Restored { index, term, .. } => {
                node.commit = index;
                if index > node.last {
                    (node.last, node.last_term) = (index, term);
                }
                self.committed = self.committed.max(index);
            }
            Body::Crashed | Body::Stopped { .. } => {
                (node.role, node.unflushed, node.commit) = Default::default()
            }
            Body::Booted { term, last, .. } => (node.term, node.last) = (term, last),
            Body::Membership { part: MembersPart::Voters, index, nodes } => {
                (node.voters, node.voters_since) = (nodes, index)
            }
            Body::RoleChanged { role, term, .. } => {
                (node.role, node.term) = (role, term);
                if role == Role::Leader {
                    self.led = self.led.max(term);
                    self.reach_election((id, record.time));
                }
            }
            _ => {}
        }
    }
}

impl Observer for Situations {
    fn observe(&mut self, record: &Record) {
        let Some(id) = record.node.as_node() else { return };
        let Some(node) = self.nodes.get(id.slot()).filter(|_| !self.is_deceived) else { return };
        let at = (id, record.time);
        if let Some(event) = self.routine(node, record) {
            self.reach(at, event, self.standing(node), 1);
            if matches!(record.body, Body::Served { right: ReadRight::Lease, .. })
                && self.nodes[id.slot()].term < self.led
            {
                self.reach(at, Event::RivalRead.with(0), 0, VERY_CLOSE);
            }
        } else if let Some(event) = turning_point(&record.body) {
            let (before, then) = node.turn;
            let is_soon = self.magnitude(record.time.since(then)) < 3;
            self.reach(at, event, self.standing(node) << 1 | u64::from(node.unflushed.is_some()), 1);
            self.reach(at, event, before << 8 | u64::from(is_soon), 1);
            if matches!(record.body, Body::Crashed | Body::Truncated { .. } | Body::Restored { .. }) {
                self.reach(
                    at,
                    Event::Constellation.with(event),
                    self.constellation(&self.nodes[id.slot()]),
                    1,
                );
            }
            self.nodes[id.slot()].turn = (event, record.time);
        }
        self.update(id, record);
    }
}

/// The code of an event that changes a node's course. It also counts together with the one before it.
fn turning_point(body: &Body) -> Option<u64> {
    Some(match *body {
        Body::RoleChanged { role, leader, .. } => {
            Event::Role.with((role as u64) << 1 | u64::from(leader.is_some()))
        }
        Body::Sent { grants_vote: true, .. } => Event::Vote.with(0),
        Body::Crashed | Body::Stopped { .. } => Event::Crash.with(0),
        Body::Booted { blank, .. } => Event::Boot.with(u64::from(blank)),
        Body::Resumed => Event::Resumption.with(0),
        Body::ClockStepped { .. } => Event::ClockStep.with(0),
        Body::Truncated { .. } => Event::Truncation.with(0),
        Body::SnapshotTaken { .. } => Event::Snapshot.with(0),
        Body::Restored { at_start, .. } => Event::Installation.with(u64::from(at_start)),
        Body::Transfer { step: TransferStep::Asked, .. } => Event::Transfer.with(0),
        Body::Transfer { step: TransferStep::Aborted, .. } => Event::Transfer.with(1),
        Body::Change { step: ChangeStep::Done, .. } => Event::Change.with(0),
        Body::Change { step: ChangeStep::Aborted(_), .. } => Event::Change.with(1),
        Body::Membership { part: MembersPart::Voters, .. } => Event::Members.with(0),
        _ => return None,
    })
}
