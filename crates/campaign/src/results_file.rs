//! Reads and writes results files of random runs. They are written line by line and can be continued after a
//! kill.

use super::{Header, Sample, Seeds};
use serde::de::IgnoredAny;
use squall_runner::{FileError, error, open_text};
use squall_system::files::files_in;
use std::fs::{File, TryLockError};
use std::io::{self, BufRead, BufReader, Read, Seek, SeekFrom, Write};
use std::path::{Path, PathBuf};

/// A results file being written.
#[derive(Debug)]
pub struct ResultsFile {
    path: PathBuf,
    file: File,
}

/// Why a results file can't be continued.
#[derive(Debug)]
pub enum NotOpened {
    /// It has other content, so the same command would fail again.
    Foreign(FileError),
    /// It can't be written, or another process is writing it. The same command may succeed later.
    Unwritable(FileError),
}

impl ResultsFile {
    /// Creates or continues the file for these seeds, and returns the runs already in it. Drops an incomplete
    /// last line.
    ///
    /// # Errors
    /// If it can't be written, another process is writing it, or it has other content.
    pub fn open(path: &Path, header: &Header, seeds: &Seeds) -> Result<(Self, Vec<Sample>), NotOpened> {
        let unwritable = |why: &str| NotOpened::Unwritable(error(path, why));
        let foreign = |why: &str| NotOpened::Foreign(error(path, why));
        let unusable = |e: io::Error| unwritable(&format!("can't be written: {e}"));
        let options = File::options().read(true).write(true).create(true).truncate(false).open(path);
        let mut file = options.map_err(unusable)?;
        match file.try_lock() {
            Ok(()) => {}
            Err(TryLockError::WouldBlock) => return Err(unwritable("another process is writing it")),
            Err(TryLockError::Error(e)) => return Err(unusable(e)),
        }
        let mut text = Vec::new();
        file.read_to_end(&mut text).map_err(unusable)?;
        let whole = text.iter().rposition(|byte| *byte == b'\n').map_or(0, |last| last + 1);
        let first = header.line() + "\n";
        if whole == 0 && !first.as_bytes().starts_with(&text) {
            return Err(foreign("this is not a results file of `squall fuzz`; it was not changed"));
        }
        let held = match whole {
            0 => Vec::new(),
            _ => runs(&text[..whole], header, seeds).map_err(|why| foreign(&why))?,
        };
        file.set_len(whole as u64).map_err(unusable)?;
        file.seek(SeekFrom::End(0)).map_err(unusable)?;
        let mut results = Self { path: path.to_owned(), file };
        if whole == 0 {
            results.write(&first).map_err(NotOpened::Unwritable)?;
        }
        Ok((results, held))
    }

    /// Checks that a new file could be merged with the other results files in its folder.
    ///
    /// # Errors
    /// If it could not, or if the folder can't be read.
    pub fn refuse_strangers(path: &Path, header: &Header) -> Result<(), FileError> {
        if path.exists() {
            return Ok(());
        }
        let folder = path.parent().unwrap_or(Path::new(""));
        let others = files_in(folder, "jsonl").map_err(|e| error(folder, format!("can't be read: {e}")))?;
        for other in others.iter().filter_map(|other| ResultsReader::open(other).ok()) {
            other.header().clone().join(header.clone()).map_err(|why| {
                error(other.path(), format!("contains results that can't be merged with new ones: {why}"))
            })?;
        }
        Ok(())
    }

    /// Adds a run. After this returns, a kill doesn't lose it.
    ///
    /// # Errors
    /// If it can't be written.
    pub(crate) fn add(&mut self, sample: &Sample) -> Result<(), FileError> {
        self.write(&(sample.line() + "\n"))
    }

    pub fn path(&self) -> &Path {
        &self.path
    }

    pub fn write(&mut self, line: &str) -> Result<(), FileError> {
        let end = self.file.stream_position();
        self.file.write_all(line.as_bytes()).map_err(|e| {
            // A part of a line would keep `squall merge` from reading the others.
            let _ = end.and_then(|end| self.file.set_len(end));
            error(&self.path, format!("can't be written: {e}"))
        })
    }
}

/// The runs in a text of complete lines, which have to be the first of these seeds.
fn runs(text: &[u8], header: &Header, seeds: &Seeds) -> Result<Vec<Sample>, String> {
    let text = std::str::from_utf8(text).map_err(|_| "this is not text".to_owned())?;
    let mut lines = text.lines().zip(1_u64..);
    let (first, _) = lines.next().unwrap_or_default();
    let found = Header::parse(first).map_err(|why| format!("line 1: {why}"))?;
    if let Some(then) = found.other_version().filter(|_| header.other_version().is_none()) {
        return Err(format!(
            "contains runs of Squall {then}, which can't be mixed with those of {}\n\
             help: `squall merge` reports them as they are. Resume with Squall {then},\n      \
             or name another folder with `--out DIR`",
            env!("CARGO_PKG_VERSION")
        ));
    }
    found
        .is_continued_by(header)
        .map_err(|why| format!("contains other results: {why}; name another file or folder"))?;
    let mut held = Vec::new();
    for (line, number) in lines {
        let sample = Sample::parse(line).map_err(|why| format!("line {number}: {why}"))?;
        let next = held.len() as u64;
        if next >= seeds.count() || seeds.nth(next) != sample.seed {
            return Err(format!("line {number}: seed {} is not the next one", sample.seed));
        }
        held.push(sample);
    }
    Ok(held)
}

/// Reads a results file line by line.
pub struct ResultsReader {
    path: PathBuf,
    lines: BufReader<Box<dyn Read>>,
    header: Header,
    /// Number of lines read.
    number: u64,
    last: Option<u64>,
}

impl ResultsReader {
    /// Opens a file and reads its header.
    ///
    /// # Errors
    /// If it can't be read or is not a results file.
    pub fn open(path: &Path) -> Result<Self, FileError> {
        let mut lines = BufReader::with_capacity(1 << 16, open_text(path, "results")?);
        let mut number = 0;
        let first = whole_line(&mut lines, &mut number)
            .map_err(|why| error(path, format!("line {number}: {why}")))?;
        let first = first.ok_or_else(|| error(path, "is empty, not a results file"))?;
        let header = Header::parse(&first).map_err(|why| error(path, format!("line {number}: {why}")))?;
        Ok(Self { path: path.to_owned(), lines, header, number, last: None })
    }

    /// The file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Describes the runs.
    pub(crate) fn header(&self) -> &Header {
        &self.header
    }

    /// The next run with its line; none at the end.
    ///
    /// # Errors
    /// If the line is invalid, or its seed is unexpected or out of order.
    pub fn next_run(&mut self) -> Result<Option<(Sample, String)>, FileError> {
        let read = whole_line(&mut self.lines, &mut self.number).and_then(|line| {
            let Some(line) = line else { return Ok(None) };
            let sample = Sample::parse(&line)?;
            if !self.header.asks_for(sample.seed) {
                return Err(format!("seed {} is not among those in the first line", sample.seed));
            }
            if let Some(last) = self.last.replace(sample.seed)
                && last >= sample.seed
            {
                return Err(format!("seed {} comes after seed {last}", sample.seed));
            }
            Ok(Some((sample, line)))
        });
        read.map_err(|why| error(&self.path, format!("line {}: {why}", self.number)))
    }
}

/// The next line that is not blank; none at the end. Counts lines.
fn whole_line(lines: &mut impl BufRead, number: &mut u64) -> Result<Option<String>, String> {
    loop {
        let mut line = String::new();
        *number += 1;
        match lines.read_line(&mut line) {
            Ok(0) => return Ok(None),
            // Some editors drop the last line break. An incomplete line is no valid JSON.
            Ok(_) if !line.ends_with('\n') && serde_json::from_str::<IgnoredAny>(&line).is_err() => {
                return Err("is incomplete, since the program that wrote it was killed; repeat its command to complete the file"
                    .into());
            }
            Ok(_) => {
                // Editors may add carriage returns or blank lines.
                line.truncate(line.trim_end().len());
                if !line.is_empty() {
                    return Ok(Some(line));
                }
            }
            Err(e) => return Err(format!("can't be read: {e}")),
        }
    }
}
