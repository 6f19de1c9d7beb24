//! `squall advise`: finds protocol options and timers that suit a scenario.
//!
//! The search itself is in [`squall_explain::advise`]. This file checks the arguments, and prints the result.

use super::inputs::Scenario;
use super::options::{Chosen, Form, Jobs, Printed, noting};
use super::what_if::Set;
use super::{Failure, Output, Status, answer};
use crate::cli::output::Printout;
use serde::Serialize;
use squall_core::plan::{Implementation, System};
use squall_experiment::{Runner, run_trial};
use squall_explain::advise::{Advice, Conditions, Deployment, FIRST, NoAdvice, Request, Scope, Search};
use squall_explain::remedy::rollout::deployable::in_terms_of_system;
use squall_explain::remedy::{Setting, Stalls, USUAL_STALLS};
use squall_judges::format::{count, counted};
use squall_judges::{arguments_for, option_for, program_for, with_other};
use squall_render::json_document::JsonDocument;
use squall_render::text;
use squall_report::Host;
use squall_system::files;
use squall_system::files::create_folder;
use squall_system::files::uses::refuse_unwritable;
use squall_system::stopwatch::{Stopwatch, timed};
use std::ops::Range;
use std::path::PathBuf;

/// Arguments of `squall advise`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default 0..100, or fewer for a costly scenario")))]
pub(super) struct Arguments {
    /// A scenario: a file, or a name that comes with Squall.
    #[arg(value_name = "FILE")]
    file: PathBuf,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    jobs: Jobs,
    /// Compare timers only, by one crash of the leader and a run without faults.
    #[arg(long)]
    calm: bool,
    /// How many times per day the leader pauses or waits for a sync for over a second. Default: 1, or for
    /// etcd as in `disk.measured`.
    #[arg(long, value_name = "N", value_parser = stalls)]
    stalls: Option<f64>,
    /// Show the table of all timers that were tried.
    #[arg(long)]
    all: bool,
    /// Also write the advice to this folder, in all formats.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    printed: Printed<Form>,
    /// No progress, and nothing on standard error but errors and warnings.
    #[arg(long, short)]
    quiet: bool,
}

impl Arguments {
    fn seeds(&self) -> Result<Range<u64>, Failure> {
        Ok(self.chosen.range()?.unwrap_or(0..100))
    }
}

const EXAMPLES: &str = "\
Examples:
  squall advise leader-crash
  squall from etcd.conf.yml | squall advise - --stalls 5
  squall advise mine.ron --calm --seeds 0..1000
  squall advise mine.ron --form html > timers.html

It tries pre-vote, check-quorum, leader stickiness and other timers in the scenario with all its faults. \
The best change is then run again with other seeds, and recommended only if it shortens outages or fixes a failure. The advice names what gets worse. \
Shorter timeouts must also tolerate the stalls of real machines. For a cluster `like` a real system it tries only settings which that system accepts.";

/// Parses the value of `--stalls`. A day has no room for more stalls of a second than it has seconds.
fn stalls(text: &str) -> Result<f64, &'static str> {
    match text.parse() {
        Ok(per_day) if (0.0..=86_400.0).contains(&per_day) => Ok(per_day),
        _ => Err("write a number from 0 to 86400"),
    }
}

/// The name of the files that `--out` gets, without their extensions.
const FILE_STEM: &str = "advice";

const INTERRUPTED: Failure =
    Failure::Interrupted("not all settings were tried, so there is no recommendation");

/// What `--json` prints.
#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    /// Only a cluster that is like a real system has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    deployment: Option<&'a Deployment>,
    advice: Option<&'a Advice>,
    host: Host,
}

pub(super) fn advise(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    // The search takes long, so find all mistakes in the input first.
    let scenario = Scenario::read(&arguments.file, None, output)?;
    refuse_small_cluster(&scenario)?;
    refuse_few_seeds(&arguments.seeds()?)?;
    if let Some(out) = &arguments.out {
        output.files.writes_forms("--out", &out.join(FILE_STEM), Form::FILES.map(|(form, _)| form))?;
        refuse_unwritable("--out", out)?;
        create_folder(out)?;
        output.files.begin()?;
    }

    match scenario.plan.cluster.system {
        Some(system) => advise_for_system(&scenario, system, arguments, output)?,
        None => advise_for_plain_raft(&scenario, arguments, output)?,
    }
    Ok(Status::Held)
}

/// Searches and prints the advice for a cluster that is not like any real system.
fn advise_for_plain_raft(scenario: &Scenario, arguments: &Arguments, output: &Output) -> Result<(), Failure> {
    let is_only_text = matches!(arguments.printed.form, Form::Text) && arguments.out.is_none();
    let request = Request {
        seeds: arguments.seeds()?,
        needs_all_seeds: arguments.chosen.range()?.is_some(),
        needs_table: arguments.calm || arguments.all || !is_only_text,
        is_calm: arguments.calm,
        stalls_per_day: arguments.stalls.unwrap_or(USUAL_STALLS),
    };
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    let search = Search::new(&scenario.plan, request, &runner);
    let file = scenario.name();

    files::report_when_interrupted();
    let watch = Stopwatch::start();
    if !arguments.quiet {
        output.diagnose(&estimate(&search, &arguments.seeds()?)?);
    }
    let first_answer = |timers| print_first_answer(timers, scenario, arguments, output);
    let advice = search
        .run(first_answer)
        .map_err(|reason| runner.failure(failure(reason, &file, scenario.plan.cluster.implementation)))?;
    let host = Host { wall_ns: watch.nanos() };

    let subject = subject(scenario);
    let document = Document { file: &file, deployment: None, advice: Some(&advice), host };
    print_and_write(arguments, output, |form, layout| match form {
        Form::Text => Printout::Text(advice.render(&subject, arguments.all, layout)),
        Form::Markdown => Printout::Text(advice.markdown(&subject)),
        Form::Html => Printout::Text(advice.html(&subject)),
        Form::Json => Printout::Json(answer::with_verdict(JsonDocument::new(&document), Status::Held)),
    })
}

/// Searches and prints the settings to deploy for a cluster that is like a real system.
fn advise_for_system(
    scenario: &Scenario,
    system: System,
    arguments: &Arguments,
    output: &Output,
) -> Result<(), Failure> {
    let (plan, seeds) = (&scenario.plan, arguments.seeds()?);
    let conditions = Conditions {
        stalls: Stalls::of(plan, arguments.stalls),
        is_calm: arguments.calm,
        needs_all_seeds: arguments.chosen.range()?.is_some(),
    };
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);

    files::report_when_interrupted();
    let watch = Stopwatch::start();
    let first_answer = |timers| print_first_answer(timers, scenario, arguments, output);
    let found = Deployment::search(plan, system, conditions, Scope::Whole, &seeds, &runner, first_answer);
    let Some(deployment) = found else {
        return Err(runner.failure(INTERRUPTED));
    };

    // Only JSON has the advice in the general form too, which takes further runs.
    let mut advice = None;
    if matches!(arguments.printed.form, Form::Json) || arguments.out.is_some() {
        let general = deployment.advice(plan, conditions, &seeds, &runner);
        advice = Some(general.ok_or_else(|| runner.failure(INTERRUPTED))?);
    }
    let host = Host { wall_ns: watch.nanos() };

    let subject = subject(scenario);
    let document =
        Document { file: &scenario.name(), deployment: Some(&deployment), advice: advice.as_ref(), host };
    print_and_write(arguments, output, |form, layout| match form {
        Form::Text => Printout::Text(deployment.render(&subject, layout)),
        Form::Markdown => Printout::Text(deployment.markdown(&subject)),
        Form::Html => Printout::Text(deployment.html(&subject)),
        Form::Json => Printout::Json(answer::with_verdict(JsonDocument::new(&document), Status::Held)),
    })
}

/// Names the timers that are best without the scenario's faults, while the search goes on.
fn print_first_answer(timers: Setting, scenario: &Scenario, arguments: &Arguments, output: &Output) {
    if arguments.quiet {
        return;
    }

    let answer = if timers == Setting::of(&scenario.plan) {
        "keep your timers".into()
    } else if let Some(settings) = in_terms_of_system(&scenario.plan, timers) {
        settings
    } else {
        format!("heartbeat {}, timeout {}-{}", timers.heartbeat, timers.least, timers.most)
    };
    output.diagnose(&format!("first answer, without your faults: {answer}"));
}

/// Prints the advice in the form that the user asked for, and with `--out` writes it in all formats.
fn print_and_write(
    arguments: &Arguments,
    output: &Output,
    render: impl Fn(Form, &text::Form<'_>) -> Printout,
) -> Result<(), Failure> {
    let form = arguments.printed.form;
    output.print_out(render(form, &output.form()))?;
    if let Some(out) = &arguments.out {
        Form::write_all(out, FILE_STEM, |form, layout| render(form, layout).into())?;
    }
    Ok(())
}

/// The scenario's file for a title, with the implementation of Raft unless that is Squall's own.
fn subject(scenario: &Scenario) -> String {
    format!("{}{}", scenario.name(), with_other(scenario.plan.cluster.implementation))
}

/// Rejects a cluster that has no majority left after a crash.
fn refuse_small_cluster(scenario: &Scenario) -> Result<(), Failure> {
    let voters = scenario.plan.cluster.voters;
    if voters >= 3 {
        return Ok(());
    }
    Err(Failure::bad_input(format!(
        "{}: a cluster with `voters: {voters}` can't elect a leader after a crash\n\
         help: write 3 or more; for `squall from`, name the settings of all members",
        scenario.name()
    )))
}

/// Rejects seeds that are too few for a confidence interval.
fn refuse_few_seeds(seeds: &Range<u64>) -> Result<(), Failure> {
    let Range { start, end } = *seeds;
    if end - start >= FIRST {
        return Ok(());
    }

    let remedy = match start.checked_add(FIRST) {
        Some(enough) => format!("write {start}..{enough}"),
        None => "begin lower".into(),
    };
    Err(Failure::bad_input(format!(
        "--seeds {start}..{end} names {}, but intervals need at least {FIRST}\nhelp: {remedy}, or more",
        counted(end - start, "seed")
    )))
}

/// A line that says how many runs a search will make, and how long these will take on this machine.
fn estimate(search: &Search<'_>, seeds: &Range<u64>) -> Result<String, Failure> {
    let estimate = search.estimate(|cell, seed| {
        let (trial, nanos) = timed(|| run_trial(cell, seed));
        trial.map(|_| nanos)
    })?;

    let runs = count(estimate.runs);
    let time = counted(estimate.seconds.ceil() as u64, "second");
    let hint = if seeds.end - seeds.start > FIRST { "; fewer --seeds take less" } else { "" };
    Ok(format!("expect about {runs} runs, and roughly {time} of processor time{hint}"))
}

/// The error to print if the search for the scenario in this file has no result.
fn failure(reason: NoAdvice, file: &str, implementation: Implementation) -> Failure {
    match reason {
        NoAdvice::Interrupted => INTERRUPTED,
        NoAdvice::NeverALeader { settings } => Failure::bad_input(format!(
            "{file}: no leader was elected after a crash with any of {settings} settings\n\
             help: fix the cluster's links, disks or options first; `{} explain {}{}` shows why there \
             is no leader",
            program_for(implementation),
            arguments_for(file),
            option_for(implementation)
        )),
    }
}
