//! `squall explain`: what failed in a run, which faults were behind it, and what an operator could have done.
//! Blame is proved by runs without each fault.

use super::numbers::{between, positive, seeds};
use super::options::Jobs;
use super::shrink::{Given, read};
use super::{Failure, Output, Status, inputs};
use crate::explain::{Causes, Explanation, Question};
use squall_core::plan::Plan;
use squall_fuzzer::runner;
use squall_judges::report::Report;
use squall_judges::report::format::counted;
use squall_language::scenario::Meant;
use std::num::NonZeroUsize;
use std::ops::Range;

const EXAMPLES: &str = "\
Examples:
  squall explain partial/constrained-plain
  squall explain elections/split-votes --outage 2
  squall explain bugs/vote-not-persisted  (how a rule came to be broken)
  squall explain default --seed 7                  (the run that seed 7 draws from the profile)
  squall explain default --seeds 0..100            (how often each cause, and how often its remedy helps)";

/// Arguments of `squall explain`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    #[command(flatten)]
    given: Given,
    /// Explain only this outage, in detail; 1 is the first.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with_all = ["seeds", "span"])]
    outage: Option<NonZeroUsize>,
    /// Like --outage, but counts only the outages without a leader.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with = "seeds")]
    span: Option<NonZeroUsize>,
    /// Every seed from A to B, B excluded: a table of causes instead.
    #[arg(long, value_name = "A..B", value_parser = seeds, conflicts_with = "seed")]
    seeds: Option<Range<u64>>,
    /// Number of seeds with which to try what would have helped; 0 skips it. By default 10 to 20, and none
    /// for long runs.
    #[arg(long, value_name = "N", value_parser = between(0, 10_000), conflicts_with_all = ["seeds", "span"])]
    trials: Option<u64>,
    /// Prove all blame that is shown, and find when any failure was decided, however many runs that takes. By
    /// default each gets a few seconds.
    #[arg(long, conflicts_with = "seeds")]
    prove: bool,
    #[command(flatten)]
    jobs: Jobs,
    /// Print one JSON document.
    #[arg(long)]
    json: bool,
}

pub(super) fn explain(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    match &arguments.seeds {
        Some(seeds) => many(arguments, seeds, output),
        None => one(arguments, output),
    }
}

/// Explains one run.
fn one(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let plan = read(&arguments.given, output)?;
    let report = runner::extended_report(&plan);
    let question = Question {
        outage: chosen(arguments, &report)?,
        is_for_programs: arguments.json,
        proves_all: arguments.prove,
        trials: arguments.trials,
        threads: arguments.jobs.threads(),
    };
    let explanation = Explanation::new(&plan, &report, question);

    let hint = |line: &str| output.diagnose(&line);
    if arguments.json {
        output.print(explanation.document(&hint))?;
    } else {
        explanation.tell(&output.form(), &|part| output.print(part), &hint)?;
    }
    Ok(Status::Held)
}

/// Prints how often each cause kept the runs of these seeds without a leader.
fn many(arguments: &Arguments, seeds: &Range<u64>, output: &Output) -> Result<Status, Failure> {
    let Given { file, whose, .. } = &arguments.given;
    let threads = arguments.jobs.threads();
    let causes = match inputs::either(file, *whose, output)? {
        Meant::Scenario(plan) => Causes::count(seeds, &|seed| Plan { seed, ..(*plan).clone() }, threads),
        Meant::Profile(profile) => {
            let hunt = inputs::hunt(&profile, file, output);
            Causes::count(seeds, &|seed| hunt.hunter().plan(seed), threads)
        }
    };

    output.print(if arguments.json { causes.document() } else { causes.text(&output.form()) })?;
    Ok(Status::Held)
}

/// The place of the outage that `--outage` or `--span` names.
fn chosen(arguments: &Arguments, report: &Report) -> Result<Option<usize>, Failure> {
    let Some(number) = arguments.outage.or(arguments.span) else { return Ok(None) };
    let counts = |place: &usize| arguments.span.is_none() || report.outages[*place].leader.is_none();
    let all: Vec<usize> = (0..report.outages.len()).filter(counts).collect();
    all.get(number.get() - 1).copied().map(Some).ok_or_else(|| {
        let kind = if arguments.span.is_some() { " without a leader" } else { "" };
        let outages = counted(all.len() as u64, "outage");
        Failure::bad_input(format!("there is no outage {number}{kind}: the run has {outages}{kind}"))
    })
}
