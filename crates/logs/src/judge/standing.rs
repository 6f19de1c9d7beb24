//! How things stand when the logs end.
//!
//! Logs have no line for a write that succeeds, so **silence proves nothing by itself**. A cluster can write
//! only if the logs have its leader's election, and the logs of those who would complain if that had changed.

use super::downtime::Quorum;
use super::weighing::{Charge, Rank};
use crate::diagnosis::{FailedWrites, Finding, Outage};
use crate::event::{Event, Fact, Id};
use crate::known::Weight;
use crate::state::{Standing, State};
use crate::text::listed;
use crate::time::{MINUTE, Span};

/// An election in a sound cluster takes up to this many timeouts.
const ELECTION_TIMEOUTS: i64 = 2;

/// An outage that has lasted this long has hardly ended just after the last warning.
const LONG_OUTAGE: Span = MINUTE;

/// Whether clients can write, and why that is so.
pub(super) struct Answer {
    pub(super) can_write: Option<bool>,
    reason: String,
}

impl Answer {
    const fn yes(reason: String) -> Self {
        Self { can_write: Some(true), reason }
    }

    const fn no(reason: String) -> Self {
        Self { can_write: Some(false), reason }
    }

    const fn open(reason: String) -> Self {
        Self { can_write: None, reason }
    }
}

impl Quorum<'_, '_> {
    /// The voters in a state at the end.
    fn voters_in(&self, is_sought: impl Fn(State) -> bool) -> Vec<Id> {
        let end = self.history.end();
        let is_in = |member: &Id| self.states.at(*member, end).is_some_and(|step| is_sought(step.state));
        (0..self.states.steps.len())
            .filter(|member| self.voters.is_voter(*member, end))
            .filter(is_in)
            .collect()
    }

    fn names(&self, members: &[Id]) -> String {
        let mut names: Vec<String> =
            members.iter().map(|member| self.history.name(*member).to_owned()).collect();
        names.sort();
        listed(&names)
    }

    /// The answer by leaders and states alone. `open` is the outage that goes on.
    pub(super) fn answer(&self, open: Option<&Outage>) -> Answer {
        let history = self.history;
        let end = history.end();
        if let Some(outage) = open {
            return self.without_leader(outage);
        }

        let Some(reign) = self.office.last_reign(end) else {
            return Answer::open(
                "No line names a leader. Elections are logged at level info, and may be \
                older than these logs."
                    .into(),
            );
        };
        let leader = history.name(reign.leader);
        let state = self.states.at(reign.leader, end).map_or(State::Unknown, |step| step.state);
        if self.office.leader(end).is_none() {
            return Answer::open(format!(
                "{leader} ceased to lead, and these logs don't name a later leader."
            ));
        }
        if state.is_absent() {
            return Answer::open(format!("The last leader in these logs, {leader}, is {state}."));
        }

        let is_stated = reign.election_seen || reign.term.is_some();
        if !is_stated {
            return Answer::open(format!("{leader} seems to lead, but these logs don't have its election."));
        }

        let serving = self.voters_in(|state| state == State::Serving);
        let voters = self.voters.count(end);
        let with_log = serving.iter().filter(|member| !history.members[**member].files.is_empty()).count();
        let has_witnesses = !history.members[reign.leader].files.is_empty() || with_log * 2 > voters;
        if serving.len() * 2 <= voters || !has_witnesses {
            return Answer::open(format!(
                "{leader} leads, but these logs don't show that a majority follows it."
            ));
        }

        let followers: Vec<Id> = serving.into_iter().filter(|member| *member != reign.leader).collect();
        Answer::yes(match followers.is_empty() {
            true => format!("{leader} leads, and is the only voter."),
            false => format!(
                "{leader} leads, followed by {}. No later line speaks against that.",
                self.names(&followers)
            ),
        })
    }

    /// The answer if an outage goes on. The members whose logs are missing may have a leader among them.
    fn without_leader(&self, outage: &Outage) -> Answer {
        let end = self.history.end();
        let has_log = |member: &Id| !self.history.members[*member].files.is_empty();
        let mut stuck: Vec<Id> =
            self.voters_in(|state| state != State::Serving).into_iter().filter(has_log).collect();
        let waiting = self.names(&stuck);
        stuck.extend(self.away(end).iter().map(|spell| spell.member).filter(|member| !has_log(member)));

        let is_information = |event: &Event| {
            event.fact.term().is_some() || matches!(event.fact, Fact::Started | Fact::Follower(_))
        };
        let is_of_warnings_alone = !self.history.events.iter().any(is_information);

        if self.voters.are_too_many(self.away(end).len(), end) {
            Answer::no("Too few of its voters work to form a quorum.".into())
        } else if self.history.has_times() && outage.length <= self.history.timeout * ELECTION_TIMEOUTS {
            Answer::open("The logs end during an election.".into())
        } else if is_of_warnings_alone && outage.length < LONG_OUTAGE {
            Answer::open(
                "The logs end without a leader. But they have only warnings, and an election is \
                logged at level info."
                    .into(),
            )
        } else if self.voters.are_too_many(stuck.len(), end) {
            Answer::no("It has no leader.".into())
        } else if stuck.is_empty() {
            Answer::open("These lines say that there is no leader, but they are of no server's Raft.".into())
        } else {
            Answer::open(format!(
                "Writes through {waiting} fail, for lack of a leader. The members whose logs are missing may \
                 have one."
            ))
        }
    }

    /// The whole standing, with what complaints add to the answer.
    pub(super) fn standing(
        &self,
        answer: Answer,
        charges: &[Charge<'_, '_>],
        failed: &[FailedWrites],
        findings: &[Finding],
    ) -> Standing {
        let end = self.history.end();
        let lasting = charges.iter().filter(|charge| charge.goes_on && charge.rank > Rank::Nothing);
        let worst = lasting.map(|charge| charge.rank).max();
        let is_raised = |charge: &Charge<'_, '_>| {
            charge.group.weight() == Some(Weight::Alarm) && !charge.group.is_cleared(self.history)
        };
        let serving = self.voters_in(|state| state == State::Serving).len();
        let are_all_serving = self
            .states
            .steps
            .iter()
            .all(|steps| steps.last().is_some_and(|step| step.state == State::Serving));

        // Complaints that no absent member accounts for may be of writes that fail under a working Raft.
        let is_unaccounted = are_all_serving && worst >= Some(Rank::Suspect);
        let answer = match answer.can_write {
            _ if failed.iter().any(|period| period.goes_on) => {
                Answer::no("It refuses writes until the logs end, for the cause below.".into())
            }
            Some(true) if charges.iter().any(is_raised) => Answer::open(
                "It has a leader with a quorum, but no line shows that the alarm was cleared.".into(),
            ),
            Some(true) if is_unaccounted => Answer::open(
                "It has a leader with a quorum, but the complaints below go on to the end.".into(),
            ),
            _ => answer,
        };

        let can_write = answer.can_write == Some(true);
        let logged = self.voters.at(end).map(|configuration| configuration.size);
        let named = Some(self.voters.named()).filter(|named| *named == self.voters.count(end));
        let voters = logged.or(named);
        let logs = self.history.members.iter().filter(|member| !member.files.is_empty()).count();
        let has_most_logs = logs * 2 > self.voters.count(end);
        Standing {
            can_write: answer.can_write,
            is_healthy: can_write
                && findings.is_empty()
                && are_all_serving
                && worst.is_none()
                && has_most_logs,
            leader: self.office.leader(end).map(|leader| self.history.name(leader).to_owned()),
            voters,
            spare_failures: voters.filter(|_| can_write).map(|voters| serving.saturating_sub(voters / 2 + 1)),
            reason: answer.reason,
        }
    }
}
