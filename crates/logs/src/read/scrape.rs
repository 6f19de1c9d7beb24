//! One scrape of etcd's metrics, in the text format of Prometheus or in OpenMetrics.

use crate::diagnosis::Bucket;
use crate::text::{printable, start};
use crate::time::{MINUTE, SECOND, Span, Time};
use std::collections::BTreeMap;

/// Maximum number of series of a scrape that are kept. A member of five has about 100.
const SERIES: usize = 1_000;
/// Maximum length of a label's value, in bytes.
const LABEL: usize = 100;
/// Timestamps from this number on are in milliseconds, as in the text format. Lower ones are in seconds, as
/// in OpenMetrics. Only its last line marks a scrape as OpenMetrics, and `grep` drops that line, so the size
/// has to decide. This number is the year 1973 in milliseconds, and the year 5138 in seconds.
const FIRST_IN_MILLISECONDS: f64 = 1e11;

/// A sample with this value or more is ignored.
const TOO_LARGE: f64 = 1e13;

/// The last line of a scrape in OpenMetrics.
pub(super) const END: &str = "# EOF";
/// The labels that tell the series of one metric apart within a scrape.
pub(super) const SERIES_LABELS: [&str; 3] = ["To", "server_id", "le"];

/// The metrics that are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Metric {
    Syncs,
    RoundTrips,
    Id,
    Commits,
    Puts,
    Reads,
    LeaderChanges,
    Started,
    LastCollection,
    Collections,
}

const NAMES: [(&str, Metric); 11] = [
    ("etcd_disk_wal_fsync_duration_seconds_bucket", Metric::Syncs),
    ("etcd_network_peer_round_trip_time_seconds_bucket", Metric::RoundTrips),
    ("etcd_server_id", Metric::Id),
    ("etcd_server_proposals_committed_total", Metric::Commits),
    ("etcd_mvcc_put_total", Metric::Puts),
    ("etcd_mvcc_range_total", Metric::Reads),
    ("etcd_server_leader_changes_seen_total", Metric::LeaderChanges),
    ("process_start_time_seconds", Metric::Started),
    ("go_memstats_last_gc_time_seconds", Metric::LastCollection),
    ("go_gc_duration_seconds_count", Metric::Collections),
    ("etcd_debugging_mvcc_range_total", Metric::Reads),
];

impl Metric {
    /// The metric with this name, if it is one that is read.
    pub(super) fn named(name: &str) -> Option<Self> {
        NAMES.iter().find(|(known, _)| *known == name).map(|(_, metric)| *metric)
    }
}

/// A line such as `name{label="text"} 1.5`, perhaps with a timestamp and an exemplar.
#[derive(Debug, PartialEq)]
pub(super) struct Sample<'a> {
    name: &'a str,
    labels: &'a str,
    value: f64,
    time: Option<Time>,
}

impl<'a> Sample<'a> {
    pub(super) fn parse(line: &'a str) -> Option<Self> {
        let is_name = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'_';
        line.bytes().next().filter(u8::is_ascii_lowercase)?;
        let (name, rest) = line.split_at(line.bytes().position(|byte| !is_name(byte))?);
        let (labels, rest) = match rest.strip_prefix('{') {
            Some(inside) => split_labels(inside)?,
            None => ("", rest),
        };

        let mut words = rest.strip_prefix([' ', '\t'])?.split_ascii_whitespace().peekable();
        let value = words.next()?.parse().ok()?;
        let time = match words.next_if(|word| *word != "#") {
            Some(word) => Some(timestamp(word.parse().ok()?)),
            None => None,
        };

        // Only an exemplar may follow, such as `# {trace_id="a"} 0.003`. It describes a single observation,
        // which the value already counts.
        let is_sample = match words.next() {
            Some(word) => word == "#" && words.next().is_some_and(|labels| labels.starts_with('{')),
            None => true,
        };
        is_sample.then_some(Self { name, labels, value, time })
    }

    /// The value of a label, with its escapes left as they are.
    pub(super) fn label(&self, name: &str) -> Option<&'a str> {
        let mut rest = self.labels;
        loop {
            let (key, quoted) = rest.split_once('"')?;
            let (value, after) = split_quoted(quoted)?;
            if key.trim_matches([',', ' ', '=']) == name {
                return Some(start(value, LABEL));
            }
            rest = after;
        }
    }

    /// Its series, if it is of a metric that is read.
    pub(super) fn series(&self) -> Option<Series> {
        let metric = Metric::named(self.name)?;
        if !(0.0..TOO_LARGE).contains(&self.value) {
            return None;
        }

        // Some versions have one metric under two names.
        let member = self.label("To").or(self.label("server_id")).unwrap_or(self.name);
        let bound = self.label("le").map(str::parse::<f64>).transpose().ok()?;
        let bound = bound.filter(|seconds| seconds.is_finite()).map_or(ENDLESS, seconds);
        Some(Series { metric, member: printable(member), bound })
    }
}

/// Splits the text after an opening brace at the closing one. Values of labels may hold braces too.
fn split_labels(text: &str) -> Option<(&str, &str)> {
    let mut rest = text;
    loop {
        let (before, after) = rest.split_at(rest.find(['"', '}'])? + 1);
        if before.ends_with('}') {
            return Some((&text[..text.len() - after.len() - 1], after));
        }
        (_, rest) = split_quoted(after)?;
    }
}

/// Splits the text after an opening quote at the closing one, which is the first that is not escaped.
fn split_quoted(text: &str) -> Option<(&str, &str)> {
    let mut is_escaped = false;
    for (at, byte) in text.bytes().enumerate() {
        if byte == b'"' && !is_escaped {
            return Some((&text[..at], &text[at + 1..]));
        }
        is_escaped = byte == b'\\' && !is_escaped;
    }
    None
}

/// The time that the timestamp of a sample stands for, in either format.
fn timestamp(number: f64) -> Time {
    moment(if number >= FIRST_IN_MILLISECONDS { number / 1e3 } else { number })
}

/// What tells the values of a scrape apart.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Series {
    metric: Metric,
    /// The member that it is about, or else the name of the metric.
    member: String,
    /// The upper bound of its bucket.
    bound: Span,
}

/// The bound of the last bucket, and of series without buckets.
const ENDLESS: Span = Span(i64::MAX);

fn seconds(number: f64) -> Span {
    Span((number.clamp(0.0, 1e11) * 1e6).round() as i64)
}

fn moment(since_1970: f64) -> Time {
    Time(0) + seconds(since_1970)
}

/// The values of one member at one time.
#[derive(Clone, Debug, Default)]
pub(super) struct Scrape {
    /// The time that came with it.
    pub(super) time: Option<Time>,
    pub(super) values: BTreeMap<Series, f64>,
}

impl Scrape {
    pub(super) fn add(&mut self, series: Series, sample: &Sample<'_>) {
        self.time = sample.time.or(self.time);
        if self.values.len() < SERIES {
            self.values.insert(series, sample.value);
        }
    }

    fn of(&self, metric: Metric) -> impl Iterator<Item = (&Series, f64)> {
        self.values
            .iter()
            .filter(move |(series, _)| series.metric == metric)
            .map(|(series, value)| (series, *value))
    }

    pub(super) fn value(&self, metric: Metric) -> Option<f64> {
        self.of(metric).map(|(_, value)| value).reduce(f64::max)
    }

    /// The members that the series of a metric are about.
    pub(super) fn members(&self, metric: Metric) -> Vec<&str> {
        let mut members: Vec<&str> = self.of(metric).map(|(series, _)| series.member.as_str()).collect();
        members.dedup();
        members
    }

    pub(super) fn started(&self) -> Option<Time> {
        self.value(Metric::Started).map(moment)
    }

    /// When it was made, and how far that may be off. Without a time of its own, it was made between Go's
    /// last garbage collection and the next, which comes after two minutes at the latest.
    pub(super) fn made(&self) -> Option<(Time, Span)> {
        if let Some(time) = self.time {
            return Some((time, SECOND));
        }

        // The next collection is expected within twice the mean time between collections.
        let last = moment(self.value(Metric::LastCollection)?);
        let collections = self.value(Metric::Collections).map_or(1, |count| count as i64).max(1);
        let interval = ((last - self.started()?) / collections * 2).min(MINUTE * 2);
        (interval > Span(0)).then(|| (last + interval / 2, interval / 2))
    }

    /// The buckets of a histogram, without what an earlier scrape had counted. `None` if some are missing or
    /// the counts fall.
    pub(super) fn buckets(&self, metric: Metric, earlier: Option<&Self>) -> Option<Vec<Bucket>> {
        // A metric may have a histogram for each peer. Their buckets are added up by their bounds.
        let mut sums = BTreeMap::<Span, u64>::new();
        for (series, value) in self.of(metric) {
            let before = earlier.and_then(|scrape| scrape.values.get(series)).copied().unwrap_or(0.0);
            *sums.entry(series.bound).or_default() += (value as u64).checked_sub(before as u64)?;
        }

        let is_histogram = sums.len() > 1 && sums.contains_key(&ENDLESS) && !sums.contains_key(&Span(0));
        if !is_histogram {
            return None;
        }

        // In a scrape, each bucket also counts all that is in the buckets below it.
        let mut buckets = Vec::new();
        let mut below = 0;
        for (bound, sum) in sums {
            let up_to = (bound != ENDLESS).then_some(bound);
            buckets.push(Bucket { up_to, count: sum.checked_sub(below)? });
            below = sum;
        }
        Some(buckets)
    }
}
