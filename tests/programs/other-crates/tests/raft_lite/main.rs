// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! The protocol of the crate `raft-lite`, unchanged.
//!
//! The crate waits until its term and vote are durable, but writes its log in the background
//! (`persister.rs`). So does this adapter.

include!(concat!(env!("OUT_DIR"), "/raft_lite.rs"));
mod runner;

// The paths that the protocol imports.
extern crate self as tarpc;
extern crate serde;
use {runner as persister, runner as raft_log};

use config::{RaftConfig, RaftParams};
use raft_protocol::{Event, RaftProtocol, StepOutput};
use runner::{CheckerRunner, LogEntry, PersistRaftState};
use squall::check::Verdict;
use squall::ids::{Index, NodeId, Term, WriteId};
use squall::replica::*;
use squall::rng::Stream;
use squall::testing::Storm;
use squall::time::LocalTime;

struct RaftLite {
    /// The remedy: messages also wait until the log is durable.
    waits_for_log: bool,
}

impl Software for RaftLite {
    fn boot(&self, boot: Boot<'_>, out: &mut Effects) -> Result<Box<dyn Replica>, Unrecoverable> {
        let Boot { id, options, recovered, mut stream, now, .. } = boot;
        let members = recovered.genesis.ok_or(Unrecoverable("the disk is blank".into()))?;
        let peers: Vec<String> = members.voters.iter().map(|it| it.to_string()).collect();
        let log = Entries::new(&recovered.entries)
            .map(|it| LogEntry { term: it.term.0, payload: it.data.to_vec() }.into());
        let HardState { term, vote } = recovered.hard_state;
        let state =
            PersistRaftState { current_term: term.0, voted_for: vote.map(number), log: log.collect() };
        let state = raft_protocol::NodeState::from_persisted_state(state, number(id), peers.len());
        let (election, heartbeat) = (now + options.draw_timeout(&mut stream), now + options.heartbeat);
        let disk = Journal::recovered(recovered);
        (out.deadline, out.status) = (Some(election.min(heartbeat)), disk.status(Role::Follower, None));
        guarded(|| {
            let config = RaftConfig::new(peers, id.to_string(), RaftParams::default(), None);
            let raft = RaftProtocol::new(config, CheckerRunner { recovered: state, output: Vec::new() });
            let (options, waits_for_log) = (options.clone(), self.waits_for_log);
            Ok(Node { raft, disk, awaited: None, waits_for_log, options, stream, election, heartbeat })
        })
    }

    fn classify(&self, kind: u8, payload: &[u8]) -> Option<Class> {
        let (call, function, term, grants_vote) = match decode(kind, payload)? {
            Event::VoteRequest(it) => (Call::Request, Function::RequestVote, it.cterm, false),
            Event::VoteResponse(it) => (Call::Response, Function::RequestVoteReply, it.term, it.granted),
            Event::LogRequest(it) if it.suffix.is_empty() => {
                (Call::Request, Function::Heartbeat, it.term, false)
            }
            Event::LogRequest(it) => (Call::Request, Function::AppendEntries, it.term, false),
            Event::LogResponse(it) => (Call::Response, Function::AppendEntriesReply, it.term, false),
            _ => return None,
        };
        Some(Class { call, term: Term(term), grants_vote, function: Some(function) })
    }

    fn kind_name(&self, kind: u8) -> &'static str {
        other_crates::kind_name(kind)
    }

    fn lacks(&self) -> &[(&'static str, &'static str)] {
        other_crates::LACKS
    }
}

/// The crate numbers nodes from 0.
fn number(id: NodeId) -> u64 {
    u64::from(id.0) - 1
}

fn node_id(number: u64) -> NodeId {
    NodeId(number as u32 + 1)
}

fn decode(kind: u8, payload: &[u8]) -> Option<Event> {
    match kind {
        0 => postcard::from_bytes(payload).map(Event::VoteRequest).ok(),
        1 => postcard::from_bytes(payload).map(Event::VoteResponse).ok(),
        2 => postcard::from_bytes(payload).map(Event::LogRequest).ok(),
        3 => postcard::from_bytes(payload).map(Event::LogResponse).ok(),
        _ => None,
    }
}

struct Node {
    raft: RaftProtocol<CheckerRunner>,
    disk: Journal,
    /// The write that messages wait for.
    awaited: Option<WriteId>,
    waits_for_log: bool,
    options: Options,
    stream: Stream,
    /// When the two timers run out.
    election: LocalTime,
    heartbeat: LocalTime,
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        let mut events = Vec::new();
        match input {
            Input::Wake | Input::Campaign => {
                if now >= self.election || input == Input::Campaign {
                    self.election = now + self.options.draw_timeout(&mut self.stream);
                    events.push(Event::ElectionTimeout);
                }
                if now >= self.heartbeat {
                    self.heartbeat = now + self.options.heartbeat;
                    events.push(Event::ReplicationTimeout);
                }
            }
            Input::Receive { kind, payload, .. } => events.extend(decode(kind, payload)),
            Input::Persisted(write) => self.disk.persisted(write),
            Input::Propose { request, command } if self.status().role == Role::Leader => {
                self.disk.accept(request, command, out);
                events.push(Event::Broadcast(command.to_vec()));
            }
            other => other.refuse(self.status().leader, out),
        }
        for event in events {
            let outputs = self.raft.step(event);
            self.write(out);
            outputs.into_iter().for_each(|output| self.carry_out(output, now, out));
        }
        self.disk.apply(Index(self.raft.state.commit_length), out);
        (out.deadline, out.status) = (Some(self.election.min(self.heartbeat)), self.status());
    }

    fn words_drawn(&self) -> u64 {
        self.stream.position()
    }
}

impl Node {
    fn status(&self) -> Status {
        let role = match self.raft.state.current_role {
            raft_protocol::Role::Follower => Role::Follower,
            raft_protocol::Role::Candidate => Role::Candidate,
            raft_protocol::Role::Leader => Role::Leader,
        };
        self.disk.status(role, self.raft.state.current_leader.map(node_id))
    }

    /// Writes the term, the vote and the log, where they have changed.
    fn write(&mut self, out: &mut Effects) {
        let (state, before) = (&self.raft.state, self.disk.written());
        self.disk.promise(Term(state.current_term), state.voted_for.map(node_id), out);
        if self.disk.written() != before {
            self.awaited = Some(self.disk.written());
        }
        let unapplied = state.log.iter().skip(self.disk.applied().0 as usize);
        other_crates::write_log(&mut self.disk, unapplied.map(|entry| (entry.term, &entry.payload)), out);
        if self.waits_for_log {
            self.awaited = Some(self.disk.written());
        }
    }

    fn carry_out(&mut self, output: StepOutput, now: LocalTime, out: &mut Effects) {
        let (to, kind, bytes) = match output {
            StepOutput::VoteRequest(to, it) => (to, 0, postcard::to_allocvec(&it)),
            StepOutput::VoteResponse(to, it) => (to, 1, postcard::to_allocvec(&it)),
            StepOutput::LogRequest(to, it) => (to, 2, postcard::to_allocvec(&it)),
            StepOutput::LogResponse(to, it) => (to, 3, postcard::to_allocvec(&it)),
            StepOutput::ElectionTimerReset => {
                self.election = now + self.options.draw_timeout(&mut self.stream);
                return;
            }
            other => unreachable!("the runner does not collect {other:?}"),
        };
        let payload = out.bytes(&bytes.expect("numbers and bytes"));
        out.push(Effect::Send { to: node_id(to), kind, payload, after: self.awaited });
    }
}

#[test]
fn a_power_cut_loses_acknowledged_writes() {
    let run = squall::Run::over(&RaftLite { waits_for_log: false }, include_str!("../../power-cut.ron"));
    let checks = run.expect("a scenario").judge().report().checks;
    let check = checks.iter().find(|check| check.name == "acknowledged writes").expect("a rule");
    assert!(matches!(check.verdict, Verdict::Violated(_)), "{check:?}");
}

#[test]
#[should_panic(expected = "was committed while durable on no node")]
fn it_commits_entries_that_are_on_no_disk() {
    Storm::over(&RaftLite { waits_for_log: false })
        .scenarios("../../tests/programs/other-crates/power-cut.ron");
}

#[test]
fn it_keeps_them_if_it_waits_for_its_log() {
    let storm = Storm::over(&RaftLite { waits_for_log: true });
    storm.scenarios("../../tests/programs/other-crates/power-cut.ron");
    storm.scenarios("../../tests/programs/other-crates/leader-cut-off.ron");
}

#[path = "../../src/lib.rs"]
mod other_crates;
