//! The program `squall`, with guests: `--implementation` and scenarios may name a WebAssembly module.

fn main() -> std::process::ExitCode {
    let main = || squall::cli::main_with_guests(&squall_guests::Files);
    // A panic that reaches this point is Squall's own bug: worlds keep theirs to themselves.
    std::panic::catch_unwind(main).unwrap_or_else(|_| std::process::ExitCode::from(6))
}
