//! Settings of Raft that change during a run.

use super::{Action, Plan};
use crate::replica::{Flow, Options, Quirks};

/// New values for some settings of Raft.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tuning {
    /// The settings that change, as scenarios name them: some of [`Tuning::NAMES`].
    pub names: Vec<&'static str>,
    /// Their values. The other fields don't count.
    pub options: Options,
}

/// Lists the settings that can change: of the options, of their `flow`, and of their `quirks`.
macro_rules! tunable {
    ($($option:ident),*; $($flow:ident),*; $($quirk:ident),*) => {
        impl Tuning {
            /// The settings that can change. Nodes, clients and checkers have to agree on the others.
            pub const NAMES: &[&str] = &[$(stringify!($option),)* $(stringify!($flow),)* $(stringify!($quirk)),*];

            /// Overwrites the settings that it names.
            pub fn apply(&self, options: &mut Options) {
                // The rest can't change. A new setting does not compile until it is listed here or in
                // `tunable!`.
                let Options {
                    $($option: _,)* eager_votes: _, reads: _, changes: _, bug: _,
                    flow: Flow { $($flow: _,)* max_early_bytes: _ },
                    quirks: Quirks {
                        $($quirk: _,)* vote_ignores_logs: _, snapshot_bytes: _,
                        is_witness: _, reports_snapshots: _, system: _,
                    },
                } = options;

                for name in &self.names {
                    match *name {
                        $(stringify!($option) => options.$option = self.options.$option,)*
                        $(stringify!($flow) => options.flow.$flow = self.options.flow.$flow,)*
                        $(stringify!($quirk) => options.quirks.$quirk = self.options.quirks.$quirk,)*
                        _ => {}
                    }
                }
            }
        }
    };
}

tunable! {
    heartbeat, election_timeout, max_batch_bytes, snapshot_every, snapshot_chunk, pre_vote, check_quorum, sticky,
    announce_commits;
    max_inflight, max_inflight_bytes, max_uncommitted_bytes;
    candidate_timeout, wait_for_own_disk, resend_lost_entries, quorum_timeout, trailing_bytes, unchecked_changes,
    leader_not_sticky, sticky_against_transfers, pre_vote_ignores_logs, only_voters_campaign,
    ignore_unknown_candidates, unchecked_transfers, snapshot_transfer, snapshot_timeout, max_learners,
    keep_log_for_followers, compact_during_transfers, max_snapshots_sent, demote_old_voters, refuse_early_promotion,
    max_lease
}

impl Plan {
    /// The cluster's settings with these changes.
    pub fn tuned(&self, tuning: &Tuning) -> Options {
        let mut options = self.cluster.raft.clone();
        tuning.apply(&mut options);
        options
    }

    /// Whether a node may take a snapshot.
    pub fn takes_snapshots(&self) -> bool {
        self.all_options().any(|options| options.snapshot_every.is_some())
            || self.actions().any(|action| matches!(action, Action::TakeSnapshot(_)))
    }

    /// The options of each node at the start, and the cluster's under each `Configure`.
    pub fn all_options(&self) -> impl Iterator<Item = Options> {
        let tuned = self.actions().filter_map(|action| match action {
            Action::Configure { raft, .. } => Some(self.tuned(raft)),
            _ => None,
        });
        self.machines().map(|machine| machine.raft).chain(tuned)
    }
}
