//! What to do with the members, going only by how things stand when the logs end.
//!
//! This file tells the condition of each member, `plan` chooses the steps, and `words` words them. How to fix
//! a particular cause, such as an expired certificate, is the advice of its finding.

mod plan;
mod words;

use super::advice::Advice;
use super::downtime::Quorum;
use super::lives;
use super::states::Source;
use super::weighing::Charge;
use crate::cause::{Cause, Certainty};
use crate::diagnosis::{Finding, Level, System};
use crate::event::{Fact, Id};
use crate::known::BACK_UP_FIRST;
use crate::state::{State, StateAtEnd};
use plan::{Action, Condition, Seat};

impl Quorum<'_, '_> {
    /// The steps to a cluster in which all voters work. They also become the advice of the findings that are
    /// about absent members.
    pub(super) fn remedy(
        &self,
        standing: &StateAtEnd,
        charges: &[Charge<'_, '_>],
        findings: &mut [Finding],
    ) -> Vec<String> {
        // Which of several clusters to keep is not for logs to decide.
        if self.history.is_superseded() || self.history.is_split || self.unfinished_restore().is_some() {
            return Vec::new();
        }

        let (members, seats) = self.seats(charges);
        let plan = plan::plan(&seats);
        let has = |sought| plan.iter().any(|(action, _)| *action == sought);
        let needs_last_resort =
            standing.can_write == Some(false) && self.may_be_lost(&seats, findings) && !has(Action::Recover);

        // The advice of a cause says better how to repair.
        let has_advice = findings.iter().any(|finding| finding.goes_on && finding.advice.is_some());
        if has_advice && !needs_last_resort && plan.iter().all(|(action, _)| *action == Action::Repair) {
            return Vec::new();
        }

        // The membership changes by one member at a time. Other steps take their members together.
        let system = self.history.system_of_commands();
        let has_cause = findings.iter().any(|finding| finding.example.cause != Cause::Unknown);
        let mut steps = Vec::new();
        if self.history.has_successor && has(Action::Start) {
            steps.push(words::UNLESS_REPLACED.to_owned());
        }
        for alike in plan.chunk_by(|(one, _), (next, _)| one == next && *one < Action::Remove) {
            let concerned: Vec<Id> = alike.iter().map(|(_, seat)| members[*seat]).collect();
            let names = self.names(&concerned);
            steps.push(match alike[0].0 {
                Action::Start | Action::Find if self.is_recovering() => words::start_during_recovery(&names),
                Action::Repair if !has_cause => words::step(Action::Find, &names, system),
                action => words::step(action, &names, system),
            });
        }
        if needs_last_resort {
            steps.push(words::last_resort(system));
        }
        let steps: Vec<String> =
            steps.iter().map(|step| Advice::new(self.history, step, false).text).collect();

        for finding in findings.iter_mut().filter(|finding| finding.goes_on && !steps.is_empty()) {
            let is_answered = match finding.example.cause {
                Cause::DamagedData => has(Action::Replace) || has(Action::Recover),
                Cause::MemberDown
                | Cause::QuorumDown
                | Cause::Sealed
                | Cause::Silence
                | Cause::Membership => finding.advice.is_none(),
                _ => false,
            };
            if is_answered {
                finding.advice = Some(steps.join(" "));
                finding.can_lose_data = steps.iter().any(|step| step.contains(BACK_UP_FIRST));
            }
        }
        steps
    }

    /// Whether a recovery with `peers.json` has begun since the last election.
    fn is_recovering(&self) -> bool {
        let mut recent = self.history.events.iter().rev().take_while(|line| !line.fact.is_cooperation());
        recent.any(|line| line.fact == Fact::Recovering)
    }

    /// The members at the end, and a seat for each. Further seats are those of voters that no line names.
    fn seats(&self, charges: &[Charge<'_, '_>]) -> (Vec<Id>, Vec<Seat>) {
        let end = self.history.end();
        let mut members = Vec::new();
        let mut seats = Vec::new();
        for member in 0..self.states.steps.len() {
            let votes = self.voters.is_voter(member, end);
            if votes || self.is_learner(member) {
                members.push(member);
                seats.push(Seat { votes, condition: self.condition(member, charges) });
            }
        }

        let named = seats.iter().filter(|seat| seat.votes).count();
        seats.extend(
            (named..self.voters.count(end)).map(|_| Seat { votes: true, condition: Condition::Sound }),
        );
        (members, seats)
    }

    /// Whether a member has no vote at the end. HashiCorp's followers don't log that they get one.
    pub(super) fn is_learner(&self, member: Id) -> bool {
        let last = self.voters.at(self.history.end());
        self.history.system == System::Etcd
            && last.is_some_and(|last| last.nonvoters.contains(&member) && !last.voters.contains(&member))
    }

    fn condition(&self, member: Id, charges: &[Charge<'_, '_>]) -> Condition {
        let history = self.history;
        let Some(spell) = self.states.absence(member, history.end()) else { return Condition::Sound };
        let copied_by = |member| {
            lives::find(history, member).pop()?.events.iter().find(|line| line.fact == Fact::Copied)?.peer
        };
        let is_original = (0..self.states.steps.len()).any(|other| copied_by(other) == Some(member));

        // Only a line that ended the process, and has no other meaning, condemns its data.
        let shows_damage = |charge: &Charge<'_, '_>| {
            let is_last_word =
                charge.goes_on && charge.group.own == Some(member) && charge.group.level == Level::Fatal;
            is_last_word
                && charge.why.cause == Cause::DamagedData
                && charge.advice.as_ref().is_some_and(|advice| advice.can_lose_data)
        };
        let lacks_key = |charge: &Charge<'_, '_>| {
            charge.goes_on && charge.group.own == Some(member) && charge.why.cause == Cause::Sealed
        };
        let has_log = history.members[member].period.is_some();

        match spell.state {
            _ if copied_by(member).is_some() => Condition::Copy,
            State::Down | State::FailingToStart if is_original => Condition::Stopped,
            _ if self.voters.added_in_vain(&spell).is_some() => Condition::NeverRan,
            // A removal may be meant, and a log of another time says nothing about the present.
            State::Removed => Condition::Sound,
            _ if history.is_stale(member) && spell.source == Source::OwnLog => Condition::Sound,
            _ if charges.iter().any(shows_damage) => Condition::Damaged,
            State::Sealed if !charges.iter().any(lacks_key) => Condition::Sealed,
            State::Down if has_log && !matches!(spell.line.fact, Fact::Fatal | Fact::Panicked) => {
                Condition::Stopped
            }
            State::Down | State::Silent if spell.source == Source::Witness => Condition::Missing,
            _ => Condition::Impaired,
        }
    }

    /// Whether there is no quorum among the voters that are known to have their data and their
    /// addresses.
    fn may_be_lost(&self, seats: &[Seat], findings: &[Finding]) -> bool {
        let has_moved = |finding: &Finding| {
            finding.goes_on
                && (finding.example.cause, finding.example.certainty) == (Cause::Address, Certainty::Shown)
        };
        let is_doubtful = |seat: &&Seat| {
            seat.votes
                && matches!(seat.condition, Condition::Missing | Condition::NeverRan | Condition::Damaged)
        };
        findings.iter().any(has_moved)
            || self.voters.are_too_many(seats.iter().filter(is_doubtful).count(), self.history.end())
    }
}
