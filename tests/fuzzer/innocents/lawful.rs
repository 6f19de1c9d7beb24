//! Squall's Raft, changed in ways that the paper and the thesis allow.

use squall_core::ids::{NodeId, RequestId};
use squall_core::raft::RaftSoftware;
use squall_core::raft::message::INSTALL_SNAPSHOT;
use squall_core::replica::*;
use squall_core::rng::Expansion;
use squall_core::time::{Duration, LocalTime};
use std::num::NonZeroU32;

/// Other software than Squall's, as far as a hunt can tell.
pub(super) struct Lawful {
    pub(super) name: &'static str,
    /// What it makes of the options that it is given.
    options: fn(&mut Options),
    quirks: fn(&mut Quirks),
    habit: Option<Habit>,
    lacks: &'static [(&'static str, &'static str)],
}

/// A difference that no option brings about.
#[derive(Clone, Copy, PartialEq)]
enum Habit {
    /// It does not say what its messages contain.
    Terse,
    /// Its followers don't report who leads.
    NamesNoLeader,
    /// A leader appends commands only at its next heartbeat.
    CollectsCommands,
    /// A follower passes the chunks of its leader's snapshot on to another member.
    SharesSnapshots,
}

const PLAIN: Lawful = Lawful { name: "", options: |_| {}, quirks: |_| {}, habit: None, lacks: &[] };

pub(super) static VARIANTS: &[Lawful] = &[
    Lawful { name: "always asks for pre-votes", options: |options| options.pre_vote = true, ..PLAIN },
    Lawful { name: "is always sticky", options: |options| options.sticky = true, ..PLAIN },
    Lawful { name: "always checks its quorum", options: |options| options.check_quorum = true, ..PLAIN },
    Lawful {
        name: "grants pre-votes as leader",
        quirks: |quirks| quirks.leader_not_sticky = true,
        lacks: &[("read: Lease", "a leader would vote during its lease")],
        ..PLAIN
    },
    Lawful {
        name: "has no limit for batches",
        options: |options| options.max_batch_bytes = 1 << 20,
        lacks: &[("max_batch_bytes", "a message has all that its receiver lacks")],
        ..PLAIN
    },
    Lawful {
        name: "has one append in flight",
        options: |options| options.flow.max_inflight = NonZeroU32::new(1),
        lacks: &[("max_inflight", "it waits for each answer")],
        ..PLAIN
    },
    Lawful {
        name: "has its own timers",
        options: |options| {
            options.heartbeat = Duration::from_millis(100);
            options.election_timeout = (Duration::from_millis(400), Duration::from_millis(800));
        },
        lacks: &[("election_timeout", "it is fixed"), ("heartbeat", "it is fixed")],
        ..PLAIN
    },
    Lawful {
        name: "ignores the options that only save time",
        options: |options| {
            (options.announce_commits, options.eager_votes) = (false, false);
            options.flow.max_early_bytes = None;
        },
        ..PLAIN
    },
    Lawful {
        name: "takes snapshots unasked",
        options: |options| options.snapshot_every = options.snapshot_every.or(NonZeroU32::new(2_000)),
        ..PLAIN
    },
    Lawful {
        name: "changes one voter at a time",
        options: |options| options.changes = Changes::new(true, options.changes.count_once_applied()),
        ..PLAIN
    },
    Lawful { name: "waits for its own disk", quirks: |quirks| quirks.wait_for_own_disk = true, ..PLAIN },
    Lawful { name: "keeps a long log", quirks: |quirks| quirks.trailing_bytes = Some(1 << 20), ..PLAIN },
    Lawful {
        name: "keeps no log behind a snapshot",
        quirks: |quirks| quirks.trailing_bytes = Some(0),
        ..PLAIN
    },
    Lawful { name: "trusts its operator", quirks: |quirks| quirks.unchecked_changes = true, ..PLAIN },
    Lawful { name: "does not describe its messages", habit: Some(Habit::Terse), ..PLAIN },
    Lawful { name: "names no leader", habit: Some(Habit::NamesNoLeader), ..PLAIN },
    Lawful { name: "collects commands", habit: Some(Habit::CollectsCommands), ..PLAIN },
    Lawful { name: "lets followers serve snapshots", habit: Some(Habit::SharesSnapshots), ..PLAIN },
];

/// Not lawful: a voter that has missed a change of members ignores the only candidate that can win.
pub(super) static IGNORES_UNKNOWN_CANDIDATES: Lawful =
    Lawful { quirks: |quirks| quirks.ignore_unknown_candidates = true, ..PLAIN };

impl Software for Lawful {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let mut options = Options { quirks: Quirks::default(), ..boot.options.clone() };
        (self.options)(&mut options);
        (self.quirks)(&mut options.quirks);

        let neighbour =
            boot.recovered.genesis.and_then(|members| members.all().iter().find(|id| *id > boot.id));
        let raft = RaftSoftware.boot(Boot { options: &options, ..boot }, out)?;
        Ok(Box::new(Node { raft, habit: self.habit, neighbour, collected: Vec::new() }))
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        RaftSoftware.classify(original(kind), payload)
    }

    fn binds(&self, kind: u8) -> bool {
        kind != SHARED_CHUNK && RaftSoftware.binds(kind)
    }

    fn examine(&self, kind: u8, payload: &[u8], status: &Status) -> Result<(), Flaw> {
        RaftSoftware.examine(original(kind), payload, status)
    }

    fn forge(&self, overheard: Status, words: &mut Expansion, payload: &mut Vec<u8>) -> u8 {
        RaftSoftware.forge(overheard, words, payload)
    }

    fn content(&self, kind: u8, payload: &[u8]) -> Option<Content> {
        RaftSoftware.content(original(kind), payload).filter(|_| self.habit != Some(Habit::Terse))
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        RaftSoftware.kind_name(original(kind))
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        self.lacks
    }

    fn offers(&self) -> &[&'static str] {
        &["AddVoter, Demote, SetVoters"]
    }
}

/// The kind of a chunk that comes from a follower.
const SHARED_CHUNK: u8 = 15;

const fn original(kind: u8) -> u8 {
    if kind == SHARED_CHUNK { INSTALL_SNAPSHOT } else { kind }
}

struct Node {
    raft: Box<dyn Replica>,
    habit: Option<Habit>,
    /// The member that gets the chunks which this node shares.
    neighbour: Option<NodeId>,
    /// The commands that wait for the next heartbeat.
    collected: Vec<(RequestId, Vec<u8>)>,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        let Status { role, term, leader, .. } = out.status;
        let is_current =
            |chunk| RaftSoftware.classify(INSTALL_SNAPSHOT, chunk).is_some_and(|class| class.term == term);

        match (self.habit, input) {
            (Some(Habit::CollectsCommands), Input::Propose { request, command })
                if role == Role::Leader && out.deadline.is_some() =>
            {
                self.collected.push((request, command.to_vec()));
            }
            (Some(Habit::CollectsCommands), Input::Wake) => {
                self.raft.step(now, input, out);
                for (request, command) in self.collected.drain(..) {
                    self.raft.step(now, Input::Propose { request, command: &command }, out);
                }
            }
            (Some(Habit::SharesSnapshots), Input::Receive { kind: INSTALL_SNAPSHOT, payload, .. }) => {
                self.raft.step(now, input, out);
                if let Some(to) = self.neighbour.filter(|_| is_current(payload)) {
                    let payload = out.bytes(payload);
                    out.push(Effect::Send { to, kind: SHARED_CHUNK, payload, after: None });
                }
            }
            (_, Input::Receive { kind: SHARED_CHUNK, payload, .. }) => {
                if let Some(from) = leader.filter(|_| role == Role::Follower && is_current(payload)) {
                    self.raft.step(now, Input::Receive { from, kind: INSTALL_SNAPSHOT, payload }, out);
                }
            }
            _ => self.raft.step(now, input, out),
        }

        if self.habit == Some(Habit::NamesNoLeader) && out.status.role != Role::Leader {
            out.status.leader = None;
        }
    }

    fn words_drawn(&self) -> u64 {
        self.raft.words_drawn()
    }
}
