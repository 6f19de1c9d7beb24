//! `squall resolve` writes a random run as a script; `squall shrink` finds the smallest scenario with the
//! same failure.

use super::implementation::Whose;
use super::inputs::{language_of, one_run, written_text};
use super::numbers::{positive, whole};
use super::options::{Chosen, Drawing, Jobs};
use super::what_if::Set;
use super::{Failure, Output, Status};
use crate::fuzz::scripts::{self, Failing, NoScript};
use crate::run::catalogue::names::ANY;
use squall_core::plan::Plan;
use squall_core::time::Duration;
use squall_findings::{Shrink, Shrunk, shrunk};
use squall_judges::format::{counted, short};
use squall_judges::{arguments_for, program_for};
use squall_language::adapters::command_in;
use squall_language::scenario::vocabulary::Language;
use squall_logs::printable;
use squall_system::files::is_same_file;
use squall_system::files::kinds::Kind;
use squall_system::stopwatch::Stopwatch;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

/// How long a run of a process is shrunk by default. The usual number of events would take an hour.
const TIME_FOR_PROCESS: Duration = Duration::from_secs(60);

/// The run to work on.
#[derive(Debug, clap::Args)]
pub(super) struct Given {
    /// A scenario, or a profile together with --seed. Give a file, or a name from `squall list`.
    #[arg(value_name = "FILE")]
    pub(super) file: PathBuf,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    pub(super) chosen: Chosen,
    #[command(flatten)]
    pub(super) whose: Whose,
    #[command(flatten)]
    pub(super) drawing: Drawing,
    /// Maximum number of events, instead of the scenario's; a run that needs more fails as a livelock.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>)]
    events: Option<NonZeroU64>,
}

impl Given {
    pub(super) fn read(&self, output: &Output) -> Result<Plan, Failure> {
        let plan = one_run(&self.file, self.chosen.one()?, self.whose, self.drawing, self.events, output)?;
        Ok(Plan { events: self.events.or(plan.events), ..plan })
    }

    /// The run's origin for a comment in a scenario, which a line break would end.
    fn name(&self) -> String {
        let file = printable(&self.file.to_string_lossy());
        match self.chosen.one() {
            // A guided run may keep the seed of the run that it varies.
            Ok(Some(seed)) if self.drawing.learn => format!("guided run {seed} of {file}"),
            _ => file,
        }
    }

    /// A command that looks for a failing seed.
    fn search(&self, output: &Output) -> String {
        let name = self.file.display().to_string();
        let is_drawn = language_of(&self.file, output) == Language::Profile;
        let command = if is_drawn { "fuzz" } else { "run" };
        let program = program_for(self.whose.implementation.unwrap_or_default());
        format!("{program} {command} {}{} --seeds 0..1000", arguments_for(&name), self.whose.option())
    }
}

const RESOLVED: &str = "\
Examples:
  squall resolve scenarios/storms/everything.ron --seed 7
  squall resolve cruel --seed 7 --out seven.ron    (the run that seed 7 draws from the profile)";

const SHRUNKEN: &str = "\
Examples:
  squall shrink target/squall/fuzz/canary-durable-commit.ron --out small.ron
  squall shrink canary --seed 3                    (the run that seed 3 draws from the profile)";

/// Arguments of `squall resolve`.
#[derive(Debug, clap::Args)]
#[command(after_help = RESOLVED, mut_arg("seeds", |seeds| seeds.hide(true)))]
pub(super) struct ResolveArguments {
    #[command(flatten)]
    given: Given,
    /// Write the scenario to this file instead of printing it.
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
}

/// Arguments of `squall shrink`.
#[derive(Debug, clap::Args)]
#[command(after_help = SHRUNKEN, mut_arg("seeds", |seeds| seeds.hide(true)))]
#[command(mut_arg("jobs", |jobs| jobs.help("Maximum number of parallel runs. Shrinking needs only one")))]
pub(super) struct ShrinkArguments {
    #[command(flatten)]
    given: Given,
    /// Write the scenario to this file instead of printing it. The file always contains the smallest
    /// scenario so far; to resume after an interrupt, shrink that file.
    #[arg(long, short, value_name = "FILE")]
    out: Option<PathBuf>,
    /// Maximum number of runs. By default shrinking stops after 40 million simulated events, which take less
    /// than a minute with Squall's Raft, or after 4 million with a module or openraft.
    #[arg(long, value_name = "N", value_parser = whole)]
    runs: Option<u64>,
    /// Try nothing new after this much real time, such as 60s. Finishing can take some seconds more. The
    /// result then depends on the machine. For 'exec:COMMAND' it is 60s, unless --runs is given.
    #[arg(long = "for", value_name = "TIME")]
    time: Option<Duration>,
    #[command(flatten)]
    _jobs: Jobs,
    /// Print nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

pub(super) fn resolve(arguments: &ResolveArguments, output: &Output) -> Result<Status, Failure> {
    let plan = arguments.given.read(output)?;
    arguments.out.iter().try_for_each(|out| output.files.writes("--out", out, Kind::Script))?;
    let from = arguments.given.name();
    let text = scripts::resolved_text(&plan, &from).map_err(Failure::bad_input)?;
    output.print_or_write(&text, arguments.out.as_deref())?;
    Ok(Status::Held)
}

pub(super) fn shrink(arguments: &ShrinkArguments, output: &Output) -> Result<Status, Failure> {
    let plan = arguments.given.read(output)?;
    if let Some(out) =
        arguments.out.as_ref().filter(|out| !is_gone_on_with(&arguments.given.file, out, output))
    {
        output.files.writes("--out", out, Kind::Script)?;
    }

    let from = arguments.given.name();
    let failing = Failing::new(&plan, &from).map_err(|reason| match reason {
        NoScript::Unstatable(message) => Failure::bad_input(message),
        NoScript::Passes(verdict) => Failure::bad_input(format!(
            "{from} does not fail with seed {}: its verdict is {verdict}\n\
             help: only failures can be shrunk; find a failing seed with `{}`",
            plan.seed,
            arguments.given.search(output)
        )),
    })?;

    if !arguments.quiet {
        output.diagnose(&format_args!("shrinking {from}, which fails by: {}", failing.failure.signature));
    }
    let watch = Stopwatch::start();
    let is_process = command_in(plan.cluster.implementation.name()).is_some();
    let time = arguments.time.or((is_process && arguments.runs.is_none()).then_some(TIME_FOR_PROCESS));
    let is_late = || time.is_some_and(|time| watch.nanos() >= time.nanos());
    let mut trouble = None;
    let shrunk = {
        let _progress = (!arguments.quiet)
            .then(|| squall_system::progress::Progress::of_wait("trying smaller scenarios"));
        let mut kept = |smaller: &Plan| {
            if let Some(out) = &arguments.out {
                let text = scripts::unfinished_text(smaller, &from);
                trouble = output.print_or_write(&text, Some(out)).err().or(trouble.take());
            }
        };
        // The first smaller scenario may take long to find.
        kept(&failing.script);
        let mut attempt = squall_findings::attempts_like(&failing.script);
        let shrink = Shrink::new(failing.script.clone(), failing.failure.clone(), &mut attempt, &mut kept)
            .resolved_from(&plan)
            .until(&is_late);
        match arguments.runs {
            Some(runs) => shrink.at_most(runs).finish(),
            None => shrink.within(Shrink::usual_events(&plan)).finish(),
        }
    };
    if let Some(trouble) = trouble {
        return Err(trouble.into());
    }

    let Shrunk { runs, unfinished, .. } = shrunk;
    let (before, after) = (size(&failing.script), size(&shrunk.plan));
    output.print_or_write(&failing.shrunk_text(shrunk), arguments.out.as_deref())?;
    if arguments.quiet {
        return Ok(Status::Held);
    }

    let more = match unfinished {
        true if is_late() => "; it may get smaller with more time in --for",
        true => "; it may get smaller with more --runs",
        false => "",
    };
    let runs = counted(runs, "run");
    output.diagnose(&if after == before {
        format!("tried {runs}{more}\n  it still has {after}")
    } else {
        format!("shrunk in {runs}{more}\n  from {before}\n  to {after}")
    });
    output.diagnose(&match &arguments.out {
        Some(out) => format!("wrote {}", out.display()),
        None => "the scenario went to standard output; --out FILE writes it to a file".into(),
    });
    Ok(Status::Held)
}

/// The parts of a script that shrinking reduces, such as `2 faults, 3 nodes, 1 client and 1.50s`.
fn size(script: &Plan) -> String {
    format!(
        "{}, {}, {} and {}",
        counted(script.faults.len() as u64, "fault"),
        counted(script.cluster.nodes().into(), "node"),
        counted(script.clients.as_ref().map_or(0, |clients| clients.count.into()), "client"),
        short(script.duration)
    )
}

/// Whether the file was written by `squall shrink`, so that it can be shrunk further in place.
fn is_gone_on_with(file: &Path, out: &Path, output: &Output) -> bool {
    is_same_file(file, out)
        && written_text(file, &ANY, output).is_ok_and(|text| text.starts_with(shrunk::BEGINNING))
}
