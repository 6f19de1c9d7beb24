//! The elections of many runs: how long they took, and how many split or were needless.

use super::periods::Periods;
use crate::ElectionCounts;
use squall_core::time::Duration;
use squall_judges::{ElectionRecord, Succession, Summary};

/// The records of all runs together.
#[derive(Clone, Debug, Default)]
pub struct Elections {
    pub cold_starts: Periods,
    pub failovers: Periods,
    pub interruptions: Periods,
    pub counts: ElectionCounts,
    /// These three have a value for each finished failover.
    detect_ns: Vec<u64>,
    elect_ns: Vec<u64>,
    pub rounds: Vec<u64>,
    /// The first seed with a split vote in a failover, and the first with any.
    split_seeds: [Option<u64>; 2],
}

impl Elections {
    /// No elections yet, for runs of this length.
    pub(crate) fn new(run_length: Duration) -> Self {
        Self { cold_starts: Periods::new(run_length), failovers: Periods::new(run_length), ..Self::default() }
    }

    pub(crate) fn add(&mut self, record: &ElectionRecord, seed: u64) {
        let length = |election: &Succession| election.leader.map(|_| election.length().nanos());
        self.cold_starts.add(record.cold_start().map(length), seed);
        self.failovers.add(record.failovers().iter().map(length), seed);
        self.interruptions.add(record.interruptions.iter().map(|period| Some(period.length().nanos())), seed);
        self.counts.add(record);

        let [split_in_failover, split_anywhere] = &mut self.split_seeds;
        for failover in record.failovers() {
            if let Some((detect, elect)) = failover.detect.zip(failover.elect()) {
                self.detect_ns.push(detect.nanos());
                self.elect_ns.push(elect.nanos());
                self.rounds.push(failover.rounds.all);
            }
            if failover.rounds.split_votes > 0 {
                split_in_failover.get_or_insert(seed);
            }
        }
        if record.split_votes > 0 {
            split_anywhere.get_or_insert(seed);
        }
    }

    pub fn summaries(&self) -> [Option<Summary>; 3] {
        [&self.detect_ns, &self.elect_ns, &self.rounds].map(|values| Summary::of(values.clone()))
    }

    pub fn split_seed(&self) -> Option<u64> {
        self.split_seeds.into_iter().flatten().next()
    }
}
