//! Chooses the code that a student should look at first.
//!
//! Code is named by its *place*: a function with its line and its callers, as in
//! `send (raft.go:30), from ticker (raft.go:12)`. A *departure* is a step that does not follow the paper.
//!
//! A wrong name costs more time than none. So code is named only if the run shows that it has to do with the
//! failure, and never just because it ran last.

use super::Finding;
use super::rules::OwnRule;
use crate::lab::event::{Area, CALLED_FROM, Count, Event, Kind, Loser, function_of, parts_of};
use crate::lab::limits::flood_before;
use squall_core::check::Property;

/// Maximum number of calls of a panic in the suspect. The innermost are named.
const MOST_CALLS: usize = 3;

/// Maximum number of lines of source that are shown with the suspect.
const MOST_LINES: usize = 3;

/// A field of the solution, and the places that may have set it.
pub(super) struct Assignments<'a> {
    pub(super) field: &'a str,
    pub(super) places: Vec<&'a str>,
}

impl Finding<'_> {
    /// The code that is most likely at fault, with its callers. The surest signs are tried first.
    pub(in crate::lab) fn suspect(&self) -> Option<String> {
        if self.failure.is_overwork() {
            return self.suspect_of_overwork();
        }

        // A panic is mostly in a helper whose caller has given it a wrong index.
        let mut calls = self.panic().map_or(Vec::new(), |panic| panic.calls);
        if !calls.is_empty() {
            calls.truncate(MOST_CALLS);
            return Some(calls.join(CALLED_FROM));
        }

        // A solution that never saves departs in every handler, and none of them is to blame.
        if self.is_about_saves() && self.survey.never_saves() {
            return self.solution.places.saver();
        }
        if let Some(place) = self.loser_of_state() {
            return Some(place);
        }

        // The first departure may have brought the others about.
        for departure in self.departures() {
            if let Some(place) = self.place_of(departure) {
                return Some(place);
            }
        }

        match self.stuck() {
            Some(stuck) => stuck.suspect(),
            None => self.suspect_of_rule().or_else(|| self.breaking_step()),
        }
    }

    /// The lines of source to show with the suspect. The place of a departure is mostly where the lock was
    /// taken, so the few lines that may have set its field come in place of that one.
    pub(in crate::lab) fn lines_of(&self, suspect: &str) -> Vec<String> {
        let places = &self.solution.places;
        let is_suspected = |departure: &&Event| self.place_of(departure).as_deref() == Some(suspect);
        let departure = self.departures().into_iter().find(is_suspected);

        if let Some(assignments) = departure.and_then(|departure| self.assignments_behind(departure))
            && assignments.places.len() <= MOST_LINES
        {
            let numbered = |place: &str| {
                let (_, file, line) = parts_of(place)?;
                Some(format!("{file}:{line}: {}", places.source_at(place)?))
            };
            return assignments.places.into_iter().filter_map(numbered).collect();
        }
        Vec::from_iter(places.source_at(suspect).map(str::to_owned))
    }

    /// The save that has left something out, or the start that has not restored it, if the harness could tell
    /// that at the restart that failed.
    fn loser_of_state(&self) -> Option<String> {
        match self.restart_with_loss()?.facts.lost_by.clone()? {
            Loser::Save(place) => Some(place),
            Loser::Start(place) => place.or_else(|| self.solution.places.restorer()),
        }
    }

    /// The send on `applyCh` whose message has broken a rule.
    fn wrong_send(&self) -> Option<String> {
        let is_wrong =
            |count: &&Event| count.kind == Kind::Count(Count::Misapplied) && count.node == self.node();
        let seen = self.run.counts.iter().find(is_wrong).and_then(Event::place);
        match &self.solution.places.apply_sends[..] {
            [only] => seen.or_else(|| Some(only.clone())),
            _ => seen,
        }
    }

    /// The code that floods the others with RPCs, or else the handler that was running.
    fn suspect_of_overwork(&self) -> Option<String> {
        match flood_before(self.run, self.failure.time()) {
            Some(flood) => Some(flood.place),
            None if self.received_at_failure().is_some() => self.last_handler(),
            None => None,
        }
    }

    /// The code that is in charge of the broken rule, if the rule points to any.
    fn suspect_of_rule(&self) -> Option<String> {
        let places = &self.solution.places;
        match self.own_rule() {
            _ if self.restart_before_apply().is_some() => places.restorer(),
            Some(OwnRule::ApplyOrder | OwnRule::ApplyContent) => self.wrong_send(),
            Some(OwnRule::ResultOfStart) => places.of_method("Start"),
            Some(OwnRule::ResultOfGetState) => places.of_method("GetState"),
            _ => self.goroutines().find_map(Event::holder_of_lock),
        }
    }

    /// The field that a departure is about, and the lines that may have set it. The harness sees only where
    /// the lock was taken, which is often some calls above.
    ///
    /// Say `AppendEntries` takes the lock, and its helper `stepDown` erases the vote. This returns the field
    /// `votedFor` with `stepDown (raft.go:80)`.
    pub(super) fn assignments_behind(&self, departure: &Event) -> Option<Assignments<'_>> {
        let state = match departure.departure()? {
            "vote/term-back" => "term",
            "vote/vote-erased" => "vote",
            "log/commit-unchecked" | "log/commit-old-term" | "log/commit-few" | "apply/commit-back" => {
                "commit"
            }
            "log/match-kept" => return None,
            _ if departure.departs_in(Area::Log) => "log",
            _ => return None,
        };

        // The survey knows a path such as `state.votedFor`, and assignments are listed by its last name.
        let field = self.survey.field(state)?.rsplit('.').next()?;
        let locked_at = self.solution.places.behind(departure)?;
        let places = self.solution.places.assignments_below(function_of(&locked_at), field);
        (!places.is_empty()).then_some(Assignments { field, places })
    }

    /// The code behind a departure. For a wrong commit that may begin with the helper that set the index, as
    /// in `advance (raft.go:90), from replicate (raft.go:60)`.
    fn place_of(&self, departure: &Event) -> Option<String> {
        let place = self.solution.places.behind(departure)?;

        // A helper that sets the commit index mostly decides on it too, so it is named first. Helpers that
        // set other fields only do what their callers say.
        let is_about_commit = departure.departure()?.contains("/commit-");
        if is_about_commit
            && let Some(assignments) = self.assignments_behind(departure)
            && let [helper] = assignments.places[..]
            && function_of(helper) != function_of(&place)
        {
            return Some(format!("{helper}{CALLED_FROM}{place}"));
        }
        Some(place)
    }

    /// The code behind the step that has broken the rule, for those rules that a server breaks by a step of
    /// its own. A leader that lacks an entry, say, may only suffer from the mistake of a voter.
    fn breaking_step(&self) -> Option<String> {
        let story = self.story();
        let by_failing_server =
            |kind: Kind| story.iter().rfind(|event| event.node == self.node() && event.kind == kind);

        let step = match self.property() {
            Some(Property::ElectionSafety) => by_failing_server(Kind::Leader),
            Some(Property::OneVote) => by_failing_server(Kind::Vote),
            // After a deletion, the leader may have been right to count on the server that deleted.
            Some(Property::DurableCommit) if story.iter().any(|event| event.deletes_entries) => None,
            Some(Property::DurableCommit) => by_failing_server(Kind::Commit),
            // The leader's new entries have only shown what another server got wrong before.
            Some(Property::LogMatching) => {
                let leader = self.last_election()?.node;
                let may_spoil_log = |event: &Event| event.node != leader || event.deletes_entries;
                story.iter().rfind(|event| event.kind == Kind::Log && may_spoil_log(event))
            }
            _ => None,
        };
        self.solution.places.behind(step?)
    }

    /// The handler of the last message that the failing server has received, if that was a request.
    fn last_handler(&self) -> Option<String> {
        // A request is described by its method and its fields, as in `RequestVote{Term:3}`.
        let received = self.run.received.get(&self.node())?;
        let method = received.message.split('{').next()?;
        self.solution.places.of_method(method)
    }
}
