//! The figures of a run that are compared.

use super::values::signed;
use crate::render::times::short_mean;
use serde::Serialize;
use squall_judges::report::format::percent;

/// Which direction is an improvement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Wish {
    /// More is better.
    More,
    /// Less is better.
    Less,
    /// Neither.
    Neither,
}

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

    /// Its name.
    pub const fn name(self) -> &'static str {
        match self {
            Self::LeaderAvailability => "leader availability",
            Self::ClientAvailability => "client availability",
            Self::WithoutLeader => "time without leader",
            Self::LongestSpan => "longest without leader",
            Self::Elections => "elections",
            Self::LeaderChanges => "leader changes",
            Self::MeanLatency => "mean latency",
            Self::TailLatency => "p99 latency",
        }
    }

    /// Which direction is an improvement.
    pub const fn wish(self) -> Wish {
        match self {
            Self::LeaderAvailability | Self::ClientAvailability => Wish::More,
            Self::Elections | Self::LeaderChanges => Wish::Neither,
            _ => Wish::Less,
        }
    }

    /// Whether it can regress.
    pub const fn is_judged(self) -> bool {
        matches!(self, Self::LeaderAvailability | Self::ClientAvailability | Self::WithoutLeader)
    }

    /// A value as text.
    pub(crate) fn text(self, value: f64) -> String {
        match self {
            Self::LeaderAvailability | Self::ClientAvailability => percent(value / 1e9),
            Self::Elections | Self::LeaderChanges => format!("{value:.2}"),
            _ => short_mean(value),
        }
    }

    /// A difference as text, with its sign; for shares in percentage points.
    pub(crate) fn difference(self, value: f64) -> String {
        signed(value, |size| match self {
            Self::LeaderAvailability | Self::ClientAvailability => points(size / 1e7),
            _ => self.text(size),
        })
    }
}

/// A share in parts per billion; none if `whole` is 0.
pub(crate) fn share(part: u64, whole: u64) -> Option<u64> {
    let ppb = (u128::from(part.min(whole)) * 1_000_000_000).checked_div(u128::from(whole))?;
    u64::try_from(ppb).ok()
}

/// Share of the time with a leader, in parts per billion.
pub(crate) fn available(simulated: u64, leaderless: u64) -> Option<u64> {
    share(simulated.saturating_sub(leaderless), simulated)
}

/// Percentage points, with at least two significant digits.
pub(super) fn points(value: f64) -> String {
    let digits = (2..6).find(|digits| value * 10_f64.powi(*digits) >= 10.0).unwrap_or(6);
    format!("{value:.*} pp", digits as usize)
}
