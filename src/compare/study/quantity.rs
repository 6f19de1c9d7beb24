//! The quantities that a study measures.

use serde::{Deserialize, Serialize};
use squall_core::plan::Measure;
use squall_core::time::Duration;
use squall_experiment::Trial;
use squall_experiment::metric::{self, Metric, Unit};
use squall_runner::study::WatchedElection;

/// What kind of number a quantity is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Kind {
    /// A time, in nanoseconds.
    Time,
    /// A whole number.
    Count,
    /// A share, in parts per billion.
    Share,
    /// Whether something happened: 1 if it did, else 0.
    YesNo,
}

impl Kind {
    /// The unit in CSV files.
    pub(super) const fn unit(self) -> &'static str {
        match self {
            Self::Time => "ns",
            Self::Count => "number",
            Self::Share | Self::YesNo => "0 to 1",
        }
    }
}

/// Something that a trial may show.
#[derive(Clone, Copy, Debug, Serialize)]
pub(super) struct Quantity {
    /// Its name, which identifies it.
    pub(super) name: &'static str,
    /// What kind of number it is.
    pub(super) kind: Kind,
    /// Its definition.
    pub(super) meaning: &'static str,
    #[serde(skip)]
    source: Source,
}

/// Where a trial has the value of a quantity.
#[derive(Clone, Copy, Debug)]
enum Source {
    Time(fn(&WatchedElection) -> Option<Duration>),
    Count(fn(&WatchedElection) -> Option<u64>),
    YesNo(fn(&WatchedElection) -> Option<bool>),
    Metric(Metric),
}

impl Quantity {
    /// Its value in a trial; none if the trial did not show it.
    pub(super) fn value(self, trial: &Trial) -> Option<u64> {
        let election = trial.watched_election.as_deref();
        match self.source {
            Source::Time(read) => read(election?).map(Duration::nanos),
            Source::Count(read) => read(election?),
            Source::YesNo(read) => read(election?).map(u64::from),
            // A study stores whole operations per second.
            Source::Metric(metric) if metric.unit == Unit::Rate => {
                trial.service.map(|_| ((metric.value)(trial).unwrap_or(0) + PER_RATE / 2) / PER_RATE)
            }
            // A missing value would count as an unfinished one.
            Source::Metric(metric) if metric == metric::COLD_START => (metric.value)(trial).or(Some(0)),
            Source::Metric(metric) => (metric.value)(trial),
        }
    }
}

/// One operation per second, in the unit of the metrics for rates.
pub(super) const PER_RATE: u64 = 1_000;

const fn quantity(name: &'static str, source: Source, meaning: &'static str) -> Quantity {
    let kind = match source {
        Source::Time(_) | Source::Metric(Metric { unit: Unit::Time, .. }) => Kind::Time,
        Source::Metric(Metric { unit: Unit::Share, .. }) => Kind::Share,
        Source::Count(_) | Source::Metric(_) => Kind::Count,
        Source::YesNo(_) => Kind::YesNo,
    };
    Quantity { name, kind, meaning, source }
}

const fn of_metric(metric: Metric, meaning: &'static str) -> Quantity {
    quantity(metric.name, Source::Metric(metric), meaning)
}

const TOTAL_TIME: Source = Source::Time(|election| election.total);
const DETECT: Source = Source::Time(|election| election.detect);
const ELECT: Source = Source::Time(|election| election.elect);

/// The name of the whole time of an election, which is its first quantity.
pub(super) const TOTAL: &str = "total";

const TERMS: Quantity = quantity(
    "terms",
    Source::Count(|election| election.terms),
    "number of terms with an election, including the new leader's term",
);
pub(super) const SPLIT_VOTES: Quantity = quantity(
    "split votes",
    Source::Count(|election| election.split_votes),
    "number of terms with several candidates and no winner",
);
pub(super) const FIRST_SPLIT: Quantity = quantity(
    "first term split",
    Source::YesNo(|election| election.first_term_split),
    "whether the first term had several candidates and no winner",
);
const LONE_LOSERS: Quantity = quantity(
    "lone losers",
    Source::Count(|election| election.lone_losers),
    "number of terms whose only candidate lost",
);

/// The name of the quantity that says whether a trial had an election. The quantities before it describe
/// that election, so a trial without one has no values for them, and yet is not unfinished.
pub(crate) const FAILOVER: &str = "failover";

/// Quantities of the first leader's election.
const FIRST_LEADER: &[Quantity] = &[
    quantity(TOTAL, TOTAL_TIME, "from the beginning of the run until a node became leader"),
    quantity("detect", DETECT, "from the beginning of the run until a node asked for votes"),
    quantity("elect", ELECT, "from the first request for votes until a node became leader"),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
    LONE_LOSERS,
];

/// Quantities of the election of the first leader that stays.
const STABLE_LEADER: &[Quantity] = &[
    quantity(
        TOTAL,
        TOTAL_TIME,
        "from the beginning of the run until the election of a leader that stayed in office",
    ),
    quantity("detect", DETECT, "from the beginning of the run until a node asked for votes"),
    quantity(
        "elect",
        ELECT,
        "from the first request for votes until the election of a leader that stayed in office",
    ),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
    quantity(
        "deposed",
        Source::Count(|election| election.deposed),
        "number of earlier leaders that did not stay in office",
    ),
    LONE_LOSERS,
];

/// Quantities of an election after a fault.
const ELECTION: &[Quantity] = &[
    quantity(
        TOTAL,
        TOTAL_TIME,
        "from the loss of the leader until every reachable node had heard from a new one",
    ),
    quantity("detect", DETECT, "from the loss of the leader until a node asked for votes"),
    quantity("elect", ELECT, "from the first request for votes until a node became leader"),
    quantity(
        "announce",
        Source::Time(|election| election.announce),
        "from the election until every reachable node had heard from the new leader",
    ),
    TERMS,
    SPLIT_VOTES,
    FIRST_SPLIT,
    LONE_LOSERS,
    quantity(
        "established",
        Source::Time(|election| election.established),
        "from the loss of the leader until the election of one that lasted until it was announced",
    ),
    quantity(
        FAILOVER,
        Source::YesNo(|election| election.is_failover),
        "whether the cluster needed a new leader after the fault",
    ),
    quantity(
        "interruptions",
        Source::Count(|election| election.interruptions),
        "how often the old leader was missing and then resumed its term",
    ),
];

/// Quantities of availability.
const AVAILABILITY: &[Quantity] = &[
    of_metric(metric::LEADER_AVAILABILITY, "share of the run with a leader that can reach a quorum"),
    of_metric(metric::CLIENT_AVAILABILITY, "share of client operations that completed"),
    of_metric(metric::LONGEST_LEADERLESS, "longest period without such a leader"),
    of_metric(metric::LEADER_CHANGES, "how often another leader followed"),
    of_metric(metric::TIME_WITH_SERVICE, "share of the time in which clients had service"),
    of_metric(metric::LONGEST_OUTAGE, "longest period in which clients wanted service and got none"),
    of_metric(metric::DOWNTIME, "total length of the outages"),
    of_metric(metric::THROUGHPUT, "operations that succeeded per second, as a whole number"),
    of_metric(metric::FAILED_CALLS, "requests between nodes that got no answer in time"),
    of_metric(metric::REPEATED_REQUESTS, "requests of clients after the first one of each operation"),
    of_metric(metric::MESSAGES, "all that nodes and clients sent"),
    of_metric(metric::MEAN_WAIT, "how long a client had to wait for a success, averaged over time"),
    of_metric(metric::COLD_START, "time until the first leader; it is no outage, and lowers no availability"),
    of_metric(metric::LATE_AFTER, "the threshold for late operations, which all cells share"),
    of_metric(metric::ENDS_IN_OUTAGE, "1 if the run ended before its last outage did"),
    of_metric(metric::UNFINISHED_FAILOVERS, "1 if the run ended before a lost leader was replaced"),
    of_metric(metric::LAST_TRIGGER, "when the last fault began that waits for an event; 0 without any"),
    of_metric(metric::TAIL_LATENCY, "99th percentile of the operations that succeeded"),
    of_metric(metric::BUSY, "share of the time that the busiest node spent on messages"),
];

/// The quantities of a measure. A trial without the first one is unfinished.
pub(super) const fn quantities(measure: Measure) -> &'static [Quantity] {
    match measure {
        Measure::FirstLeader => FIRST_LEADER,
        Measure::StableLeader => STABLE_LEADER,
        Measure::Election { .. } => ELECTION,
        Measure::Availability => AVAILABILITY,
    }
}
