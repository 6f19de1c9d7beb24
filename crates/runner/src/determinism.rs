//! Compares two runs, and finds the first record that differs.
//!
//! Each run yields a digest after every thousand records, and one at its end. The first pair that differs
//! says which thousand records to compare in a second run of each.

use squall_core::plan::Implementation;
use squall_core::replica::Software;
use squall_core::time::Time;
use squall_core::trace::{Digest, Observer, Record};
use squall_language::adapters;
use std::ops::Range;

/// Observes the digests of a run.
#[derive(Debug, Default)]
pub struct Checkpoints {
    digest: Digest,
    records: u64,
    time: Time,
    digests: Vec<String>,
}

impl Checkpoints {
    /// Number of records between two digests.
    pub const EVERY: u64 = 1_000;

    /// The digest of all records.
    pub fn digest(&self) -> Digest {
        self.digest
    }

    /// The time of the last record.
    pub fn time(&self) -> Time {
        self.time
    }

    /// All digests. The last one is that of the whole run.
    pub fn finish(mut self) -> Vec<String> {
        self.digests.push(self.digest.to_string());
        self.digests
    }
}

impl Observer for Checkpoints {
    fn observe(&mut self, record: &Record) {
        record.fold_into(&mut self.digest);
        self.records += 1;
        self.time = record.time;
        if self.records.is_multiple_of(Self::EVERY) {
            self.digests.push(self.digest.to_string());
        }
    }
}

/// Reads digests that another process has printed, one on each line. `None` if the text is anything else.
pub fn parse_checkpoints(text: &str) -> Option<Vec<String>> {
    let is_digest = |line: &str| line.len() == 32 && line.bytes().all(|b| b.is_ascii_hexdigit());
    let lines: Vec<String> = text.lines().map(str::to_owned).collect();
    (!lines.is_empty() && lines.iter().all(|line| is_digest(line))).then_some(lines)
}

/// The range of record numbers, from 1, that has the first difference of two runs. `None` if they are equal.
pub fn compare(ours: &[String], theirs: &[String]) -> Option<Range<u64>> {
    if ours == theirs {
        return None;
    }
    let same = ours.iter().zip(theirs).take_while(|(a, b)| a == b).count() as u64;
    Some(same * Checkpoints::EVERY + 1..(same + 1) * Checkpoints::EVERY + 1)
}

/// Keeps a range of records as text.
#[derive(Debug)]
pub struct Window {
    range: Range<u64>,
    lines: Vec<String>,
}

impl Window {
    /// Keeps the records with these numbers.
    pub fn new(range: Range<u64>) -> Self {
        Self { range, lines: Vec::new() }
    }

    /// The records, one on each line.
    pub fn into_lines(self) -> Vec<String> {
        self.lines
    }
}

impl Observer for Window {
    fn observe(&mut self, record: &Record) {
        if self.range.contains(&record.id.0.get()) {
            self.lines.push(record.line(&|kind| super::message_kinds::kind_name(kind).to_owned()));
        }
    }
}

/// What to look for if two runs of this implementation differ.
pub fn advice_for(implementation: Implementation) -> String {
    let own = adapters::software(implementation).and_then(Software::advice_on_determinism);
    own.unwrap_or_else(|| ADVICE.to_owned())
}

/// The advice for software that has none of its own.
const ADVICE: &str = "\
A replica may depend on nothing but its inputs and its random stream. Look for
  - a HashMap or HashSet that is iterated: a BTreeMap has the same order in each run
  - a clock: take the time that each step is given
  - random numbers from elsewhere: draw them from the stream that it is booted with
  - threads, static variables, and addresses that are compared, hashed or written";

/// The first record in which two runs differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference {
    /// The record of the first run; `None` if that had ended.
    pub ours: Option<String>,
    /// The record of the second run; `None` if that had ended.
    pub theirs: Option<String>,
}

impl Difference {
    /// The first difference of two windows; `None` if they are equal.
    pub fn find(ours: &[String], theirs: &[String]) -> Option<Self> {
        let longest = ours.len().max(theirs.len());
        let at = (0..longest).find(|&at| ours.get(at) != theirs.get(at))?;
        Some(Self { ours: ours.get(at).cloned(), theirs: theirs.get(at).cloned() })
    }

    /// Both records, each with the name of its run.
    pub fn between(&self, ours: &str, theirs: &str) -> String {
        let shown = |record: &Option<String>| {
            record.as_deref().map_or("the run had ended", str::trim_start).to_owned()
        };
        let width = ours.len().max(theirs.len());
        format!(
            "the first record that differs:\n  {ours:width$}  {}\n  {theirs:width$}  {}",
            shown(&self.ours),
            shown(&self.theirs)
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn the_first_different_pair_of_digests_gives_the_range() {
        assert_eq!(compare(&lines("a b c"), &lines("a b c")), None);
        assert_eq!(compare(&lines("a b c"), &lines("a x y")), Some(1_001..2_001));
        assert_eq!(compare(&lines("a b c"), &lines("a b")), Some(2_001..3_001));
        assert_eq!(compare(&lines("x"), &lines("y")), Some(1..1_001));
    }

    #[test]
    fn the_first_record_that_differs_is_found() {
        assert_eq!(Difference::find(&lines("a b"), &lines("a b")), None);
        let found = Difference::find(&lines("a b c"), &lines("a x c"));
        assert_eq!(found, Some(Difference { ours: Some("b".into()), theirs: Some("x".into()) }));
        let found = Difference::find(&lines("a b"), &lines("a"));
        assert_eq!(found, Some(Difference { ours: Some("b".into()), theirs: None }));
    }

    #[test]
    fn only_lists_of_digests_are_read() {
        let digest = Digest::default().to_string();
        assert_eq!(parse_checkpoints(&format!("{digest}\n{digest}\n")), Some(vec![digest.clone(), digest]));
        assert_eq!(parse_checkpoints(""), None);
        assert_eq!(parse_checkpoints("error: no such file\n"), None);
    }
}
