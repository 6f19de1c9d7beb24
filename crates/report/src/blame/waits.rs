//! Decides whether the software itself waited. That accuses it of a bug, so it needs evidence: it is not
//! enough that no hindrance was found.
//!
//! The evidence is a *steady* time, in which no fault began or ended and the leader stayed the same, that is
//! longer than the settings explain. Nothing may have been in the way in it, and the software must have left
//! something undone that Raft demands:
//!
//! - A voter that could have won did not campaign, or two voters kept refusing each other.
//! - A leader had commands or requests, and no follower got any further.
//! - A member was behind, and got no further.
//!
//! Split votes and a slow catch-up are no evidence, since correct software has them too.
//!
//! Each decision has an inquiry of its own, so that the faults at which it looks don't become evidence in
//! the blame of the period.

use super::Awaited;
use super::history::History;
use super::inquiry::Inquiry;
use super::moment::{Moment, Strictness};
use super::period::{Period, half, quarter};
use super::questions::Service;
use super::stretches::Stretches;
use super::ways::Ways;
use squall_core::collections::SharedSort;
use squall_core::ids::{ClientId, NodeId, NodeSet};
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel};
use squall_judges::measure::ledger::Grip;
use std::cmp::Reverse;

/// Number of moments at which a steady time is looked at.
const SAMPLES: u64 = 16;

/// Number of these at which something may be in the way, such as a single lost message.
const MAX_HINDERED_SAMPLES: usize = 2;

/// Number of election timeouts, and of round trips, that working software may need for one step.
const ATTEMPTS: u64 = 3;

/// Maximum number of steady times of a period that are looked at: the longest.
const MAX_STEADY_TIMES: usize = 3;

/// A time in which the software did not do its part, although nothing was in the way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Wait {
    pub(super) length: Duration,
    pub(super) lapse: Lapse,
}

/// What the software failed to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lapse {
    /// This voter could have won, and did not campaign.
    NoCampaign(NodeId),
    /// Each of these voters refused the other for its log or its priority. One of the two has to be better.
    Standoff(NodeId, NodeId),
    /// Entries got no further.
    NoHeadway,
}

impl History<'_> {
    /// The longest wait of the software in an outage without a leader.
    ///
    /// Say that n1 of three voters is down for a minute, and nobody campaigns. That is `NoCampaign(n2)`. If
    /// n3 is down too, n2 could not have won, and there is no wait.
    pub(super) fn wait_for_votes(&self, outage: Period) -> Option<Wait> {
        let inquiry = Inquiry::new(self);
        let allowance = self.allowance(Awaited::Votes, outage.to);

        for time in self.steady_times(vec![outage], allowance) {
            let could_win = |node| inquiry.has_clear_way(time, |moment| moment.ways_to_elect(node, time));

            if let Some((one, other)) = self.standoff(time)
                && (could_win(one) || could_win(other))
            {
                return Some(Wait { length: time.length(), lapse: Lapse::Standoff(one, other) });
            }
            if let Some(idle) = self.idle_voters(time).iter().find(|voter| could_win(*voter)) {
                return Some(Wait { length: time.length(), lapse: Lapse::NoCampaign(idle) });
            }
        }
        None
    }

    /// The longest wait of the software in an outage in which this leader served none of the `clients`.
    pub(super) fn wait_for_service(
        &self,
        leader: NodeId,
        service: Service,
        clients: &[ClientId],
        outage: Period,
    ) -> Option<Wait> {
        // A leader that commits does its part.
        if service == Service::Late {
            return None;
        }

        // A leader without commands has waited only while clients kept asking it, and they take time to come.
        let mut times = vec![outage];
        let mut allowance = self.allowance(Awaited::Operation(leader), outage.to);
        if service == Service::Idle {
            times = parts_outside(outage, self.times_without_requests(leader, outage));
            allowance = allowance.saturating_add(self.client_return_time());
        }

        // Keep the times in which no follower got further: one that catches up may be needed for the quorum.
        for follower in self.nodes().filter(|node| *node != leader) {
            times = times.iter().flat_map(|time| self.times_without_headway(follower, *time)).collect();
        }

        // The leader must have been able to work, and its clients must have been able to reach it.
        let inquiry = Inquiry::new(self);
        let ways = |moment: &Moment<'_>| {
            let work = moment.ways_to_serve_as_leader(leader);
            if moment.ways_to_serve(leader, clients).are_blocked() { Ways::NONE } else { work }
        };
        let has_no_excuse =
            |time: &Period| self.leads(leader, time.from) && inquiry.has_clear_way(*time, ways);
        self.steady_times(times, allowance).into_iter().find(has_no_excuse).map(Wait::without_headway)
    }

    /// The longest wait of the software while this member lagged.
    pub(super) fn wait_for_entries(&self, member: NodeId, lag: Period) -> Option<Wait> {
        let inquiry = Inquiry::new(self);
        let times = self.times_without_headway(member, lag).collect();
        let allowance = self.allowance(Awaited::Entries(member), lag.to);

        for time in self.steady_times(times, allowance) {
            // One leader has to be in office for all of that time.
            let leadership = self.leaderships(time.from).last().filter(|leadership| leadership.to >= time.to);
            let Some(leader) = leadership.map(|leadership| leadership.leader) else { continue };

            // A member learns what is committed only from a leader that can commit.
            let ways = |moment: &Moment<'_>| {
                moment.ways_to_commit(leader).and(&Ways::one(moment.hindering_catch_up(member, Some(leader))))
            };
            if inquiry.has_clear_way(time, ways) {
                return Some(Wait::without_headway(time));
            }
        }
        None
    }

    /// For how long working software may get no further with what is awaited, under any of the settings that
    /// nodes have had by this time.
    fn allowance(&self, awaited: Awaited, by: Time) -> Duration {
        let cluster = &self.plan.cluster;
        let attempt = self.longest_timer(by).saturating_add(self.longest_call());
        let mut allowance = attempt.saturating_mul(ATTEMPTS);

        // A node may not even try while it waits to reconnect, or while its circuit breaker is open.
        allowance = allowance.saturating_add(self.longest_reconnect_backoff());
        if let Some(breaker) = cluster.rpc.breaker {
            allowance = allowance.saturating_add(breaker.cool_down).saturating_add(cluster.rpc.timeout);
        }

        // Entries are sent again only once their call has failed, and they may have to wait for a snapshot.
        // Votes are asked for again by the timer.
        if awaited != Awaited::Votes {
            allowance = allowance.saturating_add(cluster.rpc.timeout);
            allowance = allowance.saturating_add(self.longest_wait_for_snapshot(by));
        }
        allowance
    }

    /// The longest steady parts of these periods that are longer than the `allowance`, the longest first.
    ///
    /// Say that a link is cut from 300 to 400 ms in a period from 0 to 1,000 ms. With an allowance of 100 ms,
    /// this returns 400 to 1,000 ms and 0 to 300 ms.
    fn steady_times(&self, periods: Vec<Period>, allowance: Duration) -> Vec<Period> {
        // Cut each period wherever something changed. A short period has no long parts, and is skipped.
        let mut steady: Vec<Period> = Vec::new();
        for period in periods.into_iter().filter(|period| period.length() > allowance) {
            let mut cuts = self.upheavals(period);
            cuts.extend([period.from, period.to]);
            cuts.sort_shared();
            steady.extend(cuts.windows(2).map(|pair| Period::new(pair[0], pair[1])));
        }

        steady.retain(|time| time.length() > allowance && !self.is_damaged(time.to));
        steady.sort_shared_by_key(|time| Reverse(time.length()));
        steady.truncate(MAX_STEADY_TIMES);
        steady
    }

    /// The times inside this period at which a fault began or ended, a channel closed or opened, or the
    /// leader or the members changed. They are not sorted.
    fn upheavals(&self, period: Period) -> Vec<Time> {
        let mut times = Vec::new();
        for fault in &self.faults {
            times.extend(fault.from_ns.map(Time::from_nanos));
            times.extend(fault.to_ns.map(Time::from_nanos));
        }
        for closed in self.stretches(period).filter(|stretch| stretch.grip == Grip::Blocks) {
            times.extend([closed.from, closed.to]);
        }
        for leadership in self.leaderships(period.to) {
            times.extend([leadership.from, leadership.to]);
        }
        times.extend(self.memberships.iter().map(|(since, _)| *since));

        times.retain(|time| period.from < *time && *time < period.to);
        times
    }

    /// Whether by this time a fault has broken what Raft relies on: a node has lost what it had promised to
    /// keep, has believed a forgery, or had members forced on it. Correct software may then be stuck for
    /// good.
    fn is_damaged(&self, by: Time) -> bool {
        self.marks(Period::until(by)).any(|mark| {
            let has_damaged_log = matches!(mark.channel, Channel::Log(_));
            has_damaged_log || self.ledger.action(mark.by) == Some(ActionKind::ForceVoters)
        })
    }

    /// Two nodes that refused each other in a steady time, although their logs stayed as they were.
    fn standoff(&self, time: Period) -> Option<(NodeId, NodeId)> {
        // Requests from before the steady time may still be refused at its beginning.
        let later_half = Period::new(time.from + half(time.length()), time.to);
        let (one, other) = self.nodes().find_map(|node| {
            let refusals = self.refusals(node, later_half);
            let rival = refusals.refused_by.intersection(refusals.has_refused).iter().next()?;
            Some((node, rival))
        })?;

        // If a log grew in between, both refusals may have been right.
        let log_stood_still = |node| self.times_without_headway(node, time).eq([time]);
        (log_stood_still(one) && log_stood_still(other)).then_some((one, other))
    }

    /// The voters that did not campaign during this time, although they had no reason to restart their
    /// timers: nobody led, and they refused every candidate.
    fn idle_voters(&self, time: Period) -> NodeSet {
        if self.nodes().any(|node| self.has_led(node, time)) {
            return NodeSet::EMPTY;
        }

        // The candidacy that ends an outage begins within it, so the last quarter does not count.
        let early = Period::new(time.from, time.from + quarter(time.length().saturating_mul(3)));
        let candidates: NodeSet =
            self.nodes().filter(|node| self.first_candidacy(*node, early).is_some()).collect();

        let mut idle = NodeSet::EMPTY;
        for node in self.nodes() {
            let has_refused_all =
                candidates.intersection(self.refusals(node, time).has_refused) == candidates;
            if self.knows_it_votes(node, time.to) && !candidates.contains(node) && has_refused_all {
                idle.insert(node);
            }
        }
        idle
    }

    /// Whether a node was in the role of leader at the beginning of this time, or got into it before the end.
    fn has_led(&self, node: NodeId, time: Period) -> bool {
        let roles_before = self.roles(node, time.from).len();
        let new_roles = &self.roles(node, time.to)[roles_before..];
        self.leads(node, time.from)
            || new_roles.iter().any(|turn| turn.from < time.to && self.leads(node, turn.from))
    }

    /// Whether a node is certain to know at this time that it is a voter. One that joined later, or was no
    /// voter at some time, may not have heard of its vote.
    fn knows_it_votes(&self, node: NodeId, at: Time) -> bool {
        let began_as_voter =
            self.plan.initial_members(node).votes(node) && !self.plan.cluster.joiners.contains(node);
        let mut memberships = self.memberships.iter().filter(|(since, _)| *since <= at);
        began_as_voter && memberships.all(|(_, members)| members.votes(node))
    }
}

impl Inquiry<'_> {
    /// Whether the software could have reached a goal for nearly all of this time. `ways_at` returns the
    /// routes to the goal at one moment, such as the quorums for an election, and one of them has to be free
    /// of faults and settings. In the software's favour even a short delay or a wrong clock counts as a
    /// hindrance.
    fn has_clear_way(&self, time: Period, ways_at: impl Fn(&Moment<'_>) -> Ways) -> bool {
        let stretches = Stretches::without_client_waits(self.history, time);

        let mut hindered = 0;
        for at in time.moments(SAMPLES) {
            if !self.look_at(at, &stretches, Strictness::Lenient, &ways_at).has_clear() {
                hindered += 1;
            }
            if hindered > MAX_HINDERED_SAMPLES {
                return false;
            }
        }
        true
    }
}

impl Wait {
    /// A wait in which entries got no further for all of this time.
    const fn without_headway(time: Period) -> Self {
        Self { length: time.length(), lapse: Lapse::NoHeadway }
    }
}

/// The parts of a period before, between and after these pauses, which lie in it and are in order.
fn parts_outside(period: Period, pauses: impl Iterator<Item = Period>) -> Vec<Period> {
    let mut parts = Vec::new();
    let mut from = period.from;
    for pause in pauses {
        parts.push(Period::new(from, pause.from));
        from = pause.to;
    }
    parts.push(Period::new(from, period.to));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::blame::fixtures::{FinishedRun, link, period, stretch};
    use squall_core::trace::Origin;

    #[test]
    fn pauses_are_cut_out_of_a_period() {
        let parts = parts_outside(period(0, 100), [period(10, 20), period(50, 90)].into_iter());
        assert_eq!(parts, [period(0, 10), period(20, 50), period(90, 100)]);
    }

    #[test]
    fn a_steady_time_ends_where_a_channel_closes_or_opens() {
        let cut = stretch(Origin::Fault(0), Grip::Blocks, link(1, 2), period(300, 400));
        let loss = stretch(Origin::Fault(1), Grip::Drops, link(1, 3), period(600, 700));
        let run = FinishedRun::new(3, &[cut, loss]);

        let steady = run.history().steady_times(vec![period(0, 1_000)], Duration::from_millis(100));
        assert_eq!(steady, [period(400, 1_000), period(0, 300)]);
    }

    #[test]
    fn only_a_voter_that_could_have_won_is_accused() {
        let outage = period(0, 60_000);
        let down =
            |fault, node| stretch(Origin::Fault(fault), Grip::Blocks, Channel::Process(NodeId(node)), outage);
        let lapse =
            |down: &[_]| FinishedRun::new(3, down).history().wait_for_votes(outage).map(|wait| wait.lapse);

        assert_eq!(lapse(&[down(0, 1)]), Some(Lapse::NoCampaign(NodeId(2))));
        assert_eq!(lapse(&[down(0, 1), down(1, 3)]), None);
    }
}
