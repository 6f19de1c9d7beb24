//! Offers the pages of `squall lab` with Squall's own Raft in the place of a solution, so that `lab.js` can
//! try them with any scenario, and without Go.
//!
//! `lab-pages lab SCENARIO --out FILE` writes the page of a run, and `lab-pages lab --play` serves the live
//! page.

use squall::cli::lab::{Arguments, Terminal, Trouble};
use squall_core::plan::Implementation;
use squall_core::raft::RaftSoftware;
use squall_judges::report::RunVerdict;
use squall_language::{adapters, scenario};
use std::process::ExitCode;

const NAME: &str = "your solution";

fn main() -> ExitCode {
    squall::cli::lab::offer(show);
    squall::cli::main_with(NAME, &RaftSoftware)
}

fn show(arguments: &Arguments, terminal: &Terminal<'_>) -> Result<RunVerdict, Trouble> {
    if arguments.play.is_some() {
        terminal.play(arguments, Implementation::Guest(adapters::guest(NAME)), |_| None)?;
    } else {
        let text = std::fs::read_to_string(&arguments.path).expect("a file");
        let (plan, _) = scenario::read(&text).expect("a scenario");
        terminal.write(&arguments.out, &terminal.page(&plan))?;
    }
    Ok(RunVerdict::Pass)
}
