//! `squall gallery`: plants bugs and reports which check catches each, and how soon; or runs outages whose
//! cause is known.

use super::inputs::profile;
use super::numbers::between;
use super::options::{Chosen, Jobs, Printed, noting};
use super::{Failure, Output, Status, answer};
use squall_core::plan::Profile;
use squall_core::time::Duration;
use squall_gallery::bugs_report::{self, APART, Effort};
use squall_gallery::{BugResult, Exhibit, GALLERY, OutagesReport, RaceReport};
use squall_language::scenario::nearest;
use squall_render::json_document::JsonDocument;
use std::path::Path;

/// Arguments of `squall gallery`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg("seeds", noting("Only with --outages; by default 0..20")))]
#[command(mut_arg("seeds", |it| it.requires("outages")), mut_arg("seed", |it| it.requires("outages")))]
pub(super) struct Arguments {
    /// Bugs to plant, such as CommitOldTermByCount, and the profile of the random runs. By default all bugs,
    /// and the profile `default`.
    #[arg(value_name = "BUG|PROFILE")]
    names: Vec<String>,
    /// Number of fuzzing campaigns for each bug, each with different seeds; 0 runs only the scripts.
    #[arg(long, value_name = "N", default_value = "20", value_parser = between(0, 1000))]
    starts: u64,
    /// Maximum number of seeds in a campaign.
    #[arg(long, value_name = "N", default_value = "5000", value_parser = between(1, APART))]
    within: u64,
    /// Measure the processor time until each bug is caught, with and without `fuzz --learn`.
    #[arg(long, conflicts_with_all = ["within", "outages"])]
    race: bool,
    /// Processor time after which a campaign of --race gives up.
    #[arg(long = "for", value_name = "TIME", default_value = "10s", requires = "race")]
    time: Duration,
    /// Plant no bugs, but run outages whose cause is known, and count how often the report names it.
    #[arg(long, conflicts_with_all = ["names", "starts", "within"])]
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
  squall gallery leases TimersByWallClock
  squall gallery --race LongerLogWins
  squall gallery --outages

Each bug has a script in scenarios/bugs. With the bug, the run has to break the rule that the bug is known to break; without it, the rule \
has to hold. Then the bug is planted in random runs, and the seeds and simulated time until the first failure are counted. \
Exit code 0: every bug was caught, by its script and in at least half of the campaigns. 1: a bug survived.

With --outages the scenarios in scenarios/outages are run, whose causes are known. Exit code 0: the right cause and fault were named in \
at least 95 % of the runs. 1: in fewer.";

impl Arguments {
    /// The bugs to plant, and the name of the profile.
    fn bugs_and_profile(&self) -> Result<(Vec<Exhibit>, &str), Failure> {
        let is_bug = |name: &str| GALLERY.iter().any(|exhibit| exhibit.name.eq_ignore_ascii_case(name));
        let mut others = self.names.iter().filter(|name| !is_bug(name));

        // Only the names of bugs begin with a capital, so a misspelt one is not taken for a profile.
        let is_misspelt = |name: &&String| name.starts_with(char::is_uppercase) && !Path::new(name).exists();
        if let Some(name) = others.clone().find(is_misspelt) {
            let help = match nearest(name, &GALLERY.map(|exhibit| exhibit.name)) {
                Some(meant) => format!("did you mean `{meant}`?"),
                None => "`squall list --vocabulary bug` shows all".into(),
            };
            return Err(Failure::bad_input(format!("there is no bug `{name}`\nhelp: {help}")));
        }

        let profile = others.next().map_or("default", String::as_str);
        if let Some(second) = others.next() {
            let message =
                format!("neither `{profile}` nor `{second}` is a bug\nhelp: name at most one profile");
            return Err(Failure::bad_input(message));
        }

        let is_named =
            |exhibit: &Exhibit| self.names.iter().any(|name| name.eq_ignore_ascii_case(exhibit.name));
        let named: Vec<Exhibit> = GALLERY.into_iter().filter(is_named).collect();
        Ok((if named.is_empty() { GALLERY.into() } else { named }, profile))
    }
}

pub(super) fn gallery(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.outages {
        return outages(arguments, output);
    }

    let (exhibits, name) = arguments.bugs_and_profile()?;
    let (profile, ..) = profile(name, output)?;
    if arguments.race {
        race(&exhibits, &profile, arguments, output)
    } else {
        bugs(&exhibits, profile, name, arguments, output)
    }
}

/// Prints what catches each of these bugs. The user calls the profile `name`.
fn bugs(
    exhibits: &[Exhibit],
    profile: Profile,
    name: &str,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let effort = Effort { starts: arguments.starts, within: arguments.within };
    let verdicts = bugs_report::verdicts(exhibits, &profile, effort, arguments.jobs.threads())
        .map_err(|errors| anyhow::anyhow!("{errors}"))?;

    let status = status(verdicts.iter().all(BugResult::caught));
    if arguments.printed.is_json() {
        answer::give_judged(
            JsonDocument::new(&bugs_report::Document::new(&verdicts, profile.name, effort)),
            status,
        );
    } else {
        output.print(bugs_report::table(&verdicts, name, effort, &output.form()))?;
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
        return Err(Failure::bad_input("`--race` needs at least one campaign\nhelp: leave out `--starts 0`"));
    }
    let report =
        RaceReport::new(exhibits, profile, arguments.starts, arguments.time, arguments.jobs.threads());

    let status = status(report.are_all_caught());
    if arguments.printed.is_json() {
        answer::give_judged(JsonDocument::new(&report), status);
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
