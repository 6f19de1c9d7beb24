//! Chooses the departures from the paper that may explain a failure.
//!
//! A *departure* is a step in which a server does not follow a rule of the paper. Most do no harm, and a run
//! may have hundreds. The report shows only a few, which fit the [`Subject`] of the failure.

use super::{Finding, Subject};
use crate::lab::event::{Area, Event, Kind};
use crate::lab::run::Failure;
use squall_core::check::Property;
use std::collections::BTreeSet;

/// Maximum number of departures in a report.
const MOST_DEPARTURES: usize = 3;

impl Finding<'_> {
    /// The last departure of each kind that may explain the failure, oldest first.
    pub(super) fn departures(&self) -> Vec<&Event> {
        // In a strict test the departure is itself the failure.
        if let Failure::Departed(event) = self.failure {
            return vec![event];
        }

        // Go back from the failure, since the latest departures are the likeliest causes.
        let subject = self.subject();
        let mut shown = Vec::new();
        let mut shown_names = BTreeSet::new();
        for event in self.run.events.iter().rev() {
            let Some(name) = event.departure() else { continue };
            let may_explain = self.is_in_fitting_area(event, subject)
                && self.concerns(event, subject)
                && self.can_do_harm(event, subject);

            if may_explain && shown_names.insert(name) {
                shown.push(event);
            }
            if shown.len() == MOST_DEPARTURES {
                break;
            }
        }

        shown.reverse();
        shown
    }

    /// Whether a departure is in a part of Raft on which the subject depends.
    fn is_in_fitting_area(&self, departure: &Event, subject: Subject) -> bool {
        // A leader that has slipped into a later term has no vote there, so a restart seems to lose it.
        if departure.departure() == Some("vote/still-leader")
            && let Some(restart) = self.restart_with_loss()
        {
            return restart.term == departure.term;
        }

        let areas: &[Area] = match subject {
            Subject::Node(_) => match self.own_rule() {
                Some(rule) => rule.areas(),
                None => &[Area::Log, Area::Apply],
            },
            Subject::Term(_) => &[Area::Vote, Area::Save],
            Subject::Index(_) => &[Area::Vote, Area::Save, Area::Log],
            Subject::Recovery => &[Area::Vote, Area::Save, Area::Log, Area::Apply],
        };
        areas.iter().any(|area| departure.departs_in(*area))
    }

    /// Whether a departure was at a server and in a term that have to do with the subject.
    fn concerns(&self, departure: &Event, subject: Subject) -> bool {
        match subject {
            Subject::Node(node) => departure.node == node,
            Subject::Term(term) => {
                // If a server has voted twice, only its own departures can explain that.
                if self.property() == Some(Property::OneVote) && departure.node != self.node() {
                    return false;
                }
                // The term before counts too, since the election began there.
                departure.term + 1 >= term
            }
            Subject::Index(_) => true,
            Subject::Recovery => self.stuck().is_some_and(|stuck| stuck.may_follow_from(departure)),
        }
    }

    /// Whether a departure can lead to this kind of failure without breaking another rule first.
    fn can_do_harm(&self, departure: &Event, subject: Subject) -> bool {
        // What is not saved is lost only in a crash. But a commit needs saved entries at once.
        if departure.departs_in(Area::Save) {
            return self.property() == Some(Property::DurableCommit) || self.restarts_after(departure);
        }

        let is_about_election = matches!(subject, Subject::Term(_));
        match departure.departure() {
            // A lost vote does harm only by a second one in the same term.
            Some("vote/vote-erased" | "vote/vote-unrecorded") => is_about_election,
            // A vote for an outdated log loses entries, but makes no second leader.
            Some("vote/old-log" | "vote/log-overstated") => !is_about_election,
            // A follower's commit index can't make another server commit without a majority.
            Some("log/commit-unchecked") if self.property() == Some(Property::DurableCommit) => {
                departure.node == self.node()
            }
            // An old `matchIndex` does harm only by a commit that counts it.
            Some("log/match-kept") => self.run.events.iter().any(|event| {
                event.departure() == Some("log/commit-few")
                    && (event.node, event.term) == (departure.node, departure.term)
            }),
            _ => true,
        }
    }

    /// Whether the server of this event restarts later in the run.
    fn restarts_after(&self, earlier: &Event) -> bool {
        let mut restarts = self.run.events.iter().filter(|event| event.kind == Kind::Restart);
        restarts.any(|restart| restart.node == earlier.node && restart.time >= earlier.time)
    }
}
