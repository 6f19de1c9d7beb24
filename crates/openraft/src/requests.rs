//! Passes the requests of clients, operators and other servers on to the crate.

use crate::server::Server;
use crate::types::{Command, Raft, Snapshot, SnapshotMeta, Types, Vote, decode_entries};
use crate::wire::{Body, ChunkReply, Message};
use openraft::errors::{ClientWriteError, ForwardReason, ForwardToLeader, RaftError};
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, TransferLeaderRequest, VoteRequest, VoteResponse,
};
use openraft::{LinearizerOption, LogIdOptionExt, ReadPolicy};
use squall_core::ids::{Index, NodeId, RequestId};
use squall_core::replica::{Effect, NoTransfer, ReadBy, ReadRight, Refusal, TransferStep, VoteRefusal};
use std::time::Duration;

/// A server with the crate running on it. Each request is a task with a copy of this.
#[derive(Clone)]
pub(crate) struct Service {
    pub(crate) server: Server,
    pub(crate) raft: Raft,
    /// The vote and the last entry with which it started.
    pub(crate) recovered: (Option<Vote>, Index),
}

impl Service {
    /// The log ties the request to its entry, and the host answers the client.
    pub(crate) async fn propose(self, request: RequestId, data: Vec<u8>) {
        let result = self.raft.client_write(Command { data, request: Some(request) }).await;
        if let Err(RaftError::APIError(ClientWriteError::ForwardToLeader(forward))) = result {
            self.server.push(Effect::Refuse { request, reason: refusal(Some(&forward)) });
        }
    }

    pub(crate) async fn read(self, request: RequestId) {
        let reads = self.server.options.reads;
        let (result, right) = match reads.by {
            ReadBy::Local => (Ok(self.server.state().machine.applied().0), ReadRight::Local),
            ReadBy::Lease => (self.read_index().await, ReadRight::Lease),
            ReadBy::Index | ReadBy::Log => (self.read_index().await, ReadRight::Index),
        };
        let effect = match result {
            Ok(at) => Effect::Serve { request, at: Index(at), right },
            Err(reason @ Refusal::NotLeader { hint: Some(leader) })
                if reads.at_followers && leader != self.server.id =>
            {
                match self.server.connect(leader).call(Body::ReadIndex, &[]).await {
                    Some(Body::ReadIndexReply(Some(at))) => {
                        Effect::Serve { request, at: Index(at), right: ReadRight::Follower }
                    }
                    _ => Effect::Refuse { request, reason },
                }
            }
            Err(reason) => Effect::Refuse { request, reason },
        };
        self.server.push(effect);
    }

    /// The entry that has to be applied before a read is answered.
    async fn read_index(&self) -> Result<u64, Refusal> {
        const MILLION: u32 = 1_000_000;
        let reads = self.server.options.reads;
        let option = match (reads.by, reads.max_drift_ppm) {
            (ReadBy::Lease, 0) => ReadPolicy::LeaseRead.into(),
            (ReadBy::Lease, drift) => {
                let lease = Duration::from_millis(self.raft.config().election_timeout_max);
                LinearizerOption::new(Some(lease * MILLION.saturating_sub(drift) / (MILLION + drift)), true)
            }
            _ => ReadPolicy::ReadIndex.into(),
        };
        let linearizer = self.raft.get_read_linearizer(option).await;
        let index = linearizer.map_err(|error| refusal(error.forward_to_leader()))?.read_log_id().index();

        // The saved commit index may be out of date. The crate then demands that a restored leader answers no
        // read until it has applied its durable log again: see `RaftLogStorage::save_committed`.
        let (vote, last) = self.recovered;
        Ok(if self.server.state().log.vote == vote { index.max(last.0) } else { index })
    }

    /// The crate checks nothing about the new leader, and never gives a transfer up.
    pub(crate) async fn transfer(self, to: NodeId) {
        let step = if to == self.server.id {
            TransferStep::Refused(NoTransfer::Leads)
        } else if !self.server.state().log.membership().members.votes(to) {
            TransferStep::Refused(NoTransfer::NoVoter)
        } else {
            self.raft.trigger().transfer_leader(to.0).await.ok();
            TransferStep::Begun
        };
        self.server.push(Effect::Transfer { to, step });
    }

    /// Campaigns as if the leader had asked for it.
    pub(crate) async fn campaign(self) {
        let id = self.server.id;
        let vote = self.server.state().log.vote.unwrap_or(Vote::new(0, id.0));
        if self.server.state().log.membership().members.votes(id) {
            self.raft.handle_transfer_leader(TransferLeaderRequest::new(vote, id.0, None)).await.ok();
        }
    }

    /// Answers the request of another server.
    pub(crate) async fn serve(self, from: NodeId, request: Message, data: Vec<u8>) {
        if let Some(body) = self.reply(from, request.body, &data).await {
            self.server.send(from, &Message { body, ..request }, &[]);
        }
    }

    async fn reply(&self, from: NodeId, request: Body, data: &[u8]) -> Option<Body> {
        // The crate believes a forged vote that names the receiver itself as leader.
        if request.vote().is_some_and(|vote| vote.leader_id.voted_for != from.0) {
            return None;
        }
        Some(match request {
            Body::Vote(request) => Body::VoteReply(self.vote(from, request, false).await?),
            Body::PreVote(request) => Body::PreVoteReply(self.vote(from, request, true).await?),
            Body::Append { vote, previous, commit } => {
                let entries = decode_entries(previous.next_index(), data)?;
                let last = entries.last().map(|entry| entry.log_id).or(previous);
                let request =
                    AppendEntriesRequest { vote, prev_log_id: previous, entries, leader_commit: commit };
                let response = self.raft.append_entries(request).await.ok()?;
                self.server.state().is_pre_candidate &=
                    matches!(response, AppendEntriesResponse::HigherVote(_));
                let index = if response.is_success() { last } else { previous }.index().unwrap_or(0);
                Body::AppendReply { vote, index, response }
            }
            Body::Chunk { vote, meta, offset, is_last } => {
                Body::ChunkReply(if !self.store_chunk(from, &meta, offset, data) {
                    ChunkReply::Gap
                } else if is_last {
                    let snapshot = self.server.state().network.snapshots[&from].1[..].into();
                    ChunkReply::Complete(
                        self.raft.install_full_snapshot(vote, Snapshot { meta, snapshot }).await.ok()?.vote,
                    )
                } else {
                    ChunkReply::Stored
                })
            }
            Body::ReadIndex => Body::ReadIndexReply(self.read_index().await.ok()),
            Body::Transfer(request) => {
                self.raft.handle_transfer_leader(request).await.ok();
                return None;
            }
            _ => return None,
        })
    }

    /// Asks for a vote or pre-vote, and tells Squall why it is refused.
    async fn vote(
        &self,
        candidate: NodeId,
        request: VoteRequest<Types>,
        pre_vote: bool,
    ) -> Option<VoteResponse<Types>> {
        let (term, last) = (request.vote.leader_id.term, request.last_log_id);
        let response =
            if pre_vote { self.raft.pre_vote(request).await } else { self.raft.vote(request).await }.ok()?;
        let why = match response.vote.leader_id.term {
            _ if response.vote_granted => return Some(response),
            own if own > term || own == term && pre_vote => VoteRefusal::TermPast,
            own if own == term => VoteRefusal::Voted,
            _ if last < response.last_log_id => VoteRefusal::LogBehind,
            _ => VoteRefusal::LeaderCurrent,
        };
        self.server.push(Effect::VoteRefused { candidate, pre_vote, why });
        Some(response)
    }

    /// Keeps a chunk of a snapshot. Returns whether all earlier ones are there.
    fn store_chunk(&self, from: NodeId, meta: &SnapshotMeta, offset: u64, chunk: &[u8]) -> bool {
        let mut state = self.server.state();
        let (last, bytes) = state.network.snapshots.entry(from).or_default();
        if *last != meta.last_log_id && offset == 0 {
            (*last, *bytes) = (meta.last_log_id, Vec::new());
        }
        let fits = *last == meta.last_log_id && offset <= bytes.len() as u64;
        if fits && offset == bytes.len() as u64 {
            bytes.extend_from_slice(chunk);
        }
        fits
    }
}

fn refusal(forward: Option<&ForwardToLeader<Types>>) -> Refusal {
    match forward {
        Some(forward) if forward.reason == ForwardReason::LeadershipTransfer => Refusal::Busy,
        _ => Refusal::NotLeader { hint: forward.and_then(|forward| forward.leader_id).map(NodeId) },
    }
}
