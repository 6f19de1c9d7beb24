// Frozen at release 0.1.24. Only a documented break may edit it: see tests/README.md.

//! Takes the place of the crate's sockets, timers and files, under the names that its protocol imports.

use crate::raft_protocol::*;
use serde::{Deserialize, Serialize};
use std::sync::Arc;

#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct LogEntry {
    pub term: u64,
    pub payload: Vec<u8>,
}

#[derive(Default)]
pub struct PersistRaftState {
    pub current_term: u64,
    pub voted_for: Option<u64>,
    pub log: Vec<Arc<LogEntry>>,
}

/// Collects messages and resets of the election timer. The adapter reads all else from the protocol's state.
pub trait Runner {
    fn init_state(&mut self) -> NodeState;
    fn push(&mut self, output: StepOutput);

    fn vote_request(&mut self, to: u64, message: VoteRequestArgs) {
        self.push(StepOutput::VoteRequest(to, message));
    }
    fn vote_response(&mut self, to: u64, message: VoteResponseArgs) {
        self.push(StepOutput::VoteResponse(to, message));
    }
    fn log_request(&mut self, to: u64, message: LogRequestArgs) {
        self.push(StepOutput::LogRequest(to, message));
    }
    fn log_response(&mut self, to: u64, message: LogResponseArgs) {
        self.push(StepOutput::LogResponse(to, message));
    }
    fn election_timer_reset(&mut self) {
        self.push(StepOutput::ElectionTimerReset);
    }

    fn forward_broadcast(&mut self, _: BroadcastArgs) {}
    fn deliver_message(&mut self, _: Vec<u8>) {}
    fn truncate_logs(&mut self, _: usize) {}
    fn append_log(&mut self, _: Arc<LogEntry>) {}
    fn change_term(&mut self, _: u64) {}
    fn change_voted_for(&mut self, _: Option<u64>) {}
    fn change_current_leader(&mut self, _: Option<u64>) {}
    fn wait_for_event(&mut self) -> Option<Event> {
        None
    }
}

#[derive(Debug)]
pub struct CheckerRunner {
    pub recovered: NodeState,
    pub output: Vec<StepOutput>,
}

pub type RealRunner = CheckerRunner;

impl CheckerRunner {
    pub fn collect_output(&mut self) -> Vec<StepOutput> {
        std::mem::take(&mut self.output)
    }
}

impl Runner for CheckerRunner {
    fn init_state(&mut self) -> NodeState {
        self.recovered.clone()
    }

    fn push(&mut self, output: StepOutput) {
        self.output.push(output);
    }
}
