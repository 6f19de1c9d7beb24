//! A fault that hits one node causes an outage only if that node leads, and clients ask a dead follower only
//! if they have lost their leader. So what took the office from an earlier leader may be blamed too.

use super::clues::Clues;
use super::history::{Period, before};
use super::inquiry::{Evidence, Inquiry};
use super::triggers::moments;
use super::ways::Sources;
use super::{Awaited, Blame};
use crate::blame::outage::Outage;
use crate::measure::faults::FaultSpan;
use crate::measure::leadership::Leadership;
use crate::measure::ledger::Grip;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::{ActionKind, Channel};

/// Number of changes of the leader that are looked at.
const CHANGES: usize = 3;

impl<'a> Inquiry<'a> {
    /// The faults that took the office from an earlier leader, if the `chosen` sources would have left that
    /// leader alone. `outages` are those before the period.
    pub(super) fn succession(
        &'a self,
        chosen: Sources,
        (awaited, period @ (from, _)): (Awaited, Period),
        outages: &[(Outage, Blame)],
        near: &Clues<'_>,
    ) -> Sources {
        let history = self.history;
        let led = history.leaderships(from);
        let Some(leader) = led.last().map(|it| it.leader) else { return 0 };
        let faults = self.faults(chosen);
        let changes = led.windows(2).rev().filter(|pair| pair[0].leader != pair[1].leader).take(CHANGES);
        let mut blamed = 0;
        let is_short = period.1.since(from) <= history.client_delay();
        if awaited != Awaited::Votes
            && is_short
            && faults.iter().all(|it| !hits(it, leader))
            && !self.moment(from, near, false).prospects(leader).are_blocked()
        {
            blamed = self.search(from, outages);
        }

        for previous in changes.map(|pair| &pair[0]).filter(|it| it.leader != leader) {
            let is_cut = |it: &FaultSpan| matches!(it.action, ActionKind::Partition | ActionKind::Clog);
            let hits_leader =
                faults.iter().any(|it| hits(it, leader) && !hits(it, previous.leader) || is_cut(it));
            let follows_leader =
                |it: &&FaultSpan| history.follows_roles(it.source) && it.from_ns > Some(previous.to.nanos());
            if !hits_leader || faults.iter().filter(|it| hits(it, leader)).any(follows_leader) {
                continue;
            }
            let is_in_force = |it: &Evidence| {
                let lasts = it.root.to >= before(from, history.timeouts().1)
                    || matches!(it.root.channel, Channel::Role(_));
                let is_forgery = it.root.grip == Grip::Changes && matches!(it.root.channel, Channel::Log(_));
                // Without a fault that came while this leader was in office, it would have stayed there.
                let came_later =
                    history.leaderships(it.root.from).last().is_none_or(|it| it.leader != leader);
                lasts && came_later && !is_forgery
            };
            let sources = self.displacement(previous, outages, is_in_force);
            let would_serve =
                |at: &Time| self.moment(*at, near, false).prospects(previous.leader).opens_without(sources);
            if sources & !chosen != 0 && moments(period, 3).filter(would_serve).count() >= 2 {
                blamed |= sources;
            }
        }
        blamed
    }

    /// The faults that sent clients in search of a leader, if they may still be at it.
    fn search(&self, at: Time, outages: &[(Outage, Blame)]) -> Sources {
        let is_recent = |to: Time| at.since(to) < self.history.client_delay();
        let mut recent = outages.iter().rev().take_while(|(it, _)| is_recent(it.from + it.length));
        let handover = || match self.history.leaderships(at) {
            [.., last, _] if is_recent(last.to) => self.handover(last.leader, last.to),
            _ => None,
        };
        let Some((_, blame)) = recent.find(|(it, _)| it.leader.is_none()) else {
            return handover().unwrap_or(0);
        };
        let faults = blame
            .shares
            .iter()
            .filter(|it| it.fault().is_some() && (it.is_trigger || it.time > Duration::ZERO));
        faults.flat_map(|it| &it.evidence).fold(0, |all, it| all | self.admit(*it))
    }

    /// The faults that ended a leadership, as far as they `count`.
    fn displacement(
        &self,
        led: &Leadership,
        outages: &[(Outage, Blame)],
        counts: impl Fn(&Evidence) -> bool,
    ) -> Sources {
        let next = outages[outages.partition_point(|(it, _)| it.from < led.to)..].first();
        let Some((_, blame)) = next.filter(|(it, _)| it.from == led.to && it.leader.is_none()) else {
            return self.handover(led.leader, led.to).unwrap_or(0);
        };
        let triggers = blame.shares.iter().filter(|it| it.is_trigger && it.fault().is_some());
        triggers.flat_map(|it| &it.evidence).filter(|it| counts(it)).fold(0, |all, it| all | self.admit(*it))
    }
}

/// Whether a fault hits this node, or only links of it.
fn hits(fault: &FaultSpan, node: NodeId) -> bool {
    fault.nodes.contains(node)
        || fault.links > 0 && fault.directed.iter().all(|link| link.0 == node || link.1 == node)
}
