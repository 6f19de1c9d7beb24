//! `squall gallery`: plants bugs and reports which check catches each, and how soon; or runs outages whose
//! cause is known.

mod outages;
mod race;

use super::inputs::profile;
use super::numbers::{between, seeds};
use super::options::Jobs;
use super::{Failure, Output, Status};
use crate::gallery::{Exhibit, Found, GALLERY, Shown, Verdict, hunt};
use crate::render::page::{BAD, FAINT, GOOD, Grid};
use clap::builder::PossibleValuesParser;
use serde::Serialize;
use squall_core::plan::Profile;
use squall_core::time::Duration;
use squall_fuzzer::runner::{Progress, in_order};
use squall_judges::report::format::{count, counted, moment, short};
use squall_language::scenario::Errors;
use std::ops::{ControlFlow, Range};

/// Arguments of `squall gallery`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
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
    #[arg(long, value_name = "TIME", default_value = "10s", requires = "race")]
    limit: Duration,
    /// Run outages whose cause is known instead, and count how often it is named.
    #[arg(long, conflicts_with_all = ["bugs", "profile", "starts", "within"])]
    outages: bool,
    /// Seeds of each outage, from A to B, B excluded.
    #[arg(long, value_name = "A..B", value_parser = seeds, default_value = "0..20", requires = "outages")]
    seeds: Range<u64>,
    #[command(flatten)]
    jobs: Jobs,
    /// Print the table as one JSON document.
    #[arg(long)]
    json: bool,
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

/// Distance between the first seeds of two hunts.
const APART: u64 = 10_000;

/// The names of all bugs.
fn names() -> PossibleValuesParser {
    PossibleValuesParser::new(GALLERY.iter().map(|exhibit| exhibit.name))
}

pub(super) fn gallery(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.outages {
        return outages::gallery(arguments, output);
    }
    let asked = |exhibit: &Exhibit| {
        let is_it = |name: &String| name.eq_ignore_ascii_case(exhibit.name);
        arguments.bugs.is_empty() || arguments.bugs.iter().any(is_it)
    };
    let exhibits: Vec<Exhibit> = GALLERY.into_iter().filter(asked).collect();
    let (profile, _) = profile(&arguments.profile, output)?;
    if arguments.race {
        return race::gallery(&exhibits, &profile, arguments, output);
    }
    let gallery = look(&exhibits, &profile, arguments).map_err(|errors| anyhow::anyhow!("{errors}"))?;
    let caught = gallery.iter().all(Verdict::caught);
    if arguments.json {
        let Arguments { starts, within, .. } = *arguments;
        let bugs = gallery.iter().map(Entry::new).collect();
        output.print_json(&Document { profile: profile.name, starts, within, caught, bugs })?;
    } else {
        output.print(table(arguments, &gallery, output))?;
    }
    Ok(if caught { Status::Held } else { Status::Unsafe })
}

/// The results of `count` pieces of work, in order. Each counts as `steps` steps of progress.
fn results<T: Send>(
    jobs: Jobs,
    count: u64,
    progress: &Progress,
    steps: u64,
    work: impl Fn(u64) -> T + Sync,
) -> Vec<T> {
    let mut results = Vec::new();
    in_order(jobs.threads(), count, work, |_, result| {
        results.push(result);
        progress.steps(steps);
        ControlFlow::Continue(())
    });
    results
}

/// Runs all scripts, and all hunts.
fn look(exhibits: &[Exhibit], profile: &Profile, arguments: &Arguments) -> Result<Vec<Verdict>, Errors> {
    let Arguments { jobs, starts, within, .. } = *arguments;
    let bugs = exhibits.len() as u64;
    let progress = Progress::of_hunts(bugs * (1 + starts));
    let shown = results(jobs, bugs, &progress, 1, |number| exhibits[number as usize].show());
    let one_hunt = |number: u64| {
        hunt(profile, exhibits[(number / starts) as usize].bug, number % starts * APART, within)
    };
    let mut hunts = results(jobs, bugs * starts, &progress, 1, one_hunt).into_iter();
    let verdict = |(&exhibit, shown): (&Exhibit, Result<Shown, Errors>)| {
        Ok(Verdict { exhibit, shown: shown?, found: hunts.by_ref().take(starts as usize).collect() })
    };
    exhibits.iter().zip(shown).map(verdict).collect()
}

fn table(arguments: &Arguments, gallery: &[Verdict], output: &Output) -> String {
    let mut page = output.page();
    page.title("Gallery", "planted bugs, and what catches them");
    page.gap();
    let hunted = arguments.starts > 0;
    let columns = if hunted { 5 } else { 3 };
    let head = ["bug", "caught by", "after", "seeds", "simulated"].into_iter().take(columns);
    let mut grid = Grid::with_head(head).numbers(2..columns);
    for (at, verdict) in gallery.iter().enumerate() {
        grid.styles.push((at + 1, 1, if verdict.shown.caught { GOOD } else { BAD }));
        if hunted && verdict.median_seeds().is_none() {
            grid.styles.push((at + 1, 3, BAD));
        }
        grid.rows.push(row(verdict, hunted, arguments.within));
    }
    page.grid(grid);
    page.gap();
    page.paragraph(
        "caught by: the rule that the bug breaks in its script, scenarios/bugs/*.ron, and when; without the bug the same run \
         keeps the rule.",
        FAINT,
    );
    if hunted {
        let many = counted(arguments.starts, "hunt");
        page.paragraph(
            &format!(
                "seeds, simulated: number of random runs of the profile `{}` until one fails, and their virtual time; \
                 the median of {many} of at most {} seeds each.",
                arguments.profile,
                count(arguments.within)
            ),
            FAINT,
        );
    }
    let survivors: Vec<&str> =
        gallery.iter().filter(|verdict| !verdict.caught()).map(|verdict| verdict.exhibit.name).collect();
    let (style, verdict) = match survivors.is_empty() {
        true => (GOOD, format!("all of {} caught", counted(gallery.len() as u64, "bug"))),
        false => {
            (BAD, format!("{} survived: {}", counted(survivors.len() as u64, "bug"), survivors.join(", ")))
        }
    };
    page.text += &format!("\nverdict: {}\n", page.styled(style, &verdict));
    page.text
}

fn row(verdict: &Verdict, hunted: bool, within: u64) -> Vec<String> {
    let Verdict { exhibit, shown, .. } = verdict;
    let by = match shown.at {
        Some(_) if shown.caught => exhibit.breaks.name().into(),
        Some(_) => "not the bug alone".into(),
        None => "nothing".into(),
    };
    let mut row = vec![exhibit.name.into(), by, shown.at.map_or(String::new(), moment)];
    if hunted {
        row.push(verdict.median_seeds().map_or_else(|| format!(">{}", count(within)), count));
        row.push(verdict.median_simulated().map_or_else(String::new, time));
    }
    row
}

/// Virtual time, which may be hours.
fn time(span: Duration) -> String {
    const HOUR: u64 = 3600 * 1_000_000_000;
    match span.nanos() {
        0..HOUR => short(span),
        nanos => format!("{:.1}h", nanos as f64 / HOUR as f64),
    }
}

/// The table for programs.
#[derive(Serialize)]
struct Document {
    profile: String,
    starts: u64,
    within: u64,
    caught: bool,
    bugs: Vec<Entry>,
}

#[derive(Serialize)]
struct Entry {
    bug: &'static str,
    breaks: &'static str,
    caught: bool,
    script: Script,
    median_seeds: Option<u64>,
    median_simulated_ns: Option<u64>,
    hunts: Vec<Hunt>,
}

#[derive(Serialize)]
struct Script {
    path: String,
    caught: bool,
    by: Vec<&'static str>,
    at_ns: Option<u64>,
}

#[derive(Serialize)]
struct Hunt {
    /// As text: not every JSON reader keeps 64 bits.
    seed: String,
    seeds: u64,
    simulated_ns: u64,
    by: Option<String>,
}

impl Entry {
    fn new(verdict: &Verdict) -> Self {
        let Verdict { exhibit, shown, found } = verdict;
        let hunt = |found: &Found| Hunt {
            seed: found.start.to_string(),
            seeds: found.seeds,
            simulated_ns: found.simulated.nanos(),
            by: found.by.as_ref().map(ToString::to_string),
        };
        Self {
            bug: exhibit.name,
            breaks: exhibit.breaks.name(),
            caught: verdict.caught(),
            script: Script {
                path: exhibit.path(),
                caught: shown.caught,
                by: shown.by.clone(),
                at_ns: shown.at.map(|at| at.nanos()),
            },
            median_seeds: verdict.median_seeds(),
            median_simulated_ns: verdict.median_simulated().map(Duration::nanos),
            hunts: found.iter().map(hunt).collect(),
        }
    }
}
