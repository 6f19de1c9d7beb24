//! Sums over runs, with the seeds of extreme runs.

use serde::Serialize;
use squall_judges::{ServiceFigures, StandstillSums};
use std::collections::BTreeMap;

/// A share as two integers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Share {
    pub part: u128,
    pub whole: u128,
}

impl Share {
    pub fn of((part, whole): (u64, u64)) -> Self {
        Self { part: part.into(), whole: whole.into() }
    }

    /// The lower of the shares of operations and of time, as `Availability` judges it.
    pub fn availability(service: &ServiceFigures) -> Self {
        let operations = Self::of((service.done, service.operations));
        let time = Self::of((service.uptime.nanos(), service.observed.nanos()));
        if time.is_below(operations) { time } else { operations }
    }

    pub(crate) fn is_below(self, other: Self) -> bool {
        // The factors are sums of 64-bit numbers of a single run each.
        self.part * other.whole < other.part * self.whole
    }

    pub fn float(self) -> Option<f64> {
        (self.whole > 0).then(|| self.part as f64 / self.whole as f64)
    }
}

/// A share over many runs, and the run with the lowest one.
#[derive(Clone, Copy, Debug, Default)]
pub struct Shares {
    pub all: Share,
    pub least: Option<(Share, u64)>,
}

impl Shares {
    pub fn add(&mut self, share: Share, seed: u64) {
        self.all.part += share.part;
        self.all.whole += share.whole;
        if share.whole > 0 && self.least.is_none_or(|(least, _)| share.is_below(least)) {
            self.least = Some((share, seed));
        }
    }
}

/// Runs in which waived safety rules were broken.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Waived {
    pub runs: u64,
    /// Number of runs for each rule.
    pub rules: BTreeMap<&'static str, u64>,
}

impl Waived {
    pub(crate) fn add(&mut self, rules: &[&'static str]) {
        self.runs += u64::from(!rules.is_empty());
        for rule in rules {
            *self.rules.entry(rule).or_default() += 1;
        }
    }
}

/// The runs that met a `Downtime` only by their reads, or by other groups of clients.
#[derive(Clone, Debug, Serialize)]
pub struct MetDespiteOutage {
    pub runs: u64,
    /// The first of them.
    #[serde(serialize_with = "super::seed_as_text")]
    pub seed: u64,
    /// Each such expectation of that run, with the reason.
    pub why: Vec<String>,
}

/// Periods with a leader but without progress, over all runs.
#[derive(Clone, Debug, Default, Serialize)]
pub struct Standstills {
    count: u64,
    total_ns: u64,
    longest_ns: u64,
    /// Seed of the first run with the longest, as text.
    seed: Option<String>,
}

impl Standstills {
    pub(crate) fn add(&mut self, sums: &StandstillSums, seed: u64) {
        self.count += sums.count;
        self.total_ns += sums.total_ns;
        if sums.count > 0 && (self.seed.is_none() || sums.longest_ns > self.longest_ns) {
            (self.longest_ns, self.seed) = (sums.longest_ns, Some(seed.to_string()));
        }
    }
}

/// Keeps the greater value and its first seed.
pub(crate) fn greatest<T: PartialOrd>(kept: &mut Option<(T, u64)>, value: T, seed: u64) {
    if kept.as_ref().is_none_or(|(greatest, _)| value > *greatest) {
        *kept = Some((value, seed));
    }
}
