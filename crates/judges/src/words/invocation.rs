//! The parts of the user's command line that each suggested command has to repeat to give the same run.

use super::command_line::{option_of_other, shell_word};
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::sync::{Mutex, OnceLock, PoisonError};

static OF_PROCESS: OnceLock<Invocation> = OnceLock::new();

/// The arguments that give each scenario which the command line has edited, by the name in its reports.
static EDITED: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// How the user has called this process. It affects only the text of commands.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Invocation {
    /// The shell's words that start a program which is built around the user's software.
    pub own_program: Option<String>,
    /// Whether the command line or the program overrides the implementation that a scenario names.
    pub chooses_implementation: bool,
    /// The value of `run --events`.
    pub events: Option<NonZeroU64>,
    /// The value of `run --until`.
    pub until: Option<Duration>,
}

impl Invocation {
    /// Makes it that of this process. The first call counts.
    pub fn install(self) {
        let _ = OF_PROCESS.set(self);
    }

    /// That of this process; the default for callers of the library.
    pub fn current() -> Self {
        OF_PROCESS.get().cloned().unwrap_or_default()
    }
}

/// The beginning of a command that runs this implementation.
pub fn program_for(implementation: Implementation) -> String {
    Invocation::current().own_program.clone().unwrap_or_else(|| shell_word(implementation.program()))
}

/// The `--implementation` option to append to a command; empty if Squall's Raft runs without being chosen.
pub fn option_for(implementation: Implementation) -> String {
    if Invocation::current().chooses_implementation {
        format!(" --implementation {}", shell_word(implementation.name()))
    } else {
        option_of_other(implementation)
    }
}

/// Notes that the scenario of this name is not a file as it stands, but what these `arguments` make of one.
pub fn note_edited(name: String, arguments: String) {
    EDITED.lock().unwrap_or_else(PoisonError::into_inner).insert(name, arguments);
}

/// The arguments of a command that give the scenario of this name: its file, and any `--set`.
pub fn arguments_for(name: &str) -> String {
    let edited = EDITED.lock().unwrap_or_else(PoisonError::into_inner);
    edited.get(name).cloned().unwrap_or_else(|| shell_word(name))
}
