//! Makes the software that the simulator runs: the solution's module, with the harness set up for one kind
//! of run. The harness takes its settings from environment variables named `SQUALL_*`.

use super::Survey;
use crate::lab::fields::Named;
use crate::lab::parts::name_of;
use crate::lab::run::Judging;
use crate::lab::storms;
use crate::module::{Loaded, Start};
use crate::software::Guest;
use squall_core::plan::Implementation;
use squall_core::time::{Duration, Time};
use squall_language::adapters::{self, SharedSoftware};
use squall_system::lab::{Part, Trouble};
use std::collections::BTreeMap;
use std::sync::Mutex;

/// Stands for a time that never comes, in nanoseconds.
const NEVER: u64 = i64::MAX as u64;

/// The software that this process has made of solutions, by its names in plans.
static LOADED: Mutex<BTreeMap<String, SharedSoftware>> = Mutex::new(BTreeMap::new());

/// The software of a solution, by the name that a plan has for it.
pub(crate) fn loaded(name: &str) -> Option<SharedSoftware> {
    LOADED.lock().ok()?.get(name).copied()
}

/// What the harness does in a run.
#[derive(Clone, Copy, Debug)]
pub(in crate::lab) struct Harness {
    /// Whether the run is a drill, in which the harness also counts RPCs and saved bytes.
    pub(in crate::lab) is_drill: bool,
    /// Whether the run is one of the course's tests, in which the harness only obeys the tester.
    pub(in crate::lab) is_course: bool,
    /// Until when it makes replies late, and preempts goroutines.
    pub(in crate::lab) calm: Duration,
    /// Shortly before this time each server tells its state.
    pub(in crate::lab) deadline: Option<Time>,
    /// Shortly before this time, at which one of them panics, each server prints every new state.
    pub(in crate::lab) panic: Option<Time>,
}

impl Harness {
    /// For the live page, where the player makes the faults.
    pub(in crate::lab) const CALM: Self =
        Self { is_drill: false, is_course: false, calm: Duration::ZERO, deadline: None, panic: None };
    pub(in crate::lab) const STORM: Self = Self { calm: storms::CALM, ..Self::CALM };
    pub(in crate::lab) const DRILL: Self = Self { is_drill: true, ..Self::CALM };
    pub(in crate::lab) const COURSE: Self = Self { is_course: true, ..Self::CALM };

    /// The harness of the runs that are judged in this way.
    pub(in crate::lab) const fn usual(judging: Judging) -> Self {
        if judging.drill.is_some() { Self::DRILL } else { Self::STORM }
    }
}

impl Survey {
    /// The software for the runs of a part.
    ///
    /// # Errors
    /// If the module can't be initialised.
    pub(in crate::lab) fn software(&self, part: Part, harness: Harness) -> Result<Implementation, Trouble> {
        let start = Start { variables: self.environment(part, harness).into(), ..Start::default() };
        let loaded = Loaded::new(self.compiled.clone(), start)
            .map_err(|error| Trouble::Failed(format!("{error:#}")))?;
        let guest = Guest::of(loaded, self.hash).map_err(Trouble::Failed)?;

        // A plan holds only the name of its software, so the software has to live as long as the process.
        let name = software_name(part, harness, &self.named);
        LOADED.lock().expect("no holder panics").insert(name.clone(), Box::leak(Box::new(guest)));
        Ok(Implementation::Guest(adapters::guest(&name)))
    }

    /// The fuel that the solution and its harness have used in all runs.
    pub(in crate::lab) fn fuel_used(&self) -> u64 {
        self.compiled.fuel_used()
    }

    /// The environment variables of the module, each as `NAME=value`.
    fn environment(&self, part: Part, harness: Harness) -> Vec<String> {
        // The harness gets back what it has found in the survey.
        let mut variables = self.variables.clone();
        if let Some(findings) = self.finding("encoded") {
            variables.push(format!("SQUALL_findings={findings}"));
        }

        // These adapt the harness to the part, to the tester of the solution's year, and to a log that can't
        // be read. `go/lab/lab.go` says what each does.
        let switches = [
            ("drill", harness.is_drill),
            ("course", harness.is_course),
            ("crashes", part >= Part::Persistence),
            ("repeats", self.year.allows_repeats()),
            ("wraps", !self.year.reads_saved_snapshots()),
            ("blind", !self.shows_log(part)),
        ];
        for (name, is_on) in switches {
            if is_on {
                variables.push(format!("SQUALL_{name}=1"));
            }
        }

        // These times are always given, and with as many digits as `NEVER`. So they move nothing in the
        // module's memory, and a run that is repeated with them stays the same.
        variables.push(format!("SQUALL_deadline={:019}", harness.deadline.map_or(NEVER, Time::nanos)));
        variables.push(format!("SQUALL_panic={:019}", harness.panic.map_or(NEVER, Time::nanos)));
        variables.push(format!("SQUALL_calm={}", harness.calm.nanos()));
        variables
    }
}

/// The name of the software in plans. Software is found by its name, so each harness needs another.
fn software_name(part: Part, harness: Harness, named: &Named) -> String {
    let mut details = name_of(part).to_owned();
    for (what, _) in named.iter().filter(|(_, path)| *path == "none") {
        details += &format!(", without {what}");
    }
    if harness.is_drill {
        details += ", drill";
    }
    if harness.is_course {
        details += ", course";
    }
    if let Some(end) = harness.deadline.or(harness.panic) {
        details += &format!(", until {}", end.nanos());
    }
    format!("your solution ({details})")
}
