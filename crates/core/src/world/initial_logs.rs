//! The logs that nodes start with.
//!
//! Entries from before the run are no-ops, and every node has seen their highest term. So nobody can be
//! elected in a term of the past, and two logs with an entry of the same index and term are equal up to
//! there.
//!
//! A spare node that waits to be added has an empty disk with the initial membership: it has promised nothing
//! and answers. A wiped disk lacks even that; its node stays silent for good and can only come back under a
//! new number. In a real system it goes on as `lost_disks` says.

use crate::ids::{NodeId, Term};
use crate::plan::{Logs, Plan};
use crate::replica::{Entry, EntryKind, HardState};
use crate::rng::{Stream, below};

/// For each node the terms of its first entries.
pub(super) struct Genesis(Vec<Vec<Term>>);

impl Genesis {
    pub(super) fn new(plan: &Plan, seed: u64) -> Self {
        let voters = plan.cluster.voters as usize;
        let mut logs = match &plan.cluster.logs {
            Logs::Same => Vec::new(),
            Logs::Shuffled => {
                let mut lengths: Vec<usize> = (0..voters).collect();
                let mut stream = Stream::new(seed, "logs", 0, 0);
                // Fisher-Yates shuffle.
                for last in (1..voters).rev() {
                    lengths.swap(last, below(stream.word(), last as u64 + 1) as usize);
                }
                lengths.into_iter().map(|length| vec![Term(1); length]).collect()
            }
            Logs::Each(logs) => logs.clone(),
        };
        logs.resize(plan.cluster.nodes() as usize, Vec::new());
        Self(logs)
    }

    /// The highest term of all logs, for every node.
    pub(super) fn hard_state(&self) -> HardState {
        HardState { term: self.0.iter().flatten().max().copied().unwrap_or_default(), vote: None }
    }

    /// The entries of a node, encoded.
    pub(super) fn log(&self, node: NodeId) -> Vec<u8> {
        let mut bytes = Vec::new();
        for &term in &self.0[node.slot()] {
            Entry { term, kind: EntryKind::NoOp, data: &[] }.encode(&mut bytes);
        }
        bytes
    }
}
