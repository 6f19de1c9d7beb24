//! `squall from`: a scenario with the settings of a real cluster.

use super::{Failure, Output, Status};
use clap::builder::{PossibleValuesParser, TypedValueParser};
use squall_core::plan::System;
use squall_import::{Recipe, SYSTEMS};
use squall_judges::format::wrap;
use squall_system::files::kinds::Kind;
use std::path::PathBuf;

/// The longest file. Rendered manifests often hold dashboards and definitions of resources too.
const MAX_BYTES: u64 = 4 << 20;

const EXAMPLES: &str = "\
Examples:
  squall from etcd.conf.yml --out mine.ron
  squall from etcd.conf.yml --recipe rolling-upgrade | squall run -
  squall from /etc/consul.d/*.hcl | squall run -
  squall from -- etcd --heartbeat-interval 250 --election-timeout 2500
  env | squall from -";

/// Arguments of `squall from`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// The configuration of one or more servers; - is standard input. Later files override earlier ones.
    #[arg(value_name = "FILE", required_unless_present_any = ["command", "system"])]
    files: Vec<PathBuf>,
    /// The command line of a server. It is only read.
    #[arg(last = true, value_name = "COMMAND")]
    command: Vec<String>,
    /// The system, if the settings don't show it. Without a file you get its defaults.
    #[arg(long, value_parser = system(), ignore_case = true)]
    system: Option<System>,
    /// Rehearse this operation with your settings. By default the leader crashes.
    #[arg(long, value_name = "NAME", value_parser = recipe())]
    recipe: Option<Recipe>,
    /// Write the scenario to this file instead of printing it.
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
}

fn system() -> impl TypedValueParser<Value = System> {
    PossibleValuesParser::new(SYSTEMS.map(|(name, _)| name)).map(|given| {
        let found = SYSTEMS.into_iter().find(|(name, _)| name.eq_ignore_ascii_case(&given));
        found.expect("one of the possible values").1
    })
}

fn recipe() -> impl TypedValueParser<Value = Recipe> {
    PossibleValuesParser::new(Recipe::all().map(|recipe| recipe.name))
        .map(|given| Recipe::all().find(|recipe| recipe.name == given).expect("one of the possible values"))
}

pub(super) fn from(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let mut files = Vec::new();
    for path in &arguments.files {
        let text = output.files.text(path, MAX_BYTES, "configuration").map_err(Failure::bad_input)?;
        files.push((path.display().to_string(), text.to_string()));
    }
    if !arguments.command.is_empty() {
        // The shell has removed the quotes. A single argument is a whole command.
        let quoted = |word: &String| match arguments.command.len() > 1
            && word.contains([' ', ';', '&', '|', '#', '('])
        {
            true => format!("'{}'", word.replace('\'', "")),
            false => word.clone(),
        };
        files.push((
            squall_import::COMMAND_LINE.into(),
            Vec::from_iter(arguments.command.iter().map(quoted)).join(" "),
        ));
    }
    arguments.out.iter().try_for_each(|out| output.files.writes("--out", out, Kind::Imported))?;
    let (scenario, warnings) =
        squall_import::scenario(&files, arguments.system, arguments.recipe).map_err(Failure::bad_input)?;
    for warning in warnings {
        output.diagnose(&wrap(&format!("warning: {warning}"), output.width_of_diagnostics()));
    }
    output.print_or_write(&scenario, arguments.out.as_deref())?;
    Ok(Status::Held)
}
