//! The question for an outage without a leader: what kept the last leader from going on, and every other node
//! from being elected?
//!
//! `Ways` are the alternative routes to a leader at one moment, each as the set of faults and settings that
//! stand in it. They are *blocked* if something stands in each.

use super::next_leader::NextLeader;
use super::{Past, Question};
use crate::blame::history::History;
use crate::blame::inquiry::Inquiry;
use crate::blame::moment::Moment;
use crate::blame::period::{Period, half};
use crate::blame::stretches::Stretches;
use crate::blame::ways::Ways;
use crate::blame::{Awaited, Blame};
use squall_core::ids::NodeId;
use squall_core::time::Time;
use squall_judges::{Cause, Election};

/// Number of maximum election timeouts that an election may take while nothing is in its way: one until the
/// first candidacy, and two for split votes.
const USUAL_TIMEOUTS: u64 = 3;

impl History<'_> {
    /// The blame for the outage that lasted until this election was over.
    ///
    /// Say that the leader n1 crashes while n2 and n3 are cut off from each other. The crash is the
    /// *trigger*, which began the outage. The cut stands in the ways to the next leader.
    pub(crate) fn blame_no_leader(&self, election: &Election, past: Past<'_>) -> Blame {
        let inquiry = Inquiry::new(self);
        let period = Period::from(election.period());
        let last_leader = election.why.before.map(|(leader, _)| leader);

        // What cost the last leader its office also answers for the time in which the timers run.
        let triggers = last_leader.map_or_else(Vec::new, |leader| inquiry.triggers(leader, election));
        let mut earlier = Ways::NONE;
        for ways in &triggers {
            earlier.add_all(ways);
        }

        // Without a trigger, this may be the aftermath of an outage that has just ended. Reuse its blame.
        if last_leader.is_some() && !earlier.are_blocked() {
            earlier = past.ways_of_last_outage(&inquiry, period.from, self.max_election_timeout());
        }

        // A later term deposes any leader, so then it does not matter which node led. `FrameBelieved` means
        // that the term came in a forged or corrupted message.
        let was_deposed = election.why.deposed_by.is_some() || election.why.lost == Cause::FrameBelieved;
        let votes_awaited_from = self.votes_awaited_from(election);
        let question = Question {
            inquiry: &inquiry,
            awaited: Awaited::Votes,
            period,
            past,
            stretches: Stretches::without_client_waits(self, period),
            triggers,
            earlier,
            turning_point: votes_awaited_from,
            usual_wait: self.max_election_timeout().saturating_mul(USUAL_TIMEOUTS),
            software_wait: self.wait_for_votes(period),
            costly_settings: &|_| inquiry.narrow_timeout_range(election),
            depends_on_leader: !was_deposed,
        };

        // A delay counts if it takes half of the outage, or half an election timeout.
        let min_delay = half(period.length().min(self.min_election_timeout()));
        let mut next_leader = NextLeader::any(self, period);
        question.answer(|moment| {
            let moment = moment.ignoring_delays_below(min_delay);
            ways_to_a_leader(&moment, last_leader, votes_awaited_from, &mut next_leader)
        })
    }

    /// The time from which votes are awaited in an outage: the first candidacy, or the end of the longest
    /// election timeout if that comes sooner. Until then only a timer is awaited.
    fn votes_awaited_from(&self, election: &Election) -> Time {
        let mut earliest = election.from + self.max_election_timeout();
        for node in self.nodes() {
            let Some(began) = self.first_candidacy(node, election.period().into()) else { continue };

            // A candidacy from before the outage counts only if a candidate deposed the leader.
            if began >= election.from || election.why.deposed_by.is_some() {
                earliest = earliest.min(began);
            }
        }
        earliest
    }
}

/// The ways to have a leader that a quorum follows at this moment: the old leader goes on, or a new one is
/// elected. Before `votes_awaited_from`, an election needs only a voter whose timer runs.
fn ways_to_a_leader(
    moment: &Moment<'_>,
    last_leader: Option<NodeId>,
    votes_awaited_from: Time,
    next_leader: &mut NextLeader,
) -> Ways {
    let sitting_leader = moment.history.sitting_leader(moment.at);

    // A leader that has left both its office and the voters could not have come back.
    let could_come_back = last_leader.filter(|leader| moment.history.members(moment.at).votes(*leader));

    // A clear way of the old leader does not count: it has not ended the outage.
    let mut ways = match sitting_leader.or(could_come_back) {
        Some(leader) => moment.ways_to_commit(leader).only_if_blocked(),
        None => Ways::NONE,
    };

    if moment.at >= votes_awaited_from {
        ways.add_all(&next_leader.ways_at(moment, sitting_leader));
    } else if sitting_leader.is_none() {
        ways.add_all(&moment.ways_to_time_out().only_if_blocked());
    }
    ways
}
