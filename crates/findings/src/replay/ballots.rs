//! The votes behind two leaders of one term.
//!
//! Causes alone don't lead to them: a candidate may note its votes as they come, and count them at a later
//! tick. Nor does the model of Raft, which needs to see logs and disks.

use squall_core::check::mistake::{Mistake, Wrong};
use squall_core::ids::{NodeId, NodeSet, RecordId, Term};
use squall_core::plan::Plan;
use squall_core::replica::Role;
use squall_core::trace::{Body, Record};
use std::collections::BTreeMap;

/// Follows the votes of a run.
#[derive(Default)]
pub(super) struct Ballots {
    /// The term of each vote, by the record of its sending.
    sent: BTreeMap<RecordId, Term>,
    /// What each node has received in its latest term.
    open: BTreeMap<NodeId, Election>,
    won: Vec<Election>,
}

/// One node's time in one term, up to its win.
#[derive(Clone)]
struct Election {
    node: NodeId,
    term: Term,
    /// Its first record in that term, and that of its latest role.
    begun: Record,
    ended: Record,
    /// The first arrival of each vote, by its voter and its term.
    votes: BTreeMap<(NodeId, Term), Record>,
}

impl Ballots {
    pub(super) fn observe(&mut self, record: &Record) {
        let Some(node) = record.node.as_node() else { return };
        match record.body {
            Body::Sent { term, grants_vote: true, .. } => _ = self.sent.insert(record.id, term),
            Body::Delivered { from, .. } => {
                if let Some(term) = record.cause.and_then(|sent| self.sent.get(&sent))
                    && let (Some(voter), Some(election)) = (from.as_node(), self.open.get_mut(&node))
                {
                    election.votes.entry((voter, *term)).or_insert(*record);
                }
            }
            Body::RoleChanged { role, term, .. } => {
                let new = Election { node, term, begun: *record, ended: *record, votes: BTreeMap::new() };
                let mut election = self.open.remove(&node).filter(|open| open.term == term).unwrap_or(new);
                election.ended = *record;
                if role == Role::Leader {
                    self.won.push(election.clone());
                }
                self.open.insert(node, election);
            }
            _ => {}
        }
    }

    /// The records of both elections and of their votes, if a violation is that of a second leader.
    pub(super) fn records(&self, violation: &Mistake) -> Vec<RecordId> {
        let mut records = Vec::new();
        for election in self.behind(violation) {
            records.extend([election.begun.id, election.ended.id]);
            for arrival in election.votes.values() {
                records.extend(arrival.cause.into_iter().chain([arrival.id]));
            }
        }
        records
    }

    /// The win of one of these leaders that has a quorum only with the votes of other terms.
    pub(super) fn win_by_stale_votes(&self, violation: &Mistake, plan: &Plan) -> Option<Mistake> {
        let members = (!plan.members_vary()).then(|| plan.cluster.members())?;
        self.behind(violation).find_map(|&Election { node, term, ended, ref votes, .. }| {
            let all: NodeSet = votes.keys().map(|(voter, _)| *voter).chain([node]).collect();
            let is_current = |voter: &NodeId| *voter == node || votes.contains_key(&(*voter, term));
            let voters: NodeSet = all.iter().filter(is_current).collect();

            let what = Wrong::LedWithoutQuorum { node, term, voters, members };
            let needs_stale_votes = members.is_quorum(all) && !members.is_quorum(voters);
            needs_stale_votes.then(|| Mistake::new((ended.id, ended.time), what))
        })
    }

    fn behind(&self, violation: &Mistake) -> impl Iterator<Item = &Election> {
        self.won.iter().filter(|election| {
            matches!(violation.what, Wrong::SecondLeader { term, .. } if term == election.term)
                && election.ended.id <= violation.record
        })
    }
}
