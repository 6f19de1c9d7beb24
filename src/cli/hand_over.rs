//! Hands a command over to the program `squall-guests`, which runs WebAssembly modules, openraft and the lab.

use super::Status;
use squall_language::adapters::{self, Guests, SharedSoftware};
use squall_system::files::uses::has_read_pipe;
use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::process::Command;

/// An environment variable that is set in a process to which a command was handed over.
const HANDED_OVER: &str = "SQUALL_HANDED_OVER";

/// The line of the README that installs both programs.
const INSTALL_BOTH: &str = "cargo install --locked --path . && cargo install --locked --path crates/guests";

/// Hands the command over as soon as an argument or a scenario names an implementation that this program
/// lacks.
struct HandOver;

impl Guests for HandOver {
    fn find(&self, name: &str) -> Result<SharedSoftware, (String, String)> {
        if has_read_pipe() {
            let message =
                format!("`{name}` needs the program squall-guests, which can't read this pipe again");
            return Err((message, "name it with `--implementation` too, or save the input as a file".into()));
        }
        Err(hand_over(name))
    }
}

/// Sets this process up at its start. A program that finds its own guests keeps them.
pub(super) fn prepare() {
    adapters::invite(&HandOver);
    if was_handed_over() {
        adapters::name_program("squall");
    }
}

fn was_handed_over() -> bool {
    std::env::var_os(HANDED_OVER).is_some()
}

/// Continues as `squall-guests` with this process's arguments: the one beside this program, or else that on
/// the `PATH`. Returns only if that fails, with a message and a remedy. `wanted` names what needs that
/// program.
pub(super) fn hand_over(wanted: &str) -> (String, String) {
    let name = PathBuf::from(format!("squall-guests{}", std::env::consts::EXE_SUFFIX));
    let beside = std::env::current_exe().ok().map(|own| own.with_file_name(&name)).filter(|it| it.is_file());
    let mut command = Command::new(beside.unwrap_or(name));
    command.args(std::env::args_os().skip(1)).env(HANDED_OVER, "1");
    // A copy of `squall` under the other name would start itself without end.
    let error = if was_handed_over() { ErrorKind::NotFound.into() } else { continue_as(&mut command) };
    let problem = match error.kind() {
        ErrorKind::NotFound => "is not installed".to_owned(),
        _ => format!("can't be started: {error}"),
    };
    let is_openraft = ["OpenRaft", "OpenRaftNoRestore"].iter().any(|name| name.eq_ignore_ascii_case(wanted));
    let features = if is_openraft { " --features openraft" } else { "" };
    let help = format!(
        "take it from a release archive, or run this in a clone of Squall:\n{INSTALL_BOTH}{features}"
    );
    (format!("`{wanted}` needs the program squall-guests, which {problem}"), help)
}

/// Replaces this process, or where that is impossible waits for the other one and exits with its code.
fn continue_as(command: &mut Command) -> io::Error {
    // The second condition keeps the rest of this function compiled on every system.
    #[cfg(unix)]
    if cfg!(unix) {
        return std::os::unix::process::CommandExt::exec(command);
    }
    let mut child = match command.spawn() {
        Ok(child) => child,
        Err(error) => return error,
    };
    // An interrupt reaches both processes, and the other one still has a report to print.
    squall_system::files::report_when_interrupted();
    let code = child.wait().ok().and_then(|status| status.code());
    std::process::exit(code.unwrap_or(Status::Failed.code().into()))
}
