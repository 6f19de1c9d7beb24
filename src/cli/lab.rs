//! `squall lab`: the arguments and the terminal of a command that `squall-guests` carries out.

use super::hand_over::hand_over;
use super::numbers::{seed, seeds};
use super::options::{Jobs, Printed};
use super::{Failure, Output, Status, answer, play};
use clap::ValueEnum;
use squall_core::plan::{Implementation, Plan};
use squall_core::time::Duration;
use squall_render::run_page;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_other_kind;
use squall_system::files::{create_folder, files_in, write_file};
use squall_system::lab::{self, Part, Request, Terminal, Trouble};
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall lab`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// The folder of raft.go, or of the whole lab.
    #[arg(value_name = "PATH", default_value = ".")]
    path: PathBuf,
    /// Test only this part. By default all parts are tested in order, up to the first that fails.
    #[arg(long, value_enum)]
    part: Option<Part>,
    /// Test for this much real time, shared among the parts; by default 60s. Each part gets at least 20 runs.
    #[arg(long = "for", value_name = "TIME")]
    time: Option<Duration>,
    /// Run only this seed, to repeat a failure.
    #[arg(long, value_name = "N", value_parser = seed, conflicts_with = "seeds")]
    seed: Option<u64>,
    /// Run the seeds from A to B, B excluded, in each part.
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    /// Name the field of your Raft that holds its term, vote, log, base or commit, such as
    /// vote=state.votedTo. With log=none the log is not read.
    #[arg(long, value_name = "WHAT=FIELD")]
    field: Vec<String>,
    /// Report a failing run at once: don't make it smaller, and don't try the course's tests.
    #[arg(long)]
    no_shrink: bool,
    /// Fail the test on any deviation from the paper, even a harmless one.
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    printed: Printed,
    #[command(flatten)]
    jobs: Jobs,
    /// Folder for the page of a failing run, and for everything that your code printed in it.
    #[arg(long, short, value_name = "DIR", default_value = "target/squall/lab")]
    out: PathBuf,
    /// Instead of testing it, open your solution as a live cluster in the browser, as `squall play` does.
    /// FILE is a scenario to begin with.
    #[arg(long, value_name = "FILE", num_args = 0..=1, conflicts_with_all = ["time", "seed", "seeds", "no_shrink", "strict", "json", "form"])]
    play: Option<Option<PathBuf>>,
    /// With --play: print the address without opening a browser.
    #[arg(long, requires = "play")]
    no_open: bool,
    /// With --play: listen on this port of 127.0.0.1. By default 27238, if it is free.
    #[arg(long, value_name = "PORT", requires = "play")]
    port: Option<u16>,
}

const EXAMPLES: &str = "\
Examples:
  squall lab src/raft1
  squall lab src/raft1 --part snapshots --for 10m
  squall lab src/raft1 --part log --seed 17
  squall lab src/raft1 --play

It needs Go 1.27 and the program squall-guests. docs/lab.md has a worked example.";

impl Arguments {
    fn request(&self) -> Request {
        Request {
            path: self.path.clone(),
            part: self.part,
            time: self.time,
            seed: self.seed,
            seeds: self.seeds.clone(),
            field: self.field.clone(),
            no_shrink: self.no_shrink,
            strict: self.strict,
            json: self.printed.is_json(),
            threads: self.jobs.threads(),
            out: self.out.clone(),
            play: self.play.is_some(),
        }
    }
}

/// The output of the program.
struct LabOutput<'a> {
    output: &'a Output,
    arguments: &'a Arguments,
}

impl Terminal for LabOutput<'_> {
    fn width(&self) -> usize {
        self.output.width()
    }

    fn print(&self, text: &str) -> Result<(), Trouble> {
        if self.arguments.printed.is_json() {
            self.output.diagnose(&text);
            return Ok(());
        }
        self.output.print(text).map_err(failed)
    }

    fn print_json(&self, object: &serde_json::Value) {
        answer::give_content(object);
    }

    fn write(&self, file: &Path, text: &str) -> Result<(), Trouble> {
        refuse_other_kind("--out", file, kind_of(file)).map_err(failed)?;
        file.parent().map_or(Ok(()), create_folder).map_err(failed)?;
        write_file(file, text).map_err(failed)
    }

    fn play(
        &self,
        implementation: Implementation,
        objection: fn(&Plan) -> Option<&'static str>,
    ) -> Result<(), Trouble> {
        let Self { output, arguments } = self;
        let scenario = arguments.play.as_ref().and_then(Option::as_deref);
        let played = play::Played::Solution(implementation, objection);
        play::serve(scenario, played, arguments.port, !arguments.no_open, output).map(drop).map_err(
            |failure| {
                let text = anstream::adapter::strip_str(&failure.to_string()).to_string();
                let message = text.strip_prefix("error: ").unwrap_or(&text).to_owned();
                if failure.status() == Status::BadInput {
                    Trouble::BadInput(message)
                } else {
                    Trouble::Failed(message)
                }
            },
        )
    }

    fn page(&self, plan: &Plan) -> String {
        run_page::of_lab(plan, None)
    }

    fn page_at(&self, plan: &Plan, time: squall_core::time::Time) -> String {
        run_page::of_lab(plan, Some(time))
    }
}

fn failed(error: impl std::fmt::Display) -> Trouble {
    Trouble::Failed(format!("{error:#}"))
}

pub(super) fn lab(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.play.is_none() {
        note_outputs(&arguments.out, output)?;
    }

    let Some(lab) = lab::offered() else {
        let (message, help) = hand_over("lab");
        return Err(Failure::bad_input(format!("{message}\nhelp: {help}")));
    };
    lab(&arguments.request(), &LabOutput { output, arguments }).map(Status::from).map_err(|trouble| {
        match trouble {
            Trouble::BadInput(message) => Failure::bad_input(message),
            Trouble::Failed(message) => Failure::Other(anyhow::Error::msg(message)),
        }
    })
}

/// Registers each file in the folder that the test may replace. Which ones it writes depends on its runs.
fn note_outputs(folder: &Path, output: &Output) -> Result<(), Failure> {
    for extension in ["html", "txt"] {
        let files = files_in(folder, extension).unwrap_or_default();
        for file in files.iter().filter(|file| is_named_after_run(file)) {
            output.files.writes("--out", file, kind_of(file))?;
        }
    }
    Ok(())
}

/// Whether the name of a file begins with a part and a seed, as `log-17.html` does.
fn is_named_after_run(file: &Path) -> bool {
    let stem = file.file_stem().unwrap_or_default().to_string_lossy();
    let mut words = stem.split('-');
    let (Some(name), Some(seed)) = (words.next(), words.next()) else { return false };

    let mut parts = Part::value_variants().iter().filter_map(Part::to_possible_value);
    parts.any(|part| part.get_name() == name) && seed.parse::<u64>().is_ok()
}

fn kind_of(file: &Path) -> Kind {
    if file.extension().is_some_and(|extension| extension == "html") { Kind::Page } else { Kind::LabPrints }
}
