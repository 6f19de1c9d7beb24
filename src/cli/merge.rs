//! `squall merge`: combines the results of shards into one report.

use super::fuzz::forecast::Pace;
use super::fuzz::scenario::is_scenario;
use super::fuzz::table::{Report, TableOptions, withdraw_outputs};
use super::fuzz::{print_findings, regressions};
use super::implementation::{implementation, of_argument};
use super::inputs::Scenario;
use super::options::{Form, Jobs, OptionGroups, Printed};
use super::{Failure, Output, Status};
use crate::fuzz::failure_modes::{TableBaseline, TableReport, follow_up, run_as_written};
use anyhow::Context;
use squall_campaign::results_file::ResultsReader;
use squall_campaign::{
    Campaign, Findings, Folder, Header, Merger, Missing, Plans, Regression, Sample, Shard, help_for_missing,
    joined_header,
};
use squall_core::plan::{Implementation, Profile};
use squall_experiment::Runner;
use squall_failure_modes::{ClusterUnderTest, Table};
use squall_judges::RunVerdict;
use squall_language::scenario;
use squall_render::page::Detail;
use squall_report::Host;
use squall_system::build;
use squall_system::files::kinds::Kind;
use squall_system::files::{self, NewFile, create_folder, is_same_file, write_file};
use squall_system::progress::Progress;
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall merge`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
#[command(option_groups(&[("For the results of a scenario", &["trials", "accept"]), ("As a gate in CI", &["baseline", "save_baseline"])]))]
pub(super) struct Arguments {
    /// Results files, or folders that contain them.
    #[arg(value_name = "FILE|DIR", required = true)]
    inputs: Vec<PathBuf>,
    /// Write to this folder: all results in one file, a page about them (index.html), and the scenario and
    /// the report of each finding.
    #[arg(long, short, value_name = "DIR")]
    out: Option<PathBuf>,
    /// The 'exec:COMMAND' that made the results. A results file never starts a program by itself.
    #[arg(long, value_name = "NAME", value_parser = of_argument)]
    implementation: Option<Implementation>,
    #[command(flatten)]
    gate: TableOptions,
    #[command(flatten)]
    jobs: Jobs,
    #[command(flatten)]
    printed: Printed,
    /// Print only failures and the last lines.
    #[arg(long, short)]
    quiet: bool,
    /// Print all tables, not only one screen.
    #[arg(long, conflicts_with = "quiet")]
    full: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall merge results
  squall merge machine-*/results-*.jsonl --out merged --json

`squall fuzz --seeds A..B --shard I/N` writes the results. Merging all shards gives the same report as a single machine, whatever the order of \
the files, and even if some are merged twice. Results already in the folder of --out are included, and the scenarios in your folder scenarios/regressions are run. If seeds are missing, the report \
names them and the exit code is 4. If a seed has two digests, the runs are not deterministic: nothing is written, and the exit code is 5.";

/// The file with all results.
const MERGED: &str = "results.jsonl";

/// The page about them.
const PAGE: &str = "index.html";

pub(super) fn merge(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let mut readers = Vec::new();
    let target = arguments.out.as_ref().map(|out| out.join(MERGED));
    let mut files = files(&arguments.inputs)?;
    // Earlier results in the folder are merged, too, unless they are of another campaign, which is an error.
    let earlier = target.as_ref().filter(|target| target.metadata().is_ok_and(|file| file.len() > 0));
    files.extend(earlier.filter(|earlier| !files.iter().any(|file| is_same_file(file, earlier))).cloned());
    for path in &files {
        output.files.reads(path).map_err(Failure::bad_input)?;
        readers.push(ResultsReader::open(path).map_err(Failure::bad_input)?);
    }

    let header = joined_header(&readers).map_err(Failure::bad_input)?;
    // The earlier merged file is an input, and part of the file that replaces it.
    if let Some(target) = target.as_ref().filter(|_| earlier.is_none()) {
        output.files.writes("--out", target, Kind::Results)?;
    }
    if is_scenario(&header.text) {
        return merge_table(&header, &mut readers, arguments, output);
    }

    if arguments.gate.option_for_baseline().is_some() && header.other_version().is_some() {
        return Err(Failure::bad_input("a baseline needs results of this version\nhelp: repeat the shards"));
    }
    let (mut profile, _) = header.read_profile().map_err(|errors| {
        let file = readers[0].path().display().to_string();
        Failure::bad_input(format!("{file}: the profile in it is none: {errors}"))
    })?;
    if let Some(name) = &header.implementation {
        profile.implementation = implementation(name).map_err(Failure::bad_input)?;
    }
    refuse_other_implementation(profile.implementation, &header, arguments)?;

    // The regressions of this version say nothing about the runs of another.
    let regressions = match header.other_version() {
        None => regressions(profile.implementation, None, output)?.scenarios,
        Some(_) => Vec::new(),
    };

    arguments.out.iter().try_for_each(|out| output.files.writes("--out", &out.join(PAGE), Kind::Page))?;

    let baseline = arguments.gate.known_findings(output)?;

    let first = header.ranges().first().map_or(0, |range| range.start);
    let mut campaign = Campaign::of_header(&header, &profile, first, Shard::WHOLE);
    campaign.made_by = header.made_by();
    baseline.into_iter().for_each(|baseline| campaign.excuse(baseline));
    let add = |sample, _: &str| {
        campaign.add(sample);
        Ok(())
    };
    let Some(missing) = merge_runs(&header, &mut readers, None, arguments, output, add)? else {
        return Ok(Status::Nondeterministic);
    };

    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    campaign.regressions = runner.collect(regressions.len() as u64, Progress::of_runs, |number| {
        let scenario: &Scenario = &regressions[number as usize];
        Regression::run(scenario.name(), &scenario.plan)
    });
    campaign.missing = missing;
    let mut plans = Plans::new();
    campaign.examine(&profile, &mut plans, arguments.jobs.threads());
    campaign.conclude(&profile);
    let troubles = Vec::from_iter(arguments.gate.save_known_findings(&mut campaign, output));

    let status = report(&campaign, (&profile, plans), arguments, output)?;
    if !campaign.missing.is_empty() {
        output.diagnose(&help_for_missing(&campaign.missing, &readers));
    }
    Ok(output.settle(status, &troubles))
}

/// Merges the shards of a scenario into its table, and searches the remedies.
fn merge_table(
    header: &Header,
    readers: &mut [ResultsReader],
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let named =
        header.implementation.as_deref().map(implementation).transpose().map_err(Failure::bad_input)?;
    let (mut plan, _) = scenario::read_for(&header.text, named).map_err(|errors| {
        Failure::bad_input(format!(
            "{}: the scenario in it is invalid: {errors}",
            readers[0].path().display()
        ))
    })?;
    refuse_other_implementation(plan.cluster.implementation, header, arguments)?;

    // Another version may draw other runs for the same seeds, so these are not repeated.
    let can_repeat = header.other_version().is_none();
    let folder = arguments.out.as_deref().filter(|_| can_repeat);
    arguments.gate.register_outputs(folder, output)?;
    plan.events = header.events;
    let mut under_test = ClusterUnderTest::new(&plan, &header.text, header.recover_within);
    under_test.may_lack_rows = !can_repeat;
    let baseline = arguments.gate.baseline(&under_test, &header.named, output)?;
    if arguments.gate.option_for_baseline().is_some() && !can_repeat {
        return Err(Failure::bad_input(
            "a baseline needs results of this version\nhelp: repeat the shards, or use `squall diff`",
        ));
    }
    if baseline.as_ref().is_some_and(TableBaseline::lacks_tcp)
        && scenario::with_datagrams(&header.text).is_some()
    {
        return Err(Failure::bad_input(
            "the baseline has no TCP, but these shards ran with it\n\
             help: save the baseline again, or repeat the shards with\n      \
             `--set network.transport=Datagrams`",
        ));
    }

    // Shards leave the file as it is written to this command: running it on one machine is enough.
    let runner = Runner::new(arguments.jobs.threads(), !arguments.quiet);
    let mut table = Table::default();
    if let Some(first) = header.ranges().first().filter(|_| can_repeat) {
        let count = header.ranges().iter().map(|seeds| seeds.end.saturating_sub(seeds.start)).sum();
        run_as_written(&mut table, &under_test, first.start, count, &runner);
    }

    let add = |sample: Sample, line: &str| {
        Sample::outcome_in(line).map(|outcome| table.add_observed(sample.seed, sample.digest, outcome))
    };
    let Some(missing) = merge_runs(header, readers, folder, arguments, output, add)? else {
        return Ok(Status::Nondeterministic);
    };

    if can_repeat {
        follow_up(&mut table, &under_test, &runner);
    }

    let mut answer = TableReport::new(&under_test, table, &arguments.gate.accept, baseline.as_ref(), &runner);
    answer.made_by(&header.version, header.table_revision);
    if !missing.is_empty() {
        answer.incomplete = Some("seeds are missing");
        answer.verdict = answer.verdict.max(RunVerdict::Vacuous);
        output.diagnose(&format!("seeds are missing\n{}", help_for_missing(&missing, readers)));
    }

    let report = Report {
        folder,
        form: if arguments.printed.is_json() { Form::Json } else { Form::Text },
        detail: Detail::of_flags(arguments.quiet, arguments.full),
        trials: arguments.gate.trials,
        runner: can_repeat.then_some(&runner),
        pace: Pace::default(),
    };
    let troubles = Vec::from_iter(arguments.gate.save_baseline(&mut answer));
    let status = answer.verdict.into();
    let troubles = report.give(&mut answer, status, troubles, |_| Vec::new(), output);
    Ok(output.settle(status, &troubles))
}

/// Takes over the outputs, gives each run and its line to `add`, and writes the merged file. Returns the
/// seeds that are missing; none if a seed has two digests. `table_folder` is where a table goes.
fn merge_runs(
    header: &Header,
    readers: &mut [ResultsReader],
    table_folder: Option<&Path>,
    arguments: &Arguments,
    output: &Output,
    add: impl FnMut(Sample, &str) -> Result<(), String>,
) -> Result<Option<Vec<Range<u64>>>, Failure> {
    if let Some(out) = &arguments.out {
        files::writable_folder(out).map_err(Failure::bad_input)?;
        create_folder(out)?;
    }
    output.files.lock()?;

    // Only merging shows whether the input is valid, and invalid input must not cost the earlier reports.
    let merged = write_merged(header, readers, arguments, output, add);
    if !matches!(merged, Err(Failure::BadInput { .. })) {
        withdraw_outputs(table_folder, &header.text, output)?;
    }
    merged
}

/// The part of [`merge_runs`] that reads the runs.
fn write_merged(
    header: &Header,
    readers: &mut [ResultsReader],
    arguments: &Arguments,
    output: &Output,
    mut add: impl FnMut(Sample, &str) -> Result<(), String>,
) -> Result<Option<Vec<Range<u64>>>, Failure> {
    let mut file = arguments.out.as_ref().map(|out| NewFile::create(&out.join(MERGED))).transpose()?;
    write_line(&mut file, &header.line())?;

    let mut missing = Missing::of(header.ranges());
    let mut merger = Merger::new(readers).map_err(Failure::bad_input)?;
    while let Some((sample, line)) = merger.next_run().map_err(Failure::bad_input)? {
        missing.is_there(sample.seed);
        add(sample, &line).map_err(Failure::bad_input)?;
        write_line(&mut file, &line)?;
    }
    if let Some(errors) = merger.nondeterminism() {
        output.error(&errors);
        return Ok(None);
    }
    file.map_or(Ok(()), NewFile::commit)?;
    Ok(Some(missing.end()))
}

/// Fails unless the results can be repeated with the implementation that `made` them.
fn refuse_other_implementation(
    made: Implementation,
    header: &Header,
    arguments: &Arguments,
) -> Result<(), Failure> {
    if arguments.implementation.is_some_and(|named| named != made) {
        let name = made.name();
        return Err(Failure::bad_input(format!(
            "the results were made with `{name}`\nhelp: leave `--implementation` out"
        )));
    }
    let (then, now) = (&header.version, made.version());
    // Results of another version of Squall are merged, but not those of another module.
    if then.split(' ').skip(1).ne(now.split(' ').skip(1)) {
        return Err(Failure::bad_input(format!(
            "the results were made by Squall {then}, and this is {now}\nhelp: merge them with the module that made them"
        )));
    }
    if header.other_version().is_none() && header.build.is_some() && header.build != build::of(made) {
        return Err(Failure::bad_input(
            "the results were made by another build of the implementation\n\
             help: merge them with the build that made them, or repeat the shards",
        ));
    }
    Ok(())
}

/// The results files: those named, and those in the folders named.
fn files(inputs: &[PathBuf]) -> Result<Vec<PathBuf>, Failure> {
    let mut files = Vec::new();
    for input in inputs {
        if !input.is_dir() {
            files.push(input.clone());
            continue;
        }
        let unreadable =
            |e: std::io::Error| Failure::bad_input(format!("{} can't be read: {e}", input.display()));
        let inside = files::files_in(input, "jsonl").map_err(unreadable)?;
        if inside.is_empty() {
            return Err(Failure::bad_input(format!(
                "{} holds no file of results: no name in it ends in .jsonl",
                input.display()
            )));
        }
        files.extend(inside);
    }
    Ok(files)
}

/// Prints the report and writes the findings.
fn report(
    campaign: &Campaign,
    (profile, plans): (&Profile, Plans),
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let lacking = campaign.missing_seeds();
    let mut findings = Findings::new(campaign, profile, plans);
    if let Some(out) = &arguments.out {
        findings.write(&mut Folder::new(out, &output.files), u64::MAX)?;
        write_file(&out.join(PAGE), &findings.page()?)?;
    }
    let form = if arguments.printed.is_json() { Form::Json } else { Form::Text };
    print_findings(
        &findings,
        form,
        Detail::of_flags(arguments.quiet, arguments.full),
        &Host::default(),
        output,
    )?;
    // The text has the seeds already.
    lacking.iter().filter(|_| arguments.printed.is_json()).for_each(|lacking| output.diagnose(lacking));
    Ok(campaign.verdict().into())
}

/// Adds a line to the merged file, if there is one.
fn write_line(file: &mut Option<NewFile>, line: &str) -> Result<(), Failure> {
    let Some(file) = file else { return Ok(()) };
    Ok(writeln!(file, "{line}").context("the merged results can't be written")?)
}
