//! The program `squall`, with guests: `--implementation` and scenarios may name a WebAssembly module.

use std::process::ExitCode;

/// The stack of the program's thread, in bytes. That of the main thread depends on the machine, and may be
/// too small for a guest.
const STACK: usize = 8 << 20;

fn main() -> ExitCode {
    squall_system::lab::offer(squall_guests::lab);
    squall_language::adapters::invite(&squall_guests::Files);

    let thread = std::thread::Builder::new().name("main".into()).stack_size(STACK);
    let program = thread.spawn(squall::cli::main);
    // A panic that reaches this point is Squall's own bug: panics within a run are caught there.
    let code = program.expect("a thread can be started").join().unwrap_or_else(|_| ExitCode::from(6));

    squall_guests::finish_optimising();
    code
}
