//! `squall merge`: combines the results of shards into one report.

use super::findings::{Findings, Plans};
use super::fuzz::{campaign, conclude};
use super::implementation::implementation;
use super::{Failure, Output, Status};
use crate::campaign::{Campaign, Header, Missing, Sample, Shard, Smallest};
use crate::files::results::ResultsReader;
use crate::files::{self, NewFile, create_folder, is_same_file, write_file};
use anyhow::Context;
use squall_core::plan::Profile;
use squall_judges::report::Host;
use squall_language::scenario;
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::ops::Range;
use std::path::PathBuf;

/// Arguments of `squall merge`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(super) struct Arguments {
    /// Results files, or folders that contain them.
    #[arg(value_name = "FILE|DIR", required = true)]
    inputs: Vec<PathBuf>,
    /// Write to this folder: all results in one file, a page about them (index.html), and for each way of
    /// failing the smallest run's scenario and report.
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
the files, and even if some are merged twice. Results already in the folder of --out are included. If seeds are missing, the report \
names them and the exit code is 4. If a seed has two digests, the runs are not deterministic: nothing is written, and the exit code is 5.";

/// The file with all results.
const MERGED: &str = "results.jsonl";

/// The page about them.
const PAGE: &str = "index.html";

/// Number of unfinished shards or conflicting seeds that are listed.
const LISTED: usize = 10;

pub(super) fn merge(arguments: &Arguments, output: &Output) -> Result<Status, Failure> {
    let mut readers = Vec::new();
    let target = arguments.out.as_ref().map(|out| out.join(MERGED));
    let mut files = files(&arguments.inputs)?;
    // Earlier results in the folder are merged, too, unless they are of another campaign, which is an error.
    files.extend(
        target.clone().filter(|target| target.exists() && !files.iter().any(|it| is_same_file(it, target))),
    );
    for path in &files {
        output.files.reads(path).map_err(Failure::bad_input)?;
        readers.push(ResultsReader::open(path).map_err(Failure::bad_input)?);
    }
    let header = joined(&readers)?;
    let (mut profile, _) = scenario::read_profile(&header.text).map_err(|errors| {
        let file = readers[0].path().display().to_string();
        Failure::bad_input(format!("{file}: the profile in it is none: {errors}"))
    })?;
    if let Some(name) = &header.implementation {
        profile.implementation = implementation(name).map_err(Failure::bad_input)?;
    }
    let (then, now) = (&header.version, profile.implementation.version());
    // Results of another version of Squall are merged, but not those of another module.
    if then.split(' ').skip(1).ne(now.split(' ').skip(1)) {
        return Err(Failure::bad_input(format!(
            "the results were made by Squall {then}, and this is {now}\nhelp: merge them with the module that made them"
        )));
    }
    if let Some(out) = &arguments.out {
        // The earlier merged file is an input, and part of the file that replaces it.
        let new = [MERGED, PAGE].into_iter().filter(|name| *name != MERGED || !out.join(name).exists());
        output.files.writes_into("--out", out, new)?;
        files::writable_folder(out).map_err(Failure::bad_input)?;
        create_folder(out)?;
    }
    let mut file = target.as_deref().map(NewFile::create).transpose().map_err(Failure::bad_input)?;
    write_line(&mut file, &header.line())?;
    let first = header.ranges().first().map_or(0, |range| range.start);
    let mut campaign = campaign(&header, &profile, first, Shard::WHOLE);
    campaign.made_by = header.other_version().map(str::to_owned);
    let mut missing = Missing::of(header.ranges());
    let differing = merge_runs(&mut readers, |sample, line| {
        missing.is_there(sample.seed);
        campaign.add(sample);
        write_line(&mut file, line)
    })?;
    if !differing.is_empty() {
        output.diagnose(&differences(&differing));
        return Ok(Status::Nondeterministic);
    }
    file.map_or(Ok(()), NewFile::commit)?;
    campaign.missing = missing.end();
    conclude(&mut campaign, &profile);
    let status = report(&campaign, &profile, arguments, output)?;
    if !campaign.missing.is_empty() {
        output.diagnose(&remedy(&campaign.missing, &readers));
    }
    Ok(status)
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

/// The error for seeds with two digests.
fn differences(differing: &[String]) -> String {
    let mut text: String = differing.iter().take(LISTED).map(|line| format!("error: {line}\n")).collect();
    if differing.len() > LISTED {
        text += &format!("error: and {} more seeds\n", differing.len() - LISTED);
    }
    text + "help: the same version, profile and seed must give the same run: either one of the files comes from another build, or \
            runs depend on the machine. Nothing was written"
}

/// Prints the report and writes the findings.
fn report(
    campaign: &Campaign,
    profile: &Profile,
    arguments: &Arguments,
    output: &Output,
) -> Result<Status, Failure> {
    let lacking = campaign.missing_seeds();
    let mut findings = Findings::new(campaign, profile, Plans::new());
    if let Some(out) = &arguments.out {
        findings.write(out, &output.files, u64::MAX)?;
        let mut smallest = Smallest::new();
        for (signature, file) in &findings.files {
            let text =
                std::fs::read_to_string(file).with_context(|| format!("{file} can't be read again"))?;
            smallest.insert(signature.clone(), (file.clone(), text));
        }
        write_file(&out.join(PAGE), &campaign.page(&smallest, lacking.as_deref()))?;
    }
    findings.print(arguments.json, arguments.quiet, &Host::default(), output)?;
    // The text has the seeds already.
    lacking.iter().filter(|_| arguments.json).for_each(|lacking| output.diagnose(lacking));
    Ok(campaign.verdict().into())
}

/// How to get the missing seeds. Names their shards, if all files divide the seeds alike.
fn remedy(missing: &[Range<u64>], readers: &[ResultsReader]) -> String {
    let shards: Vec<Option<Shard>> = readers.iter().map(|reader| reader.header().shard().ok()).collect();
    let is_common = |shard: &Shard| shards.iter().all(|it| it.is_some_and(|it| it.of() == shard.of()));
    let Some(shard) = shards[0].filter(|shard| !shard.is_whole() && is_common(shard)) else {
        return "help: run or resume the shards that have these seeds, then merge again".into();
    };
    let mut numbers = BTreeSet::new();
    for number in missing.iter().flat_map(|seeds| shard.sharing(seeds)) {
        if numbers.insert(number) && numbers.len() > LISTED {
            break;
        }
    }
    let names: Vec<String> =
        numbers.iter().take(LISTED).map(|number| format!("{number}/{}", shard.of())).collect();
    let noun = if numbers.len() == 1 { "shard" } else { "shards" };
    let more = if numbers.len() > LISTED { " and more" } else { "" };
    format!("help: run or resume {noun} {}{more}, then merge again", names.join(", "))
}

/// Takes the runs of all files in order of their seeds. Returns the seeds with two digests, and their files.
fn merge_runs(
    readers: &mut [ResultsReader],
    mut take: impl FnMut(Sample, &str) -> Result<(), Failure>,
) -> Result<Vec<String>, Failure> {
    let next = |reader: &mut ResultsReader, at: usize| {
        let run = reader.next_run().map_err(Failure::bad_input)?;
        Ok::<_, Failure>(run.map(|(sample, line)| ((sample.seed, at), (sample, line))))
    };
    // The next run of each file, by its seed and the file's index.
    let mut ahead = BTreeMap::new();
    for (at, reader) in readers.iter_mut().enumerate() {
        ahead.extend(next(reader, at)?);
    }
    let mut differing = Vec::new();
    while let Some(((seed, at), (sample, line))) = ahead.pop_first() {
        ahead.extend(next(&mut readers[at], at)?);
        while let Some(same_seed) = ahead.first_entry().filter(|entry| entry.key().0 == seed) {
            let ((_, other_at), (other_sample, other_line)) = same_seed.remove_entry();
            ahead.extend(next(&mut readers[other_at], other_at)?);
            let (one, other) = (readers[at].path().display(), readers[other_at].path().display());
            if sample.digest != other_sample.digest {
                differing.push(format!("seed {seed} has two digests, in {one} and in {other}"));
            } else if line != other_line {
                return Err(Failure::bad_input(format!(
                    "{one} and {other} differ on seed {seed} despite equal digests: one of the files was edited"
                )));
            }
        }
        take(sample, &line)?;
    }
    Ok(differing)
}

/// Adds a line to the merged file, if there is one.
fn write_line(file: &mut Option<NewFile>, line: &str) -> Result<(), Failure> {
    let Some(file) = file else { return Ok(()) };
    Ok(writeln!(file, "{line}").context("the merged results can't be written")?)
}
