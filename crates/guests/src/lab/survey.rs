//! The harness's survey of a solution, and the software that is made from it for each part.

use super::solution::{Solution, Year};
use super::tokens::{Token, tokens};
use crate::compiled::Compiled;
use crate::module::{Loaded, Start};
use crate::software::Guest;
use crate::work_budget::MOST_FUEL;
use squall::adapters::{self, SharedSoftware};
use squall::cli::lab::{Part, Trouble};
use squall::plan::Implementation;
use squall::time::{Duration, Time};
use std::collections::BTreeMap;
use std::sync::Mutex;
use wasmtime::Result;
use xxhash_rust::xxh3::xxh3_64;

/// The parts in their order, with their names.
pub(super) const PARTS: [(Part, &str); 4] = [
    (Part::Elections, "elections"),
    (Part::Log, "log"),
    (Part::Persistence, "persistence"),
    (Part::Snapshots, "snapshots"),
];

/// The state that the harness looks for, and that `--field` may name.
pub(super) const FIELDS: [&str; 5] = ["term", "vote", "log", "base", "commit"];

/// The fuel of a survey: three servers for up to a minute.
const SURVEY_FUEL: u64 = 5 * MOST_FUEL;

/// A survey that is cut short has fewer steps than this. That of a sound solution has about 35.
const MOST_STEPS: u32 = 64;

/// The software that this process has made of solutions, by its names in plans.
static LOADED: Mutex<BTreeMap<String, SharedSoftware>> = Mutex::new(BTreeMap::new());

/// The software of a solution, by the name that a plan has for it.
pub(crate) fn loaded(name: &str) -> Option<SharedSoftware> {
    LOADED.lock().ok()?.get(name).copied()
}

/// What the harness does in a run.
#[derive(Clone, Copy, Debug)]
pub(super) struct Harness {
    /// Whether the run is a drill.
    pub(super) is_drill: bool,
    /// Until when it makes replies late, and preempts goroutines.
    pub(super) calm: Duration,
    /// Shortly before this time each server tells its state.
    pub(super) deadline: Option<Time>,
    /// Shortly before this time, at which one of them panics, each server prints every new state.
    pub(super) panic: Option<Time>,
}

impl Harness {
    /// For the live page, where the player makes the faults.
    pub(super) const CALM: Self = Self { is_drill: false, calm: Duration::ZERO, deadline: None, panic: None };
    pub(super) const STORM: Self = Self { calm: super::storms::CALM, ..Self::CALM };
    pub(super) const DRILL: Self = Self { is_drill: true, ..Self::CALM };
}

/// A solution's module with the findings of its survey.
pub(super) struct Survey {
    compiled: Compiled,
    hash: u64,
    findings: BTreeMap<String, String>,
    pub(super) named: Named,
    /// The user's variables that the solution reads, each as `NAME=value`.
    pub(super) variables: Vec<String>,
    year: Year,
}

/// Why one of [`FIELDS`] is not read.
pub(super) enum Absence<'a> {
    /// The user has named `none` for it.
    Hidden,
    /// No server lived to answer `GetState`.
    Unobserved,
    /// No field fits. If `--field` would not help, `unless` is the condition under which one would fit.
    NotFound { why: &'a str, unless: Option<&'a str> },
}

/// The fields that the user has named, by what they hold.
pub(super) type Named = BTreeMap<&'static str, String>;

/// Reads the arguments of `--field`.
///
/// # Errors
/// If one has not the form `WHAT=FIELD`, or contradicts another.
pub(super) fn field_settings(fields: &[String]) -> Result<Named, Trouble> {
    let mut named = Named::new();
    for field in fields {
        let (what, path) = field.split_once('=').unwrap_or_default();
        let path = path.strip_prefix("rf.").unwrap_or(path);
        let Some(what) = FIELDS.into_iter().find(|known| *known == what && !path.is_empty()) else {
            return Err(Trouble::BadInput(format!(
                "`--field {field}` has not the form WHAT=FIELD\n\
                 help: WHAT is one of {}, as in `--field vote=votedFor`",
                FIELDS.join(", ")
            )));
        };

        if let Some(earlier) = named.insert(what, path.to_owned()).filter(|earlier| earlier != path) {
            return Err(Trouble::BadInput(format!(
                "`--field {field}` contradicts `--field {what}={earlier}`\nhelp: leave out one of them"
            )));
        }
    }
    Ok(named)
}

/// Makes the survey, or as many of its steps as the solution survives. The panic is left to the hunt, whose
/// report needs the fields more than any other.
fn longest_survey(attempt: impl Fn(Option<u32>) -> Result<Loaded>) -> Result<Loaded> {
    if let Ok(whole) = attempt(None) {
        return Ok(whole);
    }

    // Each attempt takes the same course, so the last step that ends well can be found by bisection.
    let mut longest = attempt(Some(0))?;
    let (mut survived, mut fatal) = (0, MOST_STEPS);
    while fatal - survived > 1 {
        let steps = survived.midpoint(fatal);
        match attempt(Some(steps)) {
            Ok(loaded) => (longest, survived) = (loaded, steps),
            Err(_) => fatal = steps,
        }
    }
    Ok(longest)
}

/// Whether a file declares a method `Snapshot` that uses none of its parameters, as the course's skeleton
/// does; `None` if it declares no such method.
fn has_empty_snapshot(source: &str) -> Option<bool> {
    let tokens = tokens(source);
    let is_head = |head: &[Token<'_>]| {
        head[1].depth == 0 && head.iter().map(|token| token.text).eq([")", "Snapshot", "("])
    };
    let rest = &tokens[tokens.windows(3).position(is_head)? + 2..];
    let (parameters, rest) = rest.split_at(rest.iter().position(|token| token.text == ")")?);
    let is_next_declaration = |token: &Token<'_>| token.depth == 0 && token.text == "func";
    let body = &rest[..rest.iter().position(is_next_declaration).unwrap_or(rest.len())];

    let mut names = parameters.windows(2).filter(|pair| matches!(pair[0].text, "(" | ",")).peekable();
    // A method without parameters belongs to another type.
    names.peek()?;
    Some(!names.any(|pair| body.iter().any(|token| token.text == pair[1].text)))
}

impl Survey {
    /// Compiles a module, and lets it make its survey with the fields that the user has named.
    ///
    /// # Errors
    /// If the solution can't even be initialised, or a named field can't be used.
    pub(super) fn new(module: &[u8], solution: &Solution, named: &Named) -> Result<Self, Trouble> {
        let compiled = Compiled::quickly(module).map_err(|error| Trouble::Failed(format!("{error:#}")))?;
        let value = |name: &String| Some(format!("{name}={}", std::env::var_os(name)?.to_str()?));
        let variables: Vec<String> = solution.variables.iter().filter_map(value).collect();

        // The survey can call `Snapshot` only in a solution that commits, but the source tells in any.
        let snapshots =
            Vec::from_iter(solution.files.iter().filter_map(|(_, text)| has_empty_snapshot(text)));
        let is_snapshot_empty = !snapshots.is_empty() && !snapshots.contains(&false);
        let tries_snapshots = solution.year.has_snapshots() && !is_snapshot_empty;
        let parts = if tries_snapshots { PARTS.len() } else { PARTS.len() - 1 };

        let attempt = |steps: Option<u32>| {
            let mut all = variables.clone();
            all.push(format!("SQUALL_survey={parts}"));
            all.extend(solution.has_persistence.then(|| "SQUALL_persists=1".to_owned()));
            all.extend(steps.map(|steps| format!("SQUALL_steps={steps}")));
            all.extend(named.iter().map(|(what, path)| format!("SQUALL_field.{what}={path}")));

            // An endless loop burns all the fuel, and may do so in several attempts.
            let fuel = if steps.is_none() { SURVEY_FUEL } else { MOST_FUEL };
            Loaded::new(compiled.clone(), Start { variables: all.into(), fuel })
        };
        let loaded = longest_survey(attempt).map_err(|error| {
            Trouble::BadInput(format!(
                "{} ends before Make is called: {error:#}\nhelp: a function `init` or a global variable \
                 needs something that a module lacks, such as a file to read or a socket; move that to \
                 where your tests ask for it",
                solution.folder.display()
            ))
        })?;

        let lines = loaded.about.remarks.iter().filter_map(|line| line.split_once('='));
        let findings: BTreeMap<_, _> =
            lines.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let survey = Self {
            compiled,
            hash: xxh3_64(module),
            findings,
            named: named.clone(),
            variables,
            year: solution.year,
        };
        survey.objection(solution).map_or(Ok(survey), |objection| Err(Trouble::BadInput(objection)))
    }

    /// Why the solution can't be tested as the user has asked, with help; `None` if it can.
    fn objection(&self, solution: &Solution) -> Option<String> {
        if let Some(flaw) = self.finding("unusable") {
            let folder = solution.folder.display();
            return Some(format!(
                "{folder} has not the lab's API: {flaw}\nhelp: restore it as the course gives it"
            ));
        }
        if let Some(what) = self.finding("unknown") {
            return Some(format!(
                "your Raft has no such field as `--field {what}={}` names\nhelp: it has {}",
                self.named.get(what)?,
                self.finding("fields").unwrap_or_default().replace(' ', ", ")
            ));
        }

        self.named.iter().find_map(|(what, path)| match self.absence(what)? {
            Absence::NotFound { why, unless } => Some(format!(
                "`--field {what}={path}` can't be used: {why}\n\
                 help: {}leave the option out to test without it",
                unless.map_or(String::new(), |unless| format!("Squall can read it if {unless}; "))
            )),
            Absence::Hidden | Absence::Unobserved => None,
        })
    }

    fn finding(&self, name: &str) -> Option<&str> {
        self.findings.get(name).map(String::as_str)
    }

    /// The field that was taken for one of [`FIELDS`], as the user would write it.
    pub(super) fn field(&self, what: &str) -> Option<String> {
        self.finding(what).map(str::to_owned)
    }

    /// Why one of [`FIELDS`] is not read; `None` if it is.
    pub(super) fn absence(&self, what: &str) -> Option<Absence<'_>> {
        if self.finding(what).is_some() {
            return None;
        }
        if self.named.get(what).is_some_and(|path| path == "none") {
            return Some(Absence::Hidden);
        }

        let unless = self.finding(&format!("unless.{what}"));
        let why = self.finding(&format!("why.{what}"));
        Some(why.map_or(Absence::Unobserved, |why| Absence::NotFound { why, unless }))
    }

    /// Each RPC in which fields of figure 2 are not found, with the paper's names for them.
    pub(super) fn unread_calls(&self) -> impl Iterator<Item = (&str, &str)> {
        let findings = self.findings.iter();
        findings.filter_map(|(name, fields)| Some((name.strip_prefix("unread.call.")?, fields.as_str())))
    }

    /// Whether the solution does anything of a part, and of all before it.
    pub(super) fn is_written(&self, part: Part) -> bool {
        let written = self.finding("written").and_then(|it| it.parse().ok()).unwrap_or(PARTS.len());
        PARTS[..written].iter().any(|(it, _)| *it == part)
    }

    /// Whether its methods for snapshots have other parameters than the course's.
    pub(super) fn has_own_snapshot_api(&self) -> bool {
        self.finding("ownSnapshotAPI") == Some("true")
    }

    /// Whether no server has saved anything through elections and commands.
    pub(super) fn never_saves(&self) -> bool {
        self.finding("neverSaves") == Some("true")
    }

    /// Whether the log can be read in the runs of a part.
    pub(super) fn shows_log(&self, part: Part) -> bool {
        let needed: &[&str] =
            if part == Part::Snapshots { &["term", "log", "base"] } else { &["term", "log"] };
        needed.iter().all(|name| self.finding(name).is_some())
    }

    /// The software for the runs of a part.
    ///
    /// # Errors
    /// If the module can't be initialised.
    pub(super) fn software(
        &self,
        part: Part,
        name: &str,
        harness: Harness,
    ) -> Result<Implementation, Trouble> {
        let switches = [
            ("drill", harness.is_drill),
            ("crashes", part >= Part::Persistence),
            ("repeats", self.year.allows_repeats()),
            ("wraps", !self.year.reads_saved_snapshots()),
            ("blind", !self.shows_log(part)),
        ];
        let mut variables = self.variables.clone();
        variables.extend(self.finding("encoded").map(|findings| format!("SQUALL_findings={findings}")));
        variables.extend(switches.iter().filter(|it| it.1).map(|(name, _)| format!("SQUALL_{name}=1")));
        // All times have as many digits, so that a deadline changes nothing in the module's memory, or in its
        // runs.
        for (name, time) in [("deadline", harness.deadline), ("panic", harness.panic)] {
            variables.push(format!("SQUALL_{name}={:019}", time.map_or(i64::MAX as u64, Time::nanos)));
        }
        variables.push(format!("SQUALL_calm={}", harness.calm.nanos()));
        let start = Start { variables: variables.into(), ..Start::default() };
        let loaded = Loaded::new(self.compiled.clone(), start).map_err(|error| format!("{error:#}"));
        let guest = loaded.and_then(|loaded| Guest::of(loaded, self.hash)).map_err(Trouble::Failed)?;
        // Software is found by its name, so each harness needs another.
        let drill = if harness.is_drill { ", drill" } else { "" };
        let until = harness
            .deadline
            .or(harness.panic)
            .map_or(String::new(), |end| format!(", until {}", end.nanos()));
        let name = format!("your solution ({name}{drill}{until})");
        LOADED.lock().expect("no holder panics").insert(name.clone(), Box::leak(Box::new(guest)));
        Ok(Implementation::Guest(adapters::guest(&name)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_empty_unless_it_uses_a_parameter() {
        let with_body = |body: &str| {
            let head = "func (rf *Raft) Snapshot(index int, snapshot []byte)";
            has_empty_snapshot(&format!("{head} {body}\nfunc next(index int) {{}}"))
        };
        assert_eq!(with_body("{\n// Keep the snapshot.\n}"), Some(true));
        assert_eq!(with_body("bool { rf.mu.Lock(); defer rf.mu.Unlock(); return true }"), Some(true));
        assert_eq!(with_body("{ go func() { rf.cut(index) }() }"), Some(false));
        assert_eq!(has_empty_snapshot("func (log *Log) Snapshot() []byte { return nil }"), None);
        assert_eq!(has_empty_snapshot("func f() { get().Snapshot(1, nil) }"), None);
    }
}
