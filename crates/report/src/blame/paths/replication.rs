//! What keeps a leader from committing or handing over, and a member from catching up, at one moment.
//!
//! `Sources` is a set of faults and settings. `Ways` are the alternative routes to a goal, each as the set of
//! sources that stand in it; they are *blocked* if a source stands in each.

use super::{Call, ENTRIES, HEARTBEATS};
use crate::blame::moment::Moment;
use crate::blame::sources::Sources;
use crate::blame::ways::Ways;
use squall_core::ids::NodeId;
use squall_core::replica::Function;
use squall_core::trace::Channel;
use squall_judges::measure::ledger::functions;

/// A leader sends what a member lacks.
const ENTRIES_OR_SNAPSHOT: Call = Call {
    request: functions(&[Function::AppendEntries, Function::InstallSnapshot]),
    answer: functions(&[Function::AppendEntriesReply, Function::InstallSnapshotReply]),
};

/// A leader brings its successor up to date, and tells it to campaign.
const HANDOVER: Call =
    Call { request: functions(&[Function::AppendEntries, Function::TimeoutNow]), answer: ENTRIES.answer };

impl Moment<'_> {
    /// The ways for this leader to commit an entry.
    ///
    /// Say that n1 leads three voters, n2 has crashed, and the disk of n3 is stalled. Either follower would
    /// make a quorum, so the ways are `{crash}` and `{stall}`.
    pub(crate) fn ways_to_commit(&self, leader: NodeId) -> Ways {
        // Without clients there is nothing to store, and the leader only has to be answered.
        let plan = self.history.plan;
        if plan.clients.is_none() && !self.is_lenient() {
            return self.ways_to_get_heartbeats_answered(leader);
        }

        // Whatever stops the leader stands in every way. Its disk does so only if commits wait for that disk,
        // or if the view is lenient: it counts whatever might hinder.
        let mut at_leader = self.stopping(leader);
        if plan.cluster.raft.quirks.wait_for_own_disk || self.is_lenient() {
            at_leader |= self.hindering(Channel::Disk(leader));
        }

        let hindering = |voter: NodeId| {
            let at_voter = if voter == leader {
                self.hindering(Channel::Disk(leader))
            } else {
                self.hindering_acknowledgement(leader, voter)
            };
            Some(at_leader | at_voter)
        };
        self.ways_with_any_members(|members| Ways::to_quorum(members, hindering))
    }

    /// The sources that keep a voter from acknowledging an entry of this leader.
    pub(crate) fn hindering_acknowledgement(&self, leader: NodeId, voter: NodeId) -> Sources {
        let on_the_way = self.hindering_call(leader.into(), voter.into(), ENTRIES);
        let direct = on_the_way | self.hindering(Channel::Disk(voter));

        // A voter that nothing hinders can still be behind. Then whatever made it fall behind counts.
        if direct.is_empty() {
            return self.hindering(Channel::Log(voter));
        }

        // A cut can hide a long delay on the same link, which would hinder once the cut was gone.
        self.with_hidden_faults(direct, leader, voter)
    }

    /// The ways for this leader to get answers from a quorum. These are the ways of its heartbeats if they
    /// are blocked, and otherwise the ways to commit an entry.
    pub(crate) fn ways_to_hear_quorum(&self, leader: NodeId) -> Ways {
        let by_heartbeats = self.ways_to_get_heartbeats_answered(leader);
        if by_heartbeats.are_blocked() { by_heartbeats } else { self.ways_to_commit(leader) }
    }

    /// The ways for this leader to get answers to its heartbeats from a quorum.
    fn ways_to_get_heartbeats_answered(&self, leader: NodeId) -> Ways {
        let hindering = |voter: NodeId| {
            if voter == leader {
                Some(self.stopping(leader))
            } else {
                Some(self.hindering_call(leader.into(), voter.into(), HEARTBEATS))
            }
        };
        self.ways_with_any_members(|members| Ways::to_quorum(members, hindering))
    }

    /// The sources that keep a successor from taking over from this leader.
    pub(crate) fn hindering_takeover(&self, leader: NodeId, successor: NodeId) -> Sources {
        self.hindering_call(leader.into(), successor.into(), HANDOVER)
            | self.hindering(Channel::Disk(successor))
    }

    /// The sources that keep a member which is up to date from getting or applying the next entry.
    pub(crate) fn hindering_next_entry(&self, member: NodeId, leader: Option<NodeId>) -> Sources {
        self.hindering_member(member, leader, ENTRIES)
    }

    /// The sources that keep a member which is behind from getting or applying entries or a snapshot.
    pub(crate) fn hindering_catch_up(&self, member: NodeId, leader: Option<NodeId>) -> Sources {
        self.hindering_member(member, leader, ENTRIES_OR_SNAPSHOT)
    }

    /// The sources that hinder a member itself, or this call of the leader to it.
    fn hindering_member(&self, member: NodeId, leader: Option<NodeId>, call: Call) -> Sources {
        let storage = [Channel::Disk(member), Channel::Log(member), Channel::StateMachine(member)];
        let at_member =
            self.stopping(member) | self.sources_at(member, |stretch| storage.contains(&stretch.channel));

        let Some(leader) = leader.filter(|leader| *leader != member) else { return at_member };
        let on_the_way = self.sources_between(leader.into(), member.into(), |stretch| {
            // While the leader stands still, nobody falls behind.
            self.hinders_call(stretch, leader.into(), member.into(), call)
                && !self.history.stops(stretch, leader)
        });

        at_member | on_the_way
    }
}
