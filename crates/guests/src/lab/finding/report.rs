//! Writes the report on a failing run, section by section.
//!
//! A *departure* is a step in which a server does not follow the paper. The *story* is the few events that
//! led to the failure. Both are chosen in the modules of these names.

use super::{Finding, Subject, faults, last};
use crate::lab::event::{Event, Kind};
use crate::lab::limits::{Flood, flood_before};
use crate::lab::prints::printed_lines;
use crate::lab::run::{Failure, Received};
use crate::lab::text::{BAD, TITLE, Text, seconds, server};
use squall_core::check::Property;
use squall_core::trace::{Body, Record};

/// Maximum number of printed lines in a report. The last ones are shown.
const MOST_PRINTS: usize = 12;

/// Maximum number of characters of a printed line in a report.
const LONGEST_PRINT: usize = 200;

/// Maximum number of calls of a panic in a report. The innermost are shown.
const MOST_CALLS: usize = 5;

impl Finding<'_> {
    /// Writes the whole report.
    pub(in crate::lab) fn write(&self, text: &mut Text) {
        text.heading(BAD, &format!("Failure at {}: {}", seconds(self.failure.time()), self.title()));

        if self.failure.is_overwork() {
            // No rule of Raft is broken, so no departure or event explains this.
            self.write_overwork(text);
        } else {
            if let Failure::Broken { demand, message, record, .. } = self.failure {
                self.write_broken_rule(demand, message, record, text);
            }
            if let Some(stuck) = self.stuck() {
                stuck.write(text);
            }

            let departures = self.departures();
            self.write_departures(&departures, text);
            self.write_story(&departures, text);
            self.write_states_at_panic(text);
        }

        faults::write(self.run, self.failure.time(), text);
        self.write_prints(text);
    }

    /// Says that Squall has ended a server for its work, and what that work may have been.
    fn write_overwork(&self, text: &mut Text) {
        let name = server(self.node());
        text.indented(&format!(
            "{name} computed so much that Squall ended it. That is a limit of Squall, not a rule of Raft. \
             The usual causes are an endless loop and a flood of RPCs."
        ));

        if let Some(Flood { rpcs, place }) = flood_before(self.run, self.failure.time()) {
            text.indented(&format!(
                "The servers sent {rpcs} RPCs in the last second, most of them in {place}."
            ));
        }
        if let Some(Received { from, message, .. }) = self.received_at_failure() {
            text.indented(&format!("{name} had just received from {}: {message}", server(*from)));
        }
    }

    /// Says what the server did, and which rule that breaks. `demand` and `message` are the checker's words
    /// for the rule and for its violation.
    fn write_broken_rule(&self, demand: &str, message: &str, record: &Record, text: &mut Text) {
        // The checker would speak of a second vote, which hides the actual mistake.
        if let Some(term) = self.term_kept_in_office() {
            let name = server(self.node());
            text.indented(&format!(
                "{name} acts as leader of term {term}, in which it votes for another server."
            ));
            text.indented("Broken rule: Figure 2: a server leads only a term in which it was elected.");
            return;
        }

        self.write_violation(message, record, text);

        // For a panic or a wrongly applied entry, only the last RPC may show what the server was doing.
        let may_lack_story =
            matches!(self.property(), Some(Property::SoundImplementation | Property::CommittedChain));
        if may_lack_story && let Some(Received { from, message, .. }) = self.received_at_failure() {
            text.indented(&format!("It had just received from {}: {message}", server(*from)));
        }

        // A student knows the rules by the paper's words.
        let rule_in_paper = self.property().and_then(squall_page::lab::rule);
        text.indented(&format!("Broken rule: {}", rule_in_paper.map_or(demand, |rule| rule.about)));

        self.write_code_in_charge(text);
        for goroutines in self.goroutines() {
            text.event(goroutines);
        }
    }

    /// Says what the server did at this record. Some of the checkers' messages get plainer words.
    fn write_violation(&self, message: &str, record: &Record, text: &mut Text) {
        let name = server(self.node());
        match (self.property(), record.body) {
            (Some(Property::SoundImplementation), Body::Panicked { message }) => {
                self.write_end(message, text)
            }
            (Some(Property::CommittedChain), Body::Committed { index, .. } | Body::Applied { index, .. }) => {
                text.indented(&format!(
                    "{name} applied other entries up to index {index} than a server before it."
                ));
            }
            _ => text.indented(&format!("{message}.")),
        }
    }

    /// Says why a server has ended: by Go's message with the solution's calls, or else by Squall's `reason`.
    fn write_end(&self, reason: &str, text: &mut Text) {
        let name = server(self.node());
        let Some(panic) = self.panic() else {
            text.indented(&format!("{name} ended: {reason}"));
            return;
        };

        text.indented(&format!("{name} ended with {}", panic.message));
        for call in panic.calls.iter().take(MOST_CALLS) {
            text.paragraph(4, &format!("in {call}"));
        }
    }

    /// Says where the solution sends on `applyCh` or saves its state, if the failure is about that.
    fn write_code_in_charge(&self, text: &mut Text) {
        let places = &self.solution.places;
        if self.is_about_apply_ch() && !places.apply_sends.is_empty() {
            text.indented(&format!("Your code sends on applyCh in {}.", places.apply_sends.join(", ")));
        }

        if let Some(restart) = self.restart_before_apply() {
            text.indented(&format!(
                "Its service had got nothing since the restart at {}, so look at its last save, and at what \
                 Make restores.",
                seconds(restart.time)
            ));
        }
        if self.is_about_saves() && !places.persistence.is_empty() {
            text.indented(&format!(
                "Your code saves and reads its state in {}.",
                places.persistence.join(", ")
            ));
        }
    }

    /// Lists the departures, each with its rule and the lines that may have set the field in question.
    fn write_departures(&self, departures: &[&Event], text: &mut Text) {
        // A departure that is itself the failure already has a heading.
        if !departures.is_empty() && !matches!(self.failure, Failure::Departed(_)) {
            text.heading(TITLE, "Before that, your code departed from the paper");
        }

        for departure in departures {
            if let Kind::Departure { rule, .. } = &departure.kind {
                text.indented(rule);
            }
            text.event(departure);
            if let Some(assignments) = self.assignments_behind(departure) {
                let places = assignments.places.join(", ");
                text.detail(&format!("from there, {} is set in {places}", assignments.field));
            }
        }
    }

    /// Lists the events of the story, below these departures.
    fn write_story(&self, departures: &[&Event], text: &mut Text) {
        let story = self.story();
        if !story.is_empty() {
            let title = if self.subject() == Subject::Recovery { "At the end" } else { "What led there" };
            text.heading(TITLE, title);
        }

        for event in story {
            // A departure in the same step has shown the RPC already. A restart has other details.
            let is_in_shown_step =
                departures.iter().any(|shown| shown.time == event.time && shown.node == event.node);
            if is_in_shown_step && event.kind != Kind::Restart {
                text.timed(event.time, event.node, &event.text);
            } else {
                text.event(event);
            }
        }
    }

    /// Shows the indexes of the server that has panicked, and of the one whose message it had just received.
    fn write_states_at_panic(&self, text: &mut Text) {
        // The story of a stall has the states already.
        if self.stuck().is_some() {
            return;
        }
        let state_of =
            |node| self.run.events.iter().find(|event| event.kind == Kind::State && event.node == node);
        let Some(own_state) = state_of(self.node()) else { return };

        text.heading(TITLE, "At the end");
        if let Some(received) = self.received_at_failure()
            && let Some(state_of_sender) = state_of(received.from)
        {
            text.event(state_of_sender);
        }

        // The server printed its state when that last changed, and still had it at the panic.
        text.event(&Event { time: self.failure.time(), ..own_state.clone() });
    }

    /// Shows the last lines that the solution printed; of one server only, if the failure is about one.
    fn write_prints(&self, text: &mut Text) {
        let mut lines = printed_lines(self.run);
        if let Subject::Node(node) = self.subject() {
            lines.retain(|line| line.node == node);
        }

        if !lines.is_empty() {
            text.heading(TITLE, "The last lines that your code printed");
        }
        for line in last(&lines, MOST_PRINTS) {
            text.timed(line.time, line.node, &format!("{:.LONGEST_PRINT$}", line.text));
        }
    }
}
