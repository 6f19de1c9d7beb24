//! The ways in which the process ends. In each, the exit code, the JSON answer and the JUnit file agree.

use super::output::Output;
use super::{Status, answer, junit};
use squall_judges::format::wrap;
use squall_render::ci::as_text;
use squall_system::files;
use std::io::{IsTerminal, Write};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Ends a command that has returned this status. Returns the final status.
pub(super) fn conclude(status: Status, output: &Output) -> Status {
    come_first();
    let status = output.settle(status, answer::conclude(status).err().as_slice());
    junit::conclude(status, &answer::errors());
    status
}

/// Prints an error and exits, from any thread.
pub(super) fn end(message: &str, status: Status) -> ! {
    come_first();

    // The lock is never released, so that the error is the last thing printed.
    let mut errors = std::io::stderr().lock();
    let (headline, rest) = message.split_once('\n').unwrap_or((message, ""));
    let text = format!("error: {}\n{rest}", wrap(headline, 73).replace('\n', "\n       "));
    let _ = writeln!(errors, "{}", as_text(text.trim_end()));

    junit::report_broken_off(message);
    answer::note_error(&text);
    let _ = answer::conclude(status);
    exit(status)
}

/// Exits after an interrupt that leaves the command no time for a report.
pub(super) fn interrupted() -> ! {
    // Printing waits for as long as nobody reads the pipe, but an interrupt has to end the process.
    const PATIENCE: Duration = Duration::from_secs(2);
    let _ = std::thread::Builder::new().spawn(|| {
        std::thread::sleep(PATIENCE);
        exit(Status::Failed)
    });

    // A terminal has `^C` or a progress bar on its last line.
    if std::io::stderr().is_terminal() {
        let _ = writeln!(std::io::stderr());
    }
    end("interrupted before the command was done", Status::Failed)
}

/// Lets only the first thread that ends the command go on. Any other waits until the process exits.
fn come_first() {
    static ENDING: Mutex<()> = Mutex::new(());
    std::mem::forget(ENDING.lock().unwrap_or_else(PoisonError::into_inner));
}

fn exit(status: Status) -> ! {
    files::remove_unfinished();
    std::process::exit(status.code().into())
}
