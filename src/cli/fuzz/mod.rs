//! `squall fuzz`: hunts for failures with random runs of a profile, or of a `scenario`.

pub(super) mod forecast;
pub(super) mod known;
pub(super) mod scenario;
pub(super) mod table;
mod table_runs;
mod varied;

use super::implementation::Whose;
use super::inputs::{Inputs, Scenario, profile};
use super::numbers::{positive, whole};
use super::options::{Chosen, Form, Jobs, OptionGroups, Printed, bound, noting};
use super::output::AN_ERROR;
use super::what_if::{Set, Vary};
use super::{Failure, Output, Status, junit};
use crate::cli::output::Printout;
use squall_campaign::results_file::{NotOpened, ResultsFile};
use squall_campaign::scheduler::{self, Share};
use squall_campaign::{
    Campaign, Covered, Findings, Folder, Header, Limits, Runs, Sample, Search, Searched, Seeds, Shard,
    first_seed_of_commit, keep_scenarios, long_series, test_cases,
};
use squall_core::plan::{Implementation, Plan, Profile};
use squall_core::rng::Rate;
use squall_core::time::Duration;
use squall_failure_modes::RowId;
use squall_fuzzer::SERIES;
use squall_judges::format::{count, counted, wrap};
use squall_judges::with_other;
use squall_render::ci::Invalid;
use squall_render::page::Detail;
use squall_report::Host;
use squall_system::files;
use squall_system::files::create_folder;
use squall_system::files::kinds::Kind;
use squall_system::files::uses::refuse_unwritable;
use squall_system::progress::Progress;
use std::io;
use std::num::NonZeroU64;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall fuzz`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(mut_arg(
    "seeds",
    noting(
        "By default 0..1000, 0..10000 with --learn, or endless with --for; for a scenario, as many as each verdict needs"
    )
))]
#[command(mut_arg("vary", |option| option.conflicts_with_all(varied::FOR_ONE_TABLE)))]
#[command(option_groups(&GROUPS))]
pub(super) struct Arguments {
    /// Your scenario, to run with random faults. Or a profile that generates whole runs: a file, or a
    /// name such as default or lean; `squall list profiles/` shows all.
    #[arg(value_name = "FILE", default_value = "default")]
    profile: String,
    #[command(flatten)]
    _set: Set,
    #[command(flatten)]
    vary: Vary,
    #[command(flatten)]
    chosen: Chosen,
    #[command(flatten)]
    gate: table::TableOptions,
    /// Test only these failure modes, separated by commas. They then share all of --seeds.
    #[arg(long, value_name = "MODES", value_delimiter = ',', value_parser = table::mode)]
    #[arg(conflicts_with_all = ["save_baseline", "shard", "shards"])]
    only: Vec<RowId>,
    /// Guide all runs, and not only the profile's share of them. A guided run varies an earlier one in its
    /// series of seeds that reached rare situations; shards take whole series.
    #[arg(long)]
    learn: bool,
    /// With --learn, the number of seeds after which learning starts over. Longer series reach rarer
    /// situations. By default 1,000; a long search without --shard takes up to 40,000.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, requires = "learn")]
    series: Option<NonZeroU64>,
    #[command(flatten)]
    whose: Whose,
    /// Use fresh seeds for each commit: a number derived from this hash is added to each seed. The same
    /// hash always gets the same seeds. Its first eight digits count, so a shorter form gets other seeds.
    #[arg(long, value_name = "HASH", value_parser = first_seed_of_commit)]
    commit: Option<u64>,
    /// Run one shard of the seeds, such as 2/4, and keep its results in the folder of --out; `squall merge`
    /// combines all shards. Repeat the command to resume after an interrupt. In a Slurm job array write
    /// `--shard slurm`.
    #[arg(long, value_name = "I/N", value_parser = scheduler::share, requires = "seeds")]
    shard: Option<Share>,
    /// Run one of N shards in an Indexed Job of Kubernetes with N completions.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, conflicts_with = "shard", requires = "seeds")]
    shards: Option<NonZeroU64>,
    /// Stop after this much real time, such as 60s.
    #[arg(long = "for", value_name = "TIME")]
    time: Option<Duration>,
    /// Maximum number of events in a run; a run that needs more fails as a livelock. Unlike --for, this does
    /// not depend on the machine. By default it follows from the timers and the load of each run.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>)]
    events: Option<NonZeroU64>,
    /// Time within which a leader must be elected once the faults are over, such as 30s. By default it
    /// follows from the election timeouts. An implementation that ignores the profile's timers gets at least
    /// 120s.
    #[arg(long, value_name = "T", value_parser = bound)]
    recover_within: Option<Duration>,
    /// Stop after K failed runs. Those that a baseline knows don't count.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroU64>)]
    max_failures: Option<NonZeroU64>,
    /// Report which events, faults, role changes and refusals the runs reached, and which were missed. Slows
    /// runs down.
    #[arg(long)]
    coverage: bool,
    /// Run until all events in the profile's `sometimes` have happened, and the second half of the runs (at
    /// least 100) has reached nothing new. The search does not pass if seeds or time run out first. It gives
    /// up on a missing event after ten times that many runs without anything new.
    #[arg(long)]
    until_covered: bool,
    #[command(flatten)]
    jobs: Jobs,
    /// Folder for the results. For a scenario: the table, the plan, and the worst run of each failure mode.
    /// For a profile: the findings, each with its scenario, its report and a page for stepping through it.
    #[arg(long, short, value_name = "DIR", default_value = FINDINGS)]
    out: PathBuf,
    /// Write a JUnit XML file with a case for each failure mode, or for each finding.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Maximum size of the reports in --out, in MiB; beyond it only scenarios are written.
    #[arg(long, value_name = "MIB", value_parser = whole, default_value_t = 64)]
    out_limit: u64,
    #[command(flatten)]
    printed: Printed<Form>,
    /// Print only failures and the last lines; no progress.
    #[arg(long, short)]
    quiet: bool,
    /// Print all tables, not only one screen.
    #[arg(long, conflicts_with = "quiet")]
    full: bool,
}

const GROUPS: [(&str, &[&str]); 6] = [
    ("For a scenario", &["only", "set", "vary", "trials", "accept"]),
    ("For a profile", &["learn", "series", "coverage", "until_covered"]),
    (
        "Which runs, and how many",
        &["seed", "seeds", "commit", "time", "max_failures", "jobs", "shard", "shards"],
    ),
    ("As a gate in CI", &["baseline", "save_baseline"]),
    ("In each run", &["implementation", "recover_within", "events"]),
    ("Output", &["out", "out_limit", "junit", "form", "quiet", "full"]),
];

const EXAMPLES: &str = "\
Examples:
  squall fuzz
  squall fuzz cures/partition-cured
  squall fuzz mine.ron --only leader-crash,leader-deaf
  squall fuzz mine.ron --vary voters=3,5
  squall fuzz mine.ron --save-baseline baseline.json
  squall fuzz mine.ron --baseline baseline.json
  squall fuzz --implementation RaftRs --for 1m
  squall fuzz --implementation RaftRs --baseline known.json
  squall fuzz mine.ron --seeds 0..20000 --max-failures 1
  squall fuzz --until-covered
  squall fuzz --seeds 0..2000 --commit $(git rev-parse HEAD)
  squall fuzz --seeds 0..1000000 --shard 2/4 --out results; squall merge results

With a scenario, its cluster, network and clients stay, its faults are replaced, and its expectations are the goal. \
The answer is a table of failure modes, with a row for the file as it is written, and a plan: the changes to your file that proved to help.

With a profile, the smallest run of each distinct failure is saved as a finding. Failures are told apart by what went wrong first, and by the faults and features that they need. \
The scenarios in your folder scenarios/regressions are run first, each finding with its own implementation. One that fails makes the command fail. \
One that passes with a digest other than that in its `found` field is reported as stale.

After an interrupt the report covers the runs made so far. The exit code is then 6, unless a run failed or the verdict is vacuous. \
An unfinished shard always exits with 6. \
The `replay` line repeats a failing run. `squall run` shows its file in --out, `squall shrink` makes it smaller, and `squall resolve` \
writes it out as a script.";

/// The usual folder for the scenarios of random runs.
pub(super) const FINDINGS: &str = "target/squall/fuzz";

/// Folder of regression scenarios, relative to the working directory.
const REGRESSIONS: &str = "scenarios/regressions";

/// Why a shard is incomplete.
const SEEDS_LEFT: &str = "the shard has seeds left";

/// Number of seeds of a hunt without an end.
const ENDLESS: u64 = u32::MAX as u64;

pub(super) fn fuzz(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    if arguments.vary.is_given() {
        return varied::fuzz(arguments, output);
    }
    if scenario::is_named(&arguments.profile, output) {
        return scenario::fuzz(arguments, output);
    }

    let junit = arguments.junit.as_deref();
    let refuse = |failure| junit::refuse_input("squall fuzz", &arguments.profile, failure, junit, output);
    let (mut profile, text, mixed_in) = profile(&arguments.profile, output).map_err(refuse)?;
    arguments.gate.refuse_for(&arguments.profile)?;
    arguments.refuse_to_save_a_part()?;
    if !arguments.only.is_empty() {
        return Err(table::needs_scenario("--only", &arguments.profile));
    }
    let own = profile.implementation;
    arguments.whose.run_profile(&mut profile).map_err(refuse)?;
    let seeds = arguments.seeds_of_hunt(&profile)?;
    let jobs = arguments.jobs.threads();

    // Shards leave regressions to `squall merge`: running them on one machine is enough.
    let Inputs { scenarios: regressions, invalid, .. } = if arguments.is_shard() {
        Inputs::default()
    } else {
        regressions(profile.implementation, junit, output)?
    };
    refuse_unwritable("--out", &arguments.out)?;
    junit::refuse_unwritable(junit)?;
    arguments.junit.iter().try_for_each(|file| output.files.writes("--junit", file, Kind::Junit))?;

    let baseline = arguments.gate.known_findings(output)?;

    let mut header = arguments.header(&profile, own, &text, &seeds);
    header.mixed_in = mixed_in;
    let (results, held) = arguments.results(&header, &seeds, output)?;
    output.files.begin()?;
    files::report_when_interrupted();
    output.diagnose(&arguments.beginning(&profile, &seeds, held.len()));
    if seeds.count() == 0 {
        output.diagnose(&Arguments::empty_shard(&seeds));
    }

    let mut campaign = Campaign::of_header(&header, &profile, seeds.range.start, seeds.shard);
    campaign.until_covered = arguments.until_covered;
    baseline.into_iter().for_each(|baseline| campaign.excuse(baseline));
    // A run that hangs keeps its profile until the program ends.
    let mut hunt = campaign.hunt(Box::leak(Box::new(profile.clone())));
    hunt.has_coverage = header.coverage;

    // Measuring the timers of a child process can take seconds.
    if let Some(note) = files::unless_interrupted(|| hunt.note_on_timers()).flatten() {
        output.diagnose(&note_on_timers(&note, &campaign));
    }

    let done = held.len() as u64;
    let planned = arguments.has_end().then(|| seeds.count());
    let limits = Limits { seeds: planned, time: arguments.time, failures: arguments.max_failures };
    let progress = (!arguments.quiet).then(|| Progress::of_seeds(planned.map(|planned| planned - done)));
    let mut search = Search::begin(campaign, limits, results, progress);

    // Regressions come before new seeds.
    let regressions: Vec<_> = regressions.iter().map(|scenario| (scenario.name(), &scenario.plan)).collect();
    search.run_regressions(&regressions, jobs);
    let mut folder = Folder::new(&arguments.out, &output.files);
    if search.resume(held).is_continue() {
        search.take_all(Runs::begin(hunt, seeds, done, jobs), |campaign, plans| {
            // The findings are written again at the end, and an error that lasts is reported then.
            let _ = keep_scenarios(campaign, plans, &mut folder);
        });
    }
    let mut searched = search.end(&profile, jobs);
    let mut troubles = Vec::from_iter(searched.trouble.take());
    troubles.extend(arguments.gate.save_known_findings(&mut searched.campaign, output));
    troubles.extend(tell_ci(&searched, &invalid, arguments, output));
    searched.campaign.undone = undone(&searched, &invalid, &troubles);

    let findings = Findings::new(&searched.campaign, &profile, std::mem::take(&mut searched.plans));
    troubles.extend(tell_findings(findings, folder, &Host { wall_ns: searched.wall_ns }, arguments, output));
    print_last_notes(&searched, planned, arguments, output);
    Ok(output.settle(status(&searched, &invalid), &troubles))
}

impl Arguments {
    /// A baseline needs the findings of a whole campaign.
    fn refuse_to_save_a_part(&self) -> Result<(), Failure> {
        let (option, help) = match (self.is_shard(), self.max_failures) {
            _ if !self.gate.saves_baseline() => return Ok(()),
            (true, _) => ("a shard", "give --save-baseline to `squall merge` instead"),
            (false, Some(_)) => ("--max-failures", "leave --max-failures out"),
            (false, None) => return Ok(()),
        };
        Err(Failure::bad_input(format!(
            "--save-baseline needs all findings, but {option} would miss some\nhelp: {help}"
        )))
    }

    const fn is_shard(&self) -> bool {
        self.shard.is_some() || self.shards.is_some()
    }

    /// Whether the number of seeds is limited.
    const fn has_end(&self) -> bool {
        self.chosen.seed.is_some()
            || self.chosen.seeds.is_some()
            || self.time.is_none() && !self.until_covered
    }

    /// The seeds to run. `few` is their usual number.
    fn chosen_seeds(&self, few: u64) -> Result<Seeds, Failure> {
        let usual = 0..if self.has_end() { few } else { ENDLESS };
        let range = self.chosen.range()?.unwrap_or(usual);
        let moved = |start: u64| Some(start.checked_add(range.start)?..start.checked_add(range.end)?);
        let range = moved(self.commit.unwrap_or(0)).ok_or_else(|| {
            Failure::bad_input("`--commit` counts these seeds beyond 2^64; write smaller ones")
        })?;
        let shard = scheduler::shard(self.shard, self.shards, &self.out, scheduler::variable)
            .map_err(Failure::bad_input)?;
        Ok(Seeds { range, shard: shard.unwrap_or(Shard::WHOLE) })
    }

    /// The seeds to run with this profile.
    fn seeds_of_hunt(&self, profile: &Profile) -> Result<Seeds, Failure> {
        let Seeds { range, shard } = self.chosen_seeds(if self.learn { 10_000 } else { 1000 })?;
        let length = self.series(&range).map_or(SERIES, NonZeroU64::get);
        Ok(Seeds {
            shard: shard.in_series_of((self.learn || profile.guided != Rate::ZERO).then_some(length)),
            range,
        })
    }

    /// The length of a series, if it is not the usual one. Shards keep that, so that any number of them have
    /// work.
    fn series(&self, range: &Range<u64>) -> Option<NonZeroU64> {
        let seeds = self.has_end().then(|| range.end - range.start);
        let long = long_series(range.start, seeds, self.time).filter(|_| self.learn && !self.is_shard());
        self.series.or(long).filter(|length| length.get() != SERIES)
    }

    /// All that the runs depend on. `text` is the profile's text, which names the implementation `own`.
    fn header(&self, profile: &Profile, own: Implementation, text: &str, seeds: &Seeds) -> Header {
        let has_coverage = self.coverage || self.until_covered;
        let mut header = Header::new(&profile.name, &self.profile, text, seeds, has_coverage, self.events);
        header.implementation =
            (profile.implementation != own).then(|| profile.implementation.name().to_owned());
        header.made_with(profile.implementation);
        header.guided = profile.guided != Rate::ZERO;
        header.learning = self.learn;
        header.recover_within = self.recover_within;
        header.series = self.series(&seeds.range);
        header
    }

    /// The results file of a shard, and the runs already in it.
    fn results(
        &self,
        header: &Header,
        seeds: &Seeds,
        output: &Output,
    ) -> Result<(Option<ResultsFile>, Vec<Sample>), Failure> {
        if !self.is_shard() {
            return Ok((None, Vec::new()));
        }
        create_folder(&self.out)?;
        let name = format!("results-{}.jsonl", seeds.shard.slug());
        let path = self.out.join(name);
        output.files.writes("--out", &path, Kind::Results)?;
        ResultsFile::refuse_strangers(&path, header).map_err(|error| {
            Failure::bad_input(format!("{error}\nhelp: name another folder for these with `--out DIR`"))
        })?;
        let (file, held) = ResultsFile::open(&path, header, seeds).map_err(|reason| match reason {
            NotOpened::Foreign(error) => Failure::bad_input(error),
            NotOpened::Unwritable(error) => error.into(),
        })?;
        Ok((Some(file), held))
    }

    /// The warning for a shard without seeds. It is no error, since the other shards have all of them.
    fn empty_shard(Seeds { range, shard }: &Seeds) -> String {
        let series = match shard.together() {
            1 => String::new(),
            length => format!("; with guided runs a shard takes whole series of {}", counted(length, "seed")),
        };
        format!(
            "warning: shard {shard} has none of the seeds {range:?}, so it tests nothing\nhelp: use fewer shards or more seeds{series}"
        )
    }

    /// The line printed before the first run: with it a killed hunt can be repeated.
    fn beginning(&self, profile: &Profile, seeds: &Seeds, held: usize) -> String {
        let Range { start, end } = seeds.range;
        let shard = seeds.shard.suffix();
        let held = if held == 0 { String::new() } else { format!("; {held} of them are there already") };
        let version = env!("CARGO_PKG_VERSION");
        let series = self.series(&seeds.range).map_or(String::new(), |it| format!(" in series of {it}"));
        let learning = if self.learn { format!(", learning{series}") } else { series };
        let profile = format!("profile {}{}{learning}", profile.name, with_other(profile.implementation));
        match self.has_end() {
            true => format!("squall {version}, {profile}, seeds {start}..{end}{shard}{held}"),
            false => format!("squall {version}, {profile}, seeds from {start} on"),
        }
    }
}

/// Prints the result of a campaign.
pub(super) fn print_findings(
    findings: &Findings<'_>,
    form: Form,
    detail: Detail,
    host: &Host,
    output: &Output,
) -> anyhow::Result<()> {
    if let Some(note) = findings.note_on_other_version() {
        output.diagnose(&note);
    }
    let printout = match form {
        Form::Text => Printout::Text(findings.text(&output.form(), detail)),
        Form::Markdown => Printout::Text(findings.markdown()),
        Form::Html => Printout::Text(findings.page()?),
        Form::Json => Printout::Json(findings.document(host)),
    };
    output.print_out(printout)
}

/// The note on software with its own timers, with the way to another bound.
fn note_on_timers(note: &str, campaign: &Campaign) -> String {
    let other = if campaign.recover_within.is_none() { "; `--recover-within` sets that time" } else { "" };
    format!("note: {}", wrap(&format!("{note}{other}"), 74).replace('\n', "\n      "))
}

/// The regression scenarios, if there is a folder of them. Those without an implementation of their own get
/// this one. With a JUnit file invalid ones don't stop the hunt.
pub(super) fn regressions(
    implementation: Implementation,
    junit: Option<&Path>,
    output: &Output,
) -> Result<Inputs, Failure> {
    let files = match files::files_in(Path::new(REGRESSIONS), "ron") {
        Ok(files) => files,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Inputs::default()),
        Err(error) => {
            let help = "this folder is for regression scenarios; move away what is in its place";
            return Err(Failure::bad_input(format!("{REGRESSIONS} can't be read: {error}\nhelp: {help}")));
        }
    };
    let mut inputs = Scenario::read_all(&files, None, junit.is_some(), output)?;

    // A finding belongs to the implementation that had it. A file written by hand need not name one.
    let names_none =
        |plan: &Plan| plan.found.is_none() && plan.cluster.implementation == Implementation::Squall;
    for scenario in &mut inputs.scenarios {
        if implementation != Implementation::Squall && names_none(&scenario.plan) {
            *scenario = Scenario::read(&scenario.path, Some(implementation), output)?;
        }
    }
    Ok(inputs)
}

/// Writes the findings to the folder of `--out`, and prints them. Returns errors.
fn tell_findings(
    mut findings: Findings<'_>,
    mut folder: Folder<'_>,
    host: &Host,
    arguments: &Arguments,
    output: &Output,
) -> Vec<anyhow::Error> {
    let mut troubles = Vec::new();
    match findings.write(&mut folder, arguments.out_limit << 20) {
        Ok(0) => {}
        Ok(left_out) => output.diagnose(&format_args!(
            "{} left out by --out-limit, beside scenarios that were written",
            counted(left_out, "report")
        )),
        Err(trouble) => troubles.push(trouble),
    }

    troubles.extend(
        print_findings(
            &findings,
            arguments.printed.form,
            Detail::of_flags(arguments.quiet, arguments.full),
            host,
            output,
        )
        .err(),
    );
    troubles
}

/// Reports the hunt to CI. Returns errors.
fn tell_ci(
    searched: &Searched,
    invalid: &[Invalid],
    arguments: &Arguments,
    output: &Output,
) -> Vec<anyhow::Error> {
    let campaign = &searched.campaign;
    let mut cases = test_cases(campaign, &arguments.profile, &searched.times);
    cases.annotate(&output.annotations);

    invalid.iter().for_each(|input| cases.add_invalid(input));
    if let Some(interruption) = &campaign.interrupted {
        cases.add_seeds_not_run(&arguments.profile, interruption);
    } else if searched.is_unfinished_shard {
        cases.add_mode("more seeds", &arguments.profile, 0, Some((SEEDS_LEFT.into(), None)));
    }

    let title = format!("squall fuzz {}{}", campaign.profile, campaign.with());
    cases.end(&title, &campaign.statement_with_origin(), arguments.junit.as_deref(), &output.annotations)
}

/// Prints how fast the hunt was, and what it has left undone. `planned` is its number of seeds.
fn print_last_notes(searched: &Searched, planned: Option<u64>, arguments: &Arguments, output: &Output) {
    if !arguments.quiet {
        let runs = searched.new_runs;
        let seconds = searched.wall_ns as f64 / 1e9;
        let rate = runs as f64 / seconds.max(1e-9);
        let runs = if runs == 1 { "1 run".into() } else { format!("{runs} runs") };
        output.diagnose(&format_args!("{runs} in {seconds:.1} s, {rate:.1} per second"));
    }

    if let Some(covered) = searched.campaign.uncovered() {
        let help = help_to_cover(searched.campaign.implementation, covered);
        output.diagnose(&format_args!("not covered. {}{help}", covered.statement()));
    }

    if let Some(note) = note_on_early_end(searched, planned) {
        output.diagnose(&note);
    }
}

/// A remedy if something in `sometimes` may never happen.
fn help_to_cover(implementation: Implementation, covered: &Covered) -> String {
    let help = "remove what can't happen from `sometimes` in a copy of the profile";
    match implementation.other() {
        _ if covered.missing().is_empty() => String::new(),
        Some(name) => format!("\nhelp: {name} may never do some of this; {help}"),
        None if covered.is_hopeless() => format!("\nhelp: {help}"),
        None => String::new(),
    }
}

/// How many runs were made, if the hunt was interrupted or is an unfinished shard.
fn note_on_early_end(searched: &Searched, planned: Option<u64>) -> Option<String> {
    let total = &searched.campaign.total;
    let made = match planned {
        Some(planned) => format!("{} of {}", count(total.runs), counted(planned, "seed")),
        None => counted(total.runs, "seed"),
    };
    let interrupted = searched.campaign.interrupted.is_some().then(|| format!("interrupted after {made}"));
    if !searched.is_unfinished_shard {
        return interrupted;
    }

    let how_far = interrupted.unwrap_or_else(|| format!("{made} done"));
    let failed = match total.failed {
        0 => String::new(),
        failed => format!(", {} failed", count(failed)),
    };
    Some(format!("{how_far}{failed}; repeat the command to make the others"))
}

/// What the hunt has left undone, if that decides its exit code.
fn undone(searched: &Searched, invalid: &[Invalid], troubles: &[anyhow::Error]) -> Option<&'static str> {
    match status(searched, invalid) {
        Status::Failed if searched.is_unfinished_shard => Some(SEEDS_LEFT),
        Status::Failed => Some("interrupted"),
        Status::BadInput => Some("some inputs are invalid"),
        Status::Held if !troubles.is_empty() => Some(AN_ERROR),
        _ => None,
    }
}

fn status(searched: &Searched, invalid: &[Invalid]) -> Status {
    let of_runs = Status::from(searched.campaign.verdict());
    let status = if searched.is_unfinished_shard {
        // Whatever it has found, a shard is not done until all its seeds are.
        Status::Failed
    } else if searched.campaign.interrupted.is_some() {
        of_runs.worst(Status::Failed)
    } else {
        of_runs
    };
    if invalid.is_empty() { status } else { status.worst(Status::BadInput) }
}
