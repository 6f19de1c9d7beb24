//! `squall merge`: combines the results of shards into one report.

use super::files::{create_folder, write_file};
use super::findings::{Plans, plans, render, write_findings};
use super::fuzz::command;
use super::implementation::implementation;
use super::{Failure, Output, Status};
use crate::fuzz::{Campaign, Covered, Header, Missing, Sample, Shard, Signature, Smallest};
use crate::report::Host;
use crate::report::format::{count, counted};
use crate::runner::{self, NewFile, ResultsReader};
use anyhow::Context;
use squall_core::plan::Profile;
use squall_language::scenario;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap};
use std::io::Write;
use std::ops::Range;
use std::path::{Path, PathBuf};

/// Arguments of `squall merge`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Results files, or folders that contain them.
    #[arg(value_name = "FILE|DIR", required = true)]
    inputs: Vec<PathBuf>,
    /// Write to this folder: all results in one file, a page about them (index.html), and for each way of failing the smallest run's
    /// scenario and report.
    #[arg(long, value_name = "DIR")]
    out: Option<PathBuf>,
    /// Print the summary as one JSON document.
    #[arg(long)]
    json: bool,
    /// Print only failures and the last lines.
    #[arg(long, short)]
    quiet: bool,
}

const EXAMPLES: &str = "\
Examples:
  squall merge results
  squall merge machine-*/results-*.jsonl --out merged --json

`squall fuzz --seeds A..B --shard I/N` writes the results. Merging all shards gives the same report as a single machine, whatever the order of \
the files, and even if some are merged twice. Results already in the folder of --out are included. If seeds are missing, the exit \
code is 4. If a seed has two digests, the runs are not deterministic: nothing is written, and the exit code is 5.";

/// The file with all results.
const MERGED: &str = "results.jsonl";

/// The page about them.
const PAGE: &str = "index.html";

/// Number of missing ranges or conflicting seeds that are listed.
const LISTED: usize = 10;

pub(super) fn merge(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let mut readers = Vec::new();
    let target = arguments.out.as_ref().map(|out| out.join(MERGED));
    let mut files = files(&arguments.inputs)?;
    // Earlier results in the folder are merged, too, unless they are of another campaign, which is an error.
    files.extend(target.clone().filter(|target| target.exists() && !names(&files, target)));
    for path in &files {
        output.files.reads(path).map_err(Failure::bad_input)?;
        readers.push(ResultsReader::open(path).map_err(Failure::bad_input)?);
    }
    let header = joined(&readers)?;
    header.is_of_this_version().map_err(|why| {
        let help = "results are merged by the version that made them";
        Failure::bad_input(format!("{}: {why}\nhelp: {help}", readers[0].path().display()))
    })?;
    let (mut profile, _) = scenario::read_profile(&header.text).map_err(|errors| {
        let file = readers[0].path().display().to_string();
        Failure::bad_input(format!("{file}: the profile in it is none: {errors}"))
    })?;
    if let Some(name) = &header.implementation {
        profile.implementation = implementation(name).map_err(Failure::bad_input)?;
    }
    let (then, now) = (&header.version, profile.implementation.version());
    if *then != now {
        return Err(Failure::bad_input(format!(
            "the results were made by Squall {then}, and this is {now}\nhelp: merge them with the module that made them"
        )));
    }
    if let Some(out) = &arguments.out {
        // The earlier merged file is an input, and part of the file that replaces it.
        let new = [MERGED, PAGE].into_iter().filter(|name| *name != MERGED || !out.join(name).exists());
        output.files.writes_into("--out", out, new)?;
        runner::writable_folder(out).map_err(Failure::bad_input)?;
        create_folder(out)?;
    }
    let mut file = target.as_deref().map(NewFile::create).transpose().map_err(Failure::bad_input)?;
    let mut merged = Merged::new(&header, &profile);
    if let Some(file) = &mut file {
        write_line(file, &header.line())?;
    }
    merge_into(&mut merged, &mut readers, file.as_mut())?;
    if !merged.differing.is_empty() {
        output.diagnose(&merged.differences());
        return Ok(Status::Nondeterministic);
    }
    if let Some(file) = file {
        file.commit()?;
    }
    merged.end(&profile, arguments, output)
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
        let inside = runner::files_in(input, "jsonl").map_err(unreadable)?;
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

/// Whether the list contains this file.
fn names(files: &[PathBuf], file: &Path) -> bool {
    let real = |path: &Path| path.canonicalize().ok();
    files.iter().any(|other| real(other) == real(file))
}

/// The common header of these results.
fn joined(readers: &[ResultsReader]) -> Result<Header, Failure> {
    let mut header = readers[0].header().clone().whole();
    for (at, reader) in readers.iter().enumerate().skip(1) {
        header = header.join(reader.header().clone()).map_err(|_| {
            // The first file that this one conflicts with.
            let pair = readers[..at].iter().find_map(|other| {
                let why = other.header().clone().join(reader.header().clone()).err()?;
                Some(format!("{} and {}: {why}", other.path().display(), reader.path().display()))
            });
            let pair = pair.unwrap_or_else(|| reader.path().display().to_string());
            Failure::bad_input(format!(
                "these results don't belong together: {pair}\nhelp: merge files of one campaign, with the same version, \
                 profile and range of seeds; if --out contains results of another campaign, name another folder"
            ))
        })?;
    }
    Ok(header)
}

/// The merged results.
struct Merged {
    campaign: Campaign,
    missing: Missing,
    /// Seeds with two digests, and their files.
    differing: Vec<String>,
}

impl Merged {
    fn new(header: &Header, profile: &Profile) -> Self {
        let ranges = header.ranges();
        let first = ranges.first().map_or(0, |range| range.start);
        let command = command(&header.named, profile.implementation);
        let mut campaign = Campaign::new(&header.profile, command, first, Shard::WHOLE);
        campaign.implementation = profile.implementation;
        campaign.strategy = header.strategy();
        campaign.events = header.events;
        campaign.covered = header.coverage.then(|| Covered::new(&profile.sometimes));
        Self { campaign, missing: Missing::of(ranges), differing: Vec::new() }
    }

    fn differences(&self) -> String {
        let mut lines: Vec<String> = self.differing.iter().take(LISTED).cloned().collect();
        if let Some(more) = self.differing.len().checked_sub(LISTED).filter(|more| *more > 0) {
            lines.push(format!("and {more} more seeds"));
        }
        let lines: Vec<String> = lines.into_iter().map(|line| format!("error: {line}\n")).collect();
        let help = "the same version, profile and seed must give the same run: either one of the files comes from another build, or \
                    runs depend on the machine. Nothing was written";
        format!("{}help: {help}", lines.concat())
    }

    /// Prints the report and writes the findings.
    fn end(self, profile: &Profile, arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
        let Self { mut campaign, missing, .. } = self;
        campaign.missing = missing.end();
        let plans = plans(&campaign, profile, Plans::new());
        let mut written = BTreeMap::new();
        if let Some(out) = &arguments.out {
            (written, _) = write_findings(&campaign, &plans, (out, &output.files), u64::MAX)?;
            write_page(&campaign, &written, &out.join(PAGE))?;
        }
        if arguments.json {
            let document = campaign.document(&written, &Host::default());
            output.print(document + "\n")?;
        } else {
            output.print(render(&campaign, &plans, &written, arguments.quiet, &output.form()))?;
        }
        if let Some(lacking) = lacking(&campaign.missing) {
            output.diagnose(&lacking);
        }
        Ok(campaign.verdict().into())
    }
}

/// Writes the summary as a page, with the scenario of each way of failing.
fn write_page(
    campaign: &Campaign,
    written: &BTreeMap<Signature, String>,
    path: &Path,
) -> Result<(), Failure> {
    let read = |file: &String| {
        let text = std::fs::read_to_string(file).with_context(|| format!("{file} can't be read again"))?;
        Ok::<_, anyhow::Error>((file.clone(), text))
    };
    let mut smallest = Smallest::new();
    for (signature, file) in written {
        smallest.insert(signature.clone(), read(file)?);
    }
    let page = campaign.page(&smallest, lacking(&campaign.missing).as_deref());
    Ok(write_file(path, &page)?)
}

/// Names the seeds that are missing, if any.
fn lacking(missing: &[Range<u64>]) -> Option<String> {
    if missing.is_empty() {
        return None;
    }
    let seeds = missing.iter().fold(0_u64, |sum, range| sum.saturating_add(range.end - range.start));
    let name = |range: &Range<u64>| match range.end - range.start {
        1 => range.start.to_string(),
        _ => format!("{}..{}", range.start, range.end),
    };
    let some: Vec<String> = missing.iter().take(LISTED).map(name).collect();
    let more = match missing.len().checked_sub(LISTED).filter(|more| *more > 0) {
        Some(more) => format!(" and in {} more places", count(more as u64)),
        None => String::new(),
    };
    Some(format!("missing: {}: {}{more}", counted(seeds, "seed"), some.join(", ")))
}

/// Takes the runs of all files in order of their seeds.
fn merge_into(
    merged: &mut Merged,
    readers: &mut [ResultsReader],
    mut file: Option<&mut NewFile>,
) -> Result<(), Failure> {
    let mut ahead = BinaryHeap::new();
    let mut next: Vec<Option<(Sample, String)>> = Vec::new();
    for (at, reader) in readers.iter_mut().enumerate() {
        let first = reader.next_run().map_err(Failure::bad_input)?;
        ahead.extend(first.iter().map(|(sample, _)| Reverse((sample.seed, at))));
        next.push(first);
    }
    let mut last: Option<(Sample, String, usize)> = None;
    while let Some(Reverse((seed, at))) = ahead.pop() {
        let following = readers[at].next_run().map_err(Failure::bad_input)?;
        ahead.extend(following.iter().map(|(sample, _)| Reverse((sample.seed, at))));
        let Some((sample, line)) = std::mem::replace(&mut next[at], following) else { continue };
        match &last {
            Some((before, same, other)) if before.seed == seed => {
                let files = || (readers[*other].path().display(), readers[at].path().display());
                if before.digest != sample.digest {
                    let (one, other) = files();
                    merged.differing.push(format!("seed {seed} has two digests, in {one} and in {other}"));
                } else if *same != line {
                    let (one, other) = files();
                    return Err(Failure::bad_input(format!(
                        "{one} and {other} differ on seed {seed} despite equal digests: one of the files was edited"
                    )));
                }
                continue;
            }
            _ => {}
        }
        if let Some((sample, line, _)) = last.replace((sample, line, at)) {
            take(merged, sample, &line, file.as_deref_mut())?;
        }
    }
    match last {
        Some((sample, line, _)) => take(merged, sample, &line, file),
        None => Ok(()),
    }
}

fn take(merged: &mut Merged, sample: Sample, line: &str, file: Option<&mut NewFile>) -> Result<(), Failure> {
    if let Some(file) = file {
        write_line(file, line)?;
    }
    merged.missing.is_there(sample.seed);
    merged.campaign.add(sample);
    Ok(())
}

fn write_line(file: &mut NewFile, line: &str) -> Result<(), Failure> {
    let written = file.write_all(line.as_bytes()).and_then(|()| file.write_all(b"\n"));
    written.map_err(|error| Failure::Other(anyhow::anyhow!("the merged results can't be written: {error}")))
}
