// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! The crate `simple-raft`, through its public interface.
//!
//! The crate can't start from a disk, so a node that crashes stays down. It needs appends to arrive, so the
//! adapter repeats them.

use prost::Message;
use rand_chacha::ChaCha8Rng;
use rand_chacha::rand_core::SeedableRng;
use simple_raft::log::RaftLog;
use simple_raft::log::mem::RaftLogMemory;
use simple_raft::message::{LogIndex, RaftMessage, RaftMessageDestination, Rpc, SendableRaftMessage};
use simple_raft::node::{RaftConfig, RaftNode};
use squall::ids::{Index, NodeId, Term};
use squall::replica::*;
use squall::testing::Storm;
use squall::time::{Duration, LocalTime};
use std::collections::BTreeMap;

const TICKS_PER_HEARTBEAT: u32 = 5;

struct SimpleRaft;

impl Software for SimpleRaft {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let Boot { id, options, recovered, mut stream, now, .. } = boot;
        let members = recovered.genesis.filter(|_| recovered.hard_state == HardState::default());
        let members = members.ok_or(Unrecoverable("the crate can't restore a term or a vote".into()))?;
        let tick = Duration::from_nanos(options.heartbeat.nanos().div_ceil(TICKS_PER_HEARTBEAT.into()));
        let config = RaftConfig {
            election_timeout_ticks: options.election_timeout.0.nanos().div_ceil(tick.nanos()) as u32,
            heartbeat_interval_ticks: TICKS_PER_HEARTBEAT,
            replication_chunk_size: options.max_batch_bytes as usize,
        };
        let (log, random) = (RaftLogMemory::new_unbounded(), ChaCha8Rng::seed_from_u64(stream.word()));
        let raft = RaftNode::new(id, members.voters.iter().collect(), log, random, config);
        // Nodes that start together don't tick together.
        out.deadline = Some(now + Duration::from_nanos(1 + stream.word() % tick.nanos()));
        let (disk, words) = (Journal::recovered(recovered), stream.position());
        guarded(|| Ok(Node { raft, disk, vote: None, appends: BTreeMap::new(), tick, words }))
    }

    fn classify(&self, _: u8, payload: &[u8]) -> Option<Class> {
        describe(&RaftMessage::decode(payload).ok()?).map(|(_, class)| class)
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        other_crates::kind_name(kind)
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        other_crates::LACKS
    }
}

/// The kind and class of a message.
fn describe(message: &RaftMessage) -> Option<(u8, Class)> {
    let (kind, call, function) = match message.rpc.as_ref()? {
        Rpc::VoteRequest(_) => (0, Call::Request, Function::RequestVote),
        Rpc::VoteResponse(_) => (1, Call::Response, Function::RequestVoteReply),
        Rpc::AppendRequest(it) if it.entries.is_empty() => (2, Call::Request, Function::Heartbeat),
        Rpc::AppendRequest(_) => (2, Call::Request, Function::AppendEntries),
        Rpc::AppendResponse(_) => (3, Call::Response, Function::AppendEntriesReply),
    };
    let grants_vote = matches!(&message.rpc, Some(Rpc::VoteResponse(it)) if it.vote_granted);
    Some((kind, Class { call, term: Term(message.term.id), grants_vote, function: Some(function) }))
}

struct Node {
    raft: RaftNode<RaftLogMemory, ChaCha8Rng, NodeId>,
    /// A copy of the crate's state, which the checkers read.
    disk: Journal,
    /// The crate does not show its vote, but its messages do.
    vote: Option<NodeId>,
    /// The last append to each follower, and its age in ticks.
    appends: BTreeMap<NodeId, (RaftMessage, u32)>,
    tick: Duration,
    words: u64,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        let mut messages = Vec::new();
        match input {
            Input::Wake => {
                out.deadline = Some(now + self.tick);
                messages.extend(self.overdue_appends());
                messages.extend(self.raft.timer_tick());
            }
            Input::Campaign => messages.extend(self.raft.state_mut().timeout()),
            Input::Receive { from, payload, .. } => {
                let Ok(message) = RaftMessage::decode(payload) else { return };
                messages.extend(self.raft.receive(message, from));
            }
            Input::Persisted(write) => self.disk.persisted(write),
            Input::Propose { request, command } if self.raft.is_leader() => {
                messages.extend(self.raft.append(command.to_vec()).ok().expect("the log has no limit"));
                self.disk.accept(request, command, out);
            }
            other => other.refuse(self.raft.leader().0.copied(), out),
        }
        self.write(&messages, out);
        messages.into_iter().for_each(|message| self.send(message, out));
        self.disk.apply(Index(self.raft.last_committed_log_index().id).min(self.disk.flushed()), out);
        let leader = self.raft.leader().0.copied();
        let role = match leader {
            Some(_) if self.raft.is_leader() => Role::Leader,
            None if self.vote == Some(*self.raft.node_id()) => Role::Candidate,
            _ => Role::Follower,
        };
        out.status = self.disk.status(role, leader);
    }

    fn words_drawn(&self) -> u64 {
        self.words
    }
}

impl Node {
    /// Counts a tick, and returns the appends that have had no answer for a heartbeat.
    fn overdue_appends(&mut self) -> Vec<SendableRaftMessage<NodeId>> {
        self.appends.retain(|to, _| self.raft.replication_state(to).is_some_and(|it| it.inflight.is_some()));
        self.appends.values_mut().for_each(|(_, age)| *age += 1);
        let overdue = self.appends.extract_if(.., |_, (_, age)| *age >= TICKS_PER_HEARTBEAT);
        overdue
            .map(|(to, (message, _))| SendableRaftMessage { message, dest: RaftMessageDestination::To(to) })
            .collect()
    }

    /// Writes the term, the vote and the log, where they have changed.
    fn write(&mut self, messages: &[SendableRaftMessage<NodeId>], out: &mut Effects) {
        let term = Term(self.raft.leader().1.id);
        let vote = messages.iter().find_map(|it| match (it.message.rpc.as_ref()?, &it.dest) {
            (Rpc::VoteRequest(_), _) => Some(*self.raft.node_id()),
            (Rpc::VoteResponse(reply), RaftMessageDestination::To(to)) if reply.vote_granted => Some(*to),
            _ => None,
        });
        self.vote = vote.or(self.vote.filter(|_| term == self.disk.term()));
        self.disk.promise(term, self.vote, out);
        let unapplied =
            (self.disk.applied().0 + 1..).map_while(|id| self.raft.log_mut().get(LogIndex { id }));
        other_crates::write_log(&mut self.disk, unapplied.map(|entry| (entry.term.id, entry.data)), out);
    }

    fn send(
        &mut self,
        SendableRaftMessage { message, dest }: SendableRaftMessage<NodeId>,
        out: &mut Effects,
    ) {
        let (kind, _) = describe(&message).expect("the crate sends no empty message");
        let payload = out.write(|bytes| message.encode(bytes).expect("a vector grows"));
        let mut send = |to| out.push(Effect::Send { to, kind, payload, after: Some(self.disk.written()) });
        let RaftMessageDestination::To(to) = dest else {
            return self.raft.peers().iter().copied().for_each(send);
        };
        send(to);
        if let Some(Rpc::AppendRequest(_)) = message.rpc {
            self.appends.insert(to, (message, 0));
        }
    }
}

#[test]
fn it_replaces_a_leader() {
    Storm::over(&SimpleRaft).scenarios("../../tests/programs/other-crates/leader-cut-off.ron");
}

#[test]
fn it_survives_partitions() {
    Storm::over(&SimpleRaft).fuzz("partitions", 0..5);
}

#[path = "../src/lib.rs"]
mod other_crates;
