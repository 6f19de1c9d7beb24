//! Options that several commands share. Each is defined once, so that it works alike everywhere.

use super::Failure;
use super::numbers::{positive, seed, seeds};
use clap::{Arg, Args, Command, ValueEnum};
use squall_core::time::Duration;
use squall_render::page::FILED;
use squall_render::text;
use squall_runner::FileError;
use squall_system::files::together;
use std::num::{NonZeroU64, NonZeroUsize};
use std::ops::Range;
use std::path::Path;

/// How many runs go on at a time.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Jobs {
    /// Number of parallel runs; by default one per core. The results do not depend on it.
    #[arg(long, short, value_name = "N", value_parser = jobs)]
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

/// The seeds that the user has chosen.
#[derive(Clone, Debug, Args)]
pub(super) struct Chosen {
    /// Use only this seed.
    #[arg(long, value_name = "N", value_parser = seed)]
    pub(super) seed: Option<u64>,
    /// Use the seeds from A to B, B excluded.
    #[arg(long, value_name = "A..B", value_parser = seeds, conflicts_with = "seed")]
    pub(super) seeds: Option<Range<u64>>,
}

impl Chosen {
    /// The seeds as a range, for a command that makes many runs.
    pub(super) fn range(&self) -> Result<Option<Range<u64>>, Failure> {
        match self.seed {
            None => Ok(self.seeds.clone()),
            Some(u64::MAX) => Err(Failure::bad_input("this command needs a seed below 2^64 - 1")),
            Some(seed) => Ok(Some(seed..seed + 1)),
        }
    }

    /// The seed, for a command that works on one run. `squall fuzz` names a run by a range of one seed.
    pub(super) fn one(&self) -> Result<Option<u64>, Failure> {
        match self.seeds {
            None => Ok(self.seed),
            Some(Range { start, end }) if end - start == 1 => Ok(Some(start)),
            Some(Range { start, end }) => Err(Failure::bad_input(format!(
                "this command works on one run, but --seeds {start}..{end} names several\n\
                 help: choose one, as with `--seed {start}`"
            ))),
        }
    }
}

/// The options of `squall fuzz` that decide which run a seed of a profile is.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Drawing {
    /// With a profile: the run that `squall fuzz --learn` makes for the seed.
    #[arg(long)]
    pub(super) learn: bool,
    /// Number of seeds in a series, as in the `replay` line of a finding.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, requires = "learn")]
    pub(super) series: Option<NonZeroU64>,
    /// With a profile: the time for electing a leader after the faults, as in `squall fuzz`.
    #[arg(long, value_name = "T", value_parser = bound)]
    pub(super) recover_within: Option<Duration>,
}

impl Drawing {
    /// Whether the run differs from the one that the profile and the seed alone give.
    pub(super) const fn is_given(self) -> bool {
        self.learn || self.recover_within.is_some()
    }
}

/// Reads a time above 0.
pub(super) fn bound(text: &str) -> Result<Duration, String> {
    let bound = text.parse::<Duration>().map_err(|error| error.to_string())?;
    if bound == Duration::ZERO { Err("write a time above 0, such as 30s".into()) } else { Ok(bound) }
}

/// Adds what holds only for one command, such as a default, to the help of a shared option.
pub(super) fn noting(note: &'static str) -> impl FnOnce(Arg) -> Arg {
    move |option| {
        let help = format!("{}. {note}", option.get_help().expect("shared options have help"));
        option.help(help)
    }
}

/// Lets `#[command(option_groups(..))]` give headings to the options of a command. The shared options can't
/// have their own, since these differ between commands.
pub(super) trait OptionGroups {
    /// Lists each option below its heading, in this order. Options that are not named come first.
    fn option_groups(self, groups: &[(&'static str, &[&str])]) -> Self;
}

impl OptionGroups for Command {
    fn option_groups(mut self, groups: &[(&'static str, &[&str])]) -> Self {
        for (heading, options) in groups {
            for (place, option) in options.iter().enumerate() {
                self = self.mut_arg(option, |option| option.help_heading(*heading).display_order(place));
            }
        }
        self
    }
}

/// In which of its `Forms` a command prints its result.
#[derive(Clone, Copy, Debug, Args)]
pub(super) struct Printed<Forms: ValueEnum + Send + Sync + 'static = Plain> {
    /// Print the result in this format; --json is short for --form json.
    #[arg(long, value_enum, value_name = "FORM")]
    #[arg(default_value = "text", default_value_if("json", "true", "json"))]
    pub(super) form: Forms,
    #[arg(long, hide = true, conflicts_with = "form")]
    json: bool,
}

impl Printed {
    pub(super) fn is_json(self) -> bool {
        self.form == Plain::Json
    }
}

/// The forms that every result has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Plain {
    Text,
    Json,
}

/// The forms of a result that can be a page, too.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Form {
    Text,
    Json,
    Markdown,
    Html,
}

impl Form {
    /// The forms that `--out` writes, by their extensions.
    pub(super) const FILES: [(&str, Self); 4] =
        [("txt", Self::Text), ("md", Self::Markdown), ("html", Self::Html), ("json", Self::Json)];

    /// Writes a result to a folder in all formats.
    pub(super) fn write_all(
        folder: &Path,
        name: &str,
        render: impl Fn(Self, &text::Form<'_>) -> String,
    ) -> Result<(), FileError> {
        let files = Self::FILES.map(|(extension, form)| (extension, render(form, &FILED)));
        together::write_forms(folder, Path::new(name), &together::marked(files))
    }
}
