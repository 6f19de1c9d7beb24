//! Starts the program of `--implementation exec:COMMAND`, and ends a command whose adapter has failed.

use super::{Status, answer, junit};
use crate::render::ci::as_text;
use squall_judges::report::format::wrap;
use squall_language::adapters::SharedSoftware;
use std::io::Write;

/// Starts a command of the shell as software. Only an argument of the command line may get here.
#[cfg(unix)]
pub(super) fn start(command: &str) -> SharedSoftware {
    use squall_core::time::Duration;
    use squall_process::{Program, Trouble};

    const HELP: &str = "help: docs/reference/process.md describes what the program has to do";
    fn give_up(trouble: Trouble) -> ! {
        if trouble.is_nondeterminism {
            end(&trouble.message, Status::Nondeterministic);
        }
        end(&format!("{}\n{HELP}", trouble.message), Status::BadInput)
    }

    let patience = std::env::var_os("SQUALL_STEP_TIMEOUT").unwrap_or_else(|| "10s".into());
    let Ok(nanos @ 1..) = patience.to_string_lossy().parse().map(Duration::nanos) else {
        end("SQUALL_STEP_TIMEOUT has to be a time above 0, such as 60s", Status::BadInput)
    };
    match Program::start(command, std::time::Duration::from_nanos(nanos), give_up) {
        Ok(program) => Box::leak(Box::new(program)),
        Err(why) => end(&format!("`{command}` failed at its start: {why}\n{HELP}"), Status::BadInput),
    }
}

#[cfg(not(unix))]
pub(super) fn start(_command: &str) -> SharedSoftware {
    end("`exec:` needs Linux or macOS\nhelp: on Windows, run Squall in WSL", Status::BadInput)
}

/// Ends the command because an adapter has reported an impossible effect.
pub(super) fn refuse_adapter(message: &str) -> ! {
    // An adapter that gives up knows best what helps.
    if message.contains(squall_core::replica::EffectCheck::UNSUPPORTED) {
        end(message, Status::BadInput);
    }

    let help = "help: this is no verdict on the library. Check that the adapter reports each\n      \
                write and each applied entry once and in order, with indexes from 1";
    end(&format!("{message}\n{help}"), Status::BadInput)
}

/// Prints an error and exits, from any thread.
fn end(message: &str, status: Status) -> ! {
    // The lock is never released, so of several threads that fail only the first one reports.
    let mut errors = std::io::stderr().lock();
    let (headline, rest) = message.split_once('\n').unwrap_or((message, ""));
    let text = format!("error: {}\n{rest}", wrap(headline, 73).replace('\n', "\n       "));
    let _ = writeln!(errors, "{}", as_text(text.trim_end()));
    junit::report_broken_off(message);
    answer::note_error(&text);
    let _ = answer::conclude(status);

    crate::system::files::remove_unfinished();
    std::process::exit(status.code().into())
}
