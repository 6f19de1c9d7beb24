//! A replica: starts the crate, turns inputs into tasks, and reports the status.

use crate::executor::{Executor, spawn};
use crate::files::Files;
use crate::knobs;
use crate::log::Log;
use crate::machine::Machine;
use crate::network::Network;
use crate::requests::Service;
use crate::server::Server;
use crate::types::{Raft, Vote};
use crate::wire;
use futures_util::FutureExt;
use openraft::rt::WatchReceiver;
use openraft::{Config, SnapshotPolicy};
use squall_core::ids::{Index, NodeId, Term};
use squall_core::replica::{
    Boot, Call, Effects, Input, Members, Options, Replica, Role, Status, Unrecoverable,
};
use squall_core::time::{Duration, LocalTime};
use std::sync::Arc;

/// The crate counts entries where scenarios count bytes.
const USUAL_ENTRY_BYTES: u32 = 64;

pub(crate) struct Node {
    executor: Executor,
    service: Service,
}

impl Node {
    pub(crate) fn boot(
        mut boot: Boot<'_>,
        genesis: &Members,
        leader_restore: bool,
        out: &mut Effects,
    ) -> Result<Self, Unrecoverable> {
        let damaged = || Unrecoverable("its log or its snapshot is damaged".into());
        let config = with_knobs(config(boot.options, leader_restore), &boot)
            .validate()
            .map_err(|error| Unrecoverable(error.to_string()))?;
        let files = Files::decode(boot.files);
        let mut log = Log::recover(boot.recovered, genesis, boot.commit, files).ok_or_else(damaged)?;
        let mut machine = Machine::recover(boot.recovered.snapshot.as_ref(), genesis, &mut log.files)
            .ok_or_else(damaged)?;
        machine.turns = usize::MAX;
        let mut network = Network::new(boot.stream.word());
        network.has_failing_calls = boot.knob(knobs::FAILING_CALLS);
        let is_slow = boot.knob(knobs::SLOW_APPLY);
        let recovered = (log.vote, log.last());
        let server = Server::new(boot.id, boot.options, log, machine, network);
        if server.state().log.membership().index > Index::ZERO {
            server.state().report_members();
        }
        let executor = Executor::new(boot.stream, boot.now);
        executor.enter(boot.now);
        let start = Raft::new(boot.id.0, Arc::new(config), server.clone(), server.clone(), server.clone());
        // The crate waits only if it has to make a missing snapshot.
        let raft =
            start.now_or_never().ok_or_else(damaged)?.map_err(|error| Unrecoverable(error.to_string()))?;
        server.state().machine.is_slow = is_slow;
        if boot.is_first {
            let raft = raft.clone();
            spawn(async move { drop(raft.trigger().elect(false).await) });
        }
        let mut node = Self { executor, service: Service { server, raft, recovered } };
        // The tasks begin in a step of their own: hosts take a server that has just started for a follower.
        node.hand_over(Some(boot.now + Duration::from_nanos(1)), out);
        (out.status.role, out.status.leader) = (Role::Follower, None);
        Ok(node)
    }

    fn take(&self, input: Input<'_>) {
        let (server, service) = (&self.service.server, || self.service.clone());
        match input {
            Input::Wake => {}
            Input::Persisted(write) => server.state().persisted(write),
            Input::Receive { from, kind, payload } => match wire::decode(kind, payload) {
                Some((reply, data)) if reply.body.class(data).call == Call::Response => {
                    server.state().network.take_reply(from, reply);
                }
                Some((request, data)) => spawn(service().serve(from, request, data.to_vec())),
                None => {}
            },
            Input::Propose { request, command } => spawn(service().propose(request, command.to_vec())),
            Input::Read { .. }
                if !server.options.reads.at_followers && self.status().role != Role::Leader =>
            {
                let leader = self.status().leader;
                input.refuse(leader, &mut server.state().out);
            }
            Input::Read { request } => spawn(service().read(request)),
            Input::Transfer { .. } | Input::ChangeMembership(_) if self.status().role != Role::Leader => {
                input.refuse(None, &mut server.state().out);
            }
            Input::Transfer { to } => spawn(service().transfer(to)),
            Input::ChangeMembership(change) => spawn(service().change_members(change)),
            Input::Campaign => spawn(service().campaign()),
            Input::SnapshotTaken { data, .. } => {
                if let Some(builder) = server.state().machine.contents.take() {
                    builder.send(data.into()).ok();
                }
            }
        }
    }

    /// Asks for a snapshot if one is due, and ends a joint configuration that no change is working on.
    fn start_upkeep(&self) {
        let Service { server, raft, .. } = &self.service;
        let mut state = server.state();
        if server.options.snapshot_every.is_some_and(|bytes| state.machine.bytes >= bytes.get() as usize) {
            state.machine.bytes = 0;
            let raft = raft.clone();
            spawn(async move { drop(raft.trigger().snapshot().await) });
        }
        let membership = state.log.membership();
        let is_left_over = membership.members.is_joint() && !state.is_changing_members;
        if is_left_over && membership.index <= state.machine.applied() && raft.is_leader() {
            state.is_changing_members = true;
            spawn(self.service.clone().leave_joint(membership.members.voters));
        }
    }

    fn hand_over(&mut self, deadline: Option<LocalTime>, out: &mut Effects) {
        let status = self.status();
        let own = &mut self.service.server.state().out;
        std::mem::swap(own, out);
        own.clear();
        (out.status, out.deadline) = (status, deadline);
    }

    /// The role follows from the vote that was written last, since the crate's metrics stand still during
    /// that write.
    fn status(&self) -> Status {
        let Service { server, raft, .. } = &self.service;
        let (state, metrics) = (server.state(), raft.metrics());
        let metrics = metrics.borrow_watched();
        if let Err(fatal) = &metrics.running_state {
            panic!("{fatal}");
        }
        let vote = state.log.vote.unwrap_or(Vote::new(0, 0));
        let chosen = NodeId(vote.leader_id.voted_for);
        let (role, leader) = match (chosen == server.id, vote.committed) {
            (true, true) if metrics.vote != vote || metrics.state.is_leader() => (Role::Leader, Some(chosen)),
            _ if state.is_pre_candidate => (Role::PreCandidate, None),
            (true, false) if state.log.has_voted => (Role::Candidate, None),
            (false, true) => (Role::Follower, Some(chosen)),
            _ => (Role::Follower, None),
        };
        Status {
            role,
            term: Term(vote.leader_id.term),
            leader,
            last: state.log.last(),
            commit: state.machine.applied(),
        }
    }
}

impl Replica for Node {
    fn step(&mut self, now: LocalTime, input: Input<'_>, out: &mut Effects) {
        self.executor.enter(now);
        self.service.server.state().machine.turns = 1;
        self.take(input);
        self.executor.run();
        self.start_upkeep();
        let deadline = self.executor.run();
        self.hand_over(deadline, out);
    }

    fn words_drawn(&self) -> u64 {
        self.executor.words_drawn()
    }
}

/// The crate takes whole milliseconds, and demands that the three times differ.
fn config(options: &Options, leader_restore: bool) -> Config {
    let millis = |duration: Duration| duration.nanos() / 1_000_000;
    let heartbeat_interval = millis(options.heartbeat).max(1);
    let election_timeout_min = millis(options.election_timeout.0).max(heartbeat_interval + 1);
    let election_timeout_max = millis(options.election_timeout.1).max(election_timeout_min + 1);
    Config {
        heartbeat_interval,
        election_timeout_min,
        election_timeout_max,
        enable_pre_vote: Some(options.pre_vote),
        quorum_loss_probe_interval: options.check_quorum.then_some(2 * election_timeout_max),
        enable_leader_restore: Some(leader_restore),
        // The log limits a message by its bytes.
        max_payload_entries: options.max_batch_bytes.max(1).into(),
        snapshot_policy: SnapshotPolicy::Never,
        max_in_snapshot_log_to_keep: options
            .snapshot_every
            .map_or(0, |bytes| bytes.get() / 2 / USUAL_ENTRY_BYTES)
            .into(),
        ..Config::default()
    }
}

/// Sets the options that knobs stand for.
fn with_knobs(mut config: Config, boot: &Boot<'_>) -> Config {
    if boot.knob(knobs::EARLY_BROADCAST) {
        config.broadcast_submitted_on_append = Some(true);
    }
    if boot.knob(knobs::SMALL_BATCHES) {
        (config.max_append_entries, config.api_batch_capacity) = (Some(1), 1);
    }
    if boot.knob(knobs::SMALL_CHANNELS) {
        config.api_channel_size = Some(2);
        config.state_machine_channel_size = Some(2);
    }
    if boot.knob(knobs::FEW_NOTIFICATIONS) {
        config.notification_channel_size = Some(2);
    }
    if boot.knob(knobs::FAILING_CALLS) {
        // The default wait for an unreachable peer is up to a second, whatever the timers.
        config.backoff = format!("{0}ms {0}ms {0}ms", config.heartbeat_interval);
    }
    if boot.knob(knobs::FEWER_HEARTBEATS) {
        // The crate demands that this, a heartbeat interval and a shorter tick fit into an election timeout.
        let room = config.election_timeout_min.saturating_sub(2 * config.heartbeat_interval + 1);
        config.heartbeat_min_interval = Some(room.min(config.heartbeat_interval));
    }
    if boot.knob(knobs::PURGE_ALL) {
        config.max_in_snapshot_log_to_keep = 0;
    }
    config
}
