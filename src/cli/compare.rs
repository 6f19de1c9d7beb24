//! `squall compare`: runs the same scenarios with several implementations, side by side.

use super::implementation::{of_argument, one_of_some};
use super::inputs::Scenario;
use super::options::{Chosen, Form, Jobs, Printed, noting};
use super::what_if::Set;
use super::{Failure, Output, Status, answer};
use crate::cli::output::Printout;
use crate::compare::implementations::{self, Work};
use squall_core::plan::Implementation;
use squall_judges::{program_for, shell_word};
use squall_language::adapters;
use squall_render::json_document::JsonDocument;
use squall_render::{html, markdown, text};
use squall_system::files;
use squall_system::files::create_folder;
use std::ops::Range;
use std::path::PathBuf;

/// Arguments of `squall compare`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default each scenario's own seed")))]
pub(super) struct Arguments {
    /// Scenario files, or patterns in quotes. The implementation named in them is ignored.
    #[arg(value_name = "FILE", required = true)]
    files: Vec<PathBuf>,
    #[command(flatten)]
    set: Set,
    /// Two or more implementations, separated by commas: Squall, RaftRs, OmniPaxos; by default all that this
    /// build has. Each is compared with the first.
    #[arg(long, value_name = "NAMES", value_delimiter = ',', value_parser = one_of_some)]
    implementations: Vec<Implementation>,
    /// One of the implementations, as in `squall run`. Repeat the option for the others.
    #[arg(long, value_name = "NAME", value_parser = of_argument, conflicts_with = "implementations")]
    implementation: Vec<Implementation>,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    jobs: Jobs,
    /// Also write the comparison to this folder, in all formats.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    #[command(flatten)]
    printed: Printed<Form>,
    /// No progress, and nothing on standard error but errors.
    #[arg(long, short)]
    quiet: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall compare leader-crash --implementations Squall,RaftRs
  squall compare 'scenarios/partial/*.ron' --seeds 0..20 --out compared

A scenario that an implementation can't express is marked, not run. Each implementation is compared with the \
first, seed by seed; with at least 10 seeds, the differences have 95 % intervals. The exit code is 0 whatever the verdicts \
are, and 2 if nothing could be run; `squall run --implementation`, as in the `replay` lines, exits with the verdict of one \
run. After an interrupt the report covers the seeds that every implementation has run, and the exit code is 6.";

pub(super) fn compare(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let seeds = arguments.chosen.range()?;
    // Squall's own Raft can express every scenario.
    let scenarios =
        Scenario::read_all(&arguments.files, Some(Implementation::Squall), false, output)?.scenarios;
    let implementations = chosen(&[&arguments.implementations[..], &arguments.implementation].concat())?;
    if let Some(out) = &arguments.out {
        output.files.writes_forms("--out", &out.join("comparison"), Form::FILES.map(|(form, _)| form))?;
    }
    files::report_when_interrupted();
    arguments.out.as_deref().map_or(Ok(()), create_folder)?;
    output.files.begin()?;

    let scenarios: Vec<_> = scenarios
        .iter()
        .map(|read| implementations::Scenario { file: read.name(), plan: &read.plan })
        .collect();
    let work = Work::new(&scenarios, &implementations, seeds.clone());
    let trials = work.carry_out(arguments.jobs.threads(), arguments.quiet);
    let comparison = work.comparison(&trials, command(arguments, &implementations, seeds));

    let status = match comparison.interruption() {
        Some(_) => Status::Failed,
        None if comparison.runs == 0 => Status::BadInput,
        None => Status::Held,
    };

    let render = |form, layout: &text::Form<'_>| match form {
        Form::Text => Printout::Text(comparison.text(layout)),
        Form::Markdown => Printout::Text(markdown::page_of(&comparison.title(), &comparison.blocks())),
        Form::Html => Printout::Text(html::page_of(&comparison.title(), &comparison.blocks())),
        Form::Json => Printout::Json(answer::with_verdict(JsonDocument::new(&comparison), status)),
    };
    if let Some(out) = &arguments.out {
        Form::write_all(out, "comparison", |form, layout| render(form, layout).into())?;
    }
    let form = arguments.printed.form;
    output.print_out(render(form, &output.form()))?;

    if let Some(interruption) = comparison.interruption() {
        output.diagnose(&interruption);
    } else if status == Status::BadInput {
        output
            .error(&"error: nothing was run: none of these implementations can express any of the scenarios");
    }
    Ok(status)
}

/// The command that repeats the comparison, without options that don't affect its result.
fn command(arguments: &Arguments, implementations: &[Implementation], seeds: Option<Range<u64>>) -> String {
    let files = arguments.files.iter().map(|file| shell_word(&file.display().to_string()));
    let names: Vec<&str> = implementations.iter().map(|it| it.name()).collect();
    let seeds = seeds.map_or(String::new(), |seeds| format!(" --seeds {}..{}", seeds.start, seeds.end));
    let files = files.collect::<Vec<_>>().join(" ") + &arguments.set.options();
    // Guests come last in the order, and their program runs the others too.
    let program = program_for(implementations.iter().max().copied().unwrap_or_default());

    // The command of a process may contain a comma.
    let named = match names.iter().any(|name| name.contains(',')) {
        true => names.iter().map(|name| format!(" --implementation {}", shell_word(name))).collect(),
        false => format!(" --implementations {}", shell_word(&names.join(","))),
    };
    format!("{program} compare {files}{named}{seeds}")
}

/// The implementations to compare: the named ones, or all that this build has.
fn chosen(named: &[Implementation]) -> Result<Vec<Implementation>, Failure> {
    let has = |it: &Implementation| adapters::software(*it).is_some();
    let all: Vec<Implementation> = match named {
        [] => {
            let own = adapters::usual().map(adapters::guest).map(Implementation::Guest);
            own.into_iter().chain(Implementation::ALL).filter(has).collect()
        }
        named => named.to_vec(),
    };
    for (at, it) in all.iter().enumerate() {
        if all[..at].contains(it) {
            let text = format!("--implementations names `{}` twice\nhelp: name each once", it.name());
            return Err(Failure::bad_input(text));
        }
    }
    match all.as_slice() {
        [only] if named.is_empty() => Err(Failure::bad_input(format!(
            "this build has only `{}`\nhelp: build with `--features raft-rs,omnipaxos`, or with one of them",
            only.name()
        ))),
        [only] => Err(Failure::bad_input(format!(
            "there is nothing to compare `{}` with\nhelp: name two or more of {}, such as --implementations Squall,RaftRs",
            only.name(),
            Implementation::ALL.map(Implementation::name).join(", ")
        ))),
        _ => Ok(all),
    }
}
