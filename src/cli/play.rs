//! `squall play`: serves the live page, where a click edits a scenario and the run is made anew.

use super::implementation::Whose;
use super::inputs::Scenario;
use super::what_if::Set;
use super::{Failure, Output, Status};
use anyhow::Context;
use squall_core::plan::Implementation;
use squall_language::adapters;
use squall_page::{Engine, Objection};
use squall_system::play_server::Server;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Arguments of `squall play`.
#[derive(Debug, clap::Args)]
#[command(mut_arg("set", |option| option.requires("scenario")))]
pub(super) struct Arguments {
    /// The scenario to begin with: a file, the name of one that comes with Squall, or a link copied from the
    /// page. By default five idle nodes.
    #[arg(value_name = "FILE")]
    scenario: Option<PathBuf>,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    whose: Whose,
    /// Print the address without opening a browser.
    #[arg(long)]
    no_open: bool,
    /// Listen on this port of 127.0.0.1, for example behind a tunnel. By default 27238, if it is free.
    #[arg(long, value_name = "PORT")]
    port: Option<u16>,
}

pub(super) fn play(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let played = Played::Software(arguments.whose.implementation);
    serve(arguments.scenario.as_deref(), played, arguments.port, !arguments.no_open, output)
}

/// What runs on the nodes of the live page.
#[derive(Clone, Copy)]
pub(super) enum Played {
    /// This implementation, or else the one that the scenario names.
    Software(Option<Implementation>),
    /// A solution of the Raft lab, and why it must not get a plan.
    Solution(Implementation, Objection),
}

/// Serves the page until the process is interrupted.
pub(super) fn serve(
    scenario: Option<&Path>,
    played: Played,
    port: Option<u16>,
    opens_browser: bool,
    output: &Output,
) -> Result<Status, Failure> {
    let fragment = scenario.and_then(fragment_of_link).transpose()?;
    let file = scenario.filter(|_| fragment.is_none());
    let implementation = match played {
        Played::Software(implementation) => implementation,
        Played::Solution(solution, _) => Some(solution),
    };
    let scenario = file.map(|file| Scenario::read(file, implementation, output)).transpose()?;
    adapters::admit_no_more_guests();

    let plan = scenario.as_ref().map(|scenario| &scenario.plan);
    let engine = match played {
        Played::Software(_) => Engine::new(plan, implementation, |_| None),
        Played::Solution(solution, objection) => Engine::for_lab(plan, solution, objection),
    };
    let place = file.map_or(String::new(), |file| format!("{}: ", file.display()));
    let engine = engine.map_err(|error| Failure::bad_input(place + &error))?;

    let server = match (Server::bind(engine, port), port) {
        (Err(error), Some(port)) => {
            let help = "help: choose another port, or leave out `--port` to get a free one";
            return Err(Failure::bad_input(format!("port {port} can't be opened: {error}\n{help}")));
        }
        (server, _) => server.context("no port of 127.0.0.1 can be opened")?,
    };
    let address = server.address() + fragment.unwrap_or_default();
    output.print(format_args!("{address}\n"))?;
    let is_opened = opens_browser && open(&address);
    let advice = if is_opened {
        "If no browser opens, paste this address into one"
    } else {
        "Open this address in a browser"
    };
    output.diagnose(&format!("{advice}. Ctrl-C ends the server."));
    server.run().context("the server can't start its threads")?;
    Ok(Status::Held)
}

/// The part of a link from its `#` on; none if this is no link. Nothing is fetched: that part has the
/// scenario.
fn fragment_of_link(argument: &Path) -> Option<Result<&str, Failure>> {
    let link = argument.to_str().filter(|it| it.starts_with("http://") || it.starts_with("https://"))?;
    let is_plain = |it: &&str| it[1..].chars().all(|c| c.is_ascii_alphanumeric() || "=&-_.".contains(c));
    Some(link.find('#').map(|at| &link[at..]).filter(is_plain).ok_or_else(|| {
        Failure::bad_input(
            "this link holds no scenario\nhelp: copy the whole address of the page, and put it in quotes",
        )
    }))
}

/// Asks the system to open an address. Returns whether it could be asked.
fn open(address: &str) -> bool {
    let (program, arguments): (_, &[_]) = match std::env::consts::OS {
        "macos" => ("open", &[]),
        "windows" => ("rundll32", &["url.dll,FileProtocolHandler"]),
        _ => ("xdg-open", &[]),
    };
    let mut command = Command::new(program);
    command.args(arguments).arg(address).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().is_ok()
}
