//! Finds what made a leader hand over, and what kept its successor from taking over.
//!
//! The results are `Sources`: sets of faults and settings. The inquiry keeps the evidence against them.

use super::inquiry::Inquiry;
use super::period::{Period, half, quarter};
use super::sources::Sources;
use super::ways::Ways;
use squall_core::ids::NodeId;
use squall_core::time::{Duration, Time};
use squall_core::trace::Channel;
use squall_judges::Election;

/// A handover after which the leader stayed in office, because something hindered its successor.
#[derive(Clone, Copy)]
pub(super) struct FailedHandover {
    pub(super) began: Time,
    pub(super) successor: NodeId,
    /// The sources that hindered the successor. Never empty.
    pub(super) sources: Sources,
}

impl Inquiry<'_> {
    /// The source that made this leader hand over; none if it is not handing over at this time.
    pub(super) fn behind_handover(&self, leader: NodeId, at: Time) -> Option<Sources> {
        // A handover is recorded as a stretch of time on the leader's `Role`. Admitting that stretch keeps it
        // as evidence, and returns the fault or setting behind it.
        let mut stretches = self.history.stretches(Period::instant(at));
        let handover = stretches.find(|stretch| stretch.channel == Channel::Role(leader))?;
        Some(self.admit_stretch(handover))
    }

    /// The sources that kept the successor from being elected at once, in an outage that a handover began.
    pub(super) fn hindering_successor(&self, election: &Election) -> Sources {
        let timeout = self.history.min_election_timeout();
        let Some(successor) = self.history.successor(election.from) else { return Sources::NONE };

        // Every handover leaves a short time without a leader (`vacant`), for which nothing is to blame.
        if election.vacant < quarter(timeout) {
            return Sources::NONE;
        }

        // The successor has its chance until the timers of the other nodes run out.
        let chance = Period::new(election.from, election.from + election.vacant.min(timeout));
        let outage = election.period().into();
        self.blamed_during(chance, Duration::ZERO, |moment| moment.ways_to_elect(successor, outage))
    }

    /// The first handover of this leader in a period that failed because something hindered its successor.
    ///
    /// Say that n1 is told to hand over to n2, but the link to n2 is cut, so n1 goes on leading. The result
    /// names n2 and the cut.
    pub(super) fn failed_handover(&self, leader: NodeId, period: Period) -> Option<FailedHandover> {
        let timeout = self.history.min_election_timeout();

        for &(began, successor) in self.history.handovers(period) {
            // A handover has failed if the leader is still in office an election timeout later.
            let attempt = Period::new(began, began + timeout);
            if !(self.history.leads(leader, attempt.from) && self.history.leads(leader, attempt.to)) {
                continue;
            }

            let sources = self.blamed_during(attempt, half(timeout), |moment| {
                Ways::one(moment.hindering_takeover(leader, successor))
            });
            if !sources.is_empty() {
                return Some(FailedHandover { began, successor, sources });
            }
        }
        None
    }
}
