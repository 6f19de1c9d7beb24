//! Turns answers of Prometheus' query API into scrapes in OpenMetrics.
//!
//! The format is described at <https://prometheus.io/docs/prometheus/latest/querying/api>. An answer lists
//! series, each with one value (a vector) or with many (a matrix):
//!
//! ```json
//! {"status":"success","data":{"resultType":"vector","result":[
//!   {"metric":{"__name__":"etcd_mvcc_put_total","instance":"m1:2381"},"value":[1767610800,"12"]}]}}
//! ```
//!
//! The metrics are counters, so only the first and the last value of a series are kept. Values with the same
//! target and time make one scrape. A series that begins late or ends early, such as the round trips to a new
//! peer, is thus never taken for part of a scrape from another time.

use super::Unreadable;
use super::scrape::{END, Metric, SERIES_LABELS};
use crate::text::{printable, start};
use serde::Deserialize;
use serde::de::{Deserializer, Error, MapAccess, SeqAccess, Visitor};
use std::collections::BTreeMap;
use std::fmt;
use std::io::Read;

/// Maximum size of a file of answers, in bytes. It is held in memory, so that a larger one is refused before
/// any time goes into parsing it.
const LARGEST: usize = 32 << 20;
/// Maximum number of series of the metrics that are read. A member of five has about 100.
const MOST_SERIES: usize = 50_000;
/// Maximum number of labels of a series.
const MOST_LABELS: usize = 256;
/// Only this many bytes of a string are kept.
const LONGEST_TEXT: usize = 256;

const FORMAT: &str = "an answer of Prometheus' query API";
/// Selects etcd's metrics, whatever its job is called.
const QUERY: &str = r#"{__name__=~"etcd_(disk|mvcc|network|server)_.+|process_start_time_seconds"}"#;

/// How an answer may begin, without white space, and what else has to be among its first bytes. Logs in JSON
/// must not match. `jq --sort-keys` puts the status last.
const SIGNATURES: [(&str, &str); 4] = [
    (r#"{"status":"success","#, r#""data":"#),
    (r#"{"status":"error","#, r#","error"#),
    (r#"{"data":{"result"#, ""),
    (r#"{"error":"#, r#""errorType":"#),
];

/// Where the answer begins in the first bytes of a file, if the file has one. Lines end with a line feed.
pub(super) fn start_of_answer(head: &[u8]) -> Option<usize> {
    let mut body = head;

    // `curl -i` writes headers first, and those of each redirect before them.
    while body.starts_with(b"HTTP/") {
        let blank_line = body.windows(2).position(|pair| pair == b"\n\n")?;
        body = body[blank_line..].trim_ascii_start();
    }

    let compact: String = String::from_utf8_lossy(body).split_ascii_whitespace().collect();
    let is_answer =
        SIGNATURES.iter().any(|(first, later)| compact.starts_with(first) && compact.contains(later));
    is_answer.then_some(head.len() - body.len())
}

/// The scrapes in one answer, or in several that follow each other. Each is a text in OpenMetrics.
///
/// # Errors
/// If an answer is broken or reports an error, if etcd's metrics are missing, or if a limit is exceeded.
pub(super) fn scrapes(input: impl Read) -> Result<Vec<String>, Unreadable> {
    let mut json = Vec::new();
    input.take(LARGEST as u64 + 1).read_to_end(&mut json)?;
    if json.len() > LARGEST {
        let problem = format!("it is {FORMAT} of more than {} MiB", LARGEST >> 20);
        let help = format!("query one moment, or a range with a longer step: run {}", command());
        return Err(Unreadable::new(problem, help));
    }

    // The type decides the shape of the result, but may come after it. So a first pass skips the results.
    for envelope in serde_json::Deserializer::from_slice(&json).into_iter::<Envelope>() {
        envelope.map_err(broken)?.check()?;
    }

    let mut found = Found::default();
    for answer in serde_json::Deserializer::from_slice(&json).into_iter::<Answer>() {
        found.add(answer.map_err(broken)?.data.result)?;
    }
    drop(json);

    found.into_scrapes()
}

/// The command that gets a usable answer.
fn command() -> String {
    format!("`curl http://PROMETHEUS:9090/api/v1/query --data-urlencode 'query={QUERY}'`")
}

/// Refuses an answer, and names the query to make.
fn refusal(flaw: &str) -> Unreadable {
    Unreadable::new(format!("it is {FORMAT} {flaw}"), format!("run {}", command()))
}

fn broken(error: serde_json::Error) -> Unreadable {
    if error.is_eof() {
        return refusal("that ends early");
    }
    refusal(&format!("that can't be read ({})", printable(start(&error.to_string(), LONGEST_TEXT))))
}

fn too_many_series() -> Unreadable {
    let problem = format!("it is {FORMAT} with more than {MOST_SERIES} series of the metrics that are read");
    Unreadable::new(problem, r#"select one cluster in the query, with a label such as `job="etcd"`"#)
}

/// An answer without its result.
#[derive(Deserialize)]
struct Envelope {
    status: Text,
    error: Option<Text>,
    data: Option<Shape>,
}

#[derive(Deserialize)]
#[serde(expecting = "the result of a query")]
struct Shape {
    #[serde(rename = "resultType")]
    result_type: Text,
}

impl Envelope {
    /// Refuses an answer that has no list of series.
    fn check(&self) -> Result<(), Unreadable> {
        if self.status.0 != "success" {
            let reason = self.error.as_ref().unwrap_or(&self.status);
            return Err(refusal(&format!("that reports an error ({})", printable(&reason.0))));
        }

        match self.data.as_ref().map(|shape| shape.result_type.0.as_str()) {
            Some("vector" | "matrix") => Ok(()),
            Some(other) => Err(refusal(&format!("of type `{}`, not a vector or matrix", printable(other)))),
            None => Err(refusal("without data")),
        }
    }
}

/// An answer with a vector or a matrix.
#[derive(Deserialize)]
struct Answer {
    data: Data,
}

#[derive(Deserialize)]
struct Data {
    result: Selection,
}

/// The series of an answer that are read. The others are dropped while parsing.
#[derive(Default)]
struct Selection {
    /// Has at most one more than [`MOST_SERIES`], which is enough to refuse the answer.
    series: Vec<Kept>,
    has_nameless: bool,
}

/// A series as the API lists it. A native histogram has neither `value` nor `values`.
#[derive(Deserialize)]
#[serde(expecting = "a series")]
struct Listed {
    metric: Labels,
    value: Option<Point>,
    #[serde(default)]
    values: Ends,
}

/// A series of a metric that is read.
struct Kept {
    metric: Metric,
    /// The labels that Prometheus has added. `instance` alone is not enough: two jobs may scrape one member,
    /// and members of two clusters may have the same address.
    target: String,
    /// The name and etcd's own labels, in OpenMetrics.
    series: String,
    ends: Ends,
}

impl Kept {
    /// `None` unless the series is of a metric that is read.
    fn new(name: &str, listed: &Listed) -> Option<Self> {
        let metric = Metric::named(name)?;

        let mut own = Vec::new();
        let mut target = Vec::new();
        for (label, value) in &listed.metric.0 {
            let escaped = value.replace('\\', r"\\").replace('"', r#"\""#).replace('\n', r"\n");
            let list = if SERIES_LABELS.contains(&label.as_str()) { &mut own } else { &mut target };
            list.push(format!("{label}=\"{escaped}\""));
        }

        Some(Self {
            metric,
            target: target.join(","),
            series: format!("{name}{{{}}}", own.join(",")),
            ends: listed.value.map_or(listed.values, |point| Ends { first: Some(point), last: None }),
        })
    }
}

/// The scrapes in all answers of a file.
#[derive(Default)]
struct Found {
    /// A number for each target.
    targets: BTreeMap<String, usize>,
    /// By the number of their target, and their time in milliseconds.
    scrapes: BTreeMap<(usize, i64), Lines>,
    series: usize,
    has_nameless: bool,
}

/// One scrape in OpenMetrics.
#[derive(Default)]
struct Lines {
    text: String,
    has_syncs: bool,
    has_start: bool,
}

impl Found {
    fn add(&mut self, selection: Selection) -> Result<(), Unreadable> {
        self.has_nameless |= selection.has_nameless;
        self.series += selection.series.len();
        if self.series > MOST_SERIES {
            return Err(too_many_series());
        }

        for kept in selection.series {
            let next = self.targets.len();
            let target = *self.targets.entry(kept.target).or_insert(next);

            for Point(seconds, Number(value)) in [kept.ends.first, kept.ends.last].into_iter().flatten() {
                let milliseconds = (seconds * 1e3).round() as i64;
                let lines = self.scrapes.entry((target, milliseconds)).or_default();
                lines.text += &format!("{} {value:e} {seconds:e}\n", kept.series);
                lines.has_syncs |= kept.metric == Metric::Syncs;
                lines.has_start |= kept.metric == Metric::Started;
            }
        }
        Ok(())
    }

    fn into_scrapes(mut self) -> Result<Vec<String>, Unreadable> {
        // Other programs have a `process_start_time_seconds` too.
        self.scrapes.retain(|_, lines| lines.has_syncs);

        if self.scrapes.is_empty() && self.has_nameless {
            return Err(refusal("whose series have no `__name__`, as after `rate()` or `sum()`"));
        }
        if self.scrapes.is_empty() {
            return Err(refusal("without `etcd_disk_wal_fsync_duration_seconds_bucket`"));
        }
        if !self.scrapes.values().any(|lines| lines.has_start) {
            return Err(refusal("without etcd's `process_start_time_seconds`"));
        }

        Ok(self.scrapes.into_values().map(|lines| lines.text + END).collect())
    }
}

/// A time in seconds since 1970, and the value at that time.
#[derive(Clone, Copy, Deserialize)]
#[serde(expecting = "a time and a value")]
struct Point(f64, Number);

/// A value. The API writes it as a string, since JSON has no `NaN` and no infinity.
#[derive(Clone, Copy)]
struct Number(f64);

/// The first and the last point of a series. A series with one point has no `last`.
#[derive(Clone, Copy, Default)]
struct Ends {
    first: Option<Point>,
    last: Option<Point>,
}

/// The labels of a series, with its name among them.
#[derive(Default)]
struct Labels(BTreeMap<String, String>);

/// The first [`LONGEST_TEXT`] bytes of a string.
#[derive(Default)]
struct Text(String);

// Derived parsers would keep every series, point, label and byte, which takes many times the size of the
// file. Each of the types below is its own visitor, and keeps a bounded part.

impl<'de> Deserialize<'de> for Selection {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_seq(Self::default())
    }
}

impl<'de> Visitor<'de> for Selection {
    type Value = Self;

    fn expecting(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("a list of series")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<Self, A::Error> {
        while let Some(mut listed) = list.next_element::<Listed>()? {
            match listed.metric.0.remove("__name__") {
                Some(name) if self.series.len() <= MOST_SERIES => {
                    self.series.extend(Kept::new(&name, &listed))
                }
                Some(_) => {}
                None => self.has_nameless = true,
            }
        }
        Ok(self)
    }
}

impl<'de> Deserialize<'de> for Ends {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_seq(Self::default())
    }
}

impl<'de> Visitor<'de> for Ends {
    type Value = Self;

    fn expecting(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("a list of times and values")
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut list: A) -> Result<Self, A::Error> {
        while let Some(point) = list.next_element()? {
            let end = if self.first.is_none() { &mut self.first } else { &mut self.last };
            *end = Some(point);
        }
        Ok(self)
    }
}

impl<'de> Deserialize<'de> for Labels {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_map(Self::default())
    }
}

impl<'de> Visitor<'de> for Labels {
    type Value = Self;

    fn expecting(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("labels")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((Text(label), Text(value))) = map.next_entry()? {
            if self.0.len() == MOST_LABELS {
                return Err(Error::custom(format!("a series has more than {MOST_LABELS} labels")));
            }
            self.0.insert(label, value);
        }
        Ok(self)
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_str(Self::default())
    }
}

impl Visitor<'_> for Text {
    type Value = Self;

    fn expecting(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str("a string")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self, E> {
        Ok(Self(start(text, LONGEST_TEXT).to_owned()))
    }
}

impl<'de> Deserialize<'de> for Number {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let Text(text) = Text::deserialize(from)?;
        text.parse().map(Self).map_err(|_| Error::custom(format!("the value `{text}` is no number")))
    }
}
