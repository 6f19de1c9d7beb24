//! Chooses the *story* of a failure: the few events that led to it, out of the thousands of a run.

use super::{Finding, Subject, last};
use crate::lab::event::{Event, Kind};

/// A long story is cut down to this many events of its beginning, and this many of its end.
const FIRST_EVENTS: usize = 2;
const LAST_EVENTS: usize = 8;

/// The story of a single server shows this many of its last events, whatever their kinds.
const RECENT_EVENTS: usize = 4;

/// The kinds of events that set one of a server's indexes.
const SETTING_INDEXES: [Kind; 5] = [Kind::Log, Kind::Commit, Kind::Apply, Kind::Install, Kind::Restart];

impl Finding<'_> {
    /// The events that led to the failure, oldest first. For a stall they are the servers' final states.
    pub(super) fn story(&self) -> Vec<&Event> {
        let steps = self.run.events.iter().filter(|event| is_ordinary_step(event));
        match self.subject() {
            Subject::Recovery => self.stuck().map_or(Vec::new(), |stuck| stuck.final_states()),
            Subject::Node(node) => latest_changes(steps.filter(|event| event.node == node).collect()),
            Subject::Term(term) => shortened(story_of_election(steps, term)),
            Subject::Index(index) => shortened(story_of_index(steps, index)),
        }
    }
}

/// Whether an event can be part of a story. The others have their own sections in the report.
fn is_ordinary_step(event: &Event) -> bool {
    !matches!(event.kind, Kind::Departure { .. } | Kind::Goroutines | Kind::State)
}

/// The votes and leaders of a term, and all restarts since the first of them: a restart may lose a vote.
fn story_of_election<'a>(steps: impl Iterator<Item = &'a Event>, term: u64) -> Vec<&'a Event> {
    let mut story = Vec::new();
    for event in steps {
        let is_in_election = matches!(event.kind, Kind::Vote | Kind::Leader) && event.term == term;
        let has_begun = !story.is_empty();
        if is_in_election || (has_begun && event.kind == Kind::Restart) {
            story.push(event);
        }
    }
    story
}

/// The events about a log index, and all new leaders and restarts since the first of them: these may
/// replace or lose the entry.
fn story_of_index<'a>(steps: impl Iterator<Item = &'a Event>, index: u64) -> Vec<&'a Event> {
    let mut story = Vec::new();
    for event in steps {
        let has_begun = !story.is_empty();
        if event.is_about(index) || (has_begun && matches!(event.kind, Kind::Leader | Kind::Restart)) {
            story.push(event);
        }
    }
    story
}

/// A story without its middle, if it is long. How it began matters as much as how it ended.
fn shortened(story: Vec<&Event>) -> Vec<&Event> {
    if story.len() <= FIRST_EVENTS + LAST_EVENTS {
        return story;
    }
    [&story[..FIRST_EVENTS], last(&story, LAST_EVENTS)].concat()
}

/// The last events of a server, and before them the last of each kind that has set one of its indexes.
fn latest_changes(events: Vec<&Event>) -> Vec<&Event> {
    let first_recent = events.len().saturating_sub(RECENT_EVENTS);
    let last_of_each_kind = SETTING_INDEXES.map(|kind| events.iter().rposition(|event| event.kind == kind));

    let mut shown = Vec::new();
    for (position, event) in events.into_iter().enumerate() {
        if position >= first_recent || last_of_each_kind.contains(&Some(position)) {
            shown.push(event);
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;
    use squall_core::ids::NodeId;
    use squall_core::time::Time;

    /// Events of these kinds in term 1, each with its position as its time.
    fn events(kinds: &str) -> Vec<Event> {
        let read = |(position, kind)| {
            Event::read(Time::from_nanos(position), NodeId(1), &format!("{kind}\t1\t0\t0\t\t")).unwrap()
        };
        (0..).zip(kinds.split_whitespace()).map(read).collect()
    }

    fn positions(story: Vec<&Event>) -> Vec<u64> {
        story.iter().map(|event| event.time.nanos()).collect()
    }

    #[test]
    fn restarts_count_only_once_the_election_has_begun() {
        let all = events("restart vote log restart leader");
        assert_eq!(positions(story_of_election(all.iter(), 1)), [1, 3, 4]);
        assert!(story_of_election(all.iter(), 2).is_empty());
    }

    #[test]
    fn a_long_story_loses_its_middle() {
        let all = events(&"vote ".repeat(12));
        assert_eq!(positions(shortened(all.iter().collect())), [0, 1, 4, 5, 6, 7, 8, 9, 10, 11]);
        assert_eq!(shortened(all[..9].iter().collect()).len(), 9);
    }

    #[test]
    fn a_server_shows_the_last_change_of_each_index() {
        let all = events("log commit log vote vote vote vote vote");
        assert_eq!(positions(latest_changes(all.iter().collect())), [1, 2, 4, 5, 6, 7]);
    }
}
