//! Results files of random runs, from which the shards of several machines are merged.
//!
//! The first line is a [`Header`], every other line the [`Sample`] of a seed, in order, all as JSON. Merging
//! files is a union: neither their order nor repeated files change the result.
//!
//! **Ranges of seeds that partly overlap are refused**, since the result would depend on the order of the
//! files. Everything else about a run can be recomputed from its seed.

use super::other_version::OtherVersion;
use super::sample::{Sample, number};
use super::seeds::{Seeds, Shard};
use serde::de::{DeserializeOwned, IgnoredAny};
use serde::{Deserialize, Serialize};
use squall_core::collections::SharedSort;
use squall_core::plan::{Implementation, Profile};
use squall_core::time::Duration;
use squall_core::trace::digest::content;
use squall_failure_modes::Revision;
use squall_fuzzer::{DRAW_REVISION, SERIES, Strategy};
use squall_language::scenario::{Errors, Warning, read_profile_with};
use squall_system::build;
use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU64;
use std::ops::Range;

/// The format that is written and read.
const FORMAT: u32 = 1;

/// The texts of the files that a profile mixes in, by their paths from its folder.
pub type MixedIn = BTreeMap<String, String>;

/// Describes the runs of a results file, so that only results of one campaign are merged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// The format of the file.
    results: u32,
    /// The version of Squall that made the runs, with the package of a guest.
    pub version: String,
    /// The [`DRAW_REVISION`] of that version, if it had one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    draw_revision: Option<u32>,
    /// For the shard of a table, the revision of its runs, if that version had one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub table_revision: Option<Revision>,
    /// The build of the user's program, if that made the runs.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub build: Option<String>,
    /// The profile's name.
    pub profile: String,
    /// The profile as named in the command.
    pub named: String,
    /// The hash of the profile's text.
    hash: String,
    /// The profile's text, with which each run can be repeated.
    pub text: String,
    /// The files that the profile mixes in.
    #[serde(skip_serializing_if = "MixedIn::is_empty", default)]
    pub mixed_in: MixedIn,
    /// Whether coverage was recorded.
    pub coverage: bool,
    /// Maximum number of events in a run, if limited.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub events: Option<NonZeroU64>,
    /// The implementation, if named in the command.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub implementation: Option<String>,
    /// Whether the profile has a share of guided runs.
    #[serde(skip_serializing_if = "std::ops::Not::not", default)]
    pub guided: bool,
    /// Whether all runs were guided.
    #[serde(skip_serializing_if = "std::ops::Not::not", default)]
    pub learning: bool,
    /// Number of seeds in a series of runs that learn, if it is not the usual one.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub series: Option<NonZeroU64>,
    /// The bound for a leader, if named in the command.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub recover_within: Option<Duration>,
    /// The ranges of seeds, in order.
    ranges: Vec<Asked>,
    /// The shard of these seeds; none if the file is for all.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    shard: Option<String>,
}

/// A range of seeds.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Asked {
    #[serde(with = "number")]
    from: u64,
    #[serde(with = "number")]
    to: u64,
}

/// Why two results files can't be merged.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Mismatch {
    /// They were made by different versions.
    #[error("one was made by Squall {0}, the other by {1}")]
    Version(String, String),
    /// The user's program was edited between them.
    #[error("they were made by different builds of the implementation")]
    Build,
    /// The user's program may have been edited between them.
    #[error("the implementation may have been edited since, as it reports no `build`")]
    UnknownBuild,
    /// They have different profiles, or differ in `--learn`, `--series` or `--recover-within`.
    #[error("one has the profile {0}, the other {1}")]
    Profile(String, String),
    /// The profile was edited between them.
    #[error("they have different versions of the profile {0}")]
    ProfileText(String),
    /// Only one of them has coverage.
    #[error("only one of them was made with `--coverage`")]
    Coverage,
    /// Runs may have ended early in one of them.
    #[error("they were made with different values of `--events`")]
    Events,
    /// They have different implementations.
    #[error("they were made with different values of `--implementation`")]
    Implementation,
    /// Two ranges partly overlap.
    #[error("the ranges of seeds {}..{} and {}..{} partly overlap", .0.start, .0.end, .1.start, .1.end)]
    Overlap(Range<u64>, Range<u64>),
    /// They have different ranges.
    #[error("one has the seeds {}..{}, the other {}..{}", .0.start, .0.end, .1.start, .1.end)]
    Range(Range<u64>, Range<u64>),
    /// They are different shards.
    #[error("one is shard {0}, the other shard {1}")]
    Shard(String, String),
}

impl Header {
    /// The header for runs of these seeds. `named` is the profile as written in the command, `text` its
    /// content.
    pub fn new(
        profile: &str,
        named: &str,
        text: &str,
        seeds: &Seeds,
        coverage: bool,
        events: Option<NonZeroU64>,
    ) -> Self {
        Self {
            results: FORMAT,
            version: env!("CARGO_PKG_VERSION").to_owned(),
            draw_revision: Some(DRAW_REVISION),
            table_revision: None,
            build: None,
            profile: profile.to_owned(),
            named: named.to_owned(),
            hash: hash(text),
            text: text.to_owned(),
            mixed_in: MixedIn::new(),
            coverage,
            events,
            implementation: None,
            guided: false,
            learning: false,
            series: None,
            recover_within: None,
            ranges: vec![Asked { from: seeds.range.start, to: seeds.range.end }],
            shard: (!seeds.shard.is_whole()).then(|| seeds.shard.to_string()),
        }
    }

    /// Reads its profile, without any file of this machine.
    ///
    /// # Errors
    /// If the text is no profile.
    pub fn read_profile(&self) -> Result<(Profile, Vec<Warning>), Errors> {
        let fetch = |file: &str| self.mixed_in.get(file).cloned().ok_or_else(|| "the results lack it".into());
        read_profile_with(&self.text, &fetch)
    }

    /// Notes the code that makes the runs.
    pub fn made_with(&mut self, implementation: Implementation) {
        self.version = implementation.version();
        self.build = build::of(implementation);
    }

    /// Reads the first line of a file.
    ///
    /// # Errors
    /// If it is no header, has another format, or was edited.
    pub(crate) fn parse(line: &str) -> Result<Self, String> {
        #[derive(Deserialize)]
        struct Format {
            results: u32,
        }
        let foreign = "this is not a results file of `squall fuzz`";
        let Format { results } = serde_json::from_str(line).map_err(|_| foreign.to_owned())?;
        if results != FORMAT {
            return Err(format!("it has format {results}, but this version of Squall reads format {FORMAT}"));
        }
        let header: Self = serde_json::from_str(line).map_err(|error| format!("{foreign}: {error}"))?;
        if header.hash != hash(&header.text) {
            return Err("its profile was edited: the hash does not match".into());
        }
        let in_order = header.ranges.windows(2).all(|pair| pair[0].to <= pair[1].from);
        if header.ranges.is_empty() || !in_order || header.ranges.iter().any(|asked| asked.from > asked.to) {
            return Err("its ranges of seeds are not in order".into());
        }
        header.shard()?;
        Ok(header)
    }

    /// The first line of the file.
    pub fn line(&self) -> String {
        line(self)
    }

    /// The shard of the file.
    ///
    /// # Errors
    /// If it is invalid.
    pub(crate) fn shard(&self) -> Result<Shard, String> {
        Ok(self
            .shard
            .as_deref()
            .map_or(Ok(Shard::WHOLE), str::parse)?
            .in_series_of(self.has_series().then(|| self.series.map_or(SERIES, NonZeroU64::get))))
    }

    /// The options `--recover-within` and `--series` to append to a command line, as far as they are needed.
    pub(crate) fn options(&self) -> String {
        let series = self.series.map_or(String::new(), |series| format!(" --series {series}"));
        self.recover_within.map_or(String::new(), |bound| format!(" --recover-within {bound}")) + &series
    }

    /// How the plans were chosen.
    pub(crate) const fn strategy(&self) -> Strategy {
        if self.learning { Strategy::Learning } else { Strategy::Mixed }
    }

    /// Whether any runs build on others.
    pub(crate) const fn has_series(&self) -> bool {
        self.learning || self.guided
    }

    /// The ranges of seeds, in order.
    pub fn ranges(&self) -> Vec<Range<u64>> {
        self.ranges.iter().map(|asked| asked.from..asked.to).collect()
    }

    /// Whether the file should contain this seed.
    pub(crate) fn asks_for(&self, seed: u64) -> bool {
        let asked = self.ranges.iter().any(|asked| (asked.from..asked.to).contains(&seed));
        asked && self.shard().is_ok_and(|shard| shard.has(seed))
    }

    /// The header of both results merged.
    ///
    /// # Errors
    /// If they are of different campaigns.
    pub(crate) fn join(self, other: Self) -> Result<Self, Mismatch> {
        self.same_runs(&other)?;
        let mut ranges = [self.ranges, other.ranges].concat();
        ranges.sort_shared();
        ranges.dedup();
        for pair in ranges.windows(2) {
            let (one, next) = (&pair[0], &pair[1]);
            if next.from < one.to {
                return Err(Mismatch::Overlap(one.from..one.to, next.from..next.to));
            }
        }
        let named = self.named.min(other.named);
        Ok(Self { ranges, named, shard: None, ..other })
    }

    /// The header of these results as a merged file.
    pub(crate) fn whole(self) -> Self {
        Self { shard: None, ..self }
    }

    /// Checks that the other header describes the same file, so that it can be continued.
    ///
    /// # Errors
    /// If they differ.
    pub(crate) fn is_continued_by(&self, other: &Self) -> Result<(), Mismatch> {
        self.same_runs(other)?;
        if self.build.as_deref() == Some(build::UNKNOWN) {
            return Err(Mismatch::UnknownBuild);
        }
        if self.ranges != other.ranges {
            let hull = |header: &Self| {
                let ranges = header.ranges();
                ranges.first().map_or(0, |range| range.start)..ranges.last().map_or(0, |range| range.end)
            };
            return Err(Mismatch::Range(hull(self), hull(other)));
        }
        if self.shard != other.shard {
            let name = |header: &Self| header.shard.clone().unwrap_or_else(|| Shard::WHOLE.to_string());
            return Err(Mismatch::Shard(name(self), name(other)));
        }
        Ok(())
    }

    fn same_runs(&self, other: &Self) -> Result<(), Mismatch> {
        if self.version != other.version {
            return Err(Mismatch::Version(self.version.clone(), other.version.clone()));
        }
        let name = |it: &Self| {
            let options = format!("{}{}", if it.learning { " --learn" } else { "" }, it.options());
            if options.is_empty() {
                it.profile.clone()
            } else {
                format!("{} with `{}`", it.profile, options.trim())
            }
        };
        if name(self) != name(other) {
            return Err(Mismatch::Profile(name(self), name(other)));
        }
        if self.text != other.text || self.mixed_in != other.mixed_in {
            return Err(Mismatch::ProfileText(self.profile.clone()));
        }
        if self.coverage != other.coverage {
            return Err(Mismatch::Coverage);
        }
        if self.events != other.events {
            return Err(Mismatch::Events);
        }
        if self.implementation != other.implementation {
            return Err(Mismatch::Implementation);
        }
        if self.build != other.build {
            return Err(Mismatch::Build);
        }
        Ok(())
    }

    /// The version of Squall that made the runs, unless it is this one.
    pub fn other_version(&self) -> Option<&str> {
        self.version.split(' ').next().filter(|version| *version != env!("CARGO_PKG_VERSION"))
    }

    /// What that version means for a campaign.
    pub fn made_by(&self) -> Option<OtherVersion> {
        self.other_version().map(|name| OtherVersion::new(name, self.draw_revision))
    }
}

impl Sample {
    /// Reads a line of a results file.
    ///
    /// # Errors
    /// If it is invalid.
    pub fn parse(line: &str) -> Result<Self, String> {
        let sample = serde_json::from_str(line).or_else(|error| {
            serde_json::from_str(line).map(|both: WithOutcome<Self, IgnoredAny>| both.run).map_err(|_| error)
        });
        sample.map_err(|error| error.to_string())
    }

    /// The line for a results file.
    pub fn line(&self) -> String {
        line(self)
    }

    /// The line for a run that was drawn for a scenario.
    pub fn line_with(&self, outcome: &impl Serialize) -> String {
        line(&WithOutcome { run: self, outcome })
    }

    /// The outcome in such a line.
    pub fn outcome_in<T: DeserializeOwned>(line: &str) -> Result<T, String> {
        let both = serde_json::from_str::<WithOutcome<IgnoredAny, T>>(line);
        both.map(|both| both.outcome).map_err(|error| format!("a run in the results is damaged: {error}"))
    }
}

/// A run of a scenario, with its figures for the table of failure modes.
#[derive(Serialize, Deserialize)]
struct WithOutcome<Run, Outcome> {
    run: Run,
    outcome: Outcome,
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("names and numbers can be written")
}

fn hash(text: &str) -> String {
    format!("{:016x}", content(text.as_bytes()))
}

/// Finds missing seeds. The existing ones have to be passed in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Missing {
    /// Ranges beyond the last seed passed.
    ahead: VecDeque<Range<u64>>,
    missing: Vec<Range<u64>>,
}

impl Missing {
    /// All seeds of these ranges, which have to be in order.
    pub fn of(ranges: Vec<Range<u64>>) -> Self {
        Self { ahead: ranges.into(), missing: Vec::new() }
    }

    /// Marks a seed as existing.
    pub fn is_there(&mut self, seed: u64) {
        while let Some(range) = self.ahead.pop_front() {
            self.lacks(range.start..range.end.min(seed));
            if seed < range.end {
                self.ahead.push_front(seed + 1..range.end);
                break;
            }
        }
    }

    /// The missing seeds, in order.
    pub fn end(mut self) -> Vec<Range<u64>> {
        while let Some(range) = self.ahead.pop_front() {
            self.lacks(range);
        }
        self.missing
    }

    fn lacks(&mut self, range: Range<u64>) {
        if range.is_empty() {
            return;
        }
        match self.missing.last_mut() {
            Some(last) if last.end == range.start => last.end = range.end,
            _ => self.missing.push(range),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn header(from: u64, to: u64, shard: &str) -> Header {
        let seeds = Seeds { range: from..to, shard: shard.parse().unwrap() };
        Header::new("mine", "mine.ron", "(format: 1)", &seeds, false, None)
    }

    #[test]
    fn headers_are_read_as_they_are_written() {
        for header in [header(0, 7, "1/1"), header(3, 1_000, "2/4")] {
            assert_eq!(Header::parse(&header.line()), Ok(header));
        }
    }

    #[test]
    fn foreign_and_edited_headers_are_rejected() {
        let good = header(0, 7, "2/4").line();
        let error = |from: &str, to: &str| {
            let changed = good.replace(from, to);
            assert_ne!(changed, good);
            Header::parse(&changed).unwrap_err()
        };
        assert_eq!(error("results", "result"), "this is not a results file of `squall fuzz`");
        assert_eq!(
            error(r#""results":1"#, r#""results":9"#),
            "it has format 9, but this version of Squall reads format 1"
        );
        let text = error("(format: 1)", "(format: 2)");
        assert_eq!(text, "its profile was edited: the hash does not match");
        assert_eq!(error(r#""from":"0""#, r#""from":"8""#), "its ranges of seeds are not in order");
        assert!(error("2/4", "5/4").contains("there is no 5"));
        assert!(error(r#""profile""#, r#""prophile""#).contains("prophile"));
    }

    #[test]
    fn joining_is_associative_commutative_and_idempotent() {
        let headers =
            [header(0, 7, "1/2"), header(0, 7, "2/2"), header(7, 9, "1/1"), header(100, 200, "3/9")];
        for a in &headers {
            assert_eq!(a.clone().join(a.clone()), Ok(a.clone().whole()));
            for b in &headers {
                let ab = a.clone().join(b.clone()).unwrap();
                assert_eq!(b.clone().join(a.clone()), Ok(ab.clone()));
                for c in &headers {
                    let bc = b.clone().join(c.clone()).unwrap();
                    assert_eq!(ab.clone().join(c.clone()), a.clone().join(bc));
                }
            }
        }
    }

    #[test]
    fn different_campaigns_are_not_joined() {
        let one = || header(0, 10, "1/2");
        let error = |other: Header| one().join(other).unwrap_err().to_string();
        assert!(error(Header { version: "9".into(), ..one() }).contains("made by Squall"));
        let other = Header::new(
            "other",
            "mine.ron",
            "(format: 1)",
            &Seeds { range: 0..10, shard: Shard::WHOLE },
            false,
            None,
        );
        assert_eq!(error(other), "one has the profile mine, the other other");
        let other = Header::new(
            "mine",
            "mine.ron",
            "(format: 1,)",
            &Seeds { range: 0..10, shard: Shard::WHOLE },
            false,
            None,
        );
        assert!(error(other).contains("different versions of the profile mine"));
        let other = Header::new(
            "mine",
            "mine.ron",
            "(format: 1)",
            &Seeds { range: 0..10, shard: Shard::WHOLE },
            true,
            None,
        );
        assert!(error(other).contains("--coverage"));
        assert!(error(Header { events: NonZeroU64::new(9), ..one() }).contains("--events"));
        for (from, to) in [(5, 15), (2, 3), (0, 9), (0, 11)] {
            let (one, other) = (one(), header(from, to, "1/1"));
            assert!(matches!(one.clone().join(other.clone()), Err(Mismatch::Overlap(..))));
            assert!(matches!(other.join(one), Err(Mismatch::Overlap(..))));
        }
    }

    #[test]
    fn a_file_is_continued_only_with_the_same_seeds() {
        let one = header(0, 10, "1/2");
        assert_eq!(one.is_continued_by(&one), Ok(()));
        assert!(matches!(one.is_continued_by(&header(0, 10, "2/2")), Err(Mismatch::Shard(..))));
        assert!(matches!(one.is_continued_by(&header(0, 11, "1/2")), Err(Mismatch::Range(..))));
    }

    #[test]
    fn a_file_is_continued_only_by_a_build_that_is_known_to_be_the_same() {
        let of = |build: &str| Header { build: Some(build.into()), ..header(0, 10, "1/2") };
        assert_eq!(of("a").is_continued_by(&of("a")), Ok(()));
        assert_eq!(of("a").is_continued_by(&of("b")), Err(Mismatch::Build));
        assert_eq!(of("a").join(of("b")), Err(Mismatch::Build));

        let unknown = of(build::UNKNOWN);
        assert_eq!(unknown.is_continued_by(&unknown), Err(Mismatch::UnknownBuild));
        assert!(unknown.clone().join(unknown).is_ok());
    }

    #[test]
    fn missing_seeds_are_found() {
        let missing = |ranges: &[(u64, u64)], there: &[u64]| {
            let mut missing = Missing::of(ranges.iter().map(|(from, to)| *from..*to).collect());
            there.iter().for_each(|seed| missing.is_there(*seed));
            missing.end().iter().map(|range| (range.start, range.end)).collect::<Vec<_>>()
        };
        assert_eq!(missing(&[(0, 3)], &[0, 1, 2]), []);
        assert_eq!(missing(&[(0, 3)], &[]), [(0, 3)]);
        assert_eq!(missing(&[(0, 5), (5, 7), (9, 12)], &[1, 3, 11]), [(0, 1), (2, 3), (4, 7), (9, 11)]);
        assert_eq!(missing(&[(0, 5), (5, 7)], &[6]), [(0, 6)]);
    }
}
