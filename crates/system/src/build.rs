//! Tells the builds of a user's program apart, so that an edited program never inherits stored results.
//!
//! The version of a package does not change with each edit. Other implementations need nothing from here:
//! Squall's version covers those that come with it, and the package of a module has its hash.

use squall_core::plan::Implementation;
use squall_language::adapters;
use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex};
use xxhash_rust::xxh3::xxh3_64;

/// The build of a program whose edits can't be seen. Its results are never reused.
pub const UNKNOWN: &str = "unknown";

/// The build that each process has reported, by its command.
static OF_PROCESSES: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());

/// The hash of the running program.
static OF_THIS_PROGRAM: LazyLock<Option<String>> = LazyLock::new(|| {
    let code = std::env::current_exe().and_then(std::fs::read).ok()?;
    Some(format!("{:016x}", xxh3_64(&code)))
});

/// Keeps the build that the process of this command has reported.
#[cfg(unix)]
pub fn note_process(command: &str, build: &str) {
    OF_PROCESSES.lock().expect("no holder panics").insert(command.into(), build.into());
}

/// The build of a process, or of the software that this program was built around. None for all others.
pub fn of(implementation: Implementation) -> Option<String> {
    let name = implementation.name();
    let build = match adapters::command_in(name) {
        Some(command) => OF_PROCESSES.lock().expect("no holder panics").get(command).cloned(),
        None if adapters::usual() == Some(name) => OF_THIS_PROGRAM.clone(),
        None => return None,
    };
    Some(build.unwrap_or_else(|| UNKNOWN.into()))
}
