//! The flushes of a real disk, counted in buckets.

use crate::scenario::described::{Names, Reader, Section, Shape, Text, Value};
use squall_core::plan::MeasuredFlushes;
use squall_core::rng::Histogram;
use squall_core::time::Duration;
use squall_describe::describe;

/// Maximum number of buckets. Each flush looks through them.
const BUCKETS: usize = 200;

/// The flushes of a real disk, as `squall diagnose` takes them from metrics.
#[describe("measured")]
struct Measured {
    /// For how many seconds they were counted. The times of several disks add up.
    #[value(example = 86400, range = 1..=10_000_000_000)]
    seconds: u64,
    /// How many took how long.
    #[value(example = [(up_to: "2ms", count: 99999), (up_to: "1s", count: 0), (up_to: "2s", count: 1)], limit = "up to 200, the shortest first")]
    buckets: Vec<Bucket>,
}

/// The flushes that took longer than those of the bucket before.
#[describe("buckets")]
struct Bucket {
    /// How long they took at most.
    #[value(example = "2ms", range = > "0s"..)]
    up_to: Duration,
    /// Their number, without those of earlier buckets.
    #[value(example = 99999, range = 0..=10_000_000_000_000)]
    count: u64,
}

impl Shape for MeasuredFlushes {
    const FORM: &'static str = Measured::FORM;
    const SECTION: Option<&'static Section> = Measured::SECTION;

    fn read(value: &Value<'_>, reader: &mut Reader<'_>) -> Option<Self> {
        let before = reader.notes.count();
        let Measured { seconds, buckets } =
            Measured::read(value, reader).filter(|_| reader.notes.count() == before)?;
        let histogram = Histogram::new(buckets.iter().map(|it| (it.up_to, it.count)).collect());
        let (message, help) =
            match (histogram, buckets.windows(2).find(|pair| pair[0].up_to >= pair[1].up_to)) {
                _ if buckets.len() > BUCKETS => {
                    (format!("there are more than {BUCKETS} buckets"), "join some of them")
                }
                (Some(histogram), _) => return Some(Self { over: Duration::from_secs(seconds), histogram }),
                (None, Some(pair)) => (
                    format!("the bucket up to {} follows the one up to {}", pair[1].up_to, pair[0].up_to),
                    "list each bucket once, the shortest first",
                ),
                (None, None) => ("the buckets count no flush".into(), "give one of them a `count` above 0"),
            };
        reader.notes.error_at(value.place.clone(), message, help);
        None
    }

    fn stand_in() -> Self {
        let histogram = Histogram::new(vec![(Duration::from_millis(1), 1)]).expect("a bucket with a count");
        Self { over: Duration::from_secs(1), histogram }
    }

    fn write(&self, names: &Names<'_>) -> Text {
        let buckets = self.histogram.buckets().iter().map(|&(up_to, count)| Bucket { up_to, count });
        Measured { seconds: self.over.nanos().div_ceil(1_000_000_000), buckets: buckets.collect() }
            .write(names)
    }
}
