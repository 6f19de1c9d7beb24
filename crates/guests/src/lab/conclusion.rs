//! The end of a test: warnings, missed demands, the last lines that say it all, and the same as JSON.

use super::event::{Event, Kind};
use super::hunt::{FEWEST_REACHING, FEWEST_RUNS, Hunted, Recurring, goal};
use super::limits::Missed;
use super::text::{BAD, GOOD, ODD, TITLE, Text, without_colours};
use anstyle::Style;
use serde_json::{Value, json};
use squall::cli::lab::Part;
use squall::report::RunVerdict;
use squall::report::format::counted;

/// What has become of a part.
pub(super) struct Outcome {
    pub(super) name: &'static str,
    pub(super) result: Standing,
    /// The same for people.
    pub(super) text: String,
    pub(super) runs: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Standing {
    Holds,
    Fails,
    /// Nothing failed with the few seeds that the user has chosen.
    Sampled,
    /// Nothing failed, but the runs show too little.
    Undecided,
    NotTested,
}

impl Outcome {
    pub(super) fn not_tested(name: &'static str, why: &str) -> Self {
        Self { name, result: Standing::NotTested, text: why.into(), runs: 0 }
    }

    /// `missed` is the number of the course's demands that the part has missed.
    pub(super) fn of_hunt(part: Part, name: &'static str, hunted: &Hunted, missed: u64) -> Self {
        let runs = counted(hunted.runs, "run");
        let (result, text) = match &hunted.finding {
            Some((seed, _)) => (Standing::Fails, format!("FAILS with seed {seed}")),
            None if missed > 0 => (
                Standing::Fails,
                format!("MISSES {} of the course; no other failure in {runs}", counted(missed, "demand")),
            ),
            None if hunted.runs < FEWEST_RUNS => {
                (Standing::Sampled, format!("no failure in {runs}, too few to hold"))
            }
            None if hunted.reaching < FEWEST_REACHING => {
                (Standing::Undecided, format!("no verdict: {} of {runs} had {}", hunted.reaching, goal(part)))
            }
            None => (Standing::Holds, format!("holds in {runs}")),
        };
        Self { name, result, text, runs: hunted.runs }
    }

    pub(super) const fn style(&self) -> Style {
        match self.result {
            Standing::Holds => GOOD,
            Standing::Fails => BAD,
            _ => ODD,
        }
    }

    fn json(&self) -> Value {
        let result = match self.result {
            Standing::Holds => "holds",
            Standing::Fails => "fails",
            Standing::Sampled | Standing::Undecided => "no verdict",
            Standing::NotTested => "not tested",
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
    /// Its report.
    pub(super) report: Text,
    /// The files about it, each with what it is; or why it could not be written.
    pub(super) files: Vec<(&'static str, Result<String, String>)>,
    pub(super) command: String,
}

impl Problem {
    pub(super) fn of_warning(warning: &Recurring<Event>, mut report: Text, command: String) -> Self {
        let Recurring { example, part, seed, runs, .. } = warning;
        let rule = if let Kind::Departure { rule, .. } = &example.kind { rule.as_str() } else { "" };
        report.paragraph(
            2,
            &format!("{rule} In {}, first in `{part}` with seed {seed}:", counted(*runs, "run")),
        );
        report.event(example);

        let (title, suspect) = (rule.to_owned(), example.place());
        Self { part, seed: *seed, title, suspect, report, files: Vec::new(), command }
    }

    pub(super) fn of_missed(missed: &Recurring<Missed>, mut report: Text, command: String) -> Self {
        let Recurring { example: Missed { title, test, text, place, .. }, part, seed, .. } = missed;
        report.heading(BAD, &format!("A demand of the course, not of Raft: {title}"));
        report.paragraph(2, &format!("{text} The course's test `{test}` has this demand."));

        Self {
            part,
            seed: *seed,
            title: (*title).into(),
            suspect: place.clone(),
            report,
            files: Vec::new(),
            command,
        }
    }

    fn write_files(&self, text: &mut Text, indent: usize) {
        for (what, file) in &self.files {
            match file {
                Ok(file) => text.whole(&format!("{:indent$}{what}: {file}", "")),
                Err(why) => text.paragraph(indent, &format!("{what}: {why}; choose a folder with --out")),
            }
        }
    }

    fn json(&self) -> Value {
        let file = |wanted: &str| {
            self.files.iter().find(|(what, _)| *what == wanted).and_then(|(_, file)| file.as_ref().ok())
        };
        json!({
            "part": self.part,
            "seed": self.seed.to_string(),
            "title": self.title,
            "suspect": self.suspect.as_deref().and_then(place_as_json),
            "report": without_colours(self.report.lines.trim()),
            "page": file("page"),
            "prints": file("prints"),
            "command": self.command,
        })
    }
}

/// Function, file and line of a place such as `ticker (raft.go:12)`.
fn place_as_json(place: &str) -> Option<Value> {
    let (function, rest) = place.split_once(" (")?;
    let (file, line) = rest.split_once(')')?.0.rsplit_once(':')?;
    Some(json!({ "function": function, "file": file, "line": line.parse::<u64>().ok()? }))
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
    pub(super) fn verdict(&self) -> RunVerdict {
        match &self.failure {
            Some((_, verdict)) => *verdict,
            None if !self.missed.is_empty() => RunVerdict::Expectation,
            None if self.last(Standing::Undecided).is_some() => RunVerdict::Undecided,
            None if self.parts.iter().all(|part| part.result == Standing::NotTested) => RunVerdict::Vacuous,
            None => RunVerdict::Pass,
        }
    }

    /// The report. What matters most comes last, where a terminal shows it.
    pub(super) fn write(&self, text: &mut Text) {
        if !self.warnings.is_empty() {
            text.heading(TITLE, "Warnings: departures from the paper in runs that did not fail");
        }

        // The worst problem is the failure, or else the first demand that was missed.
        let mut failing = self.failure.iter().map(|(problem, _)| problem).chain(&self.missed);
        let worst = failing.next();
        for problem in self.warnings.iter().chain(failing) {
            text.lines += &problem.report.lines;
            problem.write_files(text, 2);
            text.whole(&format!("  repeat: {}", problem.command));
        }

        let Some(worst) = worst else {
            text.lines.push('\n');
            return text.paragraph(0, &self.without_failure());
        };
        text.lines += &worst.report.lines;
        text.heading(BAD, &format!("The part `{}` fails: {}", worst.part, worst.title));
        if let Some(suspect) = &worst.suspect {
            text.whole(&format!("look first at: {suspect}"));
        }
        worst.write_files(text, 0);
        text.whole(&format!("repeat: {}", worst.command));
    }

    fn without_failure(&self) -> String {
        if let Some(Outcome { name, .. }) = self.last(Standing::Undecided) {
            format!(
                "No verdict on the part `{name}`: nothing failed, but fewer than {FEWEST_REACHING} runs reached \
                 what it is about."
            )
        } else if self.last(Standing::Sampled).is_some() {
            format!(
                "No failure with these seeds. A part holds only after {FEWEST_RUNS} runs: test it without seeds."
            )
        } else if let Some(Outcome { name, .. }) = self.last(Standing::Holds) {
            format!("No failure up to the part `{name}`. A longer test finds more: --for 10m")
        } else {
            "Nothing was tested.".into()
        }
    }

    fn last(&self, result: Standing) -> Option<&Outcome> {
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
