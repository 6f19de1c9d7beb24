//! `squall completions` and `squall man`: shell completions and manual pages.

use super::{Arguments, Failure, Output, Status};
use anyhow::Context;
use clap::CommandFactory;
use clap_complete::Shell;
use clap_mangen::Man;
use squall_system::files::kinds::Kind;
use squall_system::files::{create_folder, write_file};
use std::path::PathBuf;

/// Arguments of `squall completions`.
#[derive(Debug, clap::Args)]
pub(super) struct CompletionArguments {
    /// The shell.
    #[arg(value_enum, value_name = "SHELL")]
    shell: Shell,
}

/// Arguments of `squall man`.
#[derive(Debug, clap::Args)]
pub(super) struct ManArguments {
    /// Write a page for each command to this folder.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
}

pub(super) fn completions(arguments: &CompletionArguments, output: &Output) -> Result<Status, Failure> {
    let mut script = Vec::new();
    clap_complete::generate(arguments.shell, &mut Arguments::command(), "squall", &mut script);
    output.print(String::from_utf8_lossy(&script))?;
    Ok(Status::Held)
}

pub(super) fn man(arguments: &ManArguments, output: &Output) -> Result<Status, Failure> {
    let command = Arguments::command();
    let Some(folder) = &arguments.out else {
        output.print(rendered(&Man::new(command))?)?;
        return Ok(Status::Held);
    };

    // Building gives each command its full name, such as squall-run.
    let mut program = command.disable_help_subcommand(true);
    program.build();
    let commands = program.get_subcommands().filter(|command| !command.is_hide_set()).chain([&program]);
    let pages: Vec<Man> = commands.cloned().map(Man::new).collect();
    for page in &pages {
        output.files.writes("--out", &folder.join(page.get_filename()), Kind::Manual)?;
    }

    create_folder(folder)?;
    for page in &pages {
        write_file(&folder.join(page.get_filename()), &rendered(page)?)?;
    }
    Ok(Status::Held)
}

fn rendered(page: &Man) -> anyhow::Result<String> {
    let mut bytes = Vec::new();
    page.render(&mut bytes).context("the page can't be made")?;
    Ok(String::from_utf8_lossy(&bytes).into_owned())
}
