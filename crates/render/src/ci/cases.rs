//! Test cases for CI: as JUnit XML, and as a job's summary on GitHub.

use super::annotations::Annotations;
use super::junit;
use crate::batch::NotRun;
use crate::markdown::{cell, code, literal, prose};
use serde::Serialize;
use squall_core::plan::Implementation;
use squall_experiment::batch::Figures;
use squall_judges::format::counted;
use squall_judges::{RunVerdict, with_other};
use squall_report::Interruption;
use squall_system::files;
use squall_system::files::{create_folder, write_file};
use std::path::Path;
use std::time::Duration;

/// Number of seeds named in a case that failed with many.
const SEEDS: usize = 10;

/// A test case: a scenario, or a way of failing.
#[derive(Debug)]
pub(super) struct Case {
    pub(super) name: String,
    pub(super) file: String,
    pub(super) runs: u64,
    /// Wall time of its runs, summed over threads.
    pub(super) time: Duration,
    pub(super) failure: Option<Broken>,
    /// Why it neither passed nor failed, if so.
    pub(super) skipped: Option<String>,
}

/// How a case failed.
#[derive(Debug)]
pub struct Broken {
    pub(super) kind: String,
    pub(super) message: String,
    /// The whole error, if the message is only its first line.
    details: Option<String>,
    /// How many runs failed.
    runs: u64,
    /// The commands that make some of them again.
    replays: Vec<String>,
}

impl Broken {
    /// A failure without runs to repeat.
    pub fn new(kind: impl ToString, message: String) -> Self {
        Self { kind: kind.to_string(), message, details: None, runs: 0, replays: Vec::new() }
    }

    /// The same failure, seen in this many runs, with the command that repeats one of them.
    pub fn with_replay(self, runs: u64, replay: String) -> Self {
        Self { runs, replays: vec![replay], ..self }
    }

    /// The failure's details, one on each line.
    pub(super) fn text(&self) -> String {
        let mut lines = vec![self.details.as_ref().unwrap_or(&self.message).clone()];
        lines.extend(self.replays.iter().map(|replay| format!("replay: {replay}")));
        if let Some(more) = self.runs.checked_sub(self.replays.len() as u64).filter(|more| *more > 0) {
            lines.push(format!("and {} more", counted(more, "run")));
        }
        lines.push(format!("with squall {}", env!("CARGO_PKG_VERSION")));
        lines.join("\n")
    }
}

/// An input that can't be run: a file that is missing or invalid, or a pattern without a match.
#[derive(Debug, Serialize)]
pub struct Invalid {
    /// The file or pattern, as in the command.
    pub file: String,
    /// The error as it is printed, without colour.
    pub error: String,
    /// The error in one line.
    #[serde(skip)]
    pub headline: String,
}

/// The test cases of one command.
#[derive(Debug, Default)]
pub struct Cases(Vec<Case>);

impl Cases {
    /// Adds a case of this many runs, which passed if it has no `failure`.
    pub fn push(&mut self, name: String, file: &str, runs: u64, time: Duration, failure: Option<Broken>) {
        self.0.push(Case { name, file: file.to_owned(), runs, time, failure, skipped: None });
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds a run of a scenario that took this wall time. Runs of one file are one case.
    pub fn add(&mut self, file: &str, run: &Figures, time: Duration) {
        if self.0.last().is_none_or(|last| last.file != file) {
            let name = format!("{}{}", run.scenario, with_other(run.implementation));
            self.push(name, file, 0, Duration::ZERO, None);
        }
        let Some(case) = self.0.last_mut() else { return };
        case.runs += 1;
        case.time += time;
        if !run.failed() {
            return;
        }

        let reason = run.reason.as_deref().map_or(String::new(), |reason| format!(": {reason}"));
        let message = format!("seed {}: {}{reason}", run.seed, run.verdict);
        let broken = case.failure.get_or_insert(Broken::new(run.verdict, message.clone()));

        // A missed expectation may be allowed, so it must not hide a graver failure.
        let is_graver =
            run.verdict > RunVerdict::Expectation && broken.kind == RunVerdict::Expectation.to_string();
        if is_graver {
            (broken.kind, broken.message) = (run.verdict.to_string(), message);
        }
        broken.runs += 1;
        if let Some(replay) = &run.replay {
            broken.replays.insert(if is_graver { 0 } else { broken.replays.len() }, replay.clone());
            broken.replays.truncate(SEEDS);
        }
    }

    /// Lets the last case pass if its failures `are_allowed`. Otherwise adds the sentence on its `allowance`.
    pub fn apply_allowance(&mut self, are_allowed: bool, allowance: &str) {
        let Some(case) = self.0.last_mut() else { return };
        if are_allowed {
            case.failure = None;
        } else if let Some(broken) = &mut case.failure {
            broken.message += &format!(". {allowance}");
        }
    }

    /// Fails the last case, since all its runs left the same part of the scenario untested.
    pub fn fail_as_untested(&mut self, why: &str) {
        let Some(case) = self.0.last_mut() else { return };
        let verdict = RunVerdict::Vacuous;
        case.failure = Some(Broken::new(verdict, format!("{verdict}: in each seed, {why}")));
    }

    /// Adds the runs of a scenario with one failure mode. A `failure` is a message and its replay command.
    pub fn add_mode(&mut self, name: &str, file: &str, runs: u64, failure: Option<(String, Option<String>)>) {
        let broken =
            |(message, replay)| Broken { replays: Vec::from_iter(replay), ..Broken::new("finding", message) };
        self.push(name.into(), file, runs, Duration::ZERO, failure.map(broken));
    }

    /// Adds a failure mode without a verdict that counts.
    pub fn add_skipped(&mut self, name: &str, file: &str, why: String) {
        self.0.push(Case {
            name: name.into(),
            file: file.into(),
            runs: 0,
            time: Duration::ZERO,
            failure: None,
            skipped: Some(why),
        });
    }

    /// Adds a scenario that was skipped because this implementation can't express it.
    pub fn add_not_run(&mut self, skipped: &NotRun, implementation: Implementation) {
        let why: Vec<String> = skipped.cannot_express.iter().map(ToString::to_string).collect();
        let message = format!("{} can't express {}", implementation.name(), why.join("; "));
        let name = format!("{}{}", skipped.scenario, with_other(implementation));
        self.push(name, &skipped.file, 0, Duration::ZERO, Some(Broken::new("not run", message)));
    }

    /// Adds an input that can't be run.
    pub fn add_invalid(&mut self, Invalid { file, error, headline }: &Invalid) {
        let broken = Broken { details: Some(error.clone()), ..Broken::new("invalid", headline.clone()) };
        self.push(file.clone(), file, 0, Duration::ZERO, Some(broken));
    }

    /// The only case of a command that ends with this error instead of its results.
    pub fn of_broken_off(error: &str) -> Self {
        let headline = error.lines().next().unwrap_or_default().to_owned();
        let broken = Broken { details: Some(error.to_owned()), ..Broken::new("broken off", headline) };
        let mut cases = Self::default();
        cases.push("the whole command".into(), "squall", 0, Duration::ZERO, Some(broken));
        cases
    }

    /// Adds runs that were not made because of an interrupt.
    pub fn add_not_made(&mut self, name: String, file: &str, interruption: &Interruption) {
        self.push(name, file, 0, Duration::ZERO, Some(Broken::new("interrupted", interruption.to_string())));
    }

    /// Adds the seeds of a profile that an interrupted hunt did not reach.
    pub fn add_seeds_not_run(&mut self, profile: &str, interruption: &Interruption) {
        let name = match interruption.planned {
            Some(planned) => counted(planned - interruption.runs, "more seed"),
            None => "more seeds".into(),
        };
        self.add_not_made(name, profile, interruption);
    }

    /// Annotates the cases that failed.
    pub fn annotate(&self, annotations: &Annotations) {
        for case in &self.0 {
            let Some(broken) = &case.failure else { continue };
            let replay = broken.replays.first().map(String::as_str);
            annotations.failed(&case.file, &case.name, Some(&broken.message), replay);
        }
        annotations.end();
    }

    /// Writes the cases as JUnit XML.
    pub fn write(&self, name: &str, file: &Path) -> anyhow::Result<()> {
        files::folder_of(file).map_or(Ok(()), create_folder)?;
        write_file(file, &junit::document(name, &self.0))
    }

    /// The job's summary in at most `room` bytes: the statement, and a table of what failed.
    fn summary(&self, title: &str, statement: &str, room: usize) -> String {
        let mut page = format!("### {}\n\n{}\n", literal(title), prose(statement));
        let failed: Vec<(&Case, &Broken)> =
            self.0.iter().filter_map(|case| Some((case, case.failure.as_ref()?))).collect();
        if !failed.is_empty() {
            page += "\n| failed | how | make it again |\n|---|---|---|\n";
        }

        // Leaves room for the row that counts those left out.
        let room_of_rows = room.saturating_sub(100);
        for (shown, (case, broken)) in failed.iter().enumerate() {
            let replay =
                broken.replays.first().map_or(String::new(), |replay| code(replay).replace('|', "\\|"));
            let name = literal(&case.name).replace('|', "\\|");
            let row = format!("| {name} | {} | {replay} |\n", cell(&broken.message));
            if page.len() + row.len() > room_of_rows {
                page += &format!("| and {} more | | |\n", failed.len() - shown);
                break;
            }
            page += &row;
        }
        if page.len() > room { String::new() } else { page }
    }

    /// Writes the JUnit file and the job's summary. Returns errors.
    pub fn end(
        &self,
        title: &str,
        statement: &str,
        junit: Option<&Path>,
        annotations: &Annotations,
    ) -> Vec<anyhow::Error> {
        let unwritten = junit.and_then(|file| self.write(title, file).err());
        let summary = annotations.summary(|room| self.summary(title, statement, room));
        unwritten.into_iter().chain(summary.err()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failed(name: &str, message: &str) -> Case {
        let (kind, replays) = ("safety".into(), vec!["squall run 'a|b.ron' --seed 1".into()]);
        let failure = Some(Broken { kind, message: message.into(), details: None, runs: 1, replays });
        Case {
            name: name.into(),
            file: "a|b.ron".into(),
            runs: 1,
            time: Duration::ZERO,
            failure,
            skipped: None,
        }
    }

    #[test]
    fn the_summary_shows_what_users_wrote_as_text() {
        let cases = Cases(vec![failed("<img src=x> *a* | b", "one\ntwo")]);
        let page = cases.summary("# [t](u)", "1 of 1 run failed", 1 << 20);
        assert!(page.starts_with("### \\# \\[t\\](u)\n"), "{page}");
        let row = "| \\<img src=x> \\*a\\* \\| b | one two | `squall run 'a\\|b.ron' --seed 1` |";
        assert!(page.contains(row), "{page}");
    }

    #[test]
    fn the_summary_keeps_to_its_room_and_counts_what_it_leaves_out() {
        let cases = Cases((0..50).map(|at| failed(&format!("case {at}"), &"x".repeat(100))).collect());
        let page = cases.summary("t", "s", 1000);
        assert!((500..=1000).contains(&page.len()), "{}", page.len());
        let told = page.matches("| case ").count();
        assert!(page.ends_with(&format!("| and {} more | | |\n", 50 - told)), "{page}");
        assert_eq!(cases.summary("t", "s", 20), "", "a table that is cut off would be none");
    }
}
