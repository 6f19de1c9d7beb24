//! Why a leader was lost. If another server deposed it, the question is what kept that server from hearing its leader.

use super::suspects::{self, Suspicion};
use super::{Blame, Culprit, Period, Run, blamed, circumstances, with_culprit};
use crate::report::{Cause, Election, FaultSpan};
use squall_core::ids::{NodeId, NodeSet};
use squall_core::time::{Duration, Time};
use squall_core::trace::ActionKind;

impl Run<'_> {
    /// Why a period without a leader began.
    pub(super) fn began(&self, election: &Election) -> Blame<'_> {
        match election.why.before {
            None => self.never_led(election),
            Some((leader, _)) => self.lost(leader, election),
        }
    }

    /// Why nobody led at first, if there was more to it than timers.
    fn never_led(&self, election: &Election) -> Blame<'_> {
        let (_, most) = self.plan.cluster.raft.election_timeout;
        let why = "nobody had led yet";
        let lacks_quorum = matches!(election.why.cause, Cause::NoQuorumUp | Cause::NoConnectedQuorum);
        if election.vacant <= most + most && !lacks_quorum {
            return (why.into(), None);
        }
        if self.plan.cluster.members().voters.iter().all(|node| self.plan.extras.joiners.contains(node)) {
            return (format!("{why}: all voters waited to join, and none was bootstrapped"), None);
        }
        let culprit = || self.without_quorum(election.why.cause, NodeId(1), election.period());
        match self.delayed_by(election, None).or_else(culprit) {
            Some((what, fault)) => (format!("{why}: {what}"), Some(fault)),
            None => (format!("{why}: {}", circumstances::obstacle(election.why.cause)), None),
        }
    }

    /// The fault that left no quorum up, or none connected.
    fn without_quorum(&self, cause: Cause, leader: NodeId, when: Period) -> Option<Culprit<'_>> {
        match cause {
            Cause::NoQuorumUp => self.responsible(when, |fault| {
                let members = fault.nodes.intersection(self.members_at(when.1).1.all());
                self.fells(&FaultSpan { nodes: members, ..fault.clone() }).filter(|_| !members.is_empty())
            }),
            Cause::LeaderCutOff | Cause::NoConnectedQuorum | Cause::FramesLost => {
                self.culprit(leader, when, Duration::ZERO)
            }
            _ => None,
        }
    }

    /// Why this leader was lost.
    fn lost(&self, leader: NodeId, election: &Election) -> Blame<'_> {
        let at = election.from;
        let moment = (at, at);
        let felled = || {
            self.responsible(moment, |fault| {
                self.fells(fault).filter(|_| fault.nodes.contains(leader)).map(|it| it.saying(leader, fault))
            })
        };
        let lacks_quorum =
            matches!(election.why.lost, Cause::NoQuorumUp | Cause::NoConnectedQuorum | Cause::LeaderCutOff);
        if let Some(change) = self.change_at(at).filter(|_| lacks_quorum && !self.was_doomed(at)) {
            let missing = self.without_quorum(election.why.lost, leader, moment);
            let missing = missing.map_or(String::new(), |(what, _)| format!(": {what}"));
            return (format!("a membership change left {leader} without a quorum{missing}"), Some(change));
        }
        match election.why.lost {
            Cause::HandedOver => {
                let asked = self.responsible((Time::ZERO, at), suspects::asks_to_hand_over);
                let stopped = felled().filter(|(_, fault)| fault.action == ActionKind::Stop);
                let fault = stopped.or(asked).or_else(|| self.removed(leader, at)).map(|(_, fault)| fault);
                (format!("{leader} handed over"), fault)
            }
            cause @ (Cause::LeaderCutOff | Cause::NoConnectedQuorum) => {
                let why = format!("{leader} was cut off from a quorum");
                match self.without_quorum(cause, leader, moment) {
                    Some((what, fault))
                        if fault.action == ActionKind::Partition && !what.contains(suspects::WHILE) =>
                    {
                        (why, Some(fault))
                    }
                    culprit => with_culprit(why, ": ", culprit),
                }
            }
            Cause::NoQuorumUp => {
                let why = format!("too few voters were up for {leader} to lead");
                match self.without_quorum(Cause::NoQuorumUp, leader, moment) {
                    Some((what, fault)) => {
                        (format!("{why}: {what}{}", self.others_down(fault, at)), Some(fault))
                    }
                    None => (why, None),
                }
            }
            Cause::LeaderDown => felled().map_or_else(|| (format!("{leader} went down"), None), blamed),
            Cause::FrameBelieved => {
                let why = format!("{leader} was deposed by a later term in a corrupted or forged message");
                let made = self.responsible((self.before(at), at), suspects::makes_up);
                (why, made.map(|(_, fault)| fault))
            }
            lost => match (election.why.deposed_by, felled()) {
                (None, Some(culprit)) => blamed(culprit),
                (_, Some((what, fault))) if fault.action == ActionKind::ForceVoters => (what, Some(fault)),
                (Some((by, since)), _) => self.deposed(leader, by, (since, at), lost),
                (None, None) => self.gave_up(leader, at),
            },
        }
    }

    /// Why the server that deposed a leader did not hear it.
    fn deposed(&self, leader: NodeId, by: NodeId, (since, at): Period, lost: Cause) -> Blame<'_> {
        let silence = (self.before(since), since);
        let silences = |fault: &FaultSpan| {
            self.silences(fault, (leader, by), silence).or_else(|| self.blocks_sender(fault, leader, silence))
        };
        let long_enough = self.responsible_for(silence, self.least_silence(), silences);
        let blame = long_enough.or_else(|| self.ordered(ActionKind::Campaign, by, silence)).or_else(|| {
            let leaves = |fault: &FaultSpan| {
                suspects::removes(fault, by).or_else(|| suspects::splits(fault, by, leader))
            };
            self.responsible((Time::ZERO, since), leaves)
        });
        if let Some((what, fault)) = blame {
            let is_back =
                fault.directed.contains(&(by, leader)) && fault.to_ns.is_some_and(|to| to <= at.nanos());
            let back = if is_back { " came back with a higher term and" } else { "" };
            return (format!("{by}{back} deposed {leader}: {what}"), Some(fault));
        }
        let slow_link = || {
            let (what, fault) =
                (lost == Cause::SlowLink).then(|| self.filled_link(leader, by, silence))??;
            Some((format!("messages of {leader} waited for a slow link, after {what}"), Some(fault)))
        };
        let circumstance = || {
            let what = self.overloaded(&[by, leader], silence).or_else(|| self.that_deposed(lost, leader));
            Some((what.or_else(|| self.short_timers())?, None))
        };
        // A server that missed the leader may have pulled this one into a later term, in which it ignored the leader.
        let of_others = || {
            let voters = self.members_at(since).1.voters;
            self.responsible_for(silence, self.least_silence(), |fault| {
                let mut others = voters.iter().filter(|node| *node != leader);
                others.find_map(|node| self.silences(fault, (leader, node), silence))
            })
        };
        let (what, fault) = slow_link()
            .or_else(circumstance)
            .or_else(|| self.responsible(silence, silences).or_else(of_others).map(blamed))
            .unwrap_or_else(|| (format!("its election timeout ran out before it heard from {leader}"), None));
        (format!("{by} deposed {leader}: {what}"), fault)
    }

    /// The fault that gave a leader much to send to a follower: a flood, or one after which the follower had to catch up.
    fn filled_link(&self, leader: NodeId, node: NodeId, (from, to): Period) -> Option<Culprit<'_>> {
        let lag = self.lags.iter().rfind(|lag| lag.touches(node, (from, to)));
        let from = lag.map_or(from, |lag| self.before(lag.from).min(from));
        self.responsible((from, to), |fault| {
            let floods = fault.action == ActionKind::Flood && fault.nodes.contains(leader);
            let flood = floods.then(|| Suspicion::certain(3, format!("{leader} was flooded with requests")));
            flood.or_else(|| self.holds_back(fault, node, lag?.from))
        })
    }

    /// A leader that steps down by itself has an order to, was removed, or has heard from no quorum.
    fn gave_up(&self, leader: NodeId, at: Time) -> Blame<'_> {
        let ordered = self.ordered(ActionKind::StepDown, leader, (at, at));
        if let Some(culprit) = ordered.or_else(|| self.removed(leader, at)) {
            return blamed(culprit);
        }
        let why = format!("{leader} stepped down: it had heard from no quorum");
        let recently = (self.before(at), at);
        let culprit = self.culprit(leader, recently, Duration::ZERO);
        if culprit.is_none()
            && let Some(what) = self.overloaded(&[leader], recently).or_else(|| self.short_timers())
        {
            return (format!("{why}: {what}"), None);
        }
        with_culprit(why, ", since ", culprit.or_else(|| self.recent_voter(at)))
    }

    /// The fault that told this node to step down or to campaign.
    fn ordered(&self, action: ActionKind, node: NodeId, when: Period) -> Option<Culprit<'_>> {
        let what = if action == ActionKind::StepDown { "step down" } else { "campaign" };
        self.responsible(when, |fault| {
            (fault.action == action && fault.nodes.contains(node))
                .then(|| Suspicion::certain(0, format!("{node} was made to {what}")))
        })
    }

    /// The fault that added a voter within the time for which a leader waits for a quorum.
    fn recent_voter(&self, at: Time) -> Option<Culprit<'_>> {
        let usual = self.plan.cluster.raft.election_timeout.0.saturating_mul(2);
        let timeout = self.plan.extras.raft.quorum_timeout.unwrap_or(usual);
        let since = self.before(Time::from_nanos(at.nanos().saturating_sub(timeout.nanos())));
        self.responsible((since, at), |fault| {
            let what = format!("the new voter {} had yet to answer", fault.nodes);
            (matches!(fault.action, ActionKind::AddVoter | ActionKind::Promote)
                && self.changes_members(fault))
            .then(|| Suspicion::certain(0, what))
        })
    }

    /// The fault that asked for this node to be removed, if it was.
    fn removed(&self, node: NodeId, at: Time) -> Option<Culprit<'_>> {
        self.responsible((Time::ZERO, at), |fault| suspects::removes(fault, node))
    }

    /// The nodes that faults kept down at this time.
    fn down_at(&self, at: Time) -> NodeSet {
        let is_down =
            |fault: &&FaultSpan| self.overlap(fault, (at, at)).is_some() && self.fells(fault).is_some();
        self.faults.iter().filter(is_down).fold(NodeSet::EMPTY, |all, fault| all.union(fault.nodes))
    }

    /// Whether the members from just before this time would have had no quorum up either.
    fn was_doomed(&self, at: Time) -> bool {
        self.is_needed(self.down_at(at), Time::from_nanos(at.nanos().saturating_sub(1)))
    }

    /// A clause on the other members that were down, unless this fault cost the quorum by itself.
    fn others_down(&self, fault: &FaultSpan, at: Time) -> String {
        let down = self.down_at(at).intersection(self.members_at(at).1.all());
        let others: NodeSet = down.iter().filter(|node| !fault.nodes.contains(*node)).collect();
        if others.is_empty() || self.is_needed(fault.nodes, at) {
            return String::new();
        }
        format!(" while {others} {} out of action", if others.len() == 1 { "was" } else { "were" })
    }

    /// The membership change that took effect at this very time.
    fn change_at(&self, at: Time) -> Option<&FaultSpan> {
        if self.members_at(at).0 != at {
            return None;
        }
        self.faults.iter().rfind(|fault| {
            fault.from_ns.is_some_and(|from| from <= at.nanos()) && self.changes_members(fault)
        })
    }
}
