//! `squall fuzz`: hunts for failures with random runs of a profile.

use super::implementation::Whose;
use super::inputs::{Inputs, Scenario, profile};
use super::numbers::{positive, seeds, whole};
use super::options::Jobs;
use super::stopwatch::{Stopwatch, timed};
use super::{Failure, Output, Status, junit};
use crate::campaign::scheduler::{self, Share};
use crate::campaign::{
    Campaign, Covered, Findings, Header, NewRun, NoRun, Plans, Regression, Runs, Sample, Seeds, Shard,
    first_seed_of_commit, long_series,
};
use crate::ci::{Cases, Invalid, Times};
use crate::files;
use crate::files::create_folder;
use crate::files::results::ResultsFile;
use crate::files::uses::refuse_unwritable;
use squall_core::plan::{Implementation, Profile};
use squall_core::time::Duration;
use squall_fuzzer::fuzz::{SERIES, Strategy};
use squall_fuzzer::runner::{self, Progress};
use squall_judges::report::format::{count, counted, wrap};
use squall_judges::report::{Host, Interruption, with_other};
use std::io;
use std::num::NonZeroU64;
use std::ops::{ControlFlow, Range};
use std::path::{Path, PathBuf};

/// Arguments of `squall fuzz`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Profile from which runs are drawn: a file, or a name such as quick, default or cruel; `squall list`
    /// shows all.
    #[arg(value_name = "PROFILE", default_value = "default")]
    profile: String,
    /// Seeds from A to B, B excluded; by default 0..1000, 0..10000 with --learn, or endless with --for.
    #[arg(long, value_name = "A..B", value_parser = seeds)]
    seeds: Option<Range<u64>>,
    /// Vary the runs that reached rare situations, which finds most bugs sooner. A run then builds on the
    /// earlier ones in its series of seeds; threads and shards take whole series.
    #[arg(long)]
    learn: bool,
    /// Number of seeds in a series. Longer ones reach rarer situations. By default 1,000, and up to 40,000 in
    /// a long hunt that is no shard.
    #[arg(long, value_name = "N", value_parser = positive::<NonZeroU64>, requires = "learn")]
    series: Option<NonZeroU64>,
    #[command(flatten)]
    whose: Whose,
    /// Use fresh seeds for each commit: those of --seeds, counted from a number derived from this hash. The
    /// same commit always gets the same seeds.
    #[arg(long, value_name = "HASH", value_parser = first_seed_of_commit)]
    commit: Option<u64>,
    /// Run one shard of the seeds, such as 2/4, and keep its results in the folder of --out; `squall merge`
    /// combines all shards. Repeat the command to resume after an interrupt. In a Slurm job array write
    /// slurm.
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
    /// follows from the software's timeouts; software with its own gets at least 120s.
    #[arg(long, value_name = "TIME", value_parser = bound)]
    recover_within: Option<Duration>,
    /// Stop after K failed runs.
    #[arg(long, value_name = "K", value_parser = positive::<NonZeroU64>)]
    max_failures: Option<NonZeroU64>,
    /// Report which events, faults, role changes and refusals the runs reached, and which never. Slows runs
    /// down.
    #[arg(long)]
    coverage: bool,
    /// Run until everything in the profile's `sometimes` has happened. If that took N runs, stop when N more
    /// (at least 100) reach nothing new. It is no pass if seeds or time run out first, or if something is
    /// still missing after ten times as many runs.
    #[arg(long)]
    until_covered: bool,
    #[command(flatten)]
    jobs: Jobs,
    /// Folder for the smallest run of each way of failing: its scenario, its report as text and JSON, and an
    /// HTML page to move through it.
    #[arg(long, value_name = "DIR", default_value = "target/squall/fuzz")]
    out: PathBuf,
    /// Write a JUnit XML file with a case for each way of failing.
    #[arg(long, value_name = "FILE")]
    junit: Option<PathBuf>,
    /// Maximum size of the reports in --out, in MiB; beyond it only scenarios are written.
    #[arg(long, value_name = "MIB", value_parser = whole, default_value_t = 64)]
    out_limit: u64,
    /// Print the summary as one JSON document.
    #[arg(long)]
    json: bool,
    /// Print only failures and the last lines; no progress.
    #[arg(long, short)]
    quiet: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall fuzz
  squall fuzz --learn --for 1m
  squall fuzz cruel --for 10m
  squall fuzz mine.ron --seeds 0..20000 --max-failures 1
  squall fuzz --until-covered
  squall fuzz --seeds 0..2000 --commit $(git rev-parse HEAD)
  squall fuzz --seeds 0..1000000 --shard 2/4 --out results; squall merge results

The scenarios in your folder scenarios/regressions are run first, if their nodes run the same implementation. Those that fail are findings, too; those \
that pass, but no longer simulate the run that was found, are reported as stale.

After an interrupt the report covers the runs made so far. The exit code is then 6 unless a run failed; for an unfinished shard it is always 6. \
The `replay` line repeats a failing run. `squall run` shows its file in --out, `squall shrink` makes it smaller, and `squall resolve` \
writes it down as a script.";

/// Folder of regression scenarios, relative to the working directory.
const REGRESSIONS: &str = "scenarios/regressions";

/// Number of seeds of a hunt without an end.
const ENDLESS: u64 = u32::MAX as u64;

pub(super) fn fuzz(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let junit = arguments.junit.as_deref();
    let refuse = |failure| junit::refuse_input("squall fuzz", &arguments.profile, failure, junit, output);
    let (mut profile, text) = profile(&arguments.profile, output).map_err(refuse)?;
    let own = profile.implementation;
    arguments.whose.run_profile(&mut profile).map_err(refuse)?;
    let seeds = arguments.chosen_seeds()?;
    let jobs = arguments.jobs.threads();
    // Shards leave regressions out: running them on one machine is enough.
    let Inputs { scenarios: regressions, invalid, .. } = if arguments.is_shard() {
        Inputs::default()
    } else {
        regressions(profile.implementation, junit, output)?
    };
    refuse_unwritable("--out", &arguments.out)?;
    junit::refuse_unwritable(junit)?;
    arguments.junit.iter().try_for_each(|file| output.files.writes("--junit", file))?;
    let looks = arguments.coverage || arguments.until_covered;
    let mut header = Header::new(&profile.name, &arguments.profile, &text, &seeds, looks, arguments.events);
    header.implementation = (profile.implementation != own).then(|| profile.implementation.name().to_owned());
    header.version = profile.implementation.version();
    (header.learning, header.recover_within) = (arguments.learn, arguments.recover_within);
    header.series = arguments.series(&seeds.range);
    let (results, held) = arguments.results(&header, &seeds, output)?;
    files::report_when_interrupted();
    output.diagnose(&arguments.beginning(&profile, &seeds, held.len()));
    if seeds.count() == 0 {
        output.diagnose(&arguments.empty_shard(&seeds));
    }
    let mut campaign = Campaign::of_header(&header, &profile, seeds.range.start, seeds.shard);
    campaign.until_covered = arguments.until_covered;
    // A run that hangs keeps its profile until the program ends.
    let mut runs = campaign.hunt(Box::leak(Box::new(profile.clone())));
    (runs.has_coverage, runs.has_blame) = (looks, false);
    runs.note_on_timers().iter().for_each(|note| output.diagnose(&note_on_timers(note, &campaign)));
    let done = held.len() as u64;
    let mut hunt = Tally {
        campaign,
        watch: Stopwatch::start(),
        held: done,
        asked: seeds.count(),
        arguments,
        output,
        results,
        plans: Plans::new(),
        times: Times::default(),
        is_enough: false,
        trouble: None,
        progress: (!arguments.quiet)
            .then(|| Progress::of_seeds(arguments.has_end().then_some(seeds.count() - done))),
    };
    // Regressions come before new seeds.
    let again = |number: u64| {
        let Scenario { path, plan, .. } = &regressions[number as usize];
        let (mut report, wall_ns) = timed(|| runner::report(plan));
        report.file = Some(path.display().to_string());
        (Regression::of(path.display().to_string(), plan, &report), wall_ns)
    };
    runner::in_order(jobs, regressions.len() as u64, again, |_, regression| hunt.take_again(regression));
    let enough = held.into_iter().any(|sample| hunt.take(sample).is_break());
    if !enough {
        hunt.take_all(Runs::begin(runs, seeds, done, jobs));
    }
    hunt.end(&profile, &invalid)
}

impl Arguments {
    const fn strategy(&self) -> Strategy {
        if self.learn { Strategy::Learning } else { Strategy::Blind }
    }

    const fn is_shard(&self) -> bool {
        self.shard.is_some() || self.shards.is_some()
    }

    /// Whether the number of seeds is limited.
    const fn has_end(&self) -> bool {
        self.seeds.is_some() || self.time.is_none() && !self.until_covered
    }

    /// The seeds to run.
    fn chosen_seeds(&self) -> Result<Seeds, Failure> {
        let few = if self.learn { 10_000 } else { 1000 };
        let usual = 0..if self.has_end() { few } else { ENDLESS };
        let range = self.seeds.clone().unwrap_or(usual);
        let moved = |start: u64| Some(start.checked_add(range.start)?..start.checked_add(range.end)?);
        let range = moved(self.commit.unwrap_or(0)).ok_or_else(|| {
            Failure::bad_input("`--commit` counts these seeds beyond 2^64; write smaller ones")
        })?;
        let shard =
            scheduler::shard(self.shard, self.shards, scheduler::variable).map_err(Failure::bad_input)?;
        let shard =
            shard.unwrap_or(Shard::WHOLE).for_strategy(self.strategy()).in_series_of(self.series(&range));
        Ok(Seeds { range, shard })
    }

    /// The length of a series, if it is not the usual one. Shards keep that, so that any number of them have
    /// work.
    fn series(&self, range: &Range<u64>) -> Option<NonZeroU64> {
        let seeds = self.has_end().then(|| range.end - range.start);
        let long = long_series(range.start, seeds, self.time).filter(|_| self.learn && !self.is_shard());
        self.series.or(long).filter(|length| length.get() != SERIES)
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
        output.files.writes("--out", &path)?;
        ResultsFile::refuse_strangers(&path, header).map_err(|error| {
            Failure::bad_input(format!("{error}\nhelp: name another folder for these with `--out DIR`"))
        })?;
        let (file, held) = ResultsFile::open(&path, header, seeds).map_err(Failure::bad_input)?;
        Ok((Some(file), held))
    }

    /// The warning for a shard without seeds. It is no error, since the other shards have all of them.
    fn empty_shard(&self, Seeds { range, shard }: &Seeds) -> String {
        let length = self.series.map_or(SERIES, NonZeroU64::get);
        let series = format!("; with `--learn` a shard takes whole series of {}", counted(length, "seed"));
        let series = if self.learn { &series } else { "" };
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

/// Prints the result of a campaign, as JSON or as text.
pub(super) fn print_findings(
    findings: &Findings<'_>,
    json: bool,
    brief: bool,
    host: &Host,
    output: &Output,
) -> anyhow::Result<()> {
    if let Some(note) = findings.note_on_other_version() {
        output.diagnose(&note);
    }
    output.print(if json { findings.document(host) } else { findings.text(&output.form(), brief) })
}

/// The note on software with its own timers, with the way to another bound.
fn note_on_timers(note: &str, campaign: &Campaign) -> String {
    let other = if campaign.recover_within.is_none() { "; `--recover-within` sets that time" } else { "" };
    format!("note: {}", wrap(&format!("{note}{other}"), 74).replace('\n', "\n      "))
}

/// Reads a time above 0.
fn bound(text: &str) -> Result<Duration, String> {
    let bound = text.parse::<Duration>().map_err(|error| error.to_string())?;
    if bound == Duration::ZERO { Err("write a time above 0, such as 30s".into()) } else { Ok(bound) }
}

/// The regression scenarios of an implementation, if there is a folder of them. With a JUnit file invalid
/// ones don't stop the hunt.
fn regressions(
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
    let regressions = &mut inputs.scenarios;
    let all = regressions.len();
    regressions.retain(|it| it.plan.cluster.implementation == implementation);
    if regressions.len() < all {
        let others = counted((all - regressions.len()) as u64, "scenario");
        output.diagnose(&format!("{others} in {REGRESSIONS} of other implementations not run"));
    }
    Ok(inputs)
}

/// The results of a hunt under way.
struct Tally<'a> {
    campaign: Campaign,
    watch: Stopwatch,
    /// Number of runs taken from an earlier results file.
    held: u64,
    /// Number of runs to make.
    asked: u64,
    arguments: &'a Arguments,
    output: &'a Output,
    results: Option<ResultsFile>,
    plans: Plans,
    times: Times,
    /// Whether enough runs failed or everything is covered, so that the remaining seeds are not needed.
    is_enough: bool,
    /// The error that stopped the hunt: results can't be written.
    trouble: Option<anyhow::Error>,
    progress: Option<Progress>,
}

impl Tally<'_> {
    /// Takes the run of a regression scenario.
    fn take_again(&mut self, (regression, wall_ns): (Regression, u64)) -> ControlFlow<()> {
        self.campaign.regressions.push(regression);
        self.times.regressions.push(std::time::Duration::from_nanos(wall_ns));
        files::go_on_unless(false)
    }

    /// Takes new runs until there are enough, or the time is over.
    fn take_all(&mut self, mut runs: Runs) {
        loop {
            let is_over = self.arguments.time.is_some().then_some(|| self.is_late());
            let run = match runs.next(is_over) {
                Ok(run) => run,
                Err(NoRun::AllMade) => return,
                Err(NoRun::TooSlow) => return self.campaign.ran_out_of_time = true,
                Err(NoRun::Outlasts(seed)) => return self.campaign.outlasting = Some(seed),
                Err(NoRun::Hangs(seed)) => return self.campaign.add_hanging(seed),
            };
            if self.take_new(run).is_break() {
                return;
            }
        }
    }

    /// Whether the time of `--for` is over.
    fn is_late(&self) -> bool {
        self.arguments.time.is_some_and(|time| self.watch.nanos() >= time.nanos())
    }

    /// Takes the next run, and keeps its results.
    fn take_new(&mut self, NewRun { sample, plan, took }: NewRun) -> ControlFlow<()> {
        *self.times.total_for(&sample) += took;
        if let Some(results) = &mut self.results
            && let Err(error) = results.add(&sample)
        {
            // Runs whose results are lost would have to be repeated.
            self.trouble = Some(error.into());
            return ControlFlow::Break(());
        }
        self.progress.iter().for_each(Progress::step);
        self.plans.extend(plan.map(|plan| (sample.seed, *plan)));
        let next = self.take(sample);
        self.plans.retain(|seed, _| self.campaign.groups.values().any(|group| group.seed == *seed));
        next
    }

    /// Takes the next run. Breaks if enough have failed, the time is over, or the user interrupts.
    fn take(&mut self, sample: Sample) -> ControlFlow<()> {
        let failed = sample.failed();
        self.campaign.add(sample);
        if failed && let Some(progress) = &self.progress {
            progress.failed(self.campaign.total.failed);
        }
        let enough = self.arguments.max_failures.is_some_and(|most| self.campaign.total.failed >= most.get());
        let is_over = |covered: &Covered| covered.is_complete() || covered.is_hopeless();
        let over = self.arguments.until_covered && self.campaign.covered.as_ref().is_some_and(is_over);
        self.is_enough |= enough || over;
        files::go_on_unless(self.is_enough || self.is_late())
    }

    /// Prints the result and writes the findings.
    fn end(mut self, profile: &Profile, invalid: &[Invalid]) -> Result<Status, Failure> {
        self.progress = None;
        self.campaign.interrupted = self.interruption();
        let wall_ns = self.watch.nanos();
        self.campaign.conclude(profile);
        let mut troubles = Vec::from_iter(self.trouble.take());
        let Arguments { out, out_limit, json, quiet, .. } = self.arguments;
        let mut findings = Findings::new(&self.campaign, profile, std::mem::take(&mut self.plans));
        match findings.write(out, &self.output.files, out_limit << 20) {
            Ok(0) => {}
            Ok(left_out) => self.output.diagnose(&format_args!(
                "{} left out by --out-limit, beside scenarios that were written",
                counted(left_out, "report")
            )),
            Err(trouble) => troubles.push(trouble),
        }
        troubles.extend(print_findings(&findings, *json, *quiet, &Host { wall_ns }, self.output).err());
        let title = format!("squall fuzz {}{}", self.campaign.profile, self.campaign.with());
        let mut cases = Cases::new(&self.campaign, &self.arguments.profile, &self.times);
        cases.annotate(&self.output.annotations);
        invalid.iter().for_each(|input| cases.add_invalid(input));
        if let Some(interruption) = &self.campaign.interrupted {
            let left = interruption.planned.map(|planned| counted(planned - interruption.runs, "more seed"));
            let name = left.unwrap_or_else(|| "more seeds".into());
            cases.add_not_made(name, &self.arguments.profile, interruption);
        }
        let shown = self.campaign.statement_with_origin();
        troubles.extend(cases.end(&title, &shown, self.arguments.junit.as_deref(), &self.output.annotations));
        if !self.arguments.quiet {
            let runs = self.campaign.total.runs - self.held;
            let seconds = wall_ns as f64 / 1e9;
            let rate = runs as f64 / seconds.max(1e-9);
            let runs = if runs == 1 { "1 run".into() } else { format!("{runs} runs") };
            self.output.diagnose(&format_args!("{runs} in {seconds:.1} s, {rate:.1} a second"));
        }
        if let Some(covered) = self.campaign.uncovered() {
            let help = self.help_to_cover(covered);
            self.output.diagnose(&format_args!("not covered. {}{help}", covered.statement()));
        }
        self.tell_what_is_left();
        let status = match self.campaign.interrupted {
            // Whatever it has found, a shard is not done until all its seeds are.
            _ if self.is_unfinished_shard() => Status::Failed,
            Some(_) => Status::from(self.campaign.verdict()).worst(Status::Failed),
            None => Status::from(self.campaign.verdict()),
        };
        let status = if invalid.is_empty() { status } else { status.worst(Status::BadInput) };
        Ok(self.output.settle(status, &troubles))
    }

    /// A remedy if something in `sometimes` may never happen.
    fn help_to_cover(&self, covered: &Covered) -> String {
        let help = "remove what can't happen from `sometimes` in a copy of the profile";
        match self.campaign.implementation.other() {
            _ if covered.missing().is_empty() => String::new(),
            Some(name) => format!("\nhelp: {name} may never do some of this; {help}"),
            None if covered.is_hopeless() => format!("\nhelp: {help}"),
            None => String::new(),
        }
    }

    /// How far the hunt came, if it was interrupted.
    fn interruption(&self) -> Option<Interruption> {
        let runs = self.campaign.total.runs;
        let planned = self.arguments.has_end().then_some(self.asked);
        (runs < self.asked && files::was_interrupted()).then_some(Interruption { runs, planned })
    }

    /// Whether repeating the command would make more runs of this shard.
    fn is_unfinished_shard(&self) -> bool {
        self.arguments.is_shard() && self.campaign.total.runs < self.asked && !self.is_enough
    }

    /// Prints how many runs were made, if the hunt ended early.
    fn tell_what_is_left(&self) {
        let made = self.campaign.total.runs;
        let made = match self.arguments.has_end() {
            true => format!("{} of {}", count(made), counted(self.asked, "seed")),
            false => counted(made, "seed"),
        };
        let failed = match self.campaign.total.failed {
            0 => String::new(),
            failed => format!(", {} failed", count(failed)),
        };
        let is_cut = self.campaign.interrupted.is_some();
        if self.is_unfinished_shard() {
            let what = if is_cut { "interrupted after " } else { "" };
            let done = if is_cut { "" } else { " done" };
            self.output
                .diagnose(&format_args!("{what}{made}{done}{failed}; repeat the command to make the others"));
        } else if is_cut {
            self.output.diagnose(&format_args!("interrupted after {made}"));
        }
    }
}
