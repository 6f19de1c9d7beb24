//! Options that several commands share.

use crate::files::together;
use crate::render::page::FILED;
use crate::render::text;
use clap::{Args, ValueEnum};
use squall_fuzzer::runner::FileError;
use std::num::NonZeroUsize;
use std::path::Path;

/// How many runs go on at a time.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Jobs {
    /// Number of runs at a time; by default one for each core. The results do not depend on it.
    #[arg(long, value_name = "N", value_parser = jobs)]
    jobs: Option<NonZeroUsize>,
}

impl Jobs {
    /// The number of threads that run them.
    pub(super) fn threads(self) -> usize {
        let cores = || std::thread::available_parallelism().map_or(1, NonZeroUsize::get);
        self.jobs.map_or_else(cores, NonZeroUsize::get)
    }
}

fn jobs(text: &str) -> Result<NonZeroUsize, String> {
    text.parse().map_err(|_| "write how many runs go on at a time: 1 or more".to_string())
}

/// In which form a command prints its result.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Printed {
    /// Print the result in this form.
    #[arg(long, value_enum, default_value = "text", value_name = "FORM")]
    form: Form,
    /// Print one JSON document: the same as --form json.
    #[arg(long, conflicts_with = "form")]
    json: bool,
}

impl Printed {
    pub(super) fn form(self) -> Form {
        if self.json { Form::Json } else { self.form }
    }
}

/// The forms of a result.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Form {
    /// Tables for a terminal.
    Text,
    /// Tables for a page, or for the summary of a job.
    Markdown,
    /// One page that needs no network.
    Html,
    /// One document for programs.
    Json,
}

impl Form {
    /// The forms that `--out` writes, by their extensions.
    pub(super) const FILES: [(&str, Self); 4] =
        [("txt", Self::Text), ("md", Self::Markdown), ("html", Self::Html), ("json", Self::Json)];

    /// Writes a result to a folder in all forms.
    pub(super) fn write_all(
        folder: &Path,
        name: &str,
        render: impl Fn(Self, &text::Form<'_>) -> String,
    ) -> Result<(), FileError> {
        let files = Self::FILES.map(|(extension, form)| (extension, render(form, &FILED)));
        together::write_forms(folder, Path::new(name), &files)
    }
}
