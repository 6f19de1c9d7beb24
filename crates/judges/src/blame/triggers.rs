//! Finds the faults that cost a leader its office. The leader awaited the answers of a quorum, and each
//! follower awaited its heartbeats.

use super::clues::Clues;
use super::history::{Period, before, part};
use super::inquiry::{Inquiry, Moment};
use super::ways::{Sources, Ways};
use crate::measure::elections::Election;
use crate::measure::ledger::{ALL, Grip, OPEN, Stretch};
use crate::measure::obstacles::Cause;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel, Origin};

/// Number of moments at which a silence is looked at.
const SAMPLES: u64 = 8;

/// Splits a period into `count` equal parts, and returns their middles.
pub(super) fn moments((from, to): Period, count: u64) -> impl DoubleEndedIterator<Item = Time> {
    let length = u128::from(to.since(from).nanos());
    let middle = move |place: u64| (length * u128::from(2 * place + 1) / u128::from(2 * count)) as u64;
    (0..count).map(move |place| from + Duration::from_nanos(middle(place)))
}

impl<'a> Inquiry<'a> {
    /// The ways in which this leader could have stayed in office when the span began.
    pub(super) fn triggers(&'a self, leader: NodeId, span: &Election) -> Vec<Ways> {
        let (history, at) = (self.history, span.from);
        let near = self.near((at, at));
        let now = self.moment(at, &near, false);
        now.patience.set(Duration::from_nanos(u64::MAX));
        // The term may have been made up long before it reached the leader.
        let is_deceived = |it: &Stretch| it.grip == Grip::Changes && matches!(it.channel, Channel::Log(_));
        let deception = || {
            if span.why.lost == Cause::FrameBelieved { self.mark((Time::ZERO, at), is_deceived) } else { 0 }
        };
        let sources = match span.why.deposed_by {
            _ if span.why.lost == Cause::HandedOver => {
                Some(self.handover(leader, at).unwrap_or(0) | self.successor(span))
            }
            _ if history.leads(leader, at) => return self.standing(now.contact(leader), at),
            _ if now.process(leader) != 0 => return vec![Ways::one(now.process(leader))],
            Some((by, since)) => {
                self.handover(leader, at).or_else(|| Some(self.deposal(leader, by, (since, at), deception())))
            }
            None => self
                .handover(leader, at)
                .or_else(|| Some(deception()).filter(|it| *it != 0))
                .or_else(|| Some(self.resignation(leader, at))),
        };
        self.each(sources.unwrap_or(0), at)
    }

    /// These ways if they are blocked, or else the fault that began at that very time.
    fn standing(&self, ways: Ways, at: Time) -> Vec<Ways> {
        if ways.are_blocked() { vec![ways] } else { self.each(0, at) }
    }

    /// A way for each of these sources; if there is none, for the fault that began at that very time.
    fn each(&self, mut sources: Sources, at: Time) -> Vec<Ways> {
        let faults = &self.history.faults;
        let begun = faults.partition_point(|it| it.from_ns <= Some(at.nanos()));
        if sources == 0
            && let Some(fault) = faults[..begun].last().filter(|it| it.from_ns == Some(at.nanos()))
            && let Some(channel) = fault.nodes.iter().next().map(Channel::Inbox).or_else(|| {
                fault.directed.first().map(|(from, to)| Channel::Link((*from).into(), (*to).into()))
            })
        {
            let (by, longest) = (Origin::Fault(begun as u32 - 1), Duration::ZERO);
            let stretch = Stretch {
                channel,
                by,
                grip: Grip::Blocks,
                functions: ALL,
                from: at,
                to: OPEN,
                longest,
                record: None,
            };
            sources = self.admit_own(&stretch);
        }
        (0..Sources::BITS).map(|place| sources & 1 << place).filter(|it| *it != 0).map(Ways::one).collect()
    }

    /// What made a leader hand over, if it was doing so.
    pub(super) fn handover(&self, leader: NodeId, at: Time) -> Option<Sources> {
        let mut stretches = self.history.during((at, at));
        stretches.find(|it| it.channel == Channel::Role(leader)).map(|it| self.admit_own(it))
    }

    /// What kept the successor in a handover from being elected at once.
    fn successor(&'a self, span: &Election) -> Sources {
        let (least, _) = self.history.timeouts();
        let Some(successor) = self.history.successor(span.from).filter(|_| span.vacant >= part(least, 4))
        else {
            return 0;
        };
        let period = (span.from, span.from + span.vacant.min(least));
        self.over(period, Duration::ZERO, |it| it.election(successor, span.period(), |_| false))
    }

    /// The first handover of this leader in a period that something kept from its successor: when it began,
    /// the successor, and the sources in its way.
    pub(super) fn failed_handover(
        &'a self,
        leader: NodeId,
        period: Period,
    ) -> Option<(Time, NodeId, Sources)> {
        let (least, _) = self.history.timeouts();
        self.history.handovers(period).iter().find_map(|&(at, successor)| {
            let attempt = (at, at + least);
            let stays = self.history.leads(leader, at) && self.history.leads(leader, attempt.1);
            let hindered =
                || self.over(attempt, part(least, 2), |it| Ways::one(it.takeover(leader, successor)));
            stays.then(hindered).filter(|sources| *sources != 0).map(|sources| (at, successor, sources))
        })
    }

    /// The sources that blocked these ways for a good part of a period, in which delays count from `patience`
    /// on.
    fn over(&'a self, period: Period, patience: Duration, ways: impl Fn(&Moment<'_>) -> Ways) -> Sources {
        let near = self.near(period);
        let sample = |at| {
            let moment = self.moment(at, &near, false);
            moment.patience.set(patience);
            ways(&moment)
        };
        let samples: Vec<Ways> = moments(period, SAMPLES).map(sample).collect();
        self.choose(&[], &samples.iter().collect::<Vec<_>>())
    }

    /// The ways at the last moment of a period at which they were blocked.
    pub(super) fn last_blocked(
        &'a self,
        period: Period,
        near: &Clues<'_>,
        ways: impl Fn(&Moment<'_>) -> Ways,
    ) -> Ways {
        let mut all = moments(period, 2 * SAMPLES)
            .rev()
            .filter(|at| near.all().any(|it| it.is_in_force(*at, Duration::ZERO)));
        all.find_map(|at| Some(ways(&self.moment(at, near, false))).filter(Ways::are_blocked))
            .unwrap_or_default()
    }

    /// The last mark of this period that meets a condition.
    fn mark(&self, period: Period, fits: impl Fn(&Stretch) -> bool) -> Sources {
        self.history.marks(period).find(|it| fits(it)).map_or(0, |it| self.admit_own(it))
    }

    /// The order of this kind that a node got in this period.
    fn order(&self, period: Period, node: NodeId, action: ActionKind) -> Sources {
        self.mark(period, |it| {
            it.channel == Channel::Role(node) && self.history.ledger.action(it.by) == Some(action)
        })
    }

    /// The faults that changed the timers of this node in this period.
    fn clocks(&self, period: Period, node: NodeId) -> Sources {
        let changes = |it: &&Stretch| it.grip == Grip::Changes && it.channel == Channel::Timer(node);
        self.history.during(period).filter(changes).fold(0, |all, it| all | self.admit_own(it))
    }

    /// The message that one of these nodes believed at this time, although it was forged or corrupted.
    fn deception(&self, at: Time, nodes: [NodeId; 2]) -> Sources {
        self.mark((at, at), |it| {
            it.grip == Grip::Changes && nodes.iter().any(|node| it.channel == Channel::Log(*node))
        })
    }

    /// Why a node got into a later term at `since`, and so deposed the leader at `at`.
    fn deposal(&'a self, leader: NodeId, by: NodeId, (since, at): Period, deception: Sources) -> Sources {
        let history = self.history;
        let (least, most) = history.timeouts();
        let imposed = deception
            | self.deception(since, [by, leader])
            | self.deception(at, [leader; 2])
            | self.mark((since, at), |it| it.channel == Channel::Membership(by) && is_forced(self, it));
        // It may have been without a leader for many terms.
        let turns = history.turns(by, since);
        let lost = turns
            .iter()
            .rposition(|it| it.is_led)
            .and_then(|led| turns.get(led + 1))
            .map_or(since, |it| it.from);
        let imposed = imposed | self.order((lost, since), by, ActionKind::Campaign);
        let patience = part(
            Duration::from_nanos(least.nanos().saturating_sub(history.plan.cluster.raft.heartbeat.nanos())),
            2,
        );
        // A leader sends nothing to a node that was removed.
        let changes = history.changes(since);
        let is_outsider = !history.members(since).contains(by);
        let removal = changes.iter().find(|(_, old)| is_outsider && old.contains(by));
        let mut sources = imposed | removal.map_or(0, |(change, _)| self.admit_own(change));
        if sources == 0 {
            sources = self.unheard(leader, by, (lost, since), patience);
        }
        if sources == 0 {
            sources = self.mark((Time::ZERO, since), |it| {
                matches!(it.channel, Channel::Membership(_)) && is_forced(self, it)
            });
        }
        if sources == 0 {
            return self.over((before(since, most), since), Duration::ZERO, |it| {
                Ways::one(it.separation(leader, by))
            });
        }
        let addition = changes.iter().find(|(_, old)| !old.votes(by) && history.members(since).votes(by));
        // Whatever kept the two apart until shortly before has decided when its term reached the leader.
        let lately = (before(at, most.saturating_mul(2)), at);
        let apart = self.last_blocked(lately, &self.near(lately), |it| {
            Ways::one(it.barrier(leader, by) | it.barrier(by, leader))
        });
        let apart = if apart.without(sources) == 0 { 0 } else { self.choose(&[apart], &[]) };
        sources | apart | addition.map_or(0, |(change, _)| self.admit_own(change))
    }

    /// Why a node heard no leader before it first gave it up, and before it reached the term that deposed it.
    fn unheard(&'a self, leader: NodeId, node: NodeId, (lost, since): Period, patience: Duration) -> Sources {
        let history = self.history;
        let ((least, most), has_pre_votes) = (history.timeouts(), history.plan.cluster.raft.pre_vote);
        let silence = |until: Time| {
            let heard = history.leaderships(until).last().map_or(leader, |it| it.leader);
            self.over((before(until, least), until), patience, |it| it.hearing(heard, node))
        };
        let mut sources = silence(since);
        if sources == 0 {
            sources = self.clocks((before(since, most), since), node);
        }
        if sources == 0 && lost < since {
            sources = silence(lost);
        }
        if sources == 0 {
            sources = self.clocks((before(since, most), since), leader);
        }
        // A pre-vote succeeds only if a quorum has lost the leader.
        if has_pre_votes {
            sources |= self.over((before(since, least), since), patience, |it| it.contact(leader));
        }
        sources
    }

    /// Why a leader stepped down by itself: it had an order to, had lost its vote, or had heard from no
    /// quorum.
    fn resignation(&'a self, leader: NodeId, at: Time) -> Sources {
        let history = self.history;
        let (least, most) = history.timeouts();
        let imposed = self.order((at, at), leader, ActionKind::StepDown)
            | self.deception(at, [leader; 2])
            | self.mark((at, at), |it| it.channel == Channel::Membership(leader) && is_forced(self, it));
        if imposed != 0 {
            return imposed;
        }
        if !history.members(at).voters.contains(leader) {
            return history.changes(at).first().map_or(0, |(change, _)| self.admit_own(change));
        }
        let timeout = history.plan.extras.raft.quorum_timeout.unwrap_or(least);
        let lately = (before(at, most), at);
        let mut sources = self.over((before(at, timeout), at), part(least, 4), |it| it.contact(leader));
        if sources == 0 {
            sources = self.clocks(lately, leader);
        }
        if sources == 0 {
            // The leader may have checked its quorum only a while after it had lost it.
            sources = self.over((before(lately.0, timeout), at), Duration::ZERO, |it| it.contact(leader));
        }
        if sources == 0 {
            // A new voter has had no time to answer.
            sources =
                self.mark((before(lately.0, most), at), |it| matches!(it.channel, Channel::Membership(_)));
        }
        sources
    }
}

/// Whether a mark is that of a membership which was forced on a node.
fn is_forced(inquiry: &Inquiry<'_>, mark: &Stretch) -> bool {
    inquiry.history.ledger.action(mark.by) == Some(ActionKind::ForceVoters)
}
