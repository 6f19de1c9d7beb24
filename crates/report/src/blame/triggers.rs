//! Finds the *triggers* of an outage: the faults that cost a leader its office.
//!
//! A leader loses its office in one of five ways. It hands over, it is cut off from its quorum, it goes down,
//! a node with a later term deposes it, or it steps down by itself. For each there is a list of possible
//! reasons, which are tried from the most direct one on.
//!
//! The results are `Sources`, sets of faults and settings, and the inquiry keeps the evidence against them.
//! A *mark* is what a fault leaves behind, such as an order to a node or a forged term in its log.

use super::evidence::Evidence;
use super::inquiry::Inquiry;
use super::moment::{Moment, Strictness};
use super::period::{FOREVER, Period, before, half, quarter};
use super::sources::Sources;
use super::stretches::Stretches;
use super::ways::Ways;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, Origin};
use squall_judges::measure::ledger::{Grip, Stretch};
use squall_judges::{Cause, Election};

/// How a node, the rival, came to depose a leader. The three times are in order.
struct Deposal {
    leader: NodeId,
    rival: NodeId,
    /// When the rival last gave a leader up. It may have gone through many terms since.
    leaderless_since: Time,
    /// When the rival got into the term that deposed the leader.
    term_began: Time,
    /// When that term reached the leader.
    at: Time,
}

impl Inquiry<'_> {
    /// The triggers of the outage that began when this leader lost its office.
    ///
    /// Each trigger lists alternative sets of sources, without which the leader could have stayed. If the
    /// leader crashed, the only set is `{crash}`. If one of its two followers crashed and the other was cut
    /// off, one trigger has the two sets `{crash}` and `{cut}`.
    pub(super) fn triggers(&self, leader: NodeId, election: &Election) -> Vec<Ways> {
        let at = election.from;
        if election.why.lost == Cause::HandedOver {
            let order = self.behind_handover(leader, at).unwrap_or(Sources::NONE);
            return self.one_trigger_each(order | self.hindering_successor(election), at);
        }

        // A node that still takes itself for the leader has lost its quorum.
        if self.history.leads(leader, at) {
            let ways = self.look_ignoring_delays(at, |moment| moment.ways_to_hear_quorum(leader));
            return if ways.are_blocked() { vec![ways] } else { self.one_trigger_each(Sources::NONE, at) };
        }

        let stopping = self.look_ignoring_delays(at, |moment| moment.stopping(leader));
        if !stopping.is_empty() {
            return vec![Ways::one(stopping)];
        }

        self.one_trigger_each(self.behind_leaving_role(leader, election), at)
    }

    /// The sources that made a leader leave its role while it was up: it handed over, was deposed, or stepped
    /// down.
    fn behind_leaving_role(&self, leader: NodeId, election: &Election) -> Sources {
        let at = election.from;
        if let Some(order) = self.behind_handover(leader, at) {
            return order;
        }

        let false_term = self.behind_false_term(election);
        match election.why.deposed_by {
            Some((rival, term_began)) => {
                let deposal = self.deposal(leader, rival, term_began, at);
                self.behind_deposal(&deposal, false_term)
            }
            None => false_term.or_else(|| self.behind_resignation(leader, at)),
        }
    }

    /// Asks a question about one moment, in which only closed channels and dropped messages count.
    fn look_ignoring_delays<Answer>(&self, at: Time, question: impl FnOnce(&Moment<'_>) -> Answer) -> Answer {
        let stretches = Stretches::without_client_waits(self.history, Period::instant(at));
        self.look_at(at, &stretches, Strictness::Strict, |moment| {
            question(&moment.ignoring_delays_below(FOREVER))
        })
    }

    /// Makes each of these sources a trigger of its own, so that all of them are blamed. If there is none,
    /// the trigger is the fault that began at the very time of the outage.
    fn one_trigger_each(&self, sources: Sources, at: Time) -> Vec<Ways> {
        let sources = sources.or_else(|| self.fault_that_began_at(at));
        sources.numbers().map(|number| Ways::one(Sources::single(number))).collect()
    }

    /// The last fault that began at exactly this time, if it hit a node or a link. It has hindered no message
    /// yet, so its evidence is inferred.
    fn fault_that_began_at(&self, at: Time) -> Sources {
        let faults = &self.history.faults;
        let begun = faults.partition_point(|fault| fault.from_ns <= Some(at.nanos()));
        let Some(number) = begun.checked_sub(1) else { return Sources::NONE };
        let fault = faults[number];
        if fault.from_ns != Some(at.nanos()) {
            return Sources::NONE;
        }

        // Evidence needs a channel, so take one of those that the fault hit.
        let channel = match (fault.nodes.iter().next(), fault.directed.first()) {
            (Some(node), _) => Channel::Inbox(node),
            (None, Some(&(from, to))) => Channel::Link(from.into(), to.into()),
            (None, None) => return Sources::NONE,
        };
        self.admit(Evidence::inferred(Origin::Fault(number as u32), channel, at))
    }

    /// The fault that forged or corrupted the term which deposed the leader; none if the term was genuine.
    fn behind_false_term(&self, election: &Election) -> Sources {
        if election.why.lost != Cause::FrameBelieved {
            return Sources::NONE;
        }

        // Any node may have accepted the term, long before it reached the leader.
        self.last_mark(Period::until(election.from), |mark| deceived_node(mark).is_some())
    }

    /// Looks up since when the rival had been without a leader.
    fn deposal(&self, leader: NodeId, rival: NodeId, term_began: Time, at: Time) -> Deposal {
        let roles = self.history.roles(rival, term_began);
        let first_leaderless =
            roles.iter().rposition(|turn| turn.is_led).and_then(|last_led| roles.get(last_led + 1));
        let leaderless_since = first_leaderless.map_or(term_began, |turn| turn.from);
        Deposal { leader, rival, leaderless_since, term_began, at }
    }

    /// The sources that drove the rival into a later term, and so deposed the leader. `false_term` is the
    /// fault that is known to have made that term up, if any.
    ///
    /// Say that a partition cuts n3 off, so that n3 times out and raises its term. The partition heals, and
    /// that term deposes n1. This returns the partition.
    fn behind_deposal(&self, deposal: &Deposal, false_term: Sources) -> Sources {
        let &Deposal { leader, rival, term_began, .. } = deposal;

        // Take the first that applies: a fault imposed the term, the rival's timer ran out, or a membership
        // was once forced on some node, which can split the cluster.
        let behind_term = (false_term | self.imposing_term(deposal))
            .or_else(|| self.behind_timeout(deposal))
            .or_else(|| self.last_mark(Period::until(term_began), |mark| self.forced_node(mark).is_some()));

        // The last resort is anything at all between the two, in either direction and however brief.
        if behind_term.is_empty() {
            let last_timeout = Period::ending_at(term_began, self.history.max_election_timeout());
            return self.blamed_during(last_timeout, Duration::ZERO, |moment| {
                Ways::one(moment.separating(leader, rival))
            });
        }

        behind_term | self.holding_term_back(deposal, behind_term) | self.making_voter(rival, term_began)
    }

    /// The faults that left the rival no choice but a later term: a forged message, a forced membership, an
    /// order to campaign, or its removal.
    fn imposing_term(&self, deposal: &Deposal) -> Sources {
        let &Deposal { leader, rival, leaderless_since, term_began, at } = deposal;
        self.deceiving(&[rival, leader], term_began)
            | self.deceiving(&[leader], at)
            | self.forcing_members_on(rival, Period::new(term_began, at))
            | self.ordering(ActionKind::Campaign, rival, Period::new(leaderless_since, term_began))
            | self.removing(rival, term_began)
    }

    /// The sources that let the rival's election timer run out, although there was a leader.
    fn behind_timeout(&self, deposal: &Deposal) -> Sources {
        let &Deposal { leader, rival, leaderless_since, term_began, .. } = deposal;
        let raft = &self.history.plan.cluster.raft;
        let timeout = self.history.min_election_timeout();

        // A delay counts if it takes half of the time by which a heartbeat may be late.
        let slack = Duration::from_nanos(timeout.nanos().saturating_sub(raft.heartbeat.nanos()));
        let min_delay = half(slack);
        let silence_before = |end: Time| {
            let leader_then = self.history.last_leader(end).unwrap_or(leader);
            self.blamed_during(Period::ending_at(end, timeout), min_delay, |moment| {
                moment.ways_to_hear_leader(leader_then, rival)
            })
        };

        // The rival heard nothing before its last term, or its clock ran fast, or it heard nothing before it
        // first gave the leader up, or the leader's clock ran slow.
        let lately = Period::ending_at(term_began, self.history.max_election_timeout());
        let mut sources = silence_before(term_began).or_else(|| self.changing_timers(rival, lately));
        if sources.is_empty() && leaderless_since < term_began {
            sources = silence_before(leaderless_since);
        }
        sources = sources.or_else(|| self.changing_timers(leader, lately));

        // A pre-vote succeeds only if a quorum has lost the leader.
        if raft.pre_vote {
            let last_timeout = Period::ending_at(term_began, timeout);
            sources |=
                self.blamed_during(last_timeout, min_delay, |moment| moment.ways_to_hear_quorum(leader));
        }
        sources
    }

    /// The source that kept the rival and the leader apart until shortly before the deposal, and so decided
    /// when the later term arrived. None if one of the `known` sources did that.
    ///
    /// Say that n3 raised its term because of lost heartbeats, and was then cut off for a minute. The loss is
    /// `known`, and this returns the cut.
    fn holding_term_back(&self, deposal: &Deposal, known: Sources) -> Sources {
        let &Deposal { leader, rival, at, .. } = deposal;

        // Once the two can talk, the term arrives with the rival's next candidacy at the latest.
        let lately = Period::ending_at(at, self.history.max_election_timeout().saturating_mul(2));
        let stretches = Stretches::without_client_waits(self.history, lately);
        let ways_to_meet = self.last_blocked(lately, &stretches, |moment| {
            Ways::one(moment.blocking_heartbeats(leader, rival) | moment.blocking_heartbeats(rival, leader))
        });

        if ways_to_meet.sources_unexplained_by(known).is_empty() {
            return Sources::NONE;
        }
        self.choose(&[ways_to_meet], &[])
    }

    /// The sources that made a leader step down by itself: it had an order to, had lost its vote, or had
    /// heard from no quorum.
    fn behind_resignation(&self, leader: NodeId, at: Time) -> Sources {
        let now = Period::instant(at);
        let imposed = self.ordering(ActionKind::StepDown, leader, now)
            | self.deceiving(&[leader], at)
            | self.forcing_members_on(leader, now);
        if !imposed.is_empty() {
            return imposed;
        }

        if !self.history.members(at).voters.contains(leader) {
            let changes = self.history.recent_voter_changes(at);
            return changes.first().map_or(Sources::NONE, |change| self.admit_stretch(change.request));
        }

        self.behind_lost_quorum(leader, at)
    }

    /// The sources that made a leader find at this time that it had heard from no quorum.
    fn behind_lost_quorum(&self, leader: NodeId, at: Time) -> Sources {
        let min_timeout = self.history.min_election_timeout();
        let max_timeout = self.history.max_election_timeout();
        let quorum_timeout = self.history.plan.cluster.raft.quirks.quorum_timeout.unwrap_or(min_timeout);
        let hiding_quorum = |from: Time, min_delay: Duration| {
            self.blamed_during(Period::new(from, at), min_delay, |moment| moment.ways_to_hear_quorum(leader))
        };

        // The answers were hindered while the leader waited for them, or its clock cut that wait short.
        let lately = Period::ending_at(at, max_timeout);
        hiding_quorum(before(at, quorum_timeout), quarter(min_timeout))
            .or_else(|| self.changing_timers(leader, lately))
            // The leader may have checked its quorum only a while after it had lost it.
            .or_else(|| hiding_quorum(before(lately.from, quorum_timeout), Duration::ZERO))
            // A new voter has had no time to answer.
            .or_else(|| {
                let two_timeouts = Period::new(before(lately.from, max_timeout), at);
                self.last_mark(two_timeouts, |mark| matches!(mark.channel, Channel::Membership(_)))
            })
    }

    /// The recent request that removed this node, if it is no member at this time. A leader sends nothing to
    /// such a node, so the node times out.
    fn removing(&self, node: NodeId, at: Time) -> Sources {
        if self.history.members(at).contains(node) {
            return Sources::NONE;
        }
        let changes = self.history.recent_voter_changes(at);
        let removal = changes.iter().find(|change| change.before.contains(node));
        removal.map_or(Sources::NONE, |change| self.admit_stretch(change.request))
    }

    /// The recent request that made this node a voter, if it is one at this time. Without that request the
    /// node could not have campaigned.
    fn making_voter(&self, node: NodeId, at: Time) -> Sources {
        if !self.history.members(at).votes(node) {
            return Sources::NONE;
        }
        let changes = self.history.recent_voter_changes(at);
        let addition = changes.iter().find(|change| !change.before.votes(node));
        addition.map_or(Sources::NONE, |change| self.admit_stretch(change.request))
    }

    /// The last fault that gave a node an order of this kind in a period.
    fn ordering(&self, action: ActionKind, node: NodeId, period: Period) -> Sources {
        self.last_mark(period, |mark| {
            mark.channel == Channel::Role(node) && self.history.ledger.action(mark.by) == Some(action)
        })
    }

    /// The fault whose forged or corrupted message one of these nodes accepted at exactly this time.
    fn deceiving(&self, nodes: &[NodeId], at: Time) -> Sources {
        self.last_mark(Period::instant(at), |mark| {
            deceived_node(mark).is_some_and(|node| nodes.contains(&node))
        })
    }

    /// The last fault that forced a membership on this node in a period.
    fn forcing_members_on(&self, node: NodeId, period: Period) -> Sources {
        self.last_mark(period, |mark| self.forced_node(mark) == Some(node))
    }

    /// The faults that changed the timers of this node in a period, such as a drift of its clock.
    fn changing_timers(&self, node: NodeId, period: Period) -> Sources {
        let mut sources = Sources::NONE;
        for stretch in self.history.stretches(period) {
            if stretch.grip == Grip::Changes && stretch.channel == Channel::Timer(node) {
                sources |= self.admit_stretch(stretch);
            }
        }
        sources
    }

    /// The source of the last mark of this period that meets a condition.
    fn last_mark(&self, period: Period, fits: impl Fn(&Stretch) -> bool) -> Sources {
        let last = self.history.marks(period).find(|mark| fits(mark));
        last.map_or(Sources::NONE, |mark| self.admit_stretch(mark))
    }

    /// The node on which a membership was forced, if this is the mark of that.
    fn forced_node(&self, mark: &Stretch) -> Option<NodeId> {
        let Channel::Membership(node) = mark.channel else { return None };
        (self.history.ledger.action(mark.by) == Some(ActionKind::ForceVoters)).then_some(node)
    }
}

/// The node that accepted a forged or corrupted message, if this is the mark of that.
pub(super) fn deceived_node(mark: &Stretch) -> Option<NodeId> {
    let Channel::Log(node) = mark.channel else { return None };
    (mark.grip == Grip::Changes).then_some(node)
}
