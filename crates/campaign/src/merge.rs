//! Reads the results files of several shards as one.
//!
//! Each file has its runs in the order of their seeds, so only one run of each file is in memory at a time. A
//! seed may be in several files. It then has to have the same run in all of them.
//!
//! All errors are messages for the user.

use super::{Header, Sample, Shard};
use crate::results_file::ResultsReader;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// Number of unfinished shards or conflicting seeds that are listed.
const LISTED: usize = 10;

/// A run, and its line in a results file.
type Run = (Sample, String);

/// The common header of these results, of which there is at least one file.
pub fn joined_header(readers: &[ResultsReader]) -> Result<Header, String> {
    let mut header = readers[0].header().clone().whole();
    for (at, reader) in readers.iter().enumerate().skip(1) {
        header = header.join(reader.header().clone()).map_err(|_| conflict(&readers[..at], reader))?;
    }
    Ok(header)
}

/// The error for a file that does not fit the `earlier` ones. It names the first one that it conflicts with.
fn conflict(earlier: &[ResultsReader], reader: &ResultsReader) -> String {
    let pair = earlier.iter().find_map(|other| {
        let why = other.header().clone().join(reader.header().clone()).err()?;
        Some(format!("{} and {}: {why}", other.path().display(), reader.path().display()))
    });
    let pair = pair.unwrap_or_else(|| reader.path().display().to_string());
    format!(
        "these results don't belong together: {pair}\n\
         help: merge files of one campaign, with the same version, profile and range of seeds; if --out \
         contains results of another campaign, name another folder"
    )
}

/// The runs of all files in the order of their seeds, each seed once.
pub struct Merger<'a> {
    readers: &'a mut [ResultsReader],
    /// The next run of each file, by its seed and the file's index.
    ahead: BTreeMap<(u64, usize), Run>,
    /// A sentence for each seed that has two digests.
    differing: Vec<String>,
}

impl<'a> Merger<'a> {
    pub fn new(readers: &'a mut [ResultsReader]) -> Result<Self, String> {
        let mut merger = Self { readers, ahead: BTreeMap::new(), differing: Vec::new() };
        for file in 0..merger.readers.len() {
            merger.read_ahead(file)?;
        }
        Ok(merger)
    }

    /// The run with the next seed; none after the last.
    pub fn next_run(&mut self) -> Result<Option<Run>, String> {
        let Some(((seed, file), (sample, line))) = self.ahead.pop_first() else { return Ok(None) };
        self.read_ahead(file)?;

        // Other files may have this seed too. Their runs are only compared.
        while let Some(same_seed) = self.ahead.first_entry().filter(|entry| entry.key().0 == seed) {
            let ((_, other_file), (other_sample, other_line)) = same_seed.remove_entry();
            self.read_ahead(other_file)?;

            let one = self.readers[file].path().display();
            let other = self.readers[other_file].path().display();
            if sample.digest != other_sample.digest {
                self.differing.push(format!("seed {seed} has two digests, in {one} and in {other}"));
            } else if line != other_line {
                return Err(format!(
                    "{one} and {other} differ on seed {seed} despite equal digests: one of the files was edited"
                ));
            }
        }
        Ok(Some((sample, line)))
    }

    /// Reads the next run of the file with this index, if it has one.
    fn read_ahead(&mut self, file: usize) -> Result<(), String> {
        if let Some((sample, line)) = self.readers[file].next_run().map_err(|error| error.to_string())? {
            self.ahead.insert((sample.seed, file), (sample, line));
        }
        Ok(())
    }

    /// The errors for the seeds that had two digests; none if there were no such seeds.
    pub fn nondeterminism(&self) -> Option<String> {
        if self.differing.is_empty() {
            return None;
        }

        let listed = self.differing.iter().take(LISTED);
        let mut text: String = listed.map(|line| format!("error: {line}\n")).collect();
        if self.differing.len() > LISTED {
            text += &format!("error: and {} more seeds\n", self.differing.len() - LISTED);
        }
        text += "help: the same version, profile and seed must give the same run: either one of the files \
                 comes from another build, or runs depend on the machine. Nothing was written";
        Some(text)
    }
}

/// How to get the missing seeds. Names their shards, if all files divide the seeds alike.
pub fn help_for_missing(missing: &[Range<u64>], readers: &[ResultsReader]) -> String {
    let shards: Vec<Option<Shard>> = readers.iter().map(|reader| reader.header().shard().ok()).collect();
    let is_common =
        |shard: &Shard| shards.iter().all(|other| other.is_some_and(|other| other.of() == shard.of()));
    let Some(shard) = shards[0].filter(|shard| !shard.is_whole() && is_common(shard)) else {
        return "help: run or resume the shards that have these seeds, then merge again".into();
    };

    // One shard beyond those that are listed is enough to know that there are more.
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
