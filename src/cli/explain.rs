//! `squall explain`: what failed in a run, which faults were behind it, and what an operator could have done.
//! Blame is proved by runs without each fault.

use super::numbers::{between, positive};
use super::options::{Jobs, OptionGroups, Printed, noting};
use super::shrink::Given;
use super::{Failure, Output, Status, answer, inputs};
use squall_core::plan::Plan;
use squall_explain::explanation::{Causes, Explanation, Help, Question};
use squall_fuzzer::{Hunt, Strategy};
use squall_judges::format::counted;
use squall_language::scenario::Meant;
use squall_report::Report;
use squall_system::files::kinds::Kind;
use squall_system::files::seal::sealed;
use squall_system::files::write_file;
use std::num::NonZeroUsize;
use std::ops::Range;
use std::path::{Path, PathBuf};

const EXAMPLES: &str = "\
Examples:
  squall explain partial/constrained-plain
  squall explain elections/split-votes --phase 2
  squall explain bugs/vote-not-persisted  (how a rule came to be broken)
  squall explain default --seed 7         (the run of a profile with seed 7)
  squall explain default --seeds 0..100   (how often each cause occurs)";

const GROUPS: [(&str, &[&str]); 4] = [
    ("Which run", &["seed", "seeds", "set", "implementation", "events"]),
    ("For a run of a profile", &["learn", "series", "recover_within"]),
    ("What to explain", &["phase", "span", "prove"]),
    ("Remedies", &["trials", "out", "measure"]),
];

/// Arguments of `squall explain`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES, mut_arg("events", |events| events.conflicts_with("seeds")))]
#[command(mut_arg("seeds", noting("Prints a table of causes")))]
#[command(option_groups(&GROUPS))]
pub(super) struct Arguments {
    #[command(flatten)]
    given: Given,
    /// Explain only the phase with this number in the output, in detail. Phases are the periods without a
    /// leader or without progress, so phase 1 is usually the cold start.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with_all = ["seeds", "span"])]
    phase: Option<NonZeroUsize>,
    /// Like --phase, but counts only the phases without a leader.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, conflicts_with = "seeds")]
    span: Option<NonZeroUsize>,
    /// Number of seeds to test each remedy with; 0 skips the remedies. By default up to 20, as
    /// many as fit in a few seconds.
    #[arg(long, value_name = "N", value_parser = between(0, 10_000), conflicts_with_all = ["seeds", "span"])]
    trials: Option<u64>,
    /// Verify each blamed fault, and find when any failure was decided, however many runs that takes. By
    /// default the whole answer gets a few seconds.
    #[arg(long, conflicts_with = "seeds")]
    prove: bool,
    /// Write the scenario with the best remedy to this file.
    #[arg(long, short, value_name = "FILE", conflicts_with_all = ["seeds", "span"])]
    out: Option<PathBuf>,
    /// The number of the remedy that --out writes instead; 1 is the best.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroUsize>, requires = "out")]
    measure: Option<NonZeroUsize>,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed,
}

pub(super) fn explain(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    match &arguments.given.chosen.seeds {
        // The `replay` line of a guided finding names its one run by a range.
        Some(seeds) if !arguments.given.drawing.is_given() => many(arguments, seeds, output),
        _ => one(arguments, output),
    }
}

/// Explains one run.
fn one(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let plan = arguments.given.read(output)?;
    arguments.out.iter().try_for_each(|out| output.files.writes("--out", out, Kind::Remedied))?;
    let progress = squall_system::progress::Progress::of_wait("running the scenario");
    let report = squall_runner::Run::new(&plan).judge().report();
    drop(progress);

    let question = Question {
        outage: chosen(arguments, &report)?,
        is_for_programs: arguments.printed.is_json(),
        proves_all: arguments.prove,
        trials: arguments.trials,
        threads: arguments.jobs.threads(),
    };
    let explanation = Explanation::new(&plan, &report, question);

    let hint = |line: &str| output.diagnose(&line);
    let help = if arguments.printed.is_json() {
        let (document, help) = explanation.document(&hint);
        answer::give(document);
        help
    } else {
        explanation.tell(&output.form(), &|part| output.print(part), &hint)?
    };

    if let Some(out) = &arguments.out {
        let number = arguments.measure.map_or(1, NonZeroUsize::get);
        write_measure(help.as_ref(), number, out)?;
        output.diagnose(&format!("wrote {}", out.display()));
        if let Some(failure) = help.and_then(|help| help.remaining_failure(number - 1)) {
            output.diagnose(&format!("warning: {failure}"));
        }
    }
    Ok(Status::Held)
}

/// Writes the scenario with the measure that has this number in the ranking.
fn write_measure(help: Option<&Help>, number: usize, out: &Path) -> Result<(), Failure> {
    if let Some(text) = help.and_then(|help| help.scenario(number - 1)) {
        return Ok(write_file(out, &sealed(&text))?);
    }

    let reason = match help.map(Help::count) {
        None => "no remedies were tried\nhelp: if the run had trouble, ask for them with --trials 20".into(),
        Some(0) => {
            "no remedy proved to help\nhelp: --trials 100 tries each remedy in full, with more seeds".into()
        }
        Some(count) => {
            format!("there is no remedy {number}\nhelp: the last that helps is --measure {count}")
        }
    };
    Err(Failure::bad_input(format!("{} was not written: {reason}", out.display())))
}

/// Prints how often each cause kept the runs of these seeds without a leader.
fn many(arguments: &Arguments, seeds: &Range<u64>, output: &Output) -> Result<Status, Failure> {
    let Given { file, whose, .. } = &arguments.given;
    let threads = arguments.jobs.threads();
    let causes = match inputs::either(file, *whose, output)? {
        Meant::Scenario(plan) => Causes::count(seeds, &|seed| Plan { seed, ..(*plan).clone() }, threads),
        Meant::Profile(profile) => {
            let hunt = Hunt::new(&profile, Strategy::Blind);
            Causes::count(seeds, &|seed| hunt.hunter().plan(seed), threads)
        }
    };

    if arguments.printed.is_json() {
        answer::give(causes.document());
    } else {
        output.print(causes.text(&output.form()))?;
    }
    Ok(Status::Held)
}

/// The place of the phase that `--phase` or `--span` names.
fn chosen(arguments: &Arguments, report: &Report) -> Result<Option<usize>, Failure> {
    let Some(number) = arguments.phase.or(arguments.span) else { return Ok(None) };
    let counts = |place: &usize| arguments.span.is_none() || report.outages[*place].leader.is_none();
    let all: Vec<usize> = (0..report.outages.len()).filter(counts).collect();
    all.get(number.get() - 1).copied().map(Some).ok_or_else(|| {
        let kind = if arguments.span.is_some() { " without a leader" } else { "" };
        let phases = counted(all.len() as u64, "phase");
        Failure::bad_input(format!("there is no phase {number}{kind}: the run has {phases}{kind}"))
    })
}
