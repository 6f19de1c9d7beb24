//! The table of metrics: the name, unit and direction of each, and its value in a run.

use super::{Trial, Wish};
use Unit::{Count, Rate, Share, Time};
use Wish::{Less, More, Neither};
use serde::Serialize;
use squall_core::time::Duration;
use squall_judges::format::{count, percent, short};

/// A number by which runs are summarised and compared. Its name identifies it.
#[derive(Clone, Copy, Debug, Serialize)]
pub struct Metric {
    pub name: &'static str,
    pub unit: Unit,
    #[serde(rename = "better")]
    pub wish: Wish,
    /// None if a run has no such value, such as a latency without clients.
    #[serde(skip)]
    pub value: fn(&Trial) -> Option<u64>,
}

/// Values are whole numbers, so that their sums are the same in any order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub enum Unit {
    #[serde(rename = "ns")]
    Time,
    #[serde(rename = "count")]
    Count,
    #[serde(rename = "ppb")]
    Share,
    #[serde(rename = "per_1000_s")]
    Rate,
}

/// The share that stands for all: shares are in parts per billion.
pub const WHOLE: f64 = 1e9;

pub const DOWNTIME: Metric = metric("downtime", Time, Less, |run| Some(run.service?.downtime_ns));
pub const LONGEST_OUTAGE: Metric =
    metric("longest outage", Time, Less, |run| Some(run.service?.longest_outage_ns));
pub const TIME_WITH_SERVICE: Metric =
    metric("time with service", Share, More, |run| share(run.service?.uptime_ns, run.service?.observed_ns));
pub const CLIENT_AVAILABILITY: Metric =
    metric("client availability", Share, More, |run| share(run.done, run.begun));
pub const THROUGHPUT: Metric =
    metric("throughput", Rate, More, |run| share(run.done.saturating_mul(1_000), run.service?.observed_ns));
pub const MEAN_WAIT: Metric = metric("mean wait", Time, Less, |run| run.service?.mean_wait_ns);
pub const WORST_GROUP: Metric = metric("worst group's downtime", Time, Less, |run| run.worst_group);
pub const RECOVERY: Metric = metric("time to recover", Time, Less, |run| Some(run.recovery?.time_ns));
pub const NOT_RECOVERED: Metric =
    metric("runs not recovered", Share, Less, |run| share(run.recovery?.unfinished.into(), 1));

pub const MEAN_LATENCY: Metric = metric("mean latency", Time, Less, |run| run.mean_latency);
pub const TAIL_LATENCY: Metric = metric("p99 latency", Time, Less, |run| run.tail_latency);

pub const LEADER_AVAILABILITY: Metric = metric("leader availability", Share, More, |run| {
    share(run.length.saturating_sub(run.leaderless), run.length)
});
pub const LEADERLESS: Metric = metric("time without leader", Time, Less, |run| Some(run.leaderless));
pub const LONGEST_LEADERLESS: Metric =
    metric("longest without a leader", Time, Less, |run| Some(run.longest_leaderless));
pub const COLD_START: Metric = metric("cold start", Time, Less, |run| run.election_figures?.cold_start_ns);
pub const ELECTIONS: Metric = metric("elections", Count, Neither, |run| Some(run.elections));
pub const LEADER_CHANGES: Metric = metric("leader changes", Count, Neither, |run| Some(run.leader_changes));

pub const FAILOVER: Metric =
    metric("longest failover", Time, Less, |run| Some(run.election_figures?.longest_failover?.length_ns));
pub const TIME_TO_DETECT: Metric =
    metric("time to detect", Time, Less, |run| Some(run.election_figures?.longest_failover?.detect_ns));
pub const TIME_TO_ELECT: Metric = metric("time to elect", Time, Less, |run| {
    let failover = run.election_figures?.longest_failover?;
    failover.length_ns.checked_sub(failover.detect_ns)
});
pub const ROUNDS: Metric =
    metric("rounds to elect", Count, Less, |run| Some(run.election_figures?.longest_failover?.rounds));
pub const UNFINISHED_FAILOVERS: Metric = metric("unfinished failovers", Count, Less, |run| {
    Some(run.election_figures?.counts.unfinished_failovers)
});
pub const NEEDLESS_FAILOVERS: Metric =
    metric("needless failovers", Count, Less, |run| Some(run.election_figures?.counts.needless_failovers));
pub const SPLIT_ELECTIONS: Metric = metric("split elections", Share, Less, |run| {
    let counts = run.election_figures?.counts;
    share(counts.split_elections, counts.elections)
});

pub const FAILED_CALLS: Metric = metric("failed calls", Count, Less, |run| Some(run.traffic?.calls_failed));
pub const REPEATED_REQUESTS: Metric = metric("repeated requests", Count, Less, |run| {
    (run.invoked > 0).then_some(run.traffic?.requests_sent.saturating_sub(run.invoked))
});
pub const MESSAGES: Metric = metric("messages", Count, Less, |run| {
    Some(run.traffic?.frames_sent.saturating_add(run.traffic?.client_frames_sent))
});

/// The cold start in a study, whose trials may end without a leader.
pub const FIRST_ELECTION: Metric = metric("first election", Time, Less, |_| None);

/// The share of runs that did not pass.
pub const FAILED_RUNS: Metric = metric("failed runs", Share, Less, |run| share((!run.passes()).into(), 1));

/// The share of runs that panicked or broke a safety rule, even one that the scenario expects or waives.
pub const UNSAFE_RUNS: Metric = metric("unsafe runs", Share, Less, |run| {
    share((run.is_unsafe() || !run.broken_rules.is_empty()).into(), 1)
});

/// The share of runs that missed the goal. That depends on what the other sides of a comparison expect.
pub const MISSED_GOAL: Metric = metric("missed goal", Share, Less, |_| None);

/// It ranks nothing: a node that serves more is busier.
pub const BUSY: Metric = metric("utilisation", Share, Neither, |run| run.busy);

/// Whether clients were served. This decides which of two variants is better.
pub const SERVICE: &[Metric] =
    &[DOWNTIME, MEAN_WAIT, LONGEST_OUTAGE, CLIENT_AVAILABILITY, TIME_WITH_SERVICE, THROUGHPUT];
/// These follow from outages, and so from the threshold for late operations.
pub(super) const OF_OUTAGES: &[Metric] =
    &[DOWNTIME, LONGEST_OUTAGE, TIME_WITH_SERVICE, WORST_GROUP, RECOVERY, NOT_RECOVERED];
/// How long the operations took that succeeded.
pub(crate) const LATENCY: &[Metric] = &[TAIL_LATENCY, MEAN_LATENCY];
/// How a lost leader was replaced.
const FAILOVERS: &[Metric] =
    &[UNFINISHED_FAILOVERS, FAILOVER, TIME_TO_DETECT, TIME_TO_ELECT, ROUNDS, SPLIT_ELECTIONS];
/// How steadily the cluster was led.
const LEADERSHIP: &[Metric] =
    &[LEADERLESS, NEEDLESS_FAILOVERS, LEADER_AVAILABILITY, LONGEST_LEADERLESS, ELECTIONS, LEADER_CHANGES];
pub const WASTE: &[Metric] = &[MESSAGES, REPEATED_REQUESTS, FAILED_CALLS];

/// All metrics. Those of one topic tend to change together, and the most telling one comes first.
pub const TOPICS: [&[Metric]; 8] = [
    SERVICE,
    &[WORST_GROUP],
    &[NOT_RECOVERED, RECOVERY],
    LATENCY,
    FAILOVERS,
    LEADERSHIP,
    &[COLD_START],
    WASTE,
];

pub(super) const MEDIAN_LATENCY: Metric =
    metric("p50 latency", Time, Less, |run| run.service?.latency_p50_ns);
pub(super) const DEADLINE: Metric = metric("deadline", Time, Neither, |run| Some(run.service?.deadline_ns));
pub const LATE_AFTER: Metric = metric("late after", Time, Neither, |run| run.yardstick?.late_after_ns);
pub const LAST_TRIGGER: Metric =
    metric("last trigger", Time, Neither, |run| Some(run.comparable.as_ref()?.last_trigger_ns));
pub const ENDS_IN_OUTAGE: Metric =
    metric("ends in an outage", Count, Less, |run| run.yardstick.map(|_| run.ends_in_outage.into()));

/// These are not shown. They only help to judge the others.
pub(crate) const CONTEXT: [Metric; 5] = [MEDIAN_LATENCY, DEADLINE, LATE_AFTER, LAST_TRIGGER, ENDS_IN_OUTAGE];

const fn metric(name: &'static str, unit: Unit, wish: Wish, value: fn(&Trial) -> Option<u64>) -> Metric {
    Metric { name, unit, wish, value }
}

/// A ratio in parts per billion; none if `whole` is 0.
fn share(part: u64, whole: u64) -> Option<u64> {
    (u128::from(part) * WHOLE as u128).checked_div(whole.into())?.try_into().ok()
}

impl PartialEq for Metric {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

impl Metric {
    pub fn all() -> impl Iterator<Item = Self> {
        TOPICS.into_iter().flatten().copied()
    }

    pub fn named(name: &str) -> Option<Self> {
        Self::all().chain(CONTEXT).chain([BUSY]).find(|metric| metric.name == name)
    }

    /// Its name in a table without definitions.
    pub fn label(self) -> String {
        format!("{}{}", self.name, if LATENCY.contains(&self) { " of successes" } else { "" })
    }

    /// Whether it is a regression if this metric gets worse.
    pub fn can_regress(self) -> bool {
        SERVICE.contains(&self) || [LEADERLESS, LEADER_AVAILABILITY, COLD_START].contains(&self)
    }

    /// Whether it shows the cluster from inside, and not what clients got.
    pub(super) fn is_internal(self) -> bool {
        FAILOVERS.contains(&self) || LEADERSHIP.contains(&self) || self == COLD_START
    }

    /// The metric that says whether a run ended too early for this one, which is then only a lower bound.
    pub fn cut_off_by(self) -> Option<Self> {
        if [FIRST_ELECTION, FAILOVER, TIME_TO_DETECT, TIME_TO_ELECT, ROUNDS].contains(&self) {
            return Some(UNFINISHED_FAILOVERS);
        }
        (self == RECOVERY).then_some(NOT_RECOVERED)
    }

    /// A value or an average as text. Only a small count keeps its fraction.
    pub fn text(self, value: f64) -> String {
        let number =
            |value: f64| if value < 100.0 { format!("{value:.2}") } else { count(value.round() as u64) };
        match self.unit {
            Time if value < 0.5 => "0s".into(),
            Time => short(Duration::from_nanos(value.round() as u64)),
            Share => percent(value / WHOLE),
            Count if value.fract() == 0.0 => count(value as u64),
            Count => number(value),
            Rate => number(value / 1_000.0) + "/s",
        }
    }
}
