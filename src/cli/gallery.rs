//! `squall gallery`: plants bugs and reports which check catches each, and how soon; or runs outages whose
//! cause is known.

use super::inputs::profile;
use super::numbers::between;
use super::options::{Chosen, Jobs, Printed, noting};
use super::{Failure, Output, Status, answer};
use crate::gallery::bugs_report::{self, APART, Effort};
use crate::gallery::{Exhibit, GALLERY, OutagesReport, RaceReport, Verdict};
use crate::render::json::versioned;
use clap::builder::PossibleValuesParser;
use squall_core::plan::Profile;
use squall_core::time::Duration;

/// Arguments of `squall gallery`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("By default 0..20")))]
#[command(mut_arg("seeds", |it| it.requires("outages")), mut_arg("seed", |it| it.requires("outages")))]
pub(super) struct Arguments {
    /// Bugs to plant, such as CommitOldTermByCount; by default all.
    #[arg(value_name = "BUG", value_parser = names(), hide_possible_values = true, ignore_case = true)]
    bugs: Vec<String>,
    /// Profile of the random runs: a name, or a file.
    #[arg(long, value_name = "PROFILE", default_value = "default")]
    profile: String,
    /// Number of searches for each bug, each with other seeds; 0 runs only the scripts.
    #[arg(long, value_name = "N", default_value = "20", value_parser = between(0, 1000))]
    starts: u64,
    /// Maximum number of seeds in a search.
    #[arg(long, value_name = "N", default_value = "5000", value_parser = between(1, APART))]
    within: u64,
    /// Measure instead the processor time until each bug is caught, with and without `fuzz --learn`.
    #[arg(long, conflicts_with_all = ["within", "outages"])]
    race: bool,
    /// Processor time after which a search of --race is given up.
    #[arg(long = "for", alias = "limit", value_name = "TIME", default_value = "10s", requires = "race")]
    time: Duration,
    /// Run outages whose cause is known instead, and count how often it is named.
    #[arg(long, conflicts_with_all = ["bugs", "profile", "starts", "within"])]
    outages: bool,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed,
}

const EXAMPLES: &str = "\
Examples:
  squall gallery
  squall gallery --starts 1 --within 1000
  squall gallery CommitOldTermByCount --json
  squall gallery --race LongerLogWins
  squall gallery --outages

Each bug has a script in scenarios/bugs. With the bug, the run has to break the rule that the bug is known to break; without it, the rule \
has to hold. Then the bug is planted in random runs, and the seeds and simulated time until the first failure are counted. \
Exit code 0: every bug was caught, by its script and in at least half of the hunts. 1: a bug survived.

With --outages the scenarios in scenarios/outages are run, whose causes are known. Exit code 0: the right cause and fault were named in \
at least 95 % of the runs. 1: in fewer.";

/// The names of all bugs.
fn names() -> PossibleValuesParser {
    PossibleValuesParser::new(GALLERY.iter().map(|exhibit| exhibit.name))
}

pub(super) fn gallery(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.outages {
        return outages(arguments, output);
    }

    let asked = |exhibit: &Exhibit| {
        let is_it = |name: &String| name.eq_ignore_ascii_case(exhibit.name);
        arguments.bugs.is_empty() || arguments.bugs.iter().any(is_it)
    };
    let exhibits: Vec<Exhibit> = GALLERY.into_iter().filter(asked).collect();
    let (profile, _) = profile(&arguments.profile, output)?;
    if arguments.race {
        race(&exhibits, &profile, arguments, output)
    } else {
        bugs(&exhibits, profile, arguments, output)
    }
}

/// Prints what catches each of these bugs.
fn bugs(
    exhibits: &[Exhibit],
    profile: Profile,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let effort = Effort { starts: arguments.starts, within: arguments.within };
    let verdicts = bugs_report::verdicts(exhibits, &profile, effort, arguments.jobs.threads())
        .map_err(|errors| anyhow::anyhow!("{errors}"))?;

    let status = status(verdicts.iter().all(Verdict::caught));
    if arguments.printed.is_json() {
        answer::give_judged(versioned(&bugs_report::Document::new(&verdicts, profile.name, effort)), status);
    } else {
        output.print(bugs_report::table(&verdicts, &arguments.profile, effort, &output.form()))?;
    }
    Ok(status)
}

/// Prints how soon blind hunts and hunts that learn catch each of these bugs.
fn race(
    exhibits: &[Exhibit],
    profile: &Profile,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    if arguments.starts == 0 {
        return Err(Failure::bad_input("`--race` needs at least one hunt\nhelp: leave out `--starts 0`"));
    }
    let report =
        RaceReport::new(exhibits, profile, arguments.starts, arguments.time, arguments.jobs.threads());

    let status = status(report.are_all_caught());
    if arguments.printed.is_json() {
        answer::give_judged(versioned(&report), status);
    } else {
        output.print(report.table(&output.form()))?;
    }
    Ok(status)
}

/// Prints how often the known causes of outages are named.
fn outages(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let report = OutagesReport::new(arguments.chosen.range()?.unwrap_or(0..20), arguments.jobs.threads())
        .map_err(|errors| anyhow::anyhow!("{errors}"))?;

    let status = status(report.is_good());
    if arguments.printed.is_json() {
        answer::give_judged(report.document(), status);
    } else {
        output.print(report.table(&output.form()))?;
    }
    Ok(status)
}

const fn status(has_found_all: bool) -> Status {
    if has_found_all { Status::Held } else { Status::Unsafe }
}
