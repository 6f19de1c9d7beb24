//! Offers the pages of `squall lab` with Squall's own Raft in the place of a solution, so that `lab.js` can
//! try them with any scenario, and without Go.
//!
//! `lab-pages lab SCENARIO --out FILE` writes the page of a run, and `lab-pages lab --play` serves the live
//! page.

use squall_core::plan::Implementation;
use squall_core::raft::RaftSoftware;
use squall_judges::RunVerdict;
use squall_language::{adapters, scenario};
use squall_system::lab::{Request, Terminal, Trouble};
use std::process::ExitCode;

const NAME: &str = "your solution";

fn main() -> ExitCode {
    squall_system::lab::offer(show);
    squall::cli::main_with(NAME, &RaftSoftware)
}

fn show(request: &Request, terminal: &dyn Terminal) -> Result<RunVerdict, Trouble> {
    if request.play {
        terminal.play(Implementation::Guest(adapters::guest(NAME)), |_| None)?;
    } else {
        let text = std::fs::read_to_string(&request.path).expect("a file");
        let (plan, _) = scenario::read(&text).expect("a scenario");
        terminal.write(&request.out, &terminal.page(&plan))?;
    }
    Ok(RunVerdict::Pass)
}
