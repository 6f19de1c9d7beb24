//! The end of a test: warnings, missed demands, the last lines that say it all, and the same as JSON.

use super::course::{Bug, Prospect};
use super::event::{Event, Kind, function_of, parts_of};
use super::hunt::{FEWEST_REACHING, FEWEST_RUNS, Hunted, Recurring, goal};
use super::limits::Missed;
use super::parts::name_of;
use super::text::{BAD, GOOD, ODD, TITLE, Text, without_colours};
use anstyle::Style;
use serde_json::{Value, json};
use squall_judges::RunVerdict;
use squall_judges::format::counted;
use squall_system::lab::Part;

/// What has become of a part.
pub(super) struct Outcome {
    pub(super) name: &'static str,
    pub(super) result: PartResult,
    /// The same for people.
    pub(super) text: String,
    pub(super) runs: u64,
}

/// Whether a part has passed its test.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PartResult {
    Holds,
    Fails,
    /// Nothing failed with the few seeds that the user has chosen.
    Sampled,
    /// Nothing failed, but the runs show too little.
    Undecided,
    NotTested,
}

impl Outcome {
    /// A part that was left out for this reason.
    pub(super) fn not_tested(part: Part, why: &str) -> Self {
        Self { name: name_of(part), result: PartResult::NotTested, text: why.into(), runs: 0 }
    }

    /// The outcome of a part whose seeds have been tried. `missed` counts the course's limits that the
    /// solution has exceeded, such as that on RPCs.
    pub(super) fn of_hunt(part: Part, hunted: &Hunted, missed: u64) -> Self {
        let runs = counted(hunted.runs, "run");

        // A part holds only if nothing was wrong in enough runs, and enough of them put it to the test.
        let (result, text) = match &hunted.failing_seed {
            Some(failing) => (PartResult::Fails, format!("FAILS with seed {}", failing.seed)),
            None if missed > 0 => (
                PartResult::Fails,
                format!("MISSES {} of the course; no other failure in {runs}", counted(missed, "demand")),
            ),
            None if hunted.runs < FEWEST_RUNS => {
                (PartResult::Sampled, format!("no failure in {runs}, too few to hold"))
            }
            None if hunted.reaching < FEWEST_REACHING => (
                PartResult::Undecided,
                format!("no verdict: {} of {runs} had {}", hunted.reaching, goal(part)),
            ),
            None => (PartResult::Holds, format!("holds in {runs}")),
        };

        Self { name: name_of(part), result, text, runs: hunted.runs }
    }

    /// The colour of its line.
    pub(super) const fn style(&self) -> Style {
        match self.result {
            PartResult::Holds => GOOD,
            PartResult::Fails => BAD,
            _ => ODD,
        }
    }

    fn json(&self) -> Value {
        let result = match self.result {
            PartResult::Holds => "holds",
            PartResult::Fails => "fails",
            PartResult::Sampled | PartResult::Undecided => "no verdict",
            PartResult::NotTested => "not tested",
        };
        json!({ "part": self.name, "result": result, "text": self.text, "runs": self.runs })
    }
}

/// Something that is wrong with a solution, and the way back to it.
pub(super) struct Problem {
    pub(super) part: &'static str,
    pub(super) seed: u64,
    pub(super) title: String,
    /// The function that is most likely at fault, as in `ticker (raft.go:12)`.
    pub(super) suspect: Option<String>,
    /// The lines of source that show what it did.
    pub(super) source: Vec<String>,
    /// Its bug, if the course's tests are to be played for it.
    pub(super) bug: Option<Bug>,
    /// What those tests make of it, once they are played.
    pub(super) prospect: Option<Prospect>,
    /// Its report.
    pub(super) report: Text,
    pub(super) attachments: Vec<Attachment>,
    /// The command that repeats it.
    pub(super) command: String,
}

/// A file about a problem.
pub(super) struct Attachment {
    /// What it is: `page` or `prints`.
    pub(super) label: &'static str,
    /// Its path, or why it could not be written.
    pub(super) path: Result<String, String>,
}

impl Problem {
    /// A problem with this seed that has no title yet.
    pub(super) fn new(part: Part, seed: u64, report: Text, command: String) -> Self {
        let part = name_of(part);
        Self {
            part,
            seed,
            title: String::new(),
            suspect: None,
            source: Vec::new(),
            bug: None,
            prospect: None,
            report,
            attachments: Vec::new(),
            command,
        }
    }

    /// A departure from the paper in runs that did not fail. Its first example is added to `report`.
    pub(super) fn of_warning(warning: &Recurring<Event>, mut report: Text, command: String) -> Self {
        let Recurring { example, part, seed, runs, .. } = warning;
        let rule = if let Kind::Departure { rule, .. } = &example.kind { rule.as_str() } else { "" };

        let runs = counted(*runs, "run");
        report.indented(&format!("{rule} In {runs}, first in `{}` with seed {seed}:", name_of(*part)));
        report.event(example);

        Self { title: rule.to_owned(), suspect: example.place(), ..Self::new(*part, *seed, report, command) }
    }

    /// A demand of the course that was missed. What happened is added to `report`.
    pub(super) fn of_missed(missed: &Recurring<Missed>, mut report: Text, command: String) -> Self {
        let Missed { title, test, text, place, .. } = &missed.example;
        report.heading(BAD, &format!("A demand of the course, not of Raft: {title}"));
        report.indented(&format!("{text} The course's test `{test}` has this demand."));

        Self {
            title: (*title).into(),
            suspect: place.clone(),
            ..Self::new(missed.part, missed.seed, report, command)
        }
    }

    /// Writes its report, and sums it up with its suspect.
    fn write_as_worst(&self, text: &mut Text) {
        text.lines += &self.report.lines;
        text.heading(BAD, &format!("The part `{}` fails: {}", self.part, self.title));
        if let Some(suspect) = &self.suspect {
            text.whole(&format!("look first at: {suspect}"));
        }
        for line in &self.source {
            text.paragraph(4, line);
        }
        self.write_references(text, 0);
    }

    fn write_as_lesser(&self, text: &mut Text) {
        text.lines += &self.report.lines;
        self.write_references(text, 2);
    }

    /// Lists its files, and the command that repeats it.
    fn write_references(&self, text: &mut Text, indent: usize) {
        let blanks = " ".repeat(indent);
        for Attachment { label, path } in &self.attachments {
            match path {
                Ok(path) => text.whole(&format!("{blanks}{label}: {path}")),
                Err(why) => text.paragraph(indent, &format!("{label}: {why}; choose a folder with --out")),
            }
        }
        text.whole(&format!("{blanks}repeat: {}", self.command));
    }

    /// The path of the file with this label, if it was written.
    fn path_of(&self, label: &str) -> Option<&str> {
        let attachment = self.attachments.iter().find(|attachment| attachment.label == label)?;
        attachment.path.as_deref().ok()
    }

    fn json(&self) -> Value {
        json!({
            "part": self.part,
            "seed": self.seed.to_string(),
            "title": self.title,
            "suspect": self.suspect.as_deref().and_then(place_as_json),
            "course": self.prospect.as_ref().map(|Prospect { test, runs, failed, .. }| {
                json!({ "test": test, "runs": runs, "failed": failed })
            }),
            "report": without_colours(self.report.lines.trim()),
            "page": self.path_of("page"),
            "prints": self.path_of("prints"),
            "command": self.command,
        })
    }
}

/// Function, file and line of a place such as `ticker (raft.go:12)`.
fn place_as_json(place: &str) -> Option<Value> {
    let (function, file, line) = parts_of(place)?;
    Some(json!({ "function": function, "file": file, "line": line }))
}

/// All results of a test.
pub(super) struct Conclusion {
    pub(super) parts: Vec<Outcome>,
    /// The failing run, with its verdict.
    pub(super) failure: Option<(Problem, RunVerdict)>,
    pub(super) missed: Vec<Problem>,
    pub(super) warnings: Vec<Problem>,
}

impl Conclusion {
    /// The verdict of the whole test: the worst that any part has shown.
    pub(super) fn verdict(&self) -> RunVerdict {
        match &self.failure {
            Some((_, verdict)) => *verdict,
            None if !self.missed.is_empty() => RunVerdict::Expectation,
            None if self.last(PartResult::Undecided).is_some() => RunVerdict::Undecided,
            None if self.parts.iter().all(|part| part.result == PartResult::NotTested) => RunVerdict::Vacuous,
            None => RunVerdict::Pass,
        }
    }

    /// The report. The worst problem comes first: the failure, or else the first demand that was missed.
    pub(super) fn write(&self, text: &mut Text) {
        let mut failing = self.failure.iter().map(|(problem, _)| problem).chain(&self.missed);
        let worst = failing.next();
        if let Some(worst) = worst {
            worst.write_as_worst(text);
        }

        // Lesser problems often share the cause of a failure, and must not push it off the screen.
        if self.failure.is_some() {
            let lesser: Vec<&Problem> = failing.chain(&self.warnings).collect();
            if !lesser.is_empty() {
                text.heading(TITLE, "Also seen, and reported in full once the failure is fixed");
            }
            for Problem { title, suspect, .. } in lesser {
                let place =
                    suspect.as_deref().map_or(String::new(), |place| format!("{}: ", function_of(place)));
                text.hanging("  ", 4, &format!("{place}{title}"));
            }
            return;
        }

        for missed in failing {
            missed.write_as_lesser(text);
        }
        if !self.warnings.is_empty() {
            text.heading(TITLE, "Warnings: departures from the paper in runs that did not fail");
        }
        for warning in &self.warnings {
            warning.write_as_lesser(text);
        }
        if worst.is_none() {
            text.lines.push('\n');
            text.paragraph(0, &self.without_failure());
        }
    }

    /// The last line of a test in which no part has failed. It claims no more than the weakest part shows.
    fn without_failure(&self) -> String {
        if let Some(Outcome { name, .. }) = self.last(PartResult::Undecided) {
            format!(
                "No verdict on the part `{name}`: nothing failed, but fewer than {FEWEST_REACHING} runs \
                 reached what it is about."
            )
        } else if self.last(PartResult::Sampled).is_some() {
            format!(
                "No failure with these seeds. A part holds only after {FEWEST_RUNS} runs: test it without \
                 seeds."
            )
        } else if let Some(Outcome { name, .. }) = self.last(PartResult::Holds) {
            format!("No failure up to the part `{name}`. A longer test finds more: --for 10m")
        } else {
            "Nothing was tested.".into()
        }
    }

    /// The last part with this result.
    fn last(&self, result: PartResult) -> Option<&Outcome> {
        self.parts.iter().rfind(|part| part.result == result)
    }

    pub(super) fn json(&self) -> Value {
        let all = |problems: &[Problem]| Vec::from_iter(problems.iter().map(Problem::json));
        json!({
            "verdict": self.verdict(),
            "parts": Vec::from_iter(self.parts.iter().map(Outcome::json)),
            "failure": self.failure.as_ref().map(|(problem, _)| problem.json()),
            "missed": all(&self.missed),
            "warnings": all(&self.warnings),
        })
    }
}
