//! The released names of some metrics.

use crate::experiment::{Metric, Wish, metric};
use serde::Serialize;

/// A figure that every run has, or may have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Figure {
    /// Share of the run with a leader, in parts per billion.
    LeaderAvailability,
    /// Share of client operations that completed, in parts per billion; none without operations.
    ClientAvailability,
    /// Time without a leader, in nanoseconds.
    WithoutLeader,
    /// Longest period without a leader, in nanoseconds.
    LongestSpan,
    /// Number of elections won.
    Elections,
    /// Number of leader changes, including the same leader in a later term.
    LeaderChanges,
    /// Mean latency of completed operations, in nanoseconds.
    MeanLatency,
    /// Their 99th percentile.
    TailLatency,
}

impl Figure {
    /// All of them.
    pub const ALL: [Self; 8] = [
        Self::LeaderAvailability,
        Self::ClientAvailability,
        Self::WithoutLeader,
        Self::LongestSpan,
        Self::Elections,
        Self::LeaderChanges,
        Self::MeanLatency,
        Self::TailLatency,
    ];

    pub(crate) const fn metric(self) -> Metric {
        match self {
            Self::LeaderAvailability => metric::LEADER_AVAILABILITY,
            Self::ClientAvailability => metric::CLIENT_AVAILABILITY,
            Self::WithoutLeader => metric::LEADERLESS,
            Self::LongestSpan => metric::LONGEST_LEADERLESS,
            Self::Elections => metric::ELECTIONS,
            Self::LeaderChanges => metric::LEADER_CHANGES,
            Self::MeanLatency => metric::MEAN_LATENCY,
            Self::TailLatency => metric::TAIL_LATENCY,
        }
    }

    /// The figure that stands for a metric, if one does.
    pub(super) fn of(metric: Metric) -> Option<Self> {
        Self::ALL.into_iter().find(|figure| figure.metric() == metric)
    }

    /// Its name.
    pub const fn name(self) -> &'static str {
        self.metric().name
    }

    /// Which direction is an improvement.
    pub const fn wish(self) -> Wish {
        self.metric().wish
    }

    /// Whether it can regress.
    pub const fn is_judged(self) -> bool {
        matches!(self, Self::LeaderAvailability | Self::ClientAvailability | Self::WithoutLeader)
    }
}
