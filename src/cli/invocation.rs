//! Takes from the command line what the commands in reports have to repeat.

use clap::ArgMatches;
use squall_judges::Invocation;
use squall_language::adapters;

/// Notes how this process was called. `program` is what a user types to start it.
pub(super) fn install(matches: &ArgMatches, program: Option<String>) {
    let Some((command, options)) = matches.subcommand() else { return };
    let mut invocation = Invocation::default();
    invocation.chooses_implementation = options.ids().any(|id| id == "implementation");

    // A user's program is seldom on the `PATH`, and need not be named like its software.
    if adapters::usual().is_some() {
        invocation.own_program = program;
        invocation.chooses_implementation = true;
    }

    if command == "run" {
        invocation.events = options.get_one("events").copied();
        invocation.until = options.get_one("until").copied();
    }
    invocation.install();
}
