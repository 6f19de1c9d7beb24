//! Starts the program of `--implementation exec:COMMAND`, and ends a command whose adapter has failed.

use super::Status;
use super::ending::end;
use squall_core::replica::GivenUp;
use squall_language::adapters::SharedSoftware;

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
        Ok(program) => {
            if let Some(build) = program.build() {
                squall_system::build::note_process(command, build);
            }
            Box::leak(Box::new(program))
        }
        Err(why) => end(&format!("`{command}` failed at its start: {why}\n{HELP}"), Status::BadInput),
    }
}

#[cfg(not(unix))]
pub(super) fn start(_command: &str) -> SharedSoftware {
    end("`exec:` needs Linux or macOS\nhelp: on Windows, run Squall in WSL", Status::BadInput)
}

/// Ends the command because an adapter has reported an impossible effect.
pub(super) fn refuse_adapter(message: &str, given_up: &GivenUp) -> ! {
    // An adapter that gives up knows best what helps.
    if matches!(given_up, GivenUp::Unsupported(..)) {
        end(message, Status::BadInput);
    }

    let help = "help: this is no verdict on the library. Check that the adapter reports each\n      \
                write and each applied entry once and in order, with indexes from 1";
    end(&format!("{message}\n{help}"), Status::BadInput)
}
