//! The contract of access by role, for software that asks its host for it.
//!
//! - A node ignores exactly the replies to questions that its role does not ask, unless they have a later
//!   term.
//! - A node that does not lead redirects clients, except for the reads that it may serve.

use super::defence::Defence;
use super::journal::Rank;
use super::reactions::{Reaction, Reactions};
use squall_core::check::mistake::ModelState;
use squall_core::ids::Address;
use squall_core::plan::Plan;
use squall_core::replica::{Class, Function, ReadBy, Reads, Role, Software};
use squall_core::view::{Node, View};

#[derive(Clone, Debug)]
pub(super) struct Rights {
    apply: bool,
    reads: Reads,
    /// Whether followers pass requests on instead of redirecting them.
    forwards: bool,
}

impl Rights {
    pub(super) fn new(plan: &Plan) -> Self {
        Self {
            apply: !plan.cluster.rpc.skip_role_checks,
            reads: plan.cluster.raft.reads,
            forwards: plan.cluster.rpc.forward,
        }
    }

    pub(super) fn begins(&mut self, software: &dyn Software) {
        self.apply &= software.has_access_by_role();
    }

    pub(super) fn describe(&self, node: &Node, out: &mut ModelState) {
        out.setting("skip_role_checks", !self.apply);
        out.setting("read", format!("{:?}", self.reads.by));
        out.setting("follower_reads", self.reads.at_followers);
        out.add("role", format!("{} in term {}", node.role(), node.term()));
    }

    #[inline(always)]
    pub(super) fn message(&self, view: &View, at: Address, class: Class, reactions: &mut Reactions) {
        use Function::*;
        let Some(node) = view.node(at).filter(|_| self.apply) else { return };
        let asker = match class.function {
            Some(AppendEntriesReply | InstallSnapshotReply | ContactReply) => Role::Leader,
            Some(RequestVoteReply) => Role::Candidate,
            Some(PreVoteReply) => Role::PreCandidate,
            Some(ReadIndexReply) => Role::Follower,
            _ => return,
        };
        if node.role() != asker && class.term <= node.term() {
            let (reply, term) = (class.function, class.term);
            reactions.note(Defence::Rights(at), Rank::Routine, move || {
                format!(
                    "received {} of term {term} as {}",
                    reply.map_or("a reply", Function::name),
                    node.role()
                )
            });
            reactions.demand(Defence::Rights(at), Reaction::Ignore, "its role does not wait for it");
        }
    }

    #[inline(always)]
    pub(super) fn request(&self, view: &View, at: Address, is_read: bool, reactions: &mut Reactions) {
        let Some(node) = view.node(at).filter(|_| self.apply && !self.forwards) else { return };
        let may_serve = match (node.role(), self.reads.by) {
            (Role::Leader, _) => true,
            (_, ReadBy::Local) | (Role::Follower, ReadBy::Index | ReadBy::Lease) => {
                is_read && self.reads.at_followers
            }
            _ => false,
        };
        if !may_serve {
            let request = if is_read { "read" } else { "write" };
            reactions.note(Defence::Rights(at), Rank::Routine, move || {
                format!("received a {request} as {}", node.role())
            });
            reactions.demand(Defence::Rights(at), Reaction::Refuse, "it does not lead");
        }
    }
}
