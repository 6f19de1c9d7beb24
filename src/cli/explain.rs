//! `squall explain`: what failed in a run, which faults were behind it, and what an operator could have done.
//! Blame is proved by runs without each fault.

mod answer;
mod causes;
mod document;
mod failure_text;
mod failures;
#[allow(deprecated, reason = "it uses internals that are deprecated only for other crates")]
mod help;
pub(super) mod likelihood;
mod outage_text;
mod periods;
mod proofs;
mod scene_text;
mod spans;
mod stories;
mod story_text;
mod words;

use super::numbers::{between, positive, seeds};
use super::options::Jobs;
use super::shrink::{Given, read};
use super::{Failure, Output, Status};
use crate::scene::Inspection;
use answer::Answer;
use squall_fuzzer::runner;
use squall_judges::report::Report;
use squall_judges::report::format::counted;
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
        Some(seeds) => causes::many(arguments, seeds.clone(), output),
        None => one(arguments, output),
    }
}

fn one(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let plan = read(&arguments.given, output)?;
    let report = runner::extended_report(&plan);
    let chosen = chosen(arguments, &report)?;
    let spans = match chosen.map(|place| &report.outages[place]) {
        None if arguments.json => spans::explained(&plan, &report, None),
        Some(outage) if outage.leader.is_none() => spans::explained(&plan, &report, Some(outage.from)),
        _ => Vec::new(),
    };
    let mut broken = runner::broken_rules(&plan, &report);
    broken.told.extend(runner::chain_to_panic(&plan, &report));
    let inspection = match chosen {
        Some(_) if !arguments.json => Inspection::default(),
        _ => Inspection::new(&plan, &report, &broken),
    };
    let answer = Answer::new((&plan, &report), &broken, &inspection, chosen, arguments);

    // No operator can help against software that breaks its rules, or that a random run has found wanting.
    let is_usually_tried = chosen.is_none() && !answer.is_finding;
    let is_sound = broken.told.is_empty()
        && report.panicked.is_none()
        && (is_usually_tried || arguments.trials.is_some());
    let help =
        || is_sound.then(|| help::tried(&plan, &report, arguments.trials, arguments.jobs, output)).flatten();

    // The periods behind a failed expectation say when it was decided.
    let is_asked = chosen.is_none() && (arguments.prove || !broken.told.is_empty());
    let likelihood = || is_asked.then(|| likelihood::measured(&plan, &report, arguments.prove)).flatten();
    if arguments.json {
        output.print(document::document(&answer, help().as_ref(), &spans, likelihood().as_ref()))?;
        return Ok(Status::Held);
    }
    let mut page = output.page();
    if chosen.is_some() {
        page.run_title(&answer);
        page.rules(&answer);
        page.outage_in_detail(&answer, &spans);
    } else {
        page.failures(&answer);
        page.nodes(&answer);
        page.stories(&answer);
    }
    // The trials take seconds, in which the causes can be read.
    output.print(std::mem::take(&mut page.text))?;
    likelihood().iter().for_each(|it| page.likelihood(it));
    help().iter().for_each(|help| page.help(help));
    output.print(page.text)?;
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
