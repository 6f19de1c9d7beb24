//! How things stand when the logs end.
//!
//! Logs rarely show a write that succeeds, so **silence proves nothing by itself**. A cluster can write
//! only if the logs have its leader's election, and the logs of those who would complain if that had changed.
//!
//! **"Cannot write" needs first-hand evidence**: members log that they stopped or have no leader, an alarm is
//! raised, or requests keep failing at the leader. Failed connections, earlier leaders and the clients of
//! followers can only leave the answer open.

use super::downtime::Quorum;
use super::outages::misses_leader;
use super::requests;
use super::states::Source;
use super::weighing::{Charge, Rank, Trouble};
use crate::cause::Cause;
use crate::diagnosis::{FailedWrites, Finding, Outage, System};
use crate::event::{Event, Fact, Id};
use crate::known::Weight;
use crate::state::{State, StateAtEnd};
use crate::text::listed;
use crate::time::{MINUTE, Span, Time};
use squall_core::collections::{SharedSort, SortedSet};

/// An election in a sound cluster takes up to this many timeouts.
const ELECTION_TIMEOUTS: i64 = 2;

/// An outage that has lasted this long has hardly ended just after the last warning.
const LONG_OUTAGE: Span = MINUTE;

/// A single log of this length is no excerpt that somebody has chosen for its trouble.
const LONG_CALM: Span = Span(10 * MINUTE.0);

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

    /// The logs don't tell whether clients can write.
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

    fn has_log(&self, member: Id) -> bool {
        !self.history.members[member].files.is_empty() && !self.history.is_stale(member)
    }

    /// Whether this many members are a majority of the voters at the end.
    fn is_majority(&self, members: usize) -> bool {
        members * 2 > self.voters.count(self.history.end())
    }

    /// Whether a majority of the voters has logs, so that a lost leader would show.
    fn has_logs_of_majority(&self) -> bool {
        self.is_majority((0..self.history.members.len()).filter(|member| self.has_log(*member)).count())
    }

    fn has_all_logs(&self) -> bool {
        let logs = (0..self.history.members.len()).filter(|member| self.has_log(*member)).count();
        logs >= self.voters.count(self.history.end())
    }

    /// Whether the logs tell what trouble there is, even without an election: members are stuck, or all is
    /// calm where trouble would show.
    pub(super) fn shows_all_trouble(&self, troubles: &[Trouble]) -> bool {
        if !self.voters_in(|state| state == State::Stuck).is_empty() {
            return true;
        }

        let history = self.history;
        let is_long = history.has_times() && history.end() - history.period.0 >= LONG_CALM;
        let would_show = self.has_logs_of_majority() || self.has_nameless_majority() || is_long;
        would_show && troubles.is_empty() && self.recent_failure().is_none()
    }

    /// Whether several logs cover one time, none of which names a member. HashiCorp's servers don't name
    /// themselves while all is calm.
    fn has_nameless_majority(&self) -> bool {
        let events = &self.history.events;
        let streams = |part: &[Event]| part.iter().map(|event| event.stream).collect::<SortedSet<_>>();
        let (earlier, later) = events.split_at(events.len() / 2);
        let (earlier, later) = (streams(earlier), streams(later));
        let in_both = earlier.iter().filter(|stream| later.contains(stream));
        self.history.members.is_empty() && self.is_majority(in_both.count())
    }

    /// Whether every member serves at the end, with or without a vote.
    fn are_all_serving(&self) -> bool {
        self.states.steps.iter().all(|steps| steps.last().is_some_and(|step| step.state == State::Serving))
    }

    /// The number of voters at the end, if a configuration states it or the logs name enough members.
    fn known_voters(&self) -> Option<usize> {
        let end = self.history.end();
        let count = self.voters.count(end);
        let is_known = self.voters.at(end).is_some() || self.voters.named() == count;
        is_known.then_some(count)
    }

    pub(super) fn names(&self, members: &[Id]) -> String {
        let mut names: Vec<String> =
            members.iter().map(|member| self.history.name(*member).to_owned()).collect();
        names.sort_shared();
        listed(&names)
    }

    /// Whether clients can write when the logs end, judged only by who leads and which members serve. `open`
    /// is the outage that lasts until then, if there is one.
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

        // The last leader has to be in office still, and not absent.
        let leader = history.name(reign.leader);
        let state = self.states.at(reign.leader, end).map_or(State::Unknown, |step| step.state);
        if self.office.leader(end).is_none() {
            return Answer::open(format!(
                "{leader} lost leadership, and these logs don't name a later leader."
            ));
        }
        if state.is_absent() {
            return Answer::open(format!("The last leader in these logs, {leader}, is {state}."));
        }

        let is_stated = reign.election_seen || reign.term.is_some();
        if !is_stated {
            return Answer::open(format!("{leader} seems to lead, but these logs don't have its election."));
        }

        // The loss of the quorum would show in the leader's log, or in the logs of a majority.
        let serving = self.voters_in(|state| state == State::Serving);
        let with_log = serving.iter().filter(|member| self.has_log(**member)).count();
        let has_witnesses = self.has_log(reign.leader) || self.is_majority(with_log);
        if !self.is_majority(serving.len()) || !has_witnesses {
            // A leader steps down without a quorum, so its votes stand while nobody is missed.
            let has_tally =
                history.of(reign.leader, reign.from).any(|event| matches!(event.fact, Fact::Tally(_)));
            if has_tally && history.covers(reign.leader, end) && self.voters_in(State::is_absent).is_empty() {
                return Answer::yes(format!("{leader} was elected by a majority, and logs no step down."));
            }
            let stuck = self.voters_in(|state| state == State::Stuck);
            if !stuck.is_empty() {
                return Answer::open(format!(
                    "Requests fail at {}. The leader, {leader}, may still take writes.",
                    self.names(&stuck)
                ));
            }
            return Answer::open(format!(
                "{leader} leads, but these logs don't show that a majority follows it."
            ));
        }

        let followers: Vec<Id> = serving.into_iter().filter(|member| *member != reign.leader).collect();
        if followers.is_empty() {
            return Answer::yes(format!("{leader} leads, and is the only voter."));
        }

        let against = self.reservation(reign.from);
        Answer::yes(format!("{leader} leads, followed by {}.{against}", self.names(&followers)))
    }

    /// A sentence on what speaks against the leader that has led since this time.
    fn reservation(&self, since: Time) -> String {
        let (history, end) = (self.history, self.history.end());
        let stuck = self.voters_in(|state| state == State::Stuck);
        let has_failures =
            history.between(since, end).iter().any(|line| requests::start_of_failed(line).is_some());
        let is_apart = |member: &Id| {
            self.states.at(*member, end).is_some_and(|step| step.state == State::InAnotherCluster)
        };
        let apart: Vec<Id> = (0..self.states.steps.len()).filter(is_apart).collect();

        if !apart.is_empty() {
            format!(" But writes to {} may go to another cluster.", self.names(&apart))
        } else if !stuck.is_empty() {
            format!(
                " Requests fail at {}. The others log no failure, but may have no clients.",
                self.names(&stuck)
            )
        } else if has_failures {
            String::new()
        } else {
            " No later line contradicts this.".into()
        }
    }

    /// The answer if an outage goes on. The members whose logs are missing may have a leader among them.
    ///
    /// Of three voters, one that campaigns in the only log leaves the answer open. If the logs of two show
    /// them campaigning for long, the answer is no.
    fn without_leader(&self, outage: &Outage) -> Answer {
        let end = self.history.end();
        let away = self.away(end);

        // A voter is known to be stuck by its own log or, if that is missing, by being away.
        let mut stuck_with_log = self.voters_in(|state| state != State::Serving);
        stuck_with_log.retain(|member| self.has_log(*member));
        stuck_with_log.retain(|member| !self.may_follow_unseen(*member, outage));
        let away_without_log = away.iter().filter(|spell| !self.has_log(spell.member)).count();
        let stuck = stuck_with_log.len() + away_without_log;

        // Terms, starts and roles are logged at level info.
        let is_information = |event: &Event| {
            event.fact.term().is_some() || matches!(event.fact, Fact::Started | Fact::Follower(_))
        };
        let is_of_warnings_alone = !self.history.events.iter().any(is_information);

        // An election that has just begun may succeed.
        let is_brief = self.history.has_times() && outage.length <= self.history.timeout * ELECTION_TIMEOUTS;
        if !self.is_confirmed(outage) {
            Answer::open(
                "Some members seem unreachable, but no log confirms that the quorum was lost.".into(),
            )
        } else if self.voters.are_too_many(away.len(), end) {
            Answer::no("Too few voters are available to form a quorum.".into())
        } else if outage.why.cause == Cause::Snapshot {
            Answer::open("A member waited for a snapshot. Its leader may have served all along.".into())
        } else if is_brief && !self.keeps_campaigning(outage) {
            Answer::open("The logs end during an election.".into())
        } else if is_of_warnings_alone && outage.length < LONG_OUTAGE {
            Answer::open(
                "The logs end without a leader. But they have only warnings, and an election is \
                logged at level info."
                    .into(),
            )
        } else if self.voters.are_too_many(stuck, end) {
            Answer::no("It has no leader.".into())
        } else if stuck_with_log.is_empty() && outage.old_leader.is_some() {
            Answer::open("The leader was lost. A member whose log is missing may have taken over.".into())
        } else if stuck == 0 {
            Answer::open("These lines say that there is no leader, but none comes from a Raft server.".into())
        } else {
            let waiting = self.names(&stuck_with_log);
            let mut missed = self.voters_in(State::is_absent);
            missed.retain(|member| !self.has_log(*member));
            let lack = match missed.is_empty() {
                true => String::new(),
                false => format!(": no answer comes from {}", self.names(&missed)),
            };
            Answer::open(format!(
                "Writes through {waiting} fail, for lack of a leader{lack}. The other members may have one."
            ))
        }
    }

    /// Whether members report an outage first-hand: one has lost its leader, or too many log their own
    /// failure.
    fn is_confirmed(&self, outage: &Outage) -> bool {
        let end = self.history.end();
        let mut away = self.away(end);
        away.retain(|spell| spell.source != Source::Witness);
        self.voters.are_too_many(away.len(), end)
            || self.history.between(outage.from, end).iter().any(misses_leader)
    }

    /// Whether an outage has used up more terms than split votes would.
    fn keeps_campaigning(&self, outage: &Outage) -> bool {
        const MOST_TERMS: u64 = 5;

        let own_terms = |member| {
            self.history
                .of(member, outage.from)
                .filter(|line| line.fact.is_campaign())
                .filter_map(|line| line.fact.term())
        };
        (0..self.states.steps.len())
            .map(own_terms)
            .any(|terms| terms.clone().max() > terms.min().map(|first| first.saturating_add(MOST_TERMS)))
    }

    /// Whether leaders step down again and again for lack of a quorum, the last leader among them, and the
    /// next time is not overdue. Votes are small, and pass where entries don't.
    fn keeps_losing_quorum(&self) -> bool {
        let end = self.history.end();
        let recent = self.history.between(end - LONG_OUTAGE * 2, end).iter();
        let losses: Vec<&Event> = recent.filter(|line| line.fact == Fact::NoQuorum).collect();
        let [.., before, last] = losses[..] else { return false };

        // The only voter is its own quorum, whatever happened while there were more.
        if self.known_voters() == Some(1) {
            return false;
        }

        let leader = self.office.last_reign(end).map(|reign| reign.leader);
        losses.iter().any(|loss| loss.own == leader) && end - last.time < (last.time - before.time) * 2
    }

    /// Whether the leader's connection to a member has just timed out for the second time.
    fn has_shaky_link(&self, member: Id) -> bool {
        let history = self.history;
        let end = history.end();
        let Some(leader) = self.office.leader(end) else { return false };

        // A cut that has healed leaves one new connection, and perhaps late errors of old ones.
        let mut lines =
            history.by(leader, end - requests::LONGEST_PAUSE * 2, end).filter(|line| line.is_about(member));
        lines.any(|line| line.fact == Fact::Unreachable)
            && lines.any(|line| line.fact == Fact::Reached)
            && lines.any(|line| line.fact == Fact::Unreachable && end - line.time < requests::LONGEST_PAUSE)
            && lines.any(|line| line.fact == Fact::Reached)
    }

    /// Whether a member that logs no trouble may follow a leader: the old one if that logs none either, or
    /// one whose log is missing. The followers of Nomad and Vault don't log a new leader.
    fn may_follow_unseen(&self, member: Id, outage: &Outage) -> bool {
        let history = self.history;
        let logs = |member: Id, is_sought: fn(&Event) -> bool| history.of(member, outage.from).any(is_sought);
        let is_content =
            |member: Id| !logs(member, misses_leader) && self.states.absence(member, history.end()).is_none();

        let casts_doubt = |line: &Event| {
            matches!(line.fact, Fact::Follower(_)) || requests::start_of_failed(line).is_some()
        };
        let old_leader = history.member(outage.old_leader.as_deref());
        let may_still_lead =
            old_leader.is_some_and(|leader| is_content(leader) && !logs(leader, casts_doubt));
        is_content(member) && (may_still_lead || !self.has_all_logs())
    }

    /// The leader, if connections to it are refused at the end, well after its last line. Behind a firewall
    /// it would be complaining of its peer too.
    fn silent_leader_that_refuses(&self) -> Option<Id> {
        let (history, end) = (self.history, self.history.end());
        let leader = self.office.leader(end)?;
        let (_, last_line) = history.members[leader].period?;

        let is_refusal = |line: &Event| {
            line.fact == Fact::Closed && line.is_about(leader) && line.text.contains("refused")
        };
        let since = (last_line + requests::LONGEST_PAUSE).max(end - requests::LONGEST_PAUSE);
        history.between(since, end).iter().any(is_refusal).then_some(leader)
    }

    /// A member that seems to have recovered only because its log ends before that of another stuck member.
    fn stuck_until_its_log_ends(&self) -> Option<Id> {
        self.voters_in(|state| state == State::Stuck).first()?;
        self.voters_in(|state| state == State::Serving).into_iter().find(|member| {
            let Some((_, last_line)) = self.history.members[*member].period else { return false };
            let step = self.states.at(*member, last_line - requests::LONGEST_PAUSE / 2);
            step.is_some_and(|step| step.state == State::Stuck)
        })
    }

    /// The state of the cluster when the logs end. It takes the result of `answer`, and corrects that by the
    /// ranked groups of complaints in `charges` and by the periods of `failed` writes.
    pub(super) fn standing(
        &self,
        answer: Answer,
        charges: &[Charge<'_, '_>],
        failed: &[FailedWrites],
        findings: &[Finding],
    ) -> StateAtEnd {
        let history = self.history;
        let mut separate_leaders: Vec<String> =
            self.separate_leaders().iter().map(|spell| history.name(spell.member).to_owned()).collect();
        separate_leaders.sort_shared();
        let mut answer = match separate_leaders.is_empty() {
            true => self.corrected(answer, charges, failed),
            false => Answer::open("Each takes writes of its own, which the others never see.".into()),
        };
        let can_write = answer.can_write == Some(true);

        // HashiCorp's heartbeats don't wait for the disk, so nobody misses such a leader.
        if can_write && history.system != System::Etcd {
            answer.reason += " A leader whose disk hangs may log nothing, so try a write.";
        }

        // Health takes all logs, since only its own shows that a member is stuck.
        let is_complaining = charges.iter().any(|charge| charge.goes_on && charge.rank > Rank::Nothing);
        let is_all_well = findings.is_empty() && self.are_all_serving() && !is_complaining;

        let voters = self.known_voters();
        let spare_failures = voters.filter(|_| can_write).and_then(|voters| self.spare_failures(voters));

        StateAtEnd {
            can_write: answer.can_write,
            is_healthy: can_write && is_all_well && self.has_all_logs(),
            leader: self.office.leader(history.end()).map(|leader| history.name(leader).to_owned()),
            voters,
            spare_failures,
            separate_leaders,
            reason: answer.reason,
        }
    }

    /// Number of serving voters beyond a quorum, if the logs show it.
    fn spare_failures(&self, voters: usize) -> Option<usize> {
        let serving = self.voters_in(|state| state == State::Serving);
        let shaky = serving.iter().filter(|member| self.has_shaky_link(**member)).count();
        let spare = (serving.len() - shaky).checked_sub(voters / 2 + 1)?;

        // Only its own log shows that a member is stuck.
        (spare == 0 || serving.iter().all(|member| self.has_log(*member))).then_some(spare)
    }

    /// Corrects the answer by leaders and states, since writes can fail under a working Raft too.
    fn corrected(&self, answer: Answer, charges: &[Charge<'_, '_>], failed: &[FailedWrites]) -> Answer {
        if failed.iter().any(|period| period.goes_on) {
            return Answer::no("Its writes fail until the logs end.".into());
        }

        if answer.can_write != Some(true) {
            return answer;
        }
        if let Some(leader) = self.silent_leader_that_refuses() {
            let name = self.history.name(leader);
            return Answer::open(format!(
                "The last leader, {name}, may be down: its log has ended, and it refuses connections."
            ));
        }
        if let Some(member) = self.stuck_until_its_log_ends() {
            let name = self.history.name(member);
            return Answer::open(format!(
                "It has a leader, but requests fail at {name} until that log ends."
            ));
        }
        let mut unsound = self.voters_in(|state| state == State::Serving);
        unsound.retain(|member| self.has_shaky_link(*member));
        unsound.extend(self.voters_in(State::is_absent));
        if self.voters.are_too_many(unsound.len(), self.history.end()) {
            return Answer::open(
                "It has a leader, but its connections to the others keep timing out.".into(),
            );
        }
        if self.keeps_losing_quorum() {
            return Answer::open("It has a new leader, but the last two have just lost their quorum.".into());
        }

        let mut alarms = charges.iter().filter(|charge| charge.group.weight() == Some(Weight::Alarm));
        if alarms.any(|alarm| !alarm.group.is_cleared(self.history)) {
            let reason = "It has a leader with a quorum, but no line shows that the alarm was cleared.";
            return Answer::open(reason.into());
        }

        if let Some(line) = self.recent_failure() {
            let place = self.history.evidence(line);
            return Answer::open(format!(
                "It has a leader, but a request failed shortly before the end ({}:{}).",
                place.file, place.line
            ));
        }

        // Complaints that no absent member accounts for may be of writes that fail.
        let has_suspect = charges.iter().any(|charge| charge.goes_on && charge.rank >= Rank::Suspect);
        if has_suspect && self.are_all_serving() {
            let reason = "It has a leader with a quorum, but the warnings below continue to the end.";
            return Answer::open(reason.into());
        }
        answer
    }
}
