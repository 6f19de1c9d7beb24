//! `squall score`: how often reports blame the right faults, judged by runs without each fault.

use super::implementation::Whose;
use super::numbers::between;
use super::options::{Chosen, Jobs, Printed, noting};
use super::what_if::Set;
use super::{Failure, Output, Status, answer, inputs};
use squall_core::plan::Plan;
use squall_fuzzer::{Hunt, Strategy};
use squall_gallery::score::overlapping_faults;
use squall_gallery::score::tally::{self, Tally};
use squall_language::scenario::Meant;
use std::path::PathBuf;

const EXAMPLES: &str = "\
Examples:
  squall score                            (random runs with overlapping faults of every kind)
  squall score --print 17 >overlap-17.ron (one of these runs, for `squall explain`)
  squall score default --seeds 0..20      (the random runs of a profile)
  squall score my.ron --overlap 1         (your scenario, with each seed)";

/// Arguments of `squall score`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default 0..200")))]
#[command(mut_arg("set", |option| option.requires("file")))]
pub(super) struct Arguments {
    /// A scenario or a profile. Without it each seed draws a short scenario with three to five faults.
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    chosen: Chosen,
    /// Count only the outages during which at least this many faults or storms were active.
    #[arg(long, value_name = "N", value_parser = between(0, 100), default_value = "3")]
    overlap: u64,
    /// Print the scenario that this seed draws, and run nothing.
    #[arg(long, value_name = "SEED", value_parser = super::numbers::seed, conflicts_with_all = ["file", "seed", "seeds", "json", "form"])]
    print: Option<u64>,
    #[command(flatten)]
    whose: Whose,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed,
}

pub(super) fn command(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let seeds = &arguments.chosen.range()?.unwrap_or(0..200);
    let drawn = |seed| overlapping_faults(seed, arguments.whose.implementation);
    let meant =
        arguments.file.as_ref().map(|file| inputs::either(file, arguments.whose, output)).transpose()?;
    if meant.is_none() {
        let (text, _) = drawn(arguments.print.unwrap_or(seeds.start)).ok_or_else(|| {
            Failure::bad_input(
                "the implementation can express none of the drawn scenarios; give a FILE".to_owned(),
            )
        })?;
        if arguments.print.is_some() {
            output.print(text)?;
            return Ok(Status::Held);
        }
    }

    let hunt = match &meant {
        Some(Meant::Profile(profile)) => Some(Hunt::new(profile, Strategy::Blind)),
        _ => None,
    };
    let plan_of = |seed: u64| match (&meant, &hunt) {
        (Some(Meant::Scenario(plan)), _) => Some(Plan { seed, ..(**plan).clone() }),
        (_, Some(hunt)) => Some(hunt.hunter().plan(seed)),
        _ => drawn(seed).map(|(_, plan)| plan),
    };
    let overlap = arguments.overlap;
    let tally = Tally::of_runs(seeds, &plan_of, overlap as usize, arguments.jobs.threads());

    if arguments.printed.is_json() {
        answer::give(tally::document(&tally));
    } else {
        output.print(tally::text(&tally, seeds.end - seeds.start, overlap, &output.form()))?;
    }
    Ok(if tally.is_empty() { Status::Vacuous } else { Status::Held })
}
