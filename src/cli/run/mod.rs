//! `squall run`: runs scenarios and reports what happened.

mod focus;
mod many;
mod one;
mod varied;

use super::fuzz::FINDINGS;
use super::implementation::Whose;
use super::inputs::{Inputs, Scenario, is_profile, one_run};
use super::numbers::{percentage, positive};
use super::options::{Chosen, Drawing, Form, Jobs, Printed, noting};
use super::what_if::{Set, Vary};
use super::{Failure, Output, Status, junit};
use crate::run::scenario_runs::Work;
use squall_core::plan::Plan;
use squall_core::time::{Duration, Time};
use squall_experiment::ranking::MOST_COMPARED;
use squall_judges::{Judges, program_for, shell_word};
use squall_language::scenario;
use squall_logs::printable;
use squall_render::report_files::{FORMS, name_of_not_run};
use squall_render::{cluster_state, run_page};
use squall_runner::slug_of;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_unwritable;
use squall_system::files::{create_folder, trace};
use squall_system::second_process::Again;
use std::collections::BTreeMap;
use std::num::NonZeroU64;
use std::path::{Path, PathBuf};

/// Arguments of `squall run`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default each scenario's own seed, or 20 to 100 seeds with --vary")))]
#[command(mut_arg("vary", |option| option.conflicts_with("fail_fast")))]
pub(super) struct Arguments {
    /// Scenario files, or patterns in quotes such as 'scenarios/**/*.ron'; or a profile together with --seed.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    vary: Vary,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    whose: Whose,
    #[command(flatten)]
    drawing: Drawing,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed<Form>,
    /// Print only failures and the last lines; no progress.
    #[arg(long, short)]
    quiet: bool,
    /// Print all tables, with the definition of each figure.
    #[arg(long, conflicts_with = "quiet")]
    full: bool,
    /// Stop a run at its first broken rule, and stop after the first failed run.
    #[arg(long)]
    fail_fast: bool,
    /// Pass even if this share of each scenario's seeds misses expectations, such as 1%. Safety violations
    /// and panics always fail.
    #[arg(long, value_name = "PERCENT", value_parser = percentage)]
    allow_failures: Option<f64>,
    /// Also write the report to this folder as .txt, .json, .md, .html and .svg, named after the scenario's
    /// file. A single run also gets the page of --page, and many seeds get one summary. Two to five scenarios
    /// with --seeds also get their comparison, and --vary gets only that.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Write a JUnit XML file with a case for each scenario. A missing or invalid file is then a case with an
    /// error, and the others are run.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Repeat each run in a second process and show the first record that differs, if any.
    #[arg(long)]
    check_determinism: bool,
    #[command(flatten, next_help_heading = "Look closer at one run")]
    closer: Closer,
    /// Make this run nondeterministic, to test the check.
    #[arg(long, hide = true)]
    inject_nondeterminism: bool,
}

/// Options that need exactly one run.
#[derive(Debug, clap::Args)]
struct Closer {
    /// Stop the run at this virtual time, such as 1.5s. A scenario with expectations then has no verdict.
    #[arg(long, value_name = "T")]
    until: Option<Duration>,
    /// Maximum number of events, instead of the scenario's; a run that needs more fails as a livelock.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, conflicts_with_all = ["at", "check_determinism"])]
    events: Option<NonZeroU64>,
    /// Show the state of every node at this virtual time instead of the report.
    #[arg(long, value_name = "T", conflicts_with_all = ["until", "json", "form", "out", "check_determinism", "focus", "trace"])]
    at: Option<Duration>,
    /// Print records before the report: node=3, link=1-2 (1>2 for one direction; c1 is a client),
    /// kind=RequestVote, or record=120 for a record with its causes and direct effects. May be repeated: two
    /// kinds are alternatives, a node and a kind must both match. With --trace the records go to that file.
    #[arg(long, value_name = "WHAT")]
    focus: Vec<String>,
    /// Report which events, faults, role changes and refusals the run reached, and which were missed.
    #[arg(long, conflicts_with = "at")]
    coverage: bool,
    /// Write everything that happens in the run to a file, as numbered records.
    #[arg(long, value_name = "FILE")]
    trace: Option<PathBuf>,
    /// Format of the trace. By default it is text for a .txt file, chrome for .json, shiviz for .log, and
    /// jsonl for all others.
    #[arg(long, value_name = "FORMAT", value_enum, requires = "trace")]
    trace_format: Option<trace::Format>,
    /// Write an HTML page for stepping through the run: who led, each message, and what led to an event. It
    /// needs no network. With --vary it has the plots instead.
    #[arg(long, value_name = "FILE", conflicts_with = "at")]
    page: Option<PathBuf>,
    /// Write the clients' operations to a file for `squall check-history`.
    #[arg(long, value_name = "FILE", conflicts_with = "at")]
    history: Option<PathBuf>,
}

const EXAMPLES: &str = "\
Examples:
  squall run leader-crash --seed 7
  squall run leader-crash --set voters=3 --set heartbeat=20ms
  squall run leader-crash --vary voters=3,5,7    (which is best?)
  squall run leader-crash --vary default.latency=1ms,30ms --page plots.html
  squall run cold-start --set clients.count=4 --set cost_per_frame=1ms --vary rate=100,200,400
  squall run 'scenarios/**/*.ron' --quiet
  squall run before.ron after.ron --seeds 0..100    (does the change help?)
  squall run leader-crash --page crash.html    (open it in a browser)
  squall run leader-crash --at 5.1s
  squall run leader-crash --focus node=3 --focus kind=RequestVote
  squall run leader-crash --trace crash.json    (open it in ui.perfetto.dev)

After an interrupt the report covers the finished runs, if any; the exit code is 6 unless one failed.";

pub(super) fn run(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.vary.is_given() {
        return varied::run(arguments, output);
    }

    let Inputs { scenarios, not_run, invalid } = read(arguments, output)?;
    junit::refuse_unwritable(arguments.junit.as_deref())?;

    // A guided run may keep the seed of the run that it varies.
    let of_scenario = Chosen { seed: None, seeds: None };
    let Chosen { seed, seeds } =
        if arguments.drawing.is_given() { of_scenario } else { arguments.chosen.clone() };
    let work = Work { scenarios, not_run, invalid, seed, seeds };
    if arguments.allow_failures.is_some() && work.seeds() < 2 {
        return Err(Failure::bad_input(
            "--allow-failures needs several seeds\nhelp: add a range, such as `--seeds 0..1000`",
        ));
    }
    let is_comparison = work.seeds.is_some() && work.skipped() == 0 && work.scenarios.len() <= MOST_COMPARED;
    if arguments.is_page() && work.asked() > work.seeds() && !is_comparison {
        return Err(Failure::bad_input(
            "Markdown and HTML show one scenario, but there are several\n\
             help: `--out DIR` writes a report for each, and `--seeds 0..20` compares up to five",
        ));
    }
    if work.asked() > 1 {
        arguments.closer.refuse(&work)?;
    }
    note_outputs(&work, arguments, output)?;

    if work.count() != 1 || work.skipped() > 0 {
        return many::run(&work, arguments, output);
    }
    let (scenario, plan) = work.piece(0);
    let plan = Plan { events: arguments.closer.events.or(plan.events), ..plan };
    arguments.closer.check(&plan)?;
    match arguments.closer.at {
        Some(time) => look(&scenario.name(), &plan, Time::ZERO + time, output),
        None => one::run(scenario, &plan, arguments, output),
    }
}

/// Reads the scenarios, or draws the run that the seed selects from a profile.
fn read(arguments: &Arguments, output: &Output) -> Result<Inputs, Failure> {
    let Arguments { files, chosen, whose, drawing, junit, .. } = arguments;
    let has_seed = chosen.seed.is_some() || chosen.seeds.is_some();
    let name = match files.as_slice() {
        [name] if drawing.is_given() || has_seed && is_profile(name, output) => name,
        _ if drawing.is_given() => {
            return Err(Failure::bad_input(
                "--learn and --recover-within choose a run of one profile\nhelp: name one profile and one --seed",
            ));
        }
        _ => return Scenario::read_all(files, whose.implementation, junit.is_some(), output),
    };

    if let Some(seeds) =
        chosen.seeds.as_ref().filter(|seeds| seeds.end - seeds.start > 1 && !drawing.is_given())
    {
        let (name, program) =
            (name.display().to_string(), program_for(whose.implementation.unwrap_or_default()));
        let command = format!("{program} fuzz {}{} --seeds {seeds:?}", shell_word(&name), whose.option());
        return Err(Failure::bad_input(format!(
            "{name} is a profile\nhelp: make many of its runs with `{command}`"
        )));
    }
    let seed = chosen.one()?;
    let plan = one_run(name, seed, *whose, *drawing, arguments.closer.events, output)?;
    let path = match seed.filter(|_| drawing.is_given()) {
        Some(seed) => save_drawn(&plan, seed, output)?,
        None => name.clone(),
    };
    Ok(Inputs { scenarios: vec![Scenario::new(path, plan, Vec::new())], ..Inputs::default() })
}

/// Writes a random run to a file, and returns its path. The commands in a report name a file and a seed, and
/// with the profile as that file they would lead to another run.
fn save_drawn(plan: &Plan, seed: u64, output: &Output) -> Result<PathBuf, Failure> {
    let folder = Path::new(FINDINGS);
    let path = folder.join(format!("{}-seed-{seed}.ron", slug_of(&plan.name)));
    output.files.writes("this run", &path, Kind::Script)?;
    create_folder(folder)?;

    let head = format!("// {}\n", printable(&plan.description()));
    output.print_or_write(&(head + &scenario::write(plan)), Some(&path))?;
    output.diagnose(&format_args!("note: the scenario of this run is in {}", path.display()));
    Ok(path)
}

impl Arguments {
    fn is_json(&self) -> bool {
        self.printed.form == Form::Json
    }

    fn is_page(&self) -> bool {
        matches!(self.printed.form, Form::Markdown | Form::Html)
    }

    /// How to repeat the run of this plan.
    const fn again<'a>(&self, plan: &'a Plan) -> Again<'a> {
        Again {
            plan,
            until: self.closer.until,
            fail_fast: self.fail_fast,
            disturb: self.inject_nondeterminism,
        }
    }
}

/// Prints the state of every node at this time.
fn look(file: &str, plan: &Plan, time: Time, output: &Output) -> Result<Status, Failure> {
    let mut judges = Judges::new(plan).following_defences(plan);
    match squall_runner::look(plan, time, &mut judges) {
        Ok(look) => {
            output.print(cluster_state::text(file, plan, time, &look, &judges, &output.form()))?;
            Ok(if look.violated { Status::Unsafe } else { Status::Held })
        }
        Err(panicked) => {
            output.error(&format_args!("error: the run broke off before {time}: {panicked}"));
            Ok(Status::Unsafe)
        }
    }
}

/// Registers all output files, so that none replaces an input, another output or a file of the user.
fn note_outputs(work: &Work, arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let (files, closer) = (&output.files, &arguments.closer);
    let is_printed = closer.trace_format == Some(trace::Format::Printed);
    for (option, file, kind) in [
        ("--junit", &arguments.junit, Kind::Junit),
        ("--page", &closer.page, Kind::Page),
        ("--trace", &closer.trace, if is_printed { Kind::ModulePrints } else { Kind::Trace }),
        ("--history", &closer.history, Kind::History),
    ] {
        file.iter().try_for_each(|file| files.writes(option, file, kind))?;
    }
    let Some(folder) = arguments.out.as_ref().filter(|_| !work.is_varied()) else { return Ok(()) };
    let mut names: BTreeMap<PathBuf, String> = BTreeMap::new();
    let all = work.scenarios.iter().map(|it| (it.report_name(), it.name()));
    for (name, file) in all.chain(work.not_run.iter().map(|it| (name_of_not_run(it), it.file.clone()))) {
        if let Some(other) = names.insert(name.clone(), file.clone()) {
            return Err(Failure::bad_input(format!(
                "the reports of {other} and {file} would have the same name\nhelp: write them into different folders"
            )));
        }
        let forms = FORMS.into_iter().chain([run_page::FORM]);
        files.writes_forms("--out", &folder.join(name), forms)?;
    }
    Ok(())
}

impl Closer {
    /// Rejects options that need exactly one run.
    fn refuse(&self, work: &Work) -> Result<(), Failure> {
        let runs = work.asked();
        let asked = [
            ("--until", self.until.is_some()),
            ("--events", self.events.is_some()),
            ("--at", self.at.is_some()),
            ("--focus", !self.focus.is_empty()),
            ("--coverage", self.coverage),
            ("--page", self.page.is_some() && !work.is_varied()),
            ("--trace", self.trace.is_some()),
            ("--history", self.history.is_some()),
        ];
        match asked.iter().find(|(_, asked)| *asked) {
            None => Ok(()),
            Some((option, _)) => Err(Failure::bad_input(format!(
                "{option} needs exactly one run, but there are {runs}\nhelp: name one file and one --seed"
            ))),
        }
    }

    /// Rejects times after the run's end.
    fn check(&self, plan: &Plan) -> Result<(), Failure> {
        for (option, time) in [("--until", self.until), ("--at", self.at)] {
            if let Some(time) = time.filter(|time| *time > plan.duration) {
                return Err(Failure::bad_input(format!(
                    "{option} {time} is after the end of the run\nhelp: {} lasts {}",
                    plan.name, plan.duration
                )));
            }
        }
        Ok(())
    }
}

/// Creates the folder for reports, and takes over the outputs. Fails before the first run if they can't be
/// written.
fn begin_report(folder: Option<&Path>, output: &Output) -> Result<(), Failure> {
    if let Some(folder) = folder {
        refuse_unwritable("--out", folder)?;
        create_folder(folder)?;
    }
    Ok(output.files.begin()?)
}
