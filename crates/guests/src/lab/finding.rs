//! The report on a failing run: the rule, the departures from the paper before it, and the few events that
//! led there.

use super::drills::end_of;
use super::event::{Event, Kind, function_of};
use super::limits::flood_before;
use super::prints::{calls, printed_lines, split_at_panic};
use super::run::{Failure, MAJORITY, Run};
use super::solution::Solution;
use super::storms::beyond_the_course;
use super::stuck::Stuck;
use super::survey::Survey;
use super::text::{BAD, TITLE, Text, seconds, server, servers};
use squall::check::Property;
use squall::ids::NodeId;
use squall::plan::{Action, Fault, Shape, Start, Target};
use squall::report::format::counted;
use squall::rng::Distribution;
use squall::time::Duration;
use squall::trace::{Body, Record};
use squall_page::lab::{self, in_lab_terms};
use std::collections::BTreeSet;

/// The most departures, events, faults and printed lines in a report. The last ones are shown.
const DEPARTURES: usize = 3;
const EVENTS: usize = 8;
const FAULTS: usize = 6;
const PRINTS: usize = 12;

/// The most calls of a panic in a report. The innermost are shown.
const CALLS: usize = 5;

/// The same in its last lines.
const SUSPECTED_CALLS: usize = 3;

/// The most characters of a printed line in a report.
const LONGEST_PRINT: usize = 200;

/// A rule that is the lab's own, not one of Squall's checkers.
struct OwnRule {
    name: &'static str,
    /// The title of its failure.
    title: &'static str,
    /// The areas of the departures that may explain it.
    areas: &'static [&'static str],
}

const APPLY_ORDER: &str = "order on applyCh";
const APPLY_CONTENT: &str = "content of applyCh";
const PERSISTENT_STATE: &str = "persistent state";
const RESULT_OF_START: &str = "result of Start";
const RESULT_OF_GET_STATE: &str = "result of GetState";

const OWN_RULES: [OwnRule; 7] = [
    OwnRule { name: APPLY_ORDER, title: "wrong order on applyCh", areas: &["apply"] },
    OwnRule { name: APPLY_CONTENT, title: "wrong content on applyCh", areas: &["apply", "log"] },
    OwnRule { name: PERSISTENT_STATE, title: "state lost in a crash", areas: &["save", "apply"] },
    OwnRule { name: "no deadlock", title: "deadlock", areas: &[] },
    OwnRule { name: RESULT_OF_START, title: "wrong result of Start", areas: &["log"] },
    OwnRule { name: RESULT_OF_GET_STATE, title: "wrong result of GetState", areas: &[] },
    OwnRule { name: MAJORITY, title: MAJORITY, areas: &["vote"] },
];

/// What a failure is about, which decides the events that are shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Subject {
    Term(u64),
    Index(u64),
    Node(NodeId),
    Recovery,
}

/// A failing run, to be reported.
pub(super) struct Finding<'a> {
    pub(super) run: &'a Run,
    pub(super) failure: &'a Failure,
    pub(super) solution: &'a Solution,
    pub(super) survey: &'a Survey,
}

impl Finding<'_> {
    pub(super) fn write(&self, text: &mut Text) {
        let subject = self.subject();
        text.heading(BAD, &format!("Failure at {}: {}", seconds(self.failure.time()), self.title()));
        if self.failure.is_overwork() {
            self.overwork(text);
            self.faults(text);
            return self.prints(subject, text);
        }
        if let Failure::Broken { demand, message, record, .. } = self.failure {
            self.broken(demand, message, record, text);
        }
        self.stuck().iter().for_each(|stuck| stuck.write(text));

        let departures = self.departures(subject);
        if !departures.is_empty() && !matches!(self.failure, Failure::Departed(_)) {
            text.heading(TITLE, "Before that, your code departed from the paper");
        }
        for event in &departures {
            if let Kind::Departure { rule, .. } = &event.kind {
                text.paragraph(2, rule);
            }
            text.event(event);
            if let Some((field, places)) = self.assignments_behind(event) {
                text.detail(&format!("from there, {field} is set in {}", places.join(", ")));
            }
        }

        let story = self.story(subject);
        if !story.is_empty() {
            text.heading(TITLE, if subject == Subject::Recovery { "At the end" } else { "What led there" });
        }
        for event in story {
            // Its RPC stands above.
            let is_told = departures.iter().any(|told| (told.time, told.node) == (event.time, event.node));
            if is_told && event.kind != Kind::Restart {
                text.timed(event.time, event.node, &event.text)
            } else {
                text.event(event)
            }
        }

        self.states_at_panic(text);
        self.faults(text);
        self.prints(subject, text);
    }

    /// What has gone wrong, in a few words.
    pub(super) fn title(&self) -> &'static str {
        match (self.failure, self.property(), self.own_rule()) {
            _ if self.failure.is_overwork() => "too much work",
            _ if self.term_kept_in_office().is_some() => "a leader does not step down",
            (_, Some(property), _) => harm(property),
            (_, _, Some(rule)) => rule.title,
            (Failure::Broken { name, .. }, ..) => name,
            _ => self.stuck().map_or("a departure from the paper", |stuck| stuck.title()),
        }
    }

    /// The code that is most likely at fault, with its callers.
    pub(super) fn suspect(&self) -> Option<String> {
        if self.failure.is_overwork() {
            let sender = flood_before(self.run, self.failure.time()).map(|(_, place)| place);
            return sender.or_else(|| self.received_at_failure().and_then(|_| self.last_handler()));
        }

        // A panic is mostly in a helper whose caller has given it a wrong index.
        let calls = self.calls_of_panic();
        if !calls.is_empty() {
            return Some(calls[..calls.len().min(SUSPECTED_CALLS)].join(", from "));
        }

        // A solution that never saves departs in every handler, and none of them is to blame.
        if self.is_about_saves() && self.survey.never_saves() {
            return Some(self.solution.persist_places.join(", "));
        }

        // The first departure may have brought the others about.
        let subject = self.subject();
        if let Some(place) = self.departures(subject).into_iter().find_map(|event| self.place_of(event)) {
            return Some(place);
        }
        if let Some(stuck) = self.stuck() {
            return stuck.suspect();
        }

        let Solution { apply_places, persist_places, .. } = self.solution;
        let lock = self.goroutines().find_map(Event::holder_of_lock);
        let by_rule = match self.own_rule().map(|rule| rule.name) {
            _ if self.is_about_saves() => Some(persist_places.join(", ")),
            Some(APPLY_ORDER | APPLY_CONTENT) => Some(apply_places.join(", ")),
            Some(RESULT_OF_START) => self.solution.place_of_method("Start"),
            Some(RESULT_OF_GET_STATE) => self.solution.place_of_method("GetState"),
            _ => lock,
        };
        by_rule
            .filter(|places| !places.is_empty())
            .or_else(|| self.last_handler().filter(|_| self.property() == Some(Property::CommittedChain)))
            .or_else(|| self.last_change(subject))
    }

    /// The field that a departure is about, and the lines that may have set it. The harness sees only where
    /// the lock was taken, which is often some calls above.
    fn assignments_behind(&self, departure: &Event) -> Option<(String, Vec<&str>)> {
        let what = match departure.departure()? {
            "vote/term-back" => "term",
            "vote/vote-erased" => "vote",
            "log/commit-unchecked" | "log/commit-old-term" | "log/commit-few" | "apply/commit-back" => {
                "commit"
            }
            name if name.starts_with("log") => "log",
            _ => return None,
        };
        let field = self.survey.field(what)?.rsplit('.').next()?.to_owned();
        let places = self.solution.assignments_below(function_of(&departure.place()?), &field);
        (!places.is_empty()).then_some((field, places))
    }

    /// The code behind a departure. A helper that sets the commit index mostly decides on it too, while those
    /// that set other fields do what their callers say.
    fn place_of(&self, departure: &Event) -> Option<String> {
        let place = departure.place()?;
        let is_commit = departure.departure()?.contains("/commit-");
        let places = self.assignments_behind(departure).map(|(_, places)| places).unwrap_or_default();
        Some(match places[..] {
            [only] if is_commit && function_of(only) != function_of(&place) => {
                format!("{only}, from {place}")
            }
            _ => place,
        })
    }

    /// The message that the server had received in the moment of the failure, with its sender.
    fn received_at_failure(&self) -> Option<(NodeId, &str)> {
        let (time, from, message) = self.run.received.get(&self.node())?;
        (*time == self.failure.time()).then_some((*from, message))
    }

    /// The code that has deleted the entry in question, or else that behind the last event of the story. If
    /// logs don't match, a leader has only shown what another server got wrong before, so its own entries
    /// don't count.
    fn last_change(&self, subject: Subject) -> Option<String> {
        let leader = self.run.events.iter().rfind(|event| event.kind == Kind::Leader).map(|event| event.node);
        let is_innocent = |event: &Event| {
            self.property() == Some(Property::LogMatching)
                && Some(event.node) == leader
                && !event.text.contains("deletes")
        };
        let mut story = self.story(subject);
        story.retain(|event| !is_innocent(event) && event.place().is_some());

        let is_lost = matches!(self.property(), Some(Property::DurableCommit | Property::LeaderCompleteness));
        let deletion = story.iter().rfind(|event| is_lost && event.text.contains("deletes"));
        deletion.or(story.last())?.place()
    }

    /// The handler of the last message that the server has received, if that was a request.
    fn last_handler(&self) -> Option<String> {
        let (.., request) = self.run.received.get(&self.node())?;
        self.solution.place_of_method(request.split('{').next()?)
    }

    const fn stuck(&self) -> Option<Stuck<'_>> {
        let Failure::Stalled(stall) = self.failure else { return None };
        Some(Stuck { stall, run: self.run, solution: self.solution })
    }

    /// The server at which a rule was broken.
    fn node(&self) -> NodeId {
        match self.failure {
            Failure::Broken { record, .. } => record.node.as_node().unwrap_or(NodeId(1)),
            Failure::Departed(event) => event.node,
            Failure::Stalled(_) => NodeId(1),
        }
    }

    fn goroutines(&self) -> impl Iterator<Item = &Event> {
        self.run.events.iter().filter(|event| event.kind == Kind::Goroutines && event.node == self.node())
    }

    fn is_about_apply_ch(&self) -> bool {
        self.own_rule().is_some_and(|rule| [APPLY_ORDER, APPLY_CONTENT].contains(&rule.name))
    }

    /// The restart since which the service had got nothing, if the first thing that it got was wrong.
    fn restart_before_apply(&self) -> Option<&Event> {
        let is_last = |event: &&Event| {
            event.node == self.node() && matches!(event.kind, Kind::Restart | Kind::Apply | Kind::Install)
        };
        self.run
            .events
            .iter()
            .rfind(is_last)
            .filter(|last| last.kind == Kind::Restart && self.is_about_apply_ch())
    }

    fn is_about_saves(&self) -> bool {
        self.own_rule().is_some_and(|rule| rule.name == PERSISTENT_STATE)
            || self.restart_before_apply().is_some()
    }

    fn property(&self) -> Option<Property> {
        let Failure::Broken { name, .. } = self.failure else { return None };
        Property::ALL.into_iter().find(|property| property.name() == *name)
    }

    fn subject(&self) -> Subject {
        let node = Subject::Node(self.node());
        let record = match self.failure {
            Failure::Broken { record, .. } => record,
            Failure::Stalled(_) => return Subject::Recovery,
            Failure::Departed(_) => return node,
        };
        match (self.property(), record.body) {
            (None | Some(Property::SoundImplementation), _) => node,
            (
                _,
                Body::Committed { index, .. } | Body::Applied { index, .. } | Body::Appended { index, .. },
            ) => Subject::Index(index.0),
            (Some(Property::LeaderCompleteness), _) => Subject::Index(self.run.applied),
            (_, Body::RoleChanged { term, .. } | Body::Sent { term, .. }) => Subject::Term(term.0),
            _ => self
                .run
                .events
                .iter()
                .rfind(|event| event.kind == Kind::Leader)
                .map_or(node, |event| Subject::Term(event.term)),
        }
    }

    fn broken(&self, demand: &str, message: &str, record: &Record, text: &mut Text) {
        let name = server(self.node());
        if let Some(term) = self.term_kept_in_office() {
            text.paragraph(
                2,
                &format!("{name} acts as leader of term {term}, in which it votes for another server."),
            );
            return text
                .paragraph(2, "Broken rule: Figure 2: a server leads only a term in which it was elected.");
        }

        match (self.property(), record.body) {
            (Some(Property::SoundImplementation), Body::Panicked { message }) => self.panic(message, text),
            (Some(Property::LogMatching), Body::Appended { index, term, .. }) => {
                let harm = "as another log had, but they differ up to there";
                text.paragraph(2, &format!("{name} has entry {index} of term {term}, {harm}."));
            }
            (Some(Property::CommittedChain), Body::Committed { index, .. } | Body::Applied { index, .. }) => {
                text.paragraph(
                    2,
                    &format!("{name} applied other entries up to index {index} than a server before it."),
                );
            }
            _ => text.paragraph(2, &format!("{}.", sentence(message, &name))),
        }
        // Without a story of its log, the message is all that shows what the server was doing.
        let is_untold =
            matches!(self.property(), Some(Property::SoundImplementation | Property::CommittedChain));
        if let Some((from, message)) = self.received_at_failure().filter(|_| is_untold) {
            text.paragraph(2, &format!("It had just received from {}: {message}", server(from)));
        }
        let rule = self.property().and_then(lab::rule).map_or(demand, |rule| rule.about);
        text.paragraph(2, &format!("Broken rule: {rule}"));

        let Solution { apply_places, persist_places, .. } = self.solution;
        if self.is_about_apply_ch() && !apply_places.is_empty() {
            text.paragraph(2, &format!("Your code sends on applyCh in {}.", apply_places.join(", ")));
        }
        if let Some(restart) = self.restart_before_apply() {
            let advice = "so look at its last save, and at what Make restores";
            let at = seconds(restart.time);
            text.paragraph(2, &format!("Its service had got nothing since the restart at {at}, {advice}."));
        }
        if self.is_about_saves() && !persist_places.is_empty() {
            text.paragraph(
                2,
                &format!("Your code saves and reads its state in {}.", persist_places.join(", ")),
            );
        }
        self.goroutines().for_each(|event| text.event(event));
    }

    /// The term that a leader has just taken without stepping down, if the checkers count that as a second
    /// vote.
    fn term_kept_in_office(&self) -> Option<u64> {
        let moment = (self.failure.time(), self.node());
        let mut events = self.run.events.iter().filter(|event| (event.time, event.node) == moment);
        let stays = events.find(|event| event.departure() == Some("vote/still-leader"))?;
        (self.property() == Some(Property::OneVote)).then_some(stays.term)
    }

    fn overwork(&self, text: &mut Text) {
        let name = server(self.node());
        text.paragraph(2, &format!("{name} computed so much that Squall ended it. That is a limit of Squall, not a rule of Raft. \
                 The usual causes are an endless loop and a flood of RPCs."));

        if let Some((count, place)) = flood_before(self.run, self.failure.time()) {
            text.paragraph(
                2,
                &format!("The servers sent {count} RPCs in the last second, most of them in {place}."),
            );
        }
        if let Some((from, message)) = self.received_at_failure() {
            text.paragraph(2, &format!("{name} had just received from {}: {message}", server(from)));
        }
    }

    /// Go's message with the solution's calls, or else the limit that was exceeded.
    fn panic(&self, message: &str, text: &mut Text) {
        let name = server(self.node());
        match self.last_words() {
            Some((head, _)) => {
                text.paragraph(2, &format!("{name} ended with {}", head.lines().next().unwrap_or(head)))
            }
            None => text.paragraph(2, &format!("{name} ended: {message}")),
        }
        self.calls_of_panic().iter().take(CALLS).for_each(|call| text.paragraph(4, &format!("in {call}")));
    }

    /// The indexes of the server that has panicked, and of the one whose message it had just received.
    fn states_at_panic(&self, text: &mut Text) {
        let state_of =
            |node| self.run.events.iter().find(|event| event.kind == Kind::State && event.node == node);
        let Some(own) = state_of(self.node()).filter(|_| self.stuck().is_none()) else { return };

        text.heading(TITLE, "At the end");
        if let Some(sender) = self.received_at_failure().and_then(|(from, _)| state_of(from)) {
            text.event(sender);
        }
        text.event(&Event { time: self.failure.time(), ..own.clone() });
    }

    /// Go's message about a panic, and the stack of the goroutine that had it.
    fn last_words(&self) -> Option<(&str, &str)> {
        let moment = (self.failure.time(), self.node());
        let (.., printed) = self.run.printed.iter().rfind(|(time, node, _)| (*time, *node) == moment)?;
        let mut paragraphs =
            split_at_panic(printed).1.split("\n\n").filter(|paragraph| !paragraph.is_empty());
        paragraphs.next().zip(paragraphs.next())
    }

    fn calls_of_panic(&self) -> Vec<String> {
        self.last_words().map_or(Vec::new(), |(_, stack)| calls(stack))
    }

    fn own_rule(&self) -> Option<&'static OwnRule> {
        let Failure::Broken { name, .. } = self.failure else { return None };
        OWN_RULES.iter().find(|rule| rule.name == *name)
    }

    /// The last departure of each kind that may explain the failure.
    fn departures(&self, subject: Subject) -> Vec<&Event> {
        if let Failure::Departed(event) = self.failure {
            return vec![event];
        }

        let areas: &[&str] = match subject {
            Subject::Node(_) => self.own_rule().map_or(&["log", "apply"], |rule| rule.areas),
            Subject::Term(_) => &["vote", "save"],
            Subject::Index(_) => &["vote", "save", "log"],
            Subject::Recovery => &["vote", "save", "log", "apply"],
        };
        let matters = |event: &&Event| match subject {
            Subject::Node(node) => event.node == node,
            // What other servers do with their votes makes nobody vote twice.
            Subject::Term(_) if self.property() == Some(Property::OneVote) && event.node != self.node() => {
                false
            }
            Subject::Term(term) => event.term + 1 >= term,
            Subject::Index(_) => true,
            Subject::Recovery => self.stuck().is_some_and(|stuck| stuck.may_follow_from(event)),
        };
        let mut names = BTreeSet::new();
        let mut is_new =
            |name: &str| areas.iter().any(|area| name.starts_with(area)) && names.insert(name.to_owned());
        let latest = self
            .run
            .events
            .iter()
            .rev()
            .filter(matters)
            .filter(|event| self.can_do_harm(event, subject))
            .filter(|event| event.departure().is_some_and(&mut is_new));
        let mut shown: Vec<&Event> = latest.take(DEPARTURES).collect();
        shown.reverse();
        shown
    }

    /// Whether a departure can lead to this kind of failure without breaking another rule first.
    fn can_do_harm(&self, departure: &Event, subject: Subject) -> bool {
        let is_about_election = matches!(subject, Subject::Term(_));
        let is_later_restart = |event: &Event| {
            event.kind == Kind::Restart && event.node == departure.node && event.time >= departure.time
        };

        match departure.departure().unwrap_or_default() {
            // A lost vote does harm only by a second one in the same term.
            "vote/vote-erased" | "vote/vote-unrecorded" => is_about_election,
            "vote/old-log" => !is_about_election,
            // What is not saved is lost only in a crash. A commit needs saved entries at once.
            name if name.starts_with("save") => {
                self.property() == Some(Property::DurableCommit)
                    || self.run.events.iter().any(is_later_restart)
            }
            _ => true,
        }
    }

    fn story(&self, subject: Subject) -> Vec<&Event> {
        let events = self.run.events.iter().filter(|event| {
            event.departure().is_none() && !matches!(event.kind, Kind::Goroutines | Kind::State)
        });
        let all: Vec<&Event> = match subject {
            Subject::Recovery => return self.stuck().map_or(Vec::new(), |stuck| stuck.final_states()),
            Subject::Node(node) => {
                return latest_changes(events.filter(|event| event.node == node).collect());
            }
            Subject::Term(term) => {
                let is_in_election =
                    |event: &Event| matches!(event.kind, Kind::Vote | Kind::Leader) && event.term == term;
                events
                    .skip_while(|event| !is_in_election(event))
                    .filter(|event| is_in_election(event) || event.kind == Kind::Restart)
                    .collect()
            }
            Subject::Index(index) => {
                let since = events.skip_while(|event| !event.is_about(index));
                since
                    .filter(|event| {
                        event.is_about(index) || matches!(event.kind, Kind::Leader | Kind::Restart)
                    })
                    .collect()
            }
        };
        // How it began matters as much as how it ended.
        let first = all.iter().take(all.len().saturating_sub(EVENTS).min(2)).copied();
        first.chain(last(all.clone(), EVENTS)).collect()
    }

    fn faults(&self, text: &mut Text) {
        let plan = &self.run.script;
        let begun = |fault: &&Fault| matches!(fault.start, Start::At(at) if at <= self.failure.time());
        let faults: Vec<&Fault> = plan.faults.iter().filter(begun).collect();
        let servers = counted(plan.cluster.voters.into(), "server");
        let title = match faults.len() {
            0 => format!("The run has {servers}, and none crashes or is cut off"),
            count => format!("The run has {servers} and {}", counted(count as u64, "fault")),
        };
        text.heading(
            TITLE,
            &if faults.len() > FAULTS { format!("{title}; these are the last") } else { title },
        );
        for fault in last(faults.clone(), FAULTS) {
            let Start::At(at) = fault.start else { continue };
            let until = end_of(fault)
                .filter(|end| *end <= self.failure.time())
                .map(|end| format!(", until {}", seconds(end)));
            text.hanging(
                &format!("{:>9}  ", seconds(at)),
                11,
                &(describe(&fault.action) + &until.unwrap_or_default()),
            );
        }
        let lost = (self.run.lost > 0).then(|| format!("lost {}", counted(self.run.lost, "message")));
        let late = (self.run.late > 0).then(|| format!("delayed {}", counted(self.run.late, "message")));
        if lost.is_some() || late.is_some() {
            let what = Vec::from_iter(lost.into_iter().chain(late)).join(", and ");
            text.paragraph(2, &format!("The network has {what}."));
        }

        let has_crash = faults.iter().any(|fault| matches!(fault.action, Action::Crash(_)));
        if has_crash && plan.cluster.flush != Distribution::Constant(Duration::ZERO) {
            text.paragraph(
                2,
                "In this run a save takes a moment, and later messages wait for it. A crash in that \
                 moment counts as one before the save.",
            );
        }

        let beyond: BTreeSet<&str> =
            faults.iter().filter_map(|fault| beyond_the_course(&fault.action)).collect();
        if !beyond.is_empty() {
            let what = Vec::from_iter(beyond).join(", and ");
            text.paragraph(2, &format!("Beyond the course's network: this run has {what}. Real networks do that; the course's tests don't."));
        }
    }

    fn prints(&self, subject: Subject, text: &mut Text) {
        let lines = printed_lines(self.run)
            .filter(|(_, node, _)| !matches!(subject, Subject::Node(own) if own != *node));
        let lines = last(lines.collect(), PRINTS);
        if !lines.is_empty() {
            text.heading(TITLE, "The last lines that your code printed");
        }
        for (time, node, line) in lines {
            text.timed(time, node, &format!("{line:.LONGEST_PRINT$}"));
        }
    }
}

/// What has gone wrong if one of Squall's rules is broken.
const fn harm(property: Property) -> &'static str {
    match property {
        Property::ElectionSafety => "two leaders",
        Property::OneVote => "two votes",
        Property::LogMatching => "logs don't match",
        Property::CommittedChain => "different commands applied",
        Property::LeaderCompleteness => "a leader lacks a committed entry",
        Property::DurableCommit => "commit without a majority",
        Property::SoundImplementation => "a server ends",
        other => other.name(),
    }
}

/// A message of Squall's checkers about a server, as a sentence in the lab's terms.
fn sentence(message: &str, server: &str) -> String {
    let message = in_lab_terms(message);
    if let Some(rest) = message.strip_prefix("entry") {
        return format!("Entry{rest}")
            .replace("durable on", "stored on")
            .replace("a quorum needs", "a majority is");
    }

    // The checkers take it for a vote that a server becomes leader.
    let own_vote = format!("{server} voted for {server} in term");
    message.replacen(&own_vote, &format!("{server} became leader of term"), 1).replacen(
        &format!("in which it had voted for {server}"),
        "in which it had been leader",
        1,
    )
}

/// The last events of a server, and before them the last of each kind that has set one of its indexes.
fn latest_changes(events: Vec<&Event>) -> Vec<&Event> {
    let recent = events.len().saturating_sub(EVENTS / 2);
    let setters = [Kind::Log, Kind::Commit, Kind::Apply, Kind::Install, Kind::Restart]
        .map(|kind| events.iter().rposition(|event| event.kind == kind));

    let is_shown = |(place, _): &(usize, &Event)| *place >= recent || setters.contains(&Some(*place));
    events.into_iter().enumerate().filter(is_shown).map(|(_, event)| event).collect()
}

fn last<T>(mut all: Vec<T>, most: usize) -> Vec<T> {
    all.split_off(all.len().saturating_sub(most))
}

/// A scripted fault in words.
fn describe(action: &Action) -> String {
    let named = |target: &Target| match target {
        Target::Node(node) => server(*node),
        Target::Nodes(nodes) => servers(nodes.iter()),
        Target::Rest => "the others".to_owned(),
        _ => "some servers".to_owned(),
    };
    match action {
        Action::Crash(target) => format!("crash of {}", named(target)),
        Action::Partition(Shape::Isolate(target)) => format!("{} cut off", named(target)),
        Action::Partition(Shape::Groups(groups)) => {
            let group = |group: &Vec<Target>| Vec::from_iter(group.iter().map(named)).join(", ");
            format!("partition into {}", Vec::from_iter(groups.iter().map(group)).join(" | "))
        }
        Action::Partition(Shape::Cut(edges)) => {
            let links = edges.iter().map(|edge| {
                format!("{}{}{}", named(&edge.from), if edge.one_way { ">" } else { "-" }, named(&edge.to))
            });
            format!("links cut: {}", Vec::from_iter(links).join(" "))
        }
        Action::Delay { .. } => "all messages delayed".to_owned(),
        other => other.kind().noun().to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_is_not_said_to_have_voted() {
        let told = |message| sentence(message, "S1");
        assert_eq!(
            told("n2 voted for n2 in term 3, in which it had voted for n1"),
            "S1 became leader of term 3, in which it had voted for S0"
        );
        assert_eq!(
            told("n2 voted for n1 in term 3, in which it had voted for n2"),
            "S1 voted for S0 in term 3, in which it had been leader"
        );
    }
}
