//! TiKV's crate `raft` in a plain discrete-event loop: encoded and checksummed messages, but no clients,
//! disks, faults or checks.
//!
//! - `squall-peer run NODES PROPOSALS_PER_SECOND SIMULATED_SECONDS` runs one cluster.
//! - `squall-peer elect NODES TRIALS` starts clusters, each until it has a leader.

#![expect(clippy::disallowed_methods, reason = "it measures real time")]

use protobuf::Message as _;
use raft::prelude::{Config, Entry, Message, RawNode};
use raft::{StateRole, storage::MemStorage};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::process::ExitCode;
use std::time::Instant;

/// Times are in nanoseconds.
const SECOND: u64 = 1_000_000_000;
const TICK: u64 = 10_000_000;
const LATENCY: u64 = 1_000_000;

/// Number of applied entries that a compaction keeps.
const KEPT: u64 = 1024;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Event {
    Frame(usize, Vec<u8>),
    Tick(usize),
    /// A proposal, and the time until the next.
    Proposal(u64),
}

struct Node {
    raw: RawNode<MemStorage>,
    applied: u64,
    compacted: u64,
}

#[derive(Default)]
struct Cluster {
    now: u64,
    /// Events by their time and their number.
    queue: BinaryHeap<Reverse<(u64, u64, Event)>>,
    scheduled: u64,
    nodes: Vec<Node>,
    delivered: u64,
}

impl Cluster {
    /// A cluster with timeouts of 150 to 300 ms and a heartbeat every 50 ms. The library draws the timeouts.
    fn new(nodes: u64, logger: &slog::Logger) -> Self {
        let mut cluster = Self::default();
        for id in 1..=nodes {
            let config = Config {
                id,
                heartbeat_tick: 5,
                election_tick: 15,
                max_size_per_msg: 1 << 20,
                check_quorum: true,
                pre_vote: true,
                ..Config::default()
            };
            let storage = MemStorage::new_with_conf_state((1..=nodes, []));
            let raw = RawNode::new(&config, storage, logger).expect("the settings are valid");
            cluster.schedule(TICK * id / nodes, Event::Tick(cluster.nodes.len()));
            cluster.nodes.push(Node { raw, applied: 0, compacted: 0 });
        }
        cluster
    }

    fn schedule(&mut self, after: u64, event: Event) {
        self.scheduled += 1;
        self.queue.push(Reverse((self.now + after, self.scheduled, event)));
    }

    fn leader(&self) -> Option<usize> {
        self.nodes.iter().position(|node| node.raw.raft.state == StateRole::Leader)
    }

    fn handle_next_event(&mut self) {
        let Reverse((time, _, event)) = self.queue.pop().expect("nodes tick for ever");
        self.now = time;
        match event {
            Event::Frame(to, frame) => {
                let (bytes, checksum) = frame.split_last_chunk().expect("a frame ends with its checksum");
                assert_eq!(crc32fast::hash(bytes), u32::from_le_bytes(*checksum));
                self.delivered += 1;
                let _ = self.nodes[to].raw.step(Message::parse_from_bytes(bytes).expect("a message"));
                self.carry_out(to);
            }
            Event::Tick(place) => {
                if self.nodes[place].raw.tick() {
                    self.carry_out(place);
                }
                self.schedule(TICK, event);
            }
            Event::Proposal(interval) => {
                if let Some(leader) = self.leader() {
                    let _ = self.nodes[leader].raw.propose(Vec::new(), vec![0xa5; 64]);
                    self.carry_out(leader);
                }
                self.schedule(interval, event);
            }
        }
    }

    fn send(&mut self, messages: Vec<Message>) {
        for message in messages {
            let mut frame = Vec::with_capacity(message.compute_size() as usize + 4);
            message.write_to_vec(&mut frame).expect("a vector takes any bytes");
            frame.extend(crc32fast::hash(&frame).to_le_bytes());
            self.schedule(LATENCY, Event::Frame(message.to as usize - 1, frame));
        }
    }

    /// Does what the library wants done, in the order of its documentation.
    fn carry_out(&mut self, place: usize) {
        while self.nodes[place].raw.has_ready() {
            let mut ready = self.nodes[place].raw.ready();
            self.send(ready.take_messages());
            let node = &mut self.nodes[place];
            node.apply(&ready.take_committed_entries());
            if !ready.entries().is_empty() {
                node.raw.store().wl().append(ready.entries()).expect("entries follow the log");
            }
            if let Some(state) = ready.hs() {
                node.raw.store().wl().set_hardstate(state.clone());
            }
            self.send(ready.take_persisted_messages());
            let mut light = self.nodes[place].raw.advance(ready);
            self.send(light.take_messages());
            let node = &mut self.nodes[place];
            if let Some(commit) = light.commit_index() {
                node.raw.store().wl().mut_hard_state().commit = commit;
            }
            node.apply(&light.take_committed_entries());
            node.raw.advance_apply();
        }
    }
}

impl Node {
    fn apply(&mut self, entries: &[Entry]) {
        self.applied = entries.last().map_or(self.applied, |entry| entry.index);
        if self.applied > self.compacted + 2 * KEPT {
            self.compacted = self.applied - KEPT;
            self.raw.store().wl().compact(self.compacted).expect("the entry is in the log");
        }
    }
}

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let numbers: Vec<u64> = arguments.iter().skip(1).map_while(|word| word.parse().ok()).collect();
    let (logger, start) = (slog::Logger::root(slog::Discard, slog::o!()), Instant::now());
    match (arguments.first().map(String::as_str), numbers.as_slice()) {
        (Some("run"), &[nodes @ 1..=u64::MAX, rate @ 0..=SECOND, seconds]) => {
            let mut cluster = Cluster::new(nodes, &logger);
            if let Some(interval) = SECOND.checked_div(rate) {
                cluster.schedule(0, Event::Proposal(interval));
            }
            while cluster.now < seconds * SECOND {
                cluster.handle_next_event();
            }
            let (wall, messages) = (start.elapsed().as_secs_f64(), cluster.delivered);
            let applied = cluster.nodes.iter().map(|node| node.applied).min().unwrap_or(0);
            let (each, pace) = (wall * 1e9 / messages as f64, seconds as f64 / wall);
            println!("ns_per_msg={each:.0} sim_per_wall={pace:.1} messages={messages} applied={applied}");
        }
        (Some("elect"), &[nodes @ 1..=u64::MAX, trials]) => {
            for _ in 0..trials {
                let mut cluster = Cluster::new(nodes, &logger);
                while cluster.leader().is_none() {
                    cluster.handle_next_event();
                }
            }
            println!("trials_per_s={:.0}", trials as f64 / start.elapsed().as_secs_f64());
        }
        _ => {
            eprintln!(
                "usage: squall-peer run NODES PROPOSALS_PER_SECOND SECONDS, or squall-peer elect NODES TRIALS"
            );
            return ExitCode::from(2);
        }
    }
    ExitCode::SUCCESS
}
