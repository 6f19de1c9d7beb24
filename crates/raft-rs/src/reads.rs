//! Reads without log entries, by the crate's read index.
//!
//! The crate may never answer, because a message is lost or the leader is deposed. So a read is refused when
//! term, role or leader change, or after a while.

use super::node::node_of;
use super::store::Store;
use raft::{RawNode, ReadState, StateRole};
use squall_core::ids::{Index, NodeId, RequestId};
use squall_core::replica::{self, Effect, Effects, Input, ReadBy, ReadRight, Refusal};
use squall_core::time::{Duration, LocalTime};
use std::collections::VecDeque;

/// The reads that wait for the crate.
#[derive(Debug)]
pub(super) struct Reads {
    by: ReadBy,
    at_followers: bool,
    /// This server and its start time. The crate identifies reads by bytes that must differ between all
    /// servers.
    asker: [u8; 12],
    /// How long a read may wait.
    patience: Duration,
    pending: VecDeque<(RequestId, LocalTime, ReadRight)>,
    rounds: u64,
}

impl Reads {
    pub(super) fn new(options: replica::Reads, id: NodeId, life: u64, patience: Duration) -> Self {
        let mut asker = [0; 12];
        asker[..4].copy_from_slice(&id.0.to_le_bytes());
        asker[4..].copy_from_slice(&life.to_le_bytes());
        Self {
            by: options.by,
            at_followers: options.at_followers,
            asker,
            patience,
            pending: VecDeque::new(),
            rounds: 0,
        }
    }

    /// Takes a read from a client.
    pub(super) fn take(
        &mut self,
        node: &mut RawNode<Store>,
        request: RequestId,
        now: LocalTime,
        out: &mut Effects,
    ) {
        let raft = &node.raft;
        if raft.state != StateRole::Leader && !self.at_followers {
            return Input::Read { request }.refuse(node_of(raft.leader_id), out);
        }
        if self.by == ReadBy::Local {
            let at = Index(raft.raft_log.applied);
            return out.push(Effect::Serve { request, at, right: ReadRight::Local });
        }
        let right = match raft.state {
            StateRole::Leader if !raft.commit_to_current_term() => {
                return out.push(Effect::Refuse { request, reason: Refusal::Busy });
            }
            StateRole::Leader if self.by == ReadBy::Lease => ReadRight::Lease,
            StateRole::Leader => ReadRight::Index,
            StateRole::Follower if raft.leader_id != 0 => ReadRight::Follower,
            _ => return out.push(Effect::Refuse { request, reason: Refusal::NotLeader { hint: None } }),
        };
        if right == ReadRight::Index && !raft.prs().is_singleton() {
            self.rounds += 1;
            out.push(Effect::ReadRound { round: self.rounds, reads: 1 });
        }
        self.pending.push_back((request, now, right));
        node.read_index([&self.asker[..], &request.0.to_le_bytes()].concat());
    }

    /// Serves the reads that the crate has answered.
    pub(super) fn answer(&mut self, states: &[ReadState], out: &mut Effects) {
        for ReadState { index, request_ctx } in states {
            let Some(number) = request_ctx.strip_prefix(&self.asker[..]).and_then(|rest| rest.first_chunk())
            else {
                continue;
            };
            let request = RequestId(u64::from_le_bytes(*number));
            let place = self.pending.iter().position(|(pending, ..)| *pending == request);
            if let Some((_, _, right)) = place.and_then(|place| self.pending.remove(place)) {
                out.push(Effect::Serve { request, at: Index(*index), right });
            }
        }
    }

    /// Refuses reads that have waited for too long, or all of them.
    #[inline]
    pub(super) fn give_up(&mut self, all: bool, leader: Option<NodeId>, now: LocalTime, out: &mut Effects) {
        let is_over = |(_, since, _): &mut (_, LocalTime, _)| all || now.since(*since) >= self.patience;
        while let Some((request, ..)) = self.pending.pop_front_if(is_over) {
            out.push(Effect::Refuse { request, reason: Refusal::NotLeader { hint: leader } });
        }
    }
}
