//! `squall learn`: one page that teaches Raft by recorded runs.

use super::{Failure, Output, Status};
use crate::run::catalogue::lessons;
use squall_system::files::kinds::Kind;
use squall_system::files::page::PageFile;
use std::path::PathBuf;

/// Arguments of `squall learn`.
#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// The file to write. Open it in a browser; it needs no network.
    #[arg(long, short, value_name = "FILE", default_value = "learn-raft.html")]
    out: PathBuf,
}

pub(super) fn learn(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    output.files.writes("--out", &arguments.out, Kind::Page)?;
    let file = PageFile::begin(&arguments.out)?;
    file.end(&lessons::page()?)?;
    output.print(format_args!("written: {}\nOpen it in a browser.\n", arguments.out.display()))?;
    Ok(Status::Held)
}
