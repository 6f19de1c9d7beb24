//! The question for an outage under a leader, and for a slow period: what kept the operations of clients from
//! being done?
//!
//! `Ways` are the alternative routes to an operation at one moment, each as the set of faults and settings
//! that stand in it. They are *blocked* if something stands in each.

use super::next_leader::NextLeader;
use super::{Past, Question};
use crate::blame::handovers::FailedHandover;
use crate::blame::history::History;
use crate::blame::inquiry::Inquiry;
use crate::blame::moment::Moment;
use crate::blame::period::{Period, before, quarter};
use crate::blame::stretches::Stretches;
use crate::blame::ways::Ways;
use crate::blame::{Awaited, Blame};
use squall_core::ids::{ClientId, NodeId};
use squall_core::time::{Duration, Time};
use squall_core::trace::Channel;
use squall_judges::Standstill;

/// What a leader did while clients were not served.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Service {
    /// It held commands, and committed none.
    Stuck,
    /// It had no commands.
    Idle,
    /// It committed, but too late for some clients.
    Late,
}

impl Service {
    /// What the leader did during a standstill, given whether it went on committing.
    pub(crate) const fn during(stall: &Standstill, has_committed: bool) -> Self {
        if has_committed {
            Self::Late
        } else if stall.is_stuck {
            Self::Stuck
        } else {
            Self::Idle
        }
    }
}

/// Clients that were not served in a period.
struct Unserved<'a> {
    history: &'a History<'a>,
    /// The leader at the beginning of the period.
    leader: NodeId,
    /// Sorted. If there are none, only the leader's own work is awaited.
    clients: &'a [ClientId],
    period: Period,
}

impl History<'_> {
    /// The blame for a period in which these clients, which are sorted, were not served under this leader.
    /// Without clients only the leader's own work is awaited.
    pub(crate) fn blame_no_service(
        &self,
        leader: NodeId,
        service: Service,
        clients: &[ClientId],
        period: Period,
        past: Past<'_>,
    ) -> Blame {
        let inquiry = Inquiry::new(self);
        let unserved = Unserved { history: self, leader, clients, period };
        let earlier = unserved.last_blocked_before(&inquiry, past);

        // A handover that failed shortly before the period might have avoided it.
        let since_last_timeout = Period::new(before(period.from, self.max_election_timeout()), period.to);
        let handover = inquiry.failed_handover(leader, since_last_timeout);

        let question = Question {
            inquiry: &inquiry,
            awaited: Awaited::Operation(leader),
            period,
            past,
            stretches: unserved.stretches(period),
            triggers: Vec::new(),
            earlier,
            turning_point: handover.map_or(period.from, |handover| handover.began),
            usual_wait: self.client_return_time().saturating_add(self.max_election_timeout()),
            software_wait: self.wait_for_service(leader, service, clients, period),
            costly_settings: &|moment| {
                moment
                    .ignoring_delays_below(unserved.min_delay())
                    .ways_to_commit_faster(leader, period.length())
            },
            depends_on_leader: true,
        };

        let mut next_leader = NextLeader::that_could_serve(self, period);
        question.answer(|moment| unserved.ways_under_any_leader(moment, &mut next_leader, handover))
    }
}

impl<'a> Unserved<'a> {
    /// The length from which a delay counts. An operation takes four messages in a row, to the leader, to a
    /// follower and back. These have to fit into the period, and into the timeout of the client.
    fn min_delay(&self) -> Duration {
        quarter(self.period.length().min(self.history.client_timeout()))
    }

    /// The stretches of a period that may matter: all, but those on the links of clients only if clients are
    /// awaited.
    fn stretches(&self, period: Period) -> Stretches<'a> {
        Stretches::new(self.history, period, |stretch| match stretch.channel {
            Channel::Link(from, to) if self.clients.is_empty() => {
                from.as_node().is_some() && to.as_node().is_some()
            }
            _ => true,
        })
    }

    /// What kept clients from being served shortly before the period; `Ways::NONE` if nothing did.
    ///
    /// Say that the leader crashed and a new one is elected, but the clients still back off. Nothing hinders
    /// them in the period itself, so this returns `{crash}`.
    fn last_blocked_before(&self, inquiry: &Inquiry<'_>, past: Past<'_>) -> Ways {
        // Clients that were refused in the last outage still back off.
        let from = self.period.from;
        let last_outage = past.ways_of_last_outage(inquiry, from, self.history.longest_client_backoff());
        if last_outage.are_blocked() {
            return last_outage;
        }

        // A hindrance that was too short for an outage may have sent them away too.
        let lately = Period::ending_at(from, self.history.client_return_time());
        inquiry.last_blocked(lately, &self.stretches(lately), |moment| {
            moment
                .ignoring_delays_below(self.min_delay())
                .ways_to_serve(self.leader_at(moment.at), self.clients)
        })
    }

    /// The effective leader at this time. Before the period it is the leader of the period's beginning, since
    /// the clients have to get to that one.
    fn leader_at(&self, at: Time) -> NodeId {
        self.history.last_leader(at.max(self.period.from)).unwrap_or(self.leader)
    }

    /// The ways to serve the clients at this moment: under the present leader, or if that is hindered, under
    /// one that an election or the failed `handover` could have brought.
    fn ways_under_any_leader(
        &self,
        moment: &Moment<'_>,
        next_leader: &mut NextLeader,
        handover: Option<FailedHandover>,
    ) -> Ways {
        let moment = moment.ignoring_delays_below(self.min_delay());
        let leader = self.leader_at(moment.at);
        let mut ways = moment.ways_to_serve(leader, self.clients);
        if !ways.are_blocked() {
            return ways;
        }

        // Another leader would have ended the outage, so what prevents an election counts too. An unhindered
        // election is left out: it would replace all other ways, and nothing would be blamed.
        ways.add_all(&next_leader.ways_at(&moment, Some(leader)).only_if_blocked());

        // The handover would have ended it too, so what made it fail counts from then on.
        if let Some(handover) = handover.filter(|handover| handover.began <= moment.at) {
            ways.add_all_with(&moment.ways_to_serve_as_leader(handover.successor), handover.sources);
        }
        ways
    }
}
