//! `squall second-process`: repeats a run for `squall run --check-determinism`.

use super::implementation::of_argument;
use super::{Failure, Output, Status};
use anyhow::{Context, anyhow};
use squall_core::plan::Implementation;
use squall_core::time::Duration;
use squall_language::scenario;
use squall_system::second_process::Again;

/// Arguments of the hidden `squall second-process`, which reads a scenario from its standard input.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// Starts the program that the scenario names.
    #[arg(long = "implementation", value_parser = of_argument)]
    _program: Option<Implementation>,
    #[arg(long)]
    until: Option<Duration>,
    #[arg(long)]
    fail_fast: bool,
    /// Print the records from this number ..
    #[arg(long, requires = "to")]
    from: Option<u64>,
    /// .. to this one, excluded.
    #[arg(long, requires = "from")]
    to: Option<u64>,
    #[arg(long)]
    inject_nondeterminism: bool,
}

pub(super) fn repeat(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let text = std::io::read_to_string(std::io::stdin()).context("standard input can't be read")?;
    let (plan, _) = scenario::read(&text).map_err(|errors| anyhow!("{errors}"))?;
    let again = Again {
        plan: &plan,
        until: arguments.until,
        fail_fast: arguments.fail_fast,
        disturb: arguments.inject_nondeterminism,
    };

    let range = arguments.from.zip(arguments.to).map(|(from, to)| from..to);
    let lines = again.lines(range);
    output.print(format_args!("{}\n", lines.join("\n")))?;
    Ok(Status::Held)
}
