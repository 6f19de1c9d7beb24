//! The head of the report: which solution is tested, and what Squall can see of its state.

use super::Lab;
use super::fields::FIELDS;
use super::survey::Absence;
use squall_system::lab::{Part, Trouble};

/// What can't be judged without the log.
const LOG_RULES: &str =
    "log matching, leader completeness, commit by a majority, and what a restart keeps of the log";

impl Lab<'_> {
    /// Prints the head of the report.
    pub(super) fn introduce(&self) -> Result<(), Trouble> {
        let mut text = self.text();

        // The files of these two years are alike.
        let year = match self.solution.year.0 {
            2023 => "2023 or 2024".to_owned(),
            year => year.to_string(),
        };
        text.paragraph(0, &format!("{}: the lab of {year}", self.solution.folder.display()));

        let found = self.found_fields();
        if !found.is_empty() {
            let head = "Fields: ";
            text.hanging(head, head.len(), &format!("{} (--field corrects them)", found.join(" ")));
        }
        for line in self.unread_state().into_iter().chain(self.unread_calls()) {
            text.hanging("", 2, &line);
        }

        // The user's environment may change how the solution behaves.
        if !self.survey.variables.is_empty() {
            text.paragraph(0, &format!("Your code gets {}.", self.survey.variables.join(" ")));
        }
        self.terminal.print(&(text.lines + "\n"))
    }

    /// The fields that are read, each as `--field` would name it.
    fn found_fields(&self) -> Vec<String> {
        let mut found = Vec::new();
        for what in FIELDS {
            if let Some(field) = self.survey.field(what) {
                found.push(format!("{what}={field}"));
            }
        }
        found
    }

    /// A line for each field that the test needs and does not read: why, what is lost, and the remedy.
    fn unread_state(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for what in FIELDS {
            let Need { first_part, loss } = need(what);
            let is_part_tested = self.testable_parts().any(|part| part >= first_part);

            // The line on the log covers its base.
            let is_covered = what == "base" && self.survey.field("log").is_none();
            let is_needed = is_part_tested && !is_covered;

            match self.survey.absence(what) {
                Some(Absence::Unobserved) => return vec![self.unobserved()],
                Some(Absence::Hidden) if is_needed => {
                    lines.push(format!("Not read: {what}, because of --field {what}=none. {loss}"));
                }
                Some(Absence::NotFound { why, unless }) if is_needed => {
                    let remedy = match unless {
                        Some(unless) => format!("Squall can read it if {unless}."),
                        None => format!("If you have such a field, name it with --field {what}=FIELD."),
                    };
                    lines.push(format!("Not found: {what}, since {why}. {loss} {remedy}"));
                }
                _ => {}
            }
        }
        lines
    }

    /// The line for a solution that has shown nothing of its state.
    fn unobserved(&self) -> String {
        let named = if self.survey.named.is_empty() { "" } else { ", and --field is not used" };
        format!(
            "Not found: any field, since Make or GetState panics or does not return. Reports can't show \
             your state{named} until that is fixed."
        )
    }

    /// A line for each RPC whose handler can't be judged.
    fn unread_calls(&self) -> impl Iterator<Item = String> {
        self.survey.unread_calls().map(|(method, fields)| {
            format!(
                "Not found in the RPC {method}: {fields}. Reports name fewer causes in its handler. Squall \
                 can read such a field if it has the name and the meaning that figure 2 gives it."
            )
        })
    }
}

/// A sentence on what is lost without one of [`FIELDS`].
pub(super) fn loss_without(what: &str) -> String {
    need(what).loss
}

/// What one of [`FIELDS`] is needed for.
struct Need {
    /// The first part that needs it.
    first_part: Part,
    /// A sentence on what is lost without it.
    loss: String,
}

/// The need for one of [`FIELDS`].
fn need(what: &str) -> Need {
    let from = |first_part, loss: &str| Need { first_part, loss: loss.to_owned() };
    match what {
        "term" => from(Part::Elections, "Squall can't judge your handlers, nor read your log."),
        "vote" => from(Part::Elections, "Reports can't show where a vote was lost or not saved."),
        "log" => from(Part::Log, &format!("So your log is a black box. Not observable: {LOG_RULES}.")),
        "base" => from(
            Part::Snapshots,
            &format!("In the part `snapshots` your log is a black box. Not observable: {LOG_RULES}."),
        ),
        "commit" => from(Part::Log, "Reports can't show where an entry was committed."),
        _ => unreachable!("{what} is not one of the fields"),
    }
}
