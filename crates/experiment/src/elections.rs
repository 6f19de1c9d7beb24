//! The figures by which the elections of runs are summed up and compared.

use serde::{Deserialize, Serialize};
use squall_judges::{ElectionReason, ElectionRecord};
use squall_report::Report;

/// The elections of one run, under their keys in reports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElectionFigures {
    #[serde(flatten)]
    pub(crate) counts: ElectionCounts,
    pub(crate) cold_start_ns: Option<u64>,
    /// Runs are compared by this one, since further quick failovers would improve an average.
    pub(crate) longest_failover: Option<LongestFailover>,
    /// The part of the time without a leader in which one was effective, but no quorum followed it.
    #[serde(default)]
    pub unfollowed_ns: u64,
}

/// How often each thing happened, in one run or in many.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ElectionCounts {
    /// Cold starts and failovers.
    pub elections: u64,
    /// Those of them with at least one split vote.
    pub split_elections: u64,
    /// The part of these that are failovers.
    #[serde(default)]
    pub split_failovers: u64,
    pub split_votes: u64,
    pub lone_losers: u64,
    pub failovers: u64,
    pub(crate) unfinished_failovers: u64,
    pub needless_failovers: u64,
    pub planned_failovers: u64,
    pub interruptions: u64,
}

/// The failover that took most of a run. If the run has an unfinished one, these figures are lower bounds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LongestFailover {
    pub(super) length_ns: u64,
    pub(super) detect_ns: u64,
    pub(super) rounds: u64,
}

impl ElectionFigures {
    pub fn of(report: &Report) -> Self {
        Self { unfollowed_ns: report.unfollowed().nanos(), ..Self::new(&report.election_record) }
    }

    /// The figures that the record alone shows.
    pub(super) fn new(record: &ElectionRecord) -> Self {
        let longest = record.failovers().iter().max_by_key(|failover| failover.length());
        Self {
            counts: ElectionCounts::new(record),
            cold_start_ns: record.cold_start().map(|cold_start| cold_start.length().nanos()),
            longest_failover: longest.map(|failover| LongestFailover {
                length_ns: failover.length().nanos(),
                detect_ns: failover.detect.unwrap_or(failover.length()).nanos(),
                rounds: failover.rounds.all,
            }),
            unfollowed_ns: 0,
        }
    }
}

impl ElectionCounts {
    pub fn new(record: &ElectionRecord) -> Self {
        let mut counts = Self::default();
        counts.add(record);
        counts
    }

    /// Adds the elections of a run.
    pub(crate) fn add(&mut self, record: &ElectionRecord) {
        self.split_votes = self.split_votes.saturating_add(record.split_votes);
        self.lone_losers = self.lone_losers.saturating_add(record.lone_losers);
        self.interruptions += record.interruptions.len() as u64;

        for election in &record.successions {
            self.elections += 1;
            self.split_elections += u64::from(election.rounds.split_votes > 0);
            self.split_failovers += u64::from(election.is_failover() && election.rounds.split_votes > 0);
            self.failovers += u64::from(election.is_failover());
            self.unfinished_failovers += u64::from(election.is_failover() && election.is_unfinished());
            self.needless_failovers += u64::from(election.reason == ElectionReason::Needless);
            self.planned_failovers += u64::from(election.reason == ElectionReason::Planned);
        }
    }
}
