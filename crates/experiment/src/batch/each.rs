//! The figures of each run in a summary, by which two summaries are compared.

use super::Figures;
use crate::{Comparable, ElectionFigures, Recovery, Traffic};
use serde::Serialize;
use squall_core::trace::Digest;
use squall_judges::{RunVerdict, ServiceFigures};

/// The figures of a run in the JSON summary.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct OfSeed {
    /// The seed; serialized as text, since not every JSON reader keeps 64 bits.
    #[serde(serialize_with = "super::seed_as_text")]
    pub seed: u64,
    /// The verdict.
    pub verdict: RunVerdict,
    /// The digest of all records.
    pub(crate) digest: Digest,
    /// The reason for the verdict, if the run did not pass.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) reason: Option<Box<str>>,
    /// The places of the expectations that failed, from 0.
    #[serde(skip_serializing_if = "<[usize]>::is_empty")]
    failed_expectations: Box<[usize]>,
    /// Virtual time, in nanoseconds.
    pub(crate) simulated_ns: u64,
    /// Time without a leader, in nanoseconds.
    pub(crate) leaderless_ns: u64,
    /// Number of periods without a leader.
    pub(crate) spans: u32,
    /// The longest of these, in nanoseconds.
    pub(crate) longest_ns: u64,
    /// Number of elections won.
    pub(crate) elections: u64,
    /// Number of leader changes, including the same leader in a later term.
    pub(crate) leader_changes: u64,
    /// Number of client operations.
    pub invoked: u64,
    /// Number of completed client operations.
    pub done: u64,
    /// Their mean latency, in nanoseconds; none if there were none.
    pub(crate) latency_mean_ns: Option<u64>,
    /// Their 99th percentile.
    pub(crate) latency_p99_ns: Option<u64>,
    counters: Option<Traffic>,
    recovery: Option<Recovery>,
    election_figures: Option<ElectionFigures>,
    comparable: Option<Comparable>,
    /// JSON has it in the form of a whole report, which `squall_render` adds.
    #[serde(skip)]
    pub service: ServiceFigures,
}

impl OfSeed {
    pub fn new(run: &Figures) -> Self {
        Self {
            seed: run.seed,
            verdict: run.verdict,
            digest: run.digest,
            reason: run.reason.as_deref().map(Box::from),
            failed_expectations: run.trial.failed_expectations().collect(),
            simulated_ns: run.trial.length,
            leaderless_ns: run.trial.leaderless,
            spans: u32::try_from(run.spans.len()).unwrap_or(u32::MAX),
            longest_ns: run.trial.longest_leaderless,
            elections: run.trial.elections,
            leader_changes: run.trial.leader_changes,
            invoked: run.trial.invoked,
            done: run.trial.done,
            latency_mean_ns: run.trial.mean_latency,
            latency_p99_ns: run.trial.tail_latency,
            counters: run.trial.traffic,
            recovery: run.trial.recovery,
            election_figures: run.trial.election_figures,
            comparable: run.trial.comparable.clone(),
            service: run.service,
        }
    }

    /// The time with an effective leader, and all time, in nanoseconds.
    pub fn with_leader(&self) -> (u64, u64) {
        (self.simulated_ns - self.leaderless_ns.min(self.simulated_ns), self.simulated_ns)
    }
}
