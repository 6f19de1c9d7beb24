//! A failing run, and the facts about its failure that all parts of its report need.
//!
//! A student needs to know which rule was broken, and which line of their code to look at. So the report
//! (`report`) names the rule (`rules`) and the departures from the paper that may explain the failure
//! (`departures`). It goes on with the few events that led there (`story`), and the faults of the run
//! (`faults`). `suspect` chooses the code to look at first.

mod departures;
mod faults;
mod report;
mod rules;
mod story;
mod suspect;

use super::event::{Event, Kind};
use super::prints::{self, Panic};
use super::run::{Failure, Received, Run};
use super::solution::Solution;
use super::stuck::Stuck;
use super::survey::Survey;
use rules::OwnRule;
use squall_core::check::Property;
use squall_core::ids::NodeId;
use squall_core::trace::Body;

/// A failing run, to be reported.
pub(super) struct Finding<'a> {
    pub(super) run: &'a Run,
    pub(super) failure: &'a Failure,
    pub(super) solution: &'a Solution,
    pub(super) survey: &'a Survey,
}

/// What a failure is about, which decides the events that are shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    /// The election of this term.
    Term(u64),
    /// The entries at this index of the logs.
    Index(u64),
    /// The doings of this server alone.
    Node(NodeId),
    /// A cluster that makes no progress.
    Recovery,
}

impl Finding<'_> {
    /// What has gone wrong, in a few words.
    pub(super) fn title(&self) -> &'static str {
        if self.failure.is_overwork() {
            return "too much work";
        }
        if self.term_kept_in_office().is_some() {
            return "a leader does not step down";
        }
        if let Some(stuck) = self.stuck() {
            return stuck.title();
        }
        match self.failure.broken_rule() {
            Some(name) => rules::title_of(name),
            None => "a departure from the paper",
        }
    }

    /// Its likely cause: the first departure that may explain it.
    pub(super) fn cause(&self) -> Option<&Event> {
        self.departures().first().copied()
    }

    /// The term, index or server that the failure is about.
    fn subject(&self) -> Subject {
        let failing_node = Subject::Node(self.node());
        let record = match self.failure {
            Failure::Broken { record, .. } => record,
            Failure::Stalled(_) => return Subject::Recovery,
            Failure::Departed(_) => return failing_node,
        };

        // A server needs no other to panic, or to break one of the lab's own rules.
        if matches!(self.property(), None | Some(Property::SoundImplementation)) {
            return failing_node;
        }

        match record.body {
            Body::Committed { index, .. } | Body::Applied { index, .. } | Body::Appended { index, .. } => {
                Subject::Index(index.0)
            }
            // This rule breaks at an election, but it is about the entries that were committed by then.
            _ if self.property() == Some(Property::LeaderCompleteness) => Subject::Index(self.run.applied),
            Body::RoleChanged { term, .. } | Body::Sent { term, .. } => Subject::Term(term.0),
            _ => self.last_election().map_or(failing_node, |election| Subject::Term(election.term)),
        }
    }

    /// The server at which a rule was broken. A stall has none, and gives the first server.
    fn node(&self) -> NodeId {
        match self.failure {
            Failure::Broken { record, .. } => record.node.as_node().unwrap_or(NodeId(1)),
            Failure::Departed(event) => event.node,
            Failure::Stalled(_) => NodeId(1),
        }
    }

    /// The broken rule, if it is one of Squall's checkers.
    fn property(&self) -> Option<Property> {
        super::run::property_named(self.failure.broken_rule()?)
    }

    /// The broken rule, if it is one that only the lab has.
    fn own_rule(&self) -> Option<OwnRule> {
        OwnRule::named(self.failure.broken_rule()?)
    }

    /// The stall, if the failure is one.
    const fn stuck(&self) -> Option<Stuck<'_>> {
        let Failure::Stalled(stall) = self.failure else { return None };
        Some(Stuck { stall, run: self.run, solution: self.solution })
    }

    /// Go's message and stack, if the failing server has panicked.
    fn panic(&self) -> Option<Panic<'_>> {
        prints::panic_at(self.run, self.failure.time(), self.node())
    }

    /// The last event in which a server became leader.
    fn last_election(&self) -> Option<&Event> {
        self.run.events.iter().rfind(|event| event.kind == Kind::Leader)
    }

    /// The events of the failing server.
    fn own_events(&self) -> impl DoubleEndedIterator<Item = &Event> {
        self.run.events.iter().filter(|event| event.node == self.node())
    }

    /// The events in which the failing server lists its goroutines.
    fn goroutines(&self) -> impl Iterator<Item = &Event> {
        self.own_events().filter(|event| event.kind == Kind::Goroutines)
    }

    /// The message that the failing server had received in the moment of the failure.
    fn received_at_failure(&self) -> Option<&Received> {
        let last = self.run.received.get(&self.node())?;
        (last.time == self.failure.time()).then_some(last)
    }

    /// Whether the server has sent its service something wrong, or in the wrong order.
    fn is_about_apply_ch(&self) -> bool {
        matches!(self.own_rule(), Some(OwnRule::ApplyOrder | OwnRule::ApplyContent))
    }

    /// The server's last restart, if the first thing that it sent on `applyCh` after that was wrong.
    fn restart_before_apply(&self) -> Option<&Event> {
        if !self.is_about_apply_ch() {
            return None;
        }

        let last_for_service = self
            .own_events()
            .rfind(|event| matches!(event.kind, Kind::Restart | Kind::Apply | Kind::Install))?;
        (last_for_service.kind == Kind::Restart).then_some(last_for_service)
    }

    /// The restart in which the server has lost state, if that is the failure.
    fn restart_with_loss(&self) -> Option<&Event> {
        if self.own_rule() != Some(OwnRule::PersistentState) {
            return None;
        }
        self.own_events().rfind(|event| event.kind == Kind::Restart)
    }

    /// Whether the failure points to the code that saves and restores the state.
    fn is_about_saves(&self) -> bool {
        self.own_rule() == Some(OwnRule::PersistentState) || self.restart_before_apply().is_some()
    }

    /// The term that a leader has just taken without stepping down, if that is behind a failure of two votes.
    ///
    /// Say the leader of term 2 votes for another server in term 3, and stays leader. The checkers count
    /// leading term 3 as a vote for itself, and so as a second vote. This returns 3.
    fn term_kept_in_office(&self) -> Option<u64> {
        if self.property() != Some(Property::OneVote) {
            return None;
        }

        let mut at_failure = self.own_events().filter(|event| event.time == self.failure.time());
        let stays_leader = at_failure.find(|event| event.departure() == Some("vote/still-leader"))?;
        Some(stays_leader.term)
    }
}

/// The last `count` items, or all if there are fewer.
fn last<T>(all: &[T], count: usize) -> &[T] {
    &all[all.len().saturating_sub(count)..]
}
