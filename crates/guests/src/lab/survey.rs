//! The *survey* of a solution: what the harness finds out about it before any test.
//!
//! While the module is initialised, the harness runs three servers of the solution and watches their memory.
//! So it learns which fields hold the term, the vote and the log, and which parts are written. Squall gives
//! it settings as environment variables named `SQUALL_*`. It answers with *findings* of the form
//! `name=value`, which `go/lab/findings.go` lists. `software` hands them to the harness of each run.

mod software;

pub(super) use software::Harness;
pub(crate) use software::loaded;

use super::fields::Named;
use super::parts::PARTS;
use super::solution::{Solution, Year};
use crate::compiled::Compiled;
use crate::go::findings::{Findings, findings_of};
use crate::go::source::Source;
use crate::module::{Loaded, Start};
use crate::work_budget::MOST_FUEL;
use squall_system::lab::{Part, Trouble};
use wasmtime::Result;
use xxhash_rust::xxh3::xxh3_64;

/// The fuel of a survey: three servers for up to a minute.
const SURVEY_FUEL: u64 = 5 * MOST_FUEL;

/// A survey that is cut short has fewer steps than this. That of a sound solution has about 35.
const MOST_STEPS: u32 = 64;

/// A solution's module with the findings of its survey.
pub(super) struct Survey {
    compiled: Compiled,
    /// The hash of the module's bytes.
    hash: u64,
    findings: Findings,
    /// The fields that the user has named, and `none` for those that were misread.
    pub(super) named: Named,
    /// The user's variables that the solution reads, each as `NAME=value`.
    pub(super) variables: Vec<String>,
    year: Year,
}

/// Why a piece of the state, such as `term`, is not read.
pub(super) enum Absence<'a> {
    /// The user has named `none` for it.
    Hidden,
    /// No server lived to answer `GetState`.
    Unobserved,
    /// No field fits. If `--field` would not help, `unless` is the condition under which one would fit.
    NotFound { why: &'a str, unless: Option<&'a str> },
}

impl Survey {
    /// Compiles a module, and lets it make its survey with the fields that the user has named.
    /// `planned_use` is the real time for which the module is expected to run.
    ///
    /// # Errors
    /// If the solution can't even be initialised, or a named field can't be used.
    pub(super) fn new(
        module: &[u8],
        solution: &Solution,
        named: &Named,
        planned_use: std::time::Duration,
    ) -> Result<Self, Trouble> {
        let compiled = Compiled::new(module, Some(planned_use))
            .map_err(|error| Trouble::Failed(format!("{error:#}")))?;
        Self::of_compiled(compiled, xxh3_64(module), solution, named)
    }

    /// The survey that the user would get with `--field WHAT=none`, so that this option repeats its runs.
    ///
    /// # Errors
    /// As for [`new`](Self::new).
    pub(super) fn without(&self, what: &'static str, solution: &Solution) -> Result<Self, Trouble> {
        let mut named = self.named.clone();
        named.insert(what, "none".into());

        // A base can't be used without its log.
        if what == "log" {
            named.remove("base");
        }
        Self::of_compiled(self.compiled.clone(), self.hash, solution, &named)
    }

    /// Makes the survey of a module whose bytes have this hash.
    fn of_compiled(
        compiled: Compiled,
        hash: u64,
        solution: &Solution,
        named: &Named,
    ) -> Result<Self, Trouble> {
        let variables = variables_of_user(solution);

        let parts = parts_to_survey(solution);
        let attempt = |steps: Option<u32>| {
            let mut all_variables = variables.clone();
            all_variables.extend(settings(solution, named, parts, steps));

            // An endless loop burns all the fuel, and may do so in several attempts.
            let fuel = if steps.is_none() { SURVEY_FUEL } else { MOST_FUEL };
            Loaded::new(compiled.clone(), Start { variables: all_variables.into(), fuel, ..Start::default() })
        };
        let loaded = longest_survey(attempt).map_err(|error| {
            Trouble::BadInput(format!(
                "{} ends before Make is called: {error:#}\nhelp: a function `init` or a global variable \
                 needs something that a module lacks, such as a file to read or a socket; move that to \
                 where your tests ask for it",
                solution.folder.display()
            ))
        })?;

        let findings = findings_of(&loaded);
        let survey = Self { compiled, hash, findings, named: named.clone(), variables, year: solution.year };
        match survey.objection(solution) {
            Some(objection) => Err(Trouble::BadInput(objection)),
            None => Ok(survey),
        }
    }

    /// Why the solution can't be tested as the user has asked, with help; `None` if it can.
    fn objection(&self, solution: &Solution) -> Option<String> {
        if let Some(flaw) = self.finding("unusable") {
            let folder = solution.folder.display();
            return Some(format!(
                "{folder} has not the lab's API: {flaw}\nhelp: restore it as the course gives it"
            ));
        }

        // A field that the user has named may not exist.
        if let Some(what) = self.finding("unknown") {
            return Some(format!(
                "your Raft has no such field as `--field {what}={}` names\nhelp: it has {}",
                self.named.get(what)?,
                self.finding("fields").unwrap_or_default().replace(' ', ", ")
            ));
        }

        // Or it exists, but does not behave like the state for which the user has named it.
        for (what, path) in &self.named {
            if let Some(Absence::NotFound { why, unless }) = self.absence(what) {
                let remedy =
                    unless.map_or(String::new(), |unless| format!("Squall can read it if {unless}; "));
                return Some(format!(
                    "`--field {what}={path}` can't be used: {why}\n\
                     help: {remedy}leave the option out to test without it"
                ));
            }
        }
        None
    }

    /// The value of the finding with this name.
    fn finding(&self, name: &str) -> Option<&str> {
        self.findings.get(name).map(String::as_str)
    }

    /// The field that holds a piece of the state, such as `term`, as the user would write it.
    pub(super) fn field(&self, what: &str) -> Option<&str> {
        self.finding(what)
    }

    /// Why a piece of the state, such as `term`, is not read; `None` if it is.
    pub(super) fn absence(&self, what: &str) -> Option<Absence<'_>> {
        if self.field(what).is_some() {
            return None;
        }
        if self.named.get(what).is_some_and(|path| path == "none") {
            return Some(Absence::Hidden);
        }

        // The harness gives a reason for each field that it has looked for in vain.
        match self.finding(&format!("why.{what}")) {
            Some(why) => Some(Absence::NotFound { why, unless: self.finding(&format!("unless.{what}")) }),
            None => Some(Absence::Unobserved),
        }
    }

    /// Each RPC in which fields of figure 2 are not found, with the paper's names for them.
    pub(super) fn unread_calls(&self) -> impl Iterator<Item = (&str, &str)> {
        let findings = self.findings.iter();
        findings.filter_map(|(name, fields)| Some((name.strip_prefix("unread.call.")?, fields.as_str())))
    }

    /// Whether the solution does anything of a part, and of all before it.
    pub(super) fn is_written(&self, part: Part) -> bool {
        // The finding counts the written parts from the first on.
        let count = self.finding("written").and_then(|count| count.parse().ok()).unwrap_or(PARTS.len());
        PARTS[..count].contains(&part)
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
    fn shows_log(&self, part: Part) -> bool {
        let is_found = |what| self.field(what).is_some();

        // After a snapshot, the indexes of the entries depend on where the log begins.
        let needs_base = part == Part::Snapshots;
        is_found("term") && is_found("log") && (is_found("base") || !needs_base)
    }
}

/// Those of the user's environment variables that the solution reads, each as `NAME=value`.
fn variables_of_user(solution: &Solution) -> Vec<String> {
    let mut variables = Vec::new();
    for name in &solution.copy.variables {
        if let Some(value) = std::env::var_os(name)
            && let Some(value) = value.to_str()
        {
            variables.push(format!("{name}={value}"));
        }
    }
    variables
}

/// The number of parts that the survey tries: all, or all but the last, which is `snapshots`.
fn parts_to_survey(solution: &Solution) -> usize {
    // Skip snapshots if `Snapshot` is still the course's empty stub. The source shows that even for a
    // solution that never commits, in which the survey would not get to call it.
    let is_each_empty: Vec<bool> =
        solution.copy.files.iter().filter_map(|file| Source::new(&file.text).has_empty_snapshot()).collect();
    let has_only_empty_snapshots = is_each_empty.contains(&true) && !is_each_empty.contains(&false);

    if solution.year.has_snapshots() && !has_only_empty_snapshots { PARTS.len() } else { PARTS.len() - 1 }
}

/// The variables that make the harness survey this many parts, and stop after `steps` steps if that is given.
fn settings(solution: &Solution, named: &Named, parts: usize, steps: Option<u32>) -> Vec<String> {
    let mut settings = vec![format!("SQUALL_survey={parts}")];
    if solution.has_persistence {
        settings.push("SQUALL_persists=1".to_owned());
    }
    if let Some(steps) = steps {
        settings.push(format!("SQUALL_steps={steps}"));
    }
    for (what, path) in named {
        settings.push(format!("SQUALL_field.{what}={path}"));
    }
    settings
}

/// Makes the survey, or as many of its steps as the solution survives. A panic is not reported here but by
/// the test, whose report needs the fields that were found before it.
///
/// `attempt` runs the survey from its start for this many steps, or all for `None`.
fn longest_survey(attempt: impl Fn(Option<u32>) -> Result<Loaded>) -> Result<Loaded> {
    if let Ok(whole) = attempt(None) {
        return Ok(whole);
    }

    // Each attempt takes the same course, so the last step that ends well can be found by bisection.
    let mut longest = attempt(Some(0))?;
    let mut survived = 0;
    let mut fatal = MOST_STEPS;
    while fatal - survived > 1 {
        let steps = survived.midpoint(fatal);
        match attempt(Some(steps)) {
            Ok(loaded) => {
                longest = loaded;
                survived = steps;
            }
            Err(_) => fatal = steps,
        }
    }
    Ok(longest)
}
