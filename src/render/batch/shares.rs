//! Sums over runs, with the seeds of extreme runs.

use serde::Serialize;
use squall_core::property::Property;
use squall_judges::report::format::{count, counted, percent};
use squall_judges::report::{ServiceFigures, StandstillSums};
use std::collections::BTreeMap;

/// A share as two integers.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Share {
    pub(super) part: u128,
    pub(super) whole: u128,
}

impl Share {
    pub(super) fn of((part, whole): (u64, u64)) -> Self {
        Self { part: part.into(), whole: whole.into() }
    }

    /// The lower of the shares of operations and of time, as `Availability` judges it.
    pub(super) fn availability(service: &ServiceFigures) -> Self {
        let operations = Self::of((service.done, service.operations));
        let time = Self::of((service.uptime.nanos(), service.observed.nanos()));
        if time.is_below(operations) { time } else { operations }
    }

    pub(super) fn is_below(self, other: Self) -> bool {
        // The factors are sums of 64-bit numbers of a single run each.
        self.part * other.whole < other.part * self.whole
    }

    pub(super) fn float(self) -> Option<f64> {
        (self.whole > 0).then(|| self.part as f64 / self.whole as f64)
    }

    pub(super) fn text(self) -> String {
        self.float().map_or("-".into(), percent)
    }
}

/// A share over many runs, and the run with the lowest one.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Shares {
    pub(super) all: Share,
    pub(super) least: Option<(Share, u64)>,
}

impl Shares {
    pub(super) fn add(&mut self, share: Share, seed: u64) {
        self.all.part += share.part;
        self.all.whole += share.whole;
        if share.whole > 0 && self.least.is_none_or(|(least, _)| share.is_below(least)) {
            self.least = Some((share, seed));
        }
    }
}

/// Runs in which waived safety rules were broken.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Waived {
    pub(super) runs: u64,
    /// Number of runs for each rule.
    rules: BTreeMap<&'static str, u64>,
}

impl Waived {
    pub(super) fn add(&mut self, rules: &[&'static str]) {
        self.runs += u64::from(!rules.is_empty());
        for rule in rules {
            *self.rules.entry(rule).or_default() += 1;
        }
    }

    pub(super) fn text(&self) -> String {
        format!("runs that broke waived safety rules, which is not a failure: {}", self.rules())
    }

    /// Why these runs passed.
    pub(super) fn explanation(&self) -> String {
        let mut text = format!(
            "{} broke safety rules: {}. That is not a failure, as the scenario expects it or goes beyond what Raft tolerates.",
            counted(self.runs, "run"),
            self.rules()
        );
        if self.rules.contains_key(Property::AcknowledgedWrites.name()) {
            text += " A write that too few disks hold breaks its rule before it is lost.";
        }
        text
    }

    fn rules(&self) -> String {
        Vec::from_iter(self.rules.iter().map(|(rule, runs)| format!("{rule} in {}", count(*runs)))).join(", ")
    }
}

/// The runs that met a `Downtime` only by their reads, or by other groups of clients.
#[derive(Clone, Debug, Serialize)]
pub(super) struct MetDespiteOutage {
    pub(super) runs: u64,
    /// The first of them.
    #[serde(serialize_with = "crate::render::json::as_text")]
    pub(super) seed: u64,
    /// Each such expectation of that run, with the reason.
    pub(super) why: Vec<String>,
}

impl MetDespiteOutage {
    pub(super) fn text(&self) -> String {
        let (runs, why) = (counted(self.runs, "run"), self.why.join(". "));
        format!("{runs} met a Downtime that hides a longer wait. With seed {}, {why}.", self.seed)
    }
}

/// Periods with a leader but without progress, over all runs.
#[derive(Clone, Debug, Default, Serialize)]
pub(super) struct Standstills {
    count: u64,
    total_ns: u64,
    longest_ns: u64,
    /// Seed of the first run with the longest, as text.
    seed: Option<String>,
}

impl Standstills {
    pub(super) fn add(&mut self, sums: &StandstillSums, seed: u64) {
        self.count += sums.count;
        self.total_ns += sums.total_ns;
        if sums.count > 0 && (self.seed.is_none() || sums.longest_ns > self.longest_ns) {
            (self.longest_ns, self.seed) = (sums.longest_ns, Some(seed.to_string()));
        }
    }
}

/// Keeps the greater value and its first seed.
pub(super) fn greatest<T: PartialOrd>(kept: &mut Option<(T, u64)>, value: T, seed: u64) {
    if kept.as_ref().is_none_or(|(greatest, _)| value > *greatest) {
        *kept = Some((value, seed));
    }
}
